//! The decisions of one round of the mirror, and the changes that they make to the box's references and files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use leasehold::internal::PUBLISHED;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::mirror::{LAPTOPS_HEAD, is_mirror};

use super::branches::{Base, Outcome, Winner, outcome, winner};
use super::clone::incoming;
use super::files::Copies;
use super::memory::Memory;
use super::repo::{Repo, set, swap};
use super::{
    AGREED, Change, HEADS, Offer, RECEIVED, References, SERIES, below, is_ours, received, short,
};
use crate::cli::link::messages::digest;

const HEAD: &str = "HEAD";

/// The reference that keeps the last commit that the checkout at `root` got as its `HEAD`.
pub(super) fn received_head(root: &Path) -> String {
    let name = root.file_name().unwrap_or_default().to_string_lossy();
    format!("{RECEIVED}{HEAD}/{:.12}", digest(&*name))
}

/// The command that runs a line on the box.
pub(super) fn by_ssh(host: &str, line: &str) -> String {
    format!("ssh {} {}", quoted(host), quoted(line))
}

/// What is checked out, or should be.
#[derive(Debug, Clone, PartialEq)]
struct Position {
    /// Its full name. Absent if `HEAD` is detached.
    branch: Option<String>,
    /// Absent if the branch does not exist.
    commit: Option<String>,
}

pub(super) struct Round<'a> {
    git: &'a Repo,
    host: &'a str,
    offer: &'a Offer,
    agreed: References,
    /// The new values of the box's references.
    moves: BTreeMap<String, Option<String>>,
    /// The box's references, as they are after each change.
    pub own: References,
    /// What the laptop has to do.
    pub changes: Vec<Change>,
    /// Why the checkout cannot get the laptop's code.
    pub obstacles: Vec<String>,
    pub warnings: Vec<String>,
}

impl<'a> Round<'a> {
    pub fn new(
        git: &'a Repo,
        host: &'a str,
        offer: &'a Offer,
        generation: &str,
    ) -> io::Result<Round<'a>> {
        Ok(Round {
            git,
            host,
            offer,
            agreed: below(&format!("{AGREED}{generation}/"), &offer.notes),
            moves: BTreeMap::new(),
            own: git.references(&[])?,
            changes: Vec::new(),
            obstacles: Vec::new(),
            warnings: Vec::new(),
        })
    }

    /// The user's references follow the laptop, unless they are another clone's, or somebody has committed on them here.
    pub fn decide_bases(&mut self, memory: &Memory, clone: &str, starts_work: bool) {
        let Round { git, offer, .. } = *self;
        let received = received(&self.own);
        let others = Vec::from_iter(memory.clones.iter().filter(|(id, _)| *id != clone));
        for name in BTreeSet::from_iter(offer.bases.keys().chain(received.keys())) {
            let offered = offer.bases.get(name);
            let before = memory.clones.get(clone).and_then(|seen| seen.bases.get(name));
            let is_start = offer.branch.as_ref() == Some(name)
                || offered.is_some_and(|commit| offer.named.contains(commit));
            let base = Base {
                offered,
                offered_before: if others.is_empty() { received.get(name) } else { before },
                received: received.get(name),
                is_in_other_clone: others.iter().any(|(_, seen)| seen.bases.contains_key(name)),
                starts_work: starts_work && is_start,
            };
            match outcome(&base, |a, b| git.is_ancestor(a, b)) {
                Outcome::Keep => continue,
                Outcome::Follow => {}
                Outcome::Replace => self.warnings.push(format!(
                    "your {} lacks commits that another clone has sent to {}, and tasks there now start without them; to keep them, push them from that clone and pull them here",
                    short(name),
                    self.host
                )),
            }
            self.follow(name, base.received);
        }
    }

    fn follow(&mut self, name: &str, received: Option<&String>) {
        let offered = self.offer.bases.get(name);
        let is_safe = |own: &&String| {
            Some(*own) == received
                || !name.starts_with(HEADS)
                || offered.is_some_and(|offered| self.git.is_ancestor(own, offered))
        };
        match self.own.get(name).filter(|own| !is_safe(own)) {
            None => {
                self.moves.insert(name.into(), offered.cloned());
                self.moves.insert(format!("{RECEIVED}{name}"), offered.cloned());
                if self.offer.notes.contains_key(&incoming(name)) {
                    self.changes.push(Change::Take { name: name.into(), old: None, new: None });
                }
            }
            Some(own) if offered.is_some() => self.protect(name, own.clone(), received.or(offered)),
            Some(_) => {}
        }
    }

    /// Sends commits that were made on the box to the laptop, and says how to take or drop them.
    fn protect(&mut self, name: &str, commit: String, before: Option<&String>) {
        let (host, branch) = (self.host, quoted(short(name)));
        let before = before.map_or("", String::as_str);
        let reset = match name == HEAD {
            true => format!("checkout --detach {before:.12}"),
            false => format!("checkout -B {branch} {before:.12}"),
        };
        self.obstacles.push(format!(
            "{branch} has commits on {host} that you lack; take them with `git merge {}`, or drop them with `{}`",
            quoted(short(&incoming(name))),
            self.git_by_ssh(&reset)
        ));
        self.changes.push(Change::Keep { name: name.into(), theirs: commit });
    }

    pub fn decide_ours(&mut self) {
        let names = self.offer.ours.keys().chain(self.own.keys()).chain(self.agreed.keys());
        let travels =
            |name: &&String| is_ours(name) && (self.offer.has_series || !name.starts_with(SERIES));
        for name in BTreeSet::from_iter(names.filter(travels)) {
            let [laptop, own, agreed] =
                [&self.offer.ours, &self.own, &self.agreed].map(|side| side.get(name));
            let (name, old) = (name.clone(), laptop.cloned());
            match winner([laptop, own, agreed], |a, b| self.git.is_ancestor(a, b)) {
                Winner::Laptop => drop(self.moves.insert(name, old)),
                Winner::Server if laptop == own && laptop == agreed => {}
                Winner::Server => self.changes.push(Change::Take { name, old, new: own.cloned() }),
                // The record follows whatever becomes of the merged branch.
                Winner::Neither if name.starts_with(SERIES) => {
                    self.changes.push(Change::Take { name, old, new: own.cloned() });
                }
                Winner::Neither => {
                    self.changes.extend(own.cloned().map(|theirs| Change::Keep { name, theirs }));
                }
            }
        }
    }

    pub fn note_published(&mut self) {
        let old = self.own.keys().filter(|name| name.starts_with(PUBLISHED));
        self.moves.extend(old.map(|name| (name.clone(), None)));
        let new = self.offer.published.iter();
        self.moves
            .extend(new.map(|(base, commit)| (format!("{PUBLISHED}{base}"), Some(commit.clone()))));
    }

    fn git_by_ssh(&self, arguments: &str) -> String {
        by_ssh(self.host, &format!("git -C {} {arguments}", quoted(&self.git.0.to_string_lossy())))
    }

    /// Moves the references. The files follow if `may_change_files` allows it. With `has_head` they are to be those of the laptop's
    /// `HEAD`, and otherwise those of the branch that it was on before. Returns whether they are behind.
    pub fn apply(
        &mut self,
        has_head: bool,
        may_change_files: &dyn Fn() -> bool,
        copies: &Copies<'_>,
    ) -> io::Result<bool> {
        self.moves.retain(|name, new| self.own.get(name) != new.as_ref());
        let current = Position { branch: self.git.branch()?, commit: self.git.head()? };
        let wanted = self.wanted(&current, has_head)?;
        let mut is_behind = false;
        if wanted != current {
            // A branch can neither move nor make room for another while it is checked out.
            if let Some(head) = current.commit.as_ref().filter(|_| current.branch.is_some()) {
                detach(self.git, head)?;
            }
            if let Some(commit) = wanted.commit.as_ref().filter(|_| wanted.commit != current.commit)
            {
                let has_moved = may_change_files()
                    && self.may_leave(&current, commit)?
                    && self.check_out(commit, copies, has_head)?;
                is_behind = !has_moved;
            }
        }
        self.move_references()?;

        // A running task may have kept the branch from moving.
        let branch =
            wanted.branch.as_ref().filter(|it| self.own.get(*it) == wanted.commit.as_ref());
        match (is_behind, branch) {
            (true, Some(branch)) => drop(self.git.run(&["symbolic-ref", LAPTOPS_HEAD, branch])?),
            (true, None) => self.git.update(&set(LAPTOPS_HEAD, wanted.commit.as_ref()))?,
            (false, branch) => {
                if let Some(branch) = branch.filter(|_| wanted != current) {
                    self.git.run(&["symbolic-ref", HEAD, branch])?;
                }
                if self.own.contains_key(LAPTOPS_HEAD) {
                    self.git.update(&set(LAPTOPS_HEAD, None))?;
                }
            }
        }
        Ok(is_behind)
    }

    fn wanted(&self, current: &Position, has_head: bool) -> io::Result<Position> {
        let earlier = self.own.get(LAPTOPS_HEAD).filter(|_| current.branch.is_none());
        let position = match earlier {
            _ if has_head => {
                Position { branch: self.offer.branch.clone(), commit: self.offer.head.clone() }
            }
            Some(commit) => {
                Position { branch: self.git.target_of(LAPTOPS_HEAD)?, commit: Some(commit.clone()) }
            }
            None => current.clone(),
        };
        let Some(name) = &position.branch else { return Ok(position) };
        Ok(match self.moves.get(name).cloned().unwrap_or(self.own.get(name).cloned()) {
            // The user has deleted or renamed the branch, and its files stay.
            None if position.commit.is_some() => Position { branch: None, ..position },
            commit => Position { commit, ..position },
        })
    }

    /// Whether a checkout of `next` would lose no commit that somebody has made on the detached `HEAD`.
    fn may_leave(&mut self, current: &Position, next: &String) -> io::Result<bool> {
        let Position { branch: None, commit: Some(head) } = current else { return Ok(true) };
        let is_known = self.git.is_ancestor(head, next)
            || !self.git.references(&["--count=1", "--contains", head])?.is_empty();
        if !is_known {
            self.protect(HEAD, head.clone(), Some(next));
        }
        Ok(is_known)
    }

    /// Returns whether the files are now those of the commit. Changes in the way are an obstacle if it `is_needed`.
    fn check_out(
        &mut self,
        commit: &String,
        copies: &Copies<'_>,
        is_needed: bool,
    ) -> io::Result<bool> {
        let git = self.git;
        copies.make_way(commit);
        let checkout = ["checkout", "--quiet", "--no-overwrite-ignore", "--detach", commit];
        if let Err(error) = git.run(&checkout) {
            let (identical, different) = changes_in_the_way(git, commit)?;
            if !different.is_empty() {
                if is_needed {
                    self.obstacles.push(self.overwriting(&different));
                }
                return Ok(false);
            } else if identical.is_empty() {
                return Err(error);
            }
            // git leaves a file alone if the index already has the new commit's version.
            git.feed(&["update-index", "-z", "--index-info"], &identical)?;
            git.run(&checkout)?;
        }
        git.update(&set(&received_head(&git.0), Some(commit)))?;
        Ok(true)
    }

    fn overwriting(&self, files: &[String]) -> String {
        let more = (files.len() > 1).then(|| format!(" and {} more", files.len() - 1));
        let paths = Vec::from_iter(files.iter().take(10).map(|it| quoted(it)));
        format!(
            "your commits would overwrite changes on {} in {}{}; run `leasehold fetch --path {}` in the root of your clone and commit them, or set them aside with `{}`",
            self.host,
            files[0],
            more.unwrap_or_default(),
            paths.join(" --path "),
            self.git_by_ssh(&format!("stash --all -- {}", paths.join(" ")))
        )
    }

    fn move_references(&mut self) -> io::Result<()> {
        let git = self.git;
        let moves = std::mem::take(&mut self.moves);
        let mut checked_out = if moves.is_empty() { BTreeMap::new() } else { git.checked_out()? };
        // The checkout of another worktree keeps its files until a command comes from that one.
        let is_sibling = |name: &String, path: &mut std::path::PathBuf| {
            moves.contains_key(name) && is_mirror(path)
        };
        for (name, path) in checked_out.extract_if(.., is_sibling) {
            if let Some(head) = self.own.get(&name).filter(|_| path.join(".git").exists()) {
                let sibling = Repo(path);
                detach(&sibling, head)?;
                sibling.run(&["symbolic-ref", LAPTOPS_HEAD, &name])?;
            }
        }
        // `a` must be gone before `a/b` can be created.
        for is_deleting in [true, false] {
            let (mut commands, mut own) = (String::new(), self.own.clone());
            for (name, new) in moves.iter().filter(|(_, new)| new.is_none() == is_deleting) {
                let subject = name.strip_prefix(RECEIVED).unwrap_or(name);
                // A running task has it, and the next round tries again.
                if checked_out.contains_key(subject) && moves.contains_key(subject) {
                    continue;
                }
                commands += &swap(name, own.get(name), new.as_ref());
                match new {
                    Some(new) => own.insert(name.clone(), new.clone()),
                    None => own.remove(name),
                };
                if is_ours(name) {
                    let (name, old, new) = (name.clone(), new.clone(), new.clone());
                    self.changes.push(Change::Take { name, old, new });
                }
            }
            git.update(&commands)?;
            self.own = own;
        }
        Ok(())
    }
}

fn detach(git: &Repo, head: &String) -> io::Result<()> {
    git.update(&set(&received_head(&git.0), Some(head)))?;
    git.update(&set(HEAD, Some(head)))
}

/// The uncommitted files that a checkout of `commit` would overwrite. Those that already have its contents come as input for
/// `git update-index --index-info`, and the others as paths.
fn changes_in_the_way(git: &Repo, commit: &str) -> io::Result<(String, Vec<String>)> {
    let changed = BTreeSet::from_iter(git.list(&["ls-files", "-z", "--modified", "--others"])?);
    let raw = git.list(&["diff-tree", "-r", "-z", "--no-renames", HEAD, commit])?;
    let mut files = Vec::new();
    let mut different = Vec::new();
    for [change, path] in raw.as_chunks().0.iter().filter(|[_, path]| changed.contains(path)) {
        // Such as `:000000 100644 0000… 3f2a… A`.
        let fields = Vec::from_iter(change.split(' '));
        let is_file = git.0.join(path).is_file() && !path.contains('\n') && !path.starts_with('"');
        match fields[..] {
            [_, mode, _, blob, _] if is_file => files.push((path.clone(), mode, blob)),
            _ => different.push(path.clone()),
        }
    }
    let paths = String::from_iter(files.iter().map(|(path, ..)| format!("{path}\n")));
    let hashes = git.feed(&["hash-object", "--stdin-paths"], &paths)?;
    let mut identical = String::new();
    for ((path, mode, blob), hash) in files.into_iter().zip(hashes.lines()) {
        if hash == blob {
            identical += &format!("{mode} {blob}\t{path}\0");
        } else {
            different.push(path);
        }
    }
    Ok((identical, different))
}
