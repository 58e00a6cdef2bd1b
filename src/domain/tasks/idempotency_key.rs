//! Idempotency keys.

use thiserror::Error;

/// The longest idempotency key, in characters.
pub const LONGEST_KEY: usize = 255;

/// An idempotency key: 1 to 255 visible characters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdempotencyKey(String);

/// What is wrong with an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("an idempotency key has 1 to {LONGEST_KEY} visible characters and no spaces: {0}")]
pub struct InvalidKey(pub(crate) String);

impl IdempotencyKey {
    /// Checks a key.
    ///
    /// # Errors
    /// The key is not valid.
    ///
    /// ```
    /// use leasehold::types::IdempotencyKey;
    /// assert!(IdempotencyKey::check("schedule:7:1700000000").is_ok());
    /// assert!(IdempotencyKey::check("").is_err());
    /// assert!(IdempotencyKey::check("two words").is_err());
    /// ```
    pub fn check(text: &str) -> Result<IdempotencyKey, InvalidKey> {
        let problem = match text.chars().count() {
            0 => "it is empty".to_owned(),
            length if length > LONGEST_KEY => format!("it has {length} characters"),
            _ => match text.chars().find(|character| is_invisible(*character)) {
                Some(character) => format!("it contains U+{:04X}", u32::from(character)),
                None => return Ok(IdempotencyKey(text.to_owned())),
            },
        };
        Err(InvalidKey(problem))
    }

    /// The key.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Refused in keys, so that two keys that look the same are the same.
fn is_invisible(character: char) -> bool {
    character.is_whitespace()
        || character.is_control()
        || matches!(
            character,
            '\u{ad}'
                | '\u{34f}'
                | '\u{61c}'
                | '\u{115f}'..='\u{1160}'
                | '\u{17b4}'..='\u{17b5}'
                | '\u{180b}'..='\u{180f}'
                | '\u{200b}'..='\u{200f}'
                | '\u{202a}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{3164}'
                | '\u{fe00}'..='\u{fe0f}'
                | '\u{feff}'
                | '\u{ffa0}'
                | '\u{fff0}'..='\u{fffb}'
                | '\u{e0000}'..='\u{e0fff}'
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_short_and_visible() {
        let longest = "é".repeat(LONGEST_KEY);
        for key in ["k", "schedule:1:2", "a/b?c=d&e", "日本", longest.as_str()] {
            assert_eq!(IdempotencyKey::check(key).unwrap().as_str(), key);
        }
        let longer = "é".repeat(LONGEST_KEY + 1);
        for key in ["", " ", "a b", "a\n", "\u{0}", "a\u{200b}", "a\u{feff}", "\u{202e}x", &longer]
        {
            assert!(IdempotencyKey::check(key).is_err(), "{key:?}");
        }
    }
}
