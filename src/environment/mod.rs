//! Saves the submitter's environment and merges it with the worker's.

pub(crate) mod cleanup;
pub(crate) mod moving;
pub(crate) mod names;
pub(crate) mod redirects;
mod services;
mod snapshot;
pub(crate) mod vanished;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};

use sha2::{Digest, Sha256};

pub use names::is_well_known;
pub(crate) use names::{is_agents_key, is_services_key};
pub use redirects::undo_redirects;
pub use snapshot::Snapshot;
pub(crate) use snapshot::{directory, state_dir_beside};

use crate::agents::{AGENTS, Provider};
use crate::domain::fnv::fnv;
use crate::domain::gpus::VISIBLE_DEVICES;
use crate::domain::resources::{TASK_CPUS, thread_variables};
use crate::domain::settings::TaskSettings;
use crate::process::{Inherit, is_withheld};
use names::{OF_LOADERS, TOOLCHAIN, is_of_calling_agent, is_saved, looks_secret, matches};
use services::SERVICES;

/// The GPUs that a worker has assigned to this task, and which the tasks that it queues must not use.
pub(crate) const ASSIGNED_GPUS: &str = "LEASEHOLD_TASK_GPUS";
/// A shorter secret, such as `postgres`, may be part of another value by chance.
const MIN_UNIQUE_BYTES: usize = 16;

/// Environment variables by name.
pub type Variables = BTreeMap<OsString, OsString>;

/// The variables of a submitter. There is no `Debug` form, since values may be secrets.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Environment {
    variables: Variables,
    /// Secrets that the submitter had, and whose values are gone.
    erased: BTreeSet<OsString>,
    /// Variables that contain a secret of the task itself.
    copies: BTreeSet<OsString>,
    /// A hash of the server and the path of each URL with a password, and under [`key_entry`] that of each agent's key. It outlives
    /// the value.
    servers: Variables,
}

impl Environment {
    /// Keeps the variables of a process that make sense in a task.
    pub fn of(mut variables: Variables) -> Environment {
        let devices = |name| variables.get(OsStr::new(name)).and_then(|list| list.to_str());
        if let Some((assigned, visible)) = devices(ASSIGNED_GPUS).zip(devices(VISIBLE_DEVICES))
            && visible.split(',').any(|device| assigned.split(',').any(|own| own == device))
        {
            variables.retain(|name, _| !matches(&[VISIBLE_DEVICES, "CUDA_DEVICE_ORDER"], name));
        }
        // A task that queues others must not pass on the thread variables of its own `--cpus`.
        if let Some(cpus) = variables.remove(OsStr::new(TASK_CPUS)) {
            let names = thread_variables(|_| false);
            variables.retain(|name, value| *value != cpus || !matches(&names, name));
        }
        variables.retain(|name, _| is_saved(name));
        Environment { variables, ..Environment::default() }
    }

    /// Leaves out the variables that a task sets itself. Their values must not outlive the task here.
    #[must_use]
    pub fn without(mut self, explicit: &BTreeMap<String, String>) -> Environment {
        for name in explicit.keys().map(OsStr::new) {
            self.variables.remove(name);
            self.erased.remove(name);
        }
        let explicit = explicit.iter().map(|(name, value)| (name.into(), value.into()));
        self.copies.extend(self.holders(&explicit.collect()));
        self
    }

    /// The variables that contain one of the secrets among `others`, as in `HEADER="Bearer $TOKEN"`.
    fn holders(&self, others: &Variables) -> Vec<OsString> {
        let secrets = others
            .iter()
            .filter(|(name, value)| value.len() >= MIN_UNIQUE_BYTES && looks_secret(name, value));
        let secrets = secrets.map(|(_, value)| value.to_string_lossy());
        let secrets: Vec<_> = secrets.filter(|secret| !secret.starts_with('/')).collect();
        let holders = self.variables.iter().filter(|(_, value)| {
            secrets.iter().any(|secret| value.to_string_lossy().contains(&**secret))
        });
        holders.map(|(name, _)| name.clone()).collect()
    }

    /// Erases the values that look secret, and returns them.
    pub fn take_secrets(&mut self) -> Variables {
        self.copies.extend(self.holders(&self.variables));
        let secrets: Variables = self
            .variables
            .extract_if(.., |name, value| self.copies.contains(name) || looks_secret(name, value))
            .collect();
        self.erased.extend(secrets.keys().cloned());
        self.servers.extend(
            secrets.iter().filter_map(|(name, value)| Some((name.clone(), server_hash(value)?))),
        );
        let keys = providers().flat_map(|provider| chosen(&secrets, provider.keys));
        self.servers.extend(keys.map(|(name, value)| key_entry(&name, &value)));
        secrets
    }

    /// An erased key of this provider that `caller` lacks, or is known to have another value for.
    pub(crate) fn changed_key(&self, provider: &Provider, caller: &Variables) -> Option<String> {
        let mut keys = self.erased.iter().filter(|name| matches(provider.keys, name));
        let changed = keys.find(|name| {
            let entry = caller.get(*name).map(|value| key_entry(name, value));
            entry.is_none_or(|(name, hash)| self.servers.get(&name).is_some_and(|old| *old != hash))
        });
        changed.map(|name| name.to_string_lossy().into_owned())
    }

    /// The names of the variables whose values were erased.
    pub fn erased(&self) -> Vec<String> {
        self.erased.iter().map(|name| name.to_string_lossy().into_owned()).collect()
    }

    /// The names of the variables that have values.
    pub fn names(&self) -> impl Iterator<Item = &OsStr> {
        self.variables.keys().map(OsString::as_os_str)
    }

    /// The name of a variable whose value contains this text.
    pub(crate) fn variable_with(&self, text: &str) -> Option<String> {
        let (name, _) =
            self.variables.iter().find(|(_, value)| value.to_string_lossy().contains(text))?;
        Some(name.to_string_lossy().into_owned())
    }

    pub(crate) fn get(&self, name: &str) -> Option<&OsStr> {
        self.variables.get(OsStr::new(name)).map(OsString::as_os_str)
    }

    /// Takes erased values from `caller`, except those that the task sets itself. Returns the names of the variables that changed.
    ///
    /// The key of a coding agent comes with the caller's URL. For other services that could turn staging into production, so their
    /// keys are taken only if the caller has selected the same server or profile.
    pub(crate) fn refill(
        &mut self,
        caller: &Variables,
        explicit: &BTreeMap<String, String>,
    ) -> BTreeSet<String> {
        let (before, mut caller) = (self.variables.clone(), caller.clone());
        caller.retain(|name, _| !name.to_str().is_some_and(|name| explicit.contains_key(name)));
        for provider in providers() {
            if self.lacks_account(provider) && !chosen(&caller, provider.keys).is_empty() {
                self.replace_account(provider, &caller);
            }
        }
        caller.retain(|name, value| !self.is_other_server(name, value));
        for service in SERVICES {
            let mut endpoints = chosen(&caller, service.endpoints);
            endpoints.retain(|name, _| !self.erased.contains(name));
            if endpoints != chosen(&self.variables, service.endpoints) {
                caller.retain(|name, _| !matches(service.keys, name));
            } else if self.lacks_account(service) && !chosen(&caller, service.keys).is_empty() {
                self.erased.retain(|name| !matches(service.keys, name));
                self.erased
                    .extend(caller.keys().filter(|name| matches(service.keys, name)).cloned());
            }
        }
        self.fill(&caller);
        let names = before.keys().chain(self.variables.keys());
        let changed = names.filter(|name| before.get(*name) != self.variables.get(*name));
        changed.map(|name| name.to_string_lossy().into_owned()).collect()
    }

    /// Whether this value would replace an erased URL by one that leads elsewhere.
    fn is_other_server(&self, name: &OsStr, value: &OsStr) -> bool {
        self.erased.contains(name)
            && self.servers.get(name).is_some_and(|old| server_hash(value).as_ref() != Some(old))
    }

    fn lacks_account(&self, provider: &Provider) -> bool {
        self.erased.iter().any(|name| provider.selects_account(name))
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
        self.displace(&mut worker);
        worker.retain(|name, value| !self.is_other_server(name, value));
        worker.retain(|name, _| {
            !is_of_calling_agent(name) && !matches(TOOLCHAIN, name) && !matches(OF_LOADERS, name)
        });
        worker.extend(self.variables);
        worker
    }

    /// Removes the worker's variables of each group in which the task has its own account.
    fn displace(&mut self, worker: &mut Variables) {
        let (mut own, borrowed): (Vec<_>, Vec<_>) =
            providers().partition(|provider| self.has_own_account(provider, worker));
        // An empty URL would send the worker's key to the default one.
        self.variables.retain(|name, value| {
            !value.is_empty() || !borrowed.iter().any(|provider| provider.selects_account(name))
        });
        own.extend(SERVICES.iter().filter(|service| match self.lacks_account(service) {
            true => {
                let mut endpoints = chosen(worker, service.endpoints);
                endpoints.retain(|name, _| !self.erased.contains(name));
                endpoints != chosen(&self.variables, service.endpoints)
                    || !chosen(&self.variables, service.keys).is_empty()
            }
            false => self.names().any(|name| service.selects_account(name)),
        }));
        worker.retain(|name, _| {
            !is_withheld(name)
                && !own
                    .iter()
                    .any(|group| group.selects_account(name) || matches(group.others, name))
        });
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
    pub(crate) fn selects_account(&self, name: &OsStr) -> bool {
        matches(self.keys, name) || matches(self.endpoints, name)
    }
}

/// What a task without a snapshot inherits from this worker, if its own variables select an account.
pub(crate) fn beside(explicit: &BTreeMap<String, String>, worker: &Inherit) -> Option<Variables> {
    let selects = |name: &String| {
        providers().chain(SERVICES).any(|group| group.selects_account(name.as_ref()))
    };
    let mut worker = explicit.keys().any(selects).then(|| worker.variables().collect())?;
    let variables = explicit.iter().map(|(name, value)| (name.into(), value.into())).collect();
    Environment { variables, ..Environment::default() }.displace(&mut worker);
    Some(worker)
}

/// Merges a task's variables with its worker's, to find out which account it uses. This reads a file.
pub(crate) fn of_task(settings: &TaskSettings, worker: Variables) -> Variables {
    let saved = settings.snapshot.as_ref().and_then(|path| Environment::load(path).ok());
    let mut variables = saved.unwrap_or_default().over(worker, &settings.env);
    let own = settings.shell.iter().chain(&settings.env);
    variables.extend(own.map(|(name, value)| (name.into(), value.into())));
    variables
}

/// The hash is short, since it only has to catch an accident.
fn key_entry(name: &OsStr, value: &OsStr) -> (OsString, OsString) {
    let hash = Sha256::digest(value.as_encoded_bytes());
    (format!("{}_HASH", name.display()).into(), format!("{:02x}{:02x}", hash[0], hash[1]).into())
}

fn server_hash(url: &OsStr) -> Option<OsString> {
    let (_, place) = url.to_str()?.split_once("://")?.1.split('?').next()?.rsplit_once('@')?;
    Some(fnv(place.as_bytes()).to_string().into())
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
            ("TMUX=s CLAUDECODE=1 LEASEHOLD_STEP=1", "CLAUDECODE=1 PGUSER=w", ""),
            ("PGHOST=s PGPASSWORD=s", "PGUSER=w", "PGHOST=s PGPASSWORD=s"),
            ("DIRENV_DIFF=s __MISE_DIFF=s", "DIRENV_DIFF=w", ""),
            ("AWS_PROFILE=s", "AWS_ACCESS_KEY_ID=w AWS_REGION=w", "AWS_PROFILE=s"),
            ("AWS_ACCESS_KEY_ID=s", "AWS_SESSION_TOKEN=w AWS_PROFILE=w", "AWS_ACCESS_KEY_ID=s"),
            ("AWS_REGION=s", "AWS_PROFILE=w", "AWS_REGION=s AWS_PROFILE=w"),
            ("GITHUB_TOKEN=s HTTP_PROXY=", "GH_TOKEN=w http_proxy=w", "GITHUB_TOKEN=s HTTP_PROXY="),
            ("LEASEHOLD_TASK_GPUS=1,2 CUDA_VISIBLE_DEVICES=2 CUDA_DEVICE_ORDER=s", "", ""),
            ("LEASEHOLD_TASK_GPUS=1 CUDA_VISIBLE_DEVICES=", "", "CUDA_VISIBLE_DEVICES="),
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
            ("PGHOST=s PGPASSWORD=s", "PGHOST=c PGPASSWORD=c", "", "PGHOST=s"),
            ("PGHOST=s PGPASSWORD=s", "PGHOST=s PGPASSWORD=c", "", "PGHOST=s PGPASSWORD=c"),
            ("DB=pg://u:s@a/x", "DB=pg://u:c@a/x", "", "DB=pg://u:c@a/x"),
            ("DB=pg://u:s@a/x", "DB=pg://u:s@b/x", "DB=pg://u:s@a/y", ""),
            ("GH_HOST=s GH_TOKEN=s", "", "GH_HOST=s GH_TOKEN=w", "GH_HOST=s GH_TOKEN=w"),
            ("GH_TOKEN=s", "GITHUB_TOKEN=c", "GH_TOKEN=w", "GITHUB_TOKEN=c"),
            ("AWS_ACCESS_KEY_ID=s", "", "AWS_PROFILE=w", ""),
            ("HF_TOKEN_PATH=/s", "HF_TOKEN_PATH=/c", "HF_TOKEN=w", "HF_TOKEN_PATH=/s"),
            ("GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=s GIT_CONFIG_VALUE_0=s", "", "", ""),
        ] {
            let mut environment = Environment::of(variables(submitter));
            environment.take_secrets();
            environment.refill(&variables(caller), &BTreeMap::new());
            let found = environment.over(variables(worker), &BTreeMap::new());
            assert_eq!(found, variables(expected), "{submitter}, {caller}, {worker}");
        }
    }

    #[test]
    fn secrets_are_known_by_name_or_by_value() {
        let secret = "HF_TOKEN=0123456789abcdef COPY=a:0123456789abcdef \
             STRIPE_KEY=1 DB_PASS=1 DB=postgres://me:pw@db/x CACHE=redis://:pw@db";
        let public = "PATH=/opt/secret:/bin MONKEY=1 MAX_TOKENS=9 DOCS=https://example.org:8080/a";
        let mut environment = Environment::of(variables(&format!("{secret} {public}")));
        assert_eq!(environment.take_secrets(), variables(secret));
    }
}
