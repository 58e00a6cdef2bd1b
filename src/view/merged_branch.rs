//! A merged branch in words: how much of it was reviewed, and the description of its pull request.

use leasehold::client::PlantedTest;
use leasehold::internal::domain::words::plural;
use leasehold::internal::{MergedResult, MergedReview, Reviewed};

use super::harmless::harmless;

/// Paths below these directories mean nothing on another machine.
const LOCAL: [&str; 6] = ["/home/", "/Users/", "/root/", "/tmp/", "/var/tmp/", "~/"];

pub(crate) fn reviewed_in_words(reviewed: Reviewed) -> &'static str {
    match reviewed {
        Reviewed::Yes => "reviewed",
        Reviewed::Outdated => "changed since your review",
        _ => "not reviewed",
    }
}

pub(crate) fn evidence_in_words(result: &MergedResult) -> Option<String> {
    result.evidence.as_ref()?.in_words()
}

/// Whether a reviewer must not miss its evidence.
pub(crate) fn is_marked(result: &MergedResult) -> bool {
    result.evidence.as_ref().is_some_and(|it| it.is_marked())
}

/// Each result once, with the subject of its first commit.
fn results(review: &MergedReview) -> Vec<(&str, &MergedResult)> {
    let mut results: Vec<(&str, &MergedResult)> = Vec::new();
    for commit in &review.commits {
        let is_new = |result: &&MergedResult| results.iter().all(|(_, known)| known != result);
        let result = commit.result.as_ref().filter(is_new);
        results.extend(result.map(|result| (commit.subject.as_str(), result)));
    }
    results
}

/// Such as `1 of 3 results reviewed`.
pub(crate) fn progress(review: &MergedReview) -> String {
    let results = results(review);
    let done = results.iter().filter(|(_, result)| result.reviewed == Reviewed::Yes).count();
    format!("{done} of {} reviewed", plural(results.len(), "result"))
}

/// Markdown with an item for each result and each commit by hand. It keeps the title of the work, since that may name an issue.
pub(crate) fn description(review: &MergedReview) -> String {
    let (repository, home) = (&review.branch.repository, std::env::var("HOME").unwrap_or_default());
    let text = |text: &str| escaped(&without_paths(&harmless(text), repository, &home));
    let line = |(subject, result): (&str, &MergedResult)| {
        let title = result.title.as_ref().filter(|title| *title != subject);
        let title = title.map(|title| format!(" ({})", text(title))).unwrap_or_default();
        let evidence = match evidence_in_words(result) {
            Some(words) if is_marked(result) => format!("  - **{}**\n", text(&words)),
            Some(words) => format!("  - {}\n", text(&words)),
            None => String::new(),
        };
        format!("- {}{title}\n{evidence}", text(subject))
    };
    let mut evidence = review.commits.iter().filter_map(|it| it.result.as_ref()?.evidence.as_ref());
    let can_fail = evidence.all(|it| it.planted_test != PlantedTest::Passes);
    let check = (review.branch.is_sound() && can_fail)
        .then_some("\nThe checks passed with all of these changes together.\n");
    let by_hand = review
        .commits
        .iter()
        .filter(|it| it.is_by_hand)
        .map(|it| format!("- {}\n", text(&it.subject)));
    results(review).into_iter().map(line).chain(by_hand).chain(check.map(Into::into)).collect()
}

/// Makes paths in the repository relative, and leaves only the file name of other local paths.
fn without_paths(text: &str, repository: &str, home: &str) -> String {
    let home = format!("{}/", home.trim_end_matches('/'));
    let shorten = |word: &str| {
        let is_local = LOCAL.iter().any(|start| word.starts_with(start))
            || home != "/" && word.starts_with(&home);
        let name = word.rsplit('/').find(|part| part.contains(char::is_alphanumeric));
        let start = name.filter(|_| is_local).and_then(|name| word.rfind(name));
        word[start.unwrap_or(0)..].to_owned()
    };
    let relative = text.replace(&format!("{repository}/"), "");
    let name = repository.rsplit('/').next().unwrap_or_default();
    relative
        .replace(repository, name)
        .split_inclusive([' ', '"', '\'', '`', '(', '=', '>', '<'])
        .map(shorten)
        .collect()
}

/// Escapes Markdown and mentions. A reference such as `#12` still becomes a link.
fn escaped(text: &str) -> String {
    let mut out = String::new();
    for (at, c) in text.char_indices() {
        let is_word = |c: Option<char>| c.is_some_and(char::is_alphanumeric);
        let is_inside = is_word(text[..at].chars().next_back())
            && is_word(text[at + c.len_utf8()..].chars().next());
        match c {
            '_' | '@' if is_inside => out.push(c),
            '@' => out += "@&#8203;",
            '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '>' | '&' | '~' | '$' => {
                out.extend(['\\', c])
            }
            _ => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_description_has_no_local_paths_and_no_markup() {
        for (text, expected) in [
            ("Fix /srv/shop/src/a.py in /srv/shop", "Fix src/a.py in shop"),
            ("Read (/data/me/notes/plan.md), ~/x/y and /tmp/out/", "Read (plan.md), y and out/"),
            ("Fix #12: GET /api/v1/users in log_in", "Fix #12: GET /api/v1/users in log_in"),
            ("<img src=x> [a](b) @team", r"\<img src=x\> \[a\](b) @&#8203;team"),
        ] {
            assert_eq!(escaped(&without_paths(text, "/srv/shop", "/data/me")), expected);
        }
    }
}
