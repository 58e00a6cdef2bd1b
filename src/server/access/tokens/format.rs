//! The text of the token file: `SCOPE SECRET` on each line, and `# name=NAME` after it for a named token.

use std::fmt;

use leasehold::internal::domain::decode;

use super::{Scope, Token};

pub(super) const HEADER: &str = "\
# The tokens of `leasehold serve`. Programs send one as `Authorization: Bearer TOKEN`.
# read sees everything, submit also adds tasks, operate also changes them. See `leasehold token --help`.
";
/// The header that earlier releases wrote.
pub(super) const OLD_HEADER: &str = "\
# The tokens of `leasehold serve`. Programs send one as `Authorization: Bearer TOKEN`.
# read sees everything, submit also adds tasks, operate also changes them. Restart the server after a change.
";
/// How generated secrets begin.
pub(super) const PREFIX: &str = "lh_";
/// A shorter secret could be guessed.
pub(super) const MIN_SECRET: usize = 20;
const MAX_NAME: usize = 64;
const NAME_MARKER: &str = "name=";

/// A line that grants nothing. It is never quoted, since it may hold a secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Mistake {
    pub line: usize,
    reason: String,
}

impl fmt::Display for Mistake {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "line {}: {}", self.line, self.reason)
    }
}

#[derive(Debug, Default)]
pub(super) struct Parsed {
    /// Each with its line, from 1.
    pub tokens: Vec<(usize, Token)>,
    pub mistakes: Vec<Mistake>,
}

/// The lines of UTF-8 text that may have invalid bytes, without their line ends.
pub(super) fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let lines = text.split_inclusive(|byte| *byte == b'\n');
    lines.map(|line| line.strip_suffix(b"\n").unwrap_or(line))
}

/// Reads each line on its own, so that a mistake in one does not affect the others.
pub(super) fn parse(text: &[u8]) -> Parsed {
    let mut parsed = Parsed::default();
    for (bytes, line) in lines(text).zip(1..) {
        match entry(bytes).and_then(|token| token.map(|it| parsed.unique(it)).transpose()) {
            Ok(token) => parsed.tokens.extend(token.map(|token| (line, token))),
            Err(reason) => parsed.mistakes.push(Mistake { line, reason }),
        }
    }
    parsed
}

impl Parsed {
    /// A name has one secret, and a secret has one name.
    fn unique(&self, token: Token) -> Result<Token, String> {
        for (line, other) in &self.tokens {
            if token.name.as_ref().is_some_and(|name| other.is_named(name)) {
                return Err(format!("line {line} has the same name"));
            }
            if other.secret == token.secret && other.name != token.name {
                return Err(format!("line {line} has the same token under another name"));
            }
        }
        Ok(token)
    }
}

/// Reads a line. A comment or an empty line has no token.
pub(super) fn entry(bytes: &[u8]) -> Result<Option<Token>, String> {
    let text = String::from_utf8_lossy(bytes);
    let line = text.trim();
    if line.is_empty() || line.starts_with('#') {
        return Ok(None);
    }
    let expected = || {
        let rule =
            "expected a scope (read, submit or operate) and a token of at least 20 characters";
        decode::lookalike(line).unwrap_or(rule).to_owned()
    };
    let (scope, rest) = line.split_once(char::is_whitespace).ok_or_else(expected)?;
    let scope = Scope::parse(scope).ok_or_else(expected)?;
    let rest = rest.trim_start();
    let is_end = |(at, c): &(usize, char)| {
        let after = &rest[at + c.len_utf8()..];
        c.is_whitespace() && (after.starts_with('#') || after_marker(after).is_some())
    };
    let (secret, remark) =
        rest.split_at(rest.char_indices().find(is_end).map_or(rest.len(), |it| it.0));
    let secret = secret.trim_end();
    if secret.len() < MIN_SECRET {
        return Err(expected());
    }
    let name = after_marker(remark.trim_start().trim_start_matches('#').trim_start());
    let name = name.map(|name| name.split_whitespace().next().unwrap_or_default());
    if let Some(problem) = name.and_then(name_problem) {
        return Err(decode::lookalike(line).unwrap_or(problem).to_owned());
    }
    Ok(Some(Token { scope, secret: secret.to_owned(), name: name.map(str::to_owned) }))
}

fn after_marker(text: &str) -> Option<&str> {
    let (marker, rest) = text.split_at_checked(NAME_MARKER.len())?;
    marker.eq_ignore_ascii_case(NAME_MARKER).then_some(rest)
}

/// The line of a token. A named one is indented, so that `sed -n 's/^operate //p'` still finds only the default token.
pub(super) fn line(Token { scope, secret, name }: &Token) -> String {
    match name {
        Some(name) => format!("  {} {secret}  # {NAME_MARKER}{name}\n", scope.as_str()),
        None => format!("{} {secret}\n", scope.as_str()),
    }
}

/// Why a token cannot have this name. Without `@` and lookalike letters, no name passes for a person's `user@host`.
pub(super) fn name_problem(name: &str) -> Option<&'static str> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if !name.starts_with(|c: char| c.is_ascii_alphanumeric()) || !name.chars().all(is_allowed) {
        Some(
            "a name has only ASCII letters, digits, `.`, `_` and `-`, and begins with a letter or digit",
        )
    } else if name.len() > MAX_NAME {
        Some("a name has at most 64 characters")
    } else if name.starts_with(PREFIX) {
        Some("a name cannot begin with lh_, as secrets do")
    } else if Scope::parse(name).is_some() {
        Some("read, submit and operate refer to the default tokens; choose another name")
    } else {
        None
    }
}

/// Whether the text looks as after a crash. A file with a mistake is not damaged: its other tokens are in use.
pub(super) fn is_damaged(text: &[u8]) -> bool {
    let Parsed { tokens, mistakes } = parse(text);
    let last = text.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
    let is_start_of_line = |scope: Scope| {
        let start = format!("{} {PREFIX}", scope.as_str()).into_bytes();
        !last.is_empty() && (start.starts_with(last) || last.starts_with(&start))
    };
    // Only the first version of the file is certain to have the default tokens alone.
    let ends_early = matches!(&mistakes[..], [only] if only.line == lines(text).count())
        && tokens.len() < Scope::ALL.len()
        && tokens.iter().all(|(_, token)| token.name.is_none())
        && Scope::ALL.into_iter().any(is_start_of_line);
    let is_cut_off = [HEADER, OLD_HEADER]
        .map(str::as_bytes)
        .into_iter()
        .any(|header| header.starts_with(text) || (text.starts_with(header) && ends_early));
    let is_garbage = str::from_utf8(text).is_err() && tokens.is_empty();
    text.contains(&0) || is_cut_off || is_garbage
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &str = "lh_0123456789abcdefghij";

    #[test]
    fn a_line_has_a_name_only_after_the_marker() {
        for (rest, name) in [
            ("", None),
            ("  # laptop", None),
            ("\t# name: my laptop", None),
            ("  # name=alice", Some("alice")),
            (" #Name=alice  # until May", Some("alice")),
            ("\u{a0}#\u{a0}name=alice", Some("alice")),
            (" name=ci.nightly-2", Some("ci.nightly-2")),
        ] {
            let token = entry(format!(" Submit\t{SECRET}{rest}").as_bytes()).unwrap().unwrap();
            assert_eq!((&*token.secret, token.name.as_deref()), (SECRET, name), "{rest}");
            assert_eq!(entry(line(&token).as_bytes()), Ok(Some(token)));
        }
        let phrase = entry(b"read a phrase of several words # old").unwrap().unwrap();
        assert_eq!(phrase.secret, "a phrase of several words");
    }

    #[test]
    fn a_mistake_costs_only_its_line() {
        for (second, reason) in [
            (format!("write {SECRET}2"), "expected a scope"),
            ("read short # name=a-name-does-not-add-length".into(), "at least 20"),
            (format!("read {SECRET}2 # name=bob@box"), "ASCII letters"),
            (format!("read {SECRET}2 # name="), "ASCII letters"),
            (format!("read {SECRET}2 # name=ALICE"), "line 1 has the same name"),
            (format!("operate {SECRET}"), "line 1 has the same token"),
        ] {
            let text = format!("read {SECRET} # name=alice\n{second}\nread {SECRET}3");
            let Parsed { tokens, mistakes } = parse(text.as_bytes());
            assert_eq!(tokens.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [1, 3]);
            let shown = mistakes[0].to_string();
            assert!(shown.starts_with("line 2: ") && shown.contains(reason), "{shown}");
            assert!(!shown.contains(SECRET), "{shown}");
        }
    }

    #[test]
    fn a_cut_off_file_is_damaged_but_an_edited_one_is_not() {
        for header in [HEADER, OLD_HEADER] {
            let first = format!("{header}operate {SECRET}\n");
            for text in
                [&header[..150], header, &format!("{first}sub"), &format!("{first}submit lh_0")]
            {
                assert!(is_damaged(text.as_bytes()), "{text}");
            }
            let named = format!("{first}read {SECRET}2 # name=bob\nsubmit lh_0");
            for text in [first.clone(), format!("{first}write {SECRET}2"), named] {
                assert!(!is_damaged(text.as_bytes()), "{text}");
            }
        }
    }
}
