//! Workflows: tasks with several steps that run one after another.
//!
//! The arguments of a workflow are its *plan*: `{"steps": [{"name": "build", "kind": "command", "args": {...}}, ...]}`.
//! A *step* has a kind and arguments like a task, but no lease, retries or settings of its own. A step is *done* when
//! it has ended with exit code 0. A new attempt continues with the first step that is not done.

use std::fmt;

use crate::domain::text::json::{Map, Value};
use thiserror::Error;

use super::kinds::{WORKFLOW, without_alias};
use crate::domain::text::nearest::hint;
use crate::domain::text::quote::{literal, quoted};

/// The highest number of steps in a plan.
pub const MOST_STEPS: usize = 1000;
/// The longest name of a step, in characters.
const LONGEST_NAME: usize = 100;

/// One step of a plan.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// Its name, if it has one.
    pub name: Option<String>,
    /// Its kind, which is never `workflow`. The alias `playbook` is resolved.
    pub kind: String,
    /// Its arguments, like those of a task of this kind.
    pub args: Map,
}

/// Why a plan is refused.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{0}")]
pub struct PlanRefusal(String);

/// Reads a plan.
///
/// ```
/// use leasehold::internal::domain::{json, workflow};
/// let args = r#"{"steps": [{"name": "ask", "kind": "agent", "args": {"action_prompt": "hi"}}]}"#;
/// let args = json::parse(args).unwrap();
/// let steps = workflow::plan(args.as_object().unwrap()).unwrap();
/// assert_eq!((steps[0].name.as_deref(), steps[0].kind.as_str()), (Some("ask"), "agent"));
/// ```
///
/// # Errors
/// The first problem, and its step.
pub fn plan(args: &Map) -> Result<Vec<Step>, PlanRefusal> {
    let refused = |problem: String| Err(PlanRefusal(format!("a workflow {problem}")));
    if let Some(key) = args.keys().find(|key| *key != "steps") {
        return refused(format!("accepts only the field steps, not {}", quoted(key)));
    }
    let rule = r#"give {"steps": [{"kind": ..., "args": {...}}, ...]}"#;
    let steps = match args.get("steps") {
        Some(Value::Array(steps)) if !steps.is_empty() => steps,
        _ => return refused(format!("needs a list of steps: {rule}")),
    };
    if steps.len() > MOST_STEPS {
        return refused(format!("can have at most {MOST_STEPS} steps, not {}", steps.len()));
    }
    steps.iter().enumerate().map(|(index, step)| read_step(index, step)).collect()
}

fn read_step(index: usize, step: &Value) -> Result<Step, PlanRefusal> {
    let mut place = Place { step: number(index), of: None, name: None };
    let refused = |place: Place, problem: &str| Err(PlanRefusal(format!("{place} {problem}")));
    let Some(fields) = step.as_object() else {
        return refused(place, "must be an object with kind and args");
    };
    let name = match fields.get("name") {
        None => None,
        Some(Value::String(name)) if is_name(name) => Some(name.clone()),
        Some(other) => {
            let problem = format!(
                "has the name {}: use 1 to {LONGEST_NAME} characters and no control characters",
                literal(other)
            );
            return refused(place, &problem);
        }
    };
    place.name = name.as_deref();
    let kind = match fields.get("kind") {
        Some(Value::String(kind)) if kind == WORKFLOW => {
            return refused(place, "is a workflow itself: put its steps into this one");
        }
        Some(Value::String(kind)) if !kind.is_empty() => without_alias(kind).to_owned(),
        _ => return refused(place, "needs a kind, such as \"command\""),
    };
    let args = match fields.get("args") {
        None => Map::new(),
        Some(Value::Object(args)) => args.clone(),
        Some(_) => return refused(place, "needs args that are an object"),
    };
    match fields.keys().find(|key| !["name", "kind", "args"].contains(&key.as_str())) {
        Some(key) => {
            let key = quoted(key);
            let hint = hint(&key, ["name", "kind", "args"]);
            refused(place, &format!("has the unknown field {key}: {hint}"))
        }
        None => Ok(Step { name, kind, args }),
    }
}

fn is_name(name: &str) -> bool {
    (1..=LONGEST_NAME).contains(&name.chars().count()) && !name.chars().any(char::is_control)
}

/// The number of the step at `index`. Numbers start at 1.
pub fn number(index: usize) -> i32 {
    i32::try_from(index + 1).unwrap_or(i32::MAX)
}

/// Names a step for people: `step 2 of 3 "build"`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Place<'a> {
    /// The number of the step.
    pub step: i32,
    /// The number of all steps, if known.
    pub of: Option<usize>,
    /// The name of the step, if it has one.
    pub name: Option<&'a str>,
}

impl fmt::Display for Place<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {}", self.step)?;
        if let Some(of) = self.of {
            write!(f, " of {of}")?;
        }
        self.name.map_or(Ok(()), |name| write!(f, " {name:?}"))
    }
}

/// A stored step that was started at least once.
#[derive(Debug, Clone, PartialEq)]
pub struct BegunStep {
    /// Its number.
    pub step: i32,
    /// The last attempt that started it.
    pub attempt: i32,
    /// When it was started last, in Unix seconds.
    pub begun_at: f64,
    /// Its exit code, or `-N` for signal N. Absent while the step runs, or if its end was not seen.
    pub exit_code: Option<i32>,
}

/// The index of the first step that is not done. If all are done, this is the number of steps.
///
/// ```
/// use leasehold::internal::domain::workflow::{BegunStep, next_step};
/// let begun = |step, exit_code| BegunStep { step, attempt: 1, begun_at: 0.0, exit_code };
/// assert_eq!(next_step(&[]), 0);
/// assert_eq!(next_step(&[begun(1, Some(0)), begun(2, None)]), 1);
/// assert_eq!(next_step(&[begun(1, Some(0)), begun(2, Some(0))]), 2);
/// ```
pub fn next_step(begun: &[BegunStep]) -> usize {
    let is_done = |step: i32| begun.iter().any(|b| b.step == step && b.exit_code == Some(0));
    (0..).find(|index| !is_done(number(*index))).unwrap_or(0)
}

/// The progress of a workflow.
#[derive(Debug, Clone, PartialEq)]
pub struct Progress {
    /// All steps.
    pub plan: Vec<Step>,
    /// The steps that were started at least once.
    pub begun: Vec<BegunStep>,
}

impl Progress {
    /// The progress in words.
    ///
    /// ```
    /// use leasehold::types::{BegunStep, Progress, Step};
    /// let step = Step { name: None, kind: "agent".into(), args: Default::default() };
    /// let begun = |step, exit_code| BegunStep { step, attempt: 2, begun_at: 90.0, exit_code };
    /// let mut progress = Progress { plan: vec![step.clone(), step], begun: vec![] };
    /// assert_eq!(progress.words(100.0), "step 1 of 2 has not started yet");
    /// progress.begun = vec![begun(1, Some(0)), begun(2, None)];
    /// assert_eq!(progress.words(100.0), "step 2 of 2 started 10 s ago in attempt 2");
    /// progress.begun[1].exit_code = Some(7);
    /// assert_eq!(progress.words(100.0), "step 2 of 2 ended with exit code 7 in attempt 2");
    /// progress.begun[1].exit_code = Some(0);
    /// assert_eq!(progress.words(100.0), "all steps are done (2 of 2)");
    /// ```
    pub fn words(&self, now: f64) -> String {
        let (index, count) = (next_step(&self.begun), self.plan.len());
        let Some(step) = self.plan.get(index) else {
            return format!("all steps are done ({count} of {count})");
        };
        let place = Place { step: number(index), of: Some(count), name: step.name.as_deref() };
        match self.begun.iter().find(|begun| begun.step == place.step) {
            None => format!("{place} has not started yet"),
            Some(BegunStep { attempt, exit_code: Some(code), .. }) => {
                format!("{place} ended with exit code {code} in attempt {attempt}")
            }
            Some(BegunStep { attempt, begun_at, .. }) => {
                let ago = (now - begun_at).max(0.0);
                format!("{place} started {ago:.0} s ago in attempt {attempt}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::domain::text::json::json;

    use super::*;

    fn refused(args: Value) -> String {
        plan(args.as_object().unwrap()).unwrap_err().to_string()
    }

    #[test]
    fn invalid_plans_are_refused_with_the_step() {
        let ok = json!({"kind": "agent"});
        for args in [json!({}), json!({"steps": []}), json!({"steps": {}}), json!({"steps": null})]
        {
            assert!(refused(args).starts_with("a workflow needs a list of steps: give "));
        }
        assert!(refused(json!({"steps": [ok], "extra": 1})).contains("not 'extra'"));
        let many = vec![ok.clone(); MOST_STEPS + 1];
        assert!(refused(json!({ "steps": many })).contains("at most 1000 steps, not 1001"));
        for (step, said) in [
            (json!(5), "step 2 must be an object"),
            (json!({"name": "", "kind": "agent"}), "step 2 has the name ''"),
            (json!({"name": "a\nb", "kind": "agent"}), "step 2 has the name"),
            (json!({"name": "b"}), "step 2 \"b\" needs a kind"),
            (json!({"kind": 5}), "step 2 needs a kind"),
            (json!({"kind": "workflow"}), "step 2 is a workflow itself"),
            (json!({"kind": "agent", "args": []}), "step 2 needs args that are an object"),
            (json!({"kind": "agent", "arg": {}}), "step 2 has the unknown field 'arg'"),
        ] {
            let refusal = refused(json!({"steps": [ok, step]}));
            assert!(refusal.starts_with(said), "{refusal}");
        }
    }

    #[test]
    fn a_plan_reads_in_order_and_resolves_the_alias() {
        let args = json!({"steps": [{"kind": "playbook"}, {"kind": "own", "args": {"a": 1}, "name": "x"}]});
        let steps = plan(args.as_object().unwrap()).unwrap();
        assert_eq!((steps[0].kind.as_str(), steps[0].args.len()), ("play", 0));
        assert_eq!((steps[1].name.as_deref(), &steps[1].args["a"]), (Some("x"), &json!(1)));
    }

    #[test]
    fn places_are_readable() {
        let place = Place { step: 2, of: Some(3), name: Some("build") };
        assert_eq!(place.to_string(), "step 2 of 3 \"build\"");
        assert_eq!(Place { of: None, name: None, ..place }.to_string(), "step 2");
    }
}
