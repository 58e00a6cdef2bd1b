//! Copies the recent output of running tasks into a shared store, for readers on other hosts.
//!
//! The writes go through DbActor, behind renewals and outcomes. After an error, the next round sends the output again.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::time::{sleep, timeout};
use tracing::{debug, warn};

use crate::actors::services::Services;
use crate::actors::state::State;
use crate::client::progress::Progress as AttemptProgress;
use crate::config::host_name;
use crate::domain::erased::Sort;
use crate::domain::excerpt;
use crate::domain::run::Attempt;
use crate::guardian::{AttemptDir, LogPlace, LogStream};
use crate::off_thread::off_thread;
use crate::store::ops::{
    LastOutput, OutputChunk, RetireChunks, StoreChunks, Tail, chunk_sizes, ended_with_chunks,
};
use crate::store::{StoreError, StoredOutput};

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
pub(crate) async fn share_output(state: Rc<State>) {
    let services = &state.services;
    let mut sharer = Sharer { services: Arc::clone(services), attempts: HashMap::new() };
    let (mut swept_at, mut is_failing) = (None::<Instant>, false);
    loop {
        sleep(INTERVAL).await;
        let mut ended = Vec::new();
        if swept_at.is_none_or(|at| at.elapsed() >= LINGER) {
            let before = services.clock.now() - LINGER.as_secs_f64();
            ended = services.reader.read(ended_with_chunks(before)).await.unwrap_or_default();
            swept_at = ended.is_empty().then(Instant::now);
        }
        let running = if is_enabled(services) { state.running() } else { Vec::new() };
        let result = sharer.share(running).await.and(sharer.retire(ended).await);
        match &result {
            Err(error) if !is_failing => warn!(%error, "other hosts cannot follow output for now"),
            Err(error) => debug!(%error, "cannot store recent output"),
            Ok(()) => {}
        }
        is_failing = result.is_err();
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

/// An attempt whose log has grown.
struct Due {
    attempt: Attempt,
    dir: AttemptDir,
    from: LogPlace,
    new_bytes: u64,
}

impl Sharer {
    /// Stores the new output of all these attempts in one write.
    async fn share(&mut self, running: Vec<Attempt>) -> Result<(), StoreError> {
        self.attempts.retain(|attempt, _| running.contains(attempt));
        let due = if running.is_empty() { Vec::new() } else { self.due(running).await? };
        if due.is_empty() {
            return Ok(());
        }
        let now = self.services.clock.now();
        let read = off_thread(move || read_round(due, now)).await.unwrap_or_default();
        let (mut chunks, mut steps) = (Vec::new(), Vec::new());
        for (attempt, chunk, place) in read {
            let Some(progress) = self.attempts.get(&attempt) else { continue };
            let oldest = progress.oldest_kept(&chunk);
            steps.push((attempt, place, oldest, (chunk.written, chunk.pieces.len())));
            chunks.push((chunk, oldest));
        }
        if chunks.is_empty() {
            return Ok(());
        }
        let owner = self.services.worker_id.clone();
        self.services.writer.try_write(StoreChunks { owner, chunks }).await?;
        for (attempt, place, oldest, chunk) in steps {
            let Some(progress) = self.attempts.get_mut(&attempt) else { continue };
            progress.place = place;
            progress.chunks.retain(|(written, _)| *written >= oldest);
            progress.chunks.push_back(chunk);
        }
        Ok(())
    }

    async fn due(&mut self, running: Vec<Attempt>) -> Result<Vec<Due>, StoreError> {
        let services = Arc::clone(&self.services);
        let known: HashSet<Attempt> = self.attempts.keys().cloned().collect();
        let with_output = move |attempt: Attempt| {
            let dir = services.find(&attempt)?;
            let written: u64 = dir.lengths().ok()?.iter().sum();
            // An attempt that has ended may have been too young for a last chunk.
            let may_begin =
                || written > 0 && is_old_enough(&dir) && !matches!(dir.exit_record(), Ok(Some(_)));
            (known.contains(&attempt) || may_begin()).then_some((attempt, dir, written))
        };
        let found =
            off_thread(move || running.into_iter().filter_map(with_output).collect::<Vec<_>>());
        let mut due = Vec::new();
        for (attempt, dir, written) in found.await.unwrap_or_default() {
            let from = match self.attempts.entry(attempt.clone()) {
                Entry::Occupied(progress) => progress.get().place,
                // It may have been adopted.
                Entry::Vacant(entry) => {
                    let stored = self.services.reader.read(chunk_sizes(attempt.clone())).await?;
                    entry.insert(Progress::of(&stored)).place
                }
            };
            if written > from.bytes() {
                due.push(Due { attempt, dir, from, new_bytes: written - from.bytes() });
            }
        }
        Ok(due)
    }

    async fn retire(&self, ended: Vec<Attempt>) -> Result<(), StoreError> {
        match ended.is_empty() {
            true => Ok(()),
            false => self.services.writer.try_write(RetireChunks(ended)).await,
        }
    }
}

/// Reads a chunk of each attempt, with its end. Quiet tasks come first, and leave the rest of their share to the noisy ones.
fn read_round(mut due: Vec<Due>, now: f64) -> Vec<(Attempt, OutputChunk, LogPlace)> {
    due.sort_on(|due| due.new_bytes);
    let (mut chunks, mut room, count) = (Vec::new(), ROUND_BYTES, due.len());
    for (index, Due { attempt, dir, from, .. }) in due.into_iter().enumerate() {
        let share = (room / (count - index)).min(TASK_BYTES);
        if let Some((chunk, place)) = read_chunk(&attempt, &dir, from, share, now, false) {
            room = room.saturating_sub(chunk.pieces.len());
            chunks.push((attempt, chunk, place));
        }
    }
    chunks
}

/// Reads what followers still need of an attempt that has ended. Returns `None` if it cannot have any chunks.
pub(crate) async fn last_output(services: &Arc<Services>, attempt: &Attempt) -> Option<LastOutput> {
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
    let line = AttemptProgress::of(dir, agent).words.unwrap_or_default();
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
