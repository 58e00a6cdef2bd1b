//! The calls that only Linux has. `../portable.rs` has the same names.

mod events;
mod files;
mod heritage;
mod lending;
#[cfg(feature = "postgres")]
mod library_sockets;
mod processes;
mod sockets;

pub(crate) use events::*;
pub use files::*;
pub(crate) use heritage::Heritage;
pub(crate) use lending::Lent;
#[cfg(feature = "postgres")]
pub(crate) use library_sockets::{OpenSockets, bytes_carried};
pub(crate) use processes::*;
pub use sockets::*;
