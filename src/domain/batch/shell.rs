//! Puts a value into a shell line so that it stays text, whatever quotes surround its placeholder.
//!
//! A value is quoted in place only where nothing but quotes precede it. After anything else, such as a here-document or a command
//! substitution, it goes into a variable. So if this file misreads a line, the shell still never parses the value.

use super::BatchRefusal;
use crate::domain::text::shell::{Context, Scanner};

/// The language of a shell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shell {
    Posix,
    Other,
}

const POSIX: [&str; 9] = ["sh", "bash", "dash", "zsh", "ksh", "mksh", "ash", "yash", "posh"];
const OTHERS: [&str; 7] = ["fish", "csh", "tcsh", "nu", "pwsh", "xonsh", "elvish"];
/// After any of these, quotes alone do not tell how the shell reads a line.
const COMPLEX: [&str; 9] = ["`", "$(", "${", "$'", "$[", "<<", "#", "((", "[["];

/// Finds the word that a shell runs as its command line, also behind a wrapper such as `timeout 60 bash -lc LINE`.
pub(crate) fn shell_line_in(words: &[&str]) -> Option<(usize, Shell)> {
    words.iter().enumerate().find_map(|(at, word)| {
        let shell = match word.rsplit('/').next()? {
            name if POSIX.contains(&name) => Shell::Posix,
            name if OTHERS.contains(&name) => Shell::Other,
            _ => return None,
        };
        let (mut rest, mut has_line) = (words.iter().enumerate().skip(at + 1), false);
        while let Some((at, word)) = rest.next() {
            if !word.starts_with(['-', '+']) {
                return has_line.then_some((at, shell));
            }
            let is_short = !word.starts_with("--");
            has_line |= is_short && word.contains('c') || *word == "--command";
            if is_short && word.ends_with(['o', 'O']) {
                rest.next();
            }
        }
        None
    })
}

/// Where a placeholder is.
#[derive(Debug, Clone)]
struct Position {
    context: Context,
    /// Whether the context is certain.
    is_simple: bool,
    /// Whether a bare value would merge with its neighbours, as in `$dir{x}` and `{x}>file`.
    is_tight: bool,
    /// The quoting for a nested shell, as in `sh -c 'echo {x}'`.
    inner: Option<Quoting>,
}

/// How to write each value of a line.
#[derive(Debug, Clone)]
pub(super) struct Quoting(Vec<Position>);

impl Quoting {
    /// `texts` are the parts of the line around its placeholders.
    pub fn of(shell: Shell, texts: &[&str]) -> Quoting {
        let (mut scanner, mut is_simple) = (Scanner::default(), true);
        let position = |pair: &[&str]| {
            scanner.read(pair[0]);
            is_simple &= !COMPLEX.iter().any(|syntax| pair[0].contains(syntax));
            let words = scanner.last_words();
            // In `sh -c {line}`, the value is meant as code.
            let inner = shell_line_in(&words)
                .filter(|(at, _)| at + 1 == words.len() && !words[*at].is_empty());
            let inner = inner.map(|(at, shell)| Quoting::of(shell, &[words[at], pair[1]]));
            let context = match shell {
                Shell::Posix => scanner.at_placeholder(),
                Shell::Other => Context::Unsafe("for this shell"),
            };
            let stem = pair[0].trim_end_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
            let is_tight = stem.ends_with('$') || pair[1].starts_with(['<', '>']);
            Position { context, is_simple, is_tight, inner }
        };
        Quoting(texts.windows(2).map(position).collect())
    }

    /// Quotes the value inline for a nested shell, which cannot see the outer shell's variables.
    fn in_place(mut self, value: &str) -> Result<String, BatchRefusal> {
        // These characters cannot inject a command, even if we misparse the line.
        self.0[0].is_simple |=
            value.chars().all(|c| c.is_alphanumeric() || " ,=_./:@%+-".contains(c));
        let (mut quoted, mut assignments) = (String::new(), String::new());
        self.write(0, value, &mut quoted, &mut assignments)?;
        let place = "at this place of a nested `sh -c`";
        assignments
            .is_empty()
            .then_some(quoted)
            .ok_or_else(|| BatchRefusal::Unquotable { value: value.into(), place })
    }

    /// Appends the value of a placeholder to `line`. `assignments` go before the line.
    pub fn write(
        &self,
        index: usize,
        value: &str,
        line: &mut String,
        assignments: &mut String,
    ) -> Result<(), BatchRefusal> {
        let Position { context, is_simple, is_tight, ref inner } = self.0[index];
        let quoted = inner.clone().map(|inner| inner.in_place(value)).transpose()?;
        let value = quoted.as_deref().unwrap_or(value);
        let is_plain = !value.is_empty()
            && value.chars().all(|c| c.is_alphanumeric() || "_./:@%+-".contains(c));
        let in_quotes = || value.replace('\'', r"'\''");
        let (open, close) = match context {
            _ if is_plain && (!is_tight || matches!(context, Context::Unsafe(_))) => {
                line.push_str(value);
                return Ok(());
            }
            Context::Unsafe(place) => {
                return Err(BatchRefusal::Unquotable { value: value.into(), place });
            }
            Context::Unquoted | Context::Single | Context::Double if is_simple => {
                let (open, close) = match context {
                    Context::Unquoted => ("'", "'"),
                    Context::Double => ("\"'", "'\""),
                    _ => ("", ""),
                };
                line.extend([open, &in_quotes(), close]);
                return Ok(());
            }
            Context::Unquoted | Context::Backticks | Context::Comment => ("\"", "\""),
            Context::Single => ("'\"", "\"'"),
            Context::DollarSingle => ("'\"", "\"$'"),
            Context::Double | Context::HereDocument => ("", ""),
        };
        let variable = format!("_leasehold_{}", index + 1);
        assignments.extend([&variable, "='", &in_quotes(), "'; "]);
        line.extend([open, "${", &variable, "}", close]);
        Ok(())
    }
}
