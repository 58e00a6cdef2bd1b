//! The values of `--cpus`, `--mem` and `--gpus`, and advice on threads.

use leasehold::NewTask;
use leasehold::client::NewBatch;
use leasehold::internal::domain::describe::describe;
use leasehold::internal::{OMP_THREADS, TASK_CPUS, parse_memory};
use serde::Serialize;

use crate::cli::output::failure;
use crate::cli::output::once::{Fact, Said};

/// A number, or a text whose placeholders a batch fills.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub(super) enum Size {
    Number(u64),
    Template(String),
}

type Parsed<T> = Result<T, &'static str>;

fn size(text: &str, parse: impl FnOnce(&str) -> Parsed<u64>) -> Parsed<Size> {
    if text.contains('{') { Ok(Size::Template(text.into())) } else { parse(text).map(Size::Number) }
}

fn count(text: &str, advice: &'static str) -> Parsed<u64> {
    text.trim().parse::<u32>().map(u64::from).map_err(|_| advice)
}

pub(super) fn gpus(text: &str) -> Parsed<Size> {
    size(text, |text| {
        count(text, "give the number of GPUs, such as 1; the worker chooses the devices")
    })
}

pub(super) fn cpus(text: &str) -> Parsed<Size> {
    size(text, |text| count(text, "give a whole number of CPUs, such as 4"))
}

pub(super) fn memory(text: &str) -> Parsed<Size> {
    size(text, parse_memory)
}

/// The memory of a worker, in bytes.
pub(super) fn capacity(text: &str) -> Parsed<u64> {
    Some(parse_memory(text)?).filter(|bytes| *bytes > 0).ok_or("give a size such as 64G")
}

/// Warns if this shell's number of threads would override `--cpus`.
pub(crate) fn warn_of_threads(task: &NewTask) {
    let threads = std::env::var(OMP_THREADS).ok().and_then(|text| text.parse::<u32>().ok());
    // Inside a task, the variable may come from that task's own --cpus, and is then not passed on.
    let is_inherited = task.settings.snapshot.is_some()
        && !task.settings.env.contains_key(OMP_THREADS)
        && std::env::var_os(TASK_CPUS).is_none();
    if let Some((threads, cpus)) = threads
        .zip(task.settings.options.cpus)
        .filter(|(threads, cpus)| threads != cpus && is_inherited)
    {
        failure::warn(&format!(
            "the task keeps this shell's {OMP_THREADS}={threads} despite --cpus {cpus}: unset it, or add --env {OMP_THREADS}={cpus}"
        ));
    }
}

/// NumPy, scikit-learn and PyTorch start a thread per CPU, and by default a worker runs a task per CPU.
pub(crate) fn advise_python(batch: &NewBatch, said: &Said) {
    let Some(Ok(NewTask { app, settings, .. })) =
        batch.tasks().ok().and_then(|mut tasks| tasks.next())
    else {
        return;
    };
    let is_python = |word: &str| {
        let name = word.trim_matches(['\'', '"']).rsplit('/').next().unwrap_or_default();
        name.ends_with(".py")
            || name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.') == "python"
    };
    let line = describe(&app.action_kind, &app.args);
    let has_threads = std::env::var_os(OMP_THREADS).is_some()
        || settings.env.contains_key(OMP_THREADS)
        || line.contains(OMP_THREADS);
    let has_size = settings.options.cpus.is_some() || settings.options.mem.is_some();
    if settings.agent.is_none()
        && batch.parameters().count() > 1
        && !has_threads
        && !has_size
        && line.split_whitespace().any(is_python)
        && said.is_news(Fact::PythonThreads)
    {
        failure::say(
            "each Python task may start a thread per CPU; --cpus N and --mem SIZE share the machine between them",
        );
    }
}
