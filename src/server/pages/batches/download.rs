//! The table on the page of a batch, as a CSV file.

use std::sync::Arc;

use actix_web::web::{Data, Path};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::internal::Comparison;
use leasehold::internal::domain::batch::Batch;

use super::results::View;
use super::{Tab, averages};
use crate::server::access::Scope;
use crate::server::pages::post::Fields;
use crate::server::problem::{Answer, Problem};
use crate::server::{Web, allowed};
use crate::view::comparison::tasks_of;
use crate::view::export;
use crate::view::spreadsheet::{BYTE_ORDER_MARK, Spreadsheet};

pub(in crate::server::pages) async fn csv(
    web: Data<Web>,
    request: HttpRequest,
    word: Path<String>,
) -> HttpResponse {
    download(&web, &request, &word).await.unwrap_or_else(|problem| problem.response())
}

async fn download(web: &Arc<Web>, request: &HttpRequest, word: &str) -> Answer<HttpResponse> {
    allowed(web, request, Scope::Read)?;
    let query = Fields::parse(request.query_string())?;
    let batch = web.queue.batch(word).await?;
    let name = batch.name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");
    let bytes = web.in_bulk(|web| async move {
        let csv = sheet(&web, batch, &query).await?.into_csv();
        csv.map_err(|error| Problem::new(500, "interrupted", error))
    });
    let bytes = bytes.await?;
    let mark = if bytes.is_ascii() { "" } else { BYTE_ORDER_MARK };
    let mut response = HttpResponse::Ok();
    response.content_type("text/csv; charset=utf-8");
    response.insert_header(("content-disposition", format!("attachment; filename=\"{name}.csv\"")));
    Ok(response.body([mark.as_bytes(), &bytes].concat()))
}

async fn sheet(web: &Web, batch: Batch, query: &Fields) -> Answer<Spreadsheet> {
    let view = View::of(query);
    if let Some(over) = view.over {
        let found = averages::read(web, &batch, &view, over, u32::MAX).await?;
        return Ok(export::configurations::sheet(&found.configurations));
    }
    let comparison =
        Comparison::of(vec![batch], Tab::of(query)?.statuses, view.sort.unwrap_or_default());
    let found = comparison.ranked(&web.queue, 0, usize::MAX).await?;
    let tasks = tasks_of(&web.queue, &found.tasks).await?;
    let rows = found.tasks.into_iter().map(|row| (row.task_id.clone(), row)).collect();
    Ok(export::tasks::sheet(&web.queue, &tasks, &rows, &comparison.batches, Some(found.columns))
        .await?)
}
