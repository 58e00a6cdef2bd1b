//! An agent's Markdown, as plain prose or as HTML. It is untrusted: raw HTML stays text, links are http(s) only, and no image loads.

use pulldown_cmark::{Alignment, Event, Options, Parser, Tag, TagEnd};

use super::harmless::{Terminal, uncoloured};

/// Parses Markdown, and turns into text whatever neither form may interpret.
fn events(source: &str) -> impl Iterator<Item = Event<'_>> {
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TASKLISTS;
    // After parsing, since an entity can stand for any character.
    let plain = |text: &str| Terminal::default().plain(text.as_bytes()).into();
    Parser::new_ext(source, options).into_offset_iter().map(move |(event, range)| {
        let marks = match event {
            Event::Start(Tag::Emphasis) | Event::End(TagEnd::Emphasis) => 1,
            Event::Start(Tag::Strong) | Event::End(TagEnd::Strong) => 2,
            _ => 0,
        };
        let (before, span) = (&source[..range.start], &source[range.clone()]);
        match event {
            _ if marks > 0 && is_code(before, span, &source[range.end..]) => {
                Event::Text(span.get(..marks).unwrap_or_default().into())
            }
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                Event::Text(plain(&text))
            }
            Event::Code(text) => Event::Code(plain(&text)),
            Event::TaskListMarker(is_done) => Event::Text(if is_done { "☑ " } else { "☐ " }.into()),
            Event::SoftBreak => Event::HardBreak,
            event => event,
        }
    })
}

/// Whether an emphasis is really code without backticks, such as `__init__.py`, `2*3*4` or `src/*/*.rs`.
fn is_code(before: &str, span: &str, after: &str) -> bool {
    let is_word = |c: char| c.is_ascii_alphanumeric();
    // A masked secret is `***`.
    before.trim_end_matches('*').ends_with(|c| is_word(c) || c == ':' || c == '=')
        || after.starts_with(is_word)
        || span.trim_end_matches('*').ends_with('/') && !span.starts_with("**")
        || span.starts_with("**/") && span.ends_with("/**")
        || span.starts_with("__") && !span.contains(' ')
}

/// Returns the text without Markdown marks or escape codes, with an empty line between its blocks.
pub fn prose(markdown: &str) -> String {
    let (source, mut text) = (uncoloured(markdown), String::new());
    // The next number of each open list.
    let mut lists: Vec<Option<u64>> = Vec::new();
    let end_with = |text: &mut String, end: &str| {
        text.truncate(text.trim_end().len());
        text.push_str(end);
    };
    for event in events(&source) {
        match event {
            Event::Text(part) | Event::Code(part) => text += &part,
            Event::HardBreak => text.push('\n'),
            Event::Start(Tag::List(first)) => lists.push(first),
            Event::Start(Tag::Item) => {
                end_with(&mut text, "\n");
                match lists.last_mut() {
                    Some(Some(number)) => {
                        text += &format!("{number}. ");
                        *number += 1;
                    }
                    _ => text += "• ",
                }
            }
            Event::End(TagEnd::List(_)) => {
                lists.pop();
                end_with(&mut text, "\n\n");
            }
            Event::Start(Tag::CodeBlock(_) | Tag::Table(_)) => end_with(&mut text, "\n"),
            Event::Start(Tag::Strikethrough) => text += "(struck out: ",
            Event::End(TagEnd::Strikethrough) => text.push(')'),
            Event::Start(Tag::TableCell) if !text.ends_with('\n') => text += ", ",
            Event::Start(Tag::TableRow) => end_with(&mut text, ";\n"),
            Event::End(TagEnd::Heading(_)) => {
                let end = if text.ends_with(['.', ':', '?', '!']) { "\n" } else { ":\n" };
                end_with(&mut text, end);
            }
            Event::End(
                TagEnd::Paragraph | TagEnd::CodeBlock | TagEnd::HtmlBlock | TagEnd::Table,
            ) => end_with(&mut text, "\n\n"),
            _ => {}
        }
    }
    text.trim().to_owned()
}

/// Renders Markdown for a page that allows no inline styles, and has its own outline of headings.
pub fn html(markdown: &str) -> String {
    let (source, mut html) = (uncoloured(markdown), String::new());
    let raw = |html: String| Event::InlineHtml(html.into());
    // The closing tag of each open link or image.
    let mut links = Vec::new();
    let safe = events(&source).map(|event| match event {
        Event::Text(text) => raw(escaped(&text)),
        Event::Code(text) => raw(format!("<code>{}</code>", escaped(&text))),
        Event::Start(Tag::Link { ref dest_url, .. } | Tag::Image { ref dest_url, .. }) => {
            let label =
                if matches!(event, Event::Start(Tag::Image { .. })) { "[image] " } else { "" };
            let scheme = dest_url.split_once("://").map(|(scheme, _)| scheme.to_ascii_lowercase());
            let is_link = links.is_empty() && matches!(scheme.as_deref(), Some("http" | "https"));
            links.push(if is_link { "</a>" } else { "</span>" });
            let url = escaped(dest_url);
            raw(match is_link {
                true => format!(
                    r#"<a href="{url}" title="{url}" target="_blank" rel="noreferrer">{label}"#
                ),
                false => format!(r#"<span title="{url}">{label}"#),
            })
        }
        Event::End(TagEnd::Link | TagEnd::Image) => raw(links.pop().unwrap_or_default().into()),
        Event::Start(Tag::Heading { .. }) => raw(r#"<p class="heading">"#.into()),
        Event::End(TagEnd::Heading(_)) => raw("</p>".into()),
        Event::Start(Tag::CodeBlock(_) | Tag::HtmlBlock) => raw("<pre>".into()),
        Event::End(TagEnd::CodeBlock | TagEnd::HtmlBlock) => raw("</pre>".into()),
        Event::Start(Tag::Table(columns)) => {
            Event::Start(Tag::Table(vec![Alignment::None; columns.len()]))
        }
        event => event,
    });
    pulldown_cmark::html::push_html(&mut html, safe);
    // A wide table scrolls, also by keyboard.
    html.replace("<table>", r#"<table tabindex="0">"#)
}

/// Also escapes quotes in text, so that the server cannot mistake it for an attribute when it adds its path prefix.
fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_has_no_marks() {
        for (markdown, expected) in [
            ("## Summary\n\nFixed the **flaky** `test`.", "Summary:\nFixed the flaky test."),
            ("| File | Change |\n|---|--:|\n| a | b |\n\nDone", "File, Change;\na, b\n\nDone"),
            ("Which?\n\n3. *a*\n4. b\n   - [x] c", "Which?\n3. a\n4. b\n• ☑ c"),
            ("> See [this](http://x)\n\n---\n```sh\nls *\n```", "See this\nls *"),
            ("Tests ~~pass~~ fail", "Tests (struck out: pass) fail"),
            ("\u{1b}[1m**a**\u{1b}(B\u{1b}[m &#x202e;", "a \\u{202e}"),
        ] {
            assert_eq!(prose(markdown), expected);
        }
    }

    #[test]
    fn code_without_backticks_keeps_its_characters() {
        for text in [
            "pkg/__init__.py and __all__",
            "2*3*4 or 2**8 and 2**9",
            "src/*/tests/*.rs",
            "**/build/**",
            "f(*args, **kwargs) in a_b_c",
            "Vec<String> in ~/a or ~/b",
        ] {
            assert_eq!(prose(text), text);
        }
    }

    #[test]
    fn html_neither_runs_nor_loads_anything() {
        let link = r#"<a href="https://e.example/a" title="https://e.example/a" target="_blank" rel="noreferrer">"#;
        for (markdown, expected) in [
            ("<script>a()</script>", "<pre>&lt;script&gt;a()&lt;/script&gt;</pre>"),
            (r#"a <img src="/x">"#, "<p>a &lt;img src=&quot;/x&quot;&gt;</p>"),
            ("[a](java&#115;cript://x)", r#"<p><span title="javascript://x">a</span></p>"#),
            (r#"[a](//x"y)"#, r#"<p><span title="//x&quot;y">a</span></p>"#),
            ("[**a**](https://e.example/a)", &format!("<p>{link}<strong>a</strong></a></p>")),
            ("![a](https://e.example/a)", &format!("<p>{link}[image] a</a></p>")),
        ] {
            assert_eq!(html(markdown).trim(), expected);
        }
        assert!(html("| a |\n|--:|\n| 1 |").contains("<td>1</td>"));
    }
}
