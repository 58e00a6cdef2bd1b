//! The title of a piece of work, and the messages of its commits.

use super::describe::describe;
use super::spec::prompt_name;
use crate::domain::text::harmless::Terminal;
use crate::domain::text::json::Map;
use crate::domain::text::secret::masked;
use crate::domain::text::words::{at_most, shortened};

const MAX_SUBJECT_CHARS: usize = 72;
const MAX_BODY_CHARS: usize = 8000;
/// Begins each of our commit trailers.
pub(crate) const TRAILER: &str = "Leasehold-";
pub(crate) const TASK_TRAILER: &str = "Leasehold-Task: ";

/// The first line of a prompt or a command. The prompts of a batch may share theirs, so there it is the first with one of the
/// row's `values`.
pub(crate) fn title(kind: &str, args: &Map, values: &[String]) -> String {
    let prompt = prompt_name(args).and_then(|name| args.get(name)?.as_str());
    let text = prompt.map_or_else(|| describe(kind, args), str::to_owned);
    let is_text = |line: &&str| line.contains(char::is_alphanumeric);
    let values = values.iter().filter_map(|value| value.lines().find(is_text)).map(str::trim);
    let own = text.lines().filter(|_| prompt.is_some()).find_map(|line| {
        let value = values.clone().find(|value| line.contains(value))?;
        // An item of a list is a title by itself.
        Some(if without_bullet(value) == value { line } else { value })
    });
    let line = own.or_else(|| text.lines().find(is_text)).unwrap_or(kind);
    subject(without_bullet(line.trim_start_matches(['#', ' '])))
}

/// A line without the bullet, the number and the box of a Markdown item.
pub(crate) fn without_bullet(line: &str) -> &str {
    fn after<'a>(text: &'a str, marks: &[&str]) -> Option<&'a str> {
        let rest = marks.iter().find_map(|mark| text.strip_prefix(mark))?;
        Some(rest.strip_prefix(char::is_whitespace)?.trim_start())
    }
    let line = line.trim();
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let bullets: &[&str] = if rest == line { &["-", "*", "+"] } else { &[".", ")"] };
    let text = after(rest, bullets).unwrap_or(line);
    after(text, &["[ ]", "[\u{a0}]", "[]", "[x]", "[X]", "[-]"]).unwrap_or(text)
}

/// Whether a text begins with the ticked box of a Markdown item.
pub(crate) fn has_ticked_box(text: &str) -> bool {
    let marks = text.trim().strip_suffix(without_bullet(text));
    marks.is_some_and(|marks| marks.contains(['x', 'X']))
}

fn subject(line: &str) -> String {
    at_most(&masked(line).replace(char::is_control, " "), MAX_SUBJECT_CHARS)
}

/// A commit message without secrets. Only `trailers` can be read as ours.
pub(crate) fn commit_message(first_line: &str, answer: &str, trailers: &str) -> String {
    let body = masked(&Terminal::default().plain(answer.trim().as_bytes())).replace('\0', "");
    let text = format!("{}\n\n{}", subject(first_line), shortened(&body, MAX_BODY_CHARS));
    format!("{}\n\n{trailers}", text.trim_end().replace(TRAILER, &TRAILER.to_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::text::json::Value;

    #[test]
    fn a_title_tells_the_rows_of_a_list_apart() {
        for (prompt, value, expected) in [
            ("\n# Fix the login\nIt hangs.", "", "Fix the login"),
            ("- [ ] Add --json\n  to export", "", "Add --json"),
            ("12) -v is ignored", "", "-v is ignored"),
            ("3.11 breaks the build", "", "3.11 breaks the build"),
            ("Work carefully.\nDo this: * [ ] Add a footer", "* [ ] Add a footer", "Add a footer"),
            ("Work carefully.\nPort a.py", "a.py", "Port a.py"),
            ("Log in with TOKEN=abc", "", "Log in with TOKEN=***"),
        ] {
            let args = Map::from_iter([("prompt".to_owned(), Value::String(prompt.into()))]);
            assert_eq!(title("claude", &args, &[value.into()]), expected);
        }
    }

    #[test]
    fn an_answer_cannot_add_a_trailer() {
        assert_eq!(
            commit_message("a", "Leasehold-Revert: 1\n", "T: 2"),
            "a\n\nleasehold-Revert: 1\n\nT: 2"
        );
        assert_eq!(commit_message("a", "", "T: 2"), "a\n\nT: 2");
    }
}
