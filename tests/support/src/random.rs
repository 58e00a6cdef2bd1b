//! Random numbers that can be repeated.

use std::time::Duration;

/// Random numbers (xorshift). The test prints the seed.
pub struct Chance(u64);

impl Chance {
    pub fn new(seed: u64) -> Chance {
        println!("the seed is {seed}");
        Chance(seed)
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 % bound
    }

    pub fn wait(&mut self, most_millis: u64) {
        std::thread::sleep(Duration::from_micros(self.below(most_millis * 1000)));
    }

    pub fn one_of<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        let count = u64::try_from(all.len()).unwrap();
        (count > 0).then(|| all[usize::try_from(self.below(count)).unwrap()])
    }
}
