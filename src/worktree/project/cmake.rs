//! CMake: each tree configures its own build, since a build directory has the absolute path of its sources.

use std::path::Path;

use super::build::Build;
use super::ecosystem::Ecosystem;
use super::files;
use super::propose::{Proposal, text};
use crate::agents::regex;
use crate::domain::describe::quoted;

pub(super) struct CMake;

impl Ecosystem for CMake {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        directory.join("CMakeLists.txt").exists().then_some(())?;
        // git is likely to ignore the name that the user has chosen.
        let own =
            files::children(directory).into_iter().find(|path| self.is_tied_to_checkout(path));
        let build = quoted(own.as_deref().map_or("build", files::name));
        let check = format!(
            "cmake -B {build} && cmake --build {build} -j $(nproc) && ctest --test-dir {build} --output-on-failure"
        );
        Some(Proposal {
            is_fallback: true,
            ..Proposal::new("CMake project", &check, Build::NATIVE)
        })
    }

    /// Many libraries build their tests only with an option of their own.
    fn alternatives(&self, directory: &Path) -> Vec<Proposal> {
        let lists = text(directory, "CMakeLists.txt");
        let option =
            regex(r"(?im)^\s*(?:cmake_dependent_)?option *\(\s*((?:\w+_)?(?:TESTS?|TESTING))\s");
        let flags: String =
            option.captures_iter(&lists).map(|it| format!(" -D{}=ON", &it[1])).collect();
        let with_flags = |plain: Proposal| Proposal {
            check: plain.check.replacen("cmake", &format!("cmake{flags}"), 1),
            ..plain
        };
        self.propose(directory).filter(|_| !flags.is_empty()).map(with_flags).into_iter().collect()
    }

    fn is_tied_to_checkout(&self, directory: &Path) -> bool {
        directory.join("CMakeCache.txt").exists()
    }
}
