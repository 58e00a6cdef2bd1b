//! A seeded week in two repositories with the same names, compared with a model of their files.

use std::collections::BTreeMap;
use std::fs;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use testkit::bench::on_sqlite;

use super::merging::KEEP_BOTH;
use super::support::{MERGED, Repo};

const CHECK: &str = "git log -1 --format=%T >>~/passed";
/// Both sides of a conflict may include a line that one of them has removed.
const DROP_REMOVED: &str = "for n in $(grep '[0-9]' a); do test -e f$n || sed -i /^$n$/d a; done";

struct Dice(TestRunner);

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        (0..sides).new_tree(&mut self.0).unwrap().current()
    }

    fn pick(&mut self, items: impl Iterator<Item = usize>) -> Option<usize> {
        let items = Vec::from_iter(items);
        items.get(self.roll(items.len().max(1))).copied()
    }
}

/// The lines of the file `fN` of each item. Two of three items also have their number in the shared file `a`.
type Files = BTreeMap<usize, Vec<String>>;

struct Project<'a> {
    repo: Repo<'a>,
    name: &'static str,
    items: usize,
    main: Files,
    merged: Files,
    discarded: Files,
    /// The items whose tasks a prune may have removed.
    pruned: Vec<usize>,
}

impl Project<'_> {
    fn run(&self, words: &[&str]) {
        println!("{}: {words:?}", self.name);
        self.repo.run(words);
    }

    fn git(&self, script: &str) {
        println!("{}: {script}", self.name);
        self.repo.sh(script);
        self.assert_files("main", &self.main);
    }

    fn assert_files(&self, branch: &str, files: &Files) {
        let lines = files
            .iter()
            .flat_map(|(n, lines)| lines.iter().map(move |line| format!("f{n}:{line}")));
        let shared = files.keys().filter(|n| *n % 3 > 0).map(|n| format!("a:{n}"));
        let mut expected = Vec::from_iter(lines.chain(shared).chain(["a:a".into()]));
        expected.sort();
        let found = self
            .repo
            .sh(&format!("git grep . {branch} -- a 'f*' | cut -d: -f2- | LC_ALL=C sort | xargs"));
        let graph = || self.repo.sh("git log --graph --oneline --decorate --all");
        assert_eq!(
            found,
            expected.join(" "),
            "{branch}\n{}\n{}",
            self.repo.run(&["report"]),
            graph()
        );
    }

    fn work(&self) {
        self.repo.work_in_order();
        self.assert_files(MERGED, &self.merged);
        let unchecked = format!("git log -g --format=%T {MERGED} | grep -vxFf ~/passed || true");
        assert_eq!(self.repo.sh(&unchecked), "");
    }

    fn night(&mut self, dice: &mut Dice) {
        for _ in 0..=dice.roll(2) {
            self.items += 1;
            self.merged.insert(
                self.items,
                Vec::from_iter((1..=5).map(|line| format!("{}.{line}", self.items))),
            );
        }
        let item = |n| {
            let (bullet, shared) = (["-", "1.", "-  [ ]"][dice.roll(3)], ["", "a", "a"][n % 3]);
            format!(
                "{bullet} ; echo {n} | tee -a {shared} ~/paid-$PROJECT; seq -f {n}.%g 5 >f{n}\n"
            )
        };
        fs::write(self.repo.bench.file("TODO.md"), String::from_iter((1..=self.items).map(item)))
            .unwrap();
        let (squash, project) =
            (format!("--{}", self.name), format!("--env=PROJECT={}", self.name));
        let words = Vec::from_iter(
            "agent claude --name todo --merge --append --each ../TODO.md".split(' '),
        );
        self.run(&[&words[..], &[&squash, &project, "--check", CHECK, ": {line}"]].concat());
        self.work();
        assert_eq!(
            self.repo.sh(&format!("sort -n ~/paid-{}", self.name)),
            self.repo.sh(&format!("seq {}", self.items))
        );
    }

    fn review(&mut self, dice: &mut Dice) {
        let project = format!("--env=PROJECT={}", self.name);
        let untaken = self.merged.keys().copied().filter(|n| !self.main.contains_key(n));
        let stored = self.merged.keys().copied().filter(|n| !self.pruned.contains(n));
        match dice.roll(4) {
            0 | 1 if let Some(n) = dice.pick(self.discarded.keys().copied()) => {
                self.run(&["merge", &format!("todo.{n}"), &project]);
                self.merged.extend(self.discarded.remove_entry(&n));
            }
            1..=2 if let Some(n) = dice.pick(untaken) => {
                self.run(&["discard", &format!("todo.{n}"), &project]);
                self.discarded.extend(self.merged.remove_entry(&n));
            }
            3 if let Some(n) = dice.pick(stored) => {
                self.run(&[
                    "reply",
                    &format!("todo.{n}"),
                    &project,
                    &format!("sed -i '1s/$/+/' f{n}"),
                ]);
                self.merged.get_mut(&n).unwrap()[0].push('+');
            }
            _ => self.run(&["merge", "todo", &project]),
        }
        self.work();
    }

    fn take(&mut self, dice: &mut Dice) {
        let Some(n) = dice.pick(self.merged.keys().copied().filter(|n| !self.main.contains_key(n)))
        else {
            return;
        };
        // An amended merge commit would lose the user's own edit in a rebase.
        let is_plain = self.repo.sh(&format!("git log -1 --format=%P {MERGED} | wc -w")) == "1";
        let (merge, commit, corrects) = match dice.roll(6) {
            0 => ("--squash", "git commit -qam all", true),
            1 => ("--squash", "git commit -qa --no-edit", dice.roll(2) == 0),
            2 if is_plain => ("--ff-only", "git commit -qa --amend --no-edit --allow-empty", true),
            2 | 3 => ("--no-edit", "true", false),
            _ => return,
        };
        self.merged.get_mut(&n).unwrap()[4].extend(corrects.then_some('x'));
        self.main.clone_from(&self.merged);
        self.git(&format!(
            "git merge -q {merge} {MERGED}; ! {corrects} || sed -i '5s/$/x/' f{n}; {commit}"
        ));
    }

    fn day(&mut self, dice: &mut Dice) {
        let settled = self.main.keys().copied().filter(|n| self.merged.get(n) == self.main.get(n));
        if let Some(n) = dice.pick(settled).filter(|_| dice.roll(4) == 0) {
            self.main.remove(&n);
            self.merged.remove(&n);
            self.git(&format!("git rm -q f{n}; sed -i '/^{n}$/d' a; git commit -qam 'Revert {n}'"));
        }
        let colleague =
            "git switch -q upstream; echo more >>sub/b; git commit -qam other; git switch -q main";
        match dice.roll(5) {
            0 | 1 => self.git(&format!("{colleague}; git pull -q --rebase . upstream")),
            2 => self.git(&format!("{colleague}; git pull -q --no-rebase --no-edit . upstream")),
            3 => self.git("git branch -f upstream main"),
            _ => {}
        }
    }
}

fn play(seed: u64) {
    on_sqlite(|bench| {
        println!("WEEK_SEED={seed}");
        let dice = &mut Dice(TestRunner::new(Config {
            rng_seed: RngSeed::Fixed(seed),
            ..Config::default()
        }));
        let mut projects = ["squash", "no-squash"].map(|name| {
            let (repo, [main, merged, discarded]) = (Repo::named(bench, name), Default::default());
            repo.with_identity();
            repo.repairs_with(&format!("{KEEP_BOTH}; {DROP_REMOVED}"));
            repo.sh("git branch upstream");
            Project { repo, name, items: 0, main, merged, discarded, pruned: Vec::new() }
        });
        for _ in 0..2 * 7 {
            let [project, other] = &mut projects;
            let untouched = other.repo.sh("git for-each-ref");
            project.night(dice);
            project.review(dice);
            project.take(dice);
            project.day(dice);
            if dice.roll(5) == 0 {
                project.run(&["prune"]);
                for project in [project, &mut *other] {
                    project.pruned.extend(project.main.keys());
                    project.discarded.clear();
                }
            }
            assert_eq!(other.repo.sh("git for-each-ref"), untouched);
            projects.reverse();
        }
    });
}

#[test]
fn a_week_pays_for_each_item_once_and_keeps_what_the_user_has_decided() {
    match std::env::var("WEEK_SEED") {
        Ok(seed) => play(seed.parse().unwrap()),
        Err(_) => (1..=testkit::repeats(4) as u64).for_each(play),
    }
}
