//! The terminal's screens for an ordinary evening, night and morning.
//!
//! After a wanted change run `INSTA_UPDATE=always cargo test --test suite screens::`, and read the difference.

use std::fmt::Write;
use std::fs;

use testkit::polling::{check, until};

use super::support::{COMMIT, Repo, exits, in_repo};

const WIDTHS: [u32; 2] = [80, 120];

const FIRST_LIST: &str = "- [ ] Retry a failed upload\n";
const LIST: &str = "\
- [x] Retry a failed upload
- [ ] Fix the flaky login test

## Transfer speeds
1. [ ] Add naturalrate()
2. [ ] Use it in a new transfer_summary()

## Dates
1. [ ] Switch the importer to ISO dates
2. [ ] Migrate the old rows
";

/// The check stops at one gate for the work on naturalrate(), and at another for the merge of the login's fix.
const PROJECT: &str = r#"
mkdir src tests ~/bin
echo 'WAITS=0' >src/login.sh
echo '. src/login.sh' >tests/test_login.sh
cat >run-tests <<END
#!/bin/sh
gate() { touch "$HOME/\$1"; until [ -e "$HOME/\$1.go" ]; do sleep 0.1; done; }
if [ -e src/rate.sh ]; then gate check; fi
if [ -e "$HOME/login.go" ] && [ "\$LEASEHOLD_TASK_ID" != "\$(cat "$HOME/login.id")" ]; then gate merge; fi
for test in tests/*; do sh -e "\$test" || exit; done
END
chmod +x run-tests
echo 'PATH=~/bin:$PATH' >~/profile
"#;

/// Makes each attempt 12 minutes long.
const TIMES: &str = "
UPDATE status_transitions SET created_at = 1 WHERE status IN ('queued', 'waiting_dependency');
UPDATE status_transitions SET created_at = (
    SELECT CASE status WHEN 'running' THEN unixepoch() ELSE updated_at END - 725 FROM schedule_runs WHERE id = entity_id
) WHERE status = 'running';
";

struct Screens<'a> {
    repo: &'a Repo<'a>,
    shown: [String; 2],
}

impl Screens<'_> {
    fn run(&self, words: &[&str], columns: u32, lines: u32) -> String {
        let mut program = self.repo.in_profile(words);
        program.env("COLUMNS", columns.to_string()).env("LINES", lines.to_string());
        let (out, err) = exits(0, program.env("TZ", "UTC"));
        let text = format!("$ leasehold {}\n{out}\n{err}", words.join(" "));
        text.replace(self.repo.root.to_str().unwrap(), "/srv/app").trim_end().to_owned()
    }

    fn add(&mut self, index: usize, screen: &str) {
        writeln!(self.shown[index], "{screen}\n").unwrap();
    }

    fn look(&mut self, words: &[&str], lines: u32) {
        self.repo.bench.place.raw().run(TIMES);
        for (index, columns) in WIDTHS.into_iter().enumerate() {
            let screen = self.run(words, columns, lines);
            self.add(index, &screen);
        }
    }

    fn until(&self, parts: &[&str]) {
        until(|| {
            let screen = self.run(&[], 200, 50);
            check(parts.iter().all(|part| screen.contains(part)), screen.as_str())
        });
    }
}

#[test]
fn an_evening_a_night_and_a_morning() {
    in_repo(|repo| {
        let agent = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/worktrees/bin/night-agent");
        repo.sh(&format!("{PROJECT} ln -s {agent} ~/bin/claude; git add .; {COMMIT} -m project"));
        let mut screens = Screens { repo, shown: Default::default() };
        let todo = ["todo", "--agent=claude", "--check=./run-tests", "--prove", "--access=full"];
        fs::write(repo.root.join("TODO.md"), FIRST_LIST).unwrap();
        screens.run(&["start", "-j", "4"], 80, 24);
        screens.run(&[&todo[..], &["--wait"]].concat(), 80, 24);

        fs::write(repo.root.join("TODO.md"), LIST).unwrap();
        let evening = screens.run(&todo, 80, 24);
        (0..WIDTHS.len()).for_each(|index| screens.add(index, &evening));

        repo.until_at("login");
        screens.until(&["2 running", "1 needs you"]);
        repo.open("rate");
        repo.until_at("check");
        screens.look(&[], 24);
        screens.look(&[], 11);

        repo.open("check");
        screens.until(&["1 running", "3 ready"]);
        let login = repo.show("todo.2")["id"].as_str().unwrap().to_owned();
        fs::write(repo.bench.file("login.id"), login).unwrap();
        repo.open("login");
        repo.until_at("merge");
        screens.look(&[], 24);

        repo.open("merge");
        screens.until(&["4 ready"]);
        screens.look(&["report", "--since", "@0"], 24);
        let has_merge = |words: &[&str]| repo.run(words).contains("merge:todo.2");
        assert!(!has_merge(&["list"]) && has_merge(&["list", "--status", "completed"]));
        assert_eq!(repo.run(&["list", "-n", "3"]).matches(" claude ").count(), 3);
        repo.run(&["stop"]);

        for (columns, shown) in WIDTHS.into_iter().zip(screens.shown) {
            insta::assert_snapshot!(format!("at_{columns}"), shown);
        }
    });
}
