//! On our own stores an ended task never changes, and every lease has an expiry.

use leasehold::internal::domain::status::Status;
use leasehold::internal::domain::transition::Principal;
use leasehold::internal::store::ops::{ClaimOutcome, Counted, ExpiredLease, Reap};
use testkit::places::{Engine, Place, Raw, engines};

use crate::store::kit::{change, claim, snapshot, store};

const ENDED: [Status; 5] =
    [Status::Completed, Status::Failed, Status::TimedOut, Status::Skipped, Status::Cancelled];

/// Inserts one task for each terminal status. The status is also the id.
fn insert_ended_tasks(raw: &mut Raw) {
    for status in ENDED {
        raw.run(&format!(
            "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, ended_at, exit_code,
                leased_by, lease_expires_at, lease_attempts, queued_at)
             VALUES ('{status}', '{{}}', 'agent', '{{}}', '{status}', 0, 0, 9, 0, 'w', 5.5, 1, 0)"
        ));
    }
}

#[test]
fn no_call_changes_an_ended_task() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut queue = place.queue();
        let mut store = store(&place);
        let mut raw = place.raw();
        insert_ended_tasks(&mut raw);
        let before = snapshot(&mut raw);
        for status in ENDED {
            let id = status.as_str();
            assert_eq!(store.write(&claim(id, None, "x", "f")).unwrap(), ClaimOutcome::Lost);
            let seen = ExpiredLease {
                task_id: id.into(),
                lease_expires_at: 5.5,
                lease_attempts: 1,
                claimed_at: None,
                leased_by: None,
            };
            let counted = Counted::Attempts;
            let reap =
                Reap { seen, counted, max_attempts: 3, at: 100.0, transition_id: "f".into() };
            assert_eq!(store.write(&reap).unwrap(), None);
            assert!(!queue.cancel_task(id, &Principal::operator("test")).unwrap());
            for to in Status::ALL {
                for from in [None, Some(Status::Queued), Some(Status::Running), Some(status)] {
                    let outcome = store.write(&change(id, from, to, "f")).unwrap();
                    assert!(!outcome.is_ok_and(|outcome| outcome.is_applied()), "{id} to {to}");
                }
            }
        }
        assert_eq!(queue.reap_expired_leases(Some(1e9)).unwrap(), Default::default());
        assert_eq!(snapshot(&mut raw), before, "{engine:?}");
    }
}

#[test]
fn raw_sql_cannot_change_an_ended_task_but_may_delete_it() {
    for engine in engines() {
        let place = Place::with_store(engine);
        let mut raw = place.raw();
        insert_ended_tasks(&mut raw);
        let before = snapshot(&mut raw);
        for status in ENDED {
            for set in [
                "status = 'queued'",
                "status = status",
                "ended_at = 10",
                "ended_at = NULL",
                "exit_code = 1",
                "leased_by = NULL",
                "lease_expires_at = 7",
                "lease_attempts = 2",
                "updated_at = 3, status = 'running'",
            ] {
                let sql = format!("UPDATE schedule_runs SET {set} WHERE id = '{status}'");
                let error = raw.try_run(&sql).expect_err(&sql);
                assert!(error.to_string().contains("a terminal run never changes"), "{error}");
            }
            let upsert = format!(
                "INSERT INTO schedule_runs SELECT * FROM schedule_runs WHERE id = '{status}' ON CONFLICT (id) DO UPDATE SET status = 'queued'"
            );
            let error = raw.try_run(&upsert).expect_err(&upsert);
            assert!(error.to_string().contains("a terminal run never changes"), "{error}");
        }
        assert_eq!(snapshot(&mut raw), before, "{engine:?}");
        // lionagi's retention makes these two changes.
        raw.run("UPDATE schedule_runs SET chain_parent_id = NULL, updated_at = 11");
        raw.run("DELETE FROM schedule_runs WHERE status = 'completed'");
    }
}

#[test]
fn the_table_itself_refuses_a_lease_without_an_expiry() {
    for engine in engines() {
        let place = Place::with_store(engine);
        store(&place).write(&crate::store::kit::submit("r")).unwrap();
        let mut raw = place.raw();
        let invalid: &[&str] = match engine {
            Engine::Sqlite => &["9e999", "-9e999"],
            Engine::Postgres => &["'NaN'", "'Infinity'", "'-Infinity'"],
        };
        for value in invalid {
            for sql in [
                format!("UPDATE schedule_runs SET lease_expires_at = {value}"),
                format!(
                    "INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, fired_at, created_at, lease_expires_at)
                     VALUES ('x', '{{}}', 'agent', '{{}}', 0, 0, {value})"
                ),
            ] {
                let error = raw.try_run(&sql).expect_err(&sql);
                assert!(error.to_string().to_lowercase().contains("check"), "{error}");
            }
        }
        for value in ["0", "-1", "1.7976931348623157e308", "NULL"] {
            raw.run(&format!("UPDATE schedule_runs SET lease_expires_at = {value}"));
        }
    }
}
