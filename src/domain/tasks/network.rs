//! What the commands of a sandboxed agent may connect to.

use std::borrow::Cow;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};

use crate::domain::text::notation::excerpt;

const MAX_HOSTS: usize = 200;
const MAX_HOST_BYTES: usize = 260;
pub(super) const ADVICE: &str = "give true, false, or hosts such as pypi.org,*.npmjs.org";

/// The network access of an agent's commands. In JSON it is `false`, `true` or a list of hosts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Network {
    /// No more than the agent's own settings allow.
    #[default]
    Off,
    /// Every host.
    Any,
    /// Names or addresses, each with an optional `*.` and port.
    Hosts(Vec<String>),
}

impl FromStr for Network {
    type Err = String;

    fn from_str(text: &str) -> Result<Network, String> {
        let text = text.trim().to_ascii_lowercase();
        let is_host = |host: &str| {
            let name = host.strip_prefix("*.").unwrap_or(host);
            name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '[')
                && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:[]".contains(c))
                && name.len() <= MAX_HOST_BYTES
        };
        match text.split([',', ' ']).filter(|host| !host.is_empty()).collect::<Vec<_>>()[..] {
            ["true" | "yes" | "on" | "all" | "any" | "*" | "1"] => Ok(Network::Any),
            ["false" | "no" | "off" | "none" | "0"] => Ok(Network::Off),
            [] => Err(ADVICE.into()),
            ref hosts if hosts.len() > MAX_HOSTS => Err(format!("give at most {MAX_HOSTS} hosts")),
            ref hosts => match hosts.iter().find(|host| !is_host(host)) {
                Some(host) => Err(format!("{:?} is not a host: {ADVICE}", excerpt(host))),
                None => Ok(Network::Hosts(hosts.iter().map(|host| (*host).into()).collect())),
            },
        }
    }
}

impl Network {
    /// As it reads back from the store, so that the hash of a task does not depend on how its hosts are spelled.
    pub(super) fn normalized(&self) -> Network {
        match self {
            Network::Hosts(hosts) if let Ok(read @ Network::Hosts(_)) = hosts.join(",").parse() => {
                read
            }
            other => other.clone(),
        }
    }

    /// Whether it means the same after it is stored.
    pub(super) fn is_valid(&self) -> bool {
        match self {
            Network::Hosts(hosts) => matches!(hosts.join(",").parse(), Ok(Network::Hosts(_))),
            Network::Off | Network::Any => true,
        }
    }
}

impl Serialize for Network {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Network::Hosts(hosts) => hosts.serialize(to),
            other => to.serialize_bool(*other == Network::Any),
        }
    }
}

impl JsonSchema for Network {
    fn schema_name() -> Cow<'static, str> {
        "Network".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [{ "type": "boolean" }, { "type": "string" }, { "type": "array", "items": { "type": "string" } }] })
    }
}
