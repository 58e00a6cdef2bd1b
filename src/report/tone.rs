//! What a piece of text means, apart from its colour.

/// The meaning of a piece of text, from which a terminal can choose its colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Tone {
    /// The headline.
    Strong,
    /// Headings and details.
    Faint,
    /// A success.
    Good,
    /// Something that waits or needs attention.
    Warning,
    /// A failure.
    Bad,
    /// Something that is running.
    Active,
}
