//! `log`, `wait` and `parallel`, and the library calls behind them.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Lines, Read};
use std::process::{Child, ChildStderr, Command, Stdio};
use std::time::Duration;

use leasehold::Queue;
use leasehold::client::{LogOptions, LogStart, Selection, WaitEvent, WaitOptions};
use rustix::fs::{OFlags, fcntl_setfl};
use testkit::places::{Engine, engines, wait};
use testkit::polling::{check, until};

use crate::cli::program::{Answer, Cli};

fn command(cli: &Cli, words: &[&str]) -> Command {
    let mut command = cli.command(words);
    command.env("PATH", "/usr/bin:/bin").env("LEASEHOLD_ALLOW_COMMANDS", "sh");
    command.env("LEASEHOLD_LOCK_DIR", cli.place.dir.path().join("locks"));
    command
}

fn run(cli: &Cli, words: &[&str]) -> Answer {
    crate::cli::program::run(&mut command(cli, words))
}

#[track_caller]
fn add(cli: &Cli, name: &str, script: &str) -> String {
    let added = run(cli, &["submit", "command", "--name", name, "--", "sh", "-c", script]);
    added.done().trim().into()
}

#[track_caller]
fn work(cli: &Cli) {
    assert_eq!(run(cli, &["worker", "--until-empty", "--log", "error"]).code, Some(0));
}

/// A process that ends with the test.
struct Running(Child);

impl Running {
    fn start(cli: &Cli, words: &[&str]) -> Running {
        Running(command(cli, words).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
    }

    fn notes(&mut self) -> Lines<BufReader<ChildStderr>> {
        BufReader::new(self.0.stderr.take().unwrap()).lines()
    }

    fn exit_code(&mut self) -> Option<i32> {
        until(|| self.0.try_wait().unwrap().ok_or("still running".into())).code()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn log_selects_the_same_bytes_as_tail() {
    let cli = Cli::new(Engine::Sqlite);
    add(&cli, "long", r"seq 60000; printf 'a\r\n\n\377\0\033[2J 1\r2\rno newline'");
    add(&cli, "bar", r"echo err >&2; printf 'one\r\ntwo\r\n'; seq 50000 | tr '\n' '\r'");
    work(&cli);
    let bytes = |words: &[&str]| {
        let output = command(&cli, words).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{words:?}");
        output.stdout
    };
    let file = cli.place.dir.path().join("whole");
    fs::write(&file, bytes(&["log", "long"])).unwrap();
    assert!(fs::read(&file).unwrap().ends_with(b"\n60000\na\r\n\n\xff\0\x1b[2J 1\r2\rno newline"));
    for lines in ["0", "1", "3", "-3", "20000", "60003", "70000", "+0", "+5", "+59999", "+70000"] {
        let tail = Command::new("tail").args(["-n", lines]).arg(&file).output().unwrap();
        assert!(bytes(&["log", "long", "--raw", "-n", lines]) == tail.stdout, "-n {lines}");
    }
    assert_eq!(bytes(&["log", "long", "-n", "2"]), b"2\rno newline");
    assert_eq!(bytes(&["log", "bar", "--stdout", "-n", "2"]), b"49999\r50000\r");
    assert_eq!(bytes(&["log", "bar", "--stdout", "-n", "+50002"]), b"50000\r");
    assert!(bytes(&["log", "bar", "--stdout", "-n", "50001"]).starts_with(b"two\r\n1\r2\r"));
    assert!(bytes(&["log", "bar", "--stdout", "-n", "+2"]).starts_with(b"two\r\n1\r2\r"));
    assert_eq!(bytes(&["log", "bar", "--stderr", "-n", "1"]), b"err\n");
    run(&cli, &["log", "bar", "-n", "1k"]).wrong_usage("expected a number of lines");

    let full = File::options().write(true).open("/dev/full").unwrap();
    let failed = command(&cli, &["log", "long"]).stdout(full).output().unwrap();
    Answer::of(failed).refused(1, "cannot write to standard output: No space left");

    // The output is larger than the pipe, and nothing is read until that is full.
    let (mut reader, writer) = std::io::pipe().unwrap();
    fcntl_setfl(&writer, OFlags::NONBLOCK).unwrap();
    rustix::pipe::fcntl_setpipe_size(&writer, 4096).unwrap();
    let mut log = Running(command(&cli, &["log", "long"]).stdout(writer).spawn().unwrap());
    until(|| check(rustix::io::ioctl_fionread(&reader).unwrap() >= 4096, "the pipe has room"));
    let mut read = Vec::new();
    reader.read_to_end(&mut read).unwrap();
    assert_eq!(log.exit_code(), Some(0));
    assert!(read == fs::read(&file).unwrap(), "{} bytes", read.len());
}

#[test]
fn verbs_end_quietly_when_their_reader_exits() {
    let cli = Cli::new(Engine::Sqlite);
    let gate = File::create(cli.place.dir.path().join("gate")).unwrap();
    gate.lock().unwrap();
    add(&cli, "t", "printf ready; flock gate true");
    let mut worker = Running::start(&cli, &["worker", "--until-empty", "--log", "error"]);
    until(|| check(run(&cli, &["log", "t"]).out == "ready", "no output yet"));
    for words in [&["log", "-f", "t"][..], &["events", "--follow"]] {
        let mut follower = Running::start(&cli, words);
        follower.0.stdout.take().unwrap().read_exact(&mut [0; 5]).unwrap();
        assert_eq!((follower.exit_code(), follower.notes().count()), (Some(0), 0), "{words:?}");
    }
    for words in ["log t", "list", "show t", "history t", "parallel", "completions bash", "--help"]
    {
        let (_, writer) = std::io::pipe().unwrap();
        let words: Vec<&str> = words.split(' ').collect();
        Answer::of(command(&cli, &words).stdout(writer).output().unwrap()).done();
    }
    gate.unlock().unwrap();
    assert_eq!(worker.exit_code(), Some(0));
}

#[test]
fn the_library_follows_output_and_resumes_at_any_cursor() {
    let cli = Cli::new(Engine::Sqlite);
    let id = add(&cli, "t", "seq 5");
    let queue = Queue::open(&cli.place.url).unwrap();
    let options = LogOptions::new(cli.place.dir.path().join(".local/state/leasehold"));
    let following = options.clone().start(LogStart::LastLines(0)).follow(true);
    let mut follower = wait(queue.logs(&id, following)).unwrap();
    assert!(wait(follower.next()).unwrap().unwrap().output().is_empty());
    work(&cli);
    let mut followed = Vec::new();
    while let Some(chunk) = wait(follower.next()).unwrap() {
        followed.extend(chunk.output_with_gaps());
    }
    assert_eq!(followed, b"1\n2\n3\n4\n5\n");
    assert_eq!(follower.task().status, "completed");

    let (mut start, mut resumed) = (LogStart::Beginning, Vec::new());
    loop {
        let mut logs = wait(queue.logs(&id, options.clone().start(start))).unwrap();
        let chunk = wait(logs.read(3)).unwrap().unwrap();
        resumed.extend(chunk.output());
        start = LogStart::Cursor(chunk.cursor.unwrap().to_string().parse().unwrap());
        if chunk.has_ended {
            break;
        }
    }
    assert_eq!(resumed, followed);
    assert!(wait(queue.logs(&id, options.attempt(0))).unwrap_err().is_invalid());
}

#[test]
fn wait_all_includes_tasks_that_are_added_meanwhile() {
    for engine in engines() {
        let cli = Cli::new(engine);
        let empty = run(&cli, &["wait", "--all"]);
        assert_eq!(empty.code, Some(0));
        assert_eq!(empty.err, "leasehold: no tasks running or waiting\n");
        assert!(cli.is_untouched());

        add(&cli, "old", "exit 9");
        run(&cli, &["cancel", "old"]).done();
        add(&cli, "first", "true");
        run(&cli, &["pause"]).done();
        let timed_out = run(&cli, &["wait", "--all", "--timeout", "0"]);
        assert_eq!(timed_out.code, Some(5));
        assert!(timed_out.err.contains("1 task: 1 unfinished"), "{timed_out}");

        let mut waiting = Running::start(&cli, &["wait", "--all"]);
        let mut notes = waiting.notes().map(Result::unwrap);
        assert!(notes.next().unwrap().contains("no worker is running"));
        assert!(notes.next().unwrap().contains("the queue is paused"));
        let late = add(&cli, "late", "exit 7");
        run(&cli, &["resume"]).done();
        work(&cli);
        assert_eq!(waiting.exit_code(), Some(7));
        let notes: Vec<String> = notes.collect();
        assert!(
            notes.contains(&format!("leasehold: task {late} failed: exit code 7")),
            "{notes:?}"
        );
        assert_eq!(notes.last().unwrap(), "leasehold: 2 tasks: 1 completed, 1 failed");
        assert_eq!(run(&cli, &["wait", "--all"]).code, Some(0));
    }
}

#[test]
fn wait_takes_patterns_and_a_timeout() {
    let cli = Cli::new(Engine::Sqlite);
    let first = add(&cli, "sweep.1", "true");
    add(&cli, "sweep.2", "exit 6");
    add(&cli, "other", "exit 8");
    let timed_out = run(&cli, &["wait", "other", "--timeout", "10ms"]);
    assert!(timed_out.code == Some(5) && timed_out.err.contains("timed out"), "{timed_out}");
    let queue = Queue::open(&cli.place.url).unwrap();
    let briefly = WaitOptions::default().timeout(Duration::from_millis(10));
    assert_eq!(wait(queue.wait_with(&first, briefly)).unwrap().status, "queued");

    work(&cli);
    let sweep = run(&cli, &["wait", "sweep.*"]);
    assert_eq!((sweep.code, sweep.out.as_str()), (Some(6), ""));
    assert!(sweep.err.ends_with("2 tasks: 1 completed, 1 failed\n"), "{sweep}");
    assert_eq!(run(&cli, &["wait", "other", "sweep.*"]).code, Some(8));
    run(&cli, &["wait"]).wrong_usage("--all");
    run(&cli, &["wait", "none.*"]).refused(1, "none.*");

    let mut ended = 0;
    let count = |event| ended += usize::from(matches!(event, WaitEvent::Ended(_)));
    let waited = wait(queue.wait_many(&Selection::all(), WaitOptions::default(), count)).unwrap();
    assert_eq!((ended, waited.ended.len(), waited.is_success()), (3, 3, false));
    let gone = wait(queue.wait_ids(vec![first, "gone".into()], WaitOptions::default(), drop));
    assert_eq!(gone.unwrap().removed, ["gone"]);
}

#[test]
fn bare_parallel_prints_the_number() {
    let cli = Cli::new(Engine::Sqlite);
    let config = cli.place.dir.path().join("config.toml");
    fs::write(&config, "[worker]\nconcurrency = 7\n").unwrap();
    let idle = run(&cli, &["parallel", "--config", config.to_str().unwrap()]);
    assert_eq!((idle.code, idle.out.as_str()), (Some(0), "7\n"));
    assert!(idle.err.contains("no worker is running") && cli.is_untouched(), "{idle}");

    let _worker = Running::start(&cli, &["worker", "-j", "311", "--log", "error"]);
    until(|| check(run(&cli, &["parallel"]).out == "311\n", "no worker yet"));
    run(&cli, &["parallel", "0"]).done();
    until(|| check(run(&cli, &["parallel"]).out == "0\n", "not changed yet"));
}
