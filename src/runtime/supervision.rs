//! Sets up who owns running tasks.

use std::sync::Arc;

use tracing::{info, warn};

use crate::config::{RuntimeConfig, Supervision};
use crate::domain::kill_deadline::LeaseTimes;
use crate::domain::kinds;
use crate::domain::task::WORKFLOW;
use crate::error::{Error, InvalidArgument};
use crate::execution::Launcher;
use crate::execution::child::ChildLauncher;
use crate::execution::guardian::{Cgroups, GuardianLauncher};
use crate::execution::prepare::Commands;
use crate::guardian::{Facility, Retention, Spares};
use crate::ids::IdSource;
use crate::process::slot::{Slot, host_id};
use crate::process::{GuardianProgram, Probes, cgroup};
use crate::relocation::follow_state_dir;
use crate::store::Store;
use crate::store::ops::store_id;
use crate::studio;
use crate::worktree::Trees;

/// What came of it.
pub(crate) struct Supervised {
    pub launcher: Arc<dyn Launcher>,
    pub worker_id: String,
    pub spares: Option<Arc<Spares>>,
    pub slots: Vec<Slot>,
    pub trees: Option<Trees>,
    pub retention: Retention,
    /// The kinds that the launcher can run.
    pub kinds: Vec<&'static str>,
    /// Whether a task that exceeds its memory is killed.
    pub enforces_memory: bool,
}

/// Looks whether this kernel has what the supervision needs, before anything is written. Says what is weaker where it
/// lacks something.
///
/// # Errors
/// No task could be started: each one that was claimed would fail.
pub(crate) fn check_kernel(supervision: &Supervision) -> Result<(), InvalidArgument> {
    if matches!(supervision, Supervision::Direct) {
        return Ok(());
    }
    for facility in Facility::missing() {
        if facility.is_needed {
            return Err(InvalidArgument {
                what: "a worker with guardians",
                given: format!("started here, since {}", facility.without),
                rule: facility.remedy,
            });
        }
        warn!(missing = facility.name, "{}; {}", facility.without, facility.remedy);
    }
    Ok(())
}

/// Takes a slot if tasks run under guardians, and gives the worker its name.
pub(crate) fn supervise(
    config: &RuntimeConfig,
    store: &mut Store,
    ids: &Arc<dyn IdSource>,
    probes: &Arc<Probes>,
) -> Result<Supervised, Error> {
    let is_private = config.store.check_private().is_ok();
    let (settings, probes) = (config.launch_settings(), Arc::clone(probes));
    let Supervision::Guardians { state_dir, program, log_cap, retention } = &config.supervision
    else {
        // A workflow is run by this program, executed again.
        let runner_store = GuardianProgram::this().map(|_| config.store.clone());
        let workflow = runner_store.as_ref().map(|_| WORKFLOW);
        let commands =
            Commands { settings, runner_store, probes, slot: None, journal: None, is_private };
        return Ok(Supervised {
            launcher: Arc::new(ChildLauncher::new(commands)),
            worker_id: format!("host:{}", ids.incarnation()),
            spares: None,
            slots: Vec::new(),
            trees: None,
            retention: Retention::default(),
            kinds: kinds::launched().chain(workflow).collect(),
            enforces_memory: false,
        });
    };
    let unusable = |error: std::io::Error| InvalidArgument {
        what: "the state directory",
        given: format!("{} ({error})", state_dir.display()),
        rule: "give one that is yours, on a local file system",
    };
    let program =
        program.clone().or_else(GuardianProgram::this).ok_or_else(|| InvalidArgument {
            what: "the guardian program",
            given: "this program, whose main does not begin with leasehold::guardian_entry()"
                .into(),
            rule: "call that first, or name an installed leasehold",
        })?;
    let store_id = store.read(&store_id())?;
    let slot = Slot::take(state_dir, &store_id).map_err(unusable)?;
    let host = host_id(state_dir, || ids.incarnation()).map_err(unusable)?;
    if let Err(error) = follow_state_dir(store, state_dir) {
        warn!(%error, "cannot check whether the state directory has moved");
    }
    let worker_id = format!("{host}:{}", ids.incarnation());
    slot.enlist(&worker_id).map_err(unusable)?;
    let spares = Arc::new(Spares::of(slot.path()));
    let mut slots = slot.take_orphans().map_err(unusable)?;
    slots.insert(0, slot);
    let paths = slots.iter().map(|slot| slot.path().to_owned()).collect();
    let own_slot = slots.first().map(|slot| slot.path().to_owned());
    let commands = Commands {
        settings,
        runner_store: Some(config.store.clone()),
        probes,
        slot: own_slot,
        journal: Some(studio::journal(state_dir, &store_id)),
        is_private,
    };
    let cgroup = cgroup::delegated();
    if cgroup.is_none() {
        info!("cannot create cgroups here: a task may fork faster than it is killed");
    }
    let times = LeaseTimes::of(config.queue.lease_ttl);
    let cgroups = Cgroups { tasks: cgroup, memory: cgroup::memory_parent() };
    let enforces_memory = cgroups.memory.is_some();
    let launcher = GuardianLauncher::new(
        commands,
        program,
        (paths, Arc::clone(&spares)),
        *log_cap,
        cgroups,
        times,
    );
    Ok(Supervised {
        launcher: Arc::new(launcher),
        worker_id,
        spares: Some(spares),
        slots,
        trees: Some(Trees::new(state_dir, &store_id)),
        retention: *retention,
        kinds: kinds::launched().chain([WORKFLOW]).collect(),
        enforces_memory,
    })
}
