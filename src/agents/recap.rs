//! Formats the earlier prompts and answers of a conversation for the first prompt of a new session.

use crate::domain::harmless::cut;

/// How many characters of a prompt or an answer are repeated.
const MAX_MESSAGE: usize = 20_000;
/// The old session may have ended because its context was full.
const MAX_EXCHANGES: usize = 10;

const INTRODUCTION: &str = "You continue a conversation from an earlier session. The files already have the work of that \
                            session. This is what was said:";

/// A prompt and the agent's final answer to it.
pub(crate) struct Exchange {
    pub prompt: String,
    pub answer: Option<String>,
}

/// Of a long conversation, this keeps the first exchange, which has the task, and the latest ones.
pub(crate) fn of(exchanges: &[Exchange]) -> String {
    let omitted = exchanges.len().saturating_sub(MAX_EXCHANGES);
    let mut parts = vec![INTRODUCTION.to_owned()];
    for (index, Exchange { prompt, answer }) in exchanges.iter().enumerate() {
        if (1..=omitted).contains(&index) {
            parts.extend((index == 1).then(|| format!("({omitted} messages are left out here.)")));
            continue;
        }
        parts.push(format!("## The user\n{}", cut(prompt, MAX_MESSAGE)));
        let answer = answer.as_deref().unwrap_or("(No answer. That message may still need work.)");
        parts.push(format!("## You\n{}", cut(answer, MAX_MESSAGE)));
    }
    parts.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_conversation_keeps_its_first_prompt_and_its_end() {
        let exchange = |number| Exchange { prompt: format!("<{number}>"), answer: None };
        let text = of(&Vec::from_iter((1..=12).map(exchange)));
        let kept: Vec<_> = (1..=12).filter(|n| text.contains(&format!("<{n}>"))).collect();
        assert_eq!(kept, [1, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
        assert!(text.contains("2 messages are left out"));
    }
}
