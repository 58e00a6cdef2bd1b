//! The checkouts that `--remote` keeps on a box. Each follows a clone on a laptop, where its user is.
//!
//! A checkout keeps its files while unfinished tasks run in it. It is then *behind*: its `HEAD` is detached at their commit, and
//! [`LAPTOPS_HEAD`] is what the user has checked out. New worktrees start from that.

use std::path::Path;
use std::sync::OnceLock;

use super::Result;
use super::git::Git;
use crate::domain::work::advice::Destination;

/// A file beside the checkouts.
pub const MIRRORS_MARK: &str = ".leasehold-mirrors";
/// It exists only while a checkout is behind, and is symbolic unless the user's `HEAD` is detached.
pub const LAPTOPS_HEAD: &str = "refs/worktree/leasehold-head";

static LAPTOP: OnceLock<&'static dyn Laptop> = OnceLock::new();

/// The laptop for which this process runs a command.
pub trait Laptop: Send + Sync {
    /// The box, as the user names it.
    fn host(&self) -> &str;

    /// The user's checkout that this one of the box follows, if the laptop has it.
    fn counterpart(&self, checkout: &Path) -> Option<Counterpart>;

    /// Gives a directory the user's code, since a task without a worktree is about to be queued for it. This blocks.
    ///
    /// # Errors
    /// Why it has other code.
    fn catch_up(&self, directory: &Path) -> std::io::Result<()>;
}

/// A checkout on a laptop.
#[derive(Debug, Clone)]
pub struct Counterpart {
    /// Its path there.
    pub root: String,
    /// Its current branch, or `HEAD` if that is detached. Absent if it is unknown.
    pub branch: Option<String>,
}

/// Makes this process work for a laptop. Only the first call counts.
pub fn serve(laptop: &'static dyn Laptop) {
    LAPTOP.get_or_init(|| laptop);
}

/// Present if this process works for a laptop.
pub fn laptop() -> Option<&'static dyn Laptop> {
    LAPTOP.get().copied()
}

/// The path at which the user runs git for a checkout. Nothing if their laptop lacks it.
pub fn users_path(checkout: &str) -> Option<String> {
    match laptop() {
        Some(laptop) => laptop.counterpart(checkout.as_ref()).map(|it| it.root),
        None => Some(checkout.into()),
    }
}

/// Whether this is the root of such a checkout.
pub fn is_mirror(root: &Path) -> bool {
    root.with_file_name(MIRRORS_MARK).exists()
}

/// The reference that the user means by `HEAD` in the checkout at `root`.
pub(super) fn users_head(git: &Git, root: &Path) -> Result<&'static str> {
    let is_behind = is_mirror(root) && git.resolve(LAPTOPS_HEAD)?.is_some();
    Ok(if is_behind { LAPTOPS_HEAD } else { "HEAD" })
}

/// The name of the branch that the user of a checkout is on.
///
/// # Errors
/// Git has failed.
pub fn users_branch(git: &Git, root: &Path) -> Result<Option<String>> {
    let target = git.optional(["symbolic-ref", "--quiet", users_head(git, root)?])?;
    let target = String::from_utf8_lossy(&target.unwrap_or_default()).into_owned();
    Ok(target.trim_end().strip_prefix("refs/heads/").map(Into::into))
}

/// Turns a destination in the checkout at `seat` into one that the user can reach.
pub(super) fn for_user(destination: Destination, seat: &str) -> Destination {
    let Some(laptop) = laptop() else { return destination };
    let checkout = destination.directory.as_deref().unwrap_or(seat);
    let Some(Counterpart { root, branch }) = laptop.counterpart(checkout.as_ref()) else {
        let remote = Some(format!("{}:{checkout}", laptop.host()));
        return Destination { directory: None, remote, needs_switch: true, ..destination };
    };
    let needs_switch = match branch {
        Some(current) => current != destination.branch,
        None => destination.needs_switch,
    };
    Destination { directory: destination.directory.and(Some(root)), needs_switch, ..destination }
}
