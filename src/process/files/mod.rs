//! Files on disks that may be full, damaged, remote or unresponsive.

pub mod damage;
pub(crate) mod disk;
pub(crate) mod probe;
pub mod reserve;
