//! Finds bash syntax in a command line that a POSIX shell may misread.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::shell::code_of;

/// A piece of bash syntax.
#[derive(Debug, PartialEq, Eq)]
pub struct Bashism {
    /// The syntax as shown in error messages.
    pub syntax: String,
    /// A harmless line that exits with 0 only in a shell that understands it.
    pub probe: String,
}

/// The syntax that can precede a command name.
const COMMAND: &str =
    r"(?:^|[;&|(`\n])\s*(?:(?:if|then|elif|else|while|until|do|!|\{|\w+=\S*)\s+)*";

/// The pattern, the name and the probe of each. `^` is the start of a command, and `%` the text of the pattern's group.
const RULES: &[(&str, &str, &str)] = &[
    (r"(?:[^&]|\A)&>", "&>", r#"[ -z "$(echo x &>/dev/null; wait)" ]"#),
    (r">&\s*[^\s\d$_-]", ">& FILE", ": >&/dev/null"),
    (r"\|&", "|&", ": |& :"),
    (r"<<<", "<<<", ": <<<x"),
    (r"([<>])\(", "%(…)", ": <(:)"),
    (r"\$'", "$'…'", "[ $'a' = a ]"),
    (r"\$\[", "$[…]", "[ $[1] = 1 ]"),
    (r"(?:[^$]|\A)\{[^\s{}]*,[^\s{}]*\}", "{a,b}", "set -- {a,b}; [ $# = 2 ]"),
    (
        r"(?:[^$]|\A)\{(?:-?\d+\.\.-?\d+|[a-zA-Z]\.\.[a-zA-Z])(?:\.\.-?\d+)?\}",
        "{1..9}",
        "set -- {1..2}; [ $# = 2 ]",
    ),
    (r"\w\+?=\(|\$\{[#!]?\w+\[", "an array", "a=(1)"),
    (r"^\w+\+=", "+=", "a=1; a+=2; [ $a = 12 ]"),
    (r"\$\{\w+/", "${name/a/b}", "a=1; : ${a/1/2}"),
    (r"\$\{[\w@]+:[\d $(:]", "${name:offset}", "a=1; : ${a:0:1}"),
    (r"\$\{\w+([\^,])", "${name%%}", "a=1; : ${a%%}"),
    (r"\$\{!\w", "${!name}", "a=b; : ${!a}"),
    (r"\$\{?(RANDOM|SECONDS|EPOCHSECONDS|PIPESTATUS|BASHPID|E?UID)\b", "$%", r#":; [ -n "$%" ]"#),
    (r"\$\(\([^)$]*\b(RANDOM|SECONDS)\b", "$%", r#"[ -n "$%" ]"#),
    (r"\$\(\([^)]*(\*\*|\+\+)", "% in $((…))", "a=2; : $((a++ ** 2))"),
    (r"^\[\[\s", "[[", "[[ a ]]"),
    (r"^(?:for\s*)?\(\([^()]*\)\)", "((…))", "((1))"),
    (r"^(?:\[|test)\s[^;&|\]]*\s==\s", "== in a test", "[ a == a ]"),
    (r"^echo\s+-(?:e|ne|en)\s", "echo -e", r#"[ -z "$(echo -e)" ]"#),
    (r"^set\s[^;&|\n]*pipefail", "pipefail", "set -o pipefail"),
    (r"^wait\s+-n\b", "wait -n", ": & wait -n; [ $? != 2 ]"),
    (r"^function\s+\w", "function", "function f { :; }"),
    (
        r"^(source|declare|typeset|let|pushd|popd|shopt|mapfile|readarray|disown|time)(?:[\s;]|$)",
        "%",
        "command -v %",
    ),
];

static PATTERNS: LazyLock<Vec<Option<Regex>>> = LazyLock::new(|| {
    let whole = |pattern: &str| {
        pattern.strip_prefix('^').map_or(pattern.to_owned(), |rest| format!("{COMMAND}{rest}"))
    };
    RULES.iter().map(|(pattern, ..)| Regex::new(&whole(pattern)).ok()).collect()
});

/// A placeholder with a separator for thousands, such as `{steps:,d}`, which is not a brace expansion.
static THOUSANDS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"\{\w[\w.\[\]-]*:[\d<>^+]*,(?:\.\d+)?[dfg%]?\}").ok());

/// Lists the bash syntax outside of quotes, comments and here-documents.
///
/// ```
/// use leasehold::internal::domain::bashism::find;
/// assert_eq!(find("./train &> log")[0].syntax, "&>");
/// assert!(find("echo '&>' >log 2>&1").is_empty());
/// ```
pub fn find(line: &str) -> Vec<Bashism> {
    let (mut code, mut found) = (code_of(line), Vec::new());
    if let Some(format) = THOUSANDS.as_ref().filter(|_| code.contains(',')) {
        code = format.replace_all(&code, "_").into_owned();
    }
    for ((_, syntax, probe), pattern) in RULES.iter().zip(&*PATTERNS) {
        for captures in pattern.iter().flat_map(|pattern| pattern.captures_iter(&code)) {
            let name = captures.get(1).map_or("", |name| name.as_str());
            let bashism =
                Bashism { syntax: syntax.replace('%', name), probe: probe.replace('%', name) };
            let is_assigned = syntax.starts_with("$%") && code.contains(&format!("{name}="));
            if !is_assigned && !found.contains(&bashism) {
                found.push(bashism);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bash_syntax_is_found_and_bash_passes_its_probe() {
        assert!(PATTERNS.iter().all(Option::is_some));
        for line in [
            "a &> log",
            "a&>>log",
            "a >& log",
            "a |& b",
            "a <<< x",
            "diff <(a) b",
            "a | tee >(b)",
            r"printf $'\n'",
            "echo $[1+1]",
            "cp a{,.bak}",
            "for i in {1..3}; do :; done",
            "a=(1 2)",
            "a+=b",
            r#"echo "${a/b/c}""#,
            "echo ${a:0:2}",
            "echo ${a^^}",
            "echo ${!a}",
            r#"echo "n $RANDOM""#,
            "echo $((RANDOM % 3))",
            "echo $((2**3))",
            "if [[ -e a ]]; then :; fi",
            "((n > 1))",
            "for ((i=0; i<2; i++)); do :; done",
            r#"[ "$a" == b ]"#,
            "echo -e a",
            "set -euo pipefail",
            "a & wait -n",
            "function f { :; }",
            "cd a && source env",
            "A=1 source env",
            r#"echo "$(a &> b)""#,
            "cat <<E\nit's\nE\npushd a",
        ] {
            let [found] = &find(line)[..] else { panic!("{line}: {:?}", find(line)) };
            let bash = std::process::Command::new("bash").args(["-c", &found.probe]).output();
            assert!(bash.unwrap().status.success(), "{found:?}");
        }
    }

    #[test]
    fn portable_lines_and_quoted_text_pass() {
        for line in [
            "a >log 2>&1 & b >&2",
            "a && >b",
            r#"echo "a &> b [[ {a,b} ; source x" '$RANDOM <(a)'"#,
            r"echo a \&\> b",
            r#"echo "\$(a &> b)" \$'c' # it's"#,
            "cp source dest",
            "echo then source x",
            "a # source &> b",
            "{ a; b; }",
            r"find . -exec rm {} \;",
            "echo ${a:-1,2} ${a%/*} ${#a} $((1<<(2)))",
            "((a; b) | c)",
            "cat <<'E'\nsource &> x\nE",
            r#"grep "a$" b; grep 'a$' c"#,
            "ls [[:alpha:]]*",
            "UID=1; echo $UID",
            "make CFLAGS+=-g",
            "echo `date` time",
            "echo {id} {{id}} {n:,} {n:12,.2f}",
            "echo \"é\\",
            "echo $((time + 1))",
        ] {
            assert_eq!(find(line), [], "{line}");
        }
    }
}
