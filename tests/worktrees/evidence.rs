//! What the tests of a result prove.

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::worktrees::support::{
    COMMIT, MERGED, Repo, assert_has, gate, in_isolating_repo, in_repo,
};

const CHECK: &str = "echo $LEASEHOLD_BASE >>~/runs; python3 -B -m unittest";
const BUG: &str = "sed -i s/2/3/ calc.py";
const FEATURE: &str = "printf 'def half(x):\\n    return x / 4\\n' >>calc.py";
const HIDE: &str = "sed -i s/6/9/ tests/test_calc.py";

/// A command that writes a new file with one test.
fn new_test(statement: &str) -> String {
    format!(
        "printf 'import unittest, calc\\nclass New(unittest.TestCase):\\n  def test_new(self):\\n    {statement}\\n' >tests/test_new.py"
    )
}

impl Repo<'_> {
    fn with_tests(&self) {
        self.sh(&format!(
            "mkdir tests; touch tests/__init__.py; printf 'def double(x):\\n    return 2 * x\\n' >calc.py
             printf 'import unittest, calc\\nclass Old(unittest.TestCase):\\n  def test_old(self):\\n    self.assertEqual(calc.double(3), 6)\\n' >tests/test_calc.py
             git add .; {COMMIT} -m tests"
        ));
    }

    fn evidence(&self, task: &str) -> Value {
        self.show(task)["work"]["evidence"].clone()
    }

    /// What the three experiments have shown.
    fn proven(&self, task: &str) -> String {
        let evidence = self.evidence(task);
        let fields = ["old_tests", "new_tests", "planted_test"];
        fields.map(|field| evidence[field].as_str().unwrap_or("-")).join(" ")
    }

    /// How often the check has run since the last call.
    fn take_runs(&self) -> usize {
        self.sh("touch ~/runs; wc -l <~/runs; rm ~/runs").parse().unwrap()
    }
}

#[test]
fn each_kind_of_work_gets_its_experiments_and_no_others() {
    in_repo(|repo| {
        repo.with_tests();
        let real = format!("{FEATURE}; {}", new_test("self.assertEqual(calc.half(4), 1)"));
        let empty = format!("{FEATURE}; touch code; {}", new_test("pass"));
        let leak = format!(
            "{BUG}; touch code; echo 'import calc; calc.double = lambda x: 6' >tests/test_a.py"
        );
        let cannot_fail = "echo 'import os; os._exit(0)' >>calc.py";
        // The first of them also runs the check on the base, and the last that with the planted test.
        for (name, script, expected, runs, attention) in [
            ("real", &*real, "unchanged fail_without fails", 5, ""),
            ("empty", &empty, "unchanged pass_without fails", 4, ""),
            ("untested", FEATURE, "unchanged none fails", 2, ""),
            ("tests", &new_test("calc.double(1)"), "unchanged only_tests fails", 2, ""),
            ("docs", "echo text >README.md", "unchanged only_documentation not_needed", 1, ""),
            ("hidden", &format!("{BUG}; {HIDE}"), "fail fail_without fails", 4, ""),
            ("leak", &leak, "fail pass_without fails", 4, ""),
            (
                "moved",
                "touch code; mv tests/test_calc.py tests/test_b.py",
                "pass none not_known",
                2,
                "",
            ),
            ("exit", cannot_fail, "unchanged none passes", 3, "the check can no longer fail"),
        ] {
            assert_eq!(repo.agent(name, &["--prove", "--check", CHECK], script), attention);
            assert_eq!(repo.sh("sort -u ~/runs"), repo.sh("git rev-parse main"), "{name}");
            assert_eq!((repo.proven(name).as_str(), repo.take_runs()), (expected, runs), "{name}");
            let head = repo.sh(&format!("git rev-parse leasehold/{name}"));
            assert_eq!(repo.evidence(name)["commit"], head);
        }
        repo.assert_tidy();
    });
}

#[test]
fn a_manifest_counts_as_a_test_where_it_chooses_the_tests() {
    in_repo(|repo| {
        repo.sh("echo 'testpaths = tests.test_calc' >setup.cfg");
        repo.with_tests();
        let options = ["--prove", "--check", "python3 -B -m unittest $(cut -d= -f2 setup.cfg)"];
        let replace = "sed -i s/test_calc/test_new/ setup.cfg";
        repo.agent("t", &options, &format!("{BUG}; {}; {replace}", new_test("pass")));
        assert_eq!(repo.evidence("t")["changed_tests"], json!(["setup.cfg"]));
        assert_eq!(repo.evidence("t")["old_tests"], "fail");
        let add = "sed -i 's/$/ tests.test_new/' setup.cfg";
        repo.agent("u", &options, &format!("{FEATURE}; {}; {add}", new_test("calc.half(1)")));
        assert_eq!(repo.proven("u"), "pass fail_without fails");
    });
}

#[test]
fn a_changed_test_is_marked_in_every_view_until_a_reply_restores_it() {
    in_repo(|repo| {
        repo.with_tests();
        let options = ["--prove", "--stack", "--check", CHECK];
        repo.agent("first", &options, "touch code");
        repo.agent("t", &options, &format!("{BUG}; {HIDE}"));
        assert_eq!(repo.changes(MERGED), "M calc.py A code M tests/test_calc.py");
        let mark = "passes only with its changes to tests/test_calc.py";
        let assert_marked = || {
            let report = repo.reported();
            assert!(report.find("! t ").unwrap() < report.find("✓ first ").unwrap(), "{report}");
            for text in [report, repo.run(&["show", "t"]), repo.run(&["report", "--markdown"])] {
                assert_has(&text, "passes only with its changes to tests/test");
                assert_has(&text, "AssertionError: 9 != 6");
            }
            assert_has(repo.run(&["why", "t"]), mark);
            assert_has(repo.run(&["diff", "--merged", "--stat"]), mark);
            let description = repo.run(&["diff", "--merged", "--description"]);
            assert_has(&description, &format!("\n  - **{mark}**\n"));
            assert_has(&description, "\n  - no new test\n");
        };
        assert_marked();
        assert_eq!(repo.show("t")["work"]["state"], "ready");

        // The merged branch, from which a reply starts, has the changed test by now.
        for reply in ["true", "echo text >README.md"] {
            repo.run(&["reply", "t", reply]);
            repo.work();
            assert_marked();
        }
        repo.run(&["reply", "t", "git checkout main -- tests calc.py; touch more"]);
        repo.work();
        assert_eq!(repo.proven("t"), "unchanged none fails");
        assert_has(repo.reported(), "✓ t ");
    });
}

#[test]
fn a_repair_renews_the_evidence_and_a_check_that_cannot_fail_is_not_merged() {
    in_repo(|repo| {
        repo.with_tests();
        repo.sh(&format!("echo 'echo both >a; {BUG}; {HIDE}' >~/repair"));
        for name in ["one", "two"] {
            let script = format!("echo {name} >a");
            repo.run(&["agent", "claude", "-n", name, "--prove", "--check", CHECK, &script]);
        }
        repo.work();
        repo.run(&["merge", "one", "two"]);
        repo.work();
        assert_eq!(repo.proven("two"), "fail fail_without fails");

        let script = "echo 'import os; os._exit(0)' >tests/__init__.py";
        repo.agent("exit", &["--prove", "--merge", "--check", CHECK], script);
        assert_eq!(repo.show("exit")["work"]["state"], "needs_you");
        assert!(!repo.changes(MERGED).contains("__init__"));
    });
}

#[test]
fn an_inconclusive_experiment_proves_nothing_and_fails_no_task() {
    in_repo(|repo| {
        repo.with_tests();
        let script = format!("{FEATURE}; {}", new_test("calc.half(4)"));
        let on_old_code = |action: &str| format!("grep -q half calc.py || {action}; {CHECK}");
        let setup = "test ! -e tests/test_new.py";
        for (options, uncertainty) in [
            (&["--check", &on_old_code("exit 1")][..], "red_base"),
            (&["--check", &on_old_code("kill -9 $$")], "interrupted"),
            (&["--check", &on_old_code("sleep 600"), "--check-timeout", "8s"], "timed_out"),
            (&["--check", CHECK, "--setup", setup], "setup_failed"),
        ] {
            assert_eq!(repo.agent(uncertainty, &[options, &["--prove"]].concat(), &script), "");
            let evidence = repo.evidence(uncertainty);
            assert_eq!(
                json!([evidence["new_tests"], evidence["uncertainty"]]),
                json!(["not_known", uncertainty])
            );
        }
        assert_eq!(repo.agent_runs(), 4);
    });
}

#[test]
fn a_stop_or_a_kill_during_the_experiments_does_not_run_the_agent_again() {
    in_repo(|repo| {
        repo.with_tests();
        let script = format!("echo >>~/paid; {BUG}; {HIDE}");
        let with_old_tests = |action: &str| {
            format!(
                "if grep -q 3 calc.py && grep -q 6 tests/test_calc.py; then {action}; fi; {CHECK}"
            )
        };
        for (name, verb) in
            [("agent", &["agent", "claude"][..]), ("command", &["add", "--worktree"])]
        {
            let check = with_old_tests(&gate(name));
            repo.run(&[verb, &["--name", name, "--prove", "--check", &check, &script]].concat());
            let mut worker = repo.worker(&["--drain", "0s"]);
            repo.until_at(name);
            worker.signal(Signal::TERM);
            worker.leaves_with(0);
            repo.open(name);
            repo.work();
            assert_eq!(repo.proven(name), "fail fail_without fails");
        }

        // This experiment takes its runner with it each time, as the OOM killer could.
        let options = ["--prove", "--check", &with_old_tests("kill -9 $PPID")];
        assert_eq!(repo.agent("killed", &options, &script), "");
        assert_eq!(repo.evidence("killed")["uncertainty"], "interrupted");
        assert_eq!(repo.bench.lines("paid").len(), 3);
        repo.assert_tidy();
    });
}

#[test]
fn it_is_on_only_with_prove_or_strict_isolation() {
    in_isolating_repo(|repo| {
        let is_proven = |task: &str| !repo.evidence(task).is_null();
        for (file, options, expected) in [
            ("", &[][..], false),
            ("", &["--isolate=files"], false),
            ("", &["--isolate"], false),
            ("isolate = 'strict'", &[], true),
            ("isolate = 'strict'", &["--no-prove"], false),
            ("isolate = 'strict'\nprove = false", &[], false),
            ("prove = false", &["--prove"], true),
            ("prove = true", &[], true),
            ("prove = true", &["--in-place"], false),
        ] {
            repo.sh(&format!("echo \"check = 'true'\n{file}\" >.leasehold.toml"));
            repo.run(&["init", "--trust"]);
            repo.agent("t", options, "touch x");
            assert_eq!(is_proven("t"), expected, "{file} {options:?}");
        }
        repo.sh("rm .leasehold.toml x; echo '* ; touch y' >TODO.md");
        // `todo` starts a worker unless there is one.
        let _worker = repo.worker(&[]);
        repo.run(&["add", "--wait", "true"]);
        let todo = ["todo", "--agent", "claude", "--check", "test -e y", "--wait"];
        repo.run(&todo);
        assert!(!is_proven("todo.1"));
        repo.sh("echo '* ; touch z' >>TODO.md");
        repo.run(&[&todo[..], &["--prove"]].concat());
        assert!(is_proven("todo.2"));
        assert_has(repo.says(1, &["add", "--prove", "true"]), "give a check and a worktree");
    });
}
