//! What a host can do with the actors: crash them, and give them tasks for a coding agent.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use leasehold::actors::{ActorName, ManualClock};
use leasehold::diesel::{Connection, SqliteConnection, connection::SimpleConnection};
use leasehold::types::{ExitReason, GuardianProgram};
use leasehold::{Error, NewTask, Runtime, RuntimeConfig, Spec, Supervision};
use testkit::places::{Engine, Place, engines, wait};
use testkit::polling::PATIENCE;
use testkit::processes::alone_by;

use crate::worktrees::support::{Repo, in_repo};

const SHARED: [ActorName; 7] = [
    ActorName::Scheduler,
    ActorName::Worker,
    ActorName::Heartbeat,
    ActorName::Reaper,
    ActorName::Claim,
    ActorName::Outbox,
    ActorName::Db,
];

fn config_of(place: &Place) -> RuntimeConfig {
    let mut config = RuntimeConfig::at(&place.url).unwrap();
    config.allow_commands(["sh"]);
    config
}

fn with_guardians(mut config: RuntimeConfig, directory: &Path) -> RuntimeConfig {
    config.supervision = Supervision::guardians(directory.join("state"));
    if let Supervision::Guardians { program, .. } = &mut config.supervision {
        *program = Some(GuardianProgram::at(crate::PROGRAM));
    }
    config
}

/// Claims a task that notes its start, and runs until the file `done` exists.
fn claim_gated_task(runtime: &Runtime, place: &Place) -> String {
    let script = "echo started >>starts; until test -e done; do sleep 0.1; done";
    let task = NewTask::command("sh").args(["-c", script]).cwd(place.dir.path().to_str().unwrap());
    let id = wait(runtime.queue().submit(task)).unwrap();
    wait(runtime.handle().tick()).unwrap();
    id
}

#[test]
fn a_task_runs_once_while_each_actor_crashes() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut config = with_guardians(config_of(&place), place.dir.path());
        config.restarts.within = Duration::ZERO;
        let runtime = Runtime::start(config).unwrap();
        let id = claim_gated_task(&runtime, &place);
        let executor = ActorName::Executor(id.clone());
        for actor in [executor.clone()].into_iter().chain(SHARED).chain([executor]) {
            wait(runtime.handle().crash(actor.clone())).unwrap();
            assert_eq!(wait(runtime.queue().task(&id)).unwrap().status, "running", "{actor:?}");
        }
        fs::write(place.dir.path().join("done"), "").unwrap();
        let task = wait(runtime.queue().wait(&id)).unwrap();
        assert_eq!((task.status.as_str(), task.lease_attempts), ("completed", 1));
        assert_eq!(fs::read_to_string(place.dir.path().join("starts")).unwrap(), "started\n");
    }
}

#[test]
fn without_a_guardian_a_task_dies_with_its_executor() {
    let place = Place::with_store(Engine::Sqlite);
    let runtime = Runtime::start(config_of(&place)).unwrap();
    let id = claim_gated_task(&runtime, &place);
    wait(runtime.handle().crash(ActorName::Executor(id.clone()))).unwrap();
    assert_eq!(wait(runtime.queue().wait(&id)).unwrap().status, "failed");
    let again = wait(runtime.handle().crash(ActorName::Executor(id)));
    assert!(matches!(again, Err(Error::Argument(_))), "{again:?}");
}

#[test]
fn each_crash_is_a_real_death_that_counts_towards_the_limit() {
    for actor in SHARED {
        let place = Place::with_store(Engine::Sqlite);
        let mut config = config_of(&place);
        config.restarts.deaths = 1;
        config.restarts.within = Duration::MAX;
        let runtime = Runtime::start(config).unwrap();
        wait(runtime.handle().crash(actor.clone())).unwrap();
        let error = wait(runtime.handle().crash(actor.clone())).unwrap_err().to_string();
        assert!(error.contains("RuntimeConfig::restarts"), "{error}");
        let Some(ExitReason::RestartsSpent { actor: last }) = runtime.join(PATIENCE) else {
            panic!("the worker has survived the second crash of {actor:?}");
        };
        assert_eq!(last, format!("{actor:?}").to_lowercase());
    }
}

#[test]
fn a_manual_clock_ends_the_backoff_of_a_retry() {
    let place = Place::with_store(Engine::Sqlite);
    let mut config = config_of(&place);
    config.own_ticks = false;
    let clock = ManualClock::at(UNIX_EPOCH + Duration::from_secs(1_000_000_000));
    let runtime = Runtime::start_with_clock(config, clock.clone()).unwrap();
    let task = NewTask::command("sh").args(["-c", "exit 3"]).max_failures(2);
    let id = wait(runtime.queue().submit(task)).unwrap();
    for status in ["retry_wait", "failed"] {
        assert_eq!(wait(runtime.handle().tick()).unwrap().claimed, 1);
        wait(runtime.handle().idle()).unwrap();
        assert_eq!(wait(runtime.queue().task(&id)).unwrap().status, status);
        clock.advance(Duration::from_secs(3600));
    }
}

#[test]
fn a_manual_clock_is_refused_where_the_server_has_the_clock() {
    let config = RuntimeConfig::at("postgres:///queue").unwrap();
    let started = Runtime::start_with_clock(config, ManualClock::new());
    assert!(matches!(started, Err(Error::Argument(_))), "{started:?}");
}

#[test]
fn a_constructor_builds_the_task_of_the_command_line() {
    for (kind, task) in [
        ("claude", NewTask::claude("Fix it")),
        ("codex", NewTask::codex("Fix it")),
        ("gemini", NewTask::gemini("Fix it")),
    ] {
        let fields =
            serde_json::json!({"agent": kind, "prompt": "Fix it", "cwd": "/srv", "uses": [kind]});
        let spec: Spec = serde_json::from_value(fields).unwrap();
        assert_eq!(task.cwd("/srv"), NewTask::try_from(spec).unwrap());
    }
}

#[test]
fn a_host_runs_an_agent_in_a_worktree_once_it_has_allowed_that() {
    let with_stand_in = |test: &Path| {
        let mut command = Command::new(test);
        let bin = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin");
        command.env("PATH", format!("{bin}:{}", std::env::var("PATH").unwrap()));
        command
    };
    alone_by(with_stand_in, || in_repo(run_agent_in));
}

fn run_agent_in(repo: &Repo<'_>) {
    let place = &repo.bench.place;
    let task = NewTask::claude("echo new >c")
        .cwd(repo.root.to_str().unwrap())
        .env("HOME", place.dir.path().to_str().unwrap());
    let mut config = config_of(place);
    let refusal = config.allow_agents(["claude"]).unwrap_err().to_string();
    assert!(refusal.contains("Supervision::guardians"), "{refusal}");
    let mut config = with_guardians(config, place.dir.path());
    assert!(config.allow_agents(["clause"]).is_err());

    let unwilling = Runtime::start(config.clone()).unwrap();
    let refusal = wait(unwilling.queue().submit(task.clone())).unwrap_err().to_string();
    assert!(refusal.contains("allow_agents"), "{refusal}");
    assert_eq!(wait(unwilling.queue().limits()).unwrap(), []);
    drop(unwilling);

    config.allow_agents(["claude"]).unwrap();
    let runtime = Runtime::start(config).unwrap();
    let queue = runtime.queue();
    let id = wait(queue.submit(task.clone())).unwrap();
    assert_eq!(wait(queue.wait(&id)).unwrap().status, "completed");
    let branch = wait(queue.worktree(&id)).unwrap().unwrap().branch.unwrap();
    assert_eq!(repo.changes(&branch), "A c");
    assert_eq!(repo.sh("git status --porcelain"), "");

    // A submit in the host's own transaction creates the agent's limit too.
    wait(queue.remove_limit("claude")).unwrap();
    let submitter = wait(queue.submitter()).unwrap();
    let mut conn = SqliteConnection::establish(&place.url["sqlite:".len()..]).unwrap();
    conn.batch_execute("PRAGMA busy_timeout = 60000").unwrap();
    let submit = |conn: &mut SqliteConnection| -> Result<_, Box<dyn std::error::Error>> {
        Ok(submitter.submit_in(conn, task.hold())?)
    };
    conn.immediate_transaction(submit).unwrap();
    assert_eq!(wait(queue.limits()).unwrap()[0].0.name, "claude");
}

#[test]
fn an_agent_that_is_not_installed_is_refused_at_the_start() {
    let without_agents = |test: &Path| {
        let mut command = Command::new(test);
        command.env("PATH", "/nowhere");
        command
    };
    alone_by(without_agents, || {
        let mut config = RuntimeConfig::at("sqlite:queue.db").unwrap();
        config.supervision = Supervision::guardians("state");
        let refusal = config.allow_agents(["codex"]).unwrap_err().to_string();
        assert!(refusal.contains("codex") && refusal.contains("install it"), "{refusal}");
    });
}
