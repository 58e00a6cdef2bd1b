//! The flags that keep a check apart from the machine and from other checks.

use clap::Command;
use leasehold::Spec;
use leasehold::types::Isolation;

use crate::cli::input::position::Position;

#[derive(Debug, clap::Args)]
pub(crate) struct IsolateOption {
    /// Run the check in a sandbox: true, files or false
    ///
    /// With true it writes only to its worktree, cannot read your credentials, and has no network but its own loopback.
    /// --isolate=files keeps the machine's network, for a database or a download. This needs bubblewrap, and the task waits
    /// while that cannot start.
    #[arg(long, value_name = "LEVEL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) isolate: Option<Isolation>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct IsolationOptions {
    #[command(flatten)]
    level: IsolateOption,
    /// How many checks of agents may use the machine's network at once in this repository [default: 1]
    #[arg(long, value_name = "N")]
    parallel_checks: Option<u32>,
}

impl IsolationOptions {
    pub(crate) fn add_to(&self, spec: &mut Spec) {
        (spec.isolate, spec.parallel_checks) = (self.level.isolate, self.parallel_checks);
    }
}

/// Reads `--isolate files` as `--isolate=files`. The level is optional, so clap would take it for the prompt.
pub(crate) fn with_level_joined(program: &Command, words: &[String]) -> Vec<String> {
    let mut joined: Vec<String> = Vec::new();
    for word in words {
        let is_flag = |(last, before): (&String, &[String])| {
            last == "--isolate" && {
                let at = Position::after(program, before);
                !at.is_past_options && at.pending.is_none()
            }
        };
        match ["true", "files", "false"].contains(&word.as_str())
            && joined.split_last().is_some_and(is_flag)
        {
            true => joined.last_mut().into_iter().for_each(|flag| *flag += &format!("={word}")),
            false => joined.push(word.clone()),
        }
    }
    joined
}
