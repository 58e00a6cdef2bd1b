//! Reads what users type and save. Every text file comes through here, so all accept the same encodings.
//!
//! With `--remote`, the files that the command line names and standard input are the laptop's.

pub(crate) mod arguments;
mod data_frame;
mod front_matter;
mod markdown;
pub(crate) mod paths;
pub(crate) mod position;
pub(crate) mod rows;
pub(crate) mod source;
mod table;
pub(crate) mod todo;

use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use leasehold::internal::domain::decode;

use crate::cli::output::failure::Failure;
use crate::cli::user::user;
pub(crate) use paths::expand_home;

/// More than any command line can hold, and less than any store refuses.
const MAX_BYTES: u64 = 64 << 20;

/// Reads a text file of this machine in UTF-8 or UTF-16. The text has no byte order mark, and its lines end with `\n`.
pub(crate) fn read_text(path: &Path) -> Result<String, Failure> {
    let what = path.display().to_string();
    decoded(&what, &read_all(&what, File::open(expand_home(path)?))?)
}

/// As [`read_text`], for a file of the command line, or else standard input. An error calls the source `what`.
pub(crate) fn read_text_as(what: &str, file: Option<&Path>) -> Result<String, Failure> {
    decoded(what, &read_bytes(what, file)?)
}

pub(crate) fn decoded(what: &str, bytes: &[u8]) -> Result<String, Failure> {
    decode::text(bytes).map_err(|error| unreadable(what, &error))
}

/// Reads a secret key. One that is ASCII text is decoded; any other stays as it is, since it may be random bytes.
pub(crate) fn read_key(what: &str, file: &Path) -> Result<Vec<u8>, Failure> {
    let bytes = read_bytes(what, Some(file))?;
    let is_one_line = |text: &String| text.trim().bytes().all(|byte| (b' '..=b'~').contains(&byte));
    Ok(decode::text(&bytes).ok().filter(is_one_line).map_or(bytes, String::into_bytes))
}

/// Reads a file as it is, or standard input if there is none.
pub(crate) fn read_bytes(what: &str, file: Option<&Path>) -> Result<Vec<u8>, Failure> {
    read_all(what, user().open(file, false))
}

fn read_all(what: &str, source: io::Result<impl Read>) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    match source.and_then(|source| source.take(MAX_BYTES + 1).read_to_end(&mut bytes)) {
        Err(error) => Err(unreadable(what, &error)),
        Ok(length) if length as u64 > MAX_BYTES => {
            Err(unreadable(what, &format_args!("it has more than {} MiB", MAX_BYTES >> 20)))
        }
        Ok(_) => Ok(bytes),
    }
}

fn unreadable(what: &str, problem: &dyn Display) -> Failure {
    Failure::Refused(format!("cannot read {what}: {problem}"))
}
