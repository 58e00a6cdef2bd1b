//! The input schemas of the tools, in the subset of JSON Schema that clients and model providers agree on.

use schemars::generate::SchemaSettings;
use schemars::transform::transform_subschemas;
use schemars::{JsonSchema, Schema};
use serde_json::Value;

/// Fields whose `format` is part of a released interface.
const RELEASED_FORMATS: [&str; 2] = ["seconds", "limit"];

/// The schema of `T` without references: some clients send a parameter behind `$ref` as a string.
pub(super) fn input_schema<T: JsonSchema>() -> Schema {
    let inlined = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let mut schema = inlined.into_generator().into_root_schema_for::<T>();
    simplify(&mut schema);
    let fields = schema.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten();
    for (_, field) in fields.filter(|(name, _)| !RELEASED_FORMATS.contains(&name.as_str())) {
        if let Ok(field) = <&mut Schema>::try_from(field) {
            remove_unsigned_formats(field);
        }
    }
    schema
}

/// Formats such as `uint32` are not standard, and clients print a warning for each. The bounds stay.
fn remove_unsigned_formats(schema: &mut Schema) {
    if schema.get("format").and_then(Value::as_str).is_some_and(|name| name.starts_with("uint")) {
        schema.remove("format");
    }
    transform_subschemas(&mut remove_unsigned_formats, schema);
}

/// Converts a schema to an equivalent form that more MCP clients can parse.
fn simplify(schema: &mut Schema) {
    // Some clients drop a server that has the schema `true`. Here it is the default.
    if schema.get("additionalProperties") == Some(&Value::Bool(true)) {
        schema.remove("additionalProperties");
    }
    transform_subschemas(&mut simplify, schema);
}
