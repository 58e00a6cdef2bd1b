//! Reordering, pausing, editing, chaining, resuming and cancelling the tasks of a batch.

use std::fs;

use leasehold::client::Selection;
use leasehold::internal::QueueExt;
use leasehold::{Error, Patch, Queue};
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::gpus::{FAIL_ON_BAD_GPU, worker};
use testkit::places::wait;
use testkit::polling::{check, until};

use crate::worker::support::{assert_says, done, until_logged_times};

/// Runs what can run, and returns the lines that it added to the file `ran`.
fn ran(bench: &Bench) -> String {
    fs::write(bench.file("ran"), "").unwrap();
    bench.work(&["--until-empty", "-j", "1"]);
    bench.lines("ran").join(" ")
}

#[test]
fn next_passes_tasks_of_any_age() {
    on_engines(|bench| {
        done(bench, "lh add --name old --each n=1..3 'echo old{n} >>ran'");
        bench.place.raw().run("UPDATE schedule_runs SET queued_at = queued_at - 864000, created_at = created_at - 864000");
        done(bench, "for n in 1 2 3 4; do lh add --name p$n \"echo p$n >>ran\"; done");
        done(bench, "lh add --name b --next --each n=1..2 'echo b{n} >>ran'");
        done(
            bench,
            "lh edit 'p[2-4]' --next && lh edit old.3 --next && lh edit old.3 --timeout 1h",
        );
        assert_eq!(ran(bench), "old3 p2 p3 p4 b1 b2 old1 old2 p1");
        done(bench, "lh retry p1 && lh retry old --status completed --next");
        assert_eq!(ran(bench), "old1 old2 old3 p1");
    });
}

#[test]
fn paused_tasks_keep_their_place_and_hold_back_retries() {
    on_engines(|bench| {
        done(
            bench,
            "lh add --name s --each n=1..3 'echo s{n} >>ran; test {n} != 2'; lh add --name t 'echo t >>ran'",
        );
        assert_eq!(done(bench, "lh pause s t --reason 'new data'"), "4 tasks paused\n");
        assert!(
            done(bench, "lh why s.1 || true")
                .contains("the batch s: new data; run `leasehold resume s`")
        );
        assert!(done(bench, "lh pause --list").contains("batch  s"));
        assert!(done(bench, "lh resume").contains("the task t"));
        assert_says(bench, "lh wait s --timeout 1s", 5, "the batch s is paused");
        done(bench, "lh edit s --timeout 1h && lh resume s.2");
        assert_eq!(ran(bench), "s2");
        done(bench, "lh retry s");
        assert_eq!(ran(bench), "");
        assert_says(bench, "lh pause s.1 nothing", 1, "nothing");
        assert_eq!(done(bench, "lh resume t s"), "4 tasks resumed\n");
        assert_eq!(ran(bench), "s1 s3 t s2");
        assert_says(bench, "lh pause t", 1, "already ended");
        assert_says(bench, "lh pause s", 1, "already ended");
        assert_eq!(done(bench, "lh pause --list --json").trim(), "[]");
        bench.assert_consistent();
    });
}

#[test]
fn an_edit_of_a_batch_fills_each_row() {
    on_engines(|bench| {
        done(bench, "lh add --name s --each \"w=it's,\\$(x),c\" 'echo old >>ran'");
        assert_says(bench, "lh edit s -- 'echo {x}'", 1, "unknown placeholder {x}");
        assert_says(bench, "lh edit s -- true '{ w }'", 0, "write {w}");
        assert_says(bench, "lh edit s --name other", 1, "edit one task");
        assert_says(bench, "lh edit s", 2, "the editor opens one task");
        assert_eq!(
            done(bench, "lh edit s --env N={index} -- 'echo $N:{w} >>ran'"),
            "3 tasks changed\n"
        );
        assert!(done(bench, "lh show s").contains("echo $N:{w}"));
        done(
            bench,
            "lh edit s.3 -- 'echo {x} >>ran' && lh edit s --notify http://127.0.0.1:9/ && lh edit s --after 1h",
        );
        assert_eq!(
            bench.texts(
                "SELECT task_id AS value FROM leasehold_tasks WHERE CAST(settings AS TEXT) LIKE '%notify%'"
            ),
            [""; 0]
        );
        assert_eq!(
            bench.texts("SELECT name AS value FROM leasehold_batches WHERE notify IS NOT NULL"),
            ["s"]
        );
        assert_eq!(bench.statuses()["waiting_dependency"], 3);
        done(bench, "lh edit 's.*' --after 0s");
        let _worker = bench.worker(&["-j", "1"]);
        bench.until_all("completed");
        assert_eq!(bench.lines("ran"), ["1:it's", "2:$(x)", "{x}"]);
        assert_says(bench, "lh edit s --timeout 1h", 1, "none of these tasks is waiting");
        done(bench, "lh retry s.2 && lh wait s.2");
        done(bench, "lh retry s --status completed -- 'echo new{w} >>ran' && lh wait s");
        assert_eq!(bench.lines("ran")[3..], ["2:$(x)", "newit's", "newc", "new$(x)"]);
        bench.assert_consistent();
    });
}

#[test]
fn an_edit_warns_of_earlier_failures_although_tasks_complete_meanwhile() {
    on_sqlite(|bench| {
        done(bench, "lh add --name s --hold --each n=1..4 'test {n} != 1'; lh resume s.1");
        ran(bench);
        done(bench, "lh resume s.2 s.3");
        let queue = Queue::open(&bench.place.url).unwrap();
        let patch = Patch::from_json(r#"{"timeout": "1h"}"#).unwrap();
        let work = |_: &mut _| {
            ran(bench);
            Ok::<_, Error>(())
        };
        let report = wait(queue.update_many_with(&Selection::of(["s"]), &patch, work)).unwrap();
        assert_eq!(report.changed.len(), 1);
        assert!(report.warnings.concat().contains("also when retried"), "{report:?}");
    });
}

#[test]
fn two_stages_are_chained_row_by_row() {
    on_engines(|bench| {
        done(
            bench,
            "lh add --name train --each n=1..3 'test {n} != 2 -o -e fixed'; lh pause train.3",
        );
        assert_says(
            bench,
            "lh add --each n=1..4 --after-task 'train.{index}' -- true",
            1,
            "train.4",
        );
        ran(bench);
        done(
            bench,
            "lh add --name eval --each n=1..3 --after-task 'train.{index}' 'echo e{n} >>ran'",
        );
        let _worker = bench.worker(&[]);
        assert_says(bench, "lh wait eval.1 && lh wait eval.2 || exit 9", 9, "cancelled");
        assert_eq!(bench.lines("ran"), ["e1"]);
        assert!(
            done(bench, "lh show eval").contains("`leasehold retry train.2` retries a dependency")
        );
        done(bench, "lh add --name a --after 1h --each n=1..3 -- true {n}");
        assert_says(
            bench,
            "lh add --each n=3,1,2 --after-task 'a.{index}' -- true {n}",
            0,
            "waits for a.2, which has another n",
        );
        done(
            bench,
            "touch fixed; lh retry train && lh wait eval.2 && lh resume train.3 && lh wait eval",
        );
        assert_eq!(bench.lines("ran"), ["e1", "e2", "e3"]);
        bench.assert_consistent();
    });
}

#[test]
fn a_retry_resumes_from_the_checkpoint_only_on_request() {
    on_engines(|bench| {
        fs::write(bench.file("t.sh"), r#"echo x >>"$LEASEHOLD_TASK_DIR/steps"; echo "$1$(wc -l <"$LEASEHOLD_TASK_DIR/steps")" >>ran; exit 1"#).unwrap();
        let first = done(bench, "lh add --name t --retry-command 'sh t.sh again' -- sh t.sh first");
        assert_eq!(ran(bench), "first1");
        assert_says(bench, "lh retry t", 0, &format!("leasehold retry --resume {first:.8}"));
        assert_says(bench, &format!("lh retry --resume {first}"), 1, "cancel that retry first");
        done(bench, "lh cancel t && lh retry --resume --timeout 8h t");
        assert!(done(bench, "lh show t").contains("timeout: 8 h"));
        assert_eq!(ran(bench), "again2");
        done(bench, "lh retry --resume t");
        assert_eq!(ran(bench), "again3");
        done(bench, "lh retry t");
        assert_eq!(ran(bench), "first1");
    });
}

#[test]
fn workers_finish_a_cancel_that_was_cut_short() {
    on_engines(|bench| {
        done(bench, "lh add --name s --each n=1..2502 'echo {n} >>ran'");
        // The second transaction fails.
        let last = bench
            .texts("SELECT task_id AS value FROM leasehold_batch_tasks WHERE number > 2500")
            .join("', '");
        let obstacle = format!(
            "CREATE UNIQUE INDEX obstacle ON schedule_runs (status) WHERE status = 'cancelled' AND id IN ('{last}')"
        );
        bench.place.raw().run(&obstacle);
        done(bench, "! lh cancel s");
        assert_eq!(
            bench.texts("SELECT status AS value FROM schedule_runs WHERE status = 'queued'").len(),
            2
        );
        bench.place.raw().run("DROP INDEX obstacle");
        let _worker = bench.worker(&[]);
        assert_says(bench, "lh wait s || exit 9", 9, "2502 cancelled");
        assert_eq!(bench.lines("ran"), [""; 0]);
        done(bench, "lh retry s.2502 && lh wait s.2502");
        assert_eq!(bench.lines("ran"), ["2502"]);
    });
}

#[test]
fn a_sweep_on_four_gpus_with_a_bad_one_is_steered_to_its_winner() {
    on_sqlite(|bench| {
        let script = format!(
            r#"{FAIL_ON_BAD_GPU}
            echo $1-$2 >>started; until [ -e go ]; do sleep 0.1; done
            case $1-$2 in 3-1) acc=NaN;; 1-2) test -e "$LEASEHOLD_TASK_DIR/saved" || {{ touch "$LEASEHOLD_TASK_DIR/saved"; exit 2; }}; acc=0.99;; *) acc=0.$1$2;; esac
            echo "epoch 1"; echo "{{\"acc\": $acc}}""#
        );
        fs::write(bench.file("train.sh"), script).unwrap();
        let rows = "--each lr=1..4 --each seed=1..3";
        let options = "--gpus 1 --max-failures 2 --backoff 1ms --final 2 --output-file 'logs/{lr}-{seed:02d}.log'";
        done(
            bench,
            &format!(
                "touch bad-2; lh add --name sweep {rows} {options} -- sh train.sh {{lr}} {{seed}}"
            ),
        );
        done(
            bench,
            &format!(
                "lh add --name eval {rows} --after-task 'sweep.{{index}}' -- test -s 'logs/{{lr}}-{{seed:02d}}.log'"
            ),
        );
        let _worker = worker(bench, &["-j", "8"]);
        until(|| check(done(bench, "lh workers").contains("set aside"), "GPU 2 is in service"));
        until(|| check(bench.lines("started").len() == 3, "the good GPUs are not busy"));

        done(
            bench,
            "lh pause sweep && lh edit sweep --timeout 4h && lh add --name urgent --next --gpus 3 'echo urgent >>started'",
        );
        done(bench, "touch go; lh wait urgent");
        assert_eq!(bench.lines("started")[3..], ["urgent"]);
        assert_says(bench, "lh resume sweep && lh wait sweep", 2, "11 completed, 1 failed");
        done(bench, "lh retry sweep --resume && lh wait sweep eval");
        assert_eq!(
            done(
                bench,
                "lh list sweep --results --sort=-acc --csv | cut -d, -f1-3 | sed -n '1,3p;$p'"
            ),
            "lr,seed,acc\n1,2,0.99\n4,3,0.43\n3,1,NaN\n"
        );
        assert_eq!(bench.lines("logs/4-03.log").last().unwrap(), r#"{"acc": 0.43}"#);
        assert!(done(bench, "lh report").contains("GPU 2"));
        bench.assert_consistent();
    });
}

#[test]
fn the_starts_of_a_staggered_batch_are_spaced_across_workers() {
    on_engines(|bench| {
        let job = "'echo >>began; until [ -e end ]; do sleep 0.1; done'";
        done(bench, &format!("lh add --name s --stagger 400ms --each n=1..2 {job}"));
        done(bench, &format!("lh add --name s --append --each n=1..4 {job}"));
        let _workers = [(); 2].map(|()| bench.worker(&["-j", "2"]));
        until(|| check(bench.lines("began").len() == 4, format!("{:?}", bench.statuses())));
        let claimed_at = |id: &str| {
            bench
                .history(id)
                .into_iter()
                .find(|entry| entry.status == "running")
                .unwrap()
                .created_at
        };
        let mut starts = Vec::from_iter(bench.runs().iter().map(|run| claimed_at(&run.id)));
        starts.sort_by(f64::total_cmp);
        assert!(starts.windows(2).all(|pair| pair[1] - pair[0] > 0.399), "{starts:?}");
        assert_says(bench, "lh add --delay 3s --each n=1,2 'echo {n}'", 0, "--stagger");
        assert_says(bench, "lh add --stagger 3s true", 2, "applies to a batch");
    });
}

#[test]
fn a_batch_gets_a_cap_while_it_runs_and_its_retries_keep_it() {
    on_engines(|bench| {
        let job = "'mkdir busy || echo {n} >>crowded; sleep 0.2; rmdir busy; [ -e fixed ]'";
        done(bench, &format!("lh add --name s --each n=1..4 {job}"));
        done(bench, "lh cancel s.1 s.2");
        let edited = done(bench, "lh edit s --max-parallel 1 --timeout 1h");
        assert_eq!(edited, "2 tasks changed\ns: at most 1 task at once\n", "the cap comes last");
        bench.work(&["--until-empty", "-j", "4"]);
        done(bench, "touch fixed; lh retry s --status cancelled --status failed");
        bench.work(&["--until-empty", "-j", "4"]);
        assert_eq!(bench.lines("crowded"), [""; 0]);
        done(bench, "lh wait s; lh edit s --max-parallel 3");
        assert!(done(bench, "lh show s").contains("max parallel: 3"));
        assert_says(bench, "lh edit s.1 --max-parallel 2", 2, "applies to a batch");
        bench.assert_consistent();
    });
}

#[test]
fn an_edit_extends_the_timeout_of_running_tasks() {
    on_engines(|bench| {
        let first = bench.worker(&["-j", "4"]);
        let job = "'echo >>began; until [ -e end ]; do sleep 0.1; done'";
        // A runner enforces the timeout of a task with a check.
        for options in ["--name plain", "--name checked --check true", "--name rows --each n=1"] {
            done(bench, &format!("lh add --timeout 10s {options} {job}"));
        }
        done(bench, &format!("lh add --name unchanged --timeout 11s {job}"));
        until(|| check(bench.lines("began").len() == 4, "not all have started"));
        done(bench, "lh edit plain checked rows --timeout 1h");
        assert_says(bench, "lh edit plain --timeout 30m", 1, "cannot be shortened");
        assert_says(bench, "lh edit plain --timeout 2h --name other", 1, "the task is running");
        until_logged_times(&first, "the timeout was extended", 3);
        until(|| check(bench.statuses().contains_key("timed_out"), "none has timed out"));
        done(bench, "touch end; lh wait plain checked rows");
    });
}
