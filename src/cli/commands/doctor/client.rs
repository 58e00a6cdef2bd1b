//! The checks of a client. Each tries one thing that `--remote` assumes of this system, since no test runs on macOS.

use std::env;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::fd::AsFd;
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::process::{Command, Stdio};

use leasehold::internal::domain::build::VERSION;
use leasehold::internal::os::sync_file;
use leasehold::internal::process::check_program;
use leasehold::internal::{Git, with_terminal_signals_blocked};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{Mode, OFlags, open};
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

use super::finding::{Finding, Trouble, finding, problem, warning};
use crate::cli::args::operator::identity;
use crate::cli::browser::SCRIPT_RUNNER;
use crate::cli::link::messages::random_id;
use crate::cli::output::out;
use crate::cli::remote::clones;
use crate::cli::remote::laptop::{ssh, time_zone};

const REPORT: &str = "please report this with the output of `leasehold doctor`";
const MIN_GIT: [u32; 2] = [2, 31];

type Verdict = Result<String, Trouble>;

pub(super) fn findings(host: Option<&str>) -> Vec<Finding> {
    let tried = |check, what: &str, result: io::Result<bool>| {
        let verdict = match result {
            Ok(true) => Ok(what.into()),
            Ok(false) => Err(problem(format!("it is not true here that {what}"), REPORT)),
            Err(error) => Err(problem(format!("cannot check that {what} ({error})"), REPORT)),
        };
        finding(check, verdict)
    };
    let (system, processor) = (env::consts::OS, env::consts::ARCH);
    let client = format!("leasehold {VERSION} for {system} on {processor}, as {}", identity());
    let no_box =
        || warning("no box is set here", "run `leasehold init --remote HOST` in your repository");
    vec![
        finding("client", Ok(client)),
        finding("ssh", ssh_options()),
        finding("ssh-socket", ssh_socket()),
        finding("git", git()),
        finding("client-files", files()),
        tried("signals", "ssh outlives a Ctrl-C", child_outlives_interrupt()),
        tried("terminal", "a pressed key is noticed", notices_key()),
        tried("pipes", "a closed pipe is noticed", notices_closed_pipe()),
        tried("loopback", "the dashboard can listen on 127.0.0.1", can_listen()),
        finding("browser", browser()),
        finding("downloads", downloads()),
        finding("time-zone", zone()),
        finding("box", host.map(|host| format!("the checks of {host} follow")).ok_or_else(no_box)),
    ]
}

/// Runs a command, and returns its standard output.
fn output_of(command: &mut Command) -> io::Result<String> {
    let output = command.stdin(Stdio::null()).stdout(Stdio::piped()).output()?;
    let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
    match output.status.success() {
        true => Ok(text(&output.stdout)),
        false => Err(io::Error::other(text(&output.stderr).replace('\n', " "))),
    }
}

fn ssh_options() -> Verdict {
    // With -G it only reads its options.
    let read = |mut ssh: Command| output_of(ssh.args(["-F", "/dev/null", "-G", "localhost"]));
    match ssh::sharing_command("").and_then(read) {
        Ok(_) => Ok("ssh has the options for a shared connection".into()),
        Err(error) => {
            Err(problem(format!("cannot use ssh ({error})"), "it must be OpenSSH 7.6 or later"))
        }
    }
}

fn ssh_socket() -> Verdict {
    let bind = |path: &Path| {
        UnixListener::bind(path)?;
        fs::remove_file(path)?;
        Ok(format!("a socket can have the {} bytes that ssh needs", path.as_os_str().len()))
    };
    let bound = ssh::longest_socket().and_then(|path| bind(&path));
    bound.map_err(|error| {
        problem(format!("cannot create a socket for ssh ({error})"), "/tmp must be writable")
    })
}

fn git() -> Verdict {
    let advice = "install git 2.31 or later, on macOS with `xcode-select --install`";
    let version = Git::at("/").text(["--version"]);
    let version = version.map_err(|error| problem(format!("cannot use git ({error})"), advice))?;
    let numbers = version.split([' ', '.']).filter_map(|part| part.parse::<u32>().ok());
    match numbers.lt(MIN_GIT) {
        true => Err(problem(format!("{version} is too old"), advice)),
        false => Ok(version),
    }
}

/// Tries the disk with the records of interrupted commands, and the one with the repository.
fn files() -> Verdict {
    let cannot = |error| {
        problem(
            format!("cannot keep records ({error})"),
            "set XDG_STATE_HOME to a directory on a local disk",
        )
    };
    let state = clones::directory().map_err(cannot)?;
    let existing = state.ancestors().find(|it| it.is_dir()).unwrap_or(&state);
    try_files(existing).map_err(cannot)?;
    match env::current_dir().and_then(fs::read_dir) {
        Ok(_) => Ok(format!("files in {} can be locked and synced", existing.display())),
        Err(error) => Err(problem(
            format!("cannot read the working directory ({error})"),
            "on macOS, let your terminal read it under Privacy & Security",
        )),
    }
}

fn try_files(parent: &Path) -> io::Result<()> {
    let directory = parent.join(format!(".leasehold-{:.12}", random_id()?));
    fs::create_dir(&directory)?;
    let file = directory.join("probe");
    let tried = fs::write(&file, "probe").and_then(|()| {
        sync_file(&File::open(&file)?)?;
        [&file, &directory].into_iter().try_for_each(|path| {
            let (first, second) = (File::open(path)?, File::open(path)?);
            first.lock()?;
            second
                .try_lock()
                .err()
                .map(drop)
                .ok_or_else(|| io::Error::other("locks do not exclude"))
        })
    });
    fs::remove_dir_all(directory).and(tried)
}

fn child_outlives_interrupt() -> io::Result<bool> {
    let mut cat = Command::new("/bin/cat");
    let mut child = with_terminal_signals_blocked(|| cat.stdin(Stdio::piped()).spawn())?;
    let sent = kill_process(Pid::from_child(&child), Signal::INT);
    // This closes its input first.
    Ok(child.wait()?.success() && sent.is_ok())
}

fn notices_key() -> io::Result<bool> {
    let keyboard = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY)?;
    grantpt(&keyboard).and_then(|()| unlockpt(&keyboard))?;
    let name = ptsname(&keyboard, Vec::new())?;
    let terminal = open(name, OFlags::RDWR | OFlags::NOCTTY, Mode::empty())?;
    let is_ready = |tv_sec| {
        let mut polled = [PollFd::new(&terminal, PollFlags::IN)];
        poll(&mut polled, Some(&Timespec { tv_sec, tv_nsec: 0 })).map(|count| count == 1)
    };
    let (was_ready, mut keyboard) = (is_ready(0)?, File::from(keyboard));
    keyboard.write_all(b"q\n")?;
    Ok(!was_ready && is_ready(5)?)
}

fn notices_closed_pipe() -> io::Result<bool> {
    let (reader, writer) = io::pipe()?;
    let was_closed = out::has_no_reader(writer.as_fd());
    drop(reader);
    Ok(!was_closed && out::has_no_reader(writer.as_fd()))
}

fn can_listen() -> io::Result<bool> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    TcpStream::connect(listener.local_addr()?).map(|_| true)
}

fn is_installed(program: &str) -> bool {
    check_program(program.as_ref(), env::var_os("PATH").as_deref(), "/".as_ref()).is_ok()
}

fn browser() -> Verdict {
    match env::var("BROWSER").ok().filter(|line| !line.is_empty()) {
        Some(line) => Ok(format!("`leasehold open` starts {line}")),
        None if is_installed(SCRIPT_RUNNER) => {
            Ok("`leasehold open` starts the default browser".into())
        }
        None => Err(warning(
            format!("{SCRIPT_RUNNER} is missing, so `leasehold open` only prints a link"),
            "set BROWSER",
        )),
    }
}

/// The programs of `contrib/install.sh`.
fn downloads() -> Verdict {
    let needed = [&["curl", "wget"][..], &["sha256sum", "shasum"], &["tar"]];
    match needed.iter().find(|any| !any.iter().copied().any(is_installed)) {
        None => Ok("`leasehold init --remote` can fetch and verify a release".into()),
        Some(any) => Err(warning(
            "a release cannot be installed on a box from here",
            format!("install {}", any.join(" or ")),
        )),
    }
}

fn zone() -> Verdict {
    let unknown =
        || warning("the time zone has no name, so times such as 22:00 are the box's", "set TZ");
    time_zone().map(|zone| format!("times are in {zone}")).ok_or_else(unknown)
}
