//! The results and the output of the tasks of a batch.

use std::fs;

use serde_json::{Value, json};
use testkit::bench::{Bench, on_engines, on_sqlite};

use crate::worker::support::{assert_says, done, typed};

fn drain(bench: &Bench) {
    bench.work(&["--until-empty", "-j", "2"]);
}

fn results(bench: &Bench, task: &str) -> Value {
    serde_json::from_str::<Value>(&done(bench, &format!("lh show {task} --json"))).unwrap()["results"].take()
}

#[test]
fn results_are_ranked_beside_their_parameters() {
    on_engines(|bench| {
        let script = r#"case $1 in
            1) echo '{"acc": 0.51234567891, "n": 1, "status": "=ok", "curve": [1]}';;
            2) echo '{"acc": NaN}';;
            3) echo '{"acc": 0.99}'; exit 1;;
            4) echo '{"acc": 0.7}'; echo;;
            5) echo done;;
        esac"#;
        fs::write(bench.file("t.sh"), script).unwrap();
        done(bench, "lh add --name s --each n=1..5 -- sh t.sh {n}");
        assert_says(bench, "lh list s --sort=-acc", 0, "no results yet");
        drain(bench);
        assert_eq!(
            done(bench, "lh list s --results --sort -acc --csv | cut -d, -f1-4"),
            "n,acc,result_status,status\n4,0.7,,completed\n1,0.51234567891,'=ok,completed\n3,0.99,,failed\n2,NaN,,completed\n5,,,completed\n"
        );
        let table = done(bench, "lh list s --sort acc -n 1");
        let words =
            |line: usize| table.lines().nth(line).unwrap().split_whitespace().collect::<Vec<_>>();
        assert_eq!(words(0)[..5], ["TASK", "n", "acc", "status", "TIME"]);
        assert_eq!((&words(1)[..3], words(2)[2]), (&["s.1", "1", "0.512346"][..], "4"));
        let rows: Value =
            serde_json::from_str(&done(bench, "lh list s --sort=-acc --json")).unwrap();
        assert_eq!(rows[0]["results"], json!({ "acc": 0.7 }));
        assert_says(bench, "lh list s --sort=-ac", 1, "it has n, acc, status");
        assert_says(bench, "lh wait s", 1, "leasehold list s --results");
        done(bench, "lh remove s");
        assert_eq!(bench.texts("SELECT task_id AS value FROM leasehold_task_results"), [""; 0]);
    });
}

#[test]
fn a_document_and_metrics_give_results() {
    on_sqlite(|bench| {
        let script = r#"echo "{\"acc\": $1, \"loss\": NaN}" >plain; printf '\357\273\277' | cat - plain >out.json; echo '{"acc": 0}'"#;
        fs::write(bench.file("doc.sh"), script).unwrap();
        done(
            bench,
            "lh add --name doc --max-parallel 1 --each n=1..2 --expect-json out.json -- sh doc.sh {n}",
        );
        done(
            bench,
            r#"lh add --name checked --each n=1 --metric 'm=m=(.)' --check 'echo {{}}; echo m=1 >&2' -- echo '{"acc": 3}'"#,
        );
        done(
            bench,
            r#"lh add --name text --metric 'lr=lr=([0-9.]+)' --metric 'f1=f1: (\S+)' 'printf "lr=1\rlr=2e-05\n" >&2'"#,
        );
        let flaky = r#"test -e failed || { touch failed; echo '{"acc": 9}'; exit 1; }"#;
        fs::write(bench.file("flaky.sh"), flaky).unwrap();
        done(bench, "lh add --name flaky --each n=1 --max-failures 2 --backoff 1ms -- sh flaky.sh");
        let _worker = bench.worker(&["-j", "2"]);
        bench.until_all("completed");
        assert_eq!(results(bench, "doc.1"), json!({ "acc": 1, "loss": "NaN" }));
        assert_eq!(results(bench, "checked.1"), json!({ "acc": 3 }));
        assert_eq!(results(bench, "text"), json!({ "lr": 2e-5 }));
        assert_eq!(
            results(bench, "flaky.1"),
            json!({}),
            "the results of a failed attempt do not stay"
        );
    });
}

#[test]
fn an_output_file_has_what_the_log_cuts() {
    on_sqlite(|bench| {
        assert_says(
            bench,
            "lh add --each n=1..2 --output-file all.log -- true {n}",
            1,
            "several tasks would write",
        );
        assert_says(bench, "lh submit command --output-file /tmp/x -- true", 1, "allow-list");
        done(
            bench,
            "lh add --name s --each n=1..2 --output-file 'logs/{n}.log' 'seq -f %1000.0f 30000; echo end {n} >&2; exit 3'",
        );
        done(bench, "touch plain; lh add --name blocked --output-file plain/x -- touch ran");
        drain(bench);
        let lines = bench.lines("logs/2.log");
        assert_eq!((lines.len(), lines.contains(&"end 2".into())), (30_001, true));
        assert_says(bench, "lh log s.2 >/dev/null", 0, "bytes are not kept");
        assert_says(bench, "lh wait s.2", 3, "end 2");
        assert_says(bench, "lh wait blocked || exit 1", 1, "cannot open the output file");
        assert!(!bench.file("ran").exists());
    });
}

#[test]
fn a_batch_shows_each_output_and_its_tasks_that_need_attention() {
    on_sqlite(|bench| {
        done(
            bench,
            "lh add --name s --each n=1..4 'printf \"a\\nrow%s\" {n}; test {n} != 2 || { sleep 60 & }'; lh pause s.4",
        );
        drain(bench);
        let (code, out, err) = typed(bench, "lh log s -n 1");
        assert_eq!((code, out.as_str()), (0, "row1\nrow2\nrow3\n"));
        assert!(err.contains("==> s.3 n=3 <==") && err.contains("1 task not started"), "{err}");
        assert_says(bench, "lh log s --status failed", 1, "no task has this status");
        done(bench, "lh resume s.4");
        drain(bench);
        assert_says(bench, "lh wait s", 0, "4 completed (1 needs you)");
        assert!(done(bench, "lh show s").contains("warnings:\n  s.2 completed"));
        assert_eq!(done(bench, "lh list s --group attention --csv | cut -d, -f1"), "n\n2\n");
    });
}

#[test]
fn nothing_makes_the_wrong_task_win_unnoticed() {
    on_sqlite(|bench| {
        assert_says(
            bench,
            "lh add --dry-run --each a=1,2 --each b=1,2 --expect-json '{a}.json' -- true {b}",
            0,
            "several tasks expect the file",
        );
        done(
            bench,
            r#"lh add --name s --each n=1..3 'test {n} = 2 || echo "{\"acc\": {n}}"; test {n} != 1'"#,
        );
        drain(bench);
        assert_says(bench, "lh clean --keep-failed", 0, "batch s still needs the results");
        assert_says(
            bench,
            "lh list s --sort=-acc -n 1 | grep -q s.3",
            0,
            "not ranked: 1 completed task",
        );
        done(bench, "lh clean");
        assert_eq!(bench.runs().len(), 0);

        let wide: serde_json::Map<_, _> = (0..70).map(|n| (format!("f{n}"), json!(n))).collect();
        fs::write(bench.file("1.json"), Value::Object(wide).to_string()).unwrap();
        done(bench, "lh add --name wide --each n=1 -- cat {n}.json");
        drain(bench);
        assert_says(bench, "lh list wide --results", 0, "1 task reached the limit on results");
    });
}
