//! `submit --from` with arbitrary bytes. Each line is blank, is stored, or is reported with its number.

use std::collections::BTreeSet;

use leasehold::Config;
use leasehold::NewTask;
use leasehold::internal::NewTaskExt;
use leasehold::internal::domain::decode::{self, Decoder};
use leasehold::internal::domain::task::TaskSpec;
use proptest::prelude::*;
use proptest::test_runner::{FileFailurePersistence, RngSeed};
use testkit::places::{Engine, engines};

use crate::cli::program::Cli;

/// A valid task, a task with one changed byte, or arbitrary bytes. No comments, and no marks that are skipped.
fn line() -> impl Strategy<Value = Vec<u8>> {
    let task = |n: u32| format!(r#"{{"action_kind": "agent", "args": {{"n": {n}}}}}"#).into_bytes();
    let damaged = (any::<u32>(), any::<prop::sample::Index>(), any::<u8>()).prop_map(
        move |(n, place, byte)| {
            let mut line = task(n);
            let place = place.index(line.len());
            line[place] = byte;
            line
        },
    );
    let line = prop_oneof![
        3 => any::<u32>().prop_map(task),
        3 => damaged,
        2 => prop::collection::vec(prop::sample::select(b"\n\r \t\0\xef\xbb\xbf\xff{}[]\":,agent".to_vec()), 0..30),
        1 => prop::collection::vec(any::<u8>(), 0..40),
    ];
    line.prop_map(|mut line| {
        line.retain(|byte| !b"\n\r\x0c#\xbf".contains(byte));
        line
    })
}

/// The line numbers of the valid tasks, and of the invalid ones. Blank lines are in neither list.
fn valid_and_invalid(file: &[u8]) -> (Vec<u64>, Vec<u64>) {
    let rules = Config::default().submit_rules();
    let (mut valid, mut invalid) = (Vec::new(), Vec::new());
    for (line, number) in file.split(|byte| *byte == b'\n').zip(1..) {
        let line =
            if number == 1 { line.strip_prefix(b"\xef\xbb\xbf").unwrap_or(line) } else { line };
        if line.iter().all(|byte| b" \t\r".contains(byte)) {
            continue;
        }
        let text = std::str::from_utf8(line).ok();
        let task = text.and_then(|text| NewTask::from_json_text(text, &rules, 0.0).ok());
        let is_task = task.is_some_and(|task| TaskSpec::check(&task.app, &rules).is_ok());
        if is_task { valid.push(number) } else { invalid.push(number) }
    }
    (valid, invalid)
}

fn check(engine: Engine, file: &[u8]) -> Result<(), TestCaseError> {
    let (valid, invalid) = valid_and_invalid(file);
    let cli = if valid.is_empty() { Cli::new(engine) } else { Cli::with_store(engine) };
    let answer = cli.run_reading(&["submit", "--from", "-", "--json"], file);
    prop_assert_eq!(answer.code, Some(i32::from(!invalid.is_empty())), "{}", answer.err);
    let (mut ids, mut stored, mut refused) = (BTreeSet::new(), Vec::new(), Vec::new());
    for line in answer.out.lines() {
        let line: serde_json::Value = serde_json::from_str(line).unwrap();
        let number = line["line"].as_u64().unwrap();
        match line["id"].as_str() {
            Some(id) => {
                ids.insert(id.to_owned());
                stored.push(number);
            }
            None => refused.push(number),
        }
    }
    prop_assert_eq!(&stored, &valid);
    prop_assert_eq!(&refused, &invalid);
    let reported = answer.err.lines().filter_map(|line| line.strip_prefix("leasehold: line "));
    let reported: Vec<u64> =
        reported.map(|line| line.split(':').next().unwrap().parse().unwrap()).collect();
    prop_assert_eq!(&reported, &invalid);
    prop_assert!(!answer.err.contains(|c: char| c.is_control() && c != '\n'), "{:?}", answer.err);
    if valid.is_empty() {
        prop_assert!(cli.is_untouched());
    } else {
        let rows = cli.place.raw().texts("SELECT id AS value FROM schedule_runs");
        prop_assert_eq!(rows.into_iter().flatten().collect::<BTreeSet<_>>(), ids);
    }
    Ok(())
}

#[test]
fn bytes_that_could_be_misread_are_refused_with_the_cause() {
    let text = "a\né";
    let utf32 =
        format!("\u{feff}{text}").chars().flat_map(|c| u32::from(c).to_le_bytes()).collect();
    for (bytes, error) in [
        (utf32, "UTF-32"),
        (text.encode_utf16().flat_map(u16::to_le_bytes).collect(), "without a byte order mark"),
        (b"a\ncaf\xe9".to_vec(), "not valid UTF-8 at line 2"),
        (b"\xff\xfea\0\n\0\x00\xd8".to_vec(), "at line 2"),
    ] {
        let refusal = decode::text(&bytes).unwrap_err().to_string();
        assert!(refusal.contains(error), "{refusal}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 48,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: Some(Box::new(FileFailurePersistence::WithSource("regressions"))),
        ..ProptestConfig::default()
    })]

    #[test]
    fn valid_lines_are_stored_and_invalid_lines_are_reported(
        lines in prop::collection::vec(line(), 0..6),
        has_byte_order_mark: bool,
        end in prop::sample::select(vec!["\n", "\r\n"]),
    ) {
        let mark = if has_byte_order_mark { "\u{feff}" } else { "" };
        // The first line decides whether the input is JSON Lines.
        let lines = [vec![br#"{"action_kind": "agent"}"#.to_vec()], lines].concat();
        let file = [mark.as_bytes(), &lines.join(end.as_bytes())].concat();
        for engine in engines() {
            check(engine, &file)?;
        }
    }

    #[test]
    fn text_survives_every_encoding_and_line_ending_in_pieces_of_any_size(
        lines in prop::collection::vec("[a é€🎉]{0,5}", 0..6),
        end in prop::sample::select(vec!["\n", "\r\n", "\r"]),
        size in 1usize..9,
    ) {
        let saved = format!("\u{feff}{}", lines.join(end));
        let files: [Vec<u8>; 3] = [
            saved.clone().into_bytes(),
            saved.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            saved.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ];
        for file in files {
            prop_assert_eq!(decode::text(&file), Ok(lines.join("\n")));
            let (mut decoder, mut out) = (Decoder::default(), Vec::new());
            file.chunks(size).for_each(|piece| decoder.push(piece, false, &mut out));
            decoder.push(&[], true, &mut out);
            prop_assert_eq!(out, lines.join("\n").into_bytes());
        }
    }
}
