//! Child processes of the tests. Each child is this test program, started with a role.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, channel};

use leasehold::internal::store::Mode;

use crate::store::disk;
use crate::store::kit::{open_url, task};
use crate::store::requests;

const ROLE: &str = "LEASEHOLD_TEST_ROLE";
const URL: &str = "LEASEHOLD_TEST_STORE";
/// The prefix of lines for the parent. The test harness prints other lines.
const PREFIX: &str = "child: ";

/// Not a test, but the main function of a child. Does nothing in a normal test process.
#[test]
fn child_process() {
    let Ok(role) = std::env::var(ROLE) else { return };
    let url = std::env::var(URL).unwrap();
    match role.as_str() {
        "open" => drop(open_url(&url, Mode::Write).unwrap()),
        "submit" => submit_for_ever(&url),
        "ask" => requests::asks(&url),
        "full disk" => disk::write_to_a_full_disk(&url),
        "read-only disk" => disk::write_to_a_read_only_disk(&url),
        "not the owner" => disk::open_as_another_user(&url),
        other => panic!("no role {other}"),
    }
}

fn submit_for_ever(url: &str) {
    let mut queue = testkit::places::Db::open(url, Default::default()).unwrap();
    loop {
        say(&queue.submit_task(&task()).unwrap());
    }
}

/// Sends a line to the parent. The line arrives even if this process is killed right after.
pub fn say(line: &str) {
    let mut out = std::io::stdout().lock();
    out.write_all(format!("{PREFIX}{line}\n").as_bytes()).unwrap();
    out.flush().unwrap();
}

/// The command of a child with `role`. `wrapper` is empty, or a command that starts the child, such as `unshare`.
pub fn command(wrapper: &[&str], role: &str, url: &str) -> Command {
    let this = std::env::current_exe().unwrap();
    let mut words: Vec<&std::ffi::OsStr> = wrapper.iter().map(std::ffi::OsStr::new).collect();
    words.push(this.as_os_str());
    let mut command = Command::new(words[0]);
    command.args(&words[1..]);
    command.args(["--exact", "store::children::child_process", "--nocapture", "--test-threads=1"]);
    command.env(ROLE, role).env(URL, url).env("RUST_BACKTRACE", "0");
    command
}

/// A child that runs at the same time as the test, and the lines that the child sends.
pub struct Beside {
    child: Child,
    lines: Receiver<String>,
}

impl Beside {
    pub fn start(role: &str, url: &str) -> Beside {
        let mut command = command(&[], role, url);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let out = BufReader::new(child.stdout.take().unwrap());
        let (send, lines) = channel();
        std::thread::spawn(move || {
            for line in out.lines().map_while(Result::ok) {
                // The test harness may have begun the line with text of its own.
                if let Some((_, text)) = line.split_once(PREFIX) {
                    let _ = send.send(text.to_owned());
                }
            }
        });
        Beside { child, lines }
    }

    /// The next line, or `None` once the child has ended.
    pub fn line(&self) -> Option<String> {
        self.lines.recv().ok()
    }

    /// Kills the child. Returns the lines that were sent and not yet read.
    pub fn kill(mut self) -> Vec<String> {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        self.lines.iter().collect()
    }

    pub fn wait(mut self) -> ExitStatus {
        self.child.wait().unwrap()
    }
}
