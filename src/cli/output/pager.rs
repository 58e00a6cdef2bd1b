//! The pager that `git diff` would use.
//!
//! A task can write the configuration of its repository. So git is asked outside of any, and the pager runs there too, since
//! some pagers take further commands from that configuration.

use std::io::{ErrorKind, Write};
use std::process::{Command, Stdio};

use super::failure::{self, Failure};
use super::out;

/// What git sets unless the user has: show colours, and leave a short text on the screen.
const DEFAULTS: [(&str, &str); 2] = [("LESS", "FRX"), ("LV", "-c")];
/// The defaults of git and of Debian's git, which a minimal system lacks.
const BUILT_IN: [&str; 2] = ["less", "pager"];

/// A command line.
pub(crate) struct Pager(String);

impl Pager {
    /// `None` without a terminal, or if the user has turned paging off.
    pub(crate) fn of_diffs() -> Option<Pager> {
        if !out::is_terminal() {
            return None;
        }
        let of_diff = match git(&["config", "--bool", "pager.diff"]).as_deref() {
            Some("false") => return None,
            Some(_) => None,
            None => git(&["config", "pager.diff"]),
        };
        let variable = |name| std::env::var(name).ok();
        let line = variable("GIT_PAGER")
            .or(of_diff)
            .or_else(|| git(&["var", "GIT_PAGER"]))
            .or_else(|| variable("PAGER"))
            .unwrap_or_else(|| BUILT_IN[0].into());
        (!matches!(line.trim(), "" | "cat")).then_some(Pager(line))
    }

    /// Shows the text until the user quits. Returns false if the pager cannot start. The caller handles Ctrl-C.
    pub(crate) fn run(&self, text: &str) -> Result<bool, Failure> {
        let is_built_in = BUILT_IN.contains(&self.0.as_str());
        let mut command = outside_repositories(if is_built_in { &self.0 } else { "sh" });
        if !is_built_in {
            // Without the trap, Ctrl-C could end the shell and leave its pager on the terminal.
            command.args(["-c", &format!("trap : INT QUIT; {}", self.0)]);
        }
        command.envs(DEFAULTS.into_iter().filter(|(name, _)| std::env::var_os(name).is_none()));
        let mut pager = match command.stdin(Stdio::piped()).spawn() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            started => started?,
        };
        // The user may quit before the end.
        let _ = pager.stdin.take().map(|mut input| input.write_all(text.as_bytes()));
        let has_started = !matches!(pager.wait()?.code(), Some(126 | 127));
        if !has_started {
            failure::warn(&format!(
                "cannot start git's pager {:?}: install it, or use --no-pager",
                self.0
            ));
        }
        Ok(has_started)
    }
}

fn outside_repositories(program: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir("/").env("GIT_DIR", "/dev/null").env_remove("GIT_CONFIG");
    command
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = outside_repositories("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok().filter(|_| output.status.success())?;
    Some(text.trim_end_matches('\n').to_owned())
}
