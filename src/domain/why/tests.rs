use super::*;
use crate::domain::scheduling::pause::Scope;
use crate::domain::tasks::capability::CapabilityClasses;
use crate::domain::tasks::programs::Programs;
use crate::domain::tasks::transition::Principal;
use crate::domain::text::json::{Map, Value, json};

const NOW: f64 = 1000.0;

fn worker(id: &str, capabilities: &[&str], seen_at: f64) -> SeenWorker {
    SeenWorker {
        id: id.into(),
        capabilities: capabilities.iter().map(|token| (*token).into()).collect(),
        targets: ["host".to_owned()].into(),
        kinds: None,
        commands: None,
        machine: None,
        host: None,
        trouble: None,
        left_at: None,
        has_died: false,
        seen_at,
        running: 0,
    }
}

fn around(workers: Vec<SeenWorker>) -> Surroundings {
    let classes = CapabilityClasses::default();
    Surroundings {
        workers,
        pauses: Vec::new(),
        classes,
        now: NOW,
        stale: 90.0,
        limits: Vec::new(),
        gpus: Default::default(),
    }
}

/// One live worker without `gpu`, and two stale workers with it.
fn one_live_and_two_stale() -> Surroundings {
    around(vec![worker("a", &[], 990.0), worker("b", &["gpu"], 10.0), worker("c", &["gpu"], 20.0)])
}

fn view(status: Status) -> View {
    View {
        status,
        reason: None,
        exit_code: None,
        kind: "agent".into(),
        programs: Programs::of("agent", &Map::new()),
        is_scheduled: false,
        needs: Some(vec!["gpu".into()]),
        target: "host".into(),
        key: None,
        ahead: 2,
        wake_at: None,
        expires_at: None,
        is_cancel_requested: false,
        is_parked: false,
        owner: Some("a".into()),
        lease_expires_at: Some(NOW + 60.0),
        is_kept: false,
        is_interrupted: false,
        progress: None,
        after: Vec::new(),
    }
}

fn explained(view: &View) -> Vec<String> {
    explained_in(view, &one_live_and_two_stale())
}

fn explained_in(view: &View, around: &Surroundings) -> Vec<String> {
    let found = explain(view, around);
    let line = |finding: &Finding| {
        format!("{}{}: {}", if finding.blocks { "! " } else { "" }, finding.check, finding.what)
    };
    found.iter().map(line).collect()
}

#[test]
fn a_queued_task_is_explained_with_numbers() {
    assert_eq!(
        explained(&view(Status::Queued)),
        [
            "adapter: an adapter for the kind \"agent\" is on 1 of 1 live workers (2 stale)",
            "! capability: \"gpu\" is advertised by 0 of 1 live workers (2 stale)",
            "target: the target \"host\" is served by 1 of 1 live workers (2 stale)",
            "! worker: all requirements are met by 0 of 1 live workers (2 stale)",
            "place: tasks ahead of it in the queue: 2",
        ]
    );
    let mut held = view(Status::Queued);
    let around = Surroundings {
        pauses: vec![
            pause(Scope::Queue, Some("a fire")),
            pause(Scope::Kind("flow".into()), None),
            pause(Scope::Target("host".into()), None),
        ],
        ..around(vec![SeenWorker { running: 3, ..worker("a", &["gpu", "warmed-cache"], NOW) }])
    };
    held.needs = Some(vec!["gpu".into(), "warmed-cache".into()]);
    held.kind = "workflow".into();
    held.programs = Programs::of("workflow", &Map::new());
    held.key = Some(Key {
        key: "h:gpu".into(),
        held_by: vec![("r2".into(), Some("a".into()), Some(970.0))],
    });
    held.expires_at = Some(NOW + 5.0);
    assert_eq!(
        explained_in(&held, &around),
        [
            "! pause: paused 1 min ago by operator ada: the whole queue: a fire; run `leasehold resume`",
            "! pause: paused 1 min ago by operator ada: the target \"host\"; run `leasehold resume --target host`",
            "! adapter: no live worker runs the kind \"workflow\": run `leasehold start`",
            "capability: \"gpu\" is advertised by 1 of 1 live workers",
            "capability: \"warmed-cache\" is advertised by 1 of 1 live workers; it is a preference",
            "target: the target \"host\" is served by 1 of 1 live workers",
            "! worker: all requirements are met by 0 of 1 live workers",
            "! key: its key \"h:gpu\" is held by task r2 of a for 30 s",
            "place: tasks ahead of it in the queue: 2",
            "expiry: it is skipped if it is not started in 5 s",
        ]
    );
}

fn pause(scope: Scope, reason: Option<&str>) -> Pause {
    let reason = reason.map(str::to_owned);
    Pause { scope, since: NOW - 60.0, by: Principal::operator("ada"), reason }
}

#[test]
fn the_short_form_is_the_first_finding_that_blocks() {
    let said = |view: &View, around: &Surroundings| {
        let found = explain(view, around);
        short(&found).map(|short| (short.words.clone(), short.at))
    };
    let words = |text: &str| Some((text.to_owned(), None));
    let mut task = view(Status::Queued);
    assert_eq!(said(&task, &one_live_and_two_stale()), words("no worker has gpu"));
    assert_eq!(said(&task, &around(vec![])), words("no worker is running"));
    task.needs = None;
    assert_eq!(said(&task, &one_live_and_two_stale()), words("unreadable capabilities"));
    task.needs = Some(vec![]);
    assert_eq!(said(&task, &one_live_and_two_stale()), words("3rd in line"));
    task.ahead = 0;
    assert_eq!(said(&task, &one_live_and_two_stale()), words("next"));
    let held_by = vec![("1a2b3c4d-5e6f".into(), None, None)];
    task.key = Some(Key { key: "vm:gpu".into(), held_by });
    assert_eq!(
        said(&task, &one_live_and_two_stale()),
        words("waiting for key vm:gpu held by 1a2b3c4d")
    );
    let paused =
        Surroundings { pauses: vec![pause(Scope::Queue, None)], ..one_live_and_two_stale() };
    assert_eq!(said(&task, &paused), words("paused"));
    let moment = |word: &str, at| Some((word.to_owned(), Some(at)));
    task.wake_at = Some(NOW + 5.0);
    task.status = Status::RetryWait;
    assert_eq!(said(&task, &paused), moment("retry at", NOW + 5.0));
    task.status = Status::WaitingDependency;
    assert_eq!(said(&task, &paused), moment("not before", NOW + 5.0));
    task.status = Status::Running;
    assert_eq!(said(&task, &paused), None);
    task.owner = Some("b".into());
    assert_eq!(said(&task, &paused), words("its worker is gone"));
    task.status = Status::Completed;
    assert_eq!(said(&task, &paused), None);
}

#[test]
fn ordinals_have_the_right_ending() {
    let said: Vec<_> = [1, 2, 3, 4, 11, 12, 13, 21, 102, 111, 113].map(ordinal).into();
    let all = "1st 2nd 3rd 4th 11th 12th 13th 21st 102nd 111th 113th";
    assert_eq!(said.join(" "), all);
}

#[test]
fn a_new_task_could_start_or_names_what_it_waits_for() {
    let mut task = view(Status::Queued);
    task.needs = Some(vec![]);
    let found = start(&explain(&task, &one_live_and_two_stale()));
    assert!(!found.blocks);
    assert_eq!(
        found.what,
        "it could be claimed now; all requirements are met by 1 of 1 live workers (2 stale): a (0 running); \
         tasks ahead of it in the queue: 2"
    );
    task.wake_at = Some(NOW + 5.0);
    let found = start(&explain(&task, &one_live_and_two_stale()));
    assert!(found.blocks);
    assert_eq!(found.what, "it would wait; not before: it can start in 5 s");
}

#[test]
fn the_output_of_a_task_is_not_shown() {
    let failed =
        View { exit_code: Some(7), reason: Some("hunter2".into()), ..view(Status::Failed) };
    let said = explained(&failed);
    assert_eq!(
        said,
        [
            "ended: it failed with exit code 7; run `leasehold show TASK` for its host and last output"
        ]
    );
}

#[test]
fn each_status_has_its_own_explanation() {
    let mut waits = view(Status::RetryWait);
    waits.reason = Some("failure 1 of 3".into());
    waits.wake_at = Some(NOW + 10.0);
    assert_eq!(
        explained(&waits),
        [
            "! status: it is waiting to retry: failure 1 of 3",
            "! not before: it is requeued in 10 s"
        ]
    );
    let mut runs = view(Status::Running);
    assert_eq!(
        explained(&runs),
        [
            "owner: its worker is a, seen 10 s ago",
            "lease: its lease expires in 1 min, unless it is renewed"
        ]
    );
    runs.owner = Some("b".into());
    runs.lease_expires_at = Some(NOW - 5.0);
    runs.is_cancel_requested = true;
    let said = explained(&runs);
    assert!(said.iter().all(|line| line.starts_with("! ")), "{said:?}");
    let ended = View { reason: Some("done".into()), ..view(Status::Completed) };
    assert_eq!(explained(&ended), ["ended: it completed: done"]);
}

#[test]
fn a_missing_program_is_named_with_a_remedy() {
    let commands = Some(["make".to_owned()].into());
    let kinds = Some(["command".to_owned()].into());
    let around = around(vec![SeenWorker { kinds, commands, ..worker("a", &[], NOW) }]);
    let needing = |kind: &str, args: Value| View {
        programs: Programs::of(kind, args.as_object().unwrap()),
        kind: kind.into(),
        needs: Some(Vec::new()),
        ..view(Status::Queued)
    };
    let first =
        |view: &View| explained_in(view, &around).into_iter().find(|it| it.starts_with('!'));
    assert_eq!(first(&needing("command", json!({"action_command": "make"}))), None);
    assert_eq!(
        first(&needing("command", json!({"action_command": "rm"}))).unwrap(),
        "! command: no live worker allows the command \"rm\": start one with --allow-command rm"
    );
    assert_eq!(
        first(&needing("agent", json!({}))).unwrap(),
        "! adapter: no live worker has li, which runs tasks of the kind \"agent\": install lionagi on the machine of a worker"
    );
}
