//! The CPUs and the memory that tasks reserve, and that workers offer.
//!
//! Both are counted in whole units: CPUs and MiB. A task requires a token such as `leasehold:cpus:4`, and a worker advertises one
//! such as `leasehold:capacity:cpus:16`. So tasks of one size form a class, and a worker skips a class that is too large for it.

use std::collections::HashSet;

use crate::domain::text::words::plural;

pub(crate) const MIB: u64 = 1 << 20;
/// The largest amount of either resource, which is nearly 64 TiB of memory.
pub(crate) const MAX_AMOUNT: u64 = (1 << 26) - 1;
/// The token of workers that kill a task which exceeds its memory. No task requires it.
pub(crate) const ENFORCES_MEMORY: &str = "leasehold:enforces-mem";

/// The number of CPUs that a task has reserved.
pub const TASK_CPUS: &str = "LEASEHOLD_TASK_CPUS";
/// OpenMP's number of threads.
pub const OMP_THREADS: &str = "OMP_NUM_THREADS";
/// These take precedence over [`OMP_THREADS`], so they are left unset if the user has set that one.
const OVERRIDE_OMP: [&str; 3] = ["MKL_NUM_THREADS", "NUMEXPR_NUM_THREADS", "OPENBLAS_NUM_THREADS"];
const OTHER_THREADS: [&str; 11] = [
    OMP_THREADS,
    "CARGO_BUILD_JOBS",
    "CMAKE_BUILD_PARALLEL_LEVEL",
    "GOMAXPROCS",
    "JULIA_NUM_THREADS",
    "LOKY_MAX_CPU_COUNT",
    "NUMBA_NUM_THREADS",
    "POLARS_MAX_THREADS",
    "PYTEST_XDIST_AUTO_NUM_WORKERS",
    "RAYON_NUM_THREADS",
    "TF_NUM_INTRAOP_THREADS",
];

/// The thread variables to set for a task. `is_set` tells which ones it already has.
pub(crate) fn thread_variables(is_set: impl Fn(&str) -> bool) -> Vec<&'static str> {
    let of_libraries = OVERRIDE_OMP.into_iter().filter(|_| !is_set(OMP_THREADS));
    OTHER_THREADS.into_iter().chain(of_libraries).filter(|name| !is_set(name)).collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Resource {
    Cpus,
    Memory,
}

impl Resource {
    pub const ALL: [Resource; 2] = [Resource::Cpus, Resource::Memory];

    /// The name of its option and its flag.
    pub fn name(self) -> &'static str {
        match self {
            Resource::Cpus => "cpus",
            Resource::Memory => "mem",
        }
    }

    fn need_prefix(self) -> &'static str {
        match self {
            Resource::Cpus => "leasehold:cpus:",
            Resource::Memory => "leasehold:mem:",
        }
    }

    fn capacity_prefix(self) -> &'static str {
        match self {
            Resource::Cpus => "leasehold:capacity:cpus:",
            Resource::Memory => "leasehold:capacity:mem:",
        }
    }

    /// `4 CPUs`, `8 GiB of memory`.
    pub fn in_words(self, amount: u64) -> String {
        match self {
            Resource::Cpus => plural(amount as usize, "CPU"),
            Resource::Memory => format!("{} of memory", self.amount(amount)),
        }
    }

    /// `4`, `8 GiB`.
    pub fn amount(self, amount: u64) -> String {
        match self {
            Resource::Cpus => amount.to_string(),
            Resource::Memory => memory_in_words(amount.saturating_mul(MIB)),
        }
    }

    /// An amount as its flag takes it.
    pub fn as_flag(self, amount: u64) -> String {
        match self {
            Resource::Cpus => format!("--cpus {amount}"),
            Resource::Memory if amount.is_multiple_of(1024) => format!("--mem {}G", amount / 1024),
            Resource::Memory => format!("--mem {amount}M"),
        }
    }
}

/// An amount of each resource. Zero means that a task reserves none, or that a worker offers none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Amounts {
    pub cpus: u64,
    pub mib: u64,
}

impl Amounts {
    pub fn from_fn(mut amount: impl FnMut(Resource) -> u64) -> Amounts {
        Amounts { cpus: amount(Resource::Cpus), mib: amount(Resource::Memory) }
    }

    /// What these stored capabilities, or the name of a class, ask for.
    pub fn needed(needs: &str) -> Amounts {
        Amounts::from_fn(|resource| number_after(needs, resource.need_prefix()).unwrap_or(0))
    }

    /// The capacity of a worker with these capabilities.
    pub fn offered<'a>(tokens: impl IntoIterator<Item = &'a String> + Copy) -> Amounts {
        Amounts::from_fn(|resource| {
            let amount =
                |token: &String| token.strip_prefix(resource.capacity_prefix())?.parse().ok();
            tokens.into_iter().find_map(amount).unwrap_or(0)
        })
    }

    /// This capacity with the values that an operator has given. `bytes` is memory.
    pub fn overridden(self, cpus: Option<u32>, bytes: Option<u64>) -> Amounts {
        let (cpus, mib) =
            (cpus.map_or(self.cpus, u64::from), bytes.map_or(self.mib, |it| it.div_ceil(MIB)));
        Amounts { cpus: cpus.min(MAX_AMOUNT), mib: mib.min(MAX_AMOUNT) }
    }

    pub fn of(self, resource: Resource) -> u64 {
        match resource {
            Resource::Cpus => self.cpus,
            Resource::Memory => self.mib,
        }
    }

    pub fn is_empty(self) -> bool {
        self == Amounts::default()
    }

    /// The amounts that are not zero.
    pub fn each(self) -> impl Iterator<Item = (Resource, u64)> {
        Resource::ALL.into_iter().map(move |it| (it, self.of(it))).filter(|(_, amount)| *amount > 0)
    }

    /// Whether both have some of the same resource.
    pub fn overlaps(self, other: Amounts) -> bool {
        self.each().any(|(resource, _)| other.of(resource) > 0)
    }

    pub fn fits_into(self, room: Amounts) -> bool {
        self.cpus <= room.cpus && self.mib <= room.mib
    }

    pub fn minus(self, other: Amounts) -> Amounts {
        Amounts::from_fn(|resource| self.of(resource).saturating_sub(other.of(resource)))
    }

    pub fn need_tokens(self) -> impl Iterator<Item = String> {
        self.each().map(|(resource, amount)| format!("{}{amount}", resource.need_prefix()))
    }

    pub fn capacity_tokens(self) -> impl Iterator<Item = String> {
        self.each().map(|(resource, amount)| format!("{}{amount}", resource.capacity_prefix()))
    }

    /// `4 CPUs and 8 GiB of memory`.
    pub fn in_words(self) -> String {
        Vec::from_iter(self.each().map(|(resource, amount)| resource.in_words(amount)))
            .join(" and ")
    }
}

/// Rounds down, so that a machine with 15.6 GiB does not seem to fit a task of 16 GiB.
pub fn memory_in_words(bytes: u64) -> String {
    match bytes / MIB {
        mib @ ..1024 => format!("{mib} MiB"),
        mib => format!("{} GiB", (mib * 10 / 1024) as f64 / 10.0),
    }
}

/// The number that ends the stored token with this prefix.
pub(super) fn number_after(needs: &str, prefix: &str) -> Option<u64> {
    let (before, rest) = needs.split_once(prefix)?;
    rest.split_once('"').filter(|_| before.ends_with('"'))?.0.parse().ok()
}

/// What a token of a task asks for.
pub(crate) fn of_token(token: &str) -> Option<(Resource, u64)> {
    let amount = |it: Resource| Some((it, token.strip_prefix(it.need_prefix())?.parse().ok()?));
    Resource::ALL.into_iter().find_map(amount)
}

/// Whether the token asks for an amount, and a worker with these capabilities has that much.
pub(crate) fn is_within(token: &str, advertised: &HashSet<String>) -> bool {
    of_token(token).is_some_and(|(it, amount)| amount <= Amounts::offered(advertised).of(it))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_serves_the_amounts_up_to_its_capacity() {
        let advertised: HashSet<_> = Amounts { cpus: 4, mib: 1000 }.capacity_tokens().collect();
        let is_served =
            |cpus, mib| Amounts { cpus, mib }.need_tokens().all(|it| is_within(&it, &advertised));
        assert!(is_served(4, 1000) && is_served(1, 0));
        assert!(!is_served(5, 1) && !is_served(0, 1001));
        assert!(!is_within("leasehold:cpus:1", &HashSet::new()));
    }

    #[test]
    fn the_amounts_are_read_from_whole_tokens_only() {
        let needs = r#"["leasehold:option:cpus", "leasehold:cpus:4", "leasehold:mem:2048"]"#;
        assert_eq!(Amounts::needed(needs), Amounts { cpus: 4, mib: 2048 });
        assert!(Amounts::needed(r#"["my-leasehold:cpus:4", "leasehold:mem:20"#).is_empty());
    }

    #[test]
    fn memory_is_never_rounded_up() {
        let words = [1023, 1024, 16_383].map(|mib| memory_in_words(mib * MIB));
        assert_eq!(words, ["1023 MiB", "1 GiB", "15.9 GiB"]);
    }

    #[test]
    fn a_users_number_of_openmp_threads_is_not_overridden() {
        assert!(thread_variables(|_| false).contains(&"MKL_NUM_THREADS"));
        let rest = thread_variables(|name| name == OMP_THREADS);
        assert!(rest.contains(&"RAYON_NUM_THREADS"));
        assert!(!rest.contains(&OMP_THREADS) && !rest.contains(&"MKL_NUM_THREADS"));
    }
}
