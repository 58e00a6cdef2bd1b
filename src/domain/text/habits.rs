//! Finds command lines that are valid, but do not do what they do in a terminal or in a script.

use super::decode::lookalike;
use super::shell::code_of;

/// Why a line of a script does not work as a task of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ScriptLine {
    /// It only changes the directory.
    Directory,
    /// It only sets variables.
    Variable,
    /// It only changes the shell in another way, as `source` and `set -e` do.
    Setup,
    /// It waits for earlier lines.
    Wait,
    /// It ends with `&`.
    Background,
    /// It is a part of a command with several lines.
    Fragment,
    /// It is a comment for a scheduler such as Slurm.
    Directive,
}

/// The first words of commands that change their own shell.
const SETUP: [&str; 24] = [
    "source",
    ".",
    "set",
    "shopt",
    "alias",
    "ulimit",
    "umask",
    "trap",
    "deactivate",
    "workon",
    "ml",
    "module",
    "conda activate",
    "conda deactivate",
    "mamba activate",
    "micromamba activate",
    "pyenv shell",
    "pyenv activate",
    "nvm use",
    "spack load",
    "spack env activate",
    "poetry shell",
    "pipenv shell",
    "eval",
];
const VARIABLE: [&str; 6] = ["export", "unset", "declare", "typeset", "readonly", "local"];
const BLOCKS: [(&str, &str); 5] =
    [("for", "done"), ("while", "done"), ("until", "done"), ("if", "fi"), ("case", "esac")];

fn begins_with(command: &str, words: &str) -> bool {
    command
        .strip_prefix(words)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t', ';']))
}

fn is_assignment(word: &str) -> bool {
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    word.split_once('=').is_some_and(|(name, _)| !name.is_empty() && is_name(name))
}

impl ScriptLine {
    /// Classifies a line without spaces around it. Returns `None` for a command that works alone.
    pub fn of(line: &str) -> Option<ScriptLine> {
        if line.starts_with('#') {
            let is_directive =
                ["#SBATCH", "#PBS", "#BSUB", "#$"].iter().any(|it| begins_with(line, it));
            return is_directive.then_some(ScriptLine::Directive);
        }
        // Scanning is slow, and a list may have 100,000 lines.
        let first = line.split([' ', '\t']).next()?;
        let is_plain = ScriptLine::of_command(line).is_none()
            && !is_assignment(first)
            && !line.ends_with(['&', '|', '{', '('])
            && !line.contains("<<")
            && line.matches("& ").count() == line.matches("&& ").count()
            && !line.split([' ', ';']).any(|word| BLOCKS.iter().any(|(open, _)| word == *open))
            && ['"', '\''].iter().all(|quote| line.matches(*quote).count().is_multiple_of(2));
        if is_plain {
            return None;
        }
        let code = outermost(&code_of(&format!("{line}\n;")));
        // An open quote or here-document hides the semicolon.
        let Some(code) = code.strip_suffix(';').map(str::trim_end) else {
            return Some(ScriptLine::Fragment);
        };
        let commands: Vec<&str> =
            code.split([';', '&', '|']).map(str::trim).filter(|it| !it.is_empty()).collect();
        let has = |word| commands.iter().any(|command| begins_with(command, word));
        let is_open = BLOCKS.iter().any(|(open, close)| has(open) && !has(close));
        if is_open || code.ends_with(['|', '{']) || code.ends_with("&&") {
            return Some(ScriptLine::Fragment);
        }
        if code.trim_end_matches("disown").trim_end().ends_with('&') {
            return Some(ScriptLine::Background);
        }
        let first = ScriptLine::of_command(commands.first()?)?;
        let is_idle = |command: &&str| {
            ScriptLine::of_command(command).is_some() || begins_with(command, "exit")
        };
        (first == ScriptLine::Fragment || commands.iter().all(is_idle))
            .then_some(first)
            // `eval` mostly runs a command, except for the hooks of conda and the like.
            .filter(|_| {
                !begins_with(line, "eval") || line.contains("hook") || line.contains(" init")
            })
    }

    fn of_command(command: &str) -> Option<ScriptLine> {
        let is_any = |list: &[&str]| list.iter().any(|words| begins_with(command, words));
        Some(match command {
            _ if is_any(&["cd", "pushd", "popd"]) => ScriptLine::Directory,
            _ if is_any(&VARIABLE) || command.split_whitespace().all(is_assignment) => {
                ScriptLine::Variable
            }
            _ if is_any(&SETUP) => ScriptLine::Setup,
            _ if is_any(&["wait"]) => ScriptLine::Wait,
            _ if is_any(&["do", "done", "then", "elif", "else", "fi", "esac", "}"]) => {
                ScriptLine::Fragment
            }
            _ => return None,
        })
    }
}

/// Replaces subshells and substitutions by `_`. One that stays open takes the rest.
fn outermost(code: &str) -> String {
    let mut depth = 0_usize;
    let visible = |c| {
        let was_outside = depth == 0;
        depth = match c {
            '(' | '`' => depth + 1,
            ')' => depth.saturating_sub(1),
            _ => depth,
        };
        was_outside.then_some(if depth > 0 { '_' } else { c })
    };
    code.chars().filter_map(visible).collect()
}

/// Names a character from a web page or a word processor that takes the place of shell syntax in this line.
pub fn pasted_character(line: &str) -> Option<&'static str> {
    if line.is_ascii() {
        return None;
    }
    code_of(line).split(' ').find_map(pasted_in_word)
}

/// As [`pasted_character`], for one argument. Inside a sentence, such characters are text.
pub fn pasted_in_word(word: &str) -> Option<&'static str> {
    let value = word.split_once('=').map_or(word, |(_, value)| value);
    let is_quoted = |text: &str| text.starts_with(['“', '”', '‘', '’', '„']);
    let is_option = word.trim_start_matches('-').starts_with(['‐', '‑', '–', '—', '−'])
        && word.chars().count() > 1;
    let is_joined = word.contains("\u{a0}-") || word.starts_with('-') && word.contains('\u{a0}');
    lookalike(word).filter(|_| {
        !word.contains(' ') && (is_option || is_joined || is_quoted(word) || is_quoted(value))
    })
}

#[cfg(test)]
mod tests {
    use super::ScriptLine::*;
    use super::*;

    #[test]
    fn lines_that_need_their_neighbours_are_classified() {
        for (kind, lines) in [
            (
                Some(Directory),
                &[
                    "cd exp",
                    "cd \"$(dirname \"$0\")\" || exit 1",
                    "cd a && source env",
                    "pushd a # b",
                ][..],
            ),
            (
                Some(Variable),
                &[
                    "export A=1",
                    "A=1",
                    "A='x y' B=2",
                    "T=$(date +%s; true)",
                    "T=`date +%s`",
                    "unset A;",
                ],
            ),
            (
                Some(Setup),
                &[
                    "source a",
                    ". a",
                    "conda activate a",
                    "module load a",
                    "set -e",
                    "eval \"$(conda shell.bash hook)\"",
                ],
            ),
            (Some(Wait), &["wait", "wait $pid"]),
            (Some(Background), &["a &", "(a; b) >/dev/null 2>&1 &", "a& # b", "nohup a & disown"]),
            (
                Some(Fragment),
                &[
                    "for a in b; do",
                    "for a in b",
                    "done",
                    "done < f",
                    "if a; then",
                    "else",
                    "fi",
                    "a |",
                    "a &&",
                    "f() {",
                    "}",
                    "cat <<END",
                    "python -c 'a",
                    "a=(",
                ],
            ),
            (Some(Directive), &["#SBATCH --gres=gpu:1", "#$ -cwd"]),
            (
                None,
                &[
                    "#!/bin/sh",
                    "# cd a",
                    "cd a && b",
                    "A=1 b",
                    "export A=1; b",
                    "a 2>&1",
                    "a & b & wait",
                    "echo a \\&",
                    "echo 'a &'",
                    "for a in b; do c; done",
                    "if a; then b; fi",
                    "echo \"it's\"",
                    "conda run a",
                    "./setup",
                    "cdrecord a",
                    "(cd a; b)",
                    "echo ${a}",
                    "a # it's",
                    "eval \"$a\"",
                    "echo wait for it",
                    "a <<<b",
                ],
            ),
        ] {
            for line in lines {
                assert_eq!(ScriptLine::of(line), kind, "{line}");
            }
        }
    }

    #[test]
    fn pasted_characters_count_only_in_the_place_of_syntax() {
        for (line, advice) in [
            ("a –lr 1", Some("dash")),
            ("a -–lr 1", Some("dash")),
            ("a “b c”", Some("quotes")),
            ("a --b=‘c’", Some("quotes")),
            ("a\u{a0}--b", Some("space")),
            ("a '“b” –c' it’s 1–2.txt – é", None),
        ] {
            let found = pasted_character(line);
            assert_eq!(found.is_some(), advice.is_some(), "{line}");
            assert!(found.unwrap_or_default().contains(advice.unwrap_or_default()), "{line}");
        }
    }
}
