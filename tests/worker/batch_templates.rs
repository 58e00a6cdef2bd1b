//! How the template of a batch is filled. Real shells read the lines.

use std::process::Command;

use leasehold::client::NewBatch;
use leasehold::internal::domain::json::Value;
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

pub(super) fn batch_of(command: &[&str], value: &str) -> Result<NewBatch, BatchRefusal> {
    let template = NewTask::command(command[0]).args(command[1..].iter().copied());
    Ok(NewBatch::new(template, Parameters::list("x", [value])?))
}

pub(super) fn filled(command: &[&str], value: &str) -> Result<Vec<String>, BatchRefusal> {
    let task = batch_of(command, value)?.tasks()?.next().unwrap()?;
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
fn formats_are_those_of_python() {
    for (format, value, expected) in [
        ("02d", "7", "07"),
        ("03", "-7", "-07"),
        ("d", "007", "7"),
        ("+4d", "7", "  +7"),
        ("*^5", "ab", "*ab**"),
        (">6", "1e-3", "  1e-3"),
        ("4s", "7", "7   "),
        (".3s", "1234567", "123"),
        ("08,d", "1234", "0,001,234"),
        ("#06X", "255", "0X00FF"),
        ("_b", "37", "10_0101"),
        (".0e", "0.001", "1e-03"),
        (".2E", "-12345", "-1.23E+04"),
        (".3f", "1e-2", "0.010"),
        (".0f", "2.5", "2"),
        (",.1f", "1234.56", "1,234.6"),
        ("g", "0.00001", "1e-05"),
        ("g", "100000", "100000"),
        (".2g", "99.9", "1e+02"),
        (".3", "12.0", "12.0"),
        (".3", "123.0", "1.23e+02"),
        (".1%", "0.256", "25.6%"),
        ("f", "nan", "nan"),
    ] {
        assert_eq!(
            filled(&["echo", &format!("{{x:{format}}}")], value).unwrap()[1],
            expected,
            "{format}"
        );
    }
}

#[test]
fn fields_and_path_parts_are_derived_and_combined() {
    let json = r#"{"a": {"name": "b/c.txt", "n": 1.50, "no": null}, "my list": [1, [2]]}"#;
    for (word, value, expected) in [
        ("{x.parent} {x.name} {x.stem} {x.suffix}", "./a//b.tar.gz/", "a b.tar.gz b.tar .gz"),
        ("{x.parent}|{x.stem}|{x.suffix}", ".env", ".|.env|"),
        ("{x.parent} {x.parent.parent} {x.parts[0]}", "/a", "/ / /"),
        ("{x.parents[1]} {x.parts[-2]} {x.suffixes[0]}", "a/b/c.d.e", "a b .d"),
        ("{x.parent}", "s3://a/b/c", "s3://a/b"),
        ("{x.stem:03d} {index:02d}", "a/7.png", "007 01"),
        (
            "{x.a.name} {x[a].name.stem} {x.a.n} {x.a.n:.1f} <{x.a.no}>",
            json,
            "b/c.txt c 1.50 1.5 <>",
        ),
        ("{x['my list'][0]} {x[\"my list\"].1} {x['my list'][-1][0]}", json, "1 [2] 2"),
        ("{{x.stem}} {{x:02d}} {{y.stem}}", "a", "{x.stem} {x:02d} {{y.stem}}"),
    ] {
        assert_eq!(filled(&["echo", word], value).unwrap()[1], expected);
    }
    let columns = ["a", "a.name", "a.b"].map(String::from).to_vec();
    let row = [r#"{"name": "field"}"#, "column", "7"].map(String::from).to_vec();
    let template =
        NewTask::command("echo").args(["{a.name} {a[name]} {a.b:02d}"]).env("A", "{a.b:02d}");
    let batch = NewBatch::new(template, Parameters::table(columns, [row]).unwrap());
    let task = batch.tasks().unwrap().next().unwrap().unwrap();
    assert_eq!(words(&task)[1], "column field 07");
    assert!(task.settings.text().contains(r#""parameter_env": {"A": "07""#));
}

#[test]
fn a_derived_value_is_quoted_or_refused_like_a_plain_one() {
    assert_eq!(
        filled(&["sh", "-c", "echo {x.stem} {x:>9}"], "$(a).b").unwrap()[2],
        "echo '$(a)' '   $(a).b'"
    );
    let value = r#"{"safe": "a", "unsafe": "a; b"}"#;
    assert_eq!(filled(&["ssh", "host", "{x.safe}"], value).unwrap()[2], "a");
    assert!(matches!(
        filled(&["ssh", "host", "{x.unsafe}"], value),
        Err(BatchRefusal::Unquotable { .. })
    ));
    for (word, value, why) in [
        ("{x:02d}", "0.5", "cannot fill {x:02d}: \"0.5\" is not a whole number"),
        ("{x:03}", "a", "is not a number"),
        ("{x:f}", "1e999", "is not a number"),
        ("{x:.3}", "1234", "has no precision"),
        ("{x:99999999999999999999d}", "1", "would be too long"),
        (&"{x:9999d}".repeat(1000), "1", "more than 8 MiB"),
        ("{x.logn}", r#"{"login": 1}"#, "has no field logn: did you mean login?"),
        ("{x.name}", "{}", "has no field name"),
        ("{x.a.name}", r#"{"a": null}"#, "is empty"),
        ("{x.a}", r#"{"a": "\u0000"}"#, "has U+0000"),
        ("{x[2]}", "[1, 2]", "has no item 2"),
        ("{x[-3]}", "[1, 2]", "has no item -3"),
        ("{x.base}", "a.txt", "a path has no base"),
        ("{x.token:d}", r#"{"token": "hunter2"}"#, "\"***\" is not a number"),
    ] {
        let refusal = filled(&["echo", word], value).unwrap_err().to_string();
        assert!(refusal.contains(why), "{refusal}");
    }
}

fn sweep(command: &[&str]) -> NewBatch {
    let seeds = Parameters::list("seed", 1..=2).unwrap();
    let files = Parameters::list("file", ["a/x.txt", "b/y.txt"]).unwrap();
    let rates = Parameters::list("optim.lr", ["0.001", "0.002"]).unwrap();
    let template = NewTask::command(command[0]).args(command[1..].iter().copied());
    NewBatch::new(template, seeds.times(files).unwrap().times(rates).unwrap())
}

fn using_all(word: &str) -> NewBatch {
    sweep(&["run", "{seed}", "{file}", "{optim.lr}", word])
}

#[test]
fn a_near_placeholder_gets_a_warning_with_a_form_that_works() {
    for (word, advice, first) in [
        ("{optim.Lr_}", "{optim.lr}", "0.001"),
        ("{ seed }", "{seed}", "1"),
        ("{seed!r}", "{seed}", "1"),
        ("{sed:02d}", "{seed:02d}", "01"),
        ("{seed:%02d}", "{seed:02d}", "01"),
        ("{seed:3}", "{seed:03d}", "001"),
        ("{seed+1}", "$(({seed} + 1))", "$((1 + 1))"),
        ("{file%.*}", "{file.stem}", "x"),
        ("{file.lower()}", "{file}", "a/x.txt"),
        ("{path.stem}", "{file.stem}", "x"),
        ("{wildcards.seed}", "{seed}", "1"),
        ("{row['seed']:02d}", "{seed:02d}", "01"),
        ("{.}", "{file.parent}/{file.stem}", "a/x"),
        ("{/}", "{file.name}", "x.txt"),
        ("{2/.}", "{file.stem}", "x"),
        ("{#}", "{index}", "1"),
        ("out/{}", "{file}", "a/x.txt"),
        ("out_%a.log", "{index}", "1"),
        ("$SLURM_ARRAY_TASK_ID", "{index}", "1"),
        ("$seed", "{seed}", "1"),
        ("${seed}", "{seed}", "1"),
    ] {
        let [warning] = &using_all(word).warnings()[..] else {
            panic!("{word}: {:?}", using_all(word).warnings())
        };
        assert!(warning.split_once(": ").unwrap().1.contains(advice), "{warning}");
        let corrected = using_all(advice);
        assert_eq!(words(&corrected.tasks().unwrap().next().unwrap().unwrap())[4], first);
        assert_eq!(corrected.warnings(), [""; 0]);
    }
}

#[test]
fn a_half_filled_template_of_the_program_gets_a_warning() {
    let own = "{epoch:02d}-{optim.lr:.2e}";
    for batch in [
        using_all(own),
        sweep(&["sh", "-c", &format!("run {{seed}} {{file}} {{optim.lr}} '{own}'")]),
    ] {
        let [warning] = &batch.warnings()[..] else { panic!("{:?}", batch.warnings()) };
        assert!(
            warning.contains("{epoch:02d}") && warning.contains("{{optim.lr:.2e}}"),
            "{warning}"
        );
    }
    for doubled in ["{{epoch:02d}}-{{optim.lr:.2e}}", "{{epoch:02d}}-{optim.lr:.2e}"] {
        let seen = using_all(doubled).warnings();
        assert!(matches!(&seen[..], [one] if one.ends_with(" {epoch:02d}")), "{seen:?}");
    }
    let corrected = using_all("{epoch:02d}-{{optim.lr:.2e}}");
    assert_eq!(words(&corrected.tasks().unwrap().next().unwrap().unwrap())[4], own);
    let apart = sweep(&["sh", "-c", "run {seed:02d} {file} {optim.lr} '{epoch:02d}'"]);
    let python = r#"print({seed}, {file}, {optim.lr}, f"{epoch:02d}-{seed:03d}")"#;
    let is_mixed = |warning: &String| warning.contains("{epoch:02d}");
    assert!(!sweep(&["python", "-c", python]).warnings().iter().any(is_mixed));
    for batch in [corrected, apart, using_all("{seed}/{epoch:02d}")] {
        assert_eq!(batch.warnings(), [""; 0]);
    }
}

#[test]
fn the_syntax_of_other_programs_passes_without_a_warning() {
    for word in [
        "${seed:-1} ${a.b} ${optim.lr} ${now:%Y} $HOME",
        "for seed in 1 2; do echo $seed; done",
        "{seed,file} {seed..z} a{2} {}",
        "find . -exec cp {} out/{} +",
        "parallel gzip {.}",
        "{print $1} {seed++} {seed+=$1} {file=1}",
        "{file: .x} {file:.x} {seed:1} {seed:0.1} {seed: 5} {\"seed\": 1}",
        r#"print(f"{seed:02d} {file.size} {seed!r}", '{seed:.1f}'.format(seed=1))"#,
        "{epoch:02d}-{val_loss:.2f}.ckpt",
        "{{.Name}} {{ .seed }} {{json .}} {.items[0].name}",
        "date +log_%a",
        "sbatch -o out_%a.log $SLURM_ARRAY_TASK_ID",
    ] {
        let batch = using_all(word);
        assert_eq!(batch.warnings(), [""; 0], "{word}");
        assert_eq!(words(&batch.tasks().unwrap().next().unwrap().unwrap())[4], word);
    }
    let mut with_variable = using_all("$seed");
    with_variable.template = with_variable.template.env("seed", "{seed}");
    assert_eq!(with_variable.warnings(), [""; 0]);
}

#[test]
fn rows_that_become_the_same_text_get_a_warning() {
    for (command, expected) in [
        ("{file} {optim.lr}", &["the column seed is not used"][..]),
        ("{file} {optim.lr} {index}", &[]),
        ("{file} {optim.lr} {}", &["write {seed}", "the column seed is not used"]),
        ("{file} {optim.lr} {{ seed }}", &["write {seed}", "the column seed is not used"]),
        ("{file} {optim.lr} seed=$seed", &["write {seed}", "the column seed is not used"]),
        ("{seed} {file} {optim.lr:.2f}", &["is 0.00 for both 0.001 and 0.002"]),
        ("{seed} {file.suffix} {optim.lr:.3f}", &[]),
    ] {
        let warnings = sweep(&["run", command]).warnings();
        assert_eq!(warnings.len(), expected.len(), "{warnings:?}");
        assert!(
            warnings.iter().zip(expected).all(|(it, words)| it.contains(words)),
            "{warnings:?}"
        );
    }
    let of_table = |word: &str, second: [&str; 2]| {
        let rows = [["a/x.txt", "one"], second].map(|row| row.map(String::from).to_vec());
        let table = Parameters::table(vec!["file".into(), "note".into()], rows).unwrap();
        NewBatch::new(NewTask::command("run").args([word]), table).warnings().concat()
    };
    assert_eq!(of_table("{file}", ["b/x.txt", "two"]), "");
    assert!(of_table("{file}", ["a/x.txt", "two"]).contains("the column note is not used"));
    assert!(
        of_table("{file.stem}", ["b/x.txt", "two"]).contains("is x for both a/x.txt and b/x.txt")
    );
    assert_eq!(of_table("{note}/{file.stem}", ["b/x.txt", "two"]), "");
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
