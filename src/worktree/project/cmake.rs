//! CMake: each tree configures its own build, since a build directory has the absolute path of its sources.

use std::path::Path;

use super::build::Build;
use super::ecosystem::Ecosystem;
use super::files;
use super::propose::Proposal;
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

    fn is_tied_to_checkout(&self, directory: &Path) -> bool {
        directory.join("CMakeCache.txt").exists()
    }
}
