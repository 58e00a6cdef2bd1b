//! How a worker reacts to an answer, or to a missing one.

use super::flaws::Flaw;
use super::protocol::Protocol;
use super::requests::{Answer, Op, Request};
use super::world::{Attempt, Held, Status, Time, Worker, World};
use super::world::{End, MAX_ATTEMPTS};

impl Protocol {
    pub fn deliver(&self, w: &mut World, request: Request, answer: Answer) {
        let Request { from, sent, op, .. } = request;
        match op {
            // The sender is dead, but its EXTEND message still reaches the guardian.
            Op::Renew { attempt } | Op::Adopt { attempt, .. } if !request.awaited => {
                self.extend_from(w, from, attempt, sent);
            }
            Op::Claim => {
                if answer.changed {
                    let read_later = self.has(Flaw::AttemptReadLater);
                    let attempt = if read_later { w.row.attempt } else { answer.attempt };
                    let kill_deadline =
                        self.first_deadline(from, self.kill_deadline(w, from, sent));
                    w.hold(from, attempt, Some(Held::Claimed { kill_deadline }));
                }
            }
            Op::Renew { attempt } if answer.changed => self.extend_from(w, from, attempt, sent),
            Op::Renew { attempt } => self.renewal_refused(w, from, attempt),
            Op::Adopt { attempt, .. } => {
                self.adoption_answered(w, from, attempt, sent, answer.changed);
            }
            Op::Finish { attempt, for_old_owner, .. } => {
                // The write for an old owner changed no row, so the worker reads the row again. If this attempt is
                // still running, a late adoption has changed the owner. Then the worker tries again.
                let reads_again = for_old_owner && !self.has(Flaw::ZeroRowsMeansLost);
                if answer.changed || !reads_again || !w.row.runs(attempt) {
                    self.close(w, from, attempt);
                }
            }
        }
    }

    /// The renewal changed no row. The task was cancelled, or the lease is lost. The worker stops the task and stores
    /// nothing.
    fn renewal_refused(&self, w: &mut World, worker: Worker, attempt: Attempt) {
        let cancelled = w.row.status == Status::Cancelled;
        let why = if cancelled { End::Cancel } else { End::Stopped };
        self.stop_tree(w, worker, attempt, why);
        self.end_check(w, attempt);
        self.close(w, worker, attempt);
    }

    fn adoption_answered(
        &self,
        w: &mut World,
        worker: Worker,
        attempt: Attempt,
        sent: Time,
        changed: bool,
    ) {
        let Some(Held::AdoptionSent { unanswered }) = w.held(worker, attempt) else {
            return;
        };
        if changed {
            self.adoption_succeeded(w, worker, attempt, sent);
        } else if self.has(Flaw::ZeroRowsMeansLost) {
            self.stop_unowned(w, worker, attempt);
        } else {
            w.hold(worker, attempt, Some(Held::AdoptionUnknown { unanswered }));
        }
    }

    /// No answer came. The database may have applied the request, may apply it later, or may never get it.
    pub fn give_up(&self, w: &mut World, request: Request) {
        let Request { from, sent, op, .. } = request;
        match op {
            // No guardian was started. If the claim succeeded after all, the task is requeued later.
            Op::Claim => {}
            // The lease may still be valid. The task runs on until the kill deadline.
            Op::Renew { attempt } => {
                if self.has(Flaw::RenewalUnknownMeansLost) {
                    self.stop_tree(w, from, attempt, End::Stopped);
                    self.close(w, from, attempt);
                }
            }
            Op::Adopt { attempt, .. } => {
                let Some(Held::AdoptionSent { unanswered }) = w.held(from, attempt) else {
                    return;
                };
                match self.flaw {
                    Flaw::LostAnswerMeansLost => self.stop_unowned(w, from, attempt),
                    Flaw::LostAnswerMeansWon => self.adoption_succeeded(w, from, attempt, sent),
                    _ => {
                        let unanswered = unanswered.or(Some(sent));
                        w.hold(from, attempt, Some(Held::AdoptionUnknown { unanswered }));
                    }
                }
            }
            // The state stays `Ended`, so the worker sends the write again.
            Op::Finish { .. } => {}
        }
    }

    /// The database answers B1 in the same step, and B1 removes its attempt directories at once. Machine A already
    /// shows the effects of slow answers.
    pub fn answer_b1_at_once(&self, w: &mut World) {
        while let Some(n) = w.requests.iter().position(|r| r.from == Worker::B1) {
            let request = w.requests.remove(n);
            let changed = self.apply(w, request);
            let attempt = w.row.attempt;
            self.deliver(w, request, Answer { changed, attempt });
        }
        for attempt in 1..=MAX_ATTEMPTS {
            if w.held(Worker::B1, attempt) == Some(Held::Closed) {
                self.remove_directory(w, Worker::B1, attempt);
            }
        }
    }
}
