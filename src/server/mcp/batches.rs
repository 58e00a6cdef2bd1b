//! What the tools do for a batch. An answer is a summary, whatever the number of tasks.

use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use leasehold::internal::Comparison;
use leasehold::internal::domain::status::Status;
use leasehold::internal::waits::WaitOutcome;
use leasehold::types::Batch;
use rmcp::model::{CallToolResult, ContentBlock, Tool, ToolAnnotations};
use serde_json::Value;

use super::{
    LOG, Mcp, Told, findings, input_schema, lack_in, line, stuck, tool_with_schema, unfinished,
};
use crate::server::access::Scope;
use crate::server::answers::ShownBatch;
use crate::server::batch_form::{BATCH_FIELDS, BatchForm};
use crate::server::problem::Answer;
use crate::view::comparison::{Caveats, INFERRED, change_in_words, columns_of};
use crate::view::harmless::harmless;
use crate::view::results::results_in_words;

/// How many failed tasks a summary names.
const MAX_FAILURES: u32 = 5;

pub(super) fn submit_tool(annotations: ToolAnnotations) -> Tool {
    let about = "Queue one task for each set of parameters, as a batch. The other fields are those of submit: {column} in the \
command, the prompt, cwd or check is replaced by its value, and {index} by the task's number. {seed:02d}, {author.login} and {file.stem} \
work as in Python. Pass a value as a string to keep its exact digits. wait, status, cancel, retry and list accept the name of the batch.";
    let mut tool =
        tool_with_schema("submit_batch", about, annotations, input_schema::<BatchForm>());
    // `run` and `submit` describe the same fields, and a third copy would cost the model tokens.
    let fields = Arc::make_mut(&mut tool.input_schema).get_mut("properties");
    for (name, field) in fields.and_then(Value::as_object_mut).into_iter().flatten() {
        if let Some(field) =
            field.as_object_mut().filter(|_| !BATCH_FIELDS.contains(&name.as_str()))
        {
            field.remove("description");
        }
    }
    tool
}

/// A batch in one line, and its warnings.
fn batch_line(batch: &ShownBatch) -> String {
    let ShownBatch { name, status_in_words: status, progress, command, .. } = batch;
    let mut text = format!("batch {name} {status}: {progress} | {command:.200}");
    text.extend(batch.warnings.iter().map(|warning| format!("\nwarning: {warning}")));
    text
}

/// The answer to a cancel or a retry.
pub(super) fn changed(verb: &str, batch: &ShownBatch) -> String {
    let (affected, total) = (batch.affected.unwrap_or(0), batch.counts.total);
    format!("{verb} {affected} of {total} tasks\n{}", batch_line(batch))
}

/// What follows the results in the line of a task.
pub(super) fn caveats_in_words(
    Caveats { changed, results_inferred, earlier, code, .. }: &Caveats,
) -> String {
    let mut notes = Vec::from_iter(results_inferred.then(|| INFERRED.to_owned()));
    notes.extend(code.iter().map(|version| format!("code {version}")));
    notes.extend(change_in_words(changed.as_ref()));
    notes.extend(earlier.as_ref().map(|run| {
        let mark = if run.changed.is_some() { "changed " } else { "" };
        let origin = if run.results_inferred { " (inferred)" } else { "" };
        let results = results_in_words(&run.results);
        format!("ranked by the {mark}earlier run {:.8}{origin}: {results}", run.id)
    }));
    notes.iter().map(|note| format!(" | {:.400}", harmless(note))).collect()
}

impl Mcp {
    /// A line for each configuration.
    pub(super) async fn averages(
        &self,
        (batch, sort): (&str, Option<&str>),
        status: Option<Status>,
        over: &str,
        limit: u32,
    ) -> Told {
        let batches = self.web.compared(batch).await?;
        let has_several = batches.len() > 1;
        let mut comparison = Comparison::of(batches, status.as_slice(), sort.unwrap_or_default());
        comparison.by_code = true;
        let found = self.web.averaged(&comparison, over, limit).await?;
        let (columns, mut text, mut shown) =
            (columns_of(&found.configurations, has_several, &found.code), String::new(), 0);
        while shown < found.configurations.len() && text.len() < LOG {
            let cell = |(heading, values): &(String, Vec<Option<String>>)| {
                Some(format!("{heading}={:.300}", values.get(shown)?.as_ref()?))
            };
            let cells: Vec<String> = columns.iter().filter_map(cell).collect();
            let _ = writeln!(text, "{:.2000}", harmless(&cells.join(" | ")));
            shown += 1;
        }
        if found.configurations.iter().any(|it| it.inferred > 0) {
            let _ = writeln!(text, "[some results were {INFERRED}]");
        }
        Ok(text + &format!("[{shown} of {} configurations]", found.total))
    }

    pub(super) async fn submit_batch(&self, arguments: &Value, trace: Option<String>) -> Told {
        self.need(Scope::Submit)?;
        let mcp = self.clone();
        let build = move |spec, warnings: &mut Vec<String>| mcp.task(spec, trace, warnings);
        let shown = self.web.submit_batch(arguments.to_string(), build).await?;
        let found = self.web.why_batch(&self.web.queue.batch(&shown.id).await?).await?;
        let text =
            if shown.affected.is_some() { changed("added", &shown) } else { batch_line(&shown) };
        Ok(text + &lack_in(&found))
    }

    /// A batch that has ended without completing is an error of the tool.
    pub(super) async fn wait_batch(
        &self,
        batch: Batch,
        timeout: Duration,
    ) -> Answer<CallToolResult> {
        let batch = self.web.wait_batch(batch, timeout).await?;
        let shown = self.web.awaited_batch(&batch).await?;
        let status = Status::parse(shown.status).unwrap_or(batch.status());
        let mut text = self.summary(&batch, &shown).await?;
        if let Some(earlier) = &shown.stuck_behind {
            text += &stuck(earlier);
        } else if !status.is_terminal() {
            text += &unfinished(&batch.id, status == Status::Running);
            text += &lack_in(&self.web.why_batch(&batch).await?);
        }
        let content = vec![ContentBlock::text(text)];
        let outcome = WaitOutcome { status: Some(status), process_code: None };
        Ok(match status.is_terminal() && !outcome.is_success() {
            true => CallToolResult::error(content),
            false => CallToolResult::success(content),
        })
    }

    pub(super) async fn batch_status(&self, batch: &Batch) -> Told {
        let found = self.web.why_batch(batch).await?;
        let shown = self.web.awaited_batch(batch).await?;
        Ok(self.summary(batch, &shown).await? + &findings(&found) + &lack_in(&found))
    }

    /// The counts, and the first tasks that need their user.
    async fn summary(&self, batch: &Batch, shown: &ShownBatch) -> Told {
        let mut text = batch_line(shown);
        let (listed, total) = self.web.needing_user(batch, MAX_FAILURES).await?;
        for task in &listed {
            let _ = write!(text, "\n{:.600}", harmless(&line(task)));
        }
        let more = total.saturating_sub(listed.len());
        if more > 0 {
            let _ = write!(text, "\n[and {more} more: call list with batch]");
        }
        Ok(text)
    }
}
