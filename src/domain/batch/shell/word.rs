//! An argument of a command, as far as it is known before the command runs.

/// Stands for a placeholder. No argument can contain it.
pub(super) const VALUE: char = '\0';
/// Stands for text that the shell produces, such as that of `$HOME`.
pub(super) const EXPANSION: char = '\u{1}';

/// Something that may hold a value.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Source {
    Placeholder(usize),
    Variable(String),
    /// Any variable that programs inherit.
    Environment,
    /// The right side of `declare NAME=…`, which bash parses again if NAME is an array.
    Declared(String),
    File(String),
    /// The name of any file that the task creates.
    FileName,
    /// The output of a command substitution.
    Output(usize),
    /// Any pipe or here-document.
    Input,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Word {
    /// Without its quotes.
    pub text: String,
    /// The placeholder of each [`VALUE`].
    pub placeholders: Vec<usize>,
    /// What its expansions may contain.
    pub expanded: Vec<Source>,
    /// The part of `expanded` that is outside of quotes.
    pub unquoted: Vec<Source>,
}

impl Word {
    pub fn sources(&self) -> impl Iterator<Item = Source> {
        self.placeholders.iter().copied().map(Source::Placeholder).chain(self.expanded.clone())
    }

    pub fn is_literal(&self) -> bool {
        !self.text.contains([VALUE, EXPANSION])
    }

    pub fn is_option(&self) -> bool {
        self.text.len() > 1 && self.text.starts_with('-')
    }

    /// Whether it is a group of short options with one of these letters.
    pub fn has_flag(&self, letters: &str) -> bool {
        let flags = self.text.strip_prefix('-').unwrap_or_default();
        flags.chars().take_while(char::is_ascii_alphanumeric).any(|c| letters.contains(c))
    }

    pub fn file_name(&self) -> &str {
        self.text.rsplit('/').next().unwrap_or_default()
    }

    /// The name of the program without its version: `python` for `/usr/bin/python3.12`.
    pub fn program(&self) -> &str {
        match self.file_name().trim_end_matches(|c: char| c.is_ascii_digit() || c == '.') {
            "" => self.file_name(),
            name => name,
        }
    }

    /// The variable that it assigns.
    pub fn assigned(&self) -> Option<&str> {
        let name = name_at(&self.text);
        let rest = self.text[name.len()..].trim_start_matches("[]").trim_start_matches('+');
        (!name.is_empty() && rest.starts_with('=')).then_some(name)
    }

    /// Its sources and the variables that it names, since arithmetic needs no `$`.
    pub fn operands(&self) -> impl Iterator<Item = Source> {
        let names = self.text.split(|c| !is_name_char(c)).map(name_at);
        self.sources().chain(names.filter(|name| !name.is_empty()).map(variable))
    }
}

pub(super) fn sources(words: &[Word]) -> impl Iterator<Item = Source> {
    words.iter().flat_map(Word::sources)
}

pub(super) fn variable(name: &str) -> Source {
    Source::Variable(if name == "*" { "@" } else { name }.into())
}

pub(super) fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// The name of a variable at the start of the text, which may be empty.
pub(super) fn name_at(text: &str) -> &str {
    let name = text.split(|c| !is_name_char(c)).next().unwrap_or_default();
    if name.starts_with(|c: char| c.is_ascii_digit()) { "" } else { name }
}

/// Whether a list of names with spaces between them has this one.
pub(super) fn is_in(list: &str, name: &str) -> bool {
    list.contains(name) && list.split(' ').any(|item| item == name)
}
