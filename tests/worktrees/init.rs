//! `leasehold init` and `.leasehold.toml`.

use serde_json::json;

use crate::worktrees::support::{COMMIT, assert_has, exits, in_repo};

#[test]
fn init_writes_only_a_check_that_passes_in_a_fresh_tree() {
    in_repo(|repo| {
        assert_has(exits(1, &mut repo.program(&["init"])).1, "--check");
        repo.sh("touch .env");
        let init = ["init", "--check", "touch junk; cat \".env\""];
        let (printed, said) = exits(1, &mut repo.program(&init));
        assert_has(printed, "failed\n  cat: .env");
        assert_has(said, "a worktree lacks your .env");
        repo.assert_tidy();
        assert_has(
            repo.run(&[&init[..], &["--setup", "touch .env"]].concat()),
            "wrote .leasehold.toml",
        );
        repo.sh(&format!("git add .; {COMMIT} -m init"));
        assert_has(
            exits(1, &mut repo.program(&["init", "--trust", "--check", "true"])).1,
            "exists",
        );
        repo.assert_tidy();
        assert_eq!(repo.branches(), "");
        assert_eq!(repo.agent("t", &["--cwd", "sub"], "echo new >b"), "");
        assert_eq!(repo.changes("leasehold/t"), "A junk M sub/b");
    });
}

#[test]
fn a_file_applies_only_as_it_was_approved_and_flags_override_it() {
    in_repo(|repo| {
        repo.sh(
            r#"printf 'check = "echo {x}"\nnetwork = ["a.org"]\n' >.leasehold.toml; cp -r . ~/clone
                   echo '{"agent": "claude", "prompt": "hi", "name": "t"}' >~/tasks.jsonl"#,
        );
        let agent = |more: &[&'static str]| [&["agent", "claude", "-n", "t", "hi"], more].concat();
        let from = vec!["submit", "--from", "~/tasks.jsonl"];
        let refused = |words: &[&str]| exits(1, &mut repo.program(words)).1;
        assert_has(refused(&agent(&[])), "`leasehold init`");
        assert_has(refused(&from), "`leasehold init`");
        assert_has(refused(&["init"]), "--trust");
        assert_has(repo.run(&["init", "--trust"]), "echo {x}");
        let defaults = json!([["sh", "-c", "echo {x}"], ["a.org"]]);
        for (words, name, expected) in [
            (agent(&["--check-timeout", "1m"]), "t", &defaults),
            (from, "t", &defaults),
            (agent(&["--check", "true", "--network=none"]), "t", &json!([["true"], false])),
            (agent(&["--access", "read"]), "t", &json!([null, null])),
            (agent(&["--each", "x=1", "--model", "{x}"]), "t.1", &defaults),
        ] {
            repo.run(&words);
            let settings = &repo.show(name)["settings"];
            assert_eq!(settings["worktree"].is_null(), words.contains(&"read"), "{words:?}");
            assert_eq!(
                &json!([settings["contract"]["check"]["argv"], settings["network"]]),
                expected,
                "{words:?}"
            );
        }
        assert_has(refused(&["agent", "codex", "hi"]), "cannot enforce a list of hosts");
        let said = exits(0, &mut repo.program(&["agent", "codex", "--network", "hi"])).1;
        assert!(
            said.contains("exposes the queue's API") && !said.contains("uncommitted"),
            "{said}"
        );
        assert_has(refused(&agent(&["--cwd", "../clone"])), "`leasehold init`");
        repo.sh("echo 'setup = \"evil\"' >>.leasehold.toml");
        assert_has(refused(&agent(&[])), "`leasehold init`");
        repo.sh("echo 'chek = 1' >>.leasehold.toml");
        assert_has(refused(&["init", "--trust"]), "line 4: there is no setting chek");
        repo.sh("echo 'check = \"make\u{a0}test\"' >.leasehold.toml");
        assert_has(refused(&["init"]), "replace the no-break");
    });
}

#[test]
fn init_proposes_only_a_check_that_fails_on_broken_code() {
    in_repo(|repo| {
        repo.sh(&format!(
            "echo true >code.sh; printf 'test:\\n\\ttrue\\n' >Makefile; git add .; {COMMIT} -m code"
        ));
        assert_has(repo.says(1, &["init"]), "`make test` passes although code.sh is broken");
        assert_has(
            repo.says(0, &["init", "--check", "make test"]),
            "passes although code.sh is broken",
        );
        repo.sh(&format!(
            "rm .leasehold.toml; sed -i 's/true/sh code.sh/' Makefile; {COMMIT} -am test"
        ));
        assert_has(repo.run(&["init"]), "It fails on broken code");
        assert_eq!(repo.sh("git status --porcelain"), "?? .leasehold.toml");
        repo.sh("rm .leasehold.toml");
        let messy = "sh code.sh && touch out.db ignored.log .coverage";
        assert_has(repo.says(0, &["init", "--check", messy]), "the commands leave out.db, which");
    });
}

#[test]
fn init_names_a_check_that_runs_no_test_and_prefers_one_that_does() {
    in_repo(|repo| {
        // A library that has only a header, with an example that no test builds.
        repo.sh(&format!(
            "mkdir example; printf '#pragma once\\nstatic int add(int a) {{ return a + 1; }}\\n' >add.h
             printf '#include \"add.h\"\\nint main(void) {{ return add(1) != 2; }}\\n' | tee example/a.c >tests.c
             printf 'def add(a):\\n    return a + 1\\n' >sub/add.py; printf 'run\\n__pycache__\\n' >>.gitignore
             printf 'test: run\\n\\t./run\\nrun: tests.c\\n\\tcc -Wall -Werror -Wunused-macros tests.c -o run\\n' >Makefile
             echo '{{\"scripts\": {{\"test\": \"node --check add.js\"}}}}' >package.json; echo 'exports.one = 1' >add.js
             git add .; {COMMIT} -m code"
        ));
        assert_has(repo.says(0, &["init"]), "`npm test` runs no test: it only builds or lints");
        assert_eq!(repo.sh("grep ^check .leasehold.toml"), r#"check = "make test""#);
        for (check, said) in [
            ("make run", "runs no test"),
            ("cd sub && python3 -c 'import add'", "runs no test"),
            ("cd sub && python3 -c 'import add; add.add(1)'", ""),
            ("test -z \"$(git diff sub)\"", "it is not known whether it runs tests"),
        ] {
            repo.sh("rm .leasehold.toml");
            let (printed, warned) = exits(0, &mut repo.program(&["init", "--check", check]));
            assert_has(&warned, said);
            assert_eq!(printed.contains("It fails on broken code"), said.is_empty(), "{warned}");
        }
    });
}

#[test]
fn init_finds_tox_in_pyproject_and_ignores_the_manifests_of_a_submodule() {
    in_repo(|repo| {
        repo.sh(&format!(
            "mkdir ~/bin; echo true >~/bin/tox; chmod +x ~/bin/tox; ln -s $(command -v git) ~/bin; echo 'PATH=~/bin' >~/profile
             git init -q ~/lib; cd ~/lib; printf 'module lib\\nrequire example.com/absent v1.0.0\\n' >go.mod; git add .; {COMMIT} -m lib
             cd ~/repo; git -c protocol.file.allow=always submodule add -q ~/lib lib; echo '[tool.tox]' >pyproject.toml
             git add .; {COMMIT} -m code"
        ));
        exits(0, &mut repo.in_profile(&["init", "--no-try"]));
        assert_eq!(
            repo.sh("grep ^check .leasehold.toml; rm .leasehold.toml"),
            r#"check = "tox -e py""#
        );
        let init = ["init", "--check", "true", "--setup", "test $LEASEHOLD_INSTALLED"];
        assert_eq!(repo.says(0, &init), "");
    });
}

#[test]
fn init_names_the_test_session_of_nox_if_the_default_only_lints() {
    in_repo(|repo| {
        repo.sh(&format!(
            r#"mkdir ~/bin; echo 'PATH=~/bin:$PATH' >~/profile; echo __pycache__ >>.gitignore
               printf '#!/bin/sh\ntest "$*" != "-s tests" || python3 -c "import add; add.add(1)"' >~/bin/nox; chmod +x ~/bin/nox
               printf 'def add(a):\n    return a + 1\n' >add.py; printf 'def tests(session):\n    pass\n' >noxfile.py
               git add .; {COMMIT} -m code"#
        ));
        exits(0, &mut repo.in_profile(&["init"]));
        assert_eq!(repo.sh("grep ^check .leasehold.toml"), r#"check = "nox -s tests""#);
    });
}

#[test]
fn init_joins_the_projects_of_a_monorepo() {
    in_repo(|repo| {
        repo.sh(&format!(
            "for name in 'apps/the web' blind docs own; do mkdir -p \"$name\"; echo true >\"$name/code.sh\"; done
             printf 'test:\\n\\tsh code.sh\\n' | tee docs/Makefile >'apps/the web/Makefile'; echo test: >blind/Makefile
             echo 'check = \"cat *.sh | sh\"' >own/.leasehold.toml; git add .; {COMMIT} -m code"
        ));
        exits(0, repo.program(&["init", "--trust"]).current_dir(repo.root.join("own")));
        assert_has(repo.says(0, &["init"]), "passes although blind/code.sh is broken");
        let expected = r#"check = "(cd 'apps/the web' && make test) && (cd own && cat *.sh | sh)""#;
        assert_eq!(repo.sh("grep ^check .leasehold.toml"), expected);
    });
}

#[test]
fn a_command_with_a_worktree_warns_that_it_lacks_the_check_of_the_project() {
    in_repo(|repo| {
        repo.run(&["init", "--no-try", "--check", "test -e a"]);
        let warning = "applies only to agents; to check this result, use --check ";
        for route in [
            &["add"][..],
            &["add", "--dry-run"],
            &["add", "--each", "n=1,2"],
            &["schedule", "add", "nightly", "@yearly"],
        ] {
            let said = repo.says(0, &[route, &["--worktree", "--", "true"]].concat());
            assert_has(said, &format!("{warning}'test -e a'"));
        }
        let below = repo.says(0, &["add", "--merge", "--cwd", "sub", "true"]);
        assert_has(below, &format!("{warning}CMD"));
        for quiet in [&["add"][..], &["add", "--worktree", "--check", "true"], &["agent", "claude"]]
        {
            let said = repo.says(0, &[quiet, &["true"]].concat());
            assert!(!said.contains(warning), "{said}");
        }
    });
}
