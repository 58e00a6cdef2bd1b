//! Hides values whose names say that they are secret, such as the value of `API_KEY`.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use super::json::Value;

/// Shown instead of a secret.
pub const HIDDEN: &str = "***";

/// The name of a secret, also inside of a longer name. `max_tokens` is none.
const NAME: &str = r#"[\w.-]*(?:passw(?:or)?d|passphrase|secret|token|credentials?|authorization|(?:api|access|private)[_-]?key)(?:[_.-][\w.-]*)?"#;
/// Each match of `NAME` and of `VALUES` contains one of these.
const HINTS: [&str; 7] = ["pass", "secret", "token", "credential", "authorization", "key", "://"];
/// A word of a command line.
const WORD: &str = r#"(?:(?:"[^"]*"|'[^']*')(?:\\.|"[^"]*"|'[^']*'|[^\s"'])*|[^\s"']+)"#;

static NAMES: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(&format!("(?i)^{NAME}$")).ok());
/// Patterns of secret values, each with the text that replaces a match.
static VALUES: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    let patterns = [
        // "name": "VALUE"
        (
            format!(r#"(?i)(["']{NAME}["']\s*:\s*)(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\s,}}\]]+)"#),
            "${1}***",
        ),
        // Authorization: Bearer VALUE, up to the end of the quoted header
        (
            r#"(?i)(authorization\s*[=:]\s*(?:(?:bearer|basic|token|apikey|digest)\s+)?)[^"'\n]+"#
                .into(),
            "${1}***",
        ),
        // NAME=VALUE and NAME: VALUE
        (
            format!(r"(?i)({NAME}\s*[=:]\s*(?:(?:bearer|basic|token|apikey|digest)\s+)?){WORD}"),
            "${1}***",
        ),
        // --name VALUE
        (format!(r"(?i)((?:^|\s)--?{NAME}\s+){WORD}"), "${1}***"),
        // https://user:VALUE@host and https://VALUE@host
        (r#"(://[^/\s:@]*:)[^\s"']+@"#.into(), "${1}***@"),
        (r#"(https?://)[^\s/:@"']+@"#.into(), "${1}***@"),
    ];
    let patterns = patterns.into_iter();
    patterns.filter_map(|(pattern, left)| Some((Regex::new(&pattern).ok()?, left))).collect()
});

/// A quick test that spares most texts the patterns, which are slow.
pub(crate) fn may_have_secret(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    HINTS.iter().any(|hint| text.contains(hint))
}

/// Whether a variable, an option or an argument with this name holds a secret.
///
/// ```
/// use leasehold::internal::domain::secret::is_secret;
/// assert!(["API_KEY", "githubToken", "--db-password", "AWS_SECRET_ACCESS_KEY"].into_iter().all(is_secret));
/// assert!(!["PATH", "max_tokens", "idempotency_key", "monkey"].into_iter().any(is_secret));
/// ```
pub fn is_secret(name: &str) -> bool {
    may_have_secret(name) && NAMES.as_ref().is_some_and(|names| names.is_match(name))
}

/// Hides the secrets in a text such as a command line.
///
/// ```
/// use leasehold::internal::domain::secret::masked;
/// assert_eq!(masked("API_KEY=abc make --token 'x y' all"), "API_KEY=*** make --token *** all");
/// assert_eq!(masked("psql postgres://me:pw@db/x"), "psql postgres://me:***@db/x");
/// assert_eq!(masked("give `--env API_KEY=`"), "give `--env API_KEY=`");
/// ```
pub fn masked(text: &str) -> String {
    if !may_have_secret(text) {
        return text.to_owned();
    }
    let hide = |text: String, (pattern, left): &(Regex, &str)| {
        let replace = |found: &Captures<'_>| {
            let mut hidden = String::new();
            found.expand(left, &mut hidden);
            // What follows an empty value in `--env KEY= --env TOKEN=`.
            let value = found[0].get(found[1].len()..).unwrap_or_default();
            let is_empty = ["`", "`,", "`.", "--env"].contains(&value);
            if is_empty { found[0].to_owned() } else { hidden }
        };
        pattern.replace_all(&text, replace).into_owned()
    };
    VALUES.iter().fold(text.to_owned(), hide)
}

/// The name in `NAME=VALUE`. Empty without a value.
fn before_equals(word: &str) -> &str {
    word.split_once('=').map_or("", |(name, _)| name)
}

/// Hides the secrets in the arguments of a task.
pub fn mask(value: &mut Value) {
    match value {
        Value::String(text) => *text = masked(text),
        Value::Array(items) => {
            let mut is_next = false;
            for item in items {
                match &mut *item {
                    // The word after an option such as --token.
                    Value::String(word) if is_next => *word = HIDDEN.into(),
                    Value::String(word) if is_secret(before_equals(word)) => {
                        *word = format!("{}={HIDDEN}", before_equals(word));
                    }
                    item => mask(item),
                }
                is_next =
                    item.as_str().is_some_and(|word| word.starts_with('-') && is_secret(word));
            }
        }
        Value::Object(members) => {
            for (name, value) in members {
                match value {
                    Value::String(_) | Value::Number(_) if is_secret(name) => {
                        *value = Value::String(HIDDEN.into());
                    }
                    value => mask(value),
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::text::json::parse;

    #[test]
    fn secrets_are_hidden_wherever_their_names_stand() {
        for (text, shown) in [
            ("curl -H 'Authorization: Bearer abc' x", "curl -H 'Authorization: Bearer ***' x"),
            ("x --api-key=1 --max-tokens 5", "x --api-key=*** --max-tokens 5"),
            (r#"{"password": "a b", "n": 1}"#, r#"{"password": ***, "n": 1}"#),
            ("write tokens to a file", "write tokens to a file"),
            ("curl -H 'Authorization: token ghp a' x", "curl -H 'Authorization: token ***' x"),
            ("DB_PASSWORD=ab,c&d make", "DB_PASSWORD=*** make"),
            (r"x --token 'it'\''s X' y", "x --token *** y"),
            ("mysql -password X db", "mysql -password *** db"),
            ("a postgres://me:p@X@db b", "a postgres://me:***@db b"),
            ("postgres://me:p/X@db/name", "postgres://me:***@db/name"),
            ("git clone https://ghp_X@github.com/a", "git clone https://***@github.com/a"),
            ("curl http://localhost:80/a b@c", "curl http://localhost:80/a b@c"),
        ] {
            assert_eq!(masked(text), shown);
        }
        let mut args = parse(
            r#"{"action_command": "x", "action_command_args": ["--token", "abc", "b", "--key-token=a 'b c"], "env": {"DB_PASSWORD": 5}}"#,
        )
        .unwrap();
        mask(&mut args);
        let shown = r#"{"action_command":"x","action_command_args":["--token","***","b","--key-token=***"],"env":{"DB_PASSWORD":"***"}}"#;
        assert_eq!(args.to_string(), shown);
    }
}
