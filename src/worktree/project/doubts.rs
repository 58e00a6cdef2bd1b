//! Finds the reasons why a check may have seen other code than the tree's.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::SystemTime;

use regex_lite::Regex;

use super::build::Build;
use super::listing::{Listing, below};
use super::paths::{CODE, paths_in};
use super::propose::INSTALLED;
use super::{ECOSYSTEMS, Project, files, node, python};
use crate::agents::regex;
use crate::process::disk::is_real;
use crate::process::os::created_at;
use crate::worktree::disposable::head;
use crate::worktree::git::Git;
use crate::worktree::remove::walk;
use crate::worktree::{Result, include, listed};

const ACTIVATE: &str = "activate that environment before you submit, and drop its path";
const REINSTALL: &str = "add --setup 'pip install -e .', or reinstall it in the check";
const MAX_SEARCHED_BYTES: u64 = 4 << 20;
/// These can add a directory to the code that tests use.
const CONFIGS: [&str; 8] = [
    ".env",
    "conftest.py",
    "pytest.ini",
    "pyproject.toml",
    "setup.cfg",
    "tox.ini",
    "package.json",
    "Cargo.toml",
];
/// A last command that succeeds whatever its input is.
static PIPE: LazyLock<Regex> =
    LazyLock::new(|| regex(r#"[^|]\| *(tail|head|tee|cat)\b[^|&;)`"'\n]*$"#));

/// The state of a tree at the start of its check.
pub(crate) struct Watch {
    tree: Listing,
    builds: Vec<Build>,
    since: SystemTime,
    /// Whether the file system records when a file is read.
    pub records_reads: bool,
}

impl Project {
    fn builds(&self, listing: &Listing) -> Vec<Build> {
        ECOSYSTEMS.iter().flat_map(|it| it.builds(self, listing)).collect()
    }

    /// Resets the access times of built files, to learn whether the check reads them. `git` has an index with all sources.
    pub(in crate::worktree) fn watch(&self, git: &Git) -> Result<Watch> {
        let tree = Listing::of(git, &self.tree)?;
        let builds = self.builds(&tree);
        let outputs =
            builds.iter().filter_map(|build| self.tree.join(&build.output).canonicalize().ok());
        for output in outputs.filter(|path| path.starts_with(&self.tree) || self.is_provided(path))
        {
            // A file whose time stays counts as read.
            walk(&output, &mut |path, found| {
                drop(found.is_file().then(|| files::mark_unread(path)))
            });
        }
        for file in self.included.iter().filter_map(|file| self.included_file(file)) {
            let _ = files::mark_unread(&file);
        }
        let probe = self.protected("probe");
        files::write(&probe, "x", 0o644)?;
        files::mark_unread(&probe).and_then(|()| fs::read(&probe))?;
        let probed = probe.metadata()?;
        Ok(Watch { tree, builds, since: probed.modified()?, records_reads: probed.atime() != 0 })
    }

    /// What makes the result of `check` doubtful, now that it has run.
    pub(in crate::worktree) fn doubts(&self, watch: &Watch, check: &str) -> Vec<String> {
        // First, since the other searches read files too.
        let copied = self.included.iter().find_map(|file| {
            let path = self.code_named_by(file, watch)?;
            Some(format!(
                "the check used a copy of {}, which names {} in your checkout",
                file.display(),
                path.display()
            ))
        });
        let stale = watch.builds.iter().find_map(|build| {
            let source = self
                .newer_source(watch, build)
                .or_else(|| self.deleted_source(watch, build))?
                .display();
            let output = if build.output.is_absolute() {
                files::name(&build.output).as_ref()
            } else {
                &*build.output
            };
            Some(format!(
                "the check used a stale {}, built before {source} changed",
                output.display()
            ))
        });
        let missing = listed(ECOSYSTEMS.iter().flat_map(|it| it.missing(self, &watch.tree)));
        let missing = missing.map(|names| {
            format!("the check ran without the new dependency {names}, which --setup can install")
        });
        let missing = missing.or_else(|| {
            let file = node::unapplied(self, &watch.tree)?.display();
            Some(format!(
                "the check ran with packages that do not match {file}, which --setup can install"
            ))
        });
        let linked = node::foreign_package(self, &watch.tree)
            .map(|name| format!("node_modules imports {name} from your checkout"));
        let lasting =
            self.lasting_doubts(&watch.tree, check, Some(watch.since)).map(|(doubt, _)| doubt);
        let entry_points = python::has_stale_entry_points(self)
            .then(|| "the check ran with the old entry points of pyproject.toml".into());
        lasting
            .chain(entry_points)
            .chain(stale)
            .chain(missing)
            .chain(linked)
            .chain(copied)
            .collect()
    }

    /// The tree's copy of an included file, if it is still a regular file.
    fn included_file(&self, file: &Path) -> Option<PathBuf> {
        Some(self.tree.join(file)).filter(|own| own.is_file() && is_real(own))
    }

    /// The code or the program in the checkout that an included file names, if the check has read that file.
    fn code_named_by(&self, file: &Path, watch: &Watch) -> Option<PathBuf> {
        let own = self.included_file(file)?;
        let found = own.metadata().ok()?;
        // Instructions and notes may mention any path.
        let is_prose = files::has_extension(file, &["md", "log"]);
        if is_prose
            || watch.records_reads && found.atime() == 0
            || found.modified().ok()? >= watch.since
        {
            return None;
        }
        let bytes = head(&own, MAX_SEARCHED_BYTES);
        let (text, root) = (String::from_utf8_lossy(&bytes), self.checkout.root.to_str()?);
        let is_in_name = |c: char| c.is_alphanumeric() || "/._-+@".contains(c);
        let mut paths = text.split(root).skip(1).map(|rest| {
            PathBuf::from(format!(
                "{root}{}",
                rest.split(|c| !is_in_name(c)).next().unwrap_or_default()
            ))
        });
        paths.find(|path| {
            let is_program =
                || path.metadata().is_ok_and(|it| it.is_file() && it.mode() & 0o100 != 0);
            self.inside(path).is_some_and(|inside| match self.checkout.is_untracked(&inside) {
                true => self.included.contains(&inside) && is_program(),
                false => self.has_code(&inside),
            })
        })
    }

    /// The new dependencies whose absence may have failed a check.
    pub(in crate::worktree) fn lacking(&self, git: &Git) -> Result<Option<String>> {
        let tree = Listing::of(git, &self.tree)?;
        Ok(listed(
            ECOSYSTEMS.iter().flat_map(|it| [it.missing(self, &tree), it.unfetched(self)].concat()),
        ))
    }

    /// A source that differs from the checkout's and is newer than a build that the check has read.
    fn newer_source<'a>(&'a self, watch: &'a Watch, build: &'a Build) -> Option<&'a PathBuf> {
        let mut built_at = None;
        walk(&self.tree.join(&build.output).canonicalize().ok()?, &mut |path, found| {
            // A partial build may have refreshed only files that the check does not use.
            let is_used = !watch.records_reads
                || found.atime() != 0
                || written_at(path, found) >= Some(watch.since);
            // A type check writes these without building anything.
            if is_used
                && found.is_file()
                && !files::has_extension(path, &["tsbuildinfo", "ts", "map"])
            {
                built_at = built_at.max(written_at(path, found));
            }
        });
        let built_at = built_at.filter(|at| *at < watch.since)?;
        let sources = below(&watch.tree.tracked, &build.package)
            .chain(below(&self.checkout.tracked, &build.package));
        sources.filter(|source| build.is_built_from(source)).find(|source| {
            let (own, users) = (self.tree.join(source), self.checkout.root.join(source));
            // The time of a deletion is that of its directory.
            let changed_at = own.ancestors().find_map(|path| path.metadata().ok()?.modified().ok());
            changed_at >= Some(built_at) && files::text(&own) != files::text(&users)
        })
    }

    /// A deleted source whose old output the check has read. Most compilers leave such files when they rebuild.
    fn deleted_source<'a>(&'a self, watch: &Watch, build: &'a Build) -> Option<&'a PathBuf> {
        let mut read = Vec::new();
        walk(&self.tree.join(&build.output), &mut |path, found| {
            if found.is_file()
                && found.atime() != 0
                && found.modified().is_ok_and(|at| at < watch.since)
            {
                read.extend(
                    path.strip_prefix(self.tree.join(&build.output))
                        .ok()
                        .map(|path| path.with_extension("")),
                );
            }
        });
        let remaining = || {
            below(&watch.tree.tracked, &build.package).filter(|source| build.is_built_from(source))
        };
        let is_source_of =
            |source: &Path, output: &Path| source.with_extension("").ends_with(output);
        let mut deleted = below(&self.checkout.tracked, &build.package)
            .filter(|source| build.is_built_from(source) && !watch.tree.tracked.contains(*source));
        deleted.find(|source| {
            read.iter().any(|output| {
                is_source_of(source, output)
                    && !remaining().any(|other| is_source_of(other, output))
            })
        })
    }

    /// The doubts that do not depend on the task's edits, each with its remedy.
    fn lasting_doubts(
        &self,
        tree: &Listing,
        check: &str,
        since: Option<SystemTime>,
    ) -> impl Iterator<Item = (String, &'static str)> + use<> {
        let foreign = listed(python::foreign_packages(self, check, since)).map(|names| {
            let doubt = format!(
                "the check may import the installed {names} instead of the worktree's code"
            );
            (doubt, REINSTALL)
        });
        let is_code = |path: &Path| {
            self.inside(path).is_some_and(|inside| !self.checkout.is_ignored(&inside))
                && self.redirected_data(path).is_some()
        };
        // A single file is a script or a reference, unless the task has changed it.
        let is_changed = |file: &Path| {
            files::has_extension(file, &CODE)
                && self.redirected(file).is_some_and(|own| files::text(&own) != files::text(file))
        };
        let configs =
            self.subdirectory.ancestors().flat_map(|outer| CONFIGS.map(|name| outer.join(name)));
        let configs = configs.filter(|file| tree.tracked.contains(file));
        let texts =
            configs.map(|file| (file.display().to_string(), files::text(&tree.root.join(file))));
        let scripts =
            self.scripts(&tree.root, check).filter(|(file, _)| tree.tracked.contains(file));
        let texts = scripts.map(|(file, text)| (file.display().to_string(), text)).chain(texts);
        let named = [("the check".into(), check.into())].into_iter().chain(texts).find_map(
            |(source, text)| {
                let code = text.lines().filter(|line| !line.trim_start().starts_with('#'));
                let mut paths = code.flat_map(|line| paths_in(&self.with_variables(line)));
                let path =
                    paths.find(|path| is_code(path) && (path.is_dir() || is_changed(path)))?;
                Some(format!("{source} names {} in your checkout", path.display()))
            },
        );
        // Only `PYTHONPATH` redirects an interpreter that is named by its path.
        let is_reset =
            |line: &str| line.contains("PYTHONPATH=") && line.matches("PYTHONPATH").count() == 1;
        let venv = python::named_venvs(self, check)
            .pop()
            .filter(|_| self.with_scripts(check).lines().any(is_reset));
        let venv = venv.map(|venv| {
            let doubt = format!(
                "the check sets PYTHONPATH and uses {}, so it may import your checkout",
                venv.display()
            );
            (doubt, ACTIVATE)
        });
        let link = tree
            .links
            .iter()
            .find(|link| fs::read_link(tree.root.join(link)).is_ok_and(|to| is_code(&to)));
        let link =
            link.map(|link| format!("the link {} leads to code in your checkout", link.display()));
        let paths = named.into_iter().chain(link);
        let pipe = PIPE.captures(check).filter(|_| !check.contains("pipefail")).map(|found| {
            (
                format!("the check ends in `| {}`, which hides a failure", &found[1]),
                "remove the pipe",
            )
        });
        foreign
            .into_iter()
            .chain(pipe)
            .chain(venv)
            .chain(paths.map(|doubt| (doubt, "use a relative path")))
    }

    /// What the submitter of a task with these commands should know.
    pub(in crate::worktree) fn caveats(&self, check: Option<&str>, setup: &str) -> Vec<Caveat> {
        let of_ecosystems = ECOSYSTEMS.iter().filter_map(|it| it.warning(&self.checkout));
        let mut caveats =
            Vec::from_iter(of_ecosystems.chain(self.ambiguous_variables()).map(Caveat::Hazard));
        if ["conda install", "mamba install", "conda env update"]
            .iter()
            .any(|verb| setup.contains(verb))
        {
            caveats.push(Caveat::Hazard("the setup changes your own conda environment; only pip and uv install into the worktree's".into()));
        }
        if let Some(venv) = python::named_venvs(self, setup)
            .pop()
            .filter(|_| self.with_scripts(setup).contains("uv "))
        {
            caveats.push(Caveat::Hazard(format!(
                "uv in the setup may change your own {}; {ACTIVATE}",
                venv.display()
            )));
        }
        let Some(check) = check else { return caveats };
        caveats.extend(python::environment_manager(check).map(|tool| {
            Caveat::Standing(format!("{tool} creates its environments again in each worktree, which needs the network, and --network for an agent; to work offline, run the tests from an existing environment"))
        }));
        let has_install = !setup.is_empty() && (self.is_mirror() || !setup.contains(INSTALLED));
        caveats.extend(self.outdated().filter(|_| !has_install).map(|names| {
            let lacks = |effect| {
                format!("your checkout lacks its dependency {names}, so {effect}; install it there")
            };
            if setup.is_empty() {
                Caveat::Hazard(lacks("the check may fail"))
            } else {
                Caveat::Standing(lacks("each worktree installs again"))
            }
        }));
        let included = include::named(&Git::at(&self.checkout.root), &self.checkout.root, true);
        let builds = self.tied_builds(included.unwrap_or_default());
        caveats.extend(listed(builds.iter().map(|build| build.display())).map(|names| {
            Caveat::Standing(format!("{names} is not copied, although .worktreeinclude names it, since it would build your checkout; configure it in the check, as in `cmake -B build`"))
        }));
        let doubts = self.lasting_doubts(&self.checkout, check, None);
        let reinstalls = [setup, check].iter().any(|command| command.contains("pip install"));
        let doubts = doubts.filter(|(_, remedy)| !(reinstalls && *remedy == REINSTALL));
        caveats.extend(doubts.map(|(doubt, remedy)| Caveat::Hazard(format!("{doubt}; {remedy}"))));
        let outputs =
            self.builds(&self.checkout).into_iter().map(|build| build.output.display().to_string());
        let rebuilds =
            ["build", "maturin develop", "pip install"].iter().any(|verb| check.contains(verb));
        caveats.extend(listed(outputs).filter(|_| !rebuilds).map(|names| {
            Caveat::Standing(format!("the worktree gets your build of {names}, which an edit can make stale; if the tests use it, rebuild it in the check"))
        }));
        caveats
    }
}

/// A warning about a worktree.
#[derive(Debug)]
pub enum Caveat {
    /// The task may fail, pass on the wrong code or change the user's files.
    Hazard(String),
    /// How the project works in a worktree. It may well be harmless.
    Standing(String),
}

impl Caveat {
    pub(in crate::worktree) fn into_text(self) -> String {
        let (Caveat::Hazard(text) | Caveat::Standing(text)) = self;
        text
    }
}

/// setuptools rounds the time of a built file down to seconds.
fn written_at(path: &Path, file: &fs::Metadata) -> Option<SystemTime> {
    let modified = file.modified().ok()?;
    let is_rounded = |created: &SystemTime| {
        file.mtime_nsec() == 0
            && created.duration_since(modified).is_ok_and(|gap| gap.as_secs() < 2)
    };
    created_at(path).filter(is_rounded).or(Some(modified))
}
