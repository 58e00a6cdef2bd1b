//! Selecting the rows of a batch with `--where`.

use std::fs;

use serde_json::json;
use testkit::bench::{on_engines, on_sqlite};

use super::sweeps::{COMMIT, cells, drain, head, json_of, repository};
use crate::worker::support::{assert_says, done};

#[test]
fn waiting_rows_are_edited_and_cancelled_by_their_parameters() {
    on_engines(|bench| {
        done(bench, "lh add --name s --each lr=1e-3,0.5 --each py=3.1,3.10 -- true {lr} {py}");
        done(bench, "lh edit s --where lr=0.001 -- true {lr} {py} new");
        done(bench, "lh cancel s --where 'lr>0.1' --where py=3.1");
        let rows = cells(bench, "lh list s", "status,changed");
        let rows = Vec::from_iter(rows.lines().map(|row| row.split(' ').next().unwrap()));
        assert_eq!(rows, ["queued,true", "queued,true", "cancelled,", "queued,"]);

        assert_says(bench, "lh cancel s --where rl=0.5", 1, "it has lr, py");
        assert_says(bench, "lh cancel s.1 --where lr=0.5", 1, "give the name of a batch");
        assert_says(bench, "lh cancel 's.*' --where lr=0.5", 1, "give the name of a batch");
        assert_says(bench, "lh cancel --status queued --where lr=0.5", 2, "TASK");
        assert_says(bench, "lh cancel s --where lr", 2, "put quotes around");
        assert_says(bench, "lh cancel s --where lr=0.5,py=3.1", 1, "repeat --where");
        assert_says(bench, "lh cancel s --where lr!=0.05", 1, "values that some row has");
        assert_eq!(cells(bench, "lh list s --where lr!=0.001", "lr"), "0.5\n0.5\n");
        assert_eq!(done(bench, "lh list s --where lr=7"), "no row matches\n");
        assert_eq!(bench.statuses()["queued"], 3);
    });
}

#[test]
fn ended_rows_are_listed_and_retried_by_result_cause_and_code() {
    on_sqlite(|bench| {
        repository(bench);
        let script = r#"case $1 in
            3) echo 'RuntimeError: CUDA out of memory' >&2; exit 1;;
            4) exit 1;;
            5) echo '{"acc": NaN}';;
            *) echo "{\"acc\": 0.$1}";;
        esac"#;
        fs::write(bench.file("t.sh"), script).unwrap();
        done(bench, &format!("{COMMIT}; lh add --name s --each n=1..6 -- sh t.sh {{n}}"));
        drain(bench);
        let selected = |condition: &str| {
            cells(bench, &format!("lh list s --where '{condition}'"), "n").replace('\n', "")
        };
        for (condition, expected) in [
            ("acc<0.6", "12"),
            ("acc=nan", "5"),
            ("cause=memory", "3"),
            ("cause!=memory", "4"),
            (&format!("code={}", head(bench)), "123456"),
        ] {
            assert_eq!(selected(condition), expected, "{condition}");
        }
        assert_says(bench, "lh list s --where cause=oom", 1, "give memory, timeout");
        assert_says(bench, "lh list s --over n --where 'acc>0.1'", 1, "would hide the bad runs");

        assert_says(bench, "lh retry s --where n=1", 0, "add --status completed");
        assert_says(bench, "lh retry s --where cause=memory", 0, "1 task retried");
        assert_says(bench, "lh retry s --where 'acc<0.6'", 0, "2 tasks retried");
        assert_eq!(cells(bench, "lh list s --status queued", "n"), "1\n2\n3\n");

        drain(bench);
        done(bench, "lh add --name s --append --each n=1..6 -- sh t.sh {n}; lh prune");
        assert_says(bench, "lh retry s --where acc=nan", 0, "cannot be retried: s.5;");
    });
}

#[test]
fn a_sweep_that_was_run_again_is_one_line_of_the_report() {
    on_engines(|bench| {
        done(bench, "lh add --name s --each n=1..3 -- true {n}");
        drain(bench);
        done(bench, "lh retry s --status completed");
        drain(bench);
        let report = json_of(bench, "lh report");
        assert_eq!((&report["counts"]["done"], &report["done"]), (&json!(3), &json!([])));
        assert_eq!(report["batches"][0]["counts"]["done"], 3);

        let failed = done(bench, "lh add --name s --each n=1 -- false {n}");
        done(bench, "lh add --name s --each n=1 -- true {n}");
        drain(bench);
        assert!(done(bench, "lh report").contains(&format!("leasehold show {failed:.8}")));
    });
}
