//! `leasehold todo`.

use std::fs;

use testkit::bench::Worker;

use super::support::{MERGED, Repo, assert_has, exits, gate, in_repo, in_repo_on_engines};

impl Repo<'_> {
    /// Saves the list and runs `todo`. Returns its lines, with single spaces. The stand-in runs what follows an item's `;`.
    pub(super) fn todo(&self, list: &str, options: &[&str]) -> Vec<String> {
        fs::write(self.root.join("TODO.md"), list).unwrap();
        let output = self.run(&[&["todo", "--agent=claude"], options].concat());
        output.lines().map(|line| Vec::from_iter(line.split_whitespace()).join(" ")).collect()
    }

    /// A worker that keeps `todo` from starting one, and takes nothing until [`Repo::night`].
    pub(super) fn paused_worker(&self) -> Worker {
        let worker = self.worker(&[]);
        self.run(&["add", "--wait", "true"]);
        self.run(&["pause", "--all"]);
        worker
    }

    /// Returns the exit code of `wait --all`.
    pub(super) fn night(&self) -> i32 {
        self.run(&["resume", "--all"]);
        let waited = self.program(&["wait", "--all"]).output().unwrap();
        self.run(&["pause", "--all"]);
        waited.status.code().unwrap()
    }
}

#[test]
fn it_starts_a_worker_and_waits_for_the_list() {
    in_repo(|repo| {
        let list = "1. ; echo 1 >>a\n2. ; echo 2 >>a\n\n* ; touch side\n";
        let dry = repo.todo(list, &["--dry-run"]);
        assert_eq!(
            dry,
            [
                "+ todo.1 ; echo 1 >>a",
                "+ todo.2 ; echo 2 >>a after todo.1",
                "+ todo.3 ; touch side"
            ]
        );
        let mut from_below = repo.program(&["todo", "--agent=claude", "--wait"]);
        let (_, said) = exits(0, from_below.current_dir(repo.root.join("sub")));
        assert_has(said, "`leasehold init`");
        assert_eq!(repo.merged_file("a"), "a 1 2");
        assert_eq!(repo.changes(MERGED), "M a A side");

        fs::write(repo.root.join("TODO.md"), format!("{list}* ; touch more\n")).unwrap();
        assert_has(
            repo.says(0, &["todo", "-w"]),
            "main, with the 3 results that you have not taken",
        );
        assert_has(repo.says(0, &["todo", "-w"]), "nothing new");
        assert_eq!(repo.agent_runs(), 4);
        repo.run(&["stop"]);
    });
}

#[test]
fn the_queue_follows_the_edits_of_the_list() {
    in_repo_on_engines(|repo| {
        let _worker = repo.paused_worker();
        repo.todo("1. [ ] ; echo 1 >>a\n2. [ ] ; echo two >>a\n3. [ ] ; echo 3 >>a\n4. [ ] ; echo 4 >>a\n", &[]);
        let edited = "1. [x] ; echo 1 >>a\n2. [ ] ; echo 2 >>a\n3. [ ] ; echo 3 >>a\n";
        let changes = [
            "+ todo.5 ; echo 2 >>a",
            "- todo.1 ; echo 1 >>a ticked before it started",
            "- todo.2 ; echo two >>a reworded or deleted before it started",
            "- todo.4 ; echo 4 >>a reworded or deleted before it started",
        ];
        assert_eq!(repo.todo(edited, &["--dry-run"]), changes);
        assert_eq!(repo.todo(edited, &[]), changes);
        assert_eq!(repo.night(), 0);
        assert_eq!(repo.merged_file("a"), "a 2 3");
        repo.run(&["wait", "todo"]);

        let returned = repo.todo(&format!("{edited}4. [ ] ; echo 4 >>a\n"), &[]);
        assert_eq!(returned, ["+ todo.6 ; echo 4 >>a after todo.3"]);
        repo.night();
        assert_eq!(repo.merged_file("a"), "a 2 3 4");
        assert_eq!(repo.todo("# Nothing left\n", &[]), [""; 0]);
        assert_eq!(repo.agent_runs(), 3);
    });
}

#[test]
fn moved_items_run_in_their_new_order_and_a_note_queues_nothing() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        repo.todo("1. ; echo 1 >>a\n2. ; echo 2 >>a\n", &[]);
        assert_eq!(
            repo.todo("1. ; echo 2 >>a\n2. ; echo 1 >>a\n", &[]),
            [
                "~ todo.2 ; echo 2 >>a no longer waits for another item",
                "~ todo.1 ; echo 1 >>a now after todo.2"
            ]
        );
        repo.night();
        assert_eq!(repo.merged_file("a"), "a 2 1");
        assert_has(repo.todo("1. ; echo 2 >>a\n   - looks fine\n", &[]).concat(), "reply todo.2");
        assert_eq!(repo.show("todo")["counts"]["total"], 2);
    });
}

#[test]
fn a_list_withdraws_only_its_own_items_that_have_not_started() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        let running = format!("1. ; {}\n", gate("item"));
        repo.todo(&format!("{running}2. ; touch second\n"), &[]);
        repo.sh("echo '* ; touch other' >../other.md; git switch -qc feature");
        assert_eq!(repo.todo("", &[]), [""; 0]);
        repo.sh("git switch -q main");
        assert_eq!(repo.run(&["todo", "../other.md"]), "+ todo.3  ; touch other");

        repo.run(&["resume", "--all"]);
        repo.until_at("item");
        let changes = repo.todo("", &[]);
        assert_has(&changes[0], "but it has started; `leasehold cancel todo.1` stops it");
        assert!(changes[1].starts_with("- todo.2") && changes.len() == 2, "{changes:?}");
        repo.open("item");
        assert_eq!(repo.night(), 0);
        assert_eq!(repo.changes(MERGED), "A other");
    });
}

#[test]
fn it_continues_a_batch_of_agent_and_pays_for_nothing_twice() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        let list = "* [ ] ; touch done\n  * [ ] part\n";
        let old = Vec::from_iter(
            "agent claude --name todo --merge --append --each TODO.md {line}".split(' '),
        );
        fs::write(repo.root.join("TODO.md"), list).unwrap();
        repo.run(&old);
        repo.night();
        fs::write(repo.root.join("TODO.md"), format!("{list}* [ ] ; touch waiting\n")).unwrap();
        repo.run(&old);

        let list = "* [x] ; touch done\n  * [ ] part\n* [ ] ; touch `waiting`.\n* [ ] ; cp done new\n* A note\n";
        fs::write(repo.root.join("TODO.md"), list).unwrap();
        let (output, said) = exits(0, &mut repo.program(&["todo"]));
        assert_eq!(output, "+ todo.3  ; cp done new");
        assert_has(said, "passed over 1 bullet");
        repo.night();
        assert_eq!(repo.changes(MERGED), "A done A new A waiting");
        assert_eq!(repo.agent_runs(), 3);
    });
}

#[test]
fn an_expired_item_comes_back() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        repo.todo("* ; touch late\n", &["--expires", "100ms"]);
        repo.says(4, &["wait", "todo.1"]);
        assert_eq!(repo.todo("* ; touch late\n", &[]), ["+ todo.2 ; touch late"]);
        repo.night();
        repo.run(&["wait", "todo"]);
    });
}

#[test]
fn a_further_attempt_that_changes_nothing_ends_the_retries() {
    for (options, runs) in [(&[][..], 2), (&["--max-failures=3"], 3)] {
        in_repo(|repo| {
            let _worker = repo.paused_worker();
            let check = ["--check", "test ! -e bad", "--backoff", "1ms"];
            repo.todo("* ; touch bad\n", &[&check, options].concat());
            assert_eq!(repo.night(), 1);
            assert_eq!(repo.agent_runs(), runs);
            assert_has(repo.run(&["show", "todo.1"]), "idle timeout: 90 min");
        });
    }
}

#[test]
fn it_says_what_is_missing() {
    in_repo(|repo| {
        assert_has(repo.says(1, &["todo"]), "write one with a bullet for each item");
        repo.sh("echo '- Fix it' >TODO.md; mkdir ../bin; ln -s $(which git) ../bin");
        let says = |code| {
            let mut todo = repo.program(&["todo", "--dry-run"]);
            exits(code, todo.env("PATH", repo.bench.file("bin"))).1
        };
        assert_has(says(1), "no coding agent");
        repo.sh("ln -s /bin/true ../bin/codex");
        says(0);
        repo.sh("ln -s /bin/true ../bin/claude");
        assert_has(says(1), "several agents are installed (claude, codex)");
        repo.sh("echo 'agent = \"codex\"' >.leasehold.toml");
        repo.run(&["init", "--trust"]);
        says(0);
        assert_has(repo.says(2, &["todo", "--no-merge"]), "leave out --no-merge");
        assert_has(repo.says(2, &["todo", "--each", "a=1"]), "use `leasehold agent`");
    });
}

#[test]
fn a_pause_and_an_unfinished_reply_are_named_and_the_work_has_one_row() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        repo.todo("1. ; touch one\n", &[]);
        fs::write(repo.root.join("TODO.md"), "1. ; touch one\n2. ; touch two\n").unwrap();
        assert_has(repo.says(0, &["todo"]), "`leasehold resume`");
        repo.night();

        repo.run(&["reply", "todo.1", "touch three"]);
        let waited = repo.says(0, &["wait", "todo"]);
        assert!(
            waited.contains("`leasehold wait --all`") && !waited.contains("git merge"),
            "{waited}"
        );
        repo.night();
        assert_eq!(repo.run(&["list"]).matches(" todo.1 ").count(), 1);
    });
}
