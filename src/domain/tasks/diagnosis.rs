//! What the runner has found out by running a failed check again.

use serde::{Deserialize, Serialize};

/// Why a check has failed, if that may not be the fault of the work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Diagnosis {
    /// It passed when it was repeated.
    Flaky,
    /// It passed without `CI=1`, which the base fails with too.
    WithoutCi,
    /// It also fails on this base, such as `main (3f9a21c)`.
    RedBase(String),
    /// A running server keeps it from passing on the base. The port is known if the server runs from the checkout.
    Server(Option<u16>),
    /// The tree lacks these new dependencies.
    Missing {
        packages: String,
        has_setup: bool,
        /// Whether the tree is in a worker's clone, which has no merge queue.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_in_clone: bool,
    },
}

/// What an attempt has done to a task's own check that also fails on the base.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CheckProgress {
    /// The check fails differently than on the base, and than after the last attempt.
    Made,
    Stalled,
}

impl Diagnosis {
    /// Whether the check has passed in the end.
    pub fn is_pass(&self) -> bool {
        matches!(self, Diagnosis::Flaky | Diagnosis::WithoutCi)
    }

    /// After a pass, this replaces `check passed`. After a failure, it follows the reason.
    pub fn in_words(&self) -> String {
        match self {
            Diagnosis::Flaky => "check passed, but is flaky".into(),
            Diagnosis::WithoutCi => "check passed without CI=1, which the base fails with".into(),
            Diagnosis::RedBase(base) => format!("it also fails on {base}, without this work"),
            Diagnosis::Server(port) => format!(
                "with CI=1 it also fails on the base, while a server is running{}; stop that server, or use `isolate = true`",
                port.map(|port| format!(" from your checkout on port {port}")).unwrap_or_default()
            ),
            Diagnosis::Missing { packages, has_setup: true, is_in_clone: true } => format!(
                "the new dependency {packages} is not installed; if its registry was down, `leasehold reply TASK TEXT` tries again"
            ),
            Diagnosis::Missing { packages, has_setup: false, is_in_clone: true } => format!(
                "its tree lacks the new dependency {packages}; install it with `leasehold reply TASK TEXT --setup CMD`"
            ),
            Diagnosis::Missing { packages, has_setup: true, .. } => {
                format!(
                    "the new dependency {packages} is not installed; if its registry was down, `leasehold merge TASK` tries again"
                )
            }
            Diagnosis::Missing { packages, has_setup: false, .. } => format!(
                "its tree lacks the new dependency {packages}; install it with `leasehold merge TASK --setup CMD`"
            ),
        }
    }
}
