//! `leasehold open`.

use std::io::{self, IsTerminal};
use std::time::Duration;

use leasehold::client::Found;
use leasehold::internal::os::is_foreground;
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::cli::args::allow::AllowOption;
use crate::cli::args::locks::LockOption;
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::args::submitter::Admission;
use crate::cli::args::tasks;
use crate::cli::args::web::ClientOptions;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::signals::Signals;
use crate::cli::user::{Port, user};
use crate::cli::{config, web};
use crate::server::{Access, Server, Settings, Socket, Web};

const POLL: Duration = Duration::from_millis(200);

const EXAMPLES: &str = "\
Examples:
  leasehold open               the report, with what needs you
  leasehold open login         one task
  leasehold open --port 7421   a fixed port, for an SSH tunnel";

/// Open the dashboard in a browser, signed in
///
/// It starts no worker, listens only on this machine, and runs until Ctrl-C. On a private store you can reply, merge, discard and
/// queue agents there without configuration. Over SSH it prints a link and the command for a tunnel. BROWSER names the browser.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Open {
    /// A task or a batch to show [default: the report]
    task: Option<String>,
    /// Print the link instead of starting a browser
    #[arg(long)]
    no_browser: bool,
    /// The port on 127.0.0.1 [default: a free one]
    #[arg(long)]
    port: Option<u16>,
    #[command(flatten)]
    state: StateOption,
    #[command(flatten)]
    locks: LockOption,
}

impl Open {
    /// `command` has the defaults of the configuration file.
    pub(crate) async fn run(
        &self,
        store: &StoreOption,
        command: &clap::Command,
    ) -> Result<(), Failure> {
        let page = match &self.task {
            None => "/report".into(),
            Some(word) => match tasks::lookup(&store.read()?, word).await? {
                Found::Task(task) => format!("/tasks/{}", task.id),
                Found::Batch(batch) => format!("/batches/{}", batch.id),
            },
        };
        let wanted = self.port.unwrap_or(0);
        let Port { listener, number: port, tunnel } = user().listen(wanted).map_err(|error| {
            Failure::Refused(format!(
                "cannot listen on port {wanted}: {error}; give another --port"
            ))
        })?;
        let web = self.web(store, command, page).await?;
        if store.read_with(self.locks.if_usable(&self.state))?.live_workers().await?.is_empty() {
            failure::say(
                "no worker is running, so replies and merges will wait: run `leasehold start`",
            );
        }
        let server = Server::start(Socket::Tcp(listener), web).await?;
        let mut signals = Signals::new(None, false)?;
        let ended = tokio::select! {
            _ = signals.next() => Ok(()),
            ended = self.sign_in(&server, port, tunnel) => ended,
        };
        server.stop().await;
        ended
    }

    async fn web(
        &self,
        store: &StoreOption,
        command: &clap::Command,
        page: String,
    ) -> Result<Web, Failure> {
        let (allow, locks) = (AllowOption::default(), self.locks.if_usable(&self.state));
        if !store.address()?.1 {
            // A mistyped path must not become an empty store.
            store.read()?;
        }
        let admission = Admission::new(store, allow.list()?, false)?;
        let (clients, state_dir) = (ClientOptions::configured(command), self.state.directory()?);
        let access = Access::for_browser(&state_dir, page)?;
        let settings =
            web::settings(&admission.url, state_dir, locks.clone(), &allow, &clients, access)?;
        if let Err(why) = admission.url.check_private() {
            failure::say(&format!(
                "the store {why}, so the dashboard runs only what `worker.allow` and `worker.client_agents` permit"
            ));
            return Ok(Web::open(settings).await?);
        }
        let own =
            super::owner::settings(admission, self.state.clone(), locks, config::kind_names())?;
        let reviewer = Some(Web::open(own).await?);
        Ok(Web::open(Settings { reviewer, variables: Vec::new(), ..settings }).await?)
    }

    /// Signs one browser in, and then prints a link for each Enter. Returns only after an error.
    async fn sign_in(
        &self,
        server: &Server,
        port: u16,
        tunnel: Option<String>,
    ) -> Result<(), Failure> {
        let root = format!("http://127.0.0.1:{port}");
        let print_link = || {
            failure::say("paste this link into your browser; it works once, within 10 minutes:");
            out::print(&format!("{root}/sign-in/{}\n", server.link()?))
        };
        let again =
            if io::stdin().is_terminal() { "; Enter prints a new sign-in link" } else { "" };
        failure::say(&format!("the dashboard runs at {root}/ until Ctrl-C{again}"));
        if let Some(tunnel) = tunnel {
            failure::say(&format!("on your own computer, first run: {tunnel}"));
            print_link()?;
        } else if self.no_browser {
            print_link()?;
        } else if let Err(why) = user().browse(server, &root).await {
            failure::say(&why);
            print_link()?;
        }
        loop {
            tokio::time::sleep(POLL).await;
            if has_pressed_enter() {
                print_link()?;
            }
        }
    }
}

/// A background job that read its terminal would be stopped.
fn has_pressed_enter() -> bool {
    let input = io::stdin();
    is_foreground(&input) == Some(true)
        && poll(&mut [PollFd::new(&input, PollFlags::IN)], Some(&Timespec::default())) == Ok(1)
        && rustix::io::read(&input, &mut [0; 4096]).is_ok_and(|count| count > 0)
}
