//! Discards of stacked results that need each other after replies.

use super::support::{MERGED, Repo, assert_has, in_repo};

/// `tax` needs `price`, and each has had a reply that changed its line. Their lines are next to each other.
fn price_and_tax(repo: &Repo) {
    repo.commit("echo '! grep -q tax a || grep -q price a' >check");
    repo.stacked("price", &["--check", "sh check"], "echo price 1 >>a");
    repo.stacked("tax", &["--check", "sh check", "--after-task", "price"], "echo tax 1 >>a");
    repo.work();
    repo.replied("tax", "sed -i 's/tax 1/tax 2/' a");
    repo.replied("price", "sed -i 's/price 1/price 2/' a");
}

#[test]
fn the_advice_for_a_blocked_discard_works_after_replies() {
    in_repo(|repo| {
        price_and_tax(repo);
        repo.run(&["discard", "price"]);
        repo.work();
        let advice = repo.problem("price");
        let commands = advice.split('`').skip(1).step_by(2);
        for command in commands.filter(|it| !it.starts_with("leasehold merge")) {
            repo.run(&Vec::from_iter(command.split(' ').skip(1)));
            repo.work();
        }
        assert_eq!(["price", "tax"].map(|name| repo.state(name)), ["discarded"; 2]);
    });
}

/// The three turns of `limit` and `raise` have changed one line in turn, so that neither can leave alone.
fn entangled(repo: &Repo) {
    repo.stacked("limit", &[], "echo 5 >limit; touch first");
    repo.stacked("raise", &["--after-task", "limit"], "echo 7 >limit");
    repo.stacked("other", &[], "touch other");
    repo.work();
    repo.replied("limit", "echo 7 words >limit; touch second");
}

#[test]
fn results_that_need_each_other_leave_and_return_together() {
    in_repo(|repo| {
        entangled(repo);
        for name in ["limit", "raise"] {
            repo.run(&["discard", name]);
            repo.work();
            assert_has(repo.problem(name), "not discarded");
        }
        assert_eq!(repo.merged_file("limit"), "7 words");
        repo.run(&["discard", "limit", "raise"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A other");
        repo.run(&["merge", "raise", "limit"]);
        repo.work();
        assert_eq!((repo.merged_file("limit"), repo.agent_runs()), ("7 words".into(), 4));
    });
}

#[test]
fn a_result_comes_back_alone_from_a_shared_revert() {
    in_repo(|repo| {
        price_and_tax(repo);
        repo.sh(&format!("git branch pushed {MERGED}"));
        repo.stacked("other", &[], "touch other");
        repo.work();
        repo.replied("price", "touch more");
        repo.run(&["discard", "price", "tax"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "A other");
        repo.run(&["merge", "price"]);
        repo.work();
        assert_eq!(repo.changes(MERGED), "M a A more A other");
        assert_eq!([repo.merged_file("a"), repo.state("tax")], ["a price 2", "discarded"]);
    });
}
