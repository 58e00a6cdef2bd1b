//! Sets up and starts the web server for `serve`, `worker --listen` and `mcp`.

use std::fs;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use leasehold::process::machine_lock::LockDir;
use leasehold::store::StoreUrl;
use leasehold::{Config, host_name};
use metrics_exporter_prometheus::PrometheusHandle;
use serde_json::json;

use crate::cli::args::agent_kinds;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::limits;
use crate::cli::args::operator::identity;
use crate::cli::args::store::StateOption;
use crate::cli::args::web::{ADDRESS, ClientOptions, WebOptions};
use crate::cli::config;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::server::{Access, AgentRules, Server, Settings, Site, Web, record};

/// How long a running server may take to accept a connection.
const PATIENCE: Duration = Duration::from_secs(2);

/// The file in the state directory that tells `serve --link` where the server is.
const PLACE: &str = "server";

/// A server that is about to start.
pub(crate) struct Opened {
    listener: TcpListener,
    place: PathBuf,
    settings: Settings,
}

/// Refuses options with which no server would start, once a server with the `old` options is gone.
pub(crate) fn check(
    options: &WebOptions,
    state: &StateOption,
    old: &WebOptions,
) -> Result<(), Failure> {
    if options.listen != old.listen {
        listener(options)?;
    }
    tokens(&state.directory()?).map(drop)
}

fn listener(options: &WebOptions) -> Result<Option<TcpListener>, Failure> {
    let listen = |address| {
        TcpListener::bind(address).map_err(|error| {
            Failure::Refused(format!(
                "cannot listen on {address}: {error}; name another address with --listen"
            ))
        })
    };
    options.listen.map(listen).transpose()
}

/// Opens the port, if there is one. Before a worker starts, so that a taken port costs nothing.
pub(crate) fn open(
    options: &WebOptions,
    store: &StoreUrl,
    state: &StateOption,
    locks: Option<LockDir>,
    allow: &AllowOption,
) -> Result<Option<Opened>, Failure> {
    let Some(listener) = listener(options)? else { return Ok(None) };
    let address = listener.local_addr()?;
    if !address.ip().is_loopback() {
        failure::say(&format!(
            "other machines can reach {address}, and tokens and output travel unencrypted: put a TLS proxy in front"
        ));
    }
    let settings =
        settings(store, state, locks, allow, &options.agents, options.host_name.clone(), record())?;
    Ok(Some(Opened { listener, place: state.directory()?.join(PLACE), settings }))
}

pub(crate) fn settings(
    store: &StoreUrl,
    state: &StateOption,
    locks: Option<LockDir>,
    allow: &AllowOption,
    agents: &ClientOptions,
    hosts: Vec<String>,
    metrics: Option<PrometheusHandle>,
) -> Result<Settings, Failure> {
    let allow_commands = allow.list()?;
    // Kinds that come with the program run programs that the operator has not named.
    let kinds = config::kinds().iter();
    let kinds = kinds.filter(|kind| {
        !kind.is_shipped || agents.allows(&kind.name) || allow_commands.allows(&kind.command[0])
    });
    let own_kinds = kinds.map(|kind| kind.name.clone()).collect();
    let state_dir = state.directory()?;
    let access = tokens(&state_dir)?;
    Ok(Settings {
        store: store.clone(),
        identity: identity(),
        queue: Config { allow_commands, own_kinds, ..Config::default() },
        state_dir,
        locks,
        access,
        site: Site::new(hosts),
        variables: agents.client_env.clone(),
        agents: rules(agents),
        prepare: Box::new(limits::of_kind),
        limits: limits::known(),
        metrics,
    })
}

fn rules(agents: &ClientOptions) -> AgentRules {
    AgentRules {
        kinds: agent_kinds::all().map(|(kind, _)| kind.name.clone()).collect(),
        access: agents.client_access.iter().copied().max(),
        flags: agents.client_flags.clone(),
        check: agent_kinds::check,
        sandbox_warning: agent_kinds::sandbox_warning,
    }
}

/// Reads the tokens, or makes them.
fn tokens(state_dir: &Path) -> Result<Access, Failure> {
    Access::load(state_dir).map_err(|error| {
        let file = Access::file(state_dir);
        let advice =
            "correct the file, remove it to replace all tokens, or name another --state-dir";
        Failure::Refused(format!("cannot use the tokens in {}: {error}; {advice}", file.display()))
    })
}

impl Opened {
    /// Starts the server, and says how to reach it: to a person, or in JSON to the program that it belongs to.
    pub(crate) async fn start(self, is_child: bool) -> Result<Server, Failure> {
        let address = self.listener.local_addr()?;
        let server = Server::start(self.listener, Web::open(self.settings).await?).await?;
        // The server of a program does not hide one that runs for everything else.
        if !is_child || answering(&self.place).is_none() {
            // Without the file, people have to tell `serve --link` the address.
            let _ = fs::write(&self.place, address.to_string());
        }
        let link = shown(address, &server.link()?);
        if is_child {
            let ready = json!({ "url": format!("http://{address}"), "token": server.token()?, "link": link });
            out::print(&format!("{ready}\n"))?;
        } else {
            failure::say(&format!("the dashboard is at {link} (this link signs you in once)"));
        }
        Ok(server)
    }
}

/// The address in this file, if a server answers there.
fn answering(place: &Path) -> Option<SocketAddr> {
    let address = fs::read_to_string(place).ok()?.parse().ok()?;
    TcpStream::connect_timeout(&address, PATIENCE).ok().map(|_| address)
}

fn shown(address: SocketAddr, link: &str) -> String {
    let host = match address.ip().is_unspecified() {
        true => format!("{}:{}", host_name(), address.port()),
        false => address.to_string(),
    };
    format!("http://{host}/sign-in/{link}")
}

/// Creates a sign-in link for the running server.
pub(crate) fn link(
    state_dir: &Path,
    listen: Option<SocketAddr>,
    token: Option<&str>,
) -> Result<String, Failure> {
    let known = || fs::read_to_string(state_dir.join(PLACE)).ok()?.parse().ok();
    let address = listen.or_else(known).unwrap_or(ADDRESS);
    TcpStream::connect_timeout(&address, PATIENCE).map_err(|error| {
            Failure::Refused(format!(
                "no server is listening at {address} ({error}): start one with `leasehold serve`, or with `leasehold restart --listen {ADDRESS}` in the background"
            ))
        })?;
    let access = tokens(state_dir)?;
    Ok(shown(address, &token.map_or_else(|| access.link(), |name| access.link_for(name))?))
}
