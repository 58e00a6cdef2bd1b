//! The commands that a shell runs itself. Many evaluate an argument even if it is quoted: `a[$(…)]` is a valid name and number.

use super::flows::Flows;
use super::hazard::{Accepts, Hazard};
use super::programs::expose_script;
use super::word::{Source, Word, is_in, name_at, sources, variable};

const TAKE_NUMBERS: &str = "let shift exit return logout bye break continue repeat integer float";
const TAKE_CODE: &str = "eval trap alias wait kill sleep ulimit umask compgen complete bind fc hist enable hash \
    jobs emulate sched print private nameref autoload functions vared getln zstyle zformat zparseopts zmodload";
const COMPARISONS: &str = "-eq -ne -lt -le -gt -ge";
const EVALUATED: Hazard =
    Hazard::code("for a shell builtin that evaluates it, such as eval or trap");

/// Records what a builtin does with its arguments. Returns false for other commands.
pub(super) fn trace(name: &str, arguments: &[Word], flows: &mut Flows) -> bool {
    match (name, arguments) {
        ("test" | "[" | "[[", _) => test(name == "[[", arguments, flows),
        ("printf", _) => printf(arguments, flows),
        ("export" | "local" | "readonly" | "declare" | "typeset", _) => declare(arguments, flows),
        ("for" | "select" | "foreach", [name, items @ ..]) => {
            flows.expose(name.sources(), EVALUATED);
            let default = items.is_empty().then(|| variable("@"));
            flows.store(variable(&name.text), sources(items).chain(default));
        }
        ("read" | "mapfile" | "readarray", _) => {
            flows.expose(sources(arguments), EVALUATED);
            for name in arguments.iter().map(|word| &*word.text).chain(["REPLY", "MAPFILE"]) {
                flows.store(variable(name), [Source::Input]);
                flows.expose([Source::Declared(name.into())], EVALUATED);
            }
        }
        ("unset", _) => {
            let elements = arguments.iter().filter(|word| word.text.contains('['));
            flows.expose(sources(arguments).chain(elements.flat_map(Word::operands)), EVALUATED);
        }
        ("getopts", _) => {
            flows.expose(sources(arguments), EVALUATED);
            flows.store(variable("OPTARG"), [variable("@")]);
        }
        ("set", [first, rest @ ..]) if first.text == "--" => flows.store_arguments(1, rest),
        ("set", _) => flows.expose(sources(arguments), Hazard::doubt("for `set` without `--`")),
        ("." | "source", _) => expose_script(arguments.first(), flows),
        _ if is_in(TAKE_NUMBERS, name) => {
            let hazard = Hazard::ARITHMETIC.accepting(Accepts::Word);
            flows.expose(arguments.iter().flat_map(Word::operands), hazard);
            for number in (1..10).filter(|_| name == "shift") {
                flows.store(variable(&number.to_string()), [variable("@")]);
            }
        }
        _ if is_in(TAKE_CODE, name) => flows.expose(sources(arguments), EVALUATED),
        _ => return false,
    }
    true
}

fn test(is_keyword: bool, arguments: &[Word], flows: &mut Flows) {
    for pair in arguments.windows(2) {
        let (left, right) = (&pair[0], &pair[1]);
        if is_in(COMPARISONS, &left.text) {
            flows.expose(right.operands(), Hazard::ARITHMETIC);
        } else if is_in(COMPARISONS, &right.text) {
            flows.expose(left.operands(), Hazard::ARITHMETIC);
        } else if is_in("-v -R -t", &left.text) || !left.is_literal() && !right.is_literal() {
            // One of two adjacent values is an operator.
            flows.expose(sources(pair), Hazard::code("for this operator of `test`"));
        } else if is_keyword && right.text == "=~" {
            flows.store(variable("BASH_REMATCH"), left.sources());
        }
    }
}

fn printf(mut arguments: &[Word], flows: &mut Flows) {
    if let [flag, name, rest @ ..] = arguments
        && flag.text == "-v"
    {
        flows.expose(name.sources(), EVALUATED);
        flows.store(variable(name_at(&name.text)), sources(rest));
        arguments = rest;
    }
    let skipped = arguments.iter().take_while(|word| word.text == "--").count();
    let [format, values @ ..] = &arguments[skipped..] else { return };
    let hazard = Hazard::doubt("for printf, except as the argument of %s");
    flows.expose(format.sources(), hazard.in_text());
    // ksh and zsh evaluate the argument of a numeric conversion.
    let is_known = format.is_literal() && !format.text.starts_with("-v");
    let text = format.text.replace("%%", "");
    let is_modifier = |c: char| c.is_ascii_digit() || "-+ #.".contains(c);
    let conversions: Vec<&str> =
        text.split('%').skip(1).map(|rest| rest.trim_start_matches(is_modifier)).collect();
    if !is_known || conversions.iter().any(|it| !it.starts_with(char::is_alphabetic)) {
        return flows.expose(sources(values), hazard);
    }
    for (value, conversion) in values.iter().zip(conversions.iter().cycle()) {
        if !conversion.starts_with(['s', 'q', 'b', 'c']) {
            flows.expose(value.operands(), Hazard::code(hazard.place));
        }
    }
}

fn declare(arguments: &[Word], flows: &mut Flows) {
    // Attributes such as `-i` and `-n` make the shell evaluate each later assignment too.
    let has_type =
        arguments.iter().any(|word| word.is_option() && !is_in("-r -x -g --", &word.text));
    for word in arguments {
        match word.assigned() {
            Some(name) => flows.store(Source::Declared(name.into()), word.sources()),
            None => flows.expose(word.sources(), EVALUATED),
        }
        if has_type {
            flows.expose(word.operands(), EVALUATED);
        }
    }
}
