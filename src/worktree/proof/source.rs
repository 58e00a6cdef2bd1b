//! Adds lines to source code in the style of their file, so that a linter in the check has nothing to reject.

/// The languages in which a test or a fault can be planted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Language {
    C,
    Go,
    Java,
    JavaScript,
    Python,
    Ruby,
    Rust,
    Shell,
}

pub(super) fn extension(path: &str) -> &str {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.rsplit_once('.').map_or("", |(_, extension)| extension)
}

impl Language {
    pub fn of(path: &str) -> Option<Language> {
        Some(match extension(path) {
            _ if [".d.ts", ".d.mts", ".d.cts"].iter().any(|end| path.ends_with(end)) => {
                return None;
            }
            "c" | "cc" | "cpp" | "cxx" | "h" | "hpp" => Language::C,
            "go" => Language::Go,
            "java" => Language::Java,
            "js" | "mjs" | "cjs" | "jsx" | "ts" | "mts" | "cts" | "tsx" => Language::JavaScript,
            "py" => Language::Python,
            "rb" => Language::Ruby,
            "rs" => Language::Rust,
            "sh" | "bats" => Language::Shell,
            _ => return None,
        })
    }
}

pub(super) fn indentation_of(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

/// One level of indentation. The inner lines of a block comment begin with a single space.
pub(super) fn indentation(text: &str) -> &str {
    let lines = text.lines().filter(|line| !line.trim().is_empty());
    lines.map(indentation_of).find(|it| !it.is_empty() && *it != " ").unwrap_or("    ")
}

/// What ends a statement in this JavaScript.
pub(super) fn semicolon(text: &str) -> &'static str {
    // Styles without semicolons tolerate one after a function.
    let lines = text.lines().filter(|line| *line != "};");
    let count = |end: char| lines.clone().filter(|line| line.ends_with(end)).count();
    if count(';') > count(')') { ";" } else { "" }
}

/// A string with the quotes that this file prefers.
pub(super) fn literal(text: &str, value: &str) -> String {
    let quote = if text.matches('\'').count() > text.matches('"').count() { '\'' } else { '"' };
    format!("{quote}{value}{quote}")
}

/// Adds a block after an empty line.
pub(super) fn appended(text: &str, block: &str) -> String {
    format!("{}\n\n{block}\n", text.trim_end()).trim_start_matches('\n').into()
}

/// Adds a line to the beginning of a script.
pub(super) fn after_shebang(text: &str, line: &str) -> String {
    match text.split_once('\n').filter(|_| text.starts_with("#!")) {
        Some((shebang, rest)) => format!("{shebang}\n{line}\n{rest}"),
        None => format!("{line}\n{text}"),
    }
}
