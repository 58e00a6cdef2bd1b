//! `--append`: a batch gets only the rows that it lacks.

use std::process::Stdio;

use super::support::{COMMIT, MERGED, Repo, assert_has, in_repo, in_repo_on_engines};

fn append<'a>(each: &'a str, rest: &[&'a str]) -> Vec<&'a str> {
    [&["add", "--name", "b", "--append", "--each", each], rest].concat()
}

#[test]
fn rows_are_remembered_for_a_year_after_their_tasks_and_new_ones_start_from_today() {
    in_repo_on_engines(|repo| {
        let script = "test {n} != bad && echo {index} $DAY $(cat a) >out";
        let evening =
            |each, day| repo.says(0, &append(each, &["--worktree", "--env", day, script]));
        repo.run(&["add", "--name", "b", "--worktree", "--each", "n=bad,x", script]);
        repo.work();
        repo.run(&["discard", "b.2"]);
        assert_has(evening("n=x", "DAY=1"), "b: nothing added; 1 was queued before");
        repo.run(&["prune", "b.1", "b.2"]);
        assert!(repo.bench.runs().is_empty());
        repo.sh(&format!("echo today >a; {COMMIT} -am day"));
        assert_eq!(
            repo.run(&append("n=y,x", &["--dry-run", script])),
            "test y != bad && echo 3 $DAY $(cat a) >out"
        );
        let said = evening("n=y,x,bad,y", "DAY=2");
        for part in [
            "1 added as b.3; 2 were",
            "failed, and not queued again: b.1",
            "discarded, and not queued again: b.2",
            "1 repeated row",
        ] {
            assert_has(&said, part);
        }
        repo.work();
        assert_eq!(repo.sh("git show leasehold/b.3:out"), "3 2 today");
        repo.run(&["prune", "b"]);
        repo.bench.texts("UPDATE leasehold_batches SET appended_at = appended_at - 366 * 86400 RETURNING id AS value");
        repo.run(&["prune"]);
        assert_has(evening("n=x", "DAY=3"), "1 added as b.1");
        assert_has(
            Repo::named(repo.bench, "other").says(0, &append("n=x", &[script])),
            "1 added as b.1",
        );
        repo.run(&["verify"]);
    });
}

#[test]
fn another_template_or_other_columns_are_refused_unless_one_column_names_the_row() {
    in_repo(|repo| {
        repo.sh(r"printf 'id,v\n1,a\n' >1.csv; printf 'v,id\na,1\nb,2\n' >2.csv; printf 'id,v,w\n1,z,0\n3,c,0\n' >3.csv; printf 'v\nd\n' >5.csv; echo '- [x] a' >4.md");
        repo.run(&append("1.csv", &["echo {v}"]));
        assert_has(repo.says(1, &append("2.csv", &["echo {id}"])), "b was queued as `echo {v}`");
        assert_has(repo.says(0, &append("2.csv", &["echo {v}"])), "1 added as b.2");
        assert_has(repo.says(1, &append("5.csv", &["echo {v}"])), "--append-by");
        assert_has(
            repo.says(0, &append("3.csv", &["--append-by", "id", "echo {v}"])),
            "1 added as b.3",
        );
        assert_eq!(
            repo.show("b.2")["batch"]["parameters"],
            serde_json::json!({"id": "2", "v": "b"})
        );
        assert_has(repo.says(0, &append("4.md", &["echo {line}"])), "nothing was added");
        let lines = ["add", "--name", "c", "--append", "--each", "lines:4.md", "echo {line}"];
        assert_has(repo.says(0, &lines), "queued although ticked: c.1");
    });
}

#[test]
fn a_renamed_project_keeps_its_rows_and_another_one_does_not_get_them() {
    in_repo(|repo| {
        let evening =
            |repo: &Repo<'_>, each| repo.says(0, &append(each, &["--merge", "touch {n}"]));
        evening(repo, "n=1");
        repo.work();
        repo.sh(&format!("git merge -q {MERGED}"));
        repo.run(&["discard", "--merged"]);
        repo.run(&["prune"]);
        let moved = Repo { bench: repo.bench, root: repo.bench.file("moved") };
        std::fs::rename(&repo.root, &moved.root).unwrap();
        assert_has(evening(&Repo::named(repo.bench, "other"), "n=1"), "1 added as b.1");
        let said = evening(&moved, "n=1,2");
        assert_has(&said, "1 added as b.2; 1 was queued before");
        assert_has(&said, "leasehold relocate --moved");
    });
}

#[test]
fn simultaneous_appends_add_each_row_once() {
    in_repo_on_engines(|repo| {
        for (lists, total) in
            [(["n=1..200"; 4], 200), (["n=1..300", "n=250..400", "n=1..400", "n=1..300"], 400)]
        {
            let start = |each| {
                repo.program(&append(each, &["echo {n}"]))
                    .stdout(Stdio::null())
                    .stderr(Stdio::null())
                    .spawn()
                    .unwrap()
            };
            assert_eq!(
                lists.map(start).map(|mut child| child.wait().unwrap().code()),
                [Some(0); 4]
            );
            assert_eq!(
                (repo.bench.runs().len(), &repo.show("b")["counts"]["total"]),
                (total, &total.into())
            );
        }
    });
}

#[test]
fn an_earlier_failure_neither_halts_nor_fails_an_append() {
    in_repo(|repo| {
        let _worker = repo.worker(&[]);
        let rest = ["--wait", "--halt-after", "1", "--max-parallel", "1", "test {n} != 1"];
        repo.says(1, &append("n=1", &rest));
        repo.says(0, &append("n=1..3", &rest));
        assert_eq!(repo.show("b")["counts"]["completed"], 2);
    });
}

#[test]
fn without_it_a_batch_warns_of_agent_work_that_is_done() {
    in_repo(|repo| {
        let queue = |name, each| {
            repo.says(0, &["agent", "claude", "-n", name, "--each", each, "touch {n}"])
        };
        queue("monday", "n=1");
        repo.work();
        assert_has(queue("tuesday", "n=2,1"), "already done 1 row of this batch, as monday.1");
        assert!(!queue("monday", "n=3").contains("already"));
    });
}

#[test]
fn a_day_without_the_flag_and_a_resaved_table_do_not_repeat_rows_silently() {
    in_repo(|repo| {
        repo.run(&append("n=1", &["echo {n}"]));
        repo.run(&["add", "--name", "b", "--each", "n=2", "echo {n}"]);
        repo.run(&["cancel", &repo.run(&["add", "--name", "b", "--each", "n=1,3", "echo {n}"])]);
        assert_has(repo.says(0, &append("n=1..3", &["echo {n}"])), "1 added as b.2; 2 were");
        assert_has(repo.says(0, &append("n=1.0,3", &["echo {n}"])), "`leasehold cancel b.3`");
    });
}
