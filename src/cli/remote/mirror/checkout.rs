//! The box's side of the mirror.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::Path;

use leasehold::internal::CASE_MARK;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::mirror::MIRRORS_MARK;

use super::files::Copies;
use super::memory::{FIRST_CLONE, Memory};
use super::repo::{Repo, set};
use super::round::{Round, by_ssh, received_head};
use super::{Change, HEADS, Offer, References, Step, is_ours, objects, received};
use crate::cli::link::forwarded::CheckoutState;
use crate::cli::link::messages::random_id;
use crate::cli::link::{Channel, Talk};
use crate::cli::remote::checkouts::{self, main_name};
use crate::cli::remote::clones::create_private;

const OUR_PATTERNS: [&str; 2] = ["refs/heads/leasehold*", "refs/heads/leasehold*/**"];

/// Why a round runs.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Purpose {
    /// The command needs only the branches.
    Look,
    /// It needs the laptop's `HEAD` and files, and continues earlier work.
    FollowUp,
    /// It needs those, and queues new work.
    Start,
}

/// The result of one round of the mirror.
#[derive(Default)]
pub(crate) struct Mirrored {
    /// Why the checkout cannot get the laptop's code.
    pub obstacles: Vec<String>,
    pub warnings: Vec<String>,
    pub state: CheckoutState,
}

pub(crate) struct Checkout {
    git: Repo,
    name: String,
    /// The checkout of the laptop's clone. It differs for a linked worktree, whose tasks must not see another one's files.
    main: Repo,
    host: String,
    /// The id of the laptop's clone.
    clone: String,
}

impl Checkout {
    /// `adopter` is the id of the laptop's clone, if another one has created the checkout.
    pub(crate) fn new(name: &str, host: &str, adopter: Option<&str>) -> io::Result<Checkout> {
        Ok(Checkout {
            git: Repo(checkouts::path(name)?),
            name: name.into(),
            main: Repo(checkouts::path(main_name(name))?),
            host: host.into(),
            clone: adopter.unwrap_or(FIRST_CLONE).into(),
        })
    }

    pub(crate) fn exists(&self) -> bool {
        self.git.0.join(".git").exists() && self.has_repository()
    }

    fn has_repository(&self) -> bool {
        self.main.0.join(".git/HEAD").exists()
    }

    pub(crate) fn head(&self) -> io::Result<Option<String>> {
        self.git.head()
    }

    /// Whether the laptop has missed a change of our references.
    pub(crate) fn has_news(&self) -> io::Result<bool> {
        if !self.has_repository() {
            return Ok(false);
        }
        let own = our_branches(self.main.references(&OUR_PATTERNS)?);
        Ok(Memory::read(&self.main.0)?.seen(&self.clone).mirrored != own)
    }

    /// Runs one round. The files change only if `may_change_files` allows it, which may take a moment to find out.
    pub(crate) fn mirror(
        &self,
        mut channel: Channel,
        purpose: Purpose,
        may_change_files: &dyn Fn() -> bool,
    ) -> io::Result<Mirrored> {
        // Merges wait while the merged branch is checked out, so it must be left as soon as the user leaves it.
        let has_head = purpose != Purpose::Look
            || !self.exists()
            || self.git.branch()?.is_some_and(|it| is_ours(&it));
        let offer = self.ask_for_offer(&mut channel, has_head)?;
        self.create(&offer)?;
        let offered = offer.head.iter().chain(offer.bases.values()).chain(offer.ours.values());
        let offered: Vec<String> = offered.chain(&offer.named).cloned().collect();
        fetch(&self.main, "", &mut channel, &offered)?;

        let lock = self.lock()?;
        let memory = self.configure(&offer)?;
        if !self.exists() {
            let path = self.git.0.to_string_lossy();
            let head = offer.head.as_deref().unwrap_or("HEAD");
            self.main.run(&["worktree", "add", "--quiet", "--force", "--detach", &path, head])?;
            self.main.update(&set(&received_head(&self.git.0), offer.head.as_ref()))?;
        }
        let mut round = Round::new(&self.git, &self.host, &offer, &memory.generation)?;
        round.decide_bases(&memory, &self.clone, purpose == Purpose::Start);
        round.decide_ours();
        round.note_published();
        let mut copies = Copies::new(&self.git, &memory, &self.name, &self.clone);
        let is_behind = round.apply(has_head, may_change_files, &copies)?;
        Memory::change(&self.main.0, |it| it.seen(&self.clone).bases.clone_from(&offer.bases))?;
        // The remaining steps wait for the laptop, which may fall asleep, so they run without the lock.
        drop(lock);

        let Round { changes, own, obstacles, warnings, .. } = round;
        let state = CheckoutState {
            is_behind,
            has_uncommitted: offer.has_uncommitted,
            uncommitted: offer.uncommitted.clone(),
            approved: offer.approved.clone(),
            ..CheckoutState::default()
        };
        let mut found = Mirrored { obstacles, warnings, state };
        if has_head && found.obstacles.is_empty() {
            let may_change = may_change_files();
            self.follow_files(&offer, &mut copies, may_change, &mut found, &mut channel)?;
            self.follow_submodules(&offer, may_change, &mut channel)?;
            let _lock = self.lock()?;
            Memory::change(&self.main.0, |memory| {
                memory.written.insert(self.name.clone(), copies.written);
                memory.seen(&self.clone).files.extend(offer.files.keys().cloned());
            })?;
        }
        found.warnings.extend(self.send(changes, &memory.generation, &mut channel)?);
        let _lock = self.lock()?;
        Memory::change(&self.main.0, |it| it.seen(&self.clone).mirrored = our_branches(own))?;
        Ok(found)
    }

    /// Runs half a round, which writes nothing here: the laptop gets our branches. Returns its warnings.
    pub(crate) fn send_branches(&self, mut channel: Channel) -> io::Result<Vec<String>> {
        if !self.has_repository() {
            return Ok(Vec::new());
        }
        let offer = self.ask_for_offer(&mut channel, false)?;
        let generation = Memory::read(&self.main.0)?.generation;
        let mut round = Round::new(&self.main, &self.host, &offer, &generation)?;
        round.decide_ours();
        self.send(round.changes, &generation, &mut channel)
    }

    fn ask_for_offer(&self, channel: &mut Channel, has_head: bool) -> io::Result<Offer> {
        let own =
            if self.has_repository() { self.main.references(&[])? } else { References::new() };
        channel.ask(&Step::Offer { bases: received(&own), tips: Vec::new(), has_head })
    }

    /// Makes the laptop apply these changes, and returns its warnings.
    fn send(
        &self,
        changes: Vec<Change>,
        generation: &str,
        channel: &mut Channel,
    ) -> io::Result<Vec<String>> {
        if changes.is_empty() {
            return Ok(Vec::new());
        }
        let tips: Vec<String> = changes.iter().filter_map(Change::fetched).cloned().collect();
        channel.ask::<()>(&Step::Follow { generation: generation.into(), changes })?;
        if !tips.is_empty() {
            objects::send(&self.main, channel, &tips, &[])?;
        }
        channel.result()
    }

    fn lock(&self) -> io::Result<File> {
        let lock = File::open(self.main.0.join(".git"))?;
        // Some network file systems have no locks. git's own still protect each reference.
        let _ = lock.lock();
        Ok(lock)
    }

    fn create(&self, offer: &Offer) -> io::Result<()> {
        if !self.has_repository() {
            create(&self.main.0, offer.head.as_deref().unwrap_or_default())?;
            fs::write(self.main.0.with_file_name(MIRRORS_MARK), "")?;
        }
        Ok(())
    }

    /// Gives the repository the laptop's settings.
    fn configure(&self, offer: &Offer) -> io::Result<Memory> {
        let git = &self.main;
        if offer.ignores_case {
            File::create(git.0.join(".git").join(CASE_MARK))?;
        }
        let old = Memory::read(&git.0)?;
        if let Some((name, email)) = &offer.identity
            && old.identity != offer.identity
        {
            git.run(&["config", "--", "user.name", name])?;
            git.run(&["config", "--", "user.email", email])?;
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
        let new_generation = format!("{:.8}", random_id()?);
        let first_bases =
            if old.clones.is_empty() { Some(received(&git.references(&[])?)) } else { None };
        Memory::change(&git.0, |memory| {
            if memory.generation.is_empty() {
                memory.generation = new_generation;
            }
            memory.identity = offer.identity.clone().or(old.identity);
            if let Some(bases) = first_bases {
                memory.add_first_clone(bases);
            }
        })
    }

    /// Updates the files that travel apart from commits, or else notes which of them the checkout lacks.
    fn follow_files(
        &self,
        offer: &Offer,
        copies: &mut Copies<'_>,
        may_change: bool,
        found: &mut Mirrored,
        channel: &mut Channel,
    ) -> io::Result<()> {
        let mut kept = Vec::new();
        if may_change {
            kept = copies.update(&offer.files, channel)?;
        } else {
            found.state.withheld = copies.outdated(&offer.files);
            found.state.is_behind |= !found.state.withheld.is_empty();
        }
        for path in &kept {
            let file = quoted(&self.git.0.join(path).to_string_lossy());
            found.warnings.push(format!(
                "{path} was changed on {}, so yours is not used; to use it, run `{}`",
                self.host,
                by_ssh(&self.host, &format!("rm {file}"))
            ));
        }
        found.state.project_files = copies.differing_project_files(&offer.files, &kept, channel)?;
        Ok(())
    }

    /// New worktrees need the commits of the submodules even if the checkout's own files stay.
    fn follow_submodules(
        &self,
        offer: &Offer,
        may_change: bool,
        channel: &mut Channel,
    ) -> io::Result<()> {
        for (path, commit) in &offer.submodules {
            let inner = Repo(self.git.0.join(path));
            if !inner.0.join(".git").exists() {
                create(&inner.0, commit)?;
            }
            if inner.head()?.as_ref() != Some(commit) {
                fetch(&inner, path, channel, std::slice::from_ref(commit))?;
                inner.update(&set(&received_head(&self.git.0), Some(commit)))?;
                if may_change {
                    inner.run(&[
                        "checkout",
                        "--quiet",
                        "--no-overwrite-ignore",
                        "--detach",
                        commit,
                    ])?;
                }
            }
        }
        Ok(())
    }
}

/// Creates an empty repository for commits with ids like this one.
fn create(root: &Path, commit: &str) -> io::Result<()> {
    create_private(root)?;
    let format = if commit.len() == 64 { "--object-format=sha256" } else { "--object-format=sha1" };
    Repo(root.into()).run(&["init", "--quiet", "--initial-branch=unborn", format]).map(drop)
}

/// Gets the commits that no reference has yet.
fn fetch(git: &Repo, path: &str, channel: &mut Channel, commits: &[String]) -> io::Result<()> {
    let mut seen = BTreeSet::from_iter(git.references(&[])?.into_values());
    let new: Vec<String> =
        commits.iter().filter(|it| seen.insert((*it).clone())).cloned().collect();
    if new.is_empty() {
        return Ok(());
    }
    channel.send(&Step::Commits(path.into()))?;
    objects::receive(git, channel, &new)
}

fn our_branches(mut references: References) -> References {
    references.retain(|name, _| is_ours(name) && name.starts_with(HEADS));
    references
}
