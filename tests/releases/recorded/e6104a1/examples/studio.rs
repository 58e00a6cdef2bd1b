//! A host program whose tasks go on while the actors of its worker crash.
//!
//! ```text
//! cargo run --example studio
//! ```
//!
//! Its test shows how a host tests with the worker inside: it crashes actors, and sends messages to the worker.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use leasehold::runtime::Outside;
use leasehold::{Error, NewTask, Runtime, RuntimeConfig};

/// The actors that all tasks share. Each task also has an executor, and fails if that one crashes before the start.
const ACTORS: [&str; 7] = ["scheduler", "worker", "heartbeat", "reaper", "claim", "outbox", "db"];

struct Studio {
    runtime: Runtime,
    /// The actor that crashes at its next message.
    crashing: Arc<Mutex<Option<&'static str>>>,
}

impl Studio {
    /// Starts a worker. Without `own_ticks`, it claims tasks only when it is told to.
    fn start(place: &Path, own_ticks: bool) -> Result<Studio, Error> {
        let mut config = RuntimeConfig::at(&format!("sqlite:{}/queue.db", place.display()))?;
        config.allow_commands(["echo", "sleep"]);
        config.own_ticks = own_ticks;
        // A worker gives up after five crashes in a minute. Here none counts for long.
        config.restarts.within = Duration::from_millis(50);
        let crashing = Arc::<Mutex<Option<&'static str>>>::default();
        let armed = Arc::clone(&crashing);
        let crash = move |actor: &'static str| {
            let next =
                armed.lock().unwrap_or_else(PoisonError::into_inner).take_if(|next| *next == actor);
            assert!(next.is_none(), "a crash on purpose");
        };
        let outside = Outside { actor_test_hook: Some(Arc::new(crash)), ..Outside::default() };
        Ok(Studio { runtime: Runtime::start_with(config, outside)?, crashing })
    }

    fn crashing(&self) -> MutexGuard<'_, Option<&'static str>> {
        self.crashing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs small tasks until this actor has crashed. All of them complete.
    async fn crash(&self, actor: &'static str) -> Result<(), Error> {
        *self.crashing() = Some(actor);
        let queue = self.runtime.queue();
        while self.crashing().is_some() {
            let id = queue.submit(NewTask::command("echo").arg(actor)).await?;
            println!("{actor} crashes; the task has {}", queue.wait(&id).await?.status);
        }
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let place = std::env::temp_dir().join(format!("leasehold-studio-{}", std::process::id()));
    std::fs::create_dir(&place)?;
    let studio = Studio::start(&place, true)?;
    let queue = studio.runtime.queue();
    let long = queue.submit(NewTask::command("sleep").arg("3")).await?;
    for actor in ACTORS {
        studio.crash(actor).await?;
    }
    let task = queue.wait(&long).await?;
    println!("the long task has {} in attempt {}", task.status, task.lease_attempts);

    drop(studio);
    Ok(std::fs::remove_dir_all(place)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_actor_crashes_and_the_tasks_go_on() {
        let place = tempfile::tempdir().unwrap();
        let studio = Studio::start(place.path(), true).unwrap();
        let queue = studio.runtime.queue();
        let long = queue.submit(NewTask::command("sleep").arg("5")).await.unwrap();
        for actor in ACTORS {
            studio.crash(actor).await.unwrap();
        }
        // An executor belongs to one task. Only that task fails.
        *studio.crashing() = Some("executor");
        let failed = queue.submit(NewTask::command("echo")).await.unwrap();
        assert_eq!(queue.wait(&failed).await.unwrap().status, "failed");
        for task in queue.newest(&[], 100).await.unwrap() {
            let task = queue.wait(&task.id).await.unwrap();
            assert_eq!(task.status == "failed", task.id == failed, "{task:?}");
            assert_eq!(task.lease_attempts, 1, "{task:?}");
        }
        assert_eq!(queue.wait(&long).await.unwrap().status, "completed");
    }

    #[tokio::test]
    async fn a_message_makes_the_worker_claim() {
        let place = tempfile::tempdir().unwrap();
        let studio = Studio::start(place.path(), false).unwrap();
        let queue = studio.runtime.queue();
        let id = queue.submit(NewTask::command("echo")).await.unwrap();
        assert_eq!(queue.task(&id).await.unwrap().status, "queued");
        assert_eq!(studio.runtime.handle().tick().await.unwrap().claimed, 1);
        assert_eq!(queue.wait(&id).await.unwrap().status, "completed");
    }
}
