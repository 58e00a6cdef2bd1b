//! How far the check of a task is kept from the rest of the machine.

use std::borrow::Cow;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize, Serializer};

pub(super) const ADVICE: &str = "give strict, true, files or false";

/// The isolation of a check, from the weakest to the strictest. In JSON it is `false`, `"files"`, `true` or `"strict"`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Isolation {
    /// The check has the user's privileges.
    #[default]
    Off,
    /// It writes only to its tree and cannot read credentials, but has the machine's network.
    Files,
    /// It also has a network of its own, with only a loopback.
    Full,
    /// It also sees only the system, its tree and its toolchains, and gets only known variables.
    Strict,
}

impl Isolation {
    /// Whether the check has no network but its own loopback.
    pub fn is_offline(self) -> bool {
        self >= Isolation::Full
    }

    /// The isolation of a setup command beside a check of this level, once the worktree has a task's code. It needs the network.
    pub(crate) fn of_setup(self) -> Isolation {
        self.min(Isolation::Files)
    }
}

/// What the user adds to a level of isolation.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Exposed {
    /// Each begins with `/` or `~/`.
    pub paths: Vec<String>,
    /// The names of variables.
    pub variables: Vec<String>,
}

impl Exposed {
    /// Adds the entries that it lacks.
    pub fn add(&mut self, other: Exposed) {
        for (own, new) in [(&mut self.paths, other.paths), (&mut self.variables, other.variables)] {
            for entry in new {
                if !own.contains(&entry) {
                    own.push(entry);
                }
            }
        }
    }
}

impl FromStr for Isolation {
    type Err = String;

    fn from_str(text: &str) -> Result<Isolation, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "true" | "yes" | "on" | "1" => Ok(Isolation::Full),
            "strict" => Ok(Isolation::Strict),
            "files" => Ok(Isolation::Files),
            "false" | "no" | "off" | "none" | "0" => Ok(Isolation::Off),
            _ => Err(ADVICE.into()),
        }
    }
}

impl Serialize for Isolation {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Isolation::Files => to.serialize_str("files"),
            Isolation::Strict => to.serialize_str("strict"),
            other => to.serialize_bool(*other == Isolation::Full),
        }
    }
}

impl JsonSchema for Isolation {
    fn schema_name() -> Cow<'static, str> {
        "Isolation".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "boolean" }, { "type": "string", "enum": ["files", "strict"] }] })
    }
}
