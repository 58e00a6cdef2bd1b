//! Which sources a built file depends on.

use std::path::{Path, PathBuf};

use super::files;
use crate::worktree::review::is_test;

/// Build configuration files of extension modules.
const RECIPES: [&str; 5] =
    ["Cargo.toml", "CMakeLists.txt", "meson.build", "binding.gyp", "setup.py"];

/// Files that were built from sources of the repository.
#[derive(Debug)]
pub(super) struct Build {
    /// A file or a directory.
    pub output: PathBuf,
    /// The directory with the sources.
    pub package: PathBuf,
    /// Their extensions.
    pub sources: &'static [&'static str],
}

impl Build {
    pub const NATIVE: &[&str] =
        &["c", "cc", "cpp", "cxx", "cu", "h", "hpp", "pyx", "pxd", "pxi", "rs", "f", "f90", "zig"];

    pub fn is_built_from(&self, source: &Path) -> bool {
        // Cython and mypyc also compile plain modules.
        let stem = files::name(&self.output).split('.').next().unwrap_or_default();
        let is_compiled = source == self.output.with_file_name(format!("{stem}.py"));
        let recipes = if self.sources == Build::NATIVE { &RECIPES[..] } else { &["tsconfig.json"] };
        is_compiled
            || recipes.contains(&files::name(source))
            || files::has_extension(source, self.sources) && !is_test(&source.to_string_lossy())
    }
}
