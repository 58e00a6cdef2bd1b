//! `leasehold prune --checkouts`.

use std::collections::BTreeSet;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::{fs, io};

use leasehold::internal::domain::notation::{length_in_words, size_in_words};
use leasehold::internal::domain::words::plural;
use leasehold::internal::{Git, LeftWork, left_work, listed_names, scheduled_directories};
use leasehold::{Config, Queue};

use crate::cli::args::store::StoreOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::{out, text};
use crate::cli::remote::checkouts::{self, main_name};
use crate::cli::remote::mirror::contents::{Contents, has_own_commits, unmerged_branches};
use crate::cli::remote::survey::{self, Extent, Survey};
use crate::cli::remote::venv;
use crate::view::times::now;

const DEFAULT_MIN_IDLE: f64 = 14.0 * 86_400.0;

/// What is known about a checkout.
#[derive(Debug, Clone, Default)]
struct Facts {
    name: String,
    /// The seconds since a laptop or a task has used it.
    idle_for: f64,
    /// Whether this command runs in it.
    is_current: bool,
    unfinished_tasks: usize,
    has_schedule: bool,
    /// What would be lost with it, such as `2 results not taken`.
    valuables: Vec<String>,
    /// The virtual environments that leasehold has installed for it.
    environments: Vec<PathBuf>,
}

#[derive(Debug, Clone, PartialEq)]
enum Verdict {
    Remove,
    /// It stays for this reason, but its environments can be installed again.
    RemoveEnvironments(String),
    Keep(String),
}

fn verdict(facts: &Facts, is_named: bool, min_idle: f64) -> Verdict {
    if facts.unfinished_tasks > 0 {
        Verdict::Keep(plural(facts.unfinished_tasks, "unfinished task"))
    } else if is_named {
        Verdict::Remove
    } else if facts.has_schedule {
        Verdict::Keep("a schedule uses it".into())
    } else if facts.is_current {
        Verdict::Keep("this clone uses it".into())
    } else if facts.idle_for < min_idle {
        Verdict::Keep("used recently".into())
    } else if !facts.valuables.is_empty() {
        Verdict::RemoveEnvironments(facts.valuables.join(", "))
    } else {
        Verdict::Remove
    }
}

/// Decides about all checkouts, or else the `named` ones. A main checkout has the repository of its linked ones, so naming it names
/// those too, and it stays while one of them does.
fn verdicts<'a>(all: &'a [Facts], named: &[String], min_idle: f64) -> Vec<(&'a Facts, Verdict)> {
    let is_named =
        |it: &Facts| named.iter().any(|name| *name == it.name || name == main_name(&it.name));
    let own = |it: &Facts| verdict(it, is_named(it), min_idle);
    let with_linked = |it: &Facts| {
        let mut linked =
            all.iter().filter(|other| other.name != it.name && main_name(&other.name) == it.name);
        match (own(it), linked.find(|other| own(other) != Verdict::Remove)) {
            (Verdict::Remove | Verdict::RemoveEnvironments(_), Some(other)) => {
                Verdict::Keep(format!("{} needs its repository", other.name))
            }
            (verdict, _) => verdict,
        }
    };
    let chosen = all.iter().filter(|it| named.is_empty() || is_named(it));
    chosen.map(|it| (it, with_linked(it))).collect()
}

pub(super) async fn prune(
    store: &StoreOption,
    named: &[String],
    min_idle: Option<f64>,
    is_dry_run: bool,
) -> Result<(), Failure> {
    let all = gather(store.read_if_there(Config::default(), None)?.as_ref()).await?;
    if let Some(unknown) = named.iter().find(|name| all.iter().all(|it| it.name != **name)) {
        return Err(Failure::Refused(format!(
            "there is no checkout {unknown:?}; `leasehold prune --checkouts --dry-run` lists them"
        )));
    } else if all.is_empty() {
        return Err(Failure::NothingToDo("no laptop has a checkout on this machine".into()));
    }
    let verdicts = verdicts(&all, named, min_idle.unwrap_or(DEFAULT_MIN_IDLE));
    let mut rows = Vec::new();
    let mut freed = 0;
    for (facts, verdict) in &verdicts {
        let whole = [checkouts::path(&facts.name)?, checkouts::outside_venv(&facts.name)?];
        let size: u64 = whole.iter().map(|it| bytes_in(it)).sum();
        let doomed = match verdict {
            Verdict::Remove => &whole[..],
            Verdict::RemoveEnvironments(_) => &facts.environments,
            Verdict::Keep(_) => &[],
        };
        freed += doomed.iter().map(|it| bytes_in(it)).sum::<u64>();
        if !is_dry_run {
            remove(facts, verdict, doomed)?;
        }
        let used = format!("{} ago", length_in_words(facts.idle_for.round()));
        rows.push([
            facts.name.clone(),
            size_in_words(size),
            used,
            in_words(facts, verdict, is_dry_run),
        ]);
    }
    let column = |(index, heading): (usize, &str)| {
        (heading.to_owned(), rows.iter().map(|row| row[index].clone()).collect())
    };
    out::print(&text::table_of(
        ["CHECKOUT", "SIZE", "USED", "RESULT"].into_iter().enumerate().map(column),
    ))?;
    let verb = if is_dry_run { "would free" } else { "freed" };
    failure::say(&format!("{verb} {}", size_in_words(freed)));

    if let Some((kept, _)) =
        verdicts.iter().find(|(_, it)| matches!(it, Verdict::RemoveEnvironments(_)))
    {
        failure::say(&format!(
            "to remove a checkout with all that it holds, name it, as in `leasehold prune --checkouts {}`",
            kept.name
        ));
    }
    match verdicts.iter().find(|(_, it)| !named.is_empty() && *it != Verdict::Remove) {
        Some((kept, _)) => Err(Failure::Refused(format!(
            "{} is in use: cancel its tasks or wait for them first",
            kept.name
        ))),
        None => Ok(()),
    }
}

fn in_words(facts: &Facts, verdict: &Verdict, is_dry_run: bool) -> String {
    let removed = if is_dry_run { "would be removed" } else { "removed" };
    match verdict {
        Verdict::Remove if facts.valuables.is_empty() => removed.into(),
        Verdict::Remove => format!("{removed}, with {}", facts.valuables.join(", ")),
        Verdict::RemoveEnvironments(why) if !facts.environments.is_empty() => {
            format!(
                "its packages {}; kept: {why}",
                if is_dry_run { removed } else { "were removed" }
            )
        }
        Verdict::RemoveEnvironments(why) | Verdict::Keep(why) => format!("kept: {why}"),
    }
}

/// Points to `--checkouts` if it has something to look at. A machine that is no box has nothing.
pub(super) fn mention_unused() {
    let is_unused = |name: &String| {
        checkouts::idle_for(name).is_ok_and(|idle| idle.as_secs_f64() >= DEFAULT_MIN_IDLE)
    };
    let unused =
        Vec::from_iter(checkouts::names().unwrap_or_default().into_iter().filter(is_unused));
    if !unused.is_empty() {
        let paths =
            unused.iter().flat_map(|name| [checkouts::path(name), checkouts::outside_venv(name)]);
        failure::say(&format!(
            "no laptop has used {} ({}) for 14 days; see `leasehold prune --checkouts --dry-run`",
            plural(unused.len(), "checkout"),
            size_in_words(paths.flatten().map(|it| bytes_in(&it)).sum())
        ));
    }
}

/// What the queue has for all checkouts.
#[derive(Default)]
struct Queued {
    usage: Survey,
    /// The checkouts that have a schedule.
    scheduled: BTreeSet<String>,
    /// Each with its checkout.
    work: Vec<(String, LeftWork)>,
}

async fn gather(queue: Option<&Queue>) -> Result<Vec<Facts>, Failure> {
    let mut queued = Queued::default();
    if let Some(queue) = queue {
        queued.usage = survey::of(queue, Extent::All).await?;
        for directory in scheduled_directories(queue).await? {
            queued.scheduled.extend(checkouts::containing(directory.as_ref())?);
        }
        let is_checkout = |root: &str| matches!(checkouts::containing(root.as_ref()), Ok(Some(_)));
        for work in left_work(queue, is_checkout).await? {
            queued
                .work
                .extend(checkouts::containing(work.repository.as_ref())?.map(|it| (it, work)));
        }
    }
    let current = checkouts::containing(&std::env::current_dir()?)?;
    // An environment may have outlived its checkout.
    let names =
        BTreeSet::from_iter(checkouts::names()?.into_iter().chain(checkouts::venv_names()?));
    let facts = names.into_iter().map(|name| facts_of(name, &queued, current.as_deref()));
    Ok(facts.collect::<io::Result<_>>()?)
}

fn facts_of(name: String, queued: &Queued, current: Option<&str>) -> io::Result<Facts> {
    let usage = queued.usage.get(&name).copied().unwrap_or_default();
    let since_last_task = usage.last_ended_at.map_or(f64::INFINITY, |at| (now() - at).max(0.0));
    let mut facts = Facts {
        idle_for: checkouts::idle_for(&name)?.as_secs_f64().min(since_last_task),
        is_current: current == Some(&name),
        unfinished_tasks: usage.unfinished,
        has_schedule: queued.scheduled.contains(&name),
        environments: Vec::from_iter(
            Some(checkouts::outside_venv(&name)?).filter(|it| it.exists()),
        ),
        name,
        ..Facts::default()
    };
    if checkouts::path(&facts.name)?.exists()
        && let Err(error) = add_contents(&mut facts, &queued.work)
    {
        facts.valuables.push(format!("contents that cannot be read ({error})"));
    }
    Ok(facts)
}

fn add_contents(facts: &mut Facts, work: &[(String, LeftWork)]) -> io::Result<()> {
    let name = &facts.name;
    let root = checkouts::path(name)?;
    let results = work.iter().filter(|(checkout, work)| checkout == name && work.is_open).count();
    if results > 0 {
        facts.valuables.push(format!("{} not taken", plural(results, "result")));
    }
    if name == main_name(name) {
        // Branches outlive their tasks.
        let of_repository = work.iter().filter(|(checkout, _)| main_name(checkout) == name);
        let known = of_repository.filter_map(|(_, work)| work.branch.as_deref()).collect();
        let branches = unmerged_branches(name, &known)?;
        let names = listed_names(&Vec::from_iter(&branches));
        facts.valuables.extend(names.map(|names| format!("unmerged work in {names}")));
    }
    if has_own_commits(name)? {
        facts.valuables.push("commits of its own".into());
    }
    let Contents { files, disposable } = Contents::of_checkout(name)?;
    let files = Vec::from_iter(files.iter().map(|it| it.to_string_lossy().into_owned()));
    let names = listed_names(&Vec::from_iter(&files));
    facts.valuables.extend(names.map(|names| format!("uncommitted {names}")));
    let directories = disposable.iter().map(|it| root.join(it));
    facts.environments.extend(directories.filter(|it| venv::is_ours(it)));
    Ok(())
}

fn remove(facts: &Facts, verdict: &Verdict, paths: &[PathBuf]) -> Result<(), Failure> {
    for path in paths.iter().filter(|it| it.exists()) {
        // Go and Bazel make their caches read-only.
        let removed = fs::remove_dir_all(path)
            .or_else(|_| make_writable(path).and_then(|()| fs::remove_dir_all(path)));
        removed.map_err(|error| {
            let fault = format!("cannot remove {}: {error}", path.display());
            Failure::Refused(failure::on_this_machine(&fault))
        })?;
    }
    // Otherwise git would go on believing that its branch is checked out.
    let main = checkouts::path(main_name(&facts.name))?;
    if *verdict == Verdict::Remove && main.join(".git").is_dir() {
        let path = checkouts::path(&facts.name)?;
        // It fails if the checkout was never registered.
        let _ = Git::at(main).run(["worktree".as_ref(), "remove".as_ref(), path.as_os_str()]);
    }
    Ok(())
}

fn make_writable(directory: &Path) -> io::Result<()> {
    fs::set_permissions(directory, fs::Permissions::from_mode(0o700))?;
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            make_writable(&entry.path())?;
        }
    }
    Ok(())
}

/// The disk space of what can be read at a path.
fn bytes_in(path: &Path) -> u64 {
    let Ok(own) = path.symlink_metadata() else { return 0 };
    let children = own.is_dir().then(|| fs::read_dir(path).ok()).flatten();
    let below: u64 = children.into_iter().flatten().flatten().map(|it| bytes_in(&it.path())).sum();
    own.blocks() * 512 + below
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkout_goes_only_if_nothing_needs_it_or_it_is_named() {
        let idle = |name: &str| Facts { name: name.into(), idle_for: 20.0, ..Facts::default() };
        let all = [
            idle("empty"),
            Facts { idle_for: 5.0, ..idle("recent") },
            Facts { is_current: true, ..idle("current") },
            Facts { has_schedule: true, ..idle("nightly") },
            Facts { valuables: vec!["model.pt".into()], ..idle("files") },
            idle("main"),
            Facts { unfinished_tasks: 1, ..idle("main.busy") },
            idle("main.old"),
        ];
        let removed = |named: &[&str]| {
            let named = Vec::from_iter(named.iter().map(|it| (*it).to_owned()));
            let gone =
                verdicts(&all, &named, 10.0).into_iter().filter(|(_, it)| *it == Verdict::Remove);
            Vec::from_iter(gone.map(|(it, _)| it.name.as_str()))
        };
        assert_eq!(removed(&[]), ["empty", "main.old"]);
        assert_eq!(removed(&["recent", "nightly", "files"]), ["recent", "nightly", "files"]);
        assert_eq!(removed(&["main"]), ["main.old"]);
    }
}
