//! Who pays for an attempt of a coding agent.

use schemars::JsonSchema;
use serde::Serialize;

use crate::domain::text::stored_names::stored_names;

stored_names! {
    /// Who pays for an attempt of a coding agent. If several apply, the one listed last is recorded.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
    #[serde(rename_all = "snake_case")]
    #[non_exhaustive]
    pub enum Payer {
        /// A subscription. Its dollars are notional: what the API would have charged.
        Subscription = "subscription",
        /// Paid usage beyond the quota of a subscription.
        ExtraUsage = "extra_usage",
        /// The owner of an API key, or of a gateway's token.
        Key = "key",
        /// An account of a cloud provider, such as Amazon Bedrock or Vertex AI.
        Cloud = "cloud",
    }
}

impl Payer {
    /// Whether each request costs money.
    pub fn is_billed(self) -> bool {
        self != Payer::Subscription
    }

    /// Such as `billed to an API key`.
    pub fn in_words(self) -> &'static str {
        match self {
            Payer::Subscription => "covered by the subscription",
            Payer::ExtraUsage => "billed as extra usage",
            Payer::Key => "billed to an API key",
            Payer::Cloud => "billed by a cloud provider",
        }
    }
}
