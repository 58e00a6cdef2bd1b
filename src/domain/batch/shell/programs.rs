//! What programs do with their arguments. Names are listed without their final digits: `python` for `python3`, `base` for `base64`.
//!
//! An unknown program is trusted with a value that is an argument of its own. Inside a longer text, which may be code, it is not.

use super::flows::Flows;
use super::hazard::{Accepts, Hazard, Reading};
use super::word::{EXPANSION, Source, VALUE, Word, is_in, sources};

pub(super) const SHELLS: &str = "sh bash rbash dash zsh ksh mksh ash hush yash posh";
pub(super) const MAKES: &str = "make gmake";
/// They print the contents of the files that they get, rather than their names.
pub(super) const READERS: &str =
    "cat zcat gzip gunzip xz zstd bzip head tail grep sort uniq cut base";
/// Like [`READERS`], they take their arguments as text.
const TAKE_TEXT: &str = ": true false case echo printf test [ cd pushd ls cp mv rm ln mkdir rmdir touch chmod chown tee wc tr diff \
    cmp stat du basename dirname realpath readlink md5sum sha256sum unzip date which curl wget logger notify-send claude codex gemini";
/// They run a command among their arguments, without a shell unless an option asks for one.
pub(super) const WRAPPERS: &str = "command builtin exec time noglob nocorrect env nice ionice nohup setsid stdbuf timeout \
    taskset numactl chrt chroot unshare nsenter setpriv prlimit strace sudo doas busybox";
/// The same, but their first operand is not the command, or they change its arguments.
const LAUNCHERS: &str = "flock xargs find docker podman kubectl apptainer singularity srun mpirun uv poetry conda mamba micromamba";
/// They join their arguments into a line for some shell, or expand them.
const TAKE_LINES: &str = "ssh autossh rsh mosh pdsh pssh parallel-ssh clush su runuser sg watch parallel sem tmux screen \
    hyperfine pueue bsub adb systemd-run nix-shell concurrently watchexec just";
/// They read commands from a file or from standard input.
const TAKE_SCRIPTS: &str = "at batch sbatch qsub bsub crontab su parallel ed ex bc dc";
/// Programs, and their short options after which the rest is a shell line.
const LINE_FLAGS: [(&str, &str); 4] =
    [("flock script npx", "c"), ("sudo doas", "si"), ("env", "S"), ("entr", "s")];
/// Interpreters, and their short options that take code.
const INTERPRETERS: [(&str, &str); 7] = [
    ("python pypy ipython psql expect guile tclsh vim nvim", "c"),
    ("perl ruby lua luajit julia R Rscript gnuplot octave mysql mariadb gdb groovy elixir", "eE"),
    ("node nodejs bun deno tsx", "ep"),
    ("php", "rRBE"),
    ("matlab", "rb"),
    ("sqlite duckdb", "c"),
    (OTHER_SHELLS, "cC"),
];
const OTHER_SHELLS: &str = "fish csh tcsh nu pwsh xonsh elvish rc";
/// Their first operand is code.
const FILTERS: &str = "awk gawk mawk nawk sed jq yq";
/// The last parts of the names of long options, in any program.
const CODE_OPTIONS: &str = "command cmd exec execute wrap rsh";
const TEXT_OPTIONS: &str = "name title message msg desc description prompt label note notes comment caption subject body text tag dir file out output";

const LINE: Hazard =
    Hazard::code("for a program that parses it again, such as ssh, watch or `flock -c`");
const CODE: Hazard = Hazard::code("in code for another interpreter");
const INPUT: Hazard = Hazard::code("in input that a program runs or splits");
const PHRASE: Hazard = Hazard::doubt("inside a longer argument, which the program might run");

pub(super) fn takes_text(name: &str) -> bool {
    is_in(TAKE_TEXT, name) || is_in(READERS, name)
}

pub(super) fn runs_others(name: &str) -> bool {
    [WRAPPERS, LAUNCHERS, TAKE_LINES].iter().any(|list| is_in(list, name))
}

/// Whether a word names a program even among the arguments of an unknown one. `watch` and `make` may be its subcommands.
pub(super) fn is_distinctive(name: &str) -> bool {
    is_in("ssh flock xargs tmux sudo", name)
        || is_in(SHELLS, name)
        || is_in(FILTERS, name)
        || flags_of(&INTERPRETERS, name).is_some()
}

pub(super) fn is_known(name: &str) -> bool {
    runs_others(name)
        || is_distinctive(name)
        || is_in(TAKE_SCRIPTS, name)
        || is_in(MAKES, name)
        || is_in("git scp rsync tar", name)
        || flags_of(&LINE_FLAGS, name).is_some()
}

fn flags_of(table: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    table.iter().find(|(names, _)| is_in(names, name)).map(|(_, flags)| *flags)
}

/// Each word with the one before it.
fn pairs(words: &[Word]) -> impl Iterator<Item = (Option<&Word>, &Word)> {
    [None].into_iter().chain(words.iter().map(Some)).zip(words)
}

/// The indexes of the words that are certainly neither options nor their values.
fn operands(words: &[Word]) -> impl Iterator<Item = usize> {
    let is_operand = |before: Option<&Word>, word: &Word| {
        !word.is_option() && before.is_none_or(|it| !it.is_option() || it.text == "--")
    };
    pairs(words).zip(0..).filter(move |((a, b), _)| is_operand(*a, b)).map(|(_, at)| at)
}

/// Records what a program other than a POSIX shell evaluates.
pub(super) fn trace(name: &str, arguments: &[Word], flows: &mut Flows) {
    let operand = |number| operands(arguments).nth(number).unwrap_or(arguments.len());
    if is_in(TAKE_LINES, name) {
        expose_line(arguments, flows);
    }
    if is_in(TAKE_SCRIPTS, name) || name == "ssh" && operand(1) == arguments.len() {
        expose_script(None, flows);
        arguments.iter().for_each(|file| expose_script(Some(file), flows));
    }
    if let Some(flags) = flags_of(&LINE_FLAGS, name) {
        let own = &arguments[..operand(usize::from(flags == "c"))];
        let is_flag = |word: &Word| {
            word.has_flag(flags) || is_in("command shell login string call", long_option(word))
        };
        if let Some(at) = own.iter().position(is_flag) {
            expose_line(&arguments[at..], flows);
            flows.expose([Source::Input], LINE);
        }
    }
    if let Some(flags) = flags_of(&INTERPRETERS, name) {
        interpreter(name, flags, arguments, flows);
    }
    if is_in(FILTERS, name) {
        filter(name, arguments, flows);
    }
    let keeps_spaces =
        |word: &Word| is_in("-0 -r0 -0r --null", &word.text) || word.text.starts_with("-d");
    // Even then, it may paste its input into a line.
    let pastes = || {
        arguments.iter().any(|word| word.has_flag("Ii"))
            && arguments.iter().any(|word| is_in(SHELLS, word.program()))
    };
    if name == "xargs" && (!arguments[..operand(0)].iter().any(keeps_spaces) || pastes()) {
        flows.expose([Source::Input], INPUT);
    }
    let is_foreach = arguments.iter().any(|word| is_in("foreach filter-branch", &word.text));
    for (before, word) in pairs(arguments) {
        let follows = |options| before.is_some_and(|before| is_in(options, &before.text));
        let is_line = match name {
            _ if is_in(MAKES, name) => !follows("-C -f"),
            "git" => is_foreach || follows("-x") || word.text.contains("=!"),
            "scp" | "rsync" => follows("-e -o") || word.text.contains(':'),
            "tar" => follows("-I") || word.text.contains("exec="),
            _ => false,
        };
        let hazard = if is_in(MAKES, name) { Hazard::MAKE } else { Hazard::doubt(LINE.place) };
        flows.expose(word.sources().filter(|_| is_line), hazard);
    }
}

/// Records that words become a shell line.
fn expose_line(words: &[Word], flows: &mut Flows) {
    for word in words {
        flows.expose(word.sources(), LINE.accepting(in_code(LINE, word).accepts));
    }
}

/// Records that a file is run. Without one, that is standard input.
pub(super) fn expose_script(file: Option<&Word>, flows: &mut Flows) {
    let file =
        file.filter(|file| !is_in("- /dev/stdin", &file.text) && !file.text.contains("/fd/"));
    // In `python {script} >{log}`, the two names only look alike.
    if file.is_some_and(|file| file.file_name().chars().eq([VALUE])) {
        return;
    }
    flows.expose([file.map_or(Source::Input, |file| Source::File(file.file_name().into()))], INPUT);
}

fn interpreter(name: &str, flags: &str, arguments: &[Word], flows: &mut Flows) {
    let is_flag = |word: &Word| {
        word.has_flag(flags) || is_in("eval print", long_option(word)) || word.text == "eval"
    };
    let has =
        |letters| arguments.iter().take_while(|it| it.is_option()).any(|it| it.has_flag(letters));
    if name == "perl" && has("np") && !has("i") {
        let hazard = Hazard::code("for `perl -n` or `-p`, which run a file name that ends with |");
        flows.expose(sources(arguments), hazard.in_text());
    }
    let (is_database, mut has_code) = (is_in("psql mysql mariadb sqlite duckdb", name), false);
    for (at, (before, word)) in pairs(arguments).enumerate() {
        let follows_option = before.is_some_and(Word::is_option);
        let is_statement = is_in("sqlite duckdb", name) && at > 0 && !follows_option;
        if is_flag(word) && is_in(OTHER_SHELLS, name) {
            return flows.expose(sources(&arguments[at..]), Hazard::code("for this shell"));
        } else if is_flag(word) || before.is_some_and(is_flag) || is_statement {
            has_code = true;
            flows.expose(word.sources(), in_code(CODE.read_as(Reading::Code, Accepts::Word), word));
        } else if is_in("-m -V --version", &word.text) {
            return;
        } else if !is_database && !word.is_option() && (!follows_option || is_script(word)) {
            if !has_code {
                expose_script(Some(word), flows);
            }
            return;
        }
    }
    if !has_code {
        expose_script(None, flows);
    }
}

pub(super) fn is_script(word: &Word) -> bool {
    word.text
        .rsplit_once('.')
        .is_some_and(|(_, end)| is_in("py sh pl rb js mjs ts jl R lua php", end))
}

fn filter(name: &str, arguments: &[Word], flows: &mut Flows) {
    let (mut words, mut has_code) = (arguments.iter(), false);
    while let Some(word) = words.next() {
        let (is_sed, option) = (name == "sed", long_option(word));
        let is_code_flag = !name.ends_with('q')
            && (word.has_flag("e") && !word.text.starts_with("-v")
                || is_in("expression source", option));
        let code = if is_code_flag {
            if word.text.contains(|c: char| !c.is_ascii_alphabetic() && c != '-') {
                Some(word)
            } else {
                words.next()
            }
        } else if is_in("arg argjson rawfile slurpfile", option) {
            words.nth(1);
            None
        } else if is_in("-f --file -v -F -l --assign --field-separator --indent", &word.text) {
            has_code |= is_in("-f --file", &word.text);
            words.next();
            None
        } else {
            Some(word).filter(|word| !has_code && !word.is_option())
        };
        if let Some(code) = code {
            has_code = true;
            flows.expose(code.sources(), if is_sed { CODE.in_text() } else { in_code(CODE, code) });
        }
    }
}

/// The hazard of the values in code, which is `bare` unless all are inside strings. Spaces are harmless in a string that has none
/// of its own, such as `open('out/{x}')` but not `system('rm {x}')`.
fn in_code(bare: Hazard, code: &Word) -> Hazard {
    let (mut quote, mut has_space) = (None, false);
    let (mut quotes, mut accepts) = ("", Accepts::Words);
    for c in code.text.replace("\\\\", "").replace("\\\"", "").replace("\\'", "").chars() {
        match c {
            '\'' | '"' if quote.is_none() => (quote, has_space) = (Some(c), false),
            _ if quote == Some(c) => quote = None,
            VALUE | EXPANSION => {
                quotes = match (quote, quotes) {
                    (None, _) => return bare,
                    (Some('\''), "" | "'") => "'",
                    (Some('"'), "" | "\"") => "\"",
                    _ => "'\"",
                };
                accepts = if has_space { Accepts::Word } else { accepts };
            }
            _ => has_space |= c.is_whitespace(),
        }
    }
    bare.read_as(Reading::String(quotes), accepts)
}

/// The last part of the name of a long option: `name` for `--run-name=x`.
fn long_option(word: &Word) -> &str {
    let name = word.text.strip_prefix("--").and_then(|rest| rest.split('=').next());
    name.and_then(|name| name.rsplit(['-', '_']).next()).unwrap_or_default()
}

/// Doubts an argument that may be code for a program that we do not know.
pub(super) fn expose_phrase(before: Option<&Word>, word: &Word, flows: &mut Flows) {
    let option = before.filter(|it| !word.is_option() && !it.text.contains('=')).unwrap_or(word);
    if is_in(CODE_OPTIONS, long_option(option)) {
        return flows.expose(word.sources(), Hazard::doubt("for an option that takes a command"));
    }
    let text = word.text.trim();
    let has_syntax = text.contains([';', '|', '&', '$', '`', '<', '>', '(', '\'', '"', '\\']);
    let is_text = option.text == "-m" || is_in(TEXT_OPTIONS, long_option(option));
    if is_text || !has_syntax && !text.contains(char::is_whitespace) {
        return;
    }
    // A sentence such as "a photo of {x}" may get several words, which a command would split.
    let first = text.split_whitespace().next().and_then(|it| it.rsplit('=').next());
    let first = Word { text: first.unwrap_or_default().into(), ..Word::default() };
    let is_command = has_syntax
        || option.has_flag("cex") && option.text.ends_with(['c', 'e', 'x'])
        || text.contains(" -")
        || first.text.contains('/')
        || takes_text(first.program())
        || is_known(first.program());
    let hazard = match (is_command, is_prose(&first.text, text)) {
        (true, _) => in_code(PHRASE, word),
        (false, true) => PHRASE.read_as(Reading::Prose, Accepts::Words),
        (false, false) => PHRASE.in_text(),
    };
    flows.expose(word.sources(), hazard);
}

/// Whether a text begins as a sentence does, or has one of its small words.
fn is_prose(first: &str, text: &str) -> bool {
    let small = "a an the of in on at to for with about and is this";
    let is_capitalized = first.starts_with(char::is_uppercase)
        && first.chars().skip(1).all(|c| c.is_lowercase() || ":,".contains(c));
    is_capitalized || text.split_whitespace().any(|word| is_in(small, word))
}
