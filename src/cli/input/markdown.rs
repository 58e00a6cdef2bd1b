//! Reads a Markdown list, such as a `TODO.md`, as one row for each open item.

use leasehold::internal::domain::decode::is_fence;
use leasehold::internal::domain::words::plural;

use super::front_matter::front_matter;
use super::rows::{LINE, Rows, check_count};

/// The text after the marker of a list item.
pub(super) fn item(line: &str) -> Option<&str> {
    if has_box(line) {
        return line[3..].contains(char::is_alphanumeric).then_some(line);
    }
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let markers: &[char] = if rest.len() < line.len() { &['.', ')'] } else { &['-', '*', '+'] };
    let text = rest.strip_prefix(markers)?.strip_prefix(char::is_whitespace)?.trim_start();
    // `* * *` is a rule, and `- [ ]` a blank to fill in.
    text.contains(char::is_alphanumeric).then_some(text)
}

pub(super) fn has_box(text: &str) -> bool {
    ["[ ] ", "[x] ", "[X] "].iter().any(|mark| text.starts_with(mark))
}

/// Also an item that is cancelled or struck through.
pub(super) fn is_ticked(line: &str) -> bool {
    item(line.trim_start()).is_some_and(|text| {
        let is_struck = text.trim_start_matches("[ ] ").starts_with("~~") && text.ends_with("~~");
        // `[x](…)` is a link.
        let is_marked = ["[x]", "[X]", "[-]"].iter().any(|mark| text.starts_with(mark));
        is_struck || is_marked && !text[3..].starts_with('(')
    })
}

/// Each line, and whether it belongs to a fenced code block. A fence in a comment opens none.
fn with_code(text: &str) -> impl Iterator<Item = (&str, bool)> {
    // Tildes also underline headings, so they open a block only if others follow.
    let last_tildes = text.rfind("~~~").map_or(0, |at| text.as_ptr().addr() + at);
    let (mut open, mut is_comment) = (None::<&str>, false);
    text.lines().map(str::trim_end).map(move |line| {
        let (start, was_open) = (line.trim_start(), open.is_some());
        is_comment |= !was_open && start.starts_with("<!--");
        let marker = &start[..start.len() - start.trim_start_matches(['`', '~']).len()];
        let may_open =
            || marker.starts_with('`') || line.as_ptr().addr() + line.len() < last_tildes;
        open = match open {
            Some(fence) => (start != marker || !marker.starts_with(fence)).then_some(fence),
            None => (!is_comment && is_fence(start) && may_open()).then_some(marker),
        };
        is_comment &= !line.contains("-->");
        (line, was_open || open.is_some())
    })
}

/// The lines outside code blocks.
pub(super) fn prose(text: &str) -> impl Iterator<Item = &str> {
    with_code(text).filter(|(_, is_code)| !is_code).map(|(line, _)| line)
}

pub(super) fn is_markdown(file: &str) -> bool {
    let file = file.to_lowercase();
    file.ends_with(".md") || file.ends_with(".markdown")
}

fn filled(text: &str) -> usize {
    text.lines().filter(|line| !line.trim().is_empty()).count()
}

/// An item with the lines that belong to it.
pub(super) struct Item {
    pub text: String,
    pub is_ticked: bool,
    /// Whether only blank lines and comments separate it from the item above.
    pub is_adjacent: bool,
    /// Whether it stands below a heading such as `Done`.
    pub is_filed: bool,
}

pub(super) struct List {
    pub items: Vec<Item>,
    /// How many lines of prose are not indented.
    plain: usize,
    /// How many lines belong to no open item.
    skipped: usize,
}

/// Which indented items stand alone.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Nesting {
    /// An open box that is not below an open item, as `--each` reads it.
    OpenBoxCounts,
    /// Those that are below no item.
    TickCovers,
}

/// Returns `None` if the text has no items.
pub(super) fn scan(whole: &str, nesting: Nesting) -> Option<List> {
    let (head, text) = whole.split_at(front_matter(whole).len());
    let indent_of = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let mut item_indent =
        prose(text).filter(|line| item(line.trim_start()).is_some()).map(indent_of).min()?;
    let mut list = List { items: Vec::new(), plain: 0, skipped: filled(head) };
    // Whether the line belongs to the last item.
    let mut is_within = false;
    // The level of the heading for finished work that the line is below.
    let mut filed_level = None;
    let mut follows_blank = false;
    let mut is_comment = false;
    for (line, is_code) in with_code(text) {
        let (start, depth) = (line.trim_start(), indent_of(line));
        is_comment |= !is_code && start.starts_with("<!--");
        let is_inner = is_code || line.is_empty() || depth > item_indent;
        let is_open = is_within && list.items.last().is_some_and(|last| !last.is_ticked);
        let stands_alone = |text: &str| match nesting {
            Nesting::OpenBoxCounts => !is_open && text.starts_with("[ ]"),
            // Four spaces would begin a code block.
            Nesting::TickCovers => !is_within && (depth < 4 || has_box(text)),
        };
        if is_comment {
            list.skipped += 1;
        } else if item(start).is_some_and(|text| !is_inner || !is_code && stands_alone(text)) {
            let text = start.into();
            let is_filed = filed_level.is_some();
            list.items.push(Item {
                text,
                is_ticked: is_ticked(line),
                is_adjacent: is_within,
                is_filed,
            });
            is_within = true;
            item_indent = depth;
        } else {
            let is_heading = line.starts_with('#') && line.trim_start_matches('#').starts_with(' ');
            let level = line.len() - line.trim_start_matches('#').len();
            if is_heading && !is_code && filed_level.is_none_or(|filed| level <= filed) {
                let title = line.trim_matches(|c: char| !c.is_alphanumeric()).to_lowercase();
                filed_level = ["done", "completed", "finished"].contains(&&*title).then_some(level);
            }
            let is_prose = !is_heading && line.contains(char::is_alphanumeric);
            list.plain += usize::from(!is_inner && is_prose);
            is_within &= is_inner || is_prose && !follows_blank;
            list.skipped += usize::from(!(line.is_empty() || is_within && is_open));
            if let Some(last) = list.items.last_mut().filter(|_| is_within) {
                last.text.extend(["\n", line]);
            }
        }
        is_comment &= !line.contains("-->");
        follows_blank = line.is_empty();
    }
    list.items.iter_mut().for_each(|item| item.text.truncate(item.text.trim_end().len()));
    Some(list)
}

/// Returns `None` for plain lines. A checklist in a Markdown file always counts. A checklist in another file, and a list
/// without boxes in a Markdown file, count if the file has little else.
pub(super) fn of_list(whole: &str, file: &str) -> Option<Result<Rows, String>> {
    let mut lines = prose(&whole[front_matter(whole).len()..]);
    let is_checklist = lines.any(|line| item(line.trim_start()).is_some_and(has_box));
    let is_markdown = is_markdown(file);
    (is_checklist || is_markdown).then_some(())?;
    let List { items, plain, skipped } = scan(whole, Nesting::OpenBoxCounts)?;
    let all = items.len();
    let values = Vec::from_iter(items.into_iter().filter(|it| !it.is_ticked).map(|it| it.text));
    let ticked = all - values.len();
    let note = format!(
        "read as a list with {}, without {} and {}; write lines: before the file for one task per line",
        plural(values.len(), "open item"),
        plural(ticked, "ticked item"),
        plural(skipped, "other line"),
    );
    let differs = values.len() != filled(whole);
    (differs && all > 0 && (is_checklist && is_markdown || all >= plain)).then(|| {
        check_count(0, values.iter())?;

        Ok(Rows { columns: vec![LINE.into()], values, notes: vec![note], ..Rows::default() })
    })
}

#[cfg(test)]
mod tests {
    fn of_list(text: &str) -> Option<Result<super::Rows, String>> {
        super::of_list(text, "TODO.md")
    }

    #[test]
    fn a_checklist_counts_among_prose_and_in_other_files() {
        let text = "Notes\non\nthe\nplan\nfor\nthe\nday\n\n- [x] a\n- [-] b\n- [ ] ~~c~~\n[x] d\n[ ] e\n    f\n- [x](link)\n";
        let rows = of_list(text).unwrap().unwrap();
        assert_eq!(rows.values, ["[ ] e\n    f", "- [x](link)"]);
        assert!(super::of_list(text, "-").is_none());
        assert_eq!(super::of_list("- [x] a\n- [ ] b\n", "-").unwrap().unwrap().values, ["- [ ] b"]);
        assert!(super::of_list("# a\n- b\n", "-").is_none());
    }

    #[test]
    fn front_matter_and_code_blocks_have_no_items() {
        for head in [
            "---\ntags:\n- x\n- y\n---\n",
            "---\n# note\ndue date: today\ntags:\n  - x\n...\n",
            "+++\ntitle = 'x'\n+++\n",
            "~~~\n- [ ] x\n~~~\n",
            "~~~~ md\n- x\n~~~\n- y\n```\n- z\n~~~~\n",
            "````\n```\n- x\n```\n````\n",
            "<!--\n~~~\n-->\n",
            "Plan\n~~~~\n",
            "---\n",
        ] {
            let rows = of_list(&format!("{head}- a: 1\n- b\n\n---\n")).unwrap().unwrap();
            assert_eq!(rows.values, ["- a: 1", "- b"], "{head}");
        }
    }

    #[test]
    fn only_open_items_become_rows() {
        let text = "# Tonight\r\nSome notes.\n\n- [ ] a\n  wrapped\n  - inner\n- [x] done\n  too\n\n## More\n1. b\n```\n- code\n```\n";
        let rows = of_list(text).unwrap().unwrap();
        assert_eq!(rows.values, ["- [ ] a\n  wrapped\n  - inner", "1. b\n```\n- code\n```"]);
        assert!(rows.notes[0].contains("without 1 ticked item and 4 other lines"));
        let noisy =
            of_list("-\u{a0}a\n* * *\n- [ ]\n<!--\n- later\n-->\n- [x] b\n  - [ ] c\n  - [x] d\n");
        assert_eq!(noisy.unwrap().unwrap().values, ["-\u{a0}a", "- [ ] c"]);
        assert!(of_list("- [X] done").unwrap().unwrap().values.is_empty());
        for lines in ["a\nb\n", "- a\nb\nc\n", "- a\n- b\n"] {
            assert!(of_list(lines).is_none(), "{lines}");
        }
    }
}
