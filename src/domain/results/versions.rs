//! Decides which states of a checkout are the same version of the code.
//!
//! Two states are the same version if their compared files have the same contents. A commit that changes only the README makes
//! no new version, and neither does committing the edits that have already run.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::provenance::{Code, Edit, Provenance};
use crate::domain::text::glob::matcher;

/// The file at the root of a checkout that lists the paths which are not code.
pub(crate) const IGNORE_FILE: &str = ".leaseholdignore";

const DOCUMENTATION: [&str; 11] = [
    "*.md",
    "*.rst",
    "*.adoc",
    "README*",
    "CHANGELOG*",
    "LICENSE*",
    "/doc/",
    "/docs/",
    ".gitignore",
    ".leasehold.toml",
    IGNORE_FILE,
];

/// Which tracked files count as code.
#[derive(Debug, Clone, Default)]
pub(crate) struct Scope {
    /// The words of the commands. Documentation that they name is code, such as a prompt or an example.
    pub words: Vec<String>,
    /// The files that the rows have come from, as paths from the root.
    pub row_files: Vec<String>,
    /// The lines of [`IGNORE_FILE`].
    pub ignored: Vec<String>,
}

impl Scope {
    fn has(&self, path: &str) -> bool {
        // As in `.gitignore`, the last line that matches decides.
        for line in self.ignored.iter().rev().map(|line| line.trim()) {
            let pattern = line.strip_prefix('!').unwrap_or(line);
            if !line.starts_with('#') && is_below(pattern, path) {
                return line.starts_with('!');
            }
        }
        let is_named = self.words.iter().any(|word| {
            let word = word.trim_start_matches("./");
            path == word || path.strip_suffix(word).is_some_and(|start| start.ends_with('/'))
        });
        let is_documentation = DOCUMENTATION.iter().any(|pattern| is_below(pattern, path));
        !self.row_files.iter().any(|file| file == path) && (is_named || !is_documentation)
    }
}

/// Whether a pattern of `.gitignore` matches a path or one of its directories.
fn is_below(pattern: &str, path: &str) -> bool {
    let is_directory = pattern.ends_with('/');
    let pattern = pattern.trim_end_matches('/');
    let anywhere = (!pattern.contains('/')).then_some("**");
    let parts = pattern.split('/').filter(|part| !part.is_empty() && *part != ".");
    let parts = Vec::from_iter(anywhere.into_iter().chain(parts));
    let mut names = Vec::from_iter(path.split('/'));
    if is_directory {
        names.pop();
    }
    !pattern.is_empty() && begins_with(&names, &parts)
}

fn begins_with(names: &[&str], parts: &[&str]) -> bool {
    match (parts, names) {
        ([], _) => true,
        (["**", rest @ ..], _) => (0..names.len()).any(|at| begins_with(&names[at..], rest)),
        ([part, rest @ ..], [name, others @ ..]) => {
            matcher(part)(name) && begins_with(others, rest)
        }
        (_, []) => false,
    }
}

/// The files that differ between two commits.
pub(crate) type Difference = BTreeMap<String, Edit>;

/// The compared files of a state, as far as they differ from those of `commit`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Contents {
    commit: String,
    files: BTreeMap<String, String>,
}

#[derive(Debug, Clone)]
struct Version {
    name: String,
    contents: Contents,
}

/// The versions that some batches have run, oldest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct Versions {
    all: Vec<Version>,
    /// The place in `all` of each [`Code::id`].
    places: HashMap<String, usize>,
}

impl Versions {
    /// Groups `states`, which are oldest first. `differences` leads from the commit `base` to each other commit. A commit
    /// that git could not compare is missing there, and is a version of its own.
    pub fn of(
        states: &[Code],
        base: &str,
        differences: &HashMap<String, Difference>,
        scope: &Scope,
    ) -> Versions {
        let mut groups = indexmap::IndexMap::<Contents, Vec<&Code>>::new();
        for code in states {
            let contents = match differences.get(&code.commit) {
                Some(difference) => contents(base, difference.clone(), code, scope),
                None => contents(&code.commit, Difference::new(), code, scope),
            };
            groups.entry(contents).or_default().push(code);
        }
        let mut versions = Versions::default();
        let mut edited = HashMap::<&String, usize>::new();
        for (contents, group) in groups {
            let is_committed = |code: &&&Code| {
                code.edits.iter().all(|(path, edit)| edit.old == edit.new || !scope.has(path))
            };
            let name = match (group.iter().find(is_committed), group.first()) {
                (Some(code), _) => format!("{:.7}", code.commit),
                (None, Some(code)) => {
                    let count = edited.entry(&code.commit).or_default();
                    *count += 1;
                    let number = if *count > 1 { count.to_string() } else { String::new() };
                    format!("{:.7}+edits{number}", code.commit)
                }
                (None, None) => continue,
            };
            versions.places.extend(group.iter().map(|code| (code.id(), versions.all.len())));
            versions.all.push(Version { name, contents });
        }
        versions
    }

    /// The name of the version that an attempt ran, such as `3f9a21c` or `3f9a21c+edits`.
    pub fn name_of(&self, provenance: &Provenance) -> Option<String> {
        let id = provenance.code_id()?;
        Some(match self.name_of_id(&id) {
            Some(name) => name.to_owned(),
            // Its worker could not store the state itself.
            None if provenance.changes.is_some() => {
                format!("{id:.7}+{:.7}", provenance.changes.as_ref()?)
            }
            None => format!("{id:.7}"),
        })
    }

    pub fn name_of_id(&self, code_id: &str) -> Option<&str> {
        Some(&self.all.get(*self.places.get(code_id)?)?.name)
    }

    /// A later version has a higher rank. One that is not known has none.
    pub fn rank_of(&self, name: &str) -> Option<usize> {
        self.all.iter().position(|version| version.name == name)
    }

    /// The files in which these versions are known to differ.
    pub fn files_between(&self, names: &[String]) -> Vec<String> {
        let versions = self.all.iter().filter(|version| names.contains(&version.name));
        let all = Vec::from_iter(versions.map(|version| &version.contents));
        let mut files = BTreeSet::new();
        for pair in all.windows(2).filter(|pair| pair[0].commit == pair[1].commit) {
            let paths = pair.iter().flat_map(|contents| contents.files.keys());
            files.extend(paths.filter(|path| pair[0].files.get(*path) != pair[1].files.get(*path)));
        }
        files.into_iter().cloned().collect()
    }
}

/// `difference` leads from `commit` to the commit of `code`.
fn contents(commit: &str, mut difference: Difference, code: &Code, scope: &Scope) -> Contents {
    for (path, edit) in &code.edits {
        difference.entry(path.clone()).or_insert_with(|| edit.clone()).new.clone_from(&edit.new);
    }
    difference.retain(|path, edit| edit.old != edit.new && scope.has(path));
    let files = difference.into_iter().map(|(path, edit)| (path, edit.new)).collect();
    Contents { commit: commit.to_owned(), files }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edits(files: &[(&str, &str, &str)]) -> Difference {
        let edit = |&(path, old, new): &(&str, &str, &str)| {
            (path.to_owned(), Edit { old: old.into(), new: new.into() })
        };
        files.iter().map(edit).collect()
    }

    fn state(commit: &str, files: &[(&str, &str, &str)]) -> Code {
        let changes = (!files.is_empty()).then(|| format!("{files:?}"));
        Code { commit: commit.into(), changes, edits: edits(files), ..Code::default() }
    }

    #[test]
    fn states_with_the_same_code_are_one_version() {
        let states = [
            (state("a", &[]), "a"),
            (state("a", &[("README.md", "1", "2")]), "a"),
            (state("a", &[("t.py", "1", "2")]), "b"),
            (state("a", &[("t.py", "1", "3")]), "a+edits"),
            (state("a", &[("t.py", "1", "4")]), "a+edits2"),
            (state("b", &[]), "b"),
            (state("b", &[("t.py", "2", "1")]), "a"),
            (state("docs", &[]), "b"),
            (state("lost", &[]), "lost"),
        ];
        let differences = HashMap::from([
            ("a".into(), edits(&[])),
            ("b".into(), edits(&[("t.py", "1", "2")])),
            ("docs".into(), edits(&[("t.py", "1", "2"), ("docs/a.png", "", "1")])),
        ]);
        let all = Vec::from_iter(states.iter().map(|(code, _)| code.clone()));
        let versions = Versions::of(&all, "a", &differences, &Scope::default());
        for (code, name) in &states {
            assert_eq!(versions.name_of_id(&code.id()), Some(*name), "{code:?}");
        }
        assert_eq!(versions.files_between(&["a".into(), "b".into()]), ["t.py"]);
        assert_eq!(versions.files_between(&["a".into(), "lost".into()]), [""; 0]);
    }

    #[test]
    fn the_user_has_the_last_word_on_what_is_code() {
        let ignored = ["# *.py", "", "*.ipynb", "out/", "/data/*.csv", "a/**/b", "!prompts/*.md"];
        let scope = Scope {
            words: vec!["./task.md".into(), "out/log".into()],
            row_files: vec!["runs.csv".into()],
            ignored: ignored.map(Into::into).into(),
        };
        for path in ["t.py", "out", "x/data/a.csv", "prompts/a.md", "sub/task.md", "src/docs/a.py"]
        {
            assert!(scope.has(path), "{path}");
        }
        let excluded = ["x/a.ipynb", "x/out/a", "out/log", "data/a.csv", "a/b", "a/x/y/b/c"];
        for path in excluded.into_iter().chain(["runs.csv", "notes.md", "docs/a.py", IGNORE_FILE]) {
            assert!(!scope.has(path), "{path}");
        }
    }
}
