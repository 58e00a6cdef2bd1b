//! `leasehold serve`: the HTTP API, the pages, MCP and metrics.
//!
//! The server has threads and database connections of its own, so nothing that happens here delays a worker.

mod access;
mod agents;
mod answers;
mod api;
mod attention;
mod batch_form;
mod batches;
mod day;
mod endpoint;
mod forms;
mod live;
mod logs;
mod mcp;
mod merges;
mod metrics;
mod owner;
mod pages;
mod permissions;
mod prefix;
mod problem;
mod recheck;
mod reviewer;
mod site;
mod socket;

use std::io;
use std::ops::Deref;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use actix::{Arbiter, ArbiterHandle};
use actix_web::body::{EitherBody, MessageBody};
use actix_web::dev::{Extensions, ServerHandle, ServiceRequest, ServiceResponse};
use actix_web::http::header;
use actix_web::middleware::{DefaultHeaders, Next, from_fn};
use actix_web::rt::System;
use actix_web::web::{self, Data, Payload, ServiceConfig};
use actix_web::{App, HttpMessage, HttpRequest, HttpResponse, HttpServer};
use leasehold::client::WaitOptions;
use leasehold::internal::QueueExt;
use leasehold::internal::WaitOptionsExt;
use leasehold::internal::domain::allow::AllowList;
use leasehold::internal::domain::event::EventId;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::store::{Mode, Run, StoreUrl};
use leasehold::{Config, Error, NewTask, Queue};
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::sync::{Semaphore, oneshot, watch};

use crate::view::takeover::Shell;
pub(crate) use access::{Access, Scope, Token, TokenFile};
use access::{Browser, Caller, HasPassword};
use endpoint::{Endpoint, ROOT, leave_unread};
pub(crate) use mcp::on_stdio;
pub(crate) use metrics::record;
pub(crate) use owner::Owner;
pub(crate) use permissions::AgentRules;
pub(crate) use problem::{Answer, Problem};
pub(crate) use site::{PublicUrl, Site};
pub(crate) use socket::Socket;

/// Threads for requests, and how many connections each serves. More wait in the kernel.
const THREADS: usize = 2;
const CONNECTIONS: usize = 128;
/// A request must begin and its headers must arrive within this time.
const HEADERS: Duration = Duration::from_secs(5);
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// How many requests can wait for tasks. A client that has gone away still counts.
const MOST_WAITS: usize = 64;

/// Nothing but this server's own files, no script in a page, and no frame around it.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; \
                      form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// What the server needs.
pub(crate) struct Settings {
    pub store: StoreUrl,
    /// The user who runs the server. Tokens without a name act as this user.
    pub identity: String,
    /// The rules for new tasks.
    pub queue: Config,
    pub state_dir: PathBuf,
    pub locks: Option<LockDir>,
    pub access: Access,
    pub site: Site,
    /// The variables that clients may set for their tasks.
    pub variables: Vec<String>,
    pub agents: AgentRules,
    pub shell: Shell,
    /// Adds to a new task what the configuration says of its kind.
    pub prepare: Box<dyn Fn(NewTask) -> NewTask + Send + Sync>,
    /// The limits that new tasks may name although nobody has made them yet, with their slots.
    pub limits: Vec<(String, Option<u32>)>,
    /// Runs before each request that may change something. It blocks.
    pub before_change: Option<fn()>,
    pub metrics: Option<PrometheusHandle>,
    pub owner: Option<Box<dyn Owner>>,
    /// The same store with an `owner`, for the requests that [`reviewer`] names.
    pub reviewer: Option<Web>,
}

/// The server as one caller uses it.
pub(crate) struct Web {
    /// It acts as the caller.
    queue: Queue,
    common: Arc<Common>,
}

impl Deref for Web {
    type Target = Common;

    fn deref(&self) -> &Common {
        &self.common
    }
}

/// What all requests share.
pub(crate) struct Common {
    state_dir: PathBuf,
    store_id: String,
    locks: Option<LockDir>,
    access: Access,
    site: Site,
    allow: AllowList,
    agents: AgentRules,
    shell: Shell,
    variables: Vec<String>,
    prepare: Box<dyn Fn(NewTask) -> NewTask + Send + Sync>,
    limits: Vec<(String, Option<u32>)>,
    before_change: Option<fn()>,
    metrics: Option<PrometheusHandle>,
    owner: Option<Box<dyn Owner>>,
    reviewer: Option<Arc<Web>>,
    /// The newest event. It is kept up to date while somebody listens.
    newest: watch::Sender<Option<EventId>>,
    listeners: Arc<Semaphore>,
    waits: Semaphore,
    day: day::Day,
    attention: attention::Attention,
}

/// The threads for requests.
type Threads = Arc<Mutex<Vec<ArbiterHandle>>>;

impl Web {
    /// Opens the store.
    pub(crate) async fn open(settings: Settings) -> Result<Web, Error> {
        let Settings {
            store,
            identity,
            queue,
            state_dir,
            locks,
            access,
            site,
            agents,
            shell,
            variables,
            prepare,
            limits,
            before_change,
            metrics,
            owner,
            reviewer,
        } = settings;
        let allow = queue.allow_commands.clone();
        let queue = Queue::connect(&store, Mode::Write, queue, locks.clone())?.reading_apart()?;
        let store_id = queue.store_id().await?;
        let common = Common {
            state_dir,
            store_id,
            locks,
            access,
            site,
            allow,
            variables,
            agents,
            shell,
            prepare,
            limits,
            before_change,
            metrics,
            owner,
            reviewer: reviewer.map(Arc::new),
            newest: watch::channel(None).0,
            listeners: Arc::new(Semaphore::new(live::MOST_LISTENERS)),
            waits: Semaphore::new(MOST_WAITS),
            day: day::Day::default(),
            attention: attention::Attention::default(),
        };
        Ok(Web { queue: queue.acting_as(&identity)?, common: Arc::new(common) })
    }

    /// For a client that has started this process, and so shares its directory.
    pub(crate) fn in_this_directory(self) -> Web {
        Web { queue: self.queue.in_directory("."), ..self }
    }

    async fn prepare_for_change(&self) {
        if let Some(prepare) = self.before_change {
            // It reports its own problems.
            let _ = tokio::task::spawn_blocking(prepare).await;
        }
    }

    /// For a page that shows only a line of each task.
    fn abridged(&self) -> Web {
        Web { queue: leasehold::internal::abridged(&self.queue), common: Arc::clone(&self.common) }
    }

    fn acting_as(&self, name: &str) -> Result<Web, Error> {
        Ok(Web { queue: self.queue.acting_as(name)?, common: Arc::clone(&self.common) })
    }

    /// Waits until a task has ended for good, but no longer than this. If too many wait already, it returns at once.
    pub(crate) async fn wait(&self, task: Run, timeout: Duration) -> Result<Run, Problem> {
        let Some(_permit) = self.waits.try_acquire().ok().filter(|_| !timeout.is_zero()) else {
            return Ok(task);
        };
        // Clients repeat a request that gets a 503.
        let options = WaitOptions::default().timeout(self.site.wait(timeout)).fail_on_outage();
        Ok(self.queue.wait_with(&task.id, options.woken_by(self.newest.subscribe())).await?)
    }
}

/// A running server.
pub(crate) struct Server {
    handle: ServerHandle,
    web: Arc<Web>,
    threads: Threads,
    thread: Option<thread::JoinHandle<io::Result<()>>>,
}

impl Server {
    /// Starts to serve on threads of its own.
    pub(crate) async fn start(listener: Socket, web: Web) -> io::Result<Server> {
        let (web, threads) = (Arc::new(web), Threads::default());
        let (send, started) = oneshot::channel();
        let shared = (Arc::clone(&web), Arc::clone(&threads));
        let serve = move || System::new().block_on(serve(listener, shared.0, shared.1, send));
        let thread = thread::Builder::new().name("leasehold-web".into()).spawn(serve)?;
        match started.await {
            Ok(handle) => Ok(Server { handle, web, threads, thread: Some(thread) }),
            Err(_) => Err(match thread.join() {
                Ok(Err(error)) => error,
                _ => io::Error::other("the server exited during startup"),
            }),
        }
    }

    /// The last part of a link that signs a browser in, once.
    pub(crate) fn link(&self) -> io::Result<String> {
        self.web.access.link()
    }

    pub(crate) fn browser(&self) -> Option<&Browser> {
        self.web.access.browser.as_ref()
    }

    /// A token that allows everything.
    pub(crate) fn token(&self) -> io::Result<String> {
        self.web.access.strongest_secret()
    }

    /// Waits until each thread has answered. If one hangs, this never returns, and the watchdog notices. It needs no connection,
    /// so clients cannot delay it.
    pub(crate) async fn answers(&self) {
        let threads = self.threads.lock().unwrap_or_else(PoisonError::into_inner).clone();
        for thread in threads {
            let (answer, answered) = oneshot::channel();
            // A thread that has ended was replaced.
            if thread.spawn(async { answer.send(()).unwrap_or_default() }) {
                let _ = answered.await;
            }
        }
    }

    /// Ends all connections, and frees the port.
    pub(crate) async fn close(&self) {
        self.handle.stop(false).await;
    }

    /// Ends all connections and the server.
    pub(crate) async fn stop(mut self) {
        self.close().await;
        let _ = self.thread.take().map(thread::JoinHandle::join);
        // The request threads end later. If one of them were the last owner, the program could exit with the store still open.
        let began = Instant::now();
        while Arc::strong_count(&self.web) > 1 && began.elapsed() < Duration::from_secs(2) {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }
}

async fn serve(
    listener: Socket,
    web: Arc<Web>,
    threads: Threads,
    started: oneshot::Sender<ServerHandle>,
) -> io::Result<()> {
    let endpoints: Arc<Vec<Endpoint>> = Arc::new(api::endpoints());
    let shared = Arc::clone(&web);
    let app = move || {
        threads.lock().unwrap_or_else(PoisonError::into_inner).push(Arbiter::current());
        let (web, endpoints) = (Arc::clone(&shared), Arc::clone(&endpoints));
        App::new()
            .configure(|config| routes(config, &endpoints, &web.site))
            .app_data(Data::from(web))
            .configure(pages::routes)
            .configure(mcp::routes)
            .route("/metrics", web::get().to(metrics::render))
            .default_service(web::to(pages::missing))
            .wrap(from_fn(prepare_for_change))
            .wrap(from_fn(identify))
            .wrap(from_fn(recheck::apply))
            .wrap(from_fn(prefix::apply))
            .wrap(from_fn(guard))
            .wrap(
                DefaultHeaders::new()
                    .add(("content-security-policy", POLICY))
                    .add(("x-content-type-options", "nosniff"))
                    .add(("referrer-policy", "no-referrer"))
                    .add(("cross-origin-opener-policy", "same-origin"))
                    .add(("cache-control", "no-store")),
            )
    };
    let server = HttpServer::new(app)
        .workers(THREADS)
        .max_connections(CONNECTIONS)
        .client_request_timeout(HEADERS)
        .keep_alive(KEEP_ALIVE)
        .shutdown_timeout(1)
        .disable_signals()
        .on_connect(|connection, _| socket::on_connect(connection));
    let server = match listener {
        Socket::Tcp(listener) => server.listen(listener)?.run(),
        Socket::Private(listener) => server.listen_uds(listener)?.run(),
    };
    actix_web::rt::spawn(live::watch(web.queue.clone(), web.newest.clone()));
    actix_web::rt::spawn(metrics::keep_up(web.metrics.clone()));
    let _ = started.send(server.handle());
    server.await
}

async fn prepare_for_change<B: MessageBody + 'static>(
    request: ServiceRequest,
    next: Next<B>,
) -> Result<ServiceResponse<B>, actix_web::Error> {
    if let Some(web) = request.app_data::<Data<Web>>().filter(|_| !request.method().is_safe()) {
        web.prepare_for_change().await;
    }
    next.call(request).await
}

/// Refuses requests of other web sites, before anything else looks at them.
async fn guard<B: MessageBody + 'static>(
    mut request: ServiceRequest,
    next: Next<B>,
) -> Result<ServiceResponse<EitherBody<B>>, actix_web::Error> {
    let web = request.app_data::<Data<Web>>().cloned();
    // A password is that of `leasehold open` or of a proxy, and must not hide the cookie.
    let given = request.headers().get(header::AUTHORIZATION);
    if let Some(given) = given.filter(|given| given.as_bytes().starts_with(b"Basic ")) {
        if web.iter().flat_map(|web| &web.access.browser).any(|browser| browser.accepts(given)) {
            request.extensions_mut().insert(HasPassword);
        }
        request.headers_mut().remove(header::AUTHORIZATION);
    }
    if let Some(web) = web
        && let Err(problem) = web.site.check_origin(request.request())
    {
        return Ok(request.into_response(problem.response()).map_into_right_body());
    }
    next.call(request).await.map(ServiceResponse::map_into_left_body)
}

/// Gives every handler a [`Web`] that acts as the named token of the request.
async fn identify<B: MessageBody + 'static>(
    mut request: ServiceRequest,
    next: Next<B>,
) -> Result<ServiceResponse<EitherBody<B>>, actix_web::Error> {
    if let Some(web) = request.app_data::<Data<Web>>()
        && let Some(name) = web.access.caller(request.request()).and_then(|caller| caller.name)
    {
        let mut data = Extensions::new();
        match web.acting_as(&name) {
            Ok(web) => data.insert(Data::new(web)),
            Err(error) => {
                let response = Problem::from(error).response();
                return Ok(request.into_response(response).map_into_right_body());
            }
        };
        request.add_data_container(Rc::new(data));
    }
    next.call(request).await.map(ServiceResponse::map_into_left_body)
}

/// The caller of a queue as the actor in the history.
fn actor(queue: &Queue) -> Principal {
    Principal::operator(queue.identity().unwrap_or("http"))
}

/// Checks what the sender may do.
pub(crate) fn allowed(web: &Web, request: &HttpRequest, needed: Scope) -> Result<Caller, Problem> {
    let advice = match request.headers().contains_key(header::AUTHORIZATION) {
        true => {
            "unknown or revoked token: create one on the server with `leasehold token create NAME`"
        }
        false => "send a token of this server as `Authorization: Bearer TOKEN`",
    };
    let caller = web.access.caller(request);
    if web.access.browser.is_some() && caller.as_ref().is_none_or(|it| it.scope < needed) {
        let (status, code) = if caller.is_some() { (403, "scope") } else { (401, "not_signed_in") };
        let problem = Problem::new(status, code, "this browser must sign in again");
        return Err(
            problem.with_advice("press Enter in the terminal of `leasehold open` for a link")
        );
    }
    match caller {
        None => Err(Problem::new(401, "not_signed_in", advice)),
        Some(Caller { scope, .. }) if scope < needed => {
            let detail = format!(
                "the token has the scope {}, but this request needs {}",
                scope.as_str(),
                needed.as_str()
            );
            Err(Problem::new(403, "scope", detail))
        }
        Some(caller) => Ok(caller),
    }
}

/// Registers the endpoints of the API, and their description.
fn routes(config: &mut ServiceConfig, endpoints: &Arc<Vec<Endpoint>>, site: &Site) {
    let mut document = endpoint::document(endpoints);
    if let Some(url) = site.public_url() {
        document["servers"][0]["url"] = format!("{url}{ROOT}").into();
    }
    let document = document.to_string();
    config.route(
        &format!("{ROOT}/openapi.json"),
        web::get().to(move || {
            let document = document.clone();
            async { HttpResponse::Ok().content_type("application/json").body(document) }
        }),
    );
    let mut paths: Vec<&str> = endpoints.iter().map(|endpoint| endpoint.path).collect();
    paths.dedup();
    for path in paths {
        let of_path = |endpoint: &&Endpoint| endpoint.path == path;
        let methods: Vec<&str> =
            endpoints.iter().filter(of_path).map(|one| one.method.as_str()).collect();
        let methods = methods.join(", ");
        let endpoints = Arc::clone(endpoints);
        let handler = move |web: Data<Web>, request: HttpRequest, mut payload: Payload| {
            let (endpoints, methods) = (Arc::clone(&endpoints), methods.clone());
            async move {
                let mut of_path = endpoints.iter().filter(|endpoint| endpoint.path == path);
                let Some(endpoint) = of_path.find(|endpoint| endpoint.method == *request.method())
                else {
                    let problem =
                        Problem::new(405, "method", format!("this URL allows only {methods}"));
                    let mut response = problem.response();
                    if let Ok(value) = methods.parse() {
                        response.headers_mut().insert(header::ALLOW, value);
                    }
                    return response;
                };
                let served = async {
                    endpoint.scope.map(|scope| allowed(&web, &request, scope)).transpose()?;
                    endpoint.serve(web.into_inner(), request, &mut payload).await
                };
                let response = served.await.unwrap_or_else(|problem| problem.response());
                leave_unread(payload, &response);
                response
            }
        };
        config.service(web::resource(format!("{ROOT}{path}")).to(handler));
    }
}
