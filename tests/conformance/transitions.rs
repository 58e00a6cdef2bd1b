//! `transitions.json`: each case calls `transition()` once, on a store with at most one task.

use leasehold::internal::domain::json;
use leasehold::internal::domain::transition::{
    Patch, Precondition, Principal, PrincipalType, StateReason, TransitionRefusal,
    TransitionRequest, TransitionResult as Changed,
};
use leasehold::{Config, Error};
use serde_json::{Value, json};
use testkit::places::{Db, Engine};

use crate::conformance::store_support::{
    CaseStore, all_tasks, changed_columns, check_promises, columns, compare, find, history,
    transition_columns,
};
use crate::conformance::support::{Case, Outcome, Report, directory};

pub fn run(engine: Engine) -> Report {
    let bench = CaseStore::new(engine);
    Report::of(&directory(), "transitions", engine.name(), |case| check(&bench, case))
}

fn check(bench: &CaseStore, case: &Case) -> Outcome {
    bench.clear();
    let input = case.get("input");
    let mut row = input["row"].as_object().cloned().unwrap_or_default();
    row.insert("id".into(), json!("run-1"));
    if !input["missing_row"].as_bool().unwrap_or(false) {
        bench.insert(std::slice::from_ref(&row));
    }
    let (mut queue, _) = bench.place.manual_queue(Config::adr0071());
    let before = find(&mut queue, "run-1");
    let result = request(&mut queue, case.exact("input").as_object().unwrap());
    let after = find(&mut queue, "run-1");
    let tasks = all_tasks(&mut queue);
    let history = history(&mut queue, &tasks);

    let expect = case.get("expect");
    let mut problems = Vec::new();
    compare("result", &expect["result"], &outcome_name(&result), &mut problems);
    match &result {
        Ok(changed) => {
            compare("returned", &expect["returned"], &returned(changed, &history), &mut problems);
        }
        Err(refused) => {
            let got = match refused {
                Refused::ByTypes(category) => json!({"type": "ValueError", "category": category}),
                Refused::By(error) => json!({"type": error_type(error), "category": error.code()}),
            };
            compare("error", &expect["error"], &got, &mut problems);
        }
    }
    let got: Vec<Value> = history.iter().map(transition_columns).collect();
    compare("facts", &expect["facts"], &got.into(), &mut problems);
    if let (Some(before), Some(after)) = (&before, &after) {
        compare("row", &expect["row"], &columns(after).into(), &mut problems);
        let set = json!(after.updated_at.is_some());
        compare("updated_at_set", &expect["updated_at_set"], &set, &mut problems);
        let changed = json!(changed_columns(before, after));
        compare("changed_columns", &expect["changed_columns"], &changed, &mut problems);
        check_promises(
            std::slice::from_ref(before),
            std::slice::from_ref(after),
            &history,
            &mut problems,
        );
        if history.is_empty() && before != after {
            problems.push("a row changed without a transition".into());
        }
    }
    if problems.is_empty() { Outcome::Passed } else { Outcome::failed(expect, problems.join("; ")) }
}

/// Why a case changed nothing.
enum Refused {
    /// The types of leasehold cannot express this request. Contains the category of lionagi's error.
    ByTypes(&'static str),
    By(Error),
}

impl From<Error> for Refused {
    fn from(error: Error) -> Refused {
        Refused::By(error)
    }
}

const COLUMNS: [&str; 3] = ["leased_by", "lease_expires_at", "lease_attempts"];

fn request(queue: &mut Db, input: &json::Map) -> Result<Changed, Refused> {
    let object = |members: &json::Map, name: &str| members[name].as_object().unwrap().clone();
    let text = |members: &json::Map, name: &str| members.get(name)?.as_str().map(str::to_owned);
    let given = object(input, "request");
    let (reason, actor) = (object(&given, "reason"), object(&given, "actor"));
    let Some(kind) = PrincipalType::parse(&text(&actor, "type").unwrap()) else {
        return Err(Refused::ByTypes("request_model_invalid"));
    };
    let evidence = reason.get("evidence_refs").and_then(json::Value::as_array);
    let request = TransitionRequest {
        entity_type: text(&given, "entity_type").unwrap(),
        entity_id: text(&given, "entity_id").unwrap_or_else(|| "run-1".into()),
        from_state: text(&given, "from_state"),
        to_state: text(&given, "to_state").unwrap(),
        reason: StateReason {
            code: text(&reason, "code").unwrap(),
            summary: text(&reason, "summary").unwrap_or_default(),
            evidence_refs: evidence
                .into_iter()
                .flatten()
                .map(|evidence| evidence.as_object().unwrap().clone())
                .collect(),
            metadata: reason
                .get("metadata")
                .map(|_| object(&reason, "metadata"))
                .unwrap_or_default(),
        },
        actor: Principal { kind, id: text(&actor, "id").unwrap() },
        idempotency_key: text(&given, "idempotency_key").unwrap(),
    };
    // lionagi checks the entity and the reason code before the columns.
    let early = request.check(Precondition::default(), Patch::default());
    if let Err(
        refusal @ (TransitionRefusal::UnsupportedEntity(_) | TransitionRefusal::ReasonCode(_)),
    ) = early
    {
        return Err(Refused::By(refusal.into()));
    }
    let columns = |name: &str| input[name].as_object().cloned().unwrap_or_default();
    let (precondition, patch) = (columns("guard"), columns("patch"));
    let is_unknown =
        |columns: &json::Map| columns.keys().any(|name| !COLUMNS.contains(&name.as_str()));
    if precondition.values().any(json::Value::is_null) {
        return Err(Refused::ByTypes("guard_none"));
    }
    if is_unknown(&precondition) {
        return Err(Refused::ByTypes("guard_column_not_allowed"));
    }
    if is_unknown(&patch) {
        return Err(Refused::ByTypes("patch_column_not_allowed"));
    }
    let attempts = |columns: &json::Map| columns.get("lease_attempts")?.as_number();
    let precondition = Precondition {
        leased_by: text(&precondition, "leased_by"),
        lease_expires_at: precondition.get("lease_expires_at").and_then(json::Value::as_number),
        lease_attempts: attempts(&precondition),
    };
    let patch = Patch {
        leased_by: patch.get("leased_by").map(|owner| owner.as_str().map(str::to_owned)),
        lease_expires_at: patch.get("lease_expires_at").map(json::Value::as_number),
        lease_attempts: attempts(&patch),
    };
    Ok(queue.transition(&request, precondition, patch)?)
}

fn outcome_name(result: &Result<Changed, Refused>) -> Value {
    json!(match result {
        Ok(changed) if changed.is_applied() => "applied",
        Ok(_) => "conflict",
        Err(_) => "error",
    })
}

fn returned(changed: &Changed, history: &[leasehold::internal::store::HistoryEntry]) -> Value {
    match changed {
        Changed::Applied { transition_id, event_id, previous, current } => {
            let hex = transition_id.len() == 32
                && transition_id.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b));
            let named = history.iter().any(|transition| transition.id == *transition_id);
            json!({
                "applied": true, "conflict": false, "event_id": event_id,
                "previous_state": previous.as_str(), "current_state": current.as_str(),
                "transition_id": if hex && named { "hex32" } else { "no transition" },
            })
        }
        Changed::Conflict { found } => json!({
            "applied": false, "conflict": true, "event_id": null,
            "previous_state": found.as_str(), "current_state": found.as_str(),
        }),
    }
}

/// The exception that lionagi raises.
fn error_type(error: &Error) -> &'static str {
    match error {
        Error::NotFound { .. } => "LookupError",
        Error::Transition(TransitionRefusal::UndeclaredEdge { .. }) => {
            assert!(error.to_string().contains("is not in the declared transition vocabulary"));
            "ValueError"
        }
        Error::Transition(_) => "ValueError",
        other => panic!("unexpected: {other}"),
    }
}
