//! How a task ended.

use rustix::process::WaitIdStatus;

use crate::domain::ending::Execution;
use crate::process::Tail;

/// How a task ended, and its last output.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ending {
    /// The exit code or the signal.
    pub end: End,
    /// Whether this process signalled the task before it ended. If not, the end is the task's own
    /// result.
    pub stopped: bool,
    /// The end of its standard output.
    pub stdout: Tail,
    /// The end of its standard error.
    pub stderr: Tail,
}

/// How the leader of a task ended, as reported by the kernel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum End {
    /// It exited with this code, 0 to 255.
    Exited(i32),
    /// A signal ended it.
    Signalled {
        /// The number of the signal.
        signal: i32,
        /// Whether the kernel wrote a core file.
        core_dumped: bool,
    },
    /// It still exists after SIGKILL. It is stuck in the kernel, or this process may not signal it.
    Unkillable,
    /// It ended, but its exit status is lost. This process ignores SIGCHLD, or other code in it
    /// reaped the child.
    #[default]
    Lost,
}

impl End {
    /// Returns the exit code, `-N` for signal N, or 1 if there is no status.
    pub fn code(self) -> i32 {
        match self {
            End::Exited(code) => code,
            End::Signalled { signal, .. } => -signal,
            End::Unkillable | End::Lost => 1,
        }
    }
}

impl From<WaitIdStatus> for End {
    fn from(status: WaitIdStatus) -> End {
        match (status.exit_status(), status.terminating_signal()) {
            (Some(code), _) => End::Exited(code),
            (None, Some(signal)) => End::Signalled { signal, core_dumped: status.dumped() },
            (None, None) => End::Lost,
        }
    }
}

impl Ending {
    /// Whether the kernel wrote a core file.
    pub fn core_dumped(&self) -> bool {
        matches!(self.end, End::Signalled { core_dumped: true, .. })
    }

    /// Returns the last output of the task as one text, in the format of ADR-0071: standard error,
    /// then `[stdout]` and standard output. A blank stream is left out.
    ///
    /// The text has at most about 12 KiB, and no U+0000. If there is no exit status, the first line
    /// says why.
    pub fn detail(&self) -> String {
        let written = compose(&self.stdout.text(), &self.stderr.text());
        let said = match self.end {
            End::Exited(_) | End::Signalled { .. } => return written,
            End::Unkillable => "the task was sent SIGKILL but has not exited",
            End::Lost => {
                "the exit status of the task was lost: another part of this process reaped it"
            }
        };
        if written.is_empty() { said.to_owned() } else { format!("{said}\n{written}") }
    }
}

impl From<Ending> for Execution {
    fn from(ending: Ending) -> Execution {
        Execution { exit_code: ending.end.code(), detail: ending.detail() }
    }
}

fn compose(stdout: &str, stderr: &str) -> String {
    if is_blank(stdout) {
        stderr.to_owned()
    } else if is_blank(stderr) {
        format!("[stdout]\n{stdout}")
    } else {
        format!("{stderr}\n[stdout]\n{stdout}")
    }
}

/// Like Python's `str.strip`, this counts U+001C to U+001F as blank.
fn is_blank(text: &str) -> bool {
    text.chars().all(|c| c.is_whitespace() || ('\u{1c}'..='\u{1f}').contains(&c))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ending(end: End, stdout: &str, stderr: &str) -> Ending {
        let (mut out, mut err) = (Tail::default(), Tail::default());
        out.push(stdout.as_bytes());
        err.push(stderr.as_bytes());
        Ending { end, stopped: false, stdout: out, stderr: err }
    }

    #[test]
    fn detail_matches_lionagi() {
        for (stdout, stderr, detail) in [
            ("", "", ""),
            (" \n\u{1c}\u{a0}", "boom\n", "boom\n"),
            ("\n", " \n", " \n"),
            ("out\n", "", "[stdout]\nout\n"),
            ("out\n", " \t\n", "[stdout]\nout\n"),
            ("out\n", "err\n", "err\n\n[stdout]\nout\n"),
            ("a\0b", "", "[stdout]\na\u{fffd}b"),
        ] {
            assert_eq!(
                ending(End::Exited(1), stdout, stderr).detail(),
                detail,
                "{stdout:?} {stderr:?}"
            );
        }
    }

    #[test]
    fn exit_codes_and_signals_differ() {
        let cases = [
            (End::Exited(0), 0),
            (End::Exited(255), 255),
            (End::Exited(137), 137),
            (End::Signalled { signal: 9, core_dumped: false }, -9),
            (End::Signalled { signal: 11, core_dumped: true }, -11),
            (End::Lost, 1),
            (End::Unkillable, 1),
        ];
        for (end, code) in cases {
            let ending = ending(end, "", "");
            assert_eq!(ending.end.code(), code, "{end:?}");
            assert_eq!(ending.core_dumped(), code == -11, "{end:?}");
        }
    }

    #[test]
    fn detail_tells_why_there_is_no_status() {
        assert!(ending(End::Lost, "", "").detail().contains("was lost"));
        assert!(ending(End::Unkillable, "", "last words").detail().ends_with("\nlast words"));
    }
}
