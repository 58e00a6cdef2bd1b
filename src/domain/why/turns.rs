//! The place of a task whose workers take turns between submitters.

use super::{Findings, PLACE, SeenWorker};
use crate::domain::tasks::capability::FAIR;

impl Findings {
    /// Returns false if none of these workers is fair, so that the order of the queue decides.
    pub(super) fn turns(&mut self, able: &[&SeenWorker]) -> bool {
        let which = match able.iter().filter(|worker| worker.capabilities.contains(FAIR)).count() {
            0 => return false,
            count if count == able.len() => "its workers have".into(),
            count => format!("{count} of its {} workers have", able.len()),
        };
        let what = format!(
            "{which} --fair, so a free slot goes to the submitter with the fewest running tasks; the earlier tasks of its own submitter start first"
        );
        self.block_if(false, PLACE, what, "waiting for its turn");
        true
    }
}
