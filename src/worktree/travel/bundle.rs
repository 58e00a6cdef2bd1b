//! Creates and unpacks git bundles.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{Seek, Write};
use std::sync::Arc;

use crate::domain::notation::size_in_words;
use crate::domain::remote::MAX_BUNDLE_BYTES;
use crate::process::os::memory_file;
use crate::worktree::git::Git;
use crate::worktree::{Result, WorktreeError};

/// Bundles the history of `commit` without what `excluded` selects. Returns `None` if nothing is left.
pub(super) fn create(git: &Git, commit: &str, excluded: &str) -> Result<Option<Vec<u8>>> {
    if git.text(["rev-list", "--max-count=1", commit, "--not", excluded, "--"])?.is_empty() {
        return Ok(None);
    }
    // git bundles only references.
    let name = format!("refs/leasehold/bundle/{:016x}", RandomState::new().build_hasher().finish());
    git.run(["update-ref", &name, commit])?;
    let create = ["bundle", "create", "--quiet", "-", &name, "--not", excluded];
    let data = git.beginning(create, MAX_BUNDLE_BYTES);
    git.run(["update-ref", "-d", &name])?;
    match data? {
        data if data.len() <= MAX_BUNDLE_BYTES => Ok(Some(data)),
        _ => Err(WorktreeError::Failed(format!(
            "its commits exceed the limit of {} for a bundle",
            size_in_words(MAX_BUNDLE_BYTES as u64)
        ))),
    }
}

/// Splits a bundle into the commits that it builds on, and its pack.
pub(super) fn parts(data: &[u8]) -> Result<(Vec<String>, &[u8])> {
    let end = data.windows(2).position(|pair| pair == b"\n\n");
    let end = end.ok_or_else(|| WorktreeError::Failed("its bundle is damaged".into()))?;
    let header = String::from_utf8_lossy(&data[..end]);
    let needed = header.lines().filter_map(|line| line.strip_prefix('-')?.split(' ').next());
    Ok((needed.map(str::to_owned).collect(), &data[end + 2..]))
}

/// Adds the objects of a pack, if they pass git's checks. `git fetch` checks those of a bundle only since 2.46.
pub(super) fn unpack(git: &Git, pack: &[u8]) -> Result<()> {
    let mut input = memory_file("pack")?;
    input.write_all(pack)?;
    input.rewind()?;
    let git = git.clone().holding(&Arc::new(input));
    git.run(["index-pack", "--stdin", "--fix-thin", "--strict"]).map(drop)
}
