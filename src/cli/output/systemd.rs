//! Reports to systemd over its notification socket, as `sd_notify` does.

use std::env;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

use leasehold::internal::os::address_without_file;

/// Whether systemd has started this worker.
pub(crate) fn is_service() -> bool {
    env::var_os("NOTIFY_SOCKET").is_some()
}

/// Tells systemd how the worker is, if systemd has started it: `READY=1`, or `STATUS=` and why it does not start.
pub(crate) fn notify(state: &str) {
    let Some(name) = env::var_os("NOTIFY_SOCKET") else { return };
    let address = match name.as_bytes() {
        [b'@', name @ ..] => address_without_file(name),
        _ => SocketAddr::from_pathname(&name),
    };
    let told = address
        .and_then(|address| UnixDatagram::unbound()?.send_to_addr(state.as_bytes(), &address));
    // systemd ends a worker from which it does not hear.
    if let Err(error) = told {
        tracing::warn!(%error, "cannot notify systemd");
    }
}

/// Tells systemd that the program still answers, as often as its watchdog wants. Returns only if it wants nothing, and then never.
pub(crate) async fn watch(answers: impl AsyncFn()) {
    let wanted = env::var("WATCHDOG_USEC").ok().and_then(|micros| micros.parse().ok());
    let Some(patience) = wanted.map(Duration::from_micros) else {
        return std::future::pending().await;
    };
    loop {
        answers().await;
        notify("WATCHDOG=1");
        tokio::time::sleep(patience / 3).await;
    }
}

/// Keeps systemd waiting while a stopping worker answers, since a task's grace period may exceed `TimeoutStopSec`. Never returns.
pub(crate) async fn extend_stop_timeout(answers: impl AsyncFn()) {
    const EXTENSION: Duration = Duration::from_secs(30);
    loop {
        answers().await;
        notify(&format!("EXTEND_TIMEOUT_USEC={}", EXTENSION.as_micros()));
        tokio::time::sleep(EXTENSION / 6).await;
    }
}
