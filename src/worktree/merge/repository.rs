//! Merges and commits without a working tree.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::fs::{self, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::edits::Edits;
use crate::domain::merge::{Work, merged_branch};
use crate::domain::work::ids::CommitId;
use crate::process::login::temp_dir;
use crate::worktree::branch::owns;
use crate::worktree::commit::with_identity;
use crate::worktree::git::{Git, fields};
use crate::worktree::origin::TIMEOUT;
use crate::worktree::tree::Tree;
use crate::worktree::{Result, WorktreeError};

const TEXT_MERGE: &str = "git merge-file %A %O %B";

/// A repository, with its branches as they were when it was opened.
pub(crate) struct Repository {
    pub(super) git: Git,
    /// The settings of the merge drivers that never conflict.
    lenient_drivers: Vec<String>,
    pub(super) common_dir: PathBuf,
    pub(super) branches: HashMap<String, Branch>,
    /// The same as git has listed them. While this text stays the same, so does every answer about them.
    pub(crate) listing: String,
    /// Whether git has `merge-tree --write-tree`.
    pub(super) can_merge: bool,
    /// The answers of [`Repository::ask`], by its arguments.
    known: RefCell<HashMap<String, Rc<str>>>,
    pub(super) histories: RefCell<HashMap<String, Rc<History>>>,
    merges: RefCell<HashMap<String, Merged>>,
    pub(super) edits: RefCell<HashMap<String, Rc<Edits>>>,
    author: OnceCell<Git>,
}

/// For each path, the commits that have changed it, numbered from the oldest.
pub(super) type History = HashMap<String, Vec<(usize, String)>>;

pub(super) struct Branch {
    pub tip: CommitId,
    /// The directory in which it is checked out.
    pub checkout: Option<String>,
}

/// The result of a merge. With conflicts, its files have markers.
#[derive(Clone)]
pub(super) struct Merged {
    /// The id of the tree object.
    pub files: String,
    pub is_clean: bool,
    /// The versions of the conflicting files, as input for `update-index --index-info`.
    pub stages: Vec<OsString>,
}

/// The path in one of [`Merged::stages`].
pub(super) fn path_of(stage: &OsStr) -> &OsStr {
    OsStr::from_bytes(stage.as_bytes().splitn(2, |byte| *byte == b'\t').last().unwrap_or_default())
}

impl Merged {
    pub fn conflicts(&self) -> BTreeSet<String> {
        self.stages.iter().map(|stage| path_of(stage).to_string_lossy().into_owned()).collect()
    }
}

impl Repository {
    /// `path` replaces this process's `PATH`.
    pub(crate) fn open(checkout: &str, path: Option<&str>) -> Result<Repository> {
        let at = |directory: &Path| {
            path.iter().fold(Git::at(directory), |git, path| git.variable("PATH", path))
        };
        let common_dir = at(checkout.as_ref()).timeout(TIMEOUT).common_dir()?;
        Repository::new(at(&common_dir).variable("GIT_DIR", &common_dir), common_dir, checkout)
    }

    /// Opens it for questions, which write nothing to it.
    pub(crate) fn read(checkout: &str) -> Result<Repository> {
        let mut repository = Repository::open(checkout, None)?;
        let scratch = tempfile::Builder::new()
            .prefix("leasehold-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(temp_dir())?;
        fs::create_dir(scratch.path().join("info"))?;
        let objects = repository.common_dir.join("objects");
        fs::write(scratch.path().join("info/alternates"), objects.as_os_str().as_bytes())?;
        repository.git = repository.git.timeout(TIMEOUT).writing_to(scratch);
        Ok(repository)
    }

    pub(crate) fn of(tree: &Tree) -> Result<Repository> {
        let record = &tree.record;
        Repository::new(tree.repository_git(), record.common_dir.clone(), &record.repository)
    }

    pub(super) fn new(git: Git, common_dir: PathBuf, checkout: &str) -> Result<Repository> {
        let mut git = git
            .variable("GIT_NO_LAZY_FETCH", "1")
            .setting("core.attributesFile", &format!("{checkout}/.gitattributes"))
            .setting("log.showSignature", "false")
            .trusting(&[])?;
        // A task may have configured a merge driver. `true` is the usual way to keep one side.
        let drivers = git.optional(["config", "-z", "--get-regexp", r"^merge\..*\.driver$"])?;
        let mut lenient_drivers = vec!["merge.union.driver".to_owned()];
        for entry in fields(&drivers.unwrap_or_default()) {
            match entry.to_str().and_then(|entry| entry.split_once('\n')) {
                Some((key, "true")) => lenient_drivers.push(key.into()),
                Some((key, _)) => git = git.setting(key, TEXT_MERGE),
                None => return Err(WorktreeError::Failed("a merge driver is not valid".into())),
            }
        }
        let format = "--format=%(refname:lstrip=2) %(objectname) %(worktreepath)";
        let branch = |line: &str| {
            let mut parts = line.splitn(3, ' ').map(str::to_owned);
            let name = parts.next()?;
            let tip = CommitId::new(parts.next()?);
            Some((name, Branch { tip, checkout: parts.next().filter(|path| !path.is_empty()) }))
        };
        let listed = git.text(["for-each-ref", format, "refs/heads"])?;
        let version = git.text(["version"])?;
        let numbers = version.split([' ', '.']).filter_map(|part| part.parse::<u32>().ok());
        Ok(Repository {
            can_merge: numbers.take(2).ge([2, 38]),
            branches: listed.lines().filter_map(branch).collect(),
            listing: listed,
            git,
            lenient_drivers,
            common_dir,
            known: RefCell::default(),
            histories: RefCell::default(),
            merges: RefCell::default(),
            edits: RefCell::default(),
            author: OnceCell::new(),
        })
    }

    pub(crate) fn has_branch(&self, name: &str) -> bool {
        self.branches.contains_key(name)
    }

    /// Tells clones apart. It is the same on all hosts that mount the repository.
    pub(crate) fn identity(&self) -> Result<u64> {
        Ok(self.common_dir.metadata()?.ino())
    }

    /// Why a base can have no merged branch, and what to do.
    pub(crate) fn objection(&self, base_branch: &str) -> Option<(String, &'static str)> {
        let name = merged_branch(base_branch);
        let is_below = |a: &str, b: &str| a.strip_prefix(b).is_some_and(|it| it.starts_with('/'));
        if !self.can_merge {
            Some(("git is older than 2.38".into(), "upgrade git, or merge by hand"))
        } else if !self.branches.contains_key(base_branch) {
            let advice = "merge with --into BRANCH, or start from a local branch (--base)";
            Some((format!("the base {base_branch} is not a branch"), advice))
        } else {
            let other =
                self.branches.keys().find(|it| is_below(it, &name) || is_below(&name, it))?;
            let why = format!("git cannot create {name} while the branch {other} exists");
            Some((why, "rename or delete that branch"))
        }
    }

    /// Says why a branch must not move, if it is checked out.
    pub(crate) fn checked_out(&self, name: &str) -> Option<String> {
        let checkout = self.branches.get(name)?.checkout.as_ref()?;
        let advice = if Path::new(checkout).exists() {
            "switch to another branch there"
        } else {
            "run `git worktree prune`"
        };
        Some(format!("{name} is checked out in {checkout}; {advice}"))
    }

    /// The branch of a task, unless it is gone or its name now belongs to another one.
    pub(super) fn branch_of(&self, work: &Work) -> Result<Option<(&String, &Branch)>> {
        Ok(match work.branch.as_ref().and_then(|name| self.branches.get_key_value(name)) {
            Some((name, it)) if it.tip != work.head && !owns(&self.git, name, &work.tree_id)? => {
                None
            }
            found => found,
        })
    }

    /// The work with the commits that the user has added to its branch.
    pub(crate) fn extended(&self, work: &Work) -> Result<Work> {
        Ok(match self.branch_of(work)?.filter(|(_, branch)| branch.tip != work.head) {
            Some((_, branch)) => {
                Work { head: branch.tip.clone(), merged_tip: None, ..work.clone() }
            }
            None => work.clone(),
        })
    }

    /// Runs git once for each question, since many branches share theirs. The output of exit code 1 is empty.
    pub(super) fn ask(&self, args: &[&str]) -> Result<Rc<str>> {
        self.once(args.join(" "), || {
            let output = self.git.optional(args)?.unwrap_or_default();
            Ok(String::from_utf8_lossy(&output).trim_end_matches('\n').into())
        })
    }

    fn once(&self, key: String, find: impl FnOnce() -> Result<String>) -> Result<Rc<str>> {
        if let Some(known) = self.known.borrow().get(&key) {
            return Ok(Rc::clone(known));
        }
        let answer = find()?.into();
        Ok(Rc::clone(self.known.borrow_mut().entry(key).or_insert(answer)))
    }

    /// Merges two commits. `base` replaces their common ancestor, as in a cherry-pick; the sides may then be trees.
    pub(super) fn merge(&self, base: Option<&str>, sides: [&str; 2]) -> Result<Merged> {
        self.merge_with(&self.git, base, sides)
    }

    /// Applies the change between two commits. Unlike a merge with `union`, it cannot succeed by leaving a part out.
    pub(super) fn apply(&self, onto: &str, from: &str, to: &str) -> Result<Merged> {
        let git = self
            .lenient_drivers
            .iter()
            .fold(self.git.clone(), |git, key| git.setting(key, TEXT_MERGE));
        let key = format!("{from}..{to} onto {onto}");
        if let Some(known) = self.merges.borrow().get(&key) {
            return Ok(known.clone());
        }
        let merged = self.merge_with(&git, Some(from), [onto, to])?;
        self.merges.borrow_mut().insert(key, merged.clone());
        Ok(merged)
    }

    fn merge_with(&self, git: &Git, base: Option<&str>, sides: [&str; 2]) -> Result<Merged> {
        // `--merge-base` would need git 2.40.
        let [ours, theirs] = sides.map(|side| match base {
            Some(base) => self.once(format!("{side} on {base}"), || {
                self.commit(&format!("{side}^{{tree}}"), &[base], side)
            }),
            None => Ok(side.into()),
        });
        let merge = ["merge-tree", "--write-tree", "--no-messages", "-z", &ours?, &theirs?];
        let (is_clean, output) = git.answer(merge)?;
        let mut entries = fields(&output);
        let failed = || WorktreeError::Failed(format!("git cannot merge {}", sides.join(" and ")));
        let files = entries.next().ok_or_else(failed)?.to_string_lossy().into_owned();
        Ok(Merged { files, is_clean, stages: entries.map(Into::into).collect() })
    }

    pub(super) fn commit(&self, files: &str, parents: &[&str], message: &str) -> Result<String> {
        let parents = parents.iter().flat_map(|parent| ["-p", parent]);
        let commit = ["commit-tree", "--no-gpg-sign", "-m", message, files];
        let author = self.author.get_or_init(|| with_identity(self.git.clone()));
        author.text(commit.into_iter().chain(parents))
    }

    pub(super) fn files_of(&self, commit: &str) -> Result<String> {
        let tree = format!("{commit}^{{tree}}");
        let find = || self.git.text(["rev-parse", "--verify", &tree]);
        Ok(self.once(tree.clone(), find)?.to_string())
    }

    pub(super) fn has(&self, commit: &str) -> Result<bool> {
        if self.branches.values().any(|branch| *branch.tip == *commit) {
            return Ok(true);
        }
        let commit = format!("{commit}^{{commit}}");
        Ok(!self
            .ask(&["rev-parse", "--quiet", "--verify", "--end-of-options", &commit])?
            .is_empty())
    }

    /// Whether `commit` is `descendant` or part of its history.
    pub(super) fn is_ancestor(&self, commit: &str, descendant: &str) -> Result<bool> {
        let find = || Ok(self.git.is_ancestor(commit, descendant)?.to_string());
        Ok(&*self.once(format!("{commit} before {descendant}"), find)? == "true")
    }

    /// As [`Repository::is_ancestor`]. A commit that is gone is in no history.
    pub(super) fn is_ancestor_if_present(&self, commit: &str, descendant: &str) -> Result<bool> {
        let answer = self.is_ancestor(commit, descendant);
        Ok(self.unless_gone(&[commit, descendant], answer)?.unwrap_or(false))
    }

    /// Tells two causes of an error apart. The store and the trailers may name commits that git has pruned, or that this clone
    /// never had. If one of `commits` is such, the question has no answer. Any other error stays one.
    pub(super) fn unless_gone<T>(&self, commits: &[&str], answer: Result<T>) -> Result<Option<T>> {
        if answer.is_err() {
            for commit in commits {
                if !self.has(commit)? {
                    return Ok(None);
                }
            }
        }
        answer.map(Some)
    }

    /// `None` if a question about the commits of a base has failed in a partial clone. There, a pull fetches the files of its last
    /// commit only, so the caller must do without those before it. We fetch nothing, since that would run the ssh command of the
    /// repository's configuration, which a task may have written.
    pub(super) fn unless_partial<T>(&self, answer: Result<T>) -> Result<Option<T>> {
        if answer.is_err() {
            let keys = r"^(extensions\.partialclone|remote\..*\.partialclonefilter)$";
            if !self.ask(&["config", "--get-regexp", keys])?.is_empty() {
                return Ok(None);
            }
        }
        answer.map(Some)
    }

    /// The paths that differ. `options` are those of `git diff-tree`.
    pub(super) fn changed(
        &self,
        from: &str,
        to: &str,
        options: &[&str],
    ) -> Result<BTreeSet<String>> {
        let diff = ["diff-tree", "-r", "-z", "--name-only", "--no-textconv"];
        let listed = self.ask(&[&diff, options, &["--end-of-options", from, to]].concat())?;
        Ok(listed.split_terminator('\0').map(Into::into).collect())
    }

    /// The text of a file, or `None` if that version lacks it.
    pub(super) fn text(&self, version: &str, path: &str) -> Result<Option<String>> {
        let error = match self.git.text(["cat-file", "blob", &format!("{version}:{path}")]) {
            Ok(text) => return Ok(Some(text)),
            Err(error) => error,
        };
        // git reports a missing file like any other error.
        let git = self.git.clone().variable("GIT_LITERAL_PATHSPECS", "1");
        let entry = git.text(["ls-tree", "--full-tree", version, "--", path])?;
        if entry.split(' ').nth(1) == Some("blob") { Err(error) } else { Ok(None) }
    }

    /// The texts of a file in several versions. They are empty where it is missing.
    pub(super) fn texts<const N: usize>(
        &self,
        versions: [&str; N],
        path: &str,
    ) -> Result<[String; N]> {
        let mut texts = [const { String::new() }; N];
        for (text, version) in texts.iter_mut().zip(versions) {
            *text = self.text(version, path)?.unwrap_or_default();
        }
        Ok(texts)
    }

    /// The files that have gained conflict markers.
    pub(super) fn new_markers(&self, from: &str, to: &str) -> Result<BTreeSet<String>> {
        let is_marker = |line: &&str| {
            let run = line.split_once(' ').unwrap_or_default().0;
            run.len() >= 7 && ['<', '>', '|'].iter().any(|mark| run.chars().all(|c| c == *mark))
        };
        let count = |text: &str| text.lines().filter(is_marker).count();
        let options = ["--find-renames", "--text", "--diff-filter=d", r"-G^(<{7,}|>{7,}|\|{7,}) "];
        let mut files = BTreeSet::new();
        for path in self.changed(from, to, &options)? {
            let old = self.text(from, &path)?.unwrap_or_default();
            // A name that is not UTF-8 cannot be looked up, so git's own match counts.
            if self.text(to, &path)?.is_none_or(|new| count(&new) > count(&old)) {
                files.insert(path);
            }
        }
        Ok(files)
    }
}
