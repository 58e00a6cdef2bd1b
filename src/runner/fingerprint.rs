//! Gathers what the fingerprint of a failed check needs from the machine and the worktree.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::{Component, Path};

use super::artifact;
use crate::domain::check_progress::{Fingerprint, Site};
use crate::domain::grounds::CommandEnd;
use crate::process::disk::children;
use crate::worktree::Tree;

/// A larger file is not source code.
const MAX_SOURCE_BYTES: usize = 1 << 20;

/// `outputs` are the ends of the outputs of a check that has just failed in `tree`.
pub(super) fn fingerprint_in(tree: &Tree, end: CommandEnd, outputs: &[Vec<u8>]) -> Fingerprint {
    let top = children(Path::new("/"));
    let names = top.iter().filter_map(|path| path.file_name());
    let files = RefCell::new(HashMap::new());
    let source_line = |file: &str, number: usize| {
        let mut files = files.borrow_mut();
        let lines = files.entry(file.to_owned()).or_insert_with(|| lines_of(tree, file.as_ref()));
        lines.get(number.checked_sub(1)?).cloned()
    };
    let site = Site {
        worktree: tree.path.to_string_lossy().into_owned(),
        top_directories: names.map(|name| name.to_string_lossy().into_owned()).collect(),
        source_line: &source_line,
    };
    Fingerprint::of(end, outputs, &site)
}

/// Returns no lines if `file` is not a file of the worktree. Most text that looks like a file's name is something else.
fn lines_of(tree: &Tree, file: &Path) -> Vec<String> {
    if !file.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir)) {
        return Vec::new();
    }
    // Tools print paths from the directory of the check, or from the root of the repository.
    let candidates = [tree.directory().join(file), tree.path.join(file)];
    let bytes = candidates.iter().find_map(|path| artifact::read(path, MAX_SOURCE_BYTES).ok());
    String::from_utf8_lossy(&bytes.unwrap_or_default()).lines().map(str::to_owned).collect()
}
