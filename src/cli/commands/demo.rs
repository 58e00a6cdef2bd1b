//! `leasehold demo`.

mod night;

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use leasehold::internal::QueueExt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::{Run, StoreUrl};
use leasehold::{Handle, NewTask, Queue, Runtime, RuntimeConfig};
use rustix::process::Signal;
use tokio::process::{Child, Command};

use super::history;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::text::{self, Colour, Column, paint};
use crate::cli::signals::listen;
use crate::view::outputs::last_line;

/// How often the progress is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How long the demo waits for something that takes a second.
const PATIENCE: Duration = Duration::from_secs(60);

const EXAMPLES: &str = "\
Examples:
  leasehold demo night   a night of coding agents, with its review page
  leasehold demo         three commands outlive their worker";

/// Show how tasks survive a killed worker, or play a night of agents
///
/// Three tasks run, their worker is killed, and the next one finishes them. It takes about 15 seconds. Nothing is kept: the
/// store is in a temporary directory that is removed at the end.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Demo {
    #[command(subcommand)]
    story: Option<Story>,
    /// Run a dozen tasks instead that end in every possible way
    #[arg(long)]
    all: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Story {
    Night(night::Night),
}

/// The tasks whose worker is killed: name, seconds and exit code.
const TASKS: [(&str, u32, i32); 3] = [("download", 6, 0), ("train", 8, 0), ("deploy", 7, 7)];

/// A store of its own, with workers that are real processes.
struct Stage<'a> {
    place: &'a Path,
    queue: Queue,
}

impl Stage<'_> {
    fn worker(&self, options: &[&str]) -> Result<Child, Failure> {
        let mut worker = Command::new(std::env::current_exe()?);
        worker.args(["worker", "--concurrency", "4", "--log", "error"]).args(options);
        worker.env("LEASEHOLD_STORE", self.queue.url().to_string());
        worker.env("LEASEHOLD_STATE_DIR", self.place).env("LEASEHOLD_CONFIG", "/dev/null");
        worker.env("LEASEHOLD_LOCK_DIR", self.place.join("locks"));
        Ok(worker.stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true).spawn()?)
    }

    /// How often each task was started, as the tasks themselves have written it down.
    fn starts(&self, name: &str) -> usize {
        std::fs::read_to_string(self.place.join(name)).map_or(0, |text| text.lines().count())
    }

    /// The last line that a running task has printed.
    async fn last_line(&self, task: &Run) -> Result<String, Failure> {
        let slots = Slot::paths(self.place, &self.queue.store_id().await?)?;
        Ok(last_line(&slots, task).unwrap_or_default())
    }

    /// Ends the tasks.
    async fn clear(&self) -> Result<(), Failure> {
        cancel_unfinished(&self.queue).await?;
        // The worker of the moment has been killed.
        self.worker(&["--until-empty"])?.wait().await?;
        Ok(())
    }
}

async fn cancel_unfinished(queue: &Queue) -> Result<(), Failure> {
    let unfinished = Vec::from_iter(Status::ALL.into_iter().filter(|it| !it.is_terminal()));
    for task in queue.newest(&unfinished, u32::MAX).await? {
        queue.cancel(&task.id, &Principal::operator("demo")).await?;
    }
    Ok(())
}

/// What Ctrl-C leads to.
fn interrupted() -> Failure {
    Failure::Refused("the demo was interrupted; its tasks were stopped".into())
}

async fn kill_a_worker(stage: &Stage<'_>) -> Result<(), Failure> {
    let mut ids = Vec::new();
    for (name, seconds, code) in TASKS {
        let script = format!(
            "echo started >> {name}; for n in $(seq {seconds}); do echo \"part $n of {seconds}\"; sleep 1; done; exit {code}"
        );
        let mut task = NewTask::command("sh").arg("-c").arg(script).name(name);
        task = task.cwd(stage.place.display().to_string());
        task.settings.permitted = true;
        ids.push(stage.queue.submit(task).await?);
    }
    say(Colour::Bold, "Three tasks are queued, and a worker starts them.")?;
    let mut worker = stage.worker(&[])?;
    let began = Instant::now();
    while TASKS.iter().any(|(name, ..)| stage.starts(name) == 0) {
        if began.elapsed() > PATIENCE {
            return Err(Failure::Refused("the tasks did not start: see `leasehold doctor`".into()));
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
    progress_of(stage, &ids, 2).await?;
    say(
        Colour::Red,
        &format!("The worker is killed: kill -9 {}", worker.id().unwrap_or_default()),
    )?;
    worker.kill().await?;
    say(Colour::Bold, "Its tasks keep running without it.")?;
    progress_of(stage, &ids, 2).await?;
    say(Colour::Green, "The next worker adopts them, and waits for them to finish.")?;
    stage.worker(&["--until-empty"])?.wait().await?;
    let mut ended = Vec::new();
    for ((name, ..), id) in TASKS.iter().zip(&ids) {
        ended.push((*name, stage.starts(name), stage.queue.task(id).await?));
    }
    out::print(&format!("\n{}", text::table(&ended, OUTCOMES)))?;
    say(Colour::Bold, "Each task ran once, from start to finish, and kept its exit code.")?;
    out::print(
        "\n  leasehold add -- CMD    queue your own task\n  leasehold start         run it\n",
    )
}

const OUTCOMES: &[Column<(&str, usize, Run)>] = &[
    ("TASK", |(name, ..)| (*name).to_owned()),
    ("STATUS", |(.., task)| task.status.clone()),
    ("EXIT CODE", |(.., task)| text::or_none(task.exit_code)),
    (
        "STARTED",
        |(_, starts, _)| if *starts == 1 { "once".into() } else { format!("{starts} times") },
    ),
    ("ATTEMPTS", |(.., task)| task.lease_attempts.to_string()),
];

fn say(colour: Colour, words: &str) -> Result<(), Failure> {
    out::print(&format!("\n{}\n", paint(words, colour)))
}

/// Shows for some seconds what the tasks print.
async fn progress_of(stage: &Stage<'_>, ids: &[String], seconds: u32) -> Result<(), Failure> {
    for _ in 0..seconds {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let mut now = Vec::new();
        for ((name, ..), id) in TASKS.iter().zip(ids) {
            let task = stage.queue.task(id).await?;
            now.push(format!("{name}: {:<11}", stage.last_line(&task).await?));
        }
        out::print(&format!("  {}\n", now.join("   ").trim_end()))?;
    }
    Ok(())
}

/// Each task of the demo: what it shows, its script, and the capabilities that it needs.
const SCENES: [(&str, &str, &[&str]); 12] = [
    ("succeeds", "echo hello", &[]),
    ("succeeds after a second", "sleep 1", &[]),
    (
        "sees its id and its attempt",
        "test -n \"$LEASEHOLD_TASK_ID\" && test \"$LEASEHOLD_ATTEMPT\" = 1",
        &[],
    ),
    ("prints a lot; the tail is kept", "seq 1 200000", &[]),
    ("fails with code 7", "echo 'something is wrong' >&2; exit 7", &[]),
    ("fails, and prints binary data", "printf '\\000\\377' >&2; exit 1", &[]),
    ("is killed by a signal", "kill -9 $$", &[]),
    ("leaves a process behind, which is killed", "sleep 60 & exit 0", &[]),
    ("shares an exclusive key (first)", "sleep 0.7", &["gpu-exclusive"]),
    ("shares an exclusive key (second)", "sleep 0.7", &["gpu-exclusive"]),
    ("is cancelled while waiting", "echo never", &["not-here"]),
    ("needs a capability that no worker has", "echo never", &["quantum-annealer"]),
];
const CANCELLED: usize = 10;
const TOLD: usize = 4;

impl Demo {
    pub(crate) async fn run(&self) -> Result<(), Failure> {
        if self.all && self.story.is_some() {
            return Err(Failure::WrongWord("give either --all or night".into()));
        }
        let place = std::env::temp_dir().join(format!("leasehold-demo-{}", std::process::id()));
        DirBuilder::new().mode(0o700).create(&place).map_err(|error| {
            Failure::Refused(format!(
                "cannot create {}: {error}; set TMPDIR to a writable directory",
                place.display()
            ))
        })?;
        let played = match &self.story {
            Some(Story::Night(night)) => night.run(&place).await,
            None if self.all => play(store_in(&place)).await,
            None => play_kill(&place).await,
        };
        if let Err(error) = std::fs::remove_dir_all(&place) {
            failure::say(&format!("cannot remove {}: {error}", place.display()));
        }
        played
    }
}

fn store_in(place: &Path) -> StoreUrl {
    StoreUrl::Sqlite(place.join("queue.db"))
}

async fn play_kill(place: &Path) -> Result<(), Failure> {
    let stage = Stage { place, queue: Queue::open(&store_in(place).to_string())? };
    let mut interrupt = listen(Signal::INT)?;
    tokio::select! {
        played = kill_a_worker(&stage) => played,
        _ = interrupt.recv() => stage.clear().await.and_then(|()| Err(interrupted())),
    }
}

async fn play(store: StoreUrl) -> Result<(), Failure> {
    let mut config = RuntimeConfig::new(store);
    config.allow_commands(["sh"]);
    config.advertise.push("gpu-exclusive".into());
    config.concurrency = config.concurrency.max(4);
    config.launch.li.path = std::env::var_os("PATH");
    out::print(&format!("a temporary store: {}\n", config.store))?;

    let queue = Queue::open_with(&config.store.to_string(), config.queue.clone())?;
    let tasks = SCENES.iter().map(|(_, script, needs)| {
        let task = NewTask::command("sh").arg("-c").arg(*script);
        needs.iter().fold(task, |task, token| task.needs(*token))
    });
    let ids = queue.submit_together(tasks.collect()).await?;
    queue.cancel(&ids[CANCELLED], &Principal::operator("demo")).await?;
    out::print(&format!("submitted {} tasks, cancelled one; starting a worker\n", ids.len()))?;

    failure::log_panics();
    let began = Instant::now();
    let runtime = Runtime::start(config)?;
    let handle = runtime.handle();
    let mut interrupt = listen(Signal::INT)?;
    let played = tokio::select! {
        played = progress(&handle) => played,
        _ = interrupt.recv() => Err(interrupted()),
    };
    drop(runtime);
    played?;

    let seconds = began.elapsed().as_secs_f64();
    out::print(&format!("nothing more can run, after {seconds:.1} s\n\n"))?;
    let mut ended = Vec::new();
    for (id, (shows, ..)) in ids.iter().zip(SCENES) {
        ended.push((shows, queue.task(id).await?));
    }
    out::print(&text::table(&ended, ENDINGS))?;
    out::print(&format!("\nthe history of the task that {}:\n\n", SCENES[TOLD].0))?;
    let told = queue.history(&ids[TOLD]).await?;
    out::print(&text::table(&told, history::COLUMNS))
}

/// Prints the progress until the worker has nothing left to do.
async fn progress(handle: &Handle) -> Result<(), Failure> {
    let mut said = String::new();
    loop {
        let left = handle.is_work_left().await?;
        let tasks = handle.queue().newest(&[], SCENES.len() as u32).await?;
        let count = |status: Status| {
            let tasks = tasks.iter().filter(|task| task.status == status.as_str());
            format!("{status} {}", tasks.count())
        };
        let now = [Status::Queued, Status::Running, Status::Completed, Status::Failed].map(count);
        let now = now.join(", ");
        if now != said {
            out::print(&format!("  {now}\n"))?;
            said = now;
        }
        if !left {
            return Ok(());
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// What a task of the demo shows, and the ended task.
const ENDINGS: &[Column<(&str, Run)>] = &[
    ("A TASK THAT", |(shows, _)| (*shows).to_owned()),
    ("STATUS", |(_, task)| task.status.clone()),
    ("EXIT", |(_, task)| match task.exit_code {
        None => text::NONE.into(),
        Some(code) if code < 0 => format!("signal {}", -code),
        Some(code) => code.to_string(),
    }),
    ("AFTER", |(_, task)| {
        text::or_none(task.ended_at.map(|end| format!("{:.2} s", end - task.created_at)))
    }),
    ("REASON", |(_, task)| said_by(task)),
];

fn said_by(run: &Run) -> String {
    let code = run.status_reason_code.as_deref().unwrap_or("waiting for a worker that can run it");
    match &run.error_detail {
        Some(detail) => format!("{code}: {}", detail.trim()),
        None => code.to_owned(),
    }
}
