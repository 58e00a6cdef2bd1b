//! What a forwarded command does in the box's checkout before it queues a task.

use std::fs::File;
use std::io;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use leasehold::Queue;
use leasehold::client::{Appended, NewBatch};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::mirror::{self, Counterpart};
use leasehold::internal::{INSTALLED, batch_directories, lacks_packages};

use super::checkouts::{self, main_name};
use super::mirror::history;
use crate::cli::args::shell::ShellOption;
use crate::cli::config::project::ProjectFile;
use crate::cli::link::forwarded::{Forwarded, forwarded};
use crate::cli::link::messages::Refresh;
use crate::cli::output::failure::{self, Failure};

/// The laptop, as the queue sees it.
struct QueuesLaptop(&'static Forwarded);

/// On a box, prepares this process for running on behalf of the laptop. Call it first.
pub(crate) fn set_up() {
    if let Some(this) = forwarded() {
        this.set_up();
        mirror::serve(Box::leak(Box::new(QueuesLaptop(this))));
    }
}

impl mirror::Laptop for QueuesLaptop {
    fn host(&self) -> &str {
        &self.0.laptop.host
    }

    fn counterpart(&self, checkout: &Path) -> Option<Counterpart> {
        let root = self.0.root_on_laptop(checkout)?.clone();
        let branch = self.0.laptop.branches.get(checkout.file_name()?.to_str()?).cloned();
        Some(Counterpart { root, branch })
    }

    fn catch_up(&self, directory: &Path) -> io::Result<()> {
        if self.0.must_move_for(directory) {
            self.0.refresh(Refresh::EvenIfInUse)?;
            follow_manifests(self.0);
        }
        Ok(())
    }
}

/// On a box, gives the checkout the packages that its new commit needs, if the command queues tasks.
pub(crate) fn prepare() {
    if let Some(this) = forwarded().filter(|this| this.submits) {
        follow_manifests(this);
    }
}

fn follow_manifests(this: &Forwarded) {
    // The project file's errors are reported by the verb.
    if let Ok(Some(file)) = ProjectFile::find(".".as_ref())
        && file.is_approved(Path::new(""))
        && file.text().contains(INSTALLED)
        && let Ok(Some(setup)) = file.spec(&ShellOption::default()).map(|spec| spec.setup)
    {
        install_packages(this, &setup.to_vec(), ".".as_ref());
    }
}

/// Runs the project's setup if the checkout lacks packages, as the user does after a pull. `venv.rs` installs those of pip.
pub(crate) fn install_packages(this: &Forwarded, setup: &[String], directory: &Path) {
    let Some((program, arguments)) = setup.split_first() else { return };
    if this.checkout().is_behind {
        return;
    }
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

/// Present if queueing this batch on a box would change the code of unfinished tasks.
pub(crate) fn moving_warning(batch: &NewBatch) -> Option<String> {
    let settings = &batch.template.settings;
    let directory = settings.cwd.as_ref().filter(|_| settings.worktree.is_none())?;
    let this = forwarded().filter(|this| this.must_move_for(directory.as_ref()))?;
    Some(format!(
        "unfinished tasks on {} use other code than yours, and would get yours from now on",
        this.laptop.host
    ))
}

/// Present if another clone of this project has a batch of this name on the box, whose rows an append here does not know.
pub(crate) async fn other_clone_warning(
    queue: &Queue,
    Appended { id, name, .. }: &Appended,
) -> Result<Option<String>, Failure> {
    let Some(this) = forwarded() else { return Ok(None) };
    let Some(own) = checkouts::containing(&this.root)? else { return Ok(None) };
    let mut others = Vec::new();
    for directory in batch_directories(queue, name).await? {
        let checkout = checkouts::containing(directory.as_ref())?;
        others.extend(checkout.map(|name| main_name(&name).to_owned()));
    }
    others.retain(|other| other != main_name(&own));
    if others.is_empty() {
        return Ok(None);
    }
    // A preview has no id, since nothing is queued yet.
    let cancel = if id.is_empty() {
        String::new()
    } else {
        format!("leasehold cancel {id:.8}; leasehold wait {id:.8}; ")
    };
    let commits = history::landmarks(&this.root)?;
    for other in others {
        if history::has_any(&checkouts::path(&other)?, &commits)? {
            return Ok(Some(format!(
                "another clone of this project has already queued {name} on {}, and its rows count as new here; to continue its batch instead, run `{cancel}leasehold init --adopt={}`",
                this.laptop.host,
                quoted(&other)
            )));
        }
    }
    Ok(None)
}
