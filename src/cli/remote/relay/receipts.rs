//! Keeps the outcome of a command until its laptop has seen it.
//!
//! A receipt is on disk before the command starts. So a command without one has not run, even after a reboot.

use std::fs;
use std::io::{self, Read};
use std::path::PathBuf;

use super::{public_name, visit};
use crate::cli::link::Talk;
use crate::cli::link::messages::{Hello, Receipt};
use crate::cli::remote::checkouts::box_directory;
use crate::cli::remote::clones::save;

fn path(id: &str) -> io::Result<PathBuf> {
    Ok(box_directory()?.join("receipts").join(public_name(id)))
}

/// Ignores errors, because `cancel` and `prune` must also run on a full disk.
pub(super) fn write(id: &str, receipt: &Receipt) {
    let _ = path(id).and_then(|path| save(&path, receipt));
}

pub(super) fn remove(id: &str) {
    let _ = path(id).and_then(fs::remove_file);
}

/// Ends an earlier session, and returns its receipt.
pub(super) fn settle(id: &str) -> Option<Receipt> {
    if let Some(mut session) = visit(id) {
        // The socket closes when that relay has exited.
        let _ = session.send(&Hello::Settle(id.into())).and_then(|()| session.read(&mut [0]));
    }
    Some(serde_json::from_slice(&fs::read(path(id).ok()?).ok()?).unwrap_or_default())
}
