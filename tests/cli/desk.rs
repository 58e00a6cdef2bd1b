//! A fresh home with a git project, and stand-ins for the programs that the help names.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use crate::cli::program::{Answer, run};

const SETUP: &str = r#"
program() { printf '#!/bin/sh\n%s\n' "$2" >"$1"; chmod +x "$1"; }
mkdir ~/bin
for agent in claude codex; do
    program ~/bin/$agent "cat >/dev/null; echo \"\$*\" >~/call; echo work >work.\$\$; cat '$0/$agent/work.stdout'"
done
for name in ~/bin/make ~/bin/python deploy; do program $name true; done
program train.sh "echo epoch; echo '{\"acc\": 0.5}'"
git config --global user.name t; git config --global user.email t@example.com
git init -qb main; git add .; git commit -qm first
"#;

pub(crate) struct Desk(TempDir);

impl Desk {
    pub(crate) fn new() -> Desk {
        let desk = Desk(TempDir::new().unwrap());
        fs::create_dir(desk.file("project")).unwrap();
        run(desk.shell(SETUP).arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/agents/recordings")))
            .done();
        desk
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn shell(&self, script: &str) -> Command {
        let program = Path::new(env!("CARGO_BIN_EXE_leasehold")).parent().unwrap().display();
        let path =
            format!("{}:{program}:{}", self.file("bin").display(), std::env::var("PATH").unwrap());
        let mut shell = Command::new("sh");
        shell.env_clear().envs([testkit::places::NO_LOGIND]);
        shell.env("PATH", path).env("HOME", self.0.path()).env("EDITOR", "true");
        shell.env("LEASEHOLD_LOCK_DIR", self.file("locks")).current_dir(self.file("project"));
        shell.stdin(Stdio::null()).args(["-ec", script]);
        shell
    }

    pub(crate) fn run(&self, script: &str) -> Answer {
        run(&mut self.shell(script))
    }

    #[track_caller]
    pub(crate) fn sh(&self, script: &str) -> String {
        let answer = self.run(script);
        assert_eq!(answer.code, Some(0), "{script}: {answer:?}");
        answer.out
    }

    #[track_caller]
    pub(crate) fn json(&self, script: &str) -> Value {
        serde_json::from_str(&self.sh(script)).unwrap()
    }
}

impl Drop for Desk {
    fn drop(&mut self) {
        self.run("leasehold stop --now");
    }
}
