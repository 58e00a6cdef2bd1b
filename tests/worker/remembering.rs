//! What a batch remembers of its rows, from one append to the next and after a prune.

use std::fs;

use serde_json::json;
use testkit::bench::{on_engines, on_sqlite};

use super::sweeps::{cells, drain, json_of, repository};
use crate::worker::support::{assert_says, done, typed};

#[test]
fn a_prune_keeps_results_and_a_removal_by_name_drops_them() {
    on_engines(|bench| {
        repository(bench);
        let append = "lh add --name s --append --each v=1,2,fail,4 -- sh t.sh {v}";
        done(bench, append);
        drain(bench);
        done(bench, "touch broken; lh retry s.4");
        drain(bench);
        let headings = "name,acc,status,exit_code,code,results_from,total_seconds";
        let ranking = || cells(bench, "lh list s --sort=-acc", headings);
        let averages = || done(bench, "lh list s --over v --json");
        let before = (ranking(), averages());
        done(bench, "lh prune s --older-than 0s; rm broken");
        assert!(bench.runs().is_empty());
        assert_eq!((ranking(), averages()), before);
        let best = json_of(bench, "lh list s --where v=2")[0].take();
        assert_eq!(
            (&best["results"], &best["batch"]["removed"]),
            (&json!({ "acc": 2 }), &json!(true))
        );
        assert_says(bench, "lh list s --csv", 0, "not listed: 4 removed tasks of s; --results");
        assert_says(bench, "lh show s.2", 1, "leasehold diff s.2 --code");
        assert_says(bench, "lh retry s", 0, "cannot be retried: s.3, s.4");

        assert_says(bench, "lh remove s.2", 0, "dropped the results of 1 pruned row");
        assert_says(bench, "lh remove s.2", 1, "--forget");
        assert_eq!(cells(bench, "lh list s --results", "v"), "1\nfail\n4\n");
        assert_says(bench, append, 0, "nothing added");

        assert_says(bench, "lh remove s.2 --forget", 0, "forgot 1 pruned row");
        done(bench, "lh remove s --where cause=error --where v=4 --forget");
        assert_says(bench, append, 0, "2 added as s.4 to s.5; 2 were queued before");
        drain(bench);
        assert_eq!(cells(bench, "lh list s --results", "v,acc"), "1,1\nfail,\n2,2\n4,4\n");

        done(bench, "lh remove s");
        assert_eq!(bench.texts("SELECT task_id AS value FROM leasehold_kept_runs"), [""; 0]);
        assert_says(bench, append, 0, "nothing added");
        done(bench, "lh prune s --forget");
        assert_eq!(bench.texts("SELECT id AS value FROM leasehold_code"), [""; 0]);
        assert_says(bench, append, 0, "4 added as s.1 to s.4");
        bench.assert_consistent();
    });
}

#[test]
fn kept_results_go_with_their_batch_after_a_year() {
    on_sqlite(|bench| {
        repository(bench);
        done(bench, "lh add --name s --append --each v=1 -- sh t.sh {v}");
        done(bench, "lh add --name once --each v=1 -- sh t.sh {v}");
        drain(bench);
        assert_says(bench, "lh prune s --dry-run", 0, "would delete results of s;");
        assert_says(bench, "lh prune", 0, "deleting results of once;");
        let kept = || bench.texts("SELECT task_id AS value FROM leasehold_kept_runs").len();
        assert_eq!(kept(), 1);
        bench
            .place
            .raw()
            .run("UPDATE leasehold_batches SET appended_at = appended_at - 366 * 86400");
        done(bench, "lh prune");
        assert_eq!(kept(), 0);
    });
}

#[test]
fn rows_are_compared_as_text_until_a_batch_is_told_to_compare_values() {
    on_engines(|bench| {
        let append = |rows: &str, options: &str| {
            fs::write(bench.file("runs.csv"), rows).unwrap();
            let add = format!("lh add --name s --append {options} --each runs.csv");
            typed(bench, &format!("{add} -- true {{lr}} {{day}}")).2
        };
        append("lr,day\n1e-3,2024-01-25\n", "");
        let saved = "lr,day\n0.001,2024-01-25 00:00:00\n";
        let said = append(saved, "--dry-run");
        assert!(said.contains("1 added") && said.contains("--by-value"), "{said}");
        assert!(append(saved, "--dry-run --append-by lr,day").contains("--by-value"));
        assert!(append(saved, "--by-value").contains("nothing added"));
        assert!(append(saved, "").contains("nothing added"), "the batch remembers it");
        assert!(append("lr,day\n.001,1/25/2024\n2,x\n2.0,x\n", "").contains("1 added as s.2"));
    });
}

#[test]
fn a_row_that_ran_in_two_notations_is_one_seed_by_value() {
    on_sqlite(|bench| {
        let append =
            |values: &str| format!("lh add --name s --append {values} -- sh t.sh {{seed}} {{lr}}");
        repository(bench);
        done(bench, &append("--each lr=1 --each seed=1,2"));
        done(bench, &(append("--each lr=1.0 --each seed=1..3") + "; lh cancel s.4"));
        drain(bench);
        let (_, _, said) = typed(bench, &append("--by-value --each lr=1.0 --each seed=1..3"));
        assert!(said.contains("nothing added") && !said.contains("cancelled"), "{said}");
        assert_eq!(cells(bench, "lh list s --over seed", "acc_mean,n,runs"), "2,3,3\n");
    });
}

#[test]
fn an_append_asks_about_doubtful_rows_only_with_ask() {
    on_sqlite(|bench| {
        done(bench, "lh add --name s --append --each lr=1e-3 -- true {lr}");
        let on_terminal = |flags: &str, answer: &str| {
            let append = format!("$0 add --name s --append {flags} -- true {{lr}}");
            typed(bench, &format!("echo {answer} | script -qec \"{append}\" /dev/null"))
        };
        let (code, screen, _) = on_terminal("--ask --each lr=0.001,2", "n");
        assert!(code == 1 && screen.contains("append with --by-value"), "{screen}");
        assert!(!screen.contains("cancel"), "nothing is queued yet: {screen}");
        let other_shell =
            "OMP_NUM_THREADS=7 lh add --name s --append --ask --each lr=5 -- true {lr}";
        assert_says(bench, &format!("{other_shell} </dev/null"), 1, "another OMP_NUM_THREADS");
        assert_eq!(bench.runs().len(), 1);
        assert_eq!(on_terminal("--ask --each lr=0.001,2", "y").0, 0);
        assert_eq!(bench.runs().len(), 3);

        // A script that runs on a terminal must not wait for an answer.
        let (code, screen, _) = on_terminal("--each lr=2.0", "n");
        assert!(code == 0 && screen.contains("--by-value"), "{screen}");
        assert_eq!(bench.runs().len(), 4);

        assert_says(bench, "lh add --name s --ask --each lr=3 -- true {lr}", 2, "--append");
    });
}

#[test]
fn a_new_column_tells_rows_apart_only_if_it_is_used() {
    on_sqlite(|bench| {
        let append = |rows: &str, options: &str| {
            fs::write(bench.file("runs.csv"), rows).unwrap();
            let add = format!("lh add --name s --append {options} --each runs.csv");
            typed(bench, &format!("{add} -- echo {{lr}} {{seed}}")).2
        };
        append("lr,seed\n1,1\n", "");
        assert!(append("lr,seed,note,\n1,1,a,\n1,2,b,\n", "").contains("1 added as s.2"));
        for rows in ["lr,seed,note\n1,1,c\n1,2,d\n", "seed,lr\n2,1\n"] {
            assert!(append(rows, "").contains("nothing added"), "{rows}");
        }
        fs::write(bench.file("r.jsonl"), "{\"lr\": 1, \"seed\": 1}\n{\"lr\": 1, \"seed\": 2}\n")
            .unwrap();
        let lines = "lh add --name s --append --each r.jsonl -- echo {lr} {seed}";
        assert_says(bench, lines, 0, "nothing added");
        assert_eq!(cells(bench, "lh list s --over seed", "lr,runs"), "1,2\n");
        let used = "lr,seed,note\n1,1,c\n1,3,d\n";
        assert!(append(used, "--env NOTE={note}").contains("cannot be compared"));
        assert!(append(used, "--env NOTE={note} --append-by lr,seed,").contains("1 added as s.3"));
        assert!(append(used, "--append-by lr,sed").contains("cannot be compared"));
    });
}

#[test]
fn a_row_of_a_running_batch_is_forgotten_unless_it_counts_towards_a_halt() {
    on_engines(|bench| {
        fs::write(bench.file("t.sh"), "test $1 != 1").unwrap();
        let append =
            |rows| format!("lh add --name s --append --halt-after 2 {rows} -- sh t.sh {{n}}");
        done(bench, &append("--each n=1"));
        drain(bench);
        done(bench, &(append("--each n=1..3") + "; lh cancel s.3"));
        for refused in ["lh remove s.1 --forget", "lh remove s.3"] {
            assert!(typed(bench, refused).2.contains("has not finished"), "{refused}");
        }
        done(bench, "lh remove s.3 --forget");
        assert_says(bench, &append("--each n=1..3"), 0, "1 added as s.3");
        drain(bench);
        assert_eq!(cells(bench, "lh list s", "status"), "failed\ncompleted\ncompleted\n");
        bench.assert_consistent();
    });
}

#[test]
fn an_append_names_a_lost_variable_if_the_code_does() {
    on_sqlite(|bench| {
        repository(bench);
        done(bench, "echo 'echo ${DECAY:-0}' >decay.sh");
        let append =
            |count| format!("lh add --name s --append --each n=1..{count} -- sh decay.sh {{n}}");
        done(bench, &format!("export DECAY=0.1 EDITOR_SESSION=7; {}", append(1)));
        let (_, _, said) = typed(bench, &append(9));
        assert!(said.contains("the last: another DECAY in this shell; to replace"), "{said}");
        assert!(said.contains("`leasehold cancel s.{2..9}`"), "{said}");
    });
}

#[test]
fn an_edited_note_gets_the_flag_that_overlooks_it() {
    on_sqlite(|bench| {
        let append = |note: &str, flags: &str| {
            fs::write(bench.file("runs.csv"), format!("lr,seed,note\n1,1,{note}\n")).unwrap();
            let add = format!("lh add --name s --append {flags} --each runs.csv");
            typed(bench, &format!("{add} -- true {{lr}} {{seed}}")).2
        };
        append("new", "");
        let said = append("best", "--dry-run");
        let flags = said.split_once("append with ").expect(&said).1.lines().next().unwrap();
        assert_eq!(flags, "--by-value --append-by lr,seed");
        assert!(append("best", flags).contains("nothing added"));
    });
}

#[test]
fn an_append_says_what_differs_from_the_last_row_even_after_a_prune() {
    on_sqlite(|bench| {
        done(bench, "mkdir -p venv/bin; ln -s /bin/echo venv/bin/echo");
        let active = "export VIRTUAL_ENV=$PWD/venv PATH=$PWD/venv/bin:$PATH OMP_NUM_THREADS=2;";
        let append = |shell: &str, options: &str, count: u32| {
            let add = format!("{shell} lh add --name s --append {options} --each n=1..{count}");
            typed(bench, &format!("{add} --cpus {{n}} -- echo {{n}}")).2
        };
        append(active, "--gpus 1", 1);
        assert!(!append(active, "--gpus 1", 2).contains("differ"));
        let said = append("", "--timeout 1h", 3);
        let parts =
            ["no --gpus (was 1)", "--timeout 1 h", "no virtual environment", "venv/bin/echo"];
        for part in parts.into_iter().chain(["OMP_NUM_THREADS"]) {
            assert!(said.contains(part), "{part}: {said}");
        }
        let warning = said.lines().find(|line| line.contains("to replace them")).unwrap();
        let advice = warning.split('`').skip(1).step_by(2);
        done(bench, &Vec::from_iter(advice).join("; ").replace("leasehold", "lh"));
        assert!(append("", "--timeout 1h", 3).contains("1 added as s.3"));

        done(bench, "lh cancel s; lh prune");
        assert!(append("", "", 4).contains("no --timeout"));
    });
}
