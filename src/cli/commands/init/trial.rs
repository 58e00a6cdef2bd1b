//! Tries a check in fresh worktrees: at which isolation it passes, and whether it fails on broken code.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use leasehold::domain::notation::length_in_words;
use leasehold::internal::{IsolatedTrial, cause_of_check, isolation_problem};
use leasehold::types::Isolation;
use regex_lite::Regex;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::signal::unix::{self, SignalKind};

use super::plan::Plan;
use crate::cli::config::project::NAME;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::view::harmless::{Terminal, harmless, last_redraw};

const KEPT_BYTES: usize = 64 << 10;
const SHOWN_LINES: usize = 30;
/// A daemon that the command has started may keep its output open.
const OUTPUT_PATIENCE: Duration = Duration::from_secs(2);
const ADVICE: &str = "activate your environment, give another with --check, prepare the tree with --setup, list ignored files that it \
                      needs, such as .env, in .worktreeinclude, or accept it with --no-try";
const BLIND: &str = "it may test a running server, an old build or an installed copy";

pub(super) struct Trials<'a> {
    state_dir: &'a Path,
    directory: &'a Path,
    /// The only level to try.
    given: Option<Isolation>,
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
    ) -> Result<Trials<'a>, Failure> {
        let kinds = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        let stops = kinds.into_iter().map(unix::signal).collect::<Result<_, _>>()?;
        Ok(Trials { state_dir, directory, given, stops })
    }

    /// Returns the first plan that passes and fails on broken code, or else the parts of one that do. It has its isolation.
    pub async fn choose(&mut self, plans: Vec<Plan>) -> Result<(Plan, Option<Isolation>), Failure> {
        let (mut best, mut problem): (Option<(Plan, _)>, _) = (None, None);
        for plan in &plans {
            if best.as_ref().is_some_and(|(best, _)| best.parts.len() >= plan.parts.len()) {
                break;
            }
            let kinds = if plan.is_given { String::new() } else { harmless(&plan.kinds()) + ". " };
            out::print(&format!(
                "{kinds}Trying `{}` in a fresh worktree … ",
                harmless(&plan.check())
            ))?;
            let (mut pass, level) = match self.strictest(plan).await? {
                Ok(found) => found,
                Err(Miss { why, output, warnings }) => {
                    out::print(&format!("failed\n{}", last_lines(&output)))?;
                    warnings.iter().for_each(|warning| failure::warn(warning));
                    problem.get_or_insert(why);
                    continue;
                }
            };
            let proven = self.prove(plan, &mut pass.trial).await?;
            let usable = if plan.is_given { plan.clone() } else { proven };
            if usable.parts.len() > best.as_ref().map_or(0, |(best, _)| best.parts.len()) {
                pass.warnings.iter().for_each(|warning| failure::warn(warning));
                best = Some((usable, level));
            }
            problem.get_or_insert(
                "the check passes on broken code: stop your server, or give another with --check"
                    .into(),
            );
        }
        let (plan, level) = best.ok_or_else(|| nothing_written(&problem.unwrap_or_default()))?;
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
        let mut steps = String::new();
        let levels = match (isolation_problem(self.given.unwrap_or(Isolation::Full)), self.given) {
            (Some(why), Some(_)) => return Err(nothing_written(&why)),
            (None, Some(level)) => vec![level],
            (None, None) => vec![Isolation::Full, Isolation::Files, Isolation::Off],
            (Some(why), None) => {
                steps = format!("  Here, {why}. Then set `isolate = true` in the file.\n");
                vec![Isolation::Off]
            }
        };
        let mut last = Miss::default();
        for mut level in levels {
            let mut pass = match self.attempt(plan, level).await? {
                Ok(pass) => pass,
                Err(miss) => {
                    let reason = cause_of_check(&miss.output)
                        .map(|line| format!(": {}", harmless(line.trim())));
                    let setting = serde_json::to_string(&level)?;
                    steps += &format!(
                        "  With `isolate = {setting}` it fails{}\n",
                        reason.unwrap_or_default()
                    );
                    last = miss;
                    continue;
                }
            };
            if level == Isolation::Full
                && self.given.is_none()
                && self.needs_network(plan, &mut pass).await?
            {
                steps += "  With `isolate = true` it skips more tests.\n";
                level = Isolation::Files;
            }
            let (how, result) = match level {
                Isolation::Full => (", isolated", ""),
                _ if self.given.is_some() => ("", ""),
                Isolation::Files => {
                    (", with isolated files", "  So it keeps the machine's network.\n")
                }
                _ => (
                    "",
                    "  So it is not isolated, and runs an agent's code with your privileges.\n",
                ),
            };
            out::print(&format!(
                "passed in {}{how}\n{steps}{result}",
                length_in_words(pass.seconds.max(1.0))
            ))?;
            return Ok(Ok((pass, self.given.or((level != Isolation::Off).then_some(level)))));
        }
        if self.given > Some(Isolation::Off) && !plan.is_of_file {
            last.why += "; without --isolate, weaker levels are tried too";
        }
        Ok(Err(last))
    }

    /// Many suites skip the tests whose database they cannot reach, and pass. If this one does, its trial keeps the network.
    async fn needs_network(&mut self, plan: &Plan, pass: &mut Pass) -> Result<bool, Failure> {
        if pass.skipped == 0 {
            return Ok(false);
        }
        pass.trial.level = Isolation::Files;
        let (has_passed, output) =
            self.run(pass.trial.check(&plan.commands()?.1).map_err(no_tree)?.0).await?;
        let needs_it = has_passed && skipped(&output) < pass.skipped;
        if !needs_it {
            pass.trial.level = Isolation::Full;
        }
        Ok(needs_it)
    }

    async fn attempt(
        &mut self,
        plan: &Plan,
        level: Isolation,
    ) -> Result<Result<Pass, Miss>, Failure> {
        let (setup, check) = plan.commands()?;
        let lines = [&*plan.setup().unwrap_or_default(), &*plan.check()].map(str::to_owned);
        let mut trial =
            IsolatedTrial::new(self.state_dir, self.directory, [&lines[0], &lines[1]], level)
                .map_err(no_tree)?;
        let fails = |what: &str| match plan.is_of_file {
            true => format!("{what} fails on this host: install what it lacks, or change {NAME}"),
            false => format!("{what} fails on your last commit: {ADVICE}"),
        };
        if let Some(setup) = setup
            && let (false, output) = self.run(trial.setup(&setup).map_err(no_tree)?).await?
        {
            return Ok(Err(Miss { why: fails("the setup"), output, warnings: Vec::new() }));
        }
        let ((command, mut warnings), began) =
            (trial.check(&check).map_err(no_tree)?, Instant::now());
        let (has_passed, output) = self.run(command).await?;
        let why = match has_passed {
            _ if output.contains("\nRan 0 tests") => {
                "the check found no tests: give another with --check".into()
            }
            true => {
                let (seconds, skipped) = (began.elapsed().as_secs_f64(), skipped(&output));
                warnings.extend(trial.leftovers().map(|names| {
                    format!("the commands leave {names}, which agents would commit and conflict in; add that to .gitignore")
                }));
                return Ok(Ok(Pass { trial, seconds, skipped, warnings }));
            }
            false => fails("the check"),
        };
        Ok(Err(Miss { why, output, warnings }))
    }

    /// Breaks the code of each part, and returns the parts that notice. One without code has nothing to miss.
    async fn prove(&mut self, plan: &Plan, trial: &mut IsolatedTrial) -> Result<Plan, Failure> {
        let (mut proven, mut is_tried) = (Vec::new(), false);
        for part in &plan.parts {
            let alone = plan.only(vec![part.clone()]);
            if let Some(file) = trial.break_code(part).map_err(no_tree)? {
                is_tried = true;
                if self.run(trial.check(&alone.commands()?.1).map_err(no_tree)?.0).await?.0 {
                    failure::warn(&format!(
                        "`{}` passes although {} is broken; {BLIND}",
                        alone.check(),
                        file.display()
                    ));
                    continue;
                }
            }
            proven.push(part.clone());
        }
        if is_tried && proven.len() == plan.parts.len() {
            out::print("It fails on broken code, as it should.\n")?;
        }
        Ok(plan.only(proven))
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
