//! What a forwarded command does in the box's checkout before it queues a task.

use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use leasehold::domain::status::Status;
use leasehold::domain::worktree;
use leasehold::internal::{INSTALLED, lacks_packages};

use crate::cli::args::shell::ShellOption;
use crate::cli::args::store::StoreOption;
use crate::cli::config::project::ProjectFile;
use crate::cli::link::forwarded::Forwarded;
use crate::cli::output::failure;

/// How many tasks are checked for their directory.
const MAX_CHECKED: u32 = 20;

pub(crate) async fn run(this: &Forwarded, store: &StoreOption) {
    // The project file's errors are reported by the verb.
    if let Ok(Some(file)) = ProjectFile::find(".".as_ref())
        && file.is_approved(Path::new(""))
        && file.text().contains(INSTALLED)
        && let Ok(Some(setup)) = file.spec(&ShellOption::default()).map(|spec| spec.setup)
    {
        install_packages(this, &setup.to_vec(), ".".as_ref());
    }
    if let Some(branch) = &this.left_branch
        && has_tasks_in(&this.root, store).await == Some(true)
    {
        failure::warn(&format!(
            "the checkout on {} has left {branch} for your current branch, which changes the files of its unfinished tasks without a worktree; submit from a `git worktree` to keep branches apart",
            this.laptop.host
        ));
    }
}

/// Runs the project's setup if the checkout lacks packages, as the user does after a pull. `venv.rs` installs those of pip.
pub(crate) fn install_packages(this: &Forwarded, setup: &[String], directory: &Path) {
    let Some((program, arguments)) = setup.split_first() else { return };
    // A concurrent submit must also wait until the packages are installed.
    let _lock = File::open(&this.root).inspect(|lock| drop(lock.lock()));
    // The setup is the user's shell command, so only its text shows that it runs pip, which could change the box's own Python.
    if setup.iter().any(|word| word.contains("pip install")) || !lacks_packages(directory) {
        return;
    }
    let mut command = Command::new(program);
    command.args(arguments).current_dir(directory).stdin(Stdio::null());
    let ((sender, ended), host) = (mpsc::channel(), &this.laptop.host);
    std::thread::spawn(move || sender.send(command.output().is_ok_and(|it| it.status.success())));
    let has_worked = ended.recv_timeout(Duration::from_secs(1)).or_else(|_| {
        failure::say(&format!("installing the project's packages on {host}"));
        ended.recv()
    });
    if has_worked != Ok(true) {
        failure::warn(&format!(
            "the setup fails in the checkout on {host}, so tasks may lack packages"
        ));
    }
}

async fn has_tasks_in(checkout: &Path, store: &StoreOption) -> Option<bool> {
    let queue = store.read().ok()?;
    let unfinished =
        [Status::Running, Status::Queued, Status::WaitingDependency, Status::RetryWait];
    for task in queue.newest(&unfinished, MAX_CHECKED).await.ok()? {
        if task.execution_target.as_deref() != Some(worktree::TARGET)
            && queue
                .stored_task(&task)
                .await
                .ok()?
                .settings
                .cwd
                .is_some_and(|it| Path::new(&it).starts_with(checkout))
        {
            return Some(true);
        }
    }
    Some(false)
}
