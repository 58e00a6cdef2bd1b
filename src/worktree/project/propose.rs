//! Guesses from a project's files how it is tested and installed.

use std::path::{Path, PathBuf};

use super::{ECOSYSTEMS, files};
use crate::process::check_program;

/// A setup command has this variable if its tree needs no other packages than the checkout has.
pub const INSTALLED: &str = "LEASEHOLD_INSTALLED";

/// The commands for one ecosystem in one directory.
#[derive(Debug, Clone, Default)]
pub struct Proposal {
    /// Such as `Python project (uv)`.
    pub kind: String,
    /// Where the commands run, relative to the project file.
    pub directory: PathBuf,
    /// The test command.
    pub check: String,
    /// What must run first if the tests use a build.
    pub build: Option<String>,
    /// The command that installs new dependencies.
    pub setup: Option<String>,
    /// The extensions of the files that the check must depend on. Empty means those of all languages.
    pub sources: &'static [&'static str],
    /// Whether other ecosystems often use this one for a part of their own build.
    pub is_fallback: bool,
    /// Whether the check also tests the packages of this ecosystem in its folders.
    pub is_workspace: bool,
}

impl Proposal {
    pub(super) fn new(kind: &str, check: &str, sources: &'static [&'static str]) -> Proposal {
        Proposal { kind: kind.into(), check: check.into(), sources, ..Proposal::default() }
    }

    /// An install can be slow and need the network, so it is skipped while the checkout's packages are enough.
    pub(super) fn installed_by(self, command: &str) -> Proposal {
        Proposal { setup: Some(format!("test ${INSTALLED} || {command}")), ..self }
    }

    /// Whether the proposal for one of its folders would add nothing.
    pub fn covers(&self, inner: &Proposal) -> bool {
        self.is_fallback || inner.is_fallback || self.is_workspace && self.sources == inner.sources
    }

    /// The proposals for a directory. Fallbacks come last.
    pub fn all(directory: &Path) -> Vec<Proposal> {
        ECOSYSTEMS.iter().filter_map(|ecosystem| ecosystem.propose(directory)).collect()
    }

    /// What to try if none of those runs the tests.
    pub fn alternatives(directory: &Path) -> Vec<Proposal> {
        let all = ECOSYSTEMS.iter().flat_map(|ecosystem| ecosystem.alternatives(directory));
        all.map(|proposal| Proposal { is_fallback: true, ..proposal }).collect()
    }
}

pub(super) fn text(directory: &Path, name: &str) -> String {
    files::text(&directory.join(name)).trim_start_matches('\u{feff}').into()
}

pub(super) fn is_installed(program: &str, directory: &Path) -> bool {
    check_program(program.as_ref(), std::env::var_os("PATH").as_deref(), directory).is_ok()
}

/// The tool of the nearest lock file. A member of a workspace has none of its own.
pub(super) fn locked_by<'a>(directory: &Path, tools: &[(&str, &'a str)]) -> Option<&'a str> {
    let levels = directory.ancestors().position(|outer| outer.join(".git").exists()).unwrap_or(0);
    let mut outers = directory.ancestors().take(levels + 1);
    outers
        .find_map(|outer| tools.iter().find(|(lock, _)| outer.join(lock).exists()))
        .map(|(_, tool)| *tool)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_commands_follow_from_the_files() {
        let tested = r#"package.json={"scripts": {"test": "tap"}}"#;
        for (files, expected) in [
            (
                &["setup.py=", ".venv/pyvenv.cfg=", ".venv/bin/pytest=", ".venv/bin/pip="][..],
                ".venv/bin/python -m pytest [.venv/bin/python -m pip install -e .]",
            ),
            (
                &["requirements.txt=", "venv/pyvenv.cfg=", "tests/test_a.py="],
                "venv/bin/python -m unittest discover -s tests [uv pip install -p venv -r requirements.txt]",
            ),
            (&["manage.py=", "venv/pyvenv.cfg="], "venv/bin/python manage.py test --noinput []"),
            (&[tested, "yarn.lock="], "yarn test [yarn install]"),
            (&[tested, "bun.lock="], "bun run test [bun install --backend copyfile]"),
            (&["package.json={}", "bun.lockb="], "bun test [bun install --backend copyfile]"),
            (
                &[tested, "package-lock.json=", "Cargo.toml=[workspace]"],
                "npm test [npm install], cargo test --workspace [cargo fetch]",
            ),
            (&[tested], "npm test [npm install --no-package-lock]"),
            (
                &["go.mod=module a", "Makefile=test:"],
                "go test ./... [go mod download], make test []",
            ),
            (
                &["CMakeLists.txt=project(a)"],
                "cmake -B build && cmake --build build -j $(nproc) && ctest --test-dir build --output-on-failure []",
            ),
            (&["pom.xml=<project/>", "mvnw="], "./mvnw -B test []"),
            (&["package.json={}", "Makefile=all:\ncheck: all"], "make check []"),
            (&[r#"package.json={"scripts": {"test": "echo no test specified"}}"#], ""),
        ] {
            let directory = tempfile::tempdir().unwrap();
            for (name, text) in files.iter().map(|file| file.split_once('=').unwrap()) {
                fs::create_dir_all(directory.path().join(name).parent().unwrap()).unwrap();
                fs::write(directory.path().join(name), text).unwrap();
            }
            let found = Proposal::all(directory.path()).into_iter().map(
                |Proposal { check, setup, .. }| {
                    format!("{check} [{}]", setup.unwrap_or_default().rsplit("|| ").next().unwrap())
                },
            );
            assert_eq!(Vec::from_iter(found).join(", "), expected);
        }
    }
}
