//! A new dependency on its way through checks, replies and merges.

use crate::worktrees::merging::KEEP_BOTH;
use crate::worktrees::support::{COMMIT, MERGED, Repo, assert_has, in_repo};

/// Stands in for `npm install`. It fails on conflict markers, and notes each run.
const INSTALL: &str = r#"echo >>~/installs; test -z "$(grep '^<<<' package.json)" || { touch ~/choked; exit 1; }
    for name in $(sed -n 's/^"\(.*\)": "1",$/\1/p' package.json); do
        mkdir -p node_modules/$name; echo '{"version": "1"}' >node_modules/$name/package.json
    done"#;
const CHECK: &str = r#"for name in $(sed -n 's/^"\(.*\)": "1",$/\1/p' package.json); do test -d node_modules/$name || exit 1; done"#;
const SETUP: &str = "test $LEASEHOLD_INSTALLED || sh ~/install";

fn node_project(repo: &Repo<'_>) {
    std::fs::write(repo.bench.file("install"), INSTALL).unwrap();
    repo.sh(&format!(
        r#"printf '{{"dependencies": {{\n"base": "1",\n"base": "1"}}}}\n' >package.json; echo node_modules >>.gitignore
           git add .; {COMMIT} -m node; sh ~/install; rm ~/installs"#
    ));
}

fn adding(name: &str) -> String {
    format!(r#"sed -i '1a "{name}": "1",' package.json"#)
}

#[test]
fn the_setup_installs_a_new_dependency_for_the_check_a_reply_and_a_repair() {
    in_repo(|repo| {
        node_project(repo);
        let options = ["--merge", "--setup", SETUP, "--check", CHECK];
        assert_eq!(repo.agent("none", &options, "touch x"), "");
        assert!(!repo.bench.file("installs").exists());
        repo.repairs_with(&format!("test -d node_modules/right && {KEEP_BOTH}"));
        assert_eq!(repo.agent("left", &options, &adding("left")), "");
        repo.run(&["reply", "left", "test -d node_modules/left && touch replied"]);
        repo.work();
        assert_eq!(repo.agent("right", &options, &adding("right")), "");
        assert_eq!(
            repo.sh(&format!("git show {MERGED}:package.json | grep -c 'left\\|right'")),
            "2"
        );
        assert_eq!(
            (repo.changes(MERGED).as_str(), repo.agent_runs()),
            ("M package.json A replied A x", 5)
        );
        assert!(!repo.bench.file("choked").exists());
        repo.assert_tidy();
        repo.sh(&format!("git merge -q {MERGED}"));
        let submit = [
            &["agent", "claude", "-n", "next", "test -d node_modules/left && touch y"],
            &options[..],
        ]
        .concat();
        assert_has(repo.says(0, &submit), "your checkout lacks its dependency");
        repo.work();
        assert_eq!((repo.state("next").as_str(), repo.agent_runs()), ("merged", 6));
    });
}

#[test]
fn checks_without_a_setup_get_that_of_merged_work() {
    in_repo(|repo| {
        node_project(repo);
        repo.complete("before", &["--merge", "--check", CHECK], "touch x");
        repo.complete("adds", &["--merge", "--setup", SETUP, "--check", CHECK], &adding("extra"));
        repo.complete("after", &["--merge", "--check", CHECK], "touch y");
        assert_eq!(repo.changes(MERGED), "M package.json A x A y");
    });
}

#[test]
fn an_outage_of_the_registry_drops_no_merged_work() {
    in_repo(|repo| {
        node_project(repo);
        let options = ["--merge", "--setup", SETUP, "--check", CHECK];
        repo.complete("adds", &options, &adding("extra"));
        repo.sh("mv ~/install ~/down");
        repo.complete("next", &["--merge"], "touch x");
        assert_has(repo.problem("next"), "also for the work that is already merged");
        assert_eq!(repo.changes(MERGED), "M package.json");
        repo.add("more", &options, &adding("more"));
        repo.work();
        assert_has(repo.run(&["report"]), "before the check, the setup command failed");
        repo.sh("mv ~/down ~/install");
        repo.run(&["merge", "next"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "M package.json A x");
    });
}

#[test]
fn a_setup_that_fails_everywhere_is_not_blamed_on_the_work() {
    in_repo(|repo| {
        let options = ["--setup", "test ! -e ~/down", "--check", "true"];
        for (name, scope) in [("first", "without this task"), ("second", "for the work that is")] {
            repo.agent(name, &options, &format!("touch {name}"));
            repo.sh("touch ~/down");
            repo.forget_passes();
            repo.run(&["merge", name]);
            repo.work();
            assert_has(repo.problem(name), &format!(", also {scope}"));
            repo.sh("rm ~/down");
            repo.run(&["merge", name]);
            repo.work();
        }
        assert_eq!((repo.changes(MERGED), repo.agent_runs()), ("A first A second".into(), 2));
    });
}

#[test]
fn a_tree_that_lacks_a_package_buys_no_run_and_a_merge_can_get_a_setup() {
    in_repo(|repo| {
        node_project(repo);
        assert_eq!(repo.agent("first", &["--merge", "--check", CHECK], "touch x"), "");
        assert_has(
            repo.agent("offline", &["--check", CHECK], &adding("extra")),
            "lacks the new dependency extra@1",
        );
        repo.agent(
            "t",
            &["--merge", "--network", "--check", CHECK],
            &format!("{}; sh ~/install", adding("extra")),
        );
        assert_has(repo.problem("t"), "lacks the new dependency extra@1");
        repo.run(&["merge", "t", "--setup", "sh ~/install"]);
        repo.work();
        assert_eq!((repo.state("t").as_str(), repo.agent_runs()), ("merged", 3));
    });
}

#[test]
fn an_agent_is_told_once_why_its_dependency_cannot_be_installed() {
    in_repo(|repo| {
        node_project(repo);
        let setup = "test $LEASEHOLD_INSTALLED || { echo no such version; false; }";
        assert_has(
            repo.agent("t", &["--setup", setup, "--check", "true"], &adding("typo")),
            "typo@1 is not installed",
        );
        assert_has(repo.sh("cat ~/prompt"), "no such version");
        assert_eq!(repo.agent_runs(), 2);
        repo.run(&["reply", "t", "sed -i /typo/d package.json; touch x"]);
        repo.work();
        assert_eq!((repo.attention("t").as_str(), repo.agent_runs()), ("", 3));
    });
}

#[test]
fn a_setup_that_cannot_run_twice_leaves_the_verdict_to_the_check() {
    in_repo(|repo| {
        let options = ["--setup", "mkdir target", "--check", "test -d target"];
        assert_eq!(repo.agent("t", &options, "echo {} >package.json"), "");
    });
}

#[test]
fn work_that_breaks_the_setup_gets_no_check_mark() {
    in_repo(|repo| {
        let options = ["--setup", "! grep -s broken requirements.txt", "--check", "true"];
        let script = "echo '# broken' >requirements.txt";
        repo.agent("agent", &options, script);
        repo.add("command", &options, script);
        repo.work();
        for name in ["agent", "command"] {
            assert_has(repo.attention(name), "with this work, the setup command failed");
        }
        assert_eq!(repo.agent_runs(), 1);
    });
}

#[test]
fn a_merge_whose_new_dependency_meets_an_outage_says_how_to_try_again() {
    in_repo(|repo| {
        node_project(repo);
        repo.complete("adds", &["--setup", SETUP, "--check", CHECK], &adding("extra"));
        repo.sh("mv ~/install ~/down");
        repo.run(&["merge", "adds"]);
        repo.work();
        assert_has(repo.problem("adds"), "if its registry was down, `leasehold merge ");
    });
}

#[test]
fn a_copied_build_that_names_the_checkout_gives_no_check_mark() {
    in_repo(|repo| {
        repo.sh(&format!(
            r#"echo true >code.sh; echo target >.worktreeinclude; git add .; {COMMIT} -m code
               mkdir -p target/cmake; touch target/cmake/CMakeCache.txt; echo "sh $PWD/code.sh" | tee target/cmake/run >target/run"#
        ));
        let agent = |name, check| {
            repo.agent(name, &["--max-failures", "1", "--check", check], "echo false >code.sh")
        };
        assert_has(agent("cmake", "sh target/cmake/run"), "cannot open target/cmake/run");
        assert_has(agent("other", "sh target/run"), "a copy of target/run, which names");
        assert_eq!(agent("unused", "test -e target/run"), "");
        repo.complete("command", &[], "test -e target/cmake/run -a target/run -ot code.sh");
    });
}

#[test]
fn go_and_pre_commit_find_the_users_caches_and_can_write_to_their_own() {
    in_repo(|repo| {
        repo.sh(&format!(
            "echo 'module a' >go.mod; git add .; {COMMIT} -m go; cd; mkdir -p .cache/go-build/00 .cache/pre-commit
             cd .cache; echo users | tee go-build/00/old-a go-build/trim.txt pre-commit/db.db >pre-commit/.lock"
        ));
        let script = "cd $GOCACHE && cat 00/old-a >$OLDPWD/x && echo own | tee 00/new-a trim.txt ../pre-commit/db.db ../pre-commit/.lock";
        assert_eq!(repo.agent("t", &["--check", "test $GOCACHE = ~/.cache/go-build"], script), "");
        assert_eq!(repo.sh("cd ~/.cache; find . -type f | xargs cat | uniq -c | xargs"), "4 users");
        assert_eq!(repo.sh("git show leasehold/t:x"), "users");
    });
}

#[test]
fn the_name_of_the_tree_stays_out_of_the_lock_file() {
    in_repo(|repo| {
        let install = r#"echo "{\"name\": \"${PWD##*/}\"}" >package-lock.json"#;
        repo.sh(&format!("{install}; git add .; {COMMIT} -m lock"));
        repo.complete("setup", &["--setup", install], "touch x");
        repo.agent("agent", &[], &format!("{install}; touch x"));
        assert_eq!(
            ["setup", "agent"].map(|name| repo.changes(&format!("leasehold/{name}"))),
            ["A x"; 2]
        );
    });
}
