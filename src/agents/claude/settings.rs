//! The flags and settings that give Claude Code an access level. It reads only the last `--settings`, so all go into one.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::managed;
use crate::agents::event::items;
use crate::agents::{Briefing, Surroundings, owned};
use crate::domain::agent_options::Access;
use crate::domain::decode;
use crate::domain::network::Network;
use crate::process::disk;

pub(crate) const PROJECT_FILES: [&str; 2] =
    [".claude/settings.json", ".claude/settings.local.json"];
const WEB_TOOLS: [&str; 2] = ["WebFetch", "WebSearch"];
/// The second covers `git -C DIR stash`.
const STASH: [&str; 2] = ["Bash(git stash:*)", "Bash(git -C * stash*)"];
pub(super) const ENTER_WORKTREE: &str = "EnterWorktree";

/// `given` has the values of the user's own `--settings`.
pub(super) fn access_flags(
    access: Access,
    briefing: &Briefing,
    given: &[String],
) -> Result<Vec<String>, String> {
    let here = &briefing.surroundings;
    // A command in the background would keep the agent running after its answer. Below the first level, bash reads no `.bashrc`,
    // which could activate another environment.
    let mut settings =
        json!({ "env": { "CLAUDE_CODE_DISABLE_BACKGROUND_TASKS": "1", "SHLVL": "1" } });
    if let Some(script) = proxy_script(&briefing.network, here).filter(|_| access == Access::Edit) {
        settings["env"]["CLAUDE_ENV_FILE"] = script.to_string_lossy().into();
    }
    for value in given {
        merge(&mut settings, read(value, &here.submitted_in)?);
    }
    let mut denied = owned(&STASH);
    if access != Access::Full {
        if settings["sandbox"]["enabled"] == false
            || settings["sandbox"]["allowUnsandboxedCommands"] == true
        {
            return Err(format!(
                "--settings turns off the sandbox that the access level {access} relies on; remove that, or use --access full"
            ));
        }
        denied.extend(here.secrets.iter().map(|path| read_rule(path)));
        let sandbox = json!({
            "enabled": true,
            "autoAllowBashIfSandboxed": access == Access::Edit && settings["sandbox"]["autoAllowBashIfSandboxed"] != false,
            "allowUnsandboxedCommands": false,
        });
        merge(&mut settings, json!({ "sandbox": sandbox }));
    }
    merge(&mut settings, json!({ "permissions": { "deny": denied } }));
    if access != Access::Full {
        offer_web_tools(&mut settings, briefing);
    }
    if briefing.has_worktree {
        deny_worktrees(&mut settings);
    }
    // The tree has the committed version of these files, or what an earlier turn has made of it.
    for file in PROJECT_FILES.iter().filter(|_| briefing.has_worktree) {
        let found = read(file, &here.submitted_in).unwrap_or_default();
        for list in ["deny", "ask"].into_iter().filter(|list| found["permissions"][list].is_array())
        {
            merge(&mut settings, json!({ "permissions": { list: found["permissions"][list] } }));
        }
        // Claude Code runs a hook once, however many files have it.
        if found["hooks"].is_object() {
            merge(&mut settings, json!({ "hooks": found["hooks"] }));
        }
    }
    let mut flags = match access {
        Access::Read => {
            // The user's own settings may allow edits and commands, and only a denial overrides them.
            merge(
                &mut settings,
                json!({ "sandbox": { "filesystem": { "denyWrite": [briefing.directory] } } }),
            );
            owned(&["--permission-mode", "dontAsk", "--disallowedTools=Write,Edit,NotebookEdit"])
        }
        Access::Edit => {
            allow_work(&mut settings, briefing);
            owned(&["--permission-mode", "acceptEdits"])
        }
        Access::Full => owned(&["--permission-mode", "bypassPermissions"]),
    };
    flags.extend(here.directory_flags());
    flags.extend(["--settings".into(), settings.to_string()]);
    Ok(flags)
}

/// Claude Code creates its worktrees in the user's checkout, where no commit of the task would find the work.
fn deny_worktrees(settings: &mut Value) {
    // No rule covers a subagent whose own definition asks for a worktree. This hook makes its start fail.
    let refuse = "echo 'This task already has a worktree. Do the work in it, without isolation.' >&2; exit 2";
    let denial = json!({
        "permissions": { "deny": [ENTER_WORKTREE, "Agent(isolation:worktree)"] },
        "hooks": { "WorktreeCreate": [{ "hooks": [{ "type": "command", "command": refuse }] }] },
    });
    merge(settings, denial);
}

fn allow_work(settings: &mut Value, briefing: &Briefing) {
    let here = &briefing.surroundings;
    let is_enforced =
        here.has_sandbox && !has_exclusions(settings) && excluding_file(here).is_none();
    if is_enforced && settings["sandbox"]["autoAllowBashIfSandboxed"] == true {
        // A sandboxed command can read everything anyway.
        let allowed = ["Bash", "Read(//**)"];
        merge(
            settings,
            json!({ "sandbox": { "failIfUnavailable": true }, "permissions": { "allow": allowed } }),
        );
    }
    let hosts = match &briefing.network {
        Network::Off => return,
        Network::Any => &owned(&["*"]),
        Network::Hosts(hosts) => hosts,
    };
    merge(
        settings,
        json!({ "sandbox": { "network": { "allowedDomains": hosts, "allowLocalBinding": true } } }),
    );
}

/// Without a terminal, a tool that no rule allows is denied, and that holds the result back.
fn offer_web_tools(settings: &mut Value, briefing: &Briefing) {
    let allowed = match &briefing.network {
        Network::Off => Vec::new(),
        Network::Any => owned(&WEB_TOOLS),
        Network::Hosts(hosts) => {
            // Such a rule has no port, and would open every port of its host to the sandbox too.
            let whole = hosts.iter().filter(|host| !host.contains(':'));
            whole.map(|host| format!("WebFetch(domain:{host})")).collect()
        }
    };
    if !allowed.is_empty() {
        merge(settings, json!({ "permissions": { "allow": allowed } }));
    }
    let files =
        settings_files(&briefing.surroundings).map(|(_, found)| found).chain([settings.clone()]);
    let mut rules: Vec<String> =
        files.map(|found| found["permissions"]["allow"].to_string()).collect();
    rules.extend_from_slice(&briefing.options.flags);
    let words = || rules.iter().flat_map(|rule| rule.split(|c: char| !c.is_alphanumeric()));
    let denied = WEB_TOOLS.iter().filter(|tool| !words().any(|word| word == **tool));
    merge(settings, json!({ "permissions": { "deny": Vec::from_iter(denied) } }));
}

fn has_exclusions(settings: &Value) -> bool {
    !items(&settings["sandbox"]["excludedCommands"]).is_empty()
}

/// The settings of the user, the project and the machine. Later ones win.
pub(crate) fn settings_files(here: &Surroundings) -> impl Iterator<Item = (PathBuf, Value)> {
    let own = here.claude_home.iter().map(|home| home.join("settings.json"));
    let of_project =
        here.submitted_in.ancestors().flat_map(|outer| PROJECT_FILES.map(|name| outer.join(name)));
    own.chain(of_project).chain(managed::files()).filter_map(|file| {
        read(&file.to_string_lossy(), ".".as_ref()).ok().map(|found| (file, found))
    })
}

/// A file that exempts commands from the sandbox. Allowing all commands would run those without approval.
fn excluding_file(here: &Surroundings) -> Option<PathBuf> {
    settings_files(here).find(|(_, found)| has_exclusions(found)).map(|(file, _)| file)
}

/// Whether the user accepts a sandbox that shows the machine's processes, which some containers need.
pub(crate) fn may_share_proc(here: &Surroundings) -> bool {
    settings_files(here).any(|(_, found)| found["sandbox"]["enableWeakerNestedSandbox"] == true)
}

pub(super) fn warning(briefing: &Briefing) -> Option<String> {
    let file = excluding_file(&briefing.surroundings)
        .filter(|_| briefing.options.access == Some(Access::Edit))?;
    Some(format!(
        "{} excludes commands from the sandbox, so commands that need approval, such as loops, are denied; remove sandbox.excludedCommands to allow all",
        file.display()
    ))
}

/// The sandbox reaches other hosts only through a proxy, and sets `NO_PROXY` for private addresses. This script narrows that.
fn proxy_script(network: &Network, here: &Surroundings) -> Option<PathBuf> {
    let hosts = match network {
        Network::Off => return None,
        Network::Any => &[][..],
        Network::Hosts(hosts) => hosts,
    };
    // A listed name means this machine. The others still lead to the command's own servers.
    let is_listed = |name: &str| {
        let mut rests =
            hosts.iter().filter_map(|host| host.trim_start_matches('[').strip_prefix(name));
        rests.any(|rest| rest.is_empty() || rest.starts_with([':', ']']))
    };
    let direct: Vec<&str> =
        ["localhost", "127.0.0.1", "::1"].into_iter().filter(|name| !is_listed(name)).collect();
    let direct = direct.join(",");
    let name = format!("proxy-{direct}.sh");
    let (file, text) = (
        here.scripts.as_ref()?.join(name),
        format!("export NO_PROXY={direct} no_proxy={direct}\n"),
    );
    if !fs::read_to_string(&file).is_ok_and(|found| found == text) {
        disk::write(&file, text.as_bytes()).ok()?;
    }
    Some(file)
}

/// Covers the tools and the sandbox. Escaping a wildcard does not work for the latter.
fn read_rule(path: &Path) -> String {
    let contents = if path.is_dir() { "/**" } else { "" };
    format!("Read(/{}{contents})", path.to_string_lossy().replace(['[', ']', '*', '\\'], "?"))
}

/// Reads JSON, or the file with that name.
pub(crate) fn read(value: &str, directory: &Path) -> Result<Value, String> {
    let (what, text) = if value.trim_start().starts_with('{') {
        ("--settings".into(), Ok(value.to_owned()))
    } else {
        let file = directory.join(value);
        let bytes = if file.is_file() {
            fs::read(&file).map_err(|error| error.to_string())
        } else {
            Err("no such file".into())
        };
        (
            format!("--settings {}", file.display()),
            bytes.and_then(|bytes| decode::text(&bytes).map_err(|error| error.to_string())),
        )
    };
    match text.and_then(|text| serde_json::from_str(&text).map_err(|error| error.to_string())) {
        Ok(settings @ Value::Object(_)) => Ok(settings),
        Ok(_) => Err(format!("{what} is not a JSON object")),
        Err(why) => Err(format!("cannot read {what}: {why}")),
    }
}

/// Merges objects and joins lists. For other values, `new` wins.
fn merge(old: &mut Value, new: Value) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            new.into_iter()
                .for_each(|(key, value)| merge(old.entry(key).or_insert(Value::Null), value));
        }
        (Value::Array(old), Value::Array(new)) => old.extend(new),
        (old, new) => *old = new,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(has_sandbox: bool, given: &[&str]) -> Result<Value, String> {
        let surroundings = Surroundings {
            has_sandbox,
            secrets: vec!["/s[1]/tokens".into()],
            ..Default::default()
        };
        let briefing =
            Briefing { surroundings, network: "a.org".parse().unwrap(), ..Briefing::default() };
        let flags = access_flags(Access::Edit, &briefing, &owned(given))?;
        Ok(serde_json::from_str(flags.last().unwrap()).unwrap())
    }

    #[test]
    fn all_commands_are_allowed_only_while_all_are_sandboxed() {
        let excluding = r#"{"sandbox": {"excludedCommands": ["docker"]}}"#;
        for (has_sandbox, given, is_allowed) in
            [(true, "{}", true), (false, "{}", false), (true, excluding, false)]
        {
            let found = settings(has_sandbox, &[given]).unwrap();
            assert_eq!(
                items(&found["permissions"]["allow"]).contains(&json!("Bash")),
                is_allowed,
                "{found}"
            );
            assert_eq!(found["sandbox"]["failIfUnavailable"] == true, is_allowed, "{found}");
        }
    }

    #[test]
    fn web_tools_are_offered_as_far_as_the_network_or_the_user_allows() {
        for (network, given, expected) in [
            ("none", "{}", json!({ "deny": WEB_TOOLS })),
            ("true", "{}", json!({ "allow": WEB_TOOLS, "deny": [] })),
            (
                "a.org,b.org:8443",
                "{}",
                json!({ "allow": ["WebFetch(domain:a.org)"], "deny": ["WebSearch"] }),
            ),
            (
                "none",
                r#"{"permissions": {"allow": ["WebSearch"]}}"#,
                json!({ "allow": ["WebSearch"], "deny": ["WebFetch"] }),
            ),
        ] {
            let briefing = Briefing { network: network.parse().unwrap(), ..Briefing::default() };
            let mut settings = serde_json::from_str(given).unwrap();
            offer_web_tools(&mut settings, &briefing);
            assert_eq!(settings["permissions"], expected, "{network}");
        }
    }

    #[test]
    fn the_users_settings_are_merged_and_cannot_drop_the_sandbox() {
        let hosts = r#"{"sandbox": {"network": {"allowedDomains": ["b.org"]}}}"#;
        let found = settings(true, &[hosts, r#"{"permissions": {"deny": ["WebFetch"]}}"#]).unwrap();
        assert_eq!(found["sandbox"]["network"]["allowedDomains"], json!(["b.org", "a.org"]));
        assert_eq!(
            found["permissions"]["deny"],
            json!(["WebFetch", STASH[0], STASH[1], "Read(//s?1?/tokens)", "WebSearch"])
        );
        assert_eq!(settings(true, &[r#"{"sandbox": null}"#]).unwrap()["sandbox"]["enabled"], true);
        for (given, why) in [
            (r#"{"sandbox": {"enabled": false}}"#, "--access full"),
            ("{", "EOF"),
            ("/absent", "no such file"),
        ] {
            assert!(settings(true, &[given]).unwrap_err().contains(why), "{given}");
        }
    }
}
