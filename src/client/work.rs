//! A piece of work as its user sees it: a task with its replies, repairs and merges, under one name in one repository.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use super::left_out::LeftOutReason;
use super::selection::Selected;
use super::{Queue, Selection};
use crate::domain::batch::Batch;
use crate::domain::checkouts::{Checkouts, Home};
use crate::domain::status::Status;
use crate::domain::work::facts::{Location, Obscurity};
use crate::error::Error;
use crate::report::phrases::command_of;
use crate::store::Run;
use crate::store::ops::{
    Called, Namesake, called, namesakes, retried_among, settings_of, trees_with_open_replies,
    turns_of, work_items,
};
use crate::worktree::checkouts_of;

/// How many older pieces of work with one name get a warning.
const MAX_OLDER: usize = 3;
/// How many older batches with one name are searched for open work.
const MAX_BATCHES: usize = 20;

impl Queue {
    /// Returns a handle of the same queue for a user in this directory. Among the tasks of coding agents and those with a worktree,
    /// names and patterns then refer to those of its git repository first.
    #[must_use]
    pub fn in_directory(&self, directory: impl AsRef<Path>) -> Queue {
        Queue { directory: Some(directory.as_ref().into()), ..self.clone() }
    }

    pub(super) fn checkouts(&self) -> Checkouts {
        self.directory.as_deref().and_then(checkouts_of).unwrap_or_default()
    }

    /// The turn that the name of this task means. A cancelled reply must not hide the turn that is still running.
    pub(super) async fn current_turn(&self, id: &String) -> Result<Run, Error> {
        let task = self.task(id).await?;
        if task.state() != Some(Status::Cancelled) || !task.has_prompt() {
            return Ok(task);
        }
        let ids = Vec::from_iter(self.read(turns_of(vec![id.clone()])).await?.of(id).cloned());
        let (names, turns) = (self.names(&ids).await?, self.tasks_by_id(ids).await?.into_iter());
        let open = turns.filter(|turn| !turn.has_ended() && names.get(&turn.id) == names.get(id));
        Ok(open.max_by(|a, b| a.created_at.total_cmp(&b.created_at)).unwrap_or(task))
    }

    /// Reads the other turns of the work that is selected by a name, a pattern or a batch, each with the index of its task.
    pub(super) async fn other_turns(
        &self,
        selected: &[Selected],
        keeps_rows: bool,
    ) -> Result<Vec<(usize, Selected)>, Error> {
        let is_work =
            |one: &Selected| !one.is_by_id && one.passed_over.is_none() && one.task.has_prompt;
        let works = Vec::from_iter(
            selected
                .iter()
                .enumerate()
                .filter(|(_, one)| is_work(one))
                .map(|(at, one)| (at, &one.task.id)),
        );
        let turns =
            self.read(turns_of(works.iter().map(|(_, id)| (*id).clone()).collect())).await?;
        let works = Vec::from_iter(works.into_iter().filter(|(_, id)| turns.of(id).count() > 1));
        if works.is_empty() {
            return Ok(Vec::new());
        }
        let names = self
            .names(&Vec::from_iter(works.iter().flat_map(|(_, id)| turns.of(id)).cloned()))
            .await?;
        let mut owners = HashMap::new();
        for (at, id) in works {
            // A reply with a name of its own does not stand for the turns before it.
            let has_name = |turn: &String| names.get(turn) == names.get(id);
            let own = turns.of(id).filter(|turn| has_name(turn) || has_name(turns.work_id(id)));
            owners.extend(own.map(|turn| (turn.clone(), at)));
        }
        selected.iter().for_each(|one| _ = owners.remove(&one.task.id));
        let others = self.read_selected(owners.keys().cloned().collect(), keeps_rows).await?;
        Ok(others
            .into_iter()
            .filter_map(|turn| Some((*owners.get(&turn.task.id)?, turn)))
            .collect())
    }

    /// Whether all work of a batch has ended, with its replies, repairs and merges.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn is_batch_idle(&self, batch: &Batch) -> Result<bool, Error> {
        if !batch.has_ended() {
            return Ok(false);
        }
        let (first, _) = self.first_tasks(batch, &[], 1).await?;
        if !first.iter().any(Run::is_work) {
            return Ok(true);
        }
        let turns = self.select(&Selection::of([&batch.id]).with_turns()).await?;
        let merges = self.last_merges(turns.iter().map(|turn| turn.id.clone()).collect()).await?;
        Ok(turns.iter().chain(&merges).all(Run::has_ended))
    }

    /// Finds the matches of a pattern that lose to work in the current repository.
    pub(super) async fn in_other_repositories(
        &self,
        works: Vec<String>,
    ) -> Result<HashMap<String, LeftOutReason>, Error> {
        let here = self.checkouts();
        if works.is_empty() || here.0.is_empty() {
            return Ok(HashMap::new());
        }
        let settings = self.read(settings_of(works)).await?;
        let homes =
            settings.into_iter().filter_map(|(id, it)| Some((id, Home::of(&it.settings.ok()?)?)));
        let (own, others): (Vec<_>, Vec<_>) = homes.partition(|(_, home)| here.has(home));
        let others = others.into_iter().filter(|_| !own.is_empty());
        Ok(others
            .map(|(id, home)| (id, LeftOutReason::OtherRepository(home.path().into())))
            .collect())
    }

    /// Finds the turns of the work that the report keeps open, or that has an unfinished reply. git is asked only about these tasks.
    pub(super) async fn open_work(&self, ids: Vec<String>) -> Result<HashSet<String>, Error> {
        let inbox = self.inbox(self.results_of(ids).await?, f64::INFINITY).await?;
        let placement = self.placement(&inbox, f64::INFINITY).await?;
        // Only the host with the repository can tell whether these are still open.
        let unknown = inbox
            .entries
            .into_iter()
            .filter(|it| it.location() == Location::Unknown(Obscurity::OtherHost));
        let tasks = placement
            .attention
            .into_iter()
            .chain(placement.open)
            .chain(unknown.map(|it| it.stored.task));
        let ids = Vec::from_iter(
            tasks.map(|task| task.id).chain(self.read(trees_with_open_replies()).await?),
        );
        let turns = self.read(turns_of(ids.clone())).await?;
        Ok(ids.iter().flat_map(|id| turns.of(id)).cloned().collect())
    }

    /// Finds the tasks in `ids` that are earlier turns of open work with a turn outside `ids`. Removing them would lose the
    /// title and the cost of that work.
    pub(super) async fn earlier_turns_of_open_work(
        &self,
        ids: &[String],
    ) -> Result<Vec<String>, Error> {
        let (all, turns) = (HashSet::<_>::from_iter(ids), self.read(turns_of(ids.to_vec())).await?);
        let is_split = |id: &&String| turns.of(id).skip(1).any(|turn| !all.contains(turn));
        let earlier =
            self.read(retried_among(ids.iter().filter(is_split).cloned().collect())).await?;
        if earlier.is_empty() {
            return Ok(Vec::new());
        }
        let open = self.open_work(earlier.iter().cloned().collect()).await?;
        Ok(earlier.intersection(&open).cloned().collect())
    }

    /// Finds those of the tasks whose names mean other work, so that a command needs their ids.
    pub(super) async fn outnamed(&self, ids: Vec<String>) -> Result<HashSet<String>, Error> {
        let (names, preference) = (self.names(&ids).await?, self.preference());
        let (turns, mut found) = (self.read(turns_of(ids)).await?, HashSet::new());
        for (id, name) in names {
            let meant = self.read(called(name, preference.clone())).await?;
            if !matches!(meant, Some(Called::Task(meant)) if turns.of(&id).any(|turn| *turn == meant))
            {
                found.insert(id);
            }
        }
        Ok(found)
    }

    /// Warns of each name in a selection that means work in another repository, or passes over older open work with that name.
    /// Call it before a change.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn name_warnings(&self, selection: &Selection) -> Result<Vec<String>, Error> {
        let (preference, mut warnings) = (self.preference_of(selection), Vec::new());
        let (here, words) = (&preference.here, selection.words.iter().flatten());
        let is_given = |id: &str| words.clone().any(|word| word.len() > 3 && id.starts_with(word));
        for word in words.clone().filter(|word| !word.contains('\0')) {
            let found = self.read(namesakes(word.clone(), preference.clone())).await?;
            let Some((taken, older)) = found.split_first() else { continue };
            if let Some(path) = taken.elsewhere(here) {
                if self.named_among(word, || preference.clone()).await.is_err() {
                    continue;
                }
                let moved = match Path::new(path).exists() {
                    true => "",
                    false => "; if that has moved here, run `leasehold relocate --moved OLD NEW`",
                };
                warnings.push(format!(
                    "this repository has no {word}, so it means {} in {path}{moved}",
                    self.described(taken).await?
                ));
            }
            let older =
                older.iter().filter(|it| !taken.is_in(here) || it.elsewhere(here).is_none());
            let older = Vec::from_iter(older.filter(|it| !is_given(it.id())));
            for other in self.open_among(taken, older).await?.into_iter().take(MAX_OLDER) {
                let (this, that) = (self.described(taken).await?, self.described(other).await?);
                warnings.push(format!(
                    "{word} means {this}; an earlier {word} is still open, and needs its id: {that}"
                ));
            }
        }
        Ok(warnings)
    }

    /// Keeps the latest turn of each open piece of work other than `taken`, and the batches that have one.
    async fn open_among<'a>(
        &self,
        taken: &Namesake,
        older: Vec<&'a Namesake>,
    ) -> Result<Vec<&'a Namesake>, Error> {
        if older.is_empty() {
            return Ok(older);
        }
        let ids = Vec::from_iter(older.iter().chain([&taken]).map(|it| it.id().clone()));
        let turns = self.read(turns_of(ids.clone())).await?;
        let mut seen = HashSet::from([turns.work_id(taken.id())]);
        let mut older =
            Vec::from_iter(older.into_iter().filter(|it| seen.insert(turns.work_id(it.id()))));
        let tasks = self.tasks_by_id(older.iter().map(|it| it.id().clone()).collect()).await?;
        let mut tasks = Vec::from_iter(tasks.into_iter().map(|task| (task.id.clone(), task)));
        let mut open = HashSet::new();
        for batch in
            older.iter().filter(|it| matches!(it.called, Called::Batch(_))).take(MAX_BATCHES)
        {
            if !self.batch_with_id(batch.id().clone()).await?.has_ended() {
                open.insert(batch.id().clone());
            } else if batch.home.is_some() {
                let members = self.tasks_of_batch(batch.id().clone()).await?;
                tasks.extend(members.into_iter().map(|task| (batch.id().clone(), task)));
            }
        }
        let kept = self.open_work(tasks.iter().map(|(_, task)| task.id.clone()).collect()).await?;
        open.extend(
            tasks
                .into_iter()
                .filter(|(_, task)| !task.has_ended() || kept.contains(&task.id))
                .map(|(id, _)| id),
        );
        older.retain(|it| open.contains(it.id()));
        Ok(older)
    }

    /// Such as `task 3f9a21c4 (Add a footer)`.
    async fn described(&self, namesake: &Namesake) -> Result<String, Error> {
        let Called::Task(id) = &namesake.called else {
            return Ok(format!("batch {:.8}", namesake.id()));
        };
        let (task, item) =
            (self.task(id).await?, self.read(work_items(vec![id.clone()])).await?.remove(id));
        let title = item.map_or_else(|| command_of(&task), |item| item.title.clone());
        Ok(format!(
            "task {id:.8} ({title}){}",
            if task.needs_reply() { ", which waits for a reply" } else { "" }
        ))
    }
}
