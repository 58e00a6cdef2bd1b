//! The lines of one file: which of them are shown, and how.

use std::ops::Range;
use std::time::{Duration, Instant};

use leasehold::internal::domain::words::plural;
use maud::{Html, html};

use super::syntax::{Colours, Highlighter};
use super::words::{Changed, changed_words};
use crate::view::patch::{Kind, Line, harmless_code};
use crate::view::results::grouped;

/// The most lines that one request shows. A link loads the next ones.
const MAX_LINES: usize = 1000;
const MAX_LINE_CHARS: usize = 1000;
/// The unchanged lines around a change, and those that each expansion adds at both ends of a gap.
const CONTEXT: usize = 3;
const EXPANSION: usize = 20;
/// How many hidden lines are parsed to learn whether the next shown one is inside a string or a comment.
const MAX_LEAD: usize = 200;
/// After this time, the remaining lines get no colours and no changed words.
const PATIENCE: Duration = Duration::from_secs(10);

/// Lines of a file's patch that a page asks for.
pub(super) struct Code<'a> {
    pub lines: &'a [Line<'a>],
    /// The lines of a gap that is being expanded.
    pub gap: Option<Range<usize>>,
    /// Whether all unchanged lines of the gap are shown.
    pub shows_all: bool,
    /// The path of the file, if its lines get colours.
    pub coloured: Option<&'a str>,
    /// The URL of the file, to which a gap adds its lines.
    pub url: &'a str,
}

/// How one line looks.
#[derive(Default, Clone)]
struct Style {
    colours: Colours,
    changed: Changed,
}

impl Code<'_> {
    fn range(&self) -> Range<usize> {
        let Range { start, end } = self.gap.clone().unwrap_or(0..usize::MAX);
        start.min(end).min(self.lines.len())..end.min(self.lines.len())
    }

    /// The runs of lines that are shown.
    fn runs(&self) -> Vec<Range<usize>> {
        let (range, count) = (self.range(), self.lines.len());
        let is_shown = |at: &usize| {
            let near = &self.lines[at.saturating_sub(CONTEXT)..count.min(at + CONTEXT + 1)];
            let is_at_edge = range.start > 0 && at - range.start < EXPANSION
                || range.end < count && range.end - at <= EXPANSION;
            self.shows_all
                || self.gap.is_some() && is_at_edge
                || self.lines[*at].kind == Kind::Hunk
                || near.iter().any(Line::is_change)
        };
        let mut runs: Vec<Range<usize>> = Vec::new();
        for at in range.clone().filter(is_shown).take(MAX_LINES) {
            match runs.last_mut() {
                // The link of a gap would take as much room as its only line.
                Some(last) if at - last.end <= 1 => last.end = at + 1,
                _ => runs.push(at..at + 1),
            }
        }
        runs
    }

    /// The line that begins the function or class around this one, by git's default rule.
    fn heading(&self, at: usize) -> Option<usize> {
        let is_heading = |line: &Line<'_>| {
            line.number.is_some()
                && line.code().starts_with(|c: char| c.is_alphabetic() || c == '_')
        };
        self.lines[..at].iter().rposition(is_heading)
    }

    pub(super) fn render(&self) -> Html {
        let (runs, range, deadline) = (self.runs(), self.range(), Instant::now() + PATIENCE);
        let first_line = self.lines.iter().find(|line| line.number == Some(1));
        let fresh =
            self.coloured.and_then(|path| Highlighter::of(path, first_line.map_or("", shortened)));
        let (mut highlighter, mut parsed, mut shown) = (fresh.clone(), 0, range.start);
        let mut parts = Vec::new();
        for run in runs {
            if run.start - parsed > MAX_LEAD {
                let heading = self.heading(run.start).filter(|at| run.start - at <= MAX_LEAD);
                (highlighter, parsed) = (fresh.clone(), heading.unwrap_or(run.start));
            }
            let lines = &self.lines[run.clone()];
            let mut styles = vec![Style::default(); lines.len()];
            if let Some((highlighter, fresh)) = highlighter.as_mut().zip(fresh.as_ref()) {
                let colours = colour(&self.lines[parsed..run.end], highlighter, fresh, deadline);
                let own = colours.into_iter().skip(run.start - parsed);
                styles.iter_mut().zip(own).for_each(|(style, colours)| style.colours = colours);
            }
            mark_words(lines, &mut styles, deadline);
            parts.push(self.gap_link(shown..run.start));
            parts.extend(lines.iter().zip(&styles).map(|(each, style)| line(each, style)));
            (parsed, shown) = (run.end, run.end);
        }
        html! { @for part in parts { (part) } (self.gap_link(shown..range.end)) }
    }

    fn gap_link(&self, gap: Range<usize>) -> Html {
        let url = format!("{}&from={}&to={}", self.url, gap.start, gap.end);
        let has_changes = self.lines[gap.clone()].iter().any(Line::is_change);
        let count = |noun: &str| plural(grouped(gap.len().cast_signed() as i64), noun);
        let heading = self.heading(gap.end).filter(|_| gap.end < self.lines.len() && !has_changes);
        html! {
            @if !gap.is_empty() {
                div.gap.changes[has_changes] {
                    @if has_changes { a href=(url) { "Show more: " (count("line")) " with further changes" } }
                    @else if gap.len() <= 2 * EXPANSION { a href={ (url) "&all=true" } { "Show " (count("unchanged line")) } }
                    @else { a href=(url) { "Show more" } " " a href={ (url) "&all=true" } { "Show all " (count("line")) } }
                    @if let Some(at) = heading { " " span { (harmless_code(shortened(&self.lines[at]))) } }
                }
            }
        }
    }
}

/// Removed lines continue from the state before their change, and leave no trace in the state of the new file.
fn colour(
    lines: &[Line<'_>],
    new: &mut Highlighter,
    fresh: &Highlighter,
    deadline: Instant,
) -> Vec<Colours> {
    let mut old: Option<Highlighter> = None;
    let colours = |line: &Line<'_>| {
        let code = shortened(line);
        if line.kind != Kind::Removed {
            old = None;
        }
        let state = match line.kind {
            Kind::Removed => old.get_or_insert_with(|| new.clone()),
            Kind::Remark => return Colours::new(),
            _ => &mut *new,
        };
        // The parser has not seen the lines before a hunk, or the end of a long line.
        if line.number.is_none() || code.len() < line.code().len() {
            *state = fresh.clone();
            return Colours::new();
        }
        state.line(code)
    };
    lines.iter().take_while(|_| Instant::now() < deadline).map(colours).collect()
}

fn mark_words(lines: &[Line<'_>], styles: &mut [Style], deadline: Instant) {
    let numbered: Vec<usize> =
        (0..lines.len()).filter(|at| lines[*at].kind != Kind::Remark).collect();
    for change in numbered.split(|at| !lines[*at].is_change()) {
        let code: Vec<&str> = change.iter().map(|at| shortened(&lines[*at])).collect();
        let removed = change.iter().take_while(|at| lines[**at].kind == Kind::Removed).count();
        let changed = changed_words(&code[..removed], &code[removed..], deadline);
        change.iter().zip(changed).for_each(|(at, changed)| styles[*at].changed = changed);
    }
}

fn shortened<'a>(line: &Line<'a>) -> &'a str {
    let code = line.code();
    code.char_indices().nth(MAX_LINE_CHARS - 1).map_or(code, |(end, _)| &code[..end])
}

fn line(line: &Line<'_>, Style { colours, changed }: &Style) -> Html {
    let code = shortened(line);
    let is_changed = |at: usize| changed.iter().any(|range| range.contains(&at));
    // The CR of a Windows line ending is only worth showing where it has changed.
    let end =
        code.strip_suffix('\r').map(str::len).filter(|at| !is_changed(*at)).unwrap_or(code.len());
    let edges = changed.iter().flat_map(|range| [range.start, range.end]);
    let cuts =
        edges.chain(colours.iter().map(|(at, _)| *at)).filter(|at| *at < end).chain([0, end]);
    let cuts = Vec::from_iter(cuts.collect::<std::collections::BTreeSet<usize>>());
    let part = |cut: &[usize]| {
        let class = colours
            .iter()
            .rfind(|(at, _)| *at <= cut[0])
            .map(|(_, class)| class)
            .filter(|it| !it.is_empty());
        let text = harmless_code(code.get(cut[0]..cut[1]).unwrap_or_default());
        html! { @if is_changed(cut[0]) { mark class=[class] { (text) } } @else if let Some(class) = class { span class=(class) { (text) } } @else { (text) } }
    };
    let rest = line.code()[code.len()..].chars().count();
    let text = html! {
        b { (line.text.get(..1).unwrap_or(" ")) }
        @for cut in cuts.windows(2) { (part(cut)) }
        @if rest > 0 { i { " … " (rest) " more characters" } }
    };
    html! {
        @match line.kind {
            Kind::Added => ins data-n=[line.number] { (text) },
            Kind::Removed => del data-n=[line.number] { (text) },
            Kind::Context => div data-n=[line.number] { (text) },
            Kind::Header | Kind::Hunk | Kind::Remark => div.hunk { (harmless_code(line.text)) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::patch::lines;

    fn code<'a>(lines: &'a [Line<'a>], gap: Option<Range<usize>>) -> Code<'a> {
        Code { lines, gap, shows_all: false, coloured: None, url: "/file?" }
    }

    #[test]
    fn gaps_expand_towards_their_middle_and_a_long_change_comes_in_parts() {
        let patch = [
            "@@ -1 +1 @@\n",
            &" a\n".repeat(100),
            "+b\n",
            &" a\n".repeat(100),
            &"+b\n".repeat(1500),
        ]
        .concat();
        let lines: Vec<_> = lines(&patch).skip(1).collect();
        assert_eq!(code(&lines, None).runs(), [97..104, 198..1191]);
        assert_eq!(code(&lines, Some(104..198)).runs(), [104..124, 178..198]);
        assert_eq!(code(&lines, Some(0..97)).runs().pop(), Some(77..97));
        assert_eq!(code(&lines, Some(1191..9999)).runs().pop(), Some(1191..1701));
        let page = code(&lines, None).render().into_string();
        assert!(page.ends_with(
            "from=1191&amp;to=1701\">Show more: 510 lines with further changes</a></div>"
        ));
    }

    #[test]
    fn colours_know_the_hidden_lines_and_html_stays_text() {
        let patch = ["@@ -1 +1 @@\n '''\n", &" if\n".repeat(9), "-if <b>\n+if <i>\n"].concat();
        let lines: Vec<_> = lines(&patch).skip(1).collect();
        let page = Code { coloured: Some("a.py"), ..code(&lines, None) }.render().into_string();
        let added = r#"<b>+</b><span class="comment">if &lt;</span><mark class="comment">i</mark>"#;
        assert!(page.contains(added) && !page.contains("keyword"), "{page}");
    }
}
