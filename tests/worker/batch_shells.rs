//! A value of a batch arrives whole, or gets a warning, or is refused. It is never executed.

use std::process::Command;

use leasehold::client::NewBatch;
use leasehold::types::{BatchRefusal, Parameters};
use leasehold::{NewTask, Spec};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::json;

use super::batch_templates::{VALUES, batch_of, filled};

const HOSTILE: &str = "it's a[$(echo no)]";

/// One line each, with `⏎` for a newline inside it.
fn lines(text: &str) -> Vec<String> {
    text.trim().lines().map(|line| line.trim().replace('⏎', "\n")).collect()
}

/// The forms of a command: as a line, and as arguments if it needs no shell.
fn forms(line: &str, value: &str, is_argv: bool) -> Vec<Result<Vec<String>, BatchRefusal>> {
    let words = shlex::split(line).filter(|_| is_argv);
    let argv =
        words.map(|words| filled(&words.iter().map(String::as_str).collect::<Vec<_>>(), value));
    [filled(&["bash", "-c", line], value)].into_iter().chain(argv).collect()
}

fn warns(command: &[&str], value: &str) -> bool {
    !batch_of(command, value).unwrap().warnings().is_empty()
}

#[test]
fn only_a_value_that_could_execute_is_refused() {
    #[derive(Debug, PartialEq)]
    enum Fate {
        Passed,
        Warned,
        Refused,
    }
    use Fate::{Passed, Refused, Warned};
    for (line, value, fate) in [
        ("make CFLAGS={x}", "-O2 -g", Passed),
        ("make CFLAGS={x}", r#"-DV="1 2" -D'F(x)=1' -Wl,-rpath,$$ORIGIN"#, Passed),
        ("make CFLAGS={x}", "", Passed),
        ("make CFLAGS={x}", "$(shell id)", Refused),
        ("make CFLAGS={x}", "${shell id}", Refused),
        ("make CFLAGS={x}", "-g; id", Refused),
        ("make LDFLAGS={x}", "-Wl,-rpath,$ORIGIN", Warned),
        ("env CFLAGS={x} make", "-O2 -g", Passed),
        ("env CFLAGS={x} make", "-g; id", Warned),
        ("env -u CC CFLAGS={x} nice gmake", "$5", Warned),
        ("env CFLAGS={x} sh -c 'cd src && make'", "$(shell id)", Warned),
        ("sh -c 'CFLAGS={x} make'", "`id`", Warned),
        ("sh -c 'export CFLAGS={x}; make'", "-g; id", Warned),
        ("sh -c 'CFLAGS={x}; export CFLAGS; make'", "-g; id", Warned),
        ("sh -c 'make && TITLE={x} ./run'", "a; b", Passed),
        ("env TITLE={x} ./run make", "a; b", Passed),
        ("ssh host ls {x}", "-l -a", Warned),
        ("ssh host ls {x}", "~/data/*.csv", Warned),
        ("ssh host ls {x}", "$HOME/it's", Warned),
        ("ssh host ls {x}", "x^2!", Passed),
        (r#"ssh host "ls '{x}'""#, "my file", Passed),
        ("ssh host ls {x}", "a >b", Refused),
        ("ssh host ls {x}", "a\nid", Refused),
        ("ssh host ls {x}(", "a$", Refused),
        ("ssh host N={x} train", "1 id", Refused),
        (r#"ssh host "echo '{x}; id'""#, "'", Refused),
        (r#"python -c 'print("{x}")'"#, "it's (so)", Passed),
        (r#"python -c 'print("{x}")'"#, r#"a" + b + ""#, Refused),
        ("python -c 'print({x})'", "[1, 2 * 3]", Passed),
        ("python -c 'print({x})'", "(64, 64)", Passed),
        ("python -c 'print({x})'", "1), (2", Refused),
        ("python -c 'print({x})'", "exit(1)", Refused),
        ("perl -e 'print {x}'", "system id", Refused),
        ("awk /{x}/ file", "a b", Warned),
        ("sed s/a/{x}/ file", r"\(it's\)*", Passed),
        ("./draw 'a photo of {x}'", "Bob's cat (black), for $5?", Passed),
        ("./draw 'a photo of {x}'", "cats & dogs; <lora:x>", Passed),
        ("./draw 'title=Part {x}'", "R&D", Passed),
        ("./draw 'a photo of {x}'", "$(id)", Refused),
        ("./draw 'render {x}'", "a; id", Refused),
        ("./draw 'Rscript {x}'", "a; id", Refused),
        ("sh -c 'echo $(({x}))'", "2 * 3", Passed),
        ("sh -c 'f={x}; ls $f'", "a; b", Warned),
        (r#"sh -c "sh -c 'echo $(date) {x}'""#, "*.txt (1)", Passed),
    ] {
        let words = shlex::split(line).unwrap();
        let command: Vec<&str> = words.iter().map(String::as_str).collect();
        let seen = match filled(&command, value) {
            Err(_) => Refused,
            Ok(_) if warns(&command, value) => Warned,
            Ok(_) => Passed,
        };
        assert_eq!(seen, fate, "{line} with {value}");
    }
    assert_eq!(filled(&["make", "CFLAGS={x}"], "-O2 -g").unwrap()[1], "CFLAGS=-O2 -g");
}

#[test]
fn a_value_that_could_execute_is_refused_where_it_might_be_evaluated() {
    let commands = r#"
        ssh host gzip {x}
        timeout 9 env A=1 /usr/bin/ssh -p 22 host sh -c 'gzip {x}'
        gcloud compute ssh vm -- gzip {x}
        sudo -u test ssh host {x}
        sudo -u me -i gzip {x}
        su me -c {x}
        flock -n lock -c {x}
        flock lock -c 'gzip {x}'
        env -S {x}
        nice -n 5 watch ls {x}
        docker exec box watch ls {x}
        tmux new -d {x}
        parallel gzip ::: {x}
        script -qc {x} log
        sbatch --wrap={x}
        make NAME={x}
        scp host:{x} .
        git submodule foreach {x}
        xargs -I% sh -c 'cp % {x}'
        fish -c 'echo {x}'
        uv run python3.12 -uc {x}
        python -c "os.system('rm {x}')"
        perl -e {x}
        node --eval={x}
        awk -F , /{x}/ file
        jq -r .{x} file
        sqlite3 db {x}
        ./unknown 'gzip {x}'
        ./unknown -c 'run {x}'
        bash -c '[[ $1 -gt 1 ]]' _ {x}
        bash -c 'shift; eval "$1"' _ a {x}"#;
    let scripts = r#"
        echo $(({x} + 1))
        (( {x} > 1 ))
        echo $[{x}]
        [[ a && {x} -gt 1 ]]
        [ 1 -eq "{x}" ]
        test -v {x}
        let n={x}
        a[1 + {x}]=1
        a=([{x}]=1)
        echo "${a[{x}]}"
        echo "${a:{x}}"
        declare -i n; n={x}
        a=(); declare a={x}
        RANDOM={x}
        printf '%s %d' a {x}
        printf -v {x} a
        read {x}
        echo a >&{x}
        echo \{x}
        command eval echo {x}
        trap 'rm {x}' EXIT
        n={x}; trap 'echo $((n))' EXIT
        n={x}; m=$n; echo $((m))
        f={x}; rm $f
        for f in {x}; do sh -c "rm $f"; done
        f() { eval "$1"; }; f {x}
        eval "$(echo {x})"
        rm $(basename {x})
        $RUN {x}
        {eval,:} {x}
        ksh {x}
        echo {x} > >(sh)
        echo {x} | eval "$(head -n1)"
        v={x} flock . -c 'eval "$v"'
        echo {x} | sh
        { echo {x}; } | cat | bash -s a
        sh -c 'echo {x}' | sh
        echo {x} | xargs rm
        echo echo {x} | tee a; mv a b; bash b
        touch {x}.in; find . -exec sh -c 'echo {{}}' ';'
        cd {x}; ls $PWD
        echo {x} | while read n; do : $((n)); done
        . <(echo {x})
        bash <<<{x}
        python - <<E⏎print({x})⏎E
        cat >job <<E⏎gzip {x}⏎E⏎sbatch job
        cat <<'E'⏎{x}⏎E
        cat <<E⏎$((1 +⏎{x}))⏎E
        echo *(e:{x}:)
        echo "{x}"#;
    for (text, is_argv) in [(commands, true), (scripts, false)] {
        for line in lines(text) {
            for result in [HOSTILE, "`a`"].iter().flat_map(|value| forms(&line, value, is_argv)) {
                assert!(matches!(result, Err(BatchRefusal::Unquotable { .. })), "{result:?}");
            }
            // Only these expect several words.
            let is_silent = filled(&["bash", "-c", &line], "a b").is_ok()
                && !warns(&["bash", "-c", &line], "a b");
            assert_eq!(
                is_silent,
                ["make NAME={x}", "cat <<'E'\n{x}\nE"].contains(&&*line),
                "{line}"
            );
            let spec = json!({"command": ["bash", "-c", line], "trust_values": true});
            let template = NewTask::try_from(Spec::from_json(&spec.to_string()).unwrap()).unwrap();
            let trusted = NewBatch::new(template, Parameters::list("x", [HOSTILE]).unwrap());
            trusted.tasks().unwrap().next().unwrap().unwrap();
            assert_eq!(filled(&["sh", "-c", &line], "41").unwrap()[2], line.replace("{x}", "41"));
        }
    }
    for (line, value) in [
        ("cat <<'E'\n{x}\nE", "E"),
        ("eval 'cat <<E\n{x}\nE'", "E"),
        (": $(({x}))", "_leasehold_1"),
        ("sh -c \"echo $quote{x}$quote\"", HOSTILE),
        ("sh -c 'echo $(date) {x}'", HOSTILE),
        ("sed -i -e s/a/{x}/ file", HOSTILE),
        ("python -c \"open('{x}')\"", HOSTILE),
    ] {
        filled(&["sh", "-c", line], value).unwrap_err();
    }
}

#[test]
fn ordinary_commands_accept_any_value() {
    let commands = r#"
        python -u train.py --name {x} -c {x} --out=runs/{x}.pt tags=[{x}] --run-name 'run {x}'
        python -m tool eval watch -c {x}
        python -c 'import sys; print(sys.argv[1])' {x}
        gzip -c {x}
        ls -lt {x}
        cp {x} 'My Files/{x}'
        sudo -u me sed -i s/a/b/ {x}
        timeout 1h env A={x} nice ./run {x}
        flock lock gzip -c {x}
        docker run -e A={x} -v {x}:/data image sh -c 'gzip {x}'
        rsync -e ssh {x} host:
        awk -v a={x} '{ print a }' {x}
        jq --arg a {x} . {x}
        git commit -m 'Add {x}'
        claude -p 'Fix {x}'
        bash run.sh {x}
        sbatch job.sh {x}
        find {x} -exec cp {} {x} ;"#;
    let scripts = r#"
        eval "$(conda shell.bash hook)"; . env.sh; $PYTHON train.py {x} 2>&1 | tee {x}.log
        f={x}; i=$((i + 1)); gzip "$f" && mv "$f.gz" "${f%.txt}.gz"
        export A={x}; trap 'rm "$A"' EXIT
        if [[ -f {x} && {x} != *.gz ]] || [ {x} = a ]; then gzip {x}; fi
        [ "$(wc -l <{x})" -gt 1 ]
        ffmpeg -i {x} "out/$(basename {x})"
        tar c {x} | ssh host 'tar x'
        find {x} -print0 | xargs -0 gzip
        for ((i = 0; i < 2; i++)); do printf '%s %d\n' {x} $i; done
        ENV=prod python {x} >{x}
        diff <(sort {x}) b
        cat >config <<E⏎name: {x}⏎E⏎python train.py config"#;
    for (text, is_argv) in [(commands, true), (scripts, false)] {
        for line in lines(text) {
            for result in forms(&line, HOSTILE, is_argv) {
                assert!(result.is_ok(), "{line}: {result:?}");
            }
        }
    }
    assert_eq!(
        filled(&["bash", "-c", "[[ {x} ]]"], "-n").unwrap()[2],
        r#"_leasehold_1='-n'; [[ "${_leasehold_1}" ]]"#
    );
    filled(&["./draw", "a photo of {x}"], "a dog").unwrap();
    assert_eq!(filled(&["sh", "-c", "sh -c {x}"], "a; b").unwrap()[2], "sh -c 'a; b'");
}

#[test]
fn a_variable_carries_any_value_unless_a_command_evaluates_it() {
    for (line, is_accepted) in [
        ("flock lock -c 'gzip \"$X\"'", true),
        ("./unknown \"about $X\" $X", true),
        ("ssh host gzip \"${X@Q}\"", true),
        ("ssh host gzip \"$X\"", false),
        ("[[ $X -gt 1 ]]", false),
    ] {
        for field in ["command", "check", "setup", "retry_command"] {
            let mut spec = json!({"command": ["true"], "cwd": "/", "env": {"X": "{x}"}});
            spec[field] = line.into();
            let template = NewTask::try_from(Spec::from_json(&spec.to_string()).unwrap()).unwrap();
            let batch = NewBatch::new(template, Parameters::list("x", [HOSTILE]).unwrap());
            assert_eq!(batch.tasks().unwrap().next().unwrap().is_ok(), is_accepted, "{spec}");
        }
    }
}

#[test]
fn a_harmless_value_does_not_hide_the_warning_about_one_that_make_could_run() {
    let warnings = |command: &str, trust_values: bool| {
        let spec = json!({"command": command, "cwd": "/", "env": {"X": "{x}"}, "trust_values": trust_values});
        let template = NewTask::try_from(Spec::from_json(&spec.to_string()).unwrap()).unwrap();
        let values = Parameters::list("x", ["-O2 -g", "$5", "$6", "a; id", "b; id"]).unwrap();
        let batch = NewBatch::new(template, values);
        assert!(batch.tasks().unwrap().all(|task| task.is_ok()), "{spec}");
        batch.warnings()
    };
    for command in ["make", r#"make CFLAGS="$X""#] {
        let seen = warnings(command, false);
        assert!(matches!(&seen[..], [a, b] if a.contains("$5") && b.contains("a; id")), "{seen:?}");
        assert_eq!(warnings(command, true), [""; 0]);
    }
    assert_eq!(warnings("./build", false), [""; 0]);
}

/// Each prints the value once, in brackets.
const PRINTERS: &str = r#"
    printf '[%s]' {x}
    printf '[%s]' "{x}"
    printf '[%s]' '{x}'
    printf %s \[''{x}""\]
    printf '[%s]' $none{x}
    printf '[%s]' "$none{x}"
    printf '[%s]' ${none:-{x}}
    printf '[%s]' "${none:-{x}}"
    printf '[%s]' {x}</dev/null
    v={x}; printf '[%s]' "$v"
    v={x}; printf '[%s]' $v
    export v={x}; printf '[%s]' "$v"
    set -- {x}; printf '[%s]' "$@"
    for v in {x}; do printf '[%s]' "$v"; done
    head -c -1 <<END⏎[{x}]⏎END
    printf '['; head -c -1 <<END⏎{x}⏎END⏎printf ']'
    printf '['; head -c -1 <<'END'⏎{x}⏎END⏎printf ']'"#;

/// `CODE` is the inner script, and `SINGLE` and `DOUBLE` are that script in quotes.
const WRAPPERS: &str = r#"
    cd . && CODE
    ( CODE⏎)
    { CODE⏎} | cat
    if true; then CODE⏎fi
    case a in b) ;; a) CODE⏎;; esac
    f() { CODE⏎}; f
    printf %s "$( CODE⏎)"
    o=`CODE⏎`; printf %s "$o"
    printf %s "`CODE⏎`"
    # it's {x}⏎CODE
    : \' "'" a#b $((1 << 2)); CODE
    : <<'N'⏎it's⏎N⏎CODE
    SHELL -c SINGLE
    SHELL -c DOUBLE
    env A=1 timeout 60 SHELL -c SINGLE name
    eval SINGLE
    (trap DOUBLE EXIT; :)
    flock -s . -c SINGLE
    printf %s SINGLE | SHELL
    ( [[ {x} -gt 1 ]] ) >/dev/null; CODE
    ( [ {x} -gt 1 ] ) >/dev/null; CODE
    ( n={x}; : $((n)) ); CODE
    ( [ {x} = a ]; [[ {x} == {x} ]]; echo {x}; cd {x} ) >/dev/null; CODE"#;

fn installed_shells() -> Vec<&'static str> {
    let mut shells = vec!["dash", "bash", "zsh", "ksh", "busybox sh"];
    shells.retain(|shell| {
        let runs = Command::new("env")
            .args(shell.split(' '))
            .args(["-c", ":"])
            .output()
            .unwrap()
            .status
            .success();
        if !runs {
            testkit::skips::skip(&format!("{shell} is not installed"));
        }
        runs
    });
    shells
}

fn wrapped(code: String, (wrapper, shell): &(String, &str)) -> String {
    let escape = |code: String, c| code.replace(c, &format!("\\{c}"));
    let double = ['\\', '"', '$', '`'].into_iter().fold(code.clone(), escape);
    wrapper
        .replace("SHELL", shell)
        .replace("SINGLE", &format!("'{}'", code.replace('\'', r"'\''")))
        .replace("DOUBLE", &format!("\"{double}\""))
        .replace("CODE", &code)
}

#[test]
fn real_shells_get_each_value_whole_or_with_a_warning_and_run_none() {
    let attacks =
        ["$(:>ran)", "`:>ran`", "a[$(:>ran)]", ";:>ran;", "\n:>ran\n", "'", "END", "}", "a,b"];
    let mut pieces = [&VALUES[..], &attacks].concat();
    // A plain word is pasted into evaluated code, where these are an operator of `[[` and the descriptor of `<`.
    pieces.retain(|piece| !["-n", "2"].contains(piece));
    let value = prop::collection::vec(select(pieces), 1..3);
    let shell = select(installed_shells());
    let wrappers = prop::collection::vec((select(lines(WRAPPERS)), shell.clone()), 0..4);
    let directory = tempfile::tempdir().unwrap();
    let run = |command: &[String]| {
        let output = Command::new(&command[0])
            .args(&command[1..])
            .current_dir(&directory)
            .env("SHELL", "/bin/sh")
            .output()
            .unwrap();
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    let default = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    let config = ProptestConfig { cases: testkit::repeats(2400) as u32, ..default };
    proptest!(config, |(shell in shell, printer in select(lines(PRINTERS)), wrappers in wrappers, value in value)| {
        let (line, value) = (wrappers.iter().fold(printer, wrapped), value.concat());
        let template: Vec<&str> = shell.split(' ').chain(["-c", &line]).collect();
        let Ok(command) = filled(&template, &value) else { return Ok(()) };
        let printed = run(&command);
        prop_assert!(std::fs::remove_file(directory.path().join("ran")).is_err(), "{command:?}");
        // Some combinations are no valid script, whatever the value.
        let is_valid = || run(&filled(&template, "41").unwrap()) == "[41]";
        let is_whole = printed == format!("[{value}]");
        prop_assert!(is_whole || warns(&template, &value) || !is_valid(), "{command:?} printed {printed:?}");
    });
}
