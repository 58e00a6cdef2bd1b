//! The checks of release c796925, for scripts that select them from `doctor --json`. Most are parts of today's checks.

use leasehold::internal::clock::{Clock, SystemClock};
use leasehold::internal::guardian::Facility;
use leasehold::internal::os::may_gain_privileges;
use leasehold::internal::process::cgroup;
use leasehold::internal::store::StoreUrl;

use super::finding::{Finding, finding, problem};
use super::machine::{disk, no_cgroup, without};
use crate::cli::args::store::{StateOption, StoreOption};
use crate::cli::output::text;

const FACILITIES: [&str; 6] =
    ["pidfd", "children-files", "close-range", "subreaper", "signalfd", "boot-timer"];
/// The start of 2026. An earlier clock has not been set.
const EARLIEST: f64 = 1_767_225_600.0;

pub(super) fn earlier_checks(
    current: &[Finding],
    store: &StoreOption,
    state: &StateOption,
) -> Vec<Finding> {
    let mut merged = vec![
        ("service", "service-manager"),
        ("service", "init"),
        ("tasks", "slots"),
        ("tasks", "unowned-tasks"),
        ("tasks", "earlier-runs"),
    ];
    let mut found = machine_checks();
    if let Ok((StoreUrl::Sqlite(file), _)) = store.address() {
        merged.extend(["sqlite", "journal", "integrity"].map(|check| ("engine", check)));
        found.push(finding("store-disk", disk(&[file])));
        let now = SystemClock.now();
        let what = format!("the clock shows {}", text::exact_time(now));
        found.push(finding(
            "clock",
            if now < EARLIEST { Err(problem(what, "set the clock")) } else { Ok(what) },
        ));
    }
    found.extend(state.directory().map(|directory| finding("state-disk", disk(&[directory]))));
    found.extend(merged.into_iter().filter_map(|(successor, check)| {
        let successor = current.iter().find(|finding| finding.check == successor)?;
        Some(Finding { check, ..successor.clone() })
    }));
    found
}

fn machine_checks() -> Vec<Finding> {
    let missing = Facility::missing();
    let mut found = Vec::from(FACILITIES.map(|name| {
        let missing = missing.iter().find(|facility| facility.name == name);
        finding(
            name,
            missing.map_or_else(|| Ok("available".into()), |facility| Err(without(facility))),
        )
    }));
    let parent = cgroup::delegated().ok_or_else(no_cgroup);
    found.push(finding(
        "cgroup",
        parent.map(|parent| format!("tasks get cgroups below {}", parent.display())),
    ));
    let privileges = match may_gain_privileges() {
        Some(true) => "not set",
        Some(false) => "set",
        None => "not known",
    };
    found.push(finding("no-new-privs", Ok(privileges.into())));
    found
}
