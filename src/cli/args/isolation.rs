//! The flags that say where and how often a check runs.

use clap::Command;
use leasehold::Spec;
use leasehold::internal::Exposed;
use leasehold::types::{Isolation, Words};

use crate::cli::input::position::Position;

#[derive(Debug, clap::Args)]
pub(crate) struct IsolateOption {
    /// Run the check in a sandbox: strict, true, files or false
    ///
    /// With true it writes only to its worktree, cannot read the usual credentials, and has no network but its own loopback.
    /// --isolate=strict also empties the home directory and the environment. --isolate=files keeps the machine's network, for a
    /// database or a download. This needs bubblewrap, and the task waits while that cannot start.
    #[arg(long, value_name = "LEVEL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) isolate: Option<Isolation>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct ExposeOptions {
    /// Let an isolated check read this path too. Can be repeated
    #[arg(long, value_name = "PATH")]
    check_path: Vec<String>,
    /// Let an isolated check have this variable too. Can be repeated
    #[arg(long, value_name = "NAME")]
    check_env: Vec<String>,
}

impl ExposeOptions {
    pub(crate) fn read(&self) -> Exposed {
        Exposed { paths: self.check_path.clone(), variables: self.check_env.clone() }
    }
}

/// Adds to what a task's check may see.
pub(crate) fn expose(spec: &mut Spec, Exposed { paths, variables }: Exposed) {
    add_words(&mut spec.check_paths, paths);
    add_words(&mut spec.check_env, variables);
}

pub(crate) fn add_words(list: &mut Option<Words>, more: impl IntoIterator<Item = String>) {
    let all = Vec::from_iter(list.iter().flat_map(Words::to_vec).chain(more));
    *list = (!all.is_empty()).then_some(Words::Many(all));
}

#[derive(Debug, clap::Args)]
pub(crate) struct IsolationOptions {
    #[command(flatten)]
    level: IsolateOption,
    #[command(flatten)]
    exposed: ExposeOptions,
    /// How many checks of agents may use the machine's network at once in this repository [default: 1]
    #[arg(long, value_name = "N")]
    parallel_checks: Option<u32>,
    /// Find out what the tests prove, with up to three more runs of the check
    ///
    /// After the check has passed, it runs the old tests on the new code, the new tests on the old code, and a test that must
    /// fail. This is the default for an agent with --isolate=strict.
    #[arg(long)]
    prove: bool,
    /// Do not run those experiments
    #[arg(long, conflicts_with = "prove")]
    no_prove: bool,
}

impl IsolationOptions {
    pub(crate) fn add_to(&self, spec: &mut Spec) {
        spec.isolate = self.level.isolate;
        expose(spec, self.exposed.read());
        spec.parallel_checks = self.parallel_checks;
        spec.prove = (self.prove || self.no_prove).then_some(self.prove);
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
        match ["strict", "true", "files", "false"].contains(&word.as_str())
            && joined.split_last().is_some_and(is_flag)
        {
            true => joined.last_mut().into_iter().for_each(|flag| *flag += &format!("={word}")),
            false => joined.push(word.clone()),
        }
    }
    joined
}
