//! Finds and reads the list of `leasehold todo`.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use leasehold::client::{Checkbox, TodoItem};
use regex_lite::{Captures, Regex};

use super::markdown::{self, Item, Nesting, has_box, is_markdown, item};
use super::source::{is_stdin, read_file, shown, unfenced};
use super::{expand_home, rows};
use crate::cli::link::messages::random_id;
use crate::cli::output::failure::Failure;
use crate::cli::user::user;

/// The list at the root of a repository.
pub(crate) const DEFAULT: &str = "TODO.md";

pub(crate) struct ListFile {
    /// As messages call it.
    pub name: String,
    /// Its place on this machine. A pipe has none.
    pub path: Option<PathBuf>,
    /// As the user's machine opens it.
    argument: String,
}

impl ListFile {
    pub(crate) fn of_repository(root: &Path) -> Result<ListFile, Failure> {
        let path = root.join(DEFAULT);
        let argument = user().path_for_user(&path).to_string_lossy().into_owned();
        if user().find(&argument)?.is_none() {
            return Err(Failure::Refused(format!(
                "there is no {argument}: write one with a bullet for each item, or name another file"
            )));
        }
        Ok(ListFile { name: DEFAULT.into(), path: Some(path), argument })
    }

    pub(crate) fn named(file: &str) -> Result<ListFile, Failure> {
        let is_pipe = is_stdin(file) || file.starts_with("/dev/") || file.contains("/self/fd/");
        let path = user().path_here(&std::path::absolute(expand_home(file)?)?);
        // A box may lack the file, or its directory.
        let directory = path.parent().and_then(|directory| directory.canonicalize().ok());
        let resolved =
            directory.zip(path.file_name()).map(|(directory, name)| directory.join(name));
        let path = (!is_pipe).then(|| resolved.unwrap_or(path));
        Ok(ListFile { name: shown(file), path, argument: file.into() })
    }

    /// The same for each call with this file. A pipe may hold another list each time, so it must withdraw nothing.
    pub(crate) fn identity(&self) -> Result<String, Failure> {
        Ok(self.path.as_ref().map_or_else(random_id, |path| Ok(path.display().to_string()))?)
    }

    pub(crate) fn read(&self) -> Result<Vec<TodoItem>, Failure> {
        let text = read_file(&self.argument)?;
        items(unfenced(&text), is_markdown(&self.argument))
            .map_err(|why| Failure::Refused(format!("{}: {why}", self.name)))
    }
}

fn items(text: &str, is_markdown: bool) -> Result<Vec<TodoItem>, String> {
    if let Some(index) = markdown::prose(text).position(|line| line.starts_with("<<<<<<< ")) {
        return Err(format!("it has a merge conflict near line {}: resolve it first", index + 1));
    }
    let text = with_usual_markers(text);
    let Some(list) = markdown::scan(&text, Nesting::TickCovers) else {
        if is_markdown {
            let is_prose =
                |line: &str| !line.starts_with(['#', '<']) && line.contains(char::is_alphabetic);
            return match markdown::prose(&text).find(|line| is_prose(line)) {
                Some(_) => {
                    Err("it has text, but no list: begin each item with - or a number, such as 1."
                        .into())
                }
                None => Ok(Vec::new()),
            };
        }
        let lines = rows::of_lines(&text)?.values.into_iter().filter(|line| !line.starts_with('#'));
        return Ok(lines.map(|line| TodoItem::new(line, Checkbox::Absent)).collect());
    };
    rows::check_count(0, list.items.iter().map(|item| &item.text))?;
    let mut items =
        Vec::from_iter(list.items.iter().map(|it| TodoItem::new(&it.text, checkbox(it))));
    let mut last = None;
    for (index, item) in list.items.iter().enumerate() {
        let Some(number) = number(&item.text) else { continue };
        // Consecutive numbers belong to one list, even with other text between them.
        let continues = |(at, previous): &(usize, u64)| {
            item.is_adjacent && at + 1 == index || number == previous + 1
        };
        if let Some((at, _)) = last.filter(continues) {
            items[at + 1..=index].iter_mut().for_each(|item| item.follows_previous = true);
        }
        last = Some((index, number));
    }
    Ok(items)
}

/// Corrects the bullets and boxes that people type or paste, such as `•`, `-[]` and `[ x]`.
fn with_usual_markers(text: &str) -> String {
    static MARKER: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let bullet = r"(?:[•◦‣–—]|[-*+]|\d+[.)])";
        let pattern = format!(
            r"(?m)^([ \t]*)({bullet})?[ \t\xa0]*(?:\[([ \xa0xX✓✔]{{0,3}})\]|([☐☑☒✅]))[ \t\xa0]+|^([ \t]*)[•◦‣–—][ \t\xa0]+"
        );
        Regex::new(&pattern).ok()
    });
    let usual = |found: &Captures<'_>| {
        let part = |index| found.get(index).map_or("", |part| part.as_str());
        if let Some(indent) = found.get(5) {
            return format!("{}- ", indent.as_str());
        }
        let is_ticked = !part(3).trim().is_empty() || !matches!(part(4), "" | "☐");
        let bullet = if part(2).is_ascii() { part(2) } else { "-" };
        let space = if bullet.is_empty() { "" } else { " " };
        format!("{}{bullet}{space}[{}] ", part(1), if is_ticked { 'x' } else { ' ' })
    };
    MARKER.as_ref().map_or(text.into(), |marker| marker.replace_all(text, usual).into())
}

/// A plain bullet above checkboxes is as open as they are.
fn checkbox(Item { text, is_ticked, is_filed, .. }: &Item) -> Checkbox {
    let lines = markdown::prose(text).map(str::trim_start);
    let mut boxes = lines.filter(|line| item(line).is_some_and(has_box)).peekable();
    if *is_ticked {
        Checkbox::Ticked
    } else if boxes.peek().is_none() {
        if *is_filed { Checkbox::Ticked } else { Checkbox::Absent }
    } else if boxes.all(markdown::is_ticked) {
        Checkbox::Ticked
    } else {
        Checkbox::Open
    }
}

fn number(text: &str) -> Option<u64> {
    text.split_once(['.', ')'])?.0.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each item as its box and its last word, with `>` if it follows the one above.
    fn read(text: &str) -> String {
        let short = |item: TodoItem| {
            let order = if item.follows_previous { ">" } else { "" };
            let checkbox = match item.checkbox {
                Checkbox::Open => "o",
                Checkbox::Ticked => "x",
                _ => "-",
            };
            format!("{order}{checkbox}:{}", item.text.split_whitespace().last().unwrap())
        };
        Vec::from_iter(items(text, true).unwrap().into_iter().map(short)).join(" ")
    }

    #[test]
    fn numbered_items_follow_each_other() {
        for (text, expected) in [
            ("- a\n- b\n1. c\n2. d\n- e\n", "-:a -:b -:c >-:d -:e"),
            ("1. a\n\n1. b\n   more\n1) c\n", "-:a >-:more >-:c"),
            ("1. a\n2. b\n## Next\n1. c\n2. d\n", "-:a >-:b -:c >-:d"),
            ("1. a\n\nThen:\n\n2. b\n- c\n3. d\n", "-:a >-:b >-:c >-:d"),
            ("1. [x] a\n2. [ ] b\n", "x:a >o:b"),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }

    #[test]
    fn sub_items_belong_to_their_item() {
        for (text, expected) in [
            ("- [x] a\n  - [ ] b\n- [ ] c\n  - [x] d\n", "x:b o:d"),
            ("- a\n  - [ ] b\n  - [x] c\n- d\n  - [x] e\n", "o:c x:e"),
            ("- a\n\n## More\n  - b\n    - c\n", "-:a -:c"),
        ] {
            assert_eq!(read(text), expected, "{text}");
        }
    }

    #[test]
    fn a_heading_for_finished_work_ticks_its_plain_bullets() {
        let text = "- a\n## Done ✓\n- b\n### May\n- c\n- [ ] d\n## Done when\n- e\n";
        assert_eq!(read(text), "-:a x:b x:c o:d -:e");
    }

    #[test]
    fn unusual_markers_count() {
        let text = "• a\n-[] b\n- [ x] c\n* [✓] d\n☐ e\n– [ ] f\n- [link](g)\n";
        assert_eq!(read(text), "-:a o:b x:c x:d o:e o:f -:[link](g)");
    }

    #[test]
    fn text_that_is_no_list_queues_nothing() {
        assert_eq!(read("# Tonight\n\n"), "");
        assert!(items("Fix the login\n", true).unwrap_err().contains("no list"));
        assert!(items("- a\n<<<<<<< HEAD\n- b\n", true).unwrap_err().contains("line 2"));
        assert_eq!(items("# note\nFix the login\n", false).unwrap().len(), 1);
    }
}
