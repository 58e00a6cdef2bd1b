//! Finds the checkouts of a directory's repository. Each lookup of a name needs them, so git is not started.

use std::fs;
use std::path::{Path, PathBuf};

use super::origin::is_checkout;
use crate::domain::checkouts::Checkouts;

/// Returns `None` if the directory does not exist.
pub(crate) fn checkouts_of(directory: &Path) -> Option<Checkouts> {
    let directory = directory.canonicalize().ok()?;
    let Some(root) = directory.ancestors().find(|it| is_checkout(it)) else {
        return Some(Checkouts::default());
    };
    let own = root.join(".git");
    let common =
        target_of(&own).map_or(own.clone(), |it| target_of(&it.join("commondir")).unwrap_or(it));
    let linked = fs::read_dir(common.join("worktrees")).into_iter().flatten().flatten();
    let linked = linked.filter_map(|entry| target_of(&entry.path().join("gitdir")));
    let all = [common, own].into_iter().chain(linked).filter(|it| it.ends_with(".git"));
    Some(Checkouts(all.filter_map(|it| Some(it.parent()?.to_str()?.into())).collect()))
}

/// Reads one of git's files that name a path.
fn target_of(file: &Path) -> Option<PathBuf> {
    let text = file.is_file().then(|| fs::read_to_string(file).ok())??;
    file.with_file_name(text.trim_start_matches("gitdir: ").trim_end()).canonicalize().ok()
}
