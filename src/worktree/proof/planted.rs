//! Plants a test that must fail in an existing file of tests. No rule for finding tests can then overlook it.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::parts::{Part, start_of_rust_tests};
use super::source::{
    Language, after_shebang, appended, extension, indentation, literal, semicolon,
};
use crate::agents::regex;

/// The planted test fails with this message.
pub(crate) const MESSAGE: &str = "planted by leasehold";

/// Whether a file is worth reading for that.
pub(super) fn may_take_test(path: &str) -> bool {
    let is_sample = path.split('/').any(|name| ["fixtures", "testdata"].contains(&name));
    match Language::of(path) {
        None => false,
        Some(Language::Rust) => !is_sample,
        Some(_) => !is_sample && Part::of(path) == Part::Test,
    }
}

/// Adds a test like the others in the file, if it has any. `number` keeps the names in one program apart.
pub(super) fn as_test(path: &str, text: &str, number: usize) -> Option<String> {
    let indent = indentation(text);
    Some(match Language::of(path)? {
        Language::Python => python_test(text)?,
        Language::JavaScript => {
            static CALL: LazyLock<Regex> = LazyLock::new(|| regex(r"(?m)^\s*(it|test)\("));
            let function = CALL.captures(text)?.get(1)?.as_str();
            let name = literal(text, "must fail");
            let message = literal(text, MESSAGE);
            let end = semicolon(text);
            let body = format!("{indent}throw new Error({message}){end}");
            appended(text, &format!("{function}({name}, () => {{\n{body}\n}}){end}"))
        }
        Language::Go if text.contains("*testing.T)") => appended(
            text,
            &format!("func TestMustFail{number}(t *testing.T) {{\n\tt.Fatal(\"{MESSAGE}\")\n}}"),
        ),
        Language::Rust if start_of_rust_tests(text).is_some() => appended(
            text,
            &format!("#[test]\nfn must_fail_{number}() {{\n{indent}panic!(\"{MESSAGE}\");\n}}"),
        ),
        Language::Java if text.contains("@Test") => {
            let (class, rest) = text.split_at(text.rfind('}')?);
            let body = format!("{indent}{indent}throw new AssertionError(\"{MESSAGE}\");");
            let head = format!("{indent}@Test\n{indent}public void mustFail{number}() {{");
            appended(class, &format!("{head}\n{body}\n{indent}}}")) + rest
        }
        // There are too many frameworks to name a test, so the program fails at its start.
        Language::C if !extension(path).starts_with('h') => {
            let head = format!("__attribute__((constructor)) static void must_fail_{number}(void)");
            let body = format!("{indent}fputs(\"{MESSAGE}\\n\", stderr);\n{indent}exit(1);");
            let includes = "#include <stdio.h>\n#include <stdlib.h>";
            appended(text, &format!("{includes}\n\n{head} {{\n{body}\n}}"))
        }
        Language::Shell if extension(path) == "bats" => appended(
            text,
            &format!("@test \"must fail\" {{\n{indent}echo {MESSAGE}\n{indent}false\n}}"),
        ),
        // At the beginning, since a script may end with `exit`.
        Language::Shell => after_shebang(text, &format!("echo {MESSAGE} >&2 && exit 1")),
        Language::Ruby => appended(text, &format!("raise {}", literal(text, MESSAGE))),
        Language::C | Language::Go | Language::Java | Language::Rust => return None,
    })
}

/// For a project whose tests are plain scripts.
pub(super) fn as_statement(path: &str, text: &str, _: usize) -> Option<String> {
    let message = literal(text, MESSAGE);
    match Language::of(path)? {
        Language::Python => Some(before_main(text, &format!("raise AssertionError({message})"))),
        Language::JavaScript => {
            Some(after_shebang(text, &format!("throw new Error({message}){}", semicolon(text))))
        }
        _ => None,
    }
}

fn python_test(text: &str) -> Option<String> {
    static FUNCTION: LazyLock<Regex> = LazyLock::new(|| regex(r"(?m)^\s*(async )?def test"));
    static CASE: LazyLock<Regex> =
        LazyLock::new(|| regex(r"(?m)^class \w+\(((\w+\.)*\w*TestCase)\):"));
    FUNCTION.find(text)?;
    let indent = indentation(text);
    let message = literal(text, MESSAGE);
    let test = match CASE.captures(text) {
        Some(class) => format!(
            "class TestMustFail({}):\n{indent}def test_must_fail(self) -> None:\n{indent}{indent}self.assertEqual(1, 2, {message})",
            &class[1]
        ),
        None => format!("def test_must_fail() -> None:\n{indent}assert not {message}.strip()"),
    };
    Some(before_main(text, &test))
}

/// Adds a block to a Python module. A script never gets past its last statement.
fn before_main(text: &str, block: &str) -> String {
    let (module, main) = text.split_at(text.find("\nif __name__ ==").unwrap_or(text.len()));
    let module = format!("{}\n\n\n{block}\n", module.trim_end());
    if main.is_empty() { module } else { format!("{module}\n{main}") }
}
