//! Tasks that cannot start, and the errors that say why.

use std::ffi::OsString;
use std::path::Path;
use std::time::{Duration, Instant};

use leasehold::internal::process::direct::run_to_end;
use leasehold::internal::process::{SpawnError, SpawnFault, TaskCommand, TempFile};

use super::support::*;

fn assert_fails(command: &TaskCommand, fault: &str, errno: Option<i32>) -> SpawnError {
    let error = run_to_end(command).expect_err(fault);
    assert_eq!((&*fault_name(&error), error.errno()), (fault, errno), "{error}");
    assert!(!error.is_resource_exhausted());
    let text = error.to_string();
    assert!(!text.contains('\n'), "{text}");
    println!("{text}");
    error
}

fn path(path: &Path) -> TaskCommand {
    command([path.to_str().unwrap()])
}

const ENOENT: Option<i32> = Some(2);
const E2BIG: Option<i32> = Some(7);
const ENOEXEC: Option<i32> = Some(8);
const EACCES: Option<i32> = Some(13);
const ENOTDIR: Option<i32> = Some(20);
const ETXTBSY: Option<i32> = Some(26);

#[test]
fn a_missing_program_is_reported() {
    assert_fails(&command(["leasehold-no-such-program"]), "ProgramMissing", ENOENT);
    assert_fails(&command(["/nowhere/program", "secret"]), "ProgramMissing", ENOENT);
    assert_fails(&command(["/dev/null/program"]), "ProgramMissing", ENOTDIR);
    let error = assert_fails(&command(["no\nsuch\u{1b}[31m"]), "ProgramMissing", ENOENT);
    assert_eq!(*error.fault(), SpawnFault::ProgramMissing("no\nsuch\u{1b}[31m".into()));
}

#[test]
fn a_missing_program_is_told_apart_from_a_missing_directory() {
    let directory = tempfile::tempdir().unwrap();
    let mut command = command(["true"]);
    command.cwd = Some(directory.path().join("none"));
    assert_fails(&command, "CwdMissing", ENOENT);
    command.argv = vec!["/nowhere/program".into()];
    assert_fails(&command, "CwdMissing", ENOENT);
    command.cwd = Some("/dev/null".into());
    assert_fails(&command, "CwdNotADirectory", ENOTDIR);
    command.cwd = Some("/dev/null/sub".into());
    assert_fails(&command, "CwdNotADirectory", ENOTDIR);
    command.cwd = Some(directory.path().into());
    assert_fails(&command, "ProgramMissing", ENOENT);
}

#[test]
fn a_directory_instead_of_a_program_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    assert_fails(&path(directory.path()), "ProgramIsADirectory", EACCES);
    std::fs::create_dir(directory.path().join("tool")).unwrap();
    let mut command = command(["tool"]);
    command.env = vec![("PATH".into(), directory.path().into())];
    assert_fails(&command, "ProgramIsADirectory", EACCES);
}

#[test]
fn a_file_without_execute_permission_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    let file = write_script(directory.path(), "tool", "#!/bin/sh\n", 0o644);
    assert_fails(&path(&file), "ProgramNotExecutable", EACCES);
    let mut command = command(["tool"]);
    command.env = vec![("PATH".into(), directory.path().into())];
    assert_fails(&command, "ProgramNotExecutable", EACCES);
}

#[test]
fn a_text_file_without_a_shebang_is_not_run_by_a_shell() {
    let directory = tempfile::tempdir().unwrap();
    let ran = directory.path().join("ran");
    let file = write_script(directory.path(), "tool", &format!("touch {}\n", ran.display()), 0o755);
    assert_fails(&path(&file), "ProgramFormat", ENOEXEC);
    assert!(!ran.exists());
}

#[test]
fn a_missing_interpreter_of_a_script_is_reported() {
    let directory = tempfile::tempdir().unwrap();
    let file = write_script(directory.path(), "tool", "#!/nowhere/interpreter\n", 0o755);
    assert_fails(&path(&file), "InterpreterMissing", ENOENT);
}

#[test]
fn arguments_that_are_too_long_are_reported() {
    let long = |bytes| command(["true", "x".repeat(bytes).as_str()]);
    assert_eq!(run(&long(131_071)).end.code(), 0);
    let error = assert_fails(&long(131_072), "ArgumentTooLong", E2BIG);
    assert!(
        matches!(error.fault(), SpawnFault::ArgumentTooLong { longest: 131_072, .. }),
        "{error:?}"
    );
    let mut many = command(["true"]);
    many.argv.extend(vec![OsString::from("y".repeat(100_000)); 50]);
    assert_fails(&many, "ArgumentTooLong", E2BIG);
}

#[test]
fn a_nul_byte_or_a_bad_variable_name_is_refused() {
    assert_fails(&command(["true", "a\0b"]), "NulByte", None);
    assert_fails(&command(["tr\0ue"]), "NulByte", None);
    assert_fails(&command([]), "NoProgram", None);
    assert_fails(&command([""]), "NoProgram", None);
    let mut variable = command(["true"]);
    variable.env = vec![("A".into(), "b\0".into())];
    assert_fails(&variable, "NulByte", None);
    variable.env = vec![("A=B".into(), "c".into())];
    assert_fails(&variable, "VariableName", None);
    variable.env = vec![("".into(), "c".into())];
    assert_fails(&variable, "VariableName", None);
    let mut cwd = command(["true"]);
    cwd.cwd = Some("/tmp\0".into());
    assert_fails(&cwd, "NulByte", None);
}

#[test]
fn the_start_of_a_program_that_is_being_written_is_retried() {
    let directory = tempfile::tempdir().unwrap();
    let program = directory.path().join("true");
    std::fs::copy("/bin/true", &program).unwrap();
    let writer = std::fs::OpenOptions::new().append(true).open(&program).unwrap();
    let begin = Instant::now();
    assert_fails(&path(&program), "ProgramBusy", ETXTBSY);
    assert!(begin.elapsed() >= Duration::from_millis(42), "the start was not tried again");
    drop(writer);
}

#[test]
fn a_program_starts_once_it_is_no_longer_being_written() {
    unhurried(|| {
        let directory = tempfile::tempdir().unwrap();
        let program = directory.path().join("true");
        std::fs::copy("/bin/true", &program).unwrap();
        let writer = std::fs::OpenOptions::new().append(true).open(&program).unwrap();
        let closer = std::thread::spawn(move || {
            std::thread::sleep(Duration::from_millis(200));
            drop(writer);
        });
        assert_eq!(run_to_end(&path(&program)).unwrap().end.code(), 0);
        closer.join().unwrap();
    });
}

#[test]
fn a_lack_of_descriptors_is_not_a_failure_of_the_task() {
    alone(|| {
        let directory = tempfile::tempdir().unwrap();
        let mut task = command(["sh", "-c", "exit 0", "{TMP}"]);
        task.temp_file = Some(TempFile { argv_index: 3, contents: vec![b'x'] });
        local(async {
            let mut open = Vec::new();
            let limit = rustix::process::Rlimit { current: Some(64), maximum: Some(64) };
            rustix::process::setrlimit(rustix::process::Resource::Nofile, limit).unwrap();
            while let Ok(file) = std::fs::File::open("/dev/null") {
                open.push(file);
            }
            // Each round has one more free descriptor, so each time another step fails.
            let mut refused = 0;
            loop {
                match leasehold::internal::process::direct::Running::spawn(&task, Vec::new()) {
                    Ok(mut running) => {
                        assert_eq!(
                            running.wait().await.end.code(),
                            0,
                            "the first task that started"
                        );
                        break;
                    }
                    Err(error) => {
                        assert!(error.is_resource_exhausted(), "{error}");
                        assert_eq!(error.errno(), Some(24), "{error}");
                        refused += 1;
                    }
                }
                assert!(open.pop().is_some(), "the task never started");
            }
            assert!(refused >= 5, "{refused}");
            drop(open);
        });
        assert!(children().is_empty(), "{:?}", children());
        drop(directory);
        let left = std::fs::read_dir(std::env::temp_dir()).unwrap().flatten();
        let left = left.filter(|entry| {
            entry.file_name().to_string_lossy().starts_with("leasehold-")
                && std::fs::read(entry.path()).is_ok_and(|contents| contents == b"x")
        });
        assert_eq!(left.count(), 0);
    });
}
