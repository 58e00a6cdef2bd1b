//! Standing facts are said once for each repository.

use std::fs;

use super::support::{Repo, assert_has, in_repo};

const NOT_ISOLATED: &str = "with your privileges";

impl Repo<'_> {
    /// Saves the list, and returns what `todo` prints besides its items.
    fn evening(&self, list: &str, options: &[&str]) -> String {
        fs::write(self.root.join("TODO.md"), list).unwrap();
        self.says(0, &[&["todo", "--agent=claude"], options].concat())
    }
}

#[test]
fn a_fact_is_said_once_in_each_repository_and_again_when_it_changes() {
    in_repo(|repo| {
        let is_warned = |repo: &Repo<'_>, options: &[&str]| {
            let said = repo.says(0, &[&["add", "--merge"], options, &["true"]].concat());
            said.contains("not checked")
        };
        assert!(is_warned(repo, &["--dry-run"]));
        assert!(is_warned(repo, &[]), "the dry run has not used it up");
        assert!(!is_warned(repo, &[]));
        assert!(!is_warned(repo, &["--cwd", "sub"]));
        assert!(is_warned(&Repo::named(repo.bench, "other"), &[]));

        assert!(!is_warned(repo, &["--check", "true"]));
        assert!(is_warned(repo, &[]), "the last result had a check");

        repo.sh("find ~ -path '*/said/*' -type f -exec sh -c 'echo damaged >$0' {} ';'");
        assert!(is_warned(repo, &[]));
        assert!(!is_warned(repo, &[]));
    });
}

#[test]
fn an_edit_is_named_every_time_and_a_scratch_file_once() {
    in_repo(|repo| {
        let named = || {
            let said = repo.says(0, &["add", "--worktree", "true"]);
            let mut lines = said.lines();
            lines.find_map(|line| Some(line.split_once("uncommitted changes to ")?.1.to_owned()))
        };
        repo.sh("touch notes");
        assert_eq!(named().unwrap(), "notes");
        assert_eq!(named(), None);
        repo.sh("touch sub/new; echo edit >>a");
        assert_eq!(named().unwrap(), "a, sub/new");
        assert_eq!(named().unwrap(), "a");
    });
}

#[test]
fn neither_a_dry_run_nor_a_refusal_uses_up_the_note_on_isolation() {
    in_repo(|repo| {
        let agent = ["agent", "claude", "--check", "true", "true"];
        repo.run(&[&agent[..], &["--dry-run"]].concat());
        repo.says(1, &[&agent[..], &["--base", "nowhere"]].concat());
        assert_has(repo.says(0, &agent), NOT_ISOLATED);
        assert!(!repo.says(0, &agent).contains(NOT_ISOLATED));
    });
}

#[test]
fn after_init_an_evening_has_one_line_besides_its_items() {
    in_repo(|repo| {
        assert_has(repo.says(0, &["init", "--no-try", "--check", "true"]), NOT_ISOLATED);
        let monday = "* [ ] ; touch 1\n* [ ] ; touch 2\n";
        let said = repo.evening(monday, &[]);
        repo.run(&["wait", "--all"]);
        repo.run(&["stop"]);
        // A machine may also have something to say about sleep or logouts, but only once.
        assert_eq!(said.lines().last(), Some("They start from main. Started a worker."));
        assert!(!said.contains(NOT_ISOLATED), "{said}");

        let tuesday = format!("{monday}* [ ] ; touch 3\n");
        let said = repo.evening(&tuesday, &[]);
        let waited = repo.says(0, &["wait", "todo.3"]);
        repo.run(&["stop"]);
        assert_eq!(
            said,
            "It starts from main, with the 2 results that you have not taken. Started a worker."
        );
        assert_eq!(waited, "leasehold: todo.3 is ready: in leasehold-merged/main");
    });
}

#[test]
fn what_a_list_leaves_out_is_repeated_only_if_nothing_is_queued() {
    in_repo(|repo| {
        let _worker = repo.paused_worker();
        let reasons = ["passed over 1 bullet", "cancelled, and not queued again: todo.1"];
        let said_of = |list: &str| {
            let said = repo.evening(list, &[]);
            reasons.map(|reason| said.contains(reason))
        };
        let mut list = "- A note\n- [ ] One\n".to_owned();
        assert_eq!(said_of(&list), [true, false]);
        repo.run(&["cancel", "todo.1"]);
        list += "- [ ] Two\n";
        assert_eq!(said_of(&list), [false, false]);
        assert_eq!(said_of(&list), [true, true]);

        repo.evening("- [ ] ; touch new\n", &["--check", "false", "--max-failures", "1"]);
        repo.night();
        assert_has(
            repo.evening("- [ ] ; touch new\n- [ ] Three\n", &[]),
            "todo.3 still needs you.",
        );
    });
}
