//! What the tests of a piece of work prove. The runner makes the experiments, and [`conclude`] reads their results.
//!
//! | experiment | tests | code |
//! |---|---|---|
//! | old tests | the base's | the work's |
//! | new tests | the work's | the base's |
//! | planted test | the work's, and one that must fail | the work's |
//!
//! Two runs on the base are the controls: one as it is, and one with the same planted test.

#[cfg(test)]
mod tests;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::domain::text::words::listed;

/// Why work with [`PlantedTest::Passes`] needs attention.
pub(crate) const CANNOT_FAIL: &str = "the check can no longer fail";

/// What further runs of its check have shown about one commit of a piece of work.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct TestEvidence {
    /// The id of the commit.
    pub commit: String,
    /// How the tests from before the work do on its code.
    pub old_tests: OldTests,
    /// How its new and changed tests do on the code from before the work.
    pub new_tests: NewTests,
    /// How its check does with a test that must fail.
    pub planted_test: PlantedTest,
    /// The files with existing tests, or with their set-up, that it has changed.
    pub changed_tests: Vec<String>,
    /// The changed files in which tests and code cannot be told apart.
    pub shared_files: Vec<String>,
    /// The line that says why the old tests fail.
    pub old_failure: Option<String>,
    /// The lines of their output around that one. Values that look secret are masked.
    pub old_output: Vec<String>,
    /// Whether the check was seen to fail before the work.
    pub is_base_red: bool,
    /// Why something is not known.
    pub uncertainty: Option<Uncertainty>,
}

/// How the tests from before a piece of work do on its code.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OldTests {
    /// It has changed none of them.
    #[default]
    Unchanged,
    /// It has changed some, and also passes without those changes.
    Pass,
    /// It passes only with its changes to them.
    Fail,
    /// No experiment could tell.
    #[serde(other)]
    NotKnown,
}

/// How the new and changed tests of a piece of work do on the code from before it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum NewTests {
    /// It has no new test.
    #[default]
    None,
    /// They fail without it.
    FailWithout,
    /// They pass without it too, or the check does not run them.
    PassWithout,
    /// It changes no code for them to test.
    OnlyTests,
    /// It changes only documentation.
    OnlyDocumentation,
    /// No experiment could tell.
    #[serde(other)]
    NotKnown,
}

/// How the check of a piece of work does with a test that must fail.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PlantedTest {
    /// The work changes only documentation.
    #[default]
    NotNeeded,
    /// The check fails, as it should.
    Fails,
    /// The check passes, although the same test fails it on the base.
    Passes,
    /// There was no place for such a test, the check does not run it on the base either, or a run was inconclusive.
    #[serde(other)]
    NotKnown,
}

/// Why an experiment has no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Uncertainty {
    /// Tests and code share a file.
    SharedFile,
    /// The check also fails on the base.
    RedBase,
    /// The check has both failed and passed on the work.
    Flaky,
    /// No test has failed, but the check demands more coverage.
    Coverage,
    /// The check took longer than its timeout.
    TimedOut,
    /// The check was killed.
    Interrupted,
    /// The setup command has failed in a fresh worktree.
    SetupFailed,
    /// The check may have seen other code than the experiment's, such as a stale build.
    OtherCode,
    /// The worktree could not be prepared, or the check could not be started.
    #[serde(other)]
    NotRun,
}

/// Which kinds of files a piece of work has changed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Touched {
    /// Existing tests, and the set-up of all tests.
    pub old_tests: Vec<String>,
    /// New files of tests. A mock that leaks from one changes what the others do.
    pub new_files: Vec<String>,
    /// Files whose tests have changed, and that also hold code.
    pub shared_files: Vec<String>,
    /// Whether it has added or changed a test or its data.
    pub has_new_tests: bool,
    /// Whether it has changed anything but tests and documentation.
    pub has_code: bool,
}

impl Touched {
    pub fn is_only_documentation(&self) -> bool {
        !self.has_code && !self.has_new_tests && self.old_tests.is_empty()
    }

    /// Whether the old tests on the new code differ from the work, and may fail.
    pub fn may_affect_old_tests(&self) -> bool {
        !self.old_tests.is_empty() || self.has_code && !self.new_files.is_empty()
    }

    /// Whether it changes both tests and code. If not, running its tests on the old code shows nothing.
    pub fn has_tests_for_code(&self) -> bool {
        self.has_new_tests && self.has_code
    }
}

/// How one run of the check has ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum Trial {
    Passed,
    Failed(FailedTrial),
    Inconclusive(Uncertainty),
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct FailedTrial {
    pub cause: Option<String>,
    pub excerpt: Vec<String>,
    /// Whether the output has the message of the planted test.
    pub shows_planted_test: bool,
}

/// The runs that were made.
#[derive(Debug, Clone, Default)]
pub(crate) struct Trials {
    pub old_tests: Option<Trial>,
    pub new_tests: Option<Trial>,
    pub planted: Option<Trial>,
    pub planted_on_base: Option<Trial>,
    pub base: Option<Trial>,
}

impl Trials {
    /// Whether the conclusion depends on how the check does on the plain base.
    pub fn need_base(&self) -> bool {
        let has_failed = |trial: &Option<Trial>| matches!(trial, Some(Trial::Failed(_)));
        has_failed(&self.old_tests)
            || has_failed(&self.new_tests)
            || matches!(&self.planted_on_base, Some(Trial::Failed(it)) if !it.shows_planted_test)
    }
}

/// Says no more than the trials have shown. The failure of a flaky check shows nothing.
pub(crate) fn conclude(mut touched: Touched, trials: Trials, is_flaky: bool) -> TestEvidence {
    let has_shared = !touched.shared_files.is_empty();
    let has_failed = matches!(trials.old_tests, Some(Trial::Failed(_)));
    // Blame the new files only if the base passes: a check that names one of them also fails without it.
    if touched.old_tests.is_empty() && has_failed && trials.base == Some(Trial::Passed) {
        touched.old_tests = touched.new_files.clone();
    }
    let old_tests = match trials.old_tests.as_ref().filter(|_| !touched.old_tests.is_empty()) {
        Some(Trial::Failed(_)) if is_flaky => Err(Uncertainty::Flaky),
        Some(Trial::Failed(_)) => Ok(OldTests::Fail),
        Some(Trial::Inconclusive(why)) => Err(*why),
        Some(Trial::Passed) | None if has_shared => Err(Uncertainty::SharedFile),
        Some(Trial::Passed) => Ok(OldTests::Pass),
        None => Ok(OldTests::Unchanged),
    };
    let new_tests = match (&trials.new_tests, &trials.base) {
        (Some(Trial::Failed(_)), _) if is_flaky => Err(Uncertainty::Flaky),
        (Some(Trial::Failed(_)), Some(Trial::Passed)) => Ok(NewTests::FailWithout),
        (Some(Trial::Failed(_)), Some(Trial::Failed(_))) => Err(Uncertainty::RedBase),
        (Some(Trial::Failed(_)), None) => Err(Uncertainty::NotRun),
        (Some(Trial::Failed(_)), Some(Trial::Inconclusive(why)))
        | (Some(Trial::Inconclusive(why)), _) => Err(*why),
        (Some(Trial::Passed) | None, _) if has_shared => Err(Uncertainty::SharedFile),
        (Some(Trial::Passed), _) => Ok(NewTests::PassWithout),
        (None, _) if touched.is_only_documentation() => Ok(NewTests::OnlyDocumentation),
        (None, _) if touched.has_new_tests => Ok(NewTests::OnlyTests),
        (None, _) => Ok(NewTests::None),
    };
    let planted_test = match (&trials.planted, &trials.planted_on_base) {
        _ if touched.is_only_documentation() => PlantedTest::NotNeeded,
        (Some(Trial::Failed(_)), _) => PlantedTest::Fails,
        // A base that is red anyway shows nothing, unless its output has that very test.
        (Some(Trial::Passed), Some(Trial::Failed(failure)))
            if failure.shows_planted_test || trials.base == Some(Trial::Passed) && !is_flaky =>
        {
            PlantedTest::Passes
        }
        _ => PlantedTest::NotKnown,
    };

    let failure = match trials.old_tests {
        Some(Trial::Failed(failure)) if old_tests == Ok(OldTests::Fail) => failure,
        _ => FailedTrial::default(),
    };
    TestEvidence {
        commit: String::new(),
        old_tests: old_tests.unwrap_or(OldTests::NotKnown),
        new_tests: new_tests.unwrap_or(NewTests::NotKnown),
        planted_test,
        changed_tests: touched.old_tests,
        shared_files: touched.shared_files,
        old_failure: failure.cause,
        old_output: failure.excerpt,
        is_base_red: matches!(trials.base, Some(Trial::Failed(_))),
        uncertainty: old_tests.err().or(new_tests.err()),
    }
}

impl TestEvidence {
    /// For work on which no experiment could be made.
    pub(crate) fn not_known(why: Uncertainty) -> TestEvidence {
        TestEvidence {
            old_tests: OldTests::NotKnown,
            new_tests: NewTests::NotKnown,
            planted_test: PlantedTest::NotKnown,
            uncertainty: Some(why),
            ..TestEvidence::default()
        }
    }

    /// Whether the work should be reviewed first: its check can no longer fail, or it passes only with its changes to tests.
    pub fn is_marked(&self) -> bool {
        self.planted_test == PlantedTest::Passes || self.may_need_changed_tests()
    }

    fn may_need_changed_tests(&self) -> bool {
        match (self.old_tests, self.uncertainty) {
            (OldTests::Fail, _) => true,
            (OldTests::Unchanged | OldTests::Pass, _) => false,
            (OldTests::NotKnown, Some(Uncertainty::SharedFile | Uncertainty::Coverage)) => false,
            // An old test that hangs on the new code, for example.
            (OldTests::NotKnown, _) => !self.changed_tests.is_empty(),
        }
    }

    /// The finding that matters most, such as `its new tests fail without it`. Work that changes only documentation has none.
    pub fn in_words(&self) -> Option<String> {
        if self.planted_test == PlantedTest::Passes {
            return Some(CANNOT_FAIL.into());
        }
        if self.is_marked() {
            return self.of_old_tests();
        }
        let reason = self.reason();
        let proof = match self.new_tests {
            NewTests::None => "no new test",
            NewTests::FailWithout => "its new tests fail without it",
            NewTests::PassWithout => "its new tests pass without it too",
            NewTests::OnlyTests => "it changes only tests",
            NewTests::OnlyDocumentation => return None,
            NewTests::NotKnown => return Some(format!("not known what its tests prove: {reason}")),
        };
        Some(match self.old_tests {
            OldTests::NotKnown if self.uncertainty == Some(Uncertainty::SharedFile) => {
                format!("{proof}; not known whether the old ones pass: {reason}")
            }
            _ => proof.into(),
        })
    }

    /// [That finding](Self::in_words), and then what else the experiments have shown.
    pub fn findings(&self) -> Vec<String> {
        let mut findings = Vec::from_iter(self.in_words());
        let is_told = self.uncertainty == Some(Uncertainty::SharedFile) && !self.is_marked();
        let old_tests = self.of_old_tests().filter(|words| !is_told && !findings.contains(words));
        findings.extend(old_tests);
        findings.extend(
            match self.planted_test {
                PlantedTest::NotNeeded => None,
                PlantedTest::Fails => Some("a planted test fails the check, as it should"),
                PlantedTest::Passes => {
                    Some("a planted test that fails the check on the base passes with this work")
                }
                PlantedTest::NotKnown => Some("not known whether the check can still fail"),
            }
            .map(String::from),
        );
        findings
    }

    fn of_old_tests(&self) -> Option<String> {
        let files = listed(&self.changed_tests)?;
        Some(match self.old_tests {
            OldTests::Unchanged => return None,
            OldTests::Pass => format!("it also passes without its changes to {files}"),
            OldTests::Fail if self.is_base_red => {
                format!("passes only with its changes to {files}; the check also failed before it")
            }
            OldTests::Fail => format!("passes only with its changes to {files}"),
            OldTests::NotKnown => format!(
                "not known whether it passes without its changes to {files}: {}",
                self.reason()
            ),
        })
    }

    fn reason(&self) -> String {
        match self.uncertainty {
            Some(Uncertainty::SharedFile) => {
                let files = listed(&self.shared_files).unwrap_or_default();
                return format!("tests and code share {files}");
            }
            Some(Uncertainty::RedBase) => "the check also failed before it",
            Some(Uncertainty::Flaky) => "the check is flaky",
            Some(Uncertainty::Coverage) => "no test failed, but the coverage was too low",
            Some(Uncertainty::TimedOut) => "an experiment timed out",
            Some(Uncertainty::Interrupted) => "an experiment was killed",
            Some(Uncertainty::SetupFailed) => "the setup of an experiment failed",
            Some(Uncertainty::OtherCode) => "an experiment may have tested other code",
            Some(Uncertainty::NotRun) | None => "an experiment could not be run",
        }
        .into()
    }
}
