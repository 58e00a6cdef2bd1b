//! Glob patterns: `*`, `?`, `[a-z]` and `[!a-z]`.

/// Whether a glob pattern matches the whole name.
pub(crate) fn matches(pattern: &[char], name: &str) -> bool {
    let name: Vec<char> = name.chars().collect();
    let mut p = 0;
    let mut n = 0;
    // Only the last `*` ever needs to take more, which keeps the time quadratic.
    let mut last_star = None;
    while n < name.len() {
        if pattern.get(p) == Some(&'*') {
            p += 1;
            last_star = Some((p, n));
        } else if let Some(length) = matches_one(&pattern[p..], name[n]) {
            (p, n) = (p + length, n + 1);
        } else if let Some((after_star, taken)) = last_star {
            (p, n) = (after_star, taken + 1);
            last_star = Some((p, n));
        } else {
            return false;
        }
    }
    pattern[p..].iter().all(|c| *c == '*')
}

/// Returns the length of the pattern's first element, if that matches `c`.
fn matches_one(pattern: &[char], c: char) -> Option<usize> {
    let first = *pattern.first()?;
    let is_negated = matches!(pattern.get(1), Some('!' | '^'));
    let start = 1 + usize::from(is_negated);
    // As in a shell, a `]` at the start belongs to the set, and a `[` that is never closed is an ordinary character.
    let end = (first == '[').then(|| (start + 1..pattern.len()).find(|at| pattern[*at] == ']'));
    let Some(end) = end.flatten() else { return (first == '?' || first == c).then_some(1) };
    let mut set = &pattern[start..end];
    let mut is_in_set = false;
    while let [low, rest @ ..] = set {
        let (high, rest) = match rest {
            ['-', high, rest @ ..] => (high, rest),
            _ => (low, rest),
        };
        is_in_set |= (*low..=*high).contains(&c);
        set = rest;
    }
    (is_in_set != is_negated).then_some(end + 1)
}
