//! Parses the commands in the `sh` blocks of the manual. Most of them cannot run in a test, since they need an agent or a server.

use std::fs;
use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::output::failure::Failure;

/// The words of each simple command of a script, without comments, here-documents and redirections.
fn commands(script: &str) -> Vec<Vec<String>> {
    let document = Regex::new(r"(?s)<<'?END'?.*?\n *END\n").unwrap();
    let script = document.replace_all(script, "\n").replace("\\\n", " ");
    // A substitution is a command of its own, and leaves a word in its place.
    let substitution = Regex::new(r"[$<]\(([^()]*)\)").unwrap();
    let inner = substitution.captures_iter(&script).flat_map(|found| commands(&found[1]));
    let mut all = Vec::from_iter(inner.chain([Vec::new()]));
    let word = r#"(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\;&|<>])+"#;
    let token = Regex::new(&format!(r"#.*|\d?[<>]+&? *{word}|([\n;&|])|({word})")).unwrap();
    for found in token.captures_iter(&substitution.replace_all(&script, "word")) {
        if found.get(1).is_some() {
            all.push(Vec::new());
        } else if let Some(word) = found.get(2) {
            all.last_mut().unwrap().extend(shlex::split(word.as_str()).unwrap());
        }
    }
    all
}

/// The arguments of each call of leasehold.
fn calls(script: &str) -> Vec<Vec<String>> {
    let is_prefix = |word: &String| {
        word.contains('=')
            || word.starts_with('-')
            || ["sudo", "env", "do", "then"].contains(&&**word)
    };
    let arguments = |words: Vec<String>| {
        let mut words = words.into_iter().skip_while(is_prefix);
        (words.next()? == "leasehold").then(|| words.collect())
    };
    commands(script).into_iter().filter_map(arguments).collect()
}

fn pages(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| pages(entry.unwrap().path())).collect(),
        Err(_) => Vec::from_iter(path.extension().is_some_and(|it| it == "md").then_some(path)),
    }
}

#[test]
fn calls_are_found_in_pipes_and_substitutions() {
    let script = "A=b leasehold add 'x | y' >log # it's a comment\ncat <<'END'\nleasehold no\nEND\n\
                  gh list |\n  leasehold wait \\\n  \"$(leasehold list)\"; pg_dump leasehold";
    assert_eq!(calls(script), [vec!["list"], vec!["add", "x | y"], vec!["wait", "word"]]);
}

#[test]
fn commands_in_the_docs_parse() {
    let (root, program) = (Path::new(env!("CARGO_MANIFEST_DIR")), super::command());
    let (mut count, mut refused) = (0, Vec::new());
    for page in ["README.md", "docs"].into_iter().flat_map(|name| pages(root.join(name))) {
        let text = fs::read_to_string(&page).unwrap();
        let blocks = text.split("```").skip(1).step_by(2);
        for words in blocks.filter_map(|block| block.strip_prefix("sh\n")).flat_map(calls) {
            count += 1;
            // `add` takes an unknown option for the start of its command, and refuses it only later.
            let problem = match super::read(&program, &words) {
                Ok(cli) => cli.matches.subcommand_matches("add").and_then(|add| {
                    let first = add.get_one::<String>("words").filter(|it| it.starts_with('-'))?;
                    Some(format!("there is no option {first}"))
                }),
                Err(Failure::Help(_)) => None,
                Err(failure) => Some(failure.words()),
            };
            refused.extend(problem.map(|why| format!("{}: {words:?}: {why}", page.display())));
        }
    }
    assert!(count > 40, "only {count} commands were found");
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}
