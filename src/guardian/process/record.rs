//! The exit record: written once, completely or not at all.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::BorrowedFd;
use std::os::unix::fs::{FileExt, MetadataExt};

use rustix::fs::{
    AtFlags, FallocateFlags, Mode, OFlags, fallocate, fsync, openat, renameat, unlinkat,
};
use rustix::io::Errno;

use super::output::{Output, create};
use crate::domain::out_of_memory::OomKills;
use crate::guardian::protocol::files::{RECORD, RECORD_BYTES, RECORD_DRAFT};
use crate::guardian::protocol::messages::Summary;
use crate::process::End;

/// The file that becomes the exit record. Its disk space is reserved, so a full disk cannot take the result away.
pub(crate) struct Draft {
    file: File,
}

impl Draft {
    pub(crate) fn create(directory: BorrowedFd<'_>) -> Result<Self, Errno> {
        let file = create(directory, RECORD_DRAFT.as_bytes())?;
        match fallocate(&file, FallocateFlags::empty(), 0, RECORD_BYTES as u64) {
            // Some file systems cannot reserve space.
            Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(Self { file: file.into() }),
            Err(errno) => Err(errno),
        }
    }

    /// Writes the record and then renames it, so that readers never see half a record. With `is_synced`, the record
    /// also survives a loss of power.
    pub(crate) fn publish(
        &self,
        directory: BorrowedFd<'_>,
        record: &[u8],
        is_synced: bool,
    ) -> io::Result<()> {
        if self.file.metadata()?.nlink() == 0 {
            // Somebody has removed or replaced the draft. Only its reservation is lost.
            let _ = unlinkat(directory, RECORD_DRAFT, AtFlags::REMOVEDIR);
            let file = create(directory, RECORD_DRAFT.as_bytes())?.into();
            return Draft { file }.write(directory, record, true);
        }
        self.write(directory, record, is_synced)
    }

    fn write(&self, directory: BorrowedFd<'_>, record: &[u8], is_synced: bool) -> io::Result<()> {
        self.file.write_all_at(record, 0)?;
        self.file.set_len(record.len() as u64)?;
        if is_synced {
            fsync(&self.file)?;
        }
        renameat(directory, RECORD_DRAFT, directory, RECORD)?;
        if is_synced { sync_parents(directory) } else { Ok(()) }
    }

    /// Syncs a published record to disk.
    pub(crate) fn sync(&self, directory: BorrowedFd<'_>) -> io::Result<()> {
        fsync(&self.file)?;
        sync_parents(directory)
    }
}

/// Syncs the directories above the record. The worker does not sync them when it makes the directory.
fn sync_parents(directory: BorrowedFd<'_>) -> io::Result<()> {
    fsync(directory)?;
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    for above in ["..", "../.."] {
        fsync(openat(directory, above, flags, Mode::empty())?)?;
    }
    Ok(())
}

/// Writes the record as JSON. This needs no memory besides `buffer`.
pub(crate) fn encode<'b>(
    buffer: &'b mut [u8],
    end: &Summary,
    kills: OomKills,
    unkillable: &[i32],
    outputs: &[Output; 2],
) -> io::Result<&'b [u8]> {
    let buffer_length = buffer.len();
    let mut out = &mut *buffer;
    write!(out, "{{\"version\":1,\"ended_by\":\"{}\"", end.ended_by.as_str())?;
    match end.end {
        End::Exited(code) => write!(out, ",\"code\":{code}")?,
        End::Signalled { signal, core_dumped } => {
            write!(out, ",\"signal\":{signal},\"core\":{core_dumped}")?;
        }
        End::Unkillable | End::Lost => {}
    }
    for (name, micros) in [
        ("user_seconds", end.user_micros),
        ("system_seconds", end.system_micros),
        ("started_at", end.started_micros),
        ("ended_at", end.ended_micros),
    ] {
        write!(out, ",\"{name}\":{}.{:06}", micros / 1_000_000, micros % 1_000_000)?;
    }
    write!(out, ",\"max_rss_kib\":{}", end.max_rss_kib)?;
    match (kills.cgroup, kills.machine) {
        (Some(count), _) => write!(out, ",\"oom_kills\":{{\"cgroup\":{count}}}")?,
        (None, Some(count)) => write!(out, ",\"oom_kills\":{{\"machine\":{count}}}")?,
        (None, None) => {}
    }
    write!(out, ",\"leftovers_killed\":{},\"unkillable\":[", end.leftovers)?;
    for (index, pid) in unkillable.iter().enumerate() {
        write!(out, "{}{pid}", if index == 0 { "" } else { "," })?;
    }
    out.write_all(b"]")?;
    for (name, output) in ["stdout", "stderr"].into_iter().zip(outputs) {
        write!(
            out,
            ",\"{name}\":{{\"bytes\":{},\"head\":{},\"cut\":{},\"lost\":{},\"whole\":{},\
             \"tail\":\"",
            output.tail.total(),
            output.head_bytes(),
            output.cut,
            output.lost,
            output.whole
        )?;
        for byte in output.tail.bytes() {
            match byte {
                b'"' | b'\\' => write!(out, "\\{}", char::from(*byte))?,
                b'\n' => out.write_all(b"\\n")?,
                b' '..=b'~' => out.write_all(&[*byte])?,
                // Bytes, not text: each character is the byte with its code point.
                _ => write!(out, "\\u{byte:04x}")?,
            }
        }
        out.write_all(b"\"")?;
        for (index, [start, end]) in output.gaps.all().iter().enumerate() {
            write!(out, "{}[{start},{end}]", if index == 0 { ",\"gaps\":[" } else { "," })?;
        }
        out.write_all(if output.gaps.all().is_empty() { b"}" } else { b"]}" })?;
    }
    out.write_all(b"}\n")?;
    let free = out.len();
    Ok(&buffer[..buffer_length - free])
}
