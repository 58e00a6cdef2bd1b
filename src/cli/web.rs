//! Sets up and starts the web server for `serve`, `open`, `worker --listen` and `mcp`.

use std::fs;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use leasehold::internal::domain::notation::excerpt;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::store::StoreUrl;
use leasehold::{Config, host_name};
use serde_json::json;

use crate::cli::args::agent_kinds;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::limits;
use crate::cli::args::operator::identity;
use crate::cli::args::store::StateOption;
use crate::cli::args::web::{ADDRESS, ClientOptions, WebOptions};
use crate::cli::config;
use crate::cli::link::forwarded;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::shell::users_shell;
use crate::server::{Access, AgentRules, PublicUrl, Server, Settings, Site, Socket, Web, record};

/// How long a running server may take to accept a connection.
const PATIENCE: Duration = Duration::from_secs(2);

/// The file in the state directory that tells `serve --link` where the server is.
const PLACE: &str = "server";
/// The file beside it with the address and the public URL, if the server has one.
const PUBLIC_PLACE: &str = "public-url";

/// A server that is about to start.
pub(crate) struct Opened {
    listener: TcpListener,
    /// Whether the system chose the port.
    has_random_port: bool,
    settings: Settings,
    /// Tells the parent not to wait for the exit of this worker.
    pub(crate) lingers: bool,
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
    let (site, state_dir) = (site(options)?, state.directory()?);
    let access = tokens(&state_dir)?;
    let settings = settings(store, state_dir, locks, allow, &options.agents, access)?;
    let settings = Settings { site, metrics: record(), ..settings };
    let has_random_port = options.listen.is_some_and(|address| address.port() == 0);
    Ok(Some(Opened { listener, has_random_port, settings, lingers: false }))
}

fn site(options: &WebOptions) -> Result<Site, Failure> {
    let mut names = Vec::new();
    for name in &options.host_name {
        match PublicUrl::of_host_name(name) {
            Some(origin) => names.push(origin),
            None => failure::say(&format!(
                "warning: ignoring --host-name {:?}: give one NAME or NAME:PORT, or use --public-url for a URL with a path",
                excerpt(name)
            )),
        }
    }
    Ok(Site::new(names, options.public()?))
}

pub(crate) fn settings(
    store: &StoreUrl,
    state_dir: PathBuf,
    locks: Option<LockDir>,
    allow: &AllowOption,
    agents: &ClientOptions,
    access: Access,
) -> Result<Settings, Failure> {
    let allow_commands = allow.list()?;
    // Kinds that come with the program run programs that the operator has not named.
    let kinds = config::kinds().iter();
    let kinds = kinds.filter(|kind| {
        !kind.is_shipped || agents.allows(&kind.name) || allow_commands.allows(&kind.command[0])
    });
    let own_kinds = kinds.map(|kind| kind.name.clone()).collect();
    Ok(Settings {
        store: store.clone(),
        identity: identity(),
        queue: Config { allow_commands, own_kinds, ..Config::default() },
        state_dir,
        locks,
        access,
        site: Site::default(),
        variables: agents.client_env.clone(),
        agents: rules(agents),
        shell: users_shell(),
        prepare: Box::new(limits::of_kind),
        limits: limits::known(),
        before_change: forwarded::refresher(),
        metrics: None,
        owner: None,
        reviewer: None,
    })
}

fn rules(agents: &ClientOptions) -> AgentRules {
    AgentRules {
        kinds: agent_kinds::all().map(|(kind, _)| kind.name.clone()).collect(),
        access: agents.client_access.iter().copied().max(),
        flags: agents.client_flags.clone(),
        check: agent_kinds::check,
        network: agents.client_network,
        reply_isolated: agents.client_reply_isolated,
        warnings: agent_kinds::client_warnings,
    }
}

/// Reads the tokens, or makes them.
pub(crate) fn tokens(state_dir: &Path) -> Result<Access, Failure> {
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
        let (state_dir, public) =
            (self.settings.state_dir.clone(), self.settings.site.public_url().cloned());
        // No proxy leads to the private server of a program, which reads the same configuration.
        let public = public.filter(|_| !(is_child && self.has_random_port));
        let server =
            Server::start(Socket::Tcp(self.listener), Web::open(self.settings).await?).await?;
        // The server of a program does not hide one that runs for everything else.
        if !is_child || answering(&state_dir.join(PLACE)).is_none() {
            publish(&state_dir, address, public.as_ref());
        }
        let link = shown(address, public.as_ref(), &server.link()?);
        if is_child {
            let ready = json!({ "url": format!("http://{address}"), "token": server.token()?, "link": link, "lingers": self.lingers });
            out::print(&format!("{ready}\n"))?;
        } else {
            if public.is_some() {
                failure::say(&format!("listening for the proxy at http://{address}/"));
            }
            failure::say(&format!("the dashboard is at {link} (this link signs you in once)"));
        }
        Ok(server)
    }
}

/// Without these files, people have to give `serve --link` the address and the public URL.
fn publish(state_dir: &Path, address: SocketAddr, public: Option<&PublicUrl>) {
    let file = state_dir.join(PUBLIC_PLACE);
    let _ = match public {
        Some(url) => fs::write(file, format!("{address} {url}")),
        None => fs::remove_file(file),
    };
    let _ = fs::write(state_dir.join(PLACE), address.to_string());
}

/// The public URL with which the server at this address was started.
fn published(state_dir: &Path, address: SocketAddr) -> Option<PublicUrl> {
    let text = fs::read_to_string(state_dir.join(PUBLIC_PLACE)).ok()?;
    text.strip_prefix(&format!("{address} "))?.parse().ok()
}

/// The address in this file, if a server answers there.
fn answering(place: &Path) -> Option<SocketAddr> {
    let address = fs::read_to_string(place).ok()?.parse().ok()?;
    TcpStream::connect_timeout(&address, PATIENCE).ok().map(|_| address)
}

fn shown(address: SocketAddr, public: Option<&PublicUrl>, link: &str) -> String {
    if let Some(url) = public {
        return format!("{url}/sign-in/{link}");
    }
    let host = match address.ip().is_unspecified() {
        true => format!("{}:{}", host_name(), address.port()),
        false => address.to_string(),
    };
    format!("http://{host}/sign-in/{link}")
}

/// Creates a sign-in link for the running server.
pub(crate) fn link(
    state_dir: &Path,
    options: &WebOptions,
    token: Option<&str>,
) -> Result<String, Failure> {
    let known = || fs::read_to_string(state_dir.join(PLACE)).ok()?.parse().ok();
    let address = options.listen.or_else(known).unwrap_or(ADDRESS);
    TcpStream::connect_timeout(&address, PATIENCE).map_err(|error| {
            Failure::Refused(format!(
                "no server is listening at {address} ({error}): use `leasehold open`, or start one with `leasehold serve`, or with `leasehold restart --listen {ADDRESS}` in the background"
            ))
        })?;
    let access = tokens(state_dir)?;
    let public = match published(state_dir, address) {
        Some(url) if options.public_url.is_none() => Some(url),
        _ => options.public()?,
    };
    let link = token.map_or_else(|| access.link(), |name| access.link_for(name))?;
    Ok(shown(address, public.as_ref(), &link))
}
