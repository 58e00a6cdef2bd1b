//! The part of a spec that can change after the submit.

use std::borrow::Cow;
use std::ops::{Deref, DerefMut};

use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::refusal::{NewTaskRefusal, invalid};
use super::{Spec, parse};

/// Changes to a task that has not started. Only the fields that are given change.
///
/// ```
/// use leasehold::Patch;
///
/// assert!(Patch::from_json(r#"{"timeout": "3h", "priority": 10}"#).is_ok());
/// assert_eq!(Patch::from_json(r#"{"key": "other"}"#).unwrap_err().code(), "key");
/// ```
#[derive(Debug, Clone, Default)]
pub struct Patch(Spec);

impl Patch {
    /// The fields of a [`Spec`] that cannot change. The store has routed, linked or indexed the task by them.
    pub const FIXED: &[&str] = &[
        "account",
        "action_kind",
        "after_end",
        "after_task",
        "agent",
        "base",
        "base_task",
        "execution_target",
        "expires",
        "hold",
        "idempotency_key",
        "in_place",
        "key",
        "library_content_hash",
        "library_ref",
        "needs",
        "required_capabilities",
        "target",
        "uses",
        "worktree",
    ];

    /// Reads a patch from JSON text.
    ///
    /// # Errors
    /// As [`Spec::from_json`], and for a field that cannot change.
    pub fn from_json(text: &str) -> Result<Patch, NewTaskRefusal> {
        let fields = parse::object(text)?;
        let is_given = |name: &&&str| fields.get(**name).is_some_and(|value| !value.is_null());
        match Patch::FIXED.iter().find(is_given) {
            Some(&"hold") => Err(invalid("hold", "changed", "pause or resume the task instead")),
            Some(field) => Err(invalid(field, "changed", "cancel the task and submit another one")),
            None => Spec::read(text, &fields).map(Patch),
        }
    }
}

impl Deref for Patch {
    type Target = Spec;

    fn deref(&self) -> &Spec {
        &self.0
    }
}

/// Fields in [`Patch::FIXED`] have no effect when they are set this way.
impl DerefMut for Patch {
    fn deref_mut(&mut self) -> &mut Spec {
        &mut self.0
    }
}

impl From<Spec> for Patch {
    fn from(spec: Spec) -> Patch {
        Patch(spec)
    }
}

impl JsonSchema for Patch {
    fn schema_name() -> Cow<'static, str> {
        "EditForm".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = Spec::json_schema(generator);
        let about =
            "Changes to a task that has not started. Only the fields that are given change.";
        schema.insert("description".into(), about.into());
        schema.insert("examples".into(), serde_json::json!([{ "timeout": "3h" }]));
        if let Some(fields) = schema.get_mut("properties").and_then(|all| all.as_object_mut()) {
            fields.retain(|name, _| !Patch::FIXED.contains(&name.as_str()));
        }
        schema
    }
}
