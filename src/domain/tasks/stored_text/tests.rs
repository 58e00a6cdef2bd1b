use super::*;
use crate::domain::tasks::agent_outcome::{AgentOutcome, Declared};
use crate::domain::tasks::ending::{Ending, Execution};
use crate::domain::tasks::merge::MergeRequest;
use crate::domain::work::checked::Checked;

fn check(end: CommandEnd, timeout: f64) -> Unmet {
    Unmet::Check { name: r#""echo "a" b""#.into(), timeout, end }
}

fn problems() -> [(&'static str, Unmet); 6] {
    [
        (r#"the check "echo "a" b" ended with exit code 3"#, check(CommandEnd::Failed(3), 0.0)),
        (r#"the check "echo "a" b" was killed by signal 9"#, check(CommandEnd::Killed(9), 0.0)),
        (
            r#"the check "echo "a" b" took longer than its 1.5 s and was stopped"#,
            check(CommandEnd::TimedOut, 1.5),
        ),
        (
            r#"the check "echo "a" b" cannot be run: no"#,
            check(CommandEnd::Unstarted("no".into()), 0.0),
        ),
        ("conflict markers remain in a.py", Unmet::Markers("a.py".into())),
        (r#"the file "a" is empty"#, Unmet::Other(r#"the file "a" is empty"#.into())),
    ]
}

#[test]
fn the_summaries_of_earlier_releases_are_read() {
    let read = |summary: &str| grounds(Some("[]"), Some(summary));
    for (problem, unmet) in problems() {
        let failure = format!("exit code 0, but the contract is not met: {problem}");
        assert_eq!(read(&failure), Grounds { unmet: Some(unmet.clone()), ..Grounds::default() });
        let hopeless = read(&format!(
            "{failure}; it does not start, so fix it or reply with --check or --setup"
        ));
        assert_eq!((hopeless.unmet.as_ref(), hopeless.is_hopeless), (Some(&unmet), true));
        let retried = read(&format!("failure 1 of 5 ({failure}): next attempt in 2.0 s"));
        assert_eq!((retried.failure, retried.unmet), (Some(failure), Some(unmet)));
    }
    assert_eq!(
        read("exit code 0, but denied: Bash; it deleted a test").attention,
        ["denied: Bash", "it deleted a test"]
    );
    assert_eq!(read("parked: claude: limit reached").closed, ["claude"]);
    assert!(read("cannot start on gpu1: there is no program").is_handed_over);
    assert_eq!(read("task execution completed"), Grounds::default());
}

#[test]
fn stored_grounds_win_over_the_summary() {
    let reasons = ["it ran `a; b`".to_owned(), "denied: Bash".into()];
    let mut ending = Ending::from(Execution::OK).needing_attention(reasons.clone());
    Declared { outcome: AgentOutcome::Done, is_contract_met: true }.attach_to(&mut ending.reason);
    ending.add_attention(vec!["it used --token=abc".into()]);
    let stored = ending.reason.evidence_text();
    let read = grounds(Some(&stored), Some("any words"));
    assert_eq!((&read.attention[..2], &*read.attention[2]), (&reasons[..], "it used --token=***"));
    // As earlier releases read it.
    let [declared]: [Declared; 1] = serde_json::from_str(&stored).unwrap();
    assert_eq!(declared.outcome, AgentOutcome::Done);
}

#[test]
fn a_merge_accepts_only_whole_reasons_that_its_user_has_seen() {
    let list = |reasons: &[&str]| reasons.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>();
    let request = MergeRequest::default().accepting(list(&["a; b", "c"]));
    let of_earlier_release =
        MergeRequest { accepted: Some("a; c".into()), ..MergeRequest::default() };
    for (request, reasons, is_accepted) in [
        (&request, &["c", "a; b"][..], true),
        (&request, &["b"], false),
        (&request, &["c", "d"], false),
        (&of_earlier_release, &["c"], true),
        (&of_earlier_release, &["d"], false),
        (&MergeRequest::default(), &[], true),
        (&MergeRequest::default(), &["a"], false),
    ] {
        assert_eq!(request.accepts(&list(reasons)), is_accepted, "{request:?} {reasons:?}");
    }
}

#[test]
fn stored_texts_keep_their_form() {
    assert_eq!(overlap("a", "running"), "the previous task, a, was still running");
    assert_eq!(backlog(3), "3 of its tasks have not ended");
    assert!(is_overlap(&overlap("a", "running")) && is_overlap(&backlog(3)));
    assert!(is_no_worker("no worker was running at 02:00"));
    assert!(is_unreadable_schedule(&unreadable_schedule("any words".into())));
    for (text, checked) in [
        ("not checked", Checked::Nothing),
        ("check passed", Checked::Passed),
        ("check passed, but a", Checked::Doubted(", but a".into())),
    ] {
        assert_eq!((checked.text(), Checked::parse(text)), (text.into(), checked));
    }
}
