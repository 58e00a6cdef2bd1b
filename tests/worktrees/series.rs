//! The merged branch is exactly its listed results, with real git. `domain/series/` tests the rules themselves.

use super::merging::KEEP_BOTH;
use super::support::{MERGED, Repo, assert_has, in_repo};

impl Repo<'_> {
    fn item(&self, name: &str, script: &str) {
        self.complete(name, &["--stack"], script);
    }

    fn states<const N: usize>(&self, names: [&str; N]) -> [String; N] {
        names.map(|name| self.state(name))
    }
}

#[test]
fn a_discarded_result_that_a_pull_request_brings_anyway_stays_in_the_base() {
    in_repo(|repo| {
        repo.with_identity();
        repo.item("x", "seq 1 9 >x");
        repo.item("y", "seq 11 19 >y");
        repo.sh(&format!("git update-ref refs/remotes/origin/night {MERGED}"));
        repo.run(&["discard", "y"]);
        repo.item("undo", "rm x");
        repo.sh(&format!("git merge-base --is-ancestor origin/night {MERGED}"));

        repo.sh("git merge -q --squash origin/night; git commit -qm night");
        assert_eq!(repo.states(["x", "y", "undo"]), ["taken", "taken", "merged"]);
        repo.run(&["diff", "--merged", "--verify"]);
        assert_eq!(repo.sh(&format!("git diff --name-status main {MERGED} | xargs")), "D x");
        repo.run(&["verify"]);
    });
}

#[test]
fn verify_runs_the_due_check_and_no_agent() {
    in_repo(|repo| {
        let check = ["--check", "echo >>~/checks; test ! -e red && test -e lib -o ! -e user"];
        repo.commit("touch lib");
        repo.stacked("user", &check, "touch user");
        repo.work();
        repo.stacked("other", &check, "touch other");
        repo.work();
        assert_eq!(repo.sh("wc -l <~/checks"), "2", "each merge has the files of its task");

        repo.stacked("waiting", &[], "touch waiting");
        repo.commit("rm lib");
        assert_has(repo.run(&["report"]), "NOT READY  leasehold diff --merged main --verify");
        assert_has(repo.says(1, &["diff", "--merged", "--verify"]), "has just left out user");
        assert_has(repo.run(&["diff", "--merged", "--verify", "--stat"]), "it has left out user");
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), ("A other".into(), 2));
        assert_has(repo.problem("user"), "left out of leasehold-merged/main: with main at");

        repo.commit("touch red");
        assert_has(repo.says(1, &["diff", "--merged", "--verify"]), "main fails by itself");
        assert_has(repo.run(&["report", "--json"]), "the last try has failed, since main fails");

        repo.run(&["pause", "--all"]);
        let rebuilds =
            "SELECT id AS value FROM schedule_runs WHERE action_args LIKE '%is_rebuild%'";
        assert_eq!(repo.bench.texts(rebuilds).len(), 2);
        repo.commit("touch lib");
        assert_has(repo.says(1, &["diff", "--merged", "--verify"]), "does not start");
    });
}

#[test]
fn one_repair_on_request_resolves_the_conflict_of_all_results_with_the_base() {
    in_repo(|repo| {
        repo.repairs_with(KEEP_BOTH);
        for name in ["x", "y", "z"] {
            repo.stacked(name, &[], &format!("echo {name} >>a; touch {name}"));
            repo.work();
        }
        repo.commit("echo user >>a");
        repo.work();
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), (String::new(), 3));

        repo.run(&["merge", "x", "y", "z"]);
        repo.work();
        assert_eq!(repo.states(["x", "y", "z"]), ["merged"; 3]);
        assert_eq!((repo.merged_file("a"), repo.agent_runs()), ("a x y z user".into(), 4));
        repo.run(&["wait", "x", "y", "z"]);
        assert_eq!(repo.run(&["diff", "x", "--name-only"]), "a\nx");
        repo.run(&["discard", "y"]);
        repo.work();
        assert_eq!([repo.merged_file("a"), repo.changes(MERGED)], ["a x z user", "M a A x A z"]);
    });
}

#[test]
fn a_repair_joins_only_the_results_whose_lines_touch() {
    in_repo(|repo| {
        repo.commit("seq 20 >a");
        for (name, line) in [("x", 1), ("y", 10), ("z", 2)] {
            repo.stacked(name, &[], &format!("sed -i '{line}s/$/{name}/' a; touch {name}"));
            repo.work();
        }
        let conflict = |mark: &str, resolution: &str| {
            repo.commit(&format!("sed -i '1,2s/^/{mark}/; 10s/^/{mark}/' a"));
            repo.repairs_with(&format!("git show main:a | sed '{resolution}' >a"));
            repo.work();
        };
        let request = |words: &[&str]| {
            repo.run(words);
            repo.work();
            repo.sh(&format!("git show {MERGED}:a | grep '[x-z]' | xargs"))
        };
        conflict("u", "1s/$/x/; 2s/$/z/; 10s/$/y/");
        assert_eq!(request(&["merge", "x"]), "u1x u2z u10y");
        assert_eq!(request(&["discard", "y"]), "u1x u2z");

        conflict("v", "1s/$/x/; 2s/$/z/");
        request(&["discard", "z"]);
        assert_has(repo.problem("z"), "one repair has joined its lines with those of x");
        assert_eq!(request(&["merge", "x"]), "vu1x vu2z");
        assert_eq!(repo.states(["x", "z"]), ["merged"; 2]);
        assert_eq!(request(&["discard", "x", "z"]), "");
        assert_eq!(request(&["merge", "x"]), "");
        assert_eq!(request(&["merge", "x", "z"]), "vu1x vu2z");
    });
}

#[test]
fn a_discard_goes_through_once_the_user_has_undone_their_own_fix() {
    in_repo(|repo| {
        repo.item("x", "seq 9 >x; touch more");
        for (own, state) in [("echo fix >>x", "merged"), ("rm x", "discarded")] {
            repo.sh(&format!("git switch -q {MERGED}"));
            repo.commit(own);
            assert_has(repo.says(1, &["diff", "--merged", "--verify"]), "is checked out in");
            repo.sh("git switch -q main");
            repo.run(&["discard", "x"]);
            repo.work();
            assert_eq!(repo.state("x"), state);
        }
        assert_eq!(repo.changes(MERGED), "");
    });
}

#[test]
fn the_users_own_resolution_on_the_merged_branch_stays() {
    in_repo(|repo| {
        repo.with_identity();
        repo.item("x", "echo x >>a; touch x");
        repo.item("y", "echo y >>a; touch y");
        repo.commit("echo user >>a");
        repo.sh(&format!(
            "git switch -q {MERGED}; git merge -q main || {KEEP_BOTH}; touch glue; git add .
             git commit -qm resolved; git switch -q main"
        ));
        repo.run(&["discard", "x"]);
        repo.work();
        assert_eq!([repo.merged_file("a"), repo.changes(MERGED)], ["a y user", "M a A glue A y"]);
    });
}

#[test]
fn a_restore_gives_the_same_files_after_a_prune() {
    in_repo(|repo| {
        for name in ["x", "y", "z"] {
            repo.item(name, &format!("echo {name} >>a; touch {name}"));
        }
        let files = || repo.sh(&format!("git rev-parse {MERGED}^{{tree}}"));
        let before = files();
        repo.run(&["discard", "x", "y"]);
        repo.work();
        repo.run(&["prune"]);
        repo.sh("git reflog expire --expire=now --all; git gc -q --prune=now");
        repo.run(&["merge", "y", "x"]);
        repo.work();
        assert_eq!(files(), before);
    });
}

#[test]
fn folded_commits_undo_nothing_and_a_rebase_stays() {
    for (folding, parent) in
        [("reset -q --soft main; git commit -qm all", "main^"), ("rebase -q main", "main")]
    {
        in_repo(|repo| {
            repo.with_identity();
            let meanwhile = "(cd ~/repo; echo user >>a; git commit -qam user)";
            repo.item(
                "t",
                &format!("seq 9 >t; git add t; git commit -qm t; {meanwhile}; git {folding}"),
            );
            assert_eq!(
                repo.sh("git rev-parse leasehold/t^"),
                repo.sh(&format!("git rev-parse {parent}"))
            );
            assert_eq!(repo.sh(&format!("git diff --name-only main {MERGED}")), "t");
        });
    }
}

#[test]
fn the_branch_stays_under_a_rebase_and_attributes_count_in_every_directory() {
    in_repo(|repo| {
        repo.with_identity();
        repo.commit("echo 'b merge=union' >sub/.gitattributes");
        repo.add("x", &["--merge", "--squash"], "echo x >>sub/b");
        repo.complete("y", &[], "echo y >>sub/b");
        repo.sh(&format!(
            "GIT_SEQUENCE_EDITOR='sed -i s/pick/edit/' git rebase -qi main {MERGED} 2>&1"
        ));
        repo.run(&["merge", "y"]);
        repo.worker(&["--once"]).leaves_with(0);
        assert_has(repo.run(&["why", "merge:y"]), "finish the rebase");
        repo.sh("git rebase --continue 2>&1; git switch -q main");
        let _worker = repo.worker(&[]);
        repo.run(&["wait", "y"]);
        assert_eq!(repo.merged_file("sub/b"), "b x y");
    });
}

#[test]
fn verify_finds_a_branch_that_differs_from_its_record() {
    in_repo(|repo| {
        repo.with_identity();
        repo.item("x", "touch x");
        repo.sh("record=refs/leasehold/series/main
                 blob=$(git show $record:series.json | sed 's/\"offered\"/\"discarded\"/' | git hash-object -w --stdin)
                 tree=$(printf '100644 blob %s\\tseries.json\\n' $blob | git mktree)
                 git update-ref $record $(git commit-tree -p $record -m forged $tree)");
        let output = repo.program(&["verify"]).output().unwrap();
        assert_has(
            String::from_utf8_lossy(&output.stdout),
            "it has changes in x that no result has",
        );
        assert!(!output.status.success());
    });
}

#[test]
fn a_crash_between_the_moves_of_the_branch_and_its_record_loses_nothing() {
    in_repo(|repo| {
        repo.item("x", "echo x >>a");
        let record = "refs/leasehold/series/main";
        let before = repo.sh(&format!("git rev-parse {record}"));
        repo.commit("echo user >>a");
        repo.work();
        repo.sh(&format!("git update-ref {record} {before}"));
        assert_eq!(repo.show("x")["work"]["reason"], "set_aside");
        repo.item("y", "touch y");
        assert_eq!(repo.show("x")["work"]["reason"], "set_aside");
    });
}

#[test]
fn init_names_the_rule_that_a_changelog_lacks() {
    in_repo(|repo| {
        repo.commit("touch CHANGELOG.md NEWS; echo 'NEWS merge=union' >.gitattributes");
        let said = repo.says(0, &["init", "--no-try", "--check", "true"]);
        assert_has(&said, "add `/CHANGELOG.md merge=union` to .gitattributes");
        assert!(!said.contains("NEWS"), "{said}");
    });
}
