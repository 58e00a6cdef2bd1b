//! How many SQL statements one plain task may cost.
//!
//! If a change needs more, find out with `cargo bench --bench peers -- run` what it costs before you raise a number.

use std::sync::Mutex;
use std::time::Duration;

use diesel::connection::{InstrumentationEvent, set_default_instrumentation};
use leasehold::internal::process::GuardianProgram;
use leasehold::{Runtime, RuntimeConfig, Supervision};
use testkit::bench::{Bench, command};
use testkit::places::{Engine, all_engines};
use testkit::polling::{check, until};
use testkit::processes::unhurried;

const SQLITE_STATEMENTS: usize = 13;
const POSTGRES_STATEMENTS: usize = 1;
const TASKS: usize = 20;

static STATEMENTS: Mutex<Vec<String>> = Mutex::new(Vec::new());

fn record(event: InstrumentationEvent<'_>) {
    if let InstrumentationEvent::StartQuery { query, .. } = event {
        STATEMENTS.lock().unwrap().push(query.to_string());
    }
}

/// Runs the queued tasks. Returns the fewest statements from one outcome to the next, since others also fall between some.
fn statements_of_a_task(bench: &Bench) -> Vec<String> {
    let mut config = RuntimeConfig::new(bench.place.store_url());
    config.allow_commands(["true"]);
    config.concurrency = 1;
    config.supervision = Supervision::guardians(bench.file("guarded"));
    if let Supervision::Guardians { program, .. } = &mut config.supervision {
        *program = Some(GuardianProgram::at(env!("CARGO_BIN_EXE_leasehold")));
    }
    STATEMENTS.lock().unwrap().clear();
    let runtime = Runtime::start(config).unwrap();
    bench.until_all("completed");
    runtime.handle().shut_down_now();
    runtime.join(Duration::MAX).unwrap();
    let mut all = std::mem::take(&mut *STATEMENTS.lock().unwrap());
    // Polls depend on time.
    all.retain(|sql| !sql.contains("data_version"));
    let ends = all
        .iter()
        .enumerate()
        .filter(|(_, sql)| sql.contains("INSERT INTO") && sql.contains("leasehold_attempts"));
    let ends: Vec<usize> = ends.map(|(place, _)| place).collect();
    let tasks = ends.windows(2).map(|pair| &all[pair[0]..pair[1]]);
    tasks.min_by_key(|statements| statements.len()).unwrap().to_vec()
}

#[test]
fn a_plain_task_keeps_its_budget_of_statements() {
    unhurried(|| {
        // The test's own connections are older, so their statements do not count.
        let benches: Vec<Bench> = all_engines().into_iter().map(Bench::new).collect();
        set_default_instrumentation(|| Some(Box::new(record))).unwrap();
        for bench in &benches {
            let budget = match bench.place.engine {
                Engine::Sqlite => SQLITE_STATEMENTS,
                Engine::Postgres => POSTGRES_STATEMENTS,
            };
            // On a busy machine, what the worker knows of the queue may expire before each claim.
            until(|| {
                bench.submit_all(&vec![command("true", &[]); TASKS]);
                let statements = statements_of_a_task(bench);
                println!("{}: {} statements", bench.engine(), statements.len());
                check(statements.len() * 10 <= budget * 11, format!("{statements:#?}"))
            });
        }
    });
}
