//! An HTTP server with a worker inside.
//!
//! ```text
//! cargo run --example http_server -- 8080 sqlite:queue.db echo,sleep
//! curl http://127.0.0.1:8080/tasks --json '{"action_kind": "command",
//!     "args": {"action_command": "echo", "action_command_args": ["hello"]}}'
//! ```
//!
//! There is no authentication: any local program can run the allowed commands. So the server listens on the loopback
//! address, and refuses what a foreign page in a browser could send.

use std::io::{self, Write};
use std::process::ExitCode;
use std::time::Duration;

use actix_web::http::StatusCode;
use actix_web::{App, HttpResponse, HttpServer, guard, web};
use leasehold::{
    Adapter, AdapterTask, Error, ExecuteError, Execution, Handle, NewTask, Runtime, RuntimeConfig,
};
use serde_json::json;
use tokio_util::sync::CancellationToken;

/// How long running tasks may take to end after ctrl-c.
const DRAIN: Duration = Duration::from_secs(30);

#[actix_web::main]
async fn main() -> io::Result<ExitCode> {
    let mut words = std::env::args().skip(1);
    let mut word = |default: &str| words.next().unwrap_or_else(|| default.to_owned());
    let port: u16 = word("8080").parse().map_err(io::Error::other)?;
    let mut config = RuntimeConfig::at(&word("sqlite:queue.db")).map_err(io::Error::other)?;
    config.allow_commands([word("echo")]);
    // The library reads no environment, so it must be told where to look for `li`.
    config.launch.li.path = std::env::var_os("PATH");
    config.launch.adapters.in_process("greet", Greet).map_err(io::Error::other)?;

    let runtime = Runtime::start(config).map_err(io::Error::other)?;
    let handle = runtime.handle();
    let shared = web::Data::new(handle.clone());
    let server = HttpServer::new(move || {
        let here = guard::Any(guard::Host("127.0.0.1")).or(guard::Host("localhost"));
        let routes = web::scope("")
            .guard(here)
            .route("/tasks", web::post().to(submit))
            .route("/tasks/{id}", web::get().to(show))
            .route("/health", web::get().to(health));
        App::new().app_data(shared.clone()).service(routes)
    })
    .workers(1)
    .bind(("127.0.0.1", port))?;
    for address in server.addrs() {
        println!("listening on http://{address}");
    }

    tokio::select! {
        // Ends at ctrl-c.
        served = server.run() => served?,
        () = handle.ended() => {}
    }
    handle.shut_down(DRAIN);
    tokio::select! {
        () = handle.ended() => {}
        _ = tokio::signal::ctrl_c() => handle.shut_down_now(),
    }
    Ok(runtime.join(DRAIN).map_or(ExitCode::FAILURE, |reason| ExitCode::from(reason.code())))
}

/// A kind of this host, which runs inside it: `{"action_kind": "greet", "args": {"name": "Ada"}}`.
struct Greet;

impl Adapter for Greet {
    async fn run(
        &self,
        task: AdapterTask,
        cancelled: CancellationToken,
    ) -> Result<Execution, ExecuteError> {
        let Some(name) = task.task.action_args.get("name").and_then(|name| name.as_str()) else {
            let message = "whom? give a name".to_owned();
            return Err(ExecuteError { kind: "NoName".to_owned(), message });
        };
        // A longer task would watch the token while it works.
        if !cancelled.is_cancelled() {
            writeln!(io::stdout(), "hello {name}").unwrap_or_default();
        }
        Ok(Execution::OK)
    }
}

async fn submit(task: web::Json<NewTask>, handle: web::Data<Handle>) -> HttpResponse {
    match handle.queue().submit(task.into_inner()).await {
        Ok(id) => HttpResponse::Created().json(json!({ "id": id })),
        Err(error) => refused(&error),
    }
}

async fn show(id: web::Path<String>, handle: web::Data<Handle>) -> HttpResponse {
    match handle.queue().task(&id).await {
        Ok(task) => HttpResponse::Ok().json(task),
        Err(error) => refused(&error),
    }
}

async fn health(handle: web::Data<Handle>) -> HttpResponse {
    match handle.is_work_left().await {
        Ok(busy) => HttpResponse::Ok().json(json!({"worker": handle.worker_id(), "busy": busy})),
        Err(error) => refused(&error),
    }
}

fn refused(error: &Error) -> HttpResponse {
    let status = match error.code() {
        "overloaded" => StatusCode::TOO_MANY_REQUESTS,
        _ if error.is_not_found() => StatusCode::NOT_FOUND,
        _ if error.is_invalid() => StatusCode::BAD_REQUEST,
        _ if error.is_retryable() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    };
    HttpResponse::build(status).json(json!({"error": error.to_string(), "code": error.code()}))
}
