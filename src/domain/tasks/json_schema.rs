//! JSON Schema for completion contracts, on top of the `jsonschema` crate.

use jsonschema::{PatternOptions, ValidationError, Validator};
use serde_json::Value;

/// The longest document that is checked, in bytes.
pub const LONGEST_JSON: usize = 1 << 20;
/// The longest schema, in bytes.
const LONGEST_SCHEMA: usize = 64 << 10;
/// How many patterns a schema has at most, and how large each is in memory, in bytes.
const MOST_PATTERNS: usize = 100;
const PATTERN: usize = 256 << 10;

/// Keywords whose value is a schema, or a list of schemas.
const SCHEMAS: &str = " additionalItems additionalProperties allOf anyOf contains contentSchema else if items not oneOf \
    prefixItems propertyNames then unevaluatedItems unevaluatedProperties ";
/// Keywords whose value maps names to schemas.
const NAMED_SCHEMAS: &str = " $defs definitions dependentSchemas patternProperties properties ";
/// All other keywords.
const PLAIN: &str = " $anchor $comment $dynamicAnchor $dynamicRef $id $ref $schema $vocabulary const contentEncoding \
    contentMediaType default dependencies dependentRequired deprecated description enum examples exclusiveMaximum \
    exclusiveMinimum format id maxContains maxItems maxLength maxProperties maximum minContains minItems minLength \
    minProperties minimum multipleOf pattern readOnly required title type uniqueItems writeOnly ";

/// Returns why a schema cannot be used.
///
/// The standard ignores unknown keywords. Here they are refused: a misspelt `required` would check nothing.
///
/// ```
/// use leasehold::internal::domain::json_schema::problem;
/// use serde_json::json;
/// assert_eq!(problem(&json!({ "type": "object", "required": ["n"] })), None);
/// assert!(problem(&json!({ "requires": ["n"] })).unwrap().contains("#/requires"));
/// ```
pub fn problem(schema: &Value) -> Option<String> {
    let length = schema.to_string().len();
    if length > LONGEST_SCHEMA {
        return Some(format!("it has {length} bytes, and at most {LONGEST_SCHEMA} are allowed"));
    }
    if let Some(place) = unknown_keyword(schema, "#") {
        return Some(format!("{place} is no keyword of JSON Schema"));
    }
    let patterns = schema.to_string().matches("\"pattern").count();
    if patterns > MOST_PATTERNS {
        return Some(format!(
            "it has {patterns} patterns, and at most {MOST_PATTERNS} are allowed"
        ));
    }
    let error = validator(schema).err()?;
    Some(format!("#{} is wrong: {error}", error.instance_path()))
}

fn unknown_keyword(schema: &Value, place: &str) -> Option<String> {
    let members = match schema {
        Value::Object(members) => members,
        Value::Array(schemas) => {
            let mut schemas = schemas.iter().enumerate();
            return schemas
                .find_map(|(at, schema)| unknown_keyword(schema, &format!("{place}/{at}")));
        }
        _ => return None,
    };
    members.iter().find_map(|(keyword, value)| {
        let (at, word) = (format!("{place}/{keyword}"), format!(" {keyword} "));
        match value {
            _ if SCHEMAS.contains(&word) => unknown_keyword(value, &at),
            Value::Object(named) if NAMED_SCHEMAS.contains(&word) => named
                .iter()
                .find_map(|(name, value)| unknown_keyword(value, &format!("{at}/{name}"))),
            _ if PLAIN.contains(&word) || NAMED_SCHEMAS.contains(&word) => None,
            _ => Some(at),
        }
    })
}

fn validator(schema: &Value) -> Result<Validator, ValidationError<'static>> {
    // A short pattern such as [^a]{9000} would need much time and memory.
    let patterns = PatternOptions::fancy_regex().size_limit(PATTERN).dfa_size_limit(PATTERN);
    jsonschema::options().with_pattern_options(patterns).build(schema)
}

/// Returns why a document does not fit a schema. The text has no values of the document, because they may be secret.
pub fn misfit(schema: &Value, document: &Value) -> Option<String> {
    let validator = match validator(schema) {
        Ok(validator) => validator,
        Err(error) => return Some(format!("cannot be checked, the schema is wrong: {error}")),
    };
    let error = validator.validate(document).err()?;
    let place = error.instance_path().to_string();
    let place = if place.is_empty() { "/".to_owned() } else { place };
    Some(format!("does not fit its schema at {place}: {}", error.masked()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn unknown_keywords_are_found_at_every_level() {
        for (schema, place) in [
            (json!({"bogus": 1}), Some("#/bogus")),
            (json!({"properties": {"bogus": {"type": "string"}}}), None),
            (json!({"properties": {"a": {"bogus": 1}}}), Some("#/properties/a/bogus")),
            (json!({"allOf": [true, {"items": {"bogus": 1}}]}), Some("#/allOf/1/items/bogus")),
            (json!({"const": {"bogus": 1}, "default": {"bogus": 1}}), None),
        ] {
            assert_eq!(unknown_keyword(&schema, "#").as_deref(), place, "{schema}");
        }
    }

    #[test]
    fn invalid_schemas_are_refused() {
        for schema in [json!({"type": "integr"}), json!({"pattern": "("}), json!(5)] {
            assert!(problem(&schema).is_some(), "{schema}");
        }
        assert!(
            problem(&json!({"$ref": "https://example.com/other"})).is_some(),
            "nothing is fetched"
        );
        assert!(
            problem(&json!({"title": "x".repeat(LONGEST_SCHEMA)})).unwrap().contains("at most")
        );
    }

    #[test]
    fn a_misfit_names_the_place_and_no_value() {
        let schema = json!({"properties": {"n": {"type": "integer"}, "s": {"const": "secret"}}});
        assert_eq!(misfit(&schema, &json!({"n": 1})), None);
        let why = misfit(&schema, &json!({"n": "hidden"})).unwrap();
        assert!(why.contains("/n") && why.contains("integer") && !why.contains("hidden"), "{why}");
    }
}
