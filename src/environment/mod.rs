//! Saves the submitter's environment and merges it with the worker's.

pub(crate) mod cleanup;
mod names;
mod snapshot;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};

pub use names::is_well_known;
pub use snapshot::Snapshot;
pub(crate) use snapshot::directory;

use crate::agents::{AGENTS, Provider};
use crate::process::is_withheld;
use names::{TOOLCHAIN, is_of_calling_agent, is_saved, looks_secret, matches};

/// Environment variables by name.
pub type Variables = BTreeMap<OsString, OsString>;

/// The variables of a submitter. There is no `Debug` form, since values may be secrets.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Environment {
    variables: Variables,
    /// Secrets that the submitter had, and whose values are gone.
    erased: BTreeSet<OsString>,
}

impl Environment {
    /// Keeps the variables of a process that make sense in a task.
    pub fn of(mut variables: Variables) -> Environment {
        variables.retain(|name, _| is_saved(name));
        Environment { variables, erased: BTreeSet::new() }
    }

    /// Leaves out the variables that a task sets itself. Their values must not outlive the task here.
    #[must_use]
    pub fn without(mut self, explicit: &BTreeMap<String, String>) -> Environment {
        for name in explicit.keys().map(OsStr::new) {
            self.variables.remove(name);
            self.erased.remove(name);
        }
        self
    }

    /// Erases the values that look secret, and returns them.
    pub fn take_secrets(&mut self) -> Variables {
        let secrets: Variables =
            self.variables.extract_if(.., |name, value| looks_secret(name, value)).collect();
        self.erased.extend(secrets.keys().cloned());
        secrets
    }

    /// The names of the variables whose values were erased.
    pub fn erased(&self) -> Vec<String> {
        self.erased.iter().map(|name| name.to_string_lossy().into_owned()).collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<&OsStr> {
        self.variables.get(OsStr::new(name)).map(OsString::as_os_str)
    }

    /// Takes erased values from `caller`. A provider's key comes with the caller's URL.
    pub(crate) fn refill(&mut self, caller: &Variables) {
        for provider in providers() {
            let lacks_account = self.erased.iter().any(|name| provider.selects_account(name));
            if lacks_account && !chosen(caller, provider.keys).is_empty() {
                self.replace_account(provider, caller);
            }
        }
        self.fill(caller);
    }

    fn fill(&mut self, values: &Variables) {
        let found = values.iter().filter(|(name, _)| self.erased.remove(*name));
        self.variables.extend(found.map(|(name, value)| (name.clone(), value.clone())));
    }

    /// Replaces the keys and URLs of a provider by those of `caller`.
    pub(crate) fn replace_account(&mut self, provider: &Provider, caller: &Variables) {
        self.variables.retain(|name, _| !provider.selects_account(name));
        self.erased.retain(|name| !provider.selects_account(name));
        self.variables.extend(chosen(caller, provider.keys));
        self.variables.extend(chosen(caller, provider.endpoints));
    }

    /// Lays these variables, and those that the task sets itself, over those of a worker.
    pub(crate) fn over(
        mut self,
        mut worker: Variables,
        explicit: &BTreeMap<String, String>,
    ) -> Variables {
        self.variables.extend(explicit.iter().map(|(name, value)| (name.into(), value.into())));
        for provider in providers() {
            if self.has_own_account(provider, &worker) {
                worker.retain(|name, _| {
                    !provider.selects_account(name) && !matches(provider.others, name)
                });
            } else {
                // An empty URL would send the worker's key to the default one.
                self.variables.retain(|name, _| !provider.selects_account(name));
            }
        }
        worker.retain(|name, _| {
            !is_withheld(name) && !is_of_calling_agent(name) && !matches(TOOLCHAIN, name)
        });
        worker.extend(self.variables);
        worker
    }

    fn has_own_account(&self, provider: &Provider, worker: &Variables) -> bool {
        let endpoints = chosen(&self.variables, provider.endpoints);
        // The worker's key can stand in for an erased one, if it is meant for the same place.
        let can_borrow = self.erased.iter().any(|name| matches(provider.keys, name))
            && endpoints == chosen(worker, provider.endpoints);
        !chosen(&self.variables, provider.keys).is_empty() || !endpoints.is_empty() && !can_borrow
    }
}

impl Provider {
    fn selects_account(&self, name: &OsStr) -> bool {
        matches(self.keys, name) || matches(self.endpoints, name)
    }
}

pub(crate) fn providers() -> impl Iterator<Item = &'static Provider> {
    AGENTS.iter().map(|agent| &agent.provider)
}

/// The variables with these names that are not empty.
fn chosen(variables: &Variables, names: &[&str]) -> Variables {
    let found = variables.iter().filter(|(name, value)| matches(names, name) && !value.is_empty());
    found.map(|(name, value)| (name.clone(), value.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variables(text: &str) -> Variables {
        let text = text.replace("key", "ANTHROPIC_API_KEY").replace("url", "ANTHROPIC_BASE_URL");
        let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        pairs.map(|(name, value)| (name.into(), value.into())).collect()
    }

    #[test]
    fn the_submitter_is_laid_over_the_worker() {
        for (submitter, worker, expected) in [
            ("A=s", "A=w B=w key=w url=w", "A=s B=w key=w url=w"),
            ("key=s", "key=w url=w ANTHROPIC_MODEL=w OPENAI_API_KEY=w", "key=s OPENAI_API_KEY=w"),
            ("url=s", "key=w", "url=s"),
            ("url=", "key=w url=w", "key=w url=w"),
            ("CLAUDE_CONFIG_DIR=s", "key=w", "CLAUDE_CONFIG_DIR=s"),
            ("ANTHROPIC_MODEL=s", "key=w", "ANTHROPIC_MODEL=s key=w"),
            ("", "VIRTUAL_ENV=w CONDA_PREFIX=w CUDA_VISIBLE_DEVICES=w", "CUDA_VISIBLE_DEVICES=w"),
            ("TMUX=s CLAUDECODE=1 LEASEHOLD_STEP=1 PGPASSWORD=s", "CLAUDECODE=1 PGUSER=w", ""),
        ] {
            let found =
                Environment::of(variables(submitter)).over(variables(worker), &BTreeMap::new());
            assert_eq!(found, variables(expected), "{submitter} over {worker}");
        }
    }

    #[test]
    fn a_refilled_key_never_meets_the_url_of_another_side() {
        for (submitter, caller, worker, expected) in [
            (
                "key=s url=s A=s X_KEY=s",
                "key=c url=c A=c X_KEY=c",
                "key=w",
                "key=c url=c A=s X_KEY=c",
            ),
            ("key=s url=s", "key=c", "url=w", "key=c"),
            ("key=s url=s", "", "key=w url=w", "url=s"),
            ("key=s url=s", "", "key=w url=s", "key=w url=s"),
            ("key=s", "url=c", "key=w url=w", "key=w url=w"),
        ] {
            let mut environment = Environment::of(variables(submitter));
            environment.take_secrets();
            environment.refill(&variables(caller));
            let found = environment.over(variables(worker), &BTreeMap::new());
            assert_eq!(found, variables(expected), "{submitter}, {caller}, {worker}");
        }
    }

    #[test]
    fn secrets_are_known_by_name_or_by_value() {
        let secret =
            "HF_TOKEN=1 STRIPE_KEY=1 DB_PASS=1 DB=postgres://me:pw@db/x CACHE=redis://:pw@db";
        let public = "PATH=/opt/secret:/bin MONKEY=1 MAX_TOKENS=9 DOCS=https://example.org:8080/a";
        let mut environment = Environment::of(variables(&format!("{secret} {public}")));
        assert_eq!(environment.take_secrets(), variables(secret));
    }
}
