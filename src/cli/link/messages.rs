//! What a laptop and its box send each other.
//!
//! Releases with the same [`PROTOCOL`] work together. So a new field needs a default, and nothing here may be renamed.

use std::collections::BTreeMap;
use std::io;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

pub(crate) const PROTOCOL: u32 = 1;
/// Counts the additions to the protocol. Version 0.11.0 has revision 1, and nothing older is supported.
pub(crate) const REVISION: u32 = 1;
/// The argument that makes this program the box's end of a link. The beginning of its input may follow, in Base64.
pub(crate) const RELAY: &str = "--relay";
/// Precedes the [`Greeting`]. Anything before it comes from the startup files of the box's shell.
pub(crate) const MARK: &[u8] = b"\0leasehold relay\n";

/// The first message of a connection to a relay.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Hello {
    /// Only asks for the greeting.
    Probe,
    /// Starts a session with this secret id, or resumes it if an earlier connection has started it.
    Start(String),
    Resume(String),
    /// Ends a session whose laptop has given up. It comes from a later relay.
    Settle(String),
    /// Asks for the [`Project`]s that have one of these commits.
    Find(Vec<String>),
    /// It comes from the forwarded command.
    Ask(Ask),
    /// The forwarded command asks for another round of the mirror.
    Refresh(Refresh),
}

/// Whether the files of the checkout follow the laptop's.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Refresh {
    UnlessInUse,
    EvenIfInUse,
}

/// A repository on the box.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Project {
    /// The name of its main checkout.
    pub checkout: String,
    /// How many of its tasks the queue has, and how many of those have not ended.
    pub tasks: usize,
    pub unfinished: usize,
    /// The seconds since its last use.
    pub idle_for: f64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub protocol: u32,
    #[serde(default)]
    pub revision: u32,
    pub version: String,
    pub committed_at: Option<i64>,
    /// False if the session to resume has ended.
    pub has_session: bool,
}

impl Greeting {
    /// Whether the box is older than version 0.11.0, or speaks an earlier protocol.
    pub(crate) fn is_too_old(&self) -> bool {
        self.protocol < PROTOCOL || self.revision == 0
    }
}

/// The command to run. It opens the first channel, which then carries [`Order`]s and [`Progress`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Request {
    pub arguments: Vec<String>,
    pub conduct: Conduct,
    /// The name of the box's checkout. Absent outside a repository.
    pub checkout: Option<String>,
    pub subdirectory: String,
    /// The checkouts of the laptop's other clones, if the command covers them too.
    pub other_checkouts: Vec<String>,
    /// The ids of the clones that have adopted their checkouts, by the names of those. See [`Request::is_too_old`].
    pub adopters: Option<BTreeMap<String, String>>,
    /// Which of standard input, output and error are terminals.
    pub terminals: [bool; 3],
    /// Whether standard output and error lead to the same place, where their order matters.
    pub is_joined: bool,
    /// Rows and columns.
    pub size: (u16, u16),
    /// The laptop's variables that decide how output looks. They do not reach tasks.
    pub display: BTreeMap<String, Option<String>>,
    pub laptop: Laptop,
    /// The virtual environment of the working directory.
    pub venv: Option<Venv>,
    /// Present for `init`: whether the box may install packages without asking.
    pub may_install: Option<bool>,
    /// Earlier sessions whose outcome the laptop has missed.
    pub unsettled: Vec<String>,
}

impl Request {
    /// Whether the laptop is older than version 0.11.0. A laptop sends no version, but from that one on it always sends `adopters`.
    pub(crate) fn is_too_old(&self) -> bool {
        self.adopters.is_none()
    }

    /// Whether standard error travels together with standard output.
    pub(crate) fn has_one_output(&self) -> bool {
        self.is_joined || self.terminals[1] && self.terminals[2]
    }
}

/// A virtual environment of Python on the laptop.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Venv {
    /// Relative to the root. Absent if it is outside the clone.
    pub path: Option<String>,
    /// The packages that came from an index or a URL, as pip takes them.
    pub packages: Vec<String>,
    /// The names of those that came from the laptop's own files, except the project.
    pub local_packages: Vec<String>,
    /// Whether the project around it, or else that at the root, is installed in it.
    pub has_project: bool,
    pub is_active: bool,
}

/// What the forwarded command knows about its laptop without asking.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Laptop {
    /// The box, as the user names it.
    pub host: String,
    pub submitter: String,
    /// The roots of the laptop's clones, by the names of their checkouts.
    pub roots: BTreeMap<String, String>,
    /// The current branches of those clones, or `HEAD`. Empty for a command during which they may change.
    pub branches: BTreeMap<String, String>,
    pub has_pager: bool,
    /// Whether standard input is a file or a pipe.
    pub has_input: bool,
    /// The paths in the task's command that exist on the laptop.
    pub paths: Vec<String>,
    /// The names of the laptop's variables that the task may expect, without their values.
    pub variables: Vec<String>,
}

/// How a verb is forwarded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Conduct {
    pub mirror: Mirroring,
    /// Whether it may change the queue. It then starts only after the laptop has confirmed, and leaves a [`Receipt`].
    pub changes: bool,
    /// Whether it waits for tasks, so that the box keeps it while the laptop sleeps.
    pub waits: bool,
    /// Whether it takes requests until it is stopped. It gets standard input, and git is kept in step meanwhile.
    pub serves: bool,
    /// Whether it needs all variables of the login shell.
    pub needs_login: bool,
    /// Whether it only continues earlier work, so that its laptop's commits do not replace those of another one.
    pub follows_up: bool,
}

/// What git has to bring up to date for a verb.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Mirroring {
    #[default]
    Nothing,
    Branches,
    /// The box also checks out the laptop's `HEAD`.
    Checkout,
}

/// From the laptop, on the first channel.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    Signal(Interrupt),
    Resize(u16, u16),
    /// The laptop knows the outcome, so the session can end without a receipt.
    Quit,
    /// The laptop gives up, and asks for the receipt later.
    Leave,
}

/// A signal, by name, since the numbers differ between systems.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Interrupt {
    Int,
    Term,
    Hup,
}

/// From the box, on the first channel.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Progress {
    Note(String),
    /// The command was not started.
    Refused(String),
    /// The exit code, or 128 + N after signal N. All output has been sent.
    Ended(u8),
    /// Whether the branches have arrived after the end.
    Fetched(Result<(), String>),
}

/// Opens each channel from the box. The laptop grants only what the user's command line implies.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Ask {
    /// Standard output follows.
    Output,
    /// Standard error follows.
    Errors,
    /// The laptop sends its standard input.
    Input,
    /// A dialogue of `mirror/` about this checkout follows.
    Mirror(String),
    /// May the command start? It has the receipts of [`Request::unsettled`], which are absent for commands that did not run.
    Start(Vec<Option<Receipt>>),
    /// The laptop answers, and then sends the file, or else its standard input.
    Read {
        path: Option<String>,
        /// Whether the command acts on a part before it has the rest.
        is_streamed: bool,
    },
    /// Whether a path is a directory. The answer is absent if there is nothing.
    Find(String),
    /// The laptop answers, receives the file, and answers again.
    Write {
        path: String,
        may_replace: bool,
    },
    /// Writes a new project file in this directory of the checkout, and approves it.
    WriteProject {
        directory: String,
        text: String,
    },
    Variable(String),
    Confirm(String),
    Edit(String),
    Page(String),
    /// The command has taken over the screen.
    Keys,
    /// Forwards a port of the laptop to `port` on the box. The answer is the laptop's port, with an ssh command if the laptop is
    /// itself used over ssh.
    Listen {
        wanted: u16,
        port: u16,
    },
    /// Starts a browser that signs in with this link.
    Browse(String),
    /// The dialogue of `fetch` follows.
    Fetch,
}

/// The recorded outcome of a command that changes the queue.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Receipt {
    /// Absent if it was cut short.
    pub code: Option<u8>,
    /// The beginnings of standard output and standard error.
    pub output: [String; 2],
    /// Whether it has read a file or standard input, which may differ the next time.
    pub had_input: bool,
}

/// SHA-256, in hexadecimal.
pub(crate) fn digest(bytes: impl AsRef<[u8]>) -> String {
    hex(&Sha256::digest(bytes))
}

/// 32 random hexadecimal digits.
pub(crate) fn random_id() -> io::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    Ok(hex(&bytes))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_box_or_a_laptop_older_than_0_11_is_recognized() {
        let mut greeting = json!({"protocol": 1, "version": "0.10.0", "has_session": true});
        assert!(from_value::<Greeting>(greeting.clone()).unwrap().is_too_old());
        greeting["revision"] = 1.into();
        assert!(!from_value::<Greeting>(greeting).unwrap().is_too_old());

        let mut request = json!({"arguments": ["list"]});
        assert!(from_value::<Request>(request.clone()).unwrap().is_too_old());
        request["adopters"] = json!({});
        assert!(!from_value::<Request>(request).unwrap().is_too_old());
    }
}
