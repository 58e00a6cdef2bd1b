//! The version of a program, and the order of versions.

/// This version with its commit, if that is known: `0.2.0 (1a2b3c4)`.
pub const VERSION: &str = env!("BUILD_VERSION");

/// The oldest release whose workers may run beside this program.
pub const OLDEST_SUPPORTED: &str = "0.11.0";

/// How to replace a worker that is older than that, without running its tasks again.
pub const REPLACE_WORKER: &str = "run `leasehold restart` there, if it is the store's only worker and runs in the background. \
     Otherwise let the running tasks end, and stop every such worker";

/// Whether a worker of this build keeps this program from writing to the store.
pub fn is_unsupported(build: &Build) -> bool {
    build.is_older_than(&Build { version: OLDEST_SUPPORTED.into(), committed_at: None })
}

/// One build of leasehold.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Build {
    /// Its [`VERSION`].
    pub version: String,
    /// The time of its commit, in Unix seconds. It orders builds that have the same version number.
    pub committed_at: Option<i64>,
}

impl Build {
    /// The build of this program.
    pub fn current() -> Build {
        Build { version: VERSION.into(), committed_at: env!("BUILD_COMMIT_TIME").parse().ok() }
    }

    /// Whether this build is known to be older than `other`.
    pub fn is_older_than(&self, other: &Build) -> bool {
        let (own_time, other_time) = self.committed_at.zip(other.committed_at).unwrap_or_default();
        (self.numbers(), own_time) < (other.numbers(), other_time)
    }

    fn numbers(&self) -> Vec<u64> {
        self.version
            .split(['.', ' ', '-', '+'])
            .take(3)
            .filter_map(|part| part.parse().ok())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builds_are_ordered_by_version_and_then_by_commit_time() {
        let build = |version: &str, committed_at| Build { version: version.into(), committed_at };
        let own = build("0.10.0 (bbbbbbb)", Some(5));
        assert!(build("0.9.0 (ccccccc)", Some(9)).is_older_than(&own));
        assert!(build("0.10.0 (ccccccc)", Some(4)).is_older_than(&own));
        for other in [own.clone(), build("0.10.0", None), build("1.0.0-rc.1", Some(1))] {
            assert!(!other.is_older_than(&own), "{other:?}");
        }
    }
}
