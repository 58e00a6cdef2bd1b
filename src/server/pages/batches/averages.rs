//! The results on the page of a batch, averaged over some of its parameters.

use leasehold::internal::domain::batch::Batch;
use leasehold::internal::domain::words::shortened;
use leasehold::internal::{Comparison, Configurations};
use maud::{Html, html};

use super::results::View;
use super::{MAX_VALUE, PAGE};
use crate::server::Web;
use crate::server::problem::Answer;
use crate::view::comparison::columns_of;
use crate::view::harmless::harmless;

/// A link for each parameter, which adds it to those to average over or removes it, and the table of configurations.
pub(super) async fn section(
    web: &Web,
    batch: &Batch,
    view: &View<'_>,
    has_results: bool,
) -> Answer<Html> {
    if !has_results {
        return Ok(html! { section data-part="averages" hidden {} });
    }
    let over: Vec<&str> = view.over.iter().flat_map(|over| over.split(',')).collect();
    let found = match view.over {
        None => Default::default(),
        Some(names) => read(web, batch, view, names, PAGE).await?,
    };
    let all = &found.configurations;
    let columns = columns_of(all, false, &found.code);
    let split_by = (!found.split_by.is_empty()).then(|| found.split_by.join(", "));
    let toggled = |name: &str| {
        let others = over.iter().copied().filter(|other| *other != name);
        let names = Vec::from_iter(others.chain((!over.contains(&name)).then_some(name))).join(",");
        View { over: Some(names.as_str()).filter(|names| !names.is_empty()), ..*view }
            .url(&batch.id)
    };
    let is_result = |heading: &String| all.iter().any(|it| it.results.contains_key(heading));
    Ok(html! {
        section.card.scatter data-part="averages" {
            nav aria-label="Parameters to average over" {
                span.soft { "Average over" }
                @for name in &batch.columns { a href=(toggled(name)) aria-current=[over.contains(&name.as_str()).then_some("true")] { (harmless(name)) } }
                @if view.over.is_some() { a.export href=(view.csv_url(&batch.id)) download { "CSV" } }
            }
            @if !all.is_empty() {
                div.table tabindex="0" role="group" aria-label="Mean and standard deviation of each configuration" data-scroll {
                    table {
                        thead { tr { @for (heading, _) in &columns {
                            @if is_result(heading) { (view.heading(batch, heading, true)) }
                            @else { th scope="col" { (label(heading)) } }
                        } } }
                        tbody { @for at in 0..all.len() { tr { @for (heading, values) in &columns {
                            td.num.end[is_result(heading)].measured[is_result(heading)] data-label=(label(heading)) { (harmless(&shortened(values[at].as_deref().unwrap_or_default(), MAX_VALUE))) }
                        } } } }
                    }
                }
                @if let Some(names) = split_by { p.soft { "Some lines differ only in " (harmless(&names)) ", which the command does not use. Average over that too." } }
                @if all.len() < found.total { p.soft { (all.len()) " of " (found.total) " configurations" } }
            }
        }
    })
}

/// The first `limit` configurations, with a line for each version of the code.
pub(super) async fn read(
    web: &Web,
    batch: &Batch,
    view: &View<'_>,
    over: &str,
    limit: u32,
) -> Answer<Configurations> {
    let mut comparison = Comparison::of(vec![batch.clone()], &[], view.sort.unwrap_or_default());
    comparison.by_code = true;
    if let Ok(found) = web.averaged(&comparison, over, limit).await {
        return Ok(found);
    }
    // The order is shared with the tasks, which can also be sorted by text and by the averaged parameters.
    comparison.sort.clear();
    web.averaged(&comparison, over, limit).await
}

pub(super) fn label(heading: &str) -> String {
    match heading {
        "TIME" => "Duration".into(),
        "NOTE" => "Note".into(),
        "CODE" => "Code".into(),
        "PROGRAM" => "Program".into(),
        name => harmless(name),
    }
}
