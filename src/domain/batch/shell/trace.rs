//! Walks the commands of a task, through wrappers and nested shells.

use super::builtins;
use super::flows::Flows;
use super::hazard::{Hazard, Surroundings};
use super::parse::{Command, parse};
use super::programs::{self, MAKES, SHELLS, WRAPPERS, expose_phrase, expose_script};
use super::quote::Quoting;
use super::word::{EXPANSION, Source, VALUE, Word, is_in, name_at, sources, variable};

/// Each shell can quadruple the length of a value.
const MAX_SHELLS: usize = 4;
/// Each program that a command names costs a pass over its arguments.
const MAX_PROGRAMS: usize = 12;
/// A parsed line takes several hundred times the memory of its text.
const MAX_BYTES: usize = 256 << 10;

/// Decides how each placeholder of a task is filled. A text is given as its parts around the placeholders.
#[derive(Default)]
pub(crate) struct Tracer {
    flows: Flows,
    /// The number of shells around the current command.
    depth: usize,
    bytes: usize,
}

impl Tracer {
    fn word(&mut self, parts: &[&str]) -> Word {
        let parts: Vec<String> = parts.iter().map(|part| part.replace(VALUE, "_")).collect();
        let quotings = &mut self.flows.quotings;
        let placeholders = quotings.len()..quotings.len() + parts.len().saturating_sub(1);
        let text = parts.join(&VALUE.to_string());
        let delimiter = |rest: &str| {
            let name = name_at(rest.trim_start_matches(['-', ' ', '\'', '"', '\\']));
            (!name.is_empty()).then(|| name.to_owned())
        };
        let delimiters = text.split("<<").skip(1).filter_map(delimiter).take(100).collect();
        let shared = Quoting { delimiters, ..Quoting::default() };
        quotings.extend(
            Surroundings::between(&parts).map(|around| Quoting { around, ..shared.clone() }),
        );
        Word { text, placeholders: placeholders.collect(), ..Word::default() }
    }

    pub fn add_command<'a>(&mut self, words: impl Iterator<Item = Vec<&'a str>>) {
        let (first, mut command) = (self.flows.quotings.len(), Command::default());
        for parts in words {
            let word = self.word(&parts);
            self.bytes += word.text.len() + 1;
            command.words.extend((self.bytes <= MAX_BYTES).then_some(word));
        }
        if self.bytes <= MAX_BYTES {
            return self.command(&command);
        }
        let all = (first..self.flows.quotings.len()).map(Source::Placeholder);
        self.flows.expose(all, Hazard::doubt("in commands of more than 256 KiB"));
    }

    pub fn add_variable(&mut self, name: &str, parts: &[&str]) {
        let word = self.word(parts);
        self.flows.in_environment.extend(&word.placeholders);
        self.flows.store(variable(name), word.sources());
        self.flows.store(Source::Environment, [variable(name)]);
    }

    /// One quoting for each placeholder, in the order in which they were added.
    pub fn finish(self) -> Vec<Quoting> {
        self.flows.resolve()
    }

    fn line(&mut self, line: &Word) {
        let is_whole = self.depth > 0 && line.text.chars().count() == 1;
        let hazard =
            Hazard::code("through a $NAME or $(…) that becomes part of a nested shell line");
        self.flows.expose(line.expanded.clone(), Hazard { is_certain: !is_whole, ..hazard });
        // `sh -c {line}` is how a user asks to run the value.
        if is_whole {
            return;
        }
        let script = (self.depth < MAX_SHELLS).then(|| parse(line, &mut self.flows)).flatten();
        // An alias can turn any word into any syntax.
        let has_alias =
            |command: &Command| command.words.first().is_some_and(|it| it.text == "alias");
        let Some(script) = script.filter(|script| !script.commands.iter().any(has_alias)) else {
            return self
                .flows
                .expose(line.operands().chain([variable("@"), Source::Input]), Hazard::UNKNOWN);
        };
        self.depth += 1;
        // What a group, a function or a nested shell redirects may come from any command.
        let is_group = |command: &&Command| {
            command
                .words
                .first()
                .is_none_or(|it| it.text == "exec" || script.functions.contains(&it.text))
        };
        let printed = self.flows.output_of(Vec::new());
        for group in script.commands.iter().filter(is_group) {
            self.redirect(group, &printed);
        }
        for command in &script.commands {
            self.command(command);
            let words = &command.words[program_in(&command.words)..];
            let name = words.first().map_or("", Word::program);
            let output = self.flows.output_of(command.output());
            self.redirect(command, &output);
            self.flows.store(printed.clone(), [output]);
            self.flows.store(Source::Input, sources(&command.input).chain(command.reads.clone()));
            self.flows.store(variable("_"), words.last().into_iter().flat_map(Word::sources));
            if words.first().is_some_and(|first| script.functions.contains(&first.text)) {
                self.flows.store_arguments(1, &words[1..]);
            }
            for file in words.iter().skip(1).filter(|_| name == "tee") {
                self.flows.store(Source::File(file.file_name().into()), [Source::Input]);
            }
            let declares = is_in("export local readonly declare typeset", name);
            let split = command.words.iter().skip_while(|word| word.assigned().is_some());
            for word in split.filter(|_| !declares && !is_in("[[ case", name)) {
                self.flows.expose(word.unquoted.clone(), Hazard::SPLIT);
            }
        }
        self.depth -= 1;
    }

    /// Code whose placeholders are restricted already. It may also use variables.
    fn evaluated(&mut self, words: &[Word]) {
        let code: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
        self.line(&Word { text: code.join(" ").replace(VALUE, "0"), ..Word::default() });
    }

    fn redirect(&mut self, command: &Command, output: &Source) {
        for target in
            command.writes.iter().cloned().chain(command.is_piped.then_some(Source::Input))
        {
            self.flows.store(target, [output.clone()]);
        }
    }

    fn command(&mut self, Command { words, input, .. }: &Command) {
        // The line of a shell may begin like an assignment.
        let is_shell = |word: &Word| word.assigned().is_none() && is_in(SHELLS, word.program());
        for word in words.iter().take_while(|word| !is_shell(word)) {
            if let Some(name) = word.assigned() {
                self.flows.store(variable(name), word.sources());
            }
        }
        trace_environment(words, &mut self.flows);
        let words = &words[program_in(words)..];
        let [program, arguments @ ..] = words else { return };
        let (name, flows) = (program.program(), &mut self.flows);
        trace_paths(name, arguments, flows);
        if self.depth > 0 && builtins::trace(&program.text, arguments, flows) {
            if is_in("eval trap", name) {
                self.evaluated(arguments);
            }
            return;
        }
        if programs::takes_text(name) {
            return;
        }
        expose_script(Some(program), flows);
        let may_evaluate = name.contains([EXPANSION, '{', '[', '*', '?'])
            || name.contains(VALUE) && arguments.first().is_some_and(|it| it.has_flag("ce"));
        if may_evaluate && !arguments.first().is_some_and(programs::is_script) {
            let hazard = Hazard::doubt("for a program that a variable or a pattern names");
            flows.expose(sources(arguments).chain([Source::Input]), hazard);
        }
        input.iter().for_each(|text| expose_phrase(None, text, flows));

        // Where the options of a wrapper end is unknown, so any word may be its command.
        let (mut is_wrapper, mut has_evaluated, mut count) =
            (programs::runs_others(name), false, 0);
        for (at, word) in words.iter().enumerate() {
            let (name, rest) = (word.program(), &words[at + 1..]);
            if at > 0 && !word.is_literal() {
                expose_phrase(words.get(at - 1), word, &mut self.flows);
            }
            let is_program =
                if at == 0 || is_wrapper { programs::is_known } else { programs::is_distinctive };
            is_wrapper &= !programs::is_script(word);
            let is_transport = at > 0 && words[at - 1].text == "-e" && program.program() == "rsync";
            if !is_program(name) || is_transport {
                continue;
            }
            count += 1;
            if count > MAX_PROGRAMS {
                return self.flows.expose(sources(words), Hazard::UNKNOWN);
            } else if !is_in(SHELLS, name) {
                programs::trace(name, rest, &mut self.flows);
                if is_in("flock script su runuser", name)
                    && let Some(pair) = rest.windows(2).take(4).find(|pair| pair[0].has_flag("c"))
                    && !has_evaluated
                {
                    has_evaluated = true;
                    self.evaluated(&pair[1..]);
                }
            } else if let Some(line) = self.line_of_shell(name, rest) {
                // These replace a pattern anywhere in the line, even inside our quotes.
                if words[..at].iter().any(|word| is_in("xargs find", word.program())) {
                    let hazard = Hazard::doubt("in a shell line that xargs or find rewrites");
                    self.flows.expose(rest[line].sources(), hazard);
                    self.flows
                        .expose(rest[line].text.contains("{}").then_some(Source::FileName), hazard);
                    for name in ["@", "0", "1", "2"] {
                        self.flows.store(variable(name), [Source::Input]);
                    }
                }
                self.flows.store_arguments(0, &rest[line + 1..]);
                return self.line(&rest[line]);
            }
        }
    }

    /// Finds the argument of a shell that is its command line.
    fn line_of_shell(&mut self, name: &str, arguments: &[Word]) -> Option<usize> {
        let (mut at, mut has_line, mut reads_input) = (0, false, false);
        while let Some(word) = arguments.get(at).filter(|word| word.text.starts_with(['-', '+'])) {
            if !word.is_literal() {
                self.flows.expose(sources(arguments), Hazard::UNKNOWN);
            }
            (has_line, reads_input) =
                (has_line || word.has_flag("c"), reads_input || word.has_flag("s"));
            at += 1 + match word.text.strip_prefix("--") {
                Some(long) => usize::from(is_in("rcfile init-file emulate", long)),
                None => word.text.matches(['o', 'O']).count(),
            };
        }
        if !has_line {
            let script =
                arguments.get(at).filter(|_| name == "ksh").into_iter().flat_map(Word::sources);
            self.flows.expose(
                script,
                Hazard::code("as a script for ksh, which runs the name of a missing file"),
            );
            expose_script(arguments.get(at).filter(|_| !reads_input), &mut self.flows);
        }
        (has_line && at < arguments.len()).then_some(at)
    }
}

/// Follows values into the environment, whose variables make treats as its own.
fn trace_environment(words: &[Word], flows: &mut Flows) {
    let start = program_in(words);
    let Some(name) = words.get(start).map(Word::program) else { return };
    if name == "export" {
        let names = words[start + 1..].iter().map(|word| variable(name_at(&word.text)));
        return flows.store(Source::Environment, names);
    }
    let words = if programs::runs_others(name) { words } else { &words[..=start] };
    let inherits = |word: &Word| {
        word.assigned().is_none() && [MAKES, SHELLS].iter().any(|it| is_in(it, word.program()))
    };
    let Some(at) = words.iter().position(inherits) else { return };
    flows.store(Source::Environment, words[..at].iter().filter_map(Word::assigned).map(variable));
    if is_in(MAKES, words[at].program()) {
        flows.expose([Source::Environment], Hazard::MAKE_ENVIRONMENT);
    }
}

/// Follows values into the working directory, the names of files, and copies of files.
fn trace_paths(name: &str, arguments: &[Word], flows: &mut Flows) {
    if is_in("cd pushd", name) {
        for directory in ["PWD", "OLDPWD"] {
            flows.store(variable(directory), sources(arguments));
        }
    }
    if is_in("cp mv ln install touch mkdir tee", name) {
        flows.store(Source::FileName, sources(arguments));
    }
    if let (true, [originals @ .., copy]) = (is_in("cp mv ln install", name), arguments) {
        let file = |word: &Word| Source::File(word.file_name().into());
        flows.store(file(copy), originals.iter().map(file));
    }
}

/// Skips assignments, and wrappers as far as it is certain where their command begins.
fn program_in(words: &[Word]) -> usize {
    let is_number =
        |word: &Word| word.text.trim_end_matches(['s', 'm', 'h']).parse::<f64>().is_ok();
    let mut wrapper: Option<usize> = None;
    for (at, word) in words.iter().enumerate() {
        match wrapper {
            _ if word.assigned().is_some() => {}
            _ if is_in(WRAPPERS, word.program()) => wrapper = Some(at),
            Some(_) if is_number(word) || word.text == "--" => {}
            Some(last)
                if word.is_option()
                    && is_in("command time nice", &words[last].text)
                    && is_in("-p -n", &word.text) => {}
            Some(last)
                if word.is_option() || !word.is_literal() && words[last].program() == "timeout" =>
            {
                return last;
            }
            Some(last) if is_in("chroot taskset", words[last].program()) => return last,
            _ => return at,
        }
    }
    words.len()
}
