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

/// The column with the title of an issue.
pub const TITLE: &str = "title";
/// The columns with the text of an issue, as GitHub and GitLab name them.
pub const BODIES: [&str; 2] = ["body", "description"];

/// The first line of a prompt or a command. The prompts of a batch may share theirs, so there it is the first with the row's
/// title, or else with one of its `values`.
pub(crate) fn title(kind: &str, args: &Map, columns: &[String], values: &[String]) -> String {
    let prompt = prompt_name(args).and_then(|name| args.get(name)?.as_str());
    let of_issue = prompt.and_then(|prompt| issue_line(prompt, columns, values));
    let text = prompt.map_or_else(|| describe(kind, args), str::to_owned);
    let is_text = |line: &&str| line.contains(char::is_alphanumeric);
    let values = values.iter().filter_map(|value| value.lines().find(is_text)).map(str::trim);
    let own = text.lines().filter(|_| prompt.is_some()).find_map(|line| {
        let value = values.clone().find(|value| line.contains(value))?;
        // An item of a list is a title by itself.
        Some(if without_bullet(value) == value { line } else { value })
    });
    let line = of_issue.or(own).or_else(|| text.lines().find(is_text)).unwrap_or(kind);
    subject(without_bullet(line.trim_start_matches(['#', ' '])))
}

/// The title of an item of a list.
pub(crate) fn item_title(item: &str) -> String {
    subject(without_bullet(item.lines().next().unwrap_or_default()))
}

/// The line of a prompt that has the row's title, without a body that begins on the same line.
fn issue_line<'a>(prompt: &'a str, columns: &[String], values: &'a [String]) -> Option<&'a str> {
    let first_line = |name: &str| {
        let value = values.get(columns.iter().position(|column| column == name)?)?;
        value.trim().lines().next().map(str::trim)
    };
    let title = first_line(TITLE)?;
    let (line, start) = prompt.lines().find_map(|line| Some((line, line.find(title)?)))?;
    // A long instruction would push the title out of the subject.
    if start > MAX_SUBJECT_CHARS / 2 {
        return Some(title);
    }
    let end = start + title.len();
    let body = BODIES.into_iter().find_map(|name| line[end..].find(first_line(name)?));
    let rest = &line[end..body.map_or(line.len(), |body| end + body)];
    Some(&line[..end + rest.trim_end_matches([' ', ':', '-']).len()])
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
            assert_eq!(title("claude", &args, &["line".into()], &[value.into()]), expected);
        }
    }

    #[test]
    fn the_title_of_an_issue_wins_over_its_other_fields() {
        let columns = ["body", "type", "number", "title"].map(String::from);
        let values =
            ["- [x] I searched\r\nIt hangs.", "issue", "12", "Login hangs"].map(String::from);
        for (prompt, expected) in [
            ("Fix #12: Login hangs\n\n- [x] I searched\r\nIt hangs.", "Fix #12: Login hangs"),
            ("Fix #12 Login hangs: - [x] I searched\r\nIt hangs.", "Fix #12 Login hangs"),
            ("Solve this issue.\nLogin hangs (#12)", "Login hangs (#12)"),
            ("Solve the following issue, and add a test for it: Login hangs", "Login hangs"),
        ] {
            let args = Map::from_iter([("prompt".to_owned(), Value::String(prompt.into()))]);
            assert_eq!(title("claude", &args, &columns, &values), expected);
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
