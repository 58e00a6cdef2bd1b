//! `leasehold completions` and `leasehold man`.

use std::path::PathBuf;

use clap::Command;
use clap_complete::Shell;

use crate::cli::completion;
use crate::cli::output::failure::Failure;
use crate::cli::output::{help, out};

/// Print a completion script for a shell
///
/// In bash, zsh and fish, Tab also completes the names of tasks, batches, limits and schedules.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Examples:
  source <(leasehold completions bash)   in ~/.bashrc
  source <(leasehold completions zsh)    in ~/.zshrc, after compinit
  leasehold completions fish | source    in ~/.config/fish/config.fish")]
pub(crate) struct Completions {
    /// The shell
    shell: Shell,
}

/// Write the manual pages into a directory
#[derive(Debug, clap::Args)]
pub(crate) struct Man {
    /// The directory, which must exist
    directory: PathBuf,
}

impl Completions {
    pub(crate) fn run(&self, mut command: Command) -> Result<(), Failure> {
        if let Some(script) = completion::script(self.shell) {
            return out::print(script);
        }
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut command, "leasehold", &mut script);
        out::copy(&script).map(drop)
    }
}

impl Man {
    pub(crate) fn run(&self, command: Command) -> Result<(), Failure> {
        clap_mangen::generate_to(help::whole(command), &self.directory).map_err(|error| {
            let directory = self.directory.display();
            Failure::Refused(format!(
                "cannot write to {directory}: {error}; create the directory first"
            ))
        })
    }
}
