//! Compares the errors of tasks on different devices or hosts. The same error in two places is the fault of the tasks.

use serde::{Deserialize, Serialize};

use crate::domain::text::cause::is_out_of_memory;
use crate::domain::text::fnv::fnv;

/// Two resources can also be broken in the same way. So a shared error excuses only this many failures in a row.
const MAX_SHARED_STREAK: u32 = 10;
/// Long errors are cut at different words, depending on the numbers in them.
const COMPARED_WORDS: usize = 12;

/// A hash of an error without its device numbers, sizes and addresses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Symptom(u32);

impl Symptom {
    /// A lack of memory has many wordings, even within one framework.
    const OUT_OF_MEMORY: Symptom = Symptom(1);

    pub fn of(error: &str) -> Symptom {
        if is_out_of_memory(error) {
            return Symptom::OUT_OF_MEMORY;
        }
        let words = error.split_whitespace().filter(|word| !word.contains(char::is_numeric));
        Symptom(fnv(String::from_iter(words.take(COMPARED_WORDS)).as_bytes()) as u32)
    }

    /// Whether a resource is not to blame for the last of `streak` failures in a row, given the recent errors of the same family
    /// of tasks `elsewhere`. A sweep may have any number of rows that are too large.
    pub fn blames_tasks(self, streak: u32, elsewhere: &[Symptom]) -> bool {
        elsewhere.contains(&self) && (streak <= MAX_SHARED_STREAK || self == Symptom::OUT_OF_MEMORY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_compared_without_their_numbers() {
        for (one, other, is_same) in [
            ("bad lr 0.1 on cuda:0 at 0x7fab", "bad lr 1e-3 on cuda:2 at 0x7c00", true),
            ("CUDA out of memory. Tried to allocate 2 GiB", "CUBLAS_STATUS_ALLOC_FAILED", true),
            ("ValueError: bad lr", "ValueError: bad seed", false),
            ("", "uncorrectable ECC error", false),
        ] {
            assert_eq!(Symptom::of(one) == Symptom::of(other), is_same, "{one} / {other}");
        }
    }
}
