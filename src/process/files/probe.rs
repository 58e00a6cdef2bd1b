//! Checks that a file system responds before this process uses the files of a task.
//!
//! A system call on a dead network mount may never return. Then its thread and its process cannot be killed, and the
//! process keeps all its locks. So a helper process, the prober, makes the first call. A prober that hangs is
//! abandoned.

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::net::UnixStream as StdStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use rustix::fs::{Access, Mode, OFlags, access, open};
use rustix::io::{Errno, read};
use rustix::process::setsid;
use tokio::net::UnixStream;
use tokio::time::timeout;

use crate::off_thread::off_thread;
use crate::process::TaskCommand;
use crate::process::helper::{Child, GuardianProgram};
use crate::process::os;
use crate::process::program::{candidates, from};

/// A file system has 10 s to answer, in short waits. A stall of the whole machine uses up only one of them.
const WAITS: u32 = 20;
const WAIT: Duration = Duration::from_millis(500);
/// How long an answer is used again.
const FRESH: Duration = Duration::from_secs(1);
/// How long to wait for the end of a prober. After that it is reaped later.
const LEAVE_PATIENCE: Duration = Duration::from_secs(1);
/// The most probers that may hang. A dead mount needs two of them.
const MOST_HUNG: usize = 100;
/// The longest path that the kernel accepts.
const LONGEST: usize = 4096;

/// Starts probers, and remembers their answers.
#[derive(Debug, Default)]
pub(crate) struct Probes(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// A prober for the next path.
    idle: Option<Prober>,
    hung: Vec<(PathBuf, Prober)>,
    answers: HashMap<PathBuf, (Instant, bool)>,
    /// Tasks that need the same path take turns, or each would start a prober.
    turns: HashMap<PathBuf, Weak<tokio::sync::Mutex<()>>>,
}

/// Why a path could not be checked.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProbeError {
    /// The file system is dead or very slow.
    #[error("the file system of {0:?} is not responding")]
    NoAnswer(PathBuf),
    /// No prober could be started.
    #[error("cannot probe a file system: {0}")]
    System(#[from] io::Error),
}

impl Probes {
    /// Checks every path that the start of a command uses: its directory, and its program as `execvp` finds it.
    ///
    /// # Errors
    /// The first path that does not answer.
    pub async fn reach(&self, command: &TaskCommand) -> Result<(), ProbeError> {
        let cwd = command.cwd.as_deref();
        if let Some(cwd) = cwd {
            self.touch(cwd).await?;
        }
        if command.executable.is_some() {
            return Ok(());
        }
        let path = command.variable("PATH");
        let places = candidates(command.program(), path.as_deref());
        self.search(places.map(|place| from(cwd, &place))).await
    }

    /// Checks one path after another, until one is a program.
    ///
    /// # Errors
    /// The first path that does not answer.
    pub async fn search(
        &self,
        places: impl IntoIterator<Item = PathBuf>,
    ) -> Result<(), ProbeError> {
        for place in places {
            if self.touch(&place).await? {
                break;
            }
        }
        Ok(())
    }

    /// Waits until the file system of a path answers. Returns whether the path is a program.
    ///
    /// # Errors
    /// When the file system does not answer.
    pub async fn touch(&self, path: &Path) -> Result<bool, ProbeError> {
        // Many tasks can have directories on one dead mount. Checking the mount point first saves a hanging prober for
        // each of them.
        if let Some(mount) = self.suspect(path) {
            self.ask(&mount).await?;
        }
        self.ask(path).await
    }

    async fn ask(&self, path: &Path) -> Result<bool, ProbeError> {
        let bytes = path.as_os_str().as_bytes();
        if bytes.contains(&0) || bytes.len() >= LONGEST {
            return Ok(false);
        }
        if let Some(answer) = self.known(path)? {
            return Ok(answer);
        }
        let _turn = self.turns_at(path).lock_owned().await;
        if let Some(answer) = self.known(path)? {
            return Ok(answer);
        }
        loop {
            let idle = self.lock().idle.take();
            let is_new = idle.is_none();
            let prober = match idle {
                Some(prober) => prober,
                None => Prober::start().await?,
            };
            match prober.ask(path).await {
                Ok(Some(answer)) => {
                    self.lock().answers.insert(path.to_owned(), (Instant::now(), answer));
                    self.keep(prober);
                    return Ok(answer);
                }
                Ok(None) => {
                    self.lock().hung.push((path.to_owned(), prober));
                    return Err(ProbeError::NoAnswer(path.to_owned()));
                }
                // An idle prober may have been killed.
                Err(_) if !is_new => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    fn turns_at(&self, path: &Path) -> Arc<tokio::sync::Mutex<()>> {
        let all = &mut self.lock().turns;
        all.retain(|_, turns| turns.strong_count() > 0);
        let turns = all.get(path).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(path.to_owned(), Arc::downgrade(&turns));
        turns
    }

    /// Keeps a prober for the next path. To start one would delay the next task.
    fn keep(&self, prober: Prober) {
        let surplus = self.lock().idle.replace(prober);
        if let Some(surplus) = surplus {
            surplus.leave();
        }
    }

    /// Returns a recent answer, if there is one. Fails if a prober hangs on this path.
    fn known(&self, path: &Path) -> Result<Option<bool>, ProbeError> {
        let mut state = self.lock();
        state.hung.retain(|(_, prober)| prober.is_silent());
        if state.hung.len() >= MOST_HUNG
            || state.hung.iter().any(|(dead, _)| path.starts_with(dead))
        {
            return Err(ProbeError::NoAnswer(path.to_owned()));
        }
        let now = Instant::now();
        state.answers.retain(|_, (at, _)| now.saturating_duration_since(*at) < FRESH);
        Ok(state.answers.get(path).map(|(_, answer)| *answer))
    }

    /// Returns the mount point of a path, if a prober hangs on the same mount.
    fn suspect(&self, path: &Path) -> Option<PathBuf> {
        let state = self.lock();
        if state.hung.is_empty() {
            return None;
        }
        let mounts = os::procfs::mounts().ok()?;
        let mount = mount_of(path, &mounts)?;
        let is_shared = |(dead, _): &(PathBuf, _)| mount_of(dead, &mounts).as_ref() == Some(&mount);
        state.hung.iter().any(is_shared).then_some(mount)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Kills the hanging probers. For most of them that works; the others stay while the mount is dead.
impl Drop for State {
    fn drop(&mut self) {
        self.hung.iter_mut().filter_map(|(_, prober)| prober.server.as_mut()).for_each(Child::kill);
    }
}

/// Returns the mount point above a path without symbolic links. `mounts` is the text of `mountinfo`.
fn mount_of(path: &Path, mounts: &str) -> Option<PathBuf> {
    let points = mounts.lines().filter_map(|line| line.split(' ').nth(4)).map(unescape);
    points.filter(|point| path.starts_with(point)).max_by_key(|point| point.as_os_str().len())
}

/// Decodes a path of `mountinfo`, where `\040` stands for a blank.
fn unescape(text: &str) -> PathBuf {
    let mut parts = text.split('\\');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(3).unwrap_or((part, ""));
        bytes.extend(u8::from_str_radix(digits, 8).ok());
        bytes.extend(rest.as_bytes());
    }
    OsString::from_vec(bytes).into()
}

/// A connection to a prober.
#[derive(Debug)]
struct Prober {
    socket: UnixStream,
    /// The process of the prober. Absent if a thread does its work, because this program cannot start helpers.
    server: Option<Child>,
}

impl Prober {
    async fn start() -> io::Result<Prober> {
        let (ours, theirs) = StdStream::pair()?;
        ours.set_nonblocking(true)?;
        let server = match GuardianProgram::this() {
            Some(program) => Some(off_thread(move || program.start(VERB, theirs)).await??),
            None => {
                drop(off_thread(move || serve(&theirs)));
                None
            }
        };
        Ok(Prober { socket: UnixStream::from_std(ours)?, server })
    }

    /// Makes the prober exit, and reaps it.
    fn leave(self) {
        drop(self.socket);
        if let Some(mut process) = self.server {
            drop(off_thread(move || process.leave(LEAVE_PATIENCE)));
        }
    }

    /// Returns nothing if there was no answer in time.
    async fn ask(&self, path: &Path) -> io::Result<Option<bool>> {
        let mut question = path.as_os_str().as_bytes().to_vec();
        question.push(0);
        if os::send(&self.socket, &question, true)? < question.len() {
            return Err(io::ErrorKind::WriteZero.into());
        }
        for _ in 0..WAITS {
            if let Ok(answer) = timeout(WAIT, self.answer()).await {
                return answer.map(Some);
            }
        }
        Ok(None)
    }

    async fn answer(&self) -> io::Result<bool> {
        loop {
            self.socket.readable().await?;
            let mut answer = [0];
            match self.socket.try_read(&mut answer) {
                Ok(0) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Ok(_) => return Ok(answer != [0]),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Whether the prober has neither answered nor ended.
    fn is_silent(&self) -> bool {
        let read = self.socket.try_read(&mut [0]);
        read.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    }
}

/// The hidden command-line verb of a prober.
pub(crate) const VERB: &str = "__prober";

/// Runs as a prober until the other side closes the socket.
pub(crate) fn serve_process() -> ! {
    os::close_all_others();
    os::hold_back_signals();
    // Leaves the worker's process group, so that signals to the group do not reach this process.
    let _ = setsid();
    if let Ok(socket) = os::leave_standard_input() {
        serve(&socket);
    }
    os::exit(0)
}

/// Reads paths that end with NUL, touches each of them and answers with one byte.
fn serve(socket: &impl AsFd) {
    let (mut path, mut buffer) = (Vec::new(), [0; LONGEST]);
    loop {
        let length = match read(socket, &mut buffer) {
            Err(Errno::INTR) => continue,
            Ok(0) | Err(_) => return,
            Ok(length) => length,
        };
        for byte in &buffer[..length] {
            if *byte != 0 {
                path.push(*byte);
                continue;
            }
            let answer = touch(Path::new(OsStr::from_bytes(&path)));
            path.clear();
            if os::send(socket, &[answer.into()], true).is_err() {
                return;
            }
        }
    }
}

fn touch(path: &Path) -> bool {
    let Ok(metadata) = path.metadata() else { return false };
    if metadata.is_file() || metadata.is_dir() {
        // Metadata may come from a cache of the kernel. Opening and reading ask the file server.
        let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::NONBLOCK | OFlags::NOCTTY;
        if let Ok(file) = open(path, flags, Mode::empty()) {
            let _ = read(&file, &mut [0]);
        }
    }
    metadata.is_file() && access(path, Access::EXEC_OK).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_belongs_to_the_deepest_mount_above_it() {
        let mounts = "1 0 0:1 / / rw - ext4 x rw\n2 1 0:2 / /net/a\\040b rw - nfs x rw\n";
        let of = |path: &str| mount_of(Path::new(path), mounts);
        assert_eq!(of("/net/a b/c"), Some("/net/a b".into()));
        assert_eq!(of("/net/a"), Some("/".into()));
        assert_eq!(of("relative"), None);
    }

    #[tokio::test]
    async fn tasks_that_need_the_same_path_share_one_answer() {
        let (probes, path) = (Probes::default(), Path::new("/bin/sh"));
        let turn = probes.turns_at(path).lock_owned().await;
        let answer = async {
            probes.lock().answers.insert(path.into(), (Instant::now() + FRESH * 600, false));
            drop(turn);
        };
        let (is_program, ()) = tokio::join!(biased; probes.touch(path), answer);
        assert!(!is_program.unwrap() && probes.lock().idle.is_none());
    }

    #[tokio::test]
    async fn touch_tells_programs_from_other_files() {
        let probes = Probes::default();
        let touch = |path: &'static str| probes.touch(Path::new(path));
        assert!(touch("/bin/sh").await.unwrap());
        assert!(!touch("/bin").await.unwrap());
        assert!(!touch("/no such file").await.unwrap());
    }
}
