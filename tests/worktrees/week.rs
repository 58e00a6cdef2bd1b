//! A seeded week of `todo`, and one of `agent --append` in two repositories with the same names, compared with a model of their
//! files. After every step, all views must agree on where the work stands.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::RangeInclusive;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use testkit::bench::on_sqlite;

use super::merging::KEEP_BOTH;
use super::states::ends_with;
use super::support::{MERGED, PULL_REQUEST, Repo};
use super::views::{items, text};
use crate::serve::client::Server;

/// Notes the files that it has seen.
const CHECK: &str = "(export GIT_INDEX_FILE=~/index-$$; git add -A; git write-tree >>~/passed)";
/// Both sides of a conflict may include a line that one of them has removed.
const DROP_REMOVED: &str = "for n in $(grep '[0-9]' a); do test -e f$n || sed -i /^$n$/d a; done";

const STACK: &str = "stack";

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

/// The script of an item.
fn script(n: usize) -> String {
    let shared = ["", "a", "a"][n % 3];
    format!("echo {n} | tee -a {shared} ~/paid-$PROJECT; seq -f {n}.%g 5 >f{n}")
}

struct Project<'a> {
    repo: Repo<'a>,
    name: &'static str,
    items: usize,
    mishaps: usize,
    main: Files,
    merged: Files,
    discarded: Files,
    /// The items whose tasks a prune may have removed.
    pruned: Vec<usize>,
    /// The numbers that an edit of the list has withdrawn.
    withdrawn: Vec<usize>,
    /// How many more days a pull request stays open.
    open_days: usize,
    /// The item that each one needs.
    needs: BTreeMap<usize, usize>,
    /// The taken item that each one removes again.
    undone: BTreeMap<usize, usize>,
    /// What the open pull request has.
    requested: Files,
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
        let is_checked = format!(
            "git diff --quiet main {MERGED} || git log -1 --format=%T {MERGED} | grep -xFf ~/passed"
        );
        self.repo.sh(&is_checked);
    }

    /// Asks the lists about everything, and the other views about one task.
    fn look(&self, server: &Server, dice: &mut Dice) {
        let (report, tasks) = self.repo.assert_lists_agree();
        let untaken = self.merged.iter().filter(|(n, lines)| self.main.get(n) != Some(lines));
        let untaken = BTreeSet::from_iter(untaken.map(|(n, _)| format!("todo.{n}")));
        let mut ready = self.repo.ready(&report);
        ready.retain(|name| name.starts_with("todo."));
        assert_eq!(ready, untaken, "{}", self.repo.run(&["report"]));
        self.assert_merge_is_as_listed(&report);
        if let Some(index) = dice.pick(0..tasks.len()) {
            self.repo.assert_views_agree(server, &tasks[index]);
        }
    }

    /// If the report advises `git merge`, that changes the files of the listed results, and no others.
    fn assert_merge_is_as_listed(&self, report: &serde_json::Value) {
        let is_own = |it: &&serde_json::Value| it["repository"] == self.repo.root.to_str().unwrap();
        let branch = items(&report["merged_branches"]).iter().find(is_own);
        let Some(branch) = branch.filter(|it| it["can_be_taken"] == true) else { return };
        let names = items(&branch["results"]).iter().map(|result| text(&result["name"]));
        let listed = names.filter_map(|name| name.strip_prefix("todo.")?.parse::<usize>().ok());
        let mut expected = self.main.clone();
        for n in listed {
            expected.insert(n, self.merged[&n].clone());
            expected.retain(|other, _| self.undone.get(&n) != Some(other));
        }
        self.assert_files(
            &self.repo.sh(&format!("git merge-tree --write-tree main {MERGED}")),
            &expected,
        );
    }

    /// Work beside the list goes wrong. Its files are not part of the model.
    fn mishap(&mut self, dice: &mut Dice) {
        self.mishaps += 1;
        let name = format!("side-{}-{}", self.name, self.mishaps);
        let check = format!("{CHECK}; test ! -e ~/red -a ! -e bad");
        let script = match dice.roll(5) {
            0 => ends_with("question"),
            1 => format!("touch ~/red; {}", ends_with("blocked")),
            2 => "touch bad".into(),
            3 => format!("echo 'it.skip(\"a\", f)' >{name}.test.js"),
            _ => "true".into(),
        };
        let script = format!("touch {name}; {script}");
        let stack = if self.name == STACK { "--stack" } else { "--no-stack" };
        let words = ["agent", "claude", "-n", &name, stack, "--max-failures=1", "--check", &check];
        self.run(&[&words[..], &[&script]].concat());
        self.repo.work_in_order();
        self.repo.sh("rm -f ~/red");
    }

    /// Runs one of the advised commands for each mishap that is still open, and for each item that the user has reverted.
    fn follow_advice(&mut self, dice: &mut Dice) {
        let report = self.repo.json(&["report"]);
        for task in ["attention", "done"].iter().flat_map(|list| items(&report[list])) {
            let is_own = task["worktree"]["repository"] == self.repo.root.to_str().unwrap();
            let is_item = text(&task["name"]).starts_with("todo.");
            // `take` follows the advice for the merged branch, and the model lacks an item that is merged again.
            let commands = items(&task["work"]["next"]).iter().map(text).filter(|command| {
                !(command.contains(MERGED) || is_item && command.starts_with("leasehold merge"))
            });
            let commands = Vec::from_iter(commands.filter(|_| is_own));
            if let Some(index) = dice.pick(0..commands.len()) {
                self.repo.follow(
                    commands[index],
                    "rm -f bad side-*.js; echo mended >>sub/mended-$LEASEHOLD_TASK_ID",
                );
            }
        }
        self.repo.work_in_order();
    }

    /// The line of an item for `todo`. It fails without the item before it, if that is from the same night.
    fn item(&self, bullet: &str, n: usize) -> String {
        let guard = self.needs.get(&n).map(|needed| format!("test -e f{needed} || exit; "));
        let undo = self.undone.get(&n).map(|old| format!("rm f{old}; sed -i /^{old}$/d a; "));
        format!(
            "{bullet} ; {}{}{}\n",
            guard.unwrap_or_default(),
            undo.unwrap_or_default(),
            script(n)
        )
    }

    fn add_item(&mut self) {
        self.items += 1;
        let lines = (1..=5).map(|line| format!("{}.{line}", self.items));
        self.merged.insert(self.items, lines.collect());
    }

    fn night(&mut self, dice: &mut Dice) {
        if self.name == STACK {
            self.queue_with_todo(dice);
        } else {
            self.queue_with_agent(dice);
        }
        self.work();
        let paid = (1..=self.items).filter(|n| !self.withdrawn.contains(n));
        assert_eq!(
            self.repo.sh(&format!("sort -n ~/paid-{}", self.name)),
            Vec::from_iter(paid.map(|n| n.to_string())).join("\n")
        );
    }

    /// Ticks, keeps or deletes each earlier item. Tonight's list may get a draft first, which is then reworded or ticked.
    fn queue_with_todo(&mut self, dice: &mut Dice) {
        let mut list = String::new();
        for n in (1..=self.items).filter(|n| !self.withdrawn.contains(n)) {
            if let Some(bullet) = ["* [x]", "* [ ]"].get(dice.roll(3)) {
                list += &self.item(bullet, n);
            }
        }
        let project = format!("--env=PROJECT={}", self.name);
        let options = [&project, "--check", CHECK];
        self.run(&["pause", "--all"]);
        let mut previous = None;
        for _ in 0..=dice.roll(3) {
            if dice.roll(3) == 0 {
                self.items += 1;
                self.withdrawn.push(self.items);
                self.todo(&(list.clone() + &self.item("1. [ ]", self.items)), &options);
                list += &self.item("1. [x]", self.items).repeat(dice.roll(2));
            }
            self.add_item();
            self.needs.extend(previous.map(|needed| (self.items, needed)));
            let is_settled = |n: &usize| self.merged.get(n) == self.main.get(n);
            let old = dice.pick(self.main.keys().copied().filter(is_settled));
            if let Some(old) = old.filter(|_| dice.roll(3) == 0) {
                self.undone.insert(self.items, old);
                self.merged.remove(&old);
            }
            list += &self.item("1. [ ]", self.items);
            previous = Some(self.items);
        }
        self.todo(&list, &options);
        self.run(&["resume", "--all"]);
    }

    fn todo(&self, list: &str, options: &[&str]) {
        fs::write(self.repo.bench.file("TODO.md"), list).unwrap();
        self.run(&[&["todo", "../TODO.md", "--agent=claude"], options].concat());
    }

    fn queue_with_agent(&mut self, dice: &mut Dice) {
        for _ in 0..=dice.roll(2) {
            self.add_item();
        }
        let item = |n| format!("{} ; {}\n", ["-", "1.", "-  [ ]"][dice.roll(3)], script(n));
        fs::write(self.repo.bench.file("TODO.md"), String::from_iter((1..=self.items).map(item)))
            .unwrap();
        let (squash, project) =
            (format!("--{}", self.name), format!("--env=PROJECT={}", self.name));
        let words = Vec::from_iter(
            "agent claude --name todo --merge --append --each ../TODO.md".split(' '),
        );
        self.run(&[&words[..], &[&squash, &project, "--check", CHECK, ": {line}"]].concat());
    }

    fn review(&mut self, dice: &mut Dice) {
        let project = format!("--env=PROJECT={}", self.name);
        let is_plain = |n: &usize| !self.undone.contains_key(n);
        let untaken =
            self.merged.keys().copied().filter(|n| !self.main.contains_key(n) && is_plain(n));
        let stored = self.merged.keys().copied().filter(|n| !self.pruned.contains(n));
        match dice.roll(4) {
            0 | 1 if let Some(n) = dice.pick(self.discarded.keys().copied()) => {
                self.run(&["merge", &format!("todo.{n}"), &project]);
                self.merged.extend(self.discarded.remove_entry(&n));
            }
            1..=2 if let Some(n) = dice.pick(untaken) => {
                let name = format!("todo.{n}");
                if dice.roll(2) == 0 {
                    self.run(&["discard", &name, &project]);
                } else {
                    // Either request may win, or be refused.
                    let verbs = ["discard", "merge"]
                        .map(|verb| self.repo.program(&[verb, &name, &project]).spawn());
                    verbs.into_iter().for_each(|child| drop(child.unwrap().wait()));
                    self.repo.work_in_order();
                    if self.repo.state(&name) == "merged" {
                        return self.work();
                    }
                }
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
        let has_news = self.merged != self.main;
        if self.name == STACK && has_news && self.open_days == 0 && dice.roll(3) == 0 {
            self.open_days = 2 + dice.roll(2);
            self.run(&["diff", "--merged", "--verify"]);
            self.git(&format!("git update-ref {PULL_REQUEST} {MERGED}"));
            self.requested.clone_from(&self.merged);
        }
        if self.open_days > 0 {
            self.open_days -= 1;
            // It is squashed as it was, also with the items that were discarded meanwhile.
            if self.open_days == 0 {
                self.discarded.retain(|n, _| !self.requested.contains_key(n));
                let is_undone = |n: &usize| self.undone.values().any(|old| old == n);
                for (n, lines) in self.requested.iter().filter(|(n, _)| !is_undone(n)) {
                    self.merged.entry(*n).or_insert_with(|| lines.clone());
                }
                self.main.clone_from(&self.requested);
                self.git(&format!(
                    "git merge -q --squash {PULL_REQUEST}; git commit -qm night --allow-empty"
                ));
            }
            return;
        }
        let Some(n) = dice.pick(self.merged.keys().copied().filter(|n| !self.main.contains_key(n)))
        else {
            return;
        };
        if dice.roll(4) == 0 {
            self.main.clone_from(&self.merged);
            let work = &self.repo.show(&format!("todo.{n}"))["work"];
            assert_eq!(work["next"], serde_json::json!([format!("git merge {MERGED}")]));
            return self.git(text(&work["next"][0]));
        }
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
        if let Some(n) = dice.pick(settled).filter(|_| dice.roll(4) == 0 && self.open_days == 0) {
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

fn play<const N: usize>(seed: u64, names: [&'static str; N]) {
    on_sqlite(|bench| {
        println!("WEEK_SEED={seed}");
        let dice = &mut Dice(TestRunner::new(Config {
            rng_seed: RngSeed::Fixed(seed),
            ..Config::default()
        }));
        let mut projects = names.map(|name| {
            let (repo, [main, merged, discarded]) = (Repo::named(bench, name), Default::default());
            repo.with_identity();
            repo.repairs_with(&format!("{KEEP_BOTH}; {DROP_REMOVED}"));
            repo.sh("git branch upstream");
            Project {
                repo,
                name,
                items: 0,
                mishaps: 0,
                main,
                merged,
                discarded,
                pruned: Vec::new(),
                withdrawn: Vec::new(),
                open_days: 0,
                needs: BTreeMap::new(),
                undone: BTreeMap::new(),
                requested: Files::new(),
            }
        });
        // A page shows a state as unknown if git is slow, and the views would then disagree.
        let mut serve = bench.program(["serve", "--listen", "127.0.0.1:0"]);
        serve.env(testkit::processes::STRETCH.0, "6");
        let server = Server::of(bench, serve);
        let references = |others: &[Project<'_>]| {
            Vec::from_iter(others.iter().map(|other| other.repo.sh("git for-each-ref")))
        };
        for _ in 0..days(N) {
            let (project, others) = projects.split_first_mut().unwrap();
            let untouched = references(others);
            for step in [
                Project::mishap,
                Project::follow_advice,
                Project::night,
                Project::review,
                Project::take,
                Project::day,
            ] {
                step(project, dice);
                // Otherwise a rebuild could begin between two views.
                project.repo.work_in_order();
                project.look(&server, dice);
            }
            if dice.roll(5) == 0 {
                project.run(&["prune"]);
                for project in others.iter_mut().chain([project]) {
                    project.pruned.extend(project.main.keys());
                }
            }
            assert_eq!(references(others), untouched);
            projects.rotate_left(1);
        }
    });
}

/// The projects take turns, so each has a week. The short form plays only the first days of the first seed.
fn days(projects: usize) -> usize {
    if testkit::is_full() || std::env::var_os("WEEK_SEED").is_some() { 7 * projects } else { 3 }
}

fn seeds(count: usize) -> RangeInclusive<u64> {
    match std::env::var("WEEK_SEED") {
        Ok(seed) => seed.parse().unwrap()..=seed.parse().unwrap(),
        Err(_) => 1..=testkit::repeats(count) as u64,
    }
}

#[test]
fn a_week_pays_for_each_item_once_and_keeps_what_the_user_has_decided() {
    seeds(2).for_each(|seed| play(seed, ["squash", "no-squash"]));
}

#[test]
fn a_week_of_todo_does_so_with_dependent_items_edits_and_an_open_pull_request() {
    seeds(4).for_each(|seed| play(seed, [STACK]));
}
