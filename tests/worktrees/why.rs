//! The first line of `why`, and whether the commands below it work.

use super::states::ends_with;
use super::support::{MERGED, Repo, assert_has, gate, in_repo};

impl Repo<'_> {
    fn why(&self, task: &str) -> String {
        self.run(&["why", task]).lines().next().unwrap().into()
    }

    /// The commands that `why` advises.
    fn advised(&self, task: &str) -> Vec<String> {
        let why = self.run(&["why", task]);
        let quoted = why.split('`').skip(1).step_by(2);
        quoted.filter(|it| it.contains("leasehold ")).map(Into::into).collect()
    }
}

#[test]
fn the_first_line_follows_the_work_through_its_states() {
    in_repo(|repo| {
        repo.with_identity();
        // The check stops at its second run, which is that of the merge.
        let check = format!("test -e ~/first || exec touch ~/first; {}", gate("merge"));
        repo.run(&["agent", "claude", "-n", "t", "--merge", "--check", &check, "touch t"]);
        assert_eq!(repo.why("t"), "t is waiting: no worker is running: run `leasehold start`");
        repo.sh("echo newer >a; git commit -qam newer");
        let _worker = repo.worker(&[]);
        repo.until_at("merge");
        assert!(repo.why("t").starts_with("t (its merge) is running"), "{}", repo.why("t"));
        repo.open("merge");
        repo.run(&["wait", "t"]);
        assert_eq!(repo.why("t"), format!("t is ready: in {MERGED}"));
        repo.sh(&format!("git merge -q {MERGED}"));
        assert_eq!(repo.why("t"), "t is taken: already in main");
    });
}

#[test]
fn a_failed_check_is_named_with_its_line() {
    in_repo(|repo| {
        let check = "test ! -e t || { echo FAILED test_$((6 * 7)); false; }";
        let options = ["--max-failures", "1", "--check", check];
        repo.agent("fails", &options, "touch t");
        repo.agent("asks", &options, &format!("touch t; {}", ends_with("question")));
        for name in ["fails", "asks"] {
            let why = repo.run(&["why", name]);
            assert!(why.starts_with(&format!("{name} needs you: ")), "{why}");
            assert_eq!(
                [why.matches(check).count(), why.matches("test_42").count()],
                [1, 1],
                "{why}"
            );
        }
        repo.run(&["add", "-n", "plain", "--check", "test -e missing", "true"]);
        repo.work();
        assert_has(repo.why("plain"), "plain failed: the check \"test -e missing\" ended");
        repo.run(&["discard", "fails"]);
        assert_eq!(repo.run(&["why", "fails"]), "fails is dropped: discarded");
    });
}

#[test]
fn a_batch_answers_with_the_item_that_needs_its_user() {
    in_repo(|repo| {
        let prompt = format!("touch {{n}}; test {{n}} = 1 || {}", ends_with("question"));
        repo.run(&["agent", "claude", "-n", "b", "--in-order", "--each", "n=1,2,3", &prompt]);
        repo.work();
        assert_has(repo.why("b"), "; b.2 needs you: ");
        assert_has(repo.run(&["why", "b"]), "\nb.3 is waiting: it starts when b.2 is merged");

        repo.run(&["reply", "b.3", "true"]);
        assert_has(repo.why("b.3"), "b.3 is waiting: it starts when b.2 is merged");
        let list = repo.run(&["list"]);
        assert!(list.contains("after its earlier turn") && !list.contains("after b.3"), "{list}");
        for command in repo.advised("b") {
            if command != "leasehold start" {
                repo.follow(&command, "true");
            }
        }
    });
}

/// Queues work, and returns the word by which to ask about it.
fn cause(repo: &Repo<'_>, situation: &str) -> String {
    let fails = ["--max-failures", "1", "--check", "test ! -e t"];
    match situation {
        "a later turn" => {
            let first = repo.run(&["agent", "claude", "-n", "t", "touch other"]);
            repo.run(&["reply", "t", &ends_with("blocked")]);
            repo.work();
            return first;
        }
        "a merge" => {
            repo.complete("t", &[], "touch t");
            repo.run(&["merge", "t", "--check", "test ! -e t"]);
            repo.work();
            return "merge:t".into();
        }
        "a name that a newer task has" => {
            repo.agent("t", &fails, "touch t");
            let older = repo.show("t")["id"].as_str().unwrap().to_owned();
            repo.run(&["add", "-n", "t", "--hold", "true"]);
            return older;
        }
        "a branch that the user is trying" => {
            repo.agent("t", &fails, "touch t");
            repo.sh("git switch -q leasehold/t");
        }
        "a branch in another checkout" => {
            repo.agent("t", &fails, "touch t");
            repo.sh("git worktree add -q '../other one' leasehold/t");
        }
        "an erased variable" => {
            repo.agent("t", &[&fails[..], &["--env", "MODE=VALUE"]].concat(), "touch t");
        }
        "a plain command" => drop(repo.run(&["add", "-n", "t", "--env", "MODE=VALUE", "false"])),
        "an agent that runs as a command" => {
            let words = ["add", "-n", "t", "--worktree", "--check", "test ! -e t"];
            repo.run(&[&words[..], &["--", "claude", "touch t"]].concat());
        }
        _ => unreachable!("{situation}"),
    }
    repo.work();
    "t".into()
}

#[test]
fn every_command_of_why_is_accepted() {
    for situation in [
        "a later turn",
        "a merge",
        "a name that a newer task has",
        "a branch that the user is trying",
        "a branch in another checkout",
        "an erased variable",
        "a plain command",
        "an agent that runs as a command",
    ] {
        // The first command may change the state, so each gets its own repository.
        for place in 0..2 {
            in_repo(|repo| {
                repo.with_identity();
                let commands = repo.advised(&cause(repo, situation));
                assert_eq!(commands.len(), 2, "{situation}: {commands:?}");
                repo.follow(&commands[place], "touch reply");
            });
        }
    }
}

#[test]
fn the_advice_for_a_pause_ends_that_pause() {
    in_repo(|repo| {
        let id = repo.run(&["add", "-n", "t", "--hold", "true"]);
        repo.run(&["add", "-n", "t", "true"]);
        for scope in [&[][..], &["--kind", "command"], &["--target", "host"]] {
            repo.run(&[&["pause"], scope].concat());
        }
        for command in repo.advised(&id).iter().filter(|it| it.contains("resume")) {
            repo.follow(command, "");
        }
        assert_eq!(repo.advised(&id), ["leasehold start"]);
    });
}

#[test]
fn a_failed_check_that_was_fixed_by_hand_needs_only_a_merge() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("t", &["--max-failures", "1", "--check", "test ! -e bad"], "touch bad good");
        assert_eq!(repo.advised("t")[0], "leasehold reply t TEXT");
        repo.sh("git switch -q leasehold/t; git rm -q bad; git commit -qm fix; git switch -q main");
        assert_eq!(repo.advised("t")[0], "leasehold merge t");
        repo.run(&["merge", "t"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A good");
        assert_eq!(repo.agent_runs(), 1);
    });
}
