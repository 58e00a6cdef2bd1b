//! The code, the program and the GPUs that the rows of a batch have started with.

use std::fs;

use serde_json::json;
use testkit::bench::{on_engines, on_sqlite};
use testkit::polling::{check, until};

use super::sweeps::{COMMIT, cells, drain, head, json_of, repository};
use crate::worker::support::{assert_says, done, typed};

#[test]
fn the_winner_of_an_edited_pruned_and_extended_sweep_can_be_run_again() {
    on_engines(|bench| {
        repository(bench);
        // The second row edits the code, while the later ones wait.
        let edit = "[ $1$2 != 12 ] || { echo 10 >factor; sleep 1.1; }";
        fs::write(bench.file("run.sh"), format!("sh t.sh $(printf %.0f $1); {edit}")).unwrap();
        fs::write(bench.file("runs.csv"), "lr,seed\n1,1\n1,2\n2,1\n2,2\n").unwrap();
        done(bench, &format!("git add run.sh runs.csv; {COMMIT}"));
        let old = head(bench);
        let append = "lh add --name s --append --by-value --each runs.csv -- sh run.sh {lr} {seed}";
        done(bench, append);
        bench.work(&["--until-empty", "-j", "1"]);
        done(bench, "git checkout -q factor; lh clean");
        assert!(bench.runs().is_empty());

        let saved = "lr,seed,note\n1.0,1,a\n1.0,2,b\n2.0,1,c\n2.0,2,d\n2.0,3,e\n";
        fs::write(bench.file("runs.csv"), saved).unwrap();
        assert_says(bench, &append.replace("--by-value", ""), 0, "1 added as s.5; 4 were queued");
        drain(bench);
        let list = "lh list s --over seed --sort=-acc";
        let lines = format!("2,20,2,{old}+edits\n2.0,2,1,{old}\n1,1,2,{old}\n");
        assert_eq!(cells(bench, &format!("{list} --by-code"), "lr,acc_mean,n,code"), lines);
        let mixed = format!("2,14,3,{old}+edits, {old}\n1,1,2,{old}\n");
        assert_eq!(cells(bench, list, "lr,acc_mean,n,code"), mixed);
        assert_says(bench, &format!("{list} --json"), 0, "averaged together in 1 configuration");
        let (_, table, notes) = typed(bench, list);
        assert_eq!(table.matches(&old).count(), 3, "{table}");
        assert!(notes.contains("2 versions of the code, which differ in factor;"), "{notes}");

        assert_eq!(cells(bench, "lh list s --sort=-acc -n 1", "name,acc,removed"), "s.3,20,true\n");
        let (_, _, advice) = typed(bench, "lh diff s.3 --code");
        let restore = advice.trim().split_once("ignored files: ").expect(&advice).1;
        let copy = restore.rsplit(' ').nth(1).unwrap();
        let copy_inside = restore.replace(copy, &bench.file("copy").to_string_lossy());
        done(bench, &copy_inside.replace("leasehold diff", "lh diff"));
        assert_eq!(done(bench, "cd copy; sh run.sh 2 1"), "{\"acc\": 20}\n");
        bench.assert_consistent();
    });
}

#[test]
fn only_other_contents_of_compared_files_make_another_version() {
    on_sqlite(|bench| {
        repository(bench);
        let first = head(bench);
        let mut count = 0;
        let mut run_after = |change: &str| {
            count += 1;
            done(bench, change);
            let append = format!("lh add --name s --append --each v=1..{count} -- sh t.sh {{v}}");
            let (_, _, said) = typed(bench, &append);
            drain(bench);
            said
        };
        run_after("true");
        assert!(
            !run_after(&format!("echo more >>README.md; {COMMIT}; touch t.sh new"))
                .contains("changed")
        );
        assert!(run_after("echo 2 >factor").contains("factor changed after earlier rows"));
        assert!(!run_after(COMMIT).contains("changed"));
        let second = head(bench);
        run_after("echo 1 >log; git add log");
        let versions = format!("{first}\n{first}\n{second}\n{second}\n");
        assert_eq!(cells(bench, "lh list s", "code"), format!("{versions}{second}+edits\n"));
        done(bench, "echo log >.leaseholdignore");
        assert_eq!(cells(bench, "lh list s", "code"), format!("{versions}{second}\n"));

        let provenance = &json_of(bench, "lh show s.5")["batch"]["provenance"];
        assert_eq!(provenance["commit"], done(bench, "git rev-parse HEAD").trim());
        assert_eq!(provenance["program"], done(bench, "command -v sh").trim());
        assert!(provenance["changes"].is_string());
        assert!(done(bench, "lh show s.5").contains("restore: git -C"));
        assert!(done(bench, "lh list s").contains("CODE"));
        assert!(!done(bench, "lh list s --where 'v<3'").contains("CODE"));
    });
}

#[test]
fn a_failure_stays_with_its_version_when_the_retry_runs_another() {
    on_sqlite(|bench| {
        repository(bench);
        done(bench, &format!("echo 'test $2 = 1 && echo {{\\\"acc\\\": 9}}' >t.sh; {COMMIT}"));
        let lucky = head(bench);
        done(bench, "lh add --name s --append --each lr=1 --each seed=1..3 -- sh t.sh {lr} {seed}");
        drain(bench);
        done(bench, &format!("echo 'echo {{\\\"acc\\\": 2}}' >t.sh; {COMMIT}; lh retry s"));
        drain(bench);
        let expected = format!("2,2,0,{}\n9,3,2,{lucky}\n", head(bench));
        for step in ["true", "lh prune"] {
            done(bench, step);
            let list = "lh list s --over seed --sort=-acc --by-code";
            assert_eq!(cells(bench, list, "acc_mean,runs,failed,code"), expected, "{step}");
        }
        let of_lucky = format!("lh list s --over seed --where code={lucky}");
        assert_eq!(cells(bench, &of_lucky, "acc_mean,runs,failed"), "9,3,2\n");
    });
}

#[test]
fn a_commit_between_two_seeds_does_not_let_the_lucky_one_win() {
    on_sqlite(|bench| {
        repository(bench);
        let script = r#"test $1$2 != 92 && echo "{\"acc\": $1}""#;
        fs::write(bench.file("t.sh"), script).unwrap();
        let append =
            "lh add --name s --append --each lr=1,9 --each seed=SEEDS -- sh t.sh {lr} {seed}";
        done(bench, &format!("{COMMIT}; {}", append.replace("SEEDS", "1,")));
        drain(bench);
        done(bench, &format!("echo 3 >factor; {COMMIT}; {}", append.replace("SEEDS", "1,2")));
        drain(bench);
        let list = "lh list s --over seed --sort=-acc";
        assert_eq!(cells(bench, &format!("{list} --by-code"), "lr,n"), "1,1\n1,1\n9,1\n9,0\n");
        assert!(done(bench, list).contains("1 failed or diverged on other code"));
    });
}

#[test]
fn a_patch_has_every_kind_of_edit_and_names_what_is_too_large() {
    on_sqlite(|bench| {
        repository(bench);
        done(
            bench,
            &format!(
                "echo a >gone; echo a >large; ln -s gone link; git add gone large link; {COMMIT}"
            ),
        );
        let edits =
            r"rm gone; ln -sf factor link; printf '\0\377' >'a b*'; git add 'a b*'; chmod +x t.sh";
        done(bench, &format!("{edits}; git config diff.noprefix true; git config color.ui always"));
        let append = |count: u32| {
            done(bench, &format!("lh add --name s --append --each v=1..{count} -- sh t.sh {{v}}"));
            drain(bench);
        };
        append(1);
        done(
            bench,
            "git worktree add -q --detach copy HEAD; lh diff s.1 --code | git -C copy apply",
        );
        done(
            bench,
            "cd copy; cmp 'a b*' '../a b*' && test -x t.sh -a ! -e gone -a $(readlink link) = factor",
        );

        done(bench, "head -c 2000000 /dev/urandom >large");
        append(2);
        let (code, patch, said) = typed(bench, "lh diff s.2 --code");
        assert!(code == 1 && said.contains("the changes to large were not saved"), "{said}");
        assert_eq!(patch, done(bench, "lh diff s.1 --code"));
        assert_says(bench, "lh diff s.1 --code --state-dir empty", 1, "its patch is not in");
    });
}

#[test]
fn a_long_row_has_its_provenance_while_it_runs_and_a_silent_one_at_its_end() {
    on_engines(|bench| {
        repository(bench);
        done(
            bench,
            "lh add --name long --gpus 1 --each v=1 'until [ -e go ]; do sleep 0.05; done # {v}'",
        );
        done(bench, "lh add --name silent --each v=1..3 -- true {v}; lh add --name alone -- true");
        let mut worker = bench.worker(&["--until-empty", "--gpus", "3"]);
        until(|| {
            let provenance = json_of(bench, "lh show long.1")["batch"]["provenance"].take();
            check(provenance["gpus"] == json!(["3"]), provenance.to_string())
        });
        done(bench, "touch go");
        worker.leaves_with(0);
        assert_eq!(cells(bench, "lh list silent", "code"), format!("{}\n", head(bench)).repeat(3));
        assert_eq!(bench.texts("SELECT task_id AS value FROM leasehold_provenance").len(), 4);
    });
}

#[test]
fn a_worktree_pins_the_code_while_ignored_data_stays_reachable() {
    on_sqlite(|bench| {
        repository(bench);
        done(
            bench,
            &format!(
                "echo data >.gitignore; git add .gitignore; {COMMIT}; mkdir data; echo 7 >data/x"
            ),
        );
        let line = r#"sh -c 'sh t.sh $(cat "$0/x") {seed}' "$PWD/data""#;
        done(bench, &format!("lh add --name s --worktree --each seed=1,2 -- {line}"));
        let pinned = head(bench);
        done(bench, &format!("echo 2 >factor; {COMMIT}; echo 3 >factor"));
        drain(bench);
        assert_eq!(
            cells(bench, "lh list s --over seed", "acc_mean,n,code"),
            format!("7,2,{pinned}\n")
        );
        done(bench, "lh retry s --status completed");
        drain(bench);
        let report = json_of(bench, "lh report");
        assert_eq!((&report["counts"]["done"], &report["done"]), (&json!(2), &json!([])));
        let unpinned = "lh add --worktree --each v=1 -- sh $PWD/t.sh {v}";
        assert_says(
            bench,
            unpinned,
            0,
            "t.sh is in your checkout, so the worktree does not pin it",
        );
    });
}

#[test]
fn code_that_is_not_recorded_is_named() {
    on_sqlite(|bench| {
        let said = || typed(bench, "lh add --each v=1 -- sh new.sh {v}").2;
        done(bench, "echo 'echo {\\\"acc\\\": 1}' >new.sh");
        assert!(said().contains("is not recorded"));
        assert!(!said().contains("recorded"));
        done(bench, "lh add --name s --each v=1 -- sh new.sh {v}");
        drain(bench);
        assert_says(bench, "lh diff s.1 --code", 1, "no code is recorded");
        repository(bench);
        assert!(said().contains("edits to new.sh are not recorded"));
        done(bench, "lh retry s.1; lh add --name s2 --each v=2 -- sh new.sh {v}; lh cancel s.1");
        drain(bench);
        let expected = format!("unknown, {}\n", head(bench));
        assert_eq!(cells(bench, "lh list s s2 --over v", "code"), expected);
    });
}
