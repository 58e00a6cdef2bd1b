//! Files on disks that may be full, damaged, remote or unresponsive.

pub mod damage;
pub(crate) mod disk;
pub mod file_system;
pub(crate) mod probe;
pub mod reserve;
