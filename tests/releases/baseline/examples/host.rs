//! A host program that queues a task and runs it.
//!
//! ```text
//! cargo run --example host
//! ```

use std::time::Duration;

use leasehold::{NewTask, Runtime, RuntimeConfig, Supervision};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    // Guardians are this program, executed again. They outlive a crash of the host.
    leasehold::guardian_entry();

    let place = std::env::temp_dir().join(format!("leasehold-host-{}", std::process::id()));
    std::fs::create_dir(&place)?;
    let mut config = RuntimeConfig::at(&format!("sqlite:{}/queue.db", place.display()))?;
    config.allow_commands(["echo"]);
    config.supervision = Supervision::guardians(place.join("state"));
    let runtime = Runtime::start(config)?;

    // Any async executor will do.
    let executor = tokio::runtime::Builder::new_current_thread().build()?;
    let task = executor.block_on(async {
        let queue = runtime.queue();
        let task = NewTask::command("echo").arg("hello").timeout(Duration::from_secs(60));
        let id = queue.submit(task).await?;
        queue.wait(&id).await
    })?;
    println!("{} {}", task.status, task.exit_code.unwrap_or_default());

    drop(runtime);
    Ok(std::fs::remove_dir_all(place)?)
}
