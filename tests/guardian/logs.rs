//! The log of a task. A log beyond its cap keeps its beginning and its end.

use std::time::Duration;

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{BootTime, DEFAULT_LOG_CAP, LogPiece, LogStream};
use leasehold::internal::process::End;
use testkit::small_disk::SmallDisk;

use super::support::*;

/// Numbered lines of 8 bytes.
fn lines(numbers: std::ops::Range<u64>) -> Vec<u8> {
    numbers.flat_map(|number| format!("{number:07}\n").into_bytes()).collect()
}

/// Checks that a capped log has the beginning and the end of `all`. Returns the lengths of both.
fn check_capped(log: &[u8], all: &[u8], cap: u64) -> (usize, usize) {
    assert!(log.len() as u64 <= cap, "{} bytes under a cap of {cap}", log.len());
    let mark = log
        .windows(12)
        .position(|window| window == b"\n[leasehold:")
        .expect("the log names the cut");
    let (head, rest) = log.split_at(mark);
    let end = rest[1..].iter().position(|byte| *byte == b'\n').unwrap() + 2;
    let (line, tail) = rest.split_at(end);
    let cut = all.len() - head.len() - tail.len();
    assert_eq!(text(line), format!("\n[leasehold: {cut} bytes were cut here]\n"));
    assert!(all.starts_with(head) && all.ends_with(tail), "an end of the log has changed");
    (head.len(), tail.len())
}

#[test]
fn a_log_within_its_cap_is_kept_whole() {
    local(async {
        for (count, cap) in [(1, 4096), (240, 4096), (496, 4096), (100_000, DEFAULT_LOG_CAP)] {
            let place = place_with(cap);
            let script =
                format!("i=0; awk 'BEGIN{{for(i=0;i<{count};i++) printf \"%07d\\n\", i}}'");
            let record = run(&place, &script).await;
            let log = std::fs::read(place.dir.path().join("out.log")).unwrap();
            assert_eq!(log, lines(0..count), "{count} lines under {cap}");
            assert_eq!(whole_log(&place.dir, LogStream::Stdout), log);
            assert_eq!((record.stdout.cut, record.stdout.lost), (0, 0));
            assert_eq!(record.stdout.tail.total(), 8 * count);
        }
    });
}

#[test]
fn a_log_beyond_its_cap_keeps_its_beginning_and_its_end() {
    local(async {
        for count in [497, 600, 747, 1000, 5000, 123_456] {
            let cap = 4096;
            let place = place_with(cap);
            let script = format!(
                "awk 'BEGIN{{for(i=0;i<{count};i++) printf \"%07d\\n\", i}}' | dd bs=37 2>/dev/null"
            );
            let record = run(&place, &script).await;
            let all = lines(0..count);
            let log = std::fs::read(place.dir.path().join("out.log")).unwrap();
            let (head, tail) = check_capped(&log, &all, cap);
            assert!(head as u64 >= cap / 2 - 128 && tail as u64 >= cap / 4 - 128, "{head} {tail}");
            assert_eq!(record.stdout.cut, (all.len() - head - tail) as u64);
            assert_eq!(record.stdout.tail.bytes(), &all[all.len() - 2048..]);
            // A reader of the log sees the same.
            let mut expected = all[..head].to_vec();
            expected.extend(format!("<{}>", record.stdout.cut).into_bytes());
            expected.extend(&all[all.len() - tail..]);
            assert_eq!(text(&whole_log(&place.dir, LogStream::Stdout)), text(&expected));
            let files = std::fs::read_dir(place.dir.path()).unwrap().count();
            assert_eq!(files, 7, "a segment is left");
        }
    });
}

#[test]
fn the_end_of_two_hundred_megabytes_of_output_is_kept() {
    local(async {
        let place = place();
        let script = "head -c 200000000 /dev/zero; echo the end; exit 3";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let pid = guardian_pid(&guardian);
        let (mut most, mut least) = (0, u64::MAX);
        let record = loop {
            tokio::select! {
                end = guardian.exited() => break record(end),
                () = tokio::time::sleep(Duration::from_millis(20)) => {
                    if std::path::Path::new(&format!("/proc/{pid}/smaps_rollup")).exists()
                        && is_alive(pid)
                    {
                        let now = anonymous_kib(pid);
                        most = most.max(now);
                        least = least.min(if now > 0 { now } else { least });
                    }
                }
            }
        };
        println!("memory of the guardian: {least} to {most} KiB");
        assert_eq!(record.end, End::Exited(3));
        assert!(record.stdout.tail.bytes().ends_with(b"\0the end\n"));
        assert_eq!(record.stdout.tail.total(), 200_000_008);
        let log = std::fs::read(place.dir.path().join("out.log")).unwrap();
        assert!(log.len() as u64 <= DEFAULT_LOG_CAP && log.ends_with(b"\0the end\n"));
        assert!(most <= least.saturating_add(64), "the guardian grows: {least} to {most} KiB");
    });
}

/// The memory of a process without the pages of its program file.
fn anonymous_kib(pid: i32) -> u64 {
    let rollup = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    let line = rollup.lines().find_map(|line| line.strip_prefix("Anonymous:"));
    line.map_or(0, |line| line.trim().trim_end_matches(" kB").parse().unwrap())
}

#[test]
fn endless_output_stays_under_the_cap_and_does_not_block_the_guardian() {
    local(in_time(async |reach| {
        let place = place_with(1 << 20);
        let script = "(yes err >&2) & exec yes";
        let mut spec = sh(&place, script);
        let begin = BootTime::now();
        spec.kill_deadline = begin.saturating_add(Duration::from_secs(3) + reach);
        let mut guardian = start_in_time(&place, &spec).await?;
        let mut most = 0;
        let record = loop {
            tokio::select! {
                end = guardian.exited() => break record(end),
                () = tokio::time::sleep(Duration::from_millis(50)) => {
                    most = most.max(disk_use(&place));
                }
            }
        };
        let late = BootTime::now().saturating_since(spec.kill_deadline);
        println!(
            "{} MB in {:?}, at most {} KiB on disk, ended {late:?} after the kill deadline",
            record.stdout.tail.total() / 1_000_000,
            BootTime::now().saturating_since(begin),
            most / 1024
        );
        assert!(late < DEADLINE, "ended {late:?} after the kill deadline");
        // Two logs, one more copy while segments are joined, and the small files.
        assert!(most <= (3 << 20) + (64 << 10), "{most}");
        for name in ["out.log", "err.log"] {
            assert!(std::fs::metadata(place.dir.path().join(name)).unwrap().len() <= 1 << 20);
        }
        Some(())
    }));
}

fn disk_use(place: &Place) -> u64 {
    let entries = std::fs::read_dir(place.dir.path()).unwrap().flatten();
    entries.filter_map(|entry| entry.metadata().ok()).map(|metadata| metadata.len()).sum()
}

#[test]
fn a_log_can_be_followed_while_it_is_written() {
    local(async {
        const CHUNK: u64 = 8 * 20;
        let place = place_with(8192);
        // Before each chunk of twenty lines the task waits for a byte from the reader.
        let pace = place.file("pace");
        let made = std::process::Command::new("mkfifo").arg(&pace).status().unwrap();
        assert!(made.success());
        let mut pace = std::fs::OpenOptions::new().read(true).write(true).open(&pace).unwrap();
        let script = "exec 3<$D/pace; i=0; while [ $i -lt 4000 ]; do
            [ $((i % 20)) -ne 0 ] || read x <&3
            printf '%07d\\n' $i; i=$((i+1)); done";
        let mut guardian = start(&place, &sh(&place, script)).await;
        let (mut reader, mut buffer) = (place.dir.log(LogStream::Stdout), [0; 1000]);
        let (mut seen, mut at, mut asked_for) = (Vec::new(), 0u64, 0);
        loop {
            match reader.read(&mut buffer).unwrap() {
                LogPiece::Bytes(length) => {
                    seen.push((at, buffer[..length].to_vec()));
                    at += length as u64;
                }
                LogPiece::Cut(bytes) => at += bytes,
                LogPiece::Lost(gap) => panic!("{gap}"),
                LogPiece::Nothing if at == asked_for => {
                    // Sometimes the reader is slow and misses lines.
                    let (chunks, pause) = if seen.len() % 25 == 24 { (60, 50) } else { (1, 0) };
                    asked_for += chunks * CHUNK;
                    std::io::Write::write_all(&mut pace, &vec![b'\n'; chunks as usize]).unwrap();
                    tokio::time::sleep(Duration::from_millis(pause)).await;
                }
                LogPiece::Nothing => tokio::time::sleep(Duration::from_millis(1)).await,
                LogPiece::End => break,
            }
            assert_eq!(reader.offset(), at);
        }
        guardian.exited().await;
        let all = lines(0..4000);
        assert_eq!(at, all.len() as u64);
        assert!(seen.len() > 20, "the log was not read while the task wrote");
        for (at, bytes) in seen {
            let at = usize::try_from(at).unwrap();
            assert_eq!(text(&bytes), text(&all[at..at + bytes.len()]), "at {at}");
        }
    });
}

#[test]
fn a_log_can_be_read_after_its_guardian_was_killed() {
    local(async {
        let place = place_with(8192);
        let script = "awk 'BEGIN{for(i=0;i<3000;i++) printf \"%07d\\n\", i}'; touch $D/written
            exec sleep 300";
        let mut guardian = start(&place, &sh(&place, script)).await;
        written(&place.file("written")).await;
        until_async(|| {
            let log = whole_log(&place.dir, LogStream::Stdout);
            check(log.ends_with(b"0002999\n"), format!("{} bytes", log.len()))
        })
        .await;
        let before = whole_log(&place.dir, LogStream::Stdout);
        signal(guardian_pid(&guardian), rustix::process::Signal::KILL);
        guardian.exited().await;
        assert_eq!(text(&whole_log(&place.dir, LogStream::Stdout)), text(&before));
    });
}

#[test]
fn a_full_disk_loses_the_log_and_not_the_result() {
    let Some(disk) = SmallDisk::new(2) else { return };
    local(async {
        let slot = disk.path().join("slot");
        let dir =
            leasehold::internal::guardian::AttemptDir::create(&slot, "run-1", 7, DEFAULT_LOG_CAP);
        let place = Place { slot: tempfile::tempdir().unwrap(), dir: dir.unwrap() };
        let script = "head -c 6000000 /dev/zero; echo end; exit 5";
        let record = run(&place, script).await;
        assert_eq!(record.end, End::Exited(5));
        assert!(record.stdout.lost > 1_000_000, "{record:?}");
        assert!(record.stdout.tail.bytes().ends_with(b"end\n"));
        // The disk is still full. The last bytes come from the record.
        let (lost, kept) = (record.stdout.lost - 2048, 6_000_004 - record.stdout.lost);
        let mark = format!("<lost {lost}>");
        let expected = [&vec![0; kept as usize], mark.as_bytes(), record.stdout.tail.bytes()];
        assert!(whole_log(&place.dir, LogStream::Stdout) == expected.concat());
        assert_eq!(place.dir.exit_record().unwrap(), Some(record));
    });
}

#[test]
fn a_stop_loses_no_output_written_before_it() {
    local(async {
        let place = place();
        let script = "head -c 3000000 /dev/zero; echo whole; touch $D/written; exec sleep 300";
        let mut guardian = start(&place, &sh(&place, script)).await;
        written(&place.file("written")).await;
        guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        let record = record(guardian.exited().await);
        assert_eq!(record.stdout.tail.total(), 3_000_006);
        assert!(record.stdout.tail.bytes().ends_with(b"\0whole\n"));
    });
}
