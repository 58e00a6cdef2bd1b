//! The members of a JSON task, taken one by one.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::tz::TimeZone;
use serde_json::json;

use crate::domain::agent_options::{Access, AgentOptions, DEFAULT_BACKOFF, DEFAULT_MAX_FAILURES};
use crate::domain::json::{Map, Value};

use super::NewTaskRefusal;
use crate::domain::contract::Contract;
use crate::domain::notation;
use crate::domain::notification::{DEFAULT_ATTEMPTS, Notify};
use crate::domain::quote::{literal, type_name};
use crate::domain::retry::RetryPolicy;
use crate::domain::settings::{TaskLimits, TaskSettings, When};
use crate::domain::task::SubmitRefusal;
use crate::store::ops::After;

/// Every member that a task may have.
const KNOWN: &str = "action_kind, args, execution_target, required_capabilities, library_ref, library_content_hash, \
                     idempotency_key, name, timeout, grace, cwd, env, stdin, after, expires, priority, max_failures, backoff, \
                     backoff_cap, retry_on, final, nofile, as, cpu, contract, notify, notify_attempts, notify_within, \
                     after_task, after_end, uses, idle_timeout, retry_command, command, agent, prompt, access, model, budget, flags, account";
/// What only says how a task is tried again, which it is not without `max_failures`.
const OF_RETRIES: [&str; 4] = ["backoff", "backoff_cap", "retry_on", "final"];

pub(crate) struct Fields(Map);

type Taken<T> = Result<T, NewTaskRefusal>;

impl Fields {
    /// Refuses a member that no task has, before anything else is said of it.
    pub(crate) fn new(members: Map) -> Taken<Fields> {
        let is_known = |name: &str| KNOWN.split(", ").any(|known| known == name);
        match members.keys().find(|name| !is_known(name)) {
            Some(name) => {
                let field = literal(&Value::String(name.clone()));
                Err(SubmitRefusal::UnknownField { field, known: KNOWN }.into())
            }
            None => Ok(Fields(members)),
        }
    }

    /// The remaining members.
    pub(crate) fn rest(self) -> Map {
        self.0
    }

    pub(crate) fn settings(&mut self, now: f64) -> Taken<TaskSettings> {
        Ok(TaskSettings {
            cwd: self.text("cwd")?,
            env: self.variables()?,
            timeout: self.length("timeout")?,
            idle_timeout: self.length("idle_timeout")?,
            grace: self.length("grace")?,
            retry_command: Some(self.texts("retry_command")?).filter(|words| !words.is_empty()),
            retry: self.retry()?,
            when: When {
                not_before: self.moment("after", now)?,
                expires: self.moment("expires", now)?,
                priority: self.read("priority", priority)?.unwrap_or(0),
            },
            limits: self.limits()?,
            contract: self.contract()?,
            notify: self.notify()?,
            name: self.text("name")?,
            agent: self.agent_options()?,
            account: self.text("account")?,
            ..TaskSettings::default()
        })
    }

    pub(crate) fn text(&mut self, name: &'static str) -> Taken<Option<String>> {
        self.read(name, |value| value.as_str().map(str::to_owned).ok_or("give a string"))
    }

    /// A list of strings. One string is a list of one.
    pub(crate) fn texts(&mut self, name: &'static str) -> Taken<Vec<String>> {
        const RULE: &str = "give a string or a list of strings";
        let texts = self.read(name, |value| match value {
            Value::String(text) => Ok(vec![text.clone()]),
            Value::Array(items) => {
                let text = |item: &Value| item.as_str().map(str::to_owned).ok_or(RULE);
                items.iter().map(text).collect()
            }
            _ => Err(RULE),
        })?;
        Ok(texts.unwrap_or_default())
    }

    /// The short form of a task that runs a command: a list of words, or a text for `sh`.
    pub(crate) fn command(&mut self) -> Taken<Option<Vec<String>>> {
        let is_line = self.0.get("command").is_some_and(|value| value.as_str().is_some());
        let words = self.texts("command")?;
        if words.is_empty() {
            return Ok(None);
        }
        if let Some(name) =
            ["action_kind", "args"].into_iter().find(|name| self.0.contains_key(*name))
        {
            return Err(refused(
                "command",
                format!("combined with {name}"),
                "give only one of them",
            ));
        }
        let shell = is_line.then(|| ["sh".to_owned(), "-c".to_owned()]);
        Ok(Some(shell.into_iter().flatten().chain(words).collect()))
    }

    /// Replaces `agent` and `prompt` by a kind with arguments, and adds the defaults of `leasehold agent`.
    pub(crate) fn expand_agent(&mut self) -> Taken<()> {
        let (agent, prompt) = match (self.text("agent")?, self.text("prompt")?) {
            (Some(agent), Some(prompt)) => (agent, prompt),
            (None, None) => return Ok(()),
            (Some(_), None) => return Err(refused("agent", "alone".into(), "give prompt too")),
            (None, Some(_)) => return Err(refused("prompt", "alone".into(), "give agent too")),
        };
        if let Some(name) =
            ["action_kind", "args", "command"].into_iter().find(|name| self.take(name).is_some())
        {
            return Err(refused("agent", format!("combined with {name}"), "give only one of them"));
        }
        for (name, default) in [
            ("action_kind", json!(agent)),
            ("args", json!({ "prompt": prompt })),
            ("access", json!(Access::Edit)),
            ("max_failures", json!(DEFAULT_MAX_FAILURES)),
            ("backoff", json!(DEFAULT_BACKOFF)),
        ] {
            let value = self.take(name).unwrap_or_else(|| default.into());
            self.0.insert(name.into(), value);
        }
        Ok(())
    }

    fn agent_options(&mut self) -> Taken<Option<AgentOptions>> {
        let options = AgentOptions {
            access: self.read("access", |value| {
                value.as_str().and_then(Access::parse).ok_or("give read, edit or full")
            })?,
            model: self.text("model")?,
            budget: self
                .read("budget", |value| value.as_number().ok_or("give a number of dollars"))?,
            flags: self.texts("flags")?,
            reply_to: None,
        };
        Ok((options != AgentOptions::default()).then_some(options))
    }

    pub(crate) fn after(&mut self) -> Taken<Vec<After>> {
        let mut after = Vec::new();
        for (name, must_complete) in [("after_task", true), ("after_end", false)] {
            let tasks = self.texts(name)?.into_iter();
            after.extend(tasks.map(|task_id| After { task_id, must_complete }));
        }
        Ok(after)
    }

    /// A member that is null is not there.
    fn take(&mut self, name: &str) -> Option<Value> {
        self.0.shift_remove(name).filter(|value| !value.is_null())
    }

    /// Takes a member that `read` understands. Its error is the rule for the member.
    fn read<T, R: AsRef<str>>(
        &mut self,
        name: &'static str,
        read: impl FnOnce(&Value) -> Result<T, R>,
    ) -> Taken<Option<T>> {
        let Some(value) = self.take(name) else { return Ok(None) };
        read(&value).map(Some).map_err(|rule| wrong(name, &value, rule.as_ref()))
    }

    fn variables(&mut self) -> Taken<BTreeMap<String, String>> {
        const RULE: &str = "give an object of strings";
        let members = self.read("env", |value| value.as_object().cloned().ok_or(RULE))?;
        let variable = |(name, value)| match value {
            Value::String(value) => Ok((name, value)),
            // Its value may be a secret.
            _ => Err(refused("env", format!("{name}=…"), RULE)),
        };
        members.unwrap_or_default().into_iter().map(variable).collect()
    }

    /// In seconds.
    fn length(&mut self, name: &'static str) -> Taken<Option<f64>> {
        let length = self.read(name, |value| {
            let length = match value {
                Value::String(text) => notation::length(text).ok(),
                number => number.as_number().and_then(|n| Duration::try_from_secs_f64(n).ok()),
            };
            length.ok_or("give a length such as 30s, 5m or 500ms, or a number of seconds")
        })?;
        Ok(length.map(|length| length.as_secs_f64()))
    }

    fn moment(&mut self, name: &'static str, now: f64) -> Taken<Option<f64>> {
        self.read(name, |value| match value {
            Value::String(text) => notation::moment(text, now, &TimeZone::system()),
            // As a number it might be meant either way.
            _ => {
                Err("give a text: a length such as 10m, or a time such as 2026-12-01T08:00:00Z"
                    .into())
            }
        })
    }

    fn number(&mut self, name: &'static str) -> Taken<Option<u64>> {
        self.read(name, whole_number)
    }

    /// As [`Fields::number`]. A number that is too large for the type stays too large for the setting.
    fn count(&mut self, name: &'static str) -> Taken<Option<u32>> {
        Ok(self.number(name)?.map(|count| u32::try_from(count).unwrap_or(u32::MAX)))
    }

    fn limits(&mut self) -> Taken<Option<TaskLimits>> {
        let limits = TaskLimits {
            address_space: self.read("as", |value| match value {
                Value::String(text) => notation::bytes(text),
                number => whole_number(number),
            })?,
            open_files: self.number("nofile")?,
            cpu_seconds: self.number("cpu")?,
        };
        Ok((limits != TaskLimits::default()).then_some(limits))
    }

    fn contract(&mut self) -> Taken<Option<Contract>> {
        const RULE: &str = "give an object with its parts, as `leasehold show` has them";
        let members = self.read("contract", |value| value.as_object().cloned().ok_or(RULE))?;
        let Some(members) = members else { return Ok(None) };
        let contract: Contract = serde_json::from_str(&Value::Object(members).to_string())
            .map_err(|error| refused("contract", error.to_string(), RULE))?;
        Ok((contract != Contract::default()).then_some(contract))
    }

    fn notify(&mut self) -> Taken<Option<Notify>> {
        let to = self.text("notify")?;
        let (attempts, within) = (self.count("notify_attempts")?, self.length("notify_within")?);
        let alone = |name| Err(refused(name, "alone".into(), "give notify too"));
        match (to, attempts, within) {
            (None, None, None) => Ok(None),
            (None, Some(_), _) => alone("notify_attempts"),
            (None, None, Some(_)) => alone("notify_within"),
            (Some(to), attempts, within) => {
                Ok(Some(Notify { to, attempts: attempts.unwrap_or(DEFAULT_ATTEMPTS), within }))
            }
        }
    }

    fn retry(&mut self) -> Taken<Option<RetryPolicy>> {
        let max_failures = self.count("max_failures")?;
        let default = RetryPolicy::default();
        let given =
            OF_RETRIES.into_iter().find(|name| self.0.get(*name).is_some_and(|v| !v.is_null()));
        let policy = RetryPolicy {
            max_failures: max_failures.unwrap_or(default.max_failures),
            base: self.length("backoff")?.unwrap_or(default.base),
            cap: self.length("backoff_cap")?.unwrap_or(default.cap),
            only: self.ends("retry_on")?,
            never: self.ends("final")?,
        };
        match (max_failures, given) {
            (None, None) => Ok(None),
            (None, Some(name)) => Err(refused(name, "alone".into(), "give max_failures too")),
            (Some(_), _) => Ok(Some(policy)),
        }
    }

    fn ends(&mut self, name: &'static str) -> Taken<Vec<i32>> {
        const RULE: &str =
            "give a list of exit codes from 1 to 255, and names of signals such as \"SIGKILL\"";
        let items = self.read(name, |value| value.as_array().cloned().ok_or(RULE))?;
        let end = |item: &Value| {
            let end = match item {
                Value::String(text) => notation::end(text).ok(),
                // Only the plain spelling of a whole number is one.
                Value::Number(number) => notation::end(number.as_str()).ok(),
                _ => None,
            };
            end.ok_or_else(|| wrong(name, item, RULE))
        };
        items.unwrap_or_default().iter().map(end).collect()
    }
}

fn whole_number(value: &Value) -> Result<u64, String> {
    value.as_number().ok_or_else(|| "give a whole number".into())
}

fn priority(value: &Value) -> Result<i32, &'static str> {
    value.as_number().ok_or("give a number from -100 to 100")
}

/// A short value is shown, unless it may be a secret; any other is named by its type.
fn wrong(field: &'static str, value: &Value, rule: &str) -> NewTaskRefusal {
    let given = match value {
        Value::String(_) | Value::Number(_) if !matches!(field, "env" | "stdin" | "notify") => {
            literal(value)
        }
        other => type_name(other).into(),
    };
    refused(field, given, rule)
}

fn refused(field: &'static str, given: String, rule: &str) -> NewTaskRefusal {
    NewTaskRefusal::Field { field, given, rule: rule.into() }
}
