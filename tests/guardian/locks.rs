//! The lock of an attempt directory, and machine locks.

use std::fs::File;
use std::time::Duration;

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{AttemptDir, DEFAULT_LOG_CAP, StartError};
use rustix::process::Signal;

use super::support::*;

#[test]
fn an_attempt_directory_has_at_most_one_guardian() {
    local(async {
        let place = place();
        let mut guardian = start(&place, &sh(&place, "exec sleep 300")).await;
        let second = sh(&place, "touch $D/second");
        assert!(matches!(try_start(&place, &second).await, Err(StartError::Locked)));
        assert!(place.dir.try_lock_guard().unwrap().is_none());
        assert!(place.dir.clone().remove().is_err(), "a directory with a guardian stays");
        guardian.stop(Duration::ZERO, EndedBy::Stop).unwrap();
        left(&mut guardian).await;
        // An attempt starts its task only once.
        assert!(matches!(try_start(&place, &second).await, Err(StartError::Sealed)));
        assert!(!place.file("second").exists());
        place.dir.clone().remove().unwrap();
        assert!(!place.dir.path().exists());
    });
}

#[test]
fn an_attempt_that_a_worker_gave_up_never_starts() {
    local(async {
        let place = place();
        let spec = sh(&place, "touch $D/started");
        let lock = place.dir.try_lock_guard().unwrap().expect("the lock is free");
        assert!(matches!(try_start(&place, &spec).await, Err(StartError::Sealed)));
        drop(lock);
        assert!(
            matches!(try_start(&place, &spec).await, Err(StartError::Sealed)),
            "the attempt stays sealed"
        );
        assert!(
            place.dir.try_lock_guard().unwrap().is_some(),
            "a sealed attempt can be locked again"
        );
        assert!(!place.file("started").exists());
    });
}

#[test]
fn a_task_does_not_start_while_another_program_holds_its_lock() {
    local(async {
        let place = place();
        let lock = File::open(place.dir.path().join("guard.lock")).unwrap();
        lock.lock().unwrap();
        let spec = sh(&place, "touch $D/started");
        assert!(matches!(try_start(&place, &spec).await, Err(StartError::Locked)));
        assert!(place.dir.try_lock_guard().unwrap().is_none());
        // Closing the file is not enough: a process that a parallel test is starting may have inherited it.
        lock.unlock().unwrap();
        let mut guardian = start(&place, &spec).await;
        guardian.exited().await;
        assert!(place.file("started").exists());
    });
}

#[test]
fn a_task_has_one_directory_per_attempt() {
    let slot = tempfile::tempdir().unwrap();
    let create = |id: &str, attempt| AttemptDir::create(slot.path(), id, attempt, DEFAULT_LOG_CAP);
    let one = create("../x y\n", 1).unwrap();
    assert_eq!(one.path().parent().unwrap(), slot.path().join("runs"));
    // After a restored backup, the same attempt may begin again. Its old guardian must have left.
    let lock = File::open(one.path().join("guard.lock")).unwrap();
    lock.lock().unwrap();
    assert_eq!(create("../x y\n", 1).unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    lock.unlock().unwrap();
    let one = create("../x y\n", 1).unwrap();
    let two = create("../x y\n", 2).unwrap();
    let mut listed = AttemptDir::list(slot.path()).unwrap();
    listed.runs.sort_by_key(AttemptDir::attempt);
    assert_eq!(listed.runs, [one.clone(), two]);
    assert_eq!((one.task_id(), one.attempt()), ("../x y\n", 1));
    // Unfinished and damaged directories are listed, and do not prevent a new attempt.
    std::fs::create_dir(slot.path().join("runs/abc.1")).unwrap();
    std::fs::create_dir(slot.path().join("runs/def.1.new")).unwrap();
    assert_eq!(AttemptDir::list(slot.path()).unwrap().unreadable.len(), 2);
    create("def", 1).unwrap();
    assert_eq!(AttemptDir::list(slot.path()).unwrap().unreadable.len(), 1);
    assert_eq!(AttemptDir::find(slot.path(), "nobody", 1).unwrap(), None);
    assert!(AttemptDir::list(&slot.path().join("no slot")).unwrap().runs.is_empty());
}

/// In a process of its own: a process that a parallel test is starting may inherit the lock for a moment.
#[test]
fn a_machine_lock_is_held_until_the_whole_process_tree_has_ended() {
    alone(|| {
        local(async {
            let place = place();
            let lock = place.file("gpu.lock");
            let is_free = || File::open(&lock).unwrap().try_lock().is_ok();
            let mut spec = sh(
                &place,
                "setsid sh -c 'trap \"\" TERM; echo $$ > $D/away; exec sleep 300' >/dev/null 2>&1 &
                 trap 'exit 3' TERM; while :; do sleep 0.01; done",
            );
            for _ in 0..3 {
                let file = File::create(&lock).unwrap();
                let _ = file.try_lock();
                spec.locks.push(file.into());
            }
            assert!(!is_free());
            let mut guardian = start(&place, &spec).await;
            // This closes the worker's copy of the lock. The guardian has another.
            drop(spec);
            let away = number_in(&place.file("away")).await;
            assert!(!is_free());
            guardian.stop(FAR, EndedBy::Cancel).unwrap();
            gone(&[task_pid(&guardian)]).await;
            assert!(!is_free(), "a descendant still lives");
            assert!(is_alive(away));
            guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
            guardian.exited().await;
            assert_gone(&[away]);
            assert!(is_free(), "still locked when the guardian reports the end");
        });
    });
}

#[test]
fn a_killed_guardian_releases_its_machine_locks() {
    local(async {
        let place = place();
        let lock = place.file("gpu.lock");
        let file = File::create(&lock).unwrap();
        file.lock().unwrap();
        let mut spec = sh(&place, "exec sleep 300");
        spec.locks.push(file.into());
        let guardian = start(&place, &spec).await;
        drop(spec);
        signal(guardian_pid(&guardian), Signal::KILL);
        gone(&[task_pid(&guardian), guardian_pid(&guardian)]).await;
        until_async(|| File::open(&lock).unwrap().try_lock().map_err(|error| error.to_string()))
            .await;
    });
}
