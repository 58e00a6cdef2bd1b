//! Guesses how a Python project is tested and installed.

use std::path::Path;

use crate::worktree::project::propose::{Proposal, is_installed, locked_by, text};

const SIGNS: [&str; 9] = [
    "pyproject.toml",
    "setup.py",
    "setup.cfg",
    "requirements.txt",
    "pytest.ini",
    "tox.ini",
    "Pipfile",
    "environment.yml",
    "manage.py",
];
const TOOLS: [(&str, &str); 4] =
    [("uv.lock", "uv"), ("poetry.lock", "poetry"), ("pdm.lock", "pdm"), ("Pipfile", "pipenv")];
/// A file that configures a tool if it has this text.
type Sign = (&'static str, &'static str);
/// These install their own environments. Each has its program and its test command.
const MANAGERS: [(&str, &str, &[Sign]); 3] = [
    (
        "tox",
        "tox -e py",
        &[
            ("tox.ini", ""),
            ("tox.toml", ""),
            ("pyproject.toml", "[tool.tox"),
            ("setup.cfg", "[tox:tox]"),
        ],
    ),
    ("nox", "nox", &[("noxfile.py", "")]),
    ("hatch", "hatch test", &[("hatch.toml", ""), ("pyproject.toml", "[tool.hatch.envs")]),
];

fn of_tool(tool: &str, check: &str) -> Proposal {
    Proposal::new(&format!("Python project ({tool})"), check, &["py"])
}

/// The command of the first of those that the project configures and the user has.
pub(super) fn managed(directory: &Path) -> Option<Proposal> {
    let configures =
        |(file, sign): &Sign| directory.join(file).exists() && text(directory, file).contains(sign);
    let (tool, check, _) = MANAGERS
        .iter()
        .find(|(tool, _, files)| files.iter().any(configures) && is_installed(tool, directory))?;
    Some(of_tool(tool, check))
}

/// The session of nox that is named after the tests. The default sessions may only lint.
pub(super) fn nox_tests(directory: &Path) -> Option<Proposal> {
    let sessions = text(directory, "noxfile.py");
    let name = ["tests", "test"].into_iter().find(|it| sessions.contains(&format!("def {it}(")))?;
    is_installed("nox", directory).then(|| of_tool("nox", &format!("nox -s {name}")))
}

pub(super) fn propose(directory: &Path) -> Option<Proposal> {
    let has = |name: &str| directory.join(name).exists();
    SIGNS.into_iter().find(|name| has(name))?;
    let is_installed = |program: &str| is_installed(program, directory);
    let tool = locked_by(directory, &TOOLS).filter(|tool| is_installed(tool));
    let venv = [".venv", "venv", "env"].into_iter().find(|name| has(&format!("{name}/pyvenv.cfg")));
    if tool.or(venv).is_none()
        && !is_installed("pytest")
        && let Some(proposal) = managed(directory)
    {
        return Some(proposal);
    }
    let has_pytest = SIGNS.iter().any(|name| text(directory, name).contains("pytest"))
        || venv.map_or_else(|| is_installed("pytest"), |venv| has(&format!("{venv}/bin/pytest")));
    let arguments = match has_pytest {
        true => "-m pytest",
        // Otherwise Django asks before it replaces the database of a test run that was killed.
        false if has("manage.py") => "manage.py test --noinput",
        false if has("tests") && !has("tests/__init__.py") => "-m unittest discover -s tests",
        false => "-m unittest",
    };
    if let Some(tool) = tool {
        let check = if has_pytest {
            format!("{tool} run pytest")
        } else {
            format!("{tool} run python {arguments}")
        };
        return Some(of_tool(tool, &check).installed_by(&match tool {
            "uv" => "uv sync".into(),
            "pipenv" => "pipenv install --dev".into(),
            _ => format!("{tool} install"),
        }));
    }
    // The path also works from a shell in which the environment is not active.
    let python = venv.map_or("python3".into(), |venv| format!("{venv}/bin/python"));
    let install = match venv.filter(|venv| !has(&format!("{venv}/bin/pip"))) {
        Some(venv) => format!("uv pip install -p {venv}"),
        None => format!("{python} -m pip install"),
    };
    let lists = ["requirements.txt", "requirements-dev.txt"].into_iter().filter(|name| has(name));
    let lists: String = lists.map(|name| format!(" -r {name}")).collect();
    let is_package = has("setup.py") || text(directory, "pyproject.toml").contains("[project]");
    let proposal = Proposal::new("Python project", &format!("{python} {arguments}"), &["py"]);
    Some(match lists.as_str() {
        "" if is_package => proposal.installed_by(&format!("{install} -e .")),
        "" => proposal,
        lists => proposal.installed_by(&(install + lists)),
    })
}
