//! The form for a new task. It becomes the JSON of the API, and takes the same path from there.

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::Spec;
use leasehold::internal::domain::agent_options::Access;
use maud::{Html, html};
use serde_json::{Map, Value, json};

use super::costly::Price;
use super::post::{Fields, Reply, receive, status_of};
use super::{Page, answer, with_code};
use crate::server::Web;
use crate::server::access::{Scope, random};
use crate::server::problem::{Answer, Problem};
use crate::server::reviewer::Repository;
use crate::view::harmless::harmless;

pub(super) const PATH: &str = "/new";

#[derive(Clone, Copy, PartialEq)]
enum Form {
    Text,
    Number,
    /// Separated by commas.
    List,
}

/// The options of both kinds of tasks: the field of the spec, its form, its label and an example.
const OPTIONS: &[(&str, Form, &str, &str)] = &[
    ("name", Form::Text, "Name", ""),
    ("cwd", Form::Text, "Directory", "/absolute/path"),
    ("timeout", Form::Text, "Timeout", "2h"),
    ("after_task", Form::List, "After these tasks or batches", "prepare, sweep"),
    ("gpus", Form::Number, "GPUs", "0"),
    ("cpus", Form::Number, "CPUs", "0"),
    ("mem", Form::Text, "Memory", "16G"),
    ("priority", Form::Number, "Priority, from -100 to 100", "0"),
    ("max_failures", Form::Number, "Retry until this many failures", ""),
];

pub(super) async fn page(web: Data<Web>, request: HttpRequest) -> HttpResponse {
    answer(&web, &request, async |reader| {
        if !reader.may_submit() {
            let main = html! { div { h1 { "New task" } @if web.access.browser.is_none() { p.soft.after { "Your token can only read. Sign in with the scope submit or operate to queue tasks." } } } };
            return Ok(Page { title: "New task".into(), main });
        }
        // Only the kind comes from the URL, so that no link can put a command into the form.
        let is_agent = Fields::parse(request.query_string())?.text("kind") == "agent";
        let is_agent = is_agent || request.query_string().is_empty() && web.allow.is_empty() && !agents(&web).is_empty();
        form(&web, is_agent, &Fields::default(), &new_key()?, None).await
    })
    .await
}

pub(super) async fn post(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Submit, async |fields| {
        let is_agent = fields.text("kind") == "agent";
        let submit = async {
            match spec(&fields, is_agent)? {
                spec if is_agent && web.reviewer.is_some() => web.submit_own_agent(spec).await,
                spec => web.submit(spec.try_into()?).await,
            }
        };
        let problem = match submit.await {
            Ok(task) if task.warnings.is_empty() => {
                return Ok(Reply::Redirect(format!("/tasks/{}", task.id)));
            }
            Ok(task) => {
                let main = html! {
                    h1 { "Queued with warnings" }
                    ul.card.found { @for warning in &task.warnings { li.blocks { (with_code(warning)) } } }
                    p { a.button href={ "/tasks/" (task.id) } { "Open the task" } }
                };
                return Ok(Reply::Page(200, Page { title: "Queued".into(), main }));
            }
            Err(problem) => problem,
        };
        // The key stays after other errors: a task may have been stored although the answer was lost.
        let (key, error) = match ["idempotency_conflict", "removed"].contains(&problem.code.as_str()) {
            true => (new_key()?, "This form has already queued a task. Submit it again to queue another."),
            false => (fields.text("key").to_owned(), problem.in_form.as_deref().unwrap_or(&problem.detail)),
        };
        Ok(Reply::Page(status_of(&problem), form(&web, is_agent, &fields, &key, Some(error)).await?))
    })
    .await
}

fn new_key() -> Answer<String> {
    Ok(format!("form:{}", random().map_err(|error| Problem::new(503, "interrupted", error))?))
}

fn spec(fields: &Fields, is_agent: bool) -> Answer<Spec> {
    let mut spec = Map::new();
    // Browsers send each line break as CRLF.
    let lines = |name| fields.text(name).replace("\r\n", "\n");
    let what = if is_agent { "prompt" } else { "command" };
    if fields.get(what).is_none() {
        return Err(Problem::invalid(format!("the {what} is empty: type one")));
    }
    if is_agent {
        spec.insert("agent".into(), json!(fields.text("agent")));
        spec.insert("access".into(), json!(fields.get("access")));
        spec.insert("prompt".into(), json!(lines("prompt")));
    } else {
        spec.insert("command".into(), command(lines("command").trim())?);
    }
    for (name, form, ..) in OPTIONS {
        let Some(text) = fields.get(name) else { continue };
        let value = match form {
            Form::Text => json!(text),
            // The spec explains a text that is no number.
            Form::Number => text.parse::<i64>().map_or_else(|_| json!(text), Value::from),
            Form::List => text.split(',').map(str::trim).filter(|word| !word.is_empty()).collect(),
        };
        spec.insert((*name).into(), value);
    }
    spec.insert("env".into(), variables(&lines("env"))?);
    spec.insert("key".into(), json!(fields.get("key")));
    Ok(Spec::from_json(&Value::Object(spec).to_string())?)
}

/// A list of words if the line needs no shell, so that the allow-list sees the program instead of `sh`.
fn command(line: &str) -> Answer<Value> {
    let (mut quote, mut chars) = (None, line.chars());
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(open), _) if open == c => quote = None,
            (Some('\''), _) => {}
            (_, '\\') => _ = chars.next(),
            (_, '$' | '`') => return Ok(json!(line)),
            (None, '\'' | '"') => quote = Some(c),
            (None, _) if "|&;<>()~*?[#\n".contains(c) => return Ok(json!(line)),
            _ => {}
        }
    }
    let unclosed = || {
        Problem::invalid("the command ends inside a quote or after a backslash: close the quote")
    };
    let words = shlex::split(line).ok_or_else(unclosed)?;
    let is_assignment = words.first().is_some_and(|word| word.contains('='));
    Ok(if is_assignment { json!(line) } else { json!(words) })
}

fn variables(text: &str) -> Answer<Value> {
    let mut variables = Map::new();
    for (line, number) in text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()) {
        let wrong = |rule: &str| Problem::invalid(format!("line {number} of the variables {rule}"));
        let (name, value) =
            line.split_once('=').ok_or_else(|| wrong("has no =: write NAME=VALUE"))?;
        if variables.insert(name.trim().into(), json!(value)).is_some() {
            return Err(wrong("repeats a name: remove one of the lines"));
        }
    }
    Ok(Value::Object(variables))
}

/// The agents that clients may run.
fn agents(web: &Web) -> Vec<&String> {
    if let Some(owner) = web.reviewer.as_ref().and_then(|web| web.owner.as_ref()) {
        return web.agents.kinds.iter().filter(|kind| owner.is_installed(kind)).collect();
    }
    let is_allowed = |kind: &&String| web.queue.config().own_kinds.contains(*kind);
    web.agents.kinds.iter().filter(is_allowed).filter(|_| web.agents.access.is_some()).collect()
}

async fn form(
    web: &Web,
    is_agent: bool,
    fields: &Fields,
    key: &str,
    error: Option<&str>,
) -> Answer<Page> {
    let is_own = is_agent && web.reviewer.is_some();
    let known = if is_own { web.repositories().await? } else { Vec::new() };
    let is_allowed = if is_agent { !agents(web).is_empty() } else { !web.allow.is_empty() };
    let is_allowed = is_allowed && (!is_own || known.iter().any(|it| it.has_check.is_ok()));
    let may_edit = is_agent && web.agents.access >= Some(Access::Edit);
    let price = if is_agent { Price::Paid } else { Price::of_programs(web.allow.names()) };
    let main = html! {
        h1 { "New task" }
        nav.tabs aria-label="Kind" {
            a href={ (PATH) "?kind=command" } aria-current=[(!is_agent).then_some("page")] { "Command" }
            a href={ (PATH) "?kind=agent" } aria-current=[is_agent.then_some("page")] { "Agent" }
        }
        @if is_own && !is_allowed {
            section.card.first {
                @if agents(web).is_empty() { p { (with_code("No coding agent is in the PATH of `leasehold open`. Install one, and start that again.")) } }
                @if known.is_empty() { p { (with_code("No repository was used recently. Run `leasehold open` or `leasehold agent` in one.")) } }
                (unusable(&known))
            }
        } @else if !is_allowed { (not_allowed(is_agent)) }
        @if is_allowed || error.is_some() {
            form.card.new method="post" action=(PATH) autocomplete="off" {
                @if let Some(error) = error { p.problem.wide role="alert" { (with_code(error)) } }
                input type="hidden" name="key" value=(key);
                @if is_agent { (prompt(web, fields)) } @else {
                    (area("command", "Command", fields, true))
                    p.hint.wide {
                        "Allowed programs: " (harmless(&web.allow.names().collect::<Vec<_>>().join(", ")))
                        ". A line with pipes, variables or wildcards runs in sh."
                    }
                }
                @if is_own { (repository(&known, fields)) }
                @for (name, form, label, example) in OPTIONS.iter().filter(|(name, ..)| !is_own || *name != "cwd") {
                    label { (label) input name=(name) type=(if *form == Form::Number { "number" } else { "text" })
                        value=(fields.text(name)) placeholder=(example) required[may_edit && *name == "cwd"] autocapitalize="off"; }
                }
                @if !web.variables.is_empty() || fields.get("env").is_some() {
                    (area("env", "Variables, one NAME=VALUE per line", fields, false))
                }
                p.hint.wide {
                    @if is_own { (with_code("It gets the environment of `leasehold open`, and the check, setup and network of the approved `.leasehold.toml`.")) }
                    @else if web.reviewer.is_some() { (with_code("To set variables, use `leasehold add`.")) }
                    @else if web.variables.is_empty() { "To set variables here, the operator must list them in " code { "worker.client_env" } "." }
                    @else { "Allowed variables: " (harmless(&web.variables.join(", "))) "." }
                }
                div.wide { button.main data-pays=[price.label()] title=[price.explanation()] { "Queue the task" } }
            }
        }
    };
    Ok(Page { title: "New task".into(), main })
}

fn repository(known: &[Repository], fields: &Fields) -> Html {
    html! {
        label.wide { "Repository" select name="cwd" required {
            @for Repository { path, has_check } in known {
                option value=(path) selected[path == fields.text("cwd")] disabled[has_check.is_err()] {
                    (harmless(path)) @if let Ok(false) = has_check { " (no check)" }
                }
            }
        } }
        (unusable(known))
    }
}

fn unusable(known: &[Repository]) -> Html {
    html! { @for problem in known.iter().filter_map(|it| it.has_check.as_ref().err()) { p.refusal.wide { (with_code(&problem.detail)) } } }
}

fn area(name: &str, label: &str, fields: &Fields, is_required: bool) -> Html {
    html! {
        // A browser drops the first line break of the element.
        label.wide { (label) textarea.mono[name != "prompt"] name=(name) rows=(if name == "prompt" { 6 } else { 2 })
            required[is_required] spellcheck="false" autocapitalize="off" { "\n" (fields.text(name)) } }
    }
}

fn prompt(web: &Web, fields: &Fields) -> Html {
    let levels = [Access::Read, Access::Edit, Access::Full];
    let highest = if web.reviewer.is_some() { Some(Access::Edit) } else { web.agents.access };
    let levels = levels.into_iter().filter(|level| Some(*level) <= highest);
    let default = highest.min(Some(Access::Edit)).map(|level| level.to_string());
    let access = fields.get("access").or(default.as_deref());
    html! {
        input type="hidden" name="kind" value="agent";
        (area("prompt", "Prompt", fields, true))
        label { "Agent" select name="agent" { @for kind in agents(web) { option selected[kind == fields.text("agent")] { (kind) } } } }
        label { "Access" select name="access" {
            @for level in levels.map(|level| level.to_string()) { option selected[access == Some(level.as_str())] { (level) } }
        } }
    }
}

fn not_allowed(is_agent: bool) -> Html {
    html! {
        section.card.first {
            p {
                "This server allows no " (if is_agent { "agents" } else { "commands" })
                " from the dashboard. The operator can allow some in the configuration file, and then restart the server:"
            }
            pre { code {
                @if is_agent { "[worker]\nclient_agents = [\"claude\"]\nclient_access = \"edit\"" }
                @else { "[worker]\nallow = [\"make\", \"python\"]" }
            } }
        }
    }
}
