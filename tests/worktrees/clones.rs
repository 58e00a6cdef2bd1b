//! Tasks from a laptop, in the clones of servers that cannot see its checkout.

use testkit::bench::Worker;
use testkit::hosts::among_hosts;
use testkit::polling::{check, until};
use testkit::proxy::{Proxy, Way};

use super::support::{COMMIT, Repo, assert_has, exits, gate};
use crate::serve::client::Server;

/// Runs a test in a repository whose first commit is pushed to `~/git/shop.git`, and whose second one, with the file `local`, is not.
fn on_laptop(test: impl Fn(&Repo<'_>) + Sync) {
    among_hosts(|bench| {
        let repo = Repo::new(bench);
        repo.sh(&format!(
            "git init -q --bare ~/git/shop.git; git remote add origin ~/git/shop.git; git push -q origin main
             git config user.name Ada; git config user.email ada@example.com
             echo unpushed >local; git add .; {COMMIT} -m local"
        ));
        test(&repo);
    });
}

impl Repo<'_> {
    fn server(&self, host: &str, options: &[&str]) -> Worker {
        let stand_in = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin/claude");
        self.bench.install(host, "claude", &format!("exec {stand_in} \"$@\""));
        let remotes = format!("{}/", self.bench.file("git").display());
        let allow = ["--allow-repository", &remotes, "--allow-command", "claude"];
        let worker = self.bench.worker_on(host, &["repo"], &[&allow, options].concat());
        self.until_printed(&["workers", "--json"], &remotes);
        worker
    }

    #[track_caller]
    fn until_printed(&self, words: &[&str], part: &str) {
        until(|| {
            let shown = self.run(words);
            check(shown.contains(part), shown)
        });
    }

    fn bundles(&self) -> usize {
        self.bench.texts("SELECT commit_id AS value FROM leasehold_bundles").len()
    }
}

#[test]
fn unpushed_work_goes_out_and_the_branch_comes_back() {
    on_laptop(|repo| {
        let pushed = repo.sh("git ls-remote origin; echo secret >.env; git branch leasehold/fix");
        let _server = repo.server("server", &[]);
        let script = r"test ! -e .env; cat local ready.log >copy; printf '\0\377' >binary";
        let add =
            ["add", "-n", "fix", "--setup", "echo ready >ready.log", "--", "sh", "-ec", script];
        assert_has(repo.says(0, &add), "ignored files stay here, so the task lacks .env");
        repo.bench.until_all("completed");
        assert_eq!(repo.state("fix"), "not_imported");
        assert_has(repo.run(&["report"]), "$ leasehold wait fix");
        assert_has(repo.says(0, &["clean"]), "its branch is not imported");
        let task = Server::start(repo.bench, &[]).get("/tasks/fix");
        assert_has(task["warnings"][0].as_str().unwrap(), "run `leasehold wait");

        assert_has(repo.says(0, &["wait", "fix"]), "imported leasehold/fix-2 from server");
        assert_eq!(repo.changes("leasehold/fix"), "", "the user's own branch stays");
        assert_eq!(repo.state("fix"), "open");
        assert_eq!(repo.sh("git log -1 --format='%an %cn' leasehold/fix-2"), "Ada Ada");
        repo.sh("git merge -q leasehold/fix-2; git branch -qd leasehold/fix-2 leasehold/fix");
        assert_eq!(repo.sh("cat copy; od -An -tx1 binary"), "unpushed\nready\n 00 ff");
        assert_eq!(repo.state("fix"), "taken");
        repo.run(&["wait", "fix"]);
        assert_eq!(repo.branches(), "", "a deleted branch does not come back");
        assert_eq!(repo.sh("git ls-remote origin"), pushed);

        repo.until_no_trees();
        repo.bench.texts("UPDATE leasehold_bundles SET stored_at = 0 RETURNING commit_id AS value");
        assert_eq!(repo.bundles(), 2);
        repo.run(&["clean"]);
        assert_eq!((repo.bench.runs().len(), repo.bundles()), (0, 0));
        repo.assert_tidy();
    });
}

#[test]
fn a_task_builds_on_one_that_ran_on_another_server() {
    on_laptop(|repo| {
        let _servers = ["one", "two"].map(|host| repo.server(host, &["--advertise", host]));
        repo.add("first", &["--needs", "one"], "cp local first");
        repo.add("second", &["--needs", "two", "--base-task", "first"], "cp first second");
        repo.bench.until_all("completed");
        // The laptop has dropped the commit that both start from.
        repo.sh("git reset -q --hard origin/main; git reflog expire --expire=now --all; git gc -q --prune=now");
        assert_eq!(repo.run(&["diff", "second", "--name-only"]), "second");
        assert_eq!(repo.changes("leasehold/second"), "A first A local A second");
        assert_eq!(repo.branches(), "leasehold/second");
        assert_has(repo.says(0, &["wait", "--all"]), "imported leasehold/first");
        repo.sh("git switch -q leasehold/first; git commit -q --allow-empty -m mine");
        let third = repo.says(0, &["add", "--base-task", "first", "true"]);
        assert_has(third, "without your commits on leasehold/first");
    });
}

#[test]
fn a_reply_starts_from_what_the_user_has_made_of_the_imported_branch() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let allow = ["--allow-command", "claude", "--wait"];
        repo.run(&[&["agent", "claude", "-n", "fix", "touch one"], &allow[..]].concat());
        let reply = |script| repo.run(&[&["reply", "fix", script], &allow[..]].concat());
        reply("touch two");
        assert_eq!(repo.changes("leasehold/fix"), "A one A two");
        repo.sh("git switch -q leasehold/fix; touch mine; git add .; git commit -qm mine; git switch -q main");
        reply("cp mine three");
        assert_eq!(repo.changes("leasehold/fix"), "A mine A one A three A two");
        repo.sh(
            "git merge -q --squash leasehold/fix; touch later; git add .; git commit -qm later",
        );
        reply("cp later four");
        assert_eq!(repo.changes("leasehold/fix-2"), "A four");
        assert_eq!(repo.sh("git rev-parse leasehold/fix-2~"), repo.sh("git rev-parse main"));
        assert_has(
            repo.says(1, &["reply", "fix", "--merge", "true", allow[0], allow[1]]),
            "clone on server",
        );
        repo.run(&["discard", "fix"]);
        assert_eq!(repo.branches(), "leasehold/fix");
    });
}

#[test]
fn a_look_in_another_clone_or_a_discard_loses_nothing() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        repo.add("seen", &[], "touch seen");
        repo.add("dropped", &[], "touch dropped");
        repo.bench.until_all("completed");
        repo.sh("git clone -q -b main ~/git/shop.git ~/scratch");
        exits(0, repo.program(&["diff", "seen"]).current_dir(repo.bench.file("scratch")));
        assert_eq!(
            repo.sh("git -C ~/scratch branch --list 'leasehold/*'").trim(),
            "leasehold/seen"
        );
        assert_eq!(repo.changes("leasehold/seen"), "A seen");

        repo.run(&["discard", "dropped"]);
        let said = repo.says(0, &["wait", "dropped"]);
        assert_eq!(repo.branches(), "leasehold/seen");
        repo.sh(said.split('`').nth(1).unwrap());
        assert_eq!(repo.changes("leasehold/dropped"), "A dropped");
    });
}

#[test]
fn a_merge_needs_a_worker_at_the_repository() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        assert_has(repo.says(1, &["add", "--merge", "true"]), "no worker is running on");
        repo.add("fix", &["--wait"], "touch new");
        assert_has(repo.says(1, &["merge", "fix"]), "it ran in a clone on server");
    });
}

#[test]
fn a_worker_that_sees_the_checkout_uses_it() {
    on_laptop(|repo| {
        let remotes = format!("{}/", repo.bench.file("git").display());
        let _server = repo.bench.worker_on("server", &[], &["--allow-repository", &remotes]);
        let id = repo.add("fix", &[], "touch new");
        repo.bench.until_all("completed");
        assert_eq!(
            (repo.changes("leasehold/fix"), repo.worktree(&id).remote),
            ("A new".into(), None)
        );
    });
}

#[test]
fn a_task_waits_for_a_worker_that_may_and_can_clone() {
    on_laptop(|repo| {
        let _strict = repo.bench.worker_on("strict", &["repo"], &[]);
        repo.until_printed(&["workers"], "strict");
        let add = ["add", "--worktree", "-n", "fix", "--", "sh", "-c", "touch new"];
        assert_has(repo.says(0, &add), "no worker may clone");
        repo.until_printed(&["why", "fix"], "add that URL to `repositories`");
        let remotes = format!("{}/", repo.bench.file("git").display());
        let _cut_off =
            repo.bench.worker_on("cut", &["repo", "git"], &["--allow-repository", &remotes]);
        repo.until_printed(&["why", "fix"], "on cut: cannot fetch");
        let _server = repo.server("server", &[]);
        repo.run(&["wait", "fix"]);
        assert_eq!(repo.changes("leasehold/fix"), "A new");
    });
}

#[test]
fn an_agent_does_not_start_where_its_check_cannot_run() {
    on_laptop(|repo| {
        let _bare = repo.server("bare", &[]);
        let agent =
            ["agent", "claude", "--allow-command", "claude", "-n", "fix", "hostname >>~/ran"];
        repo.run(&[&agent[..], &["--setup", "true", "--check", "tool run"]].concat());
        repo.until_printed(&["why", "fix"], r#"on bare: there is no program "tool" for the check"#);
        repo.bench.install("server", "tool", "true");
        let _server = repo.server("server", &[]);
        repo.run(&["wait", "fix"]);
        assert_eq!(repo.sh("cat ~/ran"), "server");
    });
}

#[test]
fn commits_beyond_the_size_limit_are_not_lost() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let large = "head -c 34000000 /dev/urandom >large";
        repo.add("large", &[], large);
        assert_has(repo.says(1, &["wait", "large"]), "its branch stays on server");
        repo.until_no_trees();
        repo.sh(
            "git fetch -q ~/server/state/repositories/*/ leasehold/large:large; git merge -q large",
        );
        assert_has(repo.says(1, &["add", "--worktree", "true"]), "push the branch first");
    });
}

#[test]
fn an_import_checks_objects_and_counts_only_for_the_submitter() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let tree = r#"$(printf '100644 blob %s\t.GIT\n' $(git rev-parse HEAD:a) | git mktree)"#;
        let hidden = format!("git commit-tree -p HEAD -m hidden {tree}");
        repo.add("bad", &[], &format!("git update-ref HEAD $(git commit-tree -p $({hidden}) -m top HEAD^{{tree}}); touch new"));
        assert_has(repo.says(1, &["wait", "bad"]), "cannot import the branch");

        repo.add("good", &[], "touch new");
        repo.until_printed(&["show", "good"], "state: ready");
        repo.sh("git clone -q -b main ~/git/shop.git ~/bobs; mv ~/repo ~/away");
        let mut bob = repo.program(&["wait", "good"]);
        bob.current_dir(repo.bench.file("bobs")).env("LEASEHOLD_SUBMITTER", "bob");
        assert_has(exits(0, &mut bob).1, "imported leasehold/good");
        let mut elsewhere = repo.program(&["wait", "--all"]);
        assert_has(exits(0, elsewhere.current_dir("/")).1, "2 results not imported");
        let mut moved = repo.program(&["wait", "good"]);
        assert_has(
            exits(0, moved.current_dir(repo.bench.file("away"))).1,
            "imported leasehold/good",
        );
    });
}

#[test]
fn a_schedule_starts_from_what_the_remote_has_then() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let add = [
            "schedule",
            "add",
            "nightly",
            "0 3 * * *",
            "--worktree",
            "--",
            "sh",
            "-c",
            "cp later seen",
        ];
        assert_has(repo.says(0, &add), "from the branch main there, without your unpushed commits");
        repo.sh("touch later; git add .; git commit -qm later; git push -q origin main");
        let id = repo.run(&["schedule", "run", "nightly"]);
        repo.run(&["wait", &id]);
        assert_eq!(repo.changes(&repo.worktree(&id).branch.unwrap()), "A seen");
    });
}

#[test]
fn a_command_gets_the_projects_setup_only_in_a_clone() {
    on_laptop(|repo| {
        repo.run(&["init", "--no-try", "--check", "true", "--setup", "echo ready >ready.log"]);
        let _server = repo.server("server", &["--advertise", "server"]);
        let add = ["add", "--worktree", "--wait", "--needs", "server", "--", "cat", "ready.log"];
        assert_has(repo.says(0, &add), "after `echo ready >ready.log`");
        repo.add("here", &["--needs", "laptop"], "test ! -e ready.log");
        repo.worker(&["--advertise", "laptop", "--until-empty"]).leaves_with(0);
        repo.run(&["wait", "here"]);
        repo.sh("echo \"setup = 'false'\" >.leasehold.toml");
        assert_has(repo.says(0, &["add", "--worktree", "true"]), "does not get the setup command");
        assert_has(
            repo.says(0, &["add", "true"]),
            "with --worktree it runs in a worker's own clone",
        );
    });
}

#[test]
fn a_colleague_discards_the_only_copy_of_a_result_only_on_purpose() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let id = repo.add("one", &[], "touch one");
        repo.add("todo", &["--each", "n=1"], "touch {n}");
        repo.bench.until_all("completed");
        let bob = |code, words: &[&str]| {
            exits(code, repo.program(words).env("LEASEHOLD_SUBMITTER", "bob")).1
        };
        for (code, word) in [(1, "one"), (0, "todo"), (0, "*")] {
            assert_has(bob(code, &["discard", word]), "the only copy");
        }
        bob(0, &["prune"]);
        assert_eq!(["one", "todo.1"].map(|name| repo.state(name)), ["not_imported"; 2]);
        assert!(!repo.run(&["report"]).contains("leasehold/"));
        bob(0, &["discard", &id]);
        bob(0, &["discard", "todo", "--submitter", "*"]);
        assert_eq!(["one", "todo.1"].map(|name| repo.state(name)), ["discarded"; 2]);
    });
}

#[test]
fn each_tree_has_the_base_branch_of_its_own_submit() {
    on_laptop(|repo| {
        let _server = repo.server("server", &["-j", "2"]);
        let look = "git rev-parse main >seen; git fsck --no-dangling";
        repo.add("early", &[], &format!("{}; {look}", gate("early")));
        until(|| check(repo.bench.file("early").exists(), "it has not started"));
        repo.sh("git commit -q --allow-empty -m later");
        repo.add("late", &["--wait"], look);
        repo.add("stacked", &["--wait", "--base-task", "late"], "git rev-parse main >also");
        repo.sh("touch ~/early.go");
        repo.run(&["wait", "early"]);
        assert_eq!(
            repo.sh("git show leasehold/early:seen leasehold/late:seen leasehold/stacked:also"),
            repo.sh("git rev-parse main~ main main")
        );
    });
}

#[test]
fn a_reply_resolves_a_conflict_with_unpushed_commits() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let allow = ["--allow-command", "claude", "--wait"];
        repo.run(&[&["agent", "claude", "-n", "fix", "echo agent >a"], &allow[..]].concat());
        repo.sh("echo mine >a; touch other; git add .; git commit -qm mine");
        let report = repo.run(&["report"]);
        assert_has(&report, "leasehold reply fix 'Merge main, and resolve any conflicts'");
        assert_has(&report, "git merge leasehold/fix");
        assert!(!report.contains("leasehold merge"), "{report}");

        repo.run(&[&["reply", "fix", "git merge main; echo both >a"], &allow[..]].concat());
        assert_eq!(repo.state("fix"), "open");
        assert_eq!(repo.show("fix")["worktree"]["stat"]["files"], 1, "`other` is not its work");
        assert_eq!(repo.sh("git merge -q --ff-only leasehold/fix; cat a"), "both");
    });
}

#[test]
fn a_remote_matches_through_an_ssh_alias_or_a_rewritten_url() {
    on_laptop(|repo| {
        let real = "git@git.example:team/shop.git";
        let remotes = repo.bench.file("git").display().to_string();
        repo.bench.install(
            "laptop",
            "ssh",
            r#"test "$*" = '-G git@work' && echo hostname git.example"#,
        );
        repo.sh("git remote set-url origin git@work:team/shop.git");
        let run = |words: &[&str]| {
            exits(0, repo.program(words).env("GIT_SSH", repo.bench.file("laptop/bin/ssh")))
        };
        let add = |name| run(&["add", "--worktree", "-n", name, "--", "sh", "-c", "touch new"]).1;
        add("before");
        let rewrite = format!("url.{remotes}/.insteadOf git@git.example:team/");
        repo.sh(&format!("git config --global {rewrite}"));
        let allow = ["--allow-repository", "git@git.example:team/"];
        let _server = repo.bench.worker_on("server", &["repo"], &allow);
        assert_has(run(&["wait", "before"]).1, "imported leasehold/before");
        assert_has(add("alias"), &format!("clone of {real}"));
        assert_has(run(&["wait", "alias"]).1, "imported leasehold/alias");
        repo.sh(&format!("git remote set-url origin {real}"));
        add("rewritten");
        assert_has(run(&["wait", "rewritten"]).1, "imported leasehold/rewritten");
    });
}

#[test]
fn a_bundle_on_its_way_holds_up_no_other_task() {
    for way in [Way::Down, Way::Up] {
        on_laptop(|repo| {
            if repo.bench.place.url.starts_with("sqlite:") {
                return;
            }
            let proxy = Proxy::to(&repo.bench.place.url);
            let _server = repo.server("server", &["-j", "2", "--store", &proxy.url]);
            proxy.stall_large(way);
            repo.sh("head -c 1000000 /dev/urandom >out; git add .; git commit -qm out");
            repo.add("large", &[], "head -c 1000000 /dev/urandom >back");
            until(|| check(proxy.is_holding_data(), "no transfer has stalled"));
            repo.run(&["add", "--wait", "--cwd", "/", "true"]);
            proxy.speak_again();
            assert_has(repo.says(0, &["wait", "large"]), "imported leasehold/large");
        });
    }
}

#[test]
fn variables_in_a_shared_store_get_a_warning() {
    let warns = |repo: &Repo<'_>, line: &str| {
        let said = repo.says(0, &Vec::from_iter(line.split(' ')));
        assert!(!said.contains("hush"), "{said}");
        said.contains("can read the values of --env")
    };
    super::support::in_repo(|repo| assert!(!warns(repo, "add --env A=hush true")));
    on_laptop(|repo| {
        assert!(!warns(repo, "add -n plain true"));
        for line in [
            "add --env A=hush true",
            "add --env A=hush --each n=1,2 true {n}",
            "agent claude --allow-command claude --env A=hush go",
            "submit command --env A=hush -- true",
            "edit plain --env A=hush",
            "schedule add nightly @daily --env A=hush -- true",
            "schedule edit nightly --env B=hush",
        ] {
            assert!(warns(repo, line), "{line}");
        }
        repo.run(&["cancel", "plain"]);
        assert!(warns(repo, "retry plain --env A=hush"));
    });
}

#[test]
fn advice_after_a_red_base_suits_a_clone() {
    on_laptop(|repo| {
        let _server = repo.server("server", &[]);
        let agent = ["agent", "claude", "--allow-command", "claude", "--backoff", "1ms", "--wait"];
        let check = ["--check", "git rev-parse main >>~/seen; false", "--setup", "true"];
        repo.says(1, &[&agent[..], &check, &["touch new"]].concat());
        assert_eq!(repo.sh("sort -u ~/seen"), repo.sh("git rev-parse main"), "also on the base");
        let report = repo.run(&["report"]);
        assert_has(&report, " 'Merge main, and resolve any conflicts'");
        assert!(!report.contains("leasehold merge"), "{report}");
    });
}
