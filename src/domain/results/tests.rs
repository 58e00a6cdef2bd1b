use super::*;

fn shown(results: Option<Map>) -> String {
    results.map_or("none".into(), |fields| Value::Object(fields).to_string())
}

#[test]
fn the_scalar_fields_of_the_last_line_are_the_results() {
    for (stdout, expected) in [
        (
            "epoch 1\n{\"acc\": 0.930, \"ok\": true, \"by\": \"a\"}\r\n\n",
            r#"{"acc":0.930,"ok":true,"by":"a"}"#,
        ),
        ("50%\r{\"n\": 12345678901234567890123}", r#"{"n":12345678901234567890123}"#),
        (r#"{"a": [1], "b": {"c": 1}, "d": null, "e": 1}"#, r#"{"e":1,"b.c":1}"#),
        (
            r#"{"a": NaN, "b": -Infinity, "c": "\"NaN\\", "d": Infinity}"#,
            r#"{"a":"NaN","b":"-Infinity","c":"\"NaN\\","d":"Infinity"}"#,
        ),
        (r#"{"api_token": "abc", "tokens": 5}"#, r#"{"api_token":"***","tokens":5}"#),
        ("{\"acc\": 1}\ndone\n", "none"),
        ("{'acc': 1}", "none"),
        ("[1]", "none"),
        ("", "none"),
    ] {
        assert_eq!(shown(of_output(stdout)), expected, "{stdout}");
    }
}

#[test]
fn the_last_object_near_the_end_is_found_among_other_text() {
    let far = format!("{{\"acc\": 1}}{}", "\nepoch".repeat(51));
    for (output, expected) in [
        ("{\"lr\": 1}\n{\"acc\": 0.710}\nSaved {}.\n", r#"{"acc":0.710}"#),
        (
            "{\n  \"val\": {\n    \"acc\": 0.72\n  },\n  \"n\": [\n 1, 2]\n}\n",
            r#"{"val.acc":0.72}"#,
        ),
        ("[10:00][INFO] {a} - \u{1b}[1m{\"by\": \"\\u00e9}\"}\u{1b}[0m", r#"{"by":"é}"}"#),
        (
            r#"{'acc': np.float64(0.73), 'loss': tensor(nan, device='cuda:0'), 'ok': True, 3: "it's",}"#,
            r#"{"acc":0.73,"loss":"NaN","ok":true,"3":"it's"}"#,
        ),
        (
            "{'net': <Net at 0x7f>, 'pool': Pool(2, 3), 'tags': {'a', 'b}'}, 'no': None, 'f1': 1e-05}",
            r#"{"f1":1e-05}"#,
        ),
        ("{'api_token': 'abc'}", r#"{"api_token":"***"}"#),
        ("{\"acc\": 0.5}\n{\"acc\": 0.", r#"{"acc":0.5}"#),
        ("int main() { return 0; } {'a' 1} {'é", "none"),
        ("Trial 2 finished with parameters: {'x': 1}. Best is trial 1.", "none"),
        (r#"[{"acc": 0.9}, {"acc": 0.1}]"#, "none"),
        (&far, "none"),
    ] {
        assert_eq!(shown(last_object(output)), expected, "{output}");
    }
}

#[test]
fn results_are_bounded() {
    let long = (0..500).map(|n| (format!("f{n}"), Value::String("é".repeat(5000))));
    let kept = bounded([("x".repeat(101), Value::Bool(true))].into_iter().chain(long));
    assert_eq!((kept.len(), kept.keys().next().unwrap().as_str()), (MAX_RESULTS, "f0"));
    assert_eq!(text_of(&kept["f0"]).chars().count(), MAX_VALUE_CHARS);
}

#[test]
fn a_metric_takes_the_whole_number_of_its_last_match() {
    for (metric, line, expected) in [
        (r"m=acc=(\S+)", "acc=0.1 acc=0.20,", Some("0.20")),
        (r"m=lr ([\d.]+)", "lr 1e-05", Some("1e-05")),
        (r"m=at ([\d.]+)", "at 12epochs", Some("12")),
        (r"m=is ([\d.]+)", "it is .5.", Some("0.5")),
        (r"m=loss: (\S+)", "loss: nan", Some("\"NaN\"")),
        (r"m=loss: (\S+)", "loss: -inf", Some("\"-Infinity\"")),
        (r"m=loss: ([0-9.]+)", "loss: 0.1 loss: NaN", Some("\"NaN\"")),
        (r"m=loss: (-?\d+\.\d+)", "loss: -inf", Some("\"-Infinity\"")),
        (r"m=inf time ([\d.]+)", "nan inf time 3", Some("3")),
        (r"m=rate (\S+)", "rate 1,234.5", Some("1234.5")),
        (r"m=a=(\d+)|b=(\d+)", "b=7", Some("7")),
        (r"m=\d+%", "top 93%", Some("\"93%\"")),
        (r"m=acc=(\S+)", "loss=1", None),
    ] {
        let found = Metric::parse(metric).unwrap().find(line).map(|value| value.to_string());
        assert_eq!(found.as_deref(), expected, "{metric} in {line}");
    }
    for bad in
        [&["acc"][..], &["=x"], &["a b=x"], &["a=("], &["a=(?<=x)y"], &["a=(.*)"], &["a=x", "a=y"]]
    {
        assert!(
            check_metrics(&bad.iter().map(|it| it.to_string()).collect::<Vec<_>>()).is_err(),
            "{bad:?}"
        );
    }
}

#[test]
fn unfinished_tasks_and_missing_values_sort_last_in_both_directions() {
    let rows = [
        ("nan", r#"{"acc": NaN}"#, true),
        ("crashed", r#"{"acc": 99}"#, false),
        ("ten", r#"{"acc": 1e1}"#, true),
        ("missing", "{}", true),
        ("text", r#"{"acc": "n/a"}"#, true),
        ("nine", r#"{"acc": "9%"}"#, true),
        ("infinite", r#"{"acc": Infinity}"#, true),
    ];
    let sorted = |order| {
        let (order, mut rows) = (SortOrder::parse(order), rows);
        let keys =
            |(_, json, done): &(_, &str, bool)| order.keys(&[], &of_document(json).unwrap(), *done);
        rows.sort_by(|a, b| order.compare(&keys(a), &keys(b)));
        rows.map(|(name, ..)| name).join(" ")
    };
    assert_eq!(sorted("acc"), "nine ten text crashed nan missing infinite");
    assert_eq!(sorted("-acc"), "ten nine text crashed nan missing infinite");
}

#[test]
fn a_result_that_repeats_its_parameter_gets_no_column() {
    let parameters =
        [("lr", "1e-3"), ("seed", "1")].map(|(name, value)| (name.into(), value.into()));
    let (mut columns, results) =
        (ResultColumns::default(), r#"{"lr": 0.001, "seed": 2, "acc": 1}"#);
    columns.add(&parameters, &of_document(results).unwrap());
    let headings: Vec<_> = columns.columns().into_iter().map(|column| column.heading).collect();
    assert_eq!(headings, ["result_seed", "acc"]);
}
