//! Which paths lead to the tree instead of the checkout.

use std::cell::RefCell;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::listing::below;
use super::{MAX_SCRIPT_BYTES, Project, files};
use crate::domain::paths::normalized;
use crate::worktree::disposable::{is_cache, is_generated};
use crate::worktree::include;

/// What may surround a path in a variable or a script. Those that a path is least likely to contain come first.
const DELIMITERS: [&[char]; 5] =
    [&['\n', '\r'], &['"'], &['\''], &[':'], &[' ', '\t', ',', ';', '=', '(', ')']];
pub(super) const CODE: [&str; 12] =
    ["py", "js", "mjs", "cjs", "ts", "tsx", "rs", "c", "h", "cpp", "go", "sh"];
const SETTINGS: [&str; 11] =
    ["env", "toml", "ini", "cfg", "conf", "yaml", "yml", "json", "mk", "sh", "py"];

impl Project {
    /// The same place relative to the checkout, also if the path gets there through a link.
    pub(super) fn inside(&self, path: &Path) -> Option<PathBuf> {
        let relative =
            |path: PathBuf| Some(path.strip_prefix(&self.checkout.root).ok()?.to_owned());
        let relative = spellings(path).find_map(relative)?;
        // The checkout may be the home directory, which has the trees.
        let is_ours =
            self.tree != self.checkout.root && path.starts_with(files::parent(&self.tree));
        (!is_ours && !relative.starts_with(".git")).then_some(relative)
    }

    /// Where a path to code leads in the tree. Nothing if it stays: outside the checkout, or to untracked files that the tree lacks.
    pub(super) fn redirected(&self, path: &Path) -> Option<PathBuf> {
        let moved = |path: PathBuf| {
            let mut venvs = self.pythons.iter().filter(|env| env.is_venv);
            venvs.find_map(|env| Some(env.layer.join(path.strip_prefix(&env.prefix).ok()?)))
        };
        let new = match spellings(path).find_map(moved) {
            Some(new) => Some(new).filter(|new| new.exists())?,
            None => {
                let relative = self.inside(path)?;
                let new = self.tree.join(&relative);
                let is_built = |part: &Path| {
                    part.ends_with("target")
                        && (part == relative
                            || relative.iter().any(|name| name == "debug" || name == "release"))
                        && self.tree.join(part).with_file_name("Cargo.toml").exists()
                };
                let follows = !self.checkout.is_untracked(&relative)
                    || self.is_provided(&new)
                    || new.exists()
                    || relative.ancestors().any(is_built);
                follows.then_some(new)?
            }
        };
        Some(new.components().collect())
    }

    /// As [`Project::redirected`], for a path that may lead to data. It stays unless the tree has that data.
    pub(super) fn redirected_data(&self, path: &Path) -> Option<PathBuf> {
        let new = self.redirected(path)?;
        let Some(relative) = self.inside(path).filter(|_| !self.is_provided(&new)) else {
            return Some(new);
        };
        let tracked = || below(&self.checkout.tracked, &relative);
        let is_built = self.checkout.is_ignored(&relative) && !new.exists();
        // A directory that only has a `.gitkeep` is meant for results.
        let has_files =
            new.is_file() || tracked().any(|file| !files::name(file).starts_with(".git"));
        (self.has_code(&relative) || is_built || has_files && !self.lacks_part_of(&relative))
            .then_some(new)
    }

    pub(super) fn has_code(&self, directory: &Path) -> bool {
        directory.as_os_str().is_empty()
            || below(&self.checkout.tracked, directory)
                .any(|file| files::has_extension(file, &CODE))
    }

    /// The data that a new tree lacks in a directory that also has code, such as `data` in the root.
    ///
    /// It depends only on the checkout, so the submit and all attempts agree.
    pub(super) fn data_beside_code(&self, path: &Path) -> Vec<PathBuf> {
        let Some(directory) = self.inside(path).filter(|inside| self.has_code(inside)) else {
            return Vec::new();
        };
        let patterns = include::patterns(&self.checkout.root).unwrap_or_default();
        let included = patterns.iter().map(|line| line.trim_matches(['/', '*']).into());
        let copied: Vec<PathBuf> = included.chain(self.generated()).collect();
        let is_data = |path: &&PathBuf| {
            let real = self.checkout.root.join(path);
            let is_hidden = path.iter().any(|name| name.as_encoded_bytes().starts_with(b"."));
            let is_source =
                files::has_extension(path, &CODE) || files::has_extension(path, &["md"]);
            !(is_hidden
                || is_source
                || is_generated(path)
                || is_cache(&real)
                || copied.contains(path))
        };
        below(&self.checkout.untracked, &directory).filter(is_data).cloned().collect()
    }

    /// Whether the checkout has untracked files in this directory that the tree lacks.
    pub(super) fn lacks_part_of(&self, directory: &Path) -> bool {
        below(&self.checkout.untracked, directory)
            .any(|path| !self.tree.join(path).exists() && !is_cache(&self.checkout.root.join(path)))
    }

    /// Redirects the paths in the value of a variable, or in a line of settings. Nothing if they all stay.
    pub(super) fn redirected_setting(&self, text: &str) -> Option<String> {
        let stays =
            |path: &Path| self.needs.prefers_data && !self.data_beside_code(path).is_empty();
        let old = self.with_home(text);
        Some(rewrite(&old, &|path| self.redirected_data(path).filter(|_| !stays(path))))
            .filter(|new| *new != old)
    }

    /// Redirects the paths in the tree's copy of a file of `.worktreeinclude`, if it has settings.
    pub(super) fn redirect_included(&self, path: &Path) -> io::Result<()> {
        let file = self.tree.join(path);
        if !(files::name(path).starts_with(".env") || files::has_extension(path, &SETTINGS)) {
            return Ok(());
        }
        let found = file.symlink_metadata()?;
        let old = if found.is_file() && found.len() <= MAX_SCRIPT_BYTES {
            files::text(&file)
        } else {
            String::new()
        };
        let new: String = old
            .split_inclusive('\n')
            .map(|line| self.redirected_setting(line).unwrap_or_else(|| line.into()))
            .collect();
        if new == old { Ok(()) } else { files::write(&file, new, found.mode()) }
    }

    /// Redirects the paths to code in a script.
    pub(super) fn rewritten(&self, text: &str) -> String {
        rewrite(text, &|path| self.redirected(path))
    }
}

/// A path as it is written, with its directory resolved, and fully resolved.
fn spellings(path: &Path) -> impl Iterator<Item = PathBuf> {
    (0..3).filter(|_| path.is_absolute()).filter_map(move |step| match step {
        0 => Some(normalized(path)),
        1 => Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?)),
        _ => path.canonicalize().ok(),
    })
}

/// Replaces the absolute paths of existing files in a text.
fn rewrite(text: &str, replace: &dyn Fn(&Path) -> Option<PathBuf>) -> String {
    rewrite_between(&DELIMITERS, text, replace)
}

/// The absolute paths of existing files in a text.
pub(super) fn paths_in(text: &str) -> Vec<PathBuf> {
    let found = RefCell::new(Vec::new());
    rewrite(text, &|path| {
        found.borrow_mut().push(path.to_owned());
        None
    });
    found.into_inner()
}

fn rewrite_between(
    delimiters: &[&[char]],
    text: &str,
    replace: &dyn Fn(&Path) -> Option<PathBuf>,
) -> String {
    let Some((ends, rest)) = delimiters.split_first().filter(|_| text.contains('/')) else {
        return text.into();
    };
    let piece = |piece: &str| {
        let (word, end) = piece.split_at(piece.trim_end_matches(*ends).len());
        // Such as `-I/include`, and the end of `file:///data`.
        let flag = word.find('/').filter(|at| word.starts_with('-') && !word[..*at].contains(' '));
        let start =
            flag.unwrap_or(word.bytes().take_while(|byte| *byte == b'/').count().max(1) - 1);
        let (before, path) = word.split_at(start);
        // Of a pattern such as `/src/*.py`, the directory counts.
        let wildcard = path.find(['*', '?', '{']).filter(|_| rest.is_empty());
        let directory = wildcard.and_then(|at| path[..at].rfind('/'));
        let (path, pattern) = path.split_at(directory.unwrap_or(path.len()));
        // A finder of setuptools names a module without its extension.
        let exists = |extension| Path::new(&format!("{path}{extension}")).exists();
        if !(path.starts_with('/') && (exists("") || exists(".py"))) {
            return rewrite_between(rest, word, replace) + end;
        }
        let slash = if path.ends_with('/') { "/" } else { "" };
        replace(path.as_ref()).map_or_else(
            || piece.into(),
            |new| format!("{before}{}{slash}{pattern}{end}", new.display()),
        )
    };
    text.split_inclusive(*ends).map(piece).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_found_in_lists_flags_urls_and_source() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path().join("app");
        for name in ["app/it's a:b", "app/src", "app2"] {
            std::fs::create_dir_all(directory.path().join(name)).unwrap();
        }
        let replace = |path: &Path| Some(Path::new("/tree").join(path.strip_prefix(&root).ok()?));
        for (text, expected) in [
            ("@/src/:/usr:@2", "/tree/src/:/usr:@2"),
            ("-O2 -I@/src --root=@/src x@/src", "-O2 -I/tree/src --root=/tree/src x@/src"),
            ("sqlite:///@/src", "sqlite:////tree/src"),
            (
                "M = {'a': '@/src', 'b': \"@/it's a:b\"}\r\n",
                "M = {'a': '/tree/src', 'b': \"/tree/it's a:b\"}\r\n",
            ),
            ("@/src/test_*.py @/src/?.lua;;", "/tree/src/test_*.py /tree/src/?.lua;;"),
            ("@/absent", "@/absent"),
        ] {
            let filled = |text: &str| text.replace('@', root.to_str().unwrap());
            assert_eq!(rewrite(&filled(text), &replace), filled(expected));
        }
    }
}
