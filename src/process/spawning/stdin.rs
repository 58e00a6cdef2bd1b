//! The standard input of a task.

use std::fs::File;
use std::io::{self, Seek, Write};

use crate::process::os::memory_file;

/// Returns a file in memory that contains these bytes, at position 0. Without bytes, returns `/dev/null`.
///
/// A pipe would need a writer, which could block if the task does not read.
pub(crate) fn input(bytes: Option<&[u8]>) -> io::Result<File> {
    let Some(bytes) = bytes else { return File::open("/dev/null") };
    let mut file = memory_file("leasehold-stdin")?;
    file.write_all(bytes)?;
    file.rewind()?;
    Ok(file)
}
