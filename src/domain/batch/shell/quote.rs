//! Writes one value for the shells that will read it.
//!
//! A value is quoted in place only where nothing but quotes precede it. After anything else, such as a here-document or a command
//! substitution, it goes into a variable. So if the parser misreads such a line, the shell still never parses the value.

use std::sync::Arc;

use super::hazard::{Accepts, Hazard, Reading, Surroundings, has_only};
use crate::domain::batch::BatchRefusal;

/// Linux passes no longer argument to a program.
pub(super) const MAX_LINE_BYTES: usize = 128 << 10;
const ENDS_DOCUMENT: &str = "in a here-document that it could end";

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

/// How a value that is not refused may still fail to arrive as it is.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Change {
    /// It may be split or expanded at this place.
    Split(&'static str),
    ExpandedByMake,
    RunByMake,
}

/// How to write the values of one placeholder.
#[derive(Debug, Clone, Default)]
pub(crate) struct Quoting {
    /// One for each shell that reads it, from the outermost.
    pub(super) positions: Vec<Position>,
    /// The places that its value reaches.
    pub(super) hazards: Vec<Hazard>,
    pub(super) is_inherited_by_make: bool,
    pub(super) around: Surroundings,
    /// The words after each `<<` in its argument. They may end a here-document, also in code that we do not parse.
    pub(super) delimiters: Arc<[String]>,
    /// The delimiters that it could form together with the rest of its line.
    pub(super) partial_delimiters: Vec<String>,
}

impl Quoting {
    /// Whether a value could execute something if it is pasted in as it is, as in the command of a custom kind.
    pub fn could_execute_unquoted(&self, value: &str) -> bool {
        let of_shells = self.positions.iter().map(|position| match position.quotes {
            Quotes::None => Hazard::UNKNOWN,
            _ => Hazard::UNKNOWN.accepting(Accepts::Words),
        });
        let known = self.hazards.iter().filter(|it| it.is_certain || **it == Hazard::UNKNOWN);
        of_shells.chain(known.copied()).any(|hazard| hazard.could_execute(value, self.around))
    }

    pub fn is_exposed(&self) -> bool {
        !self.hazards.is_empty() || self.is_inherited_by_make
    }

    pub fn change(&self, value: &str) -> Option<Change> {
        if self.is_inherited_by_make && Hazard::MAKE.could_execute(value, self.around) {
            return Some(Change::RunByMake);
        }
        let reaches_make = self.is_inherited_by_make || self.hazards.contains(&Hazard::MAKE);
        if reaches_make && value.split("$$").any(|part| part.contains('$')) {
            return Some(Change::ExpandedByMake);
        }
        let is_known = self.hazards.iter().any(|hazard| hazard.is_certain);
        let mut likely = self.hazards.iter().filter(|hazard| hazard.is_certain == is_known);
        likely.find(|hazard| hazard.may_change(value)).map(|hazard| Change::Split(hazard.place))
    }

    /// The text for the placeholder with this index. `assignments` go before the line. A value that `is_trusted` may execute
    /// something.
    pub fn write(
        &self,
        index: usize,
        value: &str,
        is_trusted: bool,
        assignments: &mut String,
    ) -> Result<String, BatchRefusal> {
        let refuse = |place| match is_trusted {
            true => Ok(()),
            false => Err(BatchRefusal::Unquotable { value: value.into(), place }),
        };
        if let Some(hazard) = self.hazards.iter().find(|it| it.could_execute(value, self.around)) {
            refuse(hazard.place)?;
        }
        if !self.hazards.is_empty() && self.delimiters.iter().any(|delimiter| delimiter == value) {
            refuse(ENDS_DOCUMENT)?;
        }
        let may_end = self.partial_delimiters.iter().any(|delimiter| delimiter.contains(value));
        let mut text = value.to_owned();
        for (depth, position) in self.positions.iter().enumerate().rev() {
            let Position { quotes, is_simple, is_tight, is_in_test } = *position;
            let is_tight = is_tight || is_in_test && value.starts_with('-');
            if text.len() > MAX_LINE_BYTES {
                let why = "a shell line holds at most 128 KiB: move long values into files";
                return Err(BatchRefusal::Parameters(why.into()));
            }
            if may_end && (depth > 0 || quotes == Quotes::Impossible) {
                refuse(ENDS_DOCUMENT)?;
            }
            let is_bare = !is_tight && !may_end && !text.is_empty() && has_only(&text, "");
            let escaped = || text.replace('\'', r"'\''");
            // A nested shell cannot see our variables. Such a value cannot inject a command, even if we misread the line.
            let is_harmless =
                depth > 0 && !Reading::String("'\"}").could_execute(value, self.around);
            text = match quotes {
                _ if is_bare => continue,
                Quotes::Impossible => continue,
                Quotes::None if is_simple || is_harmless => format!("'{}'", escaped()),
                Quotes::Single if is_simple || is_harmless => escaped(),
                Quotes::Double if is_simple => format!("\"'{}'\"", escaped()),
                _ if is_harmless && !is_tight && text == value => continue,
                // In double quotes and here-documents alike, an empty expansion ends the name of a variable.
                Quotes::Double if is_harmless && text == value => format!("${{0+}}{text}"),
                _ if depth > 0 => {
                    refuse("at this place of a nested `sh -c`")?;
                    match quotes {
                        Quotes::None => format!("'{}'", escaped()),
                        Quotes::Single => escaped(),
                        _ => continue,
                    }
                }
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
