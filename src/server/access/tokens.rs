//! The tokens of a server. They follow their file while the server is running.

mod file;
mod format;
mod manage;

use std::fs::Metadata;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::decode;
use tracing::{error, info};

use super::{Scope, random};
use file::Contents;
pub(crate) use manage::TokenFile;
pub(super) use manage::unknown;

/// File times are coarse, so a file that changed fewer seconds ago may change again without a new stamp.
const SETTLE_TIME: f64 = 3.0;
const NO_TOKEN: &str = "it contains no token";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Token {
    pub scope: Scope,
    pub secret: String,
    pub name: Option<String>,
}

impl Token {
    fn generate(scope: Scope, name: Option<String>) -> io::Result<Token> {
        Ok(Token { scope, secret: format!("{}{}", format::PREFIX, random()?), name })
    }

    /// What commands call the token: its name, or the scope of an unnamed one.
    pub(crate) fn label(&self) -> &str {
        self.name.as_deref().unwrap_or(self.scope.as_str())
    }

    pub(super) fn answers_to(&self, label: &str) -> bool {
        self.label().eq_ignore_ascii_case(label)
    }

    fn is_named(&self, name: &str) -> bool {
        self.name.is_some() && self.answers_to(name)
    }
}

/// Differs after any change of a file, also of its permissions.
type Stamp = (u64, u64, u64, i64, i64);

fn stamp(file: &Metadata) -> Stamp {
    (file.dev(), file.ino(), file.size(), file.ctime(), file.ctime_nsec())
}

#[derive(Debug)]
pub(super) struct Tokens {
    /// Without a file, the tokens never change.
    path: Option<PathBuf>,
    seen: Mutex<Seen>,
}

/// The result of the last read.
#[derive(Debug, Default)]
struct Seen {
    /// Absent if the next request must read the file again.
    stamp: Option<Stamp>,
    valid: Arc<Vec<Token>>,
    /// The tokens of the last version of the file that was private.
    trusted: Vec<Token>,
    /// The problems that are already logged, so that each is logged once.
    problems: Vec<String>,
}

impl Tokens {
    /// Reads the tokens from the state directory, or creates them. Refuses a file with a mistake.
    pub(super) fn load(state_dir: &Path) -> io::Result<Tokens> {
        let path = path(state_dir);
        file::ensure(&path)?;
        let contents = Contents::read(&path)?;
        contents.check_private(&path)?;
        let invalid = |reason: String| io::Error::new(ErrorKind::InvalidData, reason);
        decode::text(&contents.text).map_err(|error| invalid(error.to_string()))?;
        let mut seen = Seen::default();
        let parsed = format::parse(&contents.text);
        if let Some(mistake) = parsed.mistakes.first() {
            return Err(invalid(mistake.to_string()));
        }
        seen.trusted.extend(parsed.tokens.into_iter().map(|(_, token)| token));
        if seen.trusted.is_empty() {
            return Err(invalid(NO_TOKEN.into()));
        }
        Ok(Tokens { path: Some(path), seen: Mutex::new(seen) })
    }

    pub(super) fn ephemeral() -> io::Result<Tokens> {
        let valid = Arc::new(vec![Token::generate(Scope::Operate, None)?]);
        Ok(Tokens { path: None, seen: Mutex::new(Seen { valid, ..Seen::default() }) })
    }

    /// The tokens that are valid now: never one that is not in the file. Costs a `stat` unless the file has changed.
    pub(super) fn current(&self) -> Arc<Vec<Token>> {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(path) = &self.path else { return Arc::clone(&seen.valid) };
        let found = path.metadata().ok().as_ref().map(stamp);
        if found.is_none() || found != seen.stamp {
            let problems = seen.read(path);
            Tokens::log_changes(path, &seen.problems, &problems);
            seen.problems = problems;
        }
        Arc::clone(&seen.valid)
    }

    fn log_changes(path: &Path, old: &[String], new: &[String]) {
        let file = path.display();
        for problem in new.iter().filter(|problem| !old.contains(problem)) {
            error!(%file, "cannot use all of the token file: {problem}");
        }
        if new.is_empty() && !old.is_empty() {
            info!(%file, "the token file is valid again");
        }
    }
}

impl Seen {
    /// Reads the file again. Returns its problems, each with its effect.
    fn read(&mut self, path: &Path) -> Vec<String> {
        const LOCKED_OUT: &str = "all requests are refused until you restore the file or run `leasehold token create NAME`";
        let now = SystemClock.now();
        let contents = match Contents::read(path) {
            Ok(contents) => contents,
            Err(error) => {
                (self.stamp, self.valid) = (None, Arc::default());
                return vec![format!("{error}; {LOCKED_OUT}")];
            }
        };
        let parsed = format::parse(&contents.text);
        let mut tokens: Vec<Token> = parsed.tokens.into_iter().map(|(_, token)| token).collect();
        let ignored =
            |mistake| format!("{mistake}; the line is ignored, and the next start will fail");
        let mut problems: Vec<String> = parsed.mistakes.iter().map(ignored).collect();
        if let Err(error) = decode::text(&contents.text) {
            problems.push(format!("{error} before the next start"));
        }
        match contents.check_private(path) {
            Ok(()) => self.trusted.clone_from(&tokens),
            Err(error) => {
                tokens.retain(|token| self.trusted.contains(token));
                problems.push(format!("{error}; until then, new tokens are ignored"));
            }
        }
        if tokens.is_empty() {
            problems.push(format!("{NO_TOKEN}; {LOCKED_OUT}"));
        }
        let has_settled = now - contents.metadata.ctime() as f64 > SETTLE_TIME;
        self.stamp = has_settled.then(|| stamp(&contents.metadata));
        self.valid = Arc::new(tokens);
        problems
    }
}

pub(super) fn path(state_dir: &Path) -> PathBuf {
    state_dir.join("tokens")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_that_was_edited_on_windows_keeps_its_tokens() {
        let dir = tempfile::tempdir().unwrap();
        Tokens::load(dir.path()).unwrap();
        let (file, token) = (path(dir.path()), "t".repeat(20));
        let text = format!("\u{feff}# café\r\n\r\nRead\t{token}  # laptop\r\n");
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.into_bytes(), utf16] {
            fs::write(&file, bytes).unwrap();
            let tokens = Tokens::load(dir.path()).unwrap();
            let expected = Token { scope: Scope::Read, secret: token.clone(), name: None };
            assert_eq!(*tokens.current(), [expected]);
        }
        for (line, error) in
            [(&b"# caf\xe9"[..], "UTF-8 at line 2"), (b"write short", "line 2: expected")]
        {
            fs::write(&file, [format!("read {token}\n").as_bytes(), line].concat()).unwrap();
            let said = Tokens::load(dir.path()).unwrap_err().to_string();
            assert!(said.contains(error), "{said}");
        }
    }

    #[test]
    fn a_file_that_has_settled_is_read_again_only_after_a_change() {
        let dir = tempfile::tempdir().unwrap();
        let (tokens, file) = (Tokens::load(dir.path()).unwrap(), path(dir.path()));
        let first = tokens.current();
        tokens.seen.lock().unwrap().stamp = Some(stamp(&file.metadata().unwrap()));
        assert!(Arc::ptr_eq(&first, &tokens.current()));
        let revoked = TokenFile::of(dir.path()).revoke("operate").unwrap();
        assert!(first.contains(&revoked) && !tokens.current().contains(&revoked));
    }
}
