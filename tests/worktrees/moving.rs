//! A queue in another state directory, or in another home.

use crate::worktrees::support::{Repo, assert_has, in_repo};

/// Runs a script as the user whose home is `~/HOME`, with the default store. Returns both outputs.
#[track_caller]
fn as_user(repo: &Repo<'_>, home: &str, script: &str) -> String {
    let program = env!("CARGO_BIN_EXE_leasehold");
    repo.sh(&format!(
        "exec 2>&1; unset LEASEHOLD_STORE LEASEHOLD_STATE_DIR XDG_STATE_HOME; HOME=~/{home}; mkdir -p ~; cd
         lh() {{ '{program}' \"$@\"; }}; work() {{ lh worker --once -j 9 --log error; }}; {script}"
    ))
}

/// A kept worktree, a failure, a batch, a task with a worktree, and a schedule. Each of the last four appends to `~/seen`.
fn fill(repo: &Repo<'_>) {
    as_user(
        repo,
        "old",
        r#"cp -a ../repo .; cd repo; export A=a MY_KEY=k
           lh add -n kept --worktree 'mkdir target; touch result.log; echo $PWD >target/app.pth'
           lh add -n failed 'test -e ~/go && echo retry $A >>~/seen'; work; touch ~/go
           lh add --each n=1,2 "echo batch \$A\$MY_KEY >>$HOME/seen; : {n}"
           lh add --worktree 'echo tree $A >>~/seen'
           lh schedule add s @yearly 'echo schedule $A$MY_KEY >>~/seen'"#,
    );
}

const RUN_ALL: &str =
    "{ lh retry failed; lh schedule run s; } >/dev/null 2>&1; work; sort ~/seen | xargs";
const UNCHANGED: &str = "batch ak batch ak retry a schedule a tree a";
/// The kept tree is known to git, imports its own code, and can be committed and removed.
const USE_TREE: &str = r#"tree=$(dirname "${XDG_STATE_HOME:-$HOME/.local/state}"/leasehold/worktrees/*/result.log)
    git -C repo worktree list | grep "$tree"; grep -x "$tree" "$tree/target/app.pth"
    test -z "$(git -C "$tree" status --porcelain 2>&1)"; touch "$tree/late"
    lh clean --worktrees; test ! -e "$tree"; git -C repo show leasehold/kept:late"#;

#[test]
fn a_moved_or_copied_state_directory_needs_no_command() {
    for how in ["mv", "cp -a"] {
        in_repo(|repo| {
            fill(repo);
            let original = "find .local -type f -exec cksum {} + | sort";
            let before = as_user(
                repo,
                "old",
                &format!("{how} .local/state new; git -C repo worktree prune; {original}"),
            );
            let there =
                |script| as_user(repo, "old", &format!("export XDG_STATE_HOME=~/new; {script}"));
            assert_eq!(there(RUN_ALL), UNCHANGED);
            assert_eq!(there("find new -name '*.secrets'"), "");
            there(USE_TREE);
            assert_eq!(as_user(repo, "old", original), before);
        });
    }
}

#[test]
fn a_queue_in_another_home_waits_for_relocate() {
    in_repo(|repo| {
        fill(repo);
        repo.sh("mv ~/old ~/new");
        assert_has(as_user(repo, "new", "work; lh pause --list"), "leasehold relocate");
        assert_has(as_user(repo, "new", "A=other lh relocate"), "in 5 tasks and 1 schedule");
        assert_eq!(as_user(repo, "new", "lh relocate"), "nothing needs repair");
        assert_eq!(as_user(repo, "new", RUN_ALL), UNCHANGED);
        as_user(repo, "new", USE_TREE);
    });
}

#[test]
fn a_backup_runs_on_a_new_machine_after_one_command() {
    in_repo(|repo| {
        fill(repo);
        as_user(
            repo,
            "old",
            "mkdir ../new; lh backup ../new/backup; mv go ../new; mv repo ../new/app; rm -r ../old",
        );
        let said = as_user(repo, "new", "lh restore backup");
        for part in ["lost environment of 3 tasks and 1 schedule", "--moved", "lacks 1 worktree"] {
            assert_has(&said, part);
        }
        as_user(repo, "new", "A=b MY_KEY=c lh relocate --moved ~/repo app; lh resume");
        let seen = as_user(repo, "new", &format!("export A=d; {RUN_ALL}; test ! -e ../old"));
        assert_eq!(seen, "batch bc batch bc retry d schedule b tree b");
    });
}

#[test]
fn a_copied_home_waits_until_its_projects_are_usable() {
    in_repo(|repo| {
        let fill = "cp -a ../repo .; cd repo; mkdir -p .venv/bin; echo $PWD >.venv/bin/activate; lh add touch ran";
        as_user(repo, "old", &format!("{fill}; cp -a ~ ~/../new"));
        assert_has(as_user(repo, "new", "work; ! lh relocate"), "1 task would still run in");
        let said = as_user(repo, "new", "work; ! lh relocate --moved $(dirname ~)/old ~");
        assert_has(said, "the virtual environment of 1 task still has the old paths");
        assert_has(
            as_user(repo, "new", "rm -r repo/.venv; lh relocate; work; echo ../*/repo/ran"),
            "../new/repo/ran",
        );
    });
}

#[test]
fn the_scripts_of_a_tree_still_start_at_a_path_with_a_space() {
    in_repo(|repo| {
        let script = r##"cp -a ../repo .; cd repo
            lh add --worktree 'mkdir -p target/bin; touch a.log; cd target/bin; ln -s /bin/sh python
                printf "#!$PWD/python\n" >tool; chmod +x tool'
            work; cd; mv .local/state "a b"; export XDG_STATE_HOME="$HOME/a b"; lh relocate
            cd "a b"/leasehold/worktrees/*/target/bin; ln -sf /bin/echo python; ./tool started"##;
        assert_has(as_user(repo, "old", script), "./tool started");
    });
}
