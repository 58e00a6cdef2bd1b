use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::domain::json;

fn launch(kind: &str, args: &Value, trigger: &Value) -> Result<TaskCommand, LaunchError> {
    let (args, trigger) = (object(args), object(trigger));
    let context = LaunchContext {
        executable_prefix: &["/opt/li".to_owned()],
        allow_commands: &AllowList::parse("echo, git"),
        trigger: &trigger,
    };
    build_command(kind, &args, &context)
}

fn object(value: &Value) -> Map {
    json::Value::from(value.clone()).as_object().unwrap().clone()
}

fn words(kind: &str, args: Value) -> Vec<String> {
    texts(&launch(kind, &args, &json!({})).unwrap())
}

fn texts(command: &TaskCommand) -> Vec<String> {
    command.argv.iter().map(|word| word.to_str().unwrap().to_owned()).collect()
}

/// The name of the error: `model_invalid` for `ModelInvalid`.
fn category(kind: &str, args: Value) -> String {
    let error = format!("{:?}", launch(kind, &args, &json!({})).err().unwrap());
    let mut category = String::new();
    for letter in error.split([' ', '(']).next().unwrap().chars() {
        if letter.is_uppercase() && !category.is_empty() {
            category.push('_');
        }
        category.push(letter.to_ascii_lowercase());
    }
    category
}

#[test]
fn the_kind_in_the_arguments_is_ignored() {
    let args = json!({"action_kind": "command", "action_command": "echo", "action_prompt": "p"});
    assert_eq!(words("agent", args), ["/opt/li", "agent", "--", "p"]);
}

#[test]
fn playbook_is_an_alias_of_play() {
    let args = json!({"action_playbook": "pb"});
    assert_eq!(words("playbook", args.clone()), words("play", args));
}

#[test]
fn a_workflow_has_no_command_line() {
    assert_eq!(category("workflow", json!({})), "unknown_kind");
}

#[test]
fn a_command_is_started_without_li() {
    let args = json!({"action_command": "git", "action_command_args": ["--version", 1.0]});
    let context = LaunchContext {
        executable_prefix: &[],
        allow_commands: &AllowList::parse("git"),
        trigger: &Map::new(),
    };
    let command = build_command("command", &object(&args), &context).unwrap();
    assert_eq!(command.argv, ["git", "--version", "1.0"]);
    let refused = build_command("agent", &Map::new(), &context).err().unwrap();
    assert_eq!(refused, LaunchError::ExecutableMissing);
}

#[test]
fn an_argument_may_have_131071_bytes_and_no_more() {
    let command = |text: String| TaskCommand {
        argv: vec!["li".into(), text.into()],
        ..TaskCommand::default()
    };
    assert_eq!(check_exec(&command("é".repeat(65_535) + "x")), Ok(()));
    let refused = check_exec(&command("é".repeat(65_536)));
    assert_eq!(refused, Err(LaunchError::ArgTooLong { index: 1, bytes: 131_072 }));
    assert_eq!(check_exec(&command("a\0b".into())), Err(LaunchError::ArgHasNul(1)));
}

#[test]
fn a_flow_file_carries_its_contents_and_the_model() {
    let args = json!({"action_flow_yaml": "a: 1\n", "action_model": "m", "action_project": "p"});
    let command = launch("flow_yaml", &args, &json!({})).unwrap();
    assert_eq!(command.argv, ["/opt/li", "o", "flow", "-f", "", "--project", "p", "--"]);
    let contents = b"a: 1\nmodel: \"m\"\n".to_vec();
    assert!(command.temp_file == Some(TempFile { argv_index: 4, contents }));
}

#[test]
fn playbook_arguments_of_a_schedule_come_from_its_target() {
    let target = |kind| json!({"target": {"kind": kind, "args": {"dry": true, "top_k": 3}}});
    let args = |kind| json!({"action_playbook": "pb", "resolved_target": target(kind)});
    let expected = ["/opt/li", "play", "pb", "--dry", "--top-k", "3"];
    assert_eq!(words("play", args("playbook")), expected);
    assert_eq!(words("play", args("agent")), ["/opt/li", "play", "pb"]);
}

#[test]
fn a_long_prompt_is_counted_in_characters() {
    let args = |length| json!({"action_prompt": "é".repeat(length)});
    assert!(launch("agent", &args(262_144), &json!({})).is_ok());
    assert_eq!(category("agent", args(262_145)), "prompt_too_long");
}

#[test]
fn the_first_broken_rule_names_the_error() {
    let mut args = json!({
        "action_model": "-", "action_agent": "-", "action_project": "-", "action_playbook": "list",
        "action_extra_args": ["-"], "action_playbook_args": [], "action_prompt": "-"
    });
    let expected = [
        ("action_model", "model_invalid"),
        ("action_agent", "identifier_invalid"),
        ("action_project", "identifier_invalid"),
        ("action_playbook", "play_subcommand"),
        ("action_extra_args", "extra_args_flag"),
        ("action_playbook_args", "playbook_args_invalid"),
    ];
    assert_eq!(category("nope", args.clone()), "unknown_kind");
    for (field, wanted) in expected {
        assert_eq!(category("play", args.clone()), wanted);
        args[field] = if field == "action_playbook" { json!("pb") } else { json!(null) };
    }
    assert_eq!(category("play", args), "play_prompt_dash");
}

#[test]
fn some_values_may_end_with_one_line_feed() {
    let engine = |test_cmd: &str| {
        let options = json!({"test_cmd": test_cmd});
        json!({"action_agent": "a", "action_prompt": "p", "action_engine_options": options})
    };
    assert_eq!(words("engine", engine("x\n"))[4], "x\n");
    for test_cmd in ["", "\n", "x\n\n", "x\ny"] {
        assert_eq!(category("engine", engine(test_cmd)), "engine_options_invalid");
    }
    assert_eq!(category("command", json!({"action_command": "git\n"})), "command_not_allowlisted");
    assert_eq!(category("command", json!({"action_command": "git\n\n"})), "command_invalid");
    assert_eq!(category("agent", json!({"action_model": "m\n"})), "model_invalid");
}

#[test]
fn counts_are_integers_from_1_to_100() {
    let engine = |depth: Value| {
        let options = json!({"max_depth": depth});
        json!({"action_agent": "a", "action_prompt": "p", "action_engine_options": options})
    };
    let big: Value = serde_json::from_str("10000000000000000000000001").unwrap();
    for depth in [json!(0), json!(101), json!(-1), json!(1.0), json!(true), json!("5"), big] {
        assert_eq!(category("engine", engine(depth.clone())), "engine_options_invalid", "{depth}");
    }
    assert_eq!(words("engine", engine(json!(100)))[4], "100");
}

#[test]
fn the_coding_engine_needs_a_test_command() {
    let args = |options: Value| json!({"action_agent": "coding", "action_prompt": "p", "action_engine_options": options});
    for options in [json!(null), json!({}), json!({"test_cmd": " "}), json!({"test_cmd": " \n"})] {
        assert_eq!(category("engine", args(options)), "engine_coding_needs_test_cmd");
    }
}

#[test]
fn a_triggers_value_is_not_in_the_message() {
    let args = json!({"action_command": "echo", "action_command_args": ["{{title}}"]});
    let error = launch("command", &args, &json!({"title": "$(secret)"})).err().unwrap();
    assert!(matches!(error, LaunchError::CommandArgRenderedInvalid(_)));
    assert!(!error.to_string().contains("secret"));
}

/// Any JSON value, often one that the rules treat specially.
fn any_value() -> impl Strategy<Value = Value> {
    let word = prop_oneof![
        "[-a-z./ {}\n\"']{0,6}",
        Just("{{title}}".to_owned()),
        Just("list".to_owned()),
        Just("--bypass".to_owned()),
    ];
    let scalar = prop_oneof![
        4 => word.prop_map(Value::from),
        1 => any::<i64>().prop_map(Value::from),
        1 => any::<f64>().prop_map(Value::from),
        1 => Just(json!(null)),
        1 => any::<bool>().prop_map(Value::from),
    ];
    scalar.prop_recursive(2, 8, 3, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
            prop::collection::hash_map("[-a-z_]{0,5}", inner, 0..3)
                .prop_map(|entries| entries.into_iter().collect()),
        ]
    })
}

const KINDS: [&str; 7] = ["agent", "flow", "fanout", "play", "flow_yaml", "engine", "command"];

const FIELDS: [&str; 11] = [
    "action_model",
    "action_prompt",
    "action_agent",
    "action_project",
    "action_playbook",
    "action_playbook_args",
    "action_extra_args",
    "action_engine_options",
    "action_flow_yaml",
    "action_command",
    "action_command_args",
];

proptest! {
    /// Before `--` there are only options that `build_command` writes itself. A play has no `--`, and has
    /// only the options of its playbook.
    #[test]
    fn no_value_becomes_an_option(
        kind in prop::sample::select(&KINDS[..6]),
        args in prop::collection::hash_map(prop::sample::select(&FIELDS[..]), any_value(), 0..6),
        title in any_value(),
    ) {
        let args = args.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        let Ok(command) = launch(kind, &args, &json!({"title": title})) else { return Ok(()) };
        let texts = texts(&command);
        let own = ["--agent", "--project", "--model", "--max-depth", "--max-agents", "--test-cmd", "--export-dir", "-f"];
        let options = texts.iter().take_while(|text| *text != "--");
        let options: Vec<_> = options.filter(|text| text.starts_with('-') && !own.contains(&text.as_str())).collect();
        if kind == "play" {
            let keys = args["action_playbook_args"].as_object().map_or(0, serde_json::Map::len);
            let numbers = |text: &&&String| text.parse::<f64>().is_ok();
            prop_assert!(options.iter().filter(|text| !numbers(text)).count() <= keys, "{texts:?}");
        } else {
            prop_assert!(options.is_empty(), "{texts:?}");
            prop_assert!(texts.iter().any(|text| text == "--"));
        }
    }

    #[test]
    fn an_error_message_is_one_short_line(
        kind in prop::sample::select(&KINDS[..]),
        args in prop::collection::hash_map(prop::sample::select(&FIELDS[..]), any_value(), 0..6),
    ) {
        let args = args.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        if let Err(error) = launch(kind, &args, &json!({})) {
            let message = error.to_string();
            prop_assert!(message.lines().count() == 1 && message.len() < 500, "{message}");
        }
    }
}
