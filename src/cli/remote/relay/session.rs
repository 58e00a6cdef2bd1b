//! Runs one command for a laptop: mirrors git, starts the program, and fetches again when it has ended.

mod mirroring;
mod serving;
mod visitors;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::net::UnixListener;
use std::os::unix::process::ExitStatusExt;
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use leasehold::internal::environment::Variables;
use rustix::process::{Pid, Signal, kill_process};

use super::streams::{self, Streams};
use super::{login, public_name, receipts};
use crate::cli::full_disk::REMEDY;
use crate::cli::input::paths::home;
use crate::cli::link::forwarded::{CheckoutState, Forwarded, VARIABLE};
use crate::cli::link::messages::{
    Ask, Conduct, Interrupt, Mirroring, Order, Progress, Receipt, Request,
};
use crate::cli::link::{Channel, Link, Talk, is_from_other_side};
use crate::cli::remote::checkouts;
use crate::cli::remote::mirror::checkout::Checkout;
use crate::cli::remote::mirror::is_out_of_space;

/// How long a session is kept after the last frame from its laptop: usually, and for a command that waits for tasks.
const PATIENCE: [Duration; 2] = [Duration::from_secs(600), Duration::from_secs(4 * 86400)];
/// How long a command may take to end by itself once its laptop has given up, and again after a signal.
const GRACE: Duration = Duration::from_secs(3);
const QUICK: Duration = Duration::from_millis(500);

struct Session {
    id: String,
    link: Link,
    request: Request,
    /// The first channel.
    control: Mutex<Channel>,
    state: Mutex<State>,
    /// The checkout, and when it was last mirrored.
    checkout: Mutex<Option<(Checkout, Instant)>>,
    /// Those of the login shell.
    variables: OnceLock<Variables>,
    has_exited: AtomicBool,
}

#[derive(Default)]
struct State {
    /// Present until its receipt is complete.
    child: Option<Pid>,
    terminal: Option<File>,
    is_abandoned: bool,
    /// Whether the command is waiting for input without which it has changed nothing.
    is_asking: bool,
    had_input: bool,
    warnings: BTreeSet<String>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn run(id: String, link: Link, listener: UnixListener) -> io::Result<()> {
    let session = Arc::new(OnceLock::<Arc<Session>>::new());
    let (visited, watched) = (Arc::clone(&session), Arc::clone(&session));
    let (own_id, own_link, quiet_link) = (id.clone(), link.clone(), link.clone());
    spawn(move || {
        for visitor in listener.incoming().flatten() {
            let (id, link, session) = (own_id.clone(), own_link.clone(), visited.get().cloned());
            spawn(move || visitors::receive(visitor, &id, &link, session));
        }
    });
    spawn(move || {
        let waits = || watched.get().is_some_and(|session| session.request.conduct.waits);
        while quiet_link.silence() < PATIENCE[usize::from(waits())] {
            sleep(Duration::from_secs(10));
        }
        abandon(watched.get())
    });
    let mut control = link.accept()?;
    let request: Request = control.receive()?;
    let session = Arc::clone(session.get_or_init(|| {
        Arc::new(Session {
            id,
            link,
            request,
            control: Mutex::new(control.clone()),
            state: Mutex::default(),
            checkout: Mutex::default(),
            variables: OnceLock::new(),
            has_exited: AtomicBool::new(false),
        })
    }));
    let obeying = Arc::clone(&session);
    spawn(move || obeying.obey(control));
    if session.request.is_too_old() {
        let host = &session.request.laptop.host;
        session.report(&Progress::Refused(format!(
            "this leasehold is too old for the one on {host}: upgrade it on this machine"
        )));
    } else if let Err(error) = session.carry_out() {
        session.report(&Progress::Refused(session.in_words(&error)));
    }
    // The laptop may still lack the outcome. `abandon` ends this process.
    loop {
        std::thread::park();
    }
}

/// Ends a session that its laptop has left. A command that has all its input gets time to finish.
fn abandon(session: Option<&Arc<Session>>) -> ! {
    if let Some(session) = session {
        let mut state = session.state();
        state.is_abandoned = true;
        if let Some(child) = state.child.filter(|_| state.is_asking) {
            let _ = kill_process(child, Signal::KILL);
            receipts::remove(&session.id);
            std::process::exit(0);
        }
        drop(state);
        session.link.abandon();
        for signal in [Signal::HUP, Signal::KILL] {
            let began = Instant::now();
            while session.state().child.is_some() && began.elapsed() < GRACE {
                sleep(Duration::from_millis(20));
            }
            session.signal(signal);
        }
    }
    std::process::exit(0)
}

impl Session {
    fn state(&self) -> MutexGuard<'_, State> {
        locked(&self.state)
    }

    fn signal(&self, signal: Signal) {
        let _ = self.state().child.map(|child| kill_process(child, signal));
    }

    fn report(&self, progress: &Progress) {
        // A laptop that has gone learns the outcome from the receipt.
        let _ = locked(&self.control).send(progress);
    }

    /// Words an error with the machine on which it has happened.
    fn in_words(&self, error: &io::Error) -> String {
        if error.get_ref().is_some_and(|inner| inner.is::<mirroring::Obstacles>()) {
            error.to_string()
        } else if is_from_other_side(error) {
            format!("on this machine, {error}")
        } else if is_out_of_space(error) {
            let host = &self.request.laptop.host;
            format!("the disk of {host} is full ({error}); {REMEDY}")
        } else {
            format!("on {}, {error}", self.request.laptop.host)
        }
    }

    fn warn(&self, warnings: impl IntoIterator<Item = String>) {
        for warning in warnings {
            if self.state().warnings.insert(warning.clone()) {
                self.report(&Progress::Note(format!("warning: {warning}")));
            }
        }
    }

    fn open(&self, ask: &Ask) -> io::Result<Channel> {
        let mut channel = self.link.open();
        channel.send(ask).map(|()| channel)
    }

    fn obey(self: Arc<Session>, mut control: Channel) {
        while let Ok(order) = control.receive() {
            match order {
                Order::Signal(Interrupt::Int) => self.signal(Signal::INT),
                Order::Signal(Interrupt::Term) => self.signal(Signal::TERM),
                Order::Signal(Interrupt::Hup) => self.signal(Signal::HUP),
                Order::Resize(rows, columns) => {
                    self.state().terminal.iter().for_each(|it| streams::resize(it, rows, columns));
                    self.signal(Signal::WINCH);
                }
                Order::Quit => {
                    self.request
                        .unsettled
                        .iter()
                        .chain([&self.id])
                        .for_each(|id| receipts::remove(id));
                    abandon(Some(&self));
                }
                Order::Leave => abandon(Some(&self)),
            }
        }
    }

    fn carry_out(self: &Arc<Session>) -> io::Result<()> {
        let Request { conduct, unsettled, .. } = &self.request;
        let receipts = unsettled.iter().map(|id| receipts::settle(id)).collect();
        let (mut variables, warning) =
            if conduct.needs_login { login::variables() } else { login::variables_for_reading() };
        self.variables.get_or_init(|| variables.clone());
        self.warn(warning);
        let checkout = self.prepare()?;
        self.activate_venv(&mut variables)?;
        if conduct.changes || !unsettled.is_empty() {
            self.open(&Ask::Start(receipts))?.result::<()>()?;
        }
        let mut command = self.command(variables, checkout)?;
        let Streams { terminal, input, outputs } = Streams::attach(&mut command, &self.request)?;
        let mut child = self.start(command, terminal)?;
        let senders = outputs.into_iter().zip([Ask::Output, Ask::Errors]).map(|(output, ask)| {
            let (output, channel, session) = (output?, self.open(&ask).ok()?, Arc::clone(self));
            Some(spawn(move || streams::send(output, channel, &session.has_exited)))
        });
        let senders: Vec<_> = senders.collect();
        if conduct.serves {
            self.serve(input);
        }
        // A quick command should not wait for git after its end.
        let early = (*conduct == Conduct::default()).then(|| (self.has_news(), Instant::now()));
        let status = child.wait()?;
        self.has_exited.store(true, Ordering::SeqCst);
        let mut outputs = senders.into_iter().map(|it| it.and_then(|it| it.join().ok()));
        let output = [(); 2].map(|()| outputs.next().flatten().unwrap_or_default());
        let mut state = self.state();
        if state.is_asking {
            receipts::remove(&self.id);
        } else if conduct.changes {
            let code = status.code().map(|code| code as u8);
            receipts::write(&self.id, &Receipt { code, output, had_input: state.had_input });
        }
        state.child = None;
        drop(state);
        let code = status.code().or(status.signal().map(|signal| 128 + signal));
        self.report(&Progress::Ended(code.unwrap_or(1) as u8));
        let is_quiet = early
            .is_some_and(|(has_news, at)| matches!(has_news, Ok(false)) && at.elapsed() < QUICK);
        let fetched = if is_quiet { Ok(()) } else { self.send_news() };
        self.report(&Progress::Fetched(fetched.map_err(|error| self.in_words(&error))));
        Ok(())
    }

    fn command(&self, mut variables: Variables, state: CheckoutState) -> io::Result<Command> {
        let Request { arguments, checkout, subdirectory, display, laptop, conduct, .. } =
            &self.request;
        let root = checkout.as_deref().map(checkouts::path).transpose()?;
        let root = root.and_then(|root| root.canonicalize().ok());
        let mut place = root.as_ref().map(|root| root.join(subdirectory));
        if conduct.mirror == Mirroring::Checkout {
            place.iter().try_for_each(fs::create_dir_all)?;
        }
        place = place.filter(|place| place.is_dir()).or(root.clone());
        let place = place.or(home("HOME", "")).unwrap_or_else(|| "/".into());
        variables.insert("PWD".into(), place.components().as_path().into());
        let mut replaced = BTreeMap::new();
        for (name, value) in display {
            let old = variables.remove(OsStr::new(name));
            variables.extend(value.iter().map(|value| (name.into(), value.into())));
            replaced.insert(name.clone(), old.and_then(|old| old.into_string().ok()));
        }
        let forwarded = Forwarded {
            laptop: laptop.clone(),
            root: root.unwrap_or_else(|| place.clone()),
            subdirectory: subdirectory.into(),
            relay: std::process::id(),
            socket: public_name(&self.id),
            replaced,
            submits: conduct.changes && conduct.mirror == Mirroring::Checkout,
            checkout: Mutex::new(state),
        };
        let mut command = Command::new(std::env::current_exe()?);
        command.args(arguments).current_dir(place).env_clear().envs(variables);
        command.env(VARIABLE, serde_json::to_string(&forwarded)?);
        Ok(command)
    }

    fn start(&self, mut command: Command, terminal: Option<File>) -> io::Result<Child> {
        let mut state = self.state();
        if state.is_abandoned {
            return Err(io::ErrorKind::NotConnected.into());
        } else if self.request.conduct.changes {
            receipts::write(&self.id, &Receipt::default());
        }
        let child = command.spawn()?;
        (state.child, state.terminal) = (Some(Pid::from_child(&child)), terminal);
        Ok(child)
    }
}
