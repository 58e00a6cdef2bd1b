//! Notices that the user has taken a part of a result by hand, or another version of it.
//!
//! Such a squash has neither our trailers nor the whole change. Its trace is in the lines that only the result had. Whether the
//! rest was rejected or postponed is unknown, so it is merged only on request. A small part goes unnoticed, since independent work
//! shares a few lines too: the result then stays on offer.

use std::collections::HashSet;
use std::rc::Rc;

use super::edits::Edits;
use super::ledger::{Entry, Target};
use super::repository::{Merged, Repository};
use crate::domain::merge::Work;
use crate::worktree::Result;

/// How much of the newest commits of a base is read.
const MAX_COMMITS: &str = "--max-count=200";
const MAX_PATCH_BYTES: usize = 8 << 20;
/// How many lines one `git grep` gets.
const MAX_SEARCHED: usize = 200;

impl Repository {
    /// Whether the user has taken a part of this version of the work, and has not corrected or squashed all of it.
    pub(super) fn is_partly_taken(&self, target: &Target, work: &Work) -> bool {
        self.can_merge
            && target.held(&work.tree_id).is_none_or(|held| held.head == work.head)
            && self.has_part(target, work)
            && !self.is_taken(target, work, false).unwrap_or(true)
    }

    /// The base with the rest of the work, if the user has taken a part.
    pub(super) fn rest(&self, target: &Target, work: &Work) -> Result<Option<Merged>> {
        let apply =
            || self.merge(Some(&self.remainder(target, work).base), [&target.base, &work.head]);
        self.is_partly_taken(target, work).then(apply).transpose()
    }

    /// Whether the base has got lines of the work since a merged branch offered it, but no commit with all of it.
    pub(super) fn has_part(&self, target: &Target, work: &Work) -> bool {
        let (tip, offered) = match target.held(&work.tree_id) {
            Some(_) => (&target.tip, target.entries.clone()),
            None => (&work.merged_tip, self.last_offered(work)),
        };
        let base = &target.base;
        let fork = tip.as_ref().and_then(|tip| self.merge_base(base, tip).ok()?);
        let Some(fork) = fork.filter(|fork| **fork != **base) else { return false };
        let (own, others): (Vec<_>, Vec<_>) =
            offered.iter().partition(|entry| entry.work.tree_id == work.tree_id);
        own.iter().any(|entry| self.has_trace([&fork, base], entry, &others).unwrap_or(false))
    }

    fn has_trace(&self, [fork, base]: [&str; 2], entry: &Entry, others: &[&Entry]) -> Result<bool> {
        let edits_of =
            |Entry { change: [before, after], .. }: &Entry| self.edits(&["diff", before, after]);
        let ([before, after], mut own) =
            (&entry.change, Edits::clone(&*edits_of(entry)?).telling());
        // Commit by commit, so that a later revert hides nothing.
        let range = format!("{fork}..{base}");
        let gained = self.edits(&["log", "--first-parent", "--format=", MAX_COMMITS, &range])?;
        let conflicts = || self.apply(base, before, after).is_ok_and(|it| !it.is_clean);
        if !own.has_trace_in(&gained, conflicts) || self.holds(base, Some(before), after)? {
            return Ok(false);
        }
        // The base may have these from another result, or from its own files, like the header of a license.
        let mut common = HashSet::new();
        for other in others {
            common.extend(edits_of(other)?.lines().cloned());
        }
        let added = own.additions_in(&gained).into_iter().take(MAX_SEARCHED);
        let patterns = Vec::from_iter(added.flat_map(|text| ["-e", text]));
        if !patterns.is_empty() {
            let grep = ["grep", "-IFho", "--no-line-number", "--no-column", "--no-color"];
            let known = self.ask(&[&grep[..], &patterns, &[fork, "--"]].concat())?;
            common.extend(known.lines().map(|text| format!("+{text}")));
        }
        own.remove(&common);
        Ok(own.has_trace_in(&gained, conflicts))
    }

    /// The results of one night need the same patches, so each is read once.
    fn edits(&self, command: &[&str]) -> Result<Rc<Edits>> {
        let key = command.join(" ");
        if let Some(known) = self.edits.borrow().get(&key) {
            return Ok(Rc::clone(known));
        }
        let format = ["-U0", "--no-renames", "--no-color", "--no-ext-diff", "--no-textconv"];
        let args = [command, &format, &["--no-prefix", "--"]].concat();
        let patch = self.git.beginning(args, MAX_PATCH_BYTES)?;
        let edits = Rc::new(Edits::parse(&String::from_utf8_lossy(&patch)));
        Ok(Rc::clone(self.edits.borrow_mut().entry(key).or_insert(edits)))
    }
}
