//! `leasehold init`.

mod changelog;
mod on_box;
mod plan;
mod proof;
mod trial;

use std::io::{IsTerminal, stderr, stdin};
use std::path::Path;

use clap::builder::NonEmptyStringValueParser;
use leasehold::internal::Exposed;
use leasehold::internal::preview::checkout_of;
use leasehold::types::Isolation;
use serde_json::Value;

use crate::cli::args::isolation::IsolateOption;
use crate::cli::args::settings::NetworkOption;
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::config::project::{NAME, ProjectFile, note_not_isolated};
use crate::cli::link::forwarded::forwarded;
use crate::cli::link::messages::Ask;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::Said;
use crate::cli::output::out;
use crate::cli::remote::clones::Repository;
use crate::cli::remote::laptop::adoption::Wish;
use crate::cli::remote::{Target, laptop};
use crate::cli::user::user;
use crate::view::harmless::harmless;
use plan::Plan;
use trial::Trials;

const EXAMPLES: &str = "\
Examples:
  leasehold init
  leasehold init --setup 'make generate' --check 'make test'
  leasehold init --trust        approve a file that you have read
  leasehold init --remote box   run this project's tasks on box, over ssh
  leasehold init --remote box --adopt   continue the work of an earlier clone";

/// Set up this project for coding agents
///
/// It detects the test command, and tries it in a fresh worktree: it must pass, and fail on a fault that shows only at run time.
/// Then it writes .leasehold.toml, with the strictest isolation that has worked. Editing agents take their defaults from that file.
/// An existing file is never overwritten: it is shown for your approval, since its commands run outside the agent's sandbox.
///
/// With --remote HOST it does that on the host, starts a worker there, and sends all later commands in this repository there.
/// With --local they stay on this machine again.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Init {
    /// The test command, instead of the detected one
    #[arg(long, value_name = "CMD", value_parser = NonEmptyStringValueParser::new())]
    check: Option<String>,
    /// A command that prepares each new worktree
    #[arg(long, value_name = "CMD", value_parser = NonEmptyStringValueParser::new())]
    setup: Option<String>,
    #[command(flatten)]
    isolation: IsolateOption,
    #[command(flatten)]
    network: NetworkOption,
    /// Write the file without trying its commands
    #[arg(long)]
    no_try: bool,
    /// Approve an existing file without asking
    #[arg(long)]
    trust: bool,
    /// With --remote, install leasehold and the packages of your virtual environment on the host without asking
    #[arg(long)]
    install: bool,
    /// With --remote, take the host's program from the release in this directory or at this URL
    #[arg(long, value_name = "DIR|URL", value_parser = NonEmptyStringValueParser::new())]
    release: Option<String>,
    /// With --remote, share the tasks and results of this project's other clone on the host
    ///
    /// Use it after cloning the project again, or on a second laptop. If the host has several clones, give the NAME of one.
    #[arg(long, value_name = "NAME", num_args = 0..=1, default_missing_value = "")]
    adopt: Option<String>,
    #[command(flatten)]
    state: StateOption,
}

impl Init {
    /// Runs the laptop's steps of `init --remote`. Returns whether the command must also run on the box.
    pub(crate) fn prepare_laptop(
        &self,
        target: &Target,
        store: &StoreOption,
    ) -> Result<bool, Failure> {
        let is_new_host = store.remote.is_some() || self.flag_for_box().is_some();
        let repository = target.repository.as_ref().ok_or_else(no_repository)?;
        if is_new_host {
            let wish = match self.adopt.as_deref() {
                // Scripts pass --trust so that nothing is asked.
                None if self.trust => Wish::Mention,
                None => Wish::Ask,
                Some("") => Wish::Adopt,
                Some(name) => Wish::AdoptNamed(name),
            };
            laptop::set_up(&target.host, repository, self.install, self.release.as_deref(), wish)?;
        }
        let Some(existing) = ProjectFile::find(".".as_ref())? else { return Ok(true) };
        self.approve(&existing, &StateOption::default().directory()?).map(|()| is_new_host)
    }

    /// One of the given flags that need a box.
    fn flag_for_box(&self) -> Option<&'static str> {
        let flags = [
            ("--install", self.install),
            ("--release", self.release.is_some()),
            ("--adopt", self.adopt.is_some()),
        ];
        flags.into_iter().find(|(_, is_given)| *is_given).map(|(flag, _)| flag)
    }

    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let (root, subdirectory) = checkout_of(".".as_ref()).ok_or_else(no_repository)?;
        let state_dir = self.state.directory()?;
        let laptop = forwarded();
        if let Some(this) = laptop {
            on_box::prepare(this, store, &self.state)?;
        } else if let Some(flag) = self.flag_for_box() {
            return Err(Failure::WrongWord(format!("{flag} needs --remote HOST")));
        } else if store.local {
            forget_host()?;
        }
        match ProjectFile::find(".".as_ref())? {
            Some(_) if laptop.is_some() && self.no_try => return Ok(()),
            Some(existing) if laptop.is_some() => {
                return try_existing(&existing, &state_dir).await;
            }
            Some(existing) => {
                self.approve(&existing, &state_dir)?;
                return changelog::offer_union(
                    existing.path().parent().unwrap_or(&root),
                    !self.trust,
                );
            }
            None => {}
        }
        let (directory, plans) = match &self.check {
            Some(check) => {
                (root.join(&subdirectory), vec![Plan::given(check, &root.join(&subdirectory))])
            }
            None => {
                let outers = subdirectory.ancestors().map(|outer| root.join(outer));
                plan::detect(outers.collect(), &state_dir)?.ok_or_else(|| {
                    let advice = "cannot detect a test command: give one, as in `leasehold init --check 'make test'`";
                    match laptop {
                        // A box is also for jobs that have no tests.
                        Some(this) => Failure::NothingToDo(format!("{} is ready; for agents, {advice}", this.laptop.host)),
                        None => Failure::Refused(advice.into()),
                    }
                })?
            }
        };
        let mut plans: Vec<Plan> =
            plans.into_iter().map(|plan| plan.with_setup(self.setup.clone())).collect();
        plans[0].commands()?;
        let (plan, level) = match self.no_try {
            true => (plans.swap_remove(0), self.isolation.isolate),
            false => {
                let mut trials = Trials::new(
                    &state_dir,
                    &directory,
                    self.isolation.isolate,
                    Exposed::default(),
                )?;
                let (plan, level) = trials.choose(plans).await?;
                on_box::set_up(&plan, &directory)?;
                (plan, level)
            }
        };
        let (path, text) = (directory.join(NAME), self.text(&plan, level)?);
        match laptop {
            Some(this) => {
                let directory = directory.strip_prefix(&root)?.to_string_lossy().into();
                this.ask(Ask::WriteProject { directory, text })?
            }
            None => ProjectFile::create(&directory, &text, &state_dir)?,
        }
        let shown = path.strip_prefix(root.join(subdirectory)).unwrap_or(&path);
        out::print(&format!("wrote {}\n", harmless(&shown.to_string_lossy())))?;
        // A trial has said that already.
        if self.no_try && level.is_none() {
            note_not_isolated(&Said::at(Some(state_dir), &directory));
        }
        // On a box, the file would be written to the wrong checkout.
        changelog::offer_union(&directory, laptop.is_none() && !self.trust)
    }

    /// These values have the same form in JSON and in TOML.
    fn text(&self, plan: &Plan, level: Option<Isolation>) -> Result<String, Failure> {
        let setup = match plan.setup() {
            Some(setup) => format!("setup = {}", Value::from(setup)),
            None => "# setup = \"make generate\"".into(),
        };
        let isolate = match level {
            Some(level) => format!("isolate = {}", serde_json::to_string(&level)?),
            None => "# isolate = true".into(),
        };
        let network = serde_json::to_string(&self.network.network.clone().unwrap_or_default())?;
        Ok(format!(
            "# Defaults for `leasehold agent`. Run `leasehold init` to approve a change.\n\n\
             # Must pass after the agent has ended.\ncheck = {}\n\n\
             # Runs in each new worktree, and again before the check if a manifest has changed.\n\
             # It has $LEASEHOLD_INSTALLED if the packages of your checkout are enough.\n{setup}\n\n\
             # Runs the check in a sandbox. \"strict\" shows it only the system, its worktree and your toolchains.\n\
             # true hides only the usual credentials, and \"files\" also leaves it the network.\n{isolate}\n\
             # check_paths = [\"~/datasets\"]\n# check_env = [\"DATABASE_URL\"]\n\n\
             # Run a passed check up to three more times, to find out what the tests prove. On by default with \"strict\".\n\
             # prove = true\n\n\
             # What the agent's commands may reach: false, true, or hosts such as [\"pypi.org\"].\nnetwork = {network}\n\n\
             # Merge each result that passes into the branch leasehold-merged/BASE.\n# merge = true\n\n\
             # Each merged result is one ordinary commit.\nsquash = true\n",
            Value::from(plan.check())
        ))
    }

    fn approve(&self, existing: &ProjectFile, state_dir: &Path) -> Result<(), Failure> {
        let path = harmless(&existing.path().to_string_lossy());
        let has_commands = self.check.is_some() || self.setup.is_some();
        if has_commands || self.network.network.is_some() || self.isolation.isolate.is_some() {
            return Err(Failure::Refused(format!(
                "{path} exists: edit it, and run `leasehold init` to approve it"
            )));
        }
        existing.spec(&ShellOption::default())?;
        // Blank lines could push a command off the screen.
        let lines = existing.text().lines().filter(|line| !line.trim().is_empty());
        let lines: String =
            lines.map(|line| format!("  {}\n", harmless(line.trim_end()))).collect();
        out::print(&format!("{path}:\n{lines}"))?;
        warn_of_missing(&existing.exposed()?.paths);
        if existing.is_approved(state_dir) {
            return out::print("already approved\n");
        }
        if !self.trust {
            if !(stdin().is_terminal() && stderr().is_terminal()) {
                return Err(Failure::Refused(
                    "not approved, since there is no terminal to ask on: if its commands may run outside the sandbox, run `leasehold init --trust`".into(),
                ));
            }
            if !user().confirm(
                "Its commands will run outside the sandbox, with your privileges. Approve?",
            )? {
                return Err(Failure::Refused("not approved".into()));
            }
        }
        existing.approve(state_dir)?;
        out::print("approved\n")
    }
}

fn warn_of_missing(check_paths: &[String]) {
    let home = std::env::home_dir().unwrap_or_default();
    for path in check_paths.iter().filter(|it| !home.join(it.trim_start_matches("~/")).exists()) {
        failure::warn(&format!("check_paths has {}, which does not exist here", harmless(path)));
    }
}

/// Stops sending this repository's commands to a box. Returns whether it had one.
pub(crate) fn forget_host() -> Result<bool, Failure> {
    let Some(host) = Repository::forget_here()? else { return Ok(false) };
    out::print(&format!("commands in this repository no longer go to {host}\n")).map(|()| true)
}

fn no_repository() -> Failure {
    Failure::Refused(
        "this directory is not in a git repository: run `git init`, and commit the project".into(),
    )
}

/// Tries the commands of a file that was written for another machine.
async fn try_existing(file: &ProjectFile, state_dir: &Path) -> Result<(), Failure> {
    let directory = file.path().parent().unwrap_or(file.path());
    let Some(plan) = Plan::of_file(directory, state_dir)? else { return Ok(()) };
    let level = file.spec(&ShellOption::default())?.isolate.unwrap_or(Isolation::Off);
    on_box::set_up(&plan, directory)?;
    Trials::new(state_dir, directory, Some(level), file.exposed()?)?
        .choose(vec![plan])
        .await
        .map(drop)
}
