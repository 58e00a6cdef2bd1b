//! `events`: reads the event feed, from a given event on, and live with `--follow`.

use std::collections::HashSet;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, ChildStdout, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use leasehold::Config;
use leasehold::internal::domain::task::TaskApplication;
use leasehold::internal::domain::transition::Principal;
use serde_json::{Value, json};
use testkit::places::{Db, Engine, engines, patiently};

use crate::cli::program::{Cli, keys};

/// A running `events --follow`, killed when dropped.
struct Following {
    child: Child,
    lines: BufReader<ChildStdout>,
}

impl Following {
    fn new(cli: &Cli, words: &[&str]) -> Following {
        let mut command = cli.command([&["events", "--follow"], words].concat());
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap());
        Following { child, lines }
    }

    /// Waits for the next line, without a time limit.
    fn line(&mut self) -> String {
        let mut line = String::new();
        self.lines.read_line(&mut line).unwrap();
        assert!(line.ends_with('\n'), "{line:?} is not a complete line");
        line.pop();
        line
    }

    /// Kills the process. Returns the complete lines that it wrote and that nobody has read.
    fn kill(mut self) -> Vec<String> {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        let mut rest = String::new();
        self.lines.read_to_string(&mut rest).unwrap();
        let whole = rest.rfind('\n').map_or("", |end| &rest[..end]);
        whole.lines().map(str::to_owned).collect()
    }
}

impl Drop for Following {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn id_of(line: &str) -> &str {
    line.split(' ').next().unwrap()
}

#[test]
fn each_event_is_a_line_or_a_json_object_with_the_columns_of_its_transition() {
    for engine in engines() {
        let cli = Cli::with_store(engine);
        let (mut queue, _) = cli.place.manual_queue(Config::adr0071());
        let id = queue.submit_task(&TaskApplication::new("agent", "host")).unwrap();
        assert!(queue.cancel_task(&id, &Principal::operator("a\u{1b}da")).unwrap());
        // After `--follow` has printed two events, every other reader sees both.
        let mut follow = Following::new(&cli, &[]);
        let (first, second) = (follow.line(), follow.line());
        let time = "2023-11-14T22:13:20.250Z";
        let (place, rest) = first.split_once(' ').unwrap();
        assert_eq!(rest, format!("{time} {id} - > queued - -"));
        let (_, rest) = second.split_once(' ').unwrap();
        let reason = "run.cancelled.orchestrator operator a\\u{1b}da";
        assert_eq!(rest, format!("{time} {id} queued > cancelled {reason}"));
        assert_eq!(cli.run(&["events"]).done(), format!("{first}\n{second}\n"));
        assert_eq!(cli.run(&["events", "--limit", "1"]).done(), format!("{first}\n"));
        assert_eq!(cli.run(&["events", "--after", place]).done(), format!("{second}\n"));
        assert_eq!(cli.run(&["events", "--after", "newest"]).done(), "");
        let all = cli.json(&["events", "--json"]);
        let expected = [
            "actor",
            "created_at",
            "id",
            "previous_status",
            "reason_code",
            "source",
            "status",
            "task_id",
            "transition_id",
        ];
        assert_eq!(keys(&all[0]), expected.map(str::to_owned).into());
        assert_eq!((&all[0]["id"], &all[0]["transition_id"]), (&json!(place), &Value::Null));
        let history = cli.json(&["history", &id, "--json"]);
        assert_eq!(all[1]["transition_id"], history[0]["id"]);
        for column in ["created_at", "previous_status", "status", "reason_code", "source", "actor"]
        {
            assert_eq!(all[1][column], history[0][column], "{column}");
        }
        let mut follow = Following::new(&cli, &["--json", "--after", place]);
        assert_eq!(serde_json::from_str::<Value>(&follow.line()).unwrap(), all[1]);
    }
}

#[test]
fn events_refuses_a_bad_cursor_or_store() {
    for engine in engines() {
        let cli = Cli::new(engine);
        cli.run(&["events"]).refused(1, "");
        assert!(cli.is_untouched());
        cli.submit(&["agent"]);
        for word in ["", "0", "a0", "A0-b1"] {
            cli.run(&["events", "--after", word]).wrong_usage("is not an event id");
        }
        let of_another_store = if engine == Engine::Sqlite { "a7-a1" } else { "a0-a1" };
        for more in [&[][..], &["--follow"]] {
            let words = [&["events", "--after", of_another_store], more].concat();
            cli.run(&words).refused(1, "the cursor belongs to another store");
        }
    }
}

#[test]
fn follow_ends_at_its_limit_and_can_begin_on_an_empty_store() {
    for engine in engines() {
        let cli = Cli::new(engine);
        drop(cli.place.queue());
        let mut follow = Following::new(&cli, &["--limit", "3"]);
        let ids: Vec<String> = (0..4).map(|_| cli.submit(&["agent"])).collect();
        for id in &ids[..3] {
            assert!(follow.line().contains(&format!("{id} - > queued")));
        }
        assert!(follow.child.wait().unwrap().success());
    }
}

#[test]
fn a_killed_event_reader_continues_without_loss_or_repetition() {
    for engine in engines() {
        let cli = Cli::new(engine);
        drop(cli.place.queue());
        let done = AtomicBool::new(false);
        let mut seen: Vec<String> = Vec::new();
        let written = std::thread::scope(|scope| {
            let writers: Vec<_> = (0..4)
                .map(|_| {
                    scope.spawn(|| {
                        let mut queue = Db::open(&cli.place.url, Config::adr0071()).unwrap();
                        let (app, by) =
                            (TaskApplication::new("agent", "host"), Principal::operator("t"));
                        let mut written = 0;
                        while !done.load(Ordering::SeqCst) {
                            let id = patiently(|| queue.submit_task(&app)).unwrap();
                            written += 1;
                            if written % 3 == 0 {
                                assert!(patiently(|| queue.cancel_task(&id, &by)).unwrap());
                                written += 1;
                            }
                        }
                        written
                    })
                })
                .collect();
            for round in 0..12 {
                let after = seen.last().map(|line| id_of(line).to_owned());
                let words: Vec<&str> = after.iter().flat_map(|id| ["--after", id]).collect();
                let mut follow = Following::new(&cli, &words);
                for _ in 0..1 + round * 3 {
                    seen.push(follow.line());
                }
                seen.extend(follow.kill());
            }
            done.store(true, Ordering::SeqCst);
            writers.into_iter().map(|writer| writer.join().unwrap()).sum::<usize>()
        });
        let after = id_of(seen.last().unwrap()).to_owned();
        let left = (written - seen.len()).to_string();
        let mut follow = Following::new(&cli, &["--after", &after, "--limit", &left]);
        for _ in seen.len()..written {
            seen.push(follow.line());
        }
        assert_eq!(cli.run(&["events", "--after", id_of(seen.last().unwrap())]).done(), "");
        let ids: HashSet<&str> = seen.iter().map(|line| id_of(line)).collect();
        assert_eq!(ids.len(), written, "{}", engine.name());
        let whole = cli.run(&["events", "--limit", "1000000"]).done();
        assert_eq!(whole.lines().collect::<Vec<_>>(), seen, "{}", engine.name());
        assert_eq!(cli.run(&["verify"]).code, Some(0));
    }
}
