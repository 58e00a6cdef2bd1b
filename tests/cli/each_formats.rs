//! The lists and files that `--each` reads.

use crate::cli::each::Home;
use crate::cli::program::Answer;

fn dry_run(home: &Home, each: &str, template: &str) -> Answer {
    home.sh(&format!("leasehold add --dry-run --each {each} -- echo {template}"))
}

/// The arguments of all tasks.
#[track_caller]
fn printed(answer: &Answer) -> String {
    assert_eq!(answer.code, Some(0), "{answer}");
    answer.out.lines().map(|line| &line["echo ".len()..]).collect::<Vec<_>>().join(" / ")
}

#[test]
fn lists_and_ranges() {
    let home = Home::new();
    for (each, values) in [
        ("'x=007, 1e-3 ,a b'", "007 / 1e-3 / 'a b'"),
        (r#"'x="a,b",""," c","d""e",f"g,"1..2"'"#, r#"a,b / '' / ' c' / 'd"e' / 'f"g' / 1..2"#),
        ("x=1..3,7", "1 / 2 / 3 / 7"),
        ("x=1,2,", "1 / 2"),
        ("x=098..100", "098 / 099 / 100"),
        ("x=1..-1", "1 / 0 / -1"),
        ("x=0..25..10", "0 / 10 / 20"),
        ("x=../a,v1..v2,..,a=b", "../a / v1..v2 / .. / a=b"),
    ] {
        assert_eq!(printed(&dry_run(&home, each, "{x}")), values);
    }
    let grid = dry_run(&home, "<(echo a; echo b) --each y=1,2", "{line}{y}");
    assert_eq!(printed(&grid), "a1 / a2 / b1 / b2");
    for (each, words) in [
        ("x=", "value 1 is missing"),
        ("x=a,,b", "value 2 is missing"),
        ("'x=\"a'", "not closed"),
        ("x=0.1..0.5", "a range has whole numbers"),
        ("x=1...5", "write FIRST..LAST"),
        ("x=1..", "write FIRST..LAST"),
        ("x=1..5..0", "never reaches"),
        ("x=0..10..100", "its step is larger"),
        ("x=1..99999999999999", "at most 100000 tasks, not 99999999999999"),
        ("x=1..1000 --each y=1..1000 --each z=1..10", "not 10000000"),
        ("x=1 --each x=2", "two columns are named \"x\""),
        ("a,b", "there is no such file"),
    ] {
        dry_run(&home, each, "{x}").refused(1, words);
    }
}

#[test]
fn the_lists_of_other_tools_get_a_warning_with_a_form_that_works() {
    let home = Home::new();
    home.write("a.dat", "");
    home.write("b.dat", "");
    for (typed, values) in [
        ("1-3,7", "1 / 2 / 3 / 7"),
        ("0-4:2%2", "0 / 2 / 4"),
        ("{1..3}", "1 / 2 / 3"),
        ("run{1..2}", "run1 / run2"),
        ("a..c", "a / b / c"),
        ("1:5:2", "1 / 3 / 5"),
        ("0:5:10", "0 / 5 / 10"),
        ("range(1,4)", "1 / 2 / 3"),
        ("range(4, 0, -2)", "4 / 2"),
        ("choice(a,b)", "a / b"),
        ("interval(0,1)", "0.1 / 0.2 / 0.5"),
        ("[64,64],[128,128]", "'[64,64]' / '[128,128]'"),
        ("['a', 'b']", "a / b"),
        ("“a”,“b”", "a / b"),
        ("1\n2", "1 / 2"),
        ("adam sgd", "adam / sgd"),
        ("0,1;0,2", "0.1 / 0.2"),
        ("*.dat", "a.dat / b.dat"),
    ] {
        home.write("typed", typed);
        let warning = dry_run(&home, "\"x=$(cat typed)\"", "{x}").err;
        let advice =
            warning.splitn(3, "--each ").nth(2).unwrap_or_else(|| panic!("{typed}: {warning}"));
        let each = [";", " for ", " and ", "\n"]
            .iter()
            .fold(advice, |it, end| it.split(end).next().unwrap());
        let corrected =
            dry_run(&home, each, if advice.contains("{line}") { "{line}" } else { "{x}" });
        assert_eq!(
            (printed(&corrected).as_str(), corrected.err.as_str()),
            (values, ""),
            "{warning}"
        );
    }
    for values in [
        "2024-01-05,2024-01,2023-2024,gpt-4,llama-3-8b,1e-3,-1",
        "12:30",
        "cuda:0,1:3,a b,f(x),[64],2*3,.*,http://a/b?.c",
        "Fix the bug",
        "--fast --quiet",
        r#""1-10","*.dat","[1,2]""#,
    ] {
        dry_run(&home, &format!("'x={values}'"), "{x}").done();
    }
}

#[test]
fn a_derived_placeholder_finds_its_column_in_a_file() {
    let home = Home::new();
    for (text, template, values) in [
        ("Title\n\nSeed,b\n7,x\n", "{seed:02d}", "07"),
        ("{\"a\": {\"b\": [1, 2]}}\n", "{a.b[1]}", "2"),
        ("a/b.txt\nc.txt\n", "{line.stem}", "b / c"),
        ("a\nb\n", "{index} {other.field}", "1 '{other.field}' / 2 '{other.field}'"),
        ("a\nb\n", "{line} 'f\"{a:d}\"'", "a 'f\"{a:d}\"' / b 'f\"{a:d}\"'"),
    ] {
        home.write("f", text);
        assert_eq!(printed(&dry_run(&home, "f", template)), values);
    }
}

#[test]
fn plain_lines_report_a_comment_and_refuse_a_code_fence() {
    let home = Home::new();
    home.write("f", "a\n# b\n");
    let answer = dry_run(&home, "f", "{line}");
    assert_eq!(printed(&answer), "a / '# b'");
    assert!(answer.err.contains("line 2 looks like a comment"), "{answer}");
    for fence in ["```", "~~~"] {
        home.write("f", format!("{fence}\na\n# b\n{fence}\n").as_str());
        dry_run(&home, "f", "{line}").refused(1, "line 1 is a Markdown code fence");
        home.sh("leasehold add --from f").refused(1, "line 1 is a Markdown code fence");
    }
    assert_eq!(dry_run(&home, "lines:f", "{line}").done().lines().count(), 4);
}

#[test]
fn a_table_from_pandas_has_one_task_for_each_row() {
    let home = Home::new();
    for text in [
        r#"{"lr":{"0":0.10,"7":1e-3},"m":{"0":"a\/b","7":null}}"#,
        r#"{"x":{"lr":0.10,"m":"a/b"},"y":{"lr":1e-3,"m":null}}"#,
        r#"{"columns":["lr","m"],"index":[0,1],"data":[[0.10,"a/b"],[1e-3,null]]}"#,
        r#"{"schema":{},"data":[{"index":0,"lr":0.10,"m":"a/b"},{"index":1,"lr":1e-3,"m":null}]}"#,
    ] {
        home.write("f.json", text);
        let answer = dry_run(&home, "f.json", "{lr} {m}");
        assert_eq!(printed(&answer), "0.10 a/b / 1e-3 ''", "{text}");
        assert!(answer.err.contains("a pandas table with 2 rows"), "{answer}");
        assert!(answer.err.contains("{m} is empty in row 2"), "{answer}");
    }
    for (text, template, is_doubted) in [
        (r#"{"lr":{"x":1,"y":2}}"#, "{lr}", true),
        (r#"{"lr":{"x":1,"y":2}}"#, "{lr.x}", false),
        (r#"{"lr":{"0":1,"1":2}}"#, "{lr.0}", false),
        (r#"[{"lr":{"0":1,"1":2}}]"#, "{lr}", false),
        (r#"{"columns":["a"],"data":[[1],[2]]}"#, "{data}", false),
    ] {
        home.write("f.json", text);
        let answer = dry_run(&home, "f.json", template);
        assert_eq!(answer.out.lines().count(), 1, "{answer}");
        assert_eq!(answer.err.contains("orient=\"records\""), is_doubted, "{answer}");
    }
}

#[test]
fn a_command_that_overrides_its_gpus_is_named() {
    let home = Home::new();
    home.write("jobs", "echo 1\nCUDA_VISIBLE_DEVICES=0 echo 2\n");
    for (words, place) in [
        ("--from jobs", "jobs: line 2: "),
        (
            "--each v=A=1,CUDA_VISIBLE_DEVICES=1 -- env {v} true",
            "row 2 (v=CUDA_VISIBLE_DEVICES=1): ",
        ),
        ("--each g=0,1 'CUDA_VISIBLE_DEVICES={g} true'", "row 1 (g=0): "),
        ("'true;CUDA_VISIBLE_DEVICES=1 true'", ""),
    ] {
        let warning = format!("{place}the command sets CUDA_VISIBLE_DEVICES");
        for (gpus, count) in [("--gpus 1", 1), ("", 0)] {
            let answer = home.sh(&format!("leasehold add --dry-run {gpus} {words}"));
            assert_eq!(
                (answer.code, answer.err.matches(&warning).count()),
                (Some(0), count),
                "{answer}"
            );
        }
    }
}

#[test]
fn tables_as_spreadsheets_save_them() {
    let home = Home::new();
    let utf16 = "\u{feff}a\tb\r\n007\tx y\r\n2\tz\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    let texts = [
        "a,b\n007,x y\n2,z",
        "\u{feff}a;b\r\n007;x y\r\n2;z\r\n",
        "sep=;\ra;b\r007;\"x y\"\r2;z\r",
        "\na,b\n\n007,x y\n,\n\"\",\"\"\n2,z\n\n",
        ",a,b,,\n,007,x y,,\n,2,z,,\n",
        ",a,b\n0,007,x y\n1,2,z\n",
        "Runs, March\n\na;b\n007;x y\n2;z\n",
        "Runs,,\n,,\na,b,c\n007,x y,\"two\nlines\"\n2,z,\n",
        "A,B\n007,x y\n2,z\n",
        "a , b\n007, x y\n2  , z\n",
        "a,b\n007,x y\n\u{feff}a,b\n2,z\n",
        "a|b\n007|x y\n2|z\n",
    ];
    for bytes in texts.map(|text| text.as_bytes().to_vec()).into_iter().chain([utf16.collect()]) {
        home.write("lr=1.csv", &bytes);
        for each in ["lr=1.csv", "<(cat lr=1.csv)"] {
            let answer = dry_run(&home, each, "{a} {b}");
            assert_eq!(printed(&answer), "007 'x y' / 2 z", "{}", bytes.escape_ascii());
        }
    }
    home.write("t.csv", "Title\na\n1\n\"2,5\"\n");
    let single = dry_run(&home, "t.csv", "{a}");
    assert_eq!(printed(&single), "1 / 2,5");
    assert!(single.err.contains("the header is in line 2"), "{single}");
    home.write("t.csv", "a,b\n,kg\nx,1\nTotal,1\n");
    let notes = dry_run(&home, "t.csv", "{a}").err;
    assert!(
        notes.contains("{a} is empty in line 2") && notes.contains("line 4 looks like a total"),
        "{notes}"
    );
    home.write("t.csv", "a;b\n0,1;2,5\n");
    let decimal = dry_run(&home, "t.csv", "{a} {b}");
    assert_eq!(printed(&decimal), "0,1 2,5");
    assert!(decimal.err.contains("{a} has decimal commas"), "{decimal}");
}

#[test]
fn json_and_plain_lines() {
    let home = Home::new();
    for (text, each, template, values) in [
        (
            "{\"a\":1.50,\"c\":1}\n\n{\"a\":null}\n{\"a\":[1e3,true]}",
            "- <f",
            "{a}",
            "1.50 / '' / '[1e3,true]'",
        ),
        ("[\n{\"a\": \"x\"},\n{\"a\": 2}\n]", "/dev/stdin <f", "{a}", "x / 2"),
        ("{\"a\":1}\n", "f", "{line}", "'{\"a\":1}'"),
        ("a, b\n \nc\td\n# e\n", "f", "{line}", "'a, b' / 'c\td' / '# e'"),
        ("file,line\nx,3\n", "f", "{file}:{line}", "x:3"),
        ("line\n3\n", "csv:- <f", "{line}", "3"),
        ("line\n3\n", "lines:f", "{line}", "line / 3"),
        ("a\nb\n", "f", "{index}", "1 / 2"),
        ("learning rate\n1\n", "f", "'{learning rate}'", "1"),
    ] {
        home.write("f", text);
        assert_eq!(printed(&dry_run(&home, each, template)), values);
    }
}

#[test]
fn a_file_that_could_be_misread_is_refused_with_the_cause() {
    let home = Home::new();
    for (file, bytes, words) in [
        (
            "t.csv",
            &b"a,b\n\"1\n\",2\n\n3\n"[..],
            "line 5 has 1 cell, but the header in line 1 has 2",
        ),
        ("t.csv", b"a,b,\n1,2,3\n", "line 2 has 3 cells"),
        ("t.csv", b"a\n0,5\n", "line 2 has 2 cells"),
        ("t.csv", b"a,b\n1,\"2\n3,4\n", "line 2: a double quote is not closed"),
        ("t.tsv", b"a\tb\n1\t\"Hi\" she said\n", "line 2: text follows a closing quote"),
        ("t.csv", b"a,b,a\n1,2,3\n", "line 1: two columns are named \"a\""),
        ("t.csv", b"0.1,x\n0.2,y\n", "instead of a header"),
        ("t.csv", b"c;d\n0,1;2\n", "the columns are c, d"),
        ("t.csv", b"a,b\n", "but no rows"),
        ("t.csv", b"", "it is empty"),
        ("t.csv", b"a,b\n1,caf\xe9\n", "line 2; save it as UTF-8 text (it may be Windows-1252"),
        ("t.csv", b"```csv\na\n1\n```\n", "line 1 is a Markdown code fence"),
        ("t.csv", b"| a | b |\n|---|---|\n| 1 | 2 |\n", "it is a Markdown table"),
        ("t.jsonl", b"{\"a\":1}\n# why\n", "line 2 column 1; JSON has no comments"),
        ("t.xlsx", b"PK\x03\x04\x14\0", "it is a workbook"),
        ("t.txt", b"Fix this\nFix that\n", "or {line} for whole lines"),
        ("t.jsonl", b"{\"a\":1}\n{\"b\":1}\n", "line 2: the key \"a\" is missing"),
        ("t.jsonl", b"{\"b\":1}\n{\"a\":1}\n", "line 1: the key \"a\" is missing"),
        ("t.jsonl", b"{\"a\":1}\n{'a':1}\n", "line 2 column 2; JSON strings need double quotes"),
        ("t.json", b"[{\"a\":1},\n]", "remove the comma before the closing bracket"),
        ("t.jsonl", b"{\"a\":1}\n3\n", "line 2: 3 is not an object"),
    ] {
        home.write(file, bytes);
        dry_run(&home, file, "{a}").refused(1, words);
    }
    dry_run(&home, "<(seq 100007)", "{line}").refused(1, "not 100007");
}

#[test]
fn input_that_would_exhaust_the_memory_is_refused() {
    let home = Home::new();
    let long = "é".repeat(2_200_000);
    for (file, text, words) in [
        ("t.csv", format!("a\n1\n\n{long}\n2\n"), "line 4: the row has more than 4 MiB"),
        ("t.csv", ",".repeat(20_000), "line 1: the row has more than 16384 columns"),
        ("t.json", format!(r#"{{"a": "{long}"}}"#), "line 1: the row has more than 4 MiB"),
        ("t.json", format!(r#"{{"a": [{}0]}}"#, "[],".repeat(60_000)), "too many values"),
    ] {
        home.write(file, text);
        dry_run(&home, file, "{a}").refused(1, words);
    }
    let ranges: String = (0..600).map(|n| format!(" --each x{n}=1..1000")).collect();
    dry_run(&home, &format!("a=1{ranges}"), "{a}").refused(1, "not 1000000000000 or more");
    home.sh("leasehold submit --from /dev/zero").refused(1, "line 1 is binary data");
}
