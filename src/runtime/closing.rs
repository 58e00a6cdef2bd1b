//! Closes the store when a worker ends, and ends the worker when its store is lost.

use std::rc::Weak;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

use tracing::{debug, error};

use crate::actors::services::Services;
use crate::actors::state::State;
use crate::actors::state::exit::ExitReason;
use crate::store::ops::Leave;
use crate::store::{Pin, Store};

/// How long each step of closing may take.
const PATIENCE: Duration = Duration::from_secs(2);

/// The writer polls the store, so it finds a loss at once. Running tasks stay with their guardians.
pub(super) async fn end_when_lost(pin: Arc<Pin>, state: Weak<State>) {
    if let Some(error) = pin.lost().await
        && let Some(state) = state.upgrade()
    {
        error!(%error, "the worker is exiting");
        state.end(ExitReason::StoreLost);
    }
}

/// Records that this worker has stopped, unless the store takes too long. A SQLite store is then complete in its one file.
pub(super) fn leave(mut store: Store, services: &Services) {
    let leave = Leave { worker_id: services.worker_id.clone(), at: services.clock.now() };
    let pin = store.pin();
    let (send, answer) = mpsc::channel();
    let write = move || {
        let left = store.write(&leave);
        // Other programs may keep the store open, and may be killed later.
        let _ = send.send(left.and_then(|_| store.checkpoint()));
    };
    if thread::Builder::new().name("leasehold-leave".into()).spawn(write).is_ok()
        && let Ok(Err(error)) = answer.recv_timeout(PATIENCE)
    {
        debug!(%error, "cannot record in the store that this worker has stopped");
    }
    // The program may exit before the threads of these connections have ended.
    if let Some(pin) = pin {
        services.reader.disconnect();
        pin.wait_until_closed(PATIENCE);
    }
}
