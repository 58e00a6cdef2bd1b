//! Compares leasehold with `xargs`, each installed peer and an earlier release. Runs them in turn and prints the medians.
//!
//! `cargo bench --bench peers -- run baseline calls start bulk growth turns idle unfit` chooses parts. These variables add contestants:
//!
//! | variable | contestant |
//! |---|---|
//! | `TEST_DATABASE_URL` | PostgreSQL. The database `leasehold_bench` is created anew on that server |
//! | `LEASEHOLD` | another program to measure, in place of this build |
//! | `BASELINE` | an earlier release of the program |
//! | `PEER` | `NAME=COMMAND`. The command gets a number of tasks, runs them 8 at once and prints `seconds=S` |
//! | `GRAPHILE_WORKER` | a directory in which `npm install graphile-worker` was run |

mod calls;
mod floor;
mod growth;
mod home;
mod latency;
mod throughput;
mod turns;

use std::error::Error;
use std::path::PathBuf;

type Measured<T = f64> = Result<T, Box<dyn Error>>;

/// A name, and how to take one measurement.
type Contestant<'a> = (String, Box<dyn Fn() -> Measured + 'a>);

/// The programs and database engines to benchmark.
struct Setup {
    /// The program, and the earlier release if there is one. Each has a suffix for its name.
    programs: Vec<(&'static str, PathBuf)>,
    /// The name of each engine, and its server URL if it has one.
    engines: Vec<(&'static str, Option<String>)>,
    /// Deleted only at the end, because ext4 creates files slowly after many deletions.
    root: tempfile::TempDir,
    /// False under `cargo test`, which only checks that the benchmark runs.
    measures: bool,
}

impl Setup {
    fn size(&self, full: usize) -> usize {
        if self.measures { full } else { full.div_ceil(200) }
    }

    /// Measures the contestants in turn. Prints each median, its ratio to that of the first contestant, and the lowest and the
    /// highest such ratio within a round.
    fn compare(&self, title: &str, rounds: usize, contestants: &[Contestant<'_>]) -> Measured<()> {
        let mut figures = vec![Vec::new(); contestants.len()];
        let mut order = Vec::from_iter(0..contestants.len());
        for _ in 0..self.size(rounds) {
            for &place in &order {
                figures[place].push(contestants[place].1()?);
            }
            // A measurement may suffer from the writes of the one before it.
            order.reverse();
        }
        println!("{title}");
        let median_of = |values: &[f64]| median(&sorted(values.iter().copied()));
        for ((name, _), own) in contestants.iter().zip(&figures) {
            let figure = median_of(own);
            let ratio = figure / median_of(&figures[0]);
            let ratios = sorted(own.iter().zip(&figures[0]).map(|(own, first)| own / first));
            let (lowest, highest) = (ratios[0], ratios[ratios.len() - 1]);
            println!("  {name:34}{figure:9.1}{ratio:7.2} ({lowest:.2} to {highest:.2})");
        }
        Ok(())
    }
}

fn sorted(values: impl Iterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values
}

fn median(sorted: &[f64]) -> f64 {
    sorted[sorted.len() / 2]
}

fn main() -> Measured<()> {
    let path = |name| std::env::var_os(name).map(std::path::absolute).transpose();
    let own = path("LEASEHOLD")?.unwrap_or_else(|| env!("CARGO_BIN_EXE_leasehold").into());
    let earlier = path("BASELINE")?.map(|path| (", baseline", path));
    let server = std::env::var("TEST_DATABASE_URL").ok().map(|url| ("PostgreSQL", Some(url)));
    let setup = Setup {
        programs: [("", own)].into_iter().chain(earlier).collect(),
        engines: [("SQLite", None)].into_iter().chain(server).collect(),
        // The usual temporary directory may be memory, which has nothing to sync.
        root: tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?,
        measures: std::env::args().any(|word| word == "--bench"),
    };
    type Part = fn(&Setup) -> Measured<()>;
    let parts: [(&str, Part); 9] = [
        ("run", throughput::run),
        ("baseline", throughput::beside_baseline),
        ("calls", calls::of_a_task),
        ("start", latency::start),
        ("bulk", throughput::bulk),
        ("growth", growth::all),
        ("turns", turns::all),
        ("idle", latency::idle),
        ("unfit", latency::unfit),
    ];
    let wanted: Vec<String> =
        std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    for (name, part) in parts {
        if wanted.is_empty() || wanted.iter().any(|word| word == name) {
            part(&setup)?;
        }
    }
    Ok(())
}
