//! Reading and writing text: JSON, times, quotations and secrets.

pub mod bashism;
pub(crate) mod by_value;
pub(crate) mod calendar_names;
pub(crate) mod cause;
#[cfg(feature = "postgres")]
pub(crate) mod cut_json;
pub mod decode;
pub(crate) mod excerpt;
pub(crate) mod fnv;
pub(crate) mod glob;
pub mod habits;
pub mod harmless;
pub mod json;
pub mod markdown;
pub mod nearest;
pub mod notation;
pub(crate) mod placeholders;
pub(crate) mod quote;
pub mod secret;
pub(crate) mod shell;
pub(crate) mod stored_names;
pub(crate) mod timestamp;
pub mod words;
