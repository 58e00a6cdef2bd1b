//! Batches from `add --each`, `agent --each` and `add --from`, with the default store.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use testkit::places::engines;

use crate::cli::program::{Answer, Cli};

/// An empty home directory, in which `bash` runs the program as users do.
pub(crate) struct Home(TempDir);

impl Home {
    pub(crate) fn new() -> Home {
        // Braces in the directory must not be taken for a placeholder.
        Home(TempDir::with_prefix("{home}").unwrap())
    }

    pub(crate) fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        fs::write(self.path(name), text).unwrap();
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn script(&self, name: &str, text: &str) {
        self.write(name, format!("#!/bin/sh\n{text}\n"));
        fs::set_permissions(self.path(name), fs::Permissions::from_mode(0o755)).unwrap();
    }

    pub(crate) fn sh(&self, script: &str) -> Answer {
        let program = PathBuf::from(env!("CARGO_BIN_EXE_leasehold"));
        let (home, bin) = (self.0.path(), program.parent().unwrap());
        let mut bash = Command::new("bash");
        bash.env_clear().env("HOME", home).env("LEASEHOLD_LOCK_DIR", self.path("locks"));
        bash.env("PATH", format!("{}:{}:/usr/bin:/bin", bin.display(), home.display()));
        Answer::of(bash.current_dir(home).args(["--norc", "-c", script]).output().unwrap())
    }

    #[track_caller]
    fn ok(&self, script: &str) -> Answer {
        let answer = self.sh(script);
        assert_eq!(answer.code, Some(0), "{script}: {answer}");
        answer
    }

    #[track_caller]
    fn work(&self) {
        self.ok("leasehold worker --until-empty -j 4 --log error");
    }

    /// Checks that the real run and the dry run refuse alike.
    #[track_caller]
    fn refuses(&self, code: i32, verb: &str, arguments: &str, words: &str) {
        let dry = self.sh(&format!("leasehold {verb} --dry-run {arguments}")).refused(code, words);
        assert_eq!(self.sh(&format!("leasehold {verb} {arguments}")).refused(code, words), dry);
    }
}

const VALUES: [&str; 16] = [
    "a b",
    "$(x)",
    "it's",
    "007",
    "\"",
    "a\\b\\",
    "`x`",
    "*",
    "",
    "-n",
    "{other}",
    "one\ntwo\n",
    "$HOME",
    " é\t",
    "\u{1b}[2J\r",
    "1e-3",
];

#[test]
fn values_arrive_unchanged_in_a_worker_and_through_a_dry_run() {
    let home = Home::new();
    home.write("v.jsonl", VALUES.map(|value| format!("{}\n", json!({"v": value}))).concat());
    home.script("keep", r#"name=$1; shift; printf '<%s>' "$@" >"$name""#);
    let line = r#""keep NAME.{index} {v} '{v}' \"{v}\"""#;
    let forms = [
        ("words", "-- keep NAME.{index} {v} {v} {v}".to_owned()),
        ("sh", line.to_owned()),
        ("bash", format!("--shell bash {line}")),
        ("env", r#"--env V={v} 'keep NAME.{index} "$V" "$V" "$V"'"#.to_owned()),
    ];
    for (name, form) in &forms {
        home.ok(&format!("leasehold add --each v.jsonl {}", form.replace("NAME", name)));
        for shell in ["sh", "bash"] {
            let form = form.replace("NAME", &format!("{name}-{shell}"));
            let script = home.ok(&format!("leasehold add --dry-run --each v.jsonl {form}")).out;
            assert!(!script.contains(['\u{1b}', '\r']), "{script:?}");
            home.write("script", script);
            home.sh(&format!("{shell} script")).done();
        }
    }
    home.work();
    for (name, _) in forms {
        for (value, number) in VALUES.iter().zip(1..) {
            for way in ["", "-sh", "-bash"] {
                let file = format!("{name}{way}.{number}");
                assert_eq!(home.read(&file), format!("<{value}>").repeat(3), "{file}");
            }
        }
    }
}

#[test]
fn a_dry_run_prints_and_creates_nothing() {
    let (home, tools) = (Home::new(), Home::new());
    tools.script("claude", "");
    let agent = format!("PATH=$PATH:{} leasehold agent claude --dry-run", tools.0.path().display());
    for (script, printed) in [
        ("leasehold add --dry-run -- echo 'a b' {x}".into(), "echo 'a b' '{x}'\n"),
        ("leasehold add --dry-run --each x=1,2 'echo {x} >o{index}'".into(), "echo 1 >o1\necho 2 >o2\n"),
        ("leasehold add --dry-run --each x=/usr --cwd {x} -- pwd".into(), "(cd /usr && pwd)\n"),
        ("leasehold add --dry-run --each x=1 --env A={x} --env B=hidden -- env".into(), "env A=1 env\n"),
        ("set -o pipefail; leasehold add --dry-run --each x=1..9000 echo {x} long-enough-for-a-pipe | head -1".into(), "echo 1 long-enough-for-a-pipe\n"),
        (format!("{agent} $'one\\ntwo\\e'"), "one\\ntwo\\u{1b}\n"),
        (format!("{agent} --each m=a,b --model {{m}} 'Try {{m}}'"), "Try a  [--model a]\nTry b  [--model b]\n"),
    ] {
        let script: String = script;
        assert_eq!(home.sh(&script).done(), printed);
    }
    assert_eq!(fs::read_dir(home.0.path()).unwrap().count(), 0);
}

#[test]
fn a_refused_batch_names_the_row_and_stores_nothing() {
    let home = Home::new();
    home.script("claude", "");
    home.write("cmds.txt", "echo one\n");
    for (code, arguments, words) in [
        (1, "--each lr=1,2 -- echo {rl}", "unknown placeholder {rl}: the columns are lr, index"),
        (1, "--each p=true,absent -- {p}", "row 2 (p=absent): "),
        (1, "--each d=.,absent --cwd {d} -- true", "row 2 (d=absent): --cwd: no directory"),
        (1, "--each 'd=.,\"\"' --cwd {d} -- true", "row 2 (d=): --cwd is empty"),
        (1, "--each d=/bin,/none --env PATH={d} -- ls", "row 2 (d=/none): "),
        (1, "--each 'n=1,a b' --each api_key=s3 'echo $(({n}))'", "row 2 (n=a b, api_key=***): "),
        (1, "--each 'f=a,\"\"' --expect-file {f} -- true", "row 2 (f=): "),
        (1, "--each cmds.txt {line}", "leasehold add --from FILE"),
        (1, "--each cmds.txt -- sh -c {line}", "leasehold add --from FILE"),
        (1, "--each n=1,x -- echo {n:02d}", "row 2 (n=x): cannot fill {n:02d}"),
        (1, "--each x=1 --needs {x.stem} -- true", "each value of {x.stem}"),
        (1, "--each x=1 --stdin {x}.txt -- cat", "--stdin has no placeholders"),
        (1, "--each x=1 --needs {x} -- true", "have no placeholders"),
        (1, "--each x=1 --name a{x} -- echo {x}", "name"),
        (1, "--each - -- echo {line} < <(yes)", "more than 64 MiB"),
        (2, "--each - --stdin - -- cat {line}", "--each and --stdin both read standard input"),
        (2, "--each - --each csv:/dev/stdin -- cat", "both read standard input"),
        (2, "--from - --stdin -", "both read standard input"),
        (2, "--from cmds.txt -- true", "leave the command out"),
        (2, "--from cmds.txt --each x=1", "cannot be used with"),
        (2, "--max-parallel 2 -- true", "--max-parallel applies to a batch"),
        (2, "--halt-after 2 -- true", "--halt-after applies to a batch"),
        (2, "--each x=1 --halt-after 0 -- true", "give a whole number from 1"),
    ] {
        home.refuses(code, "add", arguments, words);
    }
    home.refuses(2, "agent", "claude --each -", "--each and the prompt both read standard input");
    home.refuses(1, "agent", "claude --each 'p=a,\"\"' {p}", "row 2 (p=): the prompt is empty");
    home.sh("leasehold schedule add @daily --each x=1 true").refused(2, "--each");
    assert_eq!(home.ok("leasehold list --json").out.trim(), "[]");
}

#[test]
fn a_batch_is_reported_once_and_its_key_finds_it_again() {
    let home = Home::new();
    let add = "leasehold add --name sweep --each x=1..3 --key k -- echo {x}";
    let first = home.ok(add);
    assert_eq!(first.out.len(), 37);
    assert_eq!(
        first.err,
        "leasehold: queued 3 tasks: sweep.1 to sweep.3\n\
         leasehold: the code of these rows is not recorded, since this directory has no git commit\n\
         leasehold: no worker is running: start one with `leasehold start`\n"
    );
    let again = home.ok(add);
    assert_eq!(again.out, first.out);
    assert!(again.err.contains("nothing was queued") && !again.err.contains("warning"), "{again}");
    let other = home.ok("leasehold add --name sweep --each x=1,2 -- true").err;
    assert!(other.contains("all tasks are the same, since no placeholder such as {x}"), "{other}");
    assert!(other.contains(&format!("the older is {}", &first.out[..8])), "{other}");
}

#[test]
fn directories_variables_checks_and_limits_follow_each_row() {
    let home = Home::new();
    home.script("claude", "");
    let run = r#"'echo "$A $B $C" >out'"#;
    home.ok(&format!(
        "mkdir near far; B='{{d}} {{e}}' C=shell leasehold add --name b --each d=near,$HOME/far --cwd {{d}} \
         --env A={{index}} --env B --check 'grep -q ^{{index}} out' --max-parallel 1 --halt-after 1 {run}"
    ));
    home.ok("leasehold add --name p --each p=true,claude,true -- {p}");
    let task = |name: &str| -> Value {
        serde_json::from_str(&home.ok(&format!("leasehold show {name} --json")).out).unwrap()
    };
    let uses =
        |name: &str, limit: &str| task(name)["required_capabilities"].to_string().contains(limit);
    assert_eq!(["p.1", "p.2", "p.3"].map(|name| uses(name, "claude")), [false, true, false]);
    assert!(uses("b.2", "batch:b:"));
    home.work();
    assert_eq!(home.read("near/out"), "1 {d} {e} shell\n");
    assert_eq!(home.read("far/out"), "2 {d} {e} shell\n");
    assert_eq!(task("b.2")["status"], "completed");
}

#[test]
fn a_list_of_commands_runs_like_add() {
    let home = Home::new();
    home.script("one", "echo $MINE >1");
    home.write("cmds", "# first\r\n./one\r\n\r\n  echo {x} {index} >2\r\ncd / && pwd\r\n");
    let printed = home.sh("leasehold add --dry-run --from - <cmds").done();
    assert_eq!(printed, "./one\necho {x} {index} >2\ncd / && pwd\n");
    home.ok("MINE=mine leasehold add --from cmds");
    home.work();
    assert_eq!([home.read("1"), home.read("2")], ["mine\n", "{x} {index}\n"]);
    for (text, words) in [
        ("true\n\nabsent\n", "cmds: line 3: "),
        ("true\nabsent --flag\n", "cmds: line 2: "),
        ("echo a \\\n b\n", "line 1: it ends with a backslash"),
        ("{\"command\": \"true\"}\n", "leasehold submit --from"),
        ("$ true\n", "line 1: the command begins with the prompt of a shell"),
        ("# nothing\n", "it has no commands"),
    ] {
        home.write("cmds", text);
        home.refuses(1, "add", "--from cmds", words);
    }
}

#[test]
fn a_script_in_place_of_a_list_gets_one_warning_for_each_cause() {
    let home = Home::new();
    home.write("cmds", "#!/bin/sh\ncd /\n\ntrue a &\ntrue b &\ntrue c &\n");
    let answer = home.ok("leasehold add --dry-run --from cmds");
    assert_eq!(answer.out.lines().count(), 4);
    let [directory, background] = answer.err.lines().collect::<Vec<_>>()[..] else {
        panic!("{answer}")
    };
    assert!(
        directory.contains("cmds: line 2: `cd /` does not affect") && directory.contains("--cwd"),
        "{answer}"
    );
    assert!(background.contains("line 4 (and 2 more): `true a &` starts a background"), "{answer}");
}

#[test]
fn words_that_were_not_meant_for_the_command_get_a_warning() {
    let home = Home::new();
    for (arguments, words) in [
        ("echo a --gpus 1", "--gpus follows the command"),
        ("-- echo {x} --each x=1,2", "--each follows the command"),
        ("--each x={1..3} -- echo {x}", "the command begins at \"x=2\""),
        ("'echo {} ::: a b'", "GNU parallel's syntax"),
        ("'$ echo a'", "remove the $"),
        ("-- echo –lr 1", "typographic dash"),
    ] {
        let answer = home.sh(&format!("leasehold add --dry-run {arguments}"));
        assert!(
            answer.err.starts_with("leasehold: warning: ") && answer.err.contains(words),
            "{answer}"
        );
    }
    for arguments in [
        "-- echo --gpus 1",
        "--timeout 9 echo --timeout 1",
        "echo docker run --gpus all",
        "-- echo parallel ::: a",
        "echo '“a” – b'",
    ] {
        home.sh(&format!("leasehold add --dry-run {arguments}")).done();
    }
}

#[test]
fn a_pasted_code_fence_is_named_as_the_cause() {
    let home = Home::new();
    home.write("steps.json", "Here it is:\n```json\n{\"steps\": []}\n```\n");
    home.sh("leasehold submit workflow --args @steps.json")
        .refused(1, "remove the Markdown code fence");
    home.ok("mkdir -p .config/leasehold");
    home.write(".config/leasehold/config.toml", "```toml\nshell = 'bash'\n```\n");
    home.sh("leasehold add true").refused(1, "remove the Markdown code fence");
}

#[test]
fn the_reason_of_a_failure_is_its_exception_even_before_the_stored_output() {
    let home = Home::new();
    home.script(
        "train",
        "exec >&2; echo ValueError: nan, token=hunter2; yes wandb: syncing | head -$1; exit 3",
    );
    home.ok("leasehold add --name b --each lines=1,500 -- train {lines}");
    home.work();
    let shown = home.ok("leasehold show b").out;
    assert_eq!(shown.matches("exit code 3: ValueError: nan, token=***").count(), 2, "{shown}");
    let stored = home.ok("leasehold show b.2 --json").out;
    let detail = serde_json::from_str::<Value>(&stored).unwrap()["error_detail"].clone();
    assert_eq!((detail.as_str().unwrap().len(), stored.contains("hunter2")), (2048, false));
}

#[test]
fn sh_is_asked_once_about_the_syntax_of_a_list() {
    let home = Home::new();
    home.write("cmds", "true\necho a &>x\necho b &>y\necho c &>z\n");
    home.script("sh", "echo >>asked");
    home.sh("leasehold add --dry-run --from cmds").done();
    assert_eq!(home.read("asked"), "\n");
    home.script("sh", "false");
    home.refuses(1, "add", "--from cmds", "cmds: line 2: `&>` is bash syntax");
}

#[test]
fn each_program_must_be_allowed_in_a_shared_store() {
    for engine in engines() {
        let cli = Cli::new(engine);
        fs::set_permissions(cli.place.dir.path(), fs::Permissions::from_mode(0o777)).unwrap();
        let add = |programs: &str| {
            let words = ["add", "--allow-command", "true", "--each", programs, "--", "{p}"];
            cli.run(&words)
        };
        add("p=true,false").refused(1, "row 2 (p=false): the command \"false\" is not allowed");
        assert!(cli.is_untouched());
        assert_eq!(add("p=true,true").code, Some(0));
        assert_eq!(cli.task_count(), 2);
    }
}

#[test]
fn a_custom_kind_does_not_run_a_value() {
    let home = Home::new();
    home.ok("mkdir -p .config/leasehold");
    let kind = "[kind.say]\nformat = 'claude'\ncommand = ['sh', '-c', 'echo {prompt} $@']";
    home.write(".config/leasehold/config.toml", kind);
    let add = "leasehold agent say --max-failures 1";
    home.ok(&format!("{add} --name plain --each 'p=a,$(b)' {{p}}"));
    home.ok(&format!("{add} --name checked --check true --each 'p=$(b)' {{p}}"));
    home.ok(&format!("{add} --name trusted --trust-values --each 'p=$(b)' {{p}}"));
    home.work();
    let is_refused =
        |task| home.ok(&format!("leasehold show {task} --json")).out.contains("ArgumentInvalid");
    assert_eq!(["plain.1", "plain.2"].map(is_refused), [false, true]);
    assert_eq!(["checked.1", "trusted.1"].map(is_refused), [true, false]);
}

#[test]
fn a_value_that_could_execute_needs_trust_on_each_route() {
    let home = Home::new();
    let refused = |line: &str| home.ok(&format!("leasehold {line}; test $? = 1")).err;
    let (add, line) = ("add --name b --each 'x=a;echo b'", "'eval echo {x}'");
    assert!(refused(&format!("{add} {line}")).contains("--trust-values"));
    home.ok(&format!("leasehold {add} 'echo {{x}}'"));
    assert!(refused(&format!("edit b -- {line}")).contains("--trust-values"));
    home.ok("leasehold cancel b");
    let retry = "retry b --status cancelled";
    assert!(refused(&format!("{retry} -- {line}")).contains("--trust-values"));
    home.ok(&format!("leasehold {retry} --trust-values -- {line}"));
    home.ok(&format!("leasehold add --name c --each 'x=a;echo b' --trust-values {line}"));
    home.ok("leasehold add --name d --each 'x=a;echo b' 'echo {x}'");
    home.ok(&format!("leasehold edit d --trust-values -- {line}"));
    home.work();
    for task in ["b.1", "c.1", "d.1"] {
        assert_eq!(home.ok(&format!("leasehold log {task}")).out, "a\nb\n");
    }
}

#[test]
fn the_new_command_of_a_retry_gets_the_warnings_of_a_submit() {
    let home = Home::new();
    home.ok("leasehold add --name b --each lr=1,2 -- echo {lr}; leasehold cancel b");
    let said = home.ok("leasehold retry b --status cancelled -- echo {epoch:02d}-{lr:.2e}").err;
    assert_eq!(said.matches("{{lr:.2e}}").count(), 1, "{said}");
}

#[test]
fn a_wait_that_times_out_at_once_still_names_the_pause() {
    let home = Home::new();
    home.ok("leasehold add --name b --each n=1,2 -- echo {n}; leasehold pause");
    let said = home.ok("leasehold wait b --timeout 0 || test $? = 5").err;
    assert!(said.contains("`leasehold resume`"), "{said}");
}

#[test]
fn a_retry_warns_that_it_does_not_fill_its_variables() {
    let home = Home::new();
    home.ok("leasehold add --name b --each lr=1,2 -- echo {lr}; leasehold cancel b");
    let retry = "leasehold retry b --status cancelled --env RATE={lr} --env OWN={step}";
    let said = home.ok(retry).err;
    assert!(said.matches("env RATE=").count() == 1 && !said.contains("OWN"), "{said}");
    home.ok(&format!("leasehold cancel b; {retry} -- env RATE={{lr}} printenv RATE OWN"));
    home.work();
    assert_eq!(home.ok("leasehold log b.2").out, "2\n{step}\n");
}

#[test]
fn a_retry_warns_once_of_each_token_that_has_become_empty() {
    let home = Home::new();
    home.ok(
        "export A_TOKEN=old B_TOKEN=old C_TOKEN=old
        leasehold add --name b --each n=1,2 --env A_TOKEN=$A_TOKEN -- echo {n}; leasehold cancel b",
    );
    let said = home.ok("A_TOKEN= B_TOKEN= C_TOKEN=new leasehold retry b --status cancelled").err;
    let warnings = ["A", "B", "C"].map(|it| said.matches(&format!("{it}_TOKEN is empty")).count());
    assert_eq!(warnings, [1, 1, 0], "{said}");
}
