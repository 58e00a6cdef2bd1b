//! Seeded random replies, discards and uptakes. Each turn adds a file with its name, and some also add that name to the file `a`.

use std::collections::{BTreeMap, BTreeSet};

use testkit::random::Chance;

use crate::worktrees::merging::KEEP_BOTH;
use crate::worktrees::support::{MERGED, PULL_REQUEST, Repo, in_repo};

/// Seeds that have found a fault.
const FORMER_FAILURES: [u64; 5] = [11, 21, 22, 26, 30];
const NAMES: [&str; 4] = ["p", "q", "r", "s"];
const MODES: [&[&str]; 3] = [&["--stack"], &["--merge", "--squash"], &["--merge", "--no-squash"]];

struct Turn {
    file: String,
    is_in_shared_file: bool,
}

struct User<'a> {
    repo: &'a Repo<'a>,
    chance: Chance,
    works: BTreeMap<&'static str, Vec<Turn>>,
}

impl User<'_> {
    /// The script of the next turn of a piece of work.
    fn next_turn(&mut self, name: &'static str) -> String {
        let turns = self.works.entry(name).or_default();
        let file = format!("{name}{}", turns.len() + 1);
        let is_in_shared_file = self.chance.below(2) == 0;
        let shared = if is_in_shared_file { "a" } else { "/dev/null" };
        let script = format!("{KEEP_BOTH}; seq -f {file}.%g 6 >{file}; echo {file} >>{shared}");
        turns.push(Turn { file, is_in_shared_file });
        script
    }

    fn state(&self, name: &str) -> String {
        self.repo.show(name)["work"]["state"].as_str().unwrap().into()
    }

    fn run(&self, words: &[&str]) {
        println!("leasehold {}", words.join(" "));
        self.repo.run(words);
    }

    /// Runs a script in the checkout, and gives it up if it conflicts.
    fn git(&self, script: &str) {
        println!("{script}");
        self.repo.sh(&format!("{{ {script}; }} || git reset -q --hard"));
    }

    fn act_on_work(&mut self) {
        let name = self.chance.one_of(&NAMES).unwrap();
        if !self.works.contains_key(name) {
            let mode = self.chance.one_of(&MODES).unwrap();
            let script = self.next_turn(name);
            return self.run(&[&["agent", "claude", "-n", name, &script], mode].concat());
        }
        match (&*self.state(name), self.chance.below(4)) {
            ("ready" | "needs_you", 0) => self.run(&["discard", name]),
            ("dropped", _) | ("needs_you", 1 | 2) => self.run(&["merge", name]),
            _ => {
                let options = self.chance.one_of(&[&[][..], &["--update-base"]]).unwrap();
                let script = self.next_turn(name);
                self.run(&[&["reply", name, &script], options].concat());
            }
        }
    }

    fn act_on_base(&mut self, step: usize) {
        let take = |branch: &str| format!("git merge -q --squash {branch} && git commit -qm take");
        let has_just_taken = self.repo.sh("git log -1 --format=%s") == "take";
        let script = match self.chance.below(6) {
            0 | 1 if has_just_taken => "git revert --no-edit HEAD".into(),
            2 if has_just_taken => "git reset -q --hard HEAD^".into(),
            0 | 1 => format!("echo user{step} >>a && git commit -qam user"),
            2 | 3 => format!("git update-ref {PULL_REQUEST} {MERGED}"),
            4 => take(PULL_REQUEST),
            _ => take(MERGED),
        };
        self.git(&script);
    }

    /// The names of the files of a commit, and the lines of its file `a`.
    fn contents(&self, commit: &str) -> [BTreeSet<String>; 2] {
        [format!("git ls-tree --name-only {commit}"), format!("git show {commit}:a")]
            .map(|command| self.repo.sh(&command).lines().map(Into::into).collect())
    }

    /// Whether one repair has joined the work with another, so that both have one diff.
    fn is_joined(&self, name: &str) -> bool {
        let record = self.repo.sh("git show refs/leasehold/series/main:series.json");
        let series: serde_json::Value = serde_json::from_str(&record).unwrap();
        series["steps"].as_array().unwrap().iter().any(|step| {
            let results = step["results"].as_array().unwrap();
            results.len() > 1 && results.iter().any(|result| result["name"] == name)
        })
    }

    /// Compares what `git merge` would bring with the state and the diff of each piece of work.
    fn look(&self) {
        // No worker watches a branch that was taken as a whole, so its rebuild may still be due.
        self.repo.program(&["diff", "--merged", "--verify"]).output().unwrap();
        self.repo.run(&["verify"]);
        let [base_files, base_lines] = self.contents("main");
        // A branch that the report does not list may still have commits that the base has dropped.
        let is_offered = self.repo.run(&["report"]).contains("together");
        let [files, lines] = self.contents(if is_offered { MERGED } else { "main" });
        assert!(files.is_superset(&base_files) && lines.is_superset(&base_lines));

        for (name, turns) in &self.works {
            let work = &self.repo.show(name)["work"];
            let state = work["state"].as_str().unwrap();
            let open = Vec::from_iter(turns.iter().filter(|it| !base_files.contains(&it.file)));
            for Turn { file, is_in_shared_file } in &open {
                let has_line = lines.contains(file) && !base_lines.contains(file);
                if matches!(state, "ready" | "taken") {
                    assert!(files.contains(file), "{file} is lost: {work}");
                    assert!(lines.contains(file) || !is_in_shared_file, "{file} is lost: {work}");
                } else if work["is_in_merged_branch"] == false {
                    assert!(!files.contains(file) && !has_line, "{file} has leaked: {work}");
                }
            }
            if state == "ready" && !self.is_joined(name) {
                let diff = self.repo.run(&["diff", name, "--name-only"]);
                let shown = BTreeSet::from_iter(diff.lines().filter(|path| *path != "a"));
                assert_eq!(shown, open.iter().map(|turn| &*turn.file).collect(), "{work}");
            }
        }
    }
}

#[test]
fn no_turn_is_lost_and_none_leaks() {
    let seeds = match std::env::var("TURNS_SEED") {
        Ok(seed) => vec![seed.parse().unwrap()],
        Err(_) => (1..=testkit::repeats(8) as u64).chain(FORMER_FAILURES).collect(),
    };
    for seed in seeds {
        println!("TURNS_SEED={seed} repeats this");
        in_repo(|repo| {
            repo.with_identity();
            repo.repairs_with(KEEP_BOTH);
            let chance = Chance::new(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let mut user = User { repo, chance, works: BTreeMap::new() };
            for step in 0..30 {
                if step < 2 || user.chance.below(5) < 3 {
                    user.act_on_work();
                } else {
                    user.act_on_base(step);
                }
                repo.work();
                user.look();
            }
        });
    }
}
