//! Writes one value for the shells that will read it.
//!
//! A value is quoted in place only where nothing but quotes precede it. After anything else, such as a here-document or a command
//! substitution, it goes into a variable. So if the parser misreads such a line, the shell still never parses the value.

use std::sync::Arc;

use crate::domain::batch::BatchRefusal;

/// Linux passes no longer argument to a program.
pub(super) const MAX_LINE_BYTES: usize = 128 << 10;
const ENDS_DOCUMENT: &str = "in a here-document that it could end";

/// The values that a place accepts, from the strictest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Accepts {
    /// Arithmetic would evaluate the variable that a word names.
    Numbers,
    Word,
    /// Also spaces, and the empty value.
    Words,
}

impl Accepts {
    fn admits(self, value: &str) -> bool {
        let is_word = || !value.is_empty() && !value.starts_with('=') && has_only(value, ",=");
        let is_name = |part: &str| part.starts_with(|c: char| !c.is_ascii_digit());
        match self {
            Accepts::Numbers => {
                is_word() && !value.split(|c: char| !c.is_alphanumeric() && c != '_').any(is_name)
            }
            Accepts::Word => is_word(),
            Accepts::Words => has_only(value, " ,="),
        }
    }
}

fn has_only(value: &str, others: &str) -> bool {
    value.chars().all(|c| c.is_alphanumeric() || "_./:@%+-".contains(c) || others.contains(c))
}

/// A place where quotes do not protect a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hazard {
    pub accepts: Accepts,
    /// For the error, such as `in an arithmetic expression`.
    pub place: &'static str,
    /// Whether the text is known to be evaluated. If not, `--env` lets the user pass any value.
    pub is_certain: bool,
}

impl Hazard {
    pub const ARITHMETIC: Hazard =
        Hazard::code("in an arithmetic expression").accepting(Accepts::Numbers);

    pub const UNKNOWN: Hazard = Hazard::doubt("in a command with invalid or unusual shell syntax");
    pub const SPLIT: Hazard =
        Hazard::doubt("through a $NAME or $(…) that has no double quotes around it");

    pub const fn code(place: &'static str) -> Hazard {
        Hazard { accepts: Accepts::Word, place, is_certain: true }
    }

    pub const fn doubt(place: &'static str) -> Hazard {
        Hazard { is_certain: false, ..Hazard::code(place) }
    }

    pub const fn accepting(self, accepts: Accepts) -> Hazard {
        Hazard { accepts, ..self }
    }
}

/// The quotes around a placeholder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Quotes {
    None,
    Single,
    /// `$'…'`.
    DollarSingle,
    /// Also a here-document.
    Double,
    /// Nothing can be quoted here, so the placeholder has a [`Hazard`].
    Impossible,
}

/// Where a placeholder is in the line of one shell.
#[derive(Debug, Clone)]
pub(super) struct Position {
    pub quotes: Quotes,
    /// Whether only quotes precede it, which all shells read alike.
    pub is_simple: bool,
    /// Whether a bare value would merge with its neighbours, as in `$dir{x}` and `{x}>file`.
    pub is_tight: bool,
    /// Whether it is inside `[[ ]]`, where a bare `-n` is an operator.
    pub is_in_test: bool,
}

/// How to write the values of one placeholder.
#[derive(Debug, Clone, Default)]
pub(crate) struct Quoting {
    /// One for each shell that reads it, from the outermost.
    pub(super) positions: Vec<Position>,
    pub(super) hazard: Option<Hazard>,
    /// The words after each `<<` in its argument. They may end a here-document, also in code that we do not parse.
    pub(super) delimiters: Arc<[String]>,
    /// The delimiters that it could form together with the rest of its line.
    pub(super) partial_delimiters: Vec<String>,
}

impl Quoting {
    /// Whether a value stays text if it is pasted in as it is, as in the command of a custom kind.
    pub fn admits_unquoted(&self, value: &str) -> bool {
        let of_shells = self.positions.iter().map(|position| match position.quotes {
            Quotes::None => Accepts::Word,
            _ => Accepts::Words,
        });
        let hazard = self.hazard.filter(|hazard| hazard.is_certain || *hazard == Hazard::UNKNOWN);
        of_shells.chain(hazard.map(|hazard| hazard.accepts)).all(|accepts| accepts.admits(value))
    }

    /// The text for the placeholder with this index. `assignments` go before the line.
    pub fn write(
        &self,
        index: usize,
        value: &str,
        assignments: &mut String,
    ) -> Result<String, BatchRefusal> {
        let refused = |place| Err(BatchRefusal::Unquotable { value: value.into(), place });
        if let Some(hazard) = self.hazard.filter(|hazard| !hazard.accepts.admits(value)) {
            return refused(hazard.place);
        }
        if self.hazard.is_some() && self.delimiters.iter().any(|delimiter| delimiter == value) {
            return refused(ENDS_DOCUMENT);
        }
        let may_end = self.partial_delimiters.iter().any(|delimiter| delimiter.contains(value));
        let mut text = value.to_owned();
        for (depth, position) in self.positions.iter().enumerate().rev() {
            let Position { quotes, is_simple, is_tight, is_in_test } = *position;
            let is_tight = is_tight || is_in_test && value.starts_with('-');
            if text.len() > MAX_LINE_BYTES {
                return refused("in a shell line, which holds at most 128 KiB");
            }
            if may_end && (depth > 0 || quotes == Quotes::Impossible) {
                return refused(ENDS_DOCUMENT);
            }
            let is_bare = !is_tight && !may_end && !text.is_empty() && has_only(&text, "");
            let escaped = || text.replace('\'', r"'\''");
            // A nested shell cannot see our variables. Words cannot inject a command, even if we misread the line.
            let is_harmless = depth > 0 && Accepts::Words.admits(value);
            text = match quotes {
                _ if is_bare => continue,
                Quotes::Impossible => continue,
                Quotes::None if is_simple || is_harmless => format!("'{}'", escaped()),
                Quotes::Single if is_simple || is_harmless => escaped(),
                Quotes::Double if is_simple => format!("\"'{}'\"", escaped()),
                _ if is_harmless && !is_tight && text == value => continue,
                // In double quotes and here-documents alike, an empty expansion ends the name of a variable.
                Quotes::Double if is_harmless && text == value => format!("${{0+}}{text}"),
                _ if depth > 0 => return refused("at this place of a nested `sh -c`"),
                _ => {
                    let variable = format!("_leasehold_{}", index + 1);
                    assignments.extend([&variable, "='", &escaped(), "'; "]);
                    match quotes {
                        Quotes::None => format!("\"${{{variable}}}\""),
                        Quotes::Single => format!("'\"${{{variable}}}\"'"),
                        Quotes::DollarSingle => format!("'\"${{{variable}}}\"$'"),
                        _ => format!("${{{variable}}}"),
                    }
                }
            };
        }
        Ok(text)
    }
}
