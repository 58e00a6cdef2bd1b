//! `leasehold start`, `stop` and `restart`: a worker that outlives the terminal.
//!
//! Such a worker locks a file in the state directory, so there is one for each store and user of a machine. The file names
//! its process.

use std::env;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use leasehold::domain::describe::quoted;
use leasehold::domain::status::Status;
use leasehold::store::StoreUrl;
use rustix::fs::{FlockOperation, flock};
use rustix::process::{Pid, Signal, kill_process, setsid};
use sha2::{Digest, Sha256};
use tokio::signal::unix::{SignalKind, signal};

use super::failure::{self, Failure};
use super::serve::ADDRESS;
use super::store::{StateOption, StoreOption, home};
use super::worker::Worker;
use super::{logging, out, service, text};

pub(crate) const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How long to wait for the lock of a worker that is just being looked at.
const PATIENCE: Duration = Duration::from_secs(2);
/// The last line of the file of a worker that was told to stop.
const STOPPING: &str = "stopping\n";

/// The file that the background worker of a store locks.
pub(crate) struct Place {
    lock: PathBuf,
    pub(crate) log: PathBuf,
}

impl Place {
    pub(crate) fn of(url: &StoreUrl, state: &StateOption) -> Result<Place, Failure> {
        let directory = state.directory()?;
        let address = match url {
            StoreUrl::Sqlite(path) => std::path::absolute(path)?.into_os_string(),
            StoreUrl::Postgres(url) => url.into(),
        };
        let hash = Sha256::digest(address.as_encoded_bytes());
        let name: String = hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect();
        Ok(Place {
            lock: directory.join(format!("background-{name}")),
            log: directory.join("worker.log"),
        })
    }

    /// The process of the worker, if one runs.
    pub(crate) fn worker(&self) -> Result<Option<Pid>, Failure> {
        let Ok(mut file) = File::open(&self.lock) else { return Ok(None) };
        if flock(&file, FlockOperation::NonBlockingLockShared).is_ok() {
            return Ok(None);
        }
        let mut text = String::new();
        file.read_to_string(&mut text)?;
        Ok(text.lines().next().and_then(|line| line.parse().ok()).and_then(Pid::from_raw))
    }

    /// Whether `leasehold stop` has told the worker to stop.
    fn is_stopping(&self) -> bool {
        fs::read_to_string(&self.lock).is_ok_and(|text| text.ends_with(STOPPING))
    }

    /// Ends the worker, if one runs, and leaves its tasks to the next one. Returns the options of the worker.
    pub(crate) fn hand_over(&self) -> Result<Option<Vec<String>>, Failure> {
        let Some(pid) = self.worker()? else { return Ok(None) };
        let options = options_of(pid)?;
        detach(self, pid)?;
        Ok(Some(options))
    }

    /// Makes this process the background worker. The lock ends with the process.
    pub(crate) fn take(&self) -> Result<File, Failure> {
        if let Some(directory) = self.lock.parent() {
            let made = DirBuilder::new().recursive(true).mode(0o700).create(directory);
            made.map_err(|error| {
                let directory = directory.display();
                Failure::Refused(format!(
                    "cannot make {directory}: {error}; name another --state-dir"
                ))
            })?;
        }
        let options =
            OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).clone();
        let file = options.open(&self.lock)?;
        let began = Instant::now();
        while flock(&file, FlockOperation::NonBlockingLockExclusive).is_err() {
            if began.elapsed() > PATIENCE {
                let why = "a worker runs in the background already: stop it with `leasehold stop`, as its user";
                return Err(Failure::Refused(why.into()));
            }
            std::thread::sleep(LOOK_EVERY);
        }
        file.set_len(0)?;
        file.write_all_at(format!("{}\n", std::process::id()).as_bytes(), 0)?;
        Ok(file)
    }
}

/// What a worker that was started writes to `start` when it is ready. Anything else says why it is not.
const READY: &str = "ready";

/// The `start` that waits for this worker.
pub(crate) struct Starter {
    pipe: File,
    _alone: File,
}

impl Starter {
    /// Leaves the terminal, and writes to the log from now on.
    pub(crate) fn leave(place: &Place) -> Result<Starter, Failure> {
        let pipe = File::from(rustix::io::fcntl_dupfd_cloexec(io::stderr(), 3)?);
        let alone = place.take()?;
        let _ = setsid();
        // A directory in use cannot be unmounted.
        let _ = home("HOME", "").map(env::set_current_dir);
        rustix::stdio::dup2_stderr(logging::write_to(&place.log)?)?;
        Ok(Starter { pipe, _alone: alone })
    }

    /// Says that the worker is ready, or why it is not.
    pub(crate) fn hear(&mut self, problem: Option<&Failure>) {
        let words = problem.map_or_else(|| READY.to_owned(), Failure::words);
        // Nobody may be waiting any more.
        let _ = self.pipe.write_all(words.as_bytes());
    }
}

/// Start a worker in the background
///
/// The worker outlives the terminal and logs to worker.log in the state directory. It takes the options of `leasehold worker`.
/// `leasehold service install` starts one with the machine.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold start\n  leasehold start --concurrency 4")]
pub(crate) struct Start {
    #[command(flatten)]
    worker: Worker,
}

/// Restart the worker in the background, and leave its tasks running
///
/// Without options the new worker has those of the old one. It adopts the running tasks. So this is also how to upgrade.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold restart\n  leasehold restart --concurrency 4")]
pub(crate) struct Restart {
    #[command(flatten)]
    worker: Worker,
}

/// Stop the worker in the background
///
/// Running tasks have the time of its --drain to end, 30 s by default. Then they are stopped and go back to the queue.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  leasehold stop\n  leasehold stop --now")]
pub(crate) struct Stop {
    /// Stop running tasks at once. They go back to the queue
    #[arg(long, conflicts_with = "detach")]
    now: bool,
    /// Leave tasks running for the next worker, which must come before their leases end
    #[arg(long)]
    detach: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Start {
    pub(crate) fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.url_for_writing()?, self.worker.state())?;
        // One that is stopping takes no more tasks, and would give back those that run.
        if let Some(pid) = place.worker()?
            && !place.is_stopping()
        {
            let change = if is_of_systemd(pid)? { "service install" } else { "restart" };
            let options =
                worker_options("start").into_iter().map(|word| format!(" {}", quoted(&word)));
            let (options, pid) = (options.collect::<String>(), pid.as_raw_nonzero());
            out::print(&format!(
                "a worker runs in the background already (process {pid}); to change it: leasehold {change}{options}\n"
            ))?;
            return Ok(ExitCode::SUCCESS);
        }
        restart(&place, store, worker_options("start"))
    }
}

impl Restart {
    pub(crate) fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.url_for_writing()?, self.worker.state())?;
        restart(&place, store, worker_options("restart"))
    }
}

fn restart(
    place: &Place,
    store: &StoreOption,
    mut options: Vec<String>,
) -> Result<ExitCode, Failure> {
    if let Some(pid) = place.worker()? {
        // Migrate first. If that fails, the old worker keeps renewing the leases of its tasks.
        drop(store.write(leasehold::Config::default())?);
        if is_of_systemd(pid)? {
            service::check_owner(pid)?;
            service::refuse_options(options)?;
            detach(place, pid)?;
            return service::ask("start");
        }
        // The directory only says which worker is meant.
        if without(options.clone(), &["--state-dir"]).is_empty() {
            options = options_of(pid)?;
        }
        // While the old worker still runs, and its tasks with it.
        check(store, options.clone(), options_of(pid)?)?;
        detach(place, pid)?;
    } else if service::serves(store)? {
        service::refuse_options(options)?;
        return service::ask("restart");
    }
    start(place, store, options)
}

impl Stop {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let place = Place::of(&store.address()?.0, &self.state)?;
        let Some(pid) = place.worker()? else {
            // systemd may be about to start it again.
            if service::serves(store)? {
                service::ask("stop")?;
            }
            out::print("no worker runs in the background; `leasehold workers` lists others\n")?;
            return Ok(ExitCode::SUCCESS);
        };
        let mut interrupt = signal(SignalKind::interrupt())?;
        let was_stopping = place.is_stopping();
        if !self.now && !self.detach {
            self.warn(store, pid, was_stopping).await?;
        }
        let order = if self.detach { Signal::USR1 } else { Signal::TERM };
        // A second signal would stop the tasks at once. The worker may have ended by itself meanwhile.
        let is_new = self.now || self.detach || !was_stopping;
        if is_new && place.worker()? == Some(pid) {
            fs::write(&place.lock, format!("{}\n{STOPPING}", pid.as_raw_nonzero()))?;
            kill_process(pid, order)?;
        }
        let repeated = self.now.then_some(order);
        let ended = tokio::task::spawn_blocking(move || wait_for_end(&place, pid, repeated));
        tokio::select! {
            ended = ended => ended.unwrap_or_else(|_panicked| failure::end())?,
            _ = interrupt.recv() => return Err(Failure::Refused(
                "the worker goes on stopping; `leasehold start` keeps its tasks running".into(),
            )),
        }
        out::print("the worker has stopped\n")?;
        Ok(ExitCode::SUCCESS)
    }

    /// Says what becomes of the running tasks.
    async fn warn(
        &self,
        store: &StoreOption,
        worker: Pid,
        was_stopping: bool,
    ) -> Result<(), Failure> {
        if was_stopping {
            let now = "`leasehold stop --now` stops its tasks at once";
            failure::say(&format!("the worker is stopping already; {now}"));
            return Ok(());
        }
        // A store that is away does not keep the worker from stopping.
        let running = match store.read() {
            Ok(queue) => queue.newest(&[Status::Running], 1).await.unwrap_or_default(),
            Err(_) => Vec::new(),
        };
        if !running.is_empty() {
            let drain = super::worker_with(options_of(worker)?)?.drain();
            failure::say(&format!(
                "running tasks have {} to end, or else start again with the next worker; \
                 `leasehold restart` leaves them running",
                text::length(drain.as_secs_f64())
            ));
        }
        Ok(())
    }
}

/// Ends a worker, and leaves its tasks to the next one.
fn detach(place: &Place, worker: Pid) -> Result<(), Failure> {
    if place.worker()? == Some(worker) {
        kill_process(worker, Signal::USR1)?;
    }
    wait_for_end(place, worker, None)
}

/// Waits until a worker is gone. Repeats the signal, if there is one.
fn wait_for_end(place: &Place, worker: Pid, repeated: Option<Signal>) -> Result<(), Failure> {
    let mut looks = 0;
    while place.worker()? == Some(worker) {
        if let Some(signal) = repeated.filter(|_| looks % 10 == 0) {
            kill_process(worker, signal)?;
        }
        looks += 1;
        std::thread::sleep(LOOK_EVERY);
    }
    Ok(())
}

/// The options for a worker on this command line, behind its verb. The store and the configuration file are left out:
/// everybody can see a command line, so they go into the environment.
pub(crate) fn worker_options(verb: &str) -> Vec<String> {
    without(after(env::args(), verb), &["--store", "--config"])
}

/// The options that a worker was started with, by `leasehold worker` or `leasehold serve`.
fn options_of(worker: Pid) -> Result<Vec<String>, Failure> {
    let words = words_of(worker)?;
    if words.iter().any(|word| word == "worker") {
        return Ok(after(words.into_iter(), "worker"));
    }
    let mut options = after(words.into_iter(), "serve");
    if !options.iter().any(|option| option.starts_with("--listen")) {
        options.push(format!("--listen={ADDRESS}"));
    }
    Ok(options)
}

/// Whether systemd has started this worker.
fn is_of_systemd(worker: Pid) -> Result<bool, Failure> {
    let environment = fs::read(format!("/proc/{}/environ", worker.as_raw_nonzero()))?;
    let mut variables = environment.split(|byte| *byte == 0);
    let is_told = variables.any(|variable| variable.starts_with(b"NOTIFY_SOCKET="));
    Ok(is_told && !words_of(worker)?.iter().any(|word| word == "--background"))
}

/// The command line of a process.
fn words_of(process: Pid) -> Result<Vec<String>, Failure> {
    let line = fs::read_to_string(format!("/proc/{}/cmdline", process.as_raw_nonzero()))?;
    Ok(line.split_terminator('\0').map(str::to_owned).collect())
}

fn after(words: impl Iterator<Item = String>, verb: &str) -> Vec<String> {
    let options = words.skip(1).skip_while(|word| word != verb).skip(1);
    options.filter(|word| word != "--background").collect()
}

/// Leaves out these options with their values.
pub(crate) fn without(words: Vec<String>, options: &[&str]) -> Vec<String> {
    let mut words = words.into_iter();
    let mut left = Vec::new();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        if !options.contains(&name) {
            left.push(word);
        } else if name == word {
            words.next();
        }
    }
    left
}

/// Refuses options with which no worker would start after one with the old options.
fn check(store: &StoreOption, new: Vec<String>, old: Vec<String>) -> Result<(), Failure> {
    let (new, old) = (super::worker_with(new)?, super::worker_with(old)?);
    new.config(store)?.check()?;
    new.web().check(new.state(), old.web())
}

pub(crate) fn start(
    place: &Place,
    store: &StoreOption,
    options: Vec<String>,
) -> Result<ExitCode, Failure> {
    let mut worker = Command::new(env::current_exe()?);
    worker.arg("worker").arg("--background").args(options);
    worker.envs(store.environment()?);
    let mut child =
        worker.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    let mut said = String::new();
    if let Some(mut stderr) = child.stderr.take() {
        let mut piece = [0; 4096];
        // The pipe ends with the worker, which goes on if it is ready.
        while said != READY {
            match stderr.read(&mut piece)? {
                0 => break,
                length => said += &String::from_utf8_lossy(&piece[..length]),
            }
        }
    }
    if said != READY {
        child.wait()?;
        let why = if said.is_empty() {
            "it ended at once"
        } else {
            said.trim_start_matches("leasehold: ").trim_end()
        };
        return Err(Failure::Refused(format!("the worker cannot start: {why}")));
    }
    let log = shortened(&place.log);
    out::print(&format!(
        "a worker runs in the background (process {}); its log is {log}\n",
        child.id()
    ))?;
    Ok(ExitCode::SUCCESS)
}

/// A path as people write it.
fn shortened(path: &Path) -> String {
    let home = home("HOME", "").and_then(|home| path.strip_prefix(home).ok().map(Path::to_owned));
    home.map_or_else(|| path.display().to_string(), |rest| format!("~/{}", rest.display()))
}
