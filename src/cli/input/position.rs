//! Follows an incomplete or wrong command line, for which clap only returns an error.

use clap::{Arg, ArgAction, Command};

/// Where some arguments lead.
pub(crate) struct Position<'a> {
    pub(crate) verb: &'a Command,
    /// The commands above `verb`, from the program down.
    parents: Vec<&'a Command>,
    /// The options so far, with their values. Those of the user's own command do not count.
    given: Vec<(&'a Arg, &'a str)>,
    /// The option whose value comes next.
    pub(crate) pending: Option<&'a Arg>,
    positionals: usize,
    /// Whether no option can follow, as after `--`.
    pub(crate) is_past_options: bool,
    /// Whether the user's own command has begun.
    pub(crate) is_in_command: bool,
}

impl<'a> Position<'a> {
    pub(crate) fn after(program: &'a Command, words: &'a [String]) -> Position<'a> {
        let mut position = Position {
            verb: program,
            parents: Vec::new(),
            given: Vec::new(),
            pending: None,
            positionals: 0,
            is_past_options: false,
            is_in_command: false,
        };
        words.iter().for_each(|word| position.advance(word));
        position
    }

    fn advance(&mut self, word: &'a str) {
        if let Some(option) = self.pending.take() {
            self.given.push((option, word));
        } else if self.is_past_options || !word.starts_with('-') || word == "-" {
            self.advance_by_value(word);
        } else if word == "--" {
            self.is_past_options = true;
        } else if let Some((option, value)) = self.option_with_value(word) {
            match value {
                Some(value) => self.given.push((option, value)),
                None => self.pending = Some(option).filter(|it| !it.is_require_equals_set()),
            }
        }
    }

    fn advance_by_value(&mut self, word: &str) {
        if let Some(verb) = self.verb.find_subcommand(word).filter(|_| self.expects_verb()) {
            self.parents.push(std::mem::replace(&mut self.verb, verb));
            return;
        }
        if self.positional().is_some_and(|arg| arg.is_trailing_var_arg_set() || arg.is_last_set()) {
            (self.is_past_options, self.is_in_command) = (true, true);
        }
        self.positionals += 1;
    }

    /// The option in `word` that takes a value, and that value if it is attached.
    pub(crate) fn option_with_value<'w>(
        &self,
        word: &'w str,
    ) -> Option<(&'a Arg, Option<&'w str>)> {
        let with_value = || self.options().filter(|arg| arg.get_action().takes_values());
        if let Some(long) = word.strip_prefix("--") {
            let (long, value) = long.split_once('=').map_or((long, None), |(a, b)| (a, Some(b)));
            let is_it = |arg: &&Arg| {
                arg.get_long() == Some(long)
                    || arg.get_all_aliases().unwrap_or_default().contains(&long)
            };
            return Some((with_value().find(is_it)?, value));
        }
        let letters = word.strip_prefix('-')?;
        letters.char_indices().find_map(|(at, letter)| {
            let option = with_value().find(|arg| arg.get_short() == Some(letter))?;
            Some((option, Some(&letters[at + letter.len_utf8()..]).filter(|rest| !rest.is_empty())))
        })
    }

    /// The options that are valid here.
    pub(crate) fn options(&self) -> impl Iterator<Item = &'a Arg> {
        let inherited = self.parents.iter().flat_map(|parent| parent.get_arguments());
        let all = self.verb.get_arguments().chain(inherited.filter(|arg| arg.is_global_set()));
        all.filter(|arg| !arg.is_positional())
    }

    /// The argument that a plain word would be.
    pub(crate) fn positional(&self) -> Option<&'a Arg> {
        let (last, others): (Vec<&Arg>, Vec<&Arg>) =
            self.verb.get_positionals().partition(|arg| arg.is_last_set());
        let repeated = others.last().filter(|arg| matches!(arg.get_action(), ArgAction::Append));
        last.first()
            .filter(|_| self.is_past_options)
            .or(others.get(self.positionals))
            .or(repeated)
            .copied()
    }

    pub(crate) fn expects_verb(&self) -> bool {
        self.positionals == 0 && !self.is_past_options
    }

    pub(crate) fn value_of(&self, long: &str) -> Option<&'a str> {
        self.given.iter().rfind(|(arg, _)| arg.get_long() == Some(long)).map(|(_, value)| *value)
    }

    /// Such as `schedule add`. It is empty before the first verb.
    pub(crate) fn path(&self) -> String {
        let verbs = self.parents.iter().chain([&self.verb]).skip(1);
        verbs.map(|verb| verb.get_name()).collect::<Vec<_>>().join(" ")
    }
}
