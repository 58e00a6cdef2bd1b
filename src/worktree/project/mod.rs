//! Makes a tree a working project, offline, from what the user's checkout has installed.
//!
//! Nothing here writes to the user's files or runs a program from the worktree. Each attempt inspects the [`Project`] again.
//!
//! Caches and other support files go in `TREE.env`, next to the worktree. Within it, a sandboxed agent and an isolated check
//! can write only to `data/`.

mod build;
mod caches;
mod cargo;
mod changes;
mod cmake;
mod doubts;
mod drift;
mod ecosystem;
mod files;
mod go;
mod instructions;
mod listing;
mod make;
mod manifests;
mod maven;
mod node;
mod paths;
mod propose;
mod python;
mod variables;
mod view;

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

pub(crate) use changes::Role;
pub use doubts::Caveat;
pub(crate) use doubts::Watch;
pub(super) use files::mark_unread;
pub use manifests::lacks_packages;
pub use propose::INSTALLED;
pub use propose::Proposal;
pub(super) use python::with_own_python;
pub(crate) use view::view_in_place;

use super::Result;
use super::disposable::{LOCK_FILES, REPORTS};
use super::git::{Git, is_repository_variable};
use super::remove::delete_all;
use super::tree::{ENVIRONMENT, Tree};
use crate::domain::agent_options::Access;
use crate::domain::isolation::{Exposed, Isolation};
use crate::domain::network::Network;
use crate::domain::paths::normalized;
use crate::domain::settings::TaskSettings;
use crate::environment::{Variables, undo_redirects};
use ecosystem::Ecosystem;
use listing::Listing;

/// `init` takes a [fallback](Proposal::is_fallback) only if none before it has a proposal.
static ECOSYSTEMS: [&dyn Ecosystem; 7] = [
    &python::Python,
    &node::Node,
    &cargo::Cargo,
    &go::Go,
    &maven::Maven,
    &cmake::CMake,
    &make::Make,
];
/// A larger file on a command line is data.
const MAX_SCRIPT_BYTES: u64 = 256 << 10;

/// The directory beside a tree that its agent may write to.
pub(crate) fn data_directory(tree: &Path) -> PathBuf {
    tree.with_extension(ENVIRONMENT).join("data")
}

/// The environment that a task would get from this process.
pub(super) fn own_variables() -> Variables {
    let mut variables =
        std::env::vars_os().filter(|(name, _)| !is_repository_variable(name)).collect();
    undo_redirects(&mut variables);
    variables
}

/// What the preparation must know of a task.
#[derive(Debug, Clone, Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct Needs {
    /// Whether the task may run any program. Otherwise its branch must not choose one.
    pub is_trusted: bool,
    /// Whether it is an agent that cannot write to the user's caches.
    pub is_sandboxed: bool,
    pub has_network: bool,
    /// That of its check.
    pub isolation: Isolation,
    pub exposed: Exposed,
    /// Whether a variable that leads to both code and missing data keeps its value.
    #[serde(default)]
    pub prefers_data: bool,
    /// The variables that the task sets itself.
    pub explicit: Vec<String>,
    /// The command lines of its setup and its check.
    pub commands: Vec<String>,
}

impl Needs {
    pub(crate) fn of(settings: &TaskSettings, is_trusted: bool) -> Needs {
        Needs {
            is_trusted,
            is_sandboxed: settings.access() == Some(Access::Edit),
            has_network: settings.network() != Network::Off,
            isolation: settings.isolation(),
            exposed: settings.options.exposed(),
            // An agent or a check must never run the code of the checkout.
            prefers_data: settings.access().is_none() && settings.check_line().is_none(),
            explicit: settings.env.keys().cloned().collect(),
            commands: settings.tree_commands(),
        }
    }
}

/// A checkout with its environments, and the tree that stands in for it.
pub(crate) struct Project {
    checkout: Listing,
    tree: PathBuf,
    /// The task's directory, relative to both roots.
    subdirectory: PathBuf,
    /// The task's environment before any redirection.
    variables: Variables,
    needs: Needs,
    pythons: Vec<python::Environment>,
    /// The dependencies that were put into the tree, relative to it.
    provided: Vec<PathBuf>,
    /// The files of `.worktreeinclude`, and the instructions for agents.
    included: Vec<PathBuf>,
    /// Whether the tree needs no other packages than it has got from the checkout.
    pub is_installed: bool,
}

impl Project {
    fn survey(
        checkout: Listing,
        [tree, subdirectory]: [&Path; 2],
        variables: Variables,
        needs: Needs,
    ) -> Result<Project> {
        let mut project = Project {
            checkout,
            tree: tree.into(),
            subdirectory: subdirectory.components().collect(),
            variables,
            needs,
            pythons: Vec::new(),
            provided: Vec::new(),
            included: Vec::new(),
            is_installed: false,
        };
        project.pythons = python::find(&project);
        Ok(project)
    }

    /// For the warnings of a submit. The checkout stands in for the tree.
    pub(super) fn preview(
        checkout: &Path,
        subdirectory: &Path,
        variables: Variables,
        needs: Needs,
    ) -> Result<Project> {
        let git = |directory: &Path| Git::at(directory).timeout(super::origin::TIMEOUT);
        Project::survey(
            Listing::with_submodules(&git, checkout)?,
            [checkout, subdirectory],
            variables,
            needs,
        )
    }

    fn variable(&self, name: &str) -> Option<&Path> {
        self.variables.get(OsStr::new(name)).filter(|value| !value.is_empty()).map(Path::new)
    }

    /// The directory that a variable names, or else `default` in the home directory.
    fn home(&self, name: &str, default: &str) -> Option<PathBuf> {
        self.variable(name).map(Into::into).or_else(|| Some(self.variable("HOME")?.join(default)))
    }

    fn search_path(&self) -> Vec<PathBuf> {
        let elements = self.variable("PATH").into_iter().flat_map(std::env::split_paths);
        elements.filter(|element| element.is_absolute()).collect()
    }

    /// A path beside the tree that no sandbox can write to.
    fn protected(&self, name: &str) -> PathBuf {
        self.tree.with_extension(ENVIRONMENT).join(name)
    }

    fn data(&self, name: &str) -> PathBuf {
        data_directory(&self.tree).join(name)
    }

    /// Whether a path belongs to the dependencies from the checkout, and so not to the branch.
    fn is_provided(&self, path: &Path) -> bool {
        path.starts_with(data_directory(&self.tree))
            || self.provided.iter().any(|own| path.starts_with(self.tree.join(own)))
    }

    /// The ignored files that each new tree gets a copy of.
    fn generated(&self) -> Vec<PathBuf> {
        let ignored = self.checkout.ignored.iter();
        let locks = ignored.filter(|path| LOCK_FILES.contains(&files::name(path))).cloned();
        ECOSYSTEMS.iter().flat_map(|it| it.generated(&self.checkout)).chain(locks).collect()
    }

    /// The places of the builds and the test reports that an agent may write. `copied` has the tree's generated files.
    fn rebuilt(&self, copied: &[PathBuf]) -> Vec<PathBuf> {
        let checkout = &self.checkout;
        let has_build = |manifest: &&PathBuf| {
            files::json(&checkout.root.join(manifest))["scripts"]["build"].is_string()
        };
        let mut places = node::Node.generated(checkout);
        places.extend(
            checkout
                .named("package.json")
                .filter(has_build)
                .map(|file| file.with_file_name("dist")),
        );
        places.extend(copied.iter().filter(|path| python::is_built(path)).cloned());
        places
            .extend(REPORTS.iter().chain(&["build/lib"]).map(|name| self.subdirectory.join(name)));
        places
    }

    /// The included build directories that a check cannot use, since they would build the checkout's code.
    fn tied_builds(&self, included: impl IntoIterator<Item: AsRef<Path>>) -> BTreeSet<PathBuf> {
        // A link to a directory is included as one entry.
        let both = |file: &Path| [file, files::parent(file)].map(PathBuf::from);
        let mut directories =
            BTreeSet::from_iter(included.into_iter().flat_map(|it| both(it.as_ref())));
        directories.retain(|directory| {
            !self.needs.prefers_data
                && self.checkout.is_ignored(directory)
                && ECOSYSTEMS
                    .iter()
                    .any(|it| it.is_tied_to_checkout(&self.checkout.root.join(directory)))
        });
        directories
    }

    pub(crate) fn after_install(&self) -> Result<()> {
        Ok(ECOSYSTEMS.iter().try_for_each(|it| it.after_install(self))?)
    }

    /// Creates the caches of the commands that cannot write to the user's.
    pub(crate) fn provide_caches(&self) -> Result<()> {
        caches::provide(self)?;
        Ok(ECOSYSTEMS.iter().try_for_each(|it| it.provide_caches(self))?)
    }

    /// The task's directory in the checkout.
    fn here(&self) -> PathBuf {
        self.checkout.root.join(&self.subdirectory).components().collect()
    }

    /// The scripts that a command line calls, each with its path relative to `root`.
    fn scripts(&self, root: &Path, line: &str) -> impl Iterator<Item = (PathBuf, String)> {
        let names =
            line.split([' ', '\n', ';']).map(|word| if word == "make" { "Makefile" } else { word });
        let paths = names.map(move |name| normalized(&root.join(&self.subdirectory).join(name)));
        let small =
            paths.filter(|path| path.metadata().is_ok_and(|found| found.len() <= MAX_SCRIPT_BYTES));
        small.map(move |path| (path.strip_prefix(root).unwrap_or(&path).into(), files::text(&path)))
    }

    /// A command line, followed by the scripts that it calls.
    fn with_scripts(&self, line: &str) -> String {
        self.scripts(&self.checkout.root, line)
            .fold(line.to_owned(), |all, (_, script)| all + "\n" + &script)
    }

    /// Spells out the home directory in shell code or a makefile.
    fn with_home(&self, text: &str) -> String {
        let home = format!("{}/", self.variable("HOME").unwrap_or("".as_ref()).display());
        let spellings = ["~/", "$HOME/", "${HOME}/", "$(HOME)/"].into_iter();
        spellings.fold(text.into(), |text, spelling| text.replace(spelling, &home))
    }

    /// Whether a command creates this directory in a way that fails if it exists.
    fn is_created_by(&self, setup: &str, directory: &Path) -> bool {
        let name = files::name(directory);
        self.with_scripts(setup).split(['\n', ';', '&', '|']).any(|command| {
            let words = || command.split([' ', '\t', '"', '\'']);
            words().any(|word| {
                ["ln", "cp", "mv", "mkdir", "--copies", "--always-copy"].contains(&word)
            }) && !command.contains("mkdir -p")
                && words().any(|word| Path::new(word).ends_with(name))
        })
    }
}

impl Tree {
    /// Surveys the checkout for an attempt with this environment. If `earlier` has only just listed it, that listing is reused.
    pub(crate) fn project(
        &self,
        variables: Variables,
        needs: Needs,
        earlier: Option<Project>,
    ) -> Result<Project> {
        let record = &self.record;
        let checkout = match earlier.map(|it| it.checkout).filter(Listing::is_recent) {
            Some(listing) => listing,
            None => Listing::with_submodules(&|path| record.git_at(path), &self.checkout())?,
        };
        let project = Project::survey(
            checkout,
            [&self.path, record.subdirectory.as_ref()],
            variables,
            needs,
        )?;
        let [provided, included] = [&record.provided, &record.included]
            .map(|paths| paths.iter().map(Into::into).collect());
        Ok(Project { provided, included, ..project })
    }

    /// Copies the generated files and the agents' instructions into a new tree.
    pub(crate) fn furnish(&mut self, project: &Project, is_agent: bool) -> Result<()> {
        self.record
            .included
            .iter()
            .try_for_each(|path| project.redirect_included(path.as_ref()))?;
        for build in project.tied_builds(&self.record.included) {
            delete_all(&self.path.join(build))?;
        }
        let mut paths = project.generated();
        paths.retain(|path| {
            files::is_free(&self.path, path) && self.path.join(files::parent(path)).is_dir()
        });
        for path in &paths {
            if files::is_free(&self.path, path) {
                project.copy(&project.checkout.root.join(path), &self.path.join(path))?;
            }
        }
        if is_agent {
            self.record.built = project.rebuilt(&paths).into_iter().map(Into::into).collect();
        }
        // The base may not ignore what the checkout does.
        let listing =
            (!paths.is_empty()).then(|| Listing::of(&self.git()?, &self.path)).transpose()?;
        paths.retain(|path| listing.as_ref().is_some_and(|tree| !tree.is_ignored(path)));
        self.record.provided.extend(paths.into_iter().map(Into::into));
        if is_agent {
            self.record.included.extend(instructions::copy(project)?.into_iter().map(Into::into));
        }
        Ok(())
    }

    /// Adds the dependencies that the tree lacks, also after `git clean`. `setup` is a command that has yet to run.
    pub(crate) fn provide(&mut self, project: &mut Project, setup: Option<&str>) -> Result<()> {
        node::remove_emptied(project)?;
        let mut new: Vec<PathBuf> =
            ECOSYSTEMS.iter().flat_map(|it| it.installed(project)).collect();
        new.retain(|path| {
            files::is_free(&self.path, path)
                && !setup.is_some_and(|setup| project.is_created_by(setup, path))
        });
        if !new.is_empty() {
            // First, so that no commit after a crash takes them for work.
            self.record.provided.extend(new.iter().map(Into::into));
            self.save()?;
            project.provided.extend(new.iter().cloned());
        }
        std::fs::create_dir_all(data_directory(&self.path))?;
        ECOSYSTEMS
            .iter()
            .try_for_each(|it| it.provide(project, &new, setup.unwrap_or_default()))?;
        if setup.is_none() {
            // The task may have run an install.
            project.after_install()?;
            project.provide_caches()?;
        }
        Ok(project.link_programs()?)
    }
}
