//! `--reserve`, `--spend` and `--use-reserve`.

use leasehold::types::QuotaChange;

use super::agent_kinds;
use super::store::variable;
use crate::cli::output::failure::Failure;

#[derive(Debug, clap::Args)]
pub(crate) struct QuotaOptions {
    /// Start no attempt while less than this share of the weekly quota is left, such as 20%. `none` removes the reserve
    ///
    /// Without --spend, nothing starts that is known to be billed, as with an API key or extra usage.
    #[arg(long, value_name = "PERCENT", value_parser = percent, allow_hyphen_values = true)]
    reserve: Option<Bound>,
    /// Start no attempt after this many dollars in 24 hours. `none` removes this spending cap
    #[arg(long, value_name = "USD", value_parser = dollars, allow_hyphen_values = true)]
    spend: Option<Bound>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct UseReserve {
    /// Let the task start although the reserve of its limit is reached. Applies to all its attempts, but not to repairs or later replies
    #[arg(long)]
    use_reserve: bool,
}

impl UseReserve {
    /// Whether it was given. The reserve is for the user, so a task cannot hand it to others.
    pub(crate) fn read(&self) -> Result<bool, Failure> {
        if self.use_reserve && variable("LEASEHOLD_TASK_ID").is_some() {
            return Err(Failure::Refused("--use-reserve cannot be used from inside a task".into()));
        }
        Ok(self.use_reserve)
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Bound(Option<f64>);

fn percent(text: &str) -> Result<Bound, &'static str> {
    match text.strip_suffix('%').unwrap_or(text).trim().parse() {
        _ if text.eq_ignore_ascii_case("none") => Ok(Bound(None)),
        Ok(0.0) => Ok(Bound(None)),
        Ok(percent @ 1.0..=99.0) => Ok(Bound(Some(percent))),
        _ => Err("give 1% to 99%, such as 20% for a fifth, or `none`"),
    }
}

fn dollars(text: &str) -> Result<Bound, &'static str> {
    match text.trim_matches(['$', ' ']).parse() {
        _ if text.eq_ignore_ascii_case("none") => Ok(Bound(None)),
        Ok(usd @ 0.01..=1e9) => Ok(Bound(Some(usd))),
        _ => Err("give dollars from 0.01, such as 30 (a shell turns $30 into 0), or `none`"),
    }
}

impl QuotaOptions {
    /// Refuses a bound that none of the agents whose kinds use this limit can measure.
    pub(crate) fn change(&self, limit: &str) -> Result<QuotaChange, String> {
        let mut change = QuotaChange::default();
        change.reserve_percent = self.reserve.map(|bound| bound.0);
        change.spend_usd = self.spend.map(|bound| bound.0);
        let problems: Option<Vec<_>> = agent_kinds::all()
            .filter(|(kind, _)| kind.name == limit || kind.uses.iter().any(|name| name == limit))
            .map(|(_, agent)| agent.quota_problem(change))
            .collect();
        match problems.unwrap_or_default().first() {
            Some(problem) => Err(format!("cannot set that on the limit {limit}: {problem}")),
            None => Ok(change),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_read_as_meant_or_refused() {
        for read in
            [percent("20"), percent("20%"), percent("20 %"), dollars("20"), dollars("$20.00")]
        {
            assert_eq!(read, Ok(Bound(Some(20.0))));
        }
        assert_eq!([percent("0%"), percent("none"), dollars("none")], [Ok(Bound(None)); 3]);
        for text in ["0.2", "120%", "$30", "-1", "NaN", ""] {
            assert!(percent(text).is_err(), "{text}");
        }
        for text in ["0", "20%", "-1", "NaN", "inf", ""] {
            assert!(dollars(text).is_err(), "{text}");
        }
    }
}
