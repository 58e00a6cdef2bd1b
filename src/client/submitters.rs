//! The identity of a client, and the tasks of each submitter.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::Queue;
use super::left_out::TaskRef;
use crate::domain::notation::excerpt;
use crate::domain::submitter::{SubmitterFilter, is_submitter};
use crate::error::{Error, InvalidArgument};
use crate::store::Run;
use crate::store::ops::{Preference, submitters_of};
use crate::store::sets::TASKS_PER_TRANSACTION;

impl Queue {
    /// Returns a handle of the same queue that records `identity` as the submitter of new tasks, batches and schedules, such
    /// as `ada@gpu1`. A name then refers to its own tasks first. Without an identity, no submitter is recorded.
    ///
    /// The identity is a label, and nothing verifies it. A retry or a reply keeps the submitter of the original.
    ///
    /// ```
    /// use leasehold::{NewTask, Queue};
    ///
    /// # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
    /// # let dir = tempfile::tempdir()?;
    /// # let queue = Queue::open(&format!("sqlite:{}", dir.path().join("queue.db").display()))?;
    /// let (ci, bot) = (queue.acting_as("ci")?, queue.acting_as("bot")?);
    /// let id = ci.submit(NewTask::agent("run the tests").name("check")).await?;
    /// bot.submit(NewTask::agent("read the news").name("check")).await?;
    /// assert_eq!(ci.find("check").await?.id, id);
    /// # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
    /// ```
    ///
    /// # Errors
    /// [`Error::Argument`] unless the identity has 1 to 300 visible characters without spaces.
    pub fn acting_as(&self, identity: &str) -> Result<Queue, Error> {
        if !is_submitter(identity) {
            let given = format!("{:?}", excerpt(identity));
            let rule =
                "give a name of 1 to 300 visible characters without spaces, such as ada@gpu1";
            return Err(InvalidArgument { what: "the submitter", given, rule }.into());
        }
        Ok(Queue { identity: Some(identity.into()), ..self.clone() })
    }

    /// The identity from [`Queue::acting_as`].
    pub fn identity(&self) -> Option<&str> {
        self.identity.as_deref()
    }

    /// The filter for the tasks of this identity, and of a token that has the name of its user. On a private store it also
    /// matches the same user on other hosts, and tasks without a submitter.
    pub fn mine(&self) -> Option<SubmitterFilter> {
        Some(SubmitterFilter::own(self.identity()?, self.url().check_private().is_ok()))
    }

    /// Returns the submitters of those tasks that have one, by id.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn submitters(&self, ids: Vec<String>) -> Result<HashMap<String, String>, Error> {
        let mut submitters = HashMap::new();
        for ids in ids.chunks(TASKS_PER_TRANSACTION) {
            submitters.extend(self.read(submitters_of(ids.to_vec())).await?);
        }
        Ok(submitters)
    }

    /// Whether a submitter is known, and is another user or token than this identity.
    pub fn is_foreign(&self, submitter: Option<&str>) -> bool {
        let (Some(identity), Some(submitter)) = (self.identity(), submitter) else { return false };
        let has = |filter: SubmitterFilter| filter.matches(Some(submitter));
        // Only the same user on another host needs the costly check for a private store.
        let is_own = has(SubmitterFilter::own(identity, false))
            || (has(SubmitterFilter::on_any_host(identity)) && self.url().check_private().is_ok());
        !is_own
    }

    /// One's own tasks, then those of the same user on other hosts, then all.
    pub(super) fn preference(&self) -> Preference {
        let own = self.mine().into_iter().chain(self.identity().map(SubmitterFilter::on_any_host));
        Preference { submitters: own.map(Some).chain([None]).collect(), here: self.checkouts() }
    }

    /// Returns the matches of a pattern that lose to one's own, each with its submitter.
    pub(super) async fn passed_over(
        &self,
        ids: &[String],
    ) -> Result<HashMap<String, Option<String>>, Error> {
        if self.identity.is_none() {
            return Ok(HashMap::new());
        }
        let submitters = self.submitters(ids.to_vec()).await?;
        let has = |filter: &SubmitterFilter, id: &String| {
            filter.matches(submitters.get(id).map(String::as_str))
        };
        let mut filters = self.preference().submitters.into_iter().flatten();
        let Some(own) = filters.find(|filter| ids.iter().any(|id| has(filter, id))) else {
            return Ok(HashMap::new());
        };
        let others = ids.iter().filter(|id| !has(&own, id));
        Ok(others.map(|id| (id.clone(), submitters.get(id).cloned())).collect())
    }

    /// Drops the tasks of other submitters.
    pub(super) async fn keep_submitted(
        &self,
        tasks: &mut Vec<Run>,
        filter: &SubmitterFilter,
    ) -> Result<(), Error> {
        let ids = Vec::from_iter(tasks.iter().map(|task| task.id.clone()));
        let others = self.not_submitted_by(&ids, filter).await?;
        tasks.retain(|task| !others.contains(&task.id));
        Ok(())
    }

    /// Finds the tasks of other submitters.
    pub(super) async fn not_submitted_by(
        &self,
        ids: &[String],
        filter: &SubmitterFilter,
    ) -> Result<HashSet<String>, Error> {
        let submitters = self.submitters(ids.to_vec()).await?;
        let is_other = |id: &&String| !filter.matches(submitters.get(*id).map(String::as_str));
        Ok(ids.iter().filter(is_other).cloned().collect())
    }

    /// Groups the tasks of other submitters.
    pub(super) fn foreign<'a>(
        &self,
        tasks: impl Iterator<Item = &'a TaskRef>,
        mut submitters: HashMap<String, String>,
    ) -> BTreeMap<String, Vec<TaskRef>> {
        let mut groups: BTreeMap<String, Vec<&TaskRef>> = BTreeMap::new();
        for task in tasks {
            if let Some(submitter) = submitters.remove(&task.id) {
                groups.entry(submitter).or_default().push(task);
            }
        }
        groups.retain(|submitter, _| self.is_foreign(Some(submitter)));
        groups
            .into_iter()
            .map(|(name, tasks)| (name, tasks.into_iter().cloned().collect()))
            .collect()
    }
}
