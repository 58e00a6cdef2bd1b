//! The settings that an administrator gives Claude Code for the whole machine.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;

const DIRECTORY: &str = "/etc/claude-code";

/// The files that may have such settings. Later ones win.
pub(super) fn files() -> Vec<PathBuf> {
    files_in(DIRECTORY.as_ref())
}

fn files_in(directory: &Path) -> Vec<PathBuf> {
    // Claude Code runs as the same user, so it cannot read what we cannot.
    let entries = fs::read_dir(directory.join("managed-settings.d")).into_iter().flatten();
    let is_drop_in = |entry: &fs::DirEntry| {
        let name = entry.file_name();
        name.as_encoded_bytes().ends_with(b".json") && !name.as_encoded_bytes().starts_with(b".")
    };
    let mut files: Vec<PathBuf> =
        entries.flatten().filter(is_drop_in).map(|it| it.path()).collect();
    files.sort();
    files.insert(0, directory.join("managed-settings.json"));
    files
}

/// The bubblewrap that Claude Code must use, whatever its `PATH`.
pub(crate) fn bwrap_path() -> Option<PathBuf> {
    files().iter().rev().find_map(|file| {
        let settings: Value = serde_json::from_slice(&fs::read(file).ok()?).ok()?;
        settings["sandbox"]["bwrapPath"].as_str().map(PathBuf::from)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drop_ins_follow_the_main_file_in_the_order_of_their_names() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        let main = root.join("managed-settings.json");
        assert_eq!(files_in(root), std::slice::from_ref(&main));

        let drop_ins = root.join("managed-settings.d");
        fs::create_dir(&drop_ins).unwrap();
        for name in ["20-b.json", "10-a.json", ".hidden.json", "10-a.json.bak"] {
            fs::write(drop_ins.join(name), "{}").unwrap();
        }
        assert_eq!(files_in(root), [main, drop_ins.join("10-a.json"), drop_ins.join("20-b.json")]);
    }
}
