//! The checks of a task that needs GPUs.

use super::{Findings, MAX_NAMED_WORKERS, SeenWorker, Surroundings};
use crate::domain::scheduling::gpus::{GpuState, WorkerGpus, in_words, of_token};

impl Findings {
    /// Explains that no live worker has this many GPUs.
    pub(super) fn too_few_gpus(
        &mut self,
        needed: usize,
        live: &[&SeenWorker],
        around: &Surroundings,
    ) {
        let reports = || live.iter().filter_map(|worker| around.gpus.get(&worker.id));
        let needs = in_words(needed);
        if reports().any(|gpus| gpus.is_detecting && gpus.trouble.is_none()) {
            let what = format!("it needs {needs}, and a worker is still detecting its devices");
            return self.block("gpus", what, "detecting GPUs");
        }
        let tokens = live.iter().flat_map(|worker| &worker.capabilities);
        let (has, advice) = match tokens.filter_map(|token| of_token(token)).max() {
            Some(most) => (
                format!("the largest has {most}"),
                format!("start a worker with more, or lower it with `leasehold edit TASK --gpus {most}`"),
            ),
            None => (
                "none has a GPU".to_owned(),
                "run `leasehold restart` where nvidia-smi works, or name the devices with --gpus 0,1".to_owned(),
            ),
        };
        let trouble = reports().find_map(|gpus| gpus.trouble.as_ref());
        let trouble = trouble.map_or(String::new(), |trouble| format!(" ({trouble})"));
        let what = format!(
            "no live worker can ever fit it: it needs {needs}, and {has}{trouble}; {advice}"
        );
        self.block("capability", what, format!("no worker has {needs}"));
    }

    /// Shows who holds the devices of the workers that could run the task.
    pub(super) fn gpus(
        &mut self,
        needed: usize,
        ahead: usize,
        able: &[&SeenWorker],
        around: &Surroundings,
    ) {
        let reports =
            || able.iter().filter_map(|worker| Some((worker, around.gpus.get(&worker.id)?)));
        let available = |gpus: &WorkerGpus| {
            // The head of the queue has reserved the devices itself.
            let is_idle =
                |state| state == GpuState::Free || state == GpuState::Reserved && ahead == 0;
            gpus.devices.iter().filter(|gpu| is_idle(gpu.state) && gpu.set_aside.is_none()).count()
        };
        let blocks = reports().all(|(_, gpus)| available(gpus) < needed);
        let needs = in_words(needed);
        for (worker, gpus) in reports().take(MAX_NAMED_WORKERS) {
            let (host, free) = (worker.host.as_ref().unwrap_or(&worker.id), available(gpus));
            let all = gpus.devices.len();
            let what =
                format!("it needs {needs}, and {host} has {free} of {all} available ({gpus})");
            let aside = gpus.devices.iter().filter(|gpu| gpu.set_aside.is_some());
            let aside: Vec<&str> = aside.map(|gpu| gpu.id.as_str()).collect();
            let mut short = format!("waiting for {needs}");
            short.extend(
                (!aside.is_empty()).then(|| format!("; GPU {} set aside", aside.join(","))),
            );
            self.block_if(blocks, "gpus", what, short);
            for advice in gpus.advice(around.now) {
                self.say("gpus", format!("on {host}, {advice}"));
            }
        }
    }
}
