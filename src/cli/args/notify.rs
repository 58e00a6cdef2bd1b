//! Options for notifications: whom a task notifies, and how a worker sends them.

use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use leasehold::internal::domain::notation;
use leasehold::internal::domain::notation::seconds;
use leasehold::internal::domain::notification::address::Allowed;
use leasehold::internal::domain::notification::{Backoff, DefaultReceiver, NotifyOn, SigningKey};
use leasehold::internal::notify::NotifyConfig;
use serde::Serialize;

use super::store::variable;
use super::web::WebOptions;
use crate::cli::output::failure::Failure;
use crate::cli::{config, input};

/// The variables with the default receiver, the signing key and the access token. Tasks do not inherit them.
const RECEIVER: &str = "LEASEHOLD_NOTIFY";
const KEY: &str = "LEASEHOLD_NOTIFY_SECRET";
const TOKEN: &str = "LEASEHOLD_NOTIFY_TOKEN";

#[derive(Debug, clap::Args, Serialize)]
pub(crate) struct NotifyOptions {
    /// Notify this receiver when the task has ended: http://…, https://… or command:NAME
    ///
    /// The notification is stored together with the outcome, and a worker sends it at least once. A URL gets a
    /// small JSON document by POST. Its host must be public, or allowed by the worker's --notify-allow. A command
    /// gets the document on its standard input. --allow-command must allow the command, here and at the worker.
    ///
    /// URLs of Slack, Discord and ntfy.sh get a message in their own format. For another host, put slack+, discord+,
    /// mattermost+ or ntfy+ before the URL.
    #[arg(long, value_name = "URL|command:NAME")]
    notify: Option<String>,
    /// Give up the notification after N attempts [default: 12, which takes about five hours]
    #[arg(long, value_name = "N", requires = "notify")]
    notify_attempts: Option<u32>,
    /// Give up the notification this long after the end of the task [default: after the last attempt]
    #[arg(long, value_name = "DURATION", requires = "notify", value_parser = seconds)]
    notify_within: Option<f64>,
}

/// The options of a worker.
#[derive(Debug, clap::Args)]
pub(crate) struct OutboxOptions {
    /// The default receiver, which is notified of the events in --notify-on
    ///
    /// It takes the same values as the --notify of a task, but needs neither --notify-allow nor --allow-command. Everybody can
    /// see a command line, so put a secret URL in the configuration file or in LEASEHOLD_NOTIFY.
    #[arg(long, value_name = "URL|command:NAME")]
    notify: Option<String>,
    /// The events for the default receiver. Can be repeated
    ///
    /// needs_you: an agent or a task with a worktree needs you; with --public-url, the notification links to its page. failure: a
    /// task has failed or timed out. account: a limit is closed until somebody opens it. drained: nothing is left to run; the
    /// notification has the report.
    #[arg(long, value_name = "EVENT", value_delimiter = ',', value_parser = event())]
    #[arg(default_values = NotifyOn::DEFAULT.iter().map(|event| event.as_str()))]
    notify_on: Vec<NotifyOn>,
    /// Send an agent's question with the event needs_you. Its text then leaves the machine
    #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, default_value = "false", default_missing_value = "true", hide_possible_values = true)]
    notify_question: bool,
    #[command(flatten)]
    sending: SendingOptions,
    /// The longest delay after the first attempt. It triples with each attempt, up to an hour
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = seconds)]
    notify_backoff: f64,
}

fn event() -> impl TypedValueParser<Value = NotifyOn> {
    let events = || NotifyOn::ALL.iter().copied().chain([NotifyOn::NeedsYou]);
    PossibleValuesParser::new(events().map(NotifyOn::as_str)).try_map(move |name| {
        events().find(|event| name.eq_ignore_ascii_case(event.as_str())).ok_or("no such event")
    })
}

impl OutboxOptions {
    pub(crate) fn read(&self) -> Result<NotifyConfig, Failure> {
        let backoff = Backoff { base: self.notify_backoff, ..Backoff::default() };
        Ok(NotifyConfig { backoff, ..self.sending.read()? })
    }

    pub(crate) fn receiver(&self, web: &WebOptions) -> Result<Option<DefaultReceiver>, Failure> {
        let Some(receiver) = self.sending.receiver(self.notify.as_deref())? else {
            return Ok(None);
        };
        let mut receiver = receiver.on(self.notify_on.iter().copied());
        if self.notify_question {
            receiver = receiver.with_questions();
        }
        // A worker without a server has no other use for the URL, and starts with an invalid one.
        if self.notify_on.contains(&NotifyOn::NeedsYou)
            && let Some(url) = web.public()?
        {
            let invalid = |rule| Failure::Refused(format!("public_url is not valid: {rule}"));
            receiver = receiver.with_public_url(&url.to_string()).map_err(invalid)?;
        }
        Ok(Some(receiver))
    }
}

/// The options of one attempt, which a worker and `notifications test` share.
#[derive(Debug, clap::Args)]
pub(crate) struct SendingOptions {
    /// Sign notifications with the key in this file: base64 with or without whsec_, or any text of at least 16 bytes
    ///
    /// By default the key in LEASEHOLD_NOTIFY_SECRET signs them, if there is one.
    #[arg(long, value_name = "FILE")]
    notify_key_file: Option<PathBuf>,
    /// Send the default receiver the access token in this file, as a protected ntfy topic requires
    ///
    /// By default it gets the token in LEASEHOLD_NOTIFY_TOKEN, if there is one.
    #[arg(long, value_name = "FILE")]
    notify_token_file: Option<PathBuf>,
    /// Allow the notifications of tasks to this network, address or host, even if it is private. Can be repeated
    #[arg(long, value_name = "CIDR|HOST")]
    notify_allow: Vec<String>,
    /// How long one attempt to send a notification may take
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = notation::length)]
    notify_timeout: Duration,
}

impl SendingOptions {
    pub(crate) fn read(&self) -> Result<NotifyConfig, Failure> {
        let words = self.notify_allow.iter().map(String::as_str);
        let allowed = Allowed::parse(words)
            .map_err(|error| Failure::Refused(format!("--notify-allow: {error}")))?;
        let key = secret("key", self.notify_key_file.as_deref(), KEY, SigningKey::parse)?;
        Ok(NotifyConfig { key, allowed, timeout: self.notify_timeout, ..NotifyConfig::default() })
    }

    /// The default receiver: the `given` one, or else that of the settings. An empty one means none.
    pub(crate) fn receiver(&self, given: Option<&str>) -> Result<Option<DefaultReceiver>, Failure> {
        let of_settings = || Some(variable(RECEIVER)?.to_string_lossy().into_owned());
        let to = given.map(str::to_owned).or_else(of_settings).filter(|to| !to.is_empty());
        let Some(to) = to else { return Ok(None) };
        let receiver = DefaultReceiver::new(to).map_err(|rule| {
            let invalid = |place: &str| Failure::Refused(format!("{place} is not valid: {rule}"));
            match given {
                Some(_) => invalid("--notify"),
                None if config::is_in_environment(RECEIVER) => invalid(RECEIVER),
                None => config::blamed(RECEIVER, invalid("notify")),
            }
        })?;
        let with_token =
            |token: &[u8]| receiver.clone().with_token(&String::from_utf8_lossy(token));
        let with_token = secret("token", self.notify_token_file.as_deref(), TOKEN, with_token)?;
        Ok(Some(with_token.unwrap_or(receiver)))
    }
}

/// Reads a secret from a file, or else from a variable.
fn secret<T, E: std::fmt::Display>(
    what: &str,
    file: Option<&Path>,
    name: &str,
    parse: impl FnOnce(&[u8]) -> Result<T, E>,
) -> Result<Option<T>, Failure> {
    let place = file.map_or_else(|| name.to_owned(), |file| file.display().to_string());
    let what = format!("the {what} in {place}");
    let bytes = match (file, variable(name)) {
        (Some(file), _) => input::read_key(&what, file)?,
        (None, Some(text)) => text.as_bytes().to_vec(),
        (None, None) => return Ok(None),
    };
    let unusable = |problem| Failure::Refused(format!("{what} cannot be used: {problem}"));
    parse(&bytes).map(Some).map_err(unusable)
}
