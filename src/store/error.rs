//! Errors of the store.

pub(super) mod advice;

use std::sync::Arc;

use diesel::result::{DatabaseErrorKind, Error as DieselError};
use thiserror::Error;

use self::advice::advice;

/// An error while opening, reading or writing a store. Each message says what to do.
#[derive(Debug, Clone, Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the messages explain the fields")]
pub enum StoreError {
    /// The address cannot be used.
    #[error("the store URL {given:?} {problem}: use sqlite:PATH or postgres://USER@HOST/DATABASE")]
    Url { given: String, problem: &'static str },
    /// There is no store yet, and a reader does not create one.
    #[error(
        "there is no store at {store}: the first submit creates it, or name another with --store"
    )]
    Missing { store: String },
    /// The file or its directory cannot be used.
    #[error("cannot {doing} {store}: {source}; check that the directory exists and is yours")]
    Place { doing: &'static str, store: String, source: Arc<std::io::Error> },
    /// The file is not an SQLite database.
    #[error(
        "{store} is not a database ({found}); it was left untouched: name another file with --store"
    )]
    NotADatabase { store: String, found: String },
    /// The database belongs to another program.
    #[error(
        "{store} is not a leasehold store: {why}; it was left untouched: name another with --store"
    )]
    Foreign { store: String, why: String },
    /// The store was written by a later version.
    #[error("{store} is newer than this program: {why}; it was left untouched: upgrade leasehold")]
    TooNew { store: String, why: String },
    /// A worker or a task of a release that is too old is still using the store.
    #[error("cannot write to {store}: {why}")]
    UpgradeBlocked { store: String, why: String },
    /// There is no store yet, and the database cannot store every character.
    #[error(
        "cannot create a store in {store}, because its encoding {encoding} lacks most of Unicode: run `{statement}` in psql, and put that database in the URL"
    )]
    Encoding { store: String, encoding: String, statement: String },
    /// The store may be read but not written.
    #[error(
        "{store} is read-only: make the file and its directory writable, or use a read-only command"
    )]
    ReadOnly { store: String },
    /// The disk is full.
    #[error("{store} is full, nothing was written: free some disk space and try again")]
    Full { store: String },
    /// Another program holds the write lock.
    #[error(
        "{store} is busy: another program has held its lock for too long, nothing was written; try again"
    )]
    Busy { store: String },
    /// The database is damaged.
    #[error(
        "{store} is damaged ({detail}): stop everything that uses it and restore a copy with `leasehold restore FILE`"
    )]
    Corrupt { store: String, detail: String },
    /// A file of an open store was deleted or replaced. A write that was in progress may be in the old file.
    #[error(
        "{store} {what} while it was open: restart this program to use what is there now, or run `leasehold restore FILE`"
    )]
    Replaced { store: String, what: &'static str },
    /// The file and the write-ahead log beside it do not belong together.
    #[error("cannot open {store} safely: {why}")]
    WrongLog { store: String, why: String },
    /// The server does not answer, or refuses the login.
    #[error("cannot reach {store}: {detail}; {}", advice(.detail).text)]
    Unreachable { store: String, detail: String },
    /// Each PostgreSQL server that answers is a standby or read-only, as during a failover.
    #[error(
        "{store} is read-only ({detail}), nothing was written: wait for the failover to end, list the primary in the URL, or turn default_transaction_read_only off"
    )]
    NoPrimary { store: String, detail: String },
    /// The store was restored on another PostgreSQL server, and this role may not prepare it for writing.
    #[error(
        "{store} was restored from a dump and needs its owner before the first write, nothing was written: start a worker or submit a task as the role {owner}, or run this SQL as that role or a superuser: {statement}"
    )]
    Restored { store: String, owner: String, statement: String },
    /// The connection was lost during a commit.
    #[error(
        "the connection to {store} was lost during a commit: the change may or may not be stored; check before you retry"
    )]
    OutcomeUnknown { store: String },
    /// The database could lose committed changes.
    #[error("{store} could lose committed changes: {why}")]
    NotDurable { store: String, why: String },
    /// The process has two SQLite libraries.
    #[error(
        "this process has a second SQLite, in {library}: two of them would damage the store; build leasehold without its feature \
         `bundled`, so that both use the same library, or run `leasehold worker` as a separate process"
    )]
    TwoLibraries { library: String },
    /// The process was forked from one that uses the store.
    #[error(
        "this process was forked from one that uses the store, and a store cannot be shared across a fork: open the store after the fork, or \
         execute a new program"
    )]
    Forked,
    /// This build is only a client, as on macOS.
    #[error("a store can only be opened on Linux: use a Linux machine or virtual machine")]
    NeedsLinux,
    /// The operation panicked, which is a bug of this program.
    #[error(
        "{store}: a bug in leasehold caused a failure to {doing}; nothing was written; please report the bug"
    )]
    Panicked { store: String, doing: &'static str },
    /// The thread that uses the connection ended before it answered.
    #[error(
        "the queue was restarted or closed before it answered: check whether the change is stored before you repeat it"
    )]
    Interrupted,
    /// Too many writes are waiting.
    #[error("the queue is overloaded, nothing was written: try again a little later")]
    Overloaded,
    /// Any other error of the database.
    #[error("{store}: the database refused to {doing}: {detail}")]
    Sql { store: String, doing: &'static str, detail: String, source: Arc<DieselError> },
}

/// Carries [`StoreError::Restored`] out of a transaction, whose errors are those of Diesel.
#[derive(Debug, Error)]
#[error("only {owner} may run {statement}")]
pub(super) struct NeedsOwner {
    pub owner: String,
    pub statement: String,
}

impl StoreError {
    /// Whether the same call may succeed a little later.
    pub fn is_retryable(&self) -> bool {
        match self {
            StoreError::Busy { .. }
            | StoreError::Full { .. }
            | StoreError::OutcomeUnknown { .. }
            | StoreError::NoPrimary { .. }
            | StoreError::Interrupted
            | StoreError::Overloaded => true,
            StoreError::Unreachable { detail, .. } => !advice(detail).is_final,
            // A network file system can be unavailable for a while.
            StoreError::Sql { detail, .. } => {
                contains_any(detail, &["disk I/O error", "unable to open database file"])
            }
            _ => false,
        }
    }

    /// Whether every other operation would fail too. Otherwise only this operation may be at fault.
    pub fn is_of_the_store(&self) -> bool {
        !matches!(self, StoreError::Sql { .. } | StoreError::Panicked { .. })
    }

    /// Whether the request has a character that the encoding of the database lacks.
    pub fn is_unencodable(&self) -> bool {
        matches!(self, StoreError::Sql { source, .. } if unencodable(source).is_some())
    }

    /// Whether the change breaks a constraint of a table, or cannot be encoded. The same change then fails each time.
    pub fn is_rule_broken(&self) -> bool {
        use DatabaseErrorKind::{CheckViolation, ExclusionViolation, NotNullViolation};
        let StoreError::Sql { source, .. } = self else { return false };
        self.is_unencodable()
            || matches!(
                &**source,
                DieselError::DatabaseError(
                    CheckViolation | ExclusionViolation | NotNullViolation,
                    _
                )
            )
    }

    /// A stable name of the error, for programs.
    pub fn code(&self) -> &'static str {
        match self {
            StoreError::Url { .. } => "store_url",
            StoreError::Missing { .. } => "store_missing",
            StoreError::Place { .. } => "store_place",
            StoreError::NotADatabase { .. } => "store_not_a_database",
            StoreError::Foreign { .. } => "store_foreign",
            StoreError::TooNew { .. } => "store_too_new",
            StoreError::UpgradeBlocked { .. } => "store_upgrade_blocked",
            StoreError::ReadOnly { .. } | StoreError::NoPrimary { .. } => "store_read_only",
            StoreError::Restored { .. } => "store_restored",
            StoreError::Full { .. } => "store_full",
            StoreError::Busy { .. } => "store_busy",
            StoreError::Corrupt { .. } => "store_corrupt",
            StoreError::Replaced { .. } => "store_replaced",
            StoreError::WrongLog { .. } => "store_wrong_log",
            StoreError::Unreachable { .. } => "store_unreachable",
            StoreError::OutcomeUnknown { .. } => "store_outcome_unknown",
            StoreError::NotDurable { .. } => "store_not_durable",
            StoreError::TwoLibraries { .. } => "store_two_libraries",
            StoreError::Forked => "store_forked",
            StoreError::NeedsLinux => "store_needs_linux",
            StoreError::Panicked { .. } => "store_panicked",
            StoreError::Interrupted => "interrupted",
            StoreError::Overloaded => "overloaded",
            StoreError::Encoding { .. } => "store_encoding",
            StoreError::Sql { .. } if self.is_unencodable() => "store_encoding",
            StoreError::Sql { .. } => "store_sql",
        }
    }

    /// Replaces "read-only" for a reader. SQLite sometimes writes beside the store even to read it.
    pub(crate) fn while_reading(self) -> StoreError {
        match self {
            StoreError::ReadOnly { store } => {
                let why = "its directory is not writable, or a killed writer left a journal that the \
                           next submit or worker rolls back";
                StoreError::Place {
                    doing: "read",
                    store,
                    source: Arc::new(std::io::Error::other(why)),
                }
            }
            other => other,
        }
    }

    /// Converts libpq's message about a failed connection. It has one line for each host.
    #[cfg(feature = "postgres")]
    pub(crate) fn from_libpq(store: &str, message: &str) -> StoreError {
        let (store, detail) = (store.to_owned(), one_line(message));
        let has_standby =
            contains_any(&detail, &["session is read-only", "is in hot standby mode"]);
        match has_standby && !advice(&detail).is_final {
            true => StoreError::NoPrimary { store, detail },
            false => StoreError::Unreachable { store, detail },
        }
    }

    /// Converts an error of Diesel.
    ///
    /// Diesel hides SQLite's result codes, and the SQLSTATE of a failed migration, so this also reads the message.
    pub(crate) fn from_diesel(store: &str, doing: &'static str, source: DieselError) -> StoreError {
        let store = store.to_owned();
        let detail = one_line(&source.to_string());
        let says = |words: &str| detail.contains(words);
        if let DieselError::QueryBuilderError(wrapped) = &source
            && let Some(NeedsOwner { owner, statement }) = wrapped.downcast_ref()
        {
            StoreError::Restored { store, owner: owner.clone(), statement: statement.clone() }
        } else if is_busy(&source) {
            StoreError::Busy { store }
        } else if has_state(&source, &[DISK_FULL])
            || says("database or disk is full")
            || says("No space left on device")
        {
            StoreError::Full { store }
        } else if is_read_only_session(&source) {
            StoreError::NoPrimary { store, detail }
        } else if says("readonly database") {
            StoreError::ReadOnly { store }
        } else if says("file is not a database") {
            StoreError::NotADatabase { store, found: detail }
        } else if says("disk image is malformed") {
            StoreError::Corrupt { store, detail }
        } else if is_connection_lost(&source) {
            StoreError::Unreachable { store, detail }
        } else if let Some(character) = unencodable(&source) {
            let detail = format!(
                "its encoding lacks {character:?} (U+{:04X}); leave that character out, or run `leasehold doctor` for how to move the store to UTF8",
                u32::from(character)
            );
            StoreError::Sql { store, doing, detail, source: Arc::new(source) }
        } else if says("permission denied for schema") {
            let detail = format!(
                "{detail}; as its owner, run GRANT USAGE, CREATE ON SCHEMA ... TO this role (only the role that creates the tables needs CREATE)"
            );
            StoreError::Sql { store, doing, detail, source: Arc::new(source) }
        } else if says("permission denied for table") {
            let detail = format!(
                "{detail}; as its owner, run GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ... TO this role (a reader needs only SELECT)"
            );
            StoreError::Sql { store, doing, detail, source: Arc::new(source) }
        } else {
            StoreError::Sql { store, doing, detail, source: Arc::new(source) }
        }
    }
}

/// Whether PostgreSQL rolled back to resolve a deadlock or a serialization conflict. The transaction can then run
/// again.
pub(crate) fn is_transaction_victim(error: &DieselError) -> bool {
    match error {
        DieselError::DatabaseError(DatabaseErrorKind::SerializationFailure, _) => true,
        // Diesel wraps the errors of migrations.
        DieselError::QueryBuilderError(wrapped) => {
            wrapped.to_string().contains("deadlock detected")
        }
        _ => has_state(error, &[DEADLOCK]),
    }
}

const DEADLOCK: &str = "40P01";
const DISK_FULL: &str = "53100";
/// The wait for a lock or the whole statement took too long.
const TIMEOUTS: [&str; 2] = ["55P03", "57014"];
/// The server ended the session: for a shutdown, after a crash, or because it was idle outside or inside a transaction.
const SESSION_ENDS: [&str; 4] = ["57P01", "57P02", "57P05", "25P03"];

/// Whether PostgreSQL gave one of these SQLSTATEs. Unlike its messages, they are never translated.
fn has_state(error: &DieselError, states: &[&str]) -> bool {
    let DieselError::DatabaseError(_, info) = error else { return false };
    info.sqlstate().is_some_and(|state| states.contains(&state.as_str()))
}

/// The character of a statement that the encoding of the database lacks.
fn unencodable(error: &DieselError) -> Option<char> {
    let DieselError::DatabaseError(DatabaseErrorKind::Unknown, info) = error else { return None };
    rejected_character(info.message())
}

/// The character that PostgreSQL could not convert, if that is the subject of this message. The text may be translated, so this
/// reads only the bytes that it lists.
fn rejected_character(message: &str) -> Option<char> {
    let words = message.split(|c: char| !c.is_ascii_alphanumeric());
    let bytes = words.filter_map(|word| u8::from_str_radix(word.strip_prefix("0x")?, 16).ok());
    let character: char = String::from_utf8(bytes.collect()).ok()?.parse().ok()?;
    (message.contains("UTF8") && !character.is_ascii()).then_some(character)
}

/// Whether PostgreSQL refused a write because the server is a standby or read-only. A new connection may reach the primary.
pub(crate) fn is_read_only_session(error: &DieselError) -> bool {
    matches!(error, DieselError::DatabaseError(DatabaseErrorKind::ReadOnlyTransaction, _))
}

/// Whether the connection is lost.
pub(crate) fn is_connection_lost(error: &DieselError) -> bool {
    match error {
        DieselError::BrokenTransactionManager => true,
        DieselError::DatabaseError(DatabaseErrorKind::ClosedConnection, _) => true,
        DieselError::DatabaseError(_, info) => {
            let losses = [
                "server closed the connection",
                "terminating connection",
                "no connection to the server",
                "could not receive data",
                "could not send data",
            ];
            has_state(error, &SESSION_ENDS) || contains_any(info.message(), &losses)
        }
        _ => false,
    }
}

/// Whether a statement timed out. Usually another program holds a lock.
pub(crate) fn is_busy(error: &DieselError) -> bool {
    let waits = ["database is locked", "database table is locked", "canceling statement due to"];
    has_state(error, &TIMEOUTS) || contains_any(&error.to_string(), &waits)
}

fn contains_any(message: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| message.contains(part))
}

/// Joins the lines of a database message.
pub(crate) fn one_line(message: &str) -> String {
    message
        .split(['\n', '\r', '\t'])
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}
