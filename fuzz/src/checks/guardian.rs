//! The messages between a worker and a guardian, and the spec of a task.
//!
//! The protocol is private to the library, so its files are compiled here once more. They import `crate::domain` and
//! `crate::process`, which the crate root takes from this module.
#![allow(dead_code, reason = "the checks use only a part of the protocol")]

#[path = "../../../src/guardian/protocol/messages.rs"]
mod messages;
#[path = "../../../src/guardian/protocol/spec.rs"]
mod spec;

pub(crate) use leasehold::internal::domain;
use messages::{FRAME, Message, MessageBuffer};
use spec::{Decoder, Encoder};

pub(crate) mod process {
    pub use leasehold::internal::process::End;

    pub mod os {
        use rustix::io::Errno;

        /// The checks send no message.
        pub fn send(_: impl std::os::fd::AsFd, _: &[u8], _: bool) -> Result<usize, Errno> {
            Err(Errno::NOSYS)
        }
    }

    pub mod spawn {
        use std::ffi::OsString;

        /// Stands in for the private type that `Encoder::command` reads.
        pub struct Prepared {
            pub program: std::path::PathBuf,
            pub argv: Vec<OsString>,
            pub env: Vec<(OsString, OsString)>,
        }
    }
}

/// What is decoded survives encoding, and the size of reads does not matter.
pub fn check(input: &[u8]) {
    check_messages(input);
    check_spec(input);
}

fn check_messages(input: &[u8]) {
    let whole: Vec<_> = input.as_chunks::<FRAME>().0.iter().map(Message::from_bytes).collect();
    for message in whole.iter().flatten() {
        assert_eq!(Message::from_bytes(&message.to_bytes()), Some(*message));
    }

    let (mut buffer, mut rest, mut received) = (MessageBuffer::new(), input, Vec::new());
    for size in input.iter().rev() {
        let space = buffer.free_space();
        assert!(!space.is_empty(), "an empty read would look like a closed socket");
        let size = (usize::from(*size) + 1).min(space.len()).min(rest.len());
        space[..size].copy_from_slice(rest.split_off(..size).unwrap());
        received.extend(buffer.add(size));
    }
    assert_eq!(received, whole);
}

fn check_spec(input: &[u8]) {
    let mut decoder = Decoder(input);
    let Some(terms) = decoder.terms() else { return };
    let mut encoder = Encoder::new(&terms);
    let mut again = Decoder(&encoder.0);
    assert_eq!(again.terms(), Some(terms));
    assert!(again.0.is_empty());

    let command = decoder.0;
    let (Some(cwd), Some(program)) = (decoder.string(), decoder.string()) else { return };
    let (Some(argv), Some(env)) = (decoder.strings(), decoder.strings()) else { return };
    encoder.0.clear();
    encoder.string(&[cwd.to_bytes()]);
    encoder.string(&[program.to_bytes()]);
    for strings in [argv, env] {
        encoder.number(strings.len() as u64);
        strings.iter().for_each(|string| encoder.string(&[string.to_bytes()]));
    }
    assert_eq!(encoder.0, command[..command.len() - decoder.0.len()]);
}
