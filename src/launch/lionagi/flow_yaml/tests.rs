use proptest::prelude::*;

use super::*;

fn edited(text: &str) -> String {
    with_model(text, "m").unwrap_or_else(|error| format!("{error:?}"))
}

fn check(cases: &[(&str, &str)]) {
    for (text, expected) in cases {
        assert_eq!(edited(text), *expected, "{text:?}");
    }
}

#[test]
fn a_block_mapping_gets_one_more_line() {
    check(&[
        ("a: 1\n", "a: 1\nmodel: \"m\"\n"),
        ("a: 1", "a: 1\nmodel: \"m\"\n"),
        ("  a: 1\n  b: 2\n", "  a: 1\n  b: 2\n  model: \"m\"\n"),
        ("# c\na: 1\n# d\n", "# c\na: 1\n# d\nmodel: \"m\"\n"),
        ("a: 1\r\nb: 2\r\n", "a: 1\r\nb: 2\r\nmodel: \"m\"\n"),
        ("on: push\nb: 0777\n", "on: push\nb: 0777\nmodel: \"m\"\n"),
        ("a:\n- b\n- c", "a:\n- b\n- c\nmodel: \"m\"\n"),
        ("? a\n? b\n", "? a\n? b\nmodel: \"m\"\n"),
        ("\u{feff}a: 1\n", "\u{feff}a: 1\nmodel: \"m\"\n"),
        ("%YAML 1.1\n---\na: 1\n", "%YAML 1.1\n---\na: 1\nmodel: \"m\"\n"),
        ("--- !!map\na: 1\n", "--- !!map\na: 1\nmodel: \"m\"\n"),
        ("a: {model: x}\n", "a: {model: x}\nmodel: \"m\"\n"),
    ]);
}

#[test]
fn the_model_goes_before_the_end_marker() {
    check(&[("---\na: 1\n...\n", "---\na: 1\nmodel: \"m\"\n...\n")]);
}

#[test]
fn the_model_goes_before_the_last_entry_if_a_later_line_would_change_its_value() {
    check(&[
        ("a: |\n  text", "model: \"m\"\na: |\n  text"),
        ("# c\n  a: |\n    text", "# c\n  model: \"m\"\n  a: |\n    text"),
        ("a: |+\n  text\n\n\n", "a: |+\n  text\n\n\nmodel: \"m\"\n"),
    ]);
}

#[test]
fn a_flow_mapping_gets_one_more_entry() {
    check(&[
        ("{}", "{ model: \"m\"}"),
        ("{\"a\": 1}\n", "{\"a\": 1, model: \"m\"}\n"),
        ("{a: 1,}", "{a: 1, model: \"m\"}"),
        ("{a}", "{a, model: \"m\"}"),
        ("--- {a: 1 # c\n}\n# d\n", "--- {a: 1 # c\n, model: \"m\"}\n# d\n"),
        ("{model: {a: b}, c: d}", "{model: {a: b}, c: d, model: \"m\"}"),
        ("{model, b: 2}", "{model, b: 2, model: \"m\"}"),
    ]);
}

#[test]
fn the_new_model_comes_after_an_older_one() {
    let texts = [
        "model: old\na: 1\n",
        "a: 1\nmodel: old # why\n",
        "\"mod\\x65l\": old\n",
        "model: !!str 5\n",
        "model: [1,\n 2]\nb: 1\n",
        "model: a\nmodel: b\n",
        "? model\n: old\na: 2\n",
        "model:\na: 1\n",
        "model:  # none\na: 1\n",
        "model:\n  a: 1\n  b: [1]\nc: 2\n",
        "model:\n- 1\n- 2\nb: 1\n",
        "model: |\n  x\n\nc: 2\n",
        "model: &m x\nb: *m\n",
        "k: &k model\n*k : old\n",
        "b: &b {model: q}\n<<: *b\n",
    ];
    for text in texts {
        assert_eq!(edited(text), format!("{text}model: \"m\"\n"));
    }
    for text in
        ["'model': old", "model: a\n  b\n  c\nd: e", "a: 1\nmodel:", "c: 2\nmodel: >\n  x\n  y"]
    {
        assert_eq!(edited(text), format!("{text}\nmodel: \"m\"\n"));
    }
    check(&[(
        "model: &m x\nb: *m\nc: |\n  text",
        "model: &m x\nb: *m\nmodel: \"m\"\nc: |\n  text",
    )]);
}

#[test]
fn a_model_that_cannot_be_set_is_an_error() {
    check(&[("k: &k model\n*k : |\n  text", "FlowYamlModel")]);
}

#[test]
fn a_text_that_is_not_a_mapping_is_unchanged() {
    let texts = [
        "",
        "# only a comment\n",
        "text",
        "- a\n- b\n",
        "key: [unclosed",
        "a: 1\n---\nb: 2\n",
        "!own {a: 1}",
        "a: !own 1\n",
        "!!set {a, b}",
        "{a: 1}: 2",
        "? [a]\n: 2\n",
        "a: &a [1]\n*a : 2\n",
        "a: *unknown\n",
        "a: \u{7}\n",
        "a: b: c\n",
    ];
    for text in texts {
        assert_eq!(edited(text), text);
    }
}

#[test]
fn a_model_is_always_a_string() {
    for model in ["on", "1e3", "null", "@x", ":x", "a:", "2024-01-01"] {
        let expected = format!("a: 1\nmodel: \"{model}\"\n");
        assert_eq!(with_model("a: 1\n", model).as_deref(), Ok(expected.as_str()));
    }
}

fn any_text() -> impl Strategy<Value = String> {
    let piece = prop::sample::select(vec![
        "model", "a", "é", ": ", ":", "\n", "\n  ", "- ", "? ", "{", "}", "[", "]", ", ", "|\n  ",
        "'", "\"", "#", " # ", "&k ", "*k", "!!str ", "---\n", "...\n", "\r\n", "<<", "\t",
    ]);
    prop::collection::vec(piece, 0..24).prop_map(|pieces| pieces.concat())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2000))]

    /// Any text is unchanged, refused, or still readable with the model in it.
    #[test]
    fn no_text_is_broken(text in any_text()) {
        if let Ok(edited) = with_model(&text, "m") && edited != text {
            prop_assert!(Document::read(&edited).is_some());
            prop_assert!(edited.contains("\"m\""));
        }
    }
}
