//! Guesses how a Node project is tested and installed.

use std::path::Path;

use super::{MANIFEST, SOURCES};
use crate::worktree::project::files;
use crate::worktree::project::propose::{Proposal, locked_by};

const TOOLS: [(&str, &str); 6] = [
    ("pnpm-lock.yaml", "pnpm"),
    ("yarn.lock", "yarn"),
    ("package-lock.json", "npm"),
    ("bun.lock", "bun"),
    ("bun.lockb", "bun"),
    ("node_modules/.pnpm", "pnpm"),
];

pub(super) fn propose(directory: &Path) -> Option<Proposal> {
    let manifest = Some(files::json(&directory.join(MANIFEST))).filter(|it| it.is_object())?;
    let has = |name: &str| directory.join(name).exists();
    let named = manifest["packageManager"].as_str().unwrap_or_default();
    let locked = locked_by(directory, &TOOLS);
    let tool = ["pnpm", "yarn", "bun"].into_iter().find(|tool| named.starts_with(tool));
    let tool = tool.or(locked).unwrap_or("npm");
    let has_script =
        manifest["scripts"]["test"].as_str().is_some_and(|it| !it.contains("no test specified"));
    let check = match tool {
        // `bun test` is Bun's own test runner, whatever the script says.
        "bun" if has_script => "bun run test",
        "bun" => "bun test",
        _ if has_script => &format!("{tool} test"),
        _ if has("pnpm-workspace.yaml") => "pnpm -r test",
        _ if manifest.get("workspaces").is_none() => return None,
        "yarn" if has(".yarnrc.yml") => "yarn workspaces foreach -A run test",
        "yarn" => "yarn workspaces run test",
        _ => "npm test --workspaces --if-present",
    };
    let flags = match tool {
        // By default it would create hard links to the user's cache.
        "bun" => " --backend copyfile",
        "npm" if locked.is_none() => " --no-package-lock",
        _ => "",
    };
    let build = manifest["scripts"]["build"].is_string().then(|| format!("{tool} run build"));
    let proposal = Proposal::new(&format!("Node project ({tool})"), check, SOURCES);
    let is_workspace = has("pnpm-workspace.yaml") || manifest.get("workspaces").is_some();
    Some(Proposal {
        build,
        is_workspace,
        ..proposal.installed_by(&format!("{tool} install{flags}"))
    })
}

/// The usual names of scripts that run tests, for a project whose `test` only builds or lints.
pub(super) fn alternatives(directory: &Path) -> Vec<Proposal> {
    const NAMES: [&str; 7] =
        ["test:unit", "test-unit", "unit", "test:run", "test:ci", "jest", "mocha"];
    let Some(usual) = propose(directory) else { return Vec::new() };
    let manifest = files::json(&directory.join(MANIFEST));
    let tool = usual.check.split(' ').next().unwrap_or_default();
    let names = NAMES.into_iter().filter(|name| manifest["scripts"][name].is_string());
    names.map(|name| Proposal { check: format!("{tool} run {name}"), ..usual.clone() }).collect()
}
