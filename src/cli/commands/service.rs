//! `leasehold service`: a worker that systemd starts, for one user or for the machine.

mod environment;
mod unit;

use std::env;
use std::ffi::OsString;
use std::fs::{self, DirBuilder, OpenOptions, Permissions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Output;

use rustix::process::{Pid, Signal, getuid, kill_process, test_kill_process};

use leasehold::internal::process::libpq;

use super::parallel;
use crate::cli::args::store::{StoreOption, home};
use crate::cli::args::worker::WorkerOptions;
use crate::cli::carry_over::GivenOptions;
use crate::cli::control::{self, without, worker_options};
use crate::cli::logind::{lingers, run};
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::place::{LOOK_EVERY, Place};
use crate::cli::unattended;
use environment::{other_database, places_in, settings, variables};
use unit::Unit;

const NAME: &str = "leasehold-worker";
/// The user that runs the worker of a machine.
const USER: &str = "leasehold";
const HOME: &str = "/var/lib/leasehold";
/// Settings of the machine's worker that its owner writes. Those of `install` come first.
const SETTINGS: &str = "/etc/leasehold/worker.env";

/// Run a worker as a systemd service that starts at boot
///
/// For this user, or with --system for the machine. Options of `leasehold worker` follow `install`. `leasehold stop`,
/// `start` and `restart` work on the service of a user, too.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Service {
    #[command(subcommand)]
    verb: Verb,
}

const EXAMPLES: &str = "\
Examples:
  leasehold service install --concurrency 4
  leasehold service install --system          as root
  leasehold service uninstall";

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// Write, enable and start the service
    ///
    /// If there is one for the same store, the new one replaces it and adopts its running tasks. Use absolute paths: systemd
    /// starts the worker in another directory.
    #[command(after_help = EXAMPLES)]
    Install(Box<Install>),
    /// Stop and remove the service. Its running tasks are requeued
    Uninstall {
        /// Remove the system-wide service
        #[arg(long)]
        system: bool,
    },
}

#[derive(Debug, clap::Args)]
struct Install {
    /// Install it system-wide. It runs as the user leasehold, which is created if missing
    #[arg(long)]
    system: bool,
    #[command(flatten)]
    worker: WorkerOptions,
}

impl Service {
    pub(crate) fn run(&self, store: &StoreOption, command: &clap::Command) -> Result<(), Failure> {
        match &self.verb {
            Verb::Install(install) => install.run(store, command),
            Verb::Uninstall { system } => uninstall(*system),
        }
    }
}

/// The files of a service: the unit, and beside it the environment. Not everybody may read the latter, since the address of a
/// store may have a password.
fn places(is_system: bool) -> Result<[PathBuf; 2], Failure> {
    let directory = match is_system {
        true => PathBuf::from("/etc/systemd/system"),
        // systemd may not know the XDG_CONFIG_HOME of this shell.
        false => home("HOME", "")
            .ok_or_else(|| Failure::Refused("HOME names no directory: set HOME".into()))?
            .join(".config/systemd/user"),
    };
    Ok(["service", "env"].map(|kind| directory.join(format!("{NAME}.{kind}"))))
}

fn unit_options() -> Vec<String> {
    let mut options = without(worker_options("install"), &["--state-dir"]);
    options.retain(|word| word != "--system");
    options
}

impl Install {
    fn run(&self, store: &StoreOption, command: &clap::Command) -> Result<(), Failure> {
        // Before anything is written.
        reach(self.system)?;
        if self.worker.ends_by_itself() {
            let words = "a service runs until it is stopped: remove --once and --until-empty";
            return Err(Failure::WrongWord(words.into()));
        }
        self.worker.check(store)?;
        let program = env::current_exe()?;
        let variables = variables(self.system, store, &self.worker.state)?;
        if self.system {
            make_user(&program)?;
            check_readable(&variables)?;
        }
        let files = places(self.system)?;
        let environment = settings(&variables);
        let before = files.each_ref().map(|file| fs::read_to_string(file).ok());
        if let Some(old) = &before[1] {
            self.check_same_store(old, &environment)?;
        }
        write(&files[0], &self.unit(&program, &files[1]), 0o644)?;
        write(&files[1], &environment, 0o600)?;
        let old = main_process(self.system)?;
        // The service adopts the tasks of a worker that `leasehold start` has started.
        let mut background = None;
        if !self.system {
            let place = Place::of(&store.url_for_writing()?, &self.worker.state)?;
            parallel::forget(&place);
            if place.worker()? != old {
                background = control::hand_over(&place)?.map(|options| (place, options));
            }
        }
        let earlier = background.as_ref().map(|(_, options)| options.clone());
        let earlier = earlier.or_else(|| control::options_of(old?).ok());
        if let Err(why) = begin(self.system, old) {
            end(self.system)?;
            for (file, text) in files.iter().zip(&before) {
                match text {
                    Some(text) => fs::write(file, text)?,
                    None => fs::remove_file(file)?,
                }
            }
            match before[0] {
                Some(_) => enable(self.system)?,
                None => systemctl(self.system, &["daemon-reload"])?,
            }
            if old.is_some() {
                work(self.system, "start")?;
            } else if let Some((place, options)) = background {
                control::start(store, options, Vec::new())?.print(&place)?;
            }
            let why = why.words();
            return Err(Failure::Refused(format!("{why}; nothing has changed")));
        }
        let user = if self.system { "" } else { " --user" };
        let until = if self.system { ALWAYS } else { linger() };
        let mut answer = format!(
            "wrote {}\nthe worker is running, and {until}\nits log: journalctl{user} -u {NAME} -f\n",
            files[0].display()
        );
        let read = |options| GivenOptions::read(command, options).ok();
        if let Some((new, old)) = read(unit_options()).zip(earlier.and_then(read))
            && let dropped @ [_, ..] = &new.dropped(&old)[..]
        {
            let names = dropped.join(" ");
            answer += &format!(
                "the earlier worker also had {names}; to keep an option, install again with it\n"
            );
        }
        let all = environment + &fs::read_to_string(SETTINGS).unwrap_or_default();
        if self.system && places_in(&all).is_empty() {
            answer += &format!(
                "to queue a task: sudo -u {USER} {} add --cwd / -- CMD\n",
                program.display()
            );
        }
        if !self.system && getuid().is_root() {
            answer += "it runs as root; with --system it runs as the user leasehold\n";
        }
        out::print(&answer)?;
        // The text above already covers logouts. A system service is skipped: root's permissions say nothing about its user's.
        if !self.system {
            let mut checks = unattended::checks(command, main_process(false)?);
            checks.retain(|(name, _)| *name != unattended::LOGOUT);
            unattended::warn(checks);
        }
        Ok(())
    }

    fn unit(&self, program: &Path, environment: &Path) -> String {
        let options = unit_options();
        let (is_system, drain) = (self.system, self.worker.drain);
        Unit { is_system, program, options: &options, environment, drain }.text()
    }

    /// Refuses to replace a service whose tasks the new one might not find.
    fn check_same_store(&self, old: &str, new: &str) -> Result<(), Failure> {
        let system = if self.system { " --system" } else { "" };
        let remove = format!("remove it first with `leasehold service uninstall{system}`");
        if places_in(old) != places_in(new) {
            return Err(Failure::Refused(format!(
                "there is a service for another store, state directory or configuration file: {remove}"
            )));
        }
        match other_database(old, new) {
            Some(name) => Err(Failure::Refused(format!(
                "there is a service with another {name}, which may select another store: set {name} as before, or {remove}"
            ))),
            None => Ok(()),
        }
    }
}

/// The worker that systemd runs.
fn main_process(is_system: bool) -> Result<Option<Pid>, Failure> {
    Ok(property(is_system, "MainPID")?.parse().ok().and_then(Pid::from_raw))
}

/// Lets systemd read the unit.
fn enable(is_system: bool) -> Result<(), Failure> {
    systemctl(is_system, &["daemon-reload"])?;
    systemctl(is_system, &["enable", &places(is_system)?[0].display().to_string()])
}

/// Starts the worker of a new unit. The `old` one leaves its tasks to it.
fn begin(is_system: bool, old: Option<Pid>) -> Result<(), Failure> {
    enable(is_system)?;
    if let Some(pid) = old {
        kill_process(pid, Signal::USR1)?;
        while test_kill_process(pid).is_ok() {
            std::thread::sleep(LOOK_EVERY);
        }
    }
    work(is_system, "start")
}

/// Stops the worker, and forgets the service.
fn end(is_system: bool) -> Result<(), Failure> {
    // First, since systemd forgets how to stop it.
    systemctl(is_system, &["stop", NAME])?;
    systemctl(is_system, &["disable", NAME])?;
    // Fails if it has not failed.
    run("systemctl", &[manager(is_system), "reset-failed", NAME]).map(drop)
}

/// What systemd knows of the service.
fn property(is_system: bool, name: &str) -> Result<String, Failure> {
    let shown =
        run("systemctl", &[manager(is_system), "show", "--value", "--property", name, NAME])?;
    Ok(String::from_utf8_lossy(&shown.stdout).trim().to_owned())
}

/// Lets systemd `start` or `restart` the worker, and waits until it is ready.
fn work(is_system: bool, verb: &str) -> Result<(), Failure> {
    let manager = manager(is_system);
    if run("systemctl", &[manager, verb, NAME])?.status.success() {
        return Ok(());
    }
    let why = property(is_system, "StatusText")?;
    let log = || format!("see `journalctl {manager} -u {NAME}`");
    let why = if why.is_empty() { log() } else { why };
    Err(Failure::Refused(format!("the worker failed to start: {why}")))
}

/// Whether there is a service of this user for this store.
pub(crate) fn serves(store: &StoreOption) -> Result<bool, Failure> {
    let Ok([_, file]) = places(false) else { return Ok(false) };
    let line = settings(&[("LEASEHOLD_STORE".into(), store.full_address()?)]);
    Ok(fs::read_to_string(file).is_ok_and(|known| known.contains(&line)))
}

/// Refuses options for a worker that has its own in its unit.
pub(crate) fn refuse_options(options: Vec<String>) -> Result<(), Failure> {
    // The directory only says which worker is meant.
    match without(options, &["--state-dir"]).is_empty() {
        true => Ok(()),
        false => Err(Failure::Refused(
            "systemd runs this worker: to change its options, run `leasehold service install` with all of them".into(),
        )),
    }
}

/// Refuses to restart the worker of the machine.
pub(crate) fn check_owner(worker: Pid) -> Result<(), Failure> {
    match main_process(false) {
        Ok(Some(process)) if process == worker => Ok(()),
        _ => Err(Failure::Refused(format!(
            "a system-wide service runs this worker: \
             `sudo systemctl kill --kill-whom=main --signal=KILL {NAME}` restarts it and leaves its tasks running"
        ))),
    }
}

/// Lets systemd `start`, `restart` or `stop` the worker of this user.
pub(crate) fn ask(verb: &str) -> Result<(), Failure> {
    reach(false)?;
    work(false, verb)
}

/// Says that systemd has started the worker.
pub(crate) fn print_started() -> Result<(), Failure> {
    out::print(&format!("systemd is running the worker; its log: journalctl --user -u {NAME}\n"))
}

const ALWAYS: &str = "starts at boot";

/// Lets the services of this user go on after the last logout, if that is possible. Returns how long they run.
fn linger() -> &'static str {
    if lingers() {
        return ALWAYS;
    }
    match run("loginctl", &["enable-linger"]).is_ok_and(|done| done.status.success()) {
        true => "starts at boot, since lingering is now enabled",
        false => "stops when you log out; to keep it running: `sudo loginctl enable-linger $USER`",
    }
}

/// Makes the user of the machine's worker, who must be able to run the program.
fn make_user(program: &Path) -> Result<(), Failure> {
    if !run("id", &[USER])?.status.success() {
        let words = ["--system", "--home-dir", HOME, "--shell", "/usr/sbin/nologin", USER];
        succeeded("useradd", run("useradd", &words)?)?;
    }
    let reads = run("runuser", &["-u", USER, "--", "test", "-x", &program.display().to_string()])?;
    if !reads.status.success() {
        let program = program.display();
        return Err(Failure::Refused(format!(
            "the user {USER} cannot run {program}: install -m 755 {program} /usr/local/bin/ and run that one"
        )));
    }
    Ok(())
}

/// Refuses files of libpq that the machine's worker cannot read. libpq would silently ignore most of them.
fn check_readable(variables: &[(String, OsString)]) -> Result<(), Failure> {
    for (name, value) in variables {
        let Some(path) = libpq::path_in(name, value).filter(|path| path.exists()) else { continue };
        let path = path.display().to_string();
        if !run("runuser", &["-u", USER, "--", "test", "-r", &path])?.status.success() {
            return Err(Failure::Refused(format!(
                "the user {USER} cannot read {path}: give that user a copy, name it in {name}, and try again"
            )));
        }
    }
    Ok(())
}

fn uninstall(is_system: bool) -> Result<(), Failure> {
    let files = places(is_system)?;
    if !files[0].exists() {
        return Err(Failure::Refused(format!(
            "{} does not exist: nothing to remove",
            files[0].display()
        )));
    }
    reach(is_system)?;
    out::print("stopping the worker, which may wait for running tasks\n")?;
    end(is_system)?;
    for file in &files {
        fs::remove_file(file)?;
    }
    systemctl(is_system, &["daemon-reload"])?;
    let left = match is_system {
        true => format!("; the user {USER} and the tasks in {HOME} were kept"),
        false if lingers() => "; `loginctl disable-linger` disables lingering".into(),
        false => String::new(),
    };
    out::print(&format!("removed {}{left}\n", files[0].display()))
}

/// Writes a file anew.
fn write(file: &Path, text: &str, mode: u32) -> Result<(), Failure> {
    if let Some(directory) = file.parent() {
        DirBuilder::new().recursive(true).mode(0o755).create(directory)?;
    }
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).mode(mode).open(file)?;
    // A file that was there keeps its mode.
    file.set_permissions(Permissions::from_mode(mode))?;
    Ok(file.write_all(text.as_bytes())?)
}

fn manager(is_system: bool) -> &'static str {
    if is_system { "--system" } else { "--user" }
}

/// Refuses what systemd cannot do for this user.
fn reach(is_system: bool) -> Result<(), Failure> {
    if is_system && !getuid().is_root() {
        return Err(Failure::Refused(
            "only root can do this: run it with sudo, or without --system".into(),
        ));
    }
    systemctl(is_system, &["show-environment"]).map_err(|failure| {
        let advice = match places(is_system) {
            Ok([unit, _]) if !is_system && unit.exists() => {
                "log in as this user, or run `sudo loginctl enable-linger USER` first"
            }
            _ => "`leasehold start` runs a worker without it",
        };
        let why = failure.words();
        Failure::Refused(format!("systemd is not available ({why}): {advice}"))
    })
}

fn systemctl(is_system: bool, words: &[&str]) -> Result<(), Failure> {
    succeeded("systemctl", run("systemctl", &[&[manager(is_system)], words].concat())?)
}

fn succeeded(program: &str, output: Output) -> Result<(), Failure> {
    if output.status.success() {
        return Ok(());
    }
    let words = String::from_utf8_lossy(&output.stderr);
    let line = words.lines().find(|line| !line.is_empty()).unwrap_or("it failed");
    Err(Failure::Refused(format!("{program}: {line}")))
}
