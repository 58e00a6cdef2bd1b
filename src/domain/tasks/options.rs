//! The options of a task.
//!
//! A field of [`TaskOptions`] is stored, shown, edited, retried and compared for idempotency without further code. It also
//! requires the capability `leasehold:option:NAME`, which workers advertise for each option that they know.
//!
//! The methods name every field, so the compiler asks for a decision about a new one. `sample` exists only in tests.

use std::collections::BTreeMap;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};
use thiserror::Error;

use super::capability::{OPTION_PREFIX, STRICT};
use super::isolation::{Exposed, Isolation};
use super::merge::MergeRequest;
use super::network::Network;
use super::remote::Source;
use crate::domain::results::check_metrics;
use crate::domain::scheduling::host_name::{HostName, InvalidHostName};
use crate::domain::scheduling::stagger;
use crate::domain::text::notation::abridged;

const MAX_CHECKS: u32 = 100;
/// In seconds.
const MAX_STAGGER: f64 = 7.0 * 86_400.0;

/// The options of a task. A worker claims the task only if it knows each one that is set. The fields of a [`Spec`](super::spec::Spec) with the
/// same names set them.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct TaskOptions {
    /// What the commands of a sandboxed agent may connect to.
    pub network: Option<Network>,
    /// Whether the worktree goes without the checkout's dependencies.
    pub no_prepare: bool,
    /// Whether the result goes to the merged branch of its base.
    pub merge: bool,
    /// Whether it gets there as one ordinary commit, without the commits of its own branch.
    pub squash: bool,
    /// Whether each turn starts from the base's tip with the merged branch. It implies `merge` and `squash`.
    pub stack: bool,
    /// Whether a further attempt that fails without changing a file is the last one.
    pub stop_unchanged: bool,
    /// How far the check is kept from the rest of the machine.
    pub isolate: Option<Isolation>,
    /// The paths that an isolated check may read besides those of its level. Each begins with `/` or `~/`.
    pub check_paths: Vec<String>,
    /// The variables that an isolated check gets besides those of its level.
    pub check_env: Vec<String>,
    /// Whether further runs of a passed check find out what its tests prove. Absent means yes for an agent with strict isolation.
    pub prove: Option<bool>,
    /// How many checks of agents may use the machine's network at once in this repository. Absent means 1.
    pub parallel_checks: Option<u32>,
    /// Patterns that find results in the output, each as `NAME=REGEX`.
    pub metric: Vec<String>,
    /// The name of the only host whose workers may run the task.
    pub on_host: Option<String>,
    /// The file to which the complete output is appended.
    pub output_file: Option<String>,
    /// Whether the values of its batch may execute something.
    pub trust_values: bool,
    /// How many CPUs the task reserves.
    pub cpus: Option<u32>,
    /// How much memory the task reserves, in bytes.
    pub mem: Option<u64>,
    /// The least time between two starts of its batch, in seconds.
    pub stagger: Option<f64>,
    /// The sizes that have placeholders, by field. They become numbers before the task is stored.
    pub(crate) size_texts: BTreeMap<String, String>,
    /// Whether an agent's `max_failures` was given. It is set only if the value equals the default, and so cannot show that.
    pub(crate) has_max_failures: bool,
    /// Whether it may start although the reserve of a limit is reached. A `Spec` cannot set it, and retries and replies drop it.
    pub(crate) use_reserve: bool,
    /// Whether this turn takes in the new commits of its base branch. A `Spec` cannot set it, and replies drop it.
    pub(crate) update_base: bool,
    /// Whether this reply starts a new session, which is told the conversation so far. A `Spec` cannot set it, and later replies
    /// drop it.
    pub(crate) new_session: bool,
    /// The earlier task whose work this retry continues.
    pub(crate) resumes: Option<Resumed>,
    /// The branch of lionagi to which an `agent` task gives its prompt, as Studio's Resume does.
    pub(crate) li_branch: Option<String>,
    /// Tells the submitter's repository from its clones on other hosts.
    pub(crate) merge_repository: Option<u64>,
    /// The merge that this reply repairs.
    pub(crate) repair: Option<Box<MergeRequest>>,
    /// Lets a worker without the checkout use its own clone.
    pub(crate) source: Option<Box<Source>>,
    /// For a reply in a worker's clone, the commit at which its submitter had the base branch.
    pub(crate) base_tip: Option<String>,
    /// Set once a client has replied to this work because it is isolated. Its merge, and each later one that holds it, needs the
    /// allow-list for a check with less isolation than this. A `Spec` cannot set it, and replies keep it.
    pub(crate) min_isolation: Option<Isolation>,
    #[cfg(test)]
    pub(crate) sample: Option<Vec<String>>,
}

/// A task whose directory a retry keeps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Resumed {
    pub task_id: String,
    /// The id of the host that has the directory. Absent on SQLite, where all workers are on one.
    pub host: Option<String>,
}

/// The options whose sizes are limited, and in which a batch fills placeholders.
pub(crate) struct Texts<'a> {
    /// Programs with their arguments. A submit applies the allow-list to them.
    pub commands: Vec<&'a mut Vec<String>>,
    /// Other text, such as paths.
    pub plain: Vec<&'a mut String>,
}

impl TaskOptions {
    /// Validates the options, also after a batch has filled them.
    pub(super) fn check(&self) -> Result<(), SettingsRefusal> {
        let TaskOptions {
            network,
            metric,
            on_host,
            output_file,
            parallel_checks,
            stagger,
            check_paths: _,
            check_env: _,
            prove: _,
            cpus: _,
            mem: _,
            size_texts: _,
            isolate: _,
            has_max_failures: _,
            use_reserve,
            trust_values: _,
            resumes: _,
            li_branch: _,
            no_prepare: _,
            merge: _,
            squash: _,
            stack: _,
            stop_unchanged: _,
            update_base: _,
            new_session: _,
            merge_repository: _,
            repair,
            source: _,
            base_tip: _,
            min_isolation: _,
            #[cfg(test)]
            sample,
        } = self;
        self.check_sizes()?;
        if let Some(seconds) = stagger.filter(|seconds| !(0.0..=MAX_STAGGER).contains(seconds)) {
            let (given, rule) = (format!("{seconds} s"), "give a duration of at most 7d");
            return Err(SettingsRefusal { setting: "stagger", given, rule });
        }
        if *use_reserve && repair.is_some() {
            let (given, rule) =
                ("given to a repair".into(), "lower the reserve, or wait for its reset");
            return Err(SettingsRefusal { setting: "use_reserve", given, rule });
        }
        if let Some(count) = parallel_checks.filter(|count| !(1..=MAX_CHECKS).contains(count)) {
            let (given, rule) = (count.to_string(), "give a number from 1 to 100");
            return Err(SettingsRefusal { setting: "parallel_checks", given, rule });
        }
        self.exposed().check()?;
        if network.as_ref().is_some_and(|network| !network.is_valid()) {
            let (given, rule) = ("this list".into(), "give hosts such as pypi.org");
            return Err(SettingsRefusal { setting: "network", given, rule });
        }
        check_metrics(metric).map_err(|(given, rule)| SettingsRefusal {
            setting: "metric",
            given,
            rule,
        })?;
        if let Some(Err(InvalidHostName { given, rule })) =
            on_host.as_deref().map(str::parse::<HostName>)
        {
            return Err(SettingsRefusal { setting: "on_host", given: format!("{given:?}"), rule });
        }
        let is_no_file =
            |path: &&String| path.is_empty() || path.ends_with('/') || path.contains('\0');
        if let Some(path) = output_file.as_ref().filter(is_no_file) {
            let (given, rule) = (format!("{path:?}"), "give the path of a file");
            return Err(SettingsRefusal { setting: "output_file", given, rule });
        }
        #[cfg(test)]
        if sample.as_ref().is_some_and(|argv| argv.first().is_none_or(String::is_empty)) {
            let rule = "give a program and its arguments";
            return Err(SettingsRefusal { setting: "sample", given: "empty".into(), rule });
        }
        Ok(())
    }

    pub(crate) fn texts(&mut self) -> Texts<'_> {
        let TaskOptions {
            network: _,
            metric: _,
            on_host: _,
            parallel_checks: _,
            stagger: _,
            cpus: _,
            mem: _,
            size_texts,
            isolate: _,
            check_paths: _,
            check_env: _,
            prove: _,
            has_max_failures: _,
            use_reserve: _,
            output_file,
            trust_values: _,
            resumes: _,
            li_branch: _,
            no_prepare: _,
            merge: _,
            squash: _,
            stack: _,
            stop_unchanged: _,
            update_base: _,
            new_session: _,
            merge_repository: _,
            repair: _,
            source: _,
            base_tip: _,
            min_isolation: _,
            #[cfg(test)]
            sample,
        } = self;
        let commands: [&mut Option<Vec<String>>; _] = [
            #[cfg(test)]
            sample,
        ];
        let plain = [output_file];
        Texts {
            commands: commands.into_iter().flatten().collect(),
            plain: plain.into_iter().flatten().chain(size_texts.values_mut()).collect(),
        }
    }

    /// Without the options that only label, time or limit a task. An edit of those needs no allow-list.
    pub(crate) fn what_runs(self) -> TaskOptions {
        TaskOptions {
            network: self.network,
            metric: Vec::new(),
            on_host: None,
            parallel_checks: None,
            cpus: None,
            mem: None,
            stagger: None,
            size_texts: BTreeMap::new(),
            isolate: self.isolate,
            check_paths: self.check_paths,
            check_env: self.check_env,
            prove: self.prove,
            has_max_failures: false,
            use_reserve: false,
            output_file: self.output_file,
            trust_values: self.trust_values,
            resumes: self.resumes,
            li_branch: self.li_branch,
            no_prepare: self.no_prepare,
            merge: self.merge,
            squash: self.squash,
            stack: self.stack,
            stop_unchanged: false,
            update_base: self.update_base,
            new_session: self.new_session,
            merge_repository: self.merge_repository,
            repair: self.repair,
            source: self.source,
            base_tip: self.base_tip,
            min_isolation: self.min_isolation,
            #[cfg(test)]
            sample: self.sample,
        }
    }

    pub(crate) fn exposed(&self) -> Exposed {
        Exposed { paths: self.check_paths.clone(), variables: self.check_env.clone() }
    }

    /// The same with these paths and variables too.
    pub(crate) fn exposing(self, more: Exposed) -> TaskOptions {
        let mut exposed = self.exposed();
        exposed.add(more);
        TaskOptions { check_paths: exposed.paths, check_env: exposed.variables, ..self }
    }

    pub(crate) fn host(&self) -> Option<HostName> {
        self.on_host.as_ref()?.parse().ok()
    }

    /// The options that are set, by name.
    pub fn given(&self) -> Map<String, Value> {
        // Most tasks have none, and a batch asks for each of its tasks.
        if *self == TaskOptions::default() {
            return Map::new();
        }
        let (mut given, defaults) = (self.fields(), TaskOptions::default().fields());
        given.retain(|name, value| defaults.get(name) != Some(value));
        given
    }

    /// Takes over the options that `new` sets.
    pub(super) fn changed_by(self, new: &TaskOptions) -> TaskOptions {
        let mut given = self.given();
        given.extend(new.given());
        TaskOptions::deserialize(given).unwrap_or(self)
    }

    /// Writes only the options that are set, since a worker refuses a field that it does not know.
    pub(super) fn write_given<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.given().serialize(to)
    }

    /// Reads all fields that are left of the stored settings. A flattened struct would ignore those of a later version.
    pub(super) fn read_rest<'de, D: Deserializer<'de>>(from: D) -> Result<TaskOptions, D::Error> {
        TaskOptions::deserialize(Map::deserialize(from)?).map_err(D::Error::custom)
    }

    fn fields(&self) -> Map<String, Value> {
        match serde_json::to_value(self) {
            Ok(Value::Object(fields)) => fields,
            _ => Map::new(),
        }
    }

    /// The capabilities that a task with these options requires.
    pub(crate) fn tokens(&self) -> impl Iterator<Item = String> + use<> {
        let values = self.amounts().need_tokens().chain(self.stagger.map(stagger::token));
        let strict = (self.isolate == Some(Isolation::Strict)).then(|| STRICT.to_owned());
        let host = self.host().map(|host| host.token());
        values.chain(tokens_of(self.given())).chain(strict).chain(host)
    }
}

impl Exposed {
    /// Validates the entries.
    ///
    /// # Errors
    /// The first one that is not valid.
    pub fn check(&self) -> Result<(), SettingsRefusal> {
        let is_path = |path: &str| {
            (path.starts_with('/') || path.starts_with("~/")) && !path.contains(char::is_control)
        };
        if let Some(path) = self.paths.iter().find(|path| !is_path(path)) {
            let rule = "give a list of paths that begin with / or ~/";
            return Err(SettingsRefusal {
                setting: "check_paths",
                given: format!("{path:?}"),
                rule,
            });
        }
        let is_name = |name: &str| {
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        if let Some(name) = self.variables.iter().find(|name| !is_name(name)) {
            let rule = "give a list of names without values, such as [\"DATABASE_URL\"]";
            // What follows `=` may be a secret.
            let given = name.split_once('=').map_or(name.clone(), |(name, _)| format!("{name}=…"));
            return Err(SettingsRefusal {
                setting: "check_env",
                given: format!("{given:?}"),
                rule,
            });
        }
        Ok(())
    }
}

/// The options that need the logs or the task directories of a worker with guardians.
pub(crate) const NEED_GUARDIANS: [&str; 2] = ["metric", "resumes"];

/// The capabilities for all options that a worker of this version supports.
pub(crate) fn known_tokens(has_guardians: bool) -> impl Iterator<Item = String> {
    let mut options = TaskOptions::default().fields();
    options.remove("size_texts");
    options.retain(|name, _| has_guardians || !NEED_GUARDIANS.contains(&name.as_str()));
    tokens_of(options).chain([STRICT.to_owned()])
}

fn tokens_of(options: Map<String, Value>) -> impl Iterator<Item = String> {
    options.into_iter().map(|(name, _)| format!("{OPTION_PREFIX}{name}"))
}

/// A setting that is not valid. Nothing was stored.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the setting {setting} cannot be {}: {rule}", abridged(given))]
pub struct SettingsRefusal {
    /// The setting's name.
    pub setting: &'static str,
    /// The given value.
    pub given: String,
    /// What to give instead.
    pub rule: &'static str,
}
