//! The standard streams of a forwarded command. Each is a terminal where the laptop's is one, so the command prints the same.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use leasehold::internal::os::pseudo_terminal;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::termios::{OptionalActions, Winsize, tcgetattr, tcsetattr, tcsetwinsize};

use crate::cli::link::Channel;
use crate::cli::link::messages::Request;

/// How much of each output a receipt has.
const KEPT_BYTES: usize = 8 << 10;
const POLL: Timespec = Timespec { tv_sec: 0, tv_nsec: 200_000_000 };

/// The relay's ends of the streams.
pub(super) struct Streams {
    /// The master of the terminal.
    pub terminal: Option<File>,
    pub input: Option<File>,
    /// Standard output and standard error. One is absent if both lead to the same place.
    pub outputs: [Option<File>; 2],
}

impl Streams {
    pub fn attach(command: &mut Command, request: &Request) -> io::Result<Streams> {
        let [input, output, errors] = request.terminals;
        let pair = (input || output || errors).then(|| terminal(request.size)).transpose()?;
        let ends = |is_terminal: bool| -> io::Result<(File, File)> {
            match pair.as_ref().filter(|_| is_terminal) {
                Some((master, slave)) => Ok((master.try_clone()?, slave.try_clone()?)),
                None => io::pipe().map(|(reader, writer)| (file(reader), file(writer))),
            }
        };
        let own_input = if input || request.conduct.serves {
            let (first, second) = ends(input)?;
            let (own, theirs) = if input { (first, second) } else { (second, first) };
            command.stdin(theirs);
            Some(own)
        } else {
            command.stdin(Stdio::null());
            None
        };
        let (own_output, theirs) = ends(output)?;
        let (own_errors, their_errors) = match request.has_one_output() {
            true => (None, theirs.try_clone()?),
            false => ends(errors).map(|(own, theirs)| (Some(own), theirs))?,
        };
        command.stdout(theirs).stderr(their_errors);
        let terminal = pair.map(|(master, _)| master);
        Ok(Streams { terminal, input: own_input, outputs: [Some(own_output), own_errors] })
    }
}

fn file(end: impl Into<OwnedFd>) -> File {
    end.into().into()
}

/// Opens a pseudo-terminal in raw mode, since the laptop's terminal translates line ends. Returns the master and the slave.
fn terminal((rows, columns): (u16, u16)) -> io::Result<(File, File)> {
    let (master, slave) = pseudo_terminal()?;
    let mut modes = tcgetattr(&slave)?;
    modes.make_raw();
    tcsetattr(&slave, OptionalActions::Now, &modes)?;
    resize(&master, rows, columns);
    Ok((master, slave))
}

pub(super) fn resize(terminal: &File, ws_row: u16, ws_col: u16) {
    let _ = tcsetwinsize(terminal, Winsize { ws_row, ws_col, ws_xpixel: 0, ws_ypixel: 0 });
}

/// Sends an output to the laptop, and returns its beginning. It stops when the command has exited, even if a daemon keeps the
/// stream open.
pub(super) fn send(mut output: File, mut channel: Channel, has_exited: &AtomicBool) -> String {
    let (mut kept, mut buffer) = (Vec::new(), vec![0; 32 << 10]);
    // When the laptop's reader exits, the command must see its own pipe close.
    while !channel.is_closed() {
        let is_last = has_exited.load(Ordering::SeqCst);
        match poll(&mut [PollFd::new(&output, PollFlags::IN)], Some(&POLL)) {
            Ok(0) if is_last => break,
            Ok(1) => {
                let Ok(count @ 1..) = output.read(&mut buffer) else { break };
                kept.extend(&buffer[..count.min(KEPT_BYTES - kept.len())]);
                // If the laptop has given up, the receipt still needs the output.
                let _ = channel.write_all(&buffer[..count]);
            }
            _ => {}
        }
    }
    channel.finish();
    String::from_utf8_lossy_owned(kept)
}
