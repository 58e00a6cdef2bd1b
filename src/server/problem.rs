//! Errors as `application/problem+json` (RFC 9457).

use std::fmt::Display;

use actix_web::HttpResponse;
use actix_web::http::{StatusCode, header};
use leasehold::internal::domain::notation::{abridged, excerpt};
use leasehold::internal::domain::redrive::RedriveRefusal;
use leasehold::internal::domain::schedule::ScheduleRefusal;
use leasehold::internal::domain::task::SubmitRefusal;
use leasehold::types::BatchRefusal;
use leasehold::{Error, NewTaskRefusal};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) type Answer<T> = Result<T, Problem>;

/// Why a request was refused or failed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Problem {
    /// The HTTP status, in words.
    title: String,
    /// The HTTP status.
    status: u16,
    /// A stable name of the problem, for programs.
    pub(crate) code: String,
    /// For the code `invalid`: the invalid field of the task, or the rule that it breaks.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<&'static str>,
    /// What is wrong and how to fix it.
    pub(crate) detail: String,
    /// The detail for a form, if that differs because it is about JSON.
    #[serde(skip)]
    pub(crate) in_form: Option<String>,
}

impl Problem {
    pub(crate) fn new(status: u16, code: &str, detail: impl Display) -> Problem {
        let words = StatusCode::from_u16(status).ok().and_then(|status| status.canonical_reason());
        let (title, detail) =
            (words.unwrap_or("Error").into(), abridged(&without_advice(&detail.to_string())));
        Problem { title, status, code: code.into(), cause: None, detail, in_form: None }
    }

    pub(crate) fn invalid(detail: impl Display) -> Problem {
        Problem::new(400, "invalid", detail)
    }

    pub(crate) fn invalid_task(cause: &'static str, detail: impl Display) -> Problem {
        Problem { cause: Some(cause), ..Problem::invalid(detail) }
    }

    pub(crate) fn invalid_cursor() -> Problem {
        Problem::invalid("invalid cursor: pass the `next` of the previous page")
    }

    /// A key outlives its task or batch.
    pub(crate) fn removed(entity: &str, id: &str) -> Problem {
        let detail = format!(
            "the key belongs to the {entity} {id}, which has ended and was removed; nothing was queued"
        );
        Problem::new(410, "removed", detail)
    }

    /// The body names something that does not exist. The status 404 would mean the address.
    pub(crate) fn of_the_body(self) -> Problem {
        let status = if self.status == 404 { 400 } else { self.status };
        Problem { cause: self.cause, ..Problem::new(status, &self.code, self.detail) }
    }

    /// Names the part of the body that has the problem.
    pub(crate) fn at(self, part: impl Display) -> Problem {
        Problem { detail: format!("{part}: {}", self.detail), ..self }
    }

    /// Adds advice for a client that also has the command line.
    pub(crate) fn with_advice(self, advice: &str) -> Problem {
        Problem { detail: format!("{}; {advice}", self.detail), ..self }
    }

    pub(crate) fn is_forbidden(&self) -> bool {
        self.status == 403
    }

    pub(crate) fn is_not_found(&self) -> bool {
        self.status == 404
    }

    pub(crate) fn response(&self) -> HttpResponse {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = HttpResponse::build(status);
        match self.status {
            401 => response.insert_header((header::WWW_AUTHENTICATE, "Bearer")),
            // Otherwise the server would read the rest of the body.
            408 | 413 | 415 => response.force_close(),
            503 => response.insert_header((header::RETRY_AFTER, "1")),
            _ => &mut response,
        };
        let text = serde_json::to_string(self).unwrap_or_default();
        response.content_type("application/problem+json").body(text)
    }
}

/// The flags that the library's advice names.
const FLAGS: &str = "--advertise --after --allow-command --arg --base --check --cwd --env --force --gpus --no-merge \
    --notify-allow --refresh-keys --setup --state-dir --stdin --store --supervision --trust-values";

fn is_unquotable(error: &Error) -> bool {
    match error {
        Error::Batch { refused, .. } => refused.iter().any(|(_, error)| is_unquotable(error)),
        error => matches!(error, Error::Template(BatchRefusal::Unquotable { .. })),
    }
}

/// The refusal of a program that is named by path, with advice for clients.
fn about_path(refusal: &SubmitRefusal) -> Option<String> {
    match refusal {
        SubmitRefusal::Step { place, refusal } => {
            Some(format!("{place}: {}", about_path(refusal)?))
        }
        SubmitRefusal::RelativeCommand { given } => Some(format!(
            "the command {given} is a relative path: set the task's directory (`cwd`), or give an absolute path"
        )),
        SubmitRefusal::PathNotAllowed { given, entry, target, .. } => {
            let cause = target.iter().map(|target| format!(", since a link leads to {target}"));
            Some(format!(
                "the command {given} is not allowed{}: the operator must add {entry:?} to `worker.allow` of the configuration file",
                cause.collect::<String>()
            ))
        }
        _ => None,
    }
}

/// The library's messages end with advice for its command line, which clients of this server cannot follow.
pub(crate) fn without_advice(text: &str) -> String {
    let is_flag = |word: &str| FLAGS.split(' ').any(|flag| flag == word);
    let is_advice =
        |part: &str| part.contains("`leasehold") || part.split([' ', ',', ')']).any(is_flag);
    let mut text = text;
    while let Some((start, _)) =
        text.rmatch_indices([':', ';', ',']).find(|(at, _)| is_advice(&text[*at..]))
    {
        text = text[..start].trim_end();
    }
    text.to_owned()
}

impl From<NewTaskRefusal> for Problem {
    fn from(refusal: NewTaskRefusal) -> Problem {
        Problem::invalid_task(refusal.code(), refusal)
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Problem {
        let status = match &error {
            Error::NotFound { .. }
            | Error::NoLimit { .. }
            | Error::Schedule(ScheduleRefusal::Missing { .. }) => 404,
            Error::KeyTaken { .. }
            | Error::KeyTwice { .. }
            | Error::TransitionKeyTaken { .. }
            | Error::Ambiguous { .. }
            | Error::IsBatch { .. }
            | Error::Retry(_)
            | Error::Edit(_)
            | Error::Checkout { .. }
            | Error::Schedule(ScheduleRefusal::Exists(_)) => 409,
            Error::Cursor(_) => 410,
            Error::Submit(_) | Error::Settings(_) if error.code() == "command_not_allowlisted" => {
                403
            }
            Error::Store(_) if !error.is_invalid() => 503,
            _ => 400,
        };
        match &error {
            Error::Spec(refusal) => refusal.clone().into(),
            Error::Retry(RedriveRefusal::VariablesRemoved { names, .. }) => {
                let detail = format!("set these variables again in `env`: {}", names.join(", "));
                Problem::new(status, error.code(), detail)
            }
            _ if is_unquotable(&error) => Problem::new(status, error.code(), &error)
                .with_advice("set `trust_values` if you trust these values"),
            Error::NotFound { entity, id } => {
                let detail = format!("no {entity} matches {:?}", excerpt(id));
                Problem::new(status, error.code(), detail)
            }
            Error::NoLimit { name, near: None } => {
                let name = excerpt(name);
                let detail =
                    format!("there is no limit {name:?}: create it with PUT /limits/{name}");
                Problem::new(status, error.code(), detail)
            }
            Error::Submit(refusal) if about_path(refusal).is_some() => {
                Problem::new(status, error.code(), about_path(refusal).unwrap_or_default())
            }
            _ if status == 403 => {
                let rule =
                    "the operator allows commands in `worker.allow` of the configuration file";
                let detail = format!("{}: {rule}", without_advice(&error.to_string()));
                let json =
                    r#"A string runs in sh; a list such as ["make", "-v"] runs its first item"#;
                let problem = Problem::new(status, error.code(), format!("{detail}. {json}"));
                Problem { in_form: Some(detail), ..problem }
            }
            Error::Batch { refused, .. }
                if refused.iter().all(|(_, error)| error.code() == "idempotency_conflict") =>
            {
                Problem::new(409, error.code(), &error)
            }
            _ => Problem::new(status, error.code(), &error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_is_told_to_use_a_command_line() {
        for (text, shown) in [
            (
                "there is no task \"x\": list the ids with `leasehold list`",
                "there is no task \"x\"",
            ),
            (
                "the limit a is closed (why): it opens in 3 h; `leasehold limit open a` opens it now",
                "the limit a is closed (why): it opens in 3 h",
            ),
            ("task 1 needs A: set it again with --env A=VALUE, or leave it", "task 1 needs A"),
            ("nothing: to remove", "nothing: to remove"),
        ] {
            assert_eq!(without_advice(text), shown);
        }
    }
}
