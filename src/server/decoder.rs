//! Turns the bytes of an output into text that is safe to show.

use leasehold::agents::{Agent, Transcript};
use leasehold::guardian::{LogPlace, LogStream};

use crate::view::harmless::Terminal;

pub(super) struct Decoder {
    terminal: Terminal,
    transcript: Option<Transcript>,
}

impl Decoder {
    /// With an agent, the text is a transcript. `from` is where reading begins.
    pub fn new(agent: Option<&'static Agent>, from: LogPlace) -> Decoder {
        let transcript = agent
            .map(Transcript::new)
            .map(|new| if from.bytes() > 0 { new.continued() } else { new });
        Decoder { terminal: Terminal::default(), transcript }
    }

    pub fn is_transcript(&self) -> bool {
        self.transcript.is_some()
    }

    pub fn text(&mut self, stream: LogStream, bytes: &[u8]) -> String {
        match &mut self.transcript {
            Some(transcript) => {
                self.terminal.plain(transcript.push(stream == LogStream::Stderr, bytes).as_bytes())
            }
            None => self.terminal.plain(bytes),
        }
    }

    pub fn gap(&mut self, stream: LogStream) {
        self.transcript
            .iter_mut()
            .for_each(|transcript| transcript.gap(stream == LogStream::Stderr));
    }

    pub fn finish(&mut self) -> String {
        let rest = self.transcript.as_mut().map(Transcript::finish);
        rest.map(|rest| self.terminal.plain(rest.as_bytes())).unwrap_or_default()
    }

    /// How many more bytes to read, when a part is already `over` bytes too long. A part ends behind a whole character or
    /// colour, and has at least one whole event.
    pub fn wanted_beyond(&self, over: usize, read: usize) -> usize {
        const LONGEST_SEQUENCE: usize = 32;
        match &self.transcript {
            Some(transcript)
                if transcript.is_skipping()
                    || transcript.pending().iter().sum::<u64>() >= read as u64 =>
            {
                4096
            }
            _ => usize::from(self.terminal.is_amid() && over < LONGEST_SEQUENCE),
        }
    }

    /// The position to resume from after reading up to `place`.
    pub fn cursor(&self, place: LogPlace) -> LogPlace {
        self.transcript.as_ref().map_or(place, |transcript| place.rewound(transcript.pending()))
    }
}
