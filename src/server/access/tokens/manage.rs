//! Lists, creates, rotates and revokes tokens. A change keeps all other lines, also comments and mistakes.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use leasehold::internal::domain::nearest::nearest;

use super::file::{self, Contents};
use super::format::{self, HEADER, MIN_SECRET, OLD_HEADER, PREFIX, Parsed};
use super::{Scope, Token};

/// The token file of a state directory.
#[derive(Debug)]
pub(crate) struct TokenFile(PathBuf);

impl TokenFile {
    pub(crate) fn of(state_dir: &Path) -> TokenFile {
        TokenFile(super::path(state_dir))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// The tokens, each with its line. There are none before the file exists.
    pub(crate) fn list(&self) -> io::Result<Vec<(usize, Token)>> {
        match self.read() {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            contents => Ok(format::parse(&contents?.text).tokens),
        }
    }

    /// Describes each line that servers ignore.
    pub(crate) fn mistakes(&self) -> Vec<String> {
        let parsed = self.read().map(|contents| format::parse(&contents.text)).unwrap_or_default();
        parsed.mistakes.iter().map(ToString::to_string).collect()
    }

    pub(crate) fn create(&self, name: &str, scope: Scope) -> io::Result<Token> {
        if let Some(problem) = format::name_problem(name) {
            return Err(refused(problem));
        }
        file::ensure(&self.0)?;
        self.change(|text, parsed| {
            if parsed.tokens.iter().any(|(_, token)| token.is_named(name)) {
                return Err(refused(format!(
                    "{name} exists already; choose another name, or replace its secret with `leasehold token rotate {name}`"
                )));
            }
            let token = Token::generate(scope, Some(name.to_owned()))?;
            text.extend(format::line(&token).bytes());
            Ok(token)
        })
    }

    /// Gives a token a new secret. A default token that was revoked is created again.
    pub(crate) fn rotate(&self, which: &str) -> io::Result<Token> {
        self.change(|text, parsed| {
            let is_missing = |_: &Scope| !parsed.tokens.iter().any(|(_, it)| it.answers_to(which));
            if let Some(scope) = Scope::parse(which).filter(is_missing) {
                let token = Token::generate(scope, None)?;
                text.extend(format::line(&token).bytes());
                return Ok(token);
            }
            let (line, old) = parsed.find(which)?;
            let new = Token::generate(old.scope, old.name.clone())?;
            *text = without(text, old, Some((line, &new.secret)));
            Ok(new)
        })
    }

    pub(crate) fn revoke(&self, which: &str) -> io::Result<Token> {
        self.change(|text, parsed| {
            let (_, token) = parsed.find(which)?;
            *text = without(text, token, None);
            if format::parse(text).tokens.is_empty() {
                return Err(refused(format!(
                    "it is the last one, and a server needs a token; replace its secret with `leasehold token rotate {}`",
                    token.label()
                )));
            }
            Ok(token.clone())
        })
    }

    fn read(&self) -> io::Result<Contents> {
        let contents = Contents::read(&self.0)?;
        contents.check_private(&self.0)?;
        Ok(contents)
    }

    /// Lets `edit` change the text, which ends with a line break, while no other command can.
    fn change(
        &self,
        edit: impl FnOnce(&mut Vec<u8>, &Parsed) -> io::Result<Token>,
    ) -> io::Result<Token> {
        let _lock = file::lock(&self.0).map_err(|error| match error.kind() {
            ErrorKind::NotFound => refused(
                "the file does not exist; name the server's state directory with --state-dir",
            ),
            _ => error,
        })?;
        let Contents { mut text, metadata } = self.read()?;
        if let Some(rest) = text.strip_prefix(OLD_HEADER.as_bytes()) {
            text = [HEADER.as_bytes(), rest].concat();
        }
        if text.last().is_some_and(|last| *last != b'\n') {
            text.push(b'\n');
        }
        let parsed = format::parse(&text);
        let token = edit(&mut text, &parsed)?;
        file::replace(&self.0, &text, &metadata)?;
        Ok(token)
    }
}

impl Parsed {
    /// Finds a token by its label or its secret.
    fn find(&self, which: &str) -> io::Result<(usize, &Token)> {
        let is_meant =
            |(_, token): &&(usize, Token)| token.answers_to(which) || token.secret == which;
        let found: Vec<&(usize, Token)> = self.tokens.iter().filter(is_meant).collect();
        match found[..] {
            [] => Err(unknown(which, self.tokens.iter().map(|(_, token)| token))),
            [(line, token), ..] if found.iter().all(|(_, it)| it.secret == token.secret) => {
                Ok((*line, token))
            }
            _ => {
                let lines: Vec<String> = found.iter().map(|(line, _)| line.to_string()).collect();
                Err(refused(format!(
                    "lines {} have unnamed tokens with this scope; pass the secret instead, or edit the file",
                    lines.join(", ")
                )))
            }
        }
    }
}

/// Removes each line with the secret or the name of `old`: an ignored duplicate would become valid. `kept` is a line that gets
/// a new secret instead.
fn without(text: &[u8], old: &Token, kept: Option<(usize, &str)>) -> Vec<u8> {
    let is_same = |token: Token| {
        token.secret == old.secret || old.name.as_ref().is_some_and(|name| token.is_named(name))
    };
    let mut new = Vec::new();
    for (line, number) in format::lines(text).zip(1..) {
        match kept {
            Some((kept, secret)) if kept == number => {
                new.extend(String::from_utf8_lossy(line).replacen(&old.secret, secret, 1).bytes());
            }
            _ if format::entry(line).is_ok_and(|token| token.is_some_and(is_same)) => continue,
            _ => new.extend(line),
        }
        new.push(b'\n');
    }
    new
}

/// The error for a label that no token has.
pub(in crate::server::access) fn unknown<'a>(
    which: &str,
    tokens: impl Iterator<Item = &'a Token>,
) -> io::Error {
    let advice = match nearest(which, tokens.map(Token::label)) {
        Some(label) => format!("did you mean {label}?"),
        None => "see `leasehold token list`".to_owned(),
    };
    // A secret must not reach a log.
    match which.starts_with(PREFIX) || which.len() >= MIN_SECRET {
        true => refused(format!("no token matches; {advice}")),
        false => refused(format!("no token is named {which:?}; {advice}")),
    }
}

fn refused(reason: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidInput, reason.into())
}
