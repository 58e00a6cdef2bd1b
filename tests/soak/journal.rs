//! Judges the file in which tasks record their attempts, and the test its faults.
//!
//! The kernel puts appended lines into one order, so neither a clock nor the store has to be trusted.
//!
//! | line | meaning |
//! |---|---|
//! | `start TASK ATTEMPT`, `end TASK ATTEMPT CODE` | written by the task |
//! | `overlap …`, `over-limit …` | the task found a lock taken that should be free |
//! | `cause TASK`, `cause *`, `healed` | between these, a fault may cost this task, or any, its attempt |
//! | `settled TASK` | the store has shown its outcome, so no fault excuses another start |
//! | `paused`, `resumed` | between these, nothing may start |
//! | `round NUMBER FAULTS` | for whoever reads the file after a failure |

use std::collections::HashMap;

/// The `max_failures` of tasks that fail.
pub(crate) const MAX_FAILURES: u32 = 2;

/// What one task has done.
#[derive(Debug, Default, Clone)]
pub(crate) struct Record {
    /// The numbers of its first and last line, or 0 if it never started.
    pub(crate) first_line: usize,
    pub(crate) last_line: usize,
    /// The exit code of its last attempt, if that reached its end.
    pub(crate) code: Option<i32>,
    pub(crate) failures: u32,
    /// Failures that a fault may have kept from the store.
    uncertain_failures: u32,
    attempt: u32,
    has_cause: bool,
    is_settled: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Journal {
    tasks: HashMap<String, Record>,
    lines: usize,
    cause: Option<String>,
    is_paused: bool,
    pub(crate) starts: usize,
    pub(crate) retries: usize,
    /// Repeated starts that a fault excuses.
    pub(crate) reruns: usize,
}

impl Journal {
    pub(crate) fn of(&self, task: &str) -> Record {
        self.tasks.get(task).cloned().unwrap_or_default()
    }

    /// Reads the next line, and fails if it breaks a guarantee.
    pub(crate) fn read(&mut self, line: &str) -> Result<(), &'static str> {
        self.lines += 1;
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["start", task, attempt] => self.start(task, attempt.parse().unwrap())?,
            ["end", task, attempt, code] => {
                let record = self.tasks.entry(task.into()).or_default();
                if attempt.parse() != Ok(record.attempt) || record.is_settled {
                    return Err("an attempt ran on after it was over");
                }
                (record.code, record.last_line) = (code.parse().ok(), self.lines);
                record.failures += u32::from(code != "0");
            }
            ["cause", cause] => {
                let hit = self.tasks.iter_mut().filter(|(task, _)| cause == "*" || cause == *task);
                hit.for_each(|(_, record)| record.has_cause = true);
                self.cause = Some(cause.into());
            }
            ["round", ..] => {}
            ["healed"] => self.cause = None,
            ["settled", task] => self.tasks.entry(task.into()).or_default().is_settled = true,
            [state @ ("paused" | "resumed")] => self.is_paused = state == "paused",
            ["overlap", ..] => return Err("two copies of a task ran at once"),
            ["over-limit", ..] => return Err("more tasks ran than their limit allows"),
            _ => return Err("the line is malformed"),
        }
        Ok(())
    }

    fn start(&mut self, task: &str, attempt: u32) -> Result<(), &'static str> {
        let record = self.tasks.entry(task.into()).or_default();
        let has_failed = record.code.is_some_and(|code| code != 0);
        if record.is_settled {
            return Err("a task started after its outcome was stored");
        } else if self.is_paused {
            return Err("a task started while the queue was paused");
        } else if attempt <= record.attempt {
            return Err("an attempt number was used again");
        } else if record.first_line == 0 {
            record.first_line = self.lines;
        } else if record.has_cause {
            self.reruns += 1;
            record.uncertain_failures += u32::from(has_failed);
        } else if has_failed && record.failures - record.uncertain_failures < MAX_FAILURES {
            self.retries += 1;
        } else {
            return Err("a task ran again without a cause");
        }
        self.starts += 1;
        record.has_cause = self.cause.as_ref().is_some_and(|cause| cause == "*" || cause == task);
        (record.attempt, record.code, record.last_line) = (attempt, None, self.lines);
        Ok(())
    }
}

#[test]
fn the_journal_accepts_only_reruns_with_a_cause() {
    let judge = |lines: &str| {
        let mut journal = Journal::default();
        lines.split(", ").try_for_each(|line| journal.read(line))
    };
    for right in [
        "start a 1, end a 1 3, start a 2, end a 2 0, settled a",
        "start a 1, cause a, healed, start a 2, end a 2 0",
        "cause *, start a 1, end a 1 0, healed, start a 3",
        "start a 1, end a 1 3, cause *, healed, start a 2, end a 2 3, start a 3, end a 3 3",
    ] {
        assert_eq!(judge(right), Ok(()), "{right}");
    }
    for wrong in [
        "start a 1, start a 2",
        "start a 1, end a 1 0, start a 2",
        "start a 1, end a 1 3, start a 2, end a 2 3, start a 3",
        "start a 1, cause b, healed, start a 2",
        "cause *, healed, start a 1, start a 2",
        "start a 1, cause *, healed, start a 2, start a 3",
        "start a 1, end a 1 0, settled a, cause *, start a 2",
        "start a 1, cause *, start a 1",
        "start a 1, cause *, start a 2, end a 1 0",
        "paused, start a 1",
        "overlap a 2",
        "over-limit a 1",
    ] {
        assert!(judge(wrong).is_err(), "{wrong}");
    }
}
