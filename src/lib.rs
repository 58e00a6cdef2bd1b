//! A durable queue for agent tasks.
//!
//! A host program submits tasks through a [`Queue`] and runs them with a [`Runtime`]:
//!
//! ```
//! use std::time::Duration;
//! use leasehold::{NewTask, Runtime, RuntimeConfig};
//!
//! # tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
//! # let dir = tempfile::tempdir()?;
//! # let url = format!("sqlite:{}", dir.path().join("queue.db").display());
//! let mut config = RuntimeConfig::at(&url)?;
//! config.allow_commands(["echo"]);
//! let runtime = Runtime::start(config)?;
//!
//! let queue = runtime.queue();
//! let id = queue.submit(NewTask::command("echo").arg("hello").timeout(Duration::from_secs(60))).await?;
//! let task = queue.wait(&id).await?;
//! assert_eq!(task.status, "completed");
//!
//! # Ok::<_, Box<dyn std::error::Error>>(()) }).unwrap();
//! ```
//!
//! Workers may die at any moment. To let tasks outlive a worker, set [`RuntimeConfig::supervision`] and call
//! [`guardian_entry`] first in `main`.
//!
//! The crate root has what most programs need. [`actors`] shows the actors of a worker and how to drive them in a test, and
//! [`adr0071`] has the functions of lionagi's ADR-0071. [`client`] has the options and results of the operations of a [`Queue`],
//! and [`types`] the other types in public signatures.
//!
//! What these pages show is the whole API. A program that uses it keeps working with later versions, unless the changelog has an
//! upgrade step for it.
#![warn(missing_docs)]

pub mod actors;
pub mod adr0071;
mod agents;
pub mod client;
mod clock;
mod config;
mod domain;
mod entry;
mod environment;
mod error;
mod execution;
mod gpus;
mod guardian;
mod ids;
#[doc(hidden)]
pub mod internal;
mod isolation;
mod launch;
mod notify;
mod off_thread;
mod process;
mod relocation;
mod report;
mod runner;
mod runtime;
mod store;
mod studio;
pub mod types;
mod worktree;

#[doc(inline)]
pub use client::{Draft, EventReader, NewSchedule, NewTask, Queue, Selection, Submitter};
pub use config::{Config, LeaseLoss, RuntimeConfig, Supervision, host_name};
pub use diesel;
pub use domain::contract::Contract;
pub use domain::ending::{Cost, ExecuteError, Execution};
pub use domain::retry::RetryPolicy;
pub use domain::spec::{NewTaskRefusal, Patch, Spec};
pub use domain::status::Status;
pub use entry::guardian_entry;
pub use error::{ERROR_CODES, Error};
pub use launch::{Adapter, AdapterTask};
pub use runtime::{Handle, Runtime, RuntimeOptions};
pub use store::ops::AgentResult;
pub use store::{Event, Run};

/// The examples of the guide are tests.
#[cfg(doctest)]
#[doc = include_str!("../docs/guides/embedding.md")]
struct Guide;

/// So is the host in the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
