//! Offers `merge=union` for a changelog. Nearly every result adds a line at its top, and git counts that as a conflict.

use std::fs::OpenOptions;
use std::io::{IsTerminal, Write, stderr, stdin};
use std::path::Path;

use leasehold::internal::Git;

use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::user::user;

const NAMES: [&str; 4] = ["changelog", "changes", "history", "news"];
const EXTENSIONS: [&str; 5] = ["", "md", "rst", "txt", "adoc"];

/// Asks on a terminal, and otherwise names the line to add. `directory` is that of the project.
pub(super) fn offer_union(directory: &Path, may_ask: bool) -> Result<(), Failure> {
    let git = Git::at(directory);
    let tracked = git.text(["ls-files", "--", ":(glob)*"])?;
    for name in tracked.lines().filter(|name| is_changelog(name)) {
        if !git.text(["check-attr", "merge", "--", name])?.ends_with(": unspecified") {
            continue;
        }
        let rule = format!("/{name} merge=union");
        let why =
            format!("Two results that both add to {name} conflict, and a repair is paid for.");
        if !(may_ask && stdin().is_terminal() && stderr().is_terminal()) {
            failure::say(&format!(
                "{why} To keep both entries instead, add `{rule}` to .gitattributes"
            ));
        } else if user().confirm(&format!(
            "{why} Add `{rule}` to .gitattributes, so that git keeps both entries?"
        ))? {
            let path = directory.join(".gitattributes");
            let mut file = OpenOptions::new().append(true).create(true).open(&path)?;
            let is_line_open = std::fs::read(&path)?.last().is_some_and(|last| *last != b'\n');
            writeln!(file, "{}{rule}", if is_line_open { "\n" } else { "" })?;
            out::print("wrote .gitattributes\n")?;
        }
    }
    Ok(())
}

fn is_changelog(name: &str) -> bool {
    let name = name.to_lowercase();
    let (stem, extension) = name.split_once('.').unwrap_or((&name, ""));
    NAMES.contains(&stem) && EXTENSIONS.contains(&extension)
}
