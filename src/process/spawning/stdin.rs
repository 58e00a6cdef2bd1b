//! The standard input of a task.

use std::fs::File;
use std::io::{self, Seek, Write};

use rustix::fs::{MemfdFlags, memfd_create};

/// Returns a file in memory that contains these bytes, at position 0. Without bytes, returns `/dev/null`.
///
/// A pipe would need a writer, which could block if the task does not read.
pub(crate) fn input(bytes: Option<&[u8]>) -> io::Result<File> {
    let Some(bytes) = bytes else { return File::open("/dev/null") };
    let mut file = File::from(memfd_create("leasehold-stdin", MemfdFlags::CLOEXEC)?);
    file.write_all(bytes)?;
    file.rewind()?;
    Ok(file)
}
