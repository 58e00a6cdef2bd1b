//! The token file on disk. Other processes never see a part of it.

use std::fs::{self, DirBuilder, File, Metadata};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, fchown};
use std::path::Path;

use leasehold::internal::domain::decode;
use leasehold::internal::process::damage::aside;
use rustix::fs::fsync;
use tempfile::{Builder, NamedTempFile, PersistError};

use super::{Scope, Token, format};

/// What the file contained at one moment.
pub(super) struct Contents {
    /// UTF-8 with `\n`, whatever the file's encoding. A malformed sequence is an invalid byte.
    pub text: Vec<u8>,
    pub metadata: Metadata,
}

impl Contents {
    pub(super) fn read(path: &Path) -> io::Result<Contents> {
        let mut file = File::open(path)?;
        let (metadata, mut bytes) = (file.metadata()?, Vec::new());
        file.read_to_end(&mut bytes)?;
        Ok(Contents { text: decode::utf8(&bytes), metadata })
    }

    pub(super) fn check_private(&self, path: &Path) -> io::Result<()> {
        if self.metadata.mode() & 0o077 == 0 {
            return Ok(());
        }
        let advice = format!("others can read it: chmod 600 {}", path.display());
        Err(io::Error::new(ErrorKind::PermissionDenied, advice))
    }
}

/// Creates the file with the default tokens if it is missing or damaged.
pub(super) fn ensure(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory(path))?;
    if is_damaged(path) {
        match move_aside_if_damaged(path) {
            // Another process was faster.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            moved => moved?,
        }
    }
    if path.exists() {
        return Ok(());
    }
    let mut text = format::HEADER.to_owned();
    for scope in Scope::ALL {
        text += &format::line(&Token::generate(scope, None)?);
    }
    match publish(path, text.as_bytes(), None, |draft| draft.persist_noclobber(path)) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        created => created,
    }
}

fn is_damaged(path: &Path) -> bool {
    match Contents::read(path) {
        Ok(contents) => format::is_damaged(&contents.text),
        Err(error) => error.kind() == ErrorKind::IsADirectory,
    }
}

fn move_aside_if_damaged(path: &Path) -> io::Result<()> {
    let _lock = lock(path)?;
    if is_damaged(path) {
        let aside = aside(path);
        fs::rename(path, &aside)?;
        // Logging may not be set up yet.
        let _ = writeln!(
            io::stderr(),
            "leasehold: {} is damaged: moved it to {} and created new tokens; give them to your clients",
            path.display(),
            aside.display()
        );
    }
    Ok(())
}

/// Waits until no other process is changing the file. The lock lasts until the result is dropped.
pub(super) fn lock(path: &Path) -> io::Result<File> {
    loop {
        let file = File::open(path)?;
        file.lock()?;
        // The previous holder may have replaced the file.
        let (locked, current) = (file.metadata()?, path.metadata()?);
        if (locked.dev(), locked.ino()) == (current.dev(), current.ino()) {
            return Ok(file);
        }
    }
}

/// Replaces the file, or the target of a symbolic link. It keeps its owner, so that root cannot lock a service out.
pub(super) fn replace(path: &Path, text: &[u8], old: &Metadata) -> io::Result<()> {
    let path = path.canonicalize()?;
    publish(&path, text, Some(old.uid()), |draft| draft.persist(&path))
}

/// Writes a private draft beside `path`, and lets `install` give it that name.
fn publish(
    path: &Path,
    text: &[u8],
    owner: Option<u32>,
    install: impl FnOnce(NamedTempFile) -> Result<File, PersistError>,
) -> io::Result<()> {
    let mut draft = Builder::new().suffix(".new").tempfile_in(directory(path))?;
    if owner.is_some() {
        fchown(&draft, owner, None)?;
    }
    draft.write_all(text)?;
    fsync(&draft)?;
    install(draft)?;
    // Otherwise a power cut could bring a revoked token back.
    Ok(fsync(File::open(directory(path))?)?)
}

fn directory(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}
