//! Each flaw reverses one decision of the protocol.

/// The flaw of one mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    None,

    /// The clocks differ, but the kill deadline has no margin for that.
    NoMargin,

    // The guardian.
    /// The kill deadline works only while a worker is connected and not paused.
    NoKillDeadlineWhileAlone,
    /// The kill deadline counts from the answer of a claim, renewal or adoption, not from the request.
    KillDeadlineFromAnswer,
    /// The guardian does not check the kill deadline before it starts the task.
    NoDeadlineCheckAtStart,
    /// A worker believes that a silent guardian is dead, without taking the attempt lock.
    NoAttemptLock,
    /// The exit record does not say who ended the task.
    RecordWithoutReason,
    /// A guardian obeys EXTEND messages of an older worker. This breaks nothing while the slot lock works, so it serves
    /// as a control.
    OldExtendObeyed,

    // Adoption.
    /// The adoption does not compare the owner.
    AdoptionIgnoresOwner,
    /// The adoption does not check whether the lease has expired.
    AdoptionAfterExpiry,
    AdoptionDeadlineFromAnswer,
    /// After a second read has shown that the adoption succeeded, the kill deadline counts from that read.
    AdoptionDeadlineFromReread,
    NoExtendAfterAdoption,
    ExtendBeforeAdoption,
    AdoptionLowersExpiry,
    LostAnswerMeansLost,
    LostAnswerMeansWon,
    /// A worker gives up after an adoption, or a write for an old owner, that changed no row.
    ZeroRowsMeansLost,
    /// The worker takes the old owner from the attempt directory, not from the row.
    OwnerFromAttemptDirectory,
    /// The outcome from an exit record is written without comparing owner and attempt.
    RecordWithoutPrecondition,
    /// The worker stops a task that it cannot adopt, and ignores the exit record.
    StopDropsRecord,
    ClaimBeforeAdoption,
    /// There is no slot lock, so two workers may use the slot at once.
    NoSlotLock,
    /// There is no slot lock, and guardians also obey the older worker.
    NoSlotLockAndOldWorkerObeyed,
    /// The guardian inherits the slot lock, because the lock is not close-on-exec.
    SlotLockInherited,

    // The contract check.
    /// A new worker checks the contract without adopting the lease.
    CheckWithoutLease,
    /// The guardian of a contract check has no kill deadline.
    CheckWithoutKillDeadline,

    // Writes of the owner.
    /// The worker reads its attempt number after the claim, not in the same statement.
    AttemptReadLater,
    FinishByOwnerOnly,
    FinishNeedsLiveLease,
    RenewalWithoutPrecondition,
    RenewalUnknownMeansLost,

    // The reaper.
    /// The reaper's write does not compare the expiry that the reaper read.
    ReaperIgnoresExpiry,
    /// The reaper also takes tasks that have an attempt directory on its own machine.
    ReaperTakesOwnTasks,
    ReaperIgnoresCancel,
    AttemptsUnbounded,

    // Cancel and shutdown.
    CancelledBeforeTreeIsDead,
    RequeueIgnoresCancel,
    DrainStillStarts,

    // Between claim and start.
    /// A worker requeues a task without an attempt directory, even while it is about to start that task.
    RequeueWhileStarting,

    // Kept leases.
    /// The lease expires as usual, and only the machine lock protects the task.
    KeptWithUsualExpiry,
    /// The lease expires in the far future instead of never.
    KeptWithFarExpiry,
    KeptWithKillDeadline,
    /// The store lets an adoption give the lease an expiry.
    KeptWithoutTrigger,
    /// The lock of the task is in the lock directory, not on the store.
    KeptLockInLockDirectory,
    KeptReaperIgnoresOwner,
    KeptReaperIgnoresLeftovers,
}
