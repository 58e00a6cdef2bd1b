//! Clones with `--filter`, which lack the files of the commits that a pull has skipped.

use crate::worktrees::support::{MERGED, Repo, assert_has, in_repo};

/// Runs a test in each kind of partial clone of `~/origin`.
fn in_partial_clones(test: impl Fn(&Repo<'_>) + Sync) {
    for options in ["--filter=tree:0", "--filter=blob:none", "--filter=blob:none --sparse"] {
        in_repo(|repo| {
            repo.sh(&format!(
                "git config --global user.name t; git config --global user.email t@example.com
                 git config uploadpack.allowFilter true
                 cd; mv repo origin; git clone -q {options} file://$HOME/origin repo"
            ));
            test(repo);
        });
    }
}

impl Repo<'_> {
    /// Pulls the commits of a script, and two later ones.
    fn pull_after(&self, script: &str) {
        self.sh(&format!(
            "cd ~/origin; {script}
             for n in 1 2; do echo $n >>sub/b; echo $n >>a; git commit -qam $n; done
             cd ~/repo; git pull -q"
        ));
    }
}

#[test]
fn results_are_merged_and_discarded_after_a_pull_without_a_fetch() {
    in_partial_clones(|repo| {
        repo.complete("x", &["--merge"], "echo x >x");
        repo.complete("y", &[], "echo y >y");
        repo.pull_after("true");
        repo.sh("mv ~/origin ~/away");
        repo.run(&["merge", "y"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A x A y");
        repo.sh("mv ~/away ~/origin");
        repo.pull_after("true");
        repo.run(&["discard", "x"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A y");
    });
}

#[test]
fn a_squash_in_the_middle_of_a_pull_is_recognized() {
    in_partial_clones(|repo| {
        repo.complete("whole", &["--merge"], "seq 10 >whole");
        repo.complete("part", &["--merge"], "seq 20 30 >one; seq 40 45 >two");
        repo.complete("open", &["--merge"], "echo open >open");
        repo.pull_after("seq 10 >whole; seq 20 30 >one; git add .; git commit -qm squash");
        assert_eq!(["whole", "open"].map(|name| repo.state(name)), ["taken", "merged"]);
        assert_has(repo.problem("part"), "main has some of its lines, and differs in two;");
    });
}
