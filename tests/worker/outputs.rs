//! Outputs of tasks, as `leasehold logs` prints them.

use std::fs::File;
use std::process::Output;

use leasehold::internal::StateDbExt;
use leasehold::internal::process::slot::Slot;
use leasehold::internal::store::ops::store_id;
use testkit::bench::{Bench, on_engines, sh};
use testkit::polling::until;

use crate::worker::support::paths_below;

fn logs(bench: &Bench, words: &[&str]) -> Output {
    bench.program(["logs"].iter().chain(words)).output().unwrap()
}

#[track_caller]
fn printed(bench: &Bench, words: &[&str]) -> Vec<u8> {
    let output = logs(bench, words);
    assert!(output.status.success(), "{output:?}");
    output.stdout
}

#[track_caller]
fn refused(bench: &Bench, words: &[&str], why: &str) {
    let output = logs(bench, words);
    let words = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{words}");
    assert!(words.contains(why) && output.stdout.is_empty(), "{words}");
}

#[test]
fn outputs_are_printed_as_they_were_written_while_a_task_runs_and_afterwards() {
    on_engines(|bench| {
        let _worker = bench.worker(&[]).ready();
        let id = bench.submit(&sh(
            r"printf 'a\377\033[2J\0b'; echo wrong >&2; until [ -e go ]; do sleep 0.1; done; echo end",
        ));
        let begun = b"a\xff\x1b[2J\0b";
        until(|| {
            let output = logs(bench, &[&id, "--stdout"]);
            if output.stdout == begun { Ok(()) } else { Err(format!("{output:?}")) }
        });
        // `--follow` prints the whole output and exits with the task.
        let seen = bench.file("seen");
        let mut follower = bench.program(["logs", &id, "--stdout", "--follow"]);
        let mut follower = follower.stdout(File::create(&seen).unwrap()).spawn().unwrap();
        until(|| match std::fs::read(&seen).unwrap() {
            text if text == begun => Ok(()),
            text => Err(format!("{text:?}")),
        });
        std::fs::write(bench.file("go"), "").unwrap();
        assert!(follower.wait().unwrap().success());
        let all = [&begun[..], b"end\n"].concat();
        assert_eq!(std::fs::read(&seen).unwrap(), all);
        bench.until_status(&id, "completed");
        assert_eq!(printed(bench, &[&id, "--stdout"]), all);
        assert_eq!(printed(bench, &[&id]).len(), all.len() + "wrong\n".len());
        assert_eq!(printed(bench, &[&id, "--stdout", "--follow", "--attempt", "1"]), all);
        assert_eq!(printed(bench, &[&id, "--stderr"]), b"wrong\n");
        refused(bench, &[&id, "--attempt", "2"], "has no attempt 2");
        refused(bench, &["nobody"], "nobody");
    });
}

/// An attempt that did not start, or had no guardian, has no outputs.
#[test]
fn each_attempt_has_its_own_outputs() {
    on_engines(|bench| {
        let id = bench.submit(&sh("echo attempt $LEASEHOLD_ATTEMPT; [ -e go ] || exec sleep 600"));
        refused(bench, &[&id], "not started yet");
        let mut first = bench.worker(&["--drain", "0"]).ready();
        until(|| match logs(bench, &[&id]).stdout {
            text if text == b"attempt 1\n" => Ok(()),
            text => Err(format!("{text:?}")),
        });
        first.signal(rustix::process::Signal::TERM);
        first.leaves_with(0);
        std::fs::write(bench.file("go"), "").unwrap();
        let direct = bench.submit(&sh("echo direct"));
        bench.work(&["--until-empty"]);
        assert_eq!(printed(bench, &[&id]), b"attempt 2\n");
        assert_eq!(printed(bench, &[&id, "--attempt", "1"]), b"attempt 1\n");
        assert_eq!(printed(bench, &[&direct]), b"direct\n");
        let direct = bench.submit(&sh("echo direct"));
        bench.work(&["--until-empty", "--supervision", "direct"]);
        refused(bench, &[&direct], "has no output here");
    });
}

/// The attempt directories whose outputs are kept.
fn kept(bench: &Bench) -> usize {
    let paths = paths_below(&bench.file(".local/state/leasehold"));
    paths.iter().filter(|path| path.ends_with("run.json")).count()
}

/// A worker removes old outputs when it starts.
#[test]
fn outputs_of_ended_tasks_are_removed_after_their_retention() {
    on_engines(|bench| {
        bench.submit_all(&vec![sh("echo kept"); 3]);
        bench.work(&["--until-empty"]);
        assert_eq!(kept(bench), 3);
        bench.work(&["--until-empty", "--keep-for", "1h"]);
        assert_eq!(kept(bench), 3);
        let _worker = bench.worker(&["--keep-mib", "0"]).ready();
        until_none_is_kept(bench);
    });
}

#[track_caller]
fn until_none_is_kept(bench: &Bench) {
    until(|| match kept(bench) {
        0 => Ok(()),
        kept => Err(format!("{kept} are kept")),
    });
}

#[test]
fn outputs_stay_within_their_limit_as_tasks_end() {
    on_engines(|bench| {
        let state = bench.file(".local/state/leasehold");
        let kept_bytes = || {
            let paths = paths_below(&state).into_iter();
            let kept = paths.filter(|path| path.to_str().unwrap().contains("/kept/"));
            // The worker may remove a file at this moment.
            let files = kept.filter_map(|path| path.metadata().ok()).filter(|data| !data.is_dir());
            files.map(|data| data.len()).sum::<u64>()
        };
        let _worker = bench.worker(&["--keep-mib", "1", "--concurrency", "4"]).ready();
        bench.submit_all(&vec![sh("head -c 100000 /dev/zero"); 40]);
        bench.until_all("completed");
        until(|| match kept_bytes() {
            bytes if bytes <= 1 << 20 => Ok(()),
            bytes => Err(format!("{bytes} bytes")),
        });
        assert!(kept_bytes() > 500_000, "{} bytes", kept_bytes());
    });
}

#[test]
fn outputs_in_an_abandoned_slot_are_removed_too() {
    on_engines(|bench| {
        let state = bench.file(".local/state/leasehold");
        let store_id = bench.queue().read(&store_id()).unwrap();
        let first = Slot::take(&state, &store_id).unwrap();
        bench.submit_all(&vec![sh("echo kept"); 3]);
        bench.work(&["--until-empty"]);
        drop(first);
        assert_eq!(kept(bench), 3);
        let _worker = bench.worker(&["--keep-mib", "0"]).ready();
        until_none_is_kept(bench);
    });
}
