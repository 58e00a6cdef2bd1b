//! Batches: tasks that are made from one template and a table of parameters.

pub(crate) mod chain;
mod parameters;
mod placeholder;
mod progress;
mod refusal;
mod row_key;
mod rules;
mod shell;
mod template;
pub(crate) mod todo;
mod values;
mod warnings;

pub use parameters::Parameters;
pub(crate) use placeholder::Columns;
pub(crate) use progress::seconds_left;
pub use progress::{Batch, BatchCounts};
pub use refusal::BatchRefusal;
pub(crate) use row_key::{LINE, RowKey, loosely};
pub(crate) use rules::Rules;
pub(crate) use shell::Tracer;
pub(crate) use template::{Role, Template, Templates};
pub use values::{parse_values, values_warning};
pub(crate) use warnings::warnings;

/// The maximum number of tasks in a batch. A batch is stored in one transaction, which blocks other writers on SQLite.
pub const MAX_BATCH_TASKS: usize = 100_000;

/// The maximum size of the values of one row, in bytes. Checking a task copies them several times.
pub const MAX_ROW_BYTES: usize = 4 << 20;

/// How long after its latest append a batch without tasks remembers its rows, in seconds.
pub(crate) const APPEND_MEMORY: f64 = 365.0 * 86_400.0;

/// The names of the limits of batches begin with this.
const LIMIT_PREFIX: &str = "batch:";

/// The name of a task of a batch. Numbers start at 1.
pub fn task_name(batch: &str, number: impl std::fmt::Display) -> String {
    format!("{batch}.{number}")
}

/// The limit of a batch. It has a part of the id, since a name may be used again.
pub(crate) fn limit_name(name: &str, id: &str) -> String {
    let fits = |c: &char| c.is_ascii_alphanumeric() || "._-".contains(*c);
    let name: String = name.chars().filter(fits).take(30).collect();
    format!("{LIMIT_PREFIX}{name}:{id:.8}")
}

/// Whether a limit belongs to a batch. Users may have named their own limits `batch:…`, so the id must be there too.
pub fn is_batch_limit(name: &str) -> bool {
    let id = name.strip_prefix(LIMIT_PREFIX).and_then(|rest| rest.rsplit_once(':'));
    id.is_some_and(|(_, id)| id.len() == 8 && id.bytes().all(|b| b.is_ascii_hexdigit()))
}
