//! What a name means: the newest task or batch of the preferred submitter. Work in the current repository comes before work in
//! other ones.

use super::batches::{BatchName, batch_called, similar_batches};
use super::submitters::{Matches, OF_ROW};
use crate::domain::checkouts::{Checkouts, Home};
use crate::domain::erased::Sort;
use crate::domain::settings::TaskSettings;
use crate::domain::submitter::SubmitterFilter;
use crate::store::columns::JsonText;
use crate::store::engine::{AnyConn, Query, query};
use crate::store::prelude::*;
use crate::store::schema::leasehold_tasks::dsl;

/// How many of the newest tasks with one name are compared.
const MAX_TASKS: i64 = 1000;

#[derive(Debug, Clone, Default)]
pub(crate) struct Preference {
    /// Tried in order, until one has a match. `None` stands for all submitters.
    pub submitters: Vec<Option<SubmitterFilter>>,
    pub here: Checkouts,
}

#[derive(Debug)]
pub(crate) enum Called {
    Task(String),
    Batch(BatchName),
}

/// A task or a batch that matches a name.
#[derive(Debug)]
pub(crate) struct Namesake {
    pub called: Called,
    pub home: Option<Home>,
    named_at: f64,
}

impl Namesake {
    pub fn id(&self) -> &String {
        let (Called::Task(id) | Called::Batch(BatchName { id, .. })) = &self.called;
        id
    }

    pub fn is_in(&self, here: &Checkouts) -> bool {
        self.home.as_ref().is_some_and(|home| here.has(home))
    }

    /// Its directory, if that is in another repository.
    pub fn elsewhere(&self, here: &Checkouts) -> Option<&str> {
        self.home.as_ref().filter(|home| here.excludes(home)).map(Home::path)
    }
}

/// Finds the batch with this id, or the task or batch that this name means.
pub(crate) fn called(word: String, preference: Preference) -> impl Query<Output = Option<Called>> {
    query("look up a name", move |conn| {
        let is_elsewhere = |found: &Option<Namesake>| {
            found.as_ref().is_some_and(|it| it.elsewhere(&preference.here).is_some())
        };
        let mut found = ranked(conn, &word, &preference, 1)?.into_iter().next();
        if is_elsewhere(&found) {
            found = ranked(conn, &word, &preference, MAX_TASKS)?.into_iter().next();
        }
        let is_missing = is_elsewhere(&found) && is_row_here(conn, &word, &preference)?;
        Ok(found.filter(|_| !is_missing).map(|it| it.called))
    })
}

/// As [`called`], for batches alone.
pub(crate) fn preferred_batch(
    word: String,
    preference: Preference,
) -> impl Query<Output = Option<String>> {
    query("look up the name of a batch", move |conn| {
        Ok(ranked(conn, &word, &preference, 0)?.first().map(|it| it.id().clone()))
    })
}

/// Lists the tasks and batches with this name, best match first.
pub(crate) fn namesakes(
    word: String,
    preference: Preference,
) -> impl Query<Output = Vec<Namesake>> {
    query("list the tasks with one name", move |conn| ranked(conn, &word, &preference, MAX_TASKS))
}

/// Whether a name is `BATCH.NUMBER` for a batch of this repository, which has no such task.
fn is_row_here(conn: &mut AnyConn, word: &str, preference: &Preference) -> QueryResult<bool> {
    let Some((name, _)) = word.rsplit_once('.').filter(|(_, end)| end.parse::<u32>().is_ok())
    else {
        return Ok(false);
    };
    Ok(ranked(conn, name, preference, 0)?.first().is_some_and(|it| it.is_in(&preference.here)))
}

fn ranked(
    conn: &mut AnyConn,
    word: &str,
    Preference { submitters, here }: &Preference,
    max_tasks: i64,
) -> QueryResult<Vec<Namesake>> {
    let batches = match batch_called(word.into()).run(conn)? {
        Some(batch) if batch.id == word => {
            return Ok(vec![Namesake {
                named_at: batch.created_at,
                called: Called::Batch(batch),
                home: None,
            }]);
        }
        Some(_) => similar_batches(word.into(), None).run(conn)?,
        None => Vec::new(),
    };
    for filter in submitters {
        let own = batches.iter().filter(|it| {
            filter.as_ref().is_none_or(|filter| filter.matches(it.submitter.as_deref()))
        });
        let mut found = Vec::from_iter(own.map(|it| Namesake {
            called: Called::Batch(BatchName {
                id: it.row.id.clone(),
                name: word.into(),
                created_at: it.row.created_at,
            }),
            home: it.home.clone().filter(|_| it.is_work),
            named_at: it.named_at,
        }));
        let tasks = dsl::leasehold_tasks.select((dsl::task_id, dsl::named_at, dsl::settings));
        let mut tasks = tasks
            .filter(dsl::name.eq(word))
            .order(dsl::named_at.desc())
            .limit(max_tasks)
            .into_boxed();
        if let Some(filter) = filter {
            tasks = tasks.filter(Matches::new(filter, OF_ROW));
        }
        for (id, at, settings) in tasks.load::<(String, Option<f64>, Option<JsonText>)>(conn)? {
            let home = settings.and_then(|text| Home::of(&TaskSettings::parse(&text.0).ok()?));
            found.push(Namesake {
                called: Called::Task(id),
                home,
                named_at: at.unwrap_or(f64::NEG_INFINITY),
            });
        }
        found.sort_with(|a, b| b.named_at.total_cmp(&a.named_at));
        if let Some(newest) = found.first() {
            if newest.home.is_some() {
                found.sort_on(|it| !it.is_in(here));
            }
            return Ok(found);
        }
    }
    Ok(Vec::new())
}
