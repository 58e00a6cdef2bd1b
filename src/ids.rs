//! The source of ids. The rest of the crate gets ids only from here, so that tests can predict them.

use std::fmt;

use uuid::{Builder, Uuid};

use crate::domain::erased::Sort;

/// Creates ids.
pub trait IdSource: fmt::Debug + Send + Sync {
    /// The id of a task: a version 4 UUID, 36 lower-case characters with hyphens (ADR-0071 D2).
    fn task_id(&self) -> String;

    /// The ids of `count` tasks, in ascending order.
    fn sorted_task_ids(&self, count: usize) -> Vec<String> {
        let mut ids: Vec<String> = (0..count).map(|_| self.task_id()).collect();
        ids.sort_unstable();
        ids
    }

    /// The id of a transition: 32 lower-case hex digits.
    fn transition_id(&self) -> String;

    /// Eight hex digits for one start of a worker. Each restart gets new ones.
    fn incarnation(&self) -> String;

    /// The id of a row in lionagi's `invocations`: 12 hex digits.
    fn invocation_id(&self) -> String;
}

/// Random ids. The ids of transitions are in time order (UUID version 7), which keeps their index compact.
#[derive(Debug, Clone, Copy, Default)]
pub struct RandomIds;

#[expect(clippy::disallowed_methods, reason = "this is the one place that makes random ids")]
impl IdSource for RandomIds {
    fn task_id(&self) -> String {
        Uuid::new_v4().to_string()
    }

    fn sorted_task_ids(&self, count: usize) -> Vec<String> {
        // `new_v4` makes a system call for each id.
        let mut random = vec![[0; 16]; count];
        let mut ids: Vec<Uuid> = match getrandom::fill(random.as_flattened_mut()) {
            Ok(()) => {
                random.into_iter().map(|it| Builder::from_random_bytes(it).into_uuid()).collect()
            }
            Err(_) => (0..count).map(|_| Uuid::new_v4()).collect(),
        };
        ids.sort_on(Uuid::as_u128);
        ids.iter().map(Uuid::to_string).collect()
    }

    fn transition_id(&self) -> String {
        Uuid::now_v7().simple().to_string()
    }

    fn incarnation(&self) -> String {
        Uuid::new_v4().simple().to_string()[..8].to_owned()
    }

    fn invocation_id(&self) -> String {
        Uuid::new_v4().simple().to_string()[..12].to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorted_ids_are_distinct_and_have_the_form_of_single_ones() {
        for count in [0, 1, 1000] {
            let ids = RandomIds.sorted_task_ids(count);
            assert_eq!(ids.len(), count);
            assert!(ids.is_sorted_by(|a, b| a < b), "{ids:?}");
            for id in ids {
                let parsed = Uuid::parse_str(&id).unwrap();
                assert_eq!(parsed.get_version_num(), 4);
                assert_eq!(parsed.hyphenated().to_string(), id);
            }
        }
    }
}
