//! The laptop's side of the mirror. It writes only our own references, whatever the box asks for.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use leasehold::internal::domain::describe::quoted;
use leasehold::internal::{USERS_REFERENCES, clash_by_case};

use super::repo::{Repo, is_id, set, swap};
use super::{AGREED, Change, HEADS, INCOMING, Offer, References, Step, is_ours, short};
use super::{case, files, objects};
use crate::cli::args::store::StateOption;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::input::paths::home;
use crate::cli::link::messages::digest;
use crate::cli::link::{Channel, Talk};
use crate::cli::remote::clones::Repository;
use crate::cli::uncommitted::Uncommitted;

const MERGED: &str = "refs/heads/leasehold-merged/";
/// Its reflog keeps the commits of the branches that the box has deleted.
const DELETED: &str = "refs/leasehold/deleted";

/// The arguments that affect the mirror.
#[derive(Default)]
pub(crate) struct Named {
    /// The value of `--base`.
    pub base: Option<String>,
    /// The files that the command reads from the laptop, so that their changes are not left behind.
    pub inputs: Vec<String>,
}

/// Answers the box until it closes the channel.
pub(crate) fn serve(
    repository: &Repository,
    named: &Named,
    host: &str,
    mut channel: Channel,
) -> io::Result<()> {
    // Rounds run one at a time, or an older offer could overwrite a newer one.
    // Without the file, as on a full disk, the next step fails with an error that reaches the user.
    let lock = File::create(repository.common_dir.join("leasehold-lock"));
    let _ = lock.as_ref().map(File::lock);
    let (git, mut offer) = (Repo(repository.root.clone()), Offer::default());
    let ignores_case = case::is_ignored(&repository.common_dir);
    loop {
        match channel.receive()? {
            Step::Offer { bases, has_head, .. } => {
                let made = references(&git, named.base.as_deref(), &bases).and_then(|offer| {
                    let offer = Offer { ignores_case, has_series: true, ..offer };
                    if has_head {
                        with_checkout(offer, &git, &repository.subdirectory, &named.inputs)
                    } else {
                        Ok(offer)
                    }
                });
                channel.answer(&made)?;
                offer = made?;
            }
            Step::Commits(path) if path.is_empty() => {
                let (mut offered, mut tags) = (offer.named.clone(), Vec::new());
                for (name, commit) in offer.bases.iter().chain(&offer.ours) {
                    let list =
                        if name.starts_with("refs/tags/") { &mut tags } else { &mut offered };
                    list.push(commit.clone());
                }
                offered.extend(offer.head.clone());
                objects::send(&git, &mut channel, &offered, &tags)?;
            }
            Step::Commits(path) => {
                let of_path = offer.submodules.iter().filter(|(known, _)| *known == path);
                let offered: Vec<String> = of_path.map(|(_, commit)| commit.clone()).collect();
                if offered.is_empty() {
                    return Err(io::Error::from(io::ErrorKind::PermissionDenied));
                }
                objects::send(&Repo(git.0.join(path)), &mut channel, &offered, &[])?;
            }
            Step::File(path) if offer.files.contains_key(&path) => {
                files::send(&git.0.join(path), &mut channel)?;
            }
            Step::File(_) => return Err(io::ErrorKind::PermissionDenied.into()),
            Step::Follow { generation, changes } => {
                let follower = Follower { git: &git, generation: &generation, host, ignores_case };
                let warnings = follower.follow(&changes, &mut channel);
                channel.answer(&warnings)?;
            }
        }
    }
}

/// Forgets what was agreed with a checkout, before the clone adopts another. The branches that came from it would clash with
/// the new one's, so their names get a prefix. Returns how many there were.
pub(crate) fn leave_checkout(repository: &Repository, prefix: &str) -> io::Result<usize> {
    let git = Repo(repository.root.clone());
    let notes = git.references(&[AGREED, INCOMING])?;
    let is_agreed = |branch: &str| {
        let mut agreed = notes.keys().filter_map(|note| note.strip_prefix(AGREED)?.split_once('/'));
        agreed.any(|(_generation, name)| name == branch)
    };
    let mut branches = git.references(&[HEADS])?;
    branches.retain(|name, _| is_agreed(name));
    for name in branches.keys().map(|name| short(name)) {
        git.run(&["branch", "--move", name, &format!("{prefix}/{name}")])?;
    }
    git.update(&String::from_iter(notes.keys().map(|note| set(note, None))))?;
    Ok(branches.len())
}

/// The references that the box needs. `known` are the user's as the box has them.
fn references(git: &Repo, base: Option<&str>, known: &References) -> io::Result<Offer> {
    let mut offer = Offer { head: git.head()?, branch: git.branch()?, ..Offer::default() };
    let resolve = |option, revision: &str| {
        let found = git.ask(&["rev-parse", option, "--verify", "--end-of-options", revision]);
        found.filter(|found| !found.is_empty())
    };
    offer.named.extend(base.and_then(|base| resolve("--quiet", &format!("{base}^{{commit}}"))));
    let named = base.and_then(|it| resolve("--symbolic-full-name", it.split(['~', '^']).next()?));
    for (name, commit) in git.references(&[])? {
        let is_needed =
            known.contains_key(&name) || [&offer.branch, &named].contains(&&Some(name.clone()));
        if is_ours(&name) {
            offer.ours.insert(name, commit);
        } else if name.starts_with(AGREED) || name.starts_with(INCOMING) {
            offer.notes.insert(name, commit);
        } else if is_needed {
            offer.bases.insert(name, commit);
        }
    }
    for (name, tip) in &offer.ours {
        if let Some(base) = name.strip_prefix(MERGED) {
            offer.published.extend(published(git, tip)?.map(|commit| (base.into(), commit)));
        }
    }
    Ok(offer)
}

/// The newest commit among the first parents of `tip` that a reference of the user has.
fn published(git: &Repo, tip: &str) -> io::Result<Option<String>> {
    let list = [&["rev-list", "--first-parent", tip, "--not"], &USERS_REFERENCES[..], &["--"]];
    let unpublished = git.run(&list.concat())?.lines().count();
    Ok(git.ask(&["rev-parse", "--quiet", "--verify", &format!("{tip}~{unpublished}")]))
}

/// Adds what the box needs to check out `HEAD`.
fn with_checkout(
    mut offer: Offer,
    git: &Repo,
    subdirectory: &Path,
    inputs: &[String],
) -> io::Result<Offer> {
    let Some(head) = offer.head.clone() else { return Ok(offer) };
    // Many builds take their version from `git describe`.
    offer.bases.extend(git.references(&["--merged", &head, "refs/tags"])?);
    offer.identity = git.ask(&["var", "GIT_AUTHOR_IDENT"]).and_then(|identity| {
        let (name, rest) = identity.split_once(" <")?;
        Some((name.into(), rest.split_once('>')?.0.into()))
    });
    let global = git.ask(&["config", "--path", "core.excludesFile"]).map(|path| git.0.join(path));
    let global = global.or_else(|| Some(home("XDG_CONFIG_HOME", ".config")?.join("git/ignore")));
    for file in global.into_iter().chain([git.path("info/exclude")?]) {
        offer.excludes += &(fs::read_to_string(file).unwrap_or_default() + "\n");
    }
    add_submodules(&mut offer.submodules, git, "", &head)?;
    offer.files = files::offered(git, subdirectory)?;
    offer.uses_lfs = objects::uses_lfs(git);
    let inputs =
        inputs.iter().filter_map(|input| git.0.join(subdirectory).join(input).canonicalize().ok());
    let status = Uncommitted::arguments(&git.0, &Vec::from_iter(inputs));
    let uncommitted =
        Uncommitted::parse(&git.run(&Vec::from_iter(status.iter().map(String::as_str)))?);
    offer.has_uncommitted = !uncommitted.is_empty();
    offer.uncommitted = Some(uncommitted).filter(Uncommitted::can_travel);
    let state_dir = StateOption::default().directory().unwrap_or_default();
    for path in offer.files.keys().map(|path| git.0.join(path)).filter(|it| it.ends_with(NAME)) {
        let file = ProjectFile::find(&path.with_file_name("")).ok().flatten();
        offer
            .approved
            .extend(file.filter(|it| it.is_approved(&state_dir)).map(|it| digest(it.text())));
    }
    Ok(offer)
}

/// Adds the submodules that the user has checked out, as a local worktree gets them.
fn add_submodules(
    found: &mut Vec<(String, String)>,
    git: &Repo,
    prefix: &str,
    commit: &str,
) -> io::Result<()> {
    if !git.0.join(".gitmodules").exists() {
        return Ok(());
    }
    for entry in git.list(&["ls-tree", "-r", "-z", commit])? {
        let entry = entry.strip_prefix("160000 commit ").and_then(|rest| rest.split_once('\t'));
        let Some((commit, path)) = entry else { continue };
        let inner = Repo(git.0.join(path));
        if inner.0.join(".git").exists() && !inner.existing(&[commit.into()])?.is_empty() {
            found.push((format!("{prefix}{path}"), commit.into()));
            add_submodules(found, &inner, &format!("{prefix}{path}/"), commit)?;
        }
    }
    Ok(())
}

struct Follower<'a> {
    git: &'a Repo,
    generation: &'a str,
    host: &'a str,
    ignores_case: bool,
}

impl Follower<'_> {
    /// Fetches the box's commits and applies its changes. Returns a warning for each branch that stays behind.
    fn follow(&self, changes: &[Change], channel: &mut Channel) -> io::Result<Vec<String>> {
        let tips: Vec<String> = changes.iter().filter_map(Change::fetched).cloned().collect();
        let is_valid = changes.iter().all(Change::is_allowed) && is_word(self.generation);
        channel.answer(&if is_valid { Ok(()) } else { Err(io::ErrorKind::InvalidData.into()) })?;
        if !is_valid {
            return Err(io::ErrorKind::InvalidData.into());
        } else if !tips.is_empty() {
            objects::receive(self.git, channel, &tips)?;
        }
        let (checked_out, mut warnings) = (self.git.checked_out()?, Vec::new());
        for change in changes {
            if let Some(other) = self.clash(change)? {
                warnings.extend(self.keep_apart(change, &other)?);
                continue;
            }
            let (name, theirs, why) = match change {
                Change::Keep { name, theirs } => (name, theirs, "both have new commits".into()),
                Change::Take { name, old, new } => {
                    let taken = match old != new && checked_out.contains_key(name) {
                        true => Err("it is checked out here".into()),
                        false => self.take(name, old, new).map_err(|error| error.to_string()),
                    };
                    let (Err(why), Some(new)) = (taken, new) else { continue };
                    (name, new, why)
                }
            };
            let incoming = incoming(name);
            self.git.update(&set(&incoming, Some(theirs)))?;
            if is_ours(name) && !self.git.is_ancestor(theirs, "HEAD") {
                warnings.push(format!(
                    "{} lacks the latest work of {}, since {why}; `git merge {}` takes it",
                    short(name),
                    self.host,
                    quoted(short(&incoming))
                ));
            }
        }
        Ok(warnings)
    }

    /// Another branch whose file this change would overwrite.
    fn clash(&self, change: &Change) -> io::Result<Option<String>> {
        let (Change::Take { name, .. } | Change::Keep { name, .. }) = change;
        if !self.ignores_case || !is_ours(name) {
            return Ok(None);
        }
        let existing = self.git.references(&[HEADS, "refs/leasehold/"])?;
        Ok(existing.into_keys().find(|other| clash_by_case(name, other)))
    }

    /// Stores the box's commit under another name, and returns a warning unless the user has merged it.
    fn keep_apart(&self, change: &Change, other: &str) -> io::Result<Option<String>> {
        let (Change::Take { name, .. } | Change::Keep { name, .. }) = change;
        let Some(theirs) = change.fetched() else { return Ok(None) };
        let incoming = case::incoming(name);
        self.git.update(&set(&incoming, Some(theirs)))?;
        Ok((!self.git.is_ancestor(theirs, "HEAD")).then(|| {
            format!(
                "this disk ignores case, so it cannot have {} beside {}; `git merge {}` takes the work of {}",
                short(name),
                short(other),
                quoted(short(&incoming)),
                short(name)
            )
        }))
    }

    fn take(&self, name: &str, old: &Option<String>, new: &Option<String>) -> io::Result<()> {
        let mut commands = set(&incoming(name), None);
        if self.ignores_case {
            commands += &set(&case::incoming(name), None);
        }
        if is_ours(name) {
            commands += &set(&format!("{AGREED}{}/{name}", self.generation), new.as_ref());
        }
        if old != new {
            commands += &swap(name, old.as_ref(), new.as_ref());
        }
        if old.is_some() && new.is_none() {
            commands += &set(DELETED, old.as_ref());
        }
        self.git.update(&commands)
    }
}

fn is_word(text: &str) -> bool {
    !text.contains(|c: char| c.is_ascii_whitespace() || c.is_control() || c == '"')
}

pub(super) fn incoming(name: &str) -> String {
    format!("{INCOMING}{}", short(name))
}

impl Change {
    /// The commit that the laptop needs for it.
    pub(super) fn fetched(&self) -> Option<&String> {
        match self {
            Change::Take { old, new, .. } => new.as_ref().filter(|_| old != new),
            Change::Keep { theirs, .. } => Some(theirs),
        }
    }

    fn is_allowed(&self) -> bool {
        match self {
            Change::Take { name, old, new } => {
                is_word(name)
                    && (is_ours(name) || old == new)
                    && old.iter().chain(new).all(|it| is_id(it))
            }
            Change::Keep { name, theirs } => is_word(name) && is_id(theirs),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_box_cannot_move_a_branch_of_the_user() {
        let take =
            |name: &str| Change::Take { name: name.into(), old: None, new: Some("a".repeat(40)) };
        assert!(take("refs/heads/leasehold-merged/main").is_allowed());
        for name in
            ["refs/heads/main", "refs/tags/v1", "HEAD", "refs/heads/leasehold/a\ndelete HEAD"]
        {
            assert!(!take(name).is_allowed(), "{name}");
        }
    }
}
