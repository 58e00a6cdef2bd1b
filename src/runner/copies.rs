//! Passes the outputs of a step through the runner, to keep their beginning or end, or to append them to a file.
//!
//! The runner does this and not the guardian, which must meet the kill deadline even if the file system hangs.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use rustix::fs::OFlags;

use crate::agents::Summary;
use crate::guardian::process::output::{pipe, read_pipe};

/// How often one pipe is read before the runner attends to other things.
const MAX_READS: usize = 64;

/// The file that gets all output of a task.
pub(crate) struct OutputFile {
    file: File,
    name: String,
    /// Why the file is incomplete. The task keeps running.
    pub problem: Option<String>,
}

impl OutputFile {
    /// Creates the file and its directories if they are missing.
    pub fn open(path: &Path) -> Result<OutputFile, String> {
        let name = format!("the output file {}", path.display());
        let open = || {
            path.parent().map(fs::create_dir_all).transpose()?;
            // A pipe without a reader must not block, and a terminal must not become the controlling one.
            let flags = (OFlags::NONBLOCK | OFlags::NOCTTY).bits().cast_signed();
            let file = File::options().append(true).create(true).custom_flags(flags).open(path)?;
            match file.metadata()?.is_file() {
                true => Ok(file),
                false => Err(io::Error::other("it is not a regular file")),
            }
        };
        let file = open().map_err(|error| format!("cannot open {name}: {error}"))?;
        Ok(OutputFile { file, name, problem: None })
    }

    fn append(&mut self, bytes: &[u8]) {
        if let Err(error) = self.file.write_all(bytes) {
            self.problem.get_or_insert_with(|| format!("{} is incomplete: {error}", self.name));
        }
    }
}

/// Copies an output of a step to one of the runner.
pub(super) struct OutputCopy {
    /// Absent once the output has ended.
    pub pipe: Option<OwnedFd>,
    /// The output of the runner, without a buffer.
    to: File,
    /// The first `max_kept` bytes.
    pub kept: Vec<u8>,
    max_kept: usize,
    /// The last `max_tail` bytes.
    pub tail: VecDeque<u8>,
    max_tail: usize,
    /// How many bytes have passed.
    pub bytes: usize,
    /// Reads the output as that of an agent.
    pub summary: Option<Summary>,
}

impl OutputCopy {
    /// Replaces `output` by a pipe that leads there.
    pub fn insert(
        output: &mut OwnedFd,
        max_kept: usize,
        max_tail: usize,
    ) -> io::Result<OutputCopy> {
        let (ours, theirs) = pipe()?;
        let to = std::mem::replace(output, theirs).into();
        Ok(OutputCopy {
            pipe: Some(ours),
            to,
            kept: Vec::new(),
            max_kept,
            tail: VecDeque::new(),
            max_tail,
            bytes: 0,
            summary: None,
        })
    }

    /// Copies the output that is available now.
    pub fn pass_on(&mut self, buffer: &mut [u8], file: &mut Option<OutputFile>) {
        for _ in 0..MAX_READS {
            let Some(bytes) = read_pipe(&mut self.pipe, buffer) else { return };
            self.bytes += bytes.len();
            let room = self.max_kept - self.kept.len();
            self.kept.extend_from_slice(&bytes[..bytes.len().min(room)]);
            if self.max_tail > 0 {
                self.tail.extend(bytes);
                self.tail.drain(..self.tail.len().saturating_sub(self.max_tail));
            }
            self.summary.iter_mut().for_each(|summary| summary.push(false, bytes));
            file.iter_mut().for_each(|file| file.append(bytes));
            // Fails if nobody reads the output.
            let _ = self.to.write_all(bytes);
        }
    }
}
