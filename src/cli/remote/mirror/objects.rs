//! Sends commits with their files of Git LFS, in either direction.
//!
//! The packs travel on the link and not through `git push`. So a transfer resumes after a drop, and no hook or setting of the user
//! applies to it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, IsTerminal};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::repo::{Repo, is_id, lines};
use crate::cli::link::{Channel, Talk};
use crate::cli::output::failure;

/// As git's `unpackLimit`: smaller packs are unpacked, so that they do not pile up.
const UNPACK_LIMIT: u32 = 100;
/// From this size on, the user is told about an upload, since it takes seconds on a slow link.
const MIN_ANNOUNCED_MIB: u64 = 2;

#[derive(Serialize, Deserialize)]
struct Wanted {
    tips: Vec<String>,
    /// The receiver has these with their history.
    haves: Vec<String>,
}

#[derive(Default, Serialize, Deserialize)]
struct Contents {
    /// The commits at which a shallow clone's history ends.
    shallow: Vec<String>,
    lfs: BTreeSet<String>,
}

/// Whether `HEAD` has files of Git LFS.
pub(super) fn uses_lfs(git: &Repo) -> bool {
    git.ask(&["ls-files", "--", ":(attr:filter=lfs)"]).is_some_and(|files| !files.is_empty())
}

/// Gets these commits from [`send`].
pub(super) fn receive(git: &Repo, channel: &mut Channel, tips: &[String]) -> io::Result<()> {
    let check = ["rev-list", "--objects", "--quiet", "--stdin", "--not", "--all"];
    let is_complete = || git.feed(&check, &lines(tips));
    let mut haves = BTreeSet::from_iter(git.references(&[])?.into_values());
    if git.existing(tips)?.len() == tips.len() && is_complete().is_ok() {
        haves.extend(tips.iter().cloned());
    }
    let wanted = Wanted { tips: tips.into(), haves: haves.into_iter().collect() };
    let Contents { shallow, mut lfs } = channel.ask(&wanted)?;
    let (mut pack, mut count) = (git.scratch()?, [0; 4]);
    channel.receive_file(&mut pack)?;
    pack.read_exact_at(&mut count, 8)?;
    match u32::from_be_bytes(count) < UNPACK_LIMIT {
        true => git.read_file(&["unpack-objects", "-q"], pack)?,
        false => git.read_file(&["index-pack", "--stdin", "--fix-thin"], pack)?,
    };
    if !shallow.is_empty() && shallow.iter().all(|id| is_id(id)) && is_complete().is_err() {
        let (path, mut ends) = (git.path("shallow")?, git.existing(&shallow)?);
        ends.extend(fs::read_to_string(&path).unwrap_or_default().lines().map(Into::into));
        fs::write(path, lines(&ends))?;
    }
    is_complete()?;
    let store = git.path("lfs/objects")?;
    lfs.retain(|id| is_id(id) && !lfs_file(&store, id).exists());
    channel.answer(&Ok(&lfs))?;
    for path in lfs.iter().map(|id| lfs_file(&store, id)) {
        let new = path.with_extension("new");
        fs::create_dir_all(path.with_file_name(""))?;
        channel.receive_file(&mut File::create(&new)?)?;
        fs::rename(new, path)?;
    }
    Ok(())
}

/// Answers [`receive`], with no other commits than the `offered` ones, the `tags` and their history. Tags go without LFS files.
pub(super) fn send(
    git: &Repo,
    channel: &mut Channel,
    offered: &[String],
    tags: &[String],
) -> io::Result<()> {
    let Wanted { mut tips, mut haves } = channel.receive()?;
    let allowed = BTreeSet::from_iter(offered.iter().chain(tags));
    tips.retain(|tip| allowed.contains(tip));
    haves.retain(|id| is_id(id));
    let (store, mut contents) = (git.path("lfs/objects")?, Contents::default());
    for tip in tips.iter().filter(|tip| store.exists() && offered.contains(tip)) {
        let listed = git.ask(&["lfs", "ls-files", "--long", tip]).unwrap_or_default();
        let ids = listed.lines().filter_map(|line| line.split(' ').next());
        let is_here = |id: &&str| is_id(id) && lfs_file(&store, id).exists();
        contents.lfs.extend(ids.filter(is_here).map(Into::into));
    }
    let shallow = fs::read_to_string(git.path("shallow")?).unwrap_or_default();
    contents.shallow = shallow.lines().map(Into::into).collect();
    channel.answer(&Ok(&contents))?;
    let revisions = format!("{}--not\n{}", lines(&tips), lines(&git.existing(&haves)?));
    let pack = ["pack-objects", "-q", "--revs", "--thin", "--delta-base-offset", "--stdout"];
    let pack = git.write_file(&pack, &revisions);
    let mib =
        pack.as_ref().ok().and_then(|pack| pack.metadata().ok()).map_or(0, |it| it.len() >> 20);
    if mib >= MIN_ANNOUNCED_MIB && io::stderr().is_terminal() {
        failure::say(&format!("sending {mib} MiB of commits"));
    }
    channel.send_file(pack)?;
    let missing: BTreeSet<String> = channel.result()?;
    let mut files = missing.intersection(&contents.lfs).map(|id| File::open(lfs_file(&store, id)));
    files.try_for_each(|file| channel.send_file(file))
}

fn lfs_file(store: &Path, id: &str) -> PathBuf {
    store.join(&id[..2]).join(&id[2..4]).join(id)
}
