//! Reads a diff file by file, so that a large file hides no other.

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

use super::Result;
use super::diff::{DiffRange, compare, file_changes, read_patch};
use super::git::{Git, fields};
use super::origin::TIMEOUT;
use crate::domain::erased::Sort;
use crate::domain::worktree::{Diff, FileChange};

/// A diff lists no more files than this.
const MAX_FILES: usize = 3000;
const PATHS_PER_CALL: usize = 200;
/// The attributes with which a project tells GitHub and GitLab which files are generated.
const GENERATED: [&str; 2] = ["linguist-generated", "gitlab-generated"];
const GENERATED_ENDINGS: [&str; 16] = [
    ".lock",
    ".lockb",
    ".lockfile",
    "-lock.json",
    "-lock.yaml",
    ".lock.json",
    ".lock.hcl",
    "npm-shrinkwrap.json",
    "go.sum",
    "Package.resolved",
    ".min.js",
    ".min.css",
    ".js.map",
    ".css.map",
    ".pb.go",
    "_pb2.py",
];

/// One file of a review.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DiffFile {
    /// Its path and its size.
    pub change: FileChange,
    /// The ids of its contents before and after. Empty where they are unknown.
    pub blobs: [String; 2],
    /// Its modes before and after, in git's notation. A file that does not exist has `000000`.
    pub modes: [String; 2],
    /// Whether a program has probably written it.
    pub is_generated: bool,
    /// The exact bytes of its path, after those of its old path if it was renamed.
    pub paths: Vec<OsString>,
}

impl DiffFile {
    /// Guesses from its name whether it is generated.
    pub fn new(change: FileChange, blobs: [String; 2], modes: [String; 2]) -> DiffFile {
        let is_generated = GENERATED_ENDINGS.iter().any(|end| change.path.ends_with(end))
            || change.path.split('/').any(|part| part == "node_modules");
        let paths = change.old_path.iter().chain([&change.path]).map(Into::into).collect();
        DiffFile { change, blobs, modes, is_generated, paths }
    }
}

/// Which lines a patch has.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct PatchOptions {
    /// Whether all unchanged lines are included, and not only three around each change.
    pub is_whole: bool,
    /// Whether a line that differs only in whitespace counts as unchanged.
    pub ignores_whitespace: bool,
}

impl DiffRange {
    /// The same range in the user's checkout, where it needs no temporary files, and a task cannot set the attributes of its own
    /// files. `None` if the checkout lacks one of its ends.
    pub fn in_checkout(&self, checkout: &str) -> Option<DiffRange> {
        let git = Git::at(checkout).timeout(TIMEOUT);
        let [from, to] = [&self.from, &self.to].map(|end| format!("{end}^{{tree}}"));
        git.clone().variable("GIT_NO_LAZY_FETCH", "1").run(["rev-parse", &from, &to, "--"]).ok()?;
        Some(DiffRange { git, ..self.clone() })
    }

    /// Reads the diff with at most `limit` bytes of its patch, and git's exact bytes of that.
    ///
    /// # Errors
    /// Why git cannot show it.
    pub fn read(&self, limit: Option<usize>) -> Result<(Diff, Vec<u8>), String> {
        let raw = compare(&self.git, &self.from, &self.to, limit.unwrap_or(usize::MAX));
        let raw = raw.map_err(|error| error.to_string())?;
        let bytes = raw.patch.clone();
        Ok((raw.decoded(), bytes))
    }

    /// Lists the files, with the generated ones last. Also returns how many were left out.
    ///
    /// # Errors
    /// Why git cannot show them.
    pub fn files(&self) -> Result<(Vec<DiffFile>, usize), String> {
        let mut files = self.list().map_err(|error| error.to_string())?;
        let unlisted = files.len().saturating_sub(MAX_FILES);
        files.sort_on(|file| file.is_generated);
        files.truncate(MAX_FILES);
        for files in files.chunks_mut(PATHS_PER_CALL) {
            // The names are a good guess without the attributes.
            let _ = self.apply_attributes(files);
        }
        files.sort_on(|file| file.is_generated);
        Ok((files, unlisted))
    }

    fn list(&self) -> Result<Vec<DiffFile>> {
        let output = self.git.run(self.arguments(&["--raw", "--numstat", "-z"], &[]))?;
        // All entries of `--raw` come first. Each is `:MODE MODE BLOB BLOB STATUS`, and one path or two.
        let (mut fields, mut entries) = (output.split(|byte| *byte == 0).peekable(), Vec::new());
        while let Some(entry) = fields.next_if(|field| field.starts_with(b":")) {
            let words =
                String::from_utf8_lossy(&entry[1..]).split(' ').map(str::to_owned).collect();
            let Ok::<[String; 5], Vec<String>>([old_mode, new_mode, old, new, status]) =
                Vec::try_into(words)
            else {
                break;
            };
            let paths = fields.by_ref().take(1 + usize::from(status.starts_with('R')));
            let paths: Vec<OsString> = paths.map(|path| OsStr::from_bytes(path).into()).collect();
            entries.push(([old, new], [old_mode, new_mode], paths));
        }
        let changes = file_changes(&String::from_utf8_lossy(&Vec::from_iter(fields).join(&0)));
        let file = |(change, (blobs, modes, paths))| DiffFile {
            paths,
            ..DiffFile::new(change, blobs, modes)
        };
        Ok(changes.into_iter().zip(entries).map(file).collect())
    }

    fn apply_attributes(&self, files: &mut [DiffFile]) -> Result<()> {
        let words = ["check-attr", "-z"].into_iter().chain(GENERATED).chain(["--"]).map(OsStr::new);
        let paths = files.iter().filter_map(|file| Some(file.paths.last()?.as_os_str()));
        let output = self.git.run(words.chain(paths))?;
        let answers: Vec<&OsStr> = fields(&output).collect();
        let (answers, _) = answers.as_chunks();
        let values: HashMap<&OsStr, bool> = answers
            .iter()
            .filter(|&&[_, _, value]| value != "unspecified")
            .map(|&[path, _, value]| (path, value != "unset" && value != "false"))
            .collect();
        for file in files {
            let value = file.paths.last().and_then(|path| values.get(path.as_os_str()));
            file.is_generated = value.copied().unwrap_or(file.is_generated);
        }
        Ok(())
    }

    /// Reads at most `limit` bytes of the patch of some files, and whether it has more.
    ///
    /// # Errors
    /// Why git cannot show it.
    pub fn patch(
        &self,
        files: &[&DiffFile],
        options: PatchOptions,
        limit: usize,
    ) -> Result<(String, bool), String> {
        let paths: Vec<&OsStr> =
            files.iter().flat_map(|file| &file.paths).map(AsRef::as_ref).collect();
        let mut words = vec!["--patch", "--full-index"];
        words.extend(options.is_whole.then_some("--unified=10000000"));
        words.extend(options.ignores_whitespace.then_some("--ignore-all-space"));
        let git = self.git.clone().variable("GIT_LITERAL_PATHSPECS", "1");
        let read = read_patch(&git, self.arguments(&words, &paths), limit);
        let (patch, is_cut) = read.map_err(|error| error.to_string())?;
        Ok((String::from_utf8_lossy_owned(patch), is_cut))
    }
}
