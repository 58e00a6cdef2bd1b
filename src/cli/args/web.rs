//! The options of the web server, and what its clients may do.

use std::net::{SocketAddr, ToSocketAddrs};

use leasehold::internal::domain::agent_options;

use super::agent_kinds;
use crate::cli::config;
use crate::cli::output::failure::Failure;
use crate::server::PublicUrl;

pub(crate) const PUBLIC_URL: &str = "LEASEHOLD_PUBLIC_URL";

/// Where the server listens unless told otherwise.
pub(crate) const ADDRESS: SocketAddr =
    SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 7420);

/// Where the pages and the API are.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct WebOptions {
    /// Serve the dashboard and the HTTP API at this address [default of serve: 127.0.0.1:7420]
    ///
    /// Other machines can connect only if you name an address that they can reach, such as 0.0.0.0:7420. The server uses plain
    /// HTTP: put a TLS proxy in front.
    #[arg(long, value_name = "ADDRESS:PORT", value_parser = address)]
    pub(crate) listen: Option<SocketAddr>,
    /// Let browsers reach the server under this name, such as that of a proxy. Can be repeated
    ///
    /// Pages of https://NAME may then send requests. Give NAME:PORT for another port than 443.
    #[arg(long, value_name = "NAME")]
    pub(crate) host_name: Vec<String>,
    /// The URL of the dashboard behind a reverse proxy, such as https://example.com/queue/
    ///
    /// Links use it, its path is the prefix of all pages, and it implies --host-name. [env: LEASEHOLD_PUBLIC_URL]
    #[arg(long, value_name = "URL")]
    pub(crate) public_url: Option<PublicUrl>,
    #[command(flatten)]
    pub(crate) agents: ClientOptions,
}

impl WebOptions {
    /// The same at this address.
    pub(crate) fn at(&self, address: SocketAddr) -> WebOptions {
        WebOptions { listen: Some(address), ..self.clone() }
    }

    /// The public URL from the command line, the environment or the configuration file.
    pub(crate) fn public(&self) -> Result<Option<PublicUrl>, Failure> {
        let (None, Some(setting)) = (&self.public_url, config::variable(PUBLIC_URL)) else {
            return Ok(self.public_url.clone());
        };
        setting.to_string_lossy().parse().map(Some).map_err(|why| {
            let name =
                if config::is_in_environment(PUBLIC_URL) { PUBLIC_URL } else { "public_url" };
            config::blamed(PUBLIC_URL, Failure::Refused(format!("{name}: {why}")))
        })
    }
}

/// What clients of the API, the pages and MCP may ask for.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct ClientOptions {
    /// Let clients set this environment variable of their tasks. Can be repeated
    ///
    /// With PATH, LD_PRELOAD and many others, an allowed command could run anything.
    #[arg(long, value_name = "NAME")]
    pub(crate) client_env: Vec<String>,
    /// Let clients queue this coding agent. Can be repeated
    ///
    /// --allow-command does so too, but also lets clients run the program with any flags.
    #[arg(long, value_name = "AGENT", value_delimiter = ',')]
    client_agents: Vec<String>,
    /// The highest access level for clients: read, edit or full
    #[arg(long, value_name = "LEVEL", value_delimiter = ',', value_parser = agent_kinds::access)]
    pub(crate) client_access: Vec<agent_options::Access>,
    /// Let clients pass this flag to an agent. Can be repeated
    #[arg(long, value_name = "FLAG", value_delimiter = ',', allow_hyphen_values = true)]
    pub(crate) client_flags: Vec<String>,
    /// Let clients give an agent's commands network access
    #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, default_value = "false", default_missing_value = "true", hide_possible_values = true)]
    pub(crate) client_network: bool,
    /// Let clients reply to your work if its check is isolated
    ///
    /// They need neither --client-agents nor --allow-command for that, and cannot change how the work runs.
    #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, default_value = "false", default_missing_value = "true", hide_possible_values = true)]
    pub(crate) client_reply_isolated: bool,
}

impl ClientOptions {
    /// Those of the configuration file, which `command` has as the defaults of `mcp`.
    pub(crate) fn configured(command: &clap::Command) -> ClientOptions {
        let mcp = command.find_subcommand("mcp").cloned();
        let matches = mcp.and_then(|mcp| mcp.try_get_matches_from(["mcp"]).ok());
        matches.and_then(|it| clap::FromArgMatches::from_arg_matches(&it).ok()).unwrap_or_default()
    }

    pub(crate) fn allows(&self, agent: &str) -> bool {
        self.client_agents.iter().any(|allowed| allowed == agent)
    }
}

/// Reads an address such as `localhost:7420`.
fn address(text: &str) -> Result<SocketAddr, String> {
    let found: Vec<SocketAddr> = text.to_socket_addrs().map(Iterator::collect).unwrap_or_default();
    let best = found.iter().find(|address| address.is_ipv4()).or(found.first());
    best.copied().ok_or_else(|| "give an address and a port, such as 127.0.0.1:7420".into())
}
