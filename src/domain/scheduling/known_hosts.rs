//! The hosts that the workers of a store have reported.

use std::collections::{BTreeSet, HashMap};

use super::host_name::HostName;
use crate::domain::tasks::capability::host_of_worker;

/// The length of a host id, with which the id of a worker with guardians begins.
const ID_CHARS: usize = 8;
/// Further hosts are only counted.
const MAX_LISTED: usize = 10;

/// The host of each worker.
#[derive(Debug, Default)]
pub(crate) struct KnownHosts {
    by_worker: HashMap<String, String>,
    /// The store forgets stopped workers, but their successors have the same host id. A renamed host has no name here.
    by_id: HashMap<String, Option<String>>,
}

impl FromIterator<(String, String)> for KnownHosts {
    /// Takes the id and the host of each worker.
    fn from_iter<I: IntoIterator<Item = (String, String)>>(workers: I) -> KnownHosts {
        let mut known =
            KnownHosts { by_worker: workers.into_iter().collect(), by_id: HashMap::new() };
        for (worker, host) in &known.by_worker {
            let id = host_of_worker(worker);
            if id.len() == ID_CHARS {
                let name = known.by_id.entry(id.to_owned()).or_insert_with(|| Some(host.clone()));
                name.take_if(|name| name != host);
            }
        }
        known
    }
}

impl KnownHosts {
    pub fn of_worker(&self, id: &str) -> Option<&str> {
        let by_id = || self.by_id.get(host_of_worker(id))?.as_ref();
        self.by_worker.get(id).or_else(by_id).map(String::as_str)
    }

    /// The ids of the known workers on a host.
    pub fn workers_on(&self, name: &HostName) -> impl Iterator<Item = &String> {
        self.by_worker.iter().filter(|(_, host)| name.matches(host)).map(|(id, _)| id)
    }

    /// The host ids that belong to this name alone.
    pub fn ids_of(&self, name: &HostName) -> impl Iterator<Item = &String> {
        let is_it = |host: &Option<String>| host.as_ref().is_some_and(|host| name.matches(host));
        self.by_id.iter().filter(move |(_, host)| is_it(host)).map(|(id, _)| id)
    }

    /// This name, and the other names of the hosts that it matches.
    pub fn aliases(&self, name: &HostName) -> BTreeSet<HostName> {
        let hosts = self.by_worker.values().filter(|host| name.matches(host));
        hosts.flat_map(|host| HostName::all_of(host)).chain([name.clone()]).collect()
    }

    /// Returns a warning if no worker has reported this host, since the name is probably misspelt.
    pub fn unknown(&self, name: &HostName) -> Option<String> {
        if self.workers_on(name).next().is_some() {
            return None;
        }
        let hosts: BTreeSet<&str> = self.by_worker.values().map(String::as_str).collect();
        let listed = hosts.iter().copied().take(MAX_LISTED).collect::<Vec<_>>().join(", ");
        let known = match hosts.len() {
            0 => "no worker has reported its host yet".into(),
            1..=MAX_LISTED => format!("known hosts: {listed}"),
            count => format!("known hosts: {listed} and {} more", count - MAX_LISTED),
        };
        Some(format!("no known worker is on host {name}; {known}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forgotten_worker_has_the_host_of_its_successor() {
        let workers = [
            ("aaaaaaaa:2", "gpu1"),
            ("bbbbbbbb:2", "old"),
            ("bbbbbbbb:3", "new"),
            ("host:2", "ci"),
        ];
        let known: KnownHosts =
            workers.into_iter().map(|(id, host)| (id.into(), host.into())).collect();
        assert_eq!(known.of_worker("aaaaaaaa:1"), Some("gpu1"));
        assert_eq!(known.of_worker("bbbbbbbb:2"), Some("old"));
        assert_eq!(known.of_worker("bbbbbbbb:1"), None, "the host was renamed");
        assert_eq!(known.of_worker("host:1"), None, "workers without guardians have no host id");
    }
}
