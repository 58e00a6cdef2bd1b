//! The checks of a task that must run on one host, and of hosts that are paused.

use super::{Finding, Findings, HOST, SeenWorker, Surroundings, View, pause_in_words};
use crate::domain::scheduling::host_name::HostName;
use crate::domain::scheduling::known_hosts::KnownHosts;
use crate::domain::scheduling::pause::{Pause, Scope};

/// Explains why no live worker claims the tasks for this host, if that is so.
pub(crate) fn missing_host(name: &HostName, around: &Surroundings) -> Option<Finding> {
    if around.workers.iter().any(|worker| worker.is_live(around) && worker.is_on(name)) {
        return None;
    }
    let host_of = |worker: &SeenWorker| Some((worker.id.clone(), worker.host.clone()?));
    let known: KnownHosts = around.workers.iter().filter_map(host_of).collect();
    let (what, short) = if let Some(unknown) = known.unknown(name) {
        let advice =
            "Start a worker there, or change the host with `leasehold edit TASK --host NAME`";
        (format!("{unknown}. {advice}"), format!("unknown host {name}"))
    } else {
        let what = format!("no worker is running on host {name}: run `leasehold start` there");
        (what, format!("no worker on {name}"))
    };
    Some(Finding { check: HOST, blocks: true, what, short: short.into() })
}

impl SeenWorker {
    fn is_on(&self, name: &HostName) -> bool {
        self.capabilities.contains(&name.token())
    }

    /// Whether one of these pauses is that of its host.
    pub fn is_paused(&self, pauses: &[Pause]) -> bool {
        pauses.iter().any(|pause| pause.scope.stops(&self.capabilities))
    }
}

impl Findings {
    pub(super) fn host(&mut self, view: &View, around: &Surroundings) {
        let name = view.needs.iter().flatten().find_map(|token| HostName::of_token(token));
        self.0.extend(name.and_then(|name| missing_host(&name, around)));
    }

    /// Names the paused hosts of the workers that could run a task, and returns the other workers.
    pub(super) fn paused_hosts<'a>(
        &mut self,
        able: Vec<&'a SeenWorker>,
        around: &Surroundings,
    ) -> Vec<&'a SeenWorker> {
        let (paused, others): (Vec<_>, Vec<_>) =
            able.into_iter().partition(|worker| worker.is_paused(&around.pauses));
        for Pause { scope, since, by, reason } in &around.pauses {
            if let Scope::Host(name) = scope
                && paused.iter().any(|worker| worker.is_on(name))
            {
                let pause = pause_in_words(around.now - since, by, scope, reason.as_deref());
                let what = format!("{pause}; run `leasehold resume --host {name}`");
                self.block_if(others.is_empty(), "pause", what, format!("host {name} is paused"));
            }
        }
        others
    }
}
