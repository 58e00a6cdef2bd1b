//! Starts the process of a task.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use rustix::io::Errno;
use rustix::process::Pid;

use super::program::{cwd_errno_fault, cwd_fault, exec_fault, find};
use super::start_step::StartStep;
use super::stdin::input;
use super::temp_file::OwnedFile;
use crate::process::stretch::stretched;
use crate::process::{SpawnError, SpawnFault, TaskCommand, TempFile, child_environment};

/// The pauses before a program that is open for writing is tried again. Installers write programs,
/// but not for long.
pub(crate) fn busy_pauses() -> [Duration; 3] {
    [2, 8, 32].map(|millis| stretched(Duration::from_millis(millis)))
}

/// Starts the process with these outputs. When this returns, its program is running. The process leads its own group
/// and is not yet reaped.
pub(crate) fn spawn(
    command: &TaskCommand,
    [stdout, stderr]: [OwnedFd; 2],
) -> Result<(Pid, Option<OwnedFile>), SpawnError> {
    let mut temp_file = None;
    let prepared = Prepared::new(command, command.inherit.variables(), |file| {
        Ok(temp_file.insert(OwnedFile::create(&file.contents)?).path().into())
    })?;
    let stdin = input(command.stdin.as_deref())
        .map_err(|source| SpawnError::new(SpawnFault::TempFile, Some(source)))?;
    let streams = [stdin.into(), stdout, stderr];
    let pid = start(&prepared, &streams).map_err(|source| prepared.exec_error(source))?;
    Ok((pid, temp_file))
}

/// A checked command, ready to be executed.
pub(crate) struct Prepared {
    /// The path to execute. A relative one starts at the task's directory.
    pub(crate) program: PathBuf,
    /// The arguments, including the name of the program.
    pub(crate) argv: Vec<OsString>,
    /// The whole environment.
    pub(crate) env: BTreeMap<OsString, OsString>,
    /// The size of an environment that was dropped.
    dropped_bytes: usize,
    cwd: Option<PathBuf>,
}

impl Prepared {
    /// Checks the command, finds its program, and writes its temporary file.
    pub(crate) fn new(
        command: &TaskCommand,
        inherited: impl IntoIterator<Item = (OsString, OsString)>,
        write_file: impl FnOnce(&TempFile) -> io::Result<PathBuf>,
    ) -> Result<Self, SpawnError> {
        let refused =
            |(fault, errno): (SpawnFault, Errno)| SpawnError::new(fault, Some(errno.into()));
        check(command).map_err(|fault| SpawnError::new(fault, None))?;
        let cwd = command.cwd.as_deref();
        if let Some(fault) = cwd.and_then(cwd_fault) {
            return Err(refused(fault));
        }
        let env = child_environment(inherited, &command.env, &command.identity);
        let path = env.get(OsStr::new("PATH")).map(OsString::as_os_str);
        let program = match &command.executable {
            Some(program) => program.clone(),
            None => find(command.program(), path, cwd).map_err(refused)?,
        };
        let mut argv = command.argv.clone();
        if let Some(file) = &command.temp_file {
            let path = write_file(file)
                .map_err(|source| SpawnError::new(SpawnFault::TempFile, Some(source)))?;
            if let Some(argument) = argv.get_mut(file.argv_index) {
                *argument = path.into();
            }
        }
        Ok(Self { program, argv, env, dropped_bytes: 0, cwd: command.cwd.clone() })
    }

    /// Keeps only what errors need. Another thread would take much longer to free the variables.
    pub(crate) fn drop_environment(&mut self) {
        self.dropped_bytes = self.environment_bytes();
        self.env.clear();
    }

    fn environment_bytes(&self) -> usize {
        let sizes = self.env.iter().map(|(name, value)| name.len() + value.len() + 2);
        self.dropped_bytes + sizes.sum::<usize>()
    }

    /// Returns the error of a start that failed at this step. Nothing if there is no task to blame.
    pub(crate) fn start_error(&self, step: StartStep, errno: Errno) -> Option<SpawnError> {
        let step = match step {
            StartStep::EXEC => return Some(self.exec_error(errno.into())),
            StartStep::CWD => {
                let cwd = self.cwd.as_deref().unwrap_or(Path::new("."));
                let fault = cwd_errno_fault(cwd, errno);
                return Some(SpawnError::new(fault, Some(errno.into())));
            }
            StartStep::LOCK => "locking the attempt",
            StartStep::SEALED => "checking the directory of the attempt",
            StartStep::FILES => "creating the files of the attempt",
            StartStep::SESSION => "creating a session for the guardian",
            StartStep::WATCH => "setting up its monitoring",
            StartStep::FORK => "creating it",
            StartStep::TASK => "creating its session",
            StartStep::DESCRIPTORS => "setting up its standard streams",
            StartStep::LIMITS => "setting its limits",
            _ => return None,
        };
        Some(SpawnError::new(SpawnFault::Setup { step }, Some(errno.into())))
    }

    /// Returns the error of a program that could not be executed.
    pub(crate) fn exec_error(&self, source: io::Error) -> SpawnError {
        let longest = self.argv.iter().map(|argument| argument.len()).max().unwrap_or(0);
        let total = self.argv.iter().map(|argument| argument.len() + 1).sum::<usize>()
            + self.environment_bytes();
        let fault = exec_fault(&self.program, self.cwd.as_deref(), (longest, total), &source);
        SpawnError::new(fault, Some(source))
    }
}

fn start(prepared: &Prepared, streams: &[OwnedFd; 3]) -> io::Result<Pid> {
    for pause in busy_pauses() {
        match start_once(prepared, streams) {
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => sleep(pause),
            started => return started,
        }
    }
    start_once(prepared, streams)
}

/// Do not use `pre_exec` here. With it the standard library forks instead of using `posix_spawn`, which is slow for a large
/// process.
fn start_once(prepared: &Prepared, [stdin, stdout, stderr]: &[OwnedFd; 3]) -> io::Result<Pid> {
    let mut process = Command::new(&prepared.program);
    if let [name, arguments @ ..] = prepared.argv.as_slice() {
        process.arg0(name).args(arguments);
    }
    process.env_clear().envs(&prepared.env).process_group(0);
    process.stdin(stdin.try_clone()?).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?);
    if let Some(cwd) = &prepared.cwd {
        process.current_dir(cwd);
    }
    // Dropping `child` does not reap the process. `Leader` does that.
    process.spawn().map(|child| Pid::from_child(&child))
}

/// Checks for values that no process can get, before anything is created.
fn check(command: &TaskCommand) -> Result<(), SpawnFault> {
    if command.program().is_empty() {
        return Err(SpawnFault::NoProgram);
    }
    if let Some(file) = &command.temp_file
        && file.argv_index >= command.argv.len()
    {
        return Err(SpawnFault::NoPlaceholder { index: file.argv_index, len: command.argv.len() });
    }
    if command.env.iter().any(|(name, _)| name.is_empty() || name.as_bytes().contains(&b'=')) {
        return Err(SpawnFault::VariableName);
    }
    let identity = &command.identity;
    let place = if let Some(index) = command.argv.iter().position(|argument| has_nul(argument)) {
        format!("argument {index}")
    } else if command.env.iter().any(|(name, value)| has_nul(name) || has_nul(value)) {
        "a variable".into()
    } else if identity.task_id.contains('\0') || identity.invocation_id.contains('\0') {
        "the identity of the attempt".into()
    } else if command.cwd.as_ref().is_some_and(|cwd| has_nul(cwd.as_os_str())) {
        "the working directory".into()
    } else {
        return Ok(());
    };
    Err(SpawnFault::NulByte { place })
}

fn has_nul(text: &OsStr) -> bool {
    text.as_bytes().contains(&0)
}

#[cfg(test)]
mod tests {
    use rustix::process::{WaitOptions, waitpid};

    use super::*;

    #[test]
    fn a_process_gets_its_name_directory_environment_group_and_streams() {
        let script = r#"read -r _ _ _ _ group _ </proc/$$/stat; read -r line
            echo "$0 $PWD $WORDS ${HOME-unset} $((group == $$)) $line"; echo last >&2"#;
        let prepared = Prepared {
            program: "/bin/sh".into(),
            argv: ["name", "-c", script].map(Into::into).into(),
            env: [("WORDS".into(), "a=b c".into())].into(),
            dropped_bytes: 0,
            cwd: Some("/proc".into()),
        };
        let (output, writer) = io::pipe().unwrap();
        let stdin = input(Some(b"input\n")).unwrap();
        let streams = [stdin.into(), writer.try_clone().unwrap().into(), writer.into()];
        let pid = start(&prepared, &streams).unwrap();
        drop(streams);
        assert_eq!(io::read_to_string(output).unwrap(), "name /proc a=b c unset 1 input\nlast\n");
        waitpid(Some(pid), WaitOptions::empty()).unwrap();
    }
}
