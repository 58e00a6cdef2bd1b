//! Checks a program's path against the allow-list, after resolving the links in both.

use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::domain::allow::AllowList;
use crate::domain::paths::{absolute, is_path, normalized};
use crate::domain::quoted;
use crate::domain::task::SubmitRefusal;
use crate::off_thread::off_thread;
use crate::process::{Probes, SpawnError, SpawnFault, TaskCommand};

/// How long a submit waits for the file system. The path may be on a dead mount.
const SUBMIT_PATIENCE: Duration = Duration::from_secs(2);
/// PATH_MAX, without the final NUL.
const MAX_PATH_BYTES: usize = 4095;

/// The paths of an allow-list, each as it is written and as it resolves now.
pub(crate) struct Entries(Vec<(PathBuf, PathBuf)>);

impl Entries {
    /// This blocks.
    pub(crate) fn resolve<'a>(paths: impl IntoIterator<Item = &'a str>) -> Entries {
        Entries(paths.into_iter().map(|path| (path.into(), real_path(path.as_ref()))).collect())
    }

    pub(crate) fn targets(&self) -> impl Iterator<Item = &Path> {
        self.0.iter().map(|(_, target)| target.as_path())
    }

    /// Whether the program at this path is allowed, or would be if it existed. This blocks.
    pub(crate) fn allow(&self, path: &str) -> bool {
        self.contain(&real_path(path.as_ref()))
    }

    fn contain(&self, real: &Path) -> bool {
        self.targets().any(|target| real.starts_with(target))
    }

    /// The `argv[0]` of the allowed file `real`, which a task calls `path`.
    ///
    /// A virtual environment's `python` needs the name of its link. But busybox runs whatever it is called, so a link that the
    /// operator has not allowed cannot choose the name.
    fn name<'a>(&'a self, path: &'a Path, real: &'a Path) -> &'a Path {
        let directory = real_path(path.parent().unwrap_or(path));
        let is_named = |(entry, target): &(PathBuf, PathBuf)| match target == real {
            true => entry.file_name() == path.file_name(),
            false => directory.starts_with(target),
        };
        if self.0.iter().any(is_named) {
            return path;
        }
        self.0.iter().find(|(_, target)| target == real).map_or(real, |(entry, _)| entry)
    }
}

/// Resolves the links in the part of a path that exists.
fn real_path(path: &Path) -> PathBuf {
    let resolved = path
        .ancestors()
        .find_map(|start| Some(start.canonicalize().ok()?.join(path.strip_prefix(start).ok()?)));
    normalized(resolved.as_deref().unwrap_or(path))
}

/// The allow-list without the paths whose file system does not answer.
pub(crate) async fn responsive(allowed: &AllowList, probes: &Probes) -> AllowList {
    let mut kept = Vec::new();
    for entry in allowed.names() {
        if !entry.starts_with('/') || probes.touch(entry.as_ref()).await.is_ok() {
            kept.push(entry);
        }
    }
    AllowList::of(kept)
}

/// The submitter's check of a program that is named by path. Returns its absolute path. `directory` is the task's.
///
/// The file need not exist here, since the worker checks again.
///
/// # Errors
/// The path is not allowed, or it is relative and the task has no directory.
pub fn admit(
    allowed: &AllowList,
    program: &str,
    directory: Option<&str>,
) -> Result<String, SubmitRefusal> {
    let path = absolute(program, directory)
        .ok_or_else(|| SubmitRefusal::RelativeCommand { given: quoted(program) })?;
    if path.len() > MAX_PATH_BYTES {
        let (bytes, max) = (path.len(), MAX_PATH_BYTES);
        return Err(SubmitRefusal::TooLarge { what: "the path of a program", bytes, max });
    }
    if allowed.allows(&path) {
        return Ok(path);
    }
    let target = match resolved_in_time(allowed, &path) {
        Some(Ok(())) => return Ok(path),
        Some(Err(target)) => target,
        None if allowed.covers(&path) => return Ok(path),
        None => None,
    };
    Err(SubmitRefusal::path(program, &path, target.as_deref(), allowed))
}

/// Whether the path is allowed. If it only seems to be, the error has the target of its link: clients must not learn about links
/// elsewhere. `None` if there is nothing to resolve, or no answer in time.
fn resolved_in_time(allowed: &AllowList, path: &str) -> Option<Result<(), Option<PathBuf>>> {
    if !allowed.has_paths() {
        return None;
    }
    let (allowed, path) = (allowed.clone(), path.to_owned());
    let (send, answer) = mpsc::channel();
    drop(off_thread(move || {
        let (entries, real) = (Entries::resolve(allowed.paths()), real_path(path.as_ref()));
        let seems_allowed = allowed.covers(&path) || entries.contain(&normalized(path.as_ref()));
        let verdict = match entries.contain(&real) {
            true => Ok(()),
            false => Err(seems_allowed.then_some(real)),
        };
        // The caller may have given up.
        let _ = send.send(verdict);
    }));
    answer.recv_timeout(SUBMIT_PATIENCE).ok()
}

/// The worker's check of the programs of one task. It runs just before each start, since an earlier step may create the file.
#[derive(Serialize, Deserialize)]
pub(crate) struct PathCheck {
    allowed: Vec<String>,
    /// Where relative paths start.
    directory: Option<String>,
}

impl PathCheck {
    pub(crate) fn new(allowed: &AllowList, directory: Option<&str>) -> PathCheck {
        let allowed = allowed.paths().map(str::to_owned).collect();
        PathCheck { allowed, directory: directory.map(str::to_owned) }
    }

    /// Checks a program that is named by path, and makes the command execute the resolved file. So a link that changes after the
    /// check has no effect. This blocks.
    ///
    /// # Errors
    /// The file is not allowed, or cannot be found.
    pub(crate) fn pin(&self, command: &mut TaskCommand) -> Result<(), SpawnError> {
        let program = command.program().to_string_lossy().into_owned();
        if !is_path(&program) {
            return Ok(());
        }
        let refused = |path: PathBuf| SpawnError::new(SpawnFault::ProgramNotAllowed(path), None);
        let path = absolute(&program, self.directory.as_deref());
        let path = PathBuf::from(path.ok_or_else(|| refused(program.into()))?);
        let entries = Entries::resolve(self.allowed.iter().map(String::as_str));
        let found = path.canonicalize();
        let real = found.as_ref().map_or_else(|_| real_path(&path), PathBuf::clone);
        if !entries.contain(&real) {
            return Err(refused(real));
        }
        if let Err(error) = found {
            let fault = match error.kind() {
                std::io::ErrorKind::PermissionDenied => SpawnFault::ProgramNotExecutable(path),
                _ => SpawnFault::ProgramMissing(path),
            };
            return Err(SpawnError::new(fault, Some(error)));
        }
        command.argv.splice(..1, [entries.name(&path, &real).into()]);
        command.executable = Some(real);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;
    use crate::process::TaskIdentity;

    /// What runs for `program` with these entries, and under which name. All paths start at one directory.
    fn pinned(entries: &[&str], program: &str) -> Result<[String; 2], SpawnFault> {
        let temporary = tempfile::tempdir().unwrap();
        let root = temporary.path().canonicalize().unwrap();
        for file in ["jobs/run", "jobs/sub/run", "jobs-evil/run", "bin/multi"] {
            fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
            fs::write(root.join(file), "").unwrap();
        }
        for (link, target) in [
            ("current", "jobs"),
            ("jobs/alias", "run"),
            ("jobs/out", "../jobs-evil/run"),
            ("jobs/away", "../jobs-evil"),
            ("jobs/loop", "loop"),
            ("jobs-evil/in", "../jobs/run"),
            ("bin/ls", "multi"),
            ("bin/sh", "multi"),
        ] {
            symlink(target, root.join(link)).unwrap();
        }
        let root = root.to_str().unwrap();
        let entries: Vec<String> = entries.iter().map(|entry| format!("{root}/{entry}")).collect();
        let check = PathCheck::new(&AllowList::parse(&entries.join(",")), Some(root));
        let mut command = TaskCommand::new([program], TaskIdentity::default());
        check.pin(&mut command).map_err(|error| error.fault().clone())?;
        let short = |path: &Path| path.strip_prefix(root).unwrap().to_str().unwrap().to_owned();
        Ok([short(command.executable.as_ref().unwrap()), short(command.program().as_ref())])
    }

    #[test]
    fn the_resolved_file_runs_under_a_name_that_the_operator_allows() {
        for (entry, program, file, name) in [
            ("jobs", "jobs/run", "jobs/run", "jobs/run"),
            ("jobs/", "./jobs/sub/run", "jobs/sub/run", "jobs/sub/run"),
            ("jobs", "jobs/sub/../run", "jobs/run", "jobs/sub/../run"),
            ("jobs", "jobs/alias", "jobs/run", "jobs/alias"),
            ("jobs", "current/run", "jobs/run", "current/run"),
            ("current", "jobs/run", "jobs/run", "jobs/run"),
            ("jobs", "jobs-evil/in", "jobs/run", "jobs/run"),
            ("bin/ls", "bin/ls", "bin/multi", "bin/ls"),
            ("bin/ls", "bin/sh", "bin/multi", "bin/ls"),
            ("bin/ls", "bin/multi", "bin/multi", "bin/ls"),
        ] {
            assert_eq!(pinned(&[entry], program).unwrap(), [file, name], "{entry} {program}");
        }
    }

    #[test]
    fn nothing_outside_the_entries_runs() {
        for (entry, program) in [
            ("jobs", "jobs-evil/run"),
            ("jobs", "jobs/../jobs-evil/run"),
            ("jobs", "jobs/out"),
            ("jobs", "jobs/away/run"),
            ("jobs", "jobs/away/../bin/multi"),
            ("jobs/run", "jobs/sub/run"),
        ] {
            let refused = pinned(&[entry], program);
            assert!(matches!(refused, Err(SpawnFault::ProgramNotAllowed(_))), "{program}");
        }
        for program in ["jobs/missing", "jobs/missing/../out", "jobs/loop"] {
            let missing = pinned(&["jobs"], program);
            assert!(matches!(missing, Err(SpawnFault::ProgramMissing(_))), "{program}");
        }
    }
}
