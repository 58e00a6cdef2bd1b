//! Sends a notification: posts it to a URL, or passes it to a command. Only this module knows HTTP and TLS.
//!
//! It makes one attempt and returns the result. The caller stores the result and decides about the next attempt.

mod command;
mod http;
mod resolve;

use std::time::Duration;

use tokio::time::timeout;

use crate::clock::{Clock, SystemClock};
use crate::domain::allow::AllowList;
use crate::domain::notification::address::Allowed;
use crate::domain::notification::{
    self, Backoff, DEFAULT_RECEIVER, DefaultReceiver, Destination, Failed, Format, SigningKey,
};
use crate::ids::{IdSource, RandomIds};
use crate::process::Inherit;
use crate::store::ops::NotificationToSend;

/// How a worker sends notifications.
#[derive(Debug, Clone)]
pub struct NotifyConfig {
    /// The signing key; absent means that notifications are not signed.
    pub key: Option<SigningKey>,
    /// The addresses outside the public internet that may be called.
    pub allowed: Allowed,
    /// How long an attempt may take, including the name lookup.
    pub timeout: Duration,
    /// The pauses between attempts.
    pub backoff: Backoff,
}

impl Default for NotifyConfig {
    fn default() -> NotifyConfig {
        NotifyConfig {
            key: None,
            allowed: Allowed::default(),
            timeout: Duration::from_secs(10),
            backoff: Backoff::default(),
        }
    }
}

impl NotifyConfig {
    /// How long a worker leases a notification, in seconds. After that another worker sends it again. The extra time is
    /// for storing the result.
    pub(crate) fn lease(&self) -> f64 {
        self.timeout.as_secs_f64() + 5.0
    }
}

/// Sends notifications.
#[derive(Debug)]
pub(crate) struct Sender {
    config: NotifyConfig,
    receiver: Option<DefaultReceiver>,
    /// The commands that may get notifications.
    allow_commands: AllowList,
    /// Which variables of this process the commands inherit.
    inherit: Inherit,
    /// Whether the body of every response is read and quoted.
    is_testing: bool,
    tls: http::Tls,
}

/// One attempt to send a notification.
struct Delivery<'a> {
    sender: &'a Sender,
    notification: &'a NotificationToSend,
    /// Present if the notification is for the default receiver. The operator chose it, so no allow-list applies.
    receiver: Option<&'a DefaultReceiver>,
}

impl Sender {
    pub fn new(
        config: NotifyConfig,
        receiver: Option<DefaultReceiver>,
        allow_commands: AllowList,
        inherit: Inherit,
    ) -> Sender {
        let tls = http::Tls::default();
        Sender { config, receiver, allow_commands, inherit, is_testing: false, tls }
    }

    pub fn receiver(&self) -> Option<&DefaultReceiver> {
        self.receiver.as_ref()
    }

    /// Whether this sender knows where `deliver_to` is.
    pub fn can_send(&self, deliver_to: &str) -> bool {
        deliver_to != DEFAULT_RECEIVER || self.receiver.is_some()
    }

    /// Makes one attempt, and returns the receiver's answer in a few words. `now` is in Unix seconds.
    ///
    /// # Errors
    /// When the receiver has not confirmed the notification.
    pub async fn send(
        &self,
        notification: &NotificationToSend,
        now: f64,
    ) -> Result<String, Failed> {
        let receiver = self.receiver().filter(|_| notification.deliver_to == DEFAULT_RECEIVER);
        let to = receiver.map_or(&notification.deliver_to, |receiver| &receiver.to);
        let delivery = Delivery { sender: self, notification, receiver };
        match Destination::parse(to) {
            Ok(Destination::Http(target)) => {
                let posted = http::post(&target, Format::of(to), &delivery, now);
                timeout(self.config.timeout, posted).await.unwrap_or_else(|_| Err(self.too_slow()))
            }
            Ok(Destination::Command(name)) => command::run(&name, &delivery).await,
            // A submit refuses such a destination. Another program has written the row.
            Err(rule) => Err(Failed {
                error: format!("invalid destination: {rule}"),
                is_final: true,
                wait: None,
            }),
        }
    }

    fn too_slow(&self) -> Failed {
        Failed::again(format!("no response within {} s", self.config.timeout.as_secs_f64()))
    }
}

/// Who gets a test notification.
#[derive(Debug, Clone)]
pub enum Tested {
    /// A worker's default receiver.
    Default(DefaultReceiver),
    /// The receiver of a task, on a worker that allows these commands.
    OfTask(String, AllowList),
}

/// Sends a test notification as a worker would, but once and without a store. Returns the receiver's answer. This needs a
/// Tokio runtime.
///
/// # Errors
/// When the receiver has not confirmed the notification.
pub async fn send_test(config: NotifyConfig, tested: Tested) -> Result<String, Failed> {
    let (deliver_to, receiver, commands) = match tested {
        Tested::Default(receiver) => {
            (DEFAULT_RECEIVER.into(), Some(receiver), AllowList::default())
        }
        Tested::OfTask(to, commands) => (to, None, commands),
    };
    let sender = Sender::new(config, receiver, commands, Inherit::default());
    let (id, now) = (RandomIds.transition_id(), SystemClock.now());
    let payload = notification::test(&id, now);
    let notification = NotificationToSend { id, deliver_to, payload, attempt: 1, task_id: None };
    Sender { is_testing: true, ..sender }.send(&notification, now).await
}
