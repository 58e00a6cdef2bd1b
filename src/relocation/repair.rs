//! Replaces the old directories of tasks and schedules, and the environments that they have lost.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fmt;
use std::path::{Path, PathBuf};

use super::follow::{LOCK_PATIENCE, follow_state_dir};
use super::{ACTOR, home_of, is_gone, unwritable};
use crate::config::host_name;
use crate::domain::describe::quoted;
use crate::domain::moves::Moves;
use crate::domain::transition::Principal;
use crate::domain::words::plural;
use crate::environment::{Environment, Snapshot, Variables, directory, moving};
use crate::error::{Error, InvalidArgument};
use crate::ids::{IdSource, RandomIds};
use crate::process::disk;
use crate::store::ops::{Resume, list_pauses, store_id, worktrees_on_disk};
use crate::store::relocation::{MovePaths, Pending, ReplaceSnapshots, pending, snapshots_outside};
use crate::store::{Mode, Store, StoreUrl};
use crate::worktree::{Tree, Trees, has_old_paths};

/// A repair of a queue that has moved. There is no `Debug` form, since values may be secrets.
#[derive(Default)]
#[non_exhaustive]
pub struct Relocation {
    /// The state directory of the workers.
    pub state_dir: PathBuf,
    /// The environment that replaces lost ones. Its `HOME` replaces a home directory that is gone.
    pub caller: Variables,
    /// The old and the new absolute paths of other directories.
    pub moved: Vec<(String, String)>,
    /// Whether schedules get the caller's secrets too.
    pub saves_secrets: bool,
    /// Whether to do only what a worker does at its start, and report the rest.
    pub is_dry_run: bool,
}

/// A number of tasks and of schedules.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Count {
    tasks: usize,
    schedules: usize,
}

impl Count {
    /// Whether both numbers are zero.
    pub fn is_empty(self) -> bool {
        self == Count::default()
    }

    fn of<'a>(users: impl IntoIterator<Item = &'a Pending>) -> Count {
        let mut count = Count::default();
        for user in users {
            *if user.is_schedule { &mut count.schedules } else { &mut count.tasks } += user.count;
        }
        count
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [(self.tasks, "task"), (self.schedules, "schedule")].into_iter();
        let parts = parts.filter(|(count, _)| *count > 0).map(|(count, noun)| plural(count, noun));
        f.write_str(&Vec::from_iter(parts).join(" and "))
    }
}

/// The result of a [`Relocation`].
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Relocated {
    /// How many snapshots and worktrees came along with the state directory.
    pub found: (usize, usize),
    /// The old and the new directories.
    pub moves: Vec<(String, String)>,
    /// The tasks and schedules whose paths were rewritten.
    pub moved: Count,
    /// The tasks and schedules whose lost environment or secrets were replaced.
    pub refreshed: Count,
    /// Notes on variables, and on worktrees that are lost.
    pub warnings: BTreeSet<String>,
    /// The remaining problems. Each message says how to fix it.
    pub problems: Vec<String>,
}

/// Counts the unfinished tasks and the schedules that cannot start for lack of their environment.
///
/// # Errors
/// The store cannot be read.
pub fn lost_environments(url: &StoreUrl) -> Result<Count, Error> {
    let all = url.file().map(|_| Store::open(url, Mode::Read)?.read(&pending())).transpose()?;
    Ok(Count::of(lost(&all.unwrap_or_default()).into_values().flatten()))
}

/// The users of each snapshot that cannot be loaded.
fn lost(all: &[Pending]) -> BTreeMap<String, Vec<&Pending>> {
    let mut users = grouped(all, |user| user.settings.snapshot.clone());
    users.retain(|path, _| Environment::load_for_launch(path).is_err());
    users
}

fn grouped(
    all: &[Pending],
    key: impl Fn(&Pending) -> Option<String>,
) -> BTreeMap<String, Vec<&Pending>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (key, user) in all.iter().filter_map(|user| Some((key(user)?, user))) {
        groups.entry(key).or_default().push(user);
    }
    groups
}

/// A check would fail in such an environment, or test the code at the old place.
fn stale_venvs(all: &[Pending], moves: &Moves) -> impl Iterator<Item = String> {
    let venv_of = |Pending { settings, .. }: &Pending| {
        let active = settings.shell.get("VIRTUAL_ENV").cloned();
        Some(moves.apply(&active.or_else(|| Some(format!("{}/.venv", settings.cwd.as_ref()?)))?))
    };
    grouped(all, venv_of).into_iter().filter(|(venv, _)| has_old_paths(venv.as_ref(), moves)).map(
        |(venv, users)| {
            format!(
                "the virtual environment of {} still has the old paths: recreate {}",
                Count::of(users),
                quoted(&venv)
            )
        },
    )
}

impl Relocation {
    /// Repairs the queue in this store.
    ///
    /// # Errors
    /// The store or the state directory is not writable, or `moved` is set for a PostgreSQL store.
    pub fn run(&self, url: &StoreUrl) -> Result<Relocated, Error> {
        if url.file().is_none() && !self.moved.is_empty() {
            let given =
                "replaced in a store on PostgreSQL, since other machines may still have it".into();
            let rule = "link the old path to the new one, or use `leasehold edit TASK --cwd DIR`";
            return Err(InvalidArgument { what: "a directory", given, rule }.into());
        }
        let store = &mut Store::open(url, Mode::Write)?;
        disk::make_directory(&self.state_dir).map_err(unwritable(&self.state_dir))?;
        let mut done =
            Relocated { found: follow_state_dir(store, &self.state_dir)?, ..Relocated::default() };
        if url.file().is_none() {
            return self.repair_trees(store, &Moves::default(), &mut done).map(|()| done);
        }
        // Others can write any path into a shared store.
        let privacy = url.check_private();
        let snapshots = match privacy {
            Ok(()) => store.read(&snapshots_outside("nowhere".into()))?,
            Err(_) => Vec::new(),
        };
        let (moves, all) = (self.moves(&snapshots), store.read(&pending())?);
        self.move_paths(store, &moves, &all, &mut done)?;
        self.repair_trees(store, &moves, &mut done)?;
        done.problems.extend(stale_venvs(&all, &moves).chain(self.copied_homes(&all, &moves)));
        // The snapshots come last, since a repeated run learns the old home directory from them.
        if !self.is_dry_run && !moves.pairs().is_empty() {
            for path in snapshots.iter().filter(|path| Environment::load(path).is_ok()) {
                moving::rewrite(path, &moves).map_err(unwritable(&self.state_dir))?;
            }
        }
        let with_snapshots = Count::of(all.iter().filter(|user| user.settings.snapshot.is_some()));
        match privacy {
            Ok(()) => self.refresh(store, &all, &mut done)?,
            Err(_) if with_snapshots.is_empty() => {}
            Err(why) => done.problems.push(format!(
                "{with_snapshots} can run only in a private store, and this one {why}"
            )),
        }
        for pause in store.read(&list_pauses())? {
            if pause.by != Principal::system(ACTOR) || self.is_dry_run {
                continue;
            }
            match done.problems.is_empty() {
                true => _ = store.write(&Resume { scope: pause.scope })?,
                false => {
                    _ = done.warnings.insert(
                        "the queue stays paused; `leasehold resume` starts it as it is".into(),
                    )
                }
            }
        }
        Ok(done)
    }

    fn variable(&self, name: &str) -> Option<&str> {
        self.caller.get(OsStr::new(name))?.to_str()
    }

    fn moves(&self, snapshots: &[String]) -> Moves {
        let mut moves = Moves::default();
        self.moved.iter().for_each(|(old, new)| moves.add(old, new));
        let homes: BTreeSet<String> = snapshots.iter().filter_map(|path| home_of(path)).collect();
        if let Some(home) =
            self.variable("HOME").filter(|home| home.starts_with('/') && !is_gone(home))
        {
            for old in homes.iter().filter(|old| old.starts_with('/') && is_gone(old)) {
                // `HOME=/dev/null` hides a configuration, and has not moved.
                let is_file = Path::new(old).metadata().is_ok_and(|found| !found.is_dir());
                if !is_file && moves.apply(old) == *old {
                    // A missing directory is reported under the new home, so it may be given in that form.
                    for (below, new) in &self.moved {
                        if let Ok(rest) = Path::new(below).strip_prefix(home) {
                            moves.add(&Path::new(old).join(rest).to_string_lossy(), new);
                        }
                    }
                    moves.add(old, home);
                }
            }
        }
        moves
    }

    /// Reports the tasks of a home directory that was copied. Only the user knows which copy of their project is meant.
    fn copied_homes(&self, all: &[Pending], moves: &Moves) -> impl Iterator<Item = String> {
        let old_home = |Pending { settings, .. }: &Pending| {
            let (old, new) =
                (home_of(settings.snapshot.as_ref()?)?, Path::new(self.variable("HOME")?));
            let cwd = PathBuf::from(moves.apply(settings.cwd.as_ref()?));
            let copy = new.join(cwd.strip_prefix(&old).ok()?).canonicalize().ok()?;
            (copy != cwd.canonicalize().ok()?).then_some(old)
        };
        grouped(all, old_home).into_iter().map(|(old, users)| {
            let (count, old) = (Count::of(users), quoted(&old));
            format!("{count} would still run in {old}: to use your copy, run `leasehold relocate --moved {old} ~`")
        })
    }

    fn move_paths(
        &self,
        store: &mut Store,
        moves: &Moves,
        all: &[Pending],
        done: &mut Relocated,
    ) -> Result<(), Error> {
        let moved =
            store.write(&MovePaths { moves, host: &host_name(), is_dry_run: self.is_dry_run })?;
        done.moves = moves.pairs().to_vec();
        done.moved = Count { tasks: moved.tasks.len(), schedules: moved.schedules.len() };
        for (cwd, users) in grouped(all, |user| Some(moves.apply(user.settings.cwd.as_ref()?))) {
            if is_gone(&cwd) {
                let (count, cwd) = (Count::of(users), quoted(&cwd));
                done.problems.push(format!(
                    "the directory of {count} is missing: create {cwd}, or run `leasehold relocate --moved {cwd} NEW`"
                ));
            }
        }
        if let Some(id) = moved.with_old_input.first() {
            let tasks = plural(moved.with_old_input.len(), "task");
            done.warnings.insert(format!("the standard input of {tasks}, such as {id}, still has an old path; submit those again"));
        }
        done.problems.extend(moved.unquotable.iter().map(|id| {
            format!("a command of {id} keeps its old path, since the new one needs other quotes: edit it")
        }));
        Ok(())
    }

    fn repair_trees(
        &self,
        store: &mut Store,
        moves: &Moves,
        done: &mut Relocated,
    ) -> Result<(), Error> {
        let stored = store.read(&worktrees_on_disk())?;
        let records = Trees::new(&self.state_dir, &store.read(&store_id())?).records();
        for (path, record) in records.into_iter().filter(|_| !self.is_dry_run) {
            let row = stored
                .iter()
                .find(|row| row.task_id == record.task_id && row.attempt == record.attempt);
            // A running task holds the lock, and its tree needs no repair.
            let (Some(row), Ok(Some(mut tree))) = (row, Tree::lock(&path, LOCK_PATIENCE / 10))
            else {
                continue;
            };
            if let Err(error) =
                tree.relocate(&row.path, moves, &host_name()).and_then(|()| tree.reconnect())
            {
                done.problems
                    .push(format!("cannot repair the worktree {}: {error}", path.display()));
            }
        }
        let missing =
            stored.iter().filter(|row| store.url().file().is_some() && is_gone(&row.path));
        if let count @ 1.. = missing.count() {
            done.warnings.insert(format!(
                "the state directory lacks {}, with any files that are on no branch: copy `worktrees` from the old one",
                plural(count, "worktree")
            ));
        }
        Ok(())
    }

    fn refresh(
        &self,
        store: &mut Store,
        all: &[Pending],
        done: &mut Relocated,
    ) -> Result<(), Error> {
        let lost = lost(all);
        done.refreshed = Count::of(lost.values().flatten().copied());
        let own = directory(&self.state_dir, store.url()).filter(|_| !self.is_dry_run);
        let Some(own) = own else { return Ok(()) };
        let (mut saved, mut paths) = (Vec::<(Environment, String)>::new(), BTreeMap::new());
        for (old, users) in lost {
            let environment = self.environment(&old, &users, &mut done.warnings);
            if let Some((_, same)) = saved.iter().find(|(known, _)| *known == environment) {
                paths.insert(old, same.clone());
                continue;
            }
            // There may be too many to keep locked, but a sweep spares new files.
            let snapshot = Snapshot::create(&own, &RandomIds.transition_id(), environment.clone());
            let new = snapshot.map_err(unwritable(&self.state_dir))?.path();
            paths.insert(old, new.clone());
            saved.push((environment, new));
        }
        // A new machine may have its programs elsewhere.
        let search = self.variable("PATH").map(Into::into);
        Ok(store.write(&ReplaceSnapshots { paths, search })?)
    }

    /// Loads a snapshot and fills in missing values from the caller. If it is gone, uses the caller's environment.
    fn environment(
        &self,
        old: &str,
        users: &[&Pending],
        warnings: &mut BTreeSet<String>,
    ) -> Environment {
        let explicit = users.iter().flat_map(|user| user.settings.env.clone()).collect();
        let mut note = |start: &str, names: Vec<String>, end: &str| {
            warnings
                .extend((!names.is_empty()).then(|| format!("{start} {}{end}", names.join(", "))));
        };
        if let Ok(mut saved) = Environment::load(old) {
            note(
                "taken from this shell:",
                Vec::from_iter(saved.refill(&self.caller, &explicit)),
                "",
            );
            note("no value for", saved.erased(), "; set one with `leasehold edit TASK --env NAME`");
            return saved;
        }
        let mut variables = self.caller.clone();
        // The store has the task's own, and it must not get this shell's Python if it had none.
        variables.retain(|name, _| {
            !["PATH", "VIRTUAL_ENV", "CONDA_PREFIX"].iter().any(|own| name == own)
        });
        let mut environment = Environment::of(variables).without(&explicit);
        if !self.saves_secrets && users.iter().any(|user| user.is_schedule) {
            environment.take_secrets();
            let remedy =
                "; save them with `leasehold schedule edit NAME --refresh-env --save-secrets`";
            note(
                "secret-looking values are not saved with a schedule:",
                environment.erased(),
                remedy,
            );
        }
        environment
    }
}
