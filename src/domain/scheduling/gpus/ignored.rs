//! Which processes outside the queue do not keep tasks from a GPU.

use std::str::FromStr;

use super::GpuProcess;
use crate::domain::text::notation;

const MIB: u64 = 1 << 20;

/// The processes outside the queue that do not keep tasks from their GPU. The default is those below 512 MiB, which covers
/// the programs of a desktop.
///
/// ```
/// use leasehold::types::IgnoredProcesses;
/// assert_eq!("1G".parse(), Ok(IgnoredProcesses::Below(1 << 30)));
/// assert_eq!("none".parse(), Ok(IgnoredProcesses::Below(0)));
/// assert!("512".parse::<IgnoredProcesses>().is_err());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum IgnoredProcesses {
    /// Each that is known to use less GPU memory than this, in bytes.
    Below(u64),
    /// All, even if their memory is unknown.
    All,
}

impl Default for IgnoredProcesses {
    fn default() -> IgnoredProcesses {
        IgnoredProcesses::Below(512 * MIB)
    }
}

impl FromStr for IgnoredProcesses {
    type Err = String;

    fn from_str(text: &str) -> Result<IgnoredProcesses, String> {
        match text.trim().to_ascii_lowercase().as_str() {
            "all" => Ok(IgnoredProcesses::All),
            "none" => Ok(IgnoredProcesses::Below(0)),
            // A bare 512 would be bytes, and ignore nothing.
            size => (notation::bytes(size).ok().filter(|bytes| !(1..MIB).contains(bytes)))
                .map(IgnoredProcesses::Below)
                .ok_or_else(|| "give a size with its unit, such as 512M or 2G, all or none".into()),
        }
    }
}

impl IgnoredProcesses {
    pub(crate) fn has(self, process: &GpuProcess) -> bool {
        match self {
            Self::Below(bytes) => {
                process.memory_mib.is_some_and(|mib| mib.saturating_mul(MIB) < bytes)
            }
            Self::All => true,
        }
    }
}
