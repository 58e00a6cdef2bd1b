//! One session with a box, through any number of connections.

use std::io::{self, IsTerminal, Read, Write, stderr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::spawn;
use std::time::{Duration, Instant};

use leasehold::internal::die_of;
use leasehold::internal::domain::build::VERSION;
use leasehold::internal::process::signals::is_ignored;
use rustix::process::{Pid, Signal, getpid, kill_process};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::connection::{Problem, Remarks};
use super::dial::{self, AFTER_REFUSAL, News};
use super::lending::Lender;
use super::ssh::Ssh;
use super::unsettled::Unsettled;
use super::{SLOW, size};
use crate::cli::input::todo;
use crate::cli::link::messages::{
    Ask, Conduct, Interrupt, Mirroring, Order, Progress, Receipt, Request, random_id,
};
use crate::cli::link::{Channel, Link, Talk};
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::pager::Pager;
use crate::cli::output::screen::{self, Keys};
use crate::cli::remote::Call;
use crate::cli::remote::clones::Linked;
use crate::cli::remote::conduct::Loan;
use crate::cli::remote::mirror::clone::Named;
use crate::cli::signals::listen;

/// How long a command that does not wait tries to reach the box again.
const PATIENCE: Duration = Duration::from_secs(14);
/// Requests below this size in bytes may be passed as an argument of ssh, which saves a round trip.
const MAX_PUBLIC: usize = 2000;
const TICK: Duration = Duration::from_millis(100);
/// How long the box has to react to a signal before a dead connection is assumed.
const SIGNAL_PATIENCE: Duration = Duration::from_secs(3);

const SIGNALS: [(Signal, Interrupt); 3] =
    [(Signal::INT, Interrupt::Int), (Signal::TERM, Interrupt::Term), (Signal::HUP, Interrupt::Hup)];

pub(super) enum End {
    Code(u8),
    /// The box no longer has the session.
    Lost,
}

enum Event {
    Line(News),
    Progress(Progress),
    Start(Vec<Option<Receipt>>, Channel),
    /// An output has begun, which shows that the command is running.
    Opened(Ask, Channel),
    /// An output has ended, perhaps with an error.
    Printed(Result<(), Failure>),
    Keys,
    Signal(Signal),
}

pub(super) struct Attempt<'a> {
    id: String,
    request: Request,
    call: Call<'a>,
    lender: Arc<Lender>,
    control: Channel,
    events: (UnboundedSender<Event>, UnboundedReceiver<Event>),
    remarks: Remarks,
    /// Earlier commands whose receipts the box will send.
    earlier: Vec<Unsettled>,
    /// Present once the box may start a command that changes the queue.
    own: Option<Unsettled>,
    deadline: Option<Instant>,
    is_repeated: bool,
    ssh: Option<Pid>,
    version: Option<String>,
    /// Since when there is no connection, and whether the user was told.
    down: Option<(Instant, bool)>,
    problem: Option<Problem>,
    signalled_at: Option<Instant>,
    is_running: bool,
    output: Option<Channel>,
    open_outputs: usize,
    keys: Option<Keys>,
    code: Option<u8>,
    /// Whether the branches have arrived after the end.
    fetched: Option<Result<(), String>>,
    unwritten: Option<Failure>,
}

impl<'a> Attempt<'a> {
    pub fn new(
        mut request: Request,
        call: Call<'a>,
        clones: Vec<Linked>,
        deadline: Option<Instant>,
        is_repeated: bool,
    ) -> Result<Attempt<'a>, Failure> {
        let (link, host) = (Link::of_laptop(), request.laptop.host.clone());
        let earlier = Unsettled::left_for(&request);
        let pager = (call.profile.loan == Loan::Pager).then(Pager::of_diffs).flatten();
        request.unsettled = earlier.iter().map(|it| it.id.clone()).collect();
        request.laptop.has_pager = pager.is_some();
        let mut inputs = call.words(&["each", "from"]);
        if call.profile.loan == Loan::TodoList {
            let default = clones.first().map(|clone| clone.repository.root.join(todo::DEFAULT));
            inputs.extend(call.value("file").or_else(|| Some(default?.to_str()?.into())));
        }
        let lender = Lender {
            host,
            loan: call.profile.loan,
            arguments: request.arguments.clone(),
            named: Named { base: call.value("base"), inputs },
            clones,
            pager,
            link: link.clone(),
            tunnel: Default::default(),
            is_lending_terminal: AtomicBool::new(false),
            edited: Default::default(),
        };
        Ok(Attempt {
            id: random_id()?,
            open_outputs: if request.has_one_output() { 1 } else { 2 },
            request,
            call,
            lender: Arc::new(lender),
            control: link.open(),
            events: unbounded_channel(),
            remarks: Remarks::default(),
            earlier,
            own: None,
            deadline,
            is_repeated,
            ssh: None,
            version: None,
            down: Some((Instant::now(), false)),
            problem: None,
            signalled_at: None,
            is_running: false,
            output: None,
            keys: None,
            code: None,
            fetched: None,
            unwritten: None,
        })
    }

    pub async fn run(mut self) -> Result<End, Failure> {
        self.begin()?;
        let heard = SIGNALS.into_iter().map(|(signal, _)| signal).filter(|it| !is_ignored(*it));
        heard.chain([Signal::WINCH]).try_for_each(|signal| self.listen(signal))?;
        let end = loop {
            let end = match tokio::time::timeout(TICK, self.events.1.recv()).await {
                Ok(Some(event)) => self.handle(event),
                _ => None,
            };
            if let Some(end) = end.or_else(|| self.check()) {
                break end;
            }
        };
        self.finish(end)
    }

    fn host(&self) -> &str {
        &self.request.laptop.host
    }

    /// Starts the threads that connect, and that read from the box.
    fn begin(&self) -> io::Result<()> {
        let Request { conduct, unsettled, .. } = &self.request;
        // These requests only read and contain no secret, so they can go on ssh's command line.
        let is_public = *conduct == Conduct::default()
            && unsettled.is_empty()
            && self.call.profile.is_public
            && self.call.value::<String>("url").is_none()
            && serde_json::to_vec(&self.request)?.len() < MAX_PUBLIC;
        if is_public {
            self.control.clone().send(&self.request)?;
        }
        let events = self.events.0.clone();
        let report = move |news| events.send(Event::Line(news)).is_ok();
        dial::keep_connected(
            self.host(),
            &self.id,
            &self.lender.link,
            is_public,
            &self.remarks,
            report,
        )?;
        let request = (!is_public).then(|| self.request.clone());
        let (mut control, events) = (self.control.clone(), self.events.0.clone());
        // A long request waits for the connection.
        spawn(move || {
            request.iter().try_for_each(|request| control.send(request)).ok()?;
            while events.send(Event::Progress(control.receive().ok()?)).is_ok() {}
            Some(())
        });
        self.accept();
        Ok(())
    }

    fn accept(&self) {
        let (lender, events) = (Arc::clone(&self.lender), self.events.0.clone());
        spawn(move || {
            while let Ok(mut channel) = lender.link.accept() {
                let _ = match channel.receive() {
                    Ok(ask @ (Ask::Output | Ask::Errors)) => {
                        events.send(Event::Opened(ask, channel))
                    }
                    Ok(Ask::Start(receipts)) => events.send(Event::Start(receipts, channel)),
                    Ok(Ask::Keys) => events.send(Event::Keys),
                    Ok(ask) => {
                        let lender = Arc::clone(&lender);
                        spawn(move || lender.answer(ask, channel));
                        continue;
                    }
                    Err(error) => {
                        let _ = channel.answer::<()>(&Err(error));
                        continue;
                    }
                };
            }
        });
    }

    fn listen(&self, number: Signal) -> io::Result<()> {
        let mut heard = listen(number)?;
        let events = self.events.0.clone();
        tokio::spawn(async move {
            while heard.recv().await.is_some() && events.send(Event::Signal(number)).is_ok() {}
        });
        Ok(())
    }

    fn order(&mut self, order: &Order) {
        // Without a connection it waits in the link.
        let _ = self.control.send(order);
    }

    fn redraw(&mut self) {
        let (rows, columns) = size();
        if self.is_running {
            self.order(&Order::Resize(rows, columns));
        }
    }

    fn handle(&mut self, event: Event) -> Option<Result<End, Failure>> {
        match event {
            Event::Line(News::Dialling(ssh)) => self.ssh = Some(ssh),
            Event::Line(News::Connected(greeting)) if !greeting.has_session => {
                return Some(match self.code {
                    None if self.is_running || self.is_repeated => Ok(End::Lost),
                    _ => self.give_up("it has lost the command, as after a reboot"),
                });
            }
            Event::Line(News::Connected(greeting)) => {
                self.version = Some(greeting.version);
                if let Some((_, true)) = self.down.take() {
                    self.tell(&format!("connected to {} again", self.host()));
                    self.redraw();
                }
            }
            Event::Line(News::Disconnected(Some(problem)))
                if self.version.is_none() && !self.is_repeated =>
            {
                return Some(Err(Failure::Refused(
                    problem.in_words(self.host()) + self.nothing_changed(),
                )));
            }
            Event::Line(News::Disconnected(Some(refusal @ Problem::Refused(_)))) => {
                return self.refused(&refusal);
            }
            Event::Line(News::Disconnected(problem)) => {
                self.ssh = None;
                self.problem = problem;
                self.down.get_or_insert((Instant::now(), false));
            }
            Event::Start(receipts, channel) => return self.start(receipts, channel),
            Event::Opened(ask, channel) => {
                self.is_running = true;
                let (is_output, events) = (matches!(ask, Ask::Output), self.events.0.clone());
                self.output = self.output.take().or(is_output.then(|| channel.clone()));
                spawn(move || events.send(Event::Printed(print(channel, is_output))));
            }
            Event::Printed(result) => {
                self.open_outputs = self.open_outputs.saturating_sub(1);
                self.unwritten = self.unwritten.take().or(result.err());
            }
            Event::Progress(Progress::Note(note)) => failure::say(&note),
            Event::Progress(Progress::Refused(why)) => {
                self.own.take().into_iter().for_each(Unsettled::remove);
                return Some(Err(Failure::Refused(why + self.nothing_changed())));
            }
            Event::Progress(Progress::Ended(code)) => self.code = Some(code),
            Event::Progress(Progress::Fetched(result)) => self.fetched = Some(result),
            Event::Keys if self.keys.is_none() => {
                self.keys = Some(Keys::silence());
                let _ = self.listen(Signal::TSTP);
            }
            Event::Keys => {}
            Event::Signal(signal) => return self.signal(signal),
        }
        None
    }

    /// Only a command that waits has time for another login.
    fn refused(&mut self, refusal: &Problem) -> Option<Result<End, Failure>> {
        let reason = refusal.in_words(self.host());
        self.ssh = None;
        self.down = Some((self.down.map_or_else(Instant::now, |(since, _)| since), true));
        if !self.call.is_patient() {
            return Some(self.give_up(&format!("the connection is lost, and ssh {reason}")));
        }
        self.tell(&format!("{reason}; trying again in {} minutes", AFTER_REFUSAL.as_secs() / 60));
        None
    }

    /// Reports earlier commands, and lets this one start unless it repeats one of them.
    fn start(
        &mut self,
        receipts: Vec<Option<Receipt>>,
        mut channel: Channel,
    ) -> Option<Result<End, Failure>> {
        let earlier = std::mem::take(&mut self.earlier).into_iter().zip(receipts);
        let ends: Vec<_> =
            earlier.filter_map(|(it, receipt)| it.settle(receipt, &self.request)).collect();
        if let Some(end) = ends.into_iter().next() {
            return Some(end.map(End::Code));
        }
        if self.request.conduct.changes {
            match Unsettled::create(&self.id, &self.request) {
                Ok(own) => self.own = Some(own),
                Err(error) => {
                    let words = format!("on this machine, {error}{}", self.nothing_changed());
                    return Some(Err(Failure::Refused(words)));
                }
            }
        }
        self.is_running = true;
        channel.answer(&Ok(())).err().map(|error| Err(error.into()))
    }

    fn signal(&mut self, signal: Signal) -> Option<Result<End, Failure>> {
        let interrupt = SIGNALS.into_iter().find(|(known, _)| *known == signal).map(|(_, it)| it);
        match interrupt {
            Some(Interrupt::Int) if self.lender.is_lending_terminal.load(Ordering::SeqCst) => {}
            Some(_) if !self.is_running || self.down.is_some() || self.code.is_some() => {
                return Some(self.give_up("it was interrupted"));
            }
            Some(interrupt) => {
                self.order(&Order::Signal(interrupt));
                self.signalled_at.get_or_insert_with(Instant::now);
            }
            None if signal == Signal::TSTP => {
                let _ = out::write(screen::LEAVE);
                self.keys = None;
                let _ = kill_process(getpid(), Signal::STOP);
                self.keys = Some(Keys::silence());
                let _ = out::write(screen::ENTER);
                self.redraw();
            }
            None => self.redraw(),
        }
        None
    }

    /// Checks the conditions that no event announces: completion, keys, a closed pipe and timeouts.
    fn check(&mut self) -> Option<Result<End, Failure>> {
        if let Some((code, fetched)) = self.code.zip(self.fetched.clone())
            && self.open_outputs == 0
        {
            return Some(match fetched {
                Ok(()) => self.unwritten.take().map_or(Ok(End::Code(code)), Err),
                Err(why) => self.give_up(&why),
            });
        }
        if self.keys.as_ref().is_some_and(|keys| keys.next() == Some(b'q')) {
            match self.down {
                Some(_) => return Some(Ok(End::Code(0))),
                None => self.order(&Order::Signal(Interrupt::Int)),
            }
        }
        if let Some(output) = self.output.take_if(|_| out::is_closed()) {
            output.close();
        }
        let silence = self.lender.link.silence();
        if self.signalled_at.is_some_and(|at| at.elapsed().min(silence) > SIGNAL_PATIENCE)
            && self.call.is_patient()
        {
            return Some(self.give_up("it was interrupted"));
        }
        let (since, is_told) = self.down.filter(|_| self.fetched.is_none())?;
        let is_first = self.version.is_none() && !self.is_repeated;
        let is_patient = match is_first {
            // ssh may be waiting for a password.
            true => stderr().is_terminal(),
            false => {
                self.call.is_patient() || self.lender.is_lending_terminal.load(Ordering::SeqCst)
            }
        };
        // A first login may wait for a second factor, and ssh has its own timeouts.
        let patience = if is_first { Ssh::to(self.host()).patience() } else { PATIENCE };
        if self.deadline.is_some_and(|deadline| Instant::now() > deadline) && !is_first {
            return Some(self.give_up("the wait timed out without a connection"));
        } else if since.elapsed() > patience && !is_patient {
            return Some(match (is_first, &self.problem) {
                (true, _) => Err(Failure::Refused(format!(
                    "cannot reach {}: it does not answer{}",
                    self.host(),
                    self.nothing_changed()
                ))),
                (_, Some(Problem::Unreachable(why))) => {
                    self.give_up(&format!("the connection is lost: {why}"))
                }
                _ => self.give_up("the connection is lost"),
            });
        } else if since.elapsed() > SLOW && is_first {
            self.remarks.show();
        } else if since.elapsed() > SLOW && !is_told {
            self.down = Some((since, true));
            let why = match &self.problem {
                Some(Problem::Unreachable(why)) => format!(" ({why})"),
                _ => String::new(),
            };
            self.tell(&format!("the connection to {} is lost{why}; reconnecting", self.host()));
        }
        None
    }

    fn tell(&self, words: &str) {
        match self.keys {
            Some(_) => drop(out::write(&screen::footer(words))),
            None if self.lender.is_lending_terminal.load(Ordering::SeqCst) => {}
            None => failure::say(words),
        }
    }

    fn nothing_changed(&self) -> &'static str {
        if self.request.conduct.changes { "; nothing was queued or changed" } else { "" }
    }

    /// Ends before the box has finished, and reports as much as is known.
    fn give_up(&mut self, why: &str) -> Result<End, Failure> {
        let (host, conduct) = (self.host(), self.request.conduct);
        match self.code {
            // A script merges the branches after a wait.
            Some(code) if code != 0 || !conduct.waits || conduct.mirror == Mirroring::Nothing => {
                failure::warn(&format!("the branches were not fetched, since {why}"));
                Ok(End::Code(code))
            }
            Some(_) => Err(Failure::Unknown(format!(
                "the branches were not fetched, since {why}; `leasehold report` fetches them"
            ))),
            None if self.own.is_some() => Err(Failure::Unknown(format!(
                "the outcome is unknown, since {why}. The next command that reaches {host} reports it, and repeating this one does not run it twice"
            ))),
            None if conduct.waits && self.is_running => Err(Failure::Unknown(format!(
                "stopped waiting for {host}, since {why}; nothing was cancelled"
            ))),
            None => Err(Failure::Refused(format!(
                "gave up on {host}, since {why}{}",
                self.nothing_changed()
            ))),
        }
    }

    fn finish(mut self, end: Result<End, Failure>) -> Result<End, Failure> {
        let is_known = self.code.is_some() || self.own.is_none();
        if is_known {
            self.own.take().into_iter().for_each(Unsettled::remove);
        }
        self.order(if is_known && self.earlier.is_empty() { &Order::Quit } else { &Order::Leave });
        match self.down.and(self.ssh) {
            Some(ssh) => drop(kill_process(ssh, Signal::TERM)),
            None => self.lender.link.flush(),
        }
        self.lender.link.abandon();
        if self.keys.take().is_some() && self.code.is_none() {
            let _ = out::write(screen::LEAVE);
        }
        match (self.lender.edited.get(), &end) {
            (Some(file), Ok(End::Code(0))) => drop(std::fs::remove_file(file)),
            (Some(file), _) => {
                failure::say(&format!("on this machine, your edit is in {}", file.display()))
            }
            (None, _) => {}
        }
        match (&end, self.version.as_ref().filter(|version| *version != VERSION)) {
            (Ok(End::Code(code)), Some(version))
                if *code == 2 && !self.request.conduct.waits
                    || self.call.profile.compares_versions =>
            {
                failure::say(&format!(
                    "{host} has leasehold {version}, and this is {VERSION}; if the box is behind, run `leasehold init --remote {host} --install`",
                    host = self.host()
                ));
            }
            // A shell stops its loop only if the command has died of the signal.
            (Ok(End::Code(130)), _) if self.signalled_at.is_some() => die_of(Signal::INT),
            _ => {}
        }
        end
    }
}

/// Copies one of the command's outputs to this process's.
fn print(mut channel: Channel, is_output: bool) -> Result<(), Failure> {
    let mut buffer = vec![0; 64 << 10];
    let mut copy = || {
        while let Ok(count @ 1..) = channel.read(&mut buffer) {
            match is_output {
                true if out::copy(&buffer[..count])? => break,
                true => {}
                false => drop(stderr().write_all(&buffer[..count])),
            }
        }
        Ok(())
    };
    let copied = copy();
    channel.close();
    copied
}
