//! Carries [`TaskOptions`] inside `TaskSettings`, so that they follow every copy of a task.
//!
//! In memory they are one entry of the hidden map `parameter_env`. In JSON they are ordinary fields of the settings, so
//! the stored form does not depend on this.

use std::collections::BTreeMap;

use serde::de::Error;
use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer, Serializer};
use serde_json::{Map, Value};

use super::TaskOptions;

type Carrier = BTreeMap<String, String>;

/// No variable can have this name.
const KEY: &str = "=options";
const FIELD: &str = "parameter_env";

pub(crate) fn get(carrier: &Carrier) -> TaskOptions {
    carrier.get(KEY).and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default()
}

pub(crate) fn set(carrier: &mut Carrier, options: &TaskOptions) {
    put(carrier, options.given());
}

/// Takes the options that `new` has, and leaves the others alone.
pub(crate) fn merge(carrier: &mut Carrier, new: &Carrier) {
    put(carrier, get(carrier).given().into_iter().chain(get(new).given()).collect());
}

fn put(carrier: &mut Carrier, given: Map<String, Value>) {
    match given.is_empty() {
        true => carrier.remove(KEY),
        false => carrier.insert(KEY.into(), Value::Object(given).to_string()),
    };
}

pub(crate) fn serialize<S: Serializer>(carrier: &Carrier, to: S) -> Result<S::Ok, S::Error> {
    let variables: BTreeMap<_, _> =
        carrier.iter().filter(|(name, _)| !name.starts_with('=')).collect();
    let mut fields = to.serialize_map(None)?;
    if !variables.is_empty() {
        fields.serialize_entry(FIELD, &variables)?;
    }
    get(carrier)
        .given()
        .iter()
        .try_for_each(|(name, value)| fields.serialize_entry(name, value))?;
    fields.end()
}

/// Gets all fields that `TaskSettings` lacks, and rejects those of a later version.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Carrier, D::Error> {
    let mut fields = Map::deserialize(from)?;
    let variables = fields.remove(FIELD).map(Carrier::deserialize).transpose();
    let mut carrier = variables.map_err(D::Error::custom)?.unwrap_or_default();
    set(&mut carrier, &TaskOptions::deserialize(fields).map_err(D::Error::custom)?);
    Ok(carrier)
}
