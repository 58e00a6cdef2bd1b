//! Reads a Markdown list, such as a `TODO.md`, as one row for each open item.

use leasehold::domain::decode::is_fence;
use leasehold::domain::words::plural;

use super::front_matter::front_matter;
use super::rows::{LINE, Rows, check_count};

/// The text after the marker of a list item.
fn item(line: &str) -> Option<&str> {
    if has_box(line) {
        return line[3..].contains(char::is_alphanumeric).then_some(line);
    }
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let markers: &[char] = if rest.len() < line.len() { &['.', ')'] } else { &['-', '*', '+'] };
    let text = rest.strip_prefix(markers)?.strip_prefix(char::is_whitespace)?.trim_start();
    // `* * *` is a rule, and `- [ ]` a blank to fill in.
    text.contains(char::is_alphanumeric).then_some(text)
}

fn has_box(text: &str) -> bool {
    ["[ ] ", "[x] ", "[X] "].iter().any(|mark| text.starts_with(mark))
}

/// Also an item that is cancelled or struck through.
fn is_ticked(line: &str) -> bool {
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

/// Returns `None` for plain lines. A checklist in a Markdown file always counts. A checklist in another file, and a list
/// without boxes in a Markdown file, count if the file has little else.
pub(super) fn of_list(whole: &str, file: &str) -> Option<Result<Rows, String>> {
    let filled = |text: &str| text.lines().filter(|line| !line.trim().is_empty()).count();
    let (head, text) = whole.split_at(front_matter(whole).len());
    let prose = || with_code(text).filter(|(_, is_code)| !is_code).map(|(line, _)| line);
    let is_checklist = prose().any(|line| item(line.trim_start()).is_some_and(has_box));
    let file = file.to_lowercase();
    let is_markdown = file.ends_with(".md") || file.ends_with(".markdown");
    (is_checklist || is_markdown).then_some(())?;
    let indent_of = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let indent = prose().filter(|line| item(line.trim_start()).is_some()).map(indent_of).min()?;
    let (mut items, mut plain, mut skipped) = (Vec::<String>::new(), 0, filled(head));
    let (mut is_open, mut follows_blank, mut is_comment) = (false, false, false);
    let (mut item_indent, mut ticked) = (indent, 0);
    for (line, is_code) in with_code(text) {
        let (start, depth) = (line.trim_start(), indent_of(line));
        is_comment |= !is_code && start.starts_with("<!--");
        let is_inner = is_code || line.is_empty() || depth > item_indent;
        // An open box counts also below a ticked one.
        let is_item = |text: &str| !is_inner || !is_code && !is_open && text.starts_with("[ ]");
        if is_comment {
            skipped += 1;
        } else if item(start).is_some_and(is_item) {
            (is_open, item_indent) = (!is_ticked(line), depth);
            ticked += usize::from(!is_open);
            items.extend(is_open.then(|| start.into()));
        } else {
            let is_heading = line.starts_with('#') && line.trim_start_matches('#').starts_with(' ');
            let is_prose = !is_heading && line.contains(char::is_alphanumeric);
            plain += usize::from(!is_inner && is_prose);
            is_open &= is_inner || is_prose && !follows_blank;
            match items.last_mut().filter(|_| is_open) {
                Some(last) => last.extend(["\n", line]),
                None => skipped += usize::from(!line.is_empty()),
            }
        }
        is_comment &= !line.contains("-->");
        follows_blank = line.is_empty();
    }
    let all = items.len() + ticked;
    let values: Vec<String> = items.iter().map(|text| text.trim_end().into()).collect();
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
