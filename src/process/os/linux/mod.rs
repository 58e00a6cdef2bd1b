//! The calls that only Linux has. `../portable.rs` has the same names.

mod events;
mod files;
mod heritage;
mod lending;
mod processes;
mod sockets;

pub(crate) use events::*;
pub use files::*;
pub(crate) use heritage::Heritage;
pub(crate) use lending::Lent;
pub(crate) use processes::*;
pub use sockets::*;
