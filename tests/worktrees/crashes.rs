//! A worker, git or a task is killed during each step.

use std::fs;
use std::os::unix::fs::symlink;

use testkit::polling::{check, until};
use testkit::small_disk::SmallDisk;

use crate::worktrees::support::{gate, in_repo, in_repo_on_engines};

#[test]
fn a_worker_may_die_during_the_setup_the_task_and_the_commit() {
    in_repo_on_engines(|repo| {
        let filter = format!("{}; cat", gate("commit"));
        repo.sh(&format!(
            "echo 'x filter=slow' >.git/info/attributes; git config filter.slow.clean '{filter}'"
        ));
        let id = repo.add(
            "t",
            &["--setup", &gate("setup")],
            &format!("echo once >>x; {}", gate("task")),
        );
        let mut worker = repo.worker(&[]);
        for step in ["setup", "task", "commit"] {
            repo.until_at(step);
            worker.kill();
            worker = repo.worker(&[]).ready();
            repo.open(step);
        }
        assert_eq!(repo.bench.until_status(&id, "completed").lease_attempts, 1);
        assert_eq!(repo.sh("git log --format= --patch main..leasehold/t | grep -c once"), "1");
        repo.until_no_trees();
    });
}

#[test]
fn a_worker_may_die_after_any_git_call_that_writes() {
    in_repo(|repo| {
        let bin = repo.bench.file("bin");
        fs::create_dir(&bin).unwrap();
        symlink(
            concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin/killing-git"),
            bin.join("git"),
        )
        .unwrap();
        let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap());
        let mut kills = 0;
        for script in ["echo once >>x", "true"] {
            for call in 1.. {
                let name = format!("t{kills}");
                let id = repo.run(&[
                    "submit",
                    "command",
                    "--worktree",
                    "-n",
                    &name,
                    "--",
                    "sh",
                    "-c",
                    script,
                ]);
                fs::write(repo.bench.file("calls"), call.to_string()).unwrap();
                let mut worker = repo.program(&["worker", "--until-empty"]);
                let has_survived = worker.env("PATH", &path).output().unwrap().status.success();
                fs::write(repo.bench.file("calls"), "0").unwrap();
                repo.work();
                assert_eq!(repo.bench.run(&id).status, "completed", "call {call}");
                if script != "true" {
                    assert_eq!(
                        repo.sh(&format!(
                            "git show leasehold/{name}:x; git branch -qD leasehold/{name}"
                        )),
                        "once"
                    );
                }
                assert_eq!(repo.branches(), "", "call {call}");
                repo.assert_tidy();
                if has_survived {
                    break;
                }
                kills += 1;
            }
        }
        assert!(kills >= 12, "{kills}");
    });
}

#[test]
fn a_task_whose_guardian_dies_continues_in_its_tree() {
    in_repo(|repo| {
        let guardian = "$(cut -d' ' -f4 /proc/$PPID/stat)";
        let script = format!(
            "echo $LEASEHOLD_ATTEMPT >>x; test $LEASEHOLD_ATTEMPT = 2 || {{ kill -9 {guardian}; sleep 600; }}"
        );
        repo.complete("t", &[], &script);
        assert_eq!(repo.sh("git show leasehold/t:x"), "1\n2");
        repo.assert_tidy();
    });
}

#[test]
fn a_checkout_that_does_not_fit_is_deleted_and_waits_for_space() {
    // git checks out zeros as a sparse file.
    for source in ["yes", "cat /dev/zero"] {
        let Some(disk) = SmallDisk::new(16) else { return };
        in_repo(|repo| {
            let commit = super::support::COMMIT;
            repo.sh(&format!("{source} | head -c 9000000 >large; git add .; {commit} -m large"));
            fs::write(disk.path().join("filler"), vec![0; 9_000_000]).unwrap();
            let options = ["--state-dir", disk.path().to_str().unwrap()];
            let large = repo.add("large", &[], "true");
            let worker = repo.worker(&options);
            until(|| {
                let why = repo.run(&["why", "large", "--all"]);
                check(
                    why.contains("! last start: its worktree does not fit on the disk: it needs"),
                    why,
                )
            });
            repo.bench.until_status(&repo.run(&["add", "true"]), "completed");
            drop(worker);
            disk.clear();
            let _worker = repo.worker(&options);
            repo.bench.until_status(&large, "completed");
        });
    }
}
