//! Tasks that cannot start, and the errors that say why.

use std::io::{IoSlice, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

use leasehold::internal::guardian::{BootTime, ForkServer, StartError};
use leasehold::internal::process::GuardianProgram;
use leasehold::internal::process::{SpawnError, TaskCommand, TempFile};
use rustix::io::Errno;
use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
use rustix::process::Signal;
use testkit::polling::until;

use super::support::*;

fn script(directory: &Path, name: &str, contents: &str, mode: u32) -> String {
    let path = directory.join(name);
    write_program(&path, contents, mode);
    path.to_str().unwrap().into()
}

async fn failure(place: &Place, command: TaskCommand) -> SpawnError {
    let spec = spec(command);
    loop {
        match try_start(place, &spec).await {
            Err(StartError::Task(error)) => return error,
            // The guardian of the previous start has not exited yet.
            Err(StartError::Locked) => {}
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn each_failed_start_names_its_cause() {
    const ENOENT: Option<i32> = Some(2);
    const E2BIG: Option<i32> = Some(7);
    const ENOEXEC: Option<i32> = Some(8);
    const EACCES: Option<i32> = Some(13);
    local(async {
        let place = place();
        let in_slot = place.slot.path();
        let in_cwd = |cwd: &Path| {
            let mut command = command(["true"]);
            command.cwd = Some(cwd.into());
            command
        };
        let with_file = |argv_index| {
            let mut command = command(["true", "file"]);
            command.temp_file = Some(TempFile { argv_index, contents: b"x".to_vec() });
            command
        };
        let text = script(in_slot, "text", "no program\n", 0o755);
        let closed = script(in_slot, "closed", "#!/bin/sh\n", 0o644);
        let lost = script(in_slot, "lost", "#!/nowhere/sh\n", 0o755);
        let slot = in_slot.to_str().unwrap();
        let long = "x".repeat(131_072);
        let cases = [
            (command(["/nowhere/program"]), "ProgramMissing", ENOENT),
            (command(["no-such-program"]), "ProgramMissing", ENOENT),
            (command([&closed]), "ProgramNotExecutable", EACCES),
            (command([slot]), "ProgramIsADirectory", EACCES),
            (command([&text]), "ProgramFormat", ENOEXEC),
            (command([&lost]), "InterpreterMissing", ENOENT),
            (command(["true", &long]), "ArgumentTooLong", E2BIG),
            (in_cwd(Path::new("/nowhere")), "CwdMissing", ENOENT),
            (in_cwd(Path::new(&text)), "CwdNotADirectory", Some(20)),
            (command(["true", "a\0b"]), "NulByte", None),
            (command([""]), "NoProgram", None),
            (with_file(2), "NoPlaceholder", None),
        ];
        for (command, fault, errno) in cases {
            let error = failure(&place, command).await;
            assert_eq!((&*fault_name(&error), error.errno()), (fault, errno), "{error}");
        }
        // The attempt directory can still be used, since no task has started in it.
        assert_eq!(run(&place, "exit 3").await.end.code(), 3);
    });
}

#[test]
fn five_megabytes_of_arguments_are_refused() {
    local(async {
        let place = place();
        let argv: Vec<String> =
            std::iter::once("true".into()).chain((0..50).map(|_| "x".repeat(100_000))).collect();
        let mut command = command(["true"]);
        command.argv = argv.into_iter().map(Into::into).collect();
        let error = failure(&place, command).await;
        assert_eq!((&*fault_name(&error), error.errno()), ("ArgumentTooLong", Some(7)));
        let mut all = super::support::command(["true"]);
        all.argv.push("x".repeat(131_071).into());
        let mut guardian = start(&place, &spec(all)).await;
        assert_eq!(record(guardian.exited().await).end.code(), 0);
    });
}

#[test]
fn a_start_waits_briefly_for_a_program_that_is_being_written() {
    unhurried(|| {
        local(async {
            let place = place();
            let program = place.file("program");
            std::fs::copy("/bin/true", &program).unwrap();
            let open = std::fs::OpenOptions::new().append(true).open(&program).unwrap();
            let closing = std::thread::spawn(move || {
                until(|| check(a_start_waits(), "no start waits"));
                drop(open);
            });
            let mut guardian = start(&place, &spec(command([program.to_str().unwrap()]))).await;
            closing.join().unwrap();
            assert_eq!(record(guardian.exited().await).end.code(), 0);
        });
    });
}

/// Whether the process of a task sleeps before it has executed its program. Then it will try again.
fn a_start_waits() -> bool {
    let waits = |pid: i32| {
        let words = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        words == b"leasehold\0__guardian\0" && stat(pid).is_some_and(|(state, ..)| state == 'S')
    };
    let server = i32::try_from(server().pid()).unwrap();
    children_of(server).into_iter().flat_map(children_of).any(waits)
}

#[test]
fn a_limit_that_cannot_be_set_fails_the_start() {
    local(async {
        let place = place();
        let mut high = spec(command(["true"]));
        // More than the kernel allows, even for root.
        high.limits.open_files = Some(1 << 40);
        let Err(StartError::Task(error)) = try_start(&place, &high).await else {
            panic!("the limit was set")
        };
        assert_eq!(fault_name(&error), "Setup");
        assert_eq!(error.errno(), Some(1), "{error}");
        assert!(error.to_string().contains("setting its limits"), "{error}");
    });
}

#[test]
fn nothing_starts_after_the_kill_deadline() {
    local(async {
        let place = place();
        let mut spec = sh(&place, "touch $D/started");
        spec.kill_deadline = BootTime::now();
        assert!(matches!(try_start(&place, &spec).await, Err(StartError::DeadlinePassed)));
        // These deadlines pass during the start, so the guardian must check them too.
        let mut refused = 0;
        for micros in [100, 200, 300, 500] {
            refused += loop {
                spec.kill_deadline = BootTime::now().saturating_add(Duration::from_micros(micros));
                match try_start(&place, &spec).await {
                    Err(StartError::DeadlinePassed) => break 1,
                    // The machine was too busy for an answer, or the previous guardian has not exited yet.
                    Err(StartError::Died { .. } | StartError::Locked) => {}
                    other => panic!("{other:?}"),
                }
            };
        }
        assert_eq!(refused, 4);
        assert!(!place.file("started").exists());
    });
}

#[test]
fn a_wrong_guardian_program_is_detected() {
    local(async {
        let start = |program: &str| ForkServer::start(&GuardianProgram::at(program));
        let error = start("/bin/true").unwrap_err();
        assert!(matches!(error, StartError::Version { .. }), "{error:?}");
        assert!(error.to_string().contains("leasehold::guardian_entry()"), "{error}");
        let error = start("/nowhere/leasehold").unwrap_err();
        assert!(matches!(error, StartError::Program { .. }), "{error:?}");
        assert_eq!(GuardianProgram::this(), None, "this program never called guardian_entry");
    });
}

#[test]
fn a_start_waits_for_a_paused_fork_server_only_until_the_kill_deadline() {
    local(in_time(async |reach| {
        let place = place();
        let mut spec = sh(&place, "touch $D/started");
        let server = ForkServer::start(&program()).unwrap();
        let pid = i32::try_from(server.pid()).unwrap();
        signal(pid, Signal::STOP);
        let begin = Instant::now();
        spec.kill_deadline = BootTime::now().saturating_add(reach);
        let error = start_with(&server, &place.dir, &spec).await;
        signal(pid, Signal::CONT);
        if matches!(error, Err(StartError::DeadlinePassed)) {
            return None;
        }
        assert!(matches!(error, Err(StartError::Died { .. })), "{error:?}");
        assert!(begin.elapsed() < reach + DEADLINE);
        Some(())
    }));
}

/// Starts a fork server and one guardian, and returns their sockets.
fn raw_guardian() -> (std::process::Child, UnixStream, UnixStream) {
    let (server, theirs) = UnixStream::pair().unwrap();
    let process = std::process::Command::new(env!("CARGO_BIN_EXE_leasehold"))
        .arg("__guardian")
        .stdin(OwnedFd::from(theirs))
        .spawn()
        .unwrap();
    (&server).read_exact(&mut [0]).unwrap();
    let (guardian, theirs) = UnixStream::pair().unwrap();
    let descriptors = [theirs.as_fd()];
    let mut space = [std::mem::MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    ancillary.push(SendAncillaryMessage::ScmRights(&descriptors));
    sendmsg(&server, &[IoSlice::new(&[1])], &mut ancillary, SendFlags::empty()).unwrap();
    (process, server, guardian)
}

#[test]
fn a_guardian_without_a_worker_ends_at_once() {
    for sent in [0, 1, 127] {
        let (mut process, server, guardian) = raw_guardian();
        (&guardian).write_all(&vec![7; sent]).unwrap();
        guardian.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
        let waits = (&guardian).read(&mut [0]).unwrap_err();
        assert_eq!(
            waits.kind(),
            std::io::ErrorKind::WouldBlock,
            "the guardian waits for the rest of its orders"
        );
        guardian.shutdown(std::net::Shutdown::Write).unwrap();
        guardian.set_read_timeout(None).unwrap();
        assert_eq!((&guardian).read(&mut [0]).unwrap(), 0);
        drop(server);
        assert!(process.wait().unwrap().success());
    }
    // The same if a user starts it by hand.
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_leasehold"))
        .arg("__guardian")
        .stdin(std::process::Stdio::null())
        .output()
        .unwrap();
    assert!(output.stdout.is_empty() && output.stderr.is_empty());
}

#[test]
fn a_guardian_refuses_a_client_of_another_version() {
    let (_process, _server, guardian) = raw_guardian();
    let mut message = [0u8; 128];
    message[..8].copy_from_slice(b"LHguard\n");
    message[8] = 99;
    (&guardian).write_all(&message).unwrap();
    let mut answer = [0u8; 128];
    (&guardian).read_exact(&mut answer).unwrap();
    assert_eq!((answer[0], answer[8]), (105, 1), "a failed start, because of the protocol version");
}

#[test]
fn a_lack_of_machine_resources_is_not_a_failure_of_the_task() {
    alone(|| {
        local(async {
            server();
            let place = place();
            let spec = spec(command(["true"]));
            let mut open = Vec::new();
            let limit = rustix::process::Rlimit { current: Some(64), maximum: Some(64) };
            rustix::process::setrlimit(rustix::process::Resource::Nofile, limit).unwrap();
            while let Ok(file) = std::fs::File::open("/dev/null") {
                open.push(file);
            }
            let mut errors = 0;
            // Each round has one more free descriptor, so each time another step fails.
            let mut guardian = loop {
                match try_start(&place, &spec).await {
                    Ok(guardian) => break guardian,
                    // The guardian of the previous start has not exited yet.
                    Err(StartError::Locked) => continue,
                    Err(error) => {
                        let is_exhausted = match &error {
                            StartError::Task(error) => error.is_resource_exhausted(),
                            StartError::Program { source, .. } | StartError::System(source) => {
                                source.raw_os_error() == Some(Errno::MFILE.raw_os_error())
                            }
                            _ => false,
                        };
                        assert!(is_exhausted, "{error:?}");
                        errors += 1;
                    }
                }
                drop(open.pop());
            };
            println!("{errors} starts failed for lack of descriptors");
            assert!(errors > 1);
            drop(open);
            assert_eq!(record(guardian.exited().await).end.code(), 0);
        });
    });
}
