use super::Payment::{Attempt, Refused, Repair};
use super::Refusal::*;
use super::*;

#[test]
fn a_failed_check_buys_another_attempt_only_if_the_agent_can_mend_it() {
    let red = Diagnosis::RedBase("main".into());
    let server = Diagnosis::Server(None);
    let missing =
        |has_setup| Diagnosis::Missing { packages: "x".into(), has_setup, is_in_clone: false };
    let (uninstallable, installable) = (missing(false), missing(true));
    let nth = |failures| FailedCheck { failures, ..FailedCheck::default() };
    let unstarted = |how, failures| FailedCheck { start_failure: Some(how), ..nth(failures) };
    let because = |diagnosis, count| FailedCheck {
        diagnosis: Some(diagnosis),
        failures_with_diagnosis: count,
        ..nth(4)
    };
    let with_progress = |progress| FailedCheck { progress: Some(progress), ..because(&red, 3) };
    for (check, expected) in [
        (nth(4), Attempt),
        (FailedCheck { is_repair: true, ..nth(1) }, Refused(RepairHasOneAttempt)),
        (unstarted(StartFailure::UnknownProgram, 1), Refused(CheckDoesNotStart)),
        (unstarted(StartFailure::Other, 1), Attempt),
        (unstarted(StartFailure::Other, 2), Refused(CheckDoesNotStart)),
        (because(&red, 1), Attempt),
        (because(&red, 2), Refused(NotItsFault)),
        (FailedCheck { has_max_failures: true, ..because(&red, 2) }, Attempt),
        (with_progress(CheckProgress::Made), Attempt),
        (with_progress(CheckProgress::Stalled), Refused(NotItsFault)),
        (because(&server, 1), Refused(NotItsFault)),
        (because(&uninstallable, 1), Refused(NotItsFault)),
        (FailedCheck { may_download: true, ..because(&uninstallable, 1) }, Attempt),
        (because(&installable, 1), Attempt),
        (because(&installable, 2), Refused(NotItsFault)),
    ] {
        assert_eq!(decide(Setback::Check(check)), expected, "{check:?}");
    }
}

#[test]
fn only_a_fault_of_the_work_is_repaired_and_at_most_twice() {
    let conflict = FailedMerge { is_fault_of_work: true, has_idle_agent: true, repairs: 0 };
    for (merge, expected) in [
        (conflict, Repair),
        (FailedMerge { repairs: 1, ..conflict }, Repair),
        (FailedMerge { repairs: 2, ..conflict }, Refused(RepairsUsedUp)),
        (FailedMerge { has_idle_agent: false, ..conflict }, Refused(NoIdleAgent)),
        (FailedMerge { is_fault_of_work: false, ..conflict }, Refused(NotItsFault)),
    ] {
        assert_eq!(decide(Setback::Merge(merge)), expected, "{merge:?}");
    }
}

#[test]
fn an_agent_that_cannot_run_is_retried_only_on_request() {
    for (fault, expected) in [
        (AgentFault::Other, Attempt),
        (AgentFault::BudgetSpent, Refused(AgentCannotRun)),
        (AgentFault::SessionLost, Refused(AgentCannotRun)),
        (AgentFault::Permanent { has_default_retries: true }, Refused(AgentCannotRun)),
        (AgentFault::Permanent { has_default_retries: false }, Attempt),
    ] {
        assert_eq!(decide(Setback::Agent(fault)), expected, "{fault:?}");
    }
}
