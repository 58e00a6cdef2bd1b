//! Each call of git fails in turn, and how many calls there are.

use std::fs;
use std::process::Command;

use serde_json::Value;
use testkit::polling::{check, until};

use super::support::{MERGED, Repo, in_repo};
use super::views::{items, text};

/// Counts its calls in `~/calls`, and fails the one whose number is in `~/failing`.
const WRAPPER: &str = r#"#!/bin/sh
read -r calls <~/calls; read -r failing <~/failing
echo $((calls + 1)) >~/calls
[ $((calls + 1)) != "$failing" ] || { echo 'fatal: injected' >&2; exit 128; }
exec GIT "$@"
"#;

impl Repo<'_> {
    fn wrap_git(&self) {
        fs::write(self.bench.file("wrapper"), WRAPPER.replace("GIT", &self.sh("command -v git")))
            .unwrap();
        self.sh("mkdir ~/bin; install ~/wrapper ~/bin/git");
        self.arm(0);
    }

    fn arm(&self, failing: usize) {
        fs::write(self.bench.file("calls"), "0\n").unwrap();
        fs::write(self.bench.file("failing"), format!("{failing}\n")).unwrap();
    }

    fn calls(&self) -> usize {
        self.bench.lines("calls")[0].parse().unwrap()
    }

    fn wrapped(&self, words: &[&str]) -> Command {
        let mut program = self.program(words);
        let path = program.get_envs().find(|(name, _)| *name == "PATH").unwrap().1.unwrap();
        let path = format!("{}:{}", self.bench.file("bin").display(), path.display());
        program.env("PATH", path);
        program
    }

    /// Repeats `run` with the first call failing, then the second, until a run has had no failure.
    fn fail_each_call(&self, mut run: impl FnMut()) {
        for failing in 1.. {
            self.arm(failing);
            run();
            if self.calls() < failing {
                assert!(failing > 5, "git was hardly asked");
                println!("{} calls have failed in turn", failing - 1);
                return;
            }
        }
    }

    fn references(&self) -> String {
        self.sh("git for-each-ref --format='update %(refname) %(objectname)' refs/heads refs/leasehold/*series/*")
    }

    fn restore(&self, references: &str) {
        self.sh(&format!("git update-ref --stdin <<'END'\n{references}\nEND"));
    }
}

/// A result that is squashed into the base, one in the merged branch, and one on its own branch. All change the file `list`.
fn with_results(test: impl Fn(&Repo<'_>) + Sync) {
    in_repo(|repo| {
        repo.with_identity();
        repo.wrap_git();
        repo.sh("seq 30 >list; git add .; git commit -qm list");
        repo.agent("taken", &["--merge", "--squash"], "sed -i 1s/$/t/ list");
        repo.agent("merged", &["--merge", "--squash"], "sed -i 15s/$/m/ list");
        repo.agent("open", &["--squash"], "sed -i 30s/$/o/ list");
        repo.sh(&format!("git merge -q --squash {MERGED}^; git commit -qm squash"));
        test(repo);
        assert_eq!(repo.agent_runs(), 3);
    });
}

#[test]
fn a_report_says_unknown_and_loses_no_result() {
    with_results(|repo| {
        let mut unknown = 0;
        repo.fail_each_call(|| {
            let output = repo.wrapped(&["report", "--json", "--since", "1ms"]).output().unwrap();
            let report: Value = serde_json::from_slice(&output.stdout).unwrap();
            let state = |name: &str| {
                let task = items(&report["still_open"]).iter().find(|task| task["name"] == name);
                task.map(|task| text(&task["work"]["state"]))
            };
            for name in ["merged", "open"] {
                assert!(matches!(state(name), Some("ready" | "unknown")), "{name}: {report}");
            }
            assert!(matches!(state("taken"), None | Some("unknown")), "{report}");
            unknown += usize::from(state("open") == Some("unknown"));
        });
        assert!(unknown > 0);
    });
}

#[test]
fn discarding_what_is_taken_and_pruning_remove_nothing_else() {
    with_results(|repo| {
        let references = repo.references();
        let without_taken = |all: &str| {
            Vec::from_iter(all.lines().filter(|it| !it.contains("/taken")).map(str::to_owned))
        };
        repo.fail_each_call(|| {
            repo.restore(&references);
            repo.wrapped(&["discard", "--merged"]).output().unwrap();
            assert_eq!(without_taken(&repo.references()), without_taken(&references));
        });
        assert!(!repo.branches().contains("taken"));

        let names = || {
            let names = "SELECT name AS value FROM leasehold_tasks WHERE name NOT LIKE 'merge:%' ORDER BY name";
            repo.bench.texts(names).join(" ")
        };
        repo.fail_each_call(|| {
            repo.wrapped(&["prune"]).output().unwrap();
            assert!(names().starts_with("merged open"), "{}", names());
        });
        assert_eq!(names(), "merged open");
    });
}

#[test]
fn a_merge_drops_no_result_and_pays_no_agent() {
    with_results(|repo| {
        repo.work();
        let references = repo.references();
        let before = repo.sh(&format!("git rev-parse {MERGED}"));
        let _worker = testkit::bench::Worker::start(
            repo.wrapped(&["worker", "--allow-command", "claude"]),
            repo.bench.log_file(),
        )
        .ready();
        let ids = |condition: &str| {
            repo.bench.texts(&format!("SELECT id AS value FROM schedule_runs WHERE {condition}"))
        };
        let mut has_merged = false;
        repo.fail_each_call(|| {
            repo.wrapped(&["merge", "open"]).output().unwrap();
            until(|| check(ids("status IN ('queued', 'running')").is_empty(), "it is merging"));
            // The merge would try again after its backoff.
            for id in ids("status = 'retry_wait'") {
                repo.run(&["cancel", &id]);
            }
            repo.until_no_trees();
            let lines = repo.sh(&format!("git show {MERGED}:list | grep '[a-z]' | xargs"));
            has_merged = lines == "1t 15m 30o";
            assert!(has_merged || repo.sh(&format!("git rev-parse {MERGED}")) == before, "{lines}");
            assert_eq!(repo.sh("git rev-parse leasehold/open leasehold/merged | wc -l"), "2");
            let claims = "status_reason_summary LIKE 'already in main%'";
            assert_eq!(ids(claims), [""; 0]);
            repo.restore(&references);
        });
        assert!(has_merged);
    });
}

#[test]
fn a_report_needs_the_same_few_calls_for_any_number_of_results() {
    for option in ["--merge", "--no-merge"] {
        in_repo(|repo| {
            repo.with_identity();
            repo.wrap_git();
            repo.run(&["add", "--worktree", option, "--each", "n=1..8", "echo {n} >f{n}"]);
            repo.work();
            let squash = "for n in $(seq 8); do echo $n >f$n; done";
            for (change, state) in
                [("true", "8 ready"), ("echo more >>a", "8 ready"), (squash, "8 taken")]
            {
                repo.sh(&format!(
                    "{change}; git add .; git diff --quiet HEAD || git commit -qm more"
                ));
                repo.arm(0);
                let report = repo.wrapped(&["report"]).output().unwrap().stdout;
                assert!(String::from_utf8_lossy(&report).contains(state));
                assert!(repo.calls() <= 15, "{option}, {change}: {}", repo.calls());
            }
        });
    }
}
