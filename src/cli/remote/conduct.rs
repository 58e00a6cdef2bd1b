//! What each verb needs when it runs on a box.

use std::time::Duration;

use clap::ArgMatches;

use crate::cli::link::messages::{Conduct, Mirroring};

/// A parsed command line.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a>(pub &'a ArgMatches);

impl<'a> Call<'a> {
    pub(super) fn verb(self) -> &'a str {
        self.0.subcommand_name().unwrap_or("status")
    }

    /// The value of an option of the innermost verb.
    pub(super) fn value<T: Clone + Send + Sync + 'static>(self, id: &str) -> Option<T> {
        match self.0.subcommand() {
            Some((_, inner)) => Call(inner).value(id),
            None => self.0.try_get_one::<T>(id).ok()?.cloned(),
        }
    }

    /// All values of these options, where the verb has them.
    pub(super) fn words(self, ids: &[&str]) -> Vec<String> {
        if let Some((_, inner)) = self.0.subcommand() {
            return Call(inner).words(ids);
        }
        let values = ids.iter().filter_map(|id| self.0.try_get_many::<String>(id).ok()?);
        values.flatten().cloned().collect()
    }

    pub(super) fn has(self, flag: &str) -> bool {
        self.value(flag).unwrap_or(false)
    }

    /// Whether it ignores the remembered host. Services and programs start these verbs in whatever directory they have.
    pub(super) fn needs_named_host(self) -> bool {
        self.uses_no_queue() || matches!(self.verb(), "worker" | "serve")
    }

    fn uses_no_queue(self) -> bool {
        let verb = self.verb();
        matches!(verb, "demo" | "completions" | "man" | "park") || verb.ends_with("-bridge")
    }

    /// Whether a line on standard error names the machine. Only an answer about a whole queue or machine could be mistaken for
    /// one about another.
    pub(super) fn shows_queue(self) -> bool {
        let is_about_all = matches!(
            self.verb(),
            "status" | "list" | "report" | "workers" | "doctor" | "config" | "worker" | "serve"
        );
        // Programs read the standard error of the worker that they start.
        let is_for_program = self.has("child") || self.has("background") || self.has("supervised");
        is_about_all && !is_for_program && !self.has("json")
    }

    /// Whether its environment becomes that of a worker.
    pub(super) fn starts_worker(self) -> bool {
        matches!(self.verb(), "worker" | "serve" | "service")
    }

    /// Whether it can simply start again if the box has lost it, as after a reboot.
    pub(super) fn is_repeatable(self) -> bool {
        matches!(self.verb(), "wait" | "log" | "status")
    }

    /// How long a command that waits may take at most.
    pub(super) fn timeout(self) -> Option<Duration> {
        self.value("timeout").filter(|_| self.verb() == "wait")
    }

    /// Whether the laptop reconnects for as long as it takes.
    pub(super) fn is_patient(self) -> bool {
        self.conduct().waits || self.conduct().serves || self.has("watch")
    }

    pub(super) fn conduct(self) -> Conduct {
        use Mirroring::{Branches, Checkout, Nothing};
        let verb = self.verb();
        let inner = self.0.subcommand().and_then(|(_, inner)| inner.subcommand_name());
        let (mirror, changes) = match (verb, inner) {
            ("status" | "list" | "log" | "events" | "history" | "steps" | "workers", _)
            | ("config" | "verify" | "worker" | "serve" | "backup", _)
            | (_, Some("list" | "next")) => (Nothing, false),
            ("report" | "show" | "why" | "diff" | "wait" | "doctor", _) => (Branches, false),
            ("open" | "mcp" | "init", _) => (Checkout, false),
            ("add" | "agent" | "todo" | "submit" | "reply" | "retry" | "merge" | "edit", _)
            | ("schedule", Some("add" | "edit" | "run")) => (Checkout, !self.has("dry_run")),
            ("discard" | "prune" | "remove", _) => (Branches, true),
            _ => (Nothing, true),
        };
        let waits = matches!(verb, "wait" | "init" | "worker" | "serve");
        Conduct {
            mirror,
            changes,
            waits: waits || self.has("wait") || self.has("follow"),
            serves: matches!(verb, "open" | "mcp"),
            needs_login: changes
                || mirror == Checkout
                || matches!(verb, "doctor" | "config" | "worker" | "serve"),
        }
    }
}
