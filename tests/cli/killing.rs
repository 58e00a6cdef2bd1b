//! `submit` when its process is killed.

use std::process::Stdio;
use std::time::Duration;

use testkit::places::{Engine, engines};

use crate::cli::program::Cli;

#[test]
fn every_printed_id_is_stored_though_submits_are_killed() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let mut printed = Vec::new();
        // Each process lives longer than the one before. The first die while creating the store. The last may finish.
        for round in 0..50 {
            let mut submit = cli.command(["submit", "agent"]);
            let mut child = submit.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
            std::thread::sleep(Duration::from_micros(round * round * 15));
            child.kill().unwrap();
            let out = String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
            printed.extend(out.strip_suffix('\n').map(str::to_owned));
        }
        printed.push(cli.submit(&["agent"]));
        let rows = cli.json(&["list", "--json"]);
        for id in &printed {
            let stored = rows.as_array().unwrap().iter().any(|row| row["id"] == **id);
            assert!(stored, "{id} of {printed:?} is not in {rows}");
        }
        if engine == Engine::Sqlite {
            let check = "SELECT integrity_check AS value FROM pragma_integrity_check";
            assert_eq!(cli.place.raw().texts(check), [Some("ok".to_owned())]);
        }
        println!("{}: {} of 51 ids were printed", engine.name(), printed.len());
    }
}

#[test]
fn the_next_submit_finishes_a_store_whose_creation_was_killed() {
    for engine in engines() {
        for round in (0..40).step_by(40 / testkit::repeats(40)) {
            let cli = Cli::new(engine);
            let mut child = cli.command(["submit", "agent"]).stdout(Stdio::null()).spawn().unwrap();
            std::thread::sleep(Duration::from_micros(1000 + round * 200));
            child.kill().unwrap();
            child.wait().unwrap();
            // A reader finds a whole store or no store. On SQLite the next writer may first have to undo a journal.
            let read = cli.run(&["list"]);
            let undo = "a killed writer left a journal";
            match read.code {
                Some(0) => {}
                _ if read.err.contains(undo) => drop(read.refused(1, undo)),
                _ => drop(read.refused(1, "there is no store")),
            }
            let id = cli.submit(&["agent"]);
            cli.run(&["show", &id]).done();
        }
    }
}
