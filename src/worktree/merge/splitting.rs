//! Divides one resolution of several conflicting steps among those steps, so that each can still be discarded alone.
//!
//! ```text
//! resolved    main───────────R      R has a, b and c
//! split       main───a'──b'──c'     b' is R without c, and a' is b' without b
//! ```

use super::repository::Repository;
use crate::domain::series::{Series, Step, StepId, Wish};
use crate::worktree::Result;

impl Repository {
    /// Adds steps that together change what `whole` does, and replace the `members`. The first gets what belongs to no member, and
    /// the members that cannot be told apart from it. A member of which `whole` has nothing stays as it is. `text` begins the
    /// message of the first. Returns the new steps.
    pub(super) fn split(
        &self,
        series: &mut Series,
        whole: Step,
        members: &[StepId],
        text: &str,
        now: f64,
    ) -> Result<Vec<StepId>> {
        let mut files = whole.own.after.clone();
        let mut results = whole.results.clone();
        let mut separate = Vec::new();
        let mut replaced = Vec::new();
        for member in series.steps.iter().rev().filter(|step| members.contains(&step.id)) {
            let without = self.apply_exactly(&files, &member.commit, &member.from)?;
            if !without.is_clean {
                // The turns come newest first, and a step names the latest one of each piece of work.
                let new = member
                    .results
                    .iter()
                    .filter(|it| results.iter().all(|known| known.work != it.work));
                results.extend(Vec::from_iter(new.cloned()));
            } else if without.files != files || member.own.before == member.own.after {
                separate.push((member.clone(), std::mem::replace(&mut files, without.files)));
            } else {
                continue;
            }
            replaced.push(member.id);
        }
        series.set_wish(&replaced, &Wish::Replaced, now);

        let mut ids = Vec::new();
        let mut from = whole.from.clone();
        if !results.is_empty() || files != whole.own.before {
            let first = self.new_step(results, &from, &files, text)?;
            from.clone_from(&first.commit);
            ids.push(series.add(Step { is_signed: whole.is_signed, ..first }));
        }
        for (member, files) in separate.into_iter().rev() {
            let commit = self.copy(&member.commit, &files, &[&from])?;
            let own = self.span(&from, &commit)?;
            // Work that was discarded during the repair stays out.
            let wish = if member.wish == Wish::Discarded { Wish::Discarded } else { Wish::Offered };
            ids.push(series.add(Step {
                from: std::mem::replace(&mut from, commit.clone()),
                placed: own.clone(),
                keeps_commits: false,
                commit,
                own,
                wish,
                ..member
            }));
        }
        Ok(ids)
    }
}
