//! Following a task through a shared store. Another state directory stands for another host.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Output;

use leasehold::Queue;
use leasehold::client::{LogChunk, LogCursor, LogEntry, LogNote, LogOptions, LogStart, LogStream};
use leasehold::internal::store::StoreUrl;
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::places::wait;
use testkit::polling::{check, until};

/// `gate NAME` waits for the file NAME.
const GATE: &str = "gate() { until [ -e $1 ]; do sleep 0.1; done; }";

fn on_shared_stores(test: impl Fn(&Bench) + Sync) {
    on_engines(|bench| {
        if let StoreUrl::Sqlite(path) = bench.place.store_url() {
            fs::set_permissions(path, Permissions::from_mode(0o666)).unwrap();
        }
        test(bench);
    });
}

fn submit(bench: &Bench, options: &[&str], script: &str) -> String {
    bench.submit_script(options, &format!("{GATE}; {script}"))
}

fn open(bench: &Bench, gate: &str) {
    fs::write(bench.file(gate), "").unwrap();
}

fn elsewhere(bench: &Bench, words: &[&str]) -> Output {
    bench.program(words).env("LEASEHOLD_STATE_DIR", bench.file("other")).output().unwrap()
}

#[track_caller]
fn until_logged(bench: &Bench, id: &str, end: &str) -> Output {
    until(|| {
        let output = elsewhere(bench, &["log", id]);
        let notes = String::from_utf8_lossy(&output.stderr).into_owned();
        if output.stdout.ends_with(end.as_bytes()) { Ok(output) } else { Err(notes) }
    })
}

fn read(bench: &Bench, id: &str, start: LogStart) -> LogChunk {
    let queue = Queue::open(&bench.place.url).unwrap();
    let mut logs = wait(queue.logs(id, LogOptions::new(bench.file("other")).start(start))).unwrap();
    wait(logs.read(1 << 20)).unwrap().unwrap()
}

fn number(bench: &Bench, expression: &str) -> usize {
    let sql = format!("SELECT CAST({expression} AS TEXT) AS value FROM leasehold_output_chunks");
    bench.texts(&sql)[0].parse().unwrap()
}

#[test]
fn a_follower_gets_each_byte_once_across_an_adoption_the_end_and_a_retry() {
    on_shared_stores(|bench| {
        let script = r"[ $LEASEHOLD_ATTEMPT = 2 ] && exec echo again
            printf 'a\0\377\n'; sleep 0.1; echo bad >&2; sleep 0.1; printf 'b\342\202'
            gate one; printf '\254\n'; gate two; echo worse >&2; sleep 0.1; seq 9000; exit 1";
        let id = submit(bench, &["--max-failures", "2", "--backoff", "10ms"], script);
        let mut follower = bench.program(["log", "-f", &id, "--state-dir", "other"]);
        follower.stdout(File::create(bench.file("seen")).unwrap());
        let mut follower =
            follower.stderr(File::create(bench.file("notes")).unwrap()).spawn().unwrap();
        let until_seen = |expected: &[u8]| {
            until(|| {
                let seen = fs::read(bench.file("seen")).unwrap();
                check(seen == expected, format!("{seen:?}"))
            });
        };
        let first = bench.worker(&[]).ready();
        until_seen(b"a\0\xff\nbad\nb");
        assert_eq!(elsewhere(bench, &["log", &id, "--stderr"]).stdout, b"bad\n");
        assert_eq!(elsewhere(bench, &["log", &id, "--stdout"]).stdout, b"a\0\xff\nb");
        first.kill();
        open(bench, "one");
        let _second = bench.worker(&[]).ready();
        let begun = b"a\0\xff\nbad\nb\xe2\x82\xac\n";
        until_seen(begun);
        assert_eq!(elsewhere(bench, &["log", &id, "-n", "1"]).stdout, "b€\n".as_bytes());
        let overview = String::from_utf8(elsewhere(bench, &["status"]).stdout).unwrap();
        assert!(overview.contains("b€"), "{overview}");
        open(bench, "two");
        assert!(follower.wait().unwrap().success());
        let numbers: String = (1..=9000).map(|number| format!("{number}\n")).collect();
        let all = [&begun[..], b"worse\n", numbers.as_bytes(), b"again\n"].concat();
        let notes = bench.lines("notes").join("\n");
        assert!(fs::read(bench.file("seen")).unwrap() == all, "{notes}");
        assert!(notes.contains("recent output") && !notes.contains("skipped"), "{notes}");

        assert!(elsewhere(bench, &["rm", &id]).status.success());
        assert_eq!(number(bench, "count(*)"), 0);
    });
}

#[test]
fn floods_stay_within_their_bounds_and_each_skipped_byte_is_reported() {
    on_shared_stores(|bench| {
        let script = "echo bad >&2; seq 30000; exec sleep 600";
        let ids: Vec<String> = (0..20).map(|_| submit(bench, &[], script)).collect();
        let _worker = bench.worker(&["--concurrency", "20"]).ready();
        let caught_up = "count(CASE WHEN stdout_end = 168894 THEN 1 END)";
        until(|| check(number(bench, caught_up) == ids.len(), "some output is not stored"));
        let chunk = read(bench, &ids[0], LogStart::Beginning);
        let written: String = (1..=30_000).map(|number| format!("{number}\n")).collect();
        let (mut offset, mut errors) = (0, Vec::new());
        for entry in &chunk.entries {
            match entry {
                LogEntry::Output(LogStream::Stderr, bytes) => {
                    errors.extend_from_slice(bytes);
                }
                LogEntry::Output(_, bytes) => {
                    assert!(written.as_bytes()[offset..].starts_with(bytes), "at {offset}");
                    offset += bytes.len();
                }
                LogEntry::Skipped(_, bytes) => offset += *bytes as usize,
                _ => {}
            }
        }
        assert_eq!((offset, &errors[..]), (written.len(), &b"bad\n"[..]));
        let notes = elsewhere(bench, &["log", &ids[0]]).stderr;
        assert!(String::from_utf8(notes).unwrap().contains(" bytes skipped"));
        assert!(number(bench, "max(length(pieces))") < 65 << 10);
        let writes = "SELECT CAST(sum(length(pieces)) AS TEXT) AS value FROM leasehold_output_chunks GROUP BY stored_at";
        for bytes in bench.texts(writes) {
            assert!(bytes.parse::<usize>().unwrap() < 1025 << 10, "{bytes}");
        }
    });
}

#[test]
fn a_tail_replaces_the_chunks_of_an_ended_or_lost_attempt_and_cursors_stay_valid() {
    on_shared_stores(|bench| {
        let ended = submit(bench, &[], "echo one; gate end; echo two");
        let lost = submit(bench, &[], "echo last words; gate late; echo unseen; exec sleep 600");
        let worker = bench.worker(&["--concurrency", "3"]).ready();
        until_logged(bench, &ended, "one\n");
        until_logged(bench, &lost, "last words\n");
        let cursor = read(bench, &ended, LogStart::Beginning).cursor.unwrap();
        let cursor = LogStart::Cursor(cursor.to_string().parse::<LogCursor>().unwrap());

        // The worker loses this lease.
        bench.place.raw().run(&format!(
            "UPDATE schedule_runs SET status = 'failed', leased_by = NULL WHERE id = '{lost}'"
        ));
        open(bench, "late");
        let witness = submit(bench, &[], "echo round; exec sleep 600");
        until_logged(bench, &witness, "round\n");
        assert_eq!(number(bench, "count(*)"), 3, "a quiet task or a lost lease has written");
        let chunk = read(bench, &lost, LogStart::Beginning);
        assert_eq!((chunk.output(), chunk.has_ended), (b"last words\n".to_vec(), true));
        assert_eq!(chunk.entries.last(), Some(&LogEntry::Note(LogNote::Incomplete)));
        let marked = format!("last words\n\n[{}]\n", LogNote::Incomplete);
        assert_eq!(chunk.output_with_gaps(), marked.into_bytes());

        open(bench, "end");
        bench.until_status(&ended, "completed");
        assert_eq!(read(bench, &ended, cursor).output(), b"two\n");
        assert!(elsewhere(bench, &["cancel", &witness]).status.success());
        bench.until_status(&witness, "cancelled");
        drop(worker);
        bench.place.raw().run("UPDATE leasehold_output_chunks SET stored_at = stored_at - 3600");
        let _worker = bench.worker(&[]).ready();
        until(|| check(number(bench, "count(*)") == 0, "chunks are left"));
        let rest = read(bench, &ended, cursor);
        assert_eq!((rest.output(), rest.has_ended), (b"two\n".to_vec(), true));
        assert_eq!(elsewhere(bench, &["log", &lost]).stdout, b"last words\n");
        let whole = read(bench, &ended, LogStart::Beginning);
        assert_eq!(whole.output(), b"one\ntwo\n");
        assert_eq!(read(bench, &ended, LogStart::Cursor(whole.cursor.unwrap())).entries, []);
    });
}

#[test]
fn a_private_store_and_a_worker_that_keeps_no_output_store_no_chunks() {
    // An attempt of this length would end with a chunk.
    let run = |bench: &Bench, words: &[&str]| {
        bench.submit_script(&[], "echo secret; sleep 1.2");
        bench.work(words);
        assert_eq!(number(bench, "count(*)"), 0);
    };
    on_sqlite(|bench| {
        run(bench, &["--until-empty"]);
        assert_eq!(bench.texts("SELECT host AS value FROM leasehold_outputs"), [""; 0]);
    });
    on_shared_stores(|bench| run(bench, &["--until-empty", "--keep-mib", "0"]));
}
