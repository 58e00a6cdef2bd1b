//! The two queries of `nvidia-smi`. Its error messages are mixed with its rows, so lines that are no rows are skipped.

use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

use crate::domain::gpus::Listed;
use crate::domain::notation::excerpt;
use crate::process::bounded::Bounded;

pub(super) const PROGRAM: &str = "nvidia-smi";
/// Without persistence mode, the driver can take many seconds to load.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Lists the GPUs of this machine. This blocks.
pub(super) fn list_gpus(runner: &Bounded, program: &Path) -> Result<Vec<Listed>, String> {
    let gpus = query(runner, program, "--query-gpu=index,uuid", |index, uuid| {
        Some(Listed { index: index.parse().ok()?, uuid: is_uuid(uuid).then(|| uuid.to_owned()) })
    })?;
    if gpus.is_empty() { Err(format!("{PROGRAM} lists no GPUs")) } else { Ok(gpus) }
}

/// Lists the computing processes: the UUID of the GPU, and the process id if it is known. This blocks.
pub(super) fn list_processes(
    runner: &Bounded,
    program: &Path,
) -> Result<Vec<(String, Option<i32>)>, String> {
    query(runner, program, "--query-compute-apps=gpu_uuid,pid", |uuid, pid| {
        is_uuid(uuid).then(|| (uuid.to_owned(), pid.parse().ok()))
    })
}

fn is_uuid(text: &str) -> bool {
    (text.starts_with("GPU-") || text.starts_with("MIG-")) && !text.contains(' ')
}

fn query<T>(
    runner: &Bounded,
    program: &Path,
    query: &str,
    row: impl Fn(&str, &str) -> Option<T>,
) -> Result<Vec<T>, String> {
    let answer = runner.run(program, &[query, "--format=csv,noheader"], TIMEOUT);
    let (status, text) = answer.map_err(|error| match error.kind() {
        ErrorKind::TimedOut => not_responding(),
        _ => format!("cannot run {PROGRAM}: {error}"),
    })?;
    let parse = |line: &str| {
        let mut fields = line.split(',').map(str::trim);
        row(fields.next()?, fields.next()?)
    };
    let rows: Vec<T> = text.lines().filter_map(parse).collect();
    // With one broken GPU, it lists the others and fails.
    if status.success() || !rows.is_empty() {
        return Ok(rows);
    }
    let why = text.lines().map(str::trim).find(|line| !line.is_empty());
    Err(format!("{PROGRAM} failed: {}", why.map_or_else(|| status.to_string(), excerpt)))
}

pub(super) fn not_responding() -> String {
    format!("{PROGRAM} is not responding")
}
