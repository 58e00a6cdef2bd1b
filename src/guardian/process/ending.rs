//! How a guardian ends its task: TERM, KILL, the last output, the exit record.

use std::os::fd::{AsFd, OwnedFd};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::{AtFlags, unlinkat};
use rustix::time::{ClockId, Timespec, clock_gettime};

use super::output::create;
use super::settling::make_logs;
use super::watch::{Kept, Phase, Watch};
use super::{clock_now, record};
use crate::domain::ending::EndedBy;
use crate::guardian::protocol::extension::{self, Extension};
use crate::guardian::protocol::files::{SOCKET, STOPPING, TASK_FILE};
use crate::guardian::protocol::messages::{Message, Summary};
use crate::process::End;
use crate::process::boot_time::nanos;
use crate::process::children::is_descendant;
use crate::process::os::{Heritage, Used, next_sender};
use crate::process::shutdown::result_delay;
use crate::process::stretch::stretched_nanos;

const MILLISECOND: u64 = 1_000_000;
/// How long leftover processes may go on after the task itself has ended.
const LINGER: u64 = 1000 * MILLISECOND;
/// The time between TERM and KILL for these processes, if the grace is not shorter.
const LEFTOVER_GRACE: u64 = 500 * MILLISECOND;
/// How long output is read after the task has ended or was killed.
const DRAIN_TIME: u64 = 2000 * MILLISECOND;
/// Output is read for at least this long.
const MIN_DRAIN_TIME: u64 = 50 * MILLISECOND;
/// How long killed processes may take to disappear.
const KILL_TIMEOUT: u64 = 5000 * MILLISECOND;
/// The first and the longest pause between two rounds of KILL. The guardian wakes up when a child dies. The pause is
/// for processes that the list of children did not show.
const KILL_PAUSES: (u64, u64) = (2 * MILLISECOND, 50 * MILLISECOND);
/// How many rounds of KILL may follow each other without a pause.
const MAX_ROUNDS: usize = 64;

impl Watch {
    /// When [`advance`](Self::advance) must run next.
    pub(crate) fn next_due(&self) -> u64 {
        match self.phase {
            Phase::Running => self.timeout_at.unwrap_or(u64::MAX).min(self.terms.kill_deadline),
            Phase::Exited { until: at } | Phase::ShuttingDown { term_at: at, .. } => {
                at.min(self.terms.kill_deadline)
            }
            Phase::Lingering { term_at } => term_at,
            Phase::Terminating { kill_at } => kill_at.min(self.lease_kill_at()),
            Phase::Killing { again_at, .. } => again_at,
            Phase::Draining { until } => until,
        }
    }

    /// Checks whether the first process of the task has ended.
    pub(crate) fn check_leader(&mut self) {
        self.leader_end = self.leader_end.or_else(|| self.tree.leader_end());
        if let Some(end) = self.leader_end
            && self.phase == Phase::Running
        {
            let now = clock_now();
            self.begin(EndedBy::Task, now);
            let delay = result_delay(end.code(), Duration::from_nanos(now - self.started_at));
            self.phase = Phase::Exited { until: now + delay.as_nanos() as u64 };
        }
        // Only after the exit: a signal that came before it must not be missed.
        self.check_shutdown();
    }

    fn check_shutdown(&mut self) {
        while let Some(sender) = next_sender(&self.shutdown_signals) {
            // A task that runs `kill $PPID` would be requeued forever.
            if matches!(self.phase, Phase::Running | Phase::Exited { .. }) && !is_descendant(sender)
            {
                let (now, grace) = (clock_now(), self.terms.grace);
                self.begin(EndedBy::Stop, now);
                self.phase = Phase::ShuttingDown { term_at: now.saturating_add(grace), grace };
            }
        }
    }

    /// Ends the task if it still runs. On a repeated call, only an earlier KILL has an effect.
    pub(crate) fn stop(&mut self, cause: EndedBy, grace: u64) {
        self.check_leader();
        let now = clock_now();
        match &mut self.phase {
            Phase::Running => {
                self.begin(cause, now);
                self.terminate(now, grace);
            }
            Phase::ShuttingDown { term_at, grace: planned } => {
                *term_at = now.saturating_add(grace).min(*term_at);
                *planned = grace.min(*planned);
            }
            Phase::Terminating { kill_at } if self.cause != Some(EndedBy::Task) => {
                *kill_at = now.saturating_add(grace).min(*kill_at);
            }
            _ => {}
        }
    }

    fn begin(&mut self, cause: EndedBy, now: u64) {
        self.cause = Some(cause);
        self.began_at = now;
        if cause == EndedBy::Stop {
            let _ = create(self.directory.as_fd(), STOPPING.as_bytes());
        }
    }

    fn terminate(&mut self, now: u64, grace: u64) {
        self.tree.terminate(&mut self.buffer);
        self.phase = Phase::Terminating { kill_at: now.saturating_add(grace) };
    }

    /// KILL begins by then, whatever the grace: another worker may start the task.
    fn lease_kill_at(&self) -> u64 {
        self.terms.kill_deadline.saturating_add(self.terms.lease_grace)
    }

    /// Does everything that is due. Returns whether the attempt is over.
    pub(crate) fn advance(&mut self) -> bool {
        loop {
            let now = clock_now();
            let before = self.phase;
            match self.phase {
                Phase::Running => {
                    let own = self.terms.grace;
                    let (cause, grace) = if now >= self.terms.kill_deadline {
                        (EndedBy::LostLease, own.min(self.terms.lease_grace))
                    } else if self.has_timed_out(now) {
                        (EndedBy::Timeout, own)
                    } else {
                        return false;
                    };
                    self.stop(cause, grace);
                }
                Phase::Exited { .. } => {
                    if now >= self.next_due() {
                        let term_at =
                            (self.began_at + stretched_nanos(LINGER)).min(self.terms.kill_deadline);
                        self.phase = Phase::Lingering { term_at };
                    }
                }
                Phase::ShuttingDown { grace, .. } => {
                    if self.has_tree_exited() {
                        self.begin_killing(now);
                    } else if now >= self.next_due() {
                        self.terminate(now, grace);
                    }
                }
                Phase::Lingering { term_at } => {
                    let quiet = self.outputs_ended();
                    if self.tree.reap_orphans(true, &mut self.buffer) == 0 {
                        self.begin_killing(now);
                    } else if quiet || now >= term_at {
                        self.terminate(now, LEFTOVER_GRACE.min(self.terms.grace));
                    }
                }
                Phase::Terminating { .. } => {
                    if self.has_tree_exited() || now >= self.next_due() {
                        self.begin_killing(now);
                    } else if self.leader_end.is_some() {
                        self.tree.terminate_the_rest(&mut self.buffer);
                    }
                }
                Phase::Killing { since, pause, .. } => {
                    if self.kill_all() || now >= since + KILL_TIMEOUT {
                        self.begin_draining(now);
                    } else {
                        let pause = (pause * 2).min(KILL_PAUSES.1);
                        self.phase = Phase::Killing { since, again_at: now + pause, pause };
                        return false;
                    }
                }
                Phase::Draining { until } => return self.outputs_ended() || now >= until,
            }
            if self.phase == before {
                return false;
            }
        }
    }

    fn has_timed_out(&mut self, now: u64) -> bool {
        let Some(at) = self.timeout_at.as_mut().filter(|at| now >= **at) else { return false };
        if let Some(extension) = Extension::read(&self.directory, extension::FILE.as_ref()) {
            *at = self.started_at.saturating_add(nanos(extension.attempt_limit));
        }
        now >= *at
    }

    fn has_tree_exited(&mut self) -> bool {
        self.leader_end.is_some() && self.tree.reap_orphans(true, &mut self.buffer) == 0
    }

    fn outputs_ended(&self) -> bool {
        self.outputs.iter().all(|output| output.pipe.is_none())
    }

    fn begin_killing(&mut self, now: u64) {
        self.phase = Phase::Killing { since: now, again_at: now, pause: KILL_PAUSES.0 };
    }

    /// Returns whether all processes are gone.
    fn kill_all(&mut self) -> bool {
        for _ in 0..MAX_ROUNDS {
            let round = self.tree.kill(&mut self.buffer);
            self.leader_end = self.leader_end.or_else(|| self.tree.leader_end());
            if round.seen == 0 && self.leader_end.is_some() {
                self.tree.reap_leader();
                if self.tree.is_gone() {
                    self.is_gone = true;
                    return true;
                }
            } else if round.reaped == 0 {
                // Killed processes need a moment. Their end wakes the guardian.
                return false;
            }
        }
        false
    }

    fn begin_draining(&mut self, now: u64) {
        if !self.is_gone {
            self.unkillable = self.tree.living(&mut self.buffer);
        }
        let from = if self.cause == Some(EndedBy::Task) { self.began_at } else { now };
        self.phase = Phase::Draining {
            until: (from + stretched_nanos(DRAIN_TIME)).max(now + MIN_DRAIN_TIME),
        };
    }

    /// Writes the exit record and tells the worker. Returns once no process is left, even if that takes forever.
    ///
    /// Releases the attempt's `lock`. If this guardian stays for another attempt, returns the resources to reuse.
    pub(crate) fn finish(mut self, lock: OwnedFd) -> Option<Kept> {
        if self.outputs.iter().any(|output| output.tail.total() > 0) {
            // Readers expect either all of these files or none.
            let _ = make_logs(self.directory.as_fd(), &mut self.outputs, &mut self.order);
        }
        for output in &mut self.outputs {
            output.pipe = None;
            output.join(&mut self.buffer);
        }
        let _ = unlinkat(&self.directory, TASK_FILE, AtFlags::empty());
        if self.is_gone {
            // The locks must be free before the worker hears of the end: it may start the next task that needs them.
            self.locks.clear();
        }
        let (summary, kills) = (self.summary(), self.oom_kills());
        let directory = self.directory.as_fd();
        // A connected worker stores the end within milliseconds, or else syncs the record itself. Without a worker, the
        // record is the only evidence.
        let is_synced = self.link.is_none();
        let written =
            record::encode(&mut self.buffer, &summary, kills, &self.unkillable, &self.outputs)
                .and_then(|record| self.draft.publish(directory, record, is_synced));
        if written.is_ok() {
            for output in &mut self.outputs {
                output.remove_segments(directory);
            }
            if self.cause == Some(EndedBy::Stop) {
                let _ = unlinkat(directory, STOPPING, AtFlags::empty());
            }
        }
        let _ = unlinkat(directory, SOCKET, AtFlags::empty());
        let is_clean = self.is_gone && self.cause == Some(EndedBy::Task) && summary.leftovers == 0;
        let may_stay =
            |heritage: &mut Heritage| is_clean && written.is_ok() && heritage.is_unchanged();
        if let Some(heritage) = self.heritage.take_if(may_stay) {
            let Watch { timer, signals, shutdown_signals, buffer, .. } = self;
            let children = self.tree.into_children();
            drop(lock);
            if let Some(link) = self.link.filter(|link| link.send(Message::Freed(summary))) {
                let (connection, heritage) = (link.socket, Some(heritage));
                return Some(Kept {
                    children,
                    timer,
                    signals,
                    shutdown_signals,
                    connection,
                    buffer,
                    heritage,
                });
            }
            let _ = self.draft.sync(directory);
            return None;
        }
        let heard = self.link.as_ref().is_some_and(|link| link.send(Message::Exited(summary)));
        if written.is_ok() && !is_synced && !heard {
            let _ = self.draft.sync(directory);
        }
        while !self.is_gone {
            // An unkillable process may still hold resources. So the guardian keeps the machine locks and the lock of
            // the attempt.
            let second = Timespec { tv_sec: 1, tv_nsec: 0 };
            let mut fds = [PollFd::new(&self.signals, PollFlags::empty())];
            let _ = poll(&mut fds, Some(&second));
            self.kill_all();
        }
        // The connection is closed last: a worker that sees it close may take the lock of the attempt.
        let link = self.link.take();
        drop((self, lock, link));
        None
    }

    fn summary(&self) -> Summary {
        let [stdout, stderr] = &self.outputs;
        let Used { user_micros, system_micros, max_rss_kib } = self.tree.used;
        Summary {
            ended_by: self.cause.unwrap_or(EndedBy::Stop),
            end: self.leader_end.unwrap_or(End::Unkillable),
            user_micros,
            system_micros,
            max_rss_kib,
            leftovers: self.tree.leftovers,
            unkillable: self.unkillable.len() as u64,
            stdout_bytes: stdout.tail.total(),
            stderr_bytes: stderr.tail.total(),
            started_micros: self.started_micros,
            ended_micros: wall_micros(),
        }
    }
}

/// The wall clock, for people to read.
pub(crate) fn wall_micros() -> u64 {
    let now = clock_gettime(ClockId::Realtime);
    u64::try_from(now.tv_sec).unwrap_or(0) * 1_000_000
        + u64::try_from(now.tv_nsec).unwrap_or(0) / 1000
}
