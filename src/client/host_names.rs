//! The tasks of a host, and warnings about the hosts that a user names.

use std::collections::BTreeSet;

use super::Queue;
use super::resources::Sizes;
use crate::config::host_name;
use crate::domain::host_name::HostName;
use crate::domain::settings::TaskSettings;
use crate::domain::why::missing_host;
use crate::error::Error;
use crate::store::Run;
use crate::store::ops::{SeeCircumstances, known_hosts, on_host_among};

impl Queue {
    /// Returns a warning with the known hosts if no worker has reported this one.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn unknown_host(&self, name: &HostName) -> Result<Option<String>, Error> {
        Ok(self.read(known_hosts()).await?.unknown(name))
    }

    /// Returns a warning for each `on_host` of these settings whose tasks no live worker would claim. Also warns of
    /// CPUs and memory that no worker has, and of memory that is not enforced.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn host_warnings<'a>(
        &self,
        settings: impl IntoIterator<Item = &'a TaskSettings>,
    ) -> Result<Vec<String>, Error> {
        let settings = Vec::from_iter(settings);
        let names = settings.iter().filter_map(|settings| settings.options.host()).collect();
        let sizes = Sizes::of(settings);
        Ok([self.missing_hosts(names).await?, self.size_warnings(&sizes).await?].concat())
    }

    pub(super) async fn missing_hosts(
        &self,
        names: BTreeSet<HostName>,
    ) -> Result<Vec<String>, Error> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        let around = self.surroundings(&self.read(SeeCircumstances::default()).await?);
        Ok(names.iter().filter_map(|name| Some(missing_host(name, &around)?.what)).collect())
    }

    /// Keeps the tasks that run or last ran on a host, and those that wait for it with `on_host`.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn keep_on_host(&self, tasks: &mut Vec<Run>, name: &HostName) -> Result<(), Error> {
        let ids = tasks.iter().map(|task| task.id.clone()).collect();
        let ids = self.read(on_host_among(name.clone(), ids)).await?;
        tasks.retain(|task| ids.contains(&task.id));
        Ok(())
    }

    /// Returns the host on which each task runs or last ran, if that is known. Returns `None` if all of them are this machine.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn hosts_if_remote(
        &self,
        tasks: &[Run],
    ) -> Result<Option<Vec<Option<String>>>, Error> {
        let (known, here) = (self.read(known_hosts()).await?, host_name());
        let host = |task: &Run| Some(known.of_worker(task.leased_by.as_ref()?)?.to_owned());
        let hosts: Vec<Option<String>> = tasks.iter().map(host).collect();
        Ok(hosts.iter().flatten().any(|host| *host != here).then_some(hosts))
    }
}
