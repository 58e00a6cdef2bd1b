//! Workers that seem to run on other hosts: each has its own name, state directory and programs, and lacks some directories.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use crate::bench::{Bench, Worker, on_engines};
use crate::skips::skip;

const NAMESPACES: [&str; 4] = ["--user", "--map-root-user", "--uts", "--mount"];

/// Runs a test on shared stores of all engines. Commands of the bench then come from a host without a worker.
pub fn among_hosts(test: impl Fn(&Bench) + Sync) {
    let probe = Command::new("unshare").args(NAMESPACES).args(["hostname", "probe"]).output();
    if !probe.is_ok_and(|probe| probe.status.success()) {
        return skip("other hosts cannot be imitated: no user namespace can be created here");
    }
    on_engines(|bench| {
        if let Some(file) = bench.place.url.strip_prefix("sqlite:") {
            fs::set_permissions(file, Permissions::from_mode(0o666)).unwrap();
        }
        test(bench);
    });
}

impl Bench {
    /// Installs a script that only this host has on its `PATH`.
    pub fn install(&self, host: &str, name: &str, script: &str) {
        let bin = self.file(&format!("{host}/bin"));
        fs::create_dir_all(&bin).unwrap();
        // A file that this process has open for writing could not be executed after a fork.
        let write = r#"printf '#!/bin/sh\n%s\n' "$1" >"$0"; chmod +x "$0""#;
        let mut shell = Command::new("sh");
        assert!(
            shell.args(["-ec", write]).arg(bin.join(name)).arg(script).status().unwrap().success()
        );
    }

    /// Starts a worker on a host that sees an empty directory in place of each `hidden` one.
    pub fn worker_on(&self, host: &str, hidden: &[&str], options: &[&str]) -> Worker {
        let hide = hidden.iter().map(|name| format!("mount -t tmpfs none ~/{name}; "));
        let script = format!("hostname {host}; {}exec \"$@\"", hide.collect::<String>());
        let (leasehold, home) = (self.program([""; 0]), self.file(host));
        fs::create_dir_all(home.join("bin")).unwrap();
        let mut program = self.program_at(Path::new("unshare"), NAMESPACES);
        program.args(["sh", "-ec", &script, "sh"]).arg(leasehold.get_program());
        program.arg("worker").args(options);
        program.env("PATH", format!("{}/bin:{}", home.display(), std::env::var("PATH").unwrap()));
        program.env("LEASEHOLD_STATE_DIR", home.join("state"));
        program.env("LEASEHOLD_LOCK_DIR", home.join("locks"));
        Worker::start(program, self.log_file()).ready()
    }
}
