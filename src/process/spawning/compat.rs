//! Variables of tasks under their names of release c796925.

/// The earlier name of `LEASEHOLD_TASK_ID`.
pub(crate) const RUN_ID: &str = "LEASEHOLD_RUN_ID";
/// The earlier name of `LEASEHOLD_ATTEMPT`. Scripts use it as a fencing token.
pub(crate) const EPOCH: &str = "LEASEHOLD_EPOCH";
/// The earlier name of `LEASEHOLD_TASK_MARK`. It only serves to find the processes that an old guardian has left.
pub(crate) const RUN_MARK: &str = "LEASEHOLD_RUN_MARK";
