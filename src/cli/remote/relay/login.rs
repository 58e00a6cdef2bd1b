//! The environment of the box's login shell, which ssh does not give to a command.

use std::ffi::OsStr;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use leasehold::internal::environment::Variables;
use rustix::process::{Pid, Signal, kill_process_group};

use crate::cli::remote::checkouts::box_directory;
use crate::cli::remote::clones::save;
use crate::cli::remote::{IN_MULTIPLEXER, mirror};

/// bash, zsh, fish and tcsh all read this line alike.
const PRINT: &str = r#"/bin/sh -c 'printf "\0leasehold\0"; env -0; printf "leasehold\0"'"#;
const FENCE: &[u8] = b"leasehold";
const TIMEOUT: Duration = Duration::from_secs(10);
/// How long a command that only reads may rely on the last login.
const MAX_AGE: Duration = Duration::from_secs(600);
/// These describe one connection or one shell. Commits get the laptop's identity.
const DROPPED: [&str; 7] =
    ["SSH_CONNECTION", "SSH_CLIENT", "PWD", "OLDPWD", "SHLVL", "GIT_AUTHOR_", "GIT_COMMITTER_"];
/// These decide which store and which programs a command finds.
const LOCATING: [&str; 4] = ["PATH", "LEASEHOLD_", "XDG_", "PG"];

fn is_among(name: &OsStr, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| name.as_bytes().starts_with(prefix.as_bytes()))
}

/// The variables of an interactive login, since nvm and conda set themselves up only there. Also returns a warning.
pub(super) fn variables() -> (Variables, Option<String>) {
    let shell = PathBuf::from(std::env::var_os("SHELL").unwrap_or_else(|| "/bin/sh".into()));
    let began = Instant::now();
    let mut interactive = ask(&shell, true, &[]);
    // A shell that has ended early may have replaced itself with tmux, which needs a terminal.
    if interactive.is_none() && began.elapsed() < TIMEOUT {
        interactive = ask(&shell, true, &IN_MULTIPLEXER);
    }
    let warning = interactive.is_none().then(|| {
        format!(
            "the box's {} did not answer as an interactive login within {} s, so tasks may lack its variables; let its startup files ask questions or replace the shell only on a terminal",
            shell.display(),
            TIMEOUT.as_secs()
        )
    });
    let found = interactive.or_else(|| ask(&shell, false, &[]));
    let mut variables = found.unwrap_or_else(|| std::env::vars_os().collect());
    variables.retain(|name, _| !is_among(name, &DROPPED));
    let locating = variables.iter().filter(|(name, _)| is_among(name, &LOCATING));
    let locating = locating.filter_map(|(name, value)| name.to_str().zip(value.to_str()));
    // Without the file, the next command only takes longer.
    let _ = cache().map(|file| save(&file, &Vec::from_iter(locating)));
    use_path(&variables);
    (variables, warning)
}

/// Only the login shell may know where git and git-lfs are.
fn use_path(variables: &Variables) {
    if let Some(path) = variables.get(OsStr::new("PATH")) {
        mirror::PATH.get_or_init(|| path.clone());
    }
}

/// Enough of the login's variables to read the queue. A shell can take a second to start, so a recent answer is reused.
pub(super) fn variables_for_reading() -> (Variables, Option<String>) {
    let recent = cache().filter(|file| {
        let written = file.metadata().and_then(|file| file.modified());
        written.is_ok_and(|time| time.elapsed().is_ok_and(|age| age < MAX_AGE))
    });
    let read = |file| serde_json::from_slice::<Vec<(String, String)>>(&fs::read(file).ok()?).ok();
    let Some(locating) = recent.and_then(read) else { return variables() };
    let own = std::env::vars_os().filter(|(name, _)| !is_among(name, &DROPPED));
    let locating = locating.into_iter().map(|(name, value)| (name.into(), value.into()));
    let variables = own.chain(locating).collect();
    use_path(&variables);
    (variables, None)
}

fn cache() -> Option<PathBuf> {
    Some(box_directory().ok()?.join("login"))
}

/// The shell starts with the `pretended` variables, which are left out of the answer.
fn ask(shell: &Path, is_interactive: bool, pretended: &[(&str, &str)]) -> Option<Variables> {
    let mut command = Command::new(shell);
    command.envs(pretended.iter().copied());
    // tcsh takes -l only as its sole option, but every shell knows this convention.
    let name = shell.file_name()?.to_str()?;
    command.arg0(format!("-{name}")).args(is_interactive.then_some("-i"));
    // With -c, tcsh does not count as interactive. Other shells would put a line from their input into the history.
    let is_csh = is_interactive && name.ends_with("csh");
    if !is_csh {
        command.args(["-c", PRINT]);
    }
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).process_group(0);
    let mut child = command.spawn().ok()?;
    // This also reaches the shell that a startup file starts with `exec zsh`.
    if let Some(mut input) = child.stdin.take() {
        let _ = writeln!(input, "{}{PRINT}; exit", if is_csh { "unset savehist; " } else { "" });
    }
    let (output, (sender, answer)) = (BufReader::new(child.stdout.take()?), mpsc::channel());
    // A daemon that the shell has started may keep the pipe open.
    std::thread::spawn(move || {
        let entries = output.split(0).map_while(Result::ok).skip_while(|entry| entry != FENCE);
        let variable = |entry: Vec<u8>| {
            let mut parts = entry.splitn(2, |byte| *byte == b'=').map(OsStr::from_bytes);
            Some((parts.next()?.to_owned(), parts.next()?.to_owned()))
        };
        sender.send(Variables::from_iter(entries.skip(1).map_while(variable)))
    });
    let found = answer.recv_timeout(TIMEOUT);
    if found.is_err() {
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
    }
    std::thread::spawn(move || child.wait());
    let mut variables = found.ok().filter(|variables| !variables.is_empty())?;
    variables.retain(|name, _| pretended.iter().all(|(pretended, _)| name != pretended));
    Some(variables)
}
