//! Makes text safe for chats, and cuts it to their limits.

use crate::domain::text::harmless::uncoloured;
use crate::domain::text::words;

/// A zero-width space. It breaks a mention or a link without changing how the text looks.
const BREAK: char = '\u{200b}';
const CUT_NOTE: &str = "… Run leasehold report for the rest.";

/// Returns text that mentions nobody and hides no link, whichever chat shows it. A second call changes nothing.
///
/// Angle brackets are replaced, not escaped, because each service escapes them differently.
pub(super) fn neutralized(text: &str) -> String {
    let visible: String = text.replace('\t', " ").chars().filter(|c| !is_invisible(*c)).collect();
    visible
        .replace('<', "‹")
        .replace('>', "›")
        .replace('@', &format!("@{BREAK}"))
        .replace("](", &format!("]{BREAK}("))
        .replace("://", &format!(":{BREAK}//"))
}

/// Whether a character could move a cursor, or hide or reverse text.
fn is_invisible(c: char) -> bool {
    c.is_control() && c != '\n'
        || matches!(c, BREAK | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{feff}')
}

/// Whether this is an `http` or `https` URL that needs no escaping in a header or in any chat.
pub(super) fn is_plain_url(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._~:/[]".contains(c);
    let rest = text.strip_prefix("https://").or(text.strip_prefix("http://"));
    rest.is_some_and(|rest| !rest.is_empty() && rest.chars().all(is_plain))
}

/// Returns one line of at most `max` characters.
pub(super) fn shortened(text: &str, max: usize) -> String {
    let text = uncoloured(text);
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    words::at_most(&line, max)
}

/// Escapes one line for the Markdown of Discord and Mattermost.
pub(super) fn markdown_escaped(line: &str) -> String {
    let indent = line.len() - line.trim_start().len();
    let mut escaped = String::with_capacity(line.len());
    for (at, c) in line.char_indices() {
        if "\\*_~|`[]#".contains(c) || at == indent && "-+=".contains(c) {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

/// Escapes each line, and keeps the first lines that fit into the size `max`. A note replaces the others.
pub(super) fn cut(
    text: &str,
    max: usize,
    size: fn(&str) -> usize,
    escape: fn(&str) -> String,
) -> String {
    let whole = text.lines().map(escape).collect::<Vec<_>>().join("\n");
    if size(&whole) <= max {
        return whole;
    }
    let mut room = max.saturating_sub(size(CUT_NOTE));
    let mut kept = String::new();
    for line in whole.lines() {
        let Some(left) = room.checked_sub(size(line) + 1) else { break };
        room = left;
        kept.extend([line, "\n"]);
    }
    if kept.is_empty() {
        // Even the first line is too long. It is cut before it is escaped, so that no escape is split.
        let first = text.lines().next().unwrap_or_default();
        let ends: Vec<usize> = first.char_indices().map(|(at, _)| at).collect();
        let fitting = ends.partition_point(|end| size(&escape(&first[..*end])) <= room);
        kept = escape(&first[..ends.get(fitting.saturating_sub(1)).copied().unwrap_or(0)]);
    }
    kept + CUT_NOTE
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mentions_and_links_are_broken() {
        let text = "<!here> <@U1> <@&2> @everyone @\u{0}channel [a]\u{202e}(https://e.example) <http://x|y>\r\n\u{1b}[2J";
        let safe = neutralized(text);
        for live in ["<", ">", "@e", "@c", "@U", "](", "://", "\r", "\u{1b}", "\u{202e}"] {
            assert!(!safe.contains(live), "{live:?} in {safe:?}");
        }
        assert!(safe.replace(BREAK, "").contains("@everyone @channel [a](https://e.example)"));
        assert_eq!(neutralized(&safe), safe);
    }

    #[test]
    fn a_cut_keeps_whole_lines_and_whole_escapes() {
        let cut = |text: &str, max| cut(text, max, str::len, |line| line.replace('&', "&amp;"));
        let note = CUT_NOTE.len();
        assert_eq!(cut("a&\nb", 8), "a&amp;\nb");
        let lines = format!("a&\nbb\n{}\nd", "c".repeat(99));
        assert_eq!(cut(&lines, note + 10), format!("a&amp;\nbb\n{CUT_NOTE}"));
        assert_eq!(cut(&lines, note + 9), format!("a&amp;\n{CUT_NOTE}"));
        assert_eq!(cut(&"&".repeat(99), note + 14), format!("&amp;&amp;{CUT_NOTE}"));
    }
}
