//! Finds the scripts and configuration files that a check uses, including those called from `package.json` or a makefile.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;
use serde_json::Value;

use crate::agents::regex;
use crate::domain::paths::normalized;
use crate::domain::worktree::FileChange;

/// The words that may precede a script.
static LAUNCHER: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"^(-.*|\w+=.*|\d+[smh]?|\.|(.*/)?(source|exec|env|timeout|time|nice|(ba|z|da)?sh|python[\d.]*|node|tsx|npx|ruby|perl|uv|poetry|run|if|then|do))$",
    )
});
/// Task and test runners, each with the name of its configuration file.
const DEFINITIONS: [(&str, &str); 7] = [
    ("make", "gnumakefile"),
    ("just", "justfile"),
    ("tox", "tox.ini"),
    ("nox", "noxfile.py"),
    ("mocha", ".mocharc"),
    ("jest", "jest.config"),
    ("vitest", "vitest.config"),
];
const RUNNERS: [&str; 7] = ["npm", "pnpm", "yarn", "bun", "turbo", "run-s", "run-p"];
const MAKEFILE: &str = "Makefile";
/// Stands for the lines of a makefile that belong to no rule.
const VARIABLES: &str = "variables";

/// The changed files that define a check. `read` returns a file before and after the change.
pub(super) fn edited_scripts(
    check: &str,
    directory: &Path,
    changed: &[FileChange],
    read: &dyn Fn(&Path) -> [String; 2],
) -> BTreeSet<String> {
    let (mut edited, mut seen) = (BTreeSet::new(), BTreeSet::new());
    let mut lines: Vec<(PathBuf, String)> = vec![(directory.into(), check.into())];
    let paths = || changed.iter().flat_map(|file| file.old_path.iter().chain([&file.path]));
    while let Some((mut directory, line)) = lines.pop() {
        for command in line.split([';', '&', '|', '\n', '(', ')']) {
            let plain = || command.split_whitespace().map(Into::into).collect();
            let mut words = shlex::split(command)
                .unwrap_or_else(plain)
                .into_iter()
                .skip_while(|word| LAUNCHER.is_match(word));
            let Some(program) = words.next() else { continue };
            let defines = |path: &&String| {
                let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
                Path::new(path) == normalized(&directory.join(&program))
                    || DEFINITIONS
                        .iter()
                        .any(|(tool, file)| *tool == program && name.starts_with(file))
            };
            edited.extend(paths().filter(defines).cloned());
            let (manifest, names): (_, Vec<String>) = match program.as_str() {
                "make" => (MAKEFILE, words.chain([VARIABLES.into()]).collect()),
                runner if RUNNERS.contains(&runner) => (
                    "package.json",
                    words
                        .flat_map(|name| ["", "pre", "post"].map(|at| format!("{at}{name}")))
                        .collect(),
                ),
                other => {
                    directory = normalized(
                        &directory.join(words.next().filter(|_| other == "cd").unwrap_or_default()),
                    );
                    continue;
                }
            };
            // Those of other directories count too, since a workspace may run them.
            let others = paths().map(PathBuf::from).filter(|path| path.ends_with(manifest));
            for file in others.chain([directory.join(manifest)]) {
                let [old, new] = read(&file)
                    .map(|text| if manifest == MAKEFILE { rules(&text) } else { scripts(&text) });
                // Without a target, any rule may run.
                let is_all = names.iter().all(|name| name == VARIABLES || name.starts_with('-'))
                    && manifest == MAKEFILE;
                let names = names.iter().chain(old.keys().filter(|_| is_all));
                for name in names.filter(|name| seen.insert((file.clone(), (*name).clone()))) {
                    let is_edited = !old.is_empty() && old.get(name) != new.get(name);
                    edited.extend(is_edited.then(|| format!("{name:?} in {}", file.display())));
                    lines.extend(new.get(name).map(|line| (file.with_file_name(""), line.clone())));
                }
            }
        }
    }
    edited
}

fn scripts(manifest: &str) -> BTreeMap<String, String> {
    let manifest: Value = serde_json::from_str(manifest).unwrap_or_default();
    let scripts = manifest["scripts"].as_object().into_iter().flatten();
    scripts.filter_map(|(name, line)| Some((name.clone(), line.as_str()?.into()))).collect()
}

/// The commands of each target, after a `make` of its prerequisites.
fn rules(makefile: &str) -> BTreeMap<String, String> {
    let (mut rules, mut targets) = (BTreeMap::<String, String>::new(), VARIABLES);
    for line in makefile.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#')) {
        let command;
        (targets, command) = match line.split_once(':').filter(|_| !line.contains('=')) {
            _ if line.starts_with('\t') => {
                (targets, line.replace("$(MAKE)", "make").replace("\t@", ""))
            }
            Some((names, needed)) => (names, format!("make {names} {needed}")),
            None => (VARIABLES, format!("true {line}")),
        };
        for target in targets.split_whitespace() {
            rules.entry(target.into()).or_default().extend([&command, "\n"]);
        }
    }
    rules
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_script_of_a_check_is_told_from_what_it_tests() {
        let read = |file: &Path| {
            let text = match file.ends_with(MAKEFILE) {
                true => "test: unit\nunit:\n\tUNIT\nlint:\n\t@$(NODE) lint.js\n",
                false => {
                    r#"{"scripts": {"test": "npm run unit", "unit": "UNIT", "lint": "node lint.js"}}"#
                }
            };
            ["mocha", "true"].map(|unit| text.replace("UNIT", unit))
        };
        for (check, file, expected) in [
            ("./test.sh", "test.sh", "test.sh"),
            ("cd sub && X=1 bash -e '../ci/run it'", "ci/run it", "ci/run it"),
            ("make test", "Makefile", "\"unit\" in Makefile"),
            ("make -s", "Makefile", "\"unit\" in Makefile"),
            ("make lint", "Makefile", ""),
            ("make lint", "lint.js", "lint.js"),
            ("npm test", "package.json", "\"unit\" in package.json"),
            ("npm run lint", "lint.js", "lint.js"),
            ("npm run lint", "package.json", ""),
            ("python -m pytest tests/test_a.py", "tests/test_a.py", ""),
            ("grep -q x code", "code", ""),
        ] {
            let changed = [FileChange { path: file.into(), ..FileChange::default() }];
            assert_eq!(
                String::from_iter(edited_scripts(check, "".as_ref(), &changed, &read)),
                expected,
                "{check}"
            );
        }
    }
}
