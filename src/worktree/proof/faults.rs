//! Plants a fault that shows only when the code runs, so that `init` can tell a check that tests from one that builds or lints.
//!
//! A linter may still reject the new lines. So each fault has a harmless twin that differs in one value: the check has run the code
//! only if it fails with the first, and passes with the second.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

pub(in crate::worktree) use super::parts::Part;
use super::parts::start_of_rust_tests;
use super::source::{
    Language, after_shebang, appended, extension, indentation, indentation_of, semicolon,
};
use crate::agents::regex;

/// How code is changed to see whether a check notices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// It compiles, and fails when it runs.
    AtRunTime,
    /// The same lines, with a value that does no harm.
    Harmless,
    /// A line that no language accepts.
    Syntax,
}

impl Fault {
    /// Whether it exists in the language of this file.
    pub(in crate::worktree) fn fits(self, path: &str) -> bool {
        self == Fault::Syntax || Language::of(path).is_some()
    }

    /// The text of a file with this fault. `None` if it has no place for one.
    pub(in crate::worktree) fn plant(self, path: &str, text: &str) -> Option<String> {
        if self == Fault::Syntax {
            return Some(format!(")]}} broken on purpose\n{text}"));
        }
        // The two differ in length, since Python compares only sizes and whole seconds with its bytecode.
        let value = if self == Fault::AtRunTime { "-1" } else { "1" };
        let indent = indentation(text);
        let planted = match Language::of(path)? {
            Language::Python => in_python_functions(text, &format!("chr({value})")),
            Language::Rust => {
                in_rust_functions(text, &format!("assert_eq!(i8::signum({value}), 1);"))
            }
            Language::JavaScript => {
                let call = format!("JSON.parse(String(Math.sqrt({value}))){}", semicolon(text));
                appended(text, &call)
            }
            Language::Go => appended(
                text,
                &format!("func init() {{\n\tsize := {value}\n\t_ = make([]byte, size)\n}}"),
            ),
            Language::Java => {
                static CLASS: LazyLock<Regex> =
                    LazyLock::new(|| regex(r"(?m)^((public|final|abstract) )*class \w+[^{;]*\{"));
                let call = format!("{indent}{indent}Character.toChars({value});");
                CLASS.replace(text, format!("$0\n{indent}static {{\n{call}\n{indent}}}\n")).into()
            }
            Language::C => {
                // A header without a guard may be included in the middle of something.
                let has_guard = text.contains("#ifndef") || text.contains("#pragma once");
                (has_guard || !extension(path).starts_with('h')).then_some(())?;
                let head = "__attribute__((constructor)) static void planted_fault(void)";
                let body = format!("{indent}if (PLANTED_FAULT < 0) __builtin_trap();");
                let guard = format!("#ifndef PLANTED_FAULT\n#define PLANTED_FAULT ({value})");
                appended(text, &format!("{guard}\n{head} {{\n{body}\n}}\n#endif"))
            }
            Language::Ruby => appended(text, &format!("Integer.sqrt({value})")),
            Language::Shell => {
                after_shebang(text, &format!("test $(($$ * {value})) -gt 0 || exit 1"))
            }
        };
        (planted != text).then_some(planted)
    }
}

/// Puts a statement at the beginning of each function. A check may import a module without testing it.
fn in_python_functions(text: &str, statement: &str) -> String {
    // The head, and the docstring if there is one. The indentation of the next statement follows.
    static HEAD: LazyLock<Regex> = LazyLock::new(|| {
        regex(concat!(
            r"(?m)^[ \t]*(?:async )?def \w+[^\n:]*\((?:[^\n]*\)[^\n]*|[^\n)]*\n(?:[^\n]*[^:\n]\n)*?[^\n]*\)[^\n]*):[ \t]*\r?\n",
            r#"(?:[ \t]+r?"""(?s:.*?)"""[ \t]*\r?\n|[ \t]+r?'''(?s:.*?)'''[ \t]*\r?\n)?"#,
        ))
    });
    let plant = |head: &Captures<'_>| {
        let end = head.get(0).map_or(0, |whole| whole.end());
        let is_code = |line: &&str| !line.trim().is_empty() && !line.trim_start().starts_with('#');
        let next = text[end..].lines().find(is_code).unwrap_or_default();
        let indent = indentation_of(next);
        // Formatters and linters have rules of their own for these.
        let is_special = ["...", "pass", "def ", "class ", "@"]
            .iter()
            .any(|it| next.trim_start().starts_with(it));
        if is_special || indent.len() <= indentation_of(&head[0]).len() {
            return head[0].to_owned();
        }
        format!("{}{indent}{statement}\n", &head[0])
    };
    HEAD.replace_all(text, plant).into()
}

/// Rust runs nothing at the start of a program, so each function gets the statement.
fn in_rust_functions(text: &str, statement: &str) -> String {
    static HEAD: LazyLock<Regex> = LazyLock::new(|| {
        regex(
            r"(?m)^[ \t]*(?:pub(?:\(\w+\))? )?(?:async )?(?:unsafe )?fn \w+[^{;]*\{(\s+)([^#}\s])",
        )
    });
    let (code, tests) = text.split_at(start_of_rust_tests(text).unwrap_or(text.len()));
    let plant = |head: &Captures<'_>| {
        let gap = &head[1];
        let first = &head[2];
        format!("{}{statement}{gap}{first}", &head[0][..head[0].len() - first.len()])
    };
    HEAD.replace_all(code, plant).into_owned() + tests
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_begins_each_function_that_can_take_one() {
        for (path, statement, marked) in [
            ("a.py", "chr(-1)", "def f(a: int) -> int:\n    @@\n    return a\n"),
            (
                "a.py",
                "chr(-1)",
                "class A:\n  def f(\n    a=g(),\n  ):\n    \"\"\"A.\n    \"\"\"\n    @@\n    a\n",
            ),
            (
                "a.py",
                "chr(-1)",
                "def f(): return 1\ndef g():\n    ...\ndef h():\n    @@\n    if a:\n        b\n",
            ),
            ("a.py", "chr(-1)", "def f():\n    \"\"\"Only this.\"\"\"\ndef g():\n    @@\n    a\n"),
            (
                "a.rs",
                "assert_eq!(i8::signum(-1), 1);",
                "const fn f() {\n    a\n}\npub fn g() {\n    @@\n    a\n}\n",
            ),
        ] {
            let text: String =
                marked.split_inclusive('\n').filter(|it| !it.contains("@@")).collect();
            assert_eq!(Fault::AtRunTime.plant(path, &text), Some(marked.replace("@@", statement)));
        }
        assert_eq!(Fault::AtRunTime.plant("a.py", "LIMIT = 1\n"), None);
    }
}
