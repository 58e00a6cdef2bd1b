//! Brings snapshots to a queue's new place.

use std::fs;
use std::io;
use std::path::Path;

use rustix::fs::fsync;

use super::snapshot::secrets_of;
use crate::domain::moves::Moves;
use crate::process::disk::{self, found};

/// Moves or copies the files of a snapshot. The secrets go first, so that the snapshot is whole once it has its new name.
pub(crate) fn transfer(from: &Path, to: &Path, keeps_original: bool) -> io::Result<()> {
    to.parent().map(disk::make_directory).transpose()?;
    for extension in ["secrets", ""] {
        let (from, to) = (from.with_extension(extension), to.with_extension(extension));
        if keeps_original {
            found(fs::read(from))?.map(|bytes| replace(&to, &bytes)).transpose()?;
        } else {
            found(fs::rename(from, to))?;
        }
    }
    Ok(())
}

/// Rewrites the paths in a snapshot. The file with `HOME` is written last, so that a rerun after a crash still detects the move.
pub(crate) fn rewrite(path: &str, moves: &Moves) -> io::Result<()> {
    for file in [secrets_of(path), path.into()] {
        let Some(old) = found(fs::read(&file))? else { continue };
        let chunks = old
            .utf8_chunks()
            .flat_map(|chunk| [moves.apply(chunk.valid()).into_bytes(), chunk.invalid().to_vec()]);
        let new: Vec<u8> = chunks.flatten().collect();
        if new != old {
            replace(&file, &new)?;
        }
    }
    Ok(())
}

fn replace(file: &Path, bytes: &[u8]) -> io::Result<()> {
    let draft = file.with_extension("new");
    fsync(disk::write(&draft, bytes)?)?;
    fs::rename(draft, file)
}
