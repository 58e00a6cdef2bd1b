//! The output of tasks that ran on this machine, and what running tasks are doing.

use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use leasehold::agents::{Agent, Transcript};
use leasehold::domain::agent::said;
use leasehold::domain::why::{Finding, Short};
use leasehold::guardian::{AttemptDir, LogStream};
use leasehold::process::slot::Slot;
use leasehold::process::{LockTable, programs_below};
use leasehold::store::ops::stored_output;
use leasehold::store::{Run, StoredOutput};
use leasehold::{Error, Queue, host_name};

use super::harmless;
use super::times::length;

/// How much of an agent's output is read for its last line.
const LAST_EVENTS: usize = 256 << 10;

/// The agent of a task whose worker has recorded no format.
pub(crate) fn named_agent(task: &Run) -> Option<&'static Agent> {
    Agent::of_task(&task.action_kind, task.action_args.value().as_object()?)
}

fn transcript_of_end(agent: &'static Agent, end: &[u8], is_cut: bool) -> String {
    let mut transcript = Transcript::new(agent);
    if is_cut {
        transcript.gap(false);
    }
    transcript.push(false, end) + &transcript.finish()
}

/// Reads the end of what an attempt has written on another host.
pub(crate) async fn stored_end(
    queue: &Queue,
    task: &Run,
    attempt: i32,
    as_transcript: bool,
) -> Result<Option<StoredOutput>, Error> {
    if !queue.is_complete() {
        return Ok(None);
    }
    let mut stored = queue.read(stored_output(task.id.clone(), attempt)).await?;
    if let Some(stored) = stored.as_mut().filter(|_| as_transcript)
        && let format = queue.agent_result(&task.id).await?.format
        && let Some(agent) = format.as_deref().and_then(Agent::named).or_else(|| named_agent(task))
    {
        for end in [&mut stored.stdout, &mut stored.stderr] {
            *end = transcript_of_end(agent, end, end.len() >= StoredOutput::BYTES).into_bytes();
        }
    }
    Ok(stored)
}

/// Finds the directory of an attempt on this machine.
pub(crate) fn attempt_dir(
    state_dir: &Path,
    store_id: &str,
    id: &str,
    attempt: i64,
) -> io::Result<Option<AttemptDir>> {
    // A new worker may have made a slot since the last look.
    for slot in Slot::paths(state_dir, store_id)? {
        // An attempt can be moved to the kept directory at this moment. This order finds it in any case.
        for found in
            [AttemptDir::find(&slot, id, attempt)?, AttemptDir::find_kept(&slot, id, attempt)?]
        {
            if found.is_some() {
                return Ok(found);
            }
        }
    }
    Ok(None)
}

/// Says where the rest of an output is whose end is in the store.
pub(crate) fn where_the_rest_is(host: &str) -> String {
    match host == host_name() {
        true => format!(
            "this is its end: the rest was removed, or is in another state directory of {host}"
        ),
        false => format!("the host {host} has the whole output; this is its end"),
    }
}

/// The last line of the latest attempt, if it ran on this machine.
pub(crate) fn last_line(slots: &[PathBuf], task: &Run) -> Option<String> {
    let attempt = task.lease_attempts.into();
    let find = |slot: &PathBuf| {
        let running = AttemptDir::find(slot, &task.id, attempt).ok().flatten();
        running.or_else(|| AttemptDir::find_kept(slot, &task.id, attempt).ok().flatten())
    };
    let dir = slots.iter().find_map(find)?;
    if let Some(agent) = dir.agent().or_else(|| named_agent(task)) {
        let last = |stream| {
            let end = dir.end_of(stream, LAST_EVENTS as u64).ok()?;
            // An event that is still being written cannot be read.
            let whole = &end.as_bytes()[..end.rfind('\n').map_or(0, |at| at + 1)];
            harmless::last_line(&transcript_of_end(agent, whole, end.len() >= LAST_EVENTS))
        };
        return last(LogStream::Stdout).or_else(|| last(LogStream::Stderr));
    }
    let line = harmless::last_line(&dir.last_line().ok()??)?;
    Some(said(&line).unwrap_or(line))
}

/// Tells when a running task last wrote something, and which processes it has.
pub(crate) fn activity(dir: &AttemptDir) -> Vec<Finding> {
    let finding = |check, what| Finding { check, blocks: false, what, short: Short::default() };
    let ago = |at: SystemTime| length(at.elapsed().unwrap_or_default().as_secs_f64().floor());
    let written = match dir.written_at() {
        Ok(Some(at)) => Some(format!("it last wrote something {} ago", ago(at))),
        Ok(None) => dir.made_at().ok().map(|at| format!("it has written nothing for {}", ago(at))),
        Err(_) => None,
    };
    let guardian = LockTable::read().ok().and_then(|locks| dir.guardian_pid(&locks).ok()?);
    let processes = guardian.map(programs_below).filter(|programs| !programs.is_empty());
    let processes = processes.map(|programs| {
        let named = programs.into_iter().map(|(name, count)| match count {
            1 => name,
            count => format!("{count} × {name}"),
        });
        format!("it runs {}", named.collect::<Vec<_>>().join(", "))
    });
    let written = written.map(|what| finding("output", what));
    let lost = dir.unwritten().into_iter().map(|gap| finding("output", gap.to_string()));
    let damage = dir.damage().into_iter().map(|what| finding("files", what));
    let processes = processes.map(|what| finding("processes", what));
    written.into_iter().chain(lost).chain(damage).chain(processes).collect()
}
