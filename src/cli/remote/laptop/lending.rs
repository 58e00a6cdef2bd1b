//! Answers the box's requests for the laptop's files, variables, editor, pager and browser.
//!
//! A box gets only what the user's command line names, because unattended tasks run there.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Read, Write, stdin};
use std::path::{Component, Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use leasehold::internal::os::{is_foreground, sync_file};
use rustix::event::{PollFd, PollFlags, poll};

use super::tunnel::Tunnel;
use crate::cli::args::store::StateOption;
use crate::cli::config::project::ProjectFile;
use crate::cli::input::expand_home;
use crate::cli::link::messages::Ask;
use crate::cli::link::{Channel, Link, Talk, pass};
use crate::cli::output::failure::Failure;
use crate::cli::output::pager::Pager;
use crate::cli::remote::clones::Linked;
use crate::cli::remote::conduct::Loan;
use crate::cli::remote::mirror::{self, clone::Named};
use crate::cli::remote::outputs;
use crate::cli::user::{Here, User};
use crate::cli::{browser, private_file};

pub(super) struct Lender {
    pub host: String,
    pub loan: Loan,
    pub arguments: Vec<String>,
    pub named: Named,
    /// The clones that the box may mirror. That of the working directory is first.
    pub clones: Vec<Linked>,
    pub pager: Option<Pager>,
    pub link: Link,
    pub tunnel: OnceLock<Arc<Tunnel>>,
    /// Whether an editor or a pager has the terminal, so that Ctrl-C is meant for it.
    pub is_lending_terminal: AtomicBool,
    /// The user's edit, which stays unless the command succeeds.
    pub edited: OnceLock<PathBuf>,
}

fn io_error(failure: Failure) -> io::Error {
    io::Error::other(failure.words())
}

impl Lender {
    pub fn answer(&self, ask: Ask, mut channel: Channel) -> io::Result<()> {
        let to_box = &mut channel;
        match ask {
            Ask::Mirror(name) => {
                let found = self.clones.iter().position(|own| own.checkout == name);
                let index = found.ok_or(ErrorKind::PermissionDenied)?;
                let named = if index == 0 { &self.named } else { &Named::default() };
                return mirror::clone::serve(
                    &self.clones[index].repository,
                    named,
                    &self.host,
                    channel,
                );
            }
            Ask::Input => {
                self.only_for(&[Loan::Dashboard, Loan::Input])?;
                pass(Foreground, &mut *to_box)?;
            }
            Ask::Read { path: None, .. } => {
                to_box.answer(&Ok(()))?;
                pass(stdin(), &mut *to_box)?;
            }
            Ask::Read { path: Some(path), .. } => match self.named(&path).and_then(open_file) {
                Ok(file) => to_box.answer(&Ok(())).and_then(|()| pass(file, &mut *to_box))?,
                Err(error) => to_box.answer::<()>(&Err(error))?,
            },
            Ask::Find(path) => {
                let found = self.named(&path).and_then(|path| path.metadata());
                to_box.answer(&Ok(found.ok().map(|found| found.is_dir())))?;
            }
            Ask::Write { path, may_replace } => {
                let written = self.write(&path, may_replace, to_box);
                to_box.answer(&written)?;
            }
            Ask::WriteProject { directory, text } => {
                let written = self.in_checkout(&directory).and_then(|directory| {
                    let state_dir = StateOption::default().directory().map_err(io_error)?;
                    ProjectFile::create(&directory, &text, &state_dir).map_err(io_error)
                });
                to_box.answer(&written)?;
            }
            Ask::Variable(name) => {
                let is_named =
                    self.arguments.windows(2).any(|it| it[0] == "--env" && it[1] == name)
                        || self.arguments.contains(&format!("--env={name}"));
                to_box.answer(&Ok(std::env::var(&name).ok().filter(|_| is_named)))?;
            }
            Ask::Confirm(question) => to_box.answer(&Here.confirm(&question))?,
            Ask::Edit(text) => to_box.answer(&self.with_terminal(|| self.edit(&text)))?,
            Ask::Page(text) => to_box.answer(&self.with_terminal(|| {
                self.pager.as_ref().map_or(Ok(false), |pager| pager.run(&text).map_err(io_error))
            }))?,
            Ask::Listen { wanted, port } => {
                let opened = self
                    .only_for(&[Loan::Dashboard])
                    .and_then(|()| Tunnel::open(&self.link, wanted, port));
                let port = opened.map(|tunnel| self.tunnel.get_or_init(|| tunnel).port);
                to_box.answer(&port.map(|port| (port, browser::tunnel(port))))?;
            }
            Ask::Browse(link) => {
                let tunnel = self.tunnel.get().ok_or(ErrorKind::PermissionDenied)?;
                to_box.answer(&tunnel.browse(link))?;
            }
            Ask::Fetch => {
                self.only_for(&[Loan::OutputFiles])?;
                let clone = self.clones.first().ok_or(ErrorKind::PermissionDenied)?;
                let may_replace = self.arguments.iter().any(|word| word == "--force");
                outputs::receive(&clone.repository, may_replace, to_box)?;
            }
            Ask::Output | Ask::Errors | Ask::Start(_) | Ask::Keys => {}
        }
        channel.finish();
        Ok(())
    }

    fn only_for(&self, loans: &[Loan]) -> io::Result<()> {
        loans.contains(&self.loan).then_some(()).ok_or(ErrorKind::PermissionDenied.into())
    }

    /// A path that the verb reads by default, an argument, or the end of one such as `--each=csv:FILE` or `@FILE`.
    fn named(&self, path: &str) -> io::Result<PathBuf> {
        let names_it = |word: &String| {
            word.strip_suffix(path)
                .is_some_and(|rest| rest.is_empty() || rest.ends_with(['=', ':', '@']))
        };
        match self.arguments.iter().chain(&self.named.inputs).any(names_it) {
            true => expand_home(path).map_err(io_error),
            false => Err(io::Error::other("the command line does not name it")),
        }
    }

    fn in_checkout(&self, directory: &str) -> io::Result<PathBuf> {
        self.only_for(&[Loan::ProjectFile])?;
        let is_inside =
            Path::new(directory).components().all(|it| matches!(it, Component::Normal(_)));
        let clone = self.clones.first().filter(|_| is_inside).ok_or(ErrorKind::PermissionDenied)?;
        Ok(clone.repository.root.join(directory))
    }

    /// Receives a backup, which gets its name only when it is complete.
    fn write(&self, path: &str, may_replace: bool, channel: &mut Channel) -> io::Result<()> {
        let path = self.only_for(&[Loan::Backup]).and_then(|()| self.named(path))?;
        if !may_replace && path.symlink_metadata().is_ok() {
            return Err(io::Error::other("it exists; use --force to overwrite it"));
        }
        let mut draft = private_file::beside(&path)?;
        channel.answer(&Ok(()))?;
        channel.receive_file(draft.as_file_mut())?;
        sync_file(draft.as_file())?;
        draft.persist(&path)?;
        Ok(())
    }

    fn edit(&self, text: &str) -> io::Result<String> {
        self.only_for(&[Loan::Editor])?;
        let mut file = private_file::temporary(".toml")?;
        file.write_all(text.as_bytes())?;
        let path = file.into_temp_path();
        let edited = Here.edit(&path).and_then(|()| crate::cli::input::read_text(&path));
        let edited = edited.map_err(io_error)?;
        if edited != text {
            drop(self.edited.set(path.keep()?));
        }
        Ok(edited)
    }

    fn with_terminal<T>(&self, run: impl FnOnce() -> T) -> T {
        self.is_lending_terminal.store(true, Ordering::SeqCst);
        let result = run();
        self.is_lending_terminal.store(false, Ordering::SeqCst);
        result
    }
}

fn open_file(path: PathBuf) -> io::Result<File> {
    if path.is_dir() { Err(rustix::io::Errno::ISDIR.into()) } else { File::open(path) }
}

/// Standard input. A background job that read its terminal would be stopped, so it waits for the foreground.
struct Foreground;

impl Read for Foreground {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let _ = poll(&mut [PollFd::new(&stdin(), PollFlags::IN)], None);
            if !stdin().is_terminal() || is_foreground(stdin()) == Some(true) {
                return Ok(rustix::io::read(stdin(), buffer)?);
            }
            std::thread::sleep(Duration::from_millis(500));
        }
    }
}
