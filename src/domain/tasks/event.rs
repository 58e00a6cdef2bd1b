//! Events: what happened to the tasks of a store, in one ordered feed.
//!
//! An [`EventId`] is also a cursor: a reader continues after the last event that it has seen.

use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};
use thiserror::Error;

/// The id of an event. Later events have greater ids.
///
/// Programs see an id as opaque text of 5 to 35 characters. Sorting these texts sorts the ids.
///
/// ```
/// use leasehold::types::EventId;
/// let id: EventId = "a0-b1f".parse().unwrap();
/// assert_eq!((id, id.to_string()), (EventId { stamp: 0, number: 31 }, "a0-b1f".to_owned()));
/// assert!(id < "a0-c100".parse().unwrap());
/// assert!("31".parse::<EventId>().is_err());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EventId {
    /// The first sort key, never negative. On SQLite it is 0, on PostgreSQL it comes from transaction ids.
    pub stamp: i64,
    /// The second sort key, never negative.
    pub number: i64,
}

/// The text is not an [`EventId`].
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{0:?} is not an event id: give an id that `leasehold events` has printed")]
pub struct InvalidEventId(String);

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", sortable(self.stamp), sortable(self.number))
    }
}

impl FromStr for EventId {
    type Err = InvalidEventId;

    fn from_str(text: &str) -> Result<EventId, InvalidEventId> {
        let read = |text: &str| {
            let (stamp, number) = text.split_once('-')?;
            Some(EventId { stamp: parse_sortable(stamp)?, number: parse_sortable(number)? })
        };
        read(text).ok_or_else(|| InvalidEventId(text.into()))
    }
}

impl Serialize for EventId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Writes hex digits after a letter that gives their count. So the texts sort like the numbers.
fn sortable(number: i64) -> String {
    let digits = format!("{number:x}");
    let count = u8::try_from(digits.len()).unwrap_or(u8::MAX);
    format!("{}{digits}", char::from(b'a' + count - 1))
}

/// Accepts only the text that [`sortable`] writes.
fn parse_sortable(text: &str) -> Option<i64> {
    let digits = text.get(1..)?;
    let number = i64::from_str_radix(digits, 16).ok()?;
    (number >= 0 && sortable(number) == text).then_some(number)
}

/// Why a reader cannot continue after its cursor. The feed refuses instead of skipping events.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum CursorRefusal {
    /// The store has no such event.
    #[error(
        "the store never had the event {after}: the cursor belongs to another store, or this store was restored from a backup; read the tasks again, and start without a cursor"
    )]
    Unknown {
        /// The cursor.
        after: EventId,
    },
    /// Events after the cursor were removed.
    #[error(
        "the events after {after} were removed, up to {removed}: read the tasks again, and continue after {removed}"
    )]
    Removed {
        /// The cursor.
        after: EventId,
        /// The last removed event.
        removed: EventId,
    },
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_id_has_one_text() {
        for text in
            ["", "-", "a0", "a0-", "a0-a0 ", "b0-a0", "b00-a0", "a0-bff0", "A0-a0", "a0-a0-a0"]
        {
            assert!(text.parse::<EventId>().is_err(), "{text:?}");
        }
        for text in ["a0-b1F", "a0-a+", "b+1-a0", "a0-b-1", "é0-a0", "a0-pffffffffffffffff"] {
            assert!(text.parse::<EventId>().is_err(), "{text:?}");
        }
        let last = EventId { stamp: i64::MAX, number: i64::MAX };
        assert_eq!(last.to_string(), "p7fffffffffffffff-p7fffffffffffffff");
        assert_eq!(serde_json::to_value(last).unwrap(), last.to_string());
    }

    fn any_id() -> impl Strategy<Value = EventId> {
        let number = || (0..=i64::MAX, 0..63u32).prop_map(|(number, shift)| number >> shift);
        (number(), number()).prop_map(|(stamp, number)| EventId { stamp, number })
    }

    proptest! {
        #[test]
        fn texts_round_trip_and_sort_like_ids(one in any_id(), other in any_id()) {
            prop_assert_eq!(one.to_string().parse(), Ok(one));
            prop_assert_eq!(one.cmp(&other), one.to_string().cmp(&other.to_string()));
            let near = EventId { number: other.number, ..one };
            prop_assert_eq!(one.cmp(&near), one.to_string().cmp(&near.to_string()));
        }
    }
}
