//! The places where quotes do not protect a value, and which values could execute something there.

use super::word::name_at;

/// The values that pass a place unchanged, from the strictest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Accepts {
    /// Arithmetic would evaluate the variable that a word names.
    Numbers,
    Word,
    /// Also spaces, and the empty value.
    Words,
}

impl Accepts {
    pub fn admits(self, value: &str) -> bool {
        let is_word = || !value.is_empty() && !value.starts_with('=') && has_only(value, ",=");
        match self {
            Accepts::Numbers => is_word() && !has_name(value),
            Accepts::Word => is_word(),
            Accepts::Words => has_only(value, " ,="),
        }
    }
}

pub(super) fn has_only(value: &str, others: &str) -> bool {
    value.chars().all(|c| c.is_alphanumeric() || "_./:@%+-".contains(c) || others.contains(c))
}

fn has_name(value: &str) -> bool {
    let mut parts = value.split(|c: char| !c.is_alphanumeric() && c != '_');
    parts.any(|part| part.starts_with(|c: char| !c.is_ascii_digit()))
}

/// Such as `(64, 64)`.
fn is_tuple(value: &str) -> bool {
    let inside = value.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    inside.is_some_and(|text| text.chars().all(|c| c.is_ascii_digit() || " ,.-".contains(c)))
}

/// How a value is read again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Reading {
    /// It is split into words, which some builtins evaluate.
    Split,
    /// It is a part of a sentence, such as a prompt.
    Prose,
    /// It is a part of other text, such as a list of options, which might reach a shell.
    Text,
    Shell,
    /// It is inside a string of another language, which one of these quotes ends.
    String(&'static str),
    /// It is code, in which any name may be a call.
    Code,
}

/// What a template has around a placeholder.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Surroundings {
    /// Whether it follows `NAME=`, so that the word after a space is a command.
    pub is_assigned: bool,
    /// Whether a stray quote could expose syntax that the template has quoted.
    pub has_syntax: bool,
}

impl Surroundings {
    /// One for each placeholder between the parts of an argument.
    pub fn between(parts: &[String]) -> impl Iterator<Item = Surroundings> {
        let has_syntax = parts.iter().any(|part| {
            part.contains([';', '&', '|', '<', '>', '(', '$', '`', '\n'])
                || ["='", "=\""].iter().any(|start| part.contains(start))
        });
        let mut is_assigned = false;
        parts.iter().zip(parts.iter().skip(1)).map(move |(before, _)| {
            let is_end = |c: char| c.is_whitespace() || ";&|('\"".contains(c);
            let word = before.rsplit(is_end).next().unwrap_or_default();
            let name = name_at(word);
            is_assigned &= word.len() == before.len();
            is_assigned |= !name.is_empty() && word[name.len()..].starts_with('=');
            Surroundings { is_assigned, has_syntax }
        })
    }
}

impl Reading {
    pub fn could_execute(self, value: &str, around: Surroundings) -> bool {
        let substitutes = value.contains('`')
            || value.ends_with('$')
            || ["$(", "${", "$["].iter().any(|start| value.contains(start));
        let separates =
            substitutes || value.contains(|c: char| ";&|<>".contains(c) || c.is_control());
        match self {
            _ if is_tuple(value) => false,
            Reading::Split | Reading::Prose => substitutes,
            Reading::Text => separates,
            Reading::Shell => {
                separates
                    || value.contains(['(', ')'])
                    || around.has_syntax && value.contains(['\'', '"', '\\'])
                    || around.is_assigned && value.contains(' ')
            }
            Reading::String(quotes) => {
                separates || value.contains(|c| "\\${".contains(c) || quotes.contains(c))
            }
            Reading::Code => has_name(value) || !has_only(value, " ,=*^[]"),
        }
    }
}

/// A place where quotes do not protect a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Hazard {
    pub accepts: Accepts,
    pub reading: Reading,
    /// For messages, such as `in an arithmetic expression`.
    pub place: &'static str,
    /// Whether the text is known to be evaluated. If not, `--env` lets the user pass any value.
    pub is_certain: bool,
}

impl Hazard {
    pub const ARITHMETIC: Hazard =
        Hazard::code("in an arithmetic expression").read_as(Reading::Code, Accepts::Numbers);
    pub const UNKNOWN: Hazard = Hazard::doubt("in a command with invalid or unusual shell syntax");
    pub const SPLIT: Hazard =
        Hazard::doubt("through a $NAME or $(…) that has no double quotes around it")
            .read_as(Reading::Split, Accepts::Word);
    /// The variables of make are usually lists of options.
    pub const MAKE: Hazard = Hazard::doubt("for make, which pastes it into commands").in_text();
    /// Never a reason to refuse, since a Makefile can read its environment safely.
    pub const MAKE_ENVIRONMENT: Hazard = Hazard::doubt("in the environment of make").in_text();

    pub const fn code(place: &'static str) -> Hazard {
        Hazard { accepts: Accepts::Word, reading: Reading::Shell, place, is_certain: true }
    }

    pub const fn doubt(place: &'static str) -> Hazard {
        Hazard { is_certain: false, ..Hazard::code(place) }
    }

    pub const fn accepting(self, accepts: Accepts) -> Hazard {
        Hazard { accepts, ..self }
    }

    pub const fn read_as(self, reading: Reading, accepts: Accepts) -> Hazard {
        Hazard { reading, accepts, ..self }
    }

    /// For a place where spaces and quotes are expected.
    pub const fn in_text(self) -> Hazard {
        self.read_as(Reading::Text, Accepts::Words)
    }

    pub fn could_execute(self, value: &str, around: Surroundings) -> bool {
        !self.accepts.admits(value) && self.reading.could_execute(value, around)
    }

    /// Whether a harmless value may arrive as several words, or expanded.
    pub fn may_change(self, value: &str) -> bool {
        let is_special = |c: char| c.is_whitespace() || "'\"\\$*?[{~#".contains(c);
        self.accepts == Accepts::Word
            && self.reading != Reading::Code
            && (value.is_empty() || value.contains(is_special))
    }
}
