//! The faults. Each is over when `inject` returns, but the worker may not have recovered yet.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

use rustix::process::Signal;
use testkit::machine;
use testkit::places::Engine;
use testkit::polling::{check, until};

use crate::soak::run::{Role, SHORT_LEASE, Soak};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    KillWorker,
    KillGuardian,
    KillEverything,
    Shutdown,
    Clean,
    Restart,
    Stall,
    LockedStore,
    FullDisk,
    DamagedFiles,
    Backup,
    Restore,
    Disconnect,
    Outage,
    ReadOnly,
}

impl Fault {
    /// Whether it outlasts the lease in a queue whose worker may crash.
    pub(crate) fn outlasts_lease(self) -> bool {
        matches!(self, Fault::Stall | Fault::LockedStore | Fault::Outage)
    }
}

impl Soak {
    /// The faults that apply to this queue.
    pub(crate) fn faults(&self) -> Vec<Fault> {
        use Fault::*;
        let mut faults = vec![KillGuardian, Stall, LockedStore, DamagedFiles];
        faults.extend(self.queue.disk.as_ref().map(|_| FullDisk));
        if self.queue.place.engine == Engine::Postgres {
            faults.extend([Disconnect, Outage, ReadOnly]);
        }
        if self.role == Role::Crashing {
            faults.extend([KillWorker, KillEverything, Shutdown, Clean, Restart]);
            if self.queue.place.engine == Engine::Sqlite {
                faults.extend([Backup, Restore]);
            }
        }
        if let Ok(names) = std::env::var("SOAK_FAULTS") {
            faults.retain(|fault| names.split(',').any(|name| name == format!("{fault:?}")));
        }
        faults
    }

    /// `gated` is a task that runs throughout. `pids` are those of its worker and its guardian.
    pub(crate) fn inject(&mut self, fault: Fault, gated: &str, (worker, guardian): (u32, u32)) {
        let is_long = self.role == Role::Crashing && fault.outlasts_lease();
        let duration = Duration::from_millis(500 + self.chance.below(1500))
            + if is_long { SHORT_LEASE } else { Duration::ZERO };
        // The next worker then starts while the store is unavailable, or finds expired leases.
        let also_kills = is_long && self.chance.below(2) == 0;
        if also_kills || matches!(fault, Fault::KillWorker | Fault::Restart) {
            self.worker = None;
        }
        let endure = || {
            if also_kills {
                machine::kill(worker);
            }
            sleep(duration);
        };
        let queue = &self.queue;
        let database = || queue.database.as_ref().unwrap();
        match fault {
            Fault::KillWorker => machine::kill(worker),
            Fault::KillGuardian => {
                queue.record(&format!("cause {gated}"));
                machine::kill(guardian);
                // The attempt may not have recorded its start yet. It cannot do so once the next one is running.
                until(|| check(!machine::is_alive(guardian), "the guardian survives SIGKILL"));
                queue.until_running(gated);
                queue.record("healed");
            }
            Fault::KillEverything => {
                queue.record("cause *");
                queue.kill_everything();
                queue.record("healed");
                self.start("start");
            }
            Fault::Shutdown => {
                queue.record("cause *");
                queue.shut_down();
                queue.record("healed");
                self.start("start");
            }
            Fault::Clean => self.clean(),
            Fault::Restart => drop(queue.run(&["restart"])),
            Fault::Stall => {
                machine::stop(worker);
                sleep(duration);
                machine::signal(worker, if also_kills { Signal::KILL } else { Signal::CONT });
            }
            Fault::LockedStore => {
                let mut lock = queue.place.raw();
                lock.run(match queue.place.engine {
                    Engine::Sqlite => "BEGIN IMMEDIATE",
                    Engine::Postgres => "BEGIN; LOCK TABLE schedule_runs IN EXCLUSIVE MODE",
                });
                endure();
                lock.run("ROLLBACK");
            }
            Fault::FullDisk => {
                let disk = queue.disk.as_ref().unwrap();
                disk.fill();
                endure();
                disk.clear();
            }
            Fault::DamagedFiles => self.damage_files(),
            Fault::Backup => self.check_online_backup(),
            Fault::Restore => self.restore(),
            Fault::Disconnect => database().terminate_connections(),
            Fault::Outage => {
                let proxy = &database().proxy;
                if self.chance.below(2) == 0 {
                    proxy.go_down()
                } else {
                    proxy.fall_silent()
                }
                endure();
                proxy.come_up();
                proxy.speak_again();
            }
            Fault::ReadOnly => {
                database().set_read_only(true);
                database().terminate_connections();
                endure();
                database().set_read_only(false);
            }
        }
    }

    /// Empties, overwrites or removes the files of a finished attempt. Reading its task may then fail, but not crash.
    fn damage_files(&mut self) {
        let slots = entries(&self.queue.state).into_iter().flat_map(|store| entries(&store));
        let kept: Vec<_> = slots.flat_map(|slot| entries(&slot.join("kept"))).collect();
        // Always two draws, so that the number of files does not change the later faults of a seed.
        let (choice, mut harms) = (self.chance.below(1 << 32), self.chance.below(u64::MAX));
        let attempt = &kept[choice as usize % kept.len()];
        for file in entries(attempt).into_iter().filter(|file| file.is_file()) {
            // The worker may be removing the directory.
            let _ = match harms % 4 {
                0 => fs::write(file, ""),
                1 => fs::write(file, b"{\"\xff\0"),
                2 => fs::remove_file(file),
                _ => Ok(()),
            };
            harms /= 4;
        }
        let task = attempt.file_stem().unwrap().to_str().unwrap();
        for verb in ["log", "show"] {
            let (status, _, stderr) = self.queue.try_run(&[verb, task]);
            let has_crashed = status.code().is_none() || stderr.contains("panicked");
            assert!(!has_crashed, "{verb} {task}: {status}: {stderr}");
        }
    }

    /// Cleans while a batch is half done. Its finished row must stay, and a finished task must go.
    fn clean(&self) {
        let queue = &self.queue;
        let single = queue.run(&["add", "--wait", "--", "sh", "-c", "true"]);
        let batch =
            queue.run(&["add", "--each", "kind=quick,gated", "--", "sh", "task.sh", "{kind}"]);
        let (single, batch) = (single.trim(), batch.trim());
        let rows = queue.tasks_of(batch);
        queue.run(&["wait", &rows[0]]);
        queue.try_run(&["clean", "--worktrees", single, batch]);
        let left = queue.rows(&format!("id IN ('{single}', '{}')", rows[0]));
        assert_eq!(Vec::from_iter(left.into_keys()), rows[..1]);
    }

    fn back_up(&self) {
        for suffix in ["", "-wal", "-shm"] {
            let _ = fs::remove_file(self.queue.path(&format!("backup.db{suffix}")));
        }
        self.queue.run(&["backup", "backup.db"]);
    }

    fn check_online_backup(&self) {
        let stored = self.queue.rows("TRUE");
        self.back_up();
        self.queue.run(&["verify", "--store", "sqlite:backup.db"]);
        let listed =
            self.queue.run(&["list", "--json", "-n", "10000", "--store", "sqlite:backup.db"]);
        let missing: Vec<_> = stored.keys().filter(|id| !listed.contains(*id)).collect();
        assert!(missing.is_empty(), "the backup lacks {missing:?}");
    }

    fn restore(&mut self) {
        self.queue.record("cause *");
        self.queue.stop();
        self.queue.record("healed");
        let stored = self.queue.rows("TRUE");
        self.back_up();
        self.queue.run(&["restore", "backup.db"]);
        assert_eq!(self.queue.rows("TRUE"), stored, "the restored store differs");
        self.queue.record("paused");
        self.start("start");
        self.chance.wait(500);
        self.queue.record("resumed");
        self.queue.run(&["resume"]);
    }
}

/// Empty if the path is no directory.
fn entries(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}
