//! Answers that are costly to get, and good for a second.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::Hash;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, Shared};

const GOOD_FOR: Duration = Duration::from_secs(1);
/// Older answers are dropped.
const KEPT_FOR: Duration = Duration::from_secs(600);
const MAX_ANSWERS: usize = 100;

/// Callers that ask the same question within a second share one answer, even if it is still being computed.
pub(crate) struct Recent<K, V>(RefCell<HashMap<K, Asked<V>>>);

struct Asked<V> {
    at: Instant,
    answer: Shared<LocalBoxFuture<'static, V>>,
}

impl<K, V> Default for Recent<K, V> {
    fn default() -> Self {
        Recent(RefCell::default())
    }
}

impl<K: Eq + Hash, V: Clone + 'static> Recent<K, V> {
    /// `ask` gets the previous answer, if there is one.
    pub fn get<F: Future<Output = V> + 'static>(
        &self,
        question: K,
        ask: impl FnOnce(Option<V>) -> F,
    ) -> Shared<LocalBoxFuture<'static, V>> {
        let mut all = self.0.borrow_mut();
        let previous = match all.get(&question) {
            Some(asked) if asked.at.elapsed() < GOOD_FOR => return asked.answer.clone(),
            asked => asked.and_then(|asked| asked.answer.peek().cloned()),
        };
        let max_age = if all.len() < MAX_ANSWERS { KEPT_FOR } else { GOOD_FOR };
        all.retain(|_, asked| asked.at.elapsed() < max_age);
        let answer = ask(previous).boxed_local().shared();
        all.insert(question, Asked { at: Instant::now(), answer: answer.clone() });
        answer
    }
}
