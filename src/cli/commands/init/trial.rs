//! Tries a check in fresh worktrees: at which isolation it passes, and whether it runs the code.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use leasehold::internal::domain::notation::length_in_words;
use leasehold::internal::{
    Exposed, Fault, IsolatedTrial, Proposal, SandboxStart, cause_of_check, isolation_problem,
};
use leasehold::types::Isolation;
use regex_lite::Regex;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::signal::unix;

use super::plan::Plan;
use super::proof::{Proof, Rank};
use crate::cli::config::project::NAME;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::once::{Fact, Said};
use crate::cli::output::out;
use crate::cli::signals::listen;
use crate::view::harmless::{Terminal, harmless, last_redraw};

const KEPT_BYTES: usize = 64 << 10;
const SHOWN_LINES: usize = 30;
/// A daemon that the command has started may keep its output open.
const OUTPUT_PATIENCE: Duration = Duration::from_secs(2);
const ADVICE: &str = "activate your environment, give another with --check, prepare the tree with --setup, list ignored files that it \
                      needs, such as .env, in .worktreeinclude, or accept it with --no-try";
const LEVELS: [Isolation; 4] =
    [Isolation::Strict, Isolation::Full, Isolation::Files, Isolation::Off];

pub(super) struct Trials<'a> {
    state_dir: &'a Path,
    directory: &'a Path,
    /// The only level to try.
    given: Option<Isolation>,
    exposed: Exposed,
    stops: Vec<unix::Signal>,
}

/// A tree in which the check has passed.
struct Pass {
    trial: IsolatedTrial,
    seconds: f64,
    skipped: u64,
    warnings: Vec<String>,
}

/// A command that has failed.
#[derive(Default)]
struct Miss {
    why: String,
    output: String,
    warnings: Vec<String>,
    /// Whether it never ran, since its sandbox did not start.
    is_of_sandbox: bool,
}

impl Miss {
    fn of_sandbox(why: String) -> Miss {
        Miss { why, is_of_sandbox: true, ..Miss::default() }
    }

    /// Why a level is not used, as a line.
    fn step(&self, level: Isolation) -> Result<String, Failure> {
        if self.is_of_sandbox {
            return Ok(format!(
                "  Here, {}. Then set `isolate` in the file.\n",
                harmless(&self.why)
            ));
        }
        let cause = cause_of_check(&self.output).map(|line| format!(": {}", harmless(line.trim())));
        Ok(format!(
            "  With `isolate = {}` it fails{}\n",
            setting(level)?,
            cause.unwrap_or_default()
        ))
    }
}

/// A command that has ended.
struct Ended {
    has_passed: bool,
    /// The end of its output.
    output: String,
    warnings: Vec<String>,
}

#[derive(Clone, Copy)]
enum Step<'a> {
    Setup(&'a [String]),
    Check(&'a [String]),
}

fn setting(level: Isolation) -> Result<String, Failure> {
    Ok(serde_json::to_string(&level)?)
}

fn nothing_written(why: &str) -> Failure {
    Failure::Refused(format!("{why}; nothing was written"))
}

fn no_tree(why: String) -> Failure {
    nothing_written(&format!("cannot create the worktree: {why}"))
}

fn last_lines(output: &str) -> String {
    let lines: Vec<String> =
        output.lines().map(|line| format!("  {}\n", last_redraw(line))).collect();
    lines[lines.len().saturating_sub(SHOWN_LINES)..].concat()
}

/// The skipped tests in the summaries of test runners.
fn skipped(output: &str) -> u64 {
    let Ok(count) = Regex::new(r"(?im)(\d+) (?:skip|pending|ignored)|skipped[=: ] *(\d+)") else {
        return 0;
    };
    let numbers = count.captures_iter(output).filter_map(|found| found.get(1).or(found.get(2)));
    numbers.filter_map(|number| number.as_str().parse::<u32>().ok()).map(u64::from).sum()
}

impl<'a> Trials<'a> {
    /// From here on, signals leave time to remove the tree.
    pub fn new(
        state_dir: &'a Path,
        directory: &'a Path,
        given: Option<Isolation>,
        exposed: Exposed,
    ) -> Result<Trials<'a>, Failure> {
        let signals = [Signal::INT, Signal::TERM, Signal::HUP];
        let stops = signals.into_iter().map(listen).collect::<Result<_, _>>()?;
        Ok(Trials { state_dir, directory, given, exposed, stops })
    }

    /// Returns the best plan that passes, without its parts that pass on broken code. It has its isolation.
    pub async fn choose(&mut self, plans: Vec<Plan>) -> Result<(Plan, Option<Isolation>), Failure> {
        let mut best = None;
        let mut rank = Rank::default();
        let mut problem = None;
        for plan in &plans {
            if Rank::best_of(plan) <= rank {
                continue;
            }
            let kinds = if plan.is_given { String::new() } else { harmless(&plan.kinds()) + ". " };
            out::print(&format!(
                "{kinds}Trying `{}` in a fresh worktree … ",
                harmless(&plan.check())
            ))?;
            let (mut pass, level) = match self.strictest(plan).await? {
                Ok(found) => found,
                Err(Miss { why, output, warnings, .. }) => {
                    out::print(&format!("failed\n{}", last_lines(&output)))?;
                    warnings.iter().for_each(|warning| failure::warn(warning));
                    problem.get_or_insert(why);
                    continue;
                }
            };
            let proofs = self.prove(plan, &mut pass.trial).await?;
            if plan.is_given || Rank::of(&proofs) > rank {
                rank = Rank::of(&proofs);
                let parts = plan.parts.iter().zip(&proofs);
                let usable = parts.filter(|(_, proof)| plan.is_given || proof.is_usable());
                let usable = plan.only(usable.map(|(part, _)| part.clone()).collect());
                best = Some((usable, level, pass.warnings));
            }
            problem.get_or_insert(
                "the check passes on broken code: stop your server, or give another with --check"
                    .into(),
            );
        }
        let (plan, level, warnings) =
            best.ok_or_else(|| nothing_written(&problem.unwrap_or_default()))?;
        warnings.iter().for_each(|warning| failure::warn(warning));
        // The first tasks need not repeat what the trial has shown.
        let said = Said::at(Some(self.state_dir.into()), self.directory);
        said.remember(warnings.iter().map(|warning| Fact::Caveat(warning)));
        said.remember(level.is_none().then_some(Fact::NotIsolated));
        let mut rest = plans[0].parts.clone();
        rest.retain(|part| {
            !plan.parts.iter().any(|it| {
                it.directory == part.directory && (it.kind == part.kind || it.is_fallback)
            })
        });
        if !rest.is_empty() {
            failure::warn(&format!("the check leaves out the {}", plan.only(rest).kinds()));
        }
        Ok((plan, level))
    }

    /// Finds the strictest level that passes, and explains each step down.
    async fn strictest(
        &mut self,
        plan: &Plan,
    ) -> Result<Result<(Pass, Option<Isolation>), Miss>, Failure> {
        // Only the last step down matters, since a stricter level has the same obstacle.
        let mut step = String::new();
        let mut last = Miss::default();
        for level in self.given.map_or(LEVELS.to_vec(), |level| vec![level]) {
            let mut pass = match self.attempt(plan, level).await? {
                Ok(pass) => pass,
                Err(miss) => {
                    step = miss.step(level)?;
                    last = miss;
                    continue;
                }
            };
            if level.is_offline()
                && self.given.is_none()
                && self.skips_tests(plan, &mut pass).await?
            {
                step = format!("  With `isolate = {}` it skips more tests.\n", setting(level)?);
                continue;
            }
            let (how, result) = match level {
                Isolation::Strict => (", strictly isolated", ""),
                Isolation::Full if self.given.is_some() => (", isolated", ""),
                _ if self.given.is_some() => ("", ""),
                Isolation::Full => (
                    ", isolated",
                    "  So it sees your home directory. For \"strict\", add what it needs to check_paths or check_env.\n",
                ),
                Isolation::Files => {
                    (", with isolated files", "  So it keeps the machine's network.\n")
                }
                _ => (
                    "",
                    "  So it is not isolated, and runs an agent's code with your privileges.\n",
                ),
            };
            out::print(&format!(
                "passed in {}{how}\n{step}{result}",
                length_in_words(pass.seconds.max(1.0))
            ))?;
            return Ok(Ok((pass, self.given.or((level != Isolation::Off).then_some(level)))));
        }
        if self.given > Some(Isolation::Off) && !plan.is_of_file && !last.is_of_sandbox {
            last.why += "; without --isolate, weaker levels are tried too";
        }
        Ok(Err(last))
    }

    /// Many suites skip the tests whose database or data they cannot reach, and pass.
    async fn skips_tests(&mut self, plan: &Plan, pass: &mut Pass) -> Result<bool, Failure> {
        if pass.skipped == 0 {
            return Ok(false);
        }
        let level = std::mem::replace(&mut pass.trial.level, Isolation::Files);
        let ended = self.run_in(&mut pass.trial, Step::Check(&plan.commands()?.1)).await?;
        pass.trial.level = level;
        let ended = ended.map_err(|why| nothing_written(&why))?;
        Ok(ended.has_passed && skipped(&ended.output) < pass.skipped)
    }

    async fn attempt(
        &mut self,
        plan: &Plan,
        level: Isolation,
    ) -> Result<Result<Pass, Miss>, Failure> {
        if let Some(why) = isolation_problem(level) {
            return Ok(Err(Miss::of_sandbox(why)));
        }
        let (setup, check) = plan.commands()?;
        let lines = [&*plan.setup().unwrap_or_default(), &*plan.check()].map(str::to_owned);
        let commands = lines.each_ref().map(String::as_str);
        let exposed = self.exposed.clone();
        let mut trial =
            IsolatedTrial::new(self.state_dir, self.directory, commands, level, exposed)
                .map_err(no_tree)?;
        let fails = |what: &str| match plan.is_of_file {
            true => format!("{what} fails on this host: install what it lacks, or change {NAME}"),
            false => format!("{what} fails on your last commit: {ADVICE}"),
        };
        if let Some(setup) = setup {
            match self.run_in(&mut trial, Step::Setup(&setup)).await? {
                Ok(Ended { has_passed: true, .. }) => {}
                Ok(Ended { output, .. }) => {
                    return Ok(Err(Miss { why: fails("the setup"), output, ..Miss::default() }));
                }
                Err(why) => return Ok(Err(Miss::of_sandbox(why))),
            }
        }
        let began = Instant::now();
        let Ended { has_passed, output, mut warnings } =
            match self.run_in(&mut trial, Step::Check(&check)).await? {
                Ok(ended) => ended,
                Err(why) => return Ok(Err(Miss::of_sandbox(why))),
            };
        let is_empty = output.contains("\nRan 0 tests");
        let why = if is_empty {
            "the check found no tests: give another with --check".into()
        } else if has_passed {
            let seconds = began.elapsed().as_secs_f64();
            warnings.extend(trial.leftovers().map(|names| {
                format!("the commands leave {names}, which agents would commit and conflict in; add that to .gitignore")
            }));
            return Ok(Ok(Pass { trial, seconds, skipped: skipped(&output), warnings }));
        } else {
            fails("the check")
        };
        Ok(Err(Miss { why, output, warnings, is_of_sandbox: false }))
    }

    /// Breaks the code of each part, and reports what its check notices.
    async fn prove(
        &mut self,
        plan: &Plan,
        trial: &mut IsolatedTrial,
    ) -> Result<Vec<Proof>, Failure> {
        let mut proofs = Vec::new();
        for part in &plan.parts {
            let alone = plan.only(vec![part.clone()]);
            let proof = self.prove_part(part, &alone.commands()?.1, trial).await?;
            proof.warning(&alone.check()).iter().for_each(|warning| failure::warn(warning));
            proofs.push(proof);
        }
        if proofs.contains(&Proof::RunsCode) && proofs.iter().all(Proof::is_complete) {
            out::print("It fails on broken code that still compiles, as it should.\n")?;
        }
        Ok(proofs)
    }

    async fn prove_part(
        &mut self,
        part: &Proposal,
        check: &[String],
        trial: &mut IsolatedTrial,
    ) -> Result<Proof, Failure> {
        // The file with the fault, and whether the check has passed.
        let mut run_with = async |fault: Fault| {
            let Some(file) = trial.break_code(part, fault).map_err(no_tree)? else {
                return Ok(None);
            };
            let ended = self.run_in(trial, Step::Check(check)).await?;
            Ok::<_, Failure>(Some((file, ended.map_err(|why| nothing_written(&why))?.has_passed)))
        };
        let unnoticed = match run_with(Fault::AtRunTime).await? {
            Some((_, false)) => {
                let is_proven = matches!(run_with(Fault::Harmless).await?, Some((_, true)));
                return Ok(if is_proven { Proof::RunsCode } else { Proof::NotKnown });
            }
            Some((file, true)) => Some(file),
            None => None,
        };
        Ok(match (run_with(Fault::Syntax).await?, unnoticed) {
            (None, _) => Proof::NoCode,
            (Some((file, true)), _) => Proof::Blind(file),
            (Some((_, false)), Some(file)) => Proof::OnlyBuilds(file),
            (Some((_, false)), None) => Proof::NotKnown,
        })
    }

    /// Runs a command in the tree. The inner error says why its sandbox does not start, and what to do.
    async fn run_in(
        &mut self,
        trial: &mut IsolatedTrial,
        step: Step<'_>,
    ) -> Result<Result<Ended, String>, Failure> {
        loop {
            let prepared = match step {
                Step::Setup(argv) => trial.setup(argv).map(|command| (command, Vec::new())),
                Step::Check(argv) => trial.check(argv),
            };
            let (command, warnings) = prepared.map_err(no_tree)?;
            let (has_passed, output) = self.run(command).await?;
            match trial.start_of_sandbox().map_err(no_tree)? {
                SandboxStart::Started => return Ok(Ok(Ended { has_passed, output, warnings })),
                SandboxStart::TryAgain => {}
                _ => {
                    return Ok(Err(format!(
                        "isolation cannot start ({}), so the check never ran in it; make that path accessible to you, or remove it",
                        output.trim()
                    )));
                }
            }
        }
    }

    /// Runs a command, then kills any processes it left running. Returns whether it succeeded, and its last output.
    async fn run(&mut self, command: Command) -> Result<(bool, String), Failure> {
        let (mut reader, writer) = std::io::pipe()?;
        let program = command.get_program().to_owned();
        let child = tokio::process::Command::from(command)
            .stdin(Stdio::null())
            .stdout(writer.try_clone()?)
            .stderr(writer)
            .process_group(0)
            .spawn();
        let mut child = match child {
            Ok(child) => child,
            Err(error) => return Ok((false, format!("cannot start {program:?}: {error}"))),
        };
        let group = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        let output = tokio::task::spawn_blocking(move || {
            let (mut kept, mut buffer) = (Vec::new(), [0; 8192]);
            while let Ok(length @ 1..) = reader.read(&mut buffer) {
                kept.drain(..kept.len().saturating_sub(KEPT_BYTES));
                kept.extend_from_slice(&buffer[..length]);
            }
            Terminal::default().plain(&kept)
        });
        let stopped = futures_util::future::select_all(
            self.stops.iter_mut().map(|stop| Box::pin(stop.recv())),
        );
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

        let Some(status) = status else {
            out::print(&format!("failed\n{}", last_lines(&output)))?;
            return Err(nothing_written("interrupted"));
        };
        Ok((status.success(), output))
    }
}
