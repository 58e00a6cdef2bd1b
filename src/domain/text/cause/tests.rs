use super::*;

const TRACEBACK: &str = "Traceback (most recent call last):\n  File \"train.py\", line 3, in main\n    step()\n    ^^^^^^\n";
const TORCHRUN: &str = "W0101 10:00:00 api.py:900] Sending process 7 closing signal SIGTERM
E0101 10:00:01 api.py:874] failed (exitcode: 1) local_rank: 0 (pid: 6) of binary: python
Traceback (most recent call last):
  File \"api.py\", line 270, in launch_agent
    raise ChildFailedError(
torch.distributed.elastic.multiprocessing.errors.ChildFailedError: 
==========
train.py FAILED
----------
Failures:
  <NO_OTHER_FAILURES>
----------
Root Cause (first observed failure):
[0]:
  exitcode  : 1 (pid: 6)
==========
";

#[test]
fn the_exception_of_a_traceback_wins_over_what_follows_it() {
    let ignored = format!("Exception ignored in: <function a>\n{TRACEBACK}TypeError: late\n");
    let wrapper = format!(
        "{TRACEBACK}subprocess.CalledProcessError: Command 'a' returned non-zero exit status 1.\n"
    );
    for footer in [
        "",
        "\nSet the environment variable HYDRA_FULL_ERROR=1 for a complete stack trace.\n",
        "CUDA kernel errors might be asynchronously reported\nFor debugging consider passing CUDA_LAUNCH_BLOCKING=1\n",
        "a second line of the message\nand a third\n",
        &"wandb: Synced 5 files\n".repeat(30),
        "\r 10%|#   | 1/10 [00:01<00:09, 1.0it/s]\r 20%|##  | 2/10 [00:02<00:08, 1.0it/s]\n",
        "resource_tracker.py:254: UserWarning: resource_tracker: 1 leaked semaphore\n  warnings.warn('resource_tracker: '\n",
        TORCHRUN,
        &ignored,
        &wrapper,
        "make[1]: *** [Makefile:2: a] Error 1\nmake[1]: Leaving directory '/a'\nmake: *** [Makefile:5: b] Error 2\n",
        "RuleException:\nCalledProcessError in file \"a\", line 3:\nCommand 'a' returned non-zero exit status 1.\n[Mon Jan  1 10:00:00 2024]\nError in rule a:\n    jobid: 1\n\nComplete log: a.log\nWorkflowError:\nAt least one job did not complete successfully.\n",
        "srun: error: node1: task 0: Exited with exit code 1\n",
        "Cleaning up\nERROR: training failed\n",
        "\n[stdout]\nepoch 1\n",
    ] {
        for exception in ["ValueError: loss is nan", "lab.Diverged: at 3", "KeyboardInterrupt"] {
            let chained = format!(
                "{TRACEBACK}KeyError: 'a'\n\nDuring handling of the above exception, another exception occurred:\n\n"
            );
            let output = format!("{chained}{TRACEBACK}{exception}\n{footer}");
            assert_eq!(cause(&output, 1).as_deref(), Some(exception), "{output}");
        }
    }
}

#[test]
fn other_runtimes_and_tools() {
    for (output, expected) in [
        (
            "[rank1]:   File \"a.py\", line 1\n[rank1]: \u{1b}[31mOSError\u{1b}[0m: a\nbye\n",
            "OSError: a",
        ),
        (
            "RuntimeError: cannot load Net:\n\tMissing key: a\n\tUnexpected key: b\n",
            "RuntimeError: cannot load Net: Missing key: a",
        ),
        (
            "thread 'main' (7) panicked at a.rs:2:5:\nno rows\nnote: run with `RUST_BACKTRACE=1`\n",
            "panicked at a.rs:2:5: no rows",
        ),
        (
            "Error: cannot load\n\nCaused by:\n    0: a.toml\n    1: no such file\n",
            "Error: cannot load: no such file",
        ),
        (
            "a.js:1\nthrow e\n^\n\nError [E_A]: a\n    at b (a.js:1:7) {\n  code: 'E_A'\n}\n\nNode.js v20.1.0\n",
            "Error [E_A]: a",
        ),
        (
            "TypeError: a\n    at b\nnpm error Lifecycle script `b` failed with error:\nnpm error code 1\nnpm error A complete log\n",
            "TypeError: a",
        ),
        (
            "npm ERR! code E1\nnpm ERR! Missing script: \"a\"\nnpm ERR!\nnpm ERR! A complete log\n",
            "npm ERR! Missing script: \"a\"",
        ),
        (
            "Exception in thread \"main\" java.lang.Error: a\n\tat A.main(A.java:1)\n",
            "java.lang.Error: a",
        ),
        (
            "java.lang.Error: a\n\tat A.b(A.java:1)\nCaused by: java.io.IOException: b\n\t... 1 more\n",
            "java.io.IOException: b",
        ),
        (
            "panic: no rows\n\ngoroutine 1 [running]:\nmain.(*A).b(0x1, 0x2)\n\t/a.go:4 +0x1\nexit status 2\n",
            "panic: no rows",
        ),
        (
            "Error in f(x) : \n  no rows\nCalls: g -> f\nExecution halted\n",
            "Error in f(x) : no rows",
        ),
        (
            "a.rb:1:in 'b': no rows (RuntimeError)\n\tfrom a.rb:2\n",
            "a.rb:1:in 'b': no rows (RuntimeError)",
        ),
        (
            "terminate called after throwing 'A'\n  what():  no rows\nAborted (core dumped)\n",
            "what():  no rows",
        ),
        (
            "a.c:1:2: error: no b\n    1 | b;\n      | ^\nmake: *** [Makefile:2: a] Error 1\n",
            "a.c:1:2: error: no b",
        ),
        (
            "RuleException:\nOSError in file \"a\", line 3:\nb\nError in rule a:\n",
            "OSError in file \"a\", line 3: b",
        ),
        ("no input\nmake: *** [Makefile:2: a] Error 1\n", "no input"),
        ("make: *** [Makefile:2: a] Error 1\n\n[stdout]\nOSError: a\n", "OSError: a"),
    ] {
        assert_eq!(cause(output, 1).as_deref(), Some(expected), "{output}");
    }
}

#[test]
fn the_last_line_stands_if_nothing_says_more() {
    let handled = format!("{TRACEBACK}TimeoutError: retrying\n");
    for (output, code, expected) in [
        ("one\ntwo\n\n[stdout]\nthree\n".into(), 1, "two"),
        ("[stdout]\nerror: one\ntwo\n".into(), 1, "two"),
        ("usage:\n  a b\n".into(), 1, "a b"),
        (
            "make: *** [Makefile:2: a] Error 1\n\n[stdout]\nfalse\n".into(),
            2,
            "make: *** [Makefile:2: a] Error 1",
        ),
        (format!("{handled}{}giving up\n", "epoch\n".repeat(9)), 1, "giving up"),
        (format!("{handled}cp: a: No space left on device\n"), 1, "cp: a: No space left on device"),
        (format!("{handled}fatal: no remote\n"), 1, "fatal: no remote"),
        (format!("{handled} 20%|##  | 2/10"), -9, "20%|##  | 2/10"),
    ] {
        let output: String = output;
        assert_eq!(cause(&output, code).as_deref(), Some(expected), "{output}");
    }
    assert_eq!(cause(" \n", 1), None);
}

#[test]
fn the_cause_of_a_check_is_its_error_and_not_its_summary() {
    for (output, expected) in [
        (
            "  1) a.spec.js:3:1 › title\n    Error: connect ECONNREFUSED\n        at a.spec.js:4:9\n  2 passed (1.0s)\n",
            "Error: connect ECONNREFUSED",
        ),
        (
            "1 failed, 2 passed in 0.1s\nleasehold: the check fails again\n",
            "1 failed, 2 passed in 0.1s",
        ),
        (
            "a.py:1: in <module>\n    import b\nE   ModuleNotFoundError: No module named 'b'\n\
             === short test summary info ===\nERROR test_a.py\n\
             !!! Interrupted: 1 error during collection !!!\n1 error in 0.1s\n",
            "ModuleNotFoundError: No module named 'b'",
        ),
        (
            "FAILED test_a.py::test_sum - assert 3 == 4\n=== 1 failed, 2 passed in 0.1s ===\n",
            "FAILED test_a.py::test_sum - assert 3 == 4",
        ),
        ("not ok 1 - sums\n  ---\n# fail 1\n# duration_ms 6.8\n", "not ok 1 - sums"),
        ("--- FAIL: TestSum (0.00s)\n    a_test.go:5: got 3\nFAIL\n", "--- FAIL: TestSum (0.00s)"),
    ] {
        assert_eq!(cause_of_check(output).as_deref(), Some(expected));
    }
}

#[test]
fn a_missed_threshold_of_coverage_is_told_from_a_failed_test() {
    let missed = "errors.py 8 1 88%\nFAIL Required test coverage of 100% not reached.\n";
    assert!(lacks_only_coverage(&format!("{missed}3 passed in 0.1s")));
    assert!(!lacks_only_coverage(&format!("{missed}1 failed, 2 passed in 0.1s")));
    assert!(!lacks_only_coverage("3 passed in 0.1s"));
}

#[test]
fn an_old_test_is_quoted_by_its_error() {
    let noise = "* xml is now application/xml\n".repeat(20);
    let output = format!("  TypeError: f is not a function\n{noise}");
    assert_eq!(failed_test(&output).as_deref(), Some("TypeError: f is not a function"));
}
