//! Make: a target that runs the tests.

use std::path::Path;

use super::ecosystem::Ecosystem;
use super::propose::{Proposal, text};

pub(super) struct Make;

impl Ecosystem for Make {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        let makefile = text(directory, "Makefile");
        let has_target = |name: &&str| {
            makefile
                .lines()
                .any(|line| line.split_once(':').is_some_and(|rule| rule.0.trim_end() == *name))
        };
        let target = ["test", "check"].into_iter().find(has_target)?;
        Some(Proposal {
            is_fallback: true,
            ..Proposal::new("Makefile", &format!("make {target}"), &[])
        })
    }
}
