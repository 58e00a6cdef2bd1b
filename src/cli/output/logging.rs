//! What the program says while it works: on standard error, as text or JSON.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use clap::ValueEnum;
use rustix::fs::{FileType, fstat};
use tracing_subscriber::EnvFilter;

use super::failure::Failure;
use crate::view::harmless::{harmless, harmless_json};

/// Hides messages of the web libraries, except warnings.
const QUIET: &str = "actix_server=warn,rmcp=warn";

#[derive(Debug, clap::Args)]
pub(crate) struct LogOptions {
    /// The log level: error, warn, info, debug or trace; or a filter such as leasehold=debug
    #[arg(
        long,
        value_name = "LEVEL",
        default_value = "info",
        default_value_if("child", "true", "warn")
    )]
    log: String,
    /// The format of the log
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    log_format: Format,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    /// One line of text for each event
    Text,
    /// One JSON object for each event
    Json,
}

/// A longer file is renamed, and replaces the one before it.
const LONGEST: u64 = 16 << 20;

/// Where the log goes.
static SINK: Mutex<Sink> = Mutex::new(Sink { file: None, after_hangup: None });

struct Sink {
    /// Absent means standard error.
    file: Option<File>,
    /// The file for the time after the terminal was closed.
    after_hangup: Option<PathBuf>,
}

impl Sink {
    /// One write, so that the lines of several programs stay whole.
    fn write(&mut self, line: &[u8]) -> io::Result<()> {
        if let Some(file) = &mut self.file {
            if file.metadata()?.len() > LONGEST
                && let Some(path) = &self.after_hangup
            {
                std::fs::rename(path, path.with_extension("log.old"))?;
                *file = append_to(path)?;
            }
            return file.write_all(line);
        }
        match (io::stderr().lock().write_all(line), &self.after_hangup) {
            (Err(error), Some(path)) if is_closed(&error) => {
                self.file.insert(append_to(path)?).write_all(line)
            }
            (written, _) => written,
        }
    }
}

/// Whether the terminal is gone, or a program that read the log and died with the terminal.
fn is_closed(error: &io::Error) -> bool {
    error.raw_os_error() == Some(rustix::io::Errno::IO.raw_os_error())
        || error.kind() == ErrorKind::BrokenPipe
}

fn append_to(path: &Path) -> io::Result<File> {
    if let Some(directory) = path.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    }
    OpenOptions::new().append(true).create(true).mode(0o600).open(path)
}

/// Writes the log to this file from now on.
pub(crate) fn write_to(path: &Path) -> io::Result<File> {
    let (file, mut sink) = (append_to(path)?, SINK.lock().unwrap_or_else(PoisonError::into_inner));
    sink.file = Some(file.try_clone()?);
    sink.after_hangup = Some(path.to_owned());
    Ok(file)
}

/// Lets the log continue in this file when the terminal is closed.
pub(crate) fn outlive_terminal(file: PathBuf) {
    SINK.lock().unwrap_or_else(PoisonError::into_inner).after_hangup = Some(file);
}

/// Lets the log continue in the file if a program such as `tee` reads it from a pipe. That program dies with the
/// terminal, and lines that it has not read yet are lost. Returns whether the log has moved.
pub(crate) fn leave_pipe() -> bool {
    let mut sink = SINK.lock().unwrap_or_else(PoisonError::into_inner);
    let is_pipe = fstat(io::stderr())
        .is_ok_and(|stderr| FileType::from_raw_mode(stderr.st_mode) == FileType::Fifo);
    if sink.file.is_none() && is_pipe {
        sink.file = sink.after_hangup.as_deref().and_then(|path| append_to(path).ok());
        return sink.file.is_some();
    }
    false
}

impl LogOptions {
    /// From now on events are logged.
    pub(crate) fn start(&self) -> Result<(), Failure> {
        let filter = format!("{QUIET},{}", self.log);
        let filter = EnvFilter::try_new(filter).map_err(|error| {
            Failure::WrongWord(format!(
                "--log {:?} is not a log level or filter: {error}",
                self.log
            ))
        })?;
        let logs = tracing_subscriber::fmt().with_env_filter(filter).with_ansi(false);
        let line = |escaped: fn(&str) -> String| move || Line { event: Vec::new(), escaped };
        match self.log_format {
            Format::Text => logs.with_target(false).with_writer(line(harmless)).init(),
            Format::Json => logs.json().with_writer(line(harmless_json)).init(),
        }
        Ok(())
    }
}

/// One event, written when it is whole. Control characters are escaped, so an event stays one line.
struct Line {
    event: Vec<u8>,
    escaped: fn(&str) -> String,
}

impl Write for Line {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.event.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        let text = String::from_utf8_lossy(&self.event);
        let line = (self.escaped)(text.trim_end_matches('\n')) + "\n";
        // Nobody may be reading any more.
        let _ = SINK.lock().unwrap_or_else(PoisonError::into_inner).write(line.as_bytes());
    }
}
