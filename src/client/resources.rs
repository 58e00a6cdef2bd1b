//! Compares the workers' CPUs and memory with the needs of tasks.

use std::collections::{BTreeMap, HashMap};

use super::{NewBatch, Queue};
use crate::domain::gpus;
use crate::domain::resources::{Amounts, ENFORCES_MEMORY, Resource};
use crate::domain::settings::TaskSettings;
use crate::domain::status::Status;
use crate::domain::why::resources::too_large;
use crate::domain::why::{SeenWorker, Surroundings};
use crate::error::Error;
use crate::process::capacity;
use crate::store::ops::{SeeCircumstances, list_tasks};

/// How many tasks need each number of GPUs with each amount of CPUs and memory.
#[derive(Default)]
pub(super) struct Sizes(BTreeMap<(usize, Amounts), usize>);

impl Sizes {
    pub fn of<'a>(settings: impl IntoIterator<Item = &'a TaskSettings>) -> Sizes {
        let mut sizes = Sizes::default();
        settings.into_iter().for_each(|settings| sizes.add(settings, 1));
        sizes
    }

    pub fn add(&mut self, settings: &TaskSettings, count: usize) {
        let size = (settings.gpus.unwrap_or(0) as usize, settings.options.amounts());
        if size != Default::default() {
            *self.0.entry(size).or_default() += count;
        }
    }
}

impl Queue {
    /// As [`Queue::host_warnings`], for the sizes of a batch's tasks: those that no worker can fit, and memory that is not enforced.
    ///
    /// # Errors
    /// [`Error::Store`] when the store cannot be read.
    pub async fn batch_size_warnings(&self, batch: &NewBatch) -> Result<Vec<String>, Error> {
        let (mut sizes, template) = (Sizes::default(), &batch.template.settings);
        if template.options.size_texts.is_empty() {
            sizes.add(template, batch.parameters().count());
        } else {
            batch.tasks()?.flatten().for_each(|task| sizes.add(&task.settings, 1));
        }
        self.size_warnings(&sizes).await
    }

    pub(super) async fn size_warnings(&self, Sizes(sizes): &Sizes) -> Result<Vec<String>, Error> {
        // `why` explains a number of GPUs that all tasks share.
        if sizes.len() <= 1 && sizes.keys().all(|(_, amounts)| amounts.is_empty()) {
            return Ok(Vec::new());
        }
        let around = self.surroundings(&self.read(SeeCircumstances::default()).await?);
        let live = Vec::from_iter(around.workers.iter().filter(|worker| worker.is_live(&around)));
        let mut capacities =
            Vec::from_iter(live.iter().map(|it| Amounts::offered(&it.capabilities)));
        // The next worker of a SQLite store runs on this machine.
        capacities
            .extend(self.url().file().filter(|_| live.is_empty()).map(|_| capacity::detect()));
        let total: usize = sizes.values().sum();
        let unfit = |is_too_large: &dyn Fn(usize, Amounts) -> bool| {
            let sizes = sizes.iter().filter(|((gpus, amounts), _)| is_too_large(*gpus, *amounts));
            match sizes.map(|(_, count)| count).sum() {
                0 => None,
                _ if total == 1 => Some("no worker can ever fit the task: it needs ".to_owned()),
                count => {
                    Some(format!("no worker can ever fit {count} of the tasks: they need up to "))
                }
            }
        };
        let mut warnings = Vec::new();
        for resource in Resource::ALL {
            let Some(most) = capacities.iter().map(|capacity| capacity.of(resource)).max() else {
                break;
            };
            let needed = sizes.keys().map(|(_, amounts)| amounts.of(resource)).max().unwrap_or(0);
            let start = unfit(&|_, amounts| amounts.of(resource) > most);
            warnings.extend(start.map(|start| start + &too_large(resource, needed, most)));
        }
        if warnings.is_empty() && !capacities.is_empty() {
            let is_unfit = |amounts: Amounts| !capacities.iter().any(|it| amounts.fits_into(*it));
            let largest =
                sizes.keys().map(|(_, amounts)| *amounts).filter(|it| is_unfit(*it)).max();
            warnings.extend(unfit(&|_, amounts| is_unfit(amounts)).zip(largest).map(
                |(start, needed)| {
                    format!(
                        "{start}{}, and no worker has both; see `leasehold workers`",
                        needed.in_words()
                    )
                },
            ));
        }
        let tokens = live.iter().flat_map(|worker| &worker.capabilities);
        if let Some(most) = tokens.filter_map(|token| gpus::of_token(token)).max() {
            let needed = gpus::in_words(sizes.keys().map(|(gpus, _)| *gpus).max().unwrap_or(0));
            let start = unfit(&|gpus, _| gpus > most).filter(|_| sizes.len() > 1);
            warnings.extend(
                start.map(|start| format!("{start}{needed}, and the largest worker has {most}")),
            );
        }
        let only_counts = |worker: &&&SeenWorker| {
            Amounts::offered(&worker.capabilities).mib > 0
                && !worker.capabilities.contains(ENFORCES_MEMORY)
        };
        if let Some(worker) =
            live.iter().find(only_counts).filter(|_| sizes.keys().any(|(_, it)| it.mib > 0))
        {
            let host = worker.host.as_ref().unwrap_or(&worker.id);
            warnings.push(format!(
                "--mem is only counted on {host}, so a task can use more: enforcing it needs a memory cgroup, as from `leasehold service install` with systemd 254"
            ));
        }
        Ok(warnings)
    }

    /// Whether the worker is on this machine, and a task from before this place in the queue has reserved one of these resources.
    pub(super) fn is_behind_reservation(
        &self,
        worker: &SeenWorker,
        needed: Amounts,
        place: f64,
    ) -> bool {
        let locks =
            self.shared.locks.as_ref().filter(|locks| locks.machine().ok() == worker.machine);
        locks.and_then(|locks| locks.byte_locks().ok()).is_some_and(|seen| {
            needed.each().any(|(resource, _)| {
                seen.has_earlier_ticket(resource.name(), place).unwrap_or(false)
            })
        })
    }

    /// The reservations on each worker's machine, by worker id. On other machines, only this store's tasks are counted.
    pub(super) async fn reserved_by_worker(
        &self,
        around: &Surroundings,
    ) -> Result<HashMap<String, Amounts>, Error> {
        let running = self.abridged().read(list_tasks(vec![Status::Running], u32::MAX)).await?;
        let machine_of = |id: &str| around.workers.iter().find(|it| it.id == id)?.machine.as_ref();
        let mut reserved: HashMap<&String, Amounts> = HashMap::new();
        for task in &running {
            let (Some(machine), Some(needs)) =
                (task.leased_by.as_deref().and_then(machine_of), &task.required_capabilities)
            else {
                continue;
            };
            let (sum, own) = (reserved.entry(machine).or_default(), Amounts::needed(&needs.0));
            *sum = Amounts::from_fn(|resource| sum.of(resource) + own.of(resource));
        }
        let locks = self.shared.locks.as_ref();
        let here = locks.and_then(|locks| locks.machine().ok().zip(locks.reserved().ok()));
        reserved.extend(here.iter().map(|(machine, amounts)| (machine, *amounts)));
        let of_worker =
            |it: &SeenWorker| Some((it.id.clone(), *reserved.get(it.machine.as_ref()?)?));
        Ok(around.workers.iter().filter_map(of_worker).collect())
    }
}

/// The warnings of [`Queue::host_warnings`] about the CPUs and the memory of a stored task.
///
/// # Errors
/// [`Error::Store`] when the store cannot be read.
pub async fn size_warnings(queue: &Queue, task_id: &str) -> Result<Vec<String>, Error> {
    let needs = queue.abridged().task(task_id).await?.required_capabilities;
    let amounts = needs.map(|needs| Amounts::needed(&needs.0)).unwrap_or_default();
    queue.size_warnings(&Sizes(BTreeMap::from([((0, amounts), 1)]))).await
}
