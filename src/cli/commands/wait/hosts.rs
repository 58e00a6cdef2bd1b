//! Names the hosts on which the tasks of a wait have run.

use std::collections::BTreeSet;

use leasehold::Queue;
use leasehold::internal::store::Run;

use crate::cli::output::failure;

/// Prints nothing if all tasks ran on this machine. The exit code does not depend on it, so errors are ignored.
pub(super) async fn say(queue: &Queue, ended: &[Run]) {
    if let Ok(Some(hosts)) = queue.hosts_if_remote(ended).await {
        let hosts: BTreeSet<String> = hosts.into_iter().flatten().collect();
        failure::say(&format!("ran on {}", Vec::from_iter(hosts).join(", ")));
    }
}
