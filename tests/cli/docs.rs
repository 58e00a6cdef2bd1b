//! Runs the examples in README.md and `docs/` as they are written, and checks their links and diagrams.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use leasehold::internal::domain::status::Status;
use regex_lite::Regex;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use testkit::bench::on_sqlite;

use crate::cli::desk::Desk;
use crate::serve::client::Server;

/// A command with the output that the page shows.
struct Example {
    command: String,
    shown: Vec<String>,
}

/// The commands of all `console` blocks of a page.
fn examples(page: &str) -> Vec<Example> {
    let mut examples: Vec<Example> = Vec::new();
    let blocks = page.split("```console\n").skip(1).map(|rest| rest.split("```").next().unwrap());
    for line in blocks.flat_map(str::lines) {
        if let Some(command) = line.strip_prefix("$ ") {
            examples.push(Example { command: command.into(), shown: Vec::new() });
        } else if let Some(more) = line.strip_prefix("> ") {
            let command = &mut examples.last_mut().unwrap().command;
            command.push('\n');
            command.push_str(more);
        } else {
            examples.last_mut().unwrap().shown.push(line.to_owned());
        }
    }
    examples
}

/// Replaces the parts of a line that differ each time, such as ids and times.
fn masked(line: &str) -> String {
    let masks = [
        (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "ID"),
        (r"\d{4}-\d{2}-\d{2}T[0-9:.]+Z", "TIME"),
        (r"\b\d+ [A-Z][a-z]{2} (\d{4} )?\d\d:\d\d(:\d\d)?", "TIME"),
        (r"\b\d{4}-\d{2}-\d{2}\b", "DATE"),
        (r"\b\d\d:\d\d\b", "TIME"),
        (r"\b\d+ h( \d+ min)?\b", "HOURS"),
        (r"\bCES?T\b", "ZONE"),
        (r"\b\d+ (ms|s|min) ago\b", "AGO"),
        // In the hour before.
        (r"\bin \d+ (s|min)\b", "in HOURS"),
        (r"\b\d+ ms\b", "TIME"),
        (r"process \d+", "process PID"),
        (r"\b[0-9a-f]+-[0-9a-f]+\b", "EVENT"),
        (r"[0-9a-f]{8}:[0-9a-f]{8}", "WORKER"),
        (r"sign-in/\S+", "sign-in/LINK"),
        (r"(operator) \S+$", "$1 USER"),
        (r"\s+", " "),
    ];
    let mask = |line: String, (pattern, name): (&str, &str)| {
        Regex::new(pattern).unwrap().replace_all(&line, name).into_owned()
    };
    masks.into_iter().fold(line.to_owned(), mask).trim().to_owned()
}

/// Whether the output matches the page. A line `...` on the page stands for any number of lines.
fn fits(shown: &[String], lines: &[String]) -> bool {
    match shown.split_first() {
        None => lines.is_empty(),
        Some((any, rest)) if any == "..." => {
            (0..=lines.len()).any(|skipped| fits(rest, &lines[skipped..]))
        }
        Some((line, rest)) => lines.first() == Some(line) && fits(rest, &lines[1..]),
    }
}

fn check_examples(name: &str, page: &str) {
    // A real server may be listening at the default address.
    let [_, a, b, c] = std::process::id().to_be_bytes();
    let examples =
        examples(&page.replace("127.0.0.1:7420", &format!("127.{}.{b}.{c}:7420", a + 1)));
    if examples.is_empty() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let mut script = "exec >output 2>&1\n".to_owned();
    for example in &examples {
        script += &format!("{}\necho; echo '--- next'\n", example.command);
    }
    fs::write(dir.path().join("script"), script).unwrap();
    let program = Path::new(env!("CARGO_BIN_EXE_leasehold")).parent().unwrap();
    let path = format!("{}:{}", program.display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("sh")
        .arg("script")
        .current_dir(dir.path())
        .env_clear()
        .envs([testkit::places::NO_LOGIND])
        .env("PATH", path)
        .env("HOME", dir.path())
        .env("USER", "me")
        .env("LEASEHOLD_LOCK_DIR", dir.path().join("locks"))
        .stdin(Stdio::null())
        .process_group(0)
        .spawn()
        .unwrap();
    let ended = shell.wait().unwrap();
    // An example may have left a worker in the background.
    let group = Pid::from_raw(shell.id().try_into().unwrap()).unwrap();
    let _ = kill_process_group(group, Signal::TERM);
    let mut stop = Command::new(env!("CARGO_BIN_EXE_leasehold"));
    stop.env_clear().env("HOME", dir.path()).args(["stop", "--now"]).output().unwrap();
    let output = fs::read_to_string(dir.path().join("output")).unwrap();
    assert!(ended.code().is_some(), "{name}: {output}");
    let mut parts = output.split("\n--- next\n");
    for Example { command, shown } in &examples {
        let part = parts.next().unwrap_or_else(|| panic!("{name}: {command}: no output: {output}"));
        let lines: Vec<String> = part.trim_end().lines().map(masked).collect();
        let shown: Vec<String> = shown.iter().map(|line| masked(line)).collect();
        assert!(
            fits(&shown, &lines),
            "{name}: $ {command}\nthe page shows: {shown:#?}\nthe output is: {lines:#?}"
        );
    }
}

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn read(page: &Path) -> String {
    fs::read_to_string(page).unwrap_or_else(|error| panic!("{}: {error}", page.display()))
}

/// The Markdown files in a directory and its subdirectories.
fn pages_below(directory: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            pages.extend(pages_below(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages
}

/// README.md and the pages in `docs/`.
fn manual() -> Vec<PathBuf> {
    [pages_below(&in_repository("docs")), vec![in_repository("README.md")]].concat()
}

/// The code blocks of a page that are in this language.
pub(super) fn blocks(page: &str, language: &str) -> Vec<String> {
    let code = |block: &str| Some(block.strip_prefix(language)?.strip_prefix('\n')?.to_owned());
    page.split("```").skip(1).step_by(2).filter_map(code).collect()
}

/// A page without its code blocks, where `#` starts a comment and not a heading.
fn prose(page: &str) -> String {
    page.split("```").step_by(2).collect()
}

/// The anchors that GitHub creates for the headings of a page.
fn anchors(page: &str) -> BTreeSet<String> {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect::<String>()
    };
    prose(page).lines().filter(|line| line.starts_with('#')).map(anchor).collect()
}

/// The relative links of a page: each file, and the anchor if there is one.
fn links(page: &Path) -> Vec<(PathBuf, Option<String>)> {
    let link = Regex::new(r"\]\(([^):#]*)(?:#([^)]*))?\)").unwrap();
    let file = |path: &str| match path {
        "" => page.to_owned(),
        _ => page.parent().unwrap().join(path),
    };
    let text = prose(&read(page));
    link.captures_iter(&text)
        .map(|found| (file(&found[1]), found.get(2).map(|anchor| anchor.as_str().to_owned())))
        .collect()
}

#[test]
fn examples_in_the_docs_print_what_the_docs_show() {
    let pages = manual();
    let all: usize = pages.iter().map(|page| examples(&read(page)).len()).sum();
    assert!(all > 30, "only {all} examples were found");
    std::thread::scope(|scope| {
        for page in &pages {
            scope.spawn(move || check_examples(page.to_str().unwrap(), &read(page)));
        }
    });
}

#[test]
fn links_in_the_docs_lead_to_existing_files_and_headings() {
    let others =
        ["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "contrib/README.md"];
    let mut pages = pages_below(&in_repository("docs"));
    pages.extend(others.map(in_repository));
    let mut broken = Vec::new();
    for page in &pages {
        for (file, anchor) in links(page) {
            let exists = file.exists()
                && anchor.as_ref().is_none_or(|anchor| anchors(&read(&file)).contains(anchor));
            if !exists {
                broken.push(format!("{}: {} {anchor:?}", page.display(), file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn toml_examples_in_the_docs_are_valid_settings() {
    let desk = Desk::new();
    // A `console` block continues its lines with `>`, and is run anyway.
    let written = Regex::new(r"(?s)\.toml <<'END'\n([^>].*?)END\n").unwrap();
    let mut count = 0;
    for page in manual() {
        let text = read(&page);
        let written = written.captures_iter(&text).map(|found| found[1].to_owned());
        for example in blocks(&text, "toml").into_iter().chain(written) {
            // `.ci/embedding` builds a crate with this one.
            if example.starts_with("[dependencies]") {
                continue;
            }
            count += 1;
            fs::write(desk.file("example.toml"), &example).unwrap();
            let of_user = desk.run("leasehold --config ~/example.toml config");
            if of_user.code == Some(0) {
                continue;
            }
            // This approves a project's file without trying its commands.
            let of_project = desk.run("cp ~/example.toml .leasehold.toml; leasehold init --trust");
            assert_eq!(of_project.code, Some(0), "{page:?}:\n{example}{of_user}{of_project}");
        }
    }
    assert!(count > 3, "only {count} examples were found");
}

#[test]
fn json_examples_in_the_docs_are_accepted() {
    let mut bodies = Vec::new();
    for page in manual() {
        for example in blocks(&read(&page), "json") {
            let body: Value =
                serde_json::from_str(&example).unwrap_or_else(|error| panic!("{page:?}: {error}"));
            // The others are what leasehold sends, or the settings of other programs.
            if ["command", "agent", "action_kind"].iter().any(|key| body.get(key).is_some()) {
                bodies.push((page.clone(), body));
            }
        }
    }
    assert!(!bodies.is_empty());
    on_sqlite(|bench| {
        let programs = bodies.iter().filter_map(|(_, body)| body["command"][0].as_str());
        let allowed = programs.chain(["sh"]).flat_map(|program| ["--allow-command", program]);
        let server = Server::start(bench, &Vec::from_iter(allowed.chain(["--no-worker"])));
        for (page, body) in &bodies {
            let route = if body.get("each").is_some() { "batches" } else { "tasks" };
            let answer = server.ask("POST", &format!("/api/v1/{route}"), &body.to_string());
            assert_eq!(answer.status, 201, "{page:?}: {answer:?}");
        }
    });
}

/// A workflow that parses may still be refused by the submit or by the worker, and only `console` blocks are run.
#[test]
fn workflow_examples_are_in_blocks_that_run() {
    let is_workflow = |block: &String| block.contains("submit workflow");
    let has = |page: &PathBuf, language| blocks(&read(page), language).iter().any(is_workflow);
    assert!(manual().iter().any(|page| has(page, "console")), "no example was found");
    for page in manual() {
        assert!(!has(&page, "sh"), "{page:?}: put the workflow into a `console` block");
    }
}

#[test]
fn the_index_lists_every_page() {
    let index = in_repository("docs/README.md");
    let listed: BTreeSet<PathBuf> = links(&index).into_iter().map(|(file, _)| file).collect();
    for page in pages_below(&in_repository("docs")) {
        assert!(page == index || listed.contains(&page), "{} is not listed", page.display());
    }
}

#[test]
fn the_status_diagram_has_the_edges_of_the_code() {
    let page = read(&in_repository("docs/reference/statuses.md"));
    let diagram = page.split("```mermaid\n").nth(1).unwrap().split("```").next().unwrap();
    let drawn: BTreeSet<(&str, &str)> = diagram
        .lines()
        .filter_map(|line| line.trim().split(':').next()?.split_once(" --> "))
        .collect();
    // Mermaid writes both the start and the end as `[*]`.
    let mut allowed = BTreeSet::from([("[*]", Status::default().as_str())]);
    for status in Status::ALL {
        allowed.extend(status.next().iter().map(|next| (status.as_str(), next.as_str())));
        if status.is_terminal() {
            allowed.insert((status.as_str(), "[*]"));
        }
    }
    assert_eq!(drawn, allowed);
}
