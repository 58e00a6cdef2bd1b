use super::*;
use crate::domain::tasks::ending::Execution;
use crate::domain::text::json;

fn traits(id: &str, line: &str, cwd: &str, batch: Option<&str>) -> Traits {
    let args = serde_json::json!({"action_command": "sh", "action_command_args": ["-c", line]});
    let args = json::parse(&args.to_string()).unwrap();
    let (cwd, batch) = (Some(cwd.into()), batch.map(Into::into));
    let settings = TaskSettings { cwd, batch, ..TaskSettings::default() };
    Traits::of(id, COMMAND, args.as_object().unwrap(), &settings)
}

fn row(number: u32) -> Traits {
    traits(&number.to_string(), &format!("train {number}"), "/srv", Some("sweep"))
}

const WORKS: Siblings =
    Siblings { is_here: false, running_for: Some(5.0), has_succeeded: None, failure: None };
const FAILS: Siblings = Siblings { running_for: Some(0.5), has_succeeded: Some(false), ..WORKS };

/// Fails one task in 0.1 s, and returns whether the host is then set aside.
fn fail(obstacles: &mut Obstacles, number: u32, hosts: &[Siblings], now: f64) -> bool {
    obstacles.failed(row(number), &number.to_string(), now)
        && obstacles.blame(row(number), ("no module", 0.1), hosts, now).is_some()
}

#[test]
fn a_refusal_holds_back_only_tasks_that_need_the_same() {
    let mut obstacles = Obstacles::default();
    obstacles.refuse(traits("a", "N=1 train 1", "/srv", None), "no directory", 0.0);
    let reason = |line, cwd| obstacles.reason_for(traits("b", line, cwd, None), 1.0);
    assert_eq!(reason("N=2 train 2", "/srv"), Some("no directory"));
    assert_eq!((reason("train 2", "/opt"), reason("plot 2", "/srv")), (None, None));
}

#[test]
fn the_delay_doubles_once_for_tasks_that_fail_together() {
    let (mut obstacles, mut now, mut delays) = (Obstacles::default(), 0.0, Vec::new());
    for _ in 0..6 {
        assert_eq!(obstacles.admit(row(1), now), Ok(()));
        (1..=4).for_each(|number| obstacles.refuse(row(number), "no directory", now));
        let retry_at = row(9).blocked_by(&obstacles.report(now)).unwrap().retry_at as f64;
        delays.push(retry_at - now);
        now = retry_at;
    }
    assert_eq!(delays, [60.0, 120.0, 240.0, 480.0, 600.0, 600.0]);
}

#[test]
fn a_batch_with_a_directory_for_each_row_is_not_tried_to_its_end() {
    let mut obstacles = Obstacles::default();
    let row = |number: u32| traits("a", "train", &format!("/srv/{number}"), Some("sweep"));
    let is_tried = |number: &u32| {
        let is_admitted = obstacles.admit(row(*number), 0.0).is_ok();
        obstacles.refuse(row(*number), "no directory", 0.0);
        is_admitted
    };
    assert_eq!((0..1000).filter(is_tried).count(), 20);
}

#[test]
fn a_host_is_blamed_only_while_siblings_work_elsewhere_and_not_here() {
    let here = Siblings { is_here: true, ..WORKS };
    let done = Siblings { has_succeeded: Some(true), running_for: None, ..WORKS };
    let just_begun = Siblings { running_for: Some(0.15), ..WORKS };
    for (hosts, is_blamed) in [
        (&[WORKS][..], true),
        (&[FAILS, done], true),
        (&[], false),
        (&[FAILS], false),
        (&[just_begun], false),
        (&[WORKS, here], false),
    ] {
        let mut obstacles = Obstacles::default();
        let verdicts = [1, 2, 3].map(|number| fail(&mut obstacles, number, hosts, 0.0));
        assert_eq!(verdicts, [false, false, is_blamed], "{hosts:?}");
        assert_eq!(obstacles.admit(row(4), 1.0).is_err(), is_blamed);
        assert!(obstacles.admit(traits("other", "plot", "/srv", None), 1.0).is_ok());
    }
}

fn set_aside() -> Obstacles {
    let mut obstacles = Obstacles::default();
    (1..=3).for_each(|number| _ = fail(&mut obstacles, number, &[WORKS], 0.0));
    obstacles
}

#[test]
fn a_host_that_is_set_aside_gets_one_probe_at_a_time() {
    let mut obstacles = set_aside();
    assert!(obstacles.admit(row(4), 60.0).is_ok() && obstacles.admit(row(5), 60.0).is_err());
    assert!(fail(&mut obstacles, 4, &[], 61.0));
    assert!(obstacles.admit(row(5), 300.0).is_err() && obstacles.admit(row(5), 301.0).is_ok());
    assert!(obstacles.worked(row(5)));
    assert!(obstacles.admit(row(6), 302.0).is_ok() && obstacles.admit(row(7), 302.0).is_ok());

    let mut obstacles = set_aside();
    assert!(obstacles.admit(row(4), 60.0).is_ok());
    assert!(obstacles.admit(row(5), 180.0).is_ok() && obstacles.admit(row(6), 180.0).is_ok());
}

#[test]
fn the_blame_ends_when_the_tasks_fail_everywhere() {
    let mut obstacles = set_aside();
    for (hosts, is_aside) in [(&[][..], true), (&[FAILS, WORKS], true), (&[FAILS], false)] {
        obstacles.review(row(1).family, hosts);
        assert_eq!(obstacles.are_active(1.0), is_aside, "{hosts:?}");
    }
}

#[test]
fn the_same_error_on_another_host_blames_the_tasks() {
    let failed = |error, age| [Siblings { failure: Some((Symptom::of(error), age)), ..WORKS }];
    for (hosts, is_blamed) in [
        (failed("no module", 1.0), false),
        (failed("no module", 60.0), true),
        (failed("bad value", 1.0), true),
    ] {
        let mut obstacles = Obstacles::default();
        assert_eq!((1..=10).any(|number| fail(&mut obstacles, number, &hosts, 0.0)), is_blamed);
        assert!((11..=13).any(|number| fail(&mut obstacles, number, &hosts, 0.0)));
        let mut obstacles = set_aside();
        obstacles.review(row(1).family, &hosts);
        assert_eq!(obstacles.are_active(1.0), is_blamed, "{hosts:?}");
    }
}

#[test]
fn a_probe_waits_for_a_task_that_has_not_failed_here() {
    let mut obstacles = set_aside();
    assert!(obstacles.are_active(60.0) && obstacles.admit(row(3), 60.0).is_err());
    assert!(obstacles.admit(row(3), 60.0 + PROBE_PATIENCE).is_ok());
}

#[test]
fn only_an_attempt_that_did_no_work_goes_to_another_host() {
    let missing = "SpawnError: there is no program \"x\"";
    let setup =
        |code| format!("SpawnError: the setup command failed with exit code {code}\nuv: no");
    for (exit_code, detail, has_run, is_of_host) in [
        (1, missing.to_owned(), false, true),
        (1, format!("output of the setup\n{missing}\n"), false, true),
        (1, missing.to_owned(), true, false),
        (
            1,
            "SpawnError: the arguments and variables are too long for the kernel".into(),
            false,
            false,
        ),
        (1, setup(127), false, true),
        (1, setup(1), false, false),
        (127, "sh: 1: train: not found\n".into(), true, true),
        (127, "bash: line 1: train: command not found".into(), true, true),
        (127, "sh: 1: plot: not found".into(), true, false),
        (127, "sh: 1: train: not found\n[stdout]\nuploaded".into(), true, false),
    ] {
        let ending = Ending::from(Execution { exit_code, detail: detail.clone() });
        let problem = start_problem(&ending, None, "N=1 train; plot", has_run);
        assert_eq!(problem.is_some(), is_of_host, "{detail}");
    }
    let ending =
        Ending::from(Execution { exit_code: 1, detail: "SpawnError: any words\nuv: no".into() });
    for (fault, is_of_host) in [
        (StartFault::Task, false),
        (StartFault::Setup(CommandEnd::Failed(1)), false),
        (StartFault::Setup(CommandEnd::Failed(127)), true),
        (StartFault::Setup(CommandEnd::Unstarted(String::new())), true),
    ] {
        assert_eq!(
            start_problem(&ending, Some(fault.clone()), "", false).is_some(),
            is_of_host,
            "{fault:?}"
        );
    }
}
