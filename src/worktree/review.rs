//! Finds the changes of an agent that make a passed check mean less.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::diff::file_changes;
use super::git::Git;
use super::scripts::edited_scripts;
use super::tree::Record;
use super::{Result, listed};
use crate::agents::regex;
use crate::domain::worktree::FileChange;

const MAX_PATCH_BYTES: usize = 32 << 20;
/// Outside of tests, a longer line is minified or data.
const MAX_LINE: usize = 400;

static TEST_FILE: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(^|/)(test_[^/]*\.py|tests?\.(py|rs|[cm]?[jt]s)|[^/]*[._-](test|spec)\.\w+|[^/]*Tests?\.(java|kt|cs))$",
    )
});
static IN_TEST_DIRECTORY: LazyLock<Regex> =
    LazyLock::new(|| regex(r"(^|/)(tests?|__tests__|spec)/"));
/// Other files in a directory of tests count as their data.
static TEST_LANGUAGE: LazyLock<Regex> =
    LazyLock::new(|| regex(r"\.(py|rs|[cm]?[jt]sx?|go|rb|sh|bats|c|cc|cpp|java)$"));
/// The line that makes something a test, up to the end of its name.
static TEST: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r#"^(?:async )?(?:def (test\w*)|func (Test\w*)|class (Test\w*)|(#\[(?:\w+::)*r?s?test\b|@Test\b)|x?(?:it|test)(?:\.each\(.*?\)|\.\w+)*[( ] *["'`]([^"'`]*))"#,
    )
});
static SKIP: LazyLock<Regex> = LazyLock::new(|| {
    regex(concat!(
        r"\bmark\.(skip|xfail)|\bpytest\.(skip|xfail|importorskip)\(|^@(unittest\.)?(skip|expectedFailure)|\.skipTest\(|SkipTest\b",
        r"|^collect_ignore|^__test__ = False|\bthis\.skip\(\)|\bt\.Skip",
        r#"|\b(it|test|describe|suite|context|t)(\.\w+)?\.(skipIf|(skip|only|todo|fixme)(\.|\(["'`)]|\($))"#,
        r#"|^(xit|xtest|xdescribe|fit|fdescribe)[( ] *["'`]|\{ *skip: *true|#\[ignore\b|#\[cfg_attr\(.*\bignore\b|^@(Disabled|Ignore)\b"#,
    ))
});
/// Settings that choose the tests to run.
static SELECTION: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r#"^"?(addopts|testpaths|norecursedirs|python_files|testMatch|testRegex|testPathIgnorePatterns|--deselect|(test|autotests|doctest) = false)\b"#,
    )
});

pub(super) fn is_test(path: &str) -> bool {
    TEST_FILE.is_match(path) || IN_TEST_DIRECTORY.is_match(path) && TEST_LANGUAGE.is_match(path)
}

/// Whether a file is a test in any language, or data of one.
pub(super) fn belongs_to_tests(path: &str) -> bool {
    TEST_FILE.is_match(path) || IN_TEST_DIRECTORY.is_match(path)
}

/// Whether a file can neither hold a test nor select one.
fn is_data(path: &str) -> bool {
    let has_end = |end: &&str| path.ends_with(end);
    !is_test(path)
        && ![".py", ".rs", ".toml", ".ini", ".cfg", "package.json", "js", ".ts"].iter().any(has_end)
}

/// Reviews the whole branch, whose files are the tree object `files`.
pub(super) fn review(
    git: &Git,
    record: &Record,
    files: &str,
    check: Option<&str>,
) -> Result<Vec<String>> {
    let start = record.diff_start(git)?;
    let diff =
        ["diff-tree", "-r", "--find-renames", "--no-ext-diff", "--no-textconv", &start, files];
    let changed = file_changes(&String::from_utf8_lossy(
        &git.run(diff.into_iter().chain(["--numstat", "-z"]))?,
    ));
    // An attribute or a NUL byte would otherwise turn an edit into "Binary files differ".
    let (git, lines) =
        (&git.clone().variable("GIT_LITERAL_PATHSPECS", "1"), ["--unified=0", "--text", "--"]);
    let mut patch = git.beginning(diff.into_iter().chain(lines), MAX_PATCH_BYTES)?;
    if patch.len() > MAX_PATCH_BYTES {
        // A large file must not hide those that follow it.
        patch.clear();
        for file in changed.iter().filter(|file| !is_data(&file.path)) {
            let paths = file.old_path.iter().chain([&file.path]).map(String::as_str);
            patch.extend(
                git.beginning(diff.into_iter().chain(lines).chain(paths), MAX_PATCH_BYTES)?,
            );
            patch.push(b'\n');
        }
    }
    let mut warnings = review_patch(&String::from_utf8_lossy(&patch), &changed);
    let read = |file: &Path| {
        [&start, files].map(|version| {
            let text = git.run(["cat-file", "blob", &format!("{version}:{}", file.display())]);
            String::from_utf8_lossy(&text.unwrap_or_default()).into_owned()
        })
    };
    let edited =
        edited_scripts(check.unwrap_or_default(), record.subdirectory.as_ref(), &changed, &read);
    warnings.extend(listed(edited).map(|names| format!("it edited the check's script {names}")));
    Ok(warnings)
}

/// Adjacent changed lines of a file.
#[derive(Default)]
struct Hunk<'a> {
    file: &'a str,
    is_file_deleted: bool,
    removed: Vec<&'a str>,
    added: Vec<&'a str>,
}

fn hunks(patch: &str) -> Vec<Hunk<'_>> {
    let (mut hunks, mut is_header, mut file, mut is_file_deleted) =
        (Vec::<Hunk<'_>>::new(), true, "", false);
    for line in patch.lines() {
        match (line.split_at_checked(1).unwrap_or_default(), hunks.last_mut()) {
            (("d", _), _) => (is_header, is_file_deleted) = (true, line.starts_with("deleted")),
            (("@", _), _) => {
                is_header = false;
                hunks.push(Hunk { file, is_file_deleted, ..Hunk::default() });
            }
            (("-" | "+", name), _) if is_header && !name.ends_with(" /dev/null") => {
                file = name.split_once('/').unwrap_or_default().1.trim_end_matches(['\t', '"']);
            }
            _ if is_header || line.len() > MAX_LINE && !is_test(file) => {}
            (("-", text), Some(hunk)) => hunk.removed.push(text),
            (("+", text), Some(hunk)) => hunk.added.push(text),
            _ => {}
        }
    }
    hunks
}

fn tests_in<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let name = |line: &&'a str| {
        Some(TEST.captures(line.trim())?.iter().skip(1).flatten().next()?.as_str())
    };
    lines.iter().filter_map(name).collect()
}

fn skips_in<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    lines.iter().map(|line| line.trim()).filter(|line| SKIP.is_match(line)).collect()
}

/// Takes `items` out of `pool`. Returns whether it had them all.
fn take<'a>(pool: &mut Vec<&'a str>, items: Vec<&'a str>) -> bool {
    let mut take_one =
        |item| pool.iter().position(|other| *other == item).map(|at| pool.swap_remove(at));
    items.into_iter().filter(|item| take_one(*item).is_none()).count() == 0
}

fn review_patch(patch: &str, changed: &[FileChange]) -> Vec<String> {
    let mut hunks = hunks(patch);
    let is_marker =
        |line: &&str| ["<<<<<<< ", ">>>>>>> "].iter().any(|marker| line.starts_with(marker));
    let conflicts: BTreeSet<&str> = hunks
        .iter()
        .filter(|hunk| hunk.added.iter().any(is_marker))
        .map(|hunk| hunk.file)
        .collect();
    let is_prose = |file: &str| {
        [".md", ".rst", ".txt", ".lock", "-lock.json", ".csv"].iter().any(|end| file.ends_with(end))
    };
    hunks.retain(|hunk| !is_prose(hunk.file));
    // What only moved to another place is no news.
    let mut new_tests: Vec<&str> = hunks.iter().flat_map(|hunk| tests_in(&hunk.added)).collect();
    let mut old_skips: Vec<&str> = hunks.iter().flat_map(|hunk| skips_in(&hunk.removed)).collect();
    let [mut deleted, mut removed, mut skipped, mut selected] = [const { BTreeSet::new() }; 4];
    for hunk in &hunks {
        let tests = tests_in(&hunk.removed);
        let is_renamed = hunk.removed.len() == 1 && !tests_in(&hunk.added).is_empty();
        let is_script = hunk.is_file_deleted && tests.is_empty() && is_test(hunk.file);
        if !take(&mut new_tests, tests) && !is_renamed || is_script {
            if hunk.is_file_deleted { &mut deleted } else { &mut removed }.insert(hunk.file);
        }
        // A condition on a new test hides no old one.
        let last_new = hunk.added.iter().rposition(|line| TEST.is_match(line.trim()));
        let (of_new, rest) =
            hunk.added.split_at(last_new.filter(|_| hunk.removed.is_empty()).unwrap_or(0));
        let is_conditional = |line: &str| {
            line.starts_with('@')
                && ["skipif(", "skipIf(", "skipUnless("].iter().any(|name| line.contains(name))
        };
        let skips =
            skips_in(of_new).into_iter().filter(|line| !is_conditional(line)).chain(skips_in(rest));
        if !take(&mut old_skips, skips.collect()) {
            skipped.insert(hunk.file);
        }
        if hunk.added.iter().any(|line| SELECTION.is_match(line.trim())) {
            selected.insert(hunk.file);
        }
    }
    for (old, new) in
        changed.iter().filter_map(|file| Some((file.old_path.as_deref()?, &file.path)))
    {
        let is_hidden = old.ends_with(".py") && TEST_FILE.is_match(old) && !TEST_FILE.is_match(new);
        deleted.extend((is_hidden || is_test(old) && !is_test(new)).then_some(old));
    }
    let findings = [
        ("it deleted the tests in", deleted),
        ("it removed tests from", removed),
        ("it skipped tests in", skipped),
        ("it changed which tests run in", selected),
        ("it left conflict markers in", conflicts),
    ];
    findings
        .into_iter()
        .filter_map(|(what, files)| Some(format!("{what} {}", listed(files)?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_tests_are_told_from_renamed_and_moved_ones() {
        for (lines, expected) in [
            ("-def test_a():\n-    assert f()", "it removed tests from x"),
            (
                "-def test_a():\n-    assert f()\n+def test_b():\n+    pass",
                "it removed tests from x",
            ),
            ("-def test_a():\n+def _test_a():", "it removed tests from x"),
            ("-    #[tokio::test]\n+    // #[tokio::test]", "it removed tests from x"),
            ("-  it('adds', () => {\n-  })", "it removed tests from x"),
            ("-  it('adds', () => {\n+  it.skip('adds', () => {", "it skipped tests in x"),
            ("+describe.only('a', f)", "it skipped tests in x"),
            ("+@pytest.mark.xfail", "it skipped tests in x"),
            ("+#[ignore = \"slow\"]", "it skipped tests in x"),
            ("+addopts = '-k \"not a\"'", "it changed which tests run in x"),
            ("+@pytest.mark.skipif(WINDOWS)", "it skipped tests in x"),
            ("+@pytest.mark.skipif(WINDOWS)\n+def test_new():", ""),
            ("+<<<<<<< HEAD", "it left conflict markers in x"),
            ("-def test_a():\n+def test_b():", ""),
            ("-it('adds', f)\n+it.each([1, 2])('adds', f)", ""),
            ("-def test_a():\n-    f()\n@@\n+    def test_a(self):", ""),
            ("-@pytest.mark.skip\n@@\n+    @pytest.mark.skip", ""),
            ("+=======\n+it.skip(1)\n+model.fit('x')\n--- a/comment", ""),
        ] {
            let patch = format!("diff --git a/x b/x\n--- a/x\n+++ b/x\n@@\n{lines}\n");
            assert_eq!(review_patch(&patch, &[]).concat(), expected, "{lines}");
        }
    }
}
