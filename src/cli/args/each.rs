//! The flags that turn `add` and `agent` into a batch.

mod command_list;
pub(crate) mod plan;

use std::path::PathBuf;

use std::time::Duration;

use leasehold::client::NewBatch;
use leasehold::internal::NewBatchExt;
use leasehold::internal::domain::notation;
use leasehold::internal::{Sort, Unrecorded, unrecorded_code, with_row_files};
use leasehold::types::{BatchRefusal, MAX_BATCH_TASKS, Parameters};
use leasehold::{NewTask, Spec};

use super::settings::SettingsOptions;
use super::sizes::advise_python;
use super::worktree::stacked;
use crate::cli::input::rows::{MAX_COLUMNS, at_least};
use crate::cli::input::source::Source;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::{Fact, Said};

const HEADING: &str = "Batches";
/// Combining them takes quadratic time.
const MAX_SOURCES: usize = 1000;

#[derive(Debug, Default, clap::Args)]
pub(crate) struct BatchOptions {
    /// One task for each value or row; {NAME} is replaced
    ///
    /// Give NAME=a,b,c, NAME=1..60, a file, or - for standard input. A file is CSV or TSV with a header, JSON Lines, or plain
    /// lines for {line}. csv:, tsv:, jsonl: or lines: before the file sets its format. Repeat the flag for a grid. {index} is
    /// the number of the task. {seed:02d} formats a value, {file.stem} takes a part of a path, and {author.login} a field of
    /// JSON. Values stay text, also in a quoted command line.
    #[arg(long, value_name = "LIST|FILE", help_heading = HEADING)]
    each: Vec<String>,
    /// Add only the rows that the batch of this --name lacks
    ///
    /// It creates the batch if this repository has none, so the same command works every day. A row is known by its values, also
    /// after `prune`. Bullets, ticks and spacing of a Markdown item do not count. Failed and discarded rows are not queued again.
    #[arg(long, requires = "name", conflicts_with = "key", help_heading = HEADING)]
    append: bool,
    /// As --append, but a row is known by these columns alone, such as id or lr,seed
    #[arg(long, value_name = "COLUMN", requires = "name", conflicts_with = "key", help_heading = HEADING)]
    pub(crate) append_by: Option<String>,
    /// Compare numbers, booleans and dates by value, so that 1e-3 is 0.001
    ///
    /// Use it if pandas or a spreadsheet saves your table. The batch remembers it for --append and for `list --over`. Commands still
    /// get each value as it is written.
    #[arg(long, help_heading = HEADING)]
    pub(crate) by_value: bool,
    /// Ask before appending rows that may be a mistake
    ///
    /// It asks if new rows look like earlier ones, as 0.001 does like 1e-3, or would run with other options or another environment
    /// than the last row. Unless you answer yes, nothing is queued.
    #[arg(long, help_heading = HEADING)]
    pub(crate) ask: bool,
    /// Start each task when the one before is merged
    ///
    /// Implies --stack. With --append, the order is that of today's rows. While a task needs you, the later ones wait.
    #[arg(long, help_heading = HEADING)]
    pub(crate) in_order: bool,
    /// Run at most N tasks of the batch at once
    #[arg(long, value_name = "N", help_heading = HEADING, value_parser = count)]
    max_parallel: Option<u32>,
    /// Start the tasks of the batch at least this far apart, such as 3s
    #[arg(long, value_name = "DURATION", help_heading = HEADING, value_parser = notation::length)]
    stagger: Option<Duration>,
    /// Cancel the waiting tasks of the batch after N failures
    #[arg(long, value_name = "N", help_heading = HEADING, value_parser = count)]
    halt_after: Option<u32>,
    /// Check the tasks and print their commands or prompts, but queue nothing
    #[arg(long, help_heading = HEADING)]
    pub(crate) dry_run: bool,
}

pub(crate) fn count(text: &str) -> Result<u32, &'static str> {
    let number = text.trim().parse::<i32>().ok().filter(|number| *number > 0);
    number.map(i32::unsigned_abs).ok_or("give a whole number from 1 to 2147483647")
}

impl BatchOptions {
    pub(crate) fn has_each(&self) -> bool {
        !self.each.is_empty()
    }

    /// The files that `--each` names, as absolute paths.
    pub(crate) fn files(&self) -> Vec<PathBuf> {
        let file = |source| match source {
            Source::File { file, .. } => std::fs::canonicalize(file).ok(),
            Source::Values { .. } => None,
        };
        self.sources().into_iter().flatten().filter_map(file).collect()
    }

    pub(crate) fn appends(&self) -> bool {
        self.append || self.append_by.is_some()
    }

    /// Refuses the flags that mean nothing for a single task. `needed` names the flags that make a batch.
    pub(crate) fn check_single(&self, needed: &str) -> Result<(), Failure> {
        let (flag, advice) = match (self.max_parallel, self.halt_after) {
            (Some(_), _) => ("--max-parallel", "to cap separate tasks, use --uses LIMIT"),
            (_, Some(_)) => ("--halt-after", "to retry one task, use --max-failures"),
            _ if self.stagger.is_some() => ("--stagger", "to delay one task, use --after"),
            _ if self.in_order => ("--in-order", "to order two tasks, use --stack --after-task"),
            _ if self.by_value => ("--by-value", "to queue one task only once, use --key"),
            _ if self.ask => ("--ask", "to queue one task only once, use --key"),
            _ if self.appends() => ("--append", "to queue one task only once, use --key"),
            _ => return Ok(()),
        };
        Err(Failure::WrongWord(format!("{flag} applies to a batch: add {needed}; {advice}")))
    }

    /// Refuses two readers of standard input, before the first has consumed it. `others` tell whether they read it.
    pub(crate) fn check_stdin(&self, others: &[(&str, bool)]) -> Result<(), Failure> {
        let sources = self.sources()?;
        let own = sources.iter().map(|source| ("--each", source.is_stdin()));
        let mut readers = own.chain(others.iter().copied()).filter(|(_, reads)| *reads);
        match (readers.next(), readers.next()) {
            (Some((first, _)), Some((second, _))) => Err(Failure::WrongWord(format!(
                "{first} and {second} both read standard input: give one of them in another way"
            ))),
            _ => Ok(()),
        }
    }

    fn sources(&self) -> Result<Vec<Source<'_>>, Failure> {
        if self.each.len() > MAX_SOURCES {
            return Err(Failure::Refused(format!(
                "--each may be given at most {MAX_SOURCES} times: put the values into a table"
            )));
        }
        self.each.iter().map(|word| Source::parse(word)).collect()
    }

    /// Reads the grid of all `--each`.
    fn parameters(&self, template: &NewTask) -> Result<Parameters, Failure> {
        let (mut braced, mut known) = (NewBatch::names_in(template), Vec::new());
        let mut sources: Vec<_> = self.sources()?.into_iter().enumerate().collect();
        sources.sort_on(|(_, source)| source.is_detected());
        let (mut tables, mut count, mut bytes) = (Vec::new(), 1_u128, 0);
        for (place, source) in sources {
            // The exact size of a grid helps to split it, but is not worth expanding any number of ranges.
            if count > (MAX_BATCH_TASKS as u128).pow(2) {
                return Err(Failure::Refused(at_least(count)));
            }
            let wanted = || NewBatch::missing_columns(template, &known);
            let table = source.read(wanted, &braced, &mut bytes, self.appends())?;
            count *= table.count() as u128;
            known.extend_from_slice(table.columns());
            if known.len() > MAX_COLUMNS {
                return Err(Failure::Refused(format!(
                    "a batch may have at most {MAX_COLUMNS} columns: remove those that are not used"
                )));
            }
            braced.retain(|name| !table.columns().contains(name));
            tables.push((place, table));
        }
        tables.sort_on(|(place, _)| *place);
        if count > MAX_BATCH_TASKS as u128 {
            return Err(BatchRefusal::TooMany(count).into());
        }
        let mut tables = tables.into_iter().map(|(_, table)| table);
        let first = tables.next().ok_or_else(|| Failure::WrongWord("--each is missing".into()))?;
        Ok(tables.try_fold(first, Parameters::times)?)
    }

    /// The fields for the template of the batch.
    pub(crate) fn template_spec(&self, settings: &SettingsOptions) -> Result<Spec, Failure> {
        let spec = settings.template_spec()?;
        if self.in_order { stacked(spec, "--in-order") } else { Ok(spec) }
    }

    fn limited(&self, batch: NewBatch) -> NewBatch {
        let batch = if self.in_order { batch.in_order() } else { batch };
        let batch = if self.by_value { batch.by_value() } else { batch };
        let batch = with_row_files(batch, &self.files());
        batch.max_parallel(self.max_parallel).halt_after(self.halt_after).stagger(self.stagger)
    }

    /// Gives advice on a new batch.
    pub(crate) fn advise(&self, batch: &NewBatch, said: &Said) {
        if !self.dry_run {
            say_if_unrecorded(batch, said);
        }
        // The rest concerns tasks that start together.
        if self.max_parallel == Some(1) || self.in_order {
            return;
        }
        advise_python(batch, said);
        // In GNU parallel, --delay is the time between two starts.
        let has_delay = || {
            let mut words = std::env::args_os().take_while(|word| word != "--");
            words.any(|word| {
                word.to_str().is_some_and(|word| word.split('=').next() == Some("--delay"))
            })
        };
        if self.stagger.is_none()
            && batch.template.settings.when.not_before.is_some()
            && has_delay()
        {
            failure::say(
                "--delay postpones the whole batch, whose tasks then start together; --stagger spaces them out",
            );
        }
    }
}

fn say_if_unrecorded(batch: &NewBatch, said: &Said) {
    match unrecorded_code(batch) {
        Some(Unrecorded::NoRepository) if said.is_news(Fact::CodeNotRecorded) => {
            failure::say(
                "the code of these rows is not recorded, since this directory has no git commit",
            );
        }
        // Warn every time: the recorded commit lacks the script that these rows run.
        Some(Unrecorded::Untracked(file)) => {
            failure::warn(&format!(
                "edits to {file} are not recorded with the results until you `git add` it"
            ));
        }
        Some(Unrecorded::OutsideWorktree(file)) => failure::warn(&format!(
            "{file} is in your checkout, so the worktree does not pin it; give a relative path"
        )),
        Some(Unrecorded::NoRepository) | None => {}
    }
}
