use super::*;

/// `touched` has `o` for old tests, `a` for added files, `n` for new tests, `c` for code, `s` for a shared file and `f` for a flaky check. `trials` has a
/// letter for the old tests, the new tests, the planted test, that on the base, and the base: Passed, Failed, failed with the
/// planted test's Message, too little Coverage, or Timed out.
fn evidence(touched: &str, trials: &str) -> TestEvidence {
    let files = |letter, name: &str| Vec::from_iter(touched.contains(letter).then(|| name.into()));
    let mut trials = trials.chars().map(|letter| match letter {
        'P' => Some(Trial::Passed),
        'F' | 'M' => Some(Trial::Failed(FailedTrial {
            cause: Some("9 != 6".into()),
            shows_planted_test: letter == 'M',
            ..FailedTrial::default()
        })),
        'C' => Some(Trial::Inconclusive(Uncertainty::Coverage)),
        'T' => Some(Trial::Inconclusive(Uncertainty::TimedOut)),
        _ => None,
    });
    let [old_tests, new_tests, planted, planted_on_base, base] =
        std::array::from_fn(|_| trials.next().unwrap());
    conclude(
        Touched {
            old_tests: files('o', "t.py"),
            new_files: files('a', "new.py"),
            shared_files: files('s', "lib.rs"),
            has_new_tests: touched.contains('n'),
            has_code: touched.contains('c'),
        },
        Trials { old_tests, new_tests, planted, planted_on_base, base },
        touched.contains('f'),
    )
}

#[test]
fn a_result_says_what_was_seen() {
    for (touched, trials, expected) in [
        ("", "-----", ""),
        ("c", "--M--", "no new test"),
        ("n", "--M--", "it changes only tests"),
        ("nc", "-FM-P", "its new tests fail without it"),
        ("onc", "PFM-P", "its new tests fail without it"),
        ("nc", "-PM--", "its new tests pass without it too"),
        ("nc", "-FM-F", "not known what its tests prove: the check also failed before it"),
        ("nc", "-FM-T", "not known what its tests prove: an experiment timed out"),
        ("ncf", "-FM-P", "not known what its tests prove: the check is flaky"),
        ("sc", "--M--", "not known what its tests prove: tests and code share lib.rs"),
        ("snc", "-PM--", "not known what its tests prove: tests and code share lib.rs"),
        (
            "snc",
            "-FM-P",
            "its new tests fail without it; not known whether the old ones pass: tests and code share lib.rs",
        ),
        ("onc", "FFM-P", "! passes only with its changes to t.py"),
        ("on", "F-M-F", "! passes only with its changes to t.py; the check also failed before it"),
        (
            "onc",
            "TFM-P",
            "! not known whether it passes without its changes to t.py: an experiment timed out",
        ),
        ("onc", "CFM-P", "its new tests fail without it"),
        ("anc", "PFM-P", "its new tests fail without it"),
        ("anc", "TFM-P", "its new tests fail without it"),
        ("anc", "FPM-P", "! passes only with its changes to new.py"),
        ("anc", "FFM-F", "not known what its tests prove: the check also failed before it"),
        ("c", "--PFP", "! the check can no longer fail"),
        ("c", "--PM-", "! the check can no longer fail"),
        ("c", "--PFF", "no new test"),
        ("c", "--PP-", "no new test"),
        ("c", "--PT-", "no new test"),
        ("cf", "--PFP", "no new test"),
    ] {
        let evidence = evidence(touched, trials);
        let mark = if evidence.is_marked() { "! " } else { "" };
        let words = evidence.in_words().unwrap_or_default();
        assert_eq!(format!("{mark}{words}"), expected, "{touched} {trials}");
    }
}

#[test]
fn only_a_failure_that_counts_is_quoted() {
    assert_eq!(evidence("onc", "FFM-P").old_failure.as_deref(), Some("9 != 6"));
    assert_eq!(evidence("oncf", "FFM-P").old_failure, None);
}

#[test]
fn the_findings_of_a_later_version_are_not_known() {
    let stored = r#"{"old_tests": "later", "uncertainty": "later", "more": 1}"#;
    let evidence: TestEvidence = serde_json::from_str(stored).unwrap();
    assert_eq!(evidence.old_tests, OldTests::NotKnown);
}
