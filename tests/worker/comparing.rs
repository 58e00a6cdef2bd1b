//! Comparing the rows of batches that were changed, run again or extended.

use std::fs;

use serde_json::json;
use testkit::bench::{Bench, on_engines, on_sqlite};

use super::sweeps::{cells, drain, json_of};
use crate::worker::support::{assert_says, done, typed};

/// Reports its first argument as acc, unless that is `fail` or the file `broken` exists.
fn write_script(bench: &Bench) {
    let script = r#"[ "$1" != fail ] && [ ! -e broken ] && echo "{\"acc\": $1}""#;
    fs::write(bench.file("t.sh"), script).unwrap();
}

#[test]
fn a_row_with_a_new_command_is_marked_until_it_is_changed_back() {
    on_engines(|bench| {
        write_script(bench);
        done(bench, "lh add --name s --each v=1,fail --each seed=1,2 -- sh t.sh {v} {seed}");
        drain(bench);
        assert_says(bench, "lh retry s -- sh t.sh fail {seed} x", 0, "2 tasks retried");
        drain(bench);
        assert_says(bench, "lh retry s.4 -- sh t.sh 9 {seed}", 0, "does not use {v}");
        done(bench, "lh retry s.3 -- sh t.sh {v} {seed}");
        drain(bench);
        done(bench, "lh retry s.4");
        drain(bench);
        let change = "sh t.sh 9 '{seed}'";
        assert_eq!(
            cells(bench, "lh list s --sort=-acc", "acc,changed"),
            format!("9,{change}\n1,\n1,\n,\n")
        );
        assert_eq!(
            cells(bench, "lh list s --over seed", "v,n,runs,changed"),
            format!("1,2,2,\nfail,0,2,\nfail,1,1,{change}\n")
        );
        assert_eq!(json_of(bench, "lh show s.4")["batch"]["changed"], change);
        for view in ["list s", "list s --results", "list s --over seed", "show s", "show s.4"] {
            let text = done(bench, &format!("lh {view}"));
            assert!(text.contains("changed") && text.contains(change), "{view}: {text}");
        }
        assert!(done(bench, "lh report").contains("1 changed"));
    });
}

#[test]
fn every_way_to_change_what_a_row_runs_marks_it() {
    on_sqlite(|bench| {
        done(bench, "lh add --name s --each v=1..8 --env V={v} -- false {v}");
        done(
            bench,
            "lh edit s --timeout 1h; lh edit s.1 --env API_TOKEN=1; lh edit s.7 --env BS=1",
        );
        assert_says(bench, "lh edit s.2 -- false 7", 0, "does not use {v}");
        done(bench, "lh edit s.3 --env V=private");
        done(bench, "VISUAL='sed -i s/false/true/' lh edit s.4");
        drain(bench);
        assert_says(bench, "lh retry s.5 --env V=0", 0, "V was filled from a column");
        done(
            bench,
            "lh retry s.1 --env API_TOKEN=2; lh retry s.8 --env BS=2; VISUAL='sed -i s/false/true/' lh retry --edit s.6",
        );
        let changes = cells(bench, "lh list s", "v,changed");
        let changes: Vec<_> =
            changes.lines().map(|line| line.split(" (#").next().unwrap()).collect();
        assert_eq!(changes[..6], ["1,", "2,false 7", "3,$V", "4,true 4", "5,$V", "6,true 6"]);
        assert_eq!(changes[6..], ["7,env BS", "8,env BS"]);
        done(bench, "lh add --name same --each n=1 --env BS=1 -- false {n}");
        drain(bench);
        done(bench, "lh retry same --env BS=1");
        assert_eq!(cells(bench, "lh list same", "n,changed"), "1,\n");
        done(bench, "BS=1 lh add --name shell --each n=1 --env BS=1 -- false {n}");
        drain(bench);
        done(bench, "BS=2 lh retry shell");
        assert!(cells(bench, "lh list shell", "changed").starts_with("env BS"));
    });
}

#[test]
fn a_rerun_that_does_not_complete_leaves_the_result_in_the_ranking() {
    on_engines(|bench| {
        write_script(bench);
        done(bench, "lh add --name s --each v=1..3 -- sh t.sh {v}");
        drain(bench);
        let first = json_of(bench, "lh show s.3")["id"].take();
        done(bench, "lh retry s.2; lh cancel s.2; lh retry s.3 -- sh t.sh fail {v}");
        drain(bench);
        let removed = json_of(bench, "lh show s.3")["id"].take();
        done(bench, "lh retry s.3");
        drain(bench);
        done(bench, &format!("lh remove {removed}"));
        done(bench, "lh clean --keep-failed");
        let ranked = cells(bench, "lh list s --sort=-acc -n 1", "acc,status,changed,results_from");
        assert_eq!(ranked, format!("3,failed,,{}\n", first.as_str().unwrap()));
        let rerun = json_of(bench, "lh show s.3");
        assert_eq!(
            (&rerun["results"], &rerun["batch"]["earlier"]["results"]),
            (&json!({}), &json!({ "acc": 3 }))
        );
        assert_eq!(cells(bench, "lh list s --over v", "acc_mean,n,earlier"), "2,3,2\n");
        assert!(done(bench, "lh list s --results").contains("results of the earlier run"));
    });
}

#[test]
fn a_configuration_that_failed_or_diverged_ranks_below_those_that_worked() {
    on_sqlite(|bench| {
        write_script(bench);
        let rows = "lr,seed,v\na,1,1\na,2,2\na,3,3\nb,1,5\nb,2,NaN\nb,3,fail\nc,1,fail\n";
        let others = "d,1,9\nd,2,Infinity\ne,1,7\ne,2,null\n";
        fs::write(bench.file("runs.csv"), [rows, others].concat()).unwrap();
        done(bench, "lh add --name s --each runs.csv -- sh t.sh {v} {lr} {seed}");
        drain(bench);
        let list = "lh list s --over seed,v --sort=-acc";
        assert_eq!(
            cells(bench, list, "lr,acc_mean,acc_std,acc_n,n,runs,failed,diverged"),
            "a,2,1,3,3,3,0,0\nd,9,,1,2,2,0,1\ne,7,,1,1,2,0,0\nb,5,,1,2,3,1,1\nc,,,0,0,1,1,0\n"
        );
        let table = done(bench, &format!("{list} -n 4"));
        for part in ["1 of 3", "1 failed; 1 diverged", "2.00 ± 1.00", "and 1 more"] {
            assert!(table.contains(part), "{table}");
        }
        assert_eq!(
            json_of(bench, list)[0]["results"]["acc"],
            json!({ "mean": 2.0, "std": 1.0, "count": 3 })
        );
        done(bench, "lh remove s --where acc=inf");
        assert_eq!(
            cells(bench, &format!("{list} -n 1"), "lr"),
            "a\n",
            "removing the evidence changes nothing"
        );
        assert!(done(bench, list).contains("1 removed without --forget"));
        assert_says(bench, "lh list s --over sed", 1, "its parameters are lr, seed, v");
        assert_says(bench, "lh list s --over seed --sort seed", 1, "it has lr, v, acc");
    });
}

#[test]
fn a_single_run_that_diverged_ranks_below_those_that_worked() {
    on_sqlite(|bench| {
        let script = r#"echo "{\"acc\": $1, \"loss\": $2, \"clip\": Infinity}""#;
        fs::write(bench.file("t.sh"), script).unwrap();
        fs::write(bench.file("runs.csv"), "a,l\n9,NaN\n1,0.5\n2,0.4\n").unwrap();
        done(bench, "lh add --name s --each runs.csv -- sh t.sh {a} {l}");
        drain(bench);
        assert_eq!(cells(bench, "lh list s --sort=-acc", "acc"), "2\n1\n9\n");
        assert_says(bench, "lh list s --sort=-acc -n 1", 0, "not ranked: 1 completed task");
        assert_eq!(cells(bench, "lh list s --sort=-a", "acc"), "9\n2\n1\n", "by a parameter");
    });
}

#[test]
fn an_unused_column_that_splits_a_configuration_is_named() {
    on_sqlite(|bench| {
        let rows = "lr,seed,label,note\n1,1,slow,lucky\n1,2,slow,\n2,1,fast,\n";
        fs::write(bench.file("runs.csv"), rows).unwrap();
        for (name, flags) in [("once", ""), ("daily", "--append")] {
            let add =
                format!("lh add --name {name} {flags} --each runs.csv -- true {{lr}} {{seed}}");
            done(bench, &add);
            assert_says(bench, &format!("lh list {name} --over seed"), 0, "--over seed,note av");
            let (_, _, said) = typed(bench, &format!("lh list {name} --over seed,note"));
            assert!(!said.contains("--over"), "{said}");
        }
    });
}

#[test]
fn batches_share_a_table_and_are_averaged_together_only_if_they_add_runs() {
    on_sqlite(|bench| {
        write_script(bench);
        done(bench, "lh add --name s1 --each seed=1 -- sh t.sh {seed}");
        done(bench, "lh add --name s1 --append --each seed=1,2 -- sh t.sh {seed}");
        done(bench, "lh add --name s2 --each seed=3 -- sh t.sh {seed}");
        done(bench, "lh add --name s3 --each seed=4 --each batch=8 -- sh t.sh {seed} {batch}");
        done(bench, "lh add --name again --each seed=1 -- sh t.sh {seed}");
        done(bench, "lh add --name other --each seed=5 -- sh t.sh {seed} other");
        drain(bench);
        assert_eq!(
            cells(bench, "lh list 's*' s1 --sort=-acc", "name,batch,acc"),
            "s3.1,8,4\ns2.1,,3\ns1.2,,2\ns1.1,,1\n"
        );
        let means =
            |batches| cells(bench, &format!("lh list {batches} --over seed"), "batches,acc_mean");
        assert_eq!(means("'s*' other"), "s1, s2,2\ns3,4\nother,5\n");
        assert_eq!(means("s1 again"), "s1,1.5\nagain,1\n");
        done(bench, "lh add --name again --each seed=2 -- sh t.sh {seed}");
        assert_says(bench, "lh list again --results", 0, "give 'again*' to compare them all");
        let export = done(bench, "lh list s2 --csv");
        let released = "seed,status,exit_code,duration_seconds,attempts,submitted_at,started_at,ended_at,name,id,reason,";
        assert!(export.strip_prefix(released).unwrap().starts_with("acc,"), "{export}");
    });
}

#[test]
fn a_printed_result_is_inferred_or_searched_for() {
    on_sqlite(|bench| {
        let script = r#"case $1 in
            1) echo '{"acc": 1}';;
            2) echo '{"lr": 9}'; echo "INFO {'acc': 2}" >&2; echo 'f1: 0.2';;
            3) echo "Error: {'acc': 3}" >&2; echo 'f1: 0.3'; exit 1;;
        esac"#;
        fs::write(bench.file("t.sh"), script).unwrap();
        done(
            bench,
            "lh add --name s --each n=1..3 -- sh t.sh {n}; lh add --name alone -- sh t.sh 2",
        );
        done(
            bench,
            "echo {} >o.json; lh add --name doc --each n=2 --expect-json o.json --expect-old -- sh t.sh {n}",
        );
        drain(bench);
        assert_eq!(cells(bench, "lh list s doc", "acc,results_inferred"), "1,\n2,true\n,\n,\n");
        assert_says(bench, "lh list s --results", 0, "the results of 1 task were inferred");
        assert!(done(bench, "lh show s.2").contains("inferred"));
        assert_eq!(
            cells(bench, "lh list alone --results", "acc,lr,results_inferred"),
            "2,9,true\n"
        );
        assert_eq!(json_of(bench, "lh list alone --results")[0]["results_inferred"], true);
        let table = done(bench, "lh list s alone --results");
        let marked = table.lines().filter(|line| line.ends_with("results inferred"));
        let marked: Vec<_> = marked.filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(marked, ["s.2", "alone"], "{table}");
        assert!(done(bench, "lh list s --over n").contains("1 failed; 1 inferred"));
        let list = r"lh list s alone --metric 'f1=f1: (\S+)' --sort=-f1";
        assert_eq!(cells(bench, list, "name,f1,acc"), "s.2,0.2,2\nalone,0.2,2\ns.3,0.3,\ns.1,,1\n");
        assert_says(bench, "lh list s --metric f1", 1, "give NAME=REGEX");
        assert_says(bench, &format!("{list} --state-dir empty"), 0, "not searched: 4 tasks");
    });
}

#[test]
fn an_inferred_result_never_stands_in_for_a_metric() {
    on_engines(|bench| {
        let script = r#"echo "{'loss': 0.2}"; [ $1 = 2 ] && echo diverged || echo "final: 0.5$1""#;
        fs::write(bench.file("t.sh"), script).unwrap();
        let add = r"lh add --metric 'loss=final: (\S+)'";
        done(bench, &format!("{add} --name s --each n=1..3 -- sh t.sh {{n}}"));
        done(bench, &format!("{add} --name alone -- sh t.sh 2"));
        drain(bench);
        let ranking = || cells(bench, "lh list s alone --sort=loss", "name,loss");
        let expected = "s.1,0.51\ns.3,0.53\ns.2,\nalone,\n";
        assert_eq!(ranking(), expected);

        // What a worker of 0.9.0 has stored for that run.
        let id = json_of(bench, "lh show s.2")["id"].as_str().unwrap().to_owned();
        bench.place.raw().run(&format!(
            r#"INSERT INTO leasehold_task_results (task_id, fields) VALUES ('{id}', '[{{"loss": 0.2}}]')"#
        ));
        assert_eq!(ranking(), expected);
        assert_eq!(json_of(bench, "lh show s.2")["results"], json!({}));
    });
}

#[test]
fn batches_in_other_directories_or_with_other_variables_are_not_averaged_together() {
    on_sqlite(|bench| {
        let add = |seed, options| {
            let command = "-- sh t.sh {seed}";
            done(bench, &format!("lh add --name s{seed} --each seed={seed} {options} {command}"))
        };
        write_script(bench);
        done(bench, "mkdir other; cp t.sh other");
        for (seed, options) in
            [(1, ""), (2, ""), (3, "--cwd other"), (4, "--env EP=1"), (5, "--env EP=2")]
        {
            add(seed, options);
        }
        drain(bench);
        assert_eq!(cells(bench, "lh list 's*' --over seed", "n"), "2\n1\n1\n1\n");
        done(bench, "lh add --name a -- sh t.sh 8; lh add --name b -- sh t.sh 9");
        let append = "lh add --name s1 --append --each seed=1,7 --env EP=1 -- sh t.sh {seed}";
        assert_says(bench, append, 0, "another --env EP");
        drain(bench);
        assert_eq!(
            cells(bench, "lh list s2 a b --over seed", "batches,acc_mean"),
            "s2,2\na,8\nb,9\n"
        );
    });
}
