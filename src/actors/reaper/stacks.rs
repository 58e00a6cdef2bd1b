//! Releases stacked tasks, and keeps their merged branches current. That runs git, so a tick only asks for it.

use std::rc::Rc;
use std::time::Instant;

use tokio::sync::Notify;
use tracing::warn;

use crate::actors::state::{Activity, State};

/// A busy queue ticks many times a second, so each round is followed by a delay of this many times its length.
const DELAY_FACTOR: u32 = 2;

pub(super) async fn tend_on_request(state: Rc<State>, request: Rc<Notify>) {
    loop {
        request.notified().await;
        let began = Instant::now();
        tend(&state).await;
        tokio::time::sleep((began.elapsed() * DELAY_FACTOR).min(state.services.config.tick)).await;
    }
}

pub(super) async fn tend(state: &Rc<State>) {
    if state.is_stopping.get() {
        return;
    }
    let _busy = state.begin(Activity::Reap);
    match Box::pin(state.services.queue().tend_stacks()).await {
        Ok(false) => {}
        Ok(true) => {
            state.empty_until.set(None);
            state.services.due.wake();
        }
        Err(error) => warn!(%error, "cannot check the stacked tasks"),
    }
}
