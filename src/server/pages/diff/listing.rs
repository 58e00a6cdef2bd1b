//! The files of a diff, and where their lines come from.

use std::collections::{BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError};

use leasehold::internal::domain::worktree::Diff;
use leasehold::internal::{DiffFile, DiffRange, PatchOptions, Sort};

use crate::server::api::diffs::with_git;
use crate::server::problem::{Answer, Problem};
use crate::view::harmless::harmless;
use crate::view::patch::{self, NO_FILE, Section};

/// The budget of one file. If the whole file is larger, only its hunks are read.
const MAX_FILE_BYTES: usize = 4 << 20;
const MAX_REMEMBERED: usize = 16;

/// The listings of the latest pages, by their URL. Finding a diff takes dozens of git calls, and reading one of its files takes one.
static RECENT: Mutex<VecDeque<(String, Arc<Listing>)>> = Mutex::new(VecDeque::new());

enum Source {
    /// With whether the range needs no temporary files.
    Git(DiffRange, bool),
    /// The patch in the store.
    Stored(String),
}

pub(in crate::server::pages) struct Listing {
    pub(super) files: Vec<DiffFile>,
    pub(super) unlisted: usize,
    source: Source,
}

/// A patch with the lines of some files.
pub(super) struct Read {
    pub patch: String,
    /// Whether it has their unchanged lines too.
    pub is_whole: bool,
    /// Whether git had more to show.
    pub is_cut: bool,
}

/// Runs git on another thread.
pub(super) async fn blocking<T: Send + 'static>(
    read: impl FnOnce() -> Result<T, String> + Send + 'static,
) -> Answer<T> {
    let read = with_git(async { tokio::task::spawn_blocking(read).await }).await?;
    read.unwrap_or_else(|error| Err(error.to_string()))
        .map_err(|why| Problem::new(409, "no_diff", why))
}

impl Listing {
    pub(in crate::server::pages) async fn of(
        range: DiffRange,
        checkout: &str,
    ) -> Answer<Arc<Listing>> {
        let checkout = checkout.to_owned();
        blocking(move || {
            let lasting = range.in_checkout(&checkout);
            let (is_lasting, range) = (lasting.is_some(), lasting.unwrap_or(range));
            let (mut files, unlisted) = range.files()?;
            sort(&mut files);
            Ok(Arc::new(Listing { files, unlisted, source: Source::Git(range, is_lasting) }))
        })
        .await
    }

    pub(in crate::server::pages) fn stored(diff: Diff) -> Arc<Listing> {
        let mut sections = patch::sections(&diff.patch).into_iter();
        let file = |change| {
            let section = sections.next().unwrap_or_default();
            DiffFile::new(change, section.blobs(), section.modes())
        };
        let mut files: Vec<DiffFile> = diff.files.into_iter().map(file).collect();
        sort(&mut files);
        let unlisted = (diff.stat.files as usize).saturating_sub(files.len());
        Arc::new(Listing { files, unlisted, source: Source::Stored(diff.patch) })
    }

    pub(in crate::server::pages) fn count(&self) -> usize {
        self.files.len() + self.unlisted
    }

    pub(super) fn is_stored(&self) -> bool {
        matches!(self.source, Source::Stored(_))
    }

    pub(super) fn remember(self: &Arc<Listing>, url: &str) {
        let mut recent = RECENT.lock().unwrap_or_else(PoisonError::into_inner);
        recent.retain(|(known, _)| known != url);
        if !matches!(self.source, Source::Git(_, false)) {
            recent.push_front((url.into(), Arc::clone(self)));
            recent.truncate(MAX_REMEMBERED);
        }
    }

    pub(super) fn remembered(url: &str) -> Option<Arc<Listing>> {
        let recent = RECENT.lock().unwrap_or_else(PoisonError::into_inner);
        recent.iter().find(|(known, _)| known == url).map(|(_, listing)| Arc::clone(listing))
    }

    /// Where a line of some version of a file is in this diff. `None` if the diff lacks the file, or is the copy in the store.
    pub(in crate::server::pages) async fn follow_line(
        &self,
        path: &str,
        blob: &str,
        line: usize,
    ) -> Answer<Option<usize>> {
        let Some(file) = self.file_at(path) else { return Ok(None) };
        if file.blobs[1].starts_with(blob) {
            return Ok(Some(line));
        }
        let Source::Git(range, _) = &self.source else { return Ok(None) };
        let range = range.clone();
        let blob = blob.to_owned();
        blocking(move || range.follow_line(&file, &blob, line)).await.map(Some)
    }

    /// The commits that have written these added lines of a file, or without any, have removed those others.
    pub(in crate::server::pages) async fn commits_of_lines(
        &self,
        path: &str,
        blob: &str,
        added: Vec<usize>,
        removed: Vec<usize>,
    ) -> Answer<BTreeSet<String>> {
        let file = self.file_at(path).filter(|file| file.blobs[1].starts_with(blob));
        let (Some(file), Source::Git(range, _)) = (file, &self.source) else {
            let detail = "this file has changed since its page was loaded";
            return Err(Problem::new(409, "no_diff", detail));
        };
        let range = range.clone();
        if !added.is_empty() {
            blocking(move || range.commits_adding(&file, &added)).await
        } else if !removed.is_empty() {
            blocking(move || range.commits_removing(&file, &removed)).await
        } else {
            Ok(BTreeSet::new())
        }
    }

    /// `path` is as a page shows it.
    fn file_at(&self, path: &str) -> Option<DiffFile> {
        self.files.iter().find(|file| harmless(&file.change.path) == path).cloned()
    }

    /// This blocks.
    pub(super) fn read(
        &self,
        files: &[&DiffFile],
        mut options: PatchOptions,
        limit: Option<usize>,
    ) -> Result<Read, String> {
        let range = match &self.source {
            Source::Stored(patch) => {
                return Ok(Read { patch: patch.clone(), is_whole: false, is_cut: false });
            }
            Source::Git(range, _) => range,
        };
        match range.patch(files, options, limit.unwrap_or(MAX_FILE_BYTES))? {
            (_, true) if options.is_whole => {
                options.is_whole = false;
                self.read(files, options, limit)
            }
            (patch, is_cut) => Ok(Read { patch, is_whole: options.is_whole, is_cut }),
        }
    }
}

/// The files that start folded come last, so that they push no changed line off the first screen.
fn sort(files: &mut [DiffFile]) {
    files.sort_on(|file| (file.is_generated, is_folded(file)));
}

pub(super) fn is_folded(file: &DiffFile) -> bool {
    file.is_generated || is_deleted(file) || changed_lines(file) == 0
}

/// Finds a file in a patch by its contents, so that no quoted name needs parsing.
pub(super) fn section_of<'a>(
    sections: &'a [Section<'a>],
    file: &DiffFile,
) -> Option<&'a Section<'a>> {
    sections.iter().find(|section| section.blobs() == file.blobs && !section.hunks.is_empty())
}

fn hash(value: impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:x}", hasher.finish())
}

/// It stays the same when the file changes, or others come before it.
pub(super) fn id_of(file: &DiffFile) -> String {
    format!("file-{}", hash(file.paths.last()))
}

/// It changes whenever the diff of the file does.
pub(super) fn version_of(file: &DiffFile) -> String {
    hash((&file.paths, &file.blobs, &file.modes))
}

pub(super) fn changed_lines(file: &DiffFile) -> usize {
    file.change.insertions.unwrap_or(0).saturating_add(file.change.deletions.unwrap_or(0)) as usize
}

fn is_deleted(file: &DiffFile) -> bool {
    file.modes[1] == NO_FILE
}

/// The labels beside a file's name, such as `added` and `binary`.
pub(super) fn labels(file: &DiffFile) -> Vec<String> {
    let [old, new] = file.modes.each_ref().map(String::as_str);
    let what = match (old, new) {
        (NO_FILE, _) => Some("added".into()),
        (_, NO_FILE) => Some("deleted".into()),
        _ if old.get(..2) != new.get(..2) => Some("type changed".into()),
        _ => (old != new).then(|| format!("mode {old} → {new}")),
    };
    let kind = match if is_deleted(file) { old } else { new } {
        "120000" => Some("symlink"),
        "160000" => Some("submodule"),
        _ => file.change.insertions.is_none().then_some("binary"),
    };
    let renamed = file.change.old_path.as_ref().map(|_| "renamed".into());
    let others = kind.into_iter().chain(file.is_generated.then_some("generated"));
    renamed.into_iter().chain(what).chain(others.map(Into::into)).collect()
}
