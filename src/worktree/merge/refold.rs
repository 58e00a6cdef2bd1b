//! Finds the true parent of an agent's commit.
//!
//! `git reset --soft main` keeps the agent's files, but gives them today's `main` as their parent:
//!
//! ```text
//! main      A───B        the user has committed B meanwhile
//!                \
//! branch          W      W has the files of A plus the work, and so undoes B
//! ```
//!
//! The content tells this from a rebase: the work belongs on the commit from which its files differ least.

use super::repository::Repository;
use crate::domain::series::{Delta, Span};
use crate::worktree::Result;
use crate::worktree::tree::Tree;

/// How many of the base's newest commits are tried. The agent may have rebased on one of them before.
const MAX_TRIED: usize = 20;

impl Tree {
    /// Returns the right parents for `files` if the history of `head` does not match their content, and otherwise `None`.
    pub(in crate::worktree) fn true_parents(
        &self,
        head: &str,
        files: &str,
    ) -> Result<Option<Vec<String>>> {
        let record = &self.record;
        let (start, parents) = match &record.merging {
            None => (&record.base, vec![record.head.clone()]),
            Some(merging) => match &merging.commit {
                Some(commit) => (&merging.onto, vec![commit.clone()]),
                None => (&merging.onto, vec![record.head.clone(), merging.onto.clone()]),
            },
        };
        if head == parents[0] {
            return Ok(None);
        }
        let repository =
            Repository::new(self.git()?, record.common_dir.clone(), &record.repository)?;
        let Some(base) = repository.branches.get(&record.base_branch) else { return Ok(None) };
        let Some(claimed) = repository.merge_base(&base.tip, head)? else { return Ok(None) };
        let is_known = repository.is_ancestor(&claimed, start)?
            || repository.is_ancestor(&claimed, &parents[0])?;
        if is_known && repository.is_ancestor(&parents[0], head)? {
            return Ok(None);
        }

        let newer = repository.log(&claimed, &[start])?;
        let mut tried = vec![&*claimed];
        tried.extend(newer.iter().rev().skip(1).take(MAX_TRIED).map(|commit| &*commit.id));
        tried.push(start);
        repository.learn_files(tried.iter().copied())?;
        let span =
            |commit: &&str| Ok(Span { before: repository.files_of(commit)?, after: files.into() });
        let spans = tried.iter().map(span).collect::<Result<Vec<_>>>()?;
        let deltas = repository.deltas(&Vec::from_iter(&spans))?;
        let nearest =
            tried.iter().zip(deltas.iter().map(Delta::size)).min_by_key(|(_, size)| *size);
        Ok(match nearest.map(|(commit, _)| *commit) {
            Some(commit) if commit == &*claimed => None,
            Some(commit) if commit != start => {
                Some(parents.into_iter().chain([commit.into()]).collect())
            }
            _ => Some(parents),
        })
    }
}
