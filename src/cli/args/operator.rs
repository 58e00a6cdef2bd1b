//! Who runs this program: the submitter of new tasks, and the actor of changes.

use leasehold::internal::QueueExt;
use leasehold::internal::domain::submitter::user_on_host;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::os::user_name;
use leasehold::internal::process::machine_lock::LockDir;
use leasehold::internal::store::{Mode, StoreUrl};
use leasehold::{Config, Error, Queue, host_name};

use crate::cli::config::variable;
use crate::cli::user::user;

/// `USER@HOST`, unless the setting `submitter` replaces it. On a box it is that of the laptop.
pub(crate) fn identity() -> String {
    if let Some(submitter) = user().submitter() {
        return submitter.into();
    }
    let text = |name| Some(variable(name)?.to_string_lossy().into_owned());
    text("LEASEHOLD_SUBMITTER").unwrap_or_else(|| {
        // Services, cron jobs and containers often have neither variable.
        let user = ["USER", "LOGNAME"].into_iter().find_map(text).or_else(user_name);
        let user = user.unwrap_or_else(|| format!("uid{}", rustix::process::getuid().as_raw()));
        user_on_host(&user, &host_name())
    })
}

pub(crate) fn operator() -> Principal {
    Principal::operator(identity())
}

/// Opens a store as the user who runs this program.
pub(crate) fn connect(
    url: &StoreUrl,
    mode: Mode,
    config: Config,
    locks: Option<LockDir>,
) -> Result<Queue, Error> {
    Queue::connect(url, mode, config, locks)?.in_directory(".").acting_as(&identity())
}
