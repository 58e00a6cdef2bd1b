//! Explains which workers allow a program that a task names by path.

use super::{Findings, SeenWorker};
use crate::domain::tasks::describe::quoted;

impl Findings {
    /// `of_live` puts a number of workers into words.
    pub(super) fn path(
        &mut self,
        path: &str,
        live: &[&SeenWorker],
        of_live: impl Fn(usize) -> String,
    ) {
        let count = live.iter().filter(|worker| worker.allows_path(path)).count();
        if count > 0 {
            let what = format!("the command {path:?} is allowed by {}", of_live(count));
            return self.say("command", what);
        }
        let cause = match live.iter().any(|worker| worker.allow_list().refuses(path)) {
            true => ", since a link leads it out of the allowed paths",
            false => "",
        };
        let what = format!(
            "no live worker allows the command {path:?}{cause}: start one with --allow-command {}",
            quoted(path)
        );
        self.block("command", what, format!("no worker allows {path}"));
    }
}
