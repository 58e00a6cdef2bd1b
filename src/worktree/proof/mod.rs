//! Puts together the files on which a check is run to find out [what its tests prove](crate::domain::work::evidence).

pub(super) mod faults;
mod parts;
mod planted;
mod source;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

pub(crate) use planted::MESSAGE as PLANTED_MESSAGE;

use super::commit::with_identity;
use super::git::{Git, fields};
use super::tree::Tree;
use super::{Result, WorktreeError};
use crate::domain::work::evidence::{TestEvidence, Touched};
use crate::process::temp_file::OwnedFile;
use parts::Part;

/// A larger file is not source code.
const MAX_SOURCE_BYTES: usize = 2 << 20;
/// The check may run only some of the files with tests, so several get a planted one.
const MAX_PLANTED: usize = 40;
/// The evidence lists no more files.
const MAX_LISTED: usize = 100;

/// A file in a tree object.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Entry {
    mode: String,
    id: String,
}

pub(crate) type Files = BTreeMap<OsString, Entry>;

/// A piece of work and its base. Its methods put together the files of each experiment.
pub(crate) struct Experiments {
    git: Git,
    base_commit: String,
    /// The id of its tree object.
    base_files: String,
    base: Files,
    work: Files,
    /// The changed files that belong to the tests.
    of_tests: Vec<OsString>,
    /// The new tests that a changed file names, as a makefile does, each with that file.
    registered: Vec<(OsString, OsString)>,
    /// The manifests in which it has changed which tests run.
    selectors: Vec<OsString>,
    pub touched: Touched,
}

impl Tree {
    /// Compares the tree object `files` with the commit `base`.
    pub(crate) fn experiments(&self, base: &str, files: &str) -> Result<Experiments> {
        let git = self.repository_git();
        let mut experiments = Experiments {
            base_commit: base.into(),
            base_files: git.text(["rev-parse", "--verify", &format!("{base}^{{tree}}")])?,
            base: list(&git, base)?,
            work: list(&git, files)?,
            git,
            of_tests: Vec::new(),
            registered: Vec::new(),
            selectors: Vec::new(),
            touched: Touched::default(),
        };
        experiments.sort_changes()?;
        Ok(experiments)
    }

    /// The evidence of this attempt, now that its files are committed.
    pub(crate) fn committed_evidence(&self) -> Option<TestEvidence> {
        let evidence = self.record.evidence.clone().filter(|_| self.has_commits())?;
        Some(TestEvidence { commit: self.record.head.clone(), ..evidence })
    }
}

impl Experiments {
    fn sort_changes(&mut self) -> Result<()> {
        let mut changed = BTreeSet::from_iter(self.base.keys().chain(self.work.keys()).cloned());
        changed.retain(|path| self.base.get(path) != self.work.get(path));
        // A file that has only moved is no new test.
        let gone = self.base.iter().filter(|(path, _)| !self.work.contains_key(*path));
        let gone = BTreeSet::from_iter(gone.map(|(_, entry)| entry.id.clone()));
        let mut code = Vec::new();
        let mut new_tests = Vec::new();
        for path in changed {
            let name = path.to_string_lossy().into_owned();
            let part = Part::of(&name);
            match part {
                Part::Documentation => {}
                Part::Code => code.push(path),
                Part::Test | Part::TestSetup => {
                    if self.base.contains_key(&path) || part == Part::TestSetup {
                        self.touched.old_tests.push(name);
                    } else {
                        new_tests.push(path.clone());
                    }
                    let is_new = self.work.get(&path).is_some_and(|it| !gone.contains(&it.id));
                    self.touched.has_new_tests |= part == Part::Test && is_new;
                    self.of_tests.push(path);
                }
            }
        }
        self.touched.has_code = !code.is_empty();
        code.into_iter().try_for_each(|path| self.find_tests_in(path, &new_tests))?;
        let free = new_tests.iter().filter(|test| !self.is_registered(test)).take(MAX_LISTED);
        self.touched.new_files = free.map(|test| test.to_string_lossy().into_owned()).collect();
        self.touched.old_tests.truncate(MAX_LISTED);
        self.touched.shared_files.truncate(MAX_LISTED);
        Ok(())
    }

    /// A changed file with code may also hold tests, name new ones, or choose which of them run.
    fn find_tests_in(&mut self, path: OsString, new_tests: &[OsString]) -> Result<()> {
        let name = path.to_string_lossy().into_owned();
        let may_list = parts::may_list_tests(&name);
        let may_select = parts::may_select_tests(&name);
        if !may_list && !may_select && !parts::may_hold_tests(&name) {
            return Ok(());
        }
        let old = self.text(self.base.get(&path))?.unwrap_or_default();
        let new = self.text(self.work.get(&path))?.unwrap_or_default();
        let is_named = |test: &&OsString| {
            let stem = Path::new(test).file_stem().unwrap_or_default().to_string_lossy();
            may_list && new.matches(&*stem).count() > old.matches(&*stem).count()
        };
        let named = Vec::from_iter(new_tests.iter().filter(is_named));
        self.registered.extend(named.iter().map(|test| ((*test).clone(), path.clone())));
        if parts::inline_tests(&name, &old) != parts::inline_tests(&name, &new) {
            self.touched.shared_files.push(name);
        } else if may_select && named.is_empty() && parts::selection(&old) != parts::selection(&new)
        {
            self.touched.old_tests.push(name);
            self.selectors.push(path);
        }
        Ok(())
    }

    fn is_registered(&self, path: &OsStr) -> bool {
        self.registered.iter().any(|(test, _)| test == path)
    }

    pub(crate) fn base(&self) -> &str {
        &self.base_files
    }

    /// The work with the tests of the base. A new test stays if the build would fail without its file.
    pub(crate) fn old_tests(&self) -> Result<String> {
        let is_free = |path: &&OsString| !self.is_registered(path);
        self.write(&mixed(
            &self.work,
            &self.base,
            self.of_tests.iter().filter(is_free).chain(&self.selectors),
        ))
    }

    /// The base with the tests of the work, and with the manifests and build files that run them.
    pub(crate) fn new_tests(&self) -> Result<String> {
        let lists = self.registered.iter().map(|(_, list)| list);
        let lists = lists.filter(|list| !parts::may_hold_tests(&list.to_string_lossy()));
        self.write(&mixed(
            &self.base,
            &self.work,
            self.of_tests.iter().chain(&self.selectors).chain(lists),
        ))
    }

    /// The work and the base, with a test that must fail in the same files. `None` if no file can take one.
    pub(crate) fn planted(&self, check: &str) -> Result<Option<[Files; 2]>> {
        let mut paths = Vec::from_iter(self.base.keys().filter(|it| self.work.contains_key(*it)));
        paths.retain(|path| planted::may_take_test(&path.to_string_lossy()));
        // A check that names a file may run no other.
        let is_named = |path: &&OsString| {
            check.contains(&*Path::new(path).file_name().unwrap_or_default().to_string_lossy())
        };
        let spread = paths.iter().copied().step_by(paths.len().div_ceil(MAX_PLANTED).max(1));
        let chosen = BTreeSet::from_iter(paths.iter().copied().filter(is_named).chain(spread));
        let entries = chosen.iter().flat_map(|path| [&self.work[*path], &self.base[*path]]);
        let blobs =
            self.git.blobs(entries.filter(|it| it.mode.starts_with("100")).map(|it| &*it.id))?;
        let text = |entry: &Entry| {
            let bytes = blobs.get(&entry.id).filter(|bytes| bytes.len() <= MAX_SOURCE_BYTES)?;
            String::from_utf8(bytes.clone()).ok()
        };
        let source = |path: &'_ OsString| {
            Some((path.clone(), [text(&self.work[path])?, text(&self.base[path])?]))
        };
        let sources = Vec::from_iter(chosen.into_iter().filter_map(source));

        for plant in [planted::as_test, planted::as_statement] {
            let mut places = Vec::new();
            let mut contents = Vec::new();
            for (number, (path, texts)) in sources.iter().enumerate() {
                let planted = texts.each_ref().map(|it| plant(&path.to_string_lossy(), it, number));
                let [Some(in_work), Some(in_base)] = planted else { continue };
                places.push(path);
                contents.extend([in_work, in_base]);
            }
            let mut versions = [self.work.clone(), self.base.clone()];
            for (path, ids) in
                places.into_iter().zip(self.git.store_all(&contents)?.as_chunks::<2>().0)
            {
                for (files, id) in versions.iter_mut().zip(ids) {
                    files.entry(path.clone()).and_modify(|entry| entry.id.clone_from(id));
                }
            }
            if versions[0] != self.work {
                return Ok(Some(versions));
            }
        }
        Ok(None)
    }

    /// A commit with these files that is on no branch.
    pub(crate) fn commit(&self, files: &str) -> Result<String> {
        if files == self.base_files {
            return Ok(self.base_commit.clone());
        }
        let commit =
            ["commit-tree", "--no-gpg-sign", "-p", &self.base_commit, "-m", "Experiment", files];
        with_identity(self.git.clone())?.text(commit)
    }

    /// `None` for anything but a regular file with source code.
    fn text(&self, entry: Option<&Entry>) -> Result<Option<String>> {
        let Some(entry) = entry.filter(|it| it.mode.starts_with("100")) else { return Ok(None) };
        let bytes = self.git.beginning(["cat-file", "blob", &entry.id], MAX_SOURCE_BYTES)?;
        Ok(String::from_utf8(bytes).ok().filter(|text| text.len() <= MAX_SOURCE_BYTES))
    }

    /// Returns the id of a tree object with these files.
    pub(crate) fn write(&self, files: &Files) -> Result<String> {
        let mut entries = Vec::new();
        for (path, Entry { mode, id }) in files {
            entries.extend([format!("{mode} {id}\t").as_bytes(), path.as_bytes(), b"\0"].concat());
        }
        let input = OwnedFile::create(&entries)?;
        // git takes a missing index for an empty one.
        let index = OwnedFile::create(b"")?;
        std::fs::remove_file(index.path())?;
        let git = self.git.clone().variable("GIT_INDEX_FILE", index.path());
        let git = git.setting("core.splitIndex", "false").setting("core.sparseCheckout", "false");
        let with_input = git.clone().holding(&Arc::new(File::open(input.path())?));
        with_input.run(["update-index", "-z", "--index-info"])?;
        // A partial clone lacks the files outside its sparse checkout.
        git.text(["write-tree", "--missing-ok"])
    }
}

fn list(git: &Git, version: &str) -> Result<Files> {
    let listed = git.run(["ls-tree", "-r", "-z", "--full-tree", version])?;
    let parse = |line: &OsStr| {
        let tab = line.as_bytes().iter().position(|byte| *byte == b'\t')?;
        let (head, path) = line.as_bytes().split_at(tab);
        let mut words = str::from_utf8(head).ok()?.split(' ');
        let entry = Entry { mode: words.next()?.into(), id: words.nth(1)?.into() };
        Some((OsStr::from_bytes(&path[1..]).to_owned(), entry))
    };
    let files: Option<Files> = fields(&listed).map(parse).collect();
    files.ok_or_else(|| WorktreeError::Failed(format!("cannot list the files of {version}")))
}

/// `files` with these paths as `other` has them, or lacks them.
fn mixed<'a>(files: &Files, other: &Files, paths: impl Iterator<Item = &'a OsString>) -> Files {
    let mut files = files.clone();
    for path in paths {
        match other.get(path) {
            Some(entry) => files.insert(path.clone(), entry.clone()),
            None => files.remove(path),
        };
    }
    files
}
