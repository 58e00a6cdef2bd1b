//! `leasehold serve` and `leasehold mcp` as their clients see them, on every engine.

mod abuse;
mod access;
mod agents;
mod api;
mod batches;
mod bounds;
pub(crate) mod client;
mod counts;
mod edits;
mod live;
mod mcp;
mod metrics;
mod open;
mod operate;
mod proxy;
mod report;
mod schemas;
mod sessions;
mod submitters;
mod timeline;
mod tokens;
