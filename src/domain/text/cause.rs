//! Finds the line of a failed program's output that says why it failed.
//!
//! That is often not the last one: runtimes print stack frames and hints after an exception, and the tools around them add
//! their own trailers. Lists call this for each failed task, so it uses no regular expressions.

use serde::{Deserialize, Serialize};

use super::harmless::{last_line, uncoloured};
use super::json::{Map, Value};
use super::secret::masked;
use super::words::{prefix, shortened};

/// An error that more lines of ordinary output follow was handled. Fewer may be the rest of its message, or a cleanup.
const MAX_LINES_AFTER: usize = 8;
const SIGABRT: i32 = 6;

/// The beginnings of lines that never say why, by the tools that print them.
#[rustfmt::skip]
const FOOTERS: &[&str] = &[
    // Python, Hydra, PyTorch, Weights & Biases
    "Traceback (most recent", "During handling of the above", "The above exception was", "Exception ignored",
    "Set the environment variable HYDRA_FULL_ERROR", "Error executing job with overrides", "CUDA kernel errors might be",
    "For debugging consider passing", "Compile with `TORCH_USE_CUDA_DSA`", "Search for `cudaError", "Exception raised from", "frame #",
    "torch.distributed.elastic.multiprocessing.errors.ChildFailedError", "ChildFailedError", "Failures:", "Root Cause (first",
    "wandb: ",
    // Rust, Go, Node, R, Julia, C++
    "note: ", "stack backtrace:", "Stack backtrace:", "For more information about", "error: could not compile", "error: test failed",
    "error: process didn't exit", "error: aborting due to", "goroutine ", "created by ", "[signal ", "exit status ", "Node.js v",
    "Execution halted", "Calls: ", "In addition: ", "Backtrace:", "Stacktrace:", "in expression starting at", "Aborted",
    "compilation terminated", "collect2: error: ld returned",
    // Snakemake, Yarn, conda, Slurm
    "Exiting because a job execution failed", "Shutting down, this might take", "Complete log", "At least one job did not complete",
    "Removing output files of failed job", "Will exit after finishing", "Finished job", "Elapsed time: ", "error Command failed with exit code",
    "info Visit https://yarnpkg", "ERROR conda.cli.main_run", "ninja: build stopped",
];
/// The same, anywhere in a line.
#[rustfmt::skip]
const INSIDE_FOOTERS: &[&str] = &[
    "Warning: ", "%|", "it/s]", "s/it]", "it/s,", "s/it,", "closing signal SIG", "%) done", "Exited with exit code", "ELIFECYCLE",
    "Leaving directory", "Waiting for unfinished jobs", "not remade because of errors",
];
/// What shells and the C library report.
#[rustfmt::skip]
const SYSTEM_ERRORS: &[&str] = &[
    "No such file or directory", "Permission denied", "No space left on device", "not found", "Segmentation fault", "Killed",
    "(core dumped)",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Exception,
    /// Such as `error: …`, which a program may also print and survive.
    Error,
    Ordinary,
    /// A stack frame, or a detail of the line above.
    Indented,
    Footer,
}

/// Why a task failed, from the end of its standard error, `[stdout]` and the end of its standard output.
pub(crate) fn cause(detail: &str, exit_code: i32) -> Option<String> {
    let streams = || detail.splitn(2, "[stdout]");
    // A program that is killed prints nothing about it.
    if exit_code < 0 && exit_code != -SIGABRT {
        return streams().find_map(last_line);
    }
    let mut streams = streams().filter(|text| !text.trim().is_empty());
    let first = streams.next()?;
    let is_error = |(kind, _): &(Kind, String)| *kind != Kind::Ordinary;
    let found = best_line(first).or_else(|| best_line(streams.next()?).filter(is_error));
    found.map(|(_, line)| line).or_else(|| last_line(first))
}

/// Whether an error reports a failed allocation, in the words of CUDA, PyTorch, TensorFlow, JAX, Python or C++.
pub(crate) fn is_out_of_memory(error: &str) -> bool {
    let letters = error.replace(|c: char| !c.is_ascii_alphabetic(), "").to_ascii_lowercase();
    ["outofmemory", "memoryerror", "resourceexhausted", "allocfailed", "badalloc"]
        .iter()
        .any(|words| letters.contains(words))
}

/// Why a check has failed. Test runners indent their errors, and may end with the tests that have passed.
pub fn cause_of_check(output: &str) -> Option<String> {
    if let Some(error) = collection_error(output) {
        return Some(error);
    }
    // The runner's own remarks follow the output.
    let is_relevant = |line: &&str| {
        !line.starts_with("leasehold: ") && (line.contains("fail") || !line.contains(" passed"))
    };
    let lines = Vec::from_iter(output.lines().filter(is_relevant));
    // TAP, Go, pytest, Maven, Jest and Mocha end with a summary that names no test, and may follow a type check.
    let names_test = |line: &&str| {
        line.starts_with("not ok ")
            || line.starts_with("--- FAIL: ")
            || line.starts_with("FAILED ") && line.contains("::")
            || line.starts_with("[ERROR]   ") && line.contains("Test")
            || line.starts_with("● ") && line.contains(" › ")
            || line.starts_with("AssertionError [")
            || line.contains("): error TS")
    };
    if let Some(test) = lines.iter().map(|line| line.trim()).rfind(names_test) {
        return Some(uncoloured(test));
    }
    let found = cause(&lines.join("\n"), 1)?;
    let found = found.trim_end_matches([' ', '─']).to_owned();
    let error =
        lines.iter().rfind(|line| line.contains("Error") && !line.trim_start().starts_with("at "));
    Some(
        error
            .filter(|_| found.trim_start().starts_with("at "))
            .map_or(found, |line| uncoloured(line.trim())),
    )
}

/// As [`cause_of_check`], but an error further up wins over a last line that names no failure.
pub(crate) fn failed_test(output: &str) -> Option<String> {
    let is_failure = |line: &String| {
        let line = line.to_lowercase();
        ["fail", "error", "assert", "panic", "not ok", "expected", "●"]
            .iter()
            .any(|it| line.contains(it))
    };
    let cause = cause_of_check(output);
    let error = || output.lines().rfind(|line| line.contains("Error: ")).map(|it| it.trim().into());
    cause.clone().filter(is_failure).or_else(error).or(cause)
}

/// Whether a check has missed its threshold of coverage, and reports no failed test.
pub(crate) fn lacks_only_coverage(output: &str) -> bool {
    // pytest-cov, coverage.py, c8 and Vitest, Jest, and JaCoCo.
    const SIGNS: [&str; 5] = [
        "FAIL Required test coverage of",
        "Coverage failure: total of",
        "ERROR: Coverage for ",
        "coverage threshold for ",
        "Coverage checks have not been met",
    ];
    let words = Vec::from_iter(output.split_whitespace());
    let is_positive_number = |word: &str| matches!(word.parse::<u32>(), Ok(1..));
    // Such as `2 failed,` or `1 error`.
    let counts_failures = words.windows(2).any(|pair| {
        is_positive_number(pair[0])
            && ["failed", "failing", "error", "errors"].contains(&pair[1].trim_end_matches(','))
    });
    let names_failure = output.lines().map(str::trim).any(|line| {
        ["FAILED ", "not ok ", "✖ ", "AssertionError"].iter().any(|start| line.starts_with(start))
    });
    SIGNS.iter().any(|sign| output.contains(sign)) && !counts_failures && !names_failure
}

/// Why pytest could not import its tests. Its summary only lists their files.
pub(crate) fn collection_error(output: &str) -> Option<String> {
    let output = uncoloured(output);
    let (errors, _) = output.rsplit_once(" during collection !")?;
    errors.lines().rev().find_map(|line| line.strip_prefix("E   ")).map(|line| line.trim().into())
}

fn best_line(output: &str) -> Option<(Kind, String)> {
    let output = uncoloured(output);
    let lines = classified(&output);
    let last = lines.last()?;
    let (mut ordinary, mut passed) = (None, 0);
    for (at, &(kind, line)) in lines.iter().enumerate().rev() {
        match kind {
            // If the program had more to say after `error:`, its last line stands.
            Kind::Error if passed > 0 && last.0 == Kind::Ordinary => {}
            Kind::Exception | Kind::Error => return Some((kind, message(line, &lines[at + 1..]))),
            Kind::Ordinary if passed == MAX_LINES_AFTER => break,
            Kind::Ordinary => (ordinary, passed) = (ordinary.or(Some(line)), passed + 1),
            Kind::Indented | Kind::Footer => {}
        }
    }
    let ends_with_detail = last.0 == Kind::Indented && !lines.iter().any(|it| it.0 == Kind::Footer);
    let line = if ends_with_detail { last.1 } else { ordinary? };
    Some((Kind::Ordinary, line.into()))
}

/// The lines that are not blank, each with its kind.
fn classified(output: &str) -> Vec<(Kind, &str)> {
    let mut lines: Vec<(Kind, &str)> = Vec::new();
    let (mut follows_frame, mut is_ignored, mut is_in_npm) = (false, false, false);
    for whole in output.split(['\n', '\r']) {
        // torchrun marks each line of a process.
        let rank = whole.strip_prefix("[rank").and_then(|rest| rest.split_once("]:"));
        let whole = rank.map_or(whole, |(_, rest)| rest.strip_prefix(' ').unwrap_or(rest));
        let line = whole.trim();
        if line.is_empty() {
            continue;
        }
        let mut kind = kind_of(whole, line, follows_frame);
        follows_frame = line.starts_with("File \"") || follows_frame && kind == Kind::Indented;
        // Python reports the exceptions of destructors while it exits.
        is_ignored |= line.starts_with("Exception ignored");
        if kind == Kind::Exception && std::mem::take(&mut is_ignored) {
            kind = Kind::Footer;
        }
        // Only the first sentence of npm's report may be a cause.
        if let Some(text) = line.strip_prefix("npm error").or(line.strip_prefix("npm ERR!")) {
            let is_field = ["code", "errno", "syscall", "path"]
                .contains(&text.split(' ').nth(1).unwrap_or("code"));
            let is_trailer = text.contains("Lifecycle script")
                || text.contains("command failed")
                || text.contains("Exit status");
            kind = if is_field || is_trailer || is_in_npm { Kind::Footer } else { Kind::Ordinary };
            is_in_npm |= !is_field;
        }
        lines.push((kind, line));
    }
    lines
}

fn kind_of(whole: &str, line: &str, follows_frame: bool) -> Kind {
    let (head, rest) = line.split_once(':').unwrap_or((line, ""));
    let name = head.split(" [").next().unwrap_or_default();
    let is_name =
        !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_.$<>".contains(c));
    let is_make_trailer = head.contains("make") && rest.starts_with(" *** [");
    let is_go_frame = line.ends_with(')')
        && line.split_once('(').is_some_and(|(it, _)| it.contains('.') && !it.contains(' '));
    // Rules and brackets, `[0]:`, and the times of Snakemake.
    let is_decoration = !line.contains(char::is_alphabetic)
        && !line.starts_with(|c: char| c.is_ascii_digit())
        || line.starts_with('[')
            && line.ends_with(']')
            && line.len() <= 26
            && line.matches(':').count() == 2;
    let is_script_failed = line.strip_suffix(" FAILED").is_some_and(|it| it.ends_with(".py"));
    if line.starts_with("what():") {
        Kind::Exception
    } else if whole.starts_with([' ', '\t']) && !line.contains("%|") {
        Kind::Indented
    } else if line.starts_with("wandb: ERROR") {
        Kind::Ordinary
    } else if FOOTERS.iter().any(|footer| line.starts_with(footer))
        || is_make_trailer
        || is_decoration
        || is_script_failed
        || ["WorkflowError:", "RuleException:"].contains(&line)
    {
        Kind::Footer
    } else if head.contains("CalledProcessError") {
        // It only says that another program has failed.
        Kind::Ordinary
    } else if is_name && (follows_frame || name.ends_with("Error") || name.ends_with("Exception"))
        || ["Exception in thread \"", "Caused by: ", "panic: ", "fatal error: ", "Uncaught "]
            .iter()
            .any(|it| line.starts_with(it))
        || line.starts_with("thread '")
            && (line.contains(" panicked at ") || line.ends_with("overflowed its stack"))
        || line.ends_with(':')
            && ["Error in file ", "Exception in rule "].iter().any(|it| head.contains(it))
        || line.starts_with("Error in ") && line.contains(" :")
        || line.contains(":in ") && line.ends_with("Error)")
    {
        Kind::Exception
    } else if is_go_frame || INSIDE_FOOTERS.iter().any(|footer| line.contains(footer)) {
        Kind::Footer
    } else if is_error(line) {
        Kind::Error
    } else {
        Kind::Ordinary
    }
}

/// A script's own `ERROR: training failed` adds nothing to the exception before it.
fn is_error(line: &str) -> bool {
    let labels = ["error:", "error[", "ERROR", "Error:", "fatal:", "FATAL", "CRITICAL"];
    let is_label =
        |word: &str| labels.iter().any(|label| word.trim_start_matches('[').starts_with(label));
    let is_trailer = line.trim_end_matches(['.', '!']).ends_with("failed")
        || ["exit code", "exit status", "exited with", "(exitcode: "]
            .iter()
            .any(|it| line.contains(it));
    !is_trailer
        && (line.split(' ').take(5).any(is_label)
            || SYSTEM_ERRORS.iter().any(|it| line.ends_with(it)))
}

/// An error in one line. Rust, R and some exceptions have their message in the next.
fn message(line: &str, after: &[(Kind, &str)]) -> String {
    let prefixes =
        [("Exception in thread \"", "\" "), ("thread '", " panicked"), ("Caused by:", " ")];
    let start = prefixes.iter().find_map(|(start, end)| {
        let at = line.strip_prefix(start)?.find(end)? + start.len();
        Some(at + end.find(' ')? + 1)
    });
    let line = &line[start.unwrap_or(0)..];
    match after {
        [(_, "Caused by:"), causes @ ..]
            if let Some((_, root)) =
                causes.iter().take_while(|it| it.0 == Kind::Indented).last() =>
        {
            format!(
                "{line}: {}",
                root.trim_start_matches(|c: char| c.is_ascii_digit()).trim_start_matches(": ")
            )
        }
        [(kind, next), ..] if line.ends_with(':') && *kind != Kind::Footer => {
            format!("{line} {next}")
        }
        _ => line.into(),
    }
}

/// The evidence of a failure whose cause precedes the end of the output that is stored with it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "kind", rename = "failure_cause")]
pub(crate) struct EarlierCause {
    pub cause: String,
}

impl EarlierCause {
    /// Searches a longer end of the output. Returns nothing if the stored `detail` shows the same.
    pub fn find(stdout: &str, stderr: &str, detail: &str, exit_code: i32) -> Option<EarlierCause> {
        // This runs on the thread of the actors, and a stack trace is rarely longer.
        let [stdout, stderr] = [stdout, stderr]
            .map(|it| &it[it.ceil_char_boundary(it.len().saturating_sub(64 << 10))..]);
        let cause = cause(&format!("{stderr}\n[stdout]\n{stdout}"), exit_code)?;
        let start = prefix(&cause, 200);
        (!detail.contains(start) && self::cause(detail, exit_code).as_ref() != Some(&cause))
            .then(|| EarlierCause { cause: shortened(&masked(&cause), 500).replace('\0', "") })
    }

    pub fn evidence(&self) -> Option<Map> {
        Value::of(self).ok()?.as_object().cloned()
    }

    pub fn of_evidence(stored: &str) -> Option<EarlierCause> {
        let all: Vec<serde_json::Value> = serde_json::from_str(stored).ok()?;
        all.into_iter().find_map(|one| serde_json::from_value(one).ok())
    }
}

#[cfg(test)]
mod tests;
