//! The last bytes of a stream, in bounded memory.

/// How many bytes of each stream are kept.
pub const TAIL_BYTES: usize = 2048;

/// The last [`TAIL_BYTES`] bytes of a stream, and its total length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tail {
    kept: Vec<u8>,
    total: u64,
}

impl Tail {
    /// The kept bytes, oldest first.
    pub fn bytes(&self) -> &[u8] {
        &self.kept
    }

    /// The number of bytes that were written in total.
    pub fn total(&self) -> u64 {
        self.total
    }

    /// The kept bytes as text. Invalid UTF-8 becomes U+FFFD. So does U+0000, which PostgreSQL cannot
    /// store.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.kept).replace('\0', "\u{fffd}")
    }

    /// An empty tail that never allocates again.
    pub(crate) fn with_room() -> Self {
        Self { kept: Vec::with_capacity(TAIL_BYTES), total: 0 }
    }

    /// The tail of a stream that another process has read.
    pub(crate) fn of(kept: Vec<u8>, total: u64) -> Self {
        Self { kept, total }
    }

    pub(crate) fn push(&mut self, chunk: &[u8]) {
        self.total = self.total.saturating_add(chunk.len() as u64);
        let chunk = &chunk[chunk.len().saturating_sub(TAIL_BYTES)..];
        let overflow = (self.kept.len() + chunk.len()).saturating_sub(TAIL_BYTES);
        self.kept.drain(..overflow);
        self.kept.extend_from_slice(chunk);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn keeps_the_end_whatever_the_chunks(
            chunks in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..3000), 0..8)
        ) {
            let mut tail = Tail::default();
            let mut with_room = Tail::with_room();
            let room = with_room.kept.as_ptr();
            for chunk in &chunks {
                tail.push(chunk);
                prop_assert!(tail.kept.capacity() <= 2 * TAIL_BYTES);
                with_room.push(chunk);
            }
            prop_assert_eq!(&with_room, &tail);
            prop_assert_eq!(with_room.kept.as_ptr(), room, "it has allocated");
            let all = chunks.concat();
            prop_assert_eq!(tail.bytes(), &all[all.len().saturating_sub(TAIL_BYTES)..]);
            prop_assert_eq!(tail.total(), all.len() as u64);
        }
    }

    #[test]
    fn text_replaces_a_cut_character_and_nul() {
        let mut tail = Tail::default();
        tail.push("é".repeat(1024).as_bytes());
        tail.push(b"\0");
        let text = tail.text();
        assert!(text.starts_with("\u{fffd}é"), "{text:?}");
        assert!(text.ends_with("é\u{fffd}"), "{text:?}");
        assert_eq!(text.chars().count(), 1025);
    }
}
