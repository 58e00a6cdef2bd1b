//! Warns about a command after `leasehold add` that has picked up words meant for leasehold, or for another tool.

use std::os::unix::fs::PermissionsExt;

use leasehold::internal::domain::habits::{pasted_character, pasted_in_word};
use leasehold::internal::domain::notation::excerpt;

use crate::cli::output::failure;
use crate::cli::user::user;

/// Our options that other programs rarely have, or whose loss the user would not notice.
const OPTIONS: &str = "--each --max-parallel --halt-after --after-task --after-end --gpus --cpus --mem --stagger --priority --timeout --idle-timeout \
    --max-failures --retry-command --expect-file --expect-json --notify --uses --needs --worktree --dry-run --hold";
/// Programs that have such options too.
const OWNERS: &str = "leasehold docker podman srun sbatch parallel";

pub(crate) fn warn_about(words: &[String], has_each: bool) {
    let mut before: Vec<_> = std::env::args_os().collect();
    before.truncate(before.len().saturating_sub(words.len()));
    let is_separated = before.last().is_some_and(|word| word == "--");
    let all = || words.iter().flat_map(|word| word.split_whitespace());
    let names = |programs: &str| {
        all().any(|word| programs.split(' ').any(|it| word.rsplit('/').next() == Some(it)))
    };
    let Some(first) = words.first() else { return };
    // Many programs have -f, but few take it last.
    let is_follow = |word: &str| word == "-f" || word == "--follow";
    let is_followed = before.iter().any(|word| word.to_str().is_some_and(is_follow));
    let follow = words[1..]
        .last()
        .map(String::as_str)
        .filter(|word| is_follow(word) && !is_separated && !is_followed);
    let mut options =
        words.iter().skip(1).filter_map(|word| word.split('=').next()).filter(|word| {
            OPTIONS.split(' ').any(|option| option == *word)
                && (*word == "--each" || !is_separated && !before.iter().any(|given| given == word))
        });
    if has_each && !is_separated && is_value(first) {
        failure::warn(&format!(
            "--each takes one argument, so the command begins at {:?}: write a list as NAME=a,b,c or NAME=1..3, and several files as --each <(ls -d *.txt)",
            excerpt(first)
        ));
    } else if let Some(option) = options.next().or(follow).filter(|_| !names(OWNERS)) {
        let silence = if is_separated {
            ""
        } else {
            ", or put -- before the command if the option is its own"
        };
        failure::warn(&format!(
            "{option} follows the command, so it is passed to it: move it before the command{silence}"
        ));
    }
    if all().any(|word| word.starts_with(":::") && word.len() <= 5) && !names("parallel sem") {
        failure::warn(
            "::: is GNU parallel's syntax, and is passed as text: write --each x=a,b,c before the command, and {x} in it",
        );
    }
    let line = words.join(" ");
    if (line.contains("| tee ") || line.contains("|tee ") || line.contains("|& tee "))
        && !line.contains("pipefail")
    {
        failure::warn(
            "the exit code of a pipeline is that of tee, so a failure would count as completed: use --output-file instead",
        );
    }
    let is_count = |word: &str| word.parse::<u8>().is_ok();
    if before.windows(2).any(|pair| pair[0] == "--cpu" && pair[1].to_str().is_some_and(is_count)) {
        failure::warn(
            "--cpu is a limit in seconds of CPU time, not a number of cores: use --cpus for those, or add a unit",
        );
    }
    if all().next() == Some("$") {
        failure::warn(PROMPT);
    }
    let pasted = match words {
        [line] => pasted_character(line),
        _ => words.iter().find_map(|word| pasted_in_word(word)),
    };
    if let Some(advice) = pasted {
        failure::warn(&format!("the command has a character that is passed as text: {advice}"));
    }
}

/// A followed command looks like a filter, but it gets no input.
pub(crate) fn warn_of_input() {
    if user().has_input() {
        failure::warn("the task does not read this standard input: pass it with --stdin -");
    }
}

pub(crate) const PROMPT: &str = "the command begins with the prompt of a shell: remove the $";

/// What the shell leaves after `--each x={1..3}`, `--each x=1 2 3` or `--each *.txt`.
fn is_value(word: &str) -> bool {
    let is_data =
        |file: std::fs::Metadata| file.is_file() && file.permissions().mode() & 0o111 == 0;
    !word.contains(char::is_whitespace) && word.contains('=')
        || word.parse::<f64>().is_ok()
        || word.contains('.') && std::fs::metadata(word).is_ok_and(is_data)
}
