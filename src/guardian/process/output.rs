//! The task's outputs, kept in bounded files and bounded memory.

use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::fs::{AtFlags, Mode, OFlags, fcntl_setfl, ftruncate, openat, unlinkat};
use rustix::io::{Errno, pread, pwrite, read};

use crate::guardian::protocol::files::{
    Layout, LogStream, MOST_CHANGES, ORDER, RECORD_DRAFT, cut_line, segment_name,
};
use crate::guardian::protocol::gaps::{Gaps, table_offset};
use crate::process::Tail;
use crate::process::os;

/// How many times one pipe is read before the guardian looks at other events.
const MAX_READS: usize = 8;

/// An output of the task, and its log files. See [`files`](crate::guardian::protocol::files) for their layout.
pub(crate) struct Output {
    /// The read end, until the output has ended.
    pub(crate) pipe: Option<OwnedFd>,
    /// The last bytes, and how many the task has written.
    pub(crate) tail: Tail,
    stream: LogStream,
    layout: Layout,
    /// Absent until [`make_file`](Self::make_file) has worked.
    head: Option<OwnedFd>,
    /// The last two segments, the older one first.
    segments: [Option<Segment>; 2],
    /// How many bytes could not be written.
    pub(crate) lost: u64,
    /// Where these bytes are missing.
    pub(crate) gaps: Gaps,
    /// How many bytes were cut out after the head.
    pub(crate) cut: u64,
    /// Whether one file holds everything that was kept.
    pub(crate) whole: bool,
}

/// Records the [order](ORDER) of both outputs.
#[derive(Default)]
pub(crate) struct Order {
    file: Option<OwnedFd>,
    /// The index of the output that the task wrote to last.
    current: usize,
    changes: u64,
}

impl Order {
    /// Creates the file, unless that is done.
    pub(crate) fn make_file(&mut self, directory: BorrowedFd<'_>) -> Result<(), Errno> {
        create_once(&mut self.file, directory, ORDER)
    }

    /// The task writes to the output `next`, after `length` bytes of the other one. Call this before its bytes are stored.
    fn change_to(&mut self, next: usize, length: u64) {
        if self.current == next || self.changes >= MOST_CHANGES {
            return;
        }
        let write =
            |file: &OwnedFd| write_all(file.as_fd(), &length.to_le_bytes(), self.changes * 8);
        let written = self.file.as_ref().map_or(0, write);
        self.current = next;
        // After a gap nobody could read the order.
        self.changes = if written == 8 { self.changes + 1 } else { MOST_CHANGES };
    }
}

struct Segment {
    number: u64,
    file: OwnedFd,
}

impl Output {
    pub(crate) fn new(pipe: OwnedFd, stream: LogStream, cap: u64) -> Self {
        Self {
            pipe: Some(pipe),
            tail: Tail::with_room(),
            stream,
            layout: Layout::of(cap),
            head: None,
            segments: [None, None],
            lost: 0,
            gaps: Gaps::default(),
            cut: 0,
            whole: true,
        }
    }

    /// Creates the log, unless that is done.
    pub(crate) fn make_file(&mut self, directory: BorrowedFd<'_>) -> Result<(), Errno> {
        create_once(&mut self.head, directory, self.stream.file())
    }

    /// Stores the output that is waiting in the pipe. The other output has `other_length` bytes.
    pub(crate) fn drain(
        &mut self,
        directory: BorrowedFd<'_>,
        buffer: &mut [u8],
        order: &mut Order,
        other_length: u64,
    ) {
        for _ in 0..MAX_READS {
            let Some(bytes) = read_pipe(&mut self.pipe, buffer) else { return };
            // If a file cannot be made, these bytes are lost, and the next bytes try again.
            let _ = (order.make_file(directory), self.make_file(directory));
            order.change_to(usize::from(self.stream == LogStream::Stderr), other_length);
            self.append(directory, bytes);
            self.tail.push(bytes);
        }
    }

    pub(crate) fn head_bytes(&self) -> u64 {
        self.tail.total().min(self.layout.head)
    }

    fn append(&mut self, directory: BorrowedFd<'_>, mut bytes: &[u8]) {
        let mut offset = self.tail.total();
        while !bytes.is_empty() {
            let (file, at, room) = if offset < self.layout.head {
                (self.head.as_ref().map(AsFd::as_fd), offset, self.layout.head - offset)
            } else {
                let number = self.layout.segment_of(offset);
                self.begin_segment(directory, number);
                let at = offset - self.layout.start_of(number);
                let [_, last] = &self.segments;
                let file = last.as_ref().filter(|segment| segment.number == number);
                (file.map(|segment| segment.file.as_fd()), at, self.layout.segment - at)
            };
            let length = bytes.len().min(usize::try_from(room).unwrap_or(usize::MAX));
            let (now, later) = bytes.split_at(length);
            // Each byte has a fixed place in its file. A byte that cannot be written leaves a NUL, and later bytes do
            // not move.
            let written = file.map_or(0, |file| write_all(file, now, at));
            let end = offset + length as u64;
            if written < length {
                self.lost += (length - written) as u64;
                self.gaps.add(offset + written as u64..end);
                self.store_gaps(directory);
            }
            offset = end;
            bytes = later;
        }
    }

    /// Tells readers of a gap before later bytes turn it into a hole. If this fails, they learn it from the exit record.
    fn store_gaps(&self, directory: BorrowedFd<'_>) {
        let flags = OFlags::WRONLY | OFlags::CLOEXEC | OFlags::NOFOLLOW | OFlags::NONBLOCK;
        if let Ok(draft) = openat(directory, RECORD_DRAFT, flags, Mode::empty()) {
            write_all(draft.as_fd(), &self.gaps.to_table(), table_offset(self.stream));
        }
    }

    /// Begins the segment `number`, if it is not the last one already. If its file cannot be made, these bytes are
    /// lost, and the next bytes try again.
    fn begin_segment(&mut self, directory: BorrowedFd<'_>, number: u64) {
        let [_, last] = &self.segments;
        if last.as_ref().is_some_and(|segment| segment.number == number) {
            return;
        }
        let Ok(file) = create(directory, segment_name(self.stream, number).bytes()) else { return };
        let older = self.segments[1].replace(Segment { number, file });
        if let Some(gone) = std::mem::replace(&mut self.segments[0], older) {
            self.remove(directory, gone.number);
        }
    }

    /// Appends everything that was kept to the head. The segments stay for readers until
    /// [`remove_segments`](Self::remove_segments).
    pub(crate) fn join(&mut self, buffer: &mut [u8]) {
        let Some(first) = self.segments.iter().flatten().next() else { return };
        self.cut = self.layout.start_of(first.number) - self.layout.head;
        let Some(head) = self.head.as_ref().filter(|_| self.lost == 0) else {
            // The copy would need space that is scarce, and a segment in the middle may be missing.
            self.whole = false;
            return;
        };
        let mut end = self.layout.head;
        if self.cut > 0 {
            let line = cut_line(self.cut);
            self.whole &= write_all(head.as_fd(), line.bytes(), end) == line.bytes().len();
            end += line.bytes().len() as u64;
        }
        for segment in self.segments.iter().flatten() {
            let start = self.layout.start_of(segment.number);
            let length = (self.tail.total() - start).min(self.layout.segment);
            let mut at = 0;
            while at < length {
                let want = usize::try_from(length - at).unwrap_or(usize::MAX).min(buffer.len());
                let got = match pread(&segment.file, &mut buffer[..want], at) {
                    Ok(got) if got > 0 => got,
                    // Somebody has truncated the segment. Readers notice that only while it is a file of its own.
                    _ => {
                        self.whole = false;
                        break;
                    }
                };
                self.whole &= write_all(head.as_fd(), &buffer[..got], end + at) == got;
                at += got as u64;
            }
            end += length;
        }
        if !self.whole {
            // The segments stay, so a partial copy only takes space.
            let _ = ftruncate(head, self.layout.head);
        }
    }

    /// Call this once the exit record says that the head holds everything.
    pub(crate) fn remove_segments(&mut self, directory: BorrowedFd<'_>) {
        if !self.whole {
            return;
        }
        for slot in 0..self.segments.len() {
            if let Some(segment) = self.segments[slot].take() {
                self.remove(directory, segment.number);
            }
        }
    }

    fn remove(&self, directory: BorrowedFd<'_>, number: u64) {
        let name = segment_name(self.stream, number);
        // A segment that cannot be removed goes with the directory.
        let _ = unlinkat(directory, name.bytes(), AtFlags::empty());
    }
}

/// Makes a pipe for an output of a task. Only our end, the first one, never blocks: the task expects a blocking pipe.
pub(crate) fn pipe() -> Result<(OwnedFd, OwnedFd), Errno> {
    let (ours, theirs) = os::pipe(true)?;
    fcntl_setfl(&ours, OFlags::NONBLOCK)?;
    Ok((ours, theirs))
}

/// Reads output without waiting for more. Closes the pipe at the end of the output.
pub(crate) fn read_pipe<'b>(pipe: &mut Option<OwnedFd>, buffer: &'b mut [u8]) -> Option<&'b [u8]> {
    loop {
        match read(pipe.as_ref()?, &mut *buffer) {
            Ok(length) if length > 0 => return Some(&buffer[..length]),
            Err(Errno::INTR) => {}
            Err(Errno::AGAIN) => return None,
            Ok(_) | Err(_) => *pipe = None,
        }
    }
}

pub(crate) fn create(directory: BorrowedFd<'_>, name: &[u8]) -> Result<OwnedFd, Errno> {
    let flags = OFlags::RDWR | OFlags::CREATE | OFlags::TRUNC | OFlags::CLOEXEC | OFlags::NOFOLLOW;
    openat(directory, name, flags, Mode::RUSR | Mode::WUSR)
}

fn create_once(
    file: &mut Option<OwnedFd>,
    directory: BorrowedFd<'_>,
    name: &str,
) -> Result<(), Errno> {
    if file.is_none() {
        *file = Some(create(directory, name.as_bytes())?);
    }
    Ok(())
}

/// Returns how many bytes were written.
pub(crate) fn write_all(file: BorrowedFd<'_>, bytes: &[u8], at: u64) -> usize {
    let mut written = 0;
    while written < bytes.len() {
        match pwrite(file, &bytes[written..], at + written as u64) {
            Ok(0) => break,
            Ok(length) => written += length,
            Err(Errno::INTR) => {}
            Err(_) => break,
        }
    }
    written
}
