//! The cost of a large batch: its submit beside `submit --from`, and how the other commands compare with the submit and grow.
//!
//! Each figure is the whole process on a new store. The sizes take turns, and the medians are printed. PostgreSQL takes part if
//! `TEST_DATABASE_URL` names a server; the database `leasehold_bench` is created anew there. `LEASEHOLD` names another
//! program to measure.

use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use leasehold::diesel::connection::SimpleConnection;
use leasehold::diesel::{Connection, PgConnection, SqliteConnection};

type Measured<T> = Result<T, Box<dyn Error>>;

/// The label of each step, its command line, and its goals: the time as a multiple of that of `add --each`, and the MiB.
const STEPS: [(&str, &str, Option<f64>, u32); 9] = [
    ("add --each", "add --name sweep --each runs.csv -- true --lr {lr} --seed {seed}", None, 150),
    ("cancel", "cancel sweep", Some(1.5), 150),
    ("retry", "retry sweep --status cancelled", Some(3.0), 150),
    ("edit --timeout", "edit sweep --timeout 4h", Some(3.0), 150),
    ("edit -- CMD", "edit sweep -- true --lr {lr} --seed {seed} --amp", Some(3.0), 150),
    ("pause", "pause sweep", Some(3.0), 150),
    ("resume", "resume sweep", Some(3.0), 150),
    ("list", "list sweep", None, 30),
    ("list --sort", "list sweep --results --sort=-acc", None, 30),
];
/// Running the tasks would take minutes, so each gets its results directly.
const RESULTS: &str = r#"INSERT INTO leasehold_task_results (task_id, fields)
  SELECT task_id, ('{"acc": 0.' || (number * 7919 % 100003) || ', "loss": 0.25, "epochs": 30}')::json FROM leasehold_batch_tasks"#;
/// The most that ten times as many tasks may cost, and the least share of the rate of `submit --from`.
const GOAL_GROWTH: f64 = 12.0;
const GOAL_RATE: f64 = 0.8;

#[derive(Clone, Copy)]
struct Cost {
    seconds: f64,
    peak_mib: f64,
}

/// The costs of one size in one round.
struct Round {
    from_file: Cost,
    steps: Vec<Cost>,
}

fn main() -> Measured<()> {
    // `cargo bench` passes `--bench`. `cargo test` only checks that the benchmark runs.
    let measures = std::env::args().any(|word| word == "--bench");
    let (count, rounds) = if measures { (100_000, 5) } else { (20, 1) };
    for server in [None].into_iter().chain(std::env::var("TEST_DATABASE_URL").ok().map(Some)) {
        let both =
            |_| Ok((round(server.as_deref(), count / 10)?, round(server.as_deref(), count)?));
        let rounds: Vec<(Round, Round)> = (0..rounds).map(both).collect::<Measured<_>>()?;
        let median = |figure: &dyn Fn(&Round, &Round) -> f64| {
            let mut all: Vec<f64> = rounds.iter().map(|(few, many)| figure(few, many)).collect();
            all.sort_by(f64::total_cmp);
            all[all.len() / 2]
        };
        println!("{}, {count} tasks", if server.is_some() { "PostgreSQL" } else { "SQLite" });
        println!("  {:15}{:7.2} s", "submit --from", median(&|_, many| many.from_file.seconds));
        for (at, (label, _, submits, mib)) in STEPS.iter().enumerate() {
            let time = submits.map_or(String::new(), |times| format!("{times} × the submit, "));
            let goal = format!("{time}{mib} MiB");
            println!(
                "  {label:15}{:7.2} s {:5.0} MiB  {:4.2} × the submit  {:4.1} × a tenth (goals: {goal}, {GOAL_GROWTH} × a tenth)",
                median(&|_, many| many.steps[at].seconds),
                median(&|_, many| many.steps[at].peak_mib),
                median(&|_, many| many.steps[at].seconds / many.steps[0].seconds),
                median(&|few, many| many.steps[at].seconds / few.steps[at].seconds),
            );
        }
        let rate = median(&|_, many| many.from_file.seconds / many.steps[0].seconds);
        println!("  add --each has {rate:.2} × the rate of submit --from (goal: {GOAL_RATE})");
    }
    Ok(())
}

fn round(server: Option<&str>, count: usize) -> Measured<Round> {
    let files = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    let (jsonl, csv) = (files.path().join("runs.jsonl"), files.path().join("runs.csv"));
    let task =
        |seed| format!("{{\"command\": [\"true\", \"--lr\", \"0.01\", \"--seed\", \"{seed}\"]}}\n");
    fs::write(&jsonl, (0..count).map(task).collect::<String>())?;
    let rows: String = (0..count).map(|seed| format!("0.01,{seed}\n")).collect();
    fs::write(&csv, format!("lr,seed\n{rows}"))?;

    let plain = Store::new(files.path(), "plain", server)?;
    let from_file = plain.run("submit --from runs.jsonl")?;
    let store = Store::new(files.path(), "batch", server)?;
    let step = |(label, line, ..): &(&str, &str, Option<f64>, u32)| {
        if *label == "list" {
            store.add_results()?;
        }
        store.run(line)
    };
    Ok(Round { from_file, steps: STEPS.iter().map(step).collect::<Measured<_>>()? })
}

struct Store<'a> {
    directory: &'a Path,
    url: String,
}

impl<'a> Store<'a> {
    fn new(directory: &'a Path, name: &str, server: Option<&str>) -> Measured<Store<'a>> {
        let url = match server {
            None => format!("sqlite:{}.db", directory.join(name).display()),
            Some(server) => {
                let mut conn = PgConnection::establish(server)?;
                conn.batch_execute("DROP DATABASE IF EXISTS leasehold_bench WITH (FORCE)")?;
                conn.batch_execute("CREATE DATABASE leasehold_bench")?;
                let (start, _) = server.rsplit_once('/').ok_or("the URL has no database")?;
                format!("{start}/leasehold_bench")
            }
        };
        let store = Store { directory, url };
        store.run("submit command -- true")?;
        Ok(store)
    }

    fn add_results(&self) -> Measured<()> {
        match self.url.strip_prefix("sqlite:") {
            Some(file) => {
                SqliteConnection::establish(file)?.batch_execute(&RESULTS.replace("::json", ""))?
            }
            None => PgConnection::establish(&self.url)?.batch_execute(RESULTS)?,
        }
        Ok(())
    }

    #[expect(unsafe_code, reason = "only wait4 reports the memory of one child")]
    fn run(&self, line: &str) -> Measured<Cost> {
        let errors = self.directory.join("stderr");
        let program = std::env::var_os("LEASEHOLD");
        let mut command =
            Command::new(program.unwrap_or_else(|| env!("CARGO_BIN_EXE_leasehold").into()));
        command.args(line.split(' ')).current_dir(self.directory).env_clear();
        command.env("HOME", self.directory).env("PATH", "/usr/local/bin:/usr/bin:/bin");
        command.env("LEASEHOLD_STORE", &self.url).env("LEASEHOLD_ALLOW_COMMANDS", "true");
        let began = Instant::now();
        let child = command.stdout(Stdio::null()).stderr(fs::File::create(&errors)?).spawn()?;
        let (pid, mut status) = (i32::try_from(child.id())?, 0);
        // SAFETY: `rusage` has only integers, and both pointers are valid for the call.
        let (waited, usage) = unsafe {
            let mut usage: libc::rusage = std::mem::zeroed();
            (libc::wait4(pid, &raw mut status, 0, &raw mut usage), usage)
        };
        if waited != pid || status != 0 {
            return Err(format!("{line}: {}", fs::read_to_string(errors)?).into());
        }
        Ok(Cost {
            seconds: began.elapsed().as_secs_f64(),
            peak_mib: usage.ru_maxrss as f64 / 1024.0,
        })
    }
}
