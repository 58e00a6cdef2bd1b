//! The peak memory for parsing 1 GB of an agent's output: `cargo bench --bench transcript`.

use std::error::Error;

use leasehold::internal::agents::{Agent, Summary, Transcript};

const BYTES: usize = 1_000_000_000;
const GOAL_KIB: usize = 64 << 10;
const RECORDING: &str = include_str!("../tests/agents/recordings/claude/work.stdout");

fn main() -> Result<(), Box<dyn Error>> {
    let agent = Agent::named("claude").ok_or("no such agent")?;
    let message = r#"{"type":"assistant","message":{"content":[{"type":"text","text":""#;
    // Each shape is a start, a part with its number of repetitions, and an end.
    for (name, start, part, count, end) in [
        ("recorded events", "", RECORDING.to_owned(), 1, ""),
        ("one line", message, "x".repeat(50_000), 20_000, "\"}]}}\n"),
        (
            "lines of small objects",
            r#"{"type":"user","list":["#,
            r#"{"a":1},"#.repeat(1000),
            900,
            "0]}\n",
        ),
        ("messages of 8 MB", message, "x".repeat(50_000), 160, "\"}]}}\n"),
    ] {
        let (mut summary, mut transcript) = (Summary::new(Some(agent)), Transcript::new(agent));
        let unit =
            || [start].into_iter().chain(std::iter::repeat_n(part.as_str(), count)).chain([end]);
        let units = BYTES.div_ceil(unit().map(str::len).sum());
        for text in (0..units).flat_map(|_| unit()).chain([RECORDING]) {
            summary.push(false, text.as_bytes());
            transcript.push(false, text.as_bytes());
        }
        summary.answer().ok_or("the answer was lost")?;
        let peak = peak_kib().ok_or("cannot read the peak memory")?;
        println!(
            "{name}: peak so far {} MiB, {:.2} × the goal",
            peak >> 10,
            peak as f64 / GOAL_KIB as f64
        );
    }
    Ok(())
}

fn peak_kib() -> Option<usize> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok()
}
