//! A user at this machine.

use std::fs::File;
use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::os::fd::AsFd;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{FileType, fstat};
use rustix::io::retry_on_intr;

use super::{Port, User, WriteFile};
use crate::cli::browser;
use crate::cli::input::paths::expand_home;
use crate::cli::output::failure::Failure;
use crate::cli::output::pager::Pager;
use crate::server::Server;

pub(crate) struct Here;

impl Here {
    /// As [`User::confirm`], but silence for this long is a no.
    pub(crate) fn confirm_within(question: &str, time: Duration) -> io::Result<bool> {
        write!(io::stderr(), "{question} [y/N] ")?;
        let timeout = Timespec::try_from(time).map_err(io::Error::other)?;
        let stdin = io::stdin();
        let wait = || poll(&mut [PollFd::new(&stdin, PollFlags::IN)], Some(&timeout));
        if retry_on_intr(wait)? == 0 {
            writeln!(io::stderr())?;
            return Ok(false);
        }
        reads_yes()
    }
}

fn reads_yes() -> io::Result<bool> {
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(["y", "yes"].contains(&answer.trim().to_lowercase().as_str()))
}

impl User for Here {
    fn open(&self, path: Option<&Path>, _is_streamed: bool) -> io::Result<File> {
        match path {
            Some(path) => File::open(expand_home(path).map_err(|it| io::Error::other(it.words()))?),
            // This bypasses the buffer of the standard library, so that the caller can poll it.
            None => io::stdin().as_fd().try_clone_to_owned().map(File::from),
        }
    }

    fn find(&self, path: &str) -> Result<Option<bool>, Failure> {
        Ok(expand_home(path)?.metadata().ok().map(|found| found.is_dir()))
    }

    fn create(
        &self,
        path: &Path,
        may_replace: bool,
        _beside: &Path,
        write: WriteFile<'_>,
    ) -> Result<(), Failure> {
        write(path, may_replace)
    }

    fn variable(&self, name: &str) -> io::Result<Option<String>> {
        Ok(std::env::var(name).ok())
    }

    fn has_input(&self) -> bool {
        let kind = fstat(io::stdin()).map(|input| FileType::from_raw_mode(input.st_mode));
        matches!(kind, Ok(FileType::RegularFile | FileType::Fifo))
    }

    fn confirm(&self, question: &str) -> io::Result<bool> {
        write!(io::stderr(), "{question} [y/N] ")?;
        reads_yes()
    }

    fn edit(&self, path: &Path) -> Result<(), Failure> {
        let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty());
        let editor = variable("VISUAL").or_else(|| variable("EDITOR")).unwrap_or("vi".into());
        // As in git, the variable is shell syntax, such as `code --wait`.
        let mut line = editor.clone();
        line.push(" \"$@\"");
        // An editor must not write into `$(leasehold retry --edit …)`.
        let mut command = Command::new("sh");
        command.arg("-c").args([&line, &editor]).arg(path).stdout(io::stderr());
        if command.status()?.success() {
            return Ok(());
        }
        Err(Failure::Refused(format!(
            "the editor {} failed, so nothing was changed: set EDITOR",
            editor.display()
        )))
    }

    fn has_pager(&self) -> bool {
        Pager::of_diffs().is_some()
    }

    fn page(&self, text: &str) -> Result<bool, Failure> {
        Pager::of_diffs().map_or(Ok(false), |pager| pager.run(text))
    }

    fn listen(&self, wanted: u16) -> io::Result<Port> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, wanted))?;
        let number = listener.local_addr()?.port();
        Ok(Port { listener, number, tunnel: browser::tunnel(number) })
    }

    fn browse<'a>(
        &'static self,
        server: &'a Server,
        root: &'a str,
    ) -> LocalBoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            let credentials = server.browser().ok_or("there is no display for a browser")?;
            let ticket = credentials.new_ticket().map_err(|error| error.to_string())?;
            browser::launch(&format!("{root}/open/{ticket}"), || credentials.has_ticket()).await
        })
    }
}
