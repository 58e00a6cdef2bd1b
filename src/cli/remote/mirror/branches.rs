//! Decides which side's version of a branch counts.

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Winner {
    Laptop,
    Server,
    /// Each has commits that the other lacks.
    Neither,
}

/// `agreed` is the last value that both sides had. A side that has not changed it since then follows the other, also to a rewritten
/// or deleted branch. If both have, only a commit that contains the other wins.
pub(super) fn winner(
    [laptop, server, agreed]: [Option<&String>; 3],
    is_ancestor: impl Fn(&str, &str) -> bool,
) -> Winner {
    match (laptop, server) {
        _ if laptop == server || laptop == agreed => Winner::Server,
        _ if server == agreed => Winner::Laptop,
        (None, _) => Winner::Server,
        (_, None) => Winner::Laptop,
        (Some(laptop), Some(server)) if is_ancestor(laptop, server) => Winner::Server,
        (Some(laptop), Some(server)) if is_ancestor(server, laptop) => Winner::Laptop,
        _ => Winner::Neither,
    }
}

#[cfg(test)]
mod tests {
    use super::Winner::{Laptop, Neither, Server};

    #[test]
    fn a_commit_that_the_other_side_has_not_seen_never_loses() {
        // A commit is named by its history, and - is none.
        for (laptop, server, agreed, winner) in [
            ("-", "a", "-", Server),
            ("a", "-", "-", Laptop),
            ("a", "x", "a", Server),
            ("x", "a", "a", Laptop),
            ("a", "-", "a", Server),
            ("-", "a", "a", Laptop),
            ("ab", "-", "a", Laptop),
            ("-", "ab", "a", Server),
            ("ab", "abc", "a", Server),
            ("abc", "ab", "a", Laptop),
            ("ab", "ac", "a", Neither),
            ("a", "x", "-", Neither),
        ] {
            let commits = [laptop, server, agreed].map(|it| (it != "-").then(|| it.to_owned()));
            let found =
                super::winner(commits.each_ref().map(Option::as_ref), |a, b| b.starts_with(a));
            assert_eq!(found, winner, "{commits:?}");
        }
    }
}
