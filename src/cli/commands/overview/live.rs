//! `leasehold --watch`.

use std::cell::RefCell;
use std::pin::pin;
use std::time::{Duration, Instant};

use leasehold::internal::Reconnecting;
use leasehold::{Error, Queue};
use rustix::process::{Signal, getpid, kill_process};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::Overview;
use super::room::Room;
use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::screen::Screen;
use crate::cli::output::text::{self, Colour, paint};
use crate::cli::signals::{interrupted, listen};
use crate::cli::user::user;
use crate::cli::watch::report_outage;
use crate::view::harmless::harmless;
use crate::view::times::now;

/// The time between two reads of the store.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
const MAX_INTERVAL: Duration = Duration::from_secs(5);
/// How often the keys and the reader of a pipe are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The latest overview. Drawing and reading run concurrently, so a hung store does not block the keyboard.
#[derive(Default)]
struct Latest {
    text: String,
    time: String,
    outage: Option<Error>,
}

pub(super) async fn watch(overview: &Overview, store: &StoreOption) -> Result<(), Failure> {
    let queue = overview.open(store)?;
    let (latest, resized) = (RefCell::new(Latest::default()), Notify::new());
    let has_screen = Screen::is_available() && !overview.form.json;
    let on_outage = |error| match has_screen {
        true => latest.borrow_mut().outage = error,
        false => report_outage(error),
    };
    let refresh = async {
        let mut reader = queue.map(Reconnecting::new);
        let render = |queue: Queue| async move {
            let room = if has_screen { Room::Fill(Screen::lines()) } else { Room::Unlimited };
            overview.render(&queue, room).await
        };
        loop {
            let began = Instant::now();
            let text = match &mut reader {
                Some(reader) => reader.read(None, render, on_outage).await?,
                None => overview.without_store(store)?,
            };
            latest.replace(Latest { text, time: text::time(now()), outage: None });
            // With much open work git is slow, and must leave time for the tasks.
            let interval = (began.elapsed() * 2).clamp(MIN_INTERVAL, MAX_INTERVAL);
            let _ = timeout(interval, resized.notified()).await;
            if reader.is_none() {
                reader = overview.open(store).ok().flatten().map(Reconnecting::new);
            }
        }
    };
    tokio::select! {
        failed = refresh => failed,
        ended = on_screen(&latest, &resized), if has_screen => ended,
        ended = in_pipe(&latest, overview.form.json), if !has_screen => ended,
    }
}

async fn on_screen(latest: &RefCell<Latest>, resized: &Notify) -> Result<(), Failure> {
    let mut interrupted = pin!(interrupted()?);
    let mut quit = listen(Signal::QUIT)?;
    let mut resize = listen(Signal::WINCH)?;
    let mut suspend = listen(Signal::TSTP)?;
    let mut screen = Screen::enter();
    while !std::iter::from_fn(|| screen.keys.next()).any(|key| key == b'q') && !out::is_closed() {
        draw(&mut screen, &latest.borrow());
        tokio::select! {
            () = &mut interrupted => break,
            _ = quit.recv() => break,
            _ = resize.recv() => {
                screen.forget();
                resized.notify_one();
            }
            _ = suspend.recv() => {
                drop(screen);
                kill_process(getpid(), Signal::STOP)?;
                screen = Screen::enter();
            }
            () = sleep(POLL_INTERVAL) => {}
        }
    }
    Ok(())
}

fn draw(screen: &mut Screen, Latest { text, time, outage }: &Latest) {
    let warning = outage.as_ref().map(|error| {
        let heading = paint("The store is unavailable, waiting for it", Colour::Red);
        format!("{heading}\n{}\n\n", harmless(&error.to_string()))
    });
    let state = if time.is_empty() { "reading the store".into() } else { format!("as of {time}") };
    let host = user().box_host().map(|host| format!(" on {host}")).unwrap_or_default();
    screen.draw(
        &(warning.unwrap_or_default() + text),
        &paint(&format!("q quits · {state}{host}"), Colour::Dim),
    );
}

/// Prints the overview again whenever it has changed, until the reader exits.
async fn in_pipe(latest: &RefCell<Latest>, is_json: bool) -> Result<(), Failure> {
    let mut printed = String::new();
    while !out::is_closed() {
        sleep(POLL_INTERVAL).await;
        let Latest { text, time, .. } = &*latest.borrow();
        if *text != printed {
            out::print(&if is_json { text.clone() } else { format!("==> {time} <==\n{text}\n") })?;
            printed.clone_from(text);
        }
    }
    Ok(())
}
