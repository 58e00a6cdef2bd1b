//! The file with the tokens of a server.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use leasehold::domain::decode;
use leasehold::process::damage::aside;

use super::{Scope, random};

/// The file with the tokens, in the state directory.
const FILE: &str = "tokens";
const ABOUT: &str = "\
# The tokens of `leasehold serve`. Programs send one as `Authorization: Bearer TOKEN`.
# read sees everything, submit also adds tasks, operate also changes them. Restart the server after a change.
";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Token {
    pub scope: Scope,
    pub secret: String,
    pub name: Option<String>,
}

#[derive(Debug)]
pub(super) struct Tokens(Arc<Vec<Token>>);

impl Tokens {
    /// Reads the tokens from the state directory, or creates them.
    pub(super) fn load(state_dir: &Path) -> io::Result<Tokens> {
        DirBuilder::new().recursive(true).mode(0o700).create(state_dir)?;
        let path = state_dir.join(FILE);
        if is_damaged(&path) {
            let aside = aside(&path);
            fs::rename(&path, &aside)?;
            // Logging may not be set up yet.
            let _ = writeln!(
                io::stderr(),
                "leasehold: {} is damaged: moved it to {} and created new tokens; give them to your clients",
                path.display(),
                aside.display()
            );
        }
        if !path.exists() {
            create(&path)?;
        }
        Ok(Tokens(Arc::new(read(&path)?)))
    }

    /// The tokens that are valid now.
    pub(super) fn current(&self) -> Arc<Vec<Token>> {
        Arc::clone(&self.0)
    }
}

pub(super) fn file(state_dir: &Path) -> PathBuf {
    state_dir.join(FILE)
}

/// Creates the file with new tokens. Other processes never see a part of it.
fn create(path: &Path) -> io::Result<()> {
    let mut text = ABOUT.to_owned();
    for scope in Scope::ALL {
        text += &format!("{} lh_{}\n", scope.as_str(), random()?);
    }
    let draft = path.with_extension(format!("{}.new", random()?));
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft)?;
    let written = file.write_all(text.as_bytes()).and_then(|()| file.sync_all());
    let linked = written.and_then(|()| fs::hard_link(&draft, path));
    fs::remove_file(&draft)?;
    // Another server may have been faster.
    linked
        .or_else(|error| if error.kind() == ErrorKind::AlreadyExists { Ok(()) } else { Err(error) })
}

/// Whether the file looks as after a crash. A mistake in an edited file is refused instead, since its tokens are in use.
fn is_damaged(path: &Path) -> bool {
    let bytes = match fs::read(path) {
        Ok(bytes) => decode::utf8(&bytes),
        Err(error) => return error.kind() == ErrorKind::IsADirectory,
    };
    let text = String::from_utf8_lossy(&bytes);
    let is_garbage =
        str::from_utf8(&bytes).is_err() && !text.lines().any(|line| entry(line).is_some());
    let is_cut_off = text.starts_with(ABOUT) && !text.ends_with('\n') && parse(&text).is_err();
    text.contains('\0') || ABOUT.starts_with(&*text) || is_cut_off || is_garbage
}

fn read(path: &Path) -> io::Result<Vec<Token>> {
    let mut file = File::open(path)?;
    if file.metadata()?.mode() & 0o077 != 0 {
        let advice = format!("others can read it: chmod 600 {}", path.display());
        return Err(io::Error::new(ErrorKind::PermissionDenied, advice));
    }
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    parse(&decode::text(&bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?)
}

/// Reads `SCOPE TOKEN`, which a comment may follow.
fn entry(line: &str) -> Option<Token> {
    let (name, rest) = line.trim().split_once(char::is_whitespace)?;
    let scope = Scope::ALL.into_iter().find(|scope| scope.as_str().eq_ignore_ascii_case(name))?;
    let rest = rest.trim_start();
    let comment = [" #", "\t#"].into_iter().filter_map(|marker| rest.find(marker)).min();
    let token = rest[..comment.unwrap_or(rest.len())].trim_end();
    // A shorter token could be guessed.
    (token.len() >= 20).then(|| Token { scope, secret: token.to_owned(), name: None })
}

fn parse(text: &str) -> io::Result<Vec<Token>> {
    let mut tokens = Vec::new();
    for (line, number) in text.lines().map(str::trim).zip(1..) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        // The line is not quoted, since it holds a secret.
        tokens.push(entry(line).ok_or_else(|| {
            let rule = decode::lookalike(line).unwrap_or(
                "expected a scope (read, submit or operate) and a token of at least 20 characters",
            );
            io::Error::new(ErrorKind::InvalidData, format!("line {number}: {rule}"))
        })?);
    }
    if tokens.is_empty() {
        return Err(io::Error::new(ErrorKind::InvalidData, "it contains no token"));
    }
    Ok(tokens)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_was_edited_on_windows_keeps_its_tokens() {
        let dir = tempfile::tempdir().unwrap();
        Tokens::load(dir.path()).unwrap();
        let (file, token) = (file(dir.path()), "t".repeat(20));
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
}
