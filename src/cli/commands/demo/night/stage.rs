//! The project, the queue and the worker of `demo night`. They live in one directory, apart from everything of the user's.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Instant;
use std::{env, io};

use leasehold::Queue;
use leasehold::client::{Found, WorkState};
use leasehold::internal::QueueExt;
use leasehold::internal::agents::AGENTS;
use leasehold::internal::domain::status::Status;
use leasehold::internal::os::named_pipe;
use leasehold::internal::process::check_program;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

use crate::cli::commands::demo::{LOOK_EVERY, PATIENCE, cancel_unfinished, interrupted, store_in};
use crate::cli::output::failure::Failure;
use crate::cli::signals::INTERRUPTS;

const SHOP: &str = include_str!("shop.sh");
const STAND_IN: &str = include_str!("stand-in.sh");
/// The directory is in a variable, since braces in its name would be placeholders here.
const CONFIGURATION: &str = r#"
[worker]
concurrency = 4
keep_awake = false
gpus = "none"

[kind.stand-in]
format = "claude"
command = ["sh", "-c", 'exec sh "$DEMO_DIRECTORY/stand-in.sh" "$@"', "stand-in", "--", "{prompt}"]
"#;

/// The user's variables that the demo's commands get. They find programs, and shape the output.
const KEPT_VARIABLES: [&str; 9] = [
    "PATH",
    "LD_LIBRARY_PATH",
    "USER",
    "LANG",
    "TZ",
    "TERM",
    "COLUMNS",
    "NO_COLOR",
    "CLICOLOR_FORCE",
];
/// Variables with these prefixes could lead to the user's own queue, repository or account.
const WITHHELD_PREFIXES: [&str; 4] = ["LEASEHOLD_", "GIT_", "ANTHROPIC_", "CLAUDE_"];

pub(super) struct Stage {
    place: PathBuf,
    program: PathBuf,
    /// The stand-ins stay at their first step until this is dropped, so that the kill finds them running.
    gate: Option<File>,
    /// The latest worker, which may have exited.
    worker: Option<Child>,
}

impl Stage {
    pub(super) fn create(place: &Path) -> Result<Stage, Failure> {
        for program in ["git", "sh"] {
            check_program(program.as_ref(), env::var_os("PATH").as_deref(), place)
                .map_err(|why| Failure::Refused(format!("the demo needs {program}: {why}")))?;
        }
        let place = place.canonicalize()?;
        fs::create_dir_all(place.join("shop/tests"))?;
        fs::create_dir(place.join("home"))?;
        fs::write(place.join("stand-in.sh"), STAND_IN)?;
        fs::write(place.join("starts"), "")?;
        fs::write(place.join("config.toml"), configuration())?;
        let gate = Some(named_pipe(&place.join("gate"))?);
        Ok(Stage { place, program: env::current_exe()?, gate, worker: None })
    }

    pub(super) async fn create_shop(&self) -> Result<(), Failure> {
        let mut script = self.command("sh".as_ref());
        run("create the shop", script.args(["-c", SHOP])).await?;
        run("set up the shop", self.leasehold(&["init", "--trust"]).stdout(Stdio::null())).await
    }

    pub(super) fn list(&self) -> io::Result<String> {
        fs::read_to_string(self.place.join("shop/TODO.md"))
    }

    /// Runs a command of leasehold, which prints to the user's screen.
    pub(super) async fn show(&self, arguments: &[&str]) -> Result<(), Failure> {
        run("run that command", &mut self.leasehold(arguments)).await
    }

    /// Returns when the worker is ready. It exits by itself if the demo is killed.
    pub(super) async fn start_worker(&mut self) -> Result<(), Failure> {
        let mut worker = self.spawn_worker("--child")?;
        let output = worker.stdout.take();
        self.worker = Some(worker);
        let ready = match output {
            Some(output) => BufReader::new(output).lines().next_line().await?,
            None => None,
        };
        ready.map(drop).ok_or_else(|| self.worker_failure("did not start"))
    }

    /// Returns the id of the killed process.
    pub(super) async fn kill_worker(&mut self) -> Result<u32, Failure> {
        if let Some(worker) = &mut self.worker
            && let Some(id) = worker.id()
        {
            worker.kill().await?;
            return Ok(id);
        }
        Err(self.worker_failure("has exited"))
    }

    /// Lets the stand-ins continue, and runs a worker until nothing more can be done.
    pub(super) async fn finish_work(&mut self) -> Result<(), Failure> {
        if let Some(gate) = self.gate.take() {
            // A stand-in that opened the pipe after it was closed would wait forever.
            fs::remove_file(self.place.join("gate"))?;
            drop(gate);
        }
        let worker = self.spawn_worker("--until-empty")?;
        match tokio::time::timeout(PATIENCE, self.worker.insert(worker).wait()).await {
            Ok(Ok(status)) if status.success() => Ok(()),
            Ok(ended) => Err(self.worker_failure(&format!("ended with {}", ended?))),
            Err(_) => Err(self.worker_failure("did not finish in time")),
        }
    }

    /// How often the stand-in has begun an item, by its own record.
    pub(super) fn starts(&self) -> io::Result<usize> {
        Ok(fs::read_to_string(self.place.join("starts"))?.lines().count())
    }

    pub(super) async fn wait_for_starts(&self, count: usize) -> Result<(), Failure> {
        let deadline = Instant::now() + PATIENCE;
        let queue = self.queue()?;
        while self.starts()? < count {
            let has_failed = !queue.newest(&[Status::Failed], 1).await?.is_empty();
            if has_failed || Instant::now() > deadline {
                self.show(&["report"]).await?;
                return Err(self.worker_failure("did not start the items"));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    pub(super) async fn state_of(&self, item: &str) -> Result<Option<WorkState>, Failure> {
        let queue = self.queue()?;
        let Found::Task(task) = queue.lookup(item).await? else { return Ok(None) };
        Ok(queue.work_states([&*task]).await?.get(&task.id).map(|work| work.state))
    }

    /// Runs `leasehold open` until it is stopped.
    pub(super) async fn open_dashboard(&self) -> Result<(), Failure> {
        // The browser needs the user's home directory and desktop.
        let is_harmless = |(name, _): &(OsString, OsString)| {
            !WITHHELD_PREFIXES.iter().any(|it| name.as_encoded_bytes().starts_with(it.as_bytes()))
        };
        let mut open = self.leasehold(&["open"]);
        open.env_clear().envs(env::vars_os().filter(is_harmless)).envs(self.own_variables());
        let status = open.stdin(Stdio::inherit()).status().await?;
        if !status.success() {
            return Err(Failure::Refused(format!("the review page ended with {status}")));
        }
        Ok(())
    }

    /// Ends every process, so that the directory can be removed.
    pub(super) async fn clear(mut self) -> Result<(), Failure> {
        let Some(worker) = &mut self.worker else { return Ok(()) };
        worker.kill().await?;
        cancel_unfinished(&self.queue()?).await?;
        self.finish_work().await
    }

    fn queue(&self) -> Result<Queue, Failure> {
        Ok(Queue::open(&store_in(&self.place).to_string())?)
    }

    fn spawn_worker(&self, mode: &str) -> io::Result<Child> {
        let mut worker = self.leasehold(&["worker", mode, "--log", "error"]);
        worker.stdin(Stdio::piped()).stdout(Stdio::piped());
        worker.stderr(File::create(self.place.join("worker.log"))?);
        // Ctrl-C is for the demo, which then stops the worker itself.
        worker.process_group(0).spawn()
    }

    /// Quotes the worker's log, which is about to be removed.
    fn worker_failure(&self, what: &str) -> Failure {
        let log = fs::read_to_string(self.place.join("worker.log"))
            .unwrap_or_else(|error| format!("its log cannot be read: {error}"));
        Failure::Refused(format!("the demo's worker {what}\n{log}").trim_end().into())
    }

    fn leasehold(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(&self.program);
        command.args(arguments);
        command
    }

    fn command(&self, program: &Path) -> Command {
        let kept = KEPT_VARIABLES.into_iter().filter_map(|name| Some((name, env::var_os(name)?)));
        let mut command = Command::new(program);
        command.env_clear().envs(kept).envs(self.own_variables());
        command.env("HOME", self.place.join("home")).env("TMPDIR", self.place.join("home"));
        command.current_dir(self.place.join("shop")).stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    fn own_variables(&self) -> [(&'static str, OsString); 8] {
        [
            ("DEMO_DIRECTORY", self.place.clone().into()),
            ("LEASEHOLD_STORE", store_in(&self.place).to_string().into()),
            ("LEASEHOLD_CONFIG", self.place.join("config.toml").into()),
            ("LEASEHOLD_STATE_DIR", self.place.join("state").into()),
            ("LEASEHOLD_LOCK_DIR", self.place.join("locks").into()),
            ("CLAUDE_CONFIG_DIR", self.place.join("home/.claude").into()),
            ("GIT_CONFIG_GLOBAL", "/dev/null".into()),
            ("GIT_CONFIG_NOSYSTEM", "1".into()),
        ]
    }
}

/// Makes the stand-in the only agent, so that nothing on the review page can start a real one.
fn configuration() -> String {
    let mut text = CONFIGURATION.to_owned();
    for agent in AGENTS {
        text += &format!("\n[kind.{0}]\ncommand = [\"/not-in-the-demo/{0}\"]\n", agent.name);
    }
    text
}

/// Shows the command's messages only if it fails. Its advice is for real agents.
async fn run(purpose: &str, command: &mut Command) -> Result<(), Failure> {
    let output = command.stderr(Stdio::piped()).spawn()?.wait_with_output().await?;
    if output.status.success() {
        return Ok(());
    }
    // A signal to the whole process group can end the command before the demo hears of it.
    if INTERRUPTS.iter().any(|signal| output.status.signal() == Some(signal.as_raw())) {
        return Err(interrupted());
    }
    let messages = String::from_utf8_lossy(&output.stderr);
    Err(Failure::Refused(format!("the demo cannot {purpose}: {}", messages.trim_end())))
}
