//! docs/reference/settings.md is generated from the definitions in the program.

use serde::Deserialize;

use crate::cli::program::{leasehold, run};
use crate::cli::references::assert_current;

const INTRODUCTION: &str = "\
# Settings

<!-- Generated: UPDATE_DOCS=1 cargo test --test suite settings_reference -->

A flag overrides a variable, which overrides the file `~/.config/leasehold/config.toml`. The key `worker.drain` is `drain` in the
section `[worker]`. `leasehold config` prints the current values, and `leasehold worker --help-all` has more detail.
`XDG_CONFIG_HOME` and `XDG_STATE_HOME` replace `~/.config` and `~/.local/state`.

| key | flag | variable | default | description |
|---|---|---|---|---|
";

#[derive(Deserialize)]
struct Definition {
    key: String,
    flag: String,
    variable: String,
    default: String,
    description: String,
}

fn row(Definition { key, flag, variable, default, description }: Definition) -> String {
    let code = |text: String| if text.is_empty() { text } else { format!("`{text}`") };
    let default = if default.contains(' ') { default } else { code(default) };
    let cells = [code(key), code(flag), code(variable), default, description];
    format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "))
}

#[test]
fn the_page_matches_the_program() {
    let json = run(leasehold().args(["config", "--definitions"])).done();
    let definitions: Vec<Definition> = serde_json::from_str(&json).unwrap();
    let page = INTRODUCTION.to_owned() + &definitions.into_iter().map(row).collect::<String>();
    assert_current("settings.md", &page);
}
