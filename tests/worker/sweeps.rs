//! What the tests of sweeps share.

use serde_json::Value;
use testkit::bench::Bench;

use crate::worker::support::done;

pub(crate) const COMMIT: &str = "git -c user.name=a -c user.email=a@example.com commit -qam next";

/// Creates a repository whose `t.sh` reports its first argument as acc, times the number in `factor`. It fails for `fail`.
pub(crate) fn repository(bench: &Bench) {
    let script =
        r#"[ "$1" != fail ] && [ ! -e broken ] && echo "{\"acc\": $(($1 * $(cat factor)))}""#;
    std::fs::write(bench.file("t.sh"), script).unwrap();
    done(bench, "echo 1 >factor; echo notes >README.md; git init -q");
    done(bench, &format!("git add t.sh factor README.md; {COMMIT}"));
}

pub(crate) fn head(bench: &Bench) -> String {
    done(bench, "git rev-parse HEAD")[..7].to_owned()
}

pub(crate) fn drain(bench: &Bench) {
    bench.work(&["--until-empty", "-j", "2"]);
}

pub(crate) fn json_of(bench: &Bench, line: &str) -> Value {
    serde_json::from_str(&done(bench, &format!("{line} --json"))).unwrap()
}

/// The cells of a CSV export under these headings, with a line for each row.
pub(crate) fn cells(bench: &Bench, line: &str, headings: &str) -> String {
    let text = done(bench, &format!("{line} --csv"));
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let all = reader.headers().unwrap().clone();
    let position = |heading| all.iter().position(|it| it == heading).expect(&text);
    let row = |row: csv::StringRecord| {
        headings.split(',').map(|heading| &row[position(heading)]).collect::<Vec<_>>().join(",")
    };
    reader.records().map(|record| row(record.unwrap()) + "\n").collect()
}
