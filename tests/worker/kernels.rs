//! Kernels and system call filters that lack a feature. A worker logs at its start which feature is missing.

use std::os::unix::process::CommandExt;
use std::process::Command;

use serde_json::Value;
use testkit::bench::{Bench, Worker, on_sqlite, sh};

/// Makes a system call fail in this program, as if the kernel did not have the call.
fn without(call: libc::c_long, mut program: Command) -> Command {
    let call = u32::try_from(call).unwrap();
    let filter = move || {
        let step = |code: u32, jt, jf, k| libc::sock_filter { code: code as u16, jt, jf, k };
        let mut steps = [
            // The number of the call is the first field of the kernel's structure.
            step(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0, 0),
            step(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, 0, 1, call),
            step(libc::BPF_RET | libc::BPF_K, 0, 0, libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32),
            step(libc::BPF_RET | libc::BPF_K, 0, 0, libc::SECCOMP_RET_ALLOW),
        ];
        let program = libc::sock_fprog { len: steps.len() as u16, filter: steps.as_mut_ptr() };
        #[expect(unsafe_code, reason = "there is no safe way to filter one's own system calls")]
        // SAFETY: the program and its steps live as long as the call, which copies them.
        let done = unsafe {
            libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
                && libc::prctl(libc::PR_SET_SECCOMP, libc::SECCOMP_MODE_FILTER, &raw const program)
                    == 0
        };
        if done { Ok(()) } else { Err(std::io::Error::last_os_error()) }
    };
    #[expect(unsafe_code, reason = "the filter must be set between the fork and the new program")]
    // SAFETY: it allocates nothing and calls nothing but the kernel.
    unsafe {
        program.pre_exec(filter);
    }
    program
}

/// The log of a worker that made one tick without this system call.
fn log_without(bench: &Bench, call: libc::c_long) -> String {
    let program = bench.program(["worker", "--once", "--log", "warn"]);
    let mut worker = Worker::start(without(call, program), bench.log_file());
    worker.leaves_with(0);
    worker.log()
}

/// The exit code of `doctor` without this system call, and its result for one check.
fn examined(bench: &Bench, call: libc::c_long, check: &str) -> (Option<i32>, Value) {
    let output = without(call, bench.program(["doctor", "--json"])).output().unwrap();
    let rows: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
    let row = rows.into_iter().find(|row| row["check"] == check).unwrap();
    (output.status.code(), row)
}

#[test]
fn tasks_start_without_close_range() {
    on_sqlite(|bench| {
        let id = bench.submit(&sh("exit 4"));
        let log = log_without(bench, libc::SYS_close_range);
        assert_eq!(bench.run(&id).exit_code, Some(4));
        let said: Vec<&str> = log.lines().collect();
        assert_eq!(said.len(), 1, "{log}");
        assert!(said[0].contains("WARN") && said[0].contains("close_range"), "{log}");
        let (code, row) = examined(bench, libc::SYS_close_range, "kernel");
        assert_eq!((code, &row["state"]), (Some(0), &"warning".into()), "{row}");
    });
}

#[test]
fn without_pidfds_no_task_starts_under_a_guardian() {
    on_sqlite(|bench| {
        // A worker that cannot start tasks must claim none, or each claimed task would fail.
        let id = bench.submit(&sh("true"));
        let program = bench.program(["worker", "--once", "--log", "warn"]);
        let mut worker = Worker::start(without(libc::SYS_pidfd_open, program), bench.log_file());
        worker.leaves_with(1);
        let said = worker.log();
        assert_eq!(said.lines().count(), 1, "{said}");
        for words in ["pidfd_open", "cannot be started here", "--supervision direct"] {
            assert!(said.contains(words), "{said}");
        }
        let run = bench.run(&id);
        assert_eq!((run.status.as_str(), run.lease_attempts), ("queued", 0));
        let (code, row) = examined(bench, libc::SYS_pidfd_open, "kernel");
        assert_eq!((code, &row["state"]), (Some(1), &"problem".into()), "{row}");
    });
}
