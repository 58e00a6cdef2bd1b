//! `leasehold init`.

mod detect;

use std::fs::File;
use std::io::{IsTerminal, Read, Write, stderr, stdin};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::builder::NonEmptyStringValueParser;
use leasehold::domain::notation::length_in_words;
use leasehold::preview::{Trial, checkout_of};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use tokio::signal::unix::{self, SignalKind};

use crate::cli::args::settings::NetworkOption;
use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::StateOption;
use crate::cli::config::project::{NAME, ProjectFile};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::view::harmless::{Terminal, harmless, last_redraw};

const EXAMPLES: &str = "\
Examples:
  leasehold init
  leasehold init --setup 'make generate' --check 'make test'
  leasehold init --trust        approve a file that you have read";

const KEPT_BYTES: usize = 64 << 10;
const SHOWN_LINES: usize = 30;
/// A daemon that the command has started may keep its output open.
const OUTPUT_PATIENCE: Duration = Duration::from_secs(2);

/// Set up this project for coding agents
///
/// It detects the test command, tries it in a fresh worktree, and writes .leasehold.toml. Editing agents take their check, setup
/// and network from that file. An existing file is never overwritten: it is shown for your approval, since its commands run
/// outside the agent's sandbox.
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
    network: NetworkOption,
    /// Write the file without trying its commands
    #[arg(long)]
    no_try: bool,
    /// Approve an existing file without asking
    #[arg(long)]
    trust: bool,
    #[command(flatten)]
    state: StateOption,
}

impl Init {
    pub(crate) async fn run(&self) -> Result<(), Failure> {
        let (root, subdirectory) = checkout_of(".".as_ref()).ok_or_else(|| {
            Failure::Refused(
                "this directory is not in a git repository: run `git init`, and commit the project"
                    .into(),
            )
        })?;
        let state_dir = self.state.directory()?;
        if let Some(existing) = ProjectFile::find(".".as_ref())? {
            return self.approve(&existing, &state_dir);
        }
        let (directory, kind, check) = match &self.check {
            Some(check) => (root.join(&subdirectory), String::new(), check.clone()),
            None => {
                let mut found = subdirectory
                    .ancestors()
                    .map(|outer| root.join(outer))
                    .map(|outer| (detect::detect(&outer), outer));
                let (found, directory) = found.find(|(found, _)| !found.is_empty()).ok_or_else(|| {
                    Failure::Refused("cannot detect a test command: give one, as in `leasehold init --check 'make test'`".into())
                })?;
                let (kinds, commands): (Vec<_>, Vec<_>) = found.into_iter().unzip();
                (directory, kinds.join(" and ") + ". ", commands.join(" && "))
            }
        };
        let shell = ShellOption::default();
        let argv = |line: &String| match line.trim() {
            "" => Err(Failure::WrongWord("the command is empty: give a program to run".into())),
            line => shell.command_line(&[line.into()]),
        };
        let commands = (self.setup.as_ref().map(argv).transpose()?, argv(&check)?);
        if !self.no_try {
            out::print(&format!("{kind}Trying `{}` in a fresh worktree … ", harmless(&check)))?;
            if let Err(why) = self.try_commands(&state_dir, &directory, commands).await {
                return Err(Failure::Refused(format!("{}; nothing was written", why.words())));
            }
        }
        let (path, text) = (directory.join(NAME), self.text(&check)?);
        File::create_new(&path).and_then(|mut file| file.write_all(text.as_bytes())).map_err(
            |error| Failure::Refused(format!("cannot write {}: {error}", path.display())),
        )?;
        ProjectFile::find(&directory)?
            .iter()
            .try_for_each(|written| written.approve(&state_dir))?;
        let shown = path.strip_prefix(root.join(subdirectory)).unwrap_or(&path);
        out::print(&format!("wrote {}\n", harmless(&shown.to_string_lossy())))
    }

    /// These values have the same form in JSON and in TOML.
    fn text(&self, check: &str) -> Result<String, Failure> {
        let setup = match self.setup.as_deref() {
            Some(setup) => format!("setup = {}", Value::from(setup)),
            None => "# setup = \"make generate\"".into(),
        };
        let network = serde_json::to_string(&self.network.network.clone().unwrap_or_default())?;
        Ok(format!(
            "# Defaults for `leasehold agent`. Run `leasehold init` to approve a change.\n\n\
             # Must pass after the agent has ended.\ncheck = {}\n\n\
             # Runs in each new worktree, which already has the dependencies of your checkout.\n{setup}\n\n\
             # What the agent's commands may reach: false, true, or hosts such as [\"pypi.org\"].\nnetwork = {network}\n\n\
             # Merge each result that passes into the branch leasehold-merged/BASE.\n# merge = true\n\n\
             # Each merged result is one ordinary commit.\nsquash = true\n",
            Value::from(check)
        ))
    }

    fn approve(&self, existing: &ProjectFile, state_dir: &Path) -> Result<(), Failure> {
        let path = harmless(&existing.path().to_string_lossy());
        if self.check.is_some() || self.setup.is_some() || self.network.network.is_some() {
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
        if existing.is_approved(state_dir) {
            return out::print("already approved\n");
        }
        if !self.trust {
            if !(stdin().is_terminal() && stderr().is_terminal()) {
                return Err(Failure::Refused(
                    "not approved, since there is no terminal to ask on: if its commands may run outside the sandbox, run `leasehold init --trust`".into(),
                ));
            }
            if !failure::confirm(
                "Its commands will run outside the sandbox, with your privileges. Approve?",
            )? {
                return Err(Failure::Refused("not approved".into()));
            }
        }
        existing.approve(state_dir)?;
        out::print("approved\n")
    }

    async fn try_commands(
        &self,
        state_dir: &Path,
        directory: &Path,
        (setup, check): (Option<Vec<String>>, Vec<String>),
    ) -> Result<(), Failure> {
        // From here on, these signals leave time to remove the tree.
        let mut stops = Vec::new();
        for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
            stops.push(unix::signal(kind)?);
        }
        let no_tree = |why| failed("", &format!("cannot create the worktree: {why}"));
        let mut trial = Trial::new(
            state_dir,
            directory,
            self.setup.as_deref().unwrap_or_default(),
            &check.join(" "),
        )
        .map_err(no_tree)?;
        if let Some(setup) = setup {
            run("the setup", trial.setup(&setup), &mut stops).await?;
        }
        let ((command, warnings), began) = (trial.check(&check).map_err(no_tree)?, Instant::now());
        let result = run("the check", command, &mut stops).await.and_then(|output| {
            match output.contains("\nRan 0 tests") {
                true => Err(failed(&output, "the check found no tests: give another with --check")),
                false => out::print(&format!(
                    "passed in {}\n",
                    length_in_words(began.elapsed().as_secs_f64().max(1.0))
                )),
            }
        });
        warnings.iter().for_each(|warning| failure::say(&format!("warning: {warning}")));
        result
    }
}

/// Ends the line of the trial, and shows the end of its output.
fn failed(output: &str, why: &str) -> Failure {
    let lines: Vec<String> =
        output.lines().map(|line| format!("  {}\n", last_redraw(line))).collect();
    let printed = out::print(&format!(
        "failed\n{}",
        lines[lines.len().saturating_sub(SHOWN_LINES)..].concat()
    ));
    printed.err().unwrap_or_else(|| Failure::Refused(why.into()))
}

/// Runs a command, kills what it leaves behind, and returns the end of its output.
async fn run(what: &str, command: Command, stops: &mut [unix::Signal]) -> Result<String, Failure> {
    let (mut reader, writer) = std::io::pipe()?;
    let program = command.get_program().to_owned();
    let child = tokio::process::Command::from(command)
        .stdin(Stdio::null())
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .process_group(0)
        .spawn();
    let mut child =
        child.map_err(|error| failed("", &format!("{what} cannot start {program:?}: {error}")))?;
    let group = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
    let output = tokio::task::spawn_blocking(move || {
        let (mut kept, mut buffer) = (Vec::new(), [0; 8192]);
        while let Ok(length @ 1..) = reader.read(&mut buffer) {
            kept.drain(..kept.len().saturating_sub(KEPT_BYTES));
            kept.extend_from_slice(&buffer[..length]);
        }
        Terminal::default().plain(&kept)
    });
    let stopped =
        futures_util::future::select_all(stops.iter_mut().map(|stop| Box::pin(stop.recv())));
    let status = tokio::select! {
        status = child.wait() => Some(status?),
        _ = stopped => None,
    };
    // Fails if no process is left.
    let _ = group.map(|group| kill_process_group(group, Signal::KILL));
    let output = tokio::time::timeout(OUTPUT_PATIENCE, output)
        .await
        .into_iter()
        .flatten()
        .collect::<String>();
    match status {
        Some(status) if status.success() => Ok(output),
        Some(_) => Err(failed(
            &output,
            &format!(
                "{what} fails on your last commit: activate your environment, give another with --check, prepare the tree with --setup, list ignored files that it needs in .worktreeinclude, or accept it with --no-try"
            ),
        )),
        None => Err(failed(&output, "interrupted")),
    }
}
