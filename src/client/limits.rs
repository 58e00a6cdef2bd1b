//! Setting, closing and listing limits.

use super::Queue;
use crate::domain::limit::{self, Limit, UNTIL_OPENED};
use crate::domain::nearest::nearest;
use crate::domain::standing::Standing;
use crate::error::{Error, InvalidArgument};
use crate::store::ops::{CloseLimit, RemoveLimit, SetLimit, list_limits, missing_limit};

impl Queue {
    /// Lists all limits by name, each with the number of running tasks that use it. A limit is also closed while a bound of its
    /// [quota](Queue::quotas) is reached.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn limits(&self) -> Result<Vec<(Limit, usize)>, Error> {
        let mut limits = self.read(list_limits()).await?;
        let quotas = if limits.is_empty() { Vec::new() } else { self.quotas().await? };
        for (limit, _) in &mut limits {
            if let Some(quota) = quotas.iter().find(|quota| quota.name == limit.name) {
                quota.close(limit, Standing::default());
            }
        }
        Ok(limits)
    }

    /// Sets how many tasks may use a limit at once, on all workers together. `None` means any number. Running tasks go on.
    ///
    /// # Errors
    /// [`Error::Argument`] for a name that no limit can have.
    pub async fn set_limit(&self, name: &str, slots: Option<u32>) -> Result<(), Error> {
        self.store_limit(name, slots, false).await
    }

    /// As [`Queue::set_limit`], unless the limit exists.
    ///
    /// # Errors
    /// As [`Queue::set_limit`].
    pub async fn make_limit(&self, name: &str, slots: Option<u32>) -> Result<(), Error> {
        self.store_limit(name, slots, true).await
    }

    async fn store_limit(
        &self,
        name: &str,
        slots: Option<u32>,
        only_missing: bool,
    ) -> Result<(), Error> {
        if let Some(rule) = limit::name_problem(name) {
            let given = format!("{name:?}");
            return Err(InvalidArgument { what: "the name of a limit", given, rule }.into());
        }
        let slots = slots.map(|slots| i32::try_from(slots).unwrap_or(i32::MAX));
        Ok(self.write(SetLimit { name: name.to_owned(), slots, only_missing }).await?)
    }

    /// Closes a limit until a time in Unix seconds, or until it is opened. No task that uses it starts meanwhile, and running
    /// ones go on.
    ///
    /// # Errors
    /// * [`Error::NoLimit`] when there is no such limit.
    /// * [`Error::Argument`] for a reason with a NUL character.
    pub async fn close_limit(
        &self,
        name: &str,
        until: Option<f64>,
        reason: Option<String>,
    ) -> Result<(), Error> {
        if let Some(reason) = reason.as_ref().filter(|reason| reason.contains('\0')) {
            let given = format!("{reason:?}");
            let rule = "take the NUL character out";
            return Err(InvalidArgument { what: "the reason", given, rule }.into());
        }
        self.change_limit(name, Some(until.unwrap_or(UNTIL_OPENED)), reason).await
    }

    /// Opens a limit. A reached bound of its [quota](Queue::set_quota) keeps it closed.
    ///
    /// # Errors
    /// [`Error::NoLimit`] when there is no such limit.
    pub async fn open_limit(&self, name: &str) -> Result<(), Error> {
        self.change_limit(name, None, None).await
    }

    async fn change_limit(
        &self,
        name: &str,
        until: Option<f64>,
        reason: Option<String>,
    ) -> Result<(), Error> {
        self.check_limits(&[name]).await?;
        let is_there = self.write(CloseLimit { name: name.to_owned(), until, reason }).await?;
        if is_there { Ok(()) } else { Err(missing(name, None)) }
    }

    /// Removes a limit. Tasks that use it no longer wait for it.
    ///
    /// # Errors
    /// [`Error::NoLimit`] when there is no such limit.
    pub async fn remove_limit(&self, name: &str) -> Result<(), Error> {
        self.check_limits(&[name]).await?;
        let was_there = self.write(RemoveLimit { name: name.to_owned() }).await?;
        if was_there { Ok(()) } else { Err(missing(name, None)) }
    }

    /// Refuses a limit that does not exist, which is most likely misspelt.
    pub(super) async fn check_limits(&self, names: &[&str]) -> Result<(), Error> {
        if names.len() > limit::MOST {
            let given = format!("using {} limits", names.len());
            let rule = "name at most 8";
            return Err(InvalidArgument { what: "a task", given, rule }.into());
        }
        let unknown =
            self.read(missing_limit(names.iter().map(|&name| name.into()).collect())).await?;
        let Some(name) = unknown else { return Ok(()) };
        let known = self.limits().await?;
        Err(missing(&name, nearest(&name, known.iter().map(|(limit, _)| limit.name.as_str()))))
    }
}

fn missing(name: &str, near: Option<&str>) -> Error {
    Error::NoLimit { name: name.to_owned(), near: near.map(str::to_owned) }
}
