//! Splits a line that is still being typed. It expands exported variables, and runs nothing.

#[derive(Default)]
pub(super) struct Line {
    finished: Vec<String>,
    /// The word at the cursor, without its quotes.
    pub(super) current: String,
    open_quote: Option<char>,
}

impl Line {
    pub(super) fn read(text: &str) -> Line {
        let (mut line, mut is_in_word) = (Line::default(), false);
        let mut chars = text.chars();
        while let Some(c) = chars.next() {
            match (line.open_quote, c) {
                (None, ' ' | '\t' | '\n') => {
                    if std::mem::take(&mut is_in_word) {
                        line.finished.push(std::mem::take(&mut line.current));
                    }
                    continue;
                }
                (None, '\\') if chars.as_str().starts_with('\n') => continue,
                (None, '\\') => line.current.extend(chars.next()),
                (None, '\'' | '"') => line.open_quote = Some(c),
                (Some(quote), _) if quote == c => line.open_quote = None,
                (Some('"'), '\\') if chars.as_str().starts_with(['"', '\\', '$', '`']) => {
                    line.current.extend(chars.next());
                }
                (None | Some('"'), '$') if let Some((value, rest)) = variable(chars.as_str()) => {
                    line.current += &value;
                    chars = rest.chars();
                }
                _ => line.current.push(c),
            }
            is_in_word = true;
        }
        line
    }

    /// The finished words after the program, which assignments may precede.
    pub(super) fn arguments(&self) -> &[String] {
        let program = self.finished.iter().position(|word| !word.contains('='));
        program.map_or(&[], |at| &self.finished[at + 1..])
    }

    pub(super) fn is_redirection(&self) -> bool {
        let rest = |word: &str| {
            let operator = word.trim_start_matches(['1', '2', '&']);
            operator.starts_with(['<', '>']).then(|| operator.trim_start_matches(['<', '>']).len())
        };
        rest(&self.current).is_some()
            || self.finished.last().is_some_and(|word| rest(word) == Some(0))
    }

    /// What to type in bash, so that the current word becomes `word`.
    pub(super) fn continuation(&self, word: &str) -> Option<String> {
        let escaped = |c: char| match (self.open_quote, c) {
            (Some('\''), '\'') => r"'\''".to_owned(),
            (Some('"'), '!') => r#""\!""#.to_owned(),
            (Some('"'), '"' | '\\' | '$' | '`') => format!("\\{c}"),
            (None, _) if c.is_ascii() && !c.is_alphanumeric() && !"_./:@-+=,%".contains(c) => {
                format!("\\{c}")
            }
            _ => c.to_string(),
        };
        let mut text: String = word.strip_prefix(&self.current)?.chars().map(escaped).collect();
        // Readline closes the quote, unless the text ends with that character.
        text.extend(self.open_quote.filter(|quote| text.ends_with(*quote)));
        Some(text)
    }
}

/// The value of the variable whose name begins `text`, and the text after that name.
fn variable(text: &str) -> Option<(String, &str)> {
    let (name, rest) = match text.strip_prefix('{') {
        Some(braced) => braced.split_once('}')?,
        None => text.split_at(
            text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len()),
        ),
    };
    Some((std::env::var(name).ok()?, rest))
}
