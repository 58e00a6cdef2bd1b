//! Finds the simple commands of a shell line. Each method returns `None` for syntax that it does not know, or that shells
//! disagree about.

mod words;

use std::collections::HashSet;
use std::mem::take;

use super::flows::Flows;
use super::hazard::Hazard;
use super::programs::READERS;
use super::quote::{MAX_LINE_BYTES, Position, Quotes};
use super::word::{EXPANSION, Source, VALUE, Word, is_in, sources, variable};

/// After any of these, quotes alone do not tell how the shell reads a line.
const COMPLEX: [&str; 10] = ["`", "$(", "${", "$'", "$[", "<<", "#", "((", "[[", "\u{1}"];
const KEYWORDS: &str = "if then elif else fi while until do done { } ! coproc";
const MAX_DEPTH: usize = 24;
const MAX_DELIMITER_BYTES: usize = 100;

#[derive(Default)]
pub(super) struct Command {
    pub words: Vec<Word>,
    /// Its here-documents and here-strings.
    pub input: Vec<Word>,
    pub reads: Vec<Source>,
    pub writes: Vec<Source>,
    pub is_piped: bool,
}

impl Command {
    fn begins_with(&self, name: &str) -> bool {
        self.words.first().is_some_and(|word| word.text == name)
    }

    /// What its output may contain.
    pub fn output(&self) -> Vec<Source> {
        let mut output: Vec<Source> = sources(&self.input).chain(self.reads.clone()).collect();
        let is_filter = |word: &Word| {
            is_in(READERS, word.program()) || is_in("tr sed awk jq tee rev", word.program())
        };
        output.extend(self.words.first().is_some_and(is_filter).then_some(Source::Input));
        match &self.words[..] {
            [program, format, ..] if program.text == "printf" && format.text.trim() == "%q" => {}
            [program, files @ ..] if is_in(READERS, program.program()) => {
                output.extend(files.iter().map(|file| Source::File(file.file_name().into())));
            }
            words => output.extend(sources(words)),
        }
        output
    }
}

#[derive(Default)]
pub(super) struct Script {
    pub commands: Vec<Command>,
    pub functions: HashSet<String>,
}

/// A here-document whose text begins after the current line.
struct Document {
    command: usize,
    delimiter: String,
    is_quoted: bool,
    strips_tabs: bool,
}

struct Parser<'a> {
    /// The line, up to the end of the current here-document or backticks.
    text: &'a str,
    at: usize,
    /// Where the first [`COMPLEX`] syntax is.
    simple_end: usize,
    depth: usize,
    placeholders: &'a [usize],
    positions: Vec<Position>,
    documents: Vec<Document>,
    script: Script,
    flows: &'a mut Flows,
}

/// Parses a word as a shell line, and records the position of each placeholder.
pub(super) fn parse(line: &Word, flows: &mut Flows) -> Option<Script> {
    let Word { text, placeholders, .. } = line;
    require(text.len() <= MAX_LINE_BYTES)?;
    let complex = COMPLEX.iter().filter_map(|syntax| text.find(syntax));
    let mut parser = Parser {
        text,
        at: 0,
        simple_end: complex.min().unwrap_or(text.len()),
        depth: 0,
        placeholders,
        positions: Vec::new(),
        documents: Vec::new(),
        script: Script::default(),
        flows,
    };
    // A line continuation can hide an operator, as in `<\` and `<`.
    require(!["$\\\n", "<\\\n", ">\\\n", "(\\\n"].iter().any(|cut| text.contains(cut)))?;
    parser.list(false)?;
    require(parser.positions.len() == placeholders.len())?;
    for (index, position) in placeholders.iter().zip(parser.positions) {
        parser.flows.quotings[*index].positions.push(position);
    }
    Some(parser.script)
}

fn require(condition: bool) -> Option<()> {
    condition.then_some(())
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn eat(&mut self, prefix: &str) -> bool {
        let is_next = self.rest().starts_with(prefix);
        self.at += if is_next { prefix.len() } else { 0 };
        is_next
    }

    fn eat_any(&mut self, prefixes: &[&'static str]) -> Option<&'static str> {
        prefixes.iter().copied().find(|prefix| self.eat(prefix))
    }

    fn skip_blanks(&mut self) {
        while self.eat_any(&[" ", "\t", "\\\n"]).is_some() {}
    }

    /// Parses a nested construct, which has at most `length` bytes.
    fn nested<T>(&mut self, length: usize, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        require(self.depth < MAX_DEPTH)?;
        let whole = self.text;
        (self.text, self.depth) = (&whole[..self.at + length], self.depth + 1);
        let result = read(self);
        (self.text, self.depth) = (whole, self.depth - 1);
        result
    }

    fn begin_command(&mut self) -> usize {
        self.script.commands.push(Command::default());
        self.script.commands.len() - 1
    }

    /// Reads commands up to the closing parenthesis, or else the end.
    fn list(&mut self, is_in_parentheses: bool) -> Option<()> {
        // Inside a `case`, a parenthesis ends a pattern.
        let (mut current, mut cases) = (self.begin_command(), 0_usize);
        loop {
            self.skip_blanks();
            let rest = self.rest();
            let is_test = self.script.commands[current].begins_with("[[");
            if rest.is_empty() {
                return require(!is_in_parentheses && !is_test);
            } else if is_test && self.eat_any(&["\n", "(", ")"]).is_some() {
                require(self.documents.is_empty())?;
            } else if is_test && let Some(operator) = self.eat_any(&["&&", "|", "<", ">"]) {
                let operator = Word { text: operator.into(), ..Word::default() };
                self.script.commands[current].words.push(operator);
            } else if rest.starts_with('#') {
                let length = rest.find('\n').unwrap_or(rest.len());
                self.literal(length, Quotes::None, &mut Word::default())?;
            } else if self.eat("((") {
                self.arithmetic("(", "))")?;
                current = self.begin_command();
            } else if self.eat("(") {
                self.parenthesis(current)?;
                current = self.begin_command();
            } else if self.redirection(current)? {
                continue;
            } else if let Some(operator) = self.eat_any(&["\n", ";", "&", "||", "|", ")"]) {
                match operator {
                    ")" if cases == 0 => return require(is_in_parentheses),
                    "\n" => {
                        take(&mut self.documents).iter().try_for_each(|it| self.document(it))?
                    }
                    _ => self.script.commands[current].is_piped = operator == "|",
                }
                current = self.begin_command();
            } else {
                let (known, word) = (self.positions.len(), self.word(is_test)?);
                self.positions[known..].iter_mut().for_each(|it| it.is_in_test |= is_test);
                let written = &rest[..rest.len() - self.rest().len()];
                let Script { commands, functions } = &mut self.script;
                let words = &mut commands[current].words;
                match (words.first().map(|first| first.text.as_str()), written) {
                    (None, "esac") => cases = cases.checked_sub(1)?,
                    (None, _) if is_in(KEYWORDS, written) => {}
                    (Some("function"), _) => {
                        functions.insert(word.text);
                        words.clear();
                    }
                    (Some("time"), "{" | "!") => words.clear(),
                    (Some("time"), "[[") => *words = vec![word],
                    (Some("[["), "]]") => current = self.begin_command(),
                    (Some("for"), "do") if words.len() == 2 => current = self.begin_command(),
                    (Some(_), "{" | "[[") => return None,
                    (first, _) => {
                        cases += usize::from(first.is_none() && written == "case");
                        words.push(word);
                    }
                }
            }
        }
    }

    /// Reads a subshell, a pattern of `case`, or the `()` of a function.
    fn parenthesis(&mut self, current: usize) -> Option<()> {
        self.skip_blanks();
        if self.eat(")") {
            let names = take(&mut self.script.commands[current].words);
            self.script.functions.extend(names.into_iter().map(|name| name.text));
            return Some(());
        }
        let command = &self.script.commands[current];
        require(command.words.first().is_none_or(|first| is_in("case time", &first.text)))?;
        self.nested(self.rest().len(), |parser| parser.list(true))
    }

    /// Reads the items of `name=(…)`.
    fn array(&mut self, name: &str) -> Option<()> {
        self.flows.expose([Source::Declared(name.into())], Hazard::code("for an array"));
        loop {
            while self.eat_any(&[" ", "\t", "\n", "\\\n"]).is_some() {}
            if self.eat(")") {
                return require(self.documents.is_empty());
            }
            require(!self.rest().starts_with('#'))?;
            if self.eat("[") {
                self.subscript()?;
            }
            let item = self.word(false)?;
            self.flows.store(variable(name), item.sources());
            self.flows.expose(item.unquoted, Hazard::SPLIT);
        }
    }

    /// Reads a redirection, and returns whether there was one.
    fn redirection(&mut self, current: usize) -> Option<bool> {
        let rest = self.rest().trim_start_matches(|c: char| c.is_ascii_digit());
        let rest = rest.strip_prefix('&').filter(|_| rest == self.rest()).unwrap_or(rest);
        if !rest.starts_with(['<', '>']) || rest[1..].starts_with('(') {
            return Some(false);
        }
        self.at = self.text.len() - rest.len();
        let operator =
            self.eat_any(&["<<<", "<<-", "<<", "<&", ">&", ">>", ">|", "<>", "<", ">"])?;
        self.skip_blanks();
        require(!self.rest().starts_with('#'))?;
        let (start, target) = (self.at, self.word(false)?);
        let (command, file) = (&mut self.script.commands[current], target.file_name().to_owned());
        match operator {
            "<<<" => command.input.push(target),
            "<<" | "<<-" => {
                require(target.is_literal() && target.text.len() <= MAX_DELIMITER_BYTES)?;
                self.documents.push(Document {
                    command: current,
                    is_quoted: self.text[start..self.at].contains(['\'', '"', '\\']),
                    delimiter: target.text,
                    strips_tabs: operator == "<<-",
                });
            }
            // bash expands this word twice.
            "<&" | ">&" => self.flows.expose(target.sources(), Hazard::code("after `>&` or `<&`")),
            "<" => command.reads.push(Source::File(file)),
            _ if target.text == "/dev/stdin" => command.writes.push(Source::Input),
            _ => command.writes.push(Source::File(file)),
        }
        Some(true)
    }

    fn document(&mut self, document: &Document) -> Option<()> {
        let Document { command, ref delimiter, is_quoted, strips_tabs } = *document;
        let (mut length, mut end, mut is_continued) = (0, 0, false);
        let mut placeholders = self.placeholders.iter().skip(self.positions.len());
        for whole in self.rest().split_inclusive('\n') {
            let line =
                whole.trim_end_matches('\n').trim_start_matches(|c| strips_tabs && c == '\t');
            if line == delimiter {
                require(!is_continued)?;
                end = whole.len();
                break;
            }
            let may_end = line.split([VALUE, EXPANSION, '\\']).all(|part| delimiter.contains(part));
            for index in placeholders.by_ref().take(line.matches(VALUE).count()) {
                self.flows.quotings[*index]
                    .partial_delimiters
                    .extend(may_end.then(|| delimiter.clone()));
            }
            (length, is_continued) = (length + whole.len(), !is_quoted && line.ends_with('\\'));
        }
        let mut body = Word::default();
        if is_quoted {
            self.literal(length, Quotes::Impossible, &mut body)?;
            let hazard = Hazard::doubt("in a here-document with a quoted delimiter").in_text();
            self.flows.expose(body.sources(), hazard);
        } else {
            self.nested(length, |parser| parser.double_quoted(None, &mut body))?;
        }
        self.at += end;
        self.script.commands[command].input.push(body);
        Some(())
    }
}
