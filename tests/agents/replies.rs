//! Follow-ups in the session of a task.

use testkit::bench::{on_engines, on_postgres};
use testkit::replay::{call, plan, program};

use crate::agents::support::{agent, assert_has, exits, refusal, run, show, work};

#[test]
fn replies_run_in_order_in_the_session_and_directory_of_their_task() {
    on_engines(|bench| {
        plan(bench, &["work", "resumed", "resumed"]);
        let first = agent(bench, "codex", &["--access", "read"]);
        let reply = |text, priority| {
            exits(
                0,
                program(bench, &["reply", &first, text, "--priority", priority]).current_dir("/"),
            )
            .0
        };
        let replies = [reply("one", "10"), reply("two", "20"), reply("three", "30")];
        run(bench, &["cancel", &replies[1]]);
        work(bench, &[]);
        let session = show(bench, &first)["session_id"].as_str().unwrap().to_owned();
        for (number, text) in [(2, "one"), (3, "three")] {
            assert_has(call(bench, number), "exec -s read-only ");
            assert_has(
                call(bench, number),
                &format!("-C . --json resume {session} -- {text}  --- "),
            );
        }
        assert_eq!(show(bench, &replies[0])["input_tokens"], 1000);
        bench.assert_consistent();
    });
}

#[test]
fn simultaneous_replies_wait_for_each_other() {
    on_engines(|bench| {
        let first = agent(bench, "codex", &[]);
        work(bench, &[]);
        std::thread::scope(|scope| {
            for _ in 0..6 {
                scope.spawn(|| run(bench, &["reply", &first, "more"]));
            }
        });
        assert_eq!((bench.statuses()["queued"], bench.statuses()["waiting_dependency"]), (1, 5));
    });
}

#[test]
fn a_reply_waits_for_the_host_of_its_session() {
    on_postgres(|bench| {
        let first = agent(bench, "claude", &[]);
        let early = run(bench, &["reply", &first, "early"]);
        bench.work(&["--once", "--allow-command", "claude"]);
        let late = run(bench, &["reply", &first, "late"]);
        run(bench, &["edit", &early, "--timeout", "1h"]);
        work(bench, &["--state-dir", "other-host"]);
        assert_eq!([&early, &late].map(|id| bench.run(id).lease_attempts), [0, 0]);
        work(bench, &[]);
        assert_eq!(bench.statuses()["completed"], 3);
    });
}

#[test]
fn a_session_is_kept_as_long_as_one_of_its_tasks() {
    on_engines(|bench| {
        plan(bench, &["work", "resumed"]);
        agent(bench, "codex", &["--name", "fix"]);
        work(bench, &[]);
        run(bench, &["reply", "fix", "more"]);
        run(bench, &["clean"]);
        work(bench, &[]);
        assert_eq!(show(bench, "fix")["input_tokens"], 1000);
        run(bench, &["clean"]);
        assert!(bench.texts("SELECT id AS value FROM leasehold_conversations").is_empty());
    });
}

#[test]
fn a_reply_never_runs_without_its_session() {
    on_engines(|bench| {
        plan(bench, &["work", "session-lost"]);
        let (lost, cancelled) = (agent(bench, "claude", &[]), agent(bench, "claude", &[]));
        let replies = [&lost, &cancelled].map(|id| run(bench, &["reply", id, "more"]));
        run(bench, &["cancel", &cancelled]);
        work(bench, &[]);
        assert_has(refusal(bench, &["wait", &replies[0]]), "the session to reply to is lost");
        assert_has(refusal(bench, &["wait", &replies[1]]), "no session to reply to");
        assert_eq!(call(bench, 3), "");
        assert_has(refusal(bench, &["reply", &cancelled, "more"]), "no stored session");
        assert_has(
            refusal(bench, &["reply", &run(bench, &["add", "true"]), "more"]),
            "takes no replies",
        );
    });
}
