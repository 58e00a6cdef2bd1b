//! Lets generic code be compiled once instead of for each type, which saves build time and program size.

use std::any::Any;
use std::cmp::Ordering;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

pub(crate) type AnyValue = Box<dyn Any + Send>;

/// Takes a `T` out of the box in which it has travelled through channels and futures, and converts their error `E` to `F`.
#[must_use]
pub(crate) struct Typed<'a, T, E, F = E> {
    result: BoxFuture<'a, Result<AnyValue, E>>,
    output: PhantomData<fn() -> (T, F)>,
}

impl<'a, T, E, F> Typed<'a, T, E, F> {
    /// The value of `result` must be a `T`.
    pub(crate) fn new(result: BoxFuture<'a, Result<AnyValue, E>>) -> Self {
        Typed { result, output: PhantomData }
    }

    pub(crate) fn err_into<G>(self) -> Typed<'a, T, E, G> {
        Typed::new(self.result)
    }
}

impl<T: 'static, E, F: From<E>> Future for Typed<'_, T, E, F> {
    type Output = Result<T, F>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Result<T, F>> {
        match ready!(self.result.as_mut().poll(context))?.downcast() {
            Ok(value) => Poll::Ready(Ok(*value)),
            Err(_) => unreachable!("the caller of `new` has boxed a value of this type"),
        }
    }
}

/// Stable sorts that share their code. Those of the standard library add 4 kB to the program at each call.
pub trait Sort<T> {
    /// As [`slice::sort_by`].
    fn sort_with(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// As [`slice::sort_by_key`].
    fn sort_on<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.sort_with(|a, b| key(a).cmp(&key(b)));
    }

    /// As [`slice::sort_by_cached_key`].
    fn sort_on_cached<K: Ord>(&mut self, key: impl FnMut(&T) -> K);
}

impl<T> Sort<T> for [T] {
    fn sort_with(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = order(self.len(), &mut |a, b| compare(&self[a], &self[b]));
        arrange(order, &mut |a, b| self.swap(a, b));
    }

    fn sort_on_cached<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        let keys: Vec<K> = self.iter().map(key).collect();
        arrange(order(keys.len(), &mut |a, b| keys[a].cmp(&keys[b])), &mut |a, b| self.swap(a, b));
    }
}

/// For each position, the index of the item that belongs there.
fn order(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by(|a, b| compare(*a, *b));
    order
}

/// Follows each cycle of the permutation.
fn arrange(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut at = start;
        loop {
            let from = std::mem::replace(&mut order[at], at);
            if from == start || from == at {
                break;
            }
            swap(at, from);
            at = from;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Sort;

    proptest! {
        #[test]
        fn sorts_equal_those_of_the_standard_library(items: Vec<(u8, u8)>) {
            let [mut expected, mut plain, mut cached] = [(); 3].map(|()| items.clone());
            expected.sort_by_key(|item| item.0 % 8);
            plain.sort_on(|item| item.0 % 8);
            cached.sort_on_cached(|item| item.0 % 8);
            prop_assert_eq!((&plain, &cached), (&expected, &expected));
        }
    }
}
