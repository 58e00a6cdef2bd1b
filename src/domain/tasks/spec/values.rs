//! The values of a spec that have more than one notation.
//!
//! Their schemas have examples instead of patterns. Clients enforce a pattern, and no readable one covers all that is parsed here.

use std::borrow::Cow;
use std::time::Duration;

use jiff::tz::TimeZone;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::refusal::{NewTaskRefusal, invalid};
use crate::domain::tasks::agent_options::Access;
use crate::domain::tasks::contract::Contract;
use crate::domain::tasks::isolation::{self, Isolation};
use crate::domain::tasks::network::{self, Network};
use crate::domain::text::json::Value;
use crate::domain::text::notation;
use crate::domain::text::quote::quoted;

/// Marks the errors of this file, which are complete advice, among those of serde.
pub(super) const ADVICE: &str = "advice: ";

/// Reads any JSON value with `parse`, whose error says what to give instead.
pub(crate) fn read<'de, D: Deserializer<'de>, T>(
    deserializer: D,
    parse: impl FnOnce(Value) -> Result<T, String>,
) -> Result<T, D::Error> {
    parse(Value::deserialize(deserializer)?)
        .map_err(|advice| D::Error::custom(format!("{ADVICE}{advice}")))
}

/// A string, or a list of strings.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema)]
#[schemars(untagged)]
pub enum Words {
    #[expect(missing_docs, reason = "a comment would be repeated in every schema")]
    One(#[schemars(length(min = 1))] String),
    #[expect(missing_docs, reason = "a comment would be repeated in every schema")]
    Many(#[schemars(length(min = 1))] Vec<String>),
}

impl Words {
    /// The strings. One string is a list of one.
    pub fn to_vec(&self) -> Vec<String> {
        match self {
            Words::One(word) => vec![word.clone()],
            Words::Many(words) => words.clone(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        matches!(self, Words::Many(words) if words.is_empty())
    }

    /// A list as it is, and a string as a line for `sh`.
    pub(crate) fn shell_line(&self) -> Vec<String> {
        match self {
            Words::One(line) => vec!["sh".into(), "-c".into(), line.clone()],
            Words::Many(words) => words.clone(),
        }
    }

    /// As [`Words::shell_line`], but the bare name of a program needs no shell.
    pub(crate) fn argv(&self) -> Vec<String> {
        match self {
            Words::One(word) if !Words::needs_shell(word) => self.to_vec(),
            words => words.shell_line(),
        }
    }

    /// Whether a command line has syntax that only a shell understands.
    pub fn needs_shell(line: &str) -> bool {
        line.contains(|c: char| c.is_whitespace() || "|&;<>$`~*?'\"".contains(c))
    }
}

impl<'de> Deserialize<'de> for Words {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Words, D::Error> {
        let advice = || "give a string, or a list of strings and numbers".to_owned();
        let item = |value| match value {
            Value::String(word) => Ok(word),
            // With its digits as they were written: `1e-3` stays `1e-3`.
            Value::Number(number) => Ok(number.as_str().to_owned()),
            _ => Err(advice()),
        };
        read(deserializer, |value| match value {
            Value::String(word) => Ok(Words::One(word)),
            Value::Array(items) => {
                items.into_iter().map(item).collect::<Result<_, _>>().map(Words::Many)
            }
            _ => Err(advice()),
        })
    }
}

/// A duration. In JSON it is a string such as `90s` or `2h`, or a number of seconds.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Seconds(pub f64);

impl From<Seconds> for f64 {
    fn from(seconds: Seconds) -> f64 {
        seconds.0
    }
}

impl<'de> Deserialize<'de> for Seconds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Seconds, D::Error> {
        let duration = read(deserializer, |value| match value {
            Value::String(text) => notation::length(&text),
            number => number
                .as_number()
                .and_then(|seconds| Duration::try_from_secs_f64(seconds).ok())
                .ok_or_else(|| "give a duration such as 30s or 5m, or a number of seconds".into()),
        });
        Ok(Seconds(duration?.as_secs_f64()))
    }
}

impl JsonSchema for Seconds {
    fn schema_name() -> Cow<'static, str> {
        "Length".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A duration such as `90s` or `2h`, or a number of seconds.",
            "anyOf": [
                { "type": "string", "examples": ["90s", "1h30m"] },
                { "type": "number", "format": "double", "minimum": 0.001, "maximum": 1e8 },
                { "type": "integer", "minimum": 0 },
            ],
        })
    }
}

/// A point in time.
#[derive(Debug, Clone, PartialEq)]
pub enum Time {
    /// A time such as `22:00`, or a duration from now.
    Text(String),
    /// Unix seconds.
    At(f64),
}

impl Time {
    pub(super) fn resolve(
        &self,
        field: &'static str,
        now: f64,
        zone: &TimeZone,
    ) -> Result<f64, NewTaskRefusal> {
        match self {
            Time::Text(text) => {
                notation::moment(text, now, zone).map_err(|rule| invalid(field, quoted(text), rule))
            }
            Time::At(at) => Ok(*at),
        }
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Time, D::Error> {
        read(deserializer, |value| match value {
            Value::String(text) => Ok(Time::Text(text)),
            // A number could be a duration or a Unix time.
            _ => {
                Err("give a string: a duration such as 10m, or a time such as 2026-12-01T08:00:00Z"
                    .into())
            }
        })
    }
}

/// A number of bytes. In JSON it may also be a string such as `4G`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bytes(pub u64);

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
        read(deserializer, |value| match value {
            Value::String(text) => notation::bytes(&text).map(Bytes),
            number => number.as_number().map(Bytes).ok_or_else(|| "give a whole number".into()),
        })
    }
}

impl JsonSchema for Bytes {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Size".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [
            { "type": "string", "examples": ["512M", "1.5 GiB"] },
            { "type": "integer", "minimum": 1 },
        ] })
    }
}

/// An exit code, or `-N` for signal N. In JSON a signal is its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Exit(pub i32);

impl<'de> Deserialize<'de> for Exit {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Exit, D::Error> {
        read(deserializer, |value| {
            let exit = match &value {
                Value::String(text) => notation::end(text).ok(),
                Value::Number(number) => notation::end(number.as_str()).ok(),
                _ => None,
            };
            let advice = "give an exit code from 1 to 255, or a signal such as \"SIGKILL\"";
            exit.map(Exit).ok_or_else(|| advice.into())
        })
    }
}

impl JsonSchema for Exit {
    fn schema_name() -> Cow<'static, str> {
        "ExitOrSignal".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [
            { "type": "integer", "format": "uint8", "minimum": 1, "maximum": 255 },
            { "type": "string", "examples": ["SIGKILL", "SIGUSR1"] },
            { "type": "integer", "minimum": -64, "maximum": -1 },
        ] })
    }
}

/// The standard input of a task. In JSON it is a string.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(from = "String")]
pub struct Input(pub Vec<u8>);

impl From<String> for Input {
    fn from(text: String) -> Input {
        Input(text.into_bytes())
    }
}

pub(super) fn whole_seconds<'de, D: Deserializer<'de>>(input: D) -> Result<Option<u64>, D::Error> {
    read(input, |value| match value {
        Value::Null => Ok(None),
        Value::String(text) => notation::whole_seconds(&text).map(Some),
        number => number.as_number().map(Some).ok_or_else(|| "give a whole number".into()),
    })
}

pub(super) fn access<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Access>, D::Error> {
    read(input, |value| {
        if value.is_null() {
            return Ok(None);
        }
        let level = value.as_str().and_then(|text| Access::parse(&text.trim().to_lowercase()));
        level.map(Some).ok_or_else(|| "give read, edit or full".into())
    })
}

/// serde alone would also read a list as a contract.
pub(super) fn contract<'de, D: Deserializer<'de>>(input: D) -> Result<Option<Contract>, D::Error> {
    read(input, |value| match value {
        Value::Null => Ok(None),
        Value::Object(_) => {
            let text = value.to_string();
            let mut parts = serde_json::Deserializer::from_str(&text);
            serde_path_to_error::deserialize(&mut parts).map(Some).map_err(|error| {
                let problem = super::refusal::without_position(error.inner());
                format!(
                    "{} (at {})",
                    notation::abridged(&problem),
                    quoted(&error.path().to_string())
                )
            })
        }
        _ => Err("give an object with files, json, check, no_leftovers or old_files".into()),
    })
}

impl<'de> Deserialize<'de> for Network {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Network, D::Error> {
        read(from, |value| match value {
            Value::Bool(is_on) => is_on.to_string().parse(),
            Value::String(text) => text.parse(),
            Value::Array(hosts) if hosts.is_empty() => Ok(Network::Off),
            Value::Array(hosts) => hosts
                .iter()
                .map(Value::as_str)
                .collect::<Option<Vec<_>>>()
                .ok_or(network::ADVICE)?
                .join(",")
                .parse(),
            _ => Err(network::ADVICE.into()),
        })
    }
}

impl<'de> Deserialize<'de> for Isolation {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Isolation, D::Error> {
        read(from, |value| match value {
            Value::Bool(is_on) => is_on.to_string().parse(),
            Value::String(text) => text.parse(),
            _ => Err(isolation::ADVICE.into()),
        })
    }
}
