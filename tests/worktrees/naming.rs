//! A name means one piece of work, with all its turns, in the current repository.

use super::support::{Repo, assert_has, exits, gate, in_repo, in_repo_on_engines};

const ASK: &str = "echo 'OUTCOME: question' >~/answer-$LEASEHOLD_TASK_ID";

#[test]
fn names_batches_and_patterns_mean_the_current_repository() {
    in_repo_on_engines(|repo| {
        let other = Repo::named(repo.bench, "other");
        repo.add("todo", &["--each", "n=1..3"], "touch {n}");
        other.add("todo", &["--merge", "--each", "n=1..4"], "touch {n}");
        repo.work();
        let before = other.branches();
        assert_has(repo.run(&["report"]), &format!("git -C {} merge", other.root.display()));
        repo.sh("git worktree add -q --detach ../linked");
        exits(0, repo.program(&["discard", "todo.1"]).current_dir(repo.bench.file("linked/sub")));
        assert_has(repo.says(0, &["discard", "todo.[2]"]), "run the command there");
        assert_eq!(repo.branches(), "leasehold/todo.3");
        repo.run(&["prune", "todo.1", "todo.2"]);
        assert_has(repo.says(1, &["discard", "todo.1"]), "no task matches");
        repo.run(&["discard", "todo"]);
        repo.work();
        assert_eq!((repo.branches(), other.branches()), (String::new(), before));
        assert_has(repo.says(1, &["discard", "todo.4"]), "only another repository has it");
        other.sh("git merge -q leasehold-merged/main");
        assert_has(repo.says(0, &["discard", "--merged"]), "run the command there");
        other.add("only", &[], "true");
        assert_has(repo.says(0, &["cancel", "only"]), "this repository has no only");
        let plain = other.run(&["add", "--name", "todo.3", "true"]);
        assert_eq!(repo.show("todo.3")["id"], plain);
    });
}

#[test]
fn a_new_task_warns_if_the_branch_of_its_name_holds_other_work() {
    in_repo(|repo| {
        let add = |options: &[&str]| {
            repo.says(0, &[&["add", "--worktree", "-n"], options, &["date +%N >f; false"]].concat())
        };
        let (fix, todo) = (["fix", "--key", "k"], ["todo", "--each", "n=1,2"]);
        assert!(!(add(&fix) + &add(&todo)).contains("other work"));
        repo.work();
        repo.run(&["discard", "todo.1"]);
        assert!(!add(&fix).contains("other work"), "the branch is the task's own");
        let warning = "leasehold/fix holds other work, so the branch of fix will be leasehold/fix-";
        assert_has(repo.says(0, &["retry", "fix"]), &format!("{warning}2"));
        repo.work();
        assert_has(add(&["fix"]), &format!("{warning}3"));
        repo.work();
        assert_eq!(repo.show("fix")["worktree"]["branch"], "leasehold/fix-3");
        assert_has(repo.says(0, &["agent", "claude", "-n", "fix", "true"]), warning);
        let line = format!(
            r#"{{"agent":"claude","prompt":"true","name":"fix","cwd":{:?},"worktree":true}}"#,
            repo.root
        );
        std::fs::write(repo.bench.file("tasks"), line).unwrap();
        let file = repo.bench.file("tasks").display().to_string();
        assert_has(repo.says(0, &["submit", "--from", &file]), warning);
        assert_has(add(&todo), "the branch of todo.2 will be leasehold/todo.2-2");
        assert!(!add(&["fix", "--merge"]).contains("other work"), "it has the merged branch");
    });
}

#[test]
fn a_conflict_names_the_id_of_a_task_with_the_same_name() {
    in_repo(|repo| {
        let first = repo.complete("todo", &["--merge"], "echo 1 >a").task_id;
        repo.complete("todo", &["--merge"], "echo 2 >a");
        let problem = format!("not merged: conflicts with todo ({first:.8}) in a");
        assert_eq!(repo.problem("todo"), problem);
        assert_has(repo.run(&["report"]), "once you have resolved the conflict on its branch");
    });
}

#[test]
fn a_name_cancels_all_turns_and_an_id_one() {
    in_repo(|repo| {
        repo.run(&["agent", "claude", "-n", "job", "--each", "n=1", &gate("{n}")]);
        let first = repo.show("job.1")["id"].clone();
        let _worker = repo.worker(&[]);
        repo.until_at("1");
        repo.run(&["cancel", &repo.run(&["reply", "job.1", "true"])]);
        assert_eq!(
            (&repo.show("job.1")["id"], repo.show("job.1")["status"].as_str()),
            (&first, Some("running"))
        );
        repo.run(&["reply", "job.1", "true"]);
        repo.run(&["cancel", "job.1"]);
        repo.bench.until_all("cancelled");

        repo.run(&["agent", "claude", "-n", "done", "--wait", "--each", "n=1", "touch {n}"]);
        let reply = repo.run(&["reply", "done.1", "--after", "1h", "true"]);
        repo.run(&["cancel", "done"]);
        assert_eq!(repo.show(&reply)["status"], "cancelled");
    });
}

#[test]
fn a_change_names_the_older_open_work_that_it_passes_over() {
    in_repo(|repo| {
        repo.agent("t", &[], ASK);
        let monday = repo.show("t")["id"].as_str().unwrap()[..8].to_owned();
        assert_has(repo.run(&["list"]), " needs you ");
        repo.run(&["agent", "claude", "-n", "t", "touch t"]);
        assert_has(repo.run(&["report"]), &format!("leasehold reply {}", &monday[..4]));
        for words in
            [&["pause", "t"][..], &["reply", "t", "true"], &["cancel", "t"], &["discard", "t"]]
        {
            assert_has(repo.says(0, words), &format!("needs its id: task {monday}"));
        }
        repo.run(&["discard", &monday]);
        assert!(!repo.says(0, &["retry", "t"]).contains(&monday));
    });
}

#[test]
fn open_work_keeps_its_turns_its_title_and_its_cost_through_a_prune() {
    in_repo_on_engines(|repo| {
        repo.agent("t", &["--notify", "command:true"], "touch first");
        repo.run(&["reply", "t", "touch second"]);
        repo.work();
        for words in [&["prune"][..], &["prune", "--keep-failed"], &["prune", "--mine"]] {
            assert_has(repo.says(0, words), "skipped t: still open");
        }
        let turns: Vec<_> = repo
            .bench
            .runs()
            .iter()
            .map(|turn| repo.show(&turn.id)["cost_usd"].as_f64().unwrap())
            .collect();
        let (task, total) = (repo.show("t"), turns[0] + turns[1]);
        assert_eq!(
            (task["title"].as_str(), task["total_cost"]["usd"].as_f64()),
            (Some("touch first"), Some(total))
        );
        for verb in ["report", "list"] {
            assert!(
                repo.run(&[verb]).contains("touch first")
                    && !repo.run(&[verb]).contains("touch second")
            );
        }
        let sent = repo.bench.texts(
            "SELECT CAST(payload AS TEXT) AS value FROM dispatch_outbox ORDER BY created_at",
        );
        assert_has(&sent[0], "Cost so far");
        assert_has(&sent[1], "t (touch first) is ready");
        assert_has(repo.run(&["prune", "t"]), "2 tasks");
    });
}

#[test]
fn a_question_is_neither_retried_with_its_batch_nor_pruned_from_under_its_reply() {
    in_repo(|repo| {
        repo.run(&["agent", "claude", "-n", "t", "--each", "n=1", &format!("{ASK} # {{n}}")]);
        repo.work();
        let title = repo.show("t.1")["title"].clone();
        assert_has(repo.run(&["why", "t.1"]), "`leasehold reply t.1 TEXT` answers its agent");
        assert_has(repo.says(0, &["retry", "t"]), "t.1: waiting for a reply");
        repo.run(&["reply", "t.1", "touch t"]);
        repo.work();
        assert_has(repo.says(0, &["prune", "--status", "failed"]), "still open");
        assert_eq!((&repo.show("t.1")["title"], repo.bench.runs().len()), (&title, 2));
    });
}

#[test]
fn a_reader_outside_the_repositories_sees_which_one_has_each_branch() {
    in_repo(|repo| {
        let report = || exits(0, repo.program(&["report"]).current_dir(repo.bench.file(""))).0;
        repo.complete("t", &[], "touch t");
        assert!(!report().contains("leasehold/t in "));
        Repo::named(repo.bench, "other").complete("t", &[], "touch t");
        assert_eq!(report().matches("leasehold/t in").count(), 2);
    });
}

#[test]
fn a_branch_whose_name_other_work_has_got_is_shown_as_its_commit() {
    in_repo(|repo| {
        let monday = repo.complete("t", &[], "touch monday");
        repo.sh("git branch -D leasehold/t");
        repo.complete("t", &[], "touch tuesday");
        assert_eq!(repo.show(&monday.task_id)["branch"], monday.head);
        for verb in ["report", "list"] {
            assert_eq!(repo.run(&[verb]).matches("leasehold/t").count(), 1);
        }
    });
}
