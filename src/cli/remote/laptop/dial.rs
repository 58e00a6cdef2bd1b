//! Keeps a link connected, with a new ssh whenever the last one has ended.

use std::io;
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use rustix::process::Pid;

use super::connection::{Connection, Problem, Remarks};
use super::ssh::Ssh;
use crate::cli::link::Link;
use crate::cli::link::messages::{Greeting, Hello};

const BACKOFF: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(3)];
/// The delay after a refused login. Servers lock an account that fails too often.
pub(super) const AFTER_REFUSAL: Duration = Duration::from_secs(600);
/// If the shared connection fails within this time, it was probably reset during a sleep, so a new one is tried.
const RESET_WITHIN: Duration = Duration::from_secs(4);

pub(super) enum News {
    /// With the process of ssh.
    Dialling(Pid),
    Connected(Greeting),
    /// With the reason, unless the connection had worked.
    Disconnected(Option<Problem>),
}

/// Starts a thread that connects to the box, and reconnects until `report` returns false.
///
/// With `is_public`, the request is passed as an argument of ssh. That saves a round trip, but other users of the box can read it.
pub(super) fn keep_connected(
    host: &str,
    id: &str,
    link: &Link,
    is_public: bool,
    remarks: &Remarks,
    report: impl Fn(News) -> bool + Send + 'static,
) -> io::Result<()> {
    let (host, id, link, remarks) = (host.to_owned(), id.to_owned(), link.clone(), remarks.clone());
    let ssh = Ssh::to(&host);
    let began = Instant::now();
    let mut may_be_reset = ssh.has_master();
    let mut hello = Hello::Start(id.clone());
    let frames = if is_public { link.first_frames() } else { Vec::new() };
    let mut connection = Ok(Connection::open(&host, &hello, &frames, &remarks)?);
    spawn(move || {
        let mut backoff = Duration::ZERO;
        loop {
            let problem = serve(connection, &link, &report).err();
            if problem.is_none() {
                (hello, backoff) = (Hello::Resume(id.clone()), Duration::ZERO);
            }
            let was_reset = std::mem::take(&mut may_be_reset)
                && (began.elapsed() < RESET_WITHIN || ssh.has_left_users_master())
                && matches!(problem, Some(Problem::Unreachable(_)));
            backoff = (backoff * 2).clamp(BACKOFF[0], BACKOFF[1]);
            let delay =
                if matches!(problem, Some(Problem::Refused(_))) { AFTER_REFUSAL } else { backoff };
            if !was_reset && !report(News::Disconnected(problem)) {
                return;
            }
            sleep(delay);
            connection = Connection::open(&host, &hello, &[], &remarks);
        }
    });
    Ok(())
}

/// Serves the link over one connection until that breaks.
fn serve(
    connection: io::Result<Connection>,
    link: &Link,
    report: &impl Fn(News) -> bool,
) -> Result<(), Problem> {
    let mut connection = connection.map_err(|error| Problem::Unreachable(error.to_string()))?;
    report(News::Dialling(Pid::from_child(&connection.ssh)));
    connection.ssh.stdin.take().into_iter().for_each(|input| link.write_to(input));
    let served = connection.greeting().map(|greeting| {
        let _watch = connection.watch_link(link);
        report(News::Connected(greeting));
        link.read_from(&mut connection.output);
    });
    let _ = connection.ssh.kill().and_then(|()| connection.ssh.wait());
    served
}
