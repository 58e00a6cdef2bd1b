//! Renders the output of an agent for people.

use super::Agent;
use super::event::Event;
use super::instruction::declared;
use super::lines::{Lines, events};
use crate::domain::markdown::prose;
use crate::domain::words::shortened_to_bytes;

/// How much of a tool's input or error is shown.
const MAX_DETAIL: usize = 200;

/// Turns output into messages and tool calls as it arrives. Plain lines stay as they are. Control characters are not escaped.
///
/// ```
/// use leasehold::internal::agents::{Agent, Transcript};
/// let mut transcript = Transcript::new(Agent::named("codex").unwrap());
/// let line = br#"{"type":"item.started","item":{"type":"command_execution","command":"bash -lc 'make all'"}}"#;
/// assert_eq!(transcript.push(false, line) + &transcript.finish(), "● Bash make all\n");
/// ```
#[derive(Debug)]
pub struct Transcript {
    lines: [Lines; 2],
    renderer: Renderer,
}

#[derive(Debug)]
struct Renderer {
    agent: &'static Agent,
    text: String,
    is_line_open: bool,
    /// Agents repeat their last message or error in their result.
    has_shown_message: bool,
    last_error: String,
    is_prose: bool,
}

impl Transcript {
    /// A transcript of this agent's output.
    pub fn new(agent: &'static Agent) -> Transcript {
        let (text, last_error) = Default::default();
        let renderer = Renderer {
            agent,
            text,
            last_error,
            is_line_open: false,
            has_shown_message: false,
            is_prose: false,
        };
        Transcript { lines: Default::default(), renderer }
    }

    /// The same for a reader that has already seen the output before this point.
    #[must_use]
    pub fn continued(mut self) -> Transcript {
        self.renderer.has_shown_message = true;
        self
    }

    /// The same for an excerpt, whose messages have no Markdown marks and no line for the outcome.
    pub(crate) fn in_prose(mut self) -> Transcript {
        self.renderer.is_prose = true;
        self
    }

    /// Returns the text for the next bytes of standard output or standard error.
    pub fn push(&mut self, is_stderr: bool, bytes: &[u8]) -> String {
        self.lines[usize::from(is_stderr)].push(bytes, |line| self.renderer.line(line));
        std::mem::take(&mut self.renderer.text)
    }

    /// Notes that bytes of an output are missing here.
    pub fn gap(&mut self, is_stderr: bool) {
        self.lines[usize::from(is_stderr)].skip();
    }

    /// Returns the rest of the text, when the output has ended.
    pub fn finish(&mut self) -> String {
        for lines in &mut self.lines {
            lines.flush(|line| self.renderer.line(line));
        }
        self.renderer.end_line();
        std::mem::take(&mut self.renderer.text)
    }

    /// Whether it is inside of a line that it cannot show.
    pub fn is_skipping(&self) -> bool {
        self.lines.iter().any(Lines::is_skipping)
    }

    /// How many bytes of standard output and standard error are waiting for the end of their line.
    pub fn pending(&self) -> [u64; 2] {
        self.lines.each_ref().map(|lines| lines.pending() as u64)
    }
}

impl Renderer {
    fn line(&mut self, line: &str) {
        match events(Some(self.agent), line) {
            Some(events) => events.into_iter().for_each(|event| self.event(event)),
            None => self.print(line),
        }
    }

    fn event(&mut self, event: Event) {
        self.has_shown_message |= matches!(event, Event::Text(_) | Event::TextDelta(_));
        match event {
            Event::Text(text) => self.message(text),
            Event::TextDelta(text) if !text.is_empty() => {
                self.is_line_open = !text.ends_with('\n');
                self.text += &text;
            }
            Event::Tool { name, input } => self.print(&format!("● {name} {}", one_line(&input))),
            Event::ToolFailed(why) | Event::SandboxFailed(why) => {
                self.print(&format!("  {}", one_line(&why)))
            }
            Event::Denied(tool) => self.print(&format!("  denied: {tool}")),
            Event::Notice(text) => self.print(&format!("! {}", one_line(&text))),
            Event::Error(failure) | Event::Failed(failure)
                if failure.message != self.last_error =>
            {
                self.print(&format!("✗ {}", failure.message));
                self.last_error = failure.message;
            }
            Event::Finished(Some(answer)) if !self.has_shown_message && !answer.is_empty() => {
                self.message(answer)
            }
            Event::Finished(_) => self.end_line(),
            _ => {}
        }
    }

    fn message(&mut self, mut text: String) {
        if self.is_prose {
            text = prose(&declared(&text).map_or(text, |(_, rest)| rest));
        }
        self.print(&text);
    }

    fn print(&mut self, line: &str) {
        self.end_line();
        self.text += line.trim_end();
        self.text.push('\n');
    }

    fn end_line(&mut self) {
        if std::mem::take(&mut self.is_line_open) {
            self.text.push('\n');
        }
    }
}

fn one_line(text: &str) -> String {
    shortened_to_bytes(text.trim(), MAX_DETAIL).replace('\n', " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_has_no_marks_in_its_messages() {
        let mut transcript = Transcript::new(Agent::named("claude").unwrap()).in_prose();
        let event =
            br#"{"type":"result","is_error":false,"result":"**Fixed** `a`.\n\nOUTCOME: done"}"#;
        assert_eq!(transcript.push(false, event) + &transcript.finish(), "Fixed a.\n");
    }
}
