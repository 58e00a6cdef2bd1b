//! The laptop's end of `--remote`.

pub(crate) mod adoption;
mod attempt;
mod connection;
mod dial;
mod expectations;
mod install;
mod lending;
mod release;
pub(crate) mod ssh;
mod tunnel;
mod unsettled;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal, stderr, stdin, stdout};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use rustix::fs::fstat;
use rustix::termios::tcgetwinsize;

use super::checkouts::main_name;
use super::clones::{self, Linked, Repository};
use super::conduct::Loan;
use super::{Call, Target, venv};
use crate::cli::args::operator::identity;
use crate::cli::link::messages::{Laptop, Mirroring, Request};
use crate::cli::output::failure::{self, Failure};
use crate::cli::user::user;
use attempt::{Attempt, End};

/// After this time without an answer, the user sees what ssh has printed.
const SLOW: Duration = Duration::from_secs(2);

/// Runs the command line on the box.
pub(crate) async fn run(target: &Target, call: Call<'_>) -> Result<ExitCode, Failure> {
    let Target { host, repository } = target;
    let own = repository.as_ref().map(Repository::linked).transpose()?;
    let known = known_checkouts(host, own.as_ref());
    let mut clones = Vec::from_iter(own);
    // The report covers the whole queue, and prints a `git merge` for each repository.
    if call.profile.covers_all_clones {
        let own = clones.first().map(|own| main_name(&own.checkout).to_owned());
        let is_other =
            |it: &&Linked| it.repository.worktree.is_none() && Some(&it.checkout) != own.as_ref();
        clones.extend(known.iter().filter(is_other).cloned());
    }
    let request = request(target, call, &clones, &known);
    if call.shows_queue() {
        failure::say(&format!("queue on {host}"));
    }
    if call.has("refresh_keys") {
        failure::say(&format!("the keys come from the login shell on {host}, not from this one"));
    }
    let deadline = call.timeout().and_then(|timeout| Instant::now().checked_add(timeout));
    let mut is_repeated = false;
    loop {
        let attempt = Attempt::new(request.clone(), call, clones.clone(), deadline, is_repeated)?;
        match attempt.run().await? {
            End::Lost if call.profile.is_repeatable => {
                failure::say(&format!(
                    "{host} has lost the command, as after a reboot; starting it again"
                ));
                is_repeated = true;
            }
            End::Lost => {
                return Err(Failure::Unknown(format!(
                    "{host} has lost the command, as after a reboot; run `leasehold list` for the status of the tasks"
                )));
            }
            // It ignores the tasks that had ended before it started again.
            End::Code(0) if is_repeated && call.has("all") => {
                return Err(Failure::Unknown(
                    "tasks may have failed meanwhile: run `leasehold report`".into(),
                ));
            }
            End::Code(code) => return Ok(code.into()),
        }
    }
}

/// Makes a host ready for `init`, and remembers it for the repository.
pub(crate) fn set_up(
    host: &str,
    repository: &Repository,
    may_copy: bool,
    release: Option<&str>,
    wish: adoption::Wish<'_>,
) -> Result<(), Failure> {
    install::provide(host, may_copy, release)?;
    adoption::settle(host, repository, wish)?;
    repository.remember(Some(host))?;
    failure::say(&format!(
        "commands in this repository now go to {host}; `leasehold init --local` undoes that"
    ));
    Ok(())
}

/// One clone or worktree for each checkout that this laptop uses on a host. Where two clones share one, the current one counts.
fn known_checkouts(host: &str, own: Option<&Linked>) -> Vec<Linked> {
    let is_own =
        |it: &Linked| own.is_some_and(|own| own.repository.common_dir == it.repository.common_dir);
    let mut clones = Vec::from_iter(clones::on_host(host));
    clones.sort_by_key(|it| !is_own(it));
    let worktrees = Vec::from_iter(clones.iter().flat_map(Linked::worktrees));
    let mut names = BTreeSet::new();
    let all = own.cloned().into_iter().chain(clones).chain(worktrees);
    all.filter(|it| names.insert(it.checkout.clone())).collect()
}

/// The box mirrors the `clones`, of which that of the working directory is first. Its advice may name any `known` one.
fn request(target: &Target, call: Call<'_>, clones: &[Linked], known: &[Linked]) -> Request {
    let Target { host, repository } = target;
    let mut names = clones.iter().map(|clone| clone.checkout.clone());
    let checkout = if repository.is_some() { names.next() } else { None };
    let adopter = |it: &Linked| Some((main_name(&it.checkout).into(), it.adopter.clone()?));
    let branch = |it: &Linked| Some((it.checkout.clone(), it.repository.branch()?));
    let may_switch = call.conduct().serves || call.has("watch");
    let text = |path: &std::path::Path| path.to_string_lossy().into_owned();
    let place = |fd| fstat(fd).ok().map(|file| (file.st_dev, file.st_ino));
    Request {
        arguments: std::env::args().skip(1).collect(),
        conduct: call.conduct(),
        checkout,
        other_checkouts: names.collect(),
        adopters: Some(clones.iter().filter_map(adopter).collect()),
        subdirectory: repository.iter().map(|it| text(&it.subdirectory)).collect(),
        terminals: [stdin().is_terminal(), stdout().is_terminal(), stderr().is_terminal()],
        is_joined: place(rustix::stdio::stdout()) == place(rustix::stdio::stderr()),
        size: size(),
        display: if call.profile.starts_worker { BTreeMap::new() } else { display() },
        laptop: Laptop {
            host: host.clone(),
            submitter: identity(),
            has_input: user().has_input(),
            paths: expectations::paths(call),
            variables: expectations::variables(call),
            roots: known
                .iter()
                .map(|it| (it.checkout.clone(), text(&it.repository.root)))
                .collect(),
            branches: known.iter().filter(|_| !may_switch).filter_map(branch).collect(),
            ..Laptop::default()
        },
        venv: repository
            .as_ref()
            .filter(|_| call.conduct().mirror == Mirroring::Checkout)
            .and_then(venv::find),
        may_install: (call.profile.loan == Loan::ProjectFile).then(|| call.has("install")),
        unsettled: Vec::new(),
    }
}

fn size() -> (u16, u16) {
    let size = tcgetwinsize(stdout()).or_else(|_| tcgetwinsize(stderr()));
    size.map(|size| (size.ws_row, size.ws_col)).unwrap_or_default()
}

/// The variables that decide how output looks, and what a time such as 22:00 means.
fn display() -> BTreeMap<String, Option<String>> {
    let variable = |name: &str| (name.to_owned(), std::env::var(name).ok());
    let mut variables =
        BTreeMap::from(["TERM", "NO_COLOR", "CLICOLOR_FORCE", "COLUMNS"].map(variable));
    variables.extend(time_zone().map(|zone| ("TZ".into(), Some(zone))));
    variables
}

/// The name of this machine's time zone.
pub(crate) fn time_zone() -> Option<String> {
    let linked = || {
        let file = std::fs::read_link("/etc/localtime").ok()?;
        Some(file.to_str()?.rsplit_once("zoneinfo/")?.1.to_owned())
    };
    let named = || Some(std::fs::read_to_string("/etc/timezone").ok()?.trim().to_owned());
    std::env::var("TZ").ok().filter(|it| !it.starts_with([':', '/'])).or_else(linked).or_else(named)
}
