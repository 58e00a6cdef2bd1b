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

/// One of the user's references, which several clones may offer.
pub(super) struct Base<'a> {
    /// Its value in this clone now, and in this clone's last round.
    pub offered: Option<&'a String>,
    pub offered_before: Option<&'a String>,
    /// What the box has last taken from any clone.
    pub received: Option<&'a String>,
    pub is_in_other_clone: bool,
    /// Whether the command queues new work that starts from it.
    pub starts_work: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Outcome {
    /// The box takes this clone's value.
    Follow,
    /// It does so although that drops commits of another clone.
    Replace,
    /// It keeps the value of another clone.
    Keep,
}

/// A clone may rewrite or delete what it has sent itself. Otherwise a laptop that is behind would change the base of another
/// one's tasks by merely looking. New work always starts from its own clone's commit.
pub(super) fn outcome(base: &Base<'_>, is_ancestor: impl Fn(&str, &str) -> bool) -> Outcome {
    let Some(received) = base.received else { return Outcome::Follow };
    let is_own = base.offered_before == Some(received);
    match base.offered {
        None if is_own && !base.is_in_other_clone => Outcome::Follow,
        None => Outcome::Keep,
        Some(offered) if is_own || offered == received || is_ancestor(received, offered) => {
            Outcome::Follow
        }
        Some(_) if base.starts_work => Outcome::Replace,
        Some(_) => Outcome::Keep,
    }
}

#[cfg(test)]
mod tests {
    use super::Winner::{Laptop, Neither, Server};

    #[test]
    fn a_clone_drops_the_commits_of_another_only_to_start_work() {
        use super::Outcome::{Follow, Keep, Replace};
        for (offered, before, received, is_in_other_clone, looking, starting) in [
            ("a", "-", "-", false, Follow, Follow),
            ("x", "a", "a", true, Follow, Follow),
            ("-", "a", "a", false, Follow, Follow),
            ("-", "a", "a", true, Keep, Keep),
            ("-", "-", "a", true, Keep, Keep),
            ("abc", "a", "ab", true, Follow, Follow),
            ("a", "-", "ab", true, Keep, Replace),
            ("ac", "a", "ab", true, Keep, Replace),
        ] {
            let commits = [offered, before, received].map(|it| (it != "-").then(|| it.to_owned()));
            let [offered, offered_before, received] = commits.each_ref().map(Option::as_ref);
            let found = [false, true].map(|starts_work| {
                let base = super::Base {
                    offered,
                    offered_before,
                    received,
                    is_in_other_clone,
                    starts_work,
                };
                super::outcome(&base, |a, b| b.starts_with(a))
            });
            assert_eq!(found, [looking, starting], "{commits:?}");
        }
    }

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
