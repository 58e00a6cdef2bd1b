//! Reads the quotes and expansions of one word.

use std::mem::{replace, take};

use super::{Command, Parser, require};
use crate::domain::batch::shell::hazard::{Accepts, Hazard};
use crate::domain::batch::shell::quote::{Position, Quotes};
use crate::domain::batch::shell::word::{
    EXPANSION, Source, VALUE, Word, is_name_char, name_at, variable,
};

const SEPARATORS: [char; 10] = [' ', '\t', '\n', ';', '&', '|', '<', '>', '(', ')'];
const SPECIAL_PARAMETERS: &str = "@*#?-$!0123456789";

impl Parser<'_> {
    /// `is_test` says that it is inside `[[ ]]`, where a regular expression may have parentheses.
    pub(super) fn word(&mut self, is_test: bool) -> Option<Word> {
        let (start, mut word, name) = (self.at, Word::default(), name_at(self.rest()));
        if self.eat_any(&["<(", ">("]).is_some() {
            let output = self.substitution(self.rest().len(), true)?;
            self.flows.store(Source::Input, [output]);
            word.text += "/dev/stdin";
        } else if !name.is_empty() && is_element_assignment(&self.rest()[name.len()..]) {
            self.at += name.len() + 1;
            self.subscript()?;
            self.flows.expose([Source::Declared(name.into())], Hazard::code("for an array"));
            word.text = format!("{name}[]");
        }
        while self.rest().starts_with(|c| !SEPARATORS.contains(&c)) {
            self.unquoted(&mut word)?;
        }
        if word.assigned().is_some() && word.text.ends_with('=') && self.eat("(") {
            self.nested(self.rest().len(), |parser| parser.array(name))?;
        }
        // The glob qualifiers of zsh can run code.
        let is_glob = !is_test && self.rest().starts_with('(') && !self.rest().starts_with("()");
        (self.at > start && (!is_glob || word.text == "for")).then_some(word)
    }

    /// Takes one character as it is.
    fn character(&mut self, quotes: Quotes, word: &mut Word) -> Option<()> {
        let (before, c) = (&self.text[..self.at], self.rest().chars().next()?);
        self.at += c.len_utf8();
        word.text.push(c);
        if c == VALUE {
            word.placeholders.push(*self.placeholders.get(self.positions.len())?);
            let is_tight = before.trim_end_matches(is_name_char).ends_with('$')
                || self
                    .rest()
                    .trim_start_matches(|c: char| c.is_ascii_digit())
                    .starts_with(['<', '>']);
            let is_simple = self.at <= self.simple_end;
            self.positions.push(Position { quotes, is_simple, is_tight, is_in_test: false });
        }
        Some(())
    }

    pub(super) fn literal(&mut self, length: usize, quotes: Quotes, word: &mut Word) -> Option<()> {
        self.rest()[..length].chars().try_for_each(|_| self.character(quotes, word))
    }

    /// Takes a placeholder whose opening quote would combine with the character before it.
    fn unquotable(&mut self, place: &'static str, word: &mut Word) -> Option<()> {
        self.character(Quotes::Impossible, word)?;
        self.flows.expose([Source::Placeholder(*word.placeholders.last()?)], Hazard::doubt(place));
        Some(())
    }

    /// Reads one character, string or expansion.
    fn unquoted(&mut self, word: &mut Word) -> Option<()> {
        if self.eat("\"") {
            self.double_quoted(Some('"'), word)
        } else if self.eat("'") {
            self.literal(self.rest().find('\'')?, Quotes::Single, word)?;
            require(self.eat("'"))
        } else if self.eat("$'") {
            let (inside, _) = self.rest().split_once('\'')?;
            // dash ends the string at `\'`, and other escapes can spell a quote for a nested shell.
            require(inside.split('\\').skip(1).all(|it| it.starts_with(['n', 't', 'r', 'e'])))?;
            let start = word.text.len();
            self.literal(inside.len(), Quotes::DollarSingle, word)?;
            let text = word.text.split_off(start).replace("\\n", "\n").replace("\\t", "\t");
            word.text += &text;
            require(self.eat("'"))
        } else {
            let known = word.expanded.len();
            self.piece(Quotes::None, word)?;
            // In `${name:-{x}}`, the value gets its own quotes.
            let is_bare = |source: &&Source| !matches!(source, Source::Placeholder(_));
            word.unquoted.extend(word.expanded[known..].iter().filter(is_bare).cloned());
            Some(())
        }
    }

    /// Without an `end`, reads the rest of a here-document.
    pub(super) fn double_quoted(&mut self, end: Option<char>, word: &mut Word) -> Option<()> {
        while self.rest().chars().next() != end {
            self.piece(Quotes::Double, word)?;
        }
        self.at += usize::from(end.is_some());
        Some(())
    }

    /// Reads one character or expansion.
    fn piece(&mut self, quotes: Quotes, word: &mut Word) -> Option<()> {
        let Some(opening) = self.eat_any(&["\\\n", "\\", "`", "$((", "$(", "$[", "${", "$"]) else {
            return self.character(quotes, word);
        };
        let rest = self.rest();
        match opening {
            "\\\n" => return Some(()),
            "\\" if rest.starts_with(VALUE) => return self.unquotable("after a backslash", word),
            "\\" => {
                if quotes == Quotes::Double && !rest.starts_with(['"', '\\', '$', '`']) {
                    word.text.push('\\');
                }
                return self.character(quotes, word);
            }
            "`" => {
                let (inside, _) = rest.split_once('`')?;
                require(!inside.contains('\\'))?;
                word.expanded.push(self.substitution(inside.len(), false)?);
                self.at += 1;
            }
            "$((" => self.arithmetic("(", "))")?,
            "$[" => self.arithmetic("[", "]")?,
            "$(" => word.expanded.push(self.substitution(rest.len(), true)?),
            "${" => word.expanded.extend(self.nested(rest.len(), |parser| parser.braces(quotes))?),
            _ if rest.starts_with(VALUE) => return self.unquotable("after a dollar sign", word),
            _ => {
                let Some(parameter) = self.parameter() else {
                    word.text.push('$');
                    // These are translations in bash, and flags in zsh.
                    let is_translated = quotes == Quotes::None && rest.starts_with('"');
                    return require(!is_translated && !rest.starts_with(['=', '~', '^', '+']));
                };
                word.expanded.push(parameter);
                // Only zsh reads `$name[…]` as a subscript, and `$$(` confuses several shells.
                require(!self.rest().starts_with('[') && !rest.starts_with("$("))?;
            }
        }
        word.text.push(EXPANSION);
        Some(())
    }

    fn parameter(&mut self) -> Option<Source> {
        let name = match name_at(self.rest()) {
            "" => self.rest().get(..1).filter(|c| SPECIAL_PARAMETERS.contains(c))?,
            name => name,
        };
        self.at += name.len();
        Some(variable(name))
    }

    fn substitution(&mut self, length: usize, is_in_parentheses: bool) -> Option<Source> {
        let (first, outer) = (self.script.commands.len(), take(&mut self.documents));
        self.nested(length, |parser| parser.list(is_in_parentheses))?;
        require(replace(&mut self.documents, outer).is_empty())?;
        let output = self.script.commands[first..].iter().flat_map(Command::output).collect();
        Some(self.flows.output_of(output))
    }

    /// Reads the rest of `${…}`, and returns what it may contain.
    fn braces(&mut self, quotes: Quotes) -> Option<Vec<Source>> {
        let prefix = self.eat_any(&["#", "!"]);
        let (parameter, mut operand) = (self.parameter()?, Word::default());
        if self.eat("[") {
            self.subscript()?;
        } else if prefix == Some("!") {
            self.flows.expose([parameter.clone()], Hazard::code("as the name of a variable"));
        }
        if self.eat("@Q}") {
            return Some(Vec::new());
        }
        let operator = self.eat_any(&[":-", ":+", ":=", ":?", "-", "+", "=", "?"]);
        if operator.is_none() && self.eat(":") {
            return self.arithmetic("{", "}").map(|()| vec![parameter]);
        }
        require(operator.is_some() || self.rest().starts_with(['}', '#', '%', '/', '^', ',']))?;
        while !self.eat("}") {
            require(!self.rest().starts_with(['{', '(']))?;
            match quotes {
                Quotes::None => self.unquoted(&mut operand)?,
                _ if self.rest().starts_with(['\'', '"']) => return None,
                _ => self.piece(quotes, &mut operand)?,
            }
        }
        match operator {
            Some(":=" | "=") => self.flows.store(parameter.clone(), operand.sources()),
            Some(_) => {}
            None => self.flows.expose(operand.sources(), Hazard::doubt("in a pattern of ${…}")),
        }
        Some(operand.sources().chain((prefix != Some("#")).then_some(parameter)).collect())
    }

    pub(super) fn arithmetic(&mut self, open: &str, close: &str) -> Option<()> {
        self.expression(open, close, Hazard::ARITHMETIC)
    }

    /// The key of an associative array may be a word.
    pub(super) fn subscript(&mut self) -> Option<()> {
        self.expression("[", "]", Hazard::ARITHMETIC.accepting(Accepts::Word))
    }

    fn expression(&mut self, open: &str, close: &str, hazard: Hazard) -> Option<()> {
        let (mut expression, mut depth) = (Word::default(), 0_usize);
        self.nested(self.rest().len(), |parser| {
            while depth > 0 || !parser.eat(close) {
                require(!parser.rest().starts_with('\''))?;
                depth += usize::from(parser.rest().starts_with(open));
                depth = depth.checked_sub(parser.rest().starts_with(&close[..1]).into())?;
                parser.piece(Quotes::Impossible, &mut expression)?;
            }
            require(expression.text.matches('"').count().is_multiple_of(2))
        })?;
        self.flows.expose(expression.operands(), hazard);
        Some(())
    }
}

/// Whether the text after a name may be `[…]=`.
fn is_element_assignment(text: &str) -> bool {
    text.starts_with('[') && (text.contains("]=") || text.contains("]+="))
}
