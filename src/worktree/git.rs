//! Runs the `git` program.
//!
//! A task can write to its tree, and often to the repository's hooks and configuration. These calls run outside its sandbox, so
//! they execute no program that it may have put there.

use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{Pid, Signal};
use rustix::time::Timespec;
use tempfile::TempDir;

use super::{Result, WorktreeError};
use crate::process::children::signal_group;
use crate::process::program;
use crate::process::search_path::absolute_only;
use crate::process::signals::with_shutdown_blocked;
use crate::process::temp_file::OwnedFile;

/// The longest call. It ends one that hangs on a dead mount or in a filter.
pub(super) const TIMEOUT: Duration = Duration::from_secs(1800);
const MAX_ERROR_BYTES: usize = 16 << 10;

/// These make git use another repository than that of its directory. git sets them for its hooks.
const REPOSITORY_VARIABLES: [&str; 12] = [
    "GIT_ALTERNATE_OBJECT_DIRECTORIES",
    "GIT_COMMON_DIR",
    "GIT_DIR",
    "GIT_GRAFT_FILE",
    "GIT_IMPLICIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_NAMESPACE",
    "GIT_OBJECT_DIRECTORY",
    "GIT_PREFIX",
    "GIT_QUARANTINE_PATH",
    "GIT_SHALLOW_FILE",
    "GIT_WORK_TREE",
];

const CONFIG: [&str; 12] = [
    "core.hooksPath=/dev/null",
    "core.fsmonitor=",
    "core.ignoreStat=false",
    "core.checkStat=default",
    "core.trustCtime=true",
    "core.quotePath=false",
    // With `git replace`, a task could show us other contents than its branch has.
    "core.useReplaceRefs=false",
    // A commit must be on disk before its tree is deleted.
    "core.fsync=committed,reference",
    "core.fsyncMethod=batch",
    // With `true`, a file with mixed line endings could not be committed.
    "core.safecrlf=false",
    "i18n.logOutputEncoding=UTF-8",
    "submodule.recurse=false",
];

/// Whether this variable would point a task's own git calls at the user's checkout.
pub(crate) fn is_repository_variable(name: &OsStr) -> bool {
    REPOSITORY_VARIABLES.iter().any(|known| name == *known)
}

/// The directory, environment and configuration of git calls.
#[derive(Debug, Clone)]
pub struct Git {
    directory: PathBuf,
    variables: Vec<(OsString, OsString)>,
    config: Vec<(OsString, OsString)>,
    input: Option<Arc<File>>,
    output: Option<Arc<File>>,
    _scratch: Option<Arc<TempDir>>,
    timeout: Duration,
}

/// What a call printed.
struct Output {
    /// Absent if it was killed.
    code: Option<i32>,
    stdout: Vec<u8>,
    stderr: Vec<u8>,
}

impl Git {
    /// git in a directory, without hooks or variables that lead to another repository.
    pub fn at(directory: impl Into<PathBuf>) -> Git {
        Git {
            directory: directory.into(),
            variables: Vec::new(),
            config: Vec::new(),
            input: None,
            output: None,
            _scratch: None,
            timeout: TIMEOUT,
        }
    }

    /// Sets a variable of each call. `PATH` also decides where git is found.
    #[must_use]
    pub fn variable(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Git {
        self.variables.push((name.as_ref().into(), value.as_ref().into()));
        self
    }

    pub(super) fn setting(mut self, key: impl AsRef<OsStr>, value: &str) -> Git {
        self.config.push((key.as_ref().into(), value.into()));
        self
    }

    /// The value that each call gets for a variable.
    pub(super) fn value_of(&self, name: &str) -> Option<OsString> {
        self.own_value(name).or_else(|| std::env::var_os(name))
    }

    /// The same, without the environment of this process.
    pub(super) fn own_value(&self, name: &str) -> Option<OsString> {
        self.variables.iter().rfind(|(known, _)| known == name).map(|(_, value)| value.clone())
    }

    /// Runs in this directory, with that as its working tree.
    pub(super) fn with_files_in(self, directory: &Path) -> Git {
        Git { directory: directory.into(), ..self }.variable("GIT_WORK_TREE", directory)
    }

    pub(super) fn timeout(self, timeout: Duration) -> Git {
        Git { timeout, ..self }
    }

    /// Each call holds this lock, also after this process has been killed.
    pub(super) fn holding(self, lock: &Arc<File>) -> Git {
        Git { input: Some(Arc::clone(lock)), ..self }
    }

    /// Each call has this file as its standard input.
    #[must_use]
    pub fn reading(self, file: File) -> Git {
        Git { input: Some(Arc::new(file)), ..self }
    }

    /// Each call writes its standard output to this file, and returns none.
    #[must_use]
    pub fn printing_to(self, file: File) -> Git {
        Git { output: Some(Arc::new(file)), ..self }
    }

    /// As [`Git::text`], with this standard input.
    pub fn feed(self, args: &[&str], input: &str) -> Result<String> {
        let (reader, mut writer) = io::pipe()?;
        std::thread::scope(|scope| {
            // If git exits before it has read everything, its own error says why.
            scope.spawn(move || writer.write_all(input.as_bytes()));
            let git = self.reading(OwnedFd::from(reader).into());
            git.text(args)
        })
    }

    /// New objects go to this directory, which is deleted when the last clone of this value is dropped.
    pub(super) fn writing_to(self, scratch: TempDir) -> Git {
        let git = self.variable("GIT_OBJECT_DIRECTORY", scratch.path());
        Git { _scratch: Some(Arc::new(scratch)), ..git }
    }

    /// Reads the settings that name filter programs or hooks.
    pub(super) fn programs(&self) -> Result<Vec<(OsString, OsString)>> {
        let is_program = |key: &OsStr| {
            [&b"filter."[..], b"hook."].iter().any(|it| key.as_bytes().starts_with(it))
        };
        Ok(self.settings()?.iter().filter(|(key, _)| is_program(key)).cloned().collect())
    }

    /// Runs `git config -z --list`, without the [settings](Git::setting) of this value.
    pub(super) fn list_settings(&self) -> Result<Vec<u8>> {
        Git { config: Vec::new(), output: None, ..self.clone() }.run(["config", "-z", "--list"])
    }

    pub(super) fn directory(&self) -> &Path {
        &self.directory
    }

    /// Turns off configured hooks, and all filters but the `trusted` ones. Those of git-lfs must run.
    pub(super) fn trusting(mut self, trusted: &[(OsString, OsString)]) -> Result<Git> {
        for (key, _) in self.programs()? {
            let hook = key
                .as_bytes()
                .strip_prefix(b"hook.")
                .and_then(|rest| rest.strip_suffix(b".command"));
            if let Some(hook) = hook {
                let key = [b"hook.", hook, b".enabled"].concat();
                self.config.push((OsStr::from_bytes(&key).into(), "false".into()));
            } else if key.as_bytes().starts_with(b"filter.") {
                let known = trusted.iter().rfind(|(known, _)| *known == key);
                self.config.push((key, known.map(|(_, value)| value.clone()).unwrap_or_default()));
            }
        }
        Ok(self)
    }

    /// Returns the standard output.
    pub fn run(&self, args: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<Vec<u8>> {
        self.call(args, usize::MAX, false).map(|(_, output)| output)
    }

    /// Returns the standard output without its last line break.
    pub fn text(&self, args: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<String> {
        self.run(args).map(|output| line(&output))
    }

    /// Returns nothing for exit code 1, with which git answers no.
    pub fn optional(&self, args: impl IntoIterator<Item: AsRef<OsStr>>) -> Result<Option<Vec<u8>>> {
        self.answer(args).map(|(is_yes, output)| is_yes.then_some(output))
    }

    /// As [`Git::optional`], with the output of either answer.
    pub(super) fn answer(
        &self,
        args: impl IntoIterator<Item: AsRef<OsStr>>,
    ) -> Result<(bool, Vec<u8>)> {
        self.call(args, usize::MAX, true)
    }

    /// As [`Git::common_dir`], but always asks git.
    pub(super) fn find_common_dir(&self) -> Result<PathBuf> {
        let output = self.run(["rev-parse", "--path-format=absolute", "--git-common-dir"])?;
        Some(PathBuf::from(OsStr::from_bytes(output.trim_ascii_end())))
            .filter(|path| path.is_absolute())
            .ok_or_else(|| WorktreeError::Failed("worktrees need git 2.31 or later".into()))
    }

    /// Stops git when it has printed more than `limit` bytes.
    pub(super) fn beginning(
        &self,
        args: impl IntoIterator<Item: AsRef<OsStr>>,
        limit: usize,
    ) -> Result<Vec<u8>> {
        self.call(args, limit, false).map(|(_, output)| output)
    }

    /// The id of the object that a revision names, if it exists.
    pub fn resolve(&self, revision: &str) -> Result<Option<String>> {
        let id = self.optional(["rev-parse", "--quiet", "--verify", revision])?;
        Ok(id.map(|id| line(&id)))
    }

    /// Writes a blob with exactly these bytes, and returns its id.
    pub(super) fn store(&self, content: &[u8]) -> Result<String> {
        Ok(self.store_all(&[content])?.concat())
    }

    /// As [`Git::store`], for several blobs in one call.
    pub(super) fn store_all(&self, contents: &[impl AsRef<[u8]>]) -> Result<Vec<String>> {
        if contents.is_empty() {
            return Ok(Vec::new());
        }
        let files = contents.iter().map(|content| OwnedFile::create(content.as_ref()));
        let files = files.collect::<io::Result<Vec<_>>>()?;
        let hash = ["hash-object", "-w", "--no-filters", "--"].map(OsStr::new);
        let ids =
            self.text(hash.into_iter().chain(files.iter().map(|it| it.path().as_os_str())))?;
        Ok(ids.lines().map(Into::into).collect())
    }

    /// Reads these blobs in one call, by their ids.
    pub(super) fn blobs<'a>(
        &self,
        ids: impl Iterator<Item = &'a str>,
    ) -> Result<HashMap<String, Vec<u8>>> {
        let ids = String::from_iter(BTreeSet::from_iter(ids).iter().map(|id| format!("{id}\n")));
        let mut blobs = HashMap::new();
        if ids.is_empty() {
            return Ok(blobs);
        }
        let input = OwnedFile::create(ids.as_bytes())?;
        let output =
            self.clone().reading(File::open(input.path())?).run(["cat-file", "--batch"])?;
        let mut rest = &output[..];
        // Each has a line like `ID blob SIZE`, its content, and a line break.
        while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
            let header = String::from_utf8_lossy(&rest[..end]).into_owned();
            let size = header.rsplit(' ').next().and_then(|size| size.parse::<usize>().ok());
            let Some((content, tail)) =
                size.and_then(|size| rest[end + 1..].split_at_checked(size + 1))
            else {
                return Err(WorktreeError::Failed(format!("git cannot read a file: {header}")));
            };
            let id = header.split(' ').next().unwrap_or_default();
            blobs.insert(id.into(), content[..content.len() - 1].to_vec());
            rest = tail;
        }
        Ok(blobs)
    }

    /// Whether `commit` is `descendant` or part of its history.
    pub fn is_ancestor(&self, commit: &str, descendant: &str) -> Result<bool> {
        Ok(commit == descendant
            || self.optional(["merge-base", "--is-ancestor", commit, descendant])?.is_some())
    }

    fn call(
        &self,
        args: impl IntoIterator<Item: AsRef<OsStr>>,
        limit: usize,
        may_say_no: bool,
    ) -> Result<(bool, Vec<u8>)> {
        let args: Vec<OsString> = args.into_iter().map(|arg| arg.as_ref().into()).collect();
        self.call_with(&args, limit, may_say_no)
    }

    fn call_with(
        &self,
        args: &[OsString],
        limit: usize,
        may_say_no: bool,
    ) -> Result<(bool, Vec<u8>)> {
        let verb = args.first().map(|verb| verb.to_string_lossy()).unwrap_or_default();
        let failed = |why: &dyn std::fmt::Display| WorktreeError::Git {
            verb: verb.to_string(),
            why: why.to_string(),
        };
        // A reboot must not fail the commit of a task that has just completed.
        let child = with_shutdown_blocked(|| self.spawn(args));
        let child = child.map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => WorktreeError::NoGit,
            _ => failed(&error),
        })?;
        match collect(child, limit, self.timeout).map_err(|error| failed(&error))? {
            Output { code: Some(0), stdout, .. } => Ok((true, stdout)),
            Output { stdout, .. } if stdout.len() > limit => Ok((true, stdout)),
            Output { code: Some(1), stdout, .. } if may_say_no => Ok((false, stdout)),
            Output { code: None, .. } => Err(failed(&"it was killed")),
            Output { stderr, .. } => Err(failed(&cause(&String::from_utf8_lossy(&stderr)))),
        }
    }

    fn spawn(&self, args: &[OsString]) -> io::Result<Child> {
        let path = self.value_of("PATH");
        // git runs its filters in the task's directory.
        let path = absolute_only(path.as_deref());
        let spawn = |git: &Path| self.command(git, &path)?.args(args).spawn();
        // To search another `PATH` than its own, `Command` forks this whole process. Only that search runs a wrapper without `#!`.
        let found = program::find("git".as_ref(), Some(&path), None).ok();
        found.and_then(|git| spawn(&git).ok()).map_or_else(|| spawn("git".as_ref()), Ok)
    }

    fn command(&self, git: &Path, path: &OsStr) -> io::Result<Command> {
        let mut command = Command::new(git);
        // With `current_dir`, a dead mount would block this thread instead of git.
        command.arg("-C").arg(&self.directory);
        command.args(CONFIG.into_iter().flat_map(|setting| ["-c", setting]));
        for name in REPOSITORY_VARIABLES {
            command.env_remove(name);
        }
        // Without optional locks, `git status` leaves the user's index alone.
        command.envs([("LC_ALL", "C"), ("GIT_OPTIONAL_LOCKS", "0"), ("GIT_TERMINAL_PROMPT", "0")]);
        // Grafts would change where a branch begins.
        command.env("GIT_GRAFT_FILE", "/dev/null/none");
        command.envs(self.variables.iter().cloned());
        command.env("PATH", path);
        // `-c` cannot set a key that contains `=`.
        let inherited = std::env::var("GIT_CONFIG_COUNT").ok().and_then(|count| count.parse().ok());
        for (index, (key, value)) in (inherited.unwrap_or(0_usize)..).zip(&self.config) {
            command.env(format!("GIT_CONFIG_KEY_{index}"), key);
            command.env(format!("GIT_CONFIG_VALUE_{index}"), value);
            command.env("GIT_CONFIG_COUNT", (index + 1).to_string());
        }
        let copy = |file: &Option<Arc<File>>| file.as_deref().map(File::try_clone).transpose();
        command.stdin(copy(&self.input)?.map_or_else(Stdio::null, Stdio::from));
        command.stdout(copy(&self.output)?.map_or_else(Stdio::piped, Stdio::from));
        command.stderr(Stdio::piped());
        // Ctrl-C in the worker's terminal must not interrupt a commit.
        command.process_group(0);
        Ok(command)
    }
}

/// Reads both outputs of a child and waits for it. It is killed after `timeout`, or `limit` bytes of standard output.
fn collect(mut child: Child, limit: usize, timeout: Duration) -> io::Result<Output> {
    let pipes = [child.stdout.take().map(OwnedFd::from), child.stderr.take().map(OwnedFd::from)];
    let (mut pipes, mut outputs) =
        (pipes.map(|pipe| pipe.map(File::from)), [Vec::new(), Vec::new()]);
    let (deadline, mut buffer) = (Instant::now() + timeout, vec![0; 64 << 10]);
    let mut read = || {
        while pipes.iter().any(Option::is_some) && outputs[0].len() <= limit {
            let left = Timespec::try_from(deadline.saturating_duration_since(Instant::now())).ok();
            let mut polled: Vec<PollFd<'_>> =
                pipes.iter().flatten().map(|pipe| PollFd::new(pipe, PollFlags::IN)).collect();
            match poll(&mut polled, left.as_ref()) {
                Ok(0) => {
                    return Err(io::Error::other(format!(
                        "no result after {} s",
                        timeout.as_secs()
                    )));
                }
                Ok(_) | Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
            let ready: Vec<bool> = polled.iter().map(|pipe| !pipe.revents().is_empty()).collect();
            let open = pipes.iter_mut().zip(&mut outputs).filter(|(pipe, _)| pipe.is_some());
            for ((pipe, output), _) in open.zip(ready).filter(|(_, is_ready)| *is_ready) {
                match pipe.as_mut().map_or(Ok(0), |pipe| pipe.read(&mut buffer))? {
                    0 => *pipe = None,
                    length => output.extend_from_slice(&buffer[..length]),
                }
            }
            outputs[1].drain(..outputs[1].len().saturating_sub(MAX_ERROR_BYTES));
        }
        Ok(())
    };
    let result = read();
    let [stdout, stderr] = outputs;
    if result.is_ok() && stdout.len() <= limit {
        return Ok(Output { code: child.wait()?.code(), stdout, stderr });
    }
    let _ = signal_group(Pid::from_child(&child), Signal::KILL);
    // On a dead mount it may never exit.
    let _ = std::thread::Builder::new().spawn(move || child.wait());
    result.map(|()| Output { code: None, stdout, stderr })
}

/// git's errors on one line, without its advice.
fn cause(stderr: &str) -> String {
    let error =
        |line| ["fatal: ", "error: "].iter().find_map(|prefix| str::strip_prefix(line, prefix));
    let errors: Vec<&str> = stderr.lines().filter_map(error).take(2).collect();
    match errors.is_empty() {
        true => stderr.lines().last().unwrap_or("it failed without a message").to_owned(),
        false => errors.join("; "),
    }
}

fn line(output: &[u8]) -> String {
    String::from_utf8_lossy(output.strip_suffix(b"\n").unwrap_or(output)).into_owned()
}

/// The entries of an output of `-z`.
pub(super) fn fields(output: &[u8]) -> impl Iterator<Item = &OsStr> {
    output.split(|byte| *byte == 0).filter(|field| !field.is_empty()).map(OsStr::from_bytes)
}

/// The submodules in the index, each with its path and its commit.
pub(super) fn submodules(git: &Git) -> Result<Vec<(PathBuf, String)>> {
    let submodule = |entry: &OsStr| {
        let mut parts = entry.as_bytes().strip_prefix(b"160000 ")?.splitn(2, |byte| *byte == b'\t');
        let commit = std::str::from_utf8(parts.next()?).ok()?.split(' ').next()?.to_owned();
        Some((Path::new(OsStr::from_bytes(parts.next()?)).to_owned(), commit))
    };
    Ok(fields(&git.run(["ls-files", "-z", "--stage"])?).filter_map(submodule).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn git_comes_from_the_given_path_even_as_a_script_without_an_interpreter() {
        let dir = tempfile::tempdir().unwrap();
        let git = Git::at(dir.path()).variable("PATH", dir.path());
        assert!(matches!(git.text(["version"]), Err(WorktreeError::NoGit)));
        for script in ["#!/bin/sh\necho wrapped", "echo wrapped"] {
            // If this process wrote it, the child of another test could still have it open.
            let write = ["-c", r#"echo "$0" >git && chmod +x git"#, script];
            assert!(Command::new("sh").args(write).current_dir(&dir).status().unwrap().success());
            assert_eq!(git.text(["version"]).unwrap(), "wrapped");
        }
    }
}
