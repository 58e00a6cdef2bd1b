//! The exit record, which the guardian writes at the end of an attempt.

use std::io;

use serde::Deserialize;

use crate::domain::ending::EndedBy;
use crate::domain::out_of_memory::OomKills;
use crate::guardian::protocol::files::LogStream;
use crate::guardian::protocol::messages::Summary;
use crate::process::{End, Ending, Tail};

/// How an attempt ended.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct ExitRecord {
    /// Who ended the attempt. The task has a result only if it ended by itself.
    pub ended_by: EndedBy,
    /// How the first process of the task ended.
    #[serde(skip)]
    pub end: End,
    /// User CPU time of all processes of the task, in seconds.
    pub user_seconds: f64,
    /// System CPU time of all processes of the task, in seconds.
    pub system_seconds: f64,
    /// The largest memory use of a single process, in KiB.
    pub max_rss_kib: u64,
    /// Guardians of earlier releases record none.
    #[serde(default)]
    pub(crate) oom_kills: OomKills,
    /// When the task was started, in seconds since 1970 by the clock of this machine.
    pub started_at: f64,
    /// When the task had ended, in seconds since 1970.
    pub ended_at: f64,
    /// How many other processes of the task were ended by a signal of the guardian.
    pub leftovers_killed: u64,
    /// Up to eight processes that survived SIGKILL. They may still hold resources, so the task must not be started
    /// again.
    pub unkillable: Vec<i32>,
    /// The standard output.
    pub stdout: StreamRecord,
    /// The standard error.
    pub stderr: StreamRecord,
}

/// Which parts of an output were kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "RawStream")]
pub struct StreamRecord {
    /// How many bytes of the output the log file begins with.
    pub head: u64,
    /// How many bytes were cut after the first ones.
    pub cut: u64,
    /// How many bytes could not be written to the log, for example because the disk was full.
    pub lost: u64,
    /// The start and the end of each part that could not be written. Guardians of earlier releases record none.
    pub(crate) gaps: Vec<[u64; 2]>,
    /// Whether one file holds everything that was kept.
    pub(crate) whole: bool,
    /// The last bytes, and the length of the whole output.
    pub tail: Tail,
}

impl ExitRecord {
    /// Converts the record to the form used for tasks without a guardian.
    pub fn ending(&self) -> Ending {
        Ending {
            end: self.end,
            stopped: self.ended_by != EndedBy::Task,
            stdout: self.stdout.tail.clone(),
            stderr: self.stderr.tail.clone(),
        }
    }

    pub(crate) fn into_stream(self, stream: LogStream) -> StreamRecord {
        if stream == LogStream::Stdout { self.stdout } else { self.stderr }
    }

    pub(crate) fn parse(bytes: &[u8]) -> io::Result<Self> {
        // `flatten` does not work with the numbers of this `serde_json`, so the end is read separately.
        let end: RawEnd = serde_json::from_slice(bytes)?;
        let record: Self = serde_json::from_slice(bytes)?;
        let end = match (end.code, end.signal) {
            (Some(code), _) => End::Exited(code),
            (None, Some(signal)) => End::Signalled { signal, core_dumped: end.core },
            (None, None) if record.unkillable.is_empty() => End::Lost,
            (None, None) => End::Unkillable,
        };
        Ok(Self { end, ..record })
    }

    /// Makes a record from the last message of a guardian that could not write one. The last bytes of the outputs are
    /// missing.
    pub(crate) fn of(summary: &Summary) -> Self {
        let seconds = |micros: u64| std::time::Duration::from_micros(micros).as_secs_f64();
        let stream =
            |total| StreamRecord { tail: Tail::of(Vec::new(), total), ..Default::default() };
        Self {
            ended_by: summary.ended_by,
            end: summary.end,
            user_seconds: seconds(summary.user_micros),
            system_seconds: seconds(summary.system_micros),
            max_rss_kib: summary.max_rss_kib,
            oom_kills: OomKills::default(),
            started_at: seconds(summary.started_micros),
            ended_at: seconds(summary.ended_micros),
            leftovers_killed: summary.leftovers,
            unkillable: Vec::new(),
            stdout: stream(summary.stdout_bytes),
            stderr: stream(summary.stderr_bytes),
        }
    }
}

#[derive(Deserialize)]
struct RawEnd {
    code: Option<i32>,
    signal: Option<i32>,
    #[serde(default)]
    core: bool,
}

#[derive(Deserialize)]
struct RawStream {
    bytes: u64,
    head: u64,
    cut: u64,
    lost: u64,
    #[serde(default)]
    gaps: Vec<[u64; 2]>,
    whole: bool,
    /// Bytes, not text: each character is the byte with its code point.
    tail: String,
}

impl TryFrom<RawStream> for StreamRecord {
    type Error = &'static str;

    fn try_from(raw: RawStream) -> Result<Self, Self::Error> {
        let RawStream { bytes, head, cut, lost, gaps, whole, tail } = raw;
        // Readers compute offsets from these numbers.
        let kept = tail.chars().count() as u64;
        if bytes >= 1 << 62 || head > bytes || cut > bytes || kept > bytes {
            return Err("the exit record is damaged");
        }
        let tail: Result<Vec<u8>, _> = tail.chars().map(u8::try_from).collect();
        let tail = Tail::of(tail.map_err(|_| "the exit record is damaged")?, bytes);
        Ok(Self { head, cut, lost, gaps, whole, tail })
    }
}
