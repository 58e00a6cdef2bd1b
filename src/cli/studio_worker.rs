//! Finds and restarts the worker inside `leasehold-studio`, which has no supervisor but Studio itself.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use leasehold::internal::os::arguments_of;
use leasehold::internal::process::LockTable;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::studio::journal;
use rustix::process::{Pid, Signal, kill_process};

use super::place::LOOK_EVERY;
use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;

/// How `python/leasehold/_studio/worker.py` begins the arguments of its worker.
const ARGUMENTS: [&str; 3] = ["worker", "--child", "--allow-command=li"];
/// Studio waits for up to 30 s before it starts the next worker.
const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) struct StudioWorker {
    state_dir: PathBuf,
    store_id: String,
    pid: Pid,
}

impl StudioWorker {
    /// The worker that a Studio is running for this store on this host.
    pub(crate) async fn find(
        store: &StoreOption,
        state_dir: &Path,
    ) -> Result<Option<StudioWorker>, Failure> {
        if !journal(state_dir, "").exists() {
            return Ok(None);
        }
        // A store that is missing or down must not prevent a start. The new worker creates it, or waits for it.
        let Ok(queue) = store.read() else { return Ok(None) };
        let Ok(store_id) = queue.store_id().await else { return Ok(None) };
        let pid = processes(state_dir, &store_id)?.pop();
        Ok(pid.map(|pid| StudioWorker { state_dir: state_dir.into(), store_id, pid }))
    }

    /// Ends the worker without its tasks, and waits until Studio has started the next one.
    pub(crate) async fn restart(&self) -> Result<(), Failure> {
        let before = processes(&self.state_dir, &self.store_id)?;
        kill_process(self.pid, Signal::USR1)?;
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            let running = processes(&self.state_dir, &self.store_id)?;
            if let Some(pid) = running.iter().find(|pid| !before.contains(pid)) {
                let pid = pid.as_raw_pid();
                return out::print(&format!(
                    "Studio has restarted its worker (process {pid}); its log is that of Studio\n"
                ));
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        Err(Failure::Refused(
            "Studio has not started a new worker: see its log, and restart `leasehold-studio`"
                .into(),
        ))
    }
}

/// The workers of Studio that hold a slot of this store.
fn processes(state_dir: &Path, store_id: &str) -> io::Result<Vec<Pid>> {
    let locks = LockTable::read()?;
    let mut found = Vec::new();
    for slot in Slot::paths(state_dir, store_id)? {
        let holder = Slot::worker_pid(&slot, &locks)?;
        let Some(pid) = holder.and_then(|pid| Pid::from_raw(pid.try_into().ok()?)) else {
            continue;
        };
        match arguments_of(pid.as_raw_pid()) {
            Ok(words) if words.iter().skip(1).take(ARGUMENTS.len()).eq(ARGUMENTS) => {
                found.push(pid)
            }
            Ok(_) => {}
            // It has just exited.
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(found)
}
