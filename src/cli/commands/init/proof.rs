//! What a check is worth, by how it does on code with a fault.

use std::path::PathBuf;

use super::plan::Plan;
use crate::view::harmless::harmless;

/// What the faults have shown about the check of one part of a project.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Proof {
    /// It fails on a fault that shows only at run time, and passes with the same lines if they are harmless.
    RunsCode,
    /// The project has no code to break.
    NoCode,
    /// It fails on broken code, but no fault could get past its compiler or its linter.
    NotKnown,
    /// It notices only a syntax error, such as one in this file.
    OnlyBuilds(PathBuf),
    /// It does not even notice that.
    Blind(PathBuf),
}

impl Proof {
    pub fn is_usable(&self) -> bool {
        !matches!(self, Proof::Blind(_))
    }

    /// Whether nothing is left to prove.
    pub fn is_complete(&self) -> bool {
        matches!(self, Proof::RunsCode | Proof::NoCode)
    }

    /// What the user must know about this check.
    pub fn warning(&self, check: &str) -> Option<String> {
        Some(harmless(&match self {
            Proof::RunsCode | Proof::NoCode => return None,
            Proof::NotKnown => format!(
                "`{check}` fails on broken code, but it is not known whether it runs tests, or only builds or lints"
            ),
            Proof::OnlyBuilds(file) => format!(
                "`{check}` runs no test: it only builds or lints, or ignores their result. It passes although {} fails at run time",
                file.display()
            ),
            Proof::Blind(file) => format!(
                "`{check}` passes although {} is broken; it may hide its exit code, leave out your code, or test a running server, an old build or an installed copy",
                file.display()
            ),
        }))
    }
}

/// How good a plan is. A greater one is better.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// How many of its parts may run tests. An unproven one counts: the next plan is likely to run fewer.
    testing: usize,
    usable: usize,
}

impl Rank {
    pub fn of(proofs: &[Proof]) -> Rank {
        let usable = proofs.iter().filter(|proof| proof.is_usable());
        let testing = usable.clone().filter(|proof| !matches!(proof, Proof::OnlyBuilds(_)));
        Rank { testing: testing.count(), usable: usable.count() }
    }

    /// The most that a plan can get.
    pub fn best_of(plan: &Plan) -> Rank {
        Rank { testing: plan.parts.len(), usable: plan.parts.len() }
    }
}
