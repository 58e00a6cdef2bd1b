//! `leasehold serve` and `leasehold mcp`.

use std::process::ExitCode;
use std::time::Duration;

use leasehold::host_name;

use super::worker;
use crate::cli::args::allow::AllowOption;
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::this_directory;
use crate::cli::args::web::{ADDRESS, ClientOptions, WebOptions};
use crate::cli::args::worker::WorkerOptions;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{out, systemd};
use crate::cli::signals::{Signals, end_with_parent};
use crate::cli::web;
use crate::server::{Web, on_stdio};

const EXAMPLES: &str = "\
Examples:
  leasehold serve                      a worker, the dashboard and the API
  leasehold serve --no-worker          only the dashboard and the API
  leasehold serve --link               print a new sign-in link
  leasehold serve --link --token bob   print one that signs in as bob";

/// Run a worker with a dashboard and an HTTP API
///
/// To review your own tasks, use `leasehold open` instead. This prints a sign-in link for your browser.
/// Programs and teammates use tokens: see `leasehold token`. Only this
/// machine can connect unless --listen names another address.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Serve {
    /// Run no tasks here. Workers run elsewhere
    #[arg(long)]
    no_worker: bool,
    /// Print a sign-in link for the running server, and exit
    #[arg(long)]
    link: bool,
    /// With --link: sign in with the token of this name
    #[arg(long, value_name = "NAME", requires = "link")]
    token: Option<String>,
    #[command(flatten)]
    worker: WorkerOptions,
}

impl Serve {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<ExitCode, Failure> {
        let listen = self.worker.web.listen;
        if self.link {
            let state_dir = self.worker.state.directory()?;
            out::print(&(web::link(&state_dir, &self.worker.web, self.token.as_deref())? + "\n"))?;
            return Ok(ExitCode::SUCCESS);
        }
        let web = self.worker.web.at(listen.unwrap_or(ADDRESS));
        if self.no_worker {
            return self.without_worker(store, &web).await;
        }
        if !self.worker.child && self.finds_worker(store).await {
            failure::say(
                "warning: a worker is already running on this machine, and this adds a second one, so more tasks can run at once; \
                 for the dashboard alone, use `leasehold open` or --no-worker",
            );
        }
        worker::run(&self.worker, store, &web).await
    }

    /// The worker's own start reports a store that cannot be read.
    async fn finds_worker(&self, store: &StoreOption) -> bool {
        let Ok(queue) = store.read_with(self.worker.locks.if_usable(&self.worker.state)) else {
            return false;
        };
        let workers = tokio::time::timeout(Duration::from_secs(5), queue.live_workers()).await;
        workers.into_iter().flatten().flatten().any(|worker| worker.host == Some(host_name()))
    }

    async fn without_worker(
        &self,
        store: &StoreOption,
        web: &WebOptions,
    ) -> Result<ExitCode, Failure> {
        let WorkerOptions { child, state, locks, allow, logs, .. } = &self.worker;
        let url = store.url_for_writing()?;
        logs.start()?;
        let mut signals = Signals::new(None, false)?;
        if *child {
            end_with_parent()?;
        }
        let server = match web::open(web, &url, state, locks.if_usable(state), allow)? {
            Some(opened) => opened.start(*child).await?,
            None => return Ok(ExitCode::SUCCESS),
        };
        systemd::notify("READY=1");
        let watched = systemd::watch(async || server.answers().await);
        tokio::select! {
            _ = signals.next() => {}
            () = watched => {}
        }
        server.stop().await;
        Ok(ExitCode::SUCCESS)
    }
}

/// Serve coding agents as an MCP server on standard input and output
///
/// An agent such as Claude Code starts it by itself: claude mcp add leasehold -- leasehold mcp. It can then queue commands, wait
/// for them and read their output. LEASEHOLD_ALLOW_COMMANDS names the commands. A worker must be running: see `leasehold start`.
#[derive(Debug, clap::Args)]
pub(crate) struct Mcp {
    #[command(flatten)]
    allow: AllowOption,
    #[command(flatten)]
    agents: ClientOptions,
    #[command(flatten)]
    state: StateOption,
    #[command(flatten)]
    locks: LockOption,
}

impl Mcp {
    pub(crate) async fn run(&self, store: &StoreOption) -> Result<(), Failure> {
        let locks = self.locks.if_usable(&self.state);
        let (url, state_dir) = (store.url_for_writing()?, self.state.directory()?);
        let access = web::tokens(&state_dir)?;
        let settings = web::settings(&url, state_dir, locks, &self.allow, &self.agents, access)?;
        on_stdio(Web::open(settings).await?.in_this_directory(), this_directory()?)
            .await
            .map_err(Failure::Refused)
    }
}
