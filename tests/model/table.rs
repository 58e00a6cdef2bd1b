//! The modes of the protocol. The chosen protocol must keep every promise. Each mutant has one flaw and must fail as
//! the table says.

use super::bounds::Event::{self, *};
use super::bounds::{Bounds, SMALL_HORIZON, small, smallest};
use super::flaws::Flaw;
use super::keeping::Others;
use super::protocol::{Protocol, TTL};
use super::rules::Rules;

pub struct Mode {
    pub number: usize,
    /// What this mode changes.
    pub decision: &'static str,
    /// Includes the bounds of the full search.
    pub protocol: Protocol,
    pub expected: Expected,
}

pub enum Expected {
    /// Every promise is kept and every possibility is reached. This holds for the full search, and for the small
    /// searches taken together.
    Clean { small: [Bounds; 3] },
    /// These promises are broken, even within the small bounds.
    Broken { promises: &'static [&'static str], small: Bounds },
    /// Every promise is kept, but these possibilities are never reached. The chosen protocol reaches them within the
    /// same bounds.
    Unreached { possibilities: &'static [&'static str], small: Bounds },
}

const TWO_FAULTS: Bounds = Bounds { faults: 2, ..Bounds::FULL };

/// The protocol without a flaw.
pub fn chosen(rules: Rules, bounds: Bounds) -> Protocol {
    Protocol {
        rules,
        flaw: Flaw::None,
        later_ttl: TTL,
        skew: 0,
        margin: 0,
        contract: false,
        keep: None,
        bounds,
    }
}

pub fn modes(rules: Rules) -> Vec<Mode> {
    let chosen = chosen(rules, Bounds::FULL);
    let numbered =
        clean(chosen).into_iter().chain(MUTANTS.iter().map(|row| mutant(chosen, row))).enumerate();
    numbered.map(|(number, mode)| Mode { number, ..mode }).collect()
}

fn clean(chosen: Protocol) -> [Mode; 7] {
    let mode = |decision, protocol, bounds, small| Mode {
        number: 0,
        decision,
        protocol: Protocol { bounds, ..protocol },
        expected: Expected::Clean { small },
    };
    let shorter = Protocol { later_ttl: 1, ..chosen };
    let skewed = Protocol { skew: 1, margin: 1, ..chosen };
    let checked = Protocol { contract: true, ..chosen };
    let kept = |others| Protocol { keep: Some(others), ..chosen };
    let control = Protocol { flaw: Flaw::OldExtendObeyed, ..shorter };
    [
        mode("CLEAN", chosen, Bounds::FULL, small()),
        mode("CLEAN, shorter lease after an upgrade", shorter, TWO_FAULTS, smallest()),
        mode("CLEAN, reaper's clock 1 fast, margin 1", skewed, TWO_FAULTS, smallest()),
        mode("CLEAN, with a completion contract", checked, TWO_FAULTS, smallest()),
        mode("CLEAN, kept, other lock directories", kept(Others::Current), TWO_FAULTS, smallest()),
        mode("CLEAN, kept, previous release", kept(Others::Previous), TWO_FAULTS, smallest()),
        mode("CONTROL, EXTEND of a dead worker obeyed", control, TWO_FAULTS, smallest()),
    ]
}

/// A description, the flaw, the properties that fail, and the events that must happen first. A property is given by the
/// first word of its name.
type Mutant = (&'static str, Flaw, &'static [&'static str], &'static [Event]);

#[rustfmt::skip] // one line for each mutant
const MUTANTS: [Mutant; 45] = [
    ("reaper's clock 1 fast, no margin", Flaw::NoMargin, &["P3"], &[Rival]),
    ("guardian: no kill deadline without a worker", Flaw::NoKillDeadlineWhileAlone, &["P2", "P1"], &[Pause, Rival]),
    ("guardian: kill deadline counts from the answer", Flaw::KillDeadlineFromAnswer, &["P2"], &[]),
    ("guardian: deadline not checked at the start", Flaw::NoDeadlineCheckAtStart, &["P2"], &[]),
    ("guardian: no attempt lock, silent means dead", Flaw::NoAttemptLock, &["P3"], &[Stop]),
    ("guardian: exit record without the reason", Flaw::RecordWithoutReason, &["P6"], &[]),

    ("adoption ignores the owner", Flaw::AdoptionIgnoresOwner, &["P13"], &[Crash, Crash]),
    ("adoption of an expired lease", Flaw::AdoptionAfterExpiry, &["P11"], &[Stop]),
    ("adoption: kill deadline counts from the answer", Flaw::AdoptionDeadlineFromAnswer, &["P2"], &[Stop]),
    ("adoption: deadline counts from the second read", Flaw::AdoptionDeadlineFromReread, &["P2"], &[Stop, LostAnswer]),
    ("adoption: no EXTEND", Flaw::NoExtendAfterAdoption, &["S1"], &[Crash]),
    ("adoption: EXTEND before the write", Flaw::ExtendBeforeAdoption, &["P2"], &[Stop]),
    ("adoption lowers the expiry", Flaw::AdoptionLowersExpiry, &["P2"], &[Stop]),
    ("adoption: no answer means lost", Flaw::LostAnswerMeansLost, &["P13"], &[Stop, LostAnswer]),
    ("adoption: no answer means adopted", Flaw::LostAnswerMeansWon, &["P2"], &[Stop, LostAnswer]),
    ("adoption: no row changed means lost", Flaw::ZeroRowsMeansLost, &["P13"], &[Stop, LostAnswer]),
    ("adoption: owner from the attempt directory", Flaw::OwnerFromAttemptDirectory, &["P13"], &[Stop, Stop]),
    ("exit record stored without a precondition", Flaw::RecordWithoutPrecondition, &["P5", "P4", "P20"], &[Stop]),
    ("adoption: a stop drops the exit record", Flaw::StopDropsRecord, &["P8"], &[Stop]),
    ("claim before the adoption is complete", Flaw::ClaimBeforeAdoption, &["P14"], &[Crash, GuardianKill, Rival]),
    ("no slot lock", Flaw::NoSlotLock, &["P16"], &[Crash]),
    ("no slot lock, and the old worker is obeyed", Flaw::NoSlotLockAndOldWorkerObeyed, &["P16"], &[Crash]),
    ("the guardian inherits the slot lock", Flaw::SlotLockInherited, &["S1", "S2"], &[Crash, Crash]),

    ("contract check without a lease", Flaw::CheckWithoutLease, &["P17"], &[Stop]),
    ("contract check without a kill deadline", Flaw::CheckWithoutKillDeadline, &["P17"], &[Crash]),

    ("outcome: only the owner is compared", Flaw::FinishByOwnerOnly, &["P5"], &[]),
    ("outcome refused after the lease has expired", Flaw::FinishNeedsLiveLease, &["P8"], &[]),
    ("claim: attempt number read afterwards", Flaw::AttemptReadLater, &["P8"], &[Rival]),
    ("renewal without a precondition", Flaw::RenewalWithoutPrecondition, &["P10"], &[Crash]),
    ("renewal: no answer means lost", Flaw::RenewalUnknownMeansLost, &["P13"], &[LostAnswer]),

    ("reaper ignores the expiry that it read", Flaw::ReaperIgnoresExpiry, &["P7"], &[]),
    ("reaper takes tasks of its own machine", Flaw::ReaperTakesOwnTasks, &["P8"], &[]),
    ("reaper ignores a requested cancel", Flaw::ReaperIgnoresCancel, &["P12"], &[Cancel]),
    ("requeue ignores a requested cancel", Flaw::RequeueIgnoresCancel, &["P12"], &[Cancel]),
    ("cancelled before the processes are dead", Flaw::CancelledBeforeTreeIsDead, &["P3"], &[Cancel]),
    ("attempts not limited", Flaw::AttemptsUnbounded, &["P9"], &[Stop]),
    ("a draining worker still starts tasks", Flaw::DrainStillStarts, &["P15"], &[Stop]),

    ("a task that is starting counts as unstarted", Flaw::RequeueWhileStarting, &["P3"], &[]),

    ("kept: usual expiry and a machine lock", Flaw::KeptWithUsualExpiry, &["P1"], &[Crash, Rival]),
    ("kept: expiry in the far future", Flaw::KeptWithFarExpiry, &["P1"], &[Crash, Rival]),
    ("kept: usual kill deadline", Flaw::KeptWithKillDeadline, &["P18"], &[Crash]),
    ("kept: an adoption may set an expiry", Flaw::KeptWithoutTrigger, &["P1"], &[Crash, Rival]),
    ("kept: lock in the lock directory", Flaw::KeptLockInLockDirectory, &["P1"], &[Crash, Rival]),
    ("kept: reaper ignores a live owner", Flaw::KeptReaperIgnoresOwner, &["P7"], &[Rival]),
    ("kept: reaper ignores leftovers", Flaw::KeptReaperIgnoresLeftovers, &["P19"], &[Crash, GuardianKill, Rival]),
];

fn mutant(chosen: Protocol, &(decision, flaw, words, events): &Mutant) -> Mode {
    let protocol = match flaw {
        Flaw::CheckWithoutLease | Flaw::CheckWithoutKillDeadline => {
            Protocol { flaw, contract: true, ..chosen }
        }
        Flaw::NoMargin => Protocol { flaw, skew: 1, ..chosen },
        // With equal lease lengths the expiry could not get lower.
        Flaw::AdoptionLowersExpiry => Protocol { flaw, later_ttl: 1, ..chosen },
        Flaw::KeptWithFarExpiry | Flaw::KeptWithoutTrigger => {
            Protocol { flaw, keep: Some(Others::Previous), ..chosen }
        }
        Flaw::KeptWithUsualExpiry
        | Flaw::KeptWithKillDeadline
        | Flaw::KeptLockInLockDirectory
        | Flaw::KeptReaperIgnoresOwner
        | Flaw::KeptReaperIgnoresLeftovers => {
            Protocol { flaw, keep: Some(Others::Current), ..chosen }
        }
        _ => Protocol { flaw, ..chosen },
    };
    let small = Bounds::of(SMALL_HORIZON, events);
    if words.iter().all(|word| word.starts_with('S')) {
        // Only a complete search proves that something is never reached. Narrower bounds keep that search short.
        let protocol = Protocol { bounds: TWO_FAULTS, ..protocol };
        let expected = Expected::Unreached { possibilities: words, small };
        Mode { number: 0, decision, protocol, expected }
    } else {
        Mode {
            number: 0,
            decision,
            protocol,
            expected: Expected::Broken { promises: words, small },
        }
    }
}
