//! What running tasks are doing.

use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use leasehold::internal::agents::said;
use leasehold::internal::domain::why::{Finding, Short};
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::last_output;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::process::{LockTable, programs_below};
use leasehold::internal::store::Run;

use super::harmless;
use super::times::length;

/// Finds the directory of an attempt on this machine.
pub(crate) fn attempt_dir(
    state_dir: &Path,
    store_id: &str,
    id: &str,
    attempt: i64,
) -> io::Result<Option<AttemptDir>> {
    AttemptDir::locate(&Slot::paths(state_dir, store_id)?, id, attempt)
}

/// The last line of the latest attempt, if it ran on this machine.
pub(crate) fn last_line(slots: &[PathBuf], task: &Run) -> Option<String> {
    shown(&last_output(slots, task)?)
}

fn shown(output: &str) -> Option<String> {
    let line = harmless::last_line(output)?;
    Some(said(&line).unwrap_or(line))
}

/// Tells when a running task last wrote something, and which processes it has.
pub(crate) fn activity(dir: &AttemptDir) -> Vec<Finding> {
    let finding = |check, what| Finding { check, blocks: false, what, short: Short::default() };
    let ago = |at: SystemTime| length(at.elapsed().unwrap_or_default().as_secs_f64().floor());
    let written = match dir.written_at() {
        Ok(Some(at)) => Some(format!("last output {} ago", ago(at))),
        Ok(None) => dir.made_at().ok().map(|at| format!("no output for {}", ago(at))),
        Err(_) => None,
    };
    let guardian = LockTable::read().ok().and_then(|locks| dir.guardian_pid(&locks).ok()?);
    let processes = guardian.map(programs_below).filter(|programs| !programs.is_empty());
    let processes = processes.map(|programs| {
        let named = programs.into_iter().map(|(name, count)| match count {
            1 => name,
            count => format!("{count} × {name}"),
        });
        format!("running {}", named.collect::<Vec<_>>().join(", "))
    });
    let written = written.map(|what| finding("output", what));
    let lost = dir.unwritten().into_iter().map(|gap| finding("output", gap.to_string()));
    let damage = dir.damage().into_iter().map(|what| finding("files", what));
    let processes = processes.map(|what| finding("processes", what));
    written.into_iter().chain(lost).chain(damage).chain(processes).collect()
}
