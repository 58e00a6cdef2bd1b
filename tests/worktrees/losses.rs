//! Committing a tree, removing it and merging its branch lose nothing.

use leasehold::types::TreeState;

use crate::worktrees::support::{COMMIT, assert_has, in_repo};

#[test]
fn no_commit_of_the_branch_has_a_link_into_the_checkout() {
    for script in [
        "ln -s ~/repo/data .",
        "ln -sr ~/repo/data other",
        "ln -s /usr data",
        "rm -r sub; ln -s /usr sub",
        "rm -r sub; ln -s ~/repo/sub .",
        &format!("ln -s ~/repo/data .; git add .; {COMMIT} -m link"),
    ] {
        in_repo(|repo| {
            repo.sh("mkdir data; touch data/only sub/only.log; echo data/ >.git/info/exclude");
            repo.complete("t", &[], &format!("ln -s a inner; {script}"));
            assert_has(repo.attention("t"), "was not committed");
            assert_eq!(
                repo.sh("git log --all --not main --format= --name-only"),
                "inner",
                "{script}"
            );
            assert_eq!(repo.sh("git merge -q leasehold/t; ls data"), "only");
            repo.assert_tidy();
        });
    }
}

#[test]
fn absolute_links_within_the_tree_work_after_the_merge() {
    in_repo(|repo| {
        repo.complete(
            "t",
            &[],
            "ln -s $PWD/a sub/up; ln -s $PWD/sub/b sub/near; ln -s $PWD root; ln -s /usr far",
        );
        assert_eq!(
            repo.sh("git merge -q leasehold/t; readlink sub/up sub/near root far"),
            "../a\nb\n.\n/usr"
        );
        repo.assert_tidy();
    });
}

#[test]
fn every_edit_is_committed_whatever_the_index_says() {
    in_repo(|repo| {
        for hide in [
            "git update-index --assume-unchanged a sub/b",
            "git update-index --skip-worktree a sub/b",
            "git update-index --skip-worktree a; git update-index --assume-unchanged a",
            "rm $(git rev-parse --git-path index)",
            "echo garbage >$(git rev-parse --git-path index)",
        ] {
            let tree =
                repo.complete("t", &["--check", "true"], &format!("{hide}; echo new >a; rm sub/b"));
            assert_eq!(
                (repo.changes(&tree.branch.unwrap()), repo.attention("t")),
                ("M a D sub/b".into(), "".into()),
                "{hide}"
            );
        }
    });
}

#[test]
fn results_are_no_caches_and_no_output_of_the_check() {
    in_repo(|repo| {
        repo.sh("printf 'out/\ncoverage/\n' >.git/info/exclude");
        for (file, check) in [
            ("out/target/x.csv", "true"),
            ("target/x.csv", "true"),
            ("out/_build/x", "true"),
            ("out/job.o", "true"),
            ("coverage/chr1.bed", "true"),
            ("out/x", "echo checked >>out/x"),
            ("out/x", "mv out/x out/checked"),
        ] {
            let tree = repo.complete(
                "t",
                &["--check", check],
                &format!("mkdir -p $(dirname {file}); echo 1 >{file}"),
            );
            assert_eq!(tree.state, TreeState::Kept, "{file}, {check}");
        }
    });
}

#[test]
fn the_users_stash_and_configuration_survive_an_agent() {
    in_repo(|repo| {
        let before =
            repo.sh("echo mine >a; git stash -q; echo later >a; git stash list --format='%H %gs'");
        assert_has(repo.agent("t", &[], "git stash; git stash pop"), "popped your stash");
        assert_eq!(repo.sh("git stash list --format='%H %gs'"), before);
        assert_eq!(
            repo.agent(
                "t",
                &[],
                "echo other >a; git -C ~/repo checkout a; git -C ~/repo stash pop"
            ),
            "",
            "the user may pop it"
        );
        for place in ["--worktree", "--in-place"] {
            repo.agent(
                "t",
                &[place, "--max-failures", "1"],
                "install -m 444 /dev/null ~/repo/.git/config.lock; kill -9 $PPID",
            );
            repo.sh("git config a.b c");
        }
    });
}

#[test]
fn work_that_a_merge_would_lose_or_overwrite_is_named() {
    in_repo(|repo| {
        repo.sh("echo mine | tee .env sub/only.log");
        for (script, expected) in [
            ("echo theirs >.env; git add -f .env", "a merge would overwrite your ignored .env"),
            ("rm -r sub; touch sub", "a merge would overwrite your ignored sub/only.log"),
            (
                "mkdir .env; touch .env/x; git add -f .env",
                "a merge would overwrite your ignored .env",
            ),
            ("echo new >a; git stash; touch x", "it left work in your stash"),
            (
                &format!("git switch -c own; ln -s ~/repo up; git add .; {COMMIT} -m x"),
                "do not merge the branch own",
            ),
        ] {
            assert_has(repo.agent("t", &[], script), expected);
        }
    });
}

#[test]
fn an_agents_results_are_no_build_and_no_output_of_the_check() {
    in_repo(|repo| {
        repo.sh(&format!(r#"mkdir out; touch out/a.js; echo out/ >.gitignore; echo '{{"main": "out/a.js"}}' >package.json; git add .; {COMMIT} -m out"#));
        for check in ["true", "gzip out/x.csv", "echo 2 >out/x.csv"] {
            repo.agent("t", &["--check", check], "echo 1 >out/x.csv");
            assert_eq!(repo.show("t")["worktree"]["state"], "kept", "{check}");
        }
    });
}
