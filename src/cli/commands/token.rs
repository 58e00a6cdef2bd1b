//! `leasehold token`.

use std::io;

use clap::Subcommand;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use serde::Serialize;

use crate::cli::args::store::StateOption;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::text::{self, Column};
use crate::server::{self, Scope, TokenFile};

const EXAMPLES: &str = "\
Examples:
  leasehold token create ci --scope submit   print the secret of a new token
  leasehold serve --link --token ci          print a sign-in link for it
  leasehold token revoke ci
  leasehold token rotate operate             replace a default token";

/// Manage the tokens of the dashboard and the HTTP API
///
/// Run it on the server's machine. A running server applies each change at its next request. A token's name is recorded as the
/// submitter of its tasks. The default tokens have no name and act as you; refer to them as read, submit and operate.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("state_dir", |arg| arg.global(true)))]
pub(crate) struct Token {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    state: StateOption,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Create a token, and print its secret
    #[command(visible_alias = "add", alias = "new")]
    Create {
        /// Who or what uses it, such as alice or ci
        name: String,
        /// read sees everything, submit also adds tasks, operate also changes them
        #[arg(long, value_name = "SCOPE", default_value = "submit", value_parser = scopes())]
        scope: Scope,
        /// Print a JSON object with name, scope and token
        #[arg(long)]
        json: bool,
    },
    /// List the tokens, without their secrets
    #[command(visible_alias = "ls")]
    List {
        /// Print a JSON array
        #[arg(long)]
        json: bool,
    },
    /// Replace the secret of a token, and print the new one
    Rotate {
        /// Its name or its secret, or the scope of a default token
        name: String,
        /// Print a JSON object with name, scope and token
        #[arg(long)]
        json: bool,
    },
    /// Revoke a token, and sign its browsers out
    #[command(visible_alias = "rm", aliases = ["remove", "delete"])]
    Revoke {
        /// Its name or its secret, or the scope of a default token
        name: String,
    },
}

fn scopes() -> impl TypedValueParser<Value = Scope> {
    PossibleValuesParser::new([Scope::Read, Scope::Submit, Scope::Operate].map(Scope::as_str))
        .try_map(|text| Scope::parse(&text).ok_or("unknown scope"))
}

impl Token {
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self.verb, Verb::List { .. })
    }

    pub(crate) fn run(&self) -> Result<(), Failure> {
        let file = TokenFile::of(&self.state.directory()?);
        let path = file.path().display();
        let cannot = |action: &str, error: io::Error| {
            Failure::Refused(format!("cannot {action} in {path}: {error}"))
        };
        let done = match &self.verb {
            Verb::Create { name, scope, json } => {
                let is_first = !file.path().exists();
                let token = file.create(name, *scope).map_err(|it| cannot("create the token", it));
                if is_first && token.is_ok() {
                    // No server has used this directory, so it may be the wrong one.
                    failure::say(&format!("created {path}"));
                }
                token.and_then(|token| print_secret(&token, *json))
            }
            Verb::Rotate { name, json } => {
                let token = file.rotate(name).map_err(|it| cannot("rotate the token", it));
                token.and_then(|token| print_secret(&token, *json))
            }
            Verb::Revoke { name } => {
                let token = file.revoke(name).map_err(|it| cannot("revoke the token", it));
                token.and_then(|token| match token.name {
                    Some(name) => out::print(&format!("Revoked {name}\n")),
                    None => out::print(&format!("Revoked the default {} token\n", token.label())),
                })
            }
            Verb::List { json } => {
                let tokens = file.list().map_err(|it| cannot("list the tokens", it));
                tokens.and_then(|tokens| list(tokens, *json))
            }
        };
        for mistake in file.mistakes() {
            failure::say(&format!(
                "warning: {path}, {mistake}; no server starts until you correct it"
            ));
        }
        done
    }
}

#[derive(Serialize)]
struct Secret<'a> {
    name: Option<&'a str>,
    scope: &'static str,
    token: &'a str,
}

fn print_secret(token: &server::Token, as_json: bool) -> Result<(), Failure> {
    let secret =
        Secret { name: token.name.as_deref(), scope: token.scope.as_str(), token: &token.secret };
    if as_json {
        return out::print(&text::json_object(&secret)?);
    }
    out::print(&format!("{}\n", secret.token))?;
    if out::is_terminal() {
        failure::say(&format!(
            "its scope is {}; for a sign-in link, run `leasehold serve --link --token {}`",
            secret.scope,
            token.label()
        ));
    }
    Ok(())
}

#[derive(Serialize)]
struct Row {
    name: Option<String>,
    scope: &'static str,
    line: usize,
}

const COLUMNS: &[Column<Row>] = &[
    ("NAME", |row| row.name.clone().unwrap_or_else(|| "(default)".into())),
    ("SCOPE", |row| row.scope.into()),
];

fn list(tokens: Vec<(usize, server::Token)>, as_json: bool) -> Result<(), Failure> {
    if tokens.is_empty() && !as_json {
        return out::print("no tokens; create one with `leasehold token create NAME`\n");
    }
    let row = |(line, token): (usize, server::Token)| Row {
        name: token.name,
        scope: token.scope.as_str(),
        line,
    };
    text::print_rows(as_json, &tokens.into_iter().map(row).collect::<Vec<_>>(), COLUMNS)
}
