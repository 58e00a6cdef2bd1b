//! One table describes the HTTP API. It decides how a request is checked and read, and it is the source of the OpenAPI document.

use std::sync::Arc;
use std::time::Duration;

use actix_web::http::header::{self, HeaderMap};
use actix_web::http::{Method, StatusCode};
use actix_web::web::{Bytes, Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use futures_util::StreamExt;
use futures_util::future::LocalBoxFuture;
use leasehold::internal::domain::json::{MAX_VALUES, check_values};
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::Web;
use super::access::Scope;
use super::answers::{BATCH_MEDIA, media_of};
use super::problem::Problem;

/// The beginning of all paths.
pub(crate) const ROOT: &str = "/api/v1";
/// The largest body. A file of 10,000 tasks is smaller.
pub(crate) const MOST_BYTES: usize = 8 << 20;
/// A body must arrive within this time.
const PATIENCE: Duration = Duration::from_secs(20);

/// No query, or no body.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Nothing {}

/// A request whose parts were checked.
pub(crate) struct Input<Q, B> {
    pub web: Arc<Web>,
    /// The last variable part of the path, such as the id of a task.
    pub name: String,
    pub query: Q,
    pub body: B,
    pub headers: HeaderMap,
}

impl<Q: DeserializeOwned, B: DeserializeOwned> Input<Q, B> {
    fn read(web: Arc<Web>, request: &HttpRequest, body: &[u8]) -> Result<Self, Problem> {
        let (query, body) = (parse_query(request.query_string())?, parse_body(body)?);
        // Only some paths have one. This undoes the %XX of names such as `build/x86`.
        let name = request.match_info().load::<String>().unwrap_or_default();
        Ok(Input { web, name, query, body, headers: request.headers().clone() })
    }
}

impl<Q, B> Input<Q, B> {
    /// The idempotency key of the request.
    pub(crate) fn key(&self) -> Result<Option<String>, Problem> {
        let Some(key) = self.headers.get("idempotency-key") else { return Ok(None) };
        let invalid = |_| Problem::invalid("an Idempotency-Key has only visible characters");
        Ok(Some(key.to_str().map_err(invalid)?.to_owned()))
    }
}

type Run = dyn Fn(Arc<Web>, HttpRequest, Bytes) -> LocalBoxFuture<'static, Result<HttpResponse, Problem>>
    + Send
    + Sync;

/// One line of the table.
pub(crate) struct Endpoint {
    pub method: Method,
    pub path: &'static str,
    /// Who may call it. Nothing means everybody.
    pub scope: Option<Scope>,
    /// The summary in the OpenAPI document.
    about: &'static str,
    status: StatusCode,
    /// The type of the answer.
    media: &'static str,
    /// The header that makes a repeated request harmless.
    is_keyed: bool,
    schemas: fn(&mut SchemaGenerator) -> [Schema; 3],
    run: Box<Run>,
}

impl Endpoint {
    /// An endpoint with JSON in and out.
    pub(crate) fn new<Q, B, A, F>(
        (method, path): (Method, &'static str),
        scope: Scope,
        about: &'static str,
        call: impl Fn(Input<Q, B>) -> F + Send + Sync + 'static,
    ) -> Endpoint
    where
        Q: DeserializeOwned + JsonSchema + 'static,
        B: DeserializeOwned + JsonSchema + 'static,
        A: Serialize + JsonSchema + 'static,
        F: Future<Output = Result<A, Problem>> + 'static,
    {
        let respond = move |input| {
            let answered = call(input);
            async move {
                let answer = answered.await?;
                let text = serde_json::to_string(&answer).map_err(Problem::invalid)?;
                Ok(HttpResponse::Ok().content_type(media_of(&answer)).body(text))
            }
        };
        let endpoint =
            Endpoint::raw::<Q, B, _>((method, path), scope, about, "application/json", respond);
        Endpoint {
            schemas: |schemas| {
                [
                    schemas.subschema_for::<Q>(),
                    schemas.subschema_for::<B>(),
                    schemas.subschema_for::<A>(),
                ]
            },
            ..endpoint
        }
    }

    /// An endpoint that answers with something else than JSON.
    pub(crate) fn raw<Q, B, F>(
        (method, path): (Method, &'static str),
        scope: Scope,
        about: &'static str,
        media: &'static str,
        call: impl Fn(Input<Q, B>) -> F + Send + Sync + 'static,
    ) -> Endpoint
    where
        Q: DeserializeOwned + JsonSchema + 'static,
        B: DeserializeOwned + JsonSchema + 'static,
        F: Future<Output = Result<HttpResponse, Problem>> + 'static,
    {
        let run = move |web, request: HttpRequest, body: Bytes| -> LocalBoxFuture<'static, _> {
            match Input::read(web, &request, &body) {
                Ok(input) => Box::pin(call(input)),
                Err(problem) => Box::pin(std::future::ready(Err(problem))),
            }
        };
        Endpoint {
            method,
            path,
            scope: Some(scope),
            about,
            status: StatusCode::OK,
            media,
            is_keyed: false,
            schemas: |schemas| {
                let text = json_schema!({ "type": "string" });
                [schemas.subschema_for::<Q>(), schemas.subschema_for::<B>(), text]
            },
            run: Box::new(run),
        }
    }

    /// Answers 201 instead of 200.
    pub(crate) fn creates(self) -> Endpoint {
        Endpoint { status: StatusCode::CREATED, ..self }
    }

    /// Takes the header `Idempotency-Key`.
    pub(crate) fn keyed(self) -> Endpoint {
        Endpoint { is_keyed: true, ..self }
    }

    /// Lets everybody call it, also without a token.
    pub(crate) fn open(self) -> Endpoint {
        Endpoint { scope: None, ..self }
    }

    /// Serves a request. The caller has checked who sent it.
    pub(crate) async fn serve(
        &self,
        web: Arc<Web>,
        request: HttpRequest,
        payload: &mut Payload,
    ) -> Result<HttpResponse, Problem> {
        let body = match self.method {
            Method::GET => Bytes::new(),
            _ => read_body(&request, payload, MOST_BYTES).await?,
        };
        let mut response = (self.run)(web, request, body).await?;
        if response.status() == StatusCode::OK {
            *response.status_mut() = self.status;
        }
        Ok(response)
    }

    fn describe(&self, schemas: &mut SchemaGenerator) -> Value {
        let [query, body, mut answer] = (self.schemas)(schemas);
        if self.media == "application/octet-stream" {
            // Without it, generated clients decode the bytes as text.
            answer.insert("format".into(), "binary".into());
        }
        let mut parameters: Vec<Value> = Vec::new();
        for name in self.path.split(['{', '}']).skip(1).step_by(2) {
            let text = json!({ "type": "string", "minLength": 1 });
            parameters
                .push(json!({ "name": name, "in": "path", "required": true, "schema": text }));
        }
        // The members of a query stand beside each other in OpenAPI.
        let query = resolved(&query, schemas);
        let required: Vec<&str> = list(&query, "required").filter_map(Value::as_str).collect();
        for (name, schema) in
            query.get("properties").and_then(Value::as_object).into_iter().flatten()
        {
            let about = schema.get("description").cloned().unwrap_or_default();
            let is_required = required.contains(&name.as_str());
            parameters.push(json!({
                "name": name, "in": "query", "required": is_required, "description": about, "schema": not_null(schema)
            }));
        }
        if self.is_keyed {
            parameters.push(json!({
                "name": "Idempotency-Key", "in": "header",
                "description": "A repeated request with the same key and the same tasks stores nothing, and gets the same answer.",
                "schema": { "type": "string", "minLength": 1, "maxLength": 200, "pattern": "^[!-~]+$" }
            }));
        }
        let problem = json!({ "$ref": "#/components/responses/Problem" });
        let name = answer.get("$ref").and_then(Value::as_str).unwrap_or_default();
        let content = if name.ends_with("OrBatch") {
            let shapes = &resolved(&answer, schemas)["anyOf"];
            json!({ self.media: { "schema": shapes[0] }, BATCH_MEDIA: { "schema": shapes[1] } })
        } else {
            json!({ self.media: { "schema": answer } })
        };
        let status = self.status.as_str();
        let mut described = json!({
            "operationId": operation_id(&self.method, self.path),
            "summary": self.about,
            "parameters": parameters,
            "responses": { status: { "description": "Done", "content": content }, "4XX": problem, "5XX": problem },
        });
        if self.method != Method::GET && resolved(&body, schemas).get("properties").is_some() {
            described["requestBody"] =
                json!({ "required": true, "content": { "application/json": { "schema": body } } });
        }
        match self.scope {
            Some(scope) => described["x-scope"] = scope.as_str().into(),
            None => described["security"] = json!([]),
        }
        described
    }
}

/// Reads a whole body, if it is JSON and not too long. Only JSON is accepted, since a page of another server can send a form
/// without asking.
pub(crate) async fn read_body(
    request: &HttpRequest,
    payload: &mut Payload,
    most: usize,
) -> Result<Bytes, Problem> {
    let headers = request.headers();
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let length = text(header::CONTENT_LENGTH).and_then(|length| length.parse::<usize>().ok());
    let too_long = || {
        Problem::new(
            413,
            "too_long",
            format!("the body may have at most {most} bytes: send less at once"),
        )
    };
    if length.is_some_and(|length| length > most) {
        return Err(too_long());
    }
    let media =
        text(header::CONTENT_TYPE).unwrap_or_default().split(';').next().unwrap_or_default();
    let is_json = media.trim().eq_ignore_ascii_case("application/json");
    let read = async {
        let mut body = Vec::new();
        while let Some(piece) = payload.next().await {
            body.extend_from_slice(&piece.map_err(Problem::invalid)?);
            if body.len() > most {
                return Err(too_long());
            }
            if !is_json {
                let detail = "send the body as application/json";
                return Err(Problem::new(415, "not_json", detail));
            }
        }
        check_values(&String::from_utf8_lossy(&body), MAX_VALUES).map_err(|why| {
            Problem::new(413, "too_long", format!("the body is too large: {why}"))
        })?;
        Ok(Bytes::from(body))
    };
    let late = |_| Problem::new(408, "too_slow", "the body did not arrive in time: send it again");
    tokio::time::timeout(PATIENCE, read).await.map_err(late)?
}

/// Lets a connection end whose request was refused before its body was read. The HTTP library would read the rest of the body
/// as soon as nobody holds it any more.
pub(crate) fn leave_unread(payload: Payload, response: &HttpResponse) {
    if response.status().is_client_error() {
        actix_web::rt::spawn(async move {
            tokio::time::sleep(Duration::from_secs(1)).await;
            drop(payload);
        });
    }
}

fn parse_query<Q: DeserializeOwned>(text: &str) -> Result<Q, Problem> {
    Query::from_query(text).map(Query::into_inner).map_err(|error| {
        let words = error.to_string();
        let words = words.trim_start_matches("Query deserialize error: ");
        Problem::invalid(format!("the query is not valid: {words}"))
    })
}

fn parse_body<B: DeserializeOwned>(body: &[u8]) -> Result<B, Problem> {
    // An empty body counts as {}. Some Windows tools begin with a byte order mark.
    let text = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let text = if text.is_empty() { b"{}" } else { text };
    if text.trim_ascii_start().starts_with(b"[") {
        return Err(Problem::invalid("the body is a list: send a JSON object"));
    }
    serde_json::from_slice(text)
        .map_err(|error| Problem::invalid(format!("the body is not valid: {}", plain(&error))))
}

/// The words of an error, without the place in a text that has only one line.
fn plain(error: &serde_json::Error) -> String {
    let words = error.to_string();
    let end = words.rfind(" at line 1 column ").filter(|_| error.is_data());
    words[..end.unwrap_or(words.len())].to_owned()
}

/// The OpenAPI document.
pub(crate) fn document(endpoints: &[Endpoint]) -> Value {
    let path =
        |settings: &mut SchemaSettings| settings.definitions_path = "/components/schemas".into();
    let settings = SchemaSettings::draft2020_12().with(path);
    let mut schemas = settings.with_transform(RecursiveTransform(add_enum)).into_generator();
    let mut paths = Map::new();
    for endpoint in endpoints {
        let described = endpoint.describe(&mut schemas);
        let path = paths.entry(endpoint.path.to_owned()).or_insert_with(|| json!({}));
        path[endpoint.method.as_str().to_lowercase()] = described;
    }
    let problem = schemas.subschema_for::<Problem>();
    let version = env!("CARGO_PKG_VERSION");
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "leasehold",
            "version": version,
            "description": "A durable queue for coding agents and other long jobs. Times are in RFC 3339. A task is named by its id, the beginning of its id, or its name, and so is a batch.",
            "license": { "name": "MIT OR Apache-2.0", "identifier": "MIT OR Apache-2.0" },
        },
        "servers": [{ "url": ROOT }],
        "security": [{ "token": [] }],
        "paths": paths,
        "components": {
            "schemas": schemas.take_definitions(true),
            "responses": {
                "Problem": {
                    "description": "The request was refused or has failed",
                    "content": { "application/problem+json": { "schema": problem } },
                },
            },
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
        },
    })
}

/// Repeats a `oneOf` of words as an `enum`. Without that, a client from openapi-python-client accepts only the first word.
fn add_enum(schema: &mut Schema) {
    let choices = list(schema.as_value(), "oneOf");
    let words: Option<Vec<&str>> = choices.map(|choice| choice["const"].as_str()).collect();
    if let Some(words) = words.filter(|words| !words.is_empty()) {
        schema.insert("enum".into(), json!(words));
    }
}

/// `post /tasks/{task}/cancel` becomes `cancelTask`, `get /tasks` becomes `getTasks`.
fn operation_id(method: &Method, path: &str) -> String {
    let method = method.as_str().to_lowercase();
    let words =
        path.split('/').filter(|part| !part.is_empty()).map(|part| part.trim_matches(['{', '}']));
    let capital = |word: &str| word[..1].to_uppercase() + &word[1..].replace('.', "_");
    method + &words.map(capital).collect::<String>()
}

/// Follows a reference.
fn resolved(schema: &Schema, schemas: &SchemaGenerator) -> Value {
    let name = schema.get("$ref").and_then(Value::as_str).and_then(|path| path.rsplit('/').next());
    let named = name.and_then(|name| schemas.definitions().get(name));
    named.cloned().unwrap_or_else(|| schema.clone().to_value())
}

fn list<'a>(schema: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    schema.get(name).and_then(Value::as_array).into_iter().flatten()
}

/// A parameter that is missing is not `null`.
fn not_null(schema: &Value) -> Value {
    let mut schema = schema.clone();
    if let Some(members) = schema.as_object_mut() {
        members.remove("description");
        members.remove("default");
        if let Some(Value::Array(types)) = members.get_mut("type") {
            types.retain(|name| name != "null");
            if let [only] = &types[..] {
                let only = only.clone();
                members.insert("type".into(), only);
            }
        }
        if let Some(Value::Array(any)) = members.get_mut("anyOf") {
            any.retain(|one| one.get("type") != Some(&json!("null")));
            if let [only] = &any[..] {
                return only.clone();
            }
        }
    }
    schema
}
