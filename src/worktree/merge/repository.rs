//! Merges and commits without a working tree.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use tempfile::TempDir;

use crate::domain::merge::{Work, merged_branch};
use crate::domain::title::TASK_TRAILER;
use crate::domain::work::ids::CommitId;
use crate::process::disk::{DirectoryLock, found};
use crate::process::login::temp_dir;
use crate::worktree::branch::{owns, rebased_branches};
use crate::worktree::commit::with_identity;
use crate::worktree::git::{Git, fields};
use crate::worktree::origin::TIMEOUT;
use crate::worktree::tree::{REPOSITORY_PATIENCE, Tree};
use crate::worktree::{Result, WorktreeError};

/// Below it, each base has the record of its series.
pub(super) const SERIES: &str = "refs/leasehold/series/";
/// Below it, each base has the record that was to be stored last. It differs only if a crash has interrupted that.
pub(super) const NEXT_SERIES: &str = "refs/leasehold/next-series/";
const TEXT_MERGE: &str = "git merge-file %A %O %B";
const ATTRIBUTES: &str = ".gitattributes";

/// A repository, with its branches as they were when it was opened.
pub(crate) struct Repository {
    pub(super) git: Git,
    pub(super) common_dir: PathBuf,
    checkout: PathBuf,
    pub(super) branches: HashMap<String, Branch>,
    /// The commits with the records of series, by the names of their references.
    pub(super) records: HashMap<String, String>,
    /// Both as git has listed them. While this text stays the same, so does every answer about them.
    pub(crate) listing: String,
    /// The answers of [`Repository::ask`], by its arguments.
    known: RefCell<HashMap<String, Rc<str>>>,
    /// The tree objects of commits. A tree object stands for itself.
    files: RefCell<HashMap<String, String>>,
    /// The directory in which merges run. It has copies of the checkout's attributes.
    merge_directory: OnceCell<TempDir>,
}

pub(super) struct Branch {
    pub tip: CommitId,
    /// The directory in which it is checked out, or being rebased.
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

fn private_directory() -> Result<TempDir> {
    let permissions = Permissions::from_mode(0o700);
    Ok(tempfile::Builder::new()
        .prefix("leasehold-")
        .permissions(permissions)
        .tempdir_in(temp_dir())?)
}

impl Merged {
    pub fn clean(files: String) -> Merged {
        Merged { files, is_clean: true, stages: Vec::new() }
    }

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
        let scratch = private_directory()?;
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
        let git = git.variable("GIT_NO_LAZY_FETCH", "1").setting("log.showSignature", "false");
        let mut git = git.trusting(&[])?;
        // A task may have configured a merge driver. `true` is the usual way to keep one side.
        for (key, value) in git.settings()?.iter() {
            let name = key.as_bytes();
            if name.starts_with(b"merge.") && name.ends_with(b".driver") && value != "true" {
                git = git.setting(key, TEXT_MERGE);
            }
        }
        let format = "--format=%(refname) %(objectname) %(tree) %(worktreepath)";
        let listing = git.text(["for-each-ref", format, "refs/heads", SERIES, NEXT_SERIES])?;
        let mut rebased = rebased_branches(&common_dir);
        let mut branches = HashMap::new();
        let mut records = HashMap::new();
        let mut files = HashMap::new();
        for line in listing.lines() {
            let [reference, id, tree, checkout] = Vec::from_iter(line.splitn(4, ' '))[..] else {
                continue;
            };
            files.extend([(id.into(), tree.into()), (tree.into(), tree.into())]);
            if let Some(name) = reference.strip_prefix("refs/heads/") {
                let checkout = Some(checkout.to_owned()).filter(|path| !path.is_empty());
                let checkout = checkout.or_else(|| rebased.remove(name));
                branches.insert(name.into(), Branch { tip: CommitId::new(id), checkout });
            } else {
                records.insert(reference.into(), id.into());
            }
        }
        Ok(Repository {
            checkout: checkout.into(),
            branches,
            records,
            listing,
            git,
            common_dir,
            known: RefCell::default(),
            files: RefCell::new(files),
            merge_directory: OnceCell::new(),
        })
    }

    /// Keeps other workers from changing its branches and records.
    pub(super) fn lock(&self) -> Option<DirectoryLock> {
        DirectoryLock::take(&self.common_dir, REPOSITORY_PATIENCE)
    }

    /// Whether git has `merge-tree --write-tree`.
    pub(super) fn can_merge(&self) -> Result<bool> {
        let version = self.ask(&["version"])?;
        let numbers = version.split([' ', '.']).filter_map(|part| part.parse::<u32>().ok());
        Ok(numbers.take(2).ge([2, 38]))
    }

    /// Tells clones apart. It is the same on all hosts that mount the repository.
    pub(crate) fn identity(&self) -> Result<u64> {
        Ok(self.common_dir.metadata()?.ino())
    }

    /// Why a base can have no merged branch, and what to do.
    pub(crate) fn objection(&self, base_branch: &str) -> Result<Option<(String, &'static str)>> {
        let name = merged_branch(base_branch);
        let is_below = |a: &str, b: &str| a.strip_prefix(b).is_some_and(|it| it.starts_with('/'));
        Ok(if !self.can_merge()? {
            Some(("git is older than 2.38".into(), "upgrade git, or merge by hand"))
        } else if !self.branches.contains_key(base_branch) {
            let advice = "merge with --into BRANCH, or start from a local branch (--base)";
            Some((format!("the base {base_branch} is not a branch"), advice))
        } else {
            let other = self.branches.keys().find(|it| is_below(it, &name) || is_below(&name, it));
            let why =
                other.map(|it| format!("git cannot create {name} while the branch {it} exists"));
            why.map(|why| (why, "rename or delete that branch"))
        })
    }

    /// Says why a branch must not move, if it is checked out.
    pub(crate) fn checked_out(&self, name: &str) -> Option<String> {
        let checkout = self.branches.get(name)?.checkout.as_ref()?;
        let advice = if rebased_branches(&self.common_dir).contains_key(name) {
            "finish the rebase or the bisection there, and switch to another branch"
        } else if Path::new(checkout).exists() {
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

    /// Merges two commits as the user's git would. `base` replaces their common ancestor, as in a cherry-pick; the sides may then be
    /// tree objects.
    pub(super) fn merge(&self, base: Option<&str>, sides: [&str; 2]) -> Result<Merged> {
        self.merge_with(self.git.clone(), base, sides)
    }

    /// As [`Repository::merge`], without `merge=union`. That would also bring back the lines that one side has removed.
    pub(super) fn merge_exactly(&self, base: &str, sides: [&str; 2]) -> Result<Merged> {
        self.merge_with(
            self.git.clone().setting("merge.union.driver", TEXT_MERGE),
            Some(base),
            sides,
        )
    }

    fn merge_with(&self, git: Git, base: Option<&str>, sides: [&str; 2]) -> Result<Merged> {
        // `--merge-base` would need git 2.40.
        let [ours, theirs] = sides.map(|side| match base {
            Some(base) => self.once(format!("{side} on {base}"), || {
                self.commit(&format!("{side}^{{tree}}"), &[base], side)
            }),
            None => Ok(side.into()),
        });
        let merge = ["merge-tree", "--write-tree", "--no-messages", "-z", &ours?, &theirs?];
        let (is_clean, output) = git.with_files_in(self.merge_directory()?).answer(merge)?;
        let mut entries = fields(&output);
        let failed = || WorktreeError::Failed(format!("git cannot merge {}", sides.join(" and ")));
        let files = entries.next().ok_or_else(failed)?.to_string_lossy().into_owned();
        self.note_files(&files, &files);
        Ok(Merged { files, is_clean, stages: entries.map(Into::into).collect() })
    }

    /// A merge reads attributes from its working tree. In the user's own, it would also write temporary files.
    fn merge_directory(&self) -> Result<&Path> {
        if let Some(directory) = self.merge_directory.get() {
            return Ok(directory.path());
        }
        let directory = private_directory()?;
        let mut listed = Vec::new();
        let dot_git = self.checkout.join(".git");
        if dot_git.exists() {
            let git = self.git.clone().with_files_in(&self.checkout).variable("GIT_DIR", dot_git);
            listed = git.run(["ls-files", "-z", "--", &format!(":(glob)**/{ATTRIBUTES}")])?;
        }
        for path in fields(&listed).chain([OsStr::new(ATTRIBUTES)]) {
            let Some(text) = found(fs::read(self.checkout.join(path)))? else { continue };
            let copy = directory.path().join(path);
            fs::create_dir_all(copy.parent().unwrap_or(&copy))?;
            fs::write(copy, text)?;
        }
        Ok(self.merge_directory.get_or_init(|| directory).path())
    }

    pub(super) fn commit(&self, files: &str, parents: &[&str], message: &str) -> Result<String> {
        self.commit_with(with_identity(self.git.clone())?, files, parents, message)
    }

    pub(super) fn commit_with(
        &self,
        git: Git,
        files: &str,
        parents: &[&str],
        message: &str,
    ) -> Result<String> {
        let options = parents.iter().flat_map(|parent| ["-p", parent]);
        let commit =
            Vec::from_iter(["commit-tree", "--no-gpg-sign", files].into_iter().chain(options));
        let commit = git.feed(&commit, &format!("{}\n", message.trim_end()))?;
        if !files.ends_with('}') {
            self.note_files(&commit, files);
        }
        Ok(commit)
    }

    /// The id of the tree object of a commit.
    pub(super) fn files_of(&self, commit: &str) -> Result<String> {
        if let Some(files) = self.known_files(commit) {
            return Ok(files);
        }
        let files = self.git.text(["rev-parse", "--verify", &format!("{commit}^{{tree}}")])?;
        self.note_files(commit, &files);
        Ok(files)
    }

    pub(super) fn known_files(&self, commit: &str) -> Option<String> {
        self.files.borrow().get(commit).cloned()
    }

    pub(super) fn note_files(&self, commit: &str, files: &str) {
        let both = [commit, files].map(|id| (id.to_owned(), files.to_owned()));
        self.files.borrow_mut().extend(both);
    }

    /// Looks up the tree objects of these commits in one call. Those of pruned commits stay unknown.
    pub(super) fn learn_files<'a>(&self, commits: impl Iterator<Item = &'a str>) -> Result<()> {
        let commits = BTreeSet::from_iter(commits.filter(|it| self.known_files(it).is_none()));
        if commits.is_empty() {
            return Ok(());
        }
        let input = String::from_iter(commits.iter().map(|commit| format!("{commit}^{{tree}}\n")));
        let listed = self.git.clone().feed(&["cat-file", "--batch-check=%(objectname)"], &input)?;
        for (commit, files) in
            commits.iter().zip(listed.lines()).filter(|(_, it)| !it.contains(' '))
        {
            self.note_files(commit, files);
        }
        Ok(())
    }

    pub(super) fn merge_base(&self, one: &str, other: &str) -> Result<Option<Rc<str>>> {
        Ok(Some(self.ask(&["merge-base", one, other])?).filter(|id| !id.is_empty()))
    }

    /// The task ids in the trailers of all commits since this Unix time, on any branch.
    pub(crate) fn committed_tasks(&self, since: f64) -> Result<HashSet<String>> {
        let (since, grep) = (format!("--max-age={since:.0}"), format!("--grep={TASK_TRAILER}"));
        let log = self.ask(&["log", "--all", "--format=%B", &since, &grep, "--"])?;
        let ids = log.lines().filter_map(|line| line.trim().strip_prefix(TASK_TRAILER));
        Ok(ids.map(Into::into).collect())
    }

    pub(super) fn has(&self, commit: &str) -> Result<bool> {
        if self.known_files(commit).is_some() {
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
