//! Whether a task on a box may have files for `leasehold fetch`.

use std::path::Path;

use leasehold::client::TaskDetail;
use leasehold::internal::mirror::is_mirror;

use crate::cli::user::user;

pub(super) const PURPOSE: &str = "copies its output files here";

pub(super) fn can_be_fetched(detail: &TaskDetail) -> bool {
    let Some(settings) = detail.settings.as_ref().filter(|_| user().box_host().is_some()) else {
        return false;
    };
    let is_checkout = |path: &Path| is_mirror(path) && path.exists();
    let is_in_checkout =
        settings.cwd.as_ref().is_some_and(|cwd| Path::new(cwd).ancestors().any(is_checkout));
    let is_kept = detail.worktree.as_ref().is_some_and(|tree| tree.kept_reason.is_some());
    is_in_checkout && (settings.worktree.is_none() || is_kept)
}
