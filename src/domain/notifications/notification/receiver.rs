//! The default receiver: where a worker reports on the whole queue.

use std::fmt;

use super::Destination;
use super::text::is_plain_url;

/// The `deliver_to` of notifications for the default receiver. Its URL and token stay out of the store, and only workers that
/// have a default receiver send them.
pub const DEFAULT_RECEIVER: &str = "default";

/// An event that the [`DefaultReceiver`] can be notified of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum NotifyOn {
    /// A task has failed or timed out, and has no attempts left.
    Failure,
    /// A limit is closed until somebody opens it, as after a provider has rejected its account.
    Account,
    /// Tasks have ended, and none is left that could run. The notification has the report.
    Drained,
    /// The work of a coding agent, or of a task with a worktree, has come to need its user. It replaces
    /// [`Failure`](NotifyOn::Failure) for such work.
    NeedsYou,
}

impl NotifyOn {
    /// All events but [`NotifyOn::NeedsYou`], which a receiver gets only if it names it.
    pub const ALL: &[NotifyOn] = &[NotifyOn::Failure, NotifyOn::Account, NotifyOn::Drained];
    /// The events of a new [`DefaultReceiver`].
    pub const DEFAULT: &[NotifyOn] = &[NotifyOn::Account, NotifyOn::Drained];

    /// The name in the configuration.
    pub fn as_str(self) -> &'static str {
        match self {
            NotifyOn::Failure => "failure",
            NotifyOn::Account => "account",
            NotifyOn::Drained => "drained",
            NotifyOn::NeedsYou => "needs_you",
        }
    }
}

/// Why a [`DefaultReceiver`] is refused. The message does not quote the URL or the token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ReceiverRefusal(&'static str);

/// The receiver of notifications about the whole queue. See [`Runtime::start_notifying`](crate::Runtime::start_notifying).
///
/// The operator chooses it, so it may have a private address, and its command needs no allow-list.
///
/// ```
/// use leasehold::types::{DefaultReceiver, NotifyOn};
/// let receiver = DefaultReceiver::new("ntfy+https://push.example.com/builds")?.on([NotifyOn::Failure]);
/// assert!(!format!("{receiver:?}").contains("builds"));
/// # Ok::<_, leasehold::types::ReceiverRefusal>(())
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct DefaultReceiver {
    pub(crate) to: String,
    pub(crate) token: Option<String>,
    events: Vec<NotifyOn>,
    /// Without a final slash.
    public_url: Option<String>,
    pub(crate) gets_questions: bool,
}

impl DefaultReceiver {
    /// A receiver at a URL or `command:NAME`, for the events of [`NotifyOn::DEFAULT`].
    ///
    /// # Errors
    /// The destination is invalid.
    pub fn new(to: impl Into<String>) -> Result<DefaultReceiver, ReceiverRefusal> {
        let to = to.into();
        Destination::parse(&to).map_err(ReceiverRefusal)?;
        let events = NotifyOn::DEFAULT.to_vec();
        Ok(DefaultReceiver { to, token: None, events, public_url: None, gets_questions: false })
    }

    /// Replaces the events.
    #[must_use]
    pub fn on(self, events: impl IntoIterator<Item = NotifyOn>) -> DefaultReceiver {
        DefaultReceiver { events: events.into_iter().collect(), ..self }
    }

    /// Sends this access token as `Authorization: Bearer`. White space around it is ignored.
    ///
    /// # Errors
    /// The token cannot be sent in a header.
    pub fn with_token(self, token: &str) -> Result<DefaultReceiver, ReceiverRefusal> {
        let token = token.trim();
        match !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic()) {
            true => Ok(DefaultReceiver { token: Some(token.to_owned()), ..self }),
            false => Err(ReceiverRefusal("give only the token: one word of ASCII characters")),
        }
    }

    /// Gives each notification of [`NotifyOn::NeedsYou`] a link to the work's page in the dashboard at this URL.
    ///
    /// # Errors
    /// It is no plain `http` or `https` URL.
    pub fn with_public_url(self, url: &str) -> Result<DefaultReceiver, ReceiverRefusal> {
        if !is_plain_url(url) {
            return Err(ReceiverRefusal("give a URL such as https://example.com/queue/"));
        }
        Ok(DefaultReceiver { public_url: Some(url.trim_end_matches('/').into()), ..self })
    }

    /// Adds the agent's question to each notification of [`NotifyOn::NeedsYou`] that has one. Its text then leaves the machine.
    #[must_use]
    pub fn with_questions(self) -> DefaultReceiver {
        DefaultReceiver { gets_questions: true, ..self }
    }

    /// The URL of a task's page, if there is a public URL.
    pub(crate) fn link_to(&self, task_id: &str) -> Option<String> {
        self.public_url.as_ref().map(|url| format!("{url}/tasks/{task_id}"))
    }

    /// Whether this is the receiver at `to`.
    pub fn is_at(&self, to: &str) -> bool {
        self.to == to
    }

    /// The destination without path and query, which often contain a secret.
    pub fn shown(&self) -> String {
        Destination::parse(&self.to).map(|to| to.shown()).unwrap_or_default()
    }

    pub(crate) fn wants(&self, event: NotifyOn) -> bool {
        self.events.contains(&event)
    }
}

impl fmt::Debug for DefaultReceiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("DefaultReceiver");
        fields.field("to", &self.shown()).field("events", &self.events).finish_non_exhaustive()
    }
}
