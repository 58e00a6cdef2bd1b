//! Every file of the state and lock directories, damaged in every way. Each costs only what it held, and is named.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use leasehold::internal::StateDbExt;
use leasehold::internal::guardian::AttemptDir;
use leasehold::internal::process::LockTable;
use leasehold::internal::store::ops::store_id;
use rustix::process::{Pid, Signal, kill_process};
use testkit::bench::{Bench, sh};
use testkit::places::Engine;
use testkit::polling::{check, until};

use crate::worker::support::{paths_below, printed, until_logged};

const STATE: &str = ".local/state/leasehold";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    Empty,
    Truncated,
    Nuls,
    Garbage,
    Directory,
    Missing,
}

use Damage::*;

const DAMAGES: [Damage; 6] = [Empty, Truncated, Nuls, Garbage, Directory, Missing];

impl Damage {
    fn apply(self, path: &Path) {
        let bytes = fs::read(path).unwrap_or_default();
        if path.exists() && (!path.is_file() || matches!(self, Directory | Missing)) {
            fs::remove_file(path).unwrap();
        }
        match self {
            Empty => fs::write(path, ""),
            Truncated => fs::write(path, &bytes[..bytes.len() / 2]),
            Nuls => fs::write(path, vec![0; bytes.len().max(8)]),
            Garbage => fs::write(path, vec![0xfe; bytes.len().max(8)]),
            Directory => fs::create_dir(path),
            Missing => Ok(()),
        }
        .unwrap();
    }
}

/// How far an attempt has come when its file is damaged.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Phase {
    /// Its outcome is stored.
    Stored,
    /// It has ended, and no worker has seen that.
    Ended,
    /// It runs without a worker.
    Running,
    /// Its guardian is dead, as after a power cut.
    Killed,
}

use Phase::*;

const ALL: &[Phase] = &[Stored, Ended, Running, Killed];

/// Each file of an attempt, the phases in which to damage it, and the phases that must produce a warning. In the other
/// phases the damage is harmless or cannot be detected.
const ATTEMPT_FILES: [(&str, &[Phase], &[Phase]); 9] = [
    ("run.json", ALL, ALL),
    ("token", ALL, &[Running, Killed]),
    ("guard.lock", ALL, &[]),
    ("guard.sock", &[Running, Killed], &[Running]),
    ("exit.json.tmp", &[Running, Killed], &[]),
    ("exit.json", &[Stored, Ended], &[Stored, Ended]),
    ("out.log", ALL, &[Stored, Ended, Running]),
    ("err.log", ALL, &[Stored, Ended, Running]),
    ("order", ALL, &[Stored, Ended, Running]),
];

fn slot(bench: &Bench) -> PathBuf {
    bench.file(STATE).join(bench.queue().read(&store_id()).unwrap()).join("0")
}

/// Returns both outputs of a command that must succeed.
#[track_caller]
fn outputs(bench: &Bench, words: &[&str]) -> (String, String) {
    let output = bench.program(words).output().unwrap();
    assert!(output.status.success(), "{words:?}: {output:?}");
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr))
}

#[track_caller]
fn assert_readable(bench: &Bench, id: &str) {
    for words in [&[][..], &["list"], &["runs"], &["show", id], &["verify"]] {
        outputs(bench, words);
    }
}

fn damage_attempts(damage: Damage) {
    let bench = &Bench::new(Engine::Sqlite);
    let gate = |phase: Phase| {
        let gate = File::create(bench.file(&format!("{phase:?}"))).unwrap();
        gate.lock().unwrap();
        gate
    };
    let [stored, ended, running, killed] = [Stored, Ended, Running, Killed].map(gate);
    let cases: Vec<_> = ATTEMPT_FILES
        .iter()
        .flat_map(|(file, phases, named)| phases.iter().map(|at| (*file, *at, named.contains(at))))
        .collect();
    let task = |phase| sh(format!("seq 1000; seq 2001 3000 >&2; exec flock -s {phase:?} true"));
    let lines = |numbers: std::ops::Range<u32>| numbers.map(|number| format!("{number}\n"));
    let stdout: String = lines(1..1001).collect();
    let stderr: String = lines(2001..3001).collect();
    let ids = bench.submit_all(&cases.iter().map(|case| task(case.1)).collect::<Vec<_>>());
    let (worker, slot) = (bench.worker(&["--concurrency=40"]), slot(bench));
    let dir = |id: &str, phase| {
        slot.join(if phase == Stored { "kept" } else { "runs" }).join(format!("{id}.1"))
    };
    let all = || cases.iter().zip(&ids).map(|(case, id)| (*case, id, dir(id, case.1)));
    for dir in ids.iter().map(|id| dir(id, Running)) {
        // A guardian that has served a short task creates this file last. If its task ended before that, a lost exit record
        // would look like a task that had only just started.
        until(|| check(dir.join("guard.sock").exists(), "no socket yet"));
        let length = |name| dir.join(name).metadata().map_or(0, |file| file.len() as usize);
        let expected = (stdout.len(), stderr.len());
        until(|| check((length("out.log"), length("err.log")) == expected, "no output yet"));
    }
    stored.unlock().unwrap();
    until(|| check(all().all(|(.., dir)| dir.exists()), "not all outcomes are stored yet"));
    worker.kill();
    ended.unlock().unwrap();
    for ((file, phase, _), _, dir) in all() {
        let attempt = AttemptDir::open(&dir).unwrap();
        let guardian = || attempt.guardian_pid(&LockTable::read().unwrap()).unwrap();
        if phase == Killed {
            let pid = until(|| guardian().ok_or_else(|| "no guardian".to_owned()));
            kill_process(Pid::from_raw(pid.cast_signed()).unwrap(), Signal::KILL).unwrap();
        }
        if phase != Running {
            let lock = File::open(dir.join("guard.lock")).unwrap();
            until(|| lock.try_lock().map_err(|error| error.to_string()));
        }
        assert_eq!(attempt.damage(), [""; 0], "a false alarm in the phase {phase:?}");
        for path in paths_below(&dir) {
            let is_known = ATTEMPT_FILES.iter().any(|(name, ..)| path.ends_with(name));
            assert!(is_known || path.ends_with("cgroup"), "{path:?} is not in the table");
        }
        damage.apply(&dir.join(file));
    }
    assert_readable(bench, &ids[0]);

    killed.unlock().unwrap();
    let worker = bench.worker(&["--concurrency=40"]);
    bench.until_status(&bench.submit(&sh("true")), "completed");
    running.unlock().unwrap();
    bench.until_all("completed");
    for ((file, phase, is_named), id, _) in all() {
        let case = format!("{file} is {damage:?} in the phase {phase:?}");
        let is_repeated = phase == Killed || (file, phase) == ("exit.json", Ended);
        assert_eq!(bench.run(id).lease_attempts, 1 + i32::from(is_repeated), "{case}");
        let (log, notes) = outputs(bench, &["log", "--follow", "--attempt=1", id]);
        // The outputs may alternate at any byte.
        if file.ends_with(".log") {
            let (flag, other) =
                if file == "out.log" { ("--stderr", &stderr) } else { ("--stdout", &stdout) };
            assert_eq!(outputs(bench, &["log", "--attempt=1", flag, id]).0, *other, "{case}");
        } else {
            assert_eq!(log.len(), stdout.len() + stderr.len(), "{case}: {notes}");
        }
        let messages = notes + &worker.log();
        assert!(!is_named || messages.contains(&format!("{id}.1/{file} is ")), "{case}");
    }
}

#[test]
fn a_damaged_file_of_an_attempt_costs_only_what_it_held() {
    // At the same time, since a worker waits seconds for a guardian that does not answer.
    std::thread::scope(|scope| {
        for damage in DAMAGES {
            scope.spawn(move || damage_attempts(damage));
        }
    });
}

#[test]
fn a_worker_starts_with_all_shared_files_damaged() {
    for damage in DAMAGES {
        let bench = &Bench::new(Engine::Sqlite);
        let serve = || {
            let program = bench.program(["serve", "--listen", "127.0.0.1:0"]);
            let server = testkit::bench::Worker::start(program, bench.log_file());
            until_logged(&server, "/sign-in/");
            server
        };
        let add = || {
            let output = bench.program(["add", "--", "true"]).env("A_TOKEN", "1").output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap().trim().to_owned()
        };
        let first = serve();
        let done = bench.submit(&sh("echo done"));
        bench.until_status(&done, "completed");
        first.kill();
        let waiting = ["", ".secrets"].map(|suffix| {
            let before = paths_below(&bench.file(STATE).join("environments"));
            let id = add();
            let mut new = paths_below(&bench.file(STATE).join("environments")).into_iter();
            let new = new.find(|path| !before.contains(path) && path.extension().is_some());
            (id, format!("{}{suffix}", new.unwrap().with_extension("").display()))
        });
        let (state, slot) = (bench.file(STATE), slot(bench));
        // With the damages that must be reported. Other content of these files is valid, or does not matter.
        let files: [(PathBuf, &[Damage]); 9] = [
            (state.join("host.json"), &[Empty, Truncated, Nuls, Garbage, Directory]),
            (state.join("tokens"), &[Empty, Truncated, Nuls, Garbage, Directory]),
            (state.join("server"), &[]),
            (state.join("reserve"), &[]),
            (slot.join("lock"), &[Directory]),
            (slot.join("incarnations"), &[Truncated, Nuls, Garbage, Directory]),
            (slot.join("incarnations.new"), &[]),
            (slot.join("probe"), &[]),
            (bench.file("locks/ids"), &[Directory]),
        ];
        files.iter().for_each(|(path, _)| damage.apply(path));
        waiting.iter().for_each(|(_, path)| damage.apply(path.as_ref()));
        assert_readable(bench, &done);
        assert_eq!(printed(bench, &["log", &done]), "done\n");

        let second = serve();
        bench.until_status(&add(), "completed");
        for (path, _) in files.iter().filter(|(_, named)| named.contains(&damage)) {
            assert!(second.log().contains(path.to_str().unwrap()), "{path:?} is {damage:?}");
        }
        for (id, path) in waiting {
            let why = String::from_utf8(bench.program(["why", &id]).output().unwrap().stdout);
            assert!(why.as_ref().unwrap().contains(&format!("{path} ")), "{damage:?}: {why:?}");
        }
    }
}

#[test]
fn a_worker_runs_tasks_with_files_in_the_place_of_its_directories() {
    let bench = &Bench::new(Engine::Sqlite);
    let (state, slot) = (bench.file(STATE), slot(bench));
    let store = slot.parent().unwrap().to_owned();
    let mut last = bench.submit(&sh("echo done"));
    bench.work(&["--until-empty"]);
    for path in [slot.join("runs"), slot.join("kept"), slot, store, state.join("tasks")] {
        fs::remove_dir_all(&path).unwrap();
        Garbage.apply(&path);
        assert_readable(bench, &last);
        last = bench.submit(&sh("echo done"));
        let worker = bench.work(&["--until-empty"]);
        assert!(worker.log().contains(path.to_str().unwrap()), "{path:?}");
        assert_eq!(printed(bench, &["log", &last]), "done\n");
    }
}

/// Tasks and replies can be pinned to the id.
#[test]
fn a_host_keeps_its_id_if_only_its_file_is_damaged() {
    let bench = &Bench::new(Engine::Sqlite);
    let host = || {
        let id = bench.submit(&sh("true"));
        bench.work(&["--until-empty"]);
        bench.run(&id).leased_by.unwrap().split_once(':').unwrap().0.to_owned()
    };
    let before = host();
    Nuls.apply(&bench.file(STATE).join("host.json"));
    assert_eq!(host(), before);
}
