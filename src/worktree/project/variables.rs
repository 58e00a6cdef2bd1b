//! The environment of the commands in a prepared tree.

use std::env::{join_paths, split_paths};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use super::changes::{Changes, Role};
use super::listing::below;
use super::paths::paths_in;
use super::propose::INSTALLED;
use super::{ECOSYSTEMS, Project, caches, files, instructions};
use crate::agents::regex;
use crate::domain::isolation::Isolation;
use crate::environment::Variables;
use crate::process::disk::found;
use crate::process::program::find;
use crate::worktree::listed;

/// Variables with these beginnings name the user's own places, also if those are in the checkout.
const UNTOUCHED: [&str; 9] =
    ["HOME", "PWD", "TMPDIR", "XDG_", "GIT_", "LEASEHOLD_", "DIRENV_", "CLAUDE_", "CODEX_"];
/// Shells, editors and launchers record the current directory in variables with these beginnings.
const OF_TOOLS: [&str; 7] = ["OLDPWD", "INIT_CWD", "npm_", "VSCODE_", "MISE_", "PYENV_", "_"];
/// These find programs and libraries for any process.
const LOADER_PATHS: [&str; 2] = ["PATH", "LD_LIBRARY_PATH"];
/// These always lead to code.
const CODE_PATHS: [&str; 8] = [
    "PYTHONPATH",
    "MYPYPATH",
    "NODE_PATH",
    "CLASSPATH",
    "PERL5LIB",
    "RUBYLIB",
    "VIRTUAL_ENV",
    "UV_PROJECT_ENVIRONMENT",
];
/// Agents run these outside their sandbox, so no directory that they can write to may supply them.
const OF_SANDBOX: [&str; 9] = ["bwrap", "socat", "git", "rg", "node", "env", "sh", "bash", "zsh"];

impl Project {
    /// The whole environment of a command line.
    pub(crate) fn variables(&self, role: Role, command: &str) -> Variables {
        let redirect = |(name, value): (&OsString, &OsString)| {
            let new = name.to_str().and_then(|name| self.redirected_variable(name, value));
            (name.clone(), new.unwrap_or_else(|| value.clone()))
        };
        let mut changes =
            Changes { project: self, variables: self.variables.iter().map(redirect).collect() };
        caches::set_variables(self, role, &mut changes);
        ECOSYSTEMS.iter().for_each(|it| it.set_variables(self, role, command, &mut changes));
        if self.is_installed && matches!(role, Role::Setup | Role::Install) {
            changes.set(INSTALLED, "1");
        }
        instructions::set_variables(self, &mut changes);
        let path = changes.variables.get(OsStr::new("PATH"));
        let is_redirected = path != self.variables.get(OsStr::new("PATH"));
        if self.protected("linked").exists() {
            changes.prepend("PATH", self.protected("linked"));
        }
        if is_redirected && self.is_sandboxed(role) {
            changes.prepend("PATH", self.protected("pinned"));
        }
        changes.variables
    }

    pub(super) fn is_sandboxed(&self, role: Role) -> bool {
        self.needs.is_sandboxed && role == Role::Task
    }

    /// Whether a command can write only to the tree and its data directory.
    pub(super) fn is_confined(&self, role: Role) -> bool {
        match role {
            Role::Setup => false,
            Role::Task => self.needs.is_sandboxed,
            Role::Install | Role::Check => self.needs.isolation != Isolation::Off,
        }
    }

    pub(super) fn is_offline(&self, role: Role) -> bool {
        self.is_sandboxed(role) && !self.needs.has_network
            || role == Role::Check && self.needs.isolation.is_offline()
    }

    pub(super) fn has_own_caches(&self) -> bool {
        self.is_confined(Role::Task) || self.is_confined(Role::Check)
    }

    /// Whether a confined command may download packages. All later commands must then look where it puts them.
    pub(super) fn has_own_stores(&self) -> bool {
        self.needs.is_sandboxed && self.needs.has_network || self.is_confined(Role::Install)
    }

    pub(super) fn is_explicit(&self, name: &str) -> bool {
        self.needs.explicit.iter().any(|explicit| explicit == name)
    }

    fn redirected_variable(&self, name: &str, value: &OsStr) -> Option<OsString> {
        let is_loader = LOADER_PATHS.contains(&name);
        if is_search_path(name) {
            let elements = split_paths(value).flat_map(|old| {
                let new = self.redirected(&old);
                let new =
                    new.filter(|new| self.needs.is_trusted || !is_loader || self.is_provided(new));
                // A tracked `lib` may also hold downloaded libraries.
                let has_more = || self.inside(&old).is_some_and(|path| self.lacks_part_of(&path));
                let stays = new.is_none() || name == "LD_LIBRARY_PATH" && has_more();
                new.into_iter().chain(stays.then_some(old))
            });
            return join_paths(elements).ok();
        }
        let value = value.to_str().filter(|_| !self.is_untouched(name))?;
        self.redirected_setting(value).map(Into::into)
    }

    /// Expands the variables in shell code, except those that are redirected.
    pub(super) fn with_variables(&self, code: &str) -> String {
        static REFERENCE: LazyLock<Regex> = LazyLock::new(|| regex(r"\$(?:\{(\w+)\}|(\w+))"));
        let value = |found: &Captures<'_>| {
            let name = found.get(1).or(found.get(2))?.as_str();
            let value = self.variable(name)?.to_str()?;
            let stays = self.is_untouched(name)
                || paths_in(&self.with_home(value)).iter().all(|path| self.inside(path).is_none());
            (stays && name != "PWD" && !is_search_path(name)).then(|| value.to_owned())
        };
        let expanded = REFERENCE.replace_all(code, |found: &Captures<'_>| {
            value(found).unwrap_or_else(|| found[0].into())
        });
        // Once with quotes, for paths with spaces, and once without, for `"$HOME"/app`.
        self.with_home(&format!("{expanded}\n{}", expanded.replace('"', "")))
    }

    fn is_untouched(&self, name: &str) -> bool {
        self.is_explicit(name) || UNTOUCHED.iter().any(|start| name.starts_with(start))
    }

    /// Warns of each variable that leads to both code and missing data, since no value is right for both.
    pub(super) fn ambiguous_variables(&self) -> impl Iterator<Item = String> {
        self.variables.iter().filter_map(|(name, value)| {
            let name = name.to_str()?;
            if is_search_path(name) || self.is_untouched(name) || OF_TOOLS.iter().any(|start| name.starts_with(start)) {
                return None;
            }
            let data = paths_in(&self.with_home(value.to_str()?)).into_iter().flat_map(|path| self.data_beside_code(&path));
            let data = listed(data.map(|path| path.display().to_string()))?;
            Some(match self.needs.prefers_data {
                true => format!("${name} still leads to your checkout, since the worktree lacks {data}; use relative paths for code"),
                false => format!("${name} leads to the worktree, which lacks {data}; if the task needs that, use a separate variable for it, or .worktreeinclude"),
            })
        })
    }

    /// The file that a program's name stands for in the user's own `PATH`.
    pub(crate) fn users_program(&self, program: &OsStr) -> Option<PathBuf> {
        let path = self.variable("PATH").map(Path::as_os_str);
        find(program, path, None).ok().filter(|found| found.is_absolute())
    }

    /// The tree's copy of an installed program, or else that program.
    pub(crate) fn installed_program(&self, program: PathBuf) -> PathBuf {
        let layer = self
            .pythons
            .iter()
            .find(|env| env.scripts.iter().any(|bin| bin == files::parent(&program)));
        let copy = layer.map(|env| env.layer.join("bin").join(files::name(&program)));
        let copy = copy.or_else(|| self.redirected(&program));
        copy.filter(|copy| self.is_provided(copy) && copy.exists()).unwrap_or(program)
    }

    /// Pins the programs of the sandbox, and redirects those that `npm link` or `ln -s` has put into `PATH`.
    pub(super) fn link_programs(&self) -> io::Result<()> {
        let link = |directory: &str, name: &OsStr, target: &Path| {
            fs::create_dir_all(self.protected(directory))?;
            files::link(target, &self.protected(directory).join(name))
        };
        for name in OF_SANDBOX.iter().filter(|_| self.needs.is_sandboxed).map(OsStr::new) {
            self.users_program(name).map_or(Ok(()), |found| link("pinned", name, &found))?;
        }
        let mut directories = self.search_path();
        // A tracked `bin` may also hold downloaded programs.
        for bin in directories.iter().filter_map(|directory| self.inside(directory)) {
            for path in
                below(&self.checkout.untracked, &bin).filter(|path| files::parent(path) == bin)
            {
                let name = path.file_name().unwrap_or_default();
                found(fs::remove_file(self.protected("linked").join(name)))?;
                if let Some(program) =
                    self.users_program(name).filter(|_| !self.tree.join(path).exists())
                {
                    link("linked", name, &program)?;
                }
            }
        }
        directories.retain(|directory| {
            let is_of_system =
                ["/usr/bin", "/usr/sbin", "/bin", "/sbin"].map(Path::new).contains(&&**directory);
            self.needs.is_trusted && !is_of_system && self.redirected(directory).is_none()
        });
        let entries = directories.iter().flat_map(fs::read_dir).flatten().flatten();
        for entry in entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_symlink())) {
            if let Some(target) = self.redirected(&entry.path())
                && !OF_SANDBOX.iter().any(|name| entry.file_name() == *name)
                && self.users_program(&entry.file_name()) == Some(entry.path())
            {
                link("linked", &entry.file_name(), &target)?;
            }
        }
        Ok(())
    }
}

fn is_search_path(name: &str) -> bool {
    LOADER_PATHS.contains(&name) || CODE_PATHS.contains(&name)
}
