//! How the template of a batch is filled. Real shells read the lines.

use std::process::Command;

use leasehold::client::NewBatch;
use leasehold::domain::json::Value;
use leasehold::types::{BatchRefusal, MAX_BATCH_TASKS, Parameters};
use leasehold::{NewTask, Spec};

pub(super) const VALUES: [&str; 22] = [
    "a b",
    "$(echo no)",
    "`echo no`",
    "it's",
    "007",
    "2",
    "",
    "\"",
    "\\",
    "a\\'b\\\"",
    "*",
    "~",
    "-n",
    "$HOME",
    "{x}",
    "{{x}}",
    "a\nEND\necho no",
    "'; echo no; '",
    "\"; echo no; \"",
    ") ; echo no #",
    "A=b",
    " é\t",
];

fn words(task: &NewTask) -> Vec<String> {
    let args = &task.app.args;
    let rest = args.get("action_command_args").and_then(Value::as_array).into_iter().flatten();
    [&args["action_command"]]
        .into_iter()
        .chain(rest)
        .map(|word| word.as_str().unwrap().into())
        .collect()
}

pub(super) fn filled(command: &[&str], value: &str) -> Result<Vec<String>, BatchRefusal> {
    let template = NewTask::command(command[0]).args(command[1..].iter().copied());
    let batch = NewBatch::new(template, Parameters::list("x", [value])?);
    let task = batch.tasks()?.next().unwrap()?;
    Ok(words(&task))
}

#[test]
fn a_value_stays_text_wherever_its_placeholder_is_in_a_shell_line() {
    let lines = [
        "printf '[%s]' {x}",
        "printf '[%s]' \"{x}\"",
        "printf '[%s]' '{x}'",
        "printf %s [''{x}\"\"]",
        "e=; printf '[%s]' $e{x}",
        "e=; printf '[%s]' \"$e{x}\"",
        "printf '[%s]' {x}>&1",
        "printf '[%s]' {x}</dev/null",
        ": \\' \"'\" '\"'; printf '[%s]' {x}",
        "printf %s \"$(printf '[%s]' {x})\"",
        "printf %s \"$(printf '[%s]' \"{x}\")\"",
        "printf %s \"$(printf '[%s]' '{x}')\"",
        "a=`printf '[%s]' {x}`; printf %s \"$a\"",
        "printf '[%s]' \"${unset_variable:-{x}}\"",
        ": $((1 + (2))) $(: ')'); printf '[%s]' \"{x}\"",
        "# it's {x}\nprintf '[%s]' {x}",
        "head -c -1 <<END\n[{x}]\nEND",
        ": <<'END'\nit's\nEND\nprintf '[%s]' {x}",
        "f() { printf '[%s]' {x}; }; set -- 1; f 2",
        r#"printf %s "$(case a in b) ;; (c) ;; a) printf '[%s]' {x};; esac)""#,
        r#"printf '[%s]' "$(case a in a) : case;; esac){x}""#,
        r#"sh -c 'printf "[%s]" {x}'"#,
        r#"cd /&&timeout 9 bash -ec "printf '[%s]' '{x}'""#,
        r#"sh -c ": a; printf '[%s]' \"{x}\"""#,
        r#"sh -c "sh -c 'printf \"[%s]\" {x}'""#,
        r#"sh -c 'printf %s "$0]"' [{x}"#,
    ];
    let of_bash = ["printf '[%s]' $'{x}'", "head -c -1 <<<[{x}]", "[[ a ]] && printf '[%s]' {x}"];
    let cases = lines.iter().flat_map(|line| [("sh", line), ("bash", line)]);
    for (shell, line) in cases.chain(of_bash.iter().map(|line| ("bash", line))) {
        for value in VALUES {
            let command = filled(&[shell, "-c", line], value).unwrap();
            let output = Command::new(shell).args(&command[1..]).output().unwrap();
            assert_eq!(
                String::from_utf8_lossy(&output.stdout),
                format!("[{value}]"),
                "{command:?}"
            );
        }
    }
}

#[test]
fn only_the_line_of_a_shell_is_quoted() {
    for (command, last) in [
        (&["timeout", "9", "/bin/bash", "-lc", "echo {x}"][..], "echo 'a b'"),
        (&["bash", "-euo", "pipefail", "-c", "echo {x}"], "echo 'a b'"),
        (&["sh", "-c", "echo \"$1\"", "sh", "{x}"], "a b"),
        (&["sh", "script.sh", "-c", "{x}"], "a b"),
        (&["python", "-c", "print('{x}')"], "print('a b')"),
    ] {
        assert_eq!(filled(command, "a b").unwrap().last().unwrap(), last, "{command:?}");
    }
}

#[test]
fn braces_of_other_programs_stay() {
    for (word, expected) in [
        ("{x}{index}", "v1"),
        ("{{x}} {{y}}", "{x} {y}"),
        ("${x} ${y}", "${x} ${y}"),
        ("{} {a,b} {1..3} a{3} {print $1} {", "{} {a,b} {1..3} a{3} {print $1} {"),
        (r#"{"a": {"b": {x}}}"#, r#"{"a": {"b": v}}"#),
    ] {
        assert_eq!(filled(&["echo", word], "v").unwrap()[1], expected);
    }
    assert_eq!(
        filled(&["echo", "{X}"], "v").unwrap_err().to_string(),
        "unknown placeholder {X}: the columns are x, index. For literal braces, write {{X}}"
    );
}

#[test]
fn settings_are_filled_and_the_placeholders_of_attempts_are_left() {
    let spec = r#"{"name": "s", "command": ["run", "{x}", "{attempt}"], "retry_command": ["resume", "{id}", "{{id}}"],
        "cwd": "/runs/{index}", "env": {"A": "{x}"}, "check": "test -e {x}", "contract": {"files": [{"path": "{x}.pt"}]}}"#;
    let template = NewTask::try_from(Spec::from_json(spec).unwrap()).unwrap();
    let batch = NewBatch::new(template, Parameters::list("x", ["a", "{id} b"]).unwrap());
    let task = batch.tasks().unwrap().nth(1).unwrap().unwrap();
    assert_eq!(words(&task), ["run", "{{id}} b", "{attempt}"]);
    let settings = task.settings;
    assert_eq!(settings.retry_command.unwrap(), ["resume", "{id}", "{{id}}"]);
    assert_eq!((settings.name.unwrap(), settings.cwd.unwrap()), ("s.2".into(), "/runs/2".into()));
    assert_eq!(settings.env["A"], "{id} b");
    let contract = settings.contract.unwrap();
    assert_eq!(contract.check.unwrap().argv, ["sh", "-c", "test -e '{id} b'"]);
    assert_eq!(contract.files[0].path, "{id} b.pt");
}

#[test]
fn a_grid_that_is_too_large_is_refused_without_being_expanded() {
    let list = |name: &str, count: u64| Parameters::list(name, 0..count);
    assert_eq!(list("a", u64::MAX).unwrap_err(), BatchRefusal::TooMany(u64::MAX.into()));
    let largest = list("a", 1000).unwrap().times(list("b", 100).unwrap()).unwrap();
    assert_eq!((largest.count(), largest.row(99_999)), (MAX_BATCH_TASKS, vec!["999", "99"]));
    assert_eq!(largest.times(list("c", 2).unwrap()), Err(BatchRefusal::TooMany(200_000)));
    let twice = list("a", 1).unwrap().times(list("a", 1).unwrap());
    assert_eq!(twice.unwrap_err().to_string(), "two columns are named \"a\": rename one of them");
}

#[test]
fn a_batch_that_is_too_large_is_refused_before_a_task_is_built() {
    // Each of these characters is stored in six bytes.
    let (long, many) = ("é".repeat(50_000), Parameters::list("n", 0..1000).unwrap());
    let too_large = Some(BatchRefusal::TooLarge(256 << 20));
    for field in
        [r#""check": "true LONG""#, r#""env": {"A": "LONG"}"#, r#""stdin": "LONGLONGLONG""#]
    {
        let spec = format!(r#"{{"command": ["true"], {}}}"#, field.replace("LONG", &long));
        let template = NewTask::try_from(Spec::from_json(&spec).unwrap()).unwrap();
        assert_eq!(NewBatch::new(template, many.clone()).tasks().err(), too_large, "{field}");
    }
    let unused = many.times(Parameters::list("x", [&long]).unwrap()).unwrap();
    assert_eq!(NewBatch::new(NewTask::command("true"), unused).tasks().err(), too_large);
    let repeated = filled(&["echo", &"{x}".repeat(100)], &long).unwrap_err();
    assert!(repeated.to_string().contains("more than 8 MiB"), "{repeated}");
}
