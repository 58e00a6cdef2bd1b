//! The reserve and the spending bound of a limit, and who pays.

use std::fs;

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::domain::limit::UNTIL_OPENED;
use leasehold::internal::store::ops::{self, ClaimOutcome};
use serde_json::{Value, json};
use testkit::bench::{Bench, Worker, on_engines, on_sqlite};
use testkit::polling::until;
use testkit::replay::{plan, program};

use crate::agents::support::{agent, assert_has, exits, refusal, run, show, work, work_once};
use crate::store::kit;

/// The recordings were made with a key.
const LOGIN: &str = "sed s/ANTHROPIC_API_KEY/none/";

fn limit(bench: &Bench) -> Value {
    serde_json::from_str::<Value>(&run(bench, &["limit", "list", "--json"])).unwrap()[0].take()
}

/// How many of four tasks start when four workers claim them at once.
fn race(bench: &Bench, at: f64) -> usize {
    let outcomes = kit::at_once(4, |number| {
        let (mut store, id) = (kit::store(&bench.place), format!("{at}-{number}"));
        kit::write(&mut store, &kit::submit_requiring(&id, &["limit:claude"]));
        let limits = vec!["limit:claude".into()];
        kit::write(&mut store, &ops::Claim { limits, at, ..kit::claim(&id, None, &id, &id) })
    });
    outcomes.iter().filter(|outcome| **outcome != ClaimOutcome::Limited).count()
}

#[test]
fn spending_counts_each_attempt_once_and_outlives_its_task() {
    on_engines(|bench| {
        plan(bench, &["work", "resumed"]);
        agent(bench, "claude", &["--check", "test -e call.2"]);
        work(bench, &[]);
        run(bench, &["limit", "set", "claude", "--spend", "0.02"]);
        run(bench, &["limit", "set", "claude", "3"]);
        let held = limit(bench);
        assert_eq!(held["quota"]["spent_usd"], 0.024);
        run(bench, &["clean"]);
        assert_eq!((bench.runs().len(), &limit(bench)), (0, &held));
        assert_has(run(bench, &["limit", "open", "claude"]), "stays closed");

        let until = held["closed_until"].as_f64().unwrap();
        let mut conn = kit::Watched::new(&bench.place);
        assert_eq!(conn.read(&ops::glance("worker".into())).quiet_until(until - 1.0), None);
        assert!((conn.read(&ops::next_due(until - 1.0)).unwrap() - until).abs() < 0.001);
        assert_eq!([race(bench, until - 1.0), race(bench, until + 1.0)], [0, 3]);
    });
}

#[test]
fn an_expired_reading_admits_one_of_many_claims() {
    on_engines(|bench| {
        run(bench, &["limit", "set", "claude", "3", "--reserve", "20%"]);
        bench.place.raw().run("UPDATE leasehold_quotas SET used_percent = 81, resets_at = 1500");
        assert_eq!([race(bench, 1499.0), race(bench, 1500.0)], [0, 1]);
    });
}

#[test]
fn a_running_task_reports_the_usage_and_its_end_keeps_a_newer_reading() {
    on_engines(|bench| {
        let report = |file: &str, share: f64| {
            let week = json!({"utilization": share, "resetsAt": SystemClock.now() + 9000.0});
            let event = json!({"type": "rate_limit_event", "rate_limit_info": {"unifiedWindows": {"seven_day": week}}});
            fs::write(bench.file(file), format!("{event}\n")).unwrap();
        };
        let gate = |file| format!("until test -s {file}; do sleep 0.05; done; cat {file}");
        let first = format!("work {LOGIN}; {}; {}", gate("low"), gate("end"));
        plan(bench, &[&first, &format!("work {LOGIN} - high")]);
        report("high", 0.85);
        run(bench, &["limit", "set", "claude", "2", "--reserve", "20%"]);
        let [long, short, held] = [(); 3].map(|()| agent(bench, "claude", &[]));
        let words = ["worker", "--allow-command", "claude", "-j", "3", "--until-empty"];
        let mut worker = Worker::start(program(bench, &words), bench.log_file());
        bench.until_status(&long, "running");
        assert_has(run(bench, &["why", &short]), "waiting: the limit claude is full: one task");
        report("low", 0.55);
        bench.until_status(&short, "completed");
        report("end", 0.55);
        bench.until_status(&long, "completed");
        for words in [
            &["why", &held][..],
            &["report"],
            &["limit", "list"],
            &[],
            &["wait", &held, "--timeout", "0.1"],
        ] {
            let output = program(bench, words).output().unwrap();
            let output = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            let output = output.split_whitespace().collect::<Vec<_>>().join(" ");
            assert_has(&output, "85% of the week used, and 20% is reserved");
            assert_has(&output, "leasehold limit set claude --reserve none");
        }
        run(bench, &["limit", "set", "claude", "--reserve", "none"]);
        worker.leaves_with(0);
        assert_eq!(bench.run(&held).status, "completed");
    });
}

#[test]
fn a_key_that_wins_over_the_login_is_named_and_holds_only_its_own_tasks() {
    on_engines(|bench| {
        plan(bench, &[&*format!("work {LOGIN}"); 3]);
        fs::create_dir(bench.file(".claude")).unwrap();
        fs::write(bench.file(".claude/.credentials.json"), r#"{"claudeAiOauth":{}}"#).unwrap();
        let submit = |name| {
            let words = ["agent", "claude", "-n", name, "hi", "--env", "ANTHROPIC_API_KEY=dummy"];
            let home = format!("--env=HOME={}", bench.file("").display());
            exits(0, program(bench, &words).arg(home)).1
        };
        assert_has(submit("a"), "billed to an API key (ANTHROPIC_API_KEY) instead of using your");
        let doctor =
            program(bench, &["doctor"]).env("ANTHROPIC_API_KEY", "dummy").output().unwrap();
        assert_has(String::from_utf8(doctor.stdout).unwrap(), "with `--env ANTHROPIC_API_KEY=`");
        run(bench, &["limit", "set", "claude", "3", "--reserve", "20%"]);
        assert_has(submit("b"), "the task will wait");
        let free = agent(bench, "claude", &[]);
        work(bench, &[]);
        assert!(bench.run(&free).status == "completed" && !bench.file("call.2").exists());
        for name in ["a", "b"] {
            let id = show(bench, name)["id"].as_str().unwrap().to_owned();
            let advice = format!("`leasehold edit {id:.8} --env ANTHROPIC_API_KEY=` ");
            assert_has(run(bench, &["why", name]), &advice);
        }

        run(bench, &["edit", "a", "--env", "ANTHROPIC_API_KEY="]);
        work(bench, &[]);
        assert_eq!(show(bench, "a")["status"], "completed");
        assert_eq!(show(bench, "b")["status"], "queued");
        run(bench, &["limit", "set", "claude", "--spend", "9"]);
        work(bench, &[]);
        assert_eq!(show(bench, "b")["payers"], json!(["key"]));
        assert_has(run(bench, &["report"]), "$0.018 billed to an API key");
        bench.assert_consistent();
    });
}

#[test]
fn the_advice_against_a_bill_covers_the_whole_batch_and_asks_for_a_missing_login() {
    on_sqlite(|bench| {
        plan(bench, &[&*format!("work {LOGIN}"); 2]);
        run(bench, &["limit", "set", "claude", "--reserve", "20%"]);
        let words = "agent claude -n rows --each n=1,2 --env ANTHROPIC_API_KEY=dummy {n}";
        let home = format!("--env=HOME={}", bench.file("").display());
        exits(0, program(bench, &Vec::from_iter(words.split(' '))).arg(home));
        work(bench, &[]);

        let why = run(bench, &["why", "rows.1"]);
        let (_, advice) = why.split_once("log in and run `leasehold ").expect(&why);
        let (command, _) = advice.split_once('`').unwrap();
        run(bench, &Vec::from_iter(command.split(' ')));
        work(bench, &[]);
        for row in ["rows.1", "rows.2"] {
            assert_eq!(show(bench, row)["status"], "completed");
        }
    });
}

#[test]
fn a_bill_that_only_an_attempt_shows_holds_the_limit() {
    let resets_at = SystemClock.now().round() + 9000.0;
    let info = json!({"status": "rejected", "isUsingOverage": true, "resetsAt": resets_at});
    let event = json!({"type": "rate_limit_event", "rate_limit_info": info});
    let extra = format!("work echo '{event}'; {LOGIN}");
    for (scenario, words, until) in [
        ("work", "billed to an API key", UNTIL_OPENED),
        (&extra, "billed as extra usage", resets_at),
    ] {
        on_engines(|bench| {
            plan(bench, &[scenario]);
            run(bench, &["limit", "set", "claude", "3", "--reserve", "20%"]);
            let [_, held] = [(); 2].map(|()| agent(bench, "claude", &[]));
            work_once(bench);
            assert_has(run(bench, &["why", &held]), words);
            assert_eq!(limit(bench)["closed_until"], until);
            assert_eq!(race(bench, resets_at - 1.0), 0);
            run(bench, &["clean"]);
            assert_has(run(bench, &["report"]), &format!("$0.018 {words}"));
            run(bench, &["limit", "open", "claude"]);
            assert_eq!(limit(bench)["closed_until"].is_null(), until == UNTIL_OPENED);
            run(bench, &["limit", "set", "claude", "--spend", "9"]);
            assert_eq!(limit(bench)["closed_until"], Value::Null);
        });
    }
}

#[test]
fn only_the_task_that_the_user_names_uses_the_reserve() {
    on_engines(|bench| {
        plan(bench, &[&*format!("work {LOGIN}"); 3]);
        let first = agent(bench, "claude", &[]);
        work(bench, &[]);
        run(bench, &["limit", "set", "claude", "3", "--reserve", "20%"]);
        bench.place.raw().run("UPDATE leasehold_quotas SET used_percent = 90, resets_at = 9e9");
        let other = agent(bench, "claude", &["--needs", "leasehold:option:use_reserve"]);
        let passing = run(bench, &["reply", &first, "more", "--use-reserve"]);
        work_once(bench);
        assert_eq!([&other, &passing].map(|id| bench.run(id).status), ["queued", "completed"]);

        let (next, said) = exits(0, &mut program(bench, &["reply", &passing, "more"]));
        assert_has(said, &format!("`leasehold edit {next} --use-reserve`"));
        let edit = ["edit", &next, "--use-reserve"];
        exits(1, program(bench, &edit).env("LEASEHOLD_TASK_ID", &first));
        run(bench, &edit);
        work_once(bench);
        let retry = run(bench, &["retry", &next]);
        work_once(bench);
        assert_eq!([&next, &retry].map(|id| bench.run(id).status), ["completed", "queued"]);
        let behind = exits(0, &mut program(bench, &["reply", &retry, "more", "--use-reserve"])).1;
        assert_has(behind, &format!("run `leasehold edit {retry} --use-reserve`"));
    });
}

#[test]
fn a_bound_that_cannot_hold_is_refused_or_warned_of() {
    on_sqlite(|bench| {
        assert_has(refusal(bench, &["limit", "set", "codex", "1", "--spend", "9"]), "no prices");
        assert_has(refusal(bench, &["limit", "set", "gemini", "--reserve", "9"]), "no weekly");
        assert_has(refusal(bench, &["limit", "set", "cluade", "--spend", "9"]), "no limit");
        let _worker = bench.worker(&[]).ready();
        let warning =
            || exits(0, &mut program(bench, &["limit", "set", "claude", "--spend", "9"])).1;
        assert_eq!(warning(), "");
        testkit::polling::until(|| {
            bench
                .place
                .raw()
                .run(r#"UPDATE workers SET advertised_capabilities = '["leasehold"]'"#);
            testkit::polling::check(warning().contains("no guardians"), "no warning")
        });
    });
}

/// The recording `limit` without the work before its refusal, for a quota that resets in four days.
fn refused(window: &str) -> String {
    let reset = SystemClock.now() as i64 + 4 * 86_400;
    format!(
        r#"limit sed '2,4d; s/"outputTokens":[0-9]*/"outputTokens":0/g; s/"resetsAt":[0-9]*/"resetsAt":{reset}/; s/five_hour/{window}/'"#
    )
}

/// The hours until the next probe of each closed limit, by its name.
fn probes(bench: &Bench) -> Vec<(String, f64)> {
    let limits: Vec<Value> =
        serde_json::from_str(&run(bench, &["limit", "list", "--json"])).unwrap();
    let probe = |limit: &Value| {
        let hours = (limit["probe_at"].as_f64()? - SystemClock.now()) / 3600.0;
        Some((limit["name"].as_str()?.to_owned(), hours.ceil()))
    };
    limits.iter().filter_map(probe).collect()
}

#[test]
fn a_closed_quota_is_probed_until_the_provider_lifts_it() {
    for (window, name) in [("seven_day", "claude"), ("seven_day_opus", "model:default@claude")] {
        on_engines(|bench| {
            plan(bench, &[&*refused(window); 5]);
            let parked = agent(bench, "claude", &["--max-failures", "1"]);
            let words = ["worker", "--allow-command", "claude", "-j", "1", "--until-empty"];
            let mut worker = Worker::start(program(bench, &words), bench.log_file());
            let make_due = || {
                bench
                    .place
                    .raw()
                    .run("UPDATE leasehold_limits SET probe_at = 1 WHERE probe_at > 1");
                // A submit wakes the worker.
                run(bench, &["add", "true"]);
            };
            for (attempts, hours) in [(1, 1.0), (2, 2.0), (3, 4.0), (4, 8.0), (5, 8.0)] {
                if attempts > 1 {
                    make_due();
                }
                until(|| {
                    let task = bench.run(&parked);
                    let is_parked = task.status == "retry_wait" && task.lease_attempts == attempts;
                    is_parked.then_some(()).ok_or(format!("{task:?}"))
                });
                assert_eq!(probes(bench), [(name.to_owned(), hours)]);
            }
            let held = agent(bench, "claude", &[]);
            make_due();
            worker.leaves_with(0);
            assert_eq!([&parked, &held].map(|id| bench.run(id).status), ["completed"; 2]);
            assert_eq!(probes(bench), []);
            bench.assert_consistent();
        });
    }
}

#[test]
fn no_probe_runs_while_the_user_keeps_a_limit_closed() {
    on_engines(|bench| {
        plan(bench, &[&refused("seven_day")]);
        agent(bench, "claude", &[]);
        work_once(bench);
        run(bench, &["limit", "close", "claude", "--until", "2d"]);
        assert_eq!(probes(bench), []);
    });
}

#[test]
fn another_account_takes_a_parked_task_with_the_login_of_this_shell() {
    on_sqlite(|bench| {
        let refused = refused("seven_day");
        // The new login lacks the session, so the probe's first attempt sends no request.
        plan(bench, &[&refused, &refused, "session-lost"]);
        let id = agent(bench, "claude", &[]);
        work_once(bench);
        run(bench, &["limit", "set", "claude", "2", "--spend", "9"]);
        let mut edit = program(bench, &["edit", &id, "--account", "work"]);
        assert_has(exits(0, &mut edit).1, "this shell selects the same login");
        let limits: Value =
            serde_json::from_str(&run(bench, &["limit", "list", "--json"])).unwrap();
        assert_eq!(json!([limits[1]["slots"], limits[1]["quota"]["spend_usd"]]), json!([2, 9.0]));
        work_once(bench);
        assert_eq!(probes(bench).len(), 2, "the same login has closed the new limit too");

        exits(0, edit.env("CLAUDE_CONFIG_DIR", "/work-login"));
        work(bench, &[]);
        assert_eq!(bench.run(&id).status, "completed");
        let environment = fs::read_to_string(bench.file("env.4")).unwrap();
        assert_has(environment, "CLAUDE_CONFIG_DIR=/work-login");
        assert!(limit(bench)["closed_until"].is_f64(), "the first account stays closed");

        let own = agent(bench, "claude", &["--env", "CLAUDE_CONFIG_DIR=/old"]);
        let edit = ["edit", &own, "--account", "work"];
        assert_has(refusal(bench, &edit), "own CLAUDE_CONFIG_DIR selects the old one");
        run(bench, &[&edit[..], &["--env", "CLAUDE_CONFIG_DIR=/new"]].concat());
        let command = run(bench, &["add", "true"]);
        assert_has(refusal(bench, &["edit", &command, "--account", "work"]), "moves coding agents");
    });
}

#[test]
fn a_login_alone_does_not_show_that_a_subscription_has_paid() {
    on_sqlite(|bench| {
        plan(bench, &[&format!("work {LOGIN}")]);
        let id = agent(bench, "claude", &["--env", "CLAUDE_CODE_OAUTH_TOKEN=dummy"]);
        work(bench, &[]);
        assert_eq!(show(bench, &id)["payers"], json!([]));
    });
}
