//! Lets a new clone continue the work of an earlier one, by using that one's checkout on the box.

use std::io::{IsTerminal, stderr, stdin};
use std::time::Duration;

use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::notation::length_in_words;
use leasehold::internal::domain::words::plural;

use super::connection;
use crate::cli::link::messages::Project;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::remote::checkouts::main_name;
use crate::cli::remote::clones::Repository;
use crate::cli::remote::mirror::{clone, history};
use crate::cli::user::Here;

/// A script may run `init` on a terminal that nobody watches, so the question is withdrawn after this time.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);

/// What the command line says about adopting.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Wish<'a> {
    /// Nothing, so the user is asked if there is a terminal.
    Ask,
    /// Nothing, and the command must not ask questions.
    Mention,
    Adopt,
    AdoptNamed(&'a str),
}

#[derive(Debug, PartialEq)]
enum Decision<'a> {
    Stay,
    Adopt(&'a Project),
    Ask(&'a Project),
    Mention(Vec<&'a Project>),
    /// The user has to name one of these.
    Choose(Vec<&'a Project>),
}

/// `projects` have commits of this clone, and `own` is its checkout so far.
fn decide<'a>(
    projects: &'a [Project],
    own: &str,
    has_adopted: bool,
    wish: Wish<'_>,
) -> Decision<'a> {
    let mut others = Vec::from_iter(projects.iter().filter(|it| it.checkout != own));
    if let Wish::AdoptNamed(name) = wish {
        return match others.iter().find(|it| it.checkout == name) {
            _ if name == own => Decision::Stay,
            Some(named) => Decision::Adopt(named),
            None => Decision::Choose(others),
        };
    }
    // A clone that was only set up leaves an empty checkout behind.
    if others.iter().any(|it| it.tasks > 0) {
        others.retain(|it| it.tasks > 0);
    }
    let is_new = projects.iter().all(|it| it.checkout != own);
    match (wish, &others[..]) {
        _ if has_adopted && !is_new => Decision::Stay,
        (_, []) => Decision::Stay,
        (Wish::Adopt, [only]) => Decision::Adopt(only),
        (Wish::Adopt, _) => Decision::Choose(others),
        (Wish::Ask, [only]) if is_new => Decision::Ask(only),
        _ => Decision::Mention(others),
    }
}

/// Looks for this project on the box, and adopts or names the checkout of another clone.
pub(super) fn settle(host: &str, repository: &Repository, wish: Wish<'_>) -> Result<(), Failure> {
    let is_required = matches!(wish, Wish::Adopt | Wish::AdoptNamed(_));
    let projects = match connection::find_projects(host, history::landmarks(&repository.root)?) {
        Ok(projects) => projects,
        Err(error) => {
            let problem = format!("cannot look for this project on {host}: {error}");
            if is_required {
                return Err(Failure::Refused(problem));
            }
            failure::warn(&problem);
            return Ok(());
        }
    };
    let linked = repository.linked()?;
    let own = main_name(&linked.checkout);
    let can_ask = stdin().is_terminal() && stderr().is_terminal();
    let wish = if wish == Wish::Ask && !can_ask { Wish::Mention } else { wish };
    match decide(&projects, own, linked.adopter.is_some(), wish) {
        Decision::Stay if is_required && linked.adopter.is_none() => {
            out::print(&format!("{host} has no other clone of this project to adopt\n"))
        }
        Decision::Stay => Ok(()),
        Decision::Adopt(project) => adopt(host, repository, own, project, &projects),
        Decision::Ask(project) => {
            let question = format!(
                "{host} has this project from another clone: {}. Share its tasks and results?",
                described(project)
            );
            if Here::confirm_within(&question, ANSWER_TIMEOUT)? {
                return adopt(host, repository, own, project, &projects);
            }
            mention(host, project);
            Ok(())
        }
        Decision::Mention(others) => {
            others.into_iter().for_each(|other| mention(host, other));
            Ok(())
        }
        Decision::Choose(others) if others.is_empty() => {
            Err(Failure::Refused(format!("{host} has no other clone of this project to adopt")))
        }
        Decision::Choose(others) => {
            let others = Vec::from_iter(others.into_iter().map(described)).join(", ");
            Err(Failure::Refused(format!(
                "give --adopt=NAME with one of these on {host}: {others}"
            )))
        }
    }
}

fn mention(host: &str, other: &Project) {
    failure::warn(&format!(
        "{host} also has this project from another clone: {}; this clone will not see its results or skip its finished items unless you run `leasehold init --adopt={}`",
        described(other),
        quoted(&other.checkout)
    ));
}

fn adopt(
    host: &str,
    repository: &Repository,
    own: &str,
    project: &Project,
    all: &[Project],
) -> Result<(), Failure> {
    if let Some(own) = all.iter().find(|it| it.checkout == own && it.unfinished > 0) {
        return Err(Failure::Refused(format!(
            "this clone has {} on {host}, whose results it would no longer get: cancel them or wait for them first",
            plural(own.unfinished, "unfinished task")
        )));
    }
    let renamed = clone::leave_checkout(repository, own)?;
    repository.adopt(&project.checkout)?;
    if renamed > 0 {
        out::print(&format!(
            "the branches of this clone's earlier tasks are now below {own}/; once you need none of their files on {host}, run `leasehold prune --checkouts {own}`\n"
        ))?;
    }
    out::print(&format!("adopted {}\n", described(project)))
}

fn described(Project { checkout, tasks, idle_for, .. }: &Project) -> String {
    format!(
        "{checkout} ({}, used {} ago)",
        plural(*tasks, "task"),
        length_in_words(idle_for.round())
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_clear_choice_is_adopted() {
        let project =
            |name: &str, tasks| Project { checkout: name.into(), tasks, ..Project::default() };
        let all = [project("used", 2), project("empty", 0), project("own", 1), project("more", 1)];
        let [used, empty, _, more] = all.each_ref();
        for (count, has_adopted, wish, decision) in [
            (0, false, Wish::Adopt, Decision::Stay),
            (2, false, Wish::Ask, Decision::Ask(used)),
            (2, false, Wish::Mention, Decision::Mention(vec![used])),
            (2, false, Wish::Adopt, Decision::Adopt(used)),
            (2, false, Wish::AdoptNamed("empty"), Decision::Adopt(empty)),
            (2, false, Wish::AdoptNamed("typo"), Decision::Choose(vec![used, empty])),
            (3, false, Wish::Ask, Decision::Mention(vec![used])),
            (3, true, Wish::Adopt, Decision::Stay),
            (3, true, Wish::AdoptNamed("own"), Decision::Stay),
            (4, false, Wish::Adopt, Decision::Choose(vec![used, more])),
        ] {
            assert_eq!(
                decide(&all[..count], "own", has_adopted, wish),
                decision,
                "{count} {wish:?}"
            );
        }
    }
}
