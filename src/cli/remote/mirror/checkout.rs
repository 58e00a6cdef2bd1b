//! The box's side of the mirror.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::Path;

use leasehold::domain::describe::quoted;
use leasehold::internal::{CASE_MARK, MIRRORS_MARK, PUBLISHED, REBASED};
use serde::{Deserialize, Serialize};

use super::branches::{Winner, winner};
use super::clone::incoming;
use super::files::Copies;
use super::git::{Git, set, swap};
use super::{AGREED, Change, HEADS, Offer, References, Step, is_ours, objects, short};
use crate::cli::link::messages::{digest, random_id};
use crate::cli::link::{Channel, Talk};
use crate::cli::remote::clones::{create_private, save};
use crate::cli::uncommitted::Uncommitted;

/// The user's references and `HEAD`, as they last came from the laptop.
const RECEIVED: &str = "refs/leasehold/received/";
const MEMORY: &str = ".git/leasehold-mirror";
const HEAD: &str = "HEAD";
const OUR_PATTERNS: [&str; 2] = ["refs/heads/leasehold*", "refs/heads/leasehold*/**"];

/// The box's state for a clone, stored in its git directory.
#[derive(Default, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Memory {
    /// Tells this checkout from an earlier one of the same name. Otherwise a new one would seem to have deleted all branches.
    generation: String,
    identity: Option<(String, String)>,
    /// For each worktree, the fingerprints of the files that came apart from commits.
    written: BTreeMap<String, BTreeMap<String, String>>,
    /// Our branches as the laptop last got them.
    mirrored: References,
}

/// The result of one round of the mirror.
#[derive(Default)]
pub(crate) struct Mirrored {
    /// Why the checkout lacks the laptop's code.
    pub obstacles: Vec<String>,
    pub warnings: Vec<String>,
    /// The branch that was checked out before, if another one is now.
    pub left_branch: Option<String>,
    pub has_uncommitted: bool,
    pub uncommitted: Option<Uncommitted>,
    pub approved: Vec<String>,
}

pub(crate) struct Checkout {
    git: Git,
    name: String,
    /// The checkout of the laptop's clone. It differs for a linked worktree, whose tasks must not see another one's files.
    main: Git,
    host: String,
}

impl Checkout {
    /// `directory` has all checkouts.
    pub(crate) fn new(directory: &Path, name: &str, host: &str) -> Checkout {
        let main = Git(directory.join(name.split('.').next().unwrap_or(name)));
        Checkout { git: Git(directory.join(name)), name: name.into(), main, host: host.into() }
    }

    pub(crate) fn exists(&self) -> bool {
        self.git.0.join(".git").exists() && self.has_repository()
    }

    fn has_repository(&self) -> bool {
        self.main.0.join(".git/HEAD").exists()
    }

    /// Whether the laptop has missed a change of our references.
    pub(crate) fn has_news(&self) -> bool {
        let own = || self.main.references(&OUR_PATTERNS).ok().map(only_ours);
        self.has_repository() && self.memory().is_some_and(|memory| Some(memory.mirrored) != own())
    }

    /// The reference that keeps the last commit that this checkout got as its `HEAD`.
    fn received_head(&self) -> String {
        format!("{RECEIVED}{HEAD}/{:.12}", digest(&self.name))
    }

    /// Runs one round. With `has_head` the laptop's `HEAD` is checked out.
    pub(crate) fn mirror(&self, mut channel: Channel, has_head: bool) -> io::Result<Mirrored> {
        let before =
            if self.has_repository() { self.main.references(&[])? } else { References::new() };
        // Merges wait while the merged branch is checked out, so it must be left as soon as the user leaves it.
        let has_head =
            has_head || !self.exists() || self.git.branch().is_some_and(|it| is_ours(&it));
        let tips = before.iter().filter(|(name, _)| name.starts_with(HEADS));
        let tips = tips.map(|(_, commit)| commit.clone()).collect();
        let offer: Offer =
            channel.ask(&Step::Offer { bases: received(&before), tips, has_head })?;
        let mut memory = self.prepare(&offer)?;
        let remembered = memory.clone();
        let offered = offer.head.iter().chain(offer.bases.values()).chain(offer.ours.values());
        let offered: Vec<String> = offered.chain(&offer.named).cloned().collect();
        fetch(&self.main, "", &mut channel, &offered)?;

        let lock = File::open(self.main.0.join(".git"))?;
        let _ = lock.lock();
        if !self.exists() {
            let (path, head) =
                (self.git.0.to_string_lossy(), offer.head.as_deref().unwrap_or(HEAD));
            self.main.run(&["worktree", "add", "--quiet", "--force", "--detach", &path, head])?;
            self.main.update(&set(&self.received_head(), offer.head.as_ref()))?;
        }
        let mut round = Round::new(self, &offer, &memory.generation)?;
        round.decide_bases();
        round.decide_ours();
        round.note_published();
        let mut copies = Copies {
            git: &self.git,
            written: memory.written.entry(self.name.clone()).or_default(),
        };
        round.apply(has_head, &copies)?;
        // The remaining steps wait for the laptop, which may fall asleep, so they run without the lock.
        drop(lock);
        let Round { changes, mut found, own, .. } = round;

        if has_head && found.obstacles.is_empty() {
            for path in copies.update(&offer.files, &mut channel)? {
                let file = quoted(&self.git.0.join(&path).to_string_lossy());
                found.warnings.push(format!(
                    "{path} was changed on {}, so yours is not used; to use it, run `{}`",
                    self.host,
                    self.by_ssh(&format!("rm {file}"))
                ));
            }
            self.update_submodules(&offer, &mut channel)?;
        }
        self.remember(&remembered, &memory)?;
        if !changes.is_empty() {
            let tips: Vec<String> = changes.iter().filter_map(Change::fetched).cloned().collect();
            channel.ask::<()>(&Step::Follow { generation: memory.generation.clone(), changes })?;
            if !tips.is_empty() {
                objects::send(&self.main, &mut channel, &tips, &[])?;
            }
            found.warnings.extend(channel.result::<Vec<String>>()?);
        }
        let mut mirrored = only_ours(own);
        mirrored.retain(|name, _| name.starts_with(HEADS));
        self.remember(&memory, &Memory { mirrored, ..memory.clone() })?;
        Ok(Mirrored {
            has_uncommitted: offer.has_uncommitted,
            uncommitted: offer.uncommitted,
            approved: offer.approved,
            ..found
        })
    }

    fn memory(&self) -> Option<Memory> {
        serde_json::from_slice(&fs::read(self.main.0.join(MEMORY)).ok()?).ok()
    }

    fn remember(&self, old: &Memory, new: &Memory) -> io::Result<()> {
        if old == new { Ok(()) } else { save(&self.main.0.join(MEMORY), new) }
    }

    /// Creates the repository, and gives it the laptop's settings.
    fn prepare(&self, offer: &Offer) -> io::Result<Memory> {
        let git = &self.main;
        if !self.has_repository() {
            create(&git.0, offer.head.as_deref().unwrap_or_default())?;
            fs::write(git.0.with_file_name(MIRRORS_MARK), "")?;
        }
        if offer.ignores_case {
            File::create(git.0.join(".git").join(CASE_MARK))?;
        }
        let old = self.memory().unwrap_or_default();
        let mut memory = old.clone();
        if memory.generation.is_empty() {
            memory.generation = format!("{:.8}", random_id()?);
        }
        if let Some((name, email)) = &offer.identity
            && memory.identity != offer.identity
        {
            git.run(&["config", "--", "user.name", name])?;
            git.run(&["config", "--", "user.email", email])?;
            memory.identity.clone_from(&offer.identity);
        }
        let excludes = git.0.join(".git/info/exclude");
        if !offer.excludes.is_empty()
            && !fs::read_to_string(&excludes).is_ok_and(|own| own.starts_with(&offer.excludes))
        {
            fs::create_dir_all(excludes.with_file_name(""))?;
            fs::write(excludes, &offer.excludes)?;
        }
        if offer.uses_lfs && git.ask(&["config", "--local", "lfs.skipDownloadErrors"]).is_none() {
            git.run(&["lfs", "install", "--local", "--skip-repo"]).map_err(|_| {
                let host = &self.host;
                io::Error::other(format!("this repository uses Git LFS: install git-lfs on {host}"))
            })?;
            // A file that the laptop has not downloaded stays a pointer here too.
            git.run(&["config", "lfs.skipDownloadErrors", "true"])?;
        }
        self.remember(&old, &memory).map(|()| memory)
    }

    fn update_submodules(&self, offer: &Offer, channel: &mut Channel) -> io::Result<()> {
        for (path, commit) in &offer.submodules {
            let inner = Git(self.git.0.join(path));
            if !inner.0.join(".git").exists() {
                create(&inner.0, commit)?;
            }
            if inner.head().as_ref() != Some(commit) {
                fetch(&inner, path, channel, std::slice::from_ref(commit))?;
                inner.run(&["checkout", "--quiet", "--no-overwrite-ignore", "--detach", commit])?;
                inner.update(&set(&self.received_head(), Some(commit)))?;
            }
        }
        Ok(())
    }

    /// The command that runs a line on the box.
    fn by_ssh(&self, line: &str) -> String {
        format!("ssh {} {}", quoted(&self.host), quoted(line))
    }

    fn git_by_ssh(&self, arguments: &str) -> String {
        self.by_ssh(&format!("git -C {} {arguments}", quoted(&self.git.0.to_string_lossy())))
    }
}

/// Creates an empty repository for commits with ids like this one.
fn create(root: &Path, commit: &str) -> io::Result<()> {
    create_private(root)?;
    let format = if commit.len() == 64 { "--object-format=sha256" } else { "--object-format=sha1" };
    Git(root.into()).run(&["init", "--quiet", "--initial-branch=unborn", format]).map(drop)
}

/// Gets the commits that no reference has yet.
fn fetch(git: &Git, path: &str, channel: &mut Channel, commits: &[String]) -> io::Result<()> {
    let mut seen = BTreeSet::from_iter(git.references(&[])?.into_values());
    let new: Vec<String> =
        commits.iter().filter(|it| seen.insert((*it).clone())).cloned().collect();
    if new.is_empty() {
        return Ok(());
    }
    channel.send(&Step::Commits(path.into()))?;
    objects::receive(git, channel, &new)
}

fn only_ours(mut references: References) -> References {
    references.retain(|name, _| is_ours(name));
    references
}

/// The references below a prefix, by the rest of their names.
fn below(prefix: &str, references: &References) -> References {
    let renamed = |(name, commit): (&String, &String)| {
        Some((name.strip_prefix(prefix)?.to_owned(), commit.clone()))
    };
    references.iter().filter_map(renamed).collect()
}

fn received(references: &References) -> References {
    let mut received = below(RECEIVED, references);
    received.retain(|name, _| name.starts_with("refs/"));
    received
}

/// The decisions of one round.
struct Round<'a> {
    checkout: &'a Checkout,
    offer: &'a Offer,
    agreed: References,
    /// The box's references, as they are after each change.
    own: References,
    /// The new values of the box's references.
    moves: BTreeMap<String, Option<String>>,
    changes: Vec<Change>,
    found: Mirrored,
}

impl<'a> Round<'a> {
    fn new(checkout: &'a Checkout, offer: &'a Offer, generation: &str) -> io::Result<Round<'a>> {
        Ok(Round {
            checkout,
            offer,
            agreed: below(&format!("{AGREED}{generation}/"), &offer.notes),
            own: checkout.git.references(&[])?,
            moves: BTreeMap::new(),
            changes: Vec::new(),
            found: Mirrored::default(),
        })
    }

    /// The user's references follow the laptop, unless somebody has committed on them here.
    fn decide_bases(&mut self) {
        let (git, received) = (&self.checkout.git, received(&self.own));
        for name in BTreeSet::from_iter(self.offer.bases.keys().chain(received.keys())) {
            let (laptop, own, old) =
                (self.offer.bases.get(name), self.own.get(name), received.get(name));
            let is_safe = |own: &&String| {
                Some(*own) == old
                    || !name.starts_with(HEADS)
                    || laptop.is_some_and(|laptop| git.is_ancestor(own, laptop))
            };
            match own.filter(|own| !is_safe(own)) {
                None => {
                    self.moves.insert(name.clone(), laptop.cloned());
                    self.moves.insert(format!("{RECEIVED}{name}"), laptop.cloned());
                    if self.offer.notes.contains_key(&incoming(name)) {
                        self.changes.push(Change::Take {
                            name: name.clone(),
                            old: None,
                            new: None,
                        });
                    }
                }
                Some(own) if laptop.is_some() => self.protect(name, own.clone(), old.or(laptop)),
                Some(_) => {}
            }
        }
        for (branch, commits) in &self.offer.rebased {
            let name = |commit: &String| format!("{REBASED}{commit}/{}", short(branch));
            self.moves.extend(commits.iter().map(|commit| (name(commit), Some(commit.clone()))));
        }
    }

    /// Sends commits that were made on the box to the laptop, and says how to take or drop them.
    fn protect(&mut self, name: &str, commit: String, before: Option<&String>) {
        let (host, branch) = (&self.checkout.host, quoted(short(name)));
        let before = before.map_or("", String::as_str);
        let reset = match name == HEAD {
            true => format!("checkout --detach {before:.12}"),
            false => format!("checkout -B {branch} {before:.12}"),
        };
        self.found.obstacles.push(format!(
            "{branch} has commits on {host} that you lack; take them with `git merge {}`, or drop them with `{}`",
            quoted(short(&incoming(name))),
            self.checkout.git_by_ssh(&reset)
        ));
        self.changes.push(Change::Keep { name: name.into(), theirs: commit });
    }

    fn decide_ours(&mut self) {
        let names = self.offer.ours.keys().chain(self.own.keys()).chain(self.agreed.keys());
        for name in BTreeSet::from_iter(names.filter(|name| is_ours(name))) {
            let [laptop, own, agreed] =
                [&self.offer.ours, &self.own, &self.agreed].map(|side| side.get(name));
            let (name, old) = (name.clone(), laptop.cloned());
            match winner([laptop, own, agreed], |a, b| self.checkout.git.is_ancestor(a, b)) {
                Winner::Laptop => drop(self.moves.insert(name, old)),
                Winner::Server if laptop == own && laptop == agreed => {}
                Winner::Server => self.changes.push(Change::Take { name, old, new: own.cloned() }),
                Winner::Neither => {
                    self.changes.extend(own.cloned().map(|theirs| Change::Keep { name, theirs }));
                }
            }
        }
    }

    fn note_published(&mut self) {
        let old = self.own.keys().filter(|name| name.starts_with(PUBLISHED));
        self.moves.extend(old.map(|name| (name.clone(), None)));
        let new = self.offer.published.iter();
        self.moves
            .extend(new.map(|(base, commit)| (format!("{PUBLISHED}{base}"), Some(commit.clone()))));
    }

    /// Moves the references, and the files with the branch that is checked out.
    fn apply(&mut self, has_head: bool, copies: &Copies<'_>) -> io::Result<()> {
        let git = &self.checkout.git;
        self.moves.retain(|name, new| self.own.get(name) != new.as_ref());
        let (branch, head) = (git.branch(), git.head());
        let wanted = if has_head { self.offer.branch.clone() } else { branch.clone() };
        let commit = match &wanted {
            Some(name) => self.moves.get(name).cloned().unwrap_or(self.own.get(name).cloned()),
            None if has_head => self.offer.head.clone(),
            None => head.clone(),
        };
        // A branch can neither move nor make room for another while it is checked out.
        let mut is_switching = (&wanted, &commit) != (&branch, &head);
        if let Some(head) = head.as_ref().filter(|_| is_switching) {
            let is_known = || {
                commit.as_ref().is_some_and(|commit| git.is_ancestor(head, commit))
                    || git
                        .references(&["--count=1", "--contains", head])
                        .is_ok_and(|it| !it.is_empty())
            };
            if branch.is_none() && !is_known() {
                self.protect(HEAD, head.clone(), commit.as_ref());
                is_switching = false;
            } else {
                git.update(&set(&self.checkout.received_head(), Some(head)))?;
                git.update(&set(HEAD, Some(head)))?;
            }
        }
        if let Some(commit) = commit.as_ref().filter(|_| is_switching) {
            is_switching = self.check_out(commit, copies)?;
            let left = branch
                .as_ref()
                .filter(|_| wanted != branch && head.as_ref().is_some_and(|it| it != commit));
            self.found.left_branch = left.map(|name| short(name).into());
        }
        self.move_references()?;
        if let Some(name) = wanted.filter(|it| is_switching && self.own.get(it) == commit.as_ref())
        {
            git.run(&["symbolic-ref", HEAD, &name])?;
        }
        Ok(())
    }

    /// Returns whether the files are now those of the commit.
    fn check_out(&mut self, commit: &String, copies: &Copies<'_>) -> io::Result<bool> {
        let git = &self.checkout.git;
        copies.make_way(commit);
        let checkout = ["checkout", "--quiet", "--no-overwrite-ignore", "--detach", commit];
        let Err(error) = git.run(&checkout) else {
            git.update(&set(&self.checkout.received_head(), Some(commit)))?;
            return Ok(true);
        };
        let changed = git.list(&["ls-files", "-z", "--modified", "--others"])?;
        let differing = git.list(&["diff", "-z", "--name-only", "--no-renames", HEAD, commit])?;
        let files: Vec<String> = changed.into_iter().filter(|it| differing.contains(it)).collect();
        let Some(first) = files.first() else { return Err(error) };
        let more = (files.len() > 1).then(|| format!(" and {} more", files.len() - 1));
        let paths = files.iter().take(10).map(|path| format!(" {}", quoted(path)));
        let (paths, root) = (String::from_iter(paths), quoted(&git.0.to_string_lossy()));
        self.found.obstacles.push(format!(
            "your commits would overwrite changes on {} in {first}{}; keep those with `{}`, or set them aside with `{}`",
            self.checkout.host,
            more.unwrap_or_default(),
            self.checkout.by_ssh(&format!("cd {root} && git add -f --{paths} && git commit -m Keep")),
            self.checkout.git_by_ssh(&format!("stash --all --{paths}"))
        ));
        Ok(false)
    }

    fn move_references(&mut self) -> io::Result<()> {
        let (git, moves) = (&self.checkout.git, std::mem::take(&mut self.moves));
        let mut checked_out = if moves.is_empty() { BTreeMap::new() } else { git.checked_out()? };
        // The checkout of another worktree keeps its files until that one submits again.
        let is_sibling = |path: &Path| path.with_file_name(MIRRORS_MARK).exists();
        for (name, path) in
            checked_out.extract_if(.., |name, path| moves.contains_key(name) && is_sibling(path))
        {
            let (directory, own) =
                (path.with_file_name(""), path.file_name().unwrap_or_default().to_string_lossy());
            let other = Checkout::new(&directory, &own, &self.checkout.host);
            if other.exists() {
                other.git.update(&set(&other.received_head(), self.own.get(&name)))?;
                other.git.update(&set(HEAD, self.own.get(&name)))?;
            }
        }
        // `a` must be gone before `a/b` can be created.
        for is_deleting in [true, false] {
            let (mut commands, mut own) = (String::new(), self.own.clone());
            for (name, new) in moves.iter().filter(|(_, new)| new.is_none() == is_deleting) {
                let subject = name.strip_prefix(RECEIVED).unwrap_or(name);
                // A running task has it, and the next round tries again.
                if checked_out.contains_key(subject) {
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
