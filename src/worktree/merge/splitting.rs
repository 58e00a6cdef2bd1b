//! Divides one resolution of several conflicting steps among those steps, so that each can still be discarded alone.
//!
//! ```text
//! resolved    main───────────R      R has a, b and c
//! split       main───a'──b'──c'     b' is R without c, and a' is b' without b
//! ```

use super::repository::{Merged, Repository};
use super::resolving::Resolution;
use crate::domain::series::{Series, Step, StepId, Wish};
use crate::worktree::Result;

impl Repository {
    /// Splits `whole` into new steps that replace `members`, and returns them. The first step gets the changes that belong to no
    /// member, and any member that cannot be separated from those; its message starts with `text`. A member that contributes
    /// nothing to `whole` is left unchanged.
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
        let members = Vec::from_iter(series.steps.iter().filter(|step| members.contains(&step.id)));
        // What the repaired work itself had changed.
        let own =
            series.steps.iter().filter(|it| it.wish == Wish::Replaced && it.shares_work(&whole));
        let mut staying = Vec::from_iter(own.chain(members.iter().copied()));
        for member in members.into_iter().rev() {
            staying.retain(|step| step.id != member.id);
            let mut without = self.apply_exactly(&files, &member.commit, &member.from)?;
            if !without.is_clean {
                without = self.without_resolution(without, &whole.from, member, &staying)?;
            }
            if !without.is_clean {
                staying.push(member);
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

    /// Completes the revert of a member in the files where its lines were resolved: there, the changes of `base` that lie in the
    /// member's places are undone. A change that also lies in the place of a step that stays cannot be, and the conflict remains.
    fn without_resolution(
        &self,
        reverted: Merged,
        base: &str,
        member: &Step,
        staying: &[&Step],
    ) -> Result<Merged> {
        let applied = |step: &Step| Ok(self.merge_exactly(&step.from, [base, &step.commit])?.files);
        let own = applied(member)?;
        let others = staying.iter().map(|step| applied(step)).collect::<Result<Vec<_>>>()?;
        self.resolve(reverted, |path, versions| {
            let blob = |files: &str| self.git.resolve(&format!("{files}:{}", path.display()));
            let (Some(resolved), Some(original)) = (versions[1], blob(base)?) else {
                return Ok(Resolution::Unresolved);
            };
            let places = |files: &str| match blob(files)? {
                Some(changed) => self.places(&original, &changed),
                None => Ok(vec![0..usize::MAX; 1]),
            };
            let others = others.iter().map(|files| places(files)).collect::<Result<Vec<_>>>()?;
            let sides = self.sides(&original, [Some(resolved.blob), Some(&original)])?;
            let own = places(&own)?;
            let text = sides.and_then(|sides| sides.without(&own, &others.concat()));
            Ok(text.map_or(Resolution::Unresolved, |text| Resolution::Text {
                mode: resolved.mode,
                text,
            }))
        })
    }
}
