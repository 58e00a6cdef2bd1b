//! The environment of a task: the variables of this process without the queue's own secrets, and
//! the id of the task.
//!
//! Agents need their API keys. So only known names are removed, and nothing guesses what else may
//! be secret.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

use serde::{Deserialize, Serialize};

use super::libpq;

/// Which variables of this process a task inherits.
///
/// ```
/// use leasehold::types::Inherit;
///
/// let inherit = Inherit::only(["PATH", "LC_*"]).unwrap();
/// assert!(inherit.admits("LC_ALL".as_ref()));
/// assert!(!inherit.admits("HOME".as_ref()));
/// assert!(Inherit::only(["A=1"]).is_err());
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Inherit {
    /// All except the queue's own secrets.
    #[default]
    All,
    /// Only those with these names, except the queue's own secrets. `LC_*` matches every name that starts with `LC_`.
    Only(Vec<String>),
}

/// The error for a word that is not the name of a variable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{word:?} is not the name of a variable: give a name such as PATH, or LC_* for all names that start with LC_"
)]
pub struct NoVariableName {
    word: String,
}

impl Inherit {
    /// Allows only these names.
    ///
    /// # Errors
    /// The first word that is not a name.
    pub fn only<W: Into<String>>(
        words: impl IntoIterator<Item = W>,
    ) -> Result<Inherit, NoVariableName> {
        let checked = |word: W| {
            let word = word.into();
            let name = word.strip_suffix('*').unwrap_or(&word);
            match word.is_empty() || name.contains(['=', '*', '\0']) {
                true => Err(NoVariableName { word }),
                false => Ok(word),
            }
        };
        words.into_iter().map(checked).collect::<Result<_, _>>().map(Inherit::Only)
    }

    /// Whether a variable with this name is allowed.
    pub fn admits(&self, name: &OsStr) -> bool {
        let name = name.as_bytes();
        match self {
            Inherit::All => true,
            Inherit::Only(words) => words.iter().any(|word| match word.strip_suffix('*') {
                Some(start) => name.starts_with(start.as_bytes()),
                None => name == word.as_bytes(),
            }),
        }
    }

    /// Returns the allowed variables of this process.
    pub(crate) fn variables(&self) -> impl Iterator<Item = (OsString, OsString)> {
        std::env::vars_os().filter(|(name, _)| self.admits(name))
    }
}

/// Returns the variables of this process that libpq needs to connect to a database.
pub(crate) fn connection_variables() -> impl Iterator<Item = (OsString, OsString)> {
    // libpq looks for its files in HOME.
    let needed = std::env::vars_os().filter(|(name, _)| is_of_libpq(name) || name == "HOME");
    needed.map(|(name, value)| {
        let value = libpq::anchored(&name.to_string_lossy(), value);
        (name, value)
    })
}

/// Returns the whole environment of a task.
///
/// These inherited variables are removed:
/// * `LEASEHOLD_STORE`, `LEASEHOLD_NOTIFY`, `LEASEHOLD_REPOSITORIES`, and every `LEASEHOLD_*` with `TOKEN` or `SECRET` in its name
/// * every `PG*`, which libpq reads
/// * `LIONAGI_STATE_DB_URL`, in upper or lower case
/// * `LIONAGI_INVOCATION_ID` and `NOTIFY_SOCKET`, which belong to this process
///
/// The variables in `extra` are all kept, and replace inherited ones. The variables of `identity`
/// are set last, so nothing can forge them.
///
/// ```
/// use leasehold::internal::process::{TaskIdentity, child_environment};
///
/// let identity =
///     TaskIdentity { task_id: "r1".into(), attempt: 3, invocation_id: "0123456789ab".into() };
/// let inherited = [("PATH", "/bin"), ("PGPASSWORD", "x")].map(|(k, v)| (k.into(), v.into()));
/// let env = child_environment(inherited, &[], &identity);
/// let names: Vec<_> = env.keys().collect();
/// assert_eq!(names, ["LEASEHOLD_ATTEMPT", "LEASEHOLD_TASK_ID", "LIONAGI_INVOCATION_ID", "PATH"]);
/// ```
pub fn child_environment(
    inherited: impl IntoIterator<Item = (OsString, OsString)>,
    extra: &[(OsString, OsString)],
    identity: &TaskIdentity,
) -> BTreeMap<OsString, OsString> {
    let mut env: BTreeMap<OsString, OsString> =
        inherited.into_iter().filter(|(name, _)| !is_removed(name)).collect();
    env.extend(extra.iter().cloned());
    env.insert("LEASEHOLD_TASK_ID".into(), identity.task_id.clone().into());
    env.insert("LEASEHOLD_ATTEMPT".into(), identity.attempt.to_string().into());
    // Empty unless lionagi has a row for it: with an unknown id, `li` fails to store its session.
    let invocation = env.entry(INVOCATION_ID.into()).or_default();
    if !identity.invocation_id.is_empty() {
        *invocation = identity.invocation_id.clone().into();
    }
    env
}

const INVOCATION_ID: &str = "LIONAGI_INVOCATION_ID";

fn is_of_libpq(name: &OsStr) -> bool {
    name.as_bytes().starts_with(b"PG")
}

pub(crate) fn is_removed(variable: &OsStr) -> bool {
    let name = variable.to_string_lossy();
    name == "LEASEHOLD_STORE"
        || name == "LEASEHOLD_NOTIFY"
        || name == "LEASEHOLD_REPOSITORIES"
        || name.starts_with("LEASEHOLD_") && (name.contains("TOKEN") || name.contains("SECRET"))
        || is_of_libpq(variable)
        || name == INVOCATION_ID
        || name == "NOTIFY_SOCKET"
        || name.eq_ignore_ascii_case("LIONAGI_STATE_DB_URL")
}

/// The variables that tell a process its task and attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskIdentity {
    /// `LEASEHOLD_TASK_ID`.
    pub task_id: String,
    /// `LEASEHOLD_ATTEMPT`: the fencing token. Each claim increases it.
    pub attempt: i64,
    /// `LIONAGI_INVOCATION_ID`: 12 hex digits; empty for a task that has no row in lionagi's `invocations`.
    pub invocation_id: String,
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStringExt;

    use super::*;

    fn identity() -> TaskIdentity {
        TaskIdentity { task_id: "run-1".into(), attempt: 7, invocation_id: "0123456789ab".into() }
    }

    fn names_kept(names: &[&str]) -> Vec<String> {
        let inherited = names.iter().map(|name| ((*name).into(), "x".into()));
        let ours = ["LEASEHOLD_TASK_ID", "LEASEHOLD_ATTEMPT", "LIONAGI_INVOCATION_ID"];
        child_environment(inherited, &[], &identity())
            .into_keys()
            .filter_map(|name| name.into_string().ok())
            .filter(|name| !ours.contains(&name.as_str()))
            .collect()
    }

    #[test]
    fn only_our_own_secrets_are_removed() {
        let gone = [
            "LEASEHOLD_STORE",
            "LEASEHOLD_TOKEN",
            "LEASEHOLD_HTTP_TOKEN_FILE",
            "LEASEHOLD_SECRET",
            "LEASEHOLD_SIGNING_SECRET",
            "PGPASSWORD",
            "PGHOST",
            "PGSERVICEFILE",
            "LIONAGI_STATE_DB_URL",
            "lionagi_state_db_url",
            "Lionagi_State_Db_Url",
        ];
        assert_eq!(names_kept(&gone), Vec::<String>::new());
        let kept = [
            "ANTHROPIC_API_KEY",
            "GITHUB_TOKEN",
            "HOME",
            "LEASEHOLD_HOST",
            "LEASEHOLD_STORES",
            "PATH",
            "pg",
        ];
        assert_eq!(names_kept(&kept), kept);
    }

    #[test]
    fn extra_variables_replace_inherited_ones_but_not_the_identity() {
        let inherited =
            [("A", "inherited"), ("LEASEHOLD_TASK_ID", "outer")].map(|(k, v)| (k.into(), v.into()));
        let extra = [("A", "extra"), ("PGHOST", "meant"), ("LEASEHOLD_ATTEMPT", "99")]
            .map(|(k, v)| (k.into(), v.into()));
        let env = child_environment(inherited, &extra, &identity());
        let seen: Vec<_> =
            env.iter().map(|(k, v)| (k.to_string_lossy(), v.to_string_lossy())).collect();
        let seen: Vec<_> = seen.iter().map(|(k, v)| (k.as_ref(), v.as_ref())).collect();
        assert_eq!(
            seen,
            [
                ("A", "extra"),
                ("LEASEHOLD_ATTEMPT", "7"),
                ("LEASEHOLD_TASK_ID", "run-1"),
                ("LIONAGI_INVOCATION_ID", "0123456789ab"),
                ("PGHOST", "meant"),
            ]
        );
    }

    #[test]
    fn a_task_without_an_invocation_does_not_inherit_one() {
        let name = "LIONAGI_INVOCATION_ID";
        let identity = TaskIdentity { invocation_id: String::new(), ..identity() };
        let inherited = [(name.into(), "of the worker".into())];
        let env = child_environment(inherited.clone(), &[], &identity);
        assert_eq!(env[OsStr::new(name)], "");
        let own = [(name.into(), "of the task".into())];
        let env = child_environment(inherited, &own, &identity);
        assert_eq!(env.get(OsStr::new(name)), Some(&"of the task".into()));
    }

    #[test]
    fn names_and_values_need_not_be_utf8() {
        let pair = (OsString::from_vec(vec![b'A', 0xff]), OsString::from_vec(vec![0xc7]));
        let env = child_environment([pair.clone()], &[], &identity());
        assert_eq!(env.get(&pair.0), Some(&pair.1));
    }
}
