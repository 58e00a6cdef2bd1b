//! A new home directory with an empty store, and the commands that run in it.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Instant;

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::{Connection, PgConnection};

use crate::{Measured, Setup};

pub(crate) struct Home {
    pub path: PathBuf,
    pub store: String,
    program: PathBuf,
}

impl Home {
    /// The store does not exist before the first command.
    pub fn new(setup: &Setup, program: &Path, server: Option<&str>) -> Measured<Home> {
        let path = tempfile::tempdir_in(&setup.root)?.keep();
        let store = match server {
            None => format!("sqlite:{}", path.join("queue.db").display()),
            Some(server) => {
                // Each program has a database, since an earlier release cannot open that of a later one.
                let place = setup.programs.iter().position(|(_, known)| known == program);
                let name = format!("leasehold_bench{}", "_baseline".repeat(place.unwrap_or(0)));
                let mut conn = PgConnection::establish(server)?;
                conn.batch_execute(&format!("DROP DATABASE IF EXISTS {name} WITH (FORCE)"))?;
                conn.batch_execute(&format!("CREATE DATABASE {name}"))?;
                let (start, _) = server.rsplit_once('/').ok_or("the address has no database")?;
                format!("{start}/{name}")
            }
        };
        Ok(Home { path, store, program: program.to_owned() })
    }

    /// A home for a peer.
    pub fn bare(setup: &Setup) -> Measured<Home> {
        Home::new(setup, Path::new(""), None)
    }

    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.path).stdin(Stdio::null());
        for name in [
            "HOME",
            "TMPDIR",
            "XDG_CONFIG_HOME",
            "XDG_STATE_HOME",
            "XDG_DATA_HOME",
            "XDG_RUNTIME_DIR",
        ] {
            command.env(name, &self.path);
        }
        // Cargo sets this, and each start of a program would search its directories.
        command.env_remove("LD_LIBRARY_PATH");
        command.env("LEASEHOLD_STORE", &self.store).env("LEASEHOLD_ALLOW_COMMANDS", "true,bash");
        command.env("LEASEHOLD_STATE_DIR", self.path.join("state"));
        command.env("LEASEHOLD_LOCK_DIR", self.path.join("locks"));
        command
    }

    /// The program with these arguments, which are separated by spaces.
    pub fn leasehold(&self, words: &str) -> Command {
        let mut command = self.command(&self.program);
        command.args(words.split(' '));
        command
    }

    /// Runs leasehold and returns the elapsed seconds.
    pub fn time(&self, words: &str) -> Measured {
        Ok(timed(&mut self.leasehold(words))?.0)
    }

    /// Writes the file `tasks`, with one line for each number.
    pub fn write_tasks(&self, count: usize, line: impl Fn(usize) -> String) -> Measured<()> {
        let lines: String = (0..count).map(|number| line(number) + "\n").collect();
        Ok(std::fs::write(self.path.join("tasks"), lines)?)
    }

    /// Fails unless exactly `count` tasks have this status.
    pub fn check(&self, status: &str, count: usize) -> Measured<()> {
        let words = format!("list --json --status {status} --limit {}", count + 1);
        let tasks: Vec<serde_json::Value> =
            serde_json::from_str(&timed(&mut self.leasehold(&words))?.1)?;
        match tasks.len() {
            found if found == count => Ok(()),
            found => Err(format!("{found} tasks are {status}, and not {count}").into()),
        }
    }
}

pub(crate) fn silent_task(_: usize) -> String {
    r#"{"command": ["true"]}"#.into()
}

/// Runs a command. Returns the elapsed seconds and its stdout.
pub(crate) fn timed(command: &mut Command) -> Measured<(f64, String)> {
    let began = Instant::now();
    let output = command.output()?;
    let seconds = began.elapsed().as_secs_f64();
    if !output.status.success() {
        return Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)).into());
    }
    Ok((seconds, String::from_utf8_lossy(&output.stdout).into_owned()))
}

/// Finds a peer's program in `PATH`. Prints a notice if it is not installed.
pub(crate) fn installed(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path).map(|dir| dir.join(name)).find(|file| file.is_file());
    if found.is_none() {
        println!("{name} is not installed, and is left out");
    }
    found
}

/// A child process that is killed on drop.
pub(crate) struct Killed(pub Child);

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
