//! Running a result by hand with the commands of `show`, and what becomes of the user's own changes.

use std::fs;

use super::states::ends_with;
use super::support::{MERGED, Repo, assert_has, exits, gate, in_repo};

const ENTER: &str = "to try it";
const CHECK: &str = "then check it";
const RESUME: &str = "to continue its session there";

impl Repo<'_> {
    /// The value of a line of `show`.
    fn shown(&self, task: &str, label: &str) -> Option<String> {
        let shown = self.run(&["show", task]);
        shown.lines().find_map(|line| Some(line.strip_prefix(label)?.strip_prefix(": ")?.into()))
    }

    /// Runs a script where `show` sends its reader, who starts in another directory.
    #[track_caller]
    fn by_hand(&self, task: &str, script: &str) -> String {
        self.sh(&format!("cd /; {} || exit 1; {script}", self.shown(task, ENTER).unwrap()))
    }

    /// Replies, and returns the words of the files that the agent finds.
    fn seen_by_reply(&self, task: &str, files: &str) -> String {
        self.run(&["reply", task, &format!("cat {files} >~/seen; touch more")]);
        self.work();
        self.sh("xargs <~/seen")
    }
}

#[test]
fn the_commands_run_the_result_in_its_directory_and_with_its_account() {
    in_repo(|outer| {
        let repo = Repo::named(outer.bench, "it's here");
        let check = "test -e \"new file\" && pwd";
        let words = ["agent", "claude", "-n", "t", "--check", check, "touch 'new file'"];
        let mut submit = repo.program(&words);
        exits(0, submit.current_dir(repo.root.join("sub")).env("CLAUDE_CONFIG_DIR", "/my work"));
        assert_eq!(repo.shown("t", ENTER), None);
        repo.work();

        let shown = repo.run(&["show", "t"]);
        assert!(shown.starts_with("title: touch 'new file'\nstate: ready\n"), "{shown}");
        let directory = repo.by_hand("t", &repo.shown("t", CHECK).unwrap());
        assert!(directory.ends_with("/it's here/sub"), "{directory}");
        let session = repo.shown("t", "session").unwrap();
        let resume = format!("CLAUDE_CONFIG_DIR='/my work' claude --resume {session}");
        assert_eq!(repo.shown("t", RESUME), Some(resume.clone()));

        // A checkout without the branch has other code, so only the session is left.
        repo.sh("git switch -q main; git merge -q leasehold/t; git branch -qd leasehold/t");
        assert_eq!(repo.by_hand("t", "git branch --show-current"), "main");
        assert_eq!([repo.shown("t", CHECK), repo.shown("t", RESUME)], [None, Some(resume)]);
    });
}

#[test]
fn work_that_is_running_or_discarded_has_no_commands() {
    in_repo(|repo| {
        repo.agent("t", &[], "touch t");
        let first = repo.show("t")["id"].as_str().unwrap().to_owned();
        assert!(repo.shown(&first, RESUME).is_some());
        repo.run(&["reply", "t", &gate("reply")]);
        let _worker = repo.worker(&[]);
        repo.until_at("reply");
        assert_eq!([repo.shown(&first, ENTER), repo.shown(&first, RESUME)], [None, None]);
        repo.open("reply");
        repo.run(&["wait", "t"]);
        repo.run(&["discard", "t"]);
        assert_eq!([repo.shown("t", ENTER), repo.shown("t", RESUME)], [None, None]);
    });
}

#[test]
fn a_custom_kind_keeps_what_precedes_its_agent() {
    in_repo(|repo| {
        let kinds = r#"
            kind.own = { format = "claude", command = ["env", "A=b c", "claude", "-p", "{prompt}"] }
            kind.hidden = { format = "claude", command = ["sh", "-c", 'claude "$@"', "-", "{prompt}"] }"#;
        repo.sh("mkdir -p ~/.config/leasehold");
        fs::write(repo.bench.file(".config/leasehold/config.toml"), kinds).unwrap();
        for kind in ["own", "hidden"] {
            repo.run(&["agent", kind, "-n", kind, "touch t"]);
        }
        repo.work();
        assert_has(repo.shown("own", RESUME).unwrap(), "env 'A=b c' claude --resume ");
        assert_eq!(repo.shown("hidden", RESUME), None);
        assert_has(repo.shown("hidden", "note").unwrap(), "does not know how");
    });
}

#[test]
fn a_reply_keeps_the_commits_of_the_user_wherever_the_work_is() {
    let take = format!("git merge -q {MERGED}");
    let squash = format!("git merge -q --squash {MERGED}; git commit -qm squashed");
    for (option, before) in
        [("--no-merge", ":"), ("--stack", ":"), ("--stack", &take), ("--stack", &squash)]
    {
        in_repo(|repo| {
            repo.with_identity();
            repo.agent("t", &[option], "seq 6 >t");
            repo.by_hand("t", "echo own >own; echo 7 >>t; git add .; git commit -qm own");
            repo.sh(&format!("git switch -q main; {before}"));
            repo.sh("echo newer >a; git commit -qam newer");
            repo.agent("later", &["--stack"], "touch later");
            assert_eq!(repo.seen_by_reply("t", "own t"), "own 1 2 3 4 5 6 7", "{before}");
            if option == "--stack" {
                assert_eq!(repo.merged_file("own"), "own", "{before}");
            }
        });
    }
}

#[test]
fn a_reply_starts_from_a_branch_that_is_still_checked_out_and_warns_of_its_edits() {
    for script in ["touch t".into(), format!("touch t; {}", ends_with("question"))] {
        in_repo(|repo| {
            repo.with_identity();
            repo.agent("t", &[], &script);
            repo.by_hand("t", "echo own >t; git commit -qam own; echo edit >>t");
            assert_has(repo.says(0, &["reply", "t", "cp t copy"]), "uncommitted changes in");
            repo.work();
            let branch = repo.shown("t", "branch").unwrap();
            assert_eq!(repo.sh(&format!("git show {branch}:copy")), "own");
            assert_eq!(repo.sh("xargs <t"), "own edit");
        });
    }
}

#[test]
fn a_reply_says_that_it_leaves_a_branch_that_is_checked_out() {
    in_repo(|repo| {
        repo.agent("t", &[], "touch t");
        repo.by_hand("t", "true");
        assert_has(repo.says(0, &["reply", "t", "touch more"]), "continues on a new one");
        repo.work();
        assert_eq!(repo.shown("t", "branch").unwrap(), "leasehold/t-2");
    });
}

#[test]
fn a_passed_check_does_not_vouch_for_later_commits() {
    in_repo(|repo| {
        let is_outdated = || repo.run(&["report"]).contains("has changed since");
        repo.with_identity();
        repo.agent("t", &["--check", "test -e t"], "touch t");
        assert!(!is_outdated());
        repo.by_hand("t", "echo own >t; git commit -qam own; git switch -q main");
        assert!(is_outdated());
        repo.run(&["merge", "t"]);
        repo.work();
        assert!(!is_outdated());
    });
}

#[test]
fn a_reply_says_when_git_cannot_look_for_edits() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("t", &[], "touch t");
        repo.by_hand("t", "echo damaged >$(git rev-parse --git-path index)");
        assert_has(repo.says(0, &["reply", "t", "cp t copy"]), "cannot look for changes in");
    });
}

#[test]
fn edits_in_a_kept_worktree_outlast_a_merge_and_reach_the_next_turn() {
    let take = format!("git merge -q {MERGED}");
    for (before, words) in [
        (":", &["merge", "t"][..]),
        (&take, &["clean"]),
        // The worker rebuilds the merged branch.
        ("echo other >later; git add .; git commit -qm other", &["report"]),
    ] {
        in_repo(|repo| {
            repo.with_identity();
            repo.agent("t", &["--stack"], "seq 6 >t; echo ignored >run.log");
            repo.agent("later", &["--stack"], "echo later >later");
            let edit = "echo own >own; git add .; git commit -qm own; echo 7 >>t; echo new >new";
            assert_eq!(repo.by_hand("t", &format!("{edit}; cat run.log")), "ignored");
            repo.sh(before);
            repo.run(words);
            repo.work();
            let seen = repo.seen_by_reply("t", "own new t");
            assert_eq!(seen, "own new 1 2 3 4 5 6 7", "{words:?}");
            assert_eq!(repo.merged_file("new"), "new", "{words:?}");
        });
    }
}

#[test]
fn cleaning_a_kept_worktree_leaves_its_edits_on_the_branch() {
    in_repo(|repo| {
        repo.with_identity();
        repo.agent("t", &["--stack"], "seq 6 >t; echo ignored >run.log");
        repo.by_hand("t", "echo 7 >>t; echo new >new");
        repo.sh(&format!("git merge -q {MERGED}"));
        repo.run(&["clean", "--worktrees"]);
        assert_eq!(repo.sh("git show leasehold/t:t leasehold/t:new | xargs"), "1 2 3 4 5 6 7 new");
    });
}
