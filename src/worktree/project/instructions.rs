//! The instructions and the settings that an agent would read in the checkout, and that no commit has.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::changes::Changes;
use super::{Project, files};
use crate::domain::paths::normalized;
use crate::worktree::remove::walk;

/// Claude Code also reads these above the repository. The other agents stop at its root.
const OF_CLAUDE: [&str; 4] = ["CLAUDE.md", ".claude/CLAUDE.md", ".claude/rules", "CLAUDE.local.md"];
const OF_OTHERS: [&str; 3] = ["AGENTS.md", "AGENTS.override.md", "GEMINI.md"];
/// The agents' directories in a project, each with its entries that have rules. A settings file may call a hook.
pub(super) const SETTINGS: [(&str, &[&str]); 3] = [
    (".claude", &["settings.json", "settings.local.json", "hooks"]),
    (".codex", &["config.toml", "rules"]),
    (".gemini", &["settings.json", "policies"]),
];
/// In the tree's data directory, which Claude Code gets as an additional directory.
const INHERITED: &str = "CLAUDE.md";

/// The file, or the Markdown files in the directory.
fn documents(path: &Path) -> Vec<PathBuf> {
    let mut found = vec![path.to_owned()];
    walk(&path.join(""), &mut |path, _| found.push(path.into()));
    found.retain(|path| files::has_extension(path, &["md"]) && path.is_file());
    found.sort();
    found
}

/// Returns the files that were copied into the tree.
pub(super) fn copy(project: &Project) -> io::Result<Vec<PathBuf>> {
    let (checkout, mut open, mut copied) = (&project.checkout, Vec::new(), Vec::new());
    for path in &checkout.untracked {
        let real = checkout.root.join(path);
        if path.ends_with(".claude") {
            open.extend(["CLAUDE.md", "rules"].iter().flat_map(|name| documents(&real.join(name))));
        } else if OF_CLAUDE
            .iter()
            .chain(&OF_OTHERS)
            .any(|name| path.ancestors().any(|part| part.ends_with(name)))
        {
            open.extend(documents(&real));
        }
    }
    for (outer, (name, entries)) in
        project.subdirectory.ancestors().flat_map(|outer| SETTINGS.map(|it| (outer, it)))
    {
        for entry in entries {
            let entry = checkout.root.join(outer).join(name).join(entry);
            walk(&entry, &mut |path, _| open.extend(path.is_file().then(|| path.to_owned())));
        }
    }
    open.extend(checkout.named("CLAUDE.md").flat_map(|file| imports(&checkout.root.join(file))));
    while let Some(file) = open.pop() {
        if let Ok(path) = file.strip_prefix(&checkout.root)
            && !checkout.tracked.contains(path)
            && files::is_free(&project.tree, path)
        {
            project.copy(&file, &project.tree.join(path))?;
            copied.push(path.to_owned());
            open.extend(
                imports(&file).into_iter().filter(|_| files::has_extension(&file, &["md"])),
            );
        }
    }
    let mut parents: Vec<&Path> = checkout.root.ancestors().skip(1).collect();
    parents.retain(|parent| !project.tree.starts_with(parent));
    let mut inherited = String::new();
    for path in parents.iter().rev().flat_map(|parent| OF_CLAUDE.map(|name| parent.join(name))) {
        for file in documents(&path) {
            let text = fs::read(&file).unwrap_or_default();
            inherited +=
                &format!("From {}:\n\n{}\n\n", file.display(), String::from_utf8_lossy(&text));
        }
    }
    if !inherited.is_empty() {
        files::write(&project.data(INHERITED), inherited, 0o600)?;
    }
    Ok(copied)
}

/// The files that `@path` names.
fn imports(file: &Path) -> Vec<PathBuf> {
    let text = files::text(file);
    let names = text.split_whitespace().filter_map(|word| word.strip_prefix('@'));
    names
        .map(|name| normalized(&files::parent(file).join(name)))
        .filter(|path| path.is_file())
        .collect()
}

pub(super) fn set_variables(project: &Project, changes: &mut Changes<'_>) {
    if project.data(INHERITED).exists() {
        changes.set("CLAUDE_CODE_ADDITIONAL_DIRECTORIES_CLAUDE_MD", "1");
    }
}
