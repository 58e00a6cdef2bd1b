//! The results on the page of a batch: the headings that sort them, and their plot.

use indexmap::IndexSet;
use leasehold::client::BatchTask;
use leasehold::internal::domain::batch::Batch;
use leasehold::internal::domain::results::{ResultColumn, ResultColumns, number_in, text_of};
use leasehold::internal::domain::status::Status;
use maud::{Html, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::server::Web;
use crate::server::pages::plot::{Point, scatter};
use crate::server::pages::post::Fields;
use crate::server::problem::Answer;
use crate::view::code;
use crate::view::comparison::{change_in_words, earlier_of};
use crate::view::harmless::harmless;
use crate::view::results::rounded;

/// The plot has the first completed tasks.
const MAX_POINTS: u32 = 1000;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// The choices in the URL of the page.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct View<'a> {
    pub status: &'a str,
    pub sort: Option<&'a str>,
    /// The parameter and the result of the plot.
    pub x: Option<&'a str>,
    pub y: Option<&'a str>,
    /// The parameters to average over, with commas.
    pub over: Option<&'a str>,
    /// The number of the last task on the previous page, or its rank if they are sorted.
    pub after: u32,
}

impl<'a> View<'a> {
    pub fn of(query: &'a Fields) -> View<'a> {
        let [sort, x, y, over] = ["sort", "x", "y", "over"].map(|name| query.get(name));
        View { sort, x, y, over, ..View::default() }
    }

    pub fn url(&self, batch_id: &str) -> String {
        format!("/batches/{batch_id}{}", self.query())
    }

    /// Downloads the configurations if there are parameters to average over, and otherwise the tasks.
    pub fn csv_url(&self, batch_id: &str) -> String {
        let view = View { x: None, y: None, after: 0, ..*self };
        format!("/batches/{batch_id}/results.csv{}", view.query())
    }

    fn query(&self) -> String {
        let after = (self.after > 0).then(|| self.after.to_string());
        let status = Some(self.status).filter(|status| !status.is_empty());
        let fields = [
            ("status", status),
            ("sort", self.sort),
            ("x", self.x),
            ("y", self.y),
            ("over", self.over),
            ("after", after.as_deref()),
        ];
        let field = |(name, value): (&str, Option<&str>)| {
            Some(format!("{name}={}", utf8_percent_encode(value?, ESCAPED)))
        };
        let query = fields.into_iter().filter_map(field).collect::<Vec<_>>().join("&");
        if query.is_empty() { query } else { format!("?{query}") }
    }

    /// A click sorts by the column, a result with its largest value first. Another click reverses the order.
    pub fn heading(&self, batch: &Batch, name: &str, is_result: bool) -> Html {
        let descending = format!("-{name}");
        let (order, mark, next) = match self.sort {
            Some(sort) if sort == descending => (Some("descending"), " ↓", name),
            Some(sort) if sort == name => (Some("ascending"), " ↑", &*descending),
            _ => (None, "", if is_result { &*descending } else { name }),
        };
        html! {
            th.end[is_result] scope="col" aria-sort=[order] {
                a href=(View { sort: Some(next), after: 0, ..*self }.url(&batch.id)) { (harmless(name)) span aria-hidden="true" { (mark) } }
            }
        }
    }
}

/// The columns of the results, and the tasks for the plot.
pub(super) struct Results {
    pub columns: Vec<ResultColumn>,
    completed: Vec<BatchTask>,
}

impl Results {
    /// `listed` are the tasks in the table.
    pub async fn read(web: &Web, batch: &Batch, listed: &[BatchTask]) -> Answer<Results> {
        let mut completed =
            web.queue.batch_tasks(batch, &[Status::Completed], 0, MAX_POINTS).await?;
        let others = Vec::from_iter(Status::ALL.into_iter().filter(|it| *it != Status::Completed));
        let reruns = web.queue.batch_tasks(batch, &others, 0, MAX_POINTS).await?;
        completed.extend(reruns.iter().filter_map(earlier_of).cloned());
        let mut columns = ResultColumns::default();
        completed
            .iter()
            .chain(listed.iter().map(BatchTask::compared))
            .for_each(|task| columns.add(&task.parameters, &task.results));
        Ok(Results { columns: columns.columns(), completed })
    }

    /// The columns in which the `listed` tasks differ from each other or from the completed ones.
    pub fn provenance(&self, listed: &[BatchTask]) -> Vec<code::Column> {
        code::differing(self.completed.iter().chain(listed.iter().map(BatchTask::compared)), false)
    }

    /// Plots a result against a parameter. The default is the sorted result, or else the first of each that varies.
    pub fn plot(&self, batch: &Batch, view: &View<'_>) -> Html {
        let number = |task: &BatchTask, name: &str| number_in(&text_of(task.results.get(name)?));
        let is_numeric = |column: &&ResultColumn| {
            self.completed.iter().any(|it| number(it, &column.name).is_some())
        };
        let results: Vec<&ResultColumn> = self.columns.iter().filter(is_numeric).collect();
        let called =
            |heading: Option<&str>| results.iter().find(|it| Some(&*it.heading) == heading);
        let sorted = view.sort.map(|sort| sort.trim_start_matches('-'));
        let varies = |at: &usize| {
            self.completed
                .windows(2)
                .any(|two| two[0].parameters.get(*at) != two[1].parameters.get(*at))
        };
        let has_spread = |column: &&&ResultColumn| {
            let mut values = self.completed.iter().filter_map(|it| number(it, &column.name));
            values.next().is_some_and(|first| values.any(|value| value != first))
        };
        let default = results.iter().find(has_spread).or(results.first());
        let x = batch.columns.iter().position(|name| Some(&**name) == view.x);
        let x = x.or_else(|| (0..batch.columns.len()).find(varies)).unwrap_or(0);
        let (Some(y), Some(parameter)) =
            (called(view.y).or(called(sorted)).or(default), batch.columns.get(x))
        else {
            return html! { section data-part="plot" hidden {} };
        };
        let versions: IndexSet<&str> =
            self.completed.iter().filter_map(BatchTask::version).collect();
        // That of the last row is usually the newest.
        let current =
            self.completed.iter().max_by_key(|task| task.number).and_then(BatchTask::version);
        let points: Vec<Point<'_>> = self
            .completed
            .iter()
            .filter_map(|task| {
                let (given, value) =
                    (&task.parameters.get(x)?.1, rounded(task.results.get(&y.name)?));
                let mut about =
                    format!("{}: {parameter} = {given}, {} = {value}", task.name(), y.heading);
                about
                    .extend(change_in_words(task.changed.as_ref()).map(|note| format!("; {note}")));
                about.extend(
                    task.version().filter(|_| versions.len() > 1).map(|it| format!("; code {it}")),
                );
                Some(Point {
                    x: given,
                    y: number(task, &y.name)?,
                    about,
                    is_hollow: task.changed.is_some() || task.version() != current,
                    link: (!task.is_removed).then(|| format!("/tasks/{}", task.task_id)),
                })
            })
            .collect();
        let choice = |name: &str, chosen: &str, view: View<'_>| {
            html! { a href=(view.url(&batch.id)) aria-current=[(name == chosen).then_some("true")] { (harmless(name)) } }
        };
        html! {
            section.card.scatter data-part="plot" {
                nav aria-label="Axes of the plot" {
                    @for it in &results { (choice(&it.heading, &y.heading, View { y: Some(&it.heading), ..*view })) }
                    span.soft { "by" }
                    @for name in &batch.columns { (choice(name, parameter, View { x: Some(name), ..*view })) }
                }
                (scatter(&points, &format!("{} by {parameter}", y.heading)))
                @if let Some(current) = current.filter(|_| versions.len() > 1) {
                    p.soft { "Hollow points ran other code than " code { (harmless(current)) } ", or a changed command." }
                } @else if points.iter().any(|point| point.is_hollow) {
                    p.soft { "Hollow points are changed rows, which may have run with other values." }
                }
                @if points.len() < batch.counts.completed {
                    p.soft { (points.len()) " of " (batch.counts.completed) " completed tasks" }
                }
            }
        }
    }
}
