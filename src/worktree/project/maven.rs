//! Maven: each tree builds its own `target`, from the user's repository of packages.

use std::path::Path;

use super::ecosystem::Ecosystem;
use super::propose::Proposal;

pub(super) struct Maven;

impl Ecosystem for Maven {
    fn propose(&self, directory: &Path) -> Option<Proposal> {
        directory.join("pom.xml").exists().then_some(())?;
        let program = if directory.join("mvnw").exists() { "./mvnw" } else { "mvn" };
        // `-B` leaves out the colours and the progress of downloads.
        let check = format!("{program} -B test");
        let proposal = Proposal::new("Maven project", &check, &["java", "kt", "scala", "groovy"]);
        Some(Proposal { is_workspace: true, ..proposal })
    }
}
