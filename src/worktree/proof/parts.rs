//! Tells tests from code and documentation. These rules only choose the experiments, whose results decide.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::source::extension;
use crate::agents::regex;
use crate::worktree::review::belongs_to_tests;

/// These are documentation wherever they are.
static NOTICE: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(^|/)(README|CHANGELOG|CHANGES|HISTORY|NEWS|LICEN[CS]E[\w-]*|COPYING|AUTHORS|CONTRIBUTORS|NOTICE)(\.(md|rst|txt))?$",
    )
});
static PROSE: LazyLock<Regex> =
    LazyLock::new(|| regex(r"^docs?/|\.(md|markdown|mdx|rst|adoc|asciidoc)$"));
/// The files that a test runner loads by itself.
static SETUP: LazyLock<Regex> = LazyLock::new(|| {
    regex(concat!(
        r"(^|/)(conftest\.py|\.?pytest\.(ini|toml)|tests?/(.*/)?__init__\.py|__mocks__/.*|\.rspec|phpunit\.xml[^/]*",
        r"|(jest\.|vitest\.|vite\.config\.|playwright\.config\.|ava\.config\.|karma\.conf\.|setupTests\.|\.mocharc)[^/]*)$",
    ))
});
/// Further names besides those that the review knows.
static TEST: LazyLock<Regex> = LazyLock::new(|| {
    regex(concat!(
        r"(^|/)(testdata|expected|golden|snapshots|__snapshots__|__fixtures__|__test__|Tests?|[^/]*[._-][Tt]ests|unittests?|e2e)/|^(t|testing)/|\.(snap|bats|golden|expected)$",
        r"|(^|/)(tests?|test[_-][^/]*|[^/]*[._-](tests|unittest)|run[_-]?tests?)\.(c|cc|cpp|cxx|h|sh|rb|py|rs|[cm]?[jt]s|php|lua)$",
    ))
});
static BUILD_FILE: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(^|/)((GNU)?[Mm]akefile(\.am)?|CMakeLists\.txt|meson\.build|BUILD(\.bazel)?|Cargo\.toml)$|\.(mk|cmake|rs)$",
    )
});

/// What a file is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::worktree) enum Part {
    Documentation,
    /// A test, its helper or its data.
    Test,
    /// It configures the test runner, or runs before all tests.
    TestSetup,
    /// Anything else.
    Code,
}

impl Part {
    pub fn of(path: &str) -> Part {
        if NOTICE.is_match(path) {
            Part::Documentation
        } else if SETUP.is_match(path) {
            Part::TestSetup
        } else if belongs_to_tests(path) || TEST.is_match(path) {
            Part::Test
        } else if PROSE.is_match(path) {
            Part::Documentation
        } else {
            Part::Code
        }
    }
}

/// Whether a file has the settings of a test runner among others.
pub(super) fn may_select_tests(path: &str) -> bool {
    #[rustfmt::skip]
    const NAMES: [&str; 8] = [
        "pyproject.toml", "setup.cfg", "tox.ini", "package.json", "pom.xml", "build.gradle", "build.gradle.kts", "CMakeLists.txt",
    ];
    NAMES.contains(&path.rsplit('/').next().unwrap_or_default())
}

/// The lines of such a file that may leave a test out, or excuse its failure.
pub(super) fn selection(text: &str) -> Vec<&str> {
    static WORDS: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r"(?i)<(in|ex)clude|exclude\w*test|ignore|skip|deselect|addopts|grep|test_?(paths|match|regex|s_properties)|add_test|<test>",
            r#"|\btest_\w+\.py|\.(test|spec)\.|\s-k\s|^"test[\w:-]*":"#,
        ))
    });
    text.lines().map(str::trim).filter(|line| WORDS.is_match(line)).collect()
}

/// Whether a test may be built only if this file names it.
pub(super) fn may_list_tests(path: &str) -> bool {
    BUILD_FILE.is_match(path)
}

pub(super) fn may_hold_tests(path: &str) -> bool {
    ["rs", "py", "zig", "js", "ts"].contains(&extension(path))
}

/// Where the module with the tests of a Rust file begins.
pub(super) fn start_of_rust_tests(text: &str) -> Option<usize> {
    static ATTRIBUTE: LazyLock<Regex> = LazyLock::new(|| regex(r"(?m)^\s*#\[(\w+::)*r?s?test\b"));
    let first = ATTRIBUTE.find(text)?.start();
    Some(text[..first].rfind("#[cfg(test)]").unwrap_or(first))
}

/// The lines of a file with code that are tests, or examples that may run as tests.
pub(super) fn inline_tests<'a>(path: &str, text: &'a str) -> Vec<&'a str> {
    let start = match extension(path) {
        "rs" => start_of_rust_tests(text),
        "zig" => text.find("\ntest "),
        "js" | "ts" => text.find("import.meta.vitest"),
        _ => None,
    };
    let (code, tests) = text.split_at(start.unwrap_or(text.len()));
    let mut lines = Vec::new();
    let mut is_example = false;
    for line in code.lines().map(str::trim) {
        match extension(path) {
            "rs" => is_example ^= line.starts_with("/// ```") || line.starts_with("//! ```"),
            "py" if line.starts_with(">>>") => is_example = true,
            _ => is_example &= !line.is_empty() && !line.starts_with("\"\"\""),
        }
        if is_example || line == "#[cfg(test)]" {
            lines.push(line);
        }
    }
    lines.extend(tests.lines().map(str::trim));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_told_by_its_path() {
        for (part, paths) in [
            (Part::Documentation, "README docs/conf.py a/notes.md tests/README.md LICENSE-MIT"),
            (Part::Test, "tests/a.md a_test.go src/a.spec.ts tests.c src/test/A.java a/testdata/x"),
            (Part::TestSetup, "conftest.py tests/a/__init__.py vite.config.ts .mocharc.yml"),
            (
                Part::Code,
                "src/doc/a.py requirements.txt CMakeLists.txt a/__init__.py latest.c a/testing/b.py",
            ),
        ] {
            paths.split(' ').for_each(|path| assert_eq!(Part::of(path), part, "{path}"));
        }
    }

    #[test]
    fn an_edit_of_code_leaves_the_tests_in_its_file_alone() {
        for (path, text) in [
            ("a.rs", "fn f() { CODE }\n#[cfg(test)]\nmod t {\n    #[test]\n    fn t() { TEST }\n}"),
            ("a.rs", "#[cfg(test)]\nmod t;\n/// ```\n/// TEST\n/// ```\nfn f() { CODE }"),
            ("a.py", "def f():\n    \"\"\"\n    >>> f()\n    TEST\n    \"\"\"\n    CODE"),
        ] {
            let [code, test] = ["CODE", "TEST"].map(|word| text.replace(word, "edited"));
            assert_eq!(inline_tests(path, text), inline_tests(path, &code), "{text}");
            assert_ne!(inline_tests(path, text), inline_tests(path, &test), "{text}");
        }
    }
}
