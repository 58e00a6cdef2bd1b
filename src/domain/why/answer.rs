//! Picks the finding that answers "why?", and the others that are worth reading.

use super::{Finding, NOT_BEFORE, OWNER, PLACE, SLOTS, STATUS, TASK, resources::RESOURCES};

/// The conditions that say nothing unless they block the task.
const CONDITIONS: [&str; 12] = [
    "adapter",
    "capability",
    "command",
    "key",
    "lease",
    "limit",
    "machine lock",
    "target",
    "worker",
    NOT_BEFORE,
    OWNER,
    RESOURCES,
];
/// If no worker meets one of these, none meets all requirements either.
const REQUIREMENTS: [&str; 4] = ["adapter", "capability", "command", "target"];

/// The findings about an unfinished task, sorted by what its user needs to know.
#[derive(Debug)]
#[non_exhaustive]
pub struct Explanation<'a> {
    /// What holds the task up. Absent if nothing does.
    pub cause: Option<String>,
    /// The other obstacles, and then the facts that are no conditions.
    pub others: Vec<&'a Finding>,
}

impl<'a> Explanation<'a> {
    /// `setback` is the reason of a task that waits after an attempt, such as its failure or a usage limit.
    pub fn of(found: &'a [Finding], setback: Option<&str>) -> Explanation<'a> {
        let blocks = |check: &str| found.iter().any(|it| it.blocks && it.check == check);
        let is_implied = |finding: &Finding| match finding.check {
            STATUS => setback.is_none() && (blocks(TASK) || blocks(NOT_BEFORE)),
            "worker" => REQUIREMENTS.into_iter().any(blocks),
            _ => false,
        };
        let mut obstacles = Vec::from_iter(found.iter().filter(|it| it.blocks && !is_implied(it)));
        // The place in the queue matters only if the task is waiting for nothing but its turn.
        let is_in_line = obstacles.iter().all(|it| it.check == SLOTS);
        let facts = found.iter().filter(|it| !it.blocks && !CONDITIONS.contains(&it.check));
        let facts = facts.filter(|it| it.check != PLACE || is_in_line);

        let first = (!obstacles.is_empty()).then(|| obstacles.remove(0));
        let cause = first.map(|first| match (first.check, setback) {
            (STATUS, Some(setback)) => {
                let times = obstacles.extract_if(.., |it| it.check == NOT_BEFORE);
                let times = times.map(|time| time.what.as_str());
                Vec::from_iter([setback].into_iter().chain(times)).join("; ")
            }
            // These make no sense without the name of their check.
            ("machine lock", _) => format!("it needs the machine lock {}", first.what),
            ("capability" | "processes", _) => format!("{}: {}", first.short.words, first.what),
            _ => first.what.clone(),
        });
        Explanation { cause, others: obstacles.into_iter().chain(facts).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_obstacle_answers_and_met_conditions_are_left_out() {
        // Each word is a check, and `!` marks one that blocks.
        for (checks, setback, cause, others) in [
            ("adapter target worker place !slots", None, Some("slots"), "place"),
            ("adapter worker place expiry", None, None, "place expiry"),
            ("!pause !worker place", None, Some("pause"), "worker"),
            ("adapter !target !worker place", None, Some("target"), ""),
            ("!task !status !pause", None, Some("task"), "pause"),
            ("!status !not_before", None, Some("not before"), ""),
            ("!status !not_before", Some("parked"), Some("parked; not before"), ""),
            ("owner lease output", None, None, "output"),
        ] {
            let finding = |word: &str| {
                let check: &str = word.trim_start_matches('!').replace('_', " ").leak();
                Finding {
                    check,
                    blocks: word.starts_with('!'),
                    what: check.into(),
                    short: "".into(),
                }
            };
            let found = Vec::from_iter(checks.split(' ').map(finding));
            let explained = Explanation::of(&found, setback);
            assert_eq!(explained.cause.as_deref(), cause, "{checks}");
            let listed = Vec::from_iter(explained.others.iter().map(|it| it.check));
            assert_eq!(listed.join(" "), others, "{checks}");
        }
    }
}
