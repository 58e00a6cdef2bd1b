//! Guesses the test command of a project from its files.

use std::fs;
use std::path::Path;

use leasehold::process::check_program;
use serde_json::Value;

/// Returns the kinds of project in a directory, each with its test command.
pub(super) fn detect(directory: &Path) -> Vec<(String, String)> {
    let found: Vec<_> =
        [python, node, cargo].iter().filter_map(|detect| detect(directory)).collect();
    if !found.is_empty() {
        return found;
    }
    let makefile = text(directory, "Makefile");
    let has_target = |name: &&str| {
        makefile
            .lines()
            .any(|line| line.split_once(':').is_some_and(|rule| rule.0.trim_end() == *name))
    };
    let make = ["test", "check"]
        .into_iter()
        .find(has_target)
        .map(|name| ("Makefile".into(), format!("make {name}")));
    let go =
        || directory.join("go.mod").exists().then(|| ("Go project".into(), "go test ./...".into()));
    make.or_else(go).into_iter().collect()
}

fn text(directory: &Path, name: &str) -> String {
    fs::read_to_string(directory.join(name))
        .unwrap_or_default()
        .trim_start_matches('\u{feff}')
        .into()
}

/// The tool of the nearest lock file. A member of a workspace has none of its own.
fn locked_by<'a>(directory: &Path, tools: &[(&str, &'a str)]) -> Option<&'a str> {
    let levels = directory.ancestors().position(|outer| outer.join(".git").exists()).unwrap_or(0);
    let mut outers = directory.ancestors().take(levels + 1);
    outers
        .find_map(|outer| tools.iter().find(|(lock, _)| outer.join(lock).exists()))
        .map(|(_, tool)| *tool)
}

fn python(directory: &Path) -> Option<(String, String)> {
    let has = |name: &str| directory.join(name).exists();
    let manifests = [
        "pyproject.toml",
        "setup.py",
        "setup.cfg",
        "requirements.txt",
        "pytest.ini",
        "tox.ini",
        "Pipfile",
        "environment.yml",
    ];
    manifests.into_iter().find(|name| has(name))?;
    let is_installed = |program: &str| {
        check_program(program.as_ref(), std::env::var_os("PATH").as_deref(), directory).is_ok()
    };
    let tools =
        [("uv.lock", "uv"), ("poetry.lock", "poetry"), ("pdm.lock", "pdm"), ("Pipfile", "pipenv")];
    let tool = locked_by(directory, &tools).filter(|tool| is_installed(tool));
    let venv = [".venv", "venv", "env"].into_iter().find(|name| has(&format!("{name}/pyvenv.cfg")));
    let managers = [
        ("tox.ini", "tox", "tox -e py"),
        ("noxfile.py", "nox", "nox"),
        ("hatch.toml", "hatch", "hatch test"),
    ];
    if tool.or(venv).is_none()
        && !is_installed("pytest")
        && let Some((_, name, command)) =
            managers.iter().find(|(file, name, _)| has(file) && is_installed(name))
    {
        return Some((format!("Python project ({name})"), (*command).into()));
    }
    let has_pytest = manifests.iter().any(|name| text(directory, name).contains("pytest"))
        || venv.map_or_else(|| is_installed("pytest"), |venv| has(&format!("{venv}/bin/pytest")));
    let arguments = match has_pytest {
        true => "-m pytest",
        false if has("manage.py") => "manage.py test",
        false if has("tests") && !has("tests/__init__.py") => "-m unittest discover -s tests",
        false => "-m unittest",
    };
    let command = match (tool, venv) {
        (Some(tool), _) if has_pytest => format!("{tool} run pytest"),
        (Some(tool), _) => format!("{tool} run python {arguments}"),
        // This also works from a shell in which it is not active.
        (None, Some(venv)) => format!("{venv}/bin/python {arguments}"),
        (None, None) => format!("python3 {arguments}"),
    };
    Some((tool.map_or("Python project".into(), |tool| format!("Python project ({tool})")), command))
}

fn node(directory: &Path) -> Option<(String, String)> {
    let manifest: Value = serde_json::from_str(&text(directory, "package.json")).ok()?;
    let tools = [
        ("pnpm-lock.yaml", "pnpm"),
        ("yarn.lock", "yarn"),
        ("package-lock.json", "npm"),
        ("node_modules/.pnpm", "pnpm"),
    ];
    let named = manifest["packageManager"].as_str().unwrap_or_default();
    let tool = ["pnpm", "yarn"].into_iter().find(|tool| named.starts_with(tool));
    let tool = tool.or_else(|| locked_by(directory, &tools)).unwrap_or("npm");
    let command = if manifest["scripts"]["test"]
        .as_str()
        .is_some_and(|script| !script.contains("no test specified"))
    {
        format!("{tool} test")
    } else if directory.join("pnpm-workspace.yaml").exists() {
        "pnpm -r test".into()
    } else {
        manifest.get("workspaces")?;
        match tool {
            "yarn" if directory.join(".yarnrc.yml").exists() => {
                "yarn workspaces foreach -A run test"
            }
            "yarn" => "yarn workspaces run test",
            _ => "npm test --workspaces --if-present",
        }
        .into()
    };
    Some((format!("Node project ({tool})"), command))
}

fn cargo(directory: &Path) -> Option<(String, String)> {
    let manifest = Some(text(directory, "Cargo.toml")).filter(|text| !text.is_empty())?;
    let scope = if manifest.contains("[workspace]") { " --workspace" } else { "" };
    Some(("Rust project".into(), format!("cargo test{scope}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_test_command_follows_from_the_files() {
        let tested = r#"package.json={"scripts": {"test": "tap"}}"#;
        for (files, expected) in [
            (
                &["setup.py=", ".venv/pyvenv.cfg=", ".venv/bin/pytest="][..],
                ".venv/bin/python -m pytest",
            ),
            (
                &["setup.py=", "venv/pyvenv.cfg=", "tests/test_a.py="],
                "venv/bin/python -m unittest discover -s tests",
            ),
            (&[tested, "yarn.lock="], "yarn test"),
            (&[tested, "Cargo.toml=[workspace]"], "npm test, cargo test --workspace"),
            (&["package.json={}", "pnpm-workspace.yaml="], "pnpm -r test"),
            (&["package.json={}", "Makefile=all:\ncheck: all"], "make check"),
            (&[r#"package.json={"scripts": {"test": "echo no test specified"}}"#], ""),
        ] {
            let directory = tempfile::tempdir().unwrap();
            for (name, text) in files.iter().map(|file| file.split_once('=').unwrap()) {
                fs::create_dir_all(directory.path().join(name).parent().unwrap()).unwrap();
                fs::write(directory.path().join(name), text).unwrap();
            }
            let commands: Vec<_> =
                detect(directory.path()).into_iter().map(|found| found.1).collect();
            assert_eq!(commands.join(", "), expected);
        }
    }
}
