//! Follows values through variables, pipes and files. Order and scope are ignored, which can only refuse more.

use std::collections::{HashMap, HashSet};

use super::hazard::{Accepts, Hazard};
use super::quote::Quoting;
use super::word::{Source, Word, is_in, sources, variable};

/// Variables that some shell evaluates, as a prompt, a file name or a number.
const EVALUATED: &str = "BASH_ENV ENV PS0 PS1 PS2 PS3 PS4 PROMPT_COMMAND GIT_SSH_COMMAND RANDOM SRANDOM SECONDS OPTIND LINENO \
    HISTCMD HISTSIZE SAVEHIST MAILCHECK TMOUT COLUMNS LINES SHLVL JOBMAX FUNCNEST UID EUID GID EGID PPID";

#[derive(Default)]
pub(super) struct Flows {
    /// One for each placeholder.
    pub quotings: Vec<Quoting>,
    /// The placeholders in the task's own variables.
    pub in_environment: HashSet<usize>,
    contents: HashMap<Source, Vec<Source>>,
    hazards: Vec<(Source, Hazard)>,
}

impl Flows {
    pub fn store(&mut self, target: Source, sources: impl IntoIterator<Item = Source>) {
        if matches!(&target, Source::Variable(name) if is_in(EVALUATED, name)) {
            self.expose([target.clone()], Hazard::code("for a variable that shells evaluate"));
        }
        self.contents.entry(target).or_default().extend(sources);
    }

    pub fn output_of(&mut self, sources: Vec<Source>) -> Source {
        let output = Source::Output(self.contents.len());
        self.store(output.clone(), sources);
        output
    }

    /// Sets the positional parameters, from `$first` on.
    pub fn store_arguments(&mut self, first: usize, words: &[Word]) {
        self.store(variable("@"), sources(words));
        for (word, number) in words.iter().zip(first..) {
            self.store(variable(&number.to_string()), word.sources());
        }
    }

    pub fn expose(&mut self, sources: impl IntoIterator<Item = Source>, hazard: Hazard) {
        self.hazards.extend(sources.into_iter().map(|source| (source, hazard)));
    }

    /// Gives each placeholder the hazards that its value reaches.
    pub fn resolve(mut self) -> Vec<Quoting> {
        let mut seen = HashSet::new();
        while let Some((source, hazard)) = self.hazards.pop() {
            if let Source::Placeholder(index) = source {
                let quoting = &mut self.quotings[index];
                let applies = hazard.is_certain || !self.in_environment.contains(&index);
                if hazard == Hazard::MAKE_ENVIRONMENT {
                    quoting.is_inherited_by_make = true;
                } else if applies && !quoting.hazards.contains(&hazard) {
                    quoting.hazards.push(hazard);
                }
            } else if let Some(contents) = self.contents.get(&source)
                && seen.insert((source, hazard))
            {
                // A number may have been computed from a word.
                let hazard = hazard.accepting(hazard.accepts.max(Accepts::Word));
                self.hazards.extend(contents.iter().map(|source| (source.clone(), hazard)));
            }
        }
        self.quotings
    }
}
