//! The commands that `init` may write, put together from those of each ecosystem and each folder.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use leasehold::internal::Proposal;
use leasehold::internal::domain::describe::quoted;
use leasehold::types::Words;

use crate::cli::args::shell::ShellOption;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::output::failure::{self, Failure};

/// Deep enough for `packages/api`.
const MAX_DEPTH: usize = 2;
/// Their manifests belong to no project that the repository tests.
const NO_PROJECTS: [&str; 9] =
    ["docs", "doc", "examples", "example", "vendor", "third_party", "fixtures", "tests", "test"];

#[derive(Debug, Clone)]
pub(super) struct Plan {
    pub parts: Vec<Proposal>,
    /// Whether the user has given the check.
    pub is_given: bool,
    /// Whether it comes from an existing project file.
    pub is_of_file: bool,
    given_setup: Option<String>,
}

impl Plan {
    /// The user's check, with the setup of the project in `directory`.
    pub fn given(check: &str, directory: &Path) -> Plan {
        let setup = Plan::of(Proposal::all(directory)).setup();
        Plan {
            is_given: true,
            ..Plan::of(vec![Proposal { check: check.into(), setup, ..Proposal::default() }])
        }
    }

    /// The commands of a directory's approved project file.
    pub fn of_file(directory: &Path, state_dir: &Path) -> Result<Option<Plan>, Failure> {
        Ok(of_file(directory, state_dir)?.map(|part| Plan {
            is_given: true,
            is_of_file: true,
            ..Plan::of(vec![part])
        }))
    }

    fn of(parts: Vec<Proposal>) -> Plan {
        Plan { parts, is_given: false, is_of_file: false, given_setup: None }
    }

    pub fn with_setup(self, given_setup: Option<String>) -> Plan {
        Plan { given_setup, ..self }
    }

    /// The same with only these parts.
    pub fn only(&self, parts: Vec<Proposal>) -> Plan {
        Plan { parts, ..self.clone() }
    }

    /// Such as `Go project and Node project (npm) in web`.
    pub fn kinds(&self) -> String {
        let kind = |part: &Proposal| match part.directory.as_os_str().is_empty() {
            true => part.kind.clone(),
            false => format!("{} in {}", part.kind, part.directory.display()),
        };
        Vec::from_iter(self.parts.iter().map(kind)).join(" and ")
    }

    pub fn check(&self) -> String {
        Vec::from_iter(self.parts.iter().map(|part| within(&part.directory, &part.check, false)))
            .join(" && ")
    }

    pub fn setup(&self) -> Option<String> {
        let setups = Vec::from_iter(
            self.parts.iter().filter_map(|part| Some((&part.directory, part.setup.as_ref()?))),
        );
        let lines =
            setups.iter().map(|(directory, setup)| within(directory, setup, setups.len() > 1));
        self.given_setup.clone().or(lines.reduce(|all, line| format!("{all} && {line}")))
    }

    /// The arguments of the setup and of the check.
    pub fn commands(&self) -> Result<(Option<Vec<String>>, Vec<String>), Failure> {
        let argv = |line: String| match line.trim() {
            "" => Err(Failure::WrongWord("the command is empty: give a program to run".into())),
            line => ShellOption::default().command_line(&[line.into()]),
        };
        Ok((self.setup().map(argv).transpose()?, argv(self.check())?))
    }
}

fn within(directory: &Path, line: &str, needs_group: bool) -> String {
    match directory.to_string_lossy().as_ref() {
        "" if needs_group => format!("({line})"),
        "" => line.into(),
        directory => format!("(cd {} && {line})", quoted(directory)),
    }
}

/// The nearest of these directories with a project, or else the first with projects below it. Its plans are tried in order.
pub(super) fn detect(
    outers: Vec<PathBuf>,
    state_dir: &Path,
) -> Result<Option<(PathBuf, Vec<Plan>)>, Failure> {
    let nearest = outers.iter().find(|outer| !Proposal::all(outer).is_empty()).or(outers.first());
    let Some(directory) = nearest else { return Ok(None) };
    let (own, fallbacks) = split(Proposal::all(directory));
    let mut parts = own.clone();
    add_folders(&mut parts, directory, "".as_ref(), &own, state_dir)?;
    let built = |part: &Proposal| Proposal {
        check: part
            .build
            .iter()
            .fold(part.check.clone(), |check, build| format!("{build} && {check}")),
        ..part.clone()
    };
    let with_builds =
        parts.iter().any(|part| part.build.is_some()).then(|| parts.iter().map(built).collect());
    let alone = (own.len() < parts.len()).then_some(own);
    let fallbacks =
        fallbacks.into_iter().chain(Proposal::alternatives(directory)).map(|part| vec![part]);
    let all = [parts].into_iter().chain(with_builds).chain(alone).chain(fallbacks);
    let plans: Vec<Plan> = all.filter(|parts| !parts.is_empty()).map(Plan::of).collect();
    Ok((!plans.is_empty()).then(|| (directory.clone(), plans)))
}

/// The proposals that apply together, and the fallbacks that remain.
fn split(mut proposals: Vec<Proposal>) -> (Vec<Proposal>, Vec<Proposal>) {
    let count = proposals.iter().filter(|it| !it.is_fallback).count().max(1);
    let fallbacks = proposals.split_off(count.min(proposals.len()));
    (proposals, fallbacks)
}

/// Adds the folders that have their own project file, or a manifest that none of the root's `own` commands covers.
fn add_folders(
    parts: &mut Vec<Proposal>,
    root: &Path,
    below: &Path,
    own: &[Proposal],
    state_dir: &Path,
) -> Result<(), Failure> {
    let entries = fs::read_dir(root.join(below)).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries
        .filter(|it| it.file_type().is_ok_and(|kind| kind.is_dir()))
        .filter_map(|it| it.file_name().into_string().ok())
        .collect();
    names.retain(|name| !name.starts_with('.') && !NO_PROJECTS.contains(&name.as_str()));
    names.sort();
    for directory in
        names.into_iter().map(|name| below.join(name)).filter(|path| is_tracked(root, path))
    {
        let found = match of_file(&root.join(&directory), state_dir)? {
            Some(part) => vec![part],
            None => {
                let mut found = split(Proposal::all(&root.join(&directory))).0;
                found.retain(|part| !own.iter().any(|root| root.covers(part)));
                found
            }
        };
        if found.is_empty() && directory.iter().count() < MAX_DEPTH {
            add_folders(parts, root, &directory, own, state_dir)?;
        }
        parts.extend(
            found.into_iter().map(|part| Proposal { directory: directory.clone(), ..part }),
        );
    }
    Ok(())
}

fn is_tracked(root: &Path, directory: &Path) -> bool {
    let listed =
        Command::new("git").arg("-C").arg(root.join(directory)).args(["ls-tree", "HEAD"]).output();
    listed.is_ok_and(|listed| !listed.stdout.is_empty())
        && !root.join(directory).join(".git").exists()
}

/// The commands of a folder's own project file, if the user has approved it.
fn of_file(directory: &Path, state_dir: &Path) -> Result<Option<Proposal>, Failure> {
    let Some(file) =
        directory.join(NAME).exists().then(|| ProjectFile::find(directory)).transpose()?.flatten()
    else {
        return Ok(None);
    };
    if !file.is_approved(state_dir) {
        failure::warn(&format!(
            "{} is not used, since it is not approved; run `leasehold init` there first",
            file.path().display()
        ));
        return Ok(None);
    }
    let line = |words: Words| match &words.to_vec()[..] {
        [shell, option, line]
            if shell == "sh" && option == "-c" && !line.contains(['\n', ';', '#']) =>
        {
            line.clone()
        }
        words => Vec::from_iter(words.iter().map(|word| quoted(word))).join(" "),
    };
    let spec = file.spec(&ShellOption::default())?;
    let setup = spec.setup.map(line);
    Ok(spec.check.map(|check| Proposal {
        kind: NAME.into(),
        check: line(check),
        setup,
        ..Proposal::default()
    }))
}
