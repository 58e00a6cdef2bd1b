//! Glob patterns: `*`, `?`, `[a-z]` and `[!a-z]`.

use glob::Pattern;

/// Returns a test of whether the pattern matches a whole name. A pattern with an unclosed `[` matches none, as in git.
pub(crate) fn matcher(pattern: &str) -> impl Fn(&str) -> bool + Clone + use<> {
    // Shells and git read `**` within a name as `*`, and `[^a]` as `[!a]`. The `glob` crate does not.
    let mut pattern = Vec::from_iter(pattern.replace("[^", "[!").chars());
    pattern.dedup_by(|next, previous| *next == '*' && *previous == '*');
    let pattern = Pattern::new(&String::from_iter(pattern)).ok();
    move |name| pattern.as_ref().is_some_and(|pattern| pattern.matches(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wildcards_match_characters_and_braces_are_literal() {
        for pattern in ["caf?{a,b}", "caf[éè]*", "**{a,b}", "*[^a]{*"] {
            assert!(matcher(pattern)("café{a,b}"), "{pattern}");
        }
        for pattern in ["caf??{a,b}", "*a", "caf[!é]*", "caf[*"] {
            assert!(!matcher(pattern)("café{a,b}"), "{pattern}");
        }
    }
}
