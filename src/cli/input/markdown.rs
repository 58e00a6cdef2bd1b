//! Reads a Markdown list, such as a `TODO.md`, as one row for each open item.

use leasehold::domain::words::plural;

use super::rows::{LINE, Rows, check_count};

/// The text after the marker of a list item.
fn item(line: &str) -> Option<&str> {
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let markers: &[char] = if rest.len() < line.len() { &['.', ')'] } else { &['-', '*', '+'] };
    rest.strip_prefix(markers)?.strip_prefix([' ', '\t']).map(str::trim_start)
}

/// Returns `None` for a file that is mostly plain lines.
pub(super) fn of_list(text: &str) -> Option<Result<Rows, String>> {
    let indent_of = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let indent =
        text.lines().filter(|line| item(line.trim_start()).is_some()).map(indent_of).min()?;
    let (mut items, mut plain, mut skipped) = (Vec::<String>::new(), 0, 0);
    let (mut is_open, mut follows_blank, mut is_fenced) = (false, false, false);
    for line in text.lines().map(str::trim_end) {
        let is_fence = line.trim_start().starts_with("```");
        let is_inner = is_fenced || is_fence || line.is_empty() || indent_of(line) > indent;
        is_fenced ^= is_fence;
        let is_heading = line.starts_with('#') && line.trim_start_matches('#').starts_with(' ');
        if !is_inner && item(line.trim_start()).is_some() {
            items.push(line.trim_start().into());
            is_open = true;
        } else {
            plain += usize::from(!is_inner && !is_heading);
            is_open &= is_inner || !is_heading && !follows_blank;
            match items.last_mut().filter(|_| is_open) {
                Some(last) => last.extend(["\n", line]),
                None => skipped += usize::from(!line.is_empty()),
            }
        }
        follows_blank = line.is_empty();
    }
    let all = items.len();
    items.retain(|text| {
        !item(text).is_some_and(|text| ["[x]", "[X]"].iter().any(|tick| text.starts_with(tick)))
    });
    let values: Vec<String> = items.iter().map(|text| text.trim_end().into()).collect();
    let note = format!(
        "read as a list with {}, without {} and {}; write lines: before the file for one task per line",
        plural(values.len(), "open item"),
        plural(all - values.len(), "ticked item"),
        plural(skipped, "other line"),
    );
    let differs = values.len() != text.lines().filter(|line| !line.trim().is_empty()).count();
    (differs && all > 0 && all >= plain).then(|| {
        check_count(0, values.iter())?;
        if values.is_empty() {
            return Err("all of its items are ticked, so the batch would have no tasks".into());
        }
        Ok(Rows { columns: vec![LINE.into()], values, notes: vec![note], has_gap: false })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_open_items_become_rows() {
        let text = "# Tonight\r\nSome notes.\n\n- [ ] a\n  wrapped\n  - inner\n- [x] done\n  too\n\n## More\n1. b\n```\n- code\n```\n";
        let rows = of_list(text).unwrap().unwrap();
        assert_eq!(rows.values, ["- [ ] a\n  wrapped\n  - inner", "1. b\n```\n- code\n```"]);
        assert!(rows.notes[0].contains("without 1 ticked item and 3 other lines"));
        assert!(of_list("- [X] done").unwrap().is_err());
        for lines in ["a\nb\n", "- a\nb\nc\n", "- a\n- b\n"] {
            assert!(of_list(lines).is_none(), "{lines}");
        }
    }
}
