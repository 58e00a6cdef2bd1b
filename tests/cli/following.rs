//! `add -f`, `agent -f` and `reply -f`.

use crate::cli::desk::Desk;

#[test]
fn the_output_of_all_attempts_is_printed_and_the_exit_code_is_the_task_s() {
    let desk = Desk::new();
    desk.sh("leasehold start");
    let failed =
        desk.run("leasehold add -f --max-failures 3 --backoff 1ms 'echo >>n; wc -l <n; exit 7'");
    assert_eq!((failed.code, &*failed.out), (Some(7), "1\n2\n3\n"));
    assert_eq!(failed.err.matches(" failed: ").count(), 1, "{failed}");

    let batch = desk.run("leasehold add -fn b --each n=0,4,0 'echo task {index}; exit {n}'");
    assert_eq!((batch.code, &*batch.out), (Some(4), "task 1\ntask 2\ntask 3\n"));
    assert!(batch.err.contains("==> b.2 n=4 <=="), "{batch}");

    let never = desk.run(
        "leasehold add -n first 'until leasehold show second; do sleep 0.05; done; false' >&2
        leasehold add -fn second --after-task first true",
    );
    assert_eq!((never.code, &*never.out), (Some(3), ""), "{never}");

    let closed = desk
        .run("(leasehold add -fn long 'echo a; sleep 600' || echo $? >code) | head -n 1; cat code");
    assert_eq!(closed.out, "a\n5\n");
    assert_eq!(desk.json("leasehold show long --json")["status"], "running");
}

#[test]
fn an_agent_is_followed_as_a_transcript_until_it_is_merged() {
    let desk = Desk::new();
    desk.sh("leasehold start");
    for line in ["agent claude -n t --merge 'Fix it' -f", "reply t --follow More"] {
        let out = desk.sh(&format!("leasehold {line}"));
        assert!(out.matches("The work is done.").count() == 1 && !out.contains("{\""), "{out}");
    }
    assert_eq!(desk.sh("git diff --name-only main leasehold-merged/main").lines().count(), 2);
}

#[test]
fn a_flag_after_the_command_is_the_command_s() {
    let desk = Desk::new();
    for (line, is_warned) in [("echo a -f", true), ("-- echo a -f", false), ("echo -f a", false)] {
        let added = desk.run(&format!("leasehold add -n t {line}"));
        assert_eq!(added.err.contains("-f follows the command"), is_warned, "{added}");
        assert_eq!(desk.json("leasehold show t --json")["command"], line.trim_start_matches("-- "));
    }
}

#[test]
fn redirected_output_with_a_gap_is_no_success() {
    let desk = Desk::new();
    // The follower is blocked on its pipe until the log has lost its middle.
    let cut = desk.run(
        "leasehold start
        (leasehold add -fn big head -c 60000000 /dev/zero || echo $? >code) | { head -c 1; leasehold wait big; cat; } >/dev/null",
    );
    assert!(cut.err.contains("a part of its output is missing"), "{cut}");
    assert_eq!(desk.sh("cat code"), "1\n");
}

#[test]
fn likely_misunderstandings_are_explained() {
    let desk = Desk::new();
    desk.sh("leasehold start");
    for (line, words) in [
        ("echo a | leasehold add -f cat", "--stdin -"),
        ("leasehold add --cpu 4 true", "not a number of cores"),
        ("leasehold schedule add s @yearly claude Hello", "use --agent claude"),
        (
            "leasehold add -fn late --after 1h true 2>&1 | { timeout 60 grep -m 1 'is waiting' >&2; leasehold cancel late; }",
            "the task is waiting: ",
        ),
    ] {
        let told = desk.run(line);
        assert!(told.err.contains(words), "{told}");
    }
}
