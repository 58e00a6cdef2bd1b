//! Copies the recent output of running tasks into a shared store, for readers on other hosts.
//!
//! This has its own connection and locks no task, so it cannot hold up a renewal. After an error, the next round sends the
//! output again.

use std::collections::{HashMap, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout};
use tracing::{debug, warn};

use super::services::Services;
use super::state::State;
use crate::client::last_output_in;
use crate::config::host_name;
use crate::domain::excerpt;
use crate::domain::harmless::last_line;
use crate::domain::run::Attempt;
use crate::guardian::{AttemptDir, LogPlace, LogStream};
use crate::off_thread::off_thread;
use crate::store::ops::{
    LastOutput, OutputChunk, RetireChunks, StoreChunks, Tail, chunk_sizes, ended_with_chunks,
};
use crate::store::{Store, StoreError, StoredOutput};

/// The time between two writes.
const INTERVAL: Duration = Duration::from_secs(2);
/// Younger attempts are left alone, so that short tasks cost nothing extra.
const MIN_AGE: Duration = Duration::from_secs(1);
/// The most output in one write: of one task, and of all tasks.
const TASK_BYTES: usize = 64 << 10;
const ROUND_BYTES: usize = 1 << 20;
/// How much of an attempt stays in the store while it runs.
const KEPT_BYTES: usize = 256 << 10;
const KEPT_CHUNKS: usize = 500;
const MAX_LINE_CHARS: usize = 300;
/// How long the chunks of an ended attempt stay for slow followers, and how often they are looked for.
const LINGER: Duration = Duration::from_secs(60);

/// Runs until the worker ends.
pub(super) async fn share_output(state: Rc<State>, store: Store) {
    let services = &state.services;
    let (mut sharer, mut swept_at, mut is_failing) = (None, None::<Instant>, false);
    loop {
        sleep(INTERVAL).await;
        let mut ended = Vec::new();
        if swept_at.is_none_or(|at| at.elapsed() >= LINGER) {
            let before = services.clock.now() - LINGER.as_secs_f64();
            ended = services.reader.read(ended_with_chunks(before)).await.unwrap_or_default();
            swept_at = ended.is_empty().then(Instant::now);
        }
        let running = if is_enabled(services) { state.running() } else { Vec::new() };
        if running.is_empty() && ended.is_empty() && sharer.is_none() {
            continue;
        }
        let mut current = sharer.take().unwrap_or_else(|| Sharer {
            services: Arc::clone(services),
            store: store.another(),
            attempts: HashMap::new(),
        });
        let round = off_thread(move || {
            let result = current.share(&running).and_then(|()| current.retire(ended));
            // An idle worker gives the connection back.
            (result, (!running.is_empty()).then_some(current))
        });
        let Ok((result, kept)) = round.await else { continue };
        match &result {
            Err(error) if !is_failing => warn!(%error, "other hosts cannot follow output for now"),
            Err(error) => debug!(%error, "cannot store recent output"),
            Ok(()) => {}
        }
        (sharer, is_failing) = (kept, result.is_err());
    }
}

/// A worker that keeps no output does not put it into the store either.
fn is_enabled(services: &Services) -> bool {
    let keeps_output = services.retention.bytes > 0 && !services.retention.age.is_zero();
    services.is_store_shared && !services.slots.is_empty() && keeps_output
}

fn is_old_enough(dir: &AttemptDir) -> bool {
    // The clock may have been set back.
    dir.made_at().is_ok_and(|at| !at.elapsed().is_ok_and(|age| age < MIN_AGE))
}

struct Sharer {
    services: Arc<Services>,
    /// It connects at its first use.
    store: Store,
    attempts: HashMap<Attempt, Progress>,
}

/// What the store has of an attempt.
#[derive(Default)]
struct Progress {
    place: LogPlace,
    /// The `written` and the size of each chunk, oldest first.
    chunks: VecDeque<(i64, usize)>,
}

impl Progress {
    fn of(stored: &[([u64; 2], usize)]) -> Progress {
        let place = LogPlace::at(stored.last().map_or([0; 2], |(ends, _)| *ends));
        let chunks = stored.iter().map(|(ends, size)| (signed(ends[0] + ends[1]), *size));
        Progress { place, chunks: chunks.collect() }
    }

    /// The `written` of the oldest chunk that stays when `new` is added.
    fn oldest_kept(&self, new: &OutputChunk) -> i64 {
        let mut bytes = new.pieces.len();
        let kept = self.chunks.iter().rev().take(KEPT_CHUNKS - 1).take_while(|(_, size)| {
            bytes += size;
            bytes <= KEPT_BYTES
        });
        kept.last().map_or(new.written, |(written, _)| *written)
    }
}

impl Sharer {
    /// Stores the new output of all these attempts in one write.
    fn share(&mut self, running: &[Attempt]) -> Result<(), StoreError> {
        let mut due = self.with_new_output(running)?;
        // Quiet tasks come first, and leave the rest of their share to the noisy ones.
        due.sort_by_key(|(new_bytes, ..)| *new_bytes);
        let (mut chunks, mut places, mut room) = (Vec::new(), Vec::new(), ROUND_BYTES);
        let now = self.services.clock.now();
        for (index, (_, attempt, dir)) in due.iter().enumerate() {
            let Some(progress) = self.attempts.get(attempt) else { continue };
            let share = (room / (due.len() - index)).min(TASK_BYTES);
            let read = read_chunk(attempt, dir, progress.place, share, now, false);
            let Some((chunk, place)) = read else { continue };
            room = room.saturating_sub(chunk.pieces.len());
            let oldest = progress.oldest_kept(&chunk);
            chunks.push((chunk, oldest));
            places.push((attempt, place));
        }
        if chunks.is_empty() {
            return Ok(());
        }
        let write = StoreChunks { owner: self.services.worker_id.clone(), chunks };
        self.store.write(&write)?;
        for ((attempt, place), (chunk, oldest)) in places.into_iter().zip(&write.chunks) {
            let Some(progress) = self.attempts.get_mut(attempt) else { continue };
            progress.place = place;
            progress.chunks.retain(|(written, _)| written >= oldest);
            progress.chunks.push_back((chunk.written, chunk.pieces.len()));
        }
        Ok(())
    }

    /// Returns each attempt that has new output, with the number of new bytes and its directory.
    fn with_new_output(
        &mut self,
        running: &[Attempt],
    ) -> Result<Vec<(u64, Attempt, AttemptDir)>, StoreError> {
        self.attempts.retain(|attempt, _| running.contains(attempt));
        let mut due = Vec::new();
        for attempt in running {
            let Some(dir) = self.services.find(attempt) else { continue };
            let written: u64 = dir.lengths().map_or(0, |lengths| lengths.iter().sum());
            if !self.attempts.contains_key(attempt) {
                // An attempt that has ended may have been too young for a last chunk.
                if written == 0 || !is_old_enough(&dir) || matches!(dir.exit_record(), Ok(Some(_)))
                {
                    continue;
                }
                // It may have been adopted.
                let stored = self.store.read(&chunk_sizes(attempt.clone()))?;
                self.attempts.insert(attempt.clone(), Progress::of(&stored));
            }
            let stored = self.attempts.get(attempt).map_or(0, |progress| progress.place.bytes());
            if written > stored {
                due.push((written - stored, attempt.clone(), dir));
            }
        }
        Ok(due)
    }

    fn retire(&mut self, ended: Vec<Attempt>) -> Result<(), StoreError> {
        if ended.is_empty() { Ok(()) } else { self.store.write(&RetireChunks(ended)) }
    }
}

/// Reads what followers still need of an attempt that has ended. Returns `None` if it cannot have any chunks.
pub(super) async fn last_output(services: &Arc<Services>, attempt: &Attempt) -> Option<LastOutput> {
    if !is_enabled(services) {
        return None;
    }
    let (shared, of) = (Arc::clone(services), attempt.clone());
    let has_output = |dir: &AttemptDir| dir.lengths().is_ok_and(|lengths| lengths != [0; 2]);
    let find = move || shared.find(&of).filter(is_old_enough).filter(has_output);
    let dir = off_thread(find).await.ok()??;
    // Without an answer the chunk overlaps earlier ones, which readers allow for.
    let stored = timeout(INTERVAL, services.reader.read(chunk_sizes(attempt.clone()))).await;
    let stored = stored.ok().and_then(Result::ok).unwrap_or_default();
    let (now, attempt) = (services.clock.now(), attempt.clone());
    let read = move || {
        let from = Progress::of(&stored).place;
        let chunk = read_chunk(&attempt, &dir, from, TASK_BYTES, now, true);
        LastOutput { chunk: chunk.map(|(chunk, _)| chunk), tail: read_tail(&dir) }
    };
    off_thread(read).await.ok()
}

/// Returns the chunk with its end, or `None` if nothing is new or the files cannot be read.
fn read_chunk(
    attempt: &Attempt,
    dir: &AttemptDir,
    from: LogPlace,
    max_bytes: usize,
    now: f64,
    is_last: bool,
) -> Option<(OutputChunk, LogPlace)> {
    let read = dir.excerpt(from, max_bytes, is_last).ok()?;
    if read.end.bytes() <= from.bytes() {
        return None;
    }
    let agent = dir.agent();
    let line = last_output_in(dir, agent).as_deref().and_then(last_line).unwrap_or_default();
    let [stdout_end, stderr_end] = read.end.offsets().map(signed);
    let chunk = OutputChunk {
        task_id: attempt.task_id.clone(),
        attempt: attempt.attempt,
        written: signed(read.end.bytes()),
        stdout_end,
        stderr_end,
        stored_at: now,
        host: host_name(),
        format: agent.map(|agent| agent.name.to_owned()),
        last_line: line.chars().take(MAX_LINE_CHARS).collect::<String>().into(),
        pieces: excerpt::encode(&read.pieces),
    };
    Some((chunk, read.end))
}

/// Returns `None` if a part of the tail is missing, since its offsets would be wrong.
fn read_tail(dir: &AttemptDir) -> Option<Tail> {
    let read = |stream| {
        let (bytes, is_whole) = dir.last_bytes(stream, StoredOutput::BYTES as u64).ok()?;
        is_whole.then_some(bytes)
    };
    let (stdout, stderr) = (read(LogStream::Stdout)?, read(LogStream::Stderr)?);
    let ends = Some(dir.lengths().ok()?);
    Some(Tail { output: StoredOutput { host: host_name(), stdout, stderr }, ends })
}

fn signed(offset: u64) -> i64 {
    i64::try_from(offset).unwrap_or(i64::MAX)
}
