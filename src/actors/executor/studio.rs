//! Shows each attempt in lionagi's Studio, if Studio shares the store.

use std::time::{Duration, Instant};

use tracing::warn;

use crate::actors::services::patience::until_answered;
use crate::actors::state::State;
use crate::domain::run::ClaimedTask;
use crate::domain::settings::StudioRun;
use crate::launch::Invocation;
use crate::store::ops::{BeginInvocation, LinkInvocation, has_invocations};
use crate::store::{Lane, StoreError};

/// Studio may open a store at any time. A worker looks for that this often.
const LOOK_EVERY: Duration = Duration::from_secs(10);
/// Studio shows only the beginning of a prompt, in characters.
const LONGEST_PROMPT: usize = 4000;

async fn is_here(state: &State) -> bool {
    if let Some((at, is_here)) = state.studio.get()
        && (is_here || at.elapsed() < LOOK_EVERY)
    {
        return is_here;
    }
    let ask = async || state.services.reader.read(has_invocations()).await;
    let is_here = until_answered("look for lionagi's Studio", ask).await;
    state.studio.set(Some((Instant::now(), is_here)));
    is_here
}

/// Adds a row for the attempt that is about to start. The transaction that ends the attempt ends the row too.
///
/// The task waits for the store until its kill deadline. If the store refuses the row, the task starts without.
pub(crate) async fn begin_invocation(state: &State, task: &ClaimedTask) -> Option<Invocation> {
    if !is_here(state).await {
        return None;
    }
    let services = &state.services;
    let prompt = ["action_prompt", "action_playbook"].into_iter().find_map(|name| {
        let words = task.action_args.get(name)?.as_str()?;
        // PostgreSQL keeps no text with U+0000.
        Some(words.chars().filter(|c| *c != '\0').take(LONGEST_PROMPT).collect())
    });
    let begin = BeginInvocation {
        attempt: task.attempt(),
        id: services.ids.invocation_id(),
        kind: task.action_kind.clone(),
        prompt,
        at: services.clock.now(),
    };
    let write = async || match services.writer.write(begin.clone(), Lane::Second).await {
        Err(error @ StoreError::Sql { .. }) => {
            warn!(%error, "the task is not shown in lionagi's Studio");
            Ok(false)
        }
        answer => answer,
    };
    let is_there = until_answered("add the task to lionagi's Studio", write).await;
    is_there.then(|| Invocation { id: begin.id, store: services.config.store.clone() })
}

/// Links a task to the row that Studio has created for it. Studio ends that row itself.
pub(crate) async fn link_invocation(state: &State, task: &ClaimedTask, run: &StudioRun) {
    let link = LinkInvocation { task_id: task.id.clone(), id: run.invocation.clone() };
    // Studio finds the task by its key, and needs the link only to show the exit code.
    if let Err(error) = state.services.writer.write(link, Lane::Second).await {
        warn!(%error, "cannot link the task to its invocation");
    }
}
