//! Reads the prompt of a coding agent from an argument, a file or standard input.

use std::io::{self, IsTerminal};
use std::path::Path;

use leasehold::internal::domain::notation::excerpt;

use crate::cli::input;
use crate::cli::output::failure::Failure;
use crate::cli::user::user;

#[derive(Debug, clap::Args)]
pub(crate) struct PromptArgument {
    /// The text, @FILE, or - for standard input
    ///
    /// Without it, the prompt is read from a pipe. Write @@ for a prompt that begins with @.
    #[arg(allow_hyphen_values = has_text_with_hyphen())]
    prompt: Option<String>,
}

/// A prompt may begin like a list. A misspelt option must not become the prompt, though.
fn has_text_with_hyphen() -> bool {
    std::env::args_os().any(|word| word.to_str().is_some_and(is_text_with_hyphen))
}

fn is_text_with_hyphen(word: &str) -> bool {
    word.starts_with('-')
        && word.split('=').next().is_some_and(|name| name.contains(char::is_whitespace))
}

impl PromptArgument {
    pub(crate) fn of(text: &str) -> PromptArgument {
        PromptArgument { prompt: Some(text.into()) }
    }

    /// Splits arguments into a prompt and the agent's flags, for a verb that takes them in the place of a command.
    pub(crate) fn split(words: &[String]) -> Result<(PromptArgument, &[String]), Failure> {
        let is_prompt =
            |word: &&String| !word.starts_with('-') || *word == "-" || is_text_with_hyphen(word);
        let prompt = words.first().filter(is_prompt).cloned();
        let flags = &words[usize::from(prompt.is_some())..];
        match flags.first().filter(is_prompt) {
            Some(word) => Err(Failure::WrongWord(format!(
                "unexpected argument {:?}: put the whole prompt in quotes",
                excerpt(word)
            ))),
            None => Ok((PromptArgument { prompt }, flags)),
        }
    }

    pub(crate) fn reads_stdin(&self) -> bool {
        let is_file = |text: &str| text.strip_prefix('@').is_some_and(input::source::is_stdin);
        self.prompt.as_deref().is_none_or(|text| text == "-" || is_file(text))
    }

    pub(crate) fn read(&self) -> Result<String, Failure> {
        let (what, file) = match self.prompt.as_deref() {
            None if io::stdin().is_terminal() => {
                return Err(Failure::WrongWord(
                    "the prompt is missing: give the text, @FILE, or - for standard input".into(),
                ));
            }
            None | Some("-") => ("the prompt from standard input".to_owned(), None),
            Some(text) => match text.strip_prefix('@') {
                Some(file) if !file.starts_with('@') => {
                    (format!("the prompt file {:?}", excerpt(file)), Some(Path::new(file)))
                }
                escaped => return Ok(escaped.unwrap_or(text).to_owned()),
            },
        };
        let text = input::read_text_as(&what, file).map_err(|failure| match file {
            Some(file) if user().find(&file.to_string_lossy()).is_ok_and(|it| it.is_none()) => {
                Failure::Refused(format!(
                    "{}; for a prompt that begins with @, write @@",
                    failure.words()
                ))
            }
            _ => failure,
        })?;
        match text.trim_end() {
            "" if file.is_some() => {
                Err(Failure::Refused(format!("the prompt is empty: {what} has no text")))
            }
            text => Ok(text.to_owned()),
        }
    }
}
