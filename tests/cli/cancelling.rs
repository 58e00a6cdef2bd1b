//! `cancel`.

use serde_json::json;
use testkit::places::engines;

use crate::cli::program::{Cli, run};

#[test]
fn a_queued_task_is_cancelled_once_and_its_history_names_the_user() {
    let account = run(std::process::Command::new("id").arg("-un")).done();
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for (variables, actor) in [
            (&[("USER", "ada"), ("LOGNAME", "bob")][..], "ada"),
            (&[("USER", ""), ("LOGNAME", "bob")], "bob"),
            (&[], account.trim()),
        ] {
            let id = run(cli.command(["submit", "agent"]).envs(variables.iter().copied())).done();
            let id = id.trim_end().to_owned();
            let mut cancel = cli.command(["cancel", &id]);
            cancel.envs(variables.iter().copied());
            assert_eq!(run(&mut cancel).done(), "cancelled\n");
            run(&mut cancel).refused(1, &format!("{id}: already ended (cancelled)"));
            let history = cli.json(&["history", &id, "--json"]);
            assert_eq!(history.as_array().unwrap().len(), 1);
            assert_eq!(history[0]["source"], json!("operator"));
            assert_eq!(history[0]["actor"], json!(format!("{actor}@{}", leasehold::host_name())));
            assert_eq!(history[0]["reason_code"], json!("run.cancelled.orchestrator"));
        }
    }
}

#[test]
fn a_waiting_task_can_be_cancelled() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for status in ["retry_wait", "waiting_dependency"] {
            let id = with_status(&cli, status);
            assert_eq!(cli.run(&["cancel", &id]).done(), "cancelled\n");
            assert_eq!(cli.json(&["show", &id, "--json"])["status"], json!("cancelled"));
        }
    }
}

#[test]
fn all_tasks_with_a_status_can_be_cancelled() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (running, _) = (with_status(&cli, "running"), cli.submit(&["agent"]));
        cli.submit(&["agent"]);
        assert_eq!(cli.run(&["cancel", "--status", "queued"]).done(), "2 tasks cancelled\n");
        let shown = cli.json(&["show", &running, "--json"]);
        assert_eq!(shown["status"], json!("running"));
        let both = cli.run(&["cancel", "--status", "queued", "--status", "running"]);
        assert_eq!(both.done(), "Cancelling 1 task; waiting for it to exit\n");
        cli.run(&["cancel", "--status", "failed"]).refused(2, "have already ended");
    }
}

#[test]
fn the_cancel_of_a_running_task_is_stored_as_a_request() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let id = with_status(&cli, "running");
        for _ in 0..2 {
            assert!(cli.run(&["cancel", &id]).done().starts_with(&format!("Cancelling {id}")));
        }
        assert_eq!(cli.json(&["show", &id, "--json"])["status"], json!("running"));
    }
}

#[test]
fn a_cancel_does_not_change_an_ended_task() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for status in ["completed", "failed", "timed_out", "skipped"] {
            let id = with_status(&cli, status);
            let message = cli.run(&["cancel", &id]).refused(1, "already ended");
            assert!(message.contains(&format!("({status})")), "{message}");
            assert_eq!(cli.json(&["show", &id, "--json"])["status"], json!(status));
        }
    }
}

#[test]
fn a_pattern_cancels_the_unfinished_tasks_and_names_their_dependents() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        for name in ["sweep.a", "sweep.b", "sweep.c"] {
            cli.submit(&["agent", "--name", name]);
        }
        cli.submit(&["agent", "--name", "plot", "--after-task", "sweep.b"]);
        cli.submit(&["agent", "--name", "mail", "--after-task", "plot"]);
        cli.submit(&["agent", "--name", "tidy", "--after-end", "sweep.b"]);
        cli.run(&["cancel", "sweep.a"]).done();
        let answer = cli.run(&["cancel", "sweep.*"]);
        assert_eq!((answer.code, answer.out.as_str()), (Some(0), "2 tasks cancelled\n"));
        assert_eq!(answer.err, "leasehold: dependents that will be cancelled too: plot, mail\n");
    }
}

/// Submits a task and sets its status.
fn with_status(cli: &Cli, status: &str) -> String {
    let id = cli.submit(&["agent"]);
    let sql = format!("UPDATE schedule_runs SET status = '{status}' WHERE id = '{id}'");
    cli.place.raw().run(&sql);
    id
}
