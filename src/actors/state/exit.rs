//! Why a runtime ended.

/// Why a runtime ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExitReason {
    /// It was asked to.
    Shutdown,
    /// One of its actors died too often.
    RestartsSpent {
        /// Which.
        actor: &'static str,
    },
    /// The actor that owns all others died, or its thread.
    SupervisorDied,
    /// A file of its store was deleted or replaced.
    StoreLost,
}

impl ExitReason {
    /// The exit code for a program that has nothing else to say: 0, 1 for a lost store, or 70 for a fault of this crate.
    pub fn code(self) -> u8 {
        match self {
            ExitReason::Shutdown => 0,
            ExitReason::StoreLost => 1,
            ExitReason::RestartsSpent { .. } | ExitReason::SupervisorDied => 70,
        }
    }
}
