//! Records the code, program and GPUs of a row when it starts. A task runs even if its code cannot be recorded.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tracing::warn;

use crate::actors::services::Services;
use crate::actors::state::State;
use crate::actors::state::surveys::{Checkout, Lookup, Seen, Site, Source};
use crate::config::host_name;
use crate::domain::gpus::VISIBLE_DEVICES;
use crate::domain::results::{Code, Provenance, program_in};
use crate::execution::{LaunchFailure, TaskStart};
use crate::off_thread::off_thread;
use crate::process::program;
use crate::process::search_path::absolute_only;
use crate::store::Lane;
use crate::store::ops::StoreCode;
use crate::worktree::WorktreeError;
use crate::worktree::code::{Filters, Patches, Scan, root_of};

/// A shorter attempt stores its provenance with its outcome, and so saves a commit.
pub(super) const STORE_AFTER: Duration = Duration::from_millis(100);

/// Returns nothing for a task outside a batch, and for a coding agent, whose work is to change the code.
pub(super) async fn gather(
    state: &State,
    start: &TaskStart,
) -> Result<Option<Provenance>, LaunchFailure> {
    let TaskStart { task, settings, worktree, .. } = start;
    let Some(batch_id) = settings.batch.clone().filter(|_| settings.agent.is_none()) else {
        return Ok(None);
    };
    let services = &state.services;
    let is_permitted = settings.permitted && services.config.launch.run_permitted;
    let path = settings.env.get("PATH").or(settings.shell.get("PATH")).map(Into::into);
    let path = path.or_else(|| std::env::var_os("PATH"));
    let lookup = Lookup {
        directory: start.program_directory().unwrap_or(".").into(),
        names: program_in(&task.action_args),
        path: if is_permitted { path } else { Some(absolute_only(path.as_deref())) },
    };
    let site = state.surveys.sites.get(lookup.clone(), |_| look_up(Arc::clone(services), lookup));
    let Site { root, program } = site.await.map_err(LaunchFailure::NotHere)?;

    let filters = if is_permitted { Filters::Run } else { Filters::Skip };
    let checkout = match worktree {
        Some(tree) => Some(Checkout::Worktree {
            repository: tree.repository.clone(),
            commit: tree.base.clone(),
        }),
        None => root.map(|root| Checkout::InPlace { root, filters }),
    };
    let mut seen = None;
    if let Some(checkout) = checkout {
        let source = Source { batch_id, queued_at: task.queued_at.map(f64::to_bits), checkout };
        let record = |previous: Option<Option<_>>| {
            record(Arc::clone(services), source.clone(), previous.flatten())
        };
        seen = state.surveys.code.get(source.clone(), record).await;
    }
    let devices = settings.env.get(VISIBLE_DEVICES).into_iter().flat_map(|all| all.split(','));
    Ok(Some(Provenance {
        commit: seen.as_ref().map(|seen| seen.code.commit.clone()),
        changes: seen.and_then(|seen| seen.code.changes.clone()),
        program,
        gpus: devices.filter(|device| !device.is_empty()).map(Into::into).collect(),
    }))
}

/// The prober goes first, so that a dead mount hangs it and not a thread of the worker.
async fn look_up(services: Arc<Services>, lookup: Lookup) -> Result<Site, String> {
    let Lookup { directory, names, path } = lookup;
    let directory = std::path::absolute(directory).map_err(|error| error.to_string())?;
    services.probes.touch(&directory).await.map_err(|error| error.to_string())?;
    for name in names.iter().filter(|name| !name.is_empty() && !name.contains('/')) {
        let places = program::candidates(name.as_ref(), path.as_deref());
        let places = places.map(|place| directory.join(place));
        services.probes.search(places).await.map_err(|error| error.to_string())?;
    }
    let site = off_thread(move || {
        let find =
            |name: &String| program::find(name.as_ref(), path.as_deref(), Some(&directory)).ok();
        let program = names.iter().filter(|name| !name.is_empty()).find_map(find);
        // The launch reports a missing directory or program.
        let root = root_of(&directory).unwrap_or(None);
        Site { root, program: program.map(|file| file.to_string_lossy().into_owned()) }
    });
    site.await.map_err(|error| error.to_string())
}

/// Reads the code, and stores it for the batch if it has changed since `previous`.
async fn record(
    services: Arc<Services>,
    source: Source,
    previous: Option<Rc<Seen>>,
) -> Option<Rc<Seen>> {
    let seen = match source.checkout {
        Checkout::Worktree { .. } if previous.is_some() => return previous,
        Checkout::Worktree { repository, commit } => Seen {
            scan: None,
            code: Code { repository, commit, host: host_name(), ..Code::default() },
        },
        Checkout::InPlace { root, filters } => {
            let scan = blocking(move || Scan::of(&root, filters)).await??;
            if previous.as_ref().is_some_and(|seen| seen.scan.as_ref() == Some(&scan)) {
                return previous;
            }
            let services = Arc::clone(&services);
            blocking(move || read(&services, scan)).await?
        }
    };
    let code =
        StoreCode { batch_id: source.batch_id, code: seen.code.clone(), at: services.clock.now() };
    if let Err(error) = services.writer.write(code, Lane::Second).await {
        warn!(%error, "cannot store the edited files of a task's code");
        // Without its scan, the next start tries again.
        return Some(Rc::new(Seen { scan: None, ..seen }));
    }
    Some(Rc::new(seen))
}

/// Reads the edited files, and saves their patch. This blocks.
fn read(services: &Services, scan: Scan) -> Result<Seen, WorktreeError> {
    let mut code = Code { host: host_name(), ..scan.code()? };
    let state_dir = services.slots.first().and_then(|slot| slot.path().ancestors().nth(2));
    let patches = state_dir.map(Patches::in_state_dir);
    let saved = patches.map(|patches| scan.save(&code, &patches, services.time()));
    let saved = saved.transpose().unwrap_or_else(|error| {
        warn!(%error, "cannot save the uncommitted code of a task");
        None
    });
    code.unsaved = saved.unwrap_or_else(|| code.edits.keys().cloned().collect());
    Ok(Seen { scan: Some(scan), code })
}

/// After an error, the code of the attempt is unknown.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, WorktreeError> + Send + 'static,
) -> Option<T> {
    let result = off_thread(work).await.unwrap_or_else(|error| Err(error.into()));
    result.inspect_err(|error| warn!(%error, "cannot record the code of a task")).ok()
}
