//! A connection together with the guard of its files.

use std::sync::Arc;

use super::open;
use super::settings::Mode;
use crate::store::engine::AnyConn;
use crate::store::error::StoreError;
use crate::store::files::guard::Guard;
use crate::store::files::pin::Pin;
use crate::store::url::StoreUrl;

pub(super) struct Guarded {
    pub conn: AnyConn,
    /// Only on SQLite. Must be dropped after `conn`.
    guard: Option<Guard>,
}

impl Guarded {
    /// Connects to the file of `pin`, or without one to any file at the path. `conn` is used if it is open already.
    pub fn new(
        url: &StoreUrl,
        mode: Mode,
        pin: Option<&Arc<Pin>>,
        conn: Option<AnyConn>,
    ) -> Result<Guarded, StoreError> {
        let mut guard = None;
        if let StoreUrl::Sqlite(path) = url
            && let Some(pin) = pin.cloned().or_else(|| Pin::new(path, &url.to_string()))
        {
            pin.check()?;
            guard = Guard::new(path, mode, pin);
        }
        let conn = conn.map_or_else(|| open::connect(url, mode), Ok)?;
        let mut guarded = Guarded { conn, guard };
        guarded.check().map(|()| guarded)
    }

    /// Fails if the store was deleted or replaced. The connection must then be dropped.
    pub fn check(&mut self) -> Result<(), StoreError> {
        self.guard.as_mut().map_or(Ok(()), |guard| guard.check(&mut self.conn))
    }

    /// As [`Guarded::check`]. A commit counts only if its files were still the store afterwards.
    pub fn confirm_commit(&mut self) -> Result<(), StoreError> {
        self.check()?;
        if let Some(guard) = &mut self.guard {
            guard.bound_log(&mut self.conn);
        }
        Ok(())
    }

    pub fn checkpoint(&mut self) {
        if let Some(guard) = &self.guard {
            guard.checkpoint(&mut self.conn);
        }
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        if let Some(guard) = &mut self.guard {
            guard.prepare_to_close(&mut self.conn);
        }
    }
}
