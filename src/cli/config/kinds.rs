//! The sections `[kind.NAME]`, and the built-in kinds.

use leasehold::internal::agents::{AGENTS, Agent};
use leasehold::internal::domain::kinds::name_problem;
use leasehold::internal::domain::limit;
use leasehold::internal::domain::nearest::hint;
use leasehold::internal::domain::notation::excerpt;
use toml::Value;

use super::file::{File, words_of};
use crate::cli::input::paths::expand_text;
use crate::cli::output::failure::Failure;

/// The keys of a kind, with their descriptions.
pub(crate) const KIND_KEYS: [(&str, &str); 5] = [
    ("command", "The program and arguments that run its tasks"),
    ("retry", "The command that resumes a task after a failed attempt"),
    ("format", "The coding agent whose output format it writes"),
    ("uses", "The limits that its tasks use"),
    ("usage_limit", "A regular expression for the output that reports an exhausted quota"),
];

/// How tasks of one kind run.
#[derive(Debug, Clone)]
pub(crate) struct Kind {
    pub name: String,
    pub command: Vec<String>,
    /// The command of further attempts.
    pub retry: Option<Vec<String>>,
    /// The limits of its tasks.
    pub uses: Vec<String>,
    /// What a program writes that has used up its quota.
    pub usage_limit: Option<String>,
    /// The coding agent whose output it writes.
    pub format: Option<&'static Agent>,
    /// Whether it comes with the program.
    pub is_shipped: bool,
}

pub(super) fn of_file(file: &File) -> Result<Vec<Kind>, Failure> {
    let kinds = file.section("kind")?.into_iter().flatten();
    kinds.map(|(name, settings)| read(file, name, settings)).collect()
}

/// Adds the built-in kinds that `custom` does not replace.
pub(super) fn with_built_in(mut custom: Vec<Kind>) -> Vec<Kind> {
    for agent in AGENTS.iter().copied() {
        if custom.iter().all(|kind| kind.name != agent.name) {
            custom.push(Kind {
                name: agent.name.into(),
                command: agent.command(),
                retry: Some(agent.resuming(&agent.command())),
                uses: vec![agent.name.into()],
                usage_limit: None,
                format: Some(agent),
                is_shipped: true,
            });
        }
    }
    custom
}

fn read(file: &File, name: &str, settings: &Value) -> Result<Kind, Failure> {
    let section = format!("[kind.{}]", excerpt(name));
    let of_section = |problem: &str| file.error(&["kind", name], format!("{section}: {problem}"));
    let of_key = |key: &str, problem: &str| {
        file.error(&["kind", name, key], format!("{section}: {problem}"))
    };
    if let Some(problem) = name_problem(name) {
        return Err(of_section(problem));
    }
    let settings =
        settings.as_table().ok_or_else(|| of_section("a kind is a section with this header"))?;
    let keys = KIND_KEYS.map(|(key, _)| key);
    if let Some(key) = settings.keys().find(|key| !keys.contains(&key.as_str())) {
        return Err(of_key(key, &format!("unknown setting {}: {}", excerpt(key), hint(key, keys))));
    }
    let command = |key: &str| {
        let Some(value) = settings.get(key) else { return Ok(None) };
        let mut words = words_of(value).filter(|_| value.is_array()).unwrap_or_default();
        let Some(program) = words.first_mut() else {
            return Err(of_key(key, &format!("write {key} = [\"PROGRAM\", \"ARGUMENT\"]")));
        };
        *program = expand_text(program).map_err(|problem| of_key(key, &problem))?;
        Ok(Some(words))
    };
    let agent = |given: &String| {
        Agent::named(&given.to_lowercase()).ok_or_else(|| {
            let hint = hint(given, AGENTS.iter().map(|agent| agent.name));
            of_key("format", &format!("unknown format {:?}: {hint}", excerpt(given)))
        })
    };
    let format = file.words(&["kind", name, "format"])?.first().map(agent).transpose()?;
    let uses = file.words(&["kind", name, "uses"])?;
    let uses = uses.iter().flat_map(|list| list.split(',')).map(str::trim);
    let mut uses: Vec<String> = uses.filter(|limit| !limit.is_empty()).map(Into::into).collect();
    // Without a limit, nothing could close when the account of the agent is rejected.
    if uses.is_empty() && format.is_some() {
        uses.push(name.to_owned());
    }
    for limit in &uses {
        if let Some(problem) = limit::name_problem(limit) {
            return Err(of_key("uses", &format!("the limit {:?}: {problem}", excerpt(limit))));
        }
    }
    let usage_limit = match settings.get("usage_limit") {
        None => None,
        // An empty pattern would match every failure.
        Some(Value::String(pattern)) => Some(pattern.clone()).filter(|text| !text.is_empty()),
        Some(_) => {
            return Err(of_key("usage_limit", "write usage_limit = 'quota exceeded, resets (.*)'"));
        }
    };
    Ok(Kind {
        name: name.to_owned(),
        command: command("command")?.ok_or_else(|| {
            of_section("command is missing: add command = [\"PROGRAM\", \"ARGUMENT\"]")
        })?,
        retry: command("retry")?,
        uses,
        usage_limit,
        format: format.or_else(|| Agent::named(name)),
        is_shipped: false,
    })
}
