//! How the program fails: one line on standard error, and an exit code.

use std::error::Error;
use std::fmt::Display;
use std::io::{self, Write};
use std::panic::PanicHookInfo;
use std::process::ExitCode;

use leasehold::internal::domain::notation::abridged;
use leasehold::internal::mirror;
use leasehold::internal::store::StoreError;

use super::{line, systemd};
use crate::view::harmless::harmless;

const FAILED: u8 = 1;
const WRONG_USAGE: u8 = 2;
const UNKNOWN: u8 = 5;
const INTERNAL: u8 = 70;

/// Why a verb failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The queue refused, or could not be used.
    Refused(String),
    /// The outcome is unknown: the verb may have succeeded.
    Unknown(String),
    /// The text that `--help` or `--version` asked for.
    Help(clap::Error),
    /// Wrong usage.
    WrongWord(String),
    /// The verb ends early, but with success.
    NothingToDo(String),
}

impl<E: Error + 'static> From<E> for Failure {
    fn from(error: E) -> Failure {
        let any = &error as &dyn Error;
        let code = any.downcast_ref::<leasehold::Error>().map(leasehold::Error::code);
        if code == Some("store_outcome_unknown") {
            return Failure::Unknown(error.to_string());
        }
        let is_of_machine = code.is_some_and(|code| code.starts_with("store_"))
            || any.is::<StoreError>()
            || any.downcast_ref::<io::Error>().is_some_and(|it| it.raw_os_error().is_some());
        Failure::Refused(if is_of_machine { on_this_machine(&error) } else { error.to_string() })
    }
}

/// Words a fault of this machine. A user on a laptop must know that it is the box's.
pub(crate) fn on_this_machine(fault: &dyn Display) -> String {
    match mirror::laptop() {
        Some(laptop) => format!("on {}, {fault}", laptop.host()),
        None => fault.to_string(),
    }
}

impl Failure {
    /// The reason, without reporting it.
    pub(crate) fn words(&self) -> String {
        match self {
            Failure::Refused(reason)
            | Failure::Unknown(reason)
            | Failure::WrongWord(reason)
            | Failure::NothingToDo(reason) => reason.clone(),
            Failure::Help(text) => text.to_string(),
        }
    }

    /// Prints the reason and returns the exit code.
    pub(crate) fn report(self) -> ExitCode {
        let (code, reason) = match self {
            Failure::Refused(reason) => (FAILED, reason),
            Failure::Unknown(reason) => (UNKNOWN, reason),
            Failure::WrongWord(reason) => (WRONG_USAGE, reason),
            Failure::NothingToDo(reason) => (0, reason),
            Failure::Help(text) => {
                // Nobody may be reading the help any more.
                let _ = text.print();
                return ExitCode::SUCCESS;
            }
        };
        // No message may flood the terminal with an input that it quotes.
        let reason = abridged(&reason);
        say(&reason);
        systemd::notify(&format!("STATUS={}", harmless(&reason)));
        ExitCode::from(code)
    }
}

/// Lets a panic in any thread end the program with one line.
pub(crate) fn report_panics() {
    std::panic::set_hook(Box::new(|info| {
        say(&format!("internal error: {}", describe(info)));
        end();
    }));
}

/// Lets a panic be logged in the span of its actor, which the runtime starts again. Only a panic of the main thread ends
/// the program.
pub(crate) fn log_panics() {
    std::panic::set_hook(Box::new(|info| {
        tracing::error!(panic = %describe(info), "internal error");
        if std::thread::current().name() == Some("main") {
            end();
        }
    }));
}

/// Ends the program after a panic that has been reported.
pub(crate) fn end() -> ! {
    std::process::exit(i32::from(INTERNAL))
}

fn describe(info: &PanicHookInfo<'_>) -> String {
    let what = info.payload_as_str().unwrap_or("a panic without a message");
    match info.location() {
        Some(place) => format!("{what} ({}:{})", place.file(), place.line()),
        None => what.to_owned(),
    }
}

pub(crate) fn warn(warning: &str) {
    say(&format!("warning: {warning}"));
}

/// One line on standard error.
pub(crate) fn say(reason: &str) {
    // There is nobody left to tell that this went wrong.
    let _ = writeln!(line::erase(), "leasehold: {}", harmless(reason));
}

/// Whole sentences on standard error, below a result that they sum up.
pub(crate) fn sum_up(sentences: &[String]) {
    if !sentences.is_empty() {
        let _ = writeln!(line::erase(), "{}", harmless(&sentences.join(" ")));
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::time::Duration;

    use leasehold::internal::RuntimeExt;
    use leasehold::internal::runtime::Outside;
    use leasehold::internal::store::StoreUrl;
    use leasehold::{Runtime, RuntimeConfig};

    #[test]
    fn a_lost_answer_to_a_commit_is_no_failure_but_an_unknown_outcome() {
        let lost = leasehold::internal::store::StoreError::OutcomeUnknown { store: "s".into() };
        let failure = super::Failure::from(leasehold::Error::from(lost));
        assert!(matches!(failure, super::Failure::Unknown(_)), "{failure:?}");
        let full = leasehold::internal::store::StoreError::Full { store: "s".into() };
        let failure = super::Failure::from(leasehold::Error::from(full));
        assert!(matches!(failure, super::Failure::Refused(_)), "{failure:?}");
    }

    const CHILD: &str = "LEASEHOLD_TEST_PANICS";

    /// The test program runs itself: a panic hook that serves a whole process cannot be tried in this one. Answers the
    /// exit code and what was said.
    fn alone(test: &str, body: fn()) -> (Option<i32>, String) {
        if std::env::var_os(CHILD).is_some() {
            body();
            std::process::exit(0);
        }
        let child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", &format!("cli::output::failure::tests::{test}"), "--nocapture"])
            .env(CHILD, "1")
            .output()
            .unwrap();
        (child.status.code(), String::from_utf8(child.stderr).unwrap())
    }

    #[test]
    fn a_panic_of_an_actor_is_logged_with_the_actor_s_name_and_ends_nothing() {
        let name = "a_panic_of_an_actor_is_logged_with_the_actor_s_name_and_ends_nothing";
        let (code, said) = alone(name, || {
            tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
            super::log_panics();
            let dir = tempfile::tempdir().unwrap();
            let config = RuntimeConfig::new(StoreUrl::Sqlite(dir.path().join("queue.db")));
            let spent = AtomicBool::new(false);
            let test_hook = move |actor: &'static str| {
                assert!(actor != "claim" || spent.swap(true, Ordering::SeqCst), "a hidden fault");
            };
            let outside =
                Outside { actor_test_hook: Some(Arc::new(test_hook)), ..Outside::default() };
            let runtime = Runtime::start_with(config, outside).unwrap();
            let waiting = tokio::runtime::Builder::new_current_thread().build().unwrap();
            // The first may be lost with the actor; one after the restart works.
            while waiting.block_on(runtime.handle().tick()).is_err() {}
            runtime.handle().shut_down_now();
            assert_eq!(runtime.join(Duration::MAX).unwrap().code(), 0);
        });
        assert_eq!(code, Some(0), "{said}");
        let line = said.lines().find(|line| line.contains("a hidden fault")).unwrap_or_default();
        assert!(line.contains("ERROR claim:"), "{said}");
    }

    #[test]
    fn a_panic_is_one_line_and_exit_code_70() {
        let (code, said) = alone("a_panic_is_one_line_and_exit_code_70", || {
            super::report_panics();
            panic!("two\nlines");
        });
        assert_eq!(code, Some(70));
        assert!(said.starts_with("leasehold: internal error: two\\nlines (src/"), "{said}");
        assert_eq!(said.lines().count(), 1, "{said}");
    }
}
