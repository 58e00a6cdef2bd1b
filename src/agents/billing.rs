//! Predicts who pays for an agent's requests, from its variables and settings. The agent itself reports this only after it starts.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::Agent;
use super::claude::settings::{PROJECT_FILES, read, settings_files};
use super::surroundings::Surroundings;
use crate::domain::decode;
use crate::domain::payer::Payer;
use crate::domain::settings::TaskSettings;

/// The environment in which an agent starts.
pub(super) struct Start<'a> {
    variables: &'a BTreeMap<OsString, OsString>,
    directory: Option<&'a str>,
    /// The values of the settings flag.
    given: Vec<String>,
    /// The project's settings in the commit that the task's worktree starts from.
    committed: Option<&'a [u8]>,
}

/// Who will pay for an attempt.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Bill {
    /// The variables and settings that override the login, in order of precedence.
    pub causes: Vec<(Payer, Source)>,
    /// Whether the user is logged in with a subscription.
    pub has_login: bool,
    /// Whether the agent may have a login or a key in the system's keyring, which only it can read.
    pub uses_keyring: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Source {
    Variable(&'static str),
    /// A setting, and the file that has it.
    Setting(&'static str, PathBuf),
    /// A setting that cannot change after the submit, and where it comes from.
    Fixed(&'static str, &'static str),
}

impl Agent {
    /// `committed` reads a file of the commit that the task's worktree starts from. This reads files.
    pub(crate) fn bill(
        &self,
        variables: &BTreeMap<OsString, OsString>,
        settings: &TaskSettings,
        committed: &dyn Fn(&str) -> Option<Vec<u8>>,
    ) -> Bill {
        let flags = settings.agent.as_ref().map_or(&[][..], |options| &options.flags);
        let committed = self.settings_flag.and_then(|_| committed(PROJECT_FILES[0]));
        (self.billing)(&Start {
            variables,
            directory: settings.cwd.as_deref(),
            given: self.given_settings(&[], flags),
            committed: committed.as_deref(),
        })
    }

    /// The command that allows billed attempts on a limit that has only a reserve.
    pub(crate) fn allowing_bills(&self, limit: &str) -> String {
        let bound = if self.budget_flag.is_some() { "--spend USD" } else { "--reserve none" };
        format!("`leasehold limit set {limit} {bound}`")
    }
}

impl Bill {
    /// Who is billed. A login alone does not show that its subscription pays: only a quota that the agent reports does.
    pub fn billed_to(&self) -> Option<Payer> {
        self.causes.first().map(|(payer, _)| *payer)
    }

    /// Whether the agent certainly has neither a login nor a key.
    pub fn lacks_credentials(&self) -> bool {
        self.causes.is_empty() && !self.has_login && !self.uses_keyring
    }

    /// Such as `billed to an API key (ANTHROPIC_API_KEY)`. Absent unless it is billed.
    pub fn in_words(&self) -> Option<String> {
        let (payer, source) = self.causes.first()?;
        Some(match source {
            Source::Variable(name) => format!("{} ({name})", payer.in_words()),
            Source::Fixed(name, place) => format!("{} ({name} in {place})", payer.in_words()),
            Source::Setting(name, file) => {
                format!("{} ({name} in {})", payer.in_words(), file.display())
            }
        })
    }

    /// Whether the task has to be queued again to get rid of the cause.
    pub fn is_fixed(&self) -> bool {
        self.causes.iter().any(|(_, source)| matches!(source, Source::Fixed(..)))
    }

    /// The flags that make a task use the login. Absent if a setting has to change.
    ///
    /// Unsetting a variable is not enough, since the task would then get the worker's.
    pub fn options_for_login(&self) -> Option<String> {
        let option = |(_, source): &(Payer, Source)| match source {
            Source::Variable(name) => Some(format!("--env {name}=")),
            _ => None,
        };
        Some(self.causes.iter().map(option).collect::<Option<Vec<_>>>()?.join(" "))
    }
}

impl Start<'_> {
    fn variable(&self, name: &str) -> Option<&OsStr> {
        self.variables.get(OsStr::new(name)).map(|value| &**value).filter(|it| !it.is_empty())
    }

    /// The directory that a variable names, or else one in the home directory.
    fn home(&self, name: &str, default: &str) -> Option<PathBuf> {
        let named = self.variable(name).map(PathBuf::from);
        let home = named.or_else(|| Some(Path::new(self.variable("HOME")?).join(default)))?;
        Some(Path::new(self.directory.unwrap_or_default()).join(home))
    }
}

/// The directory with the login and the sessions of Codex.
pub(crate) fn codex_home(
    variables: &BTreeMap<OsString, OsString>,
    directory: Option<&str>,
) -> Option<PathBuf> {
    Start { variables, directory, given: Vec::new(), committed: None }.home("CODEX_HOME", ".codex")
}

fn read_json(file: &Path) -> Value {
    let bytes = file.is_file().then(|| std::fs::read(file).ok()).flatten();
    bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

fn read_toml(file: &Path) -> toml::Table {
    let text = file.is_file().then(|| std::fs::read_to_string(file).ok()).flatten();
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

fn is_on(value: &str) -> bool {
    ["1", "true", "yes", "on"].contains(&value.trim().to_ascii_lowercase().as_str())
}

pub(super) fn claude(start: &Start<'_>) -> Bill {
    const VARIABLES: [(&str, Payer); 7] = [
        ("CLAUDE_CODE_USE_BEDROCK", Payer::Cloud),
        ("CLAUDE_CODE_USE_VERTEX", Payer::Cloud),
        ("CLAUDE_CODE_USE_FOUNDRY", Payer::Cloud),
        ("CLAUDE_CODE_USE_MANTLE", Payer::Cloud),
        ("CLAUDE_CODE_USE_ANTHROPIC_AWS", Payer::Cloud),
        ("ANTHROPIC_AUTH_TOKEN", Payer::Key),
        ("ANTHROPIC_API_KEY", Payer::Key),
    ];
    let here = Surroundings::new(start.directory, &|name| start.variable(name).map(Into::into));
    let files: Vec<(PathBuf, Value)> = settings_files(&here).collect();
    let given = start.given.iter().filter_map(|value| read(value, &here.submitted_in).ok());
    let given: Vec<Value> = given.collect();
    let committed = decode::text(start.committed.unwrap_or_default()).unwrap_or_default();
    let committed: Value = serde_json::from_str(&committed).unwrap_or_default();
    let setting = |name: &'static str, pointer: &str| {
        let value = |settings: &Value| Some(settings.pointer(pointer)?.as_str()?.to_owned());
        let of_flag = given.iter().rev().find_map(value);
        let of_file = files.iter().rev().find_map(|(file, it)| Some((value(it)?, file.clone())));
        let of_commit = value(&committed).map(|it| (it, Source::Fixed(name, "its base commit")));
        match (of_flag, of_file) {
            (Some(value), _) => Some((value, Source::Fixed(name, "--settings"))),
            (_, Some((value, file))) if value.is_empty() || of_commit.is_none() => {
                Some((value, Source::Setting(name, file)))
            }
            _ => of_commit,
        }
    };
    let cause = |(name, payer): (&'static str, Payer)| {
        let own =
            || Some((start.variable(name)?.to_string_lossy().into_owned(), Source::Variable(name)));
        // A settings file replaces a variable.
        let (value, source) = setting(name, &format!("/env/{name}")).or_else(own)?;
        let is_set = if payer == Payer::Cloud { is_on(&value) } else { !value.is_empty() };
        is_set.then_some((payer, source))
    };
    let helper = setting("apiKeyHelper", "/apiKeyHelper").filter(|(line, _)| !line.is_empty());
    let helper = helper.map(|(_, source)| (Payer::Key, source));
    let login = here.claude_home.as_ref().map(|home| read_json(&home.join(".credentials.json")));
    let has_token = start.variable("CLAUDE_CODE_OAUTH_TOKEN").is_some();
    // The profile of a Console account overrides the stored login, but not a subscription's token.
    let profile = cause(("ANTHROPIC_PROFILE", Payer::Key)).filter(|_| !has_token);
    Bill {
        causes: VARIABLES.into_iter().filter_map(cause).chain(helper).chain(profile).collect(),
        has_login: has_token || login.is_some_and(|login| login["claudeAiOauth"].is_object()),
        uses_keyring: false,
    }
}

/// `codex exec` prefers `CODEX_API_KEY` to its stored login. `OPENAI_API_KEY` counts only once `codex login` has stored it.
pub(super) fn codex(start: &Start<'_>) -> Bill {
    let home = codex_home(start.variables, start.directory);
    let config = home.as_ref().map(|home| read_toml(&home.join("config.toml"))).unwrap_or_default();
    let store = config.get("cli_auth_credentials_store").and_then(toml::Value::as_str);
    // With `auto`, Codex deletes the file when it uses the keyring. With `keyring`, it ignores an old one.
    let file = home.filter(|_| store != Some("keyring")).map(|home| home.join("auth.json"));
    let stored = file.as_deref().map(read_json).unwrap_or_default();
    let is_key = match stored["auth_mode"].as_str() {
        Some(mode) => mode == "apikey",
        None => stored["OPENAI_API_KEY"].is_string(),
    };
    let sources = [
        start.variable("CODEX_API_KEY").map(|_| Source::Variable("CODEX_API_KEY")),
        file.filter(|_| is_key).map(|file| Source::Setting("OPENAI_API_KEY", file)),
    ];
    Bill {
        causes: sources.into_iter().flatten().map(|source| (Payer::Key, source)).collect(),
        has_login: !is_key && stored["tokens"].is_object(),
        uses_keyring: matches!(store, Some("keyring" | "auto")),
    }
}

/// Gemini CLI looks at its variables only if its settings select no login.
pub(super) fn gemini(start: &Start<'_>) -> Bill {
    let file = start.home("GEMINI_CLI_HOME", "").unwrap_or_default().join(".gemini/settings.json");
    let settings = read_json(&file);
    let variable = |name, payer| start.variable(name).map(|_| (payer, Source::Variable(name)));
    let selected = settings["security"]["auth"]["selectedType"].as_str();
    let cause = match selected {
        Some("gemini-api-key") => Some((Payer::Key, Source::Setting("selectedType", file))),
        Some("vertex-ai") => Some((Payer::Cloud, Source::Setting("selectedType", file))),
        Some(_) => None,
        None => variable("GOOGLE_GENAI_USE_VERTEXAI", Payer::Cloud)
            .or_else(|| variable("GEMINI_API_KEY", Payer::Key)),
    };
    Bill {
        causes: Vec::from_iter(cause),
        has_login: selected == Some("oauth-personal"),
        uses_keyring: false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_payer_follows_the_order_of_each_agent() {
        use Payer::{Cloud, Key};
        const CLAUDE: &str = r#".claude/.credentials.json {"claudeAiOauth":{}}"#;
        const CODEX: &str = r#".codex/auth.json {"OPENAI_API_KEY":null,"tokens":{}}"#;
        const BLANK: &str = r#".claude/settings.json {"env":{"ANTHROPIC_API_KEY":""}}"#;
        const GEMINI: &str =
            r#".gemini/settings.json {"security":{"auth":{"selectedType":"oauth-personal"}}}"#;
        for (agent, variable, file, payer, has_login) in [
            ("claude", "A=1", "x {}", None, false),
            ("claude", "ANTHROPIC_API_KEY=k", CLAUDE, Some(Key), true),
            ("claude", "ANTHROPIC_API_KEY=", CLAUDE, None, true),
            ("claude", "ANTHROPIC_API_KEY=k", BLANK, None, false),
            ("claude", "CLAUDE_CODE_USE_BEDROCK=1", CLAUDE, Some(Cloud), true),
            ("claude", "CLAUDE_CODE_USE_MANTLE=1", CLAUDE, Some(Cloud), true),
            ("claude", "ANTHROPIC_PROFILE=work", CLAUDE, Some(Key), true),
            ("claude", "CLAUDE_CODE_USE_BEDROCK=0", CLAUDE, None, true),
            ("claude", "A=1", r#".claude/settings.json {"apiKeyHelper":"x"}"#, Some(Key), false),
            ("codex", "OPENAI_API_KEY=k", CODEX, None, true),
            ("codex", "CODEX_API_KEY=k", CODEX, Some(Key), true),
            ("codex", "A=1", r#".codex/auth.json {"auth_mode":"apikey"}"#, Some(Key), false),
            ("gemini", "GEMINI_API_KEY=k", GEMINI, None, true),
            ("gemini", "GEMINI_API_KEY=k", "x {}", Some(Key), false),
        ] {
            let home = tempfile::tempdir().unwrap();
            let (path, text) = file.split_once(' ').unwrap();
            let path = home.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            let (name, value) = variable.split_once('=').unwrap();
            let variables = [("HOME".into(), home.path().into()), (name.into(), value.into())];
            let settings =
                TaskSettings { cwd: home.path().to_str().map(Into::into), ..Default::default() };
            let bill = Agent::named(agent).unwrap().bill(&variables.into(), &settings, &|_| None);
            assert_eq!((bill.billed_to(), bill.has_login), (payer, has_login), "{variable} {file}");
        }
    }

    #[test]
    fn a_login_of_codex_in_the_keyring_is_unknown_and_outranks_an_old_file() {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join("auth.json"), r#"{"auth_mode":"apikey"}"#).unwrap();
        let config = "cli_auth_credentials_store = 'keyring'";
        std::fs::write(home.path().join("config.toml"), config).unwrap();
        let variables = [("CODEX_HOME".into(), home.path().into())].into();
        let bill = Agent::named("codex").unwrap().bill(&variables, &Default::default(), &|_| None);
        assert_eq!((bill.billed_to(), bill.lacks_credentials()), (None, false));
    }

    #[test]
    fn the_settings_of_a_flag_or_of_the_base_commit_belong_to_the_task() {
        const HELPER: &str = r#"{"apiKeyHelper":"x"}"#;
        let (claude, mut settings) = (Agent::named("claude").unwrap(), TaskSettings::default());
        settings.cwd = Some("/".into());
        assert!(claude.bill(&BTreeMap::new(), &settings, &|_| Some(HELPER.into())).is_fixed());
        settings.agent.get_or_insert_default().flags = vec!["--settings".into(), HELPER.into()];
        assert!(claude.bill(&BTreeMap::new(), &settings, &|_| None).is_fixed());
    }
}
