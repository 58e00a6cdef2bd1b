//! `leasehold list BATCH --over NAME`.

use leasehold::Queue;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{Comparison, Configurations};

use super::{List, results};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::tracker::Tracker;
use crate::cli::output::{out, spreadsheet, text};
use crate::view::comparison::{averaged, columns_of};
use crate::view::export;

pub(super) async fn print(
    queue: &Queue,
    comparison: &Comparison,
    list: &List,
) -> Result<(), Failure> {
    let tracker = Tracker::of_work(results::READING);
    let Configurations { configurations: all, total, unsearched, code, mixing, split_by, .. } =
        averaged(queue, comparison, &list.over, list.limit() as usize).await?;
    drop(tracker);
    let names: Vec<&String> = all.iter().take(1).flat_map(|it| it.results.keys()).collect();
    if !all.is_empty() {
        results::explain(comparison, &names, all.iter().map(|it| it.inferred).sum(), unsearched);
    }
    code.warning().inspect(|warning| failure::say(warning));
    if mixing > 0 {
        let configurations = plural(mixing, "configuration");
        failure::warn(&format!(
            "different versions are averaged together in {configurations}; --by-code separates them"
        ));
    }
    if !split_by.is_empty() {
        let over = quoted(&[&list.over[..], &split_by].concat().join(","));
        failure::say(&format!(
            "some lines differ only in {}, which the command does not use; --over {over} averages them together",
            split_by.join(", ")
        ));
    }
    let omitted = total - all.len();
    if list.csv {
        return spreadsheet::print(export::configurations::sheet(&all));
    }
    if list.json {
        if omitted > 0 && list.limit.is_none() {
            failure::say(&format!("{omitted} more not listed: raise --limit, or use --csv"));
        }
        return out::print(&text::json_array(&all)?);
    }
    if total == 0 {
        return out::print(list.nothing_selected());
    }
    let has_several =
        comparison.batches.len() > 1 || all.iter().any(|it| it.batches != all[0].batches);
    let columns = columns_of(&all, has_several, &code).into_iter();
    let columns =
        columns.map(|(heading, values)| (heading, values.into_iter().map(text::or_none).collect()));
    let more = if omitted > 0 {
        format!("… and {omitted} more: see --limit and --csv\n")
    } else {
        String::new()
    };
    out::print(&(text::table_of(columns) + &more))
}
