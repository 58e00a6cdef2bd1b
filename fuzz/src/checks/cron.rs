//! Cron expressions.

use jiff::SignedDuration;
use leasehold::internal::domain::cron::Cron;

/// An accepted expression fires, and `next` and `latest` agree on when.
pub fn check(input: &[u8]) {
    let Some((now, zone, text)) = super::situation(input) else { return };
    let Ok(cron) = Cron::parse(text) else { return };
    let padded = format!(" {}\t", text.to_ascii_uppercase());
    assert_eq!(Cron::parse(&padded).as_ref(), Ok(&cron), "case and padding do not matter");

    let next = cron.next(now, &zone).expect("an accepted expression fires");
    let latest = cron.latest(now, &zone).expect("an accepted expression has fired");
    assert!(latest <= now && now < next, "{latest} <= {now} < {next}");
    assert_eq!(cron.latest(next, &zone), Some(next), "{next} is a firing");
    assert_eq!(cron.next(latest, &zone), Some(next), "no firing is skipped after {latest}");
    let just_before = next - SignedDuration::from_secs(1);
    assert_eq!(cron.latest(just_before, &zone), Some(latest), "none is skipped before {next}");
}
