//! A host program whose task keeps running while each actor of its worker crashes.
//!
//! ```text
//! cargo run --example studio
//! ```

use std::error::Error;
use std::fs;

use leasehold::actors::ActorName;
use leasehold::{NewTask, Runtime, RuntimeConfig, Supervision};

fn main() -> Result<(), Box<dyn Error>> {
    leasehold::guardian_entry();
    host()
}

#[tokio::main(flavor = "current_thread")]
async fn host() -> Result<(), Box<dyn Error>> {
    let dir = tempfile::tempdir()?;
    let mut config = RuntimeConfig::at(&format!("sqlite:{}/queue.db", dir.path().display()))?;
    config.supervision = Supervision::guardians(dir.path().join("state"));
    config.allow_commands(["sh"]);
    // By default, a worker gives up after five crashes in a minute.
    config.restarts.deaths = 10;
    let runtime = Runtime::start(config)?;
    let queue = runtime.queue();

    let script = "until test -e done; do sleep 0.1; done";
    let task = NewTask::command("sh").args(["-c", script]).cwd(dir.path().to_string_lossy());
    let id = queue.submit(task).await?;
    runtime.handle().tick().await?;

    for actor in [
        ActorName::Scheduler,
        ActorName::Worker,
        ActorName::Heartbeat,
        ActorName::Reaper,
        ActorName::Claim,
        ActorName::Outbox,
        ActorName::Db,
        ActorName::Executor(id.clone()),
    ] {
        runtime.handle().crash(actor.clone()).await?;
        println!("{actor:?} was restarted; the task is {}", queue.task(&id).await?.status);
    }

    fs::write(dir.path().join("done"), "")?;
    let task = queue.wait(&id).await?;
    println!("the task has {} in attempt {}", task.status, task.lease_attempts);
    Ok(())
}
