use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;
use std::time::{Duration, Instant};

use tempfile::TempDir;

use super::*;

fn tokens(all: &[&str]) -> BTreeSet<String> {
    all.iter().map(|token| (*token).to_owned()).collect()
}

/// Takes free locks. Tries again, because a process that another test is just starting holds a copy of each descriptor
/// until its `exec`.
fn taken(locks: &LockDir, all: &[&str]) -> Vec<OwnedFd> {
    let began = Instant::now();
    loop {
        match locks.take(&tokens(all)) {
            Ok(held) => return held,
            Err(token) if began.elapsed() > Duration::from_secs(60) => panic!("{token} is busy"),
            Err(_) => std::thread::sleep(Duration::from_millis(1)),
        }
    }
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o7777
}

#[test]
fn a_lock_is_free_when_the_last_descriptor_is_closed() {
    let dir = TempDir::new().unwrap();
    let locks = LockDir::open(dir.path()).unwrap();
    let held = locks.take(&tokens(&["a", "b"])).unwrap();
    let copy = held[0].try_clone().unwrap();
    assert_eq!(locks.take(&tokens(&["a"])).unwrap_err(), "a");
    assert_eq!(locks.take(&tokens(&["b", "c"])).unwrap_err(), "b");
    taken(&locks, &["c"]);
    drop(held);
    taken(&locks, &["b"]);
    assert_eq!(locks.take(&tokens(&["a"])).unwrap_err(), "a");
    drop(copy);
    taken(&locks, &["a"]);
    assert!(locks.take(&tokens(&[])).unwrap().is_empty());
}

#[test]
fn take_gets_all_locks_or_none() {
    let dir = TempDir::new().unwrap();
    let locks = LockDir::open(dir.path()).unwrap();
    let last = locks.take(&tokens(&["c"])).unwrap();
    assert_eq!(locks.take(&tokens(&["a", "b", "c"])).unwrap_err(), "c");
    assert_eq!(taken(&locks, &["a", "b"]).len(), 2);
    drop(last);
    assert_eq!(taken(&locks, &["a", "b", "c"]).len(), 3);
}

#[test]
fn any_token_can_be_locked() {
    let dir = TempDir::new().unwrap();
    let locks = LockDir::open(&dir.path().join("locks")).unwrap();
    let long = "é/".repeat(5000);
    let odd = tokens(&["..", ".", "../x", "/etc/passwd", "a b\n", &long, &long[2..]]);
    assert_eq!(locks.take(&odd).unwrap().len(), 7);
    assert_eq!(fs::read_dir(dir.path().join("locks")).unwrap().count(), 7);
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}

#[test]
fn look_finds_the_process_that_took_or_inherited_the_lock() {
    let dir = TempDir::new().unwrap();
    let locks = LockDir::open(dir.path()).unwrap();
    let asleep = |file: OwnedFd| Command::new("sleep").arg("300").stdin(file).spawn().unwrap();
    // This process has the file open, but does not hold the lock.
    let mut bystander = asleep(locks.file("gpu").unwrap());
    let held = taken(&locks, &["gpu"]).remove(0);
    let me = i32::try_from(std::process::id()).unwrap();
    let taker = locks.look("gpu", None);
    assert_eq!(taker.holder().map(|holder| holder.pid), Some(me), "{taker}");
    let mut child = asleep(held.try_clone().unwrap());
    assert_eq!(locks.look("gpu", taker.holder()), taker);
    drop(held);
    // `/proc/locks` still names this process.
    let expected_holder = Holder { pid: i32::try_from(child.id()).unwrap(), name: "sleep".into() };
    let expected = LockState::Held(Some(expected_holder.clone()));
    let began = Instant::now();
    // A process of another test may have a copy too, until its `exec`.
    let given = loop {
        let given = locks.look("gpu", taker.holder());
        if given == expected || began.elapsed() > Duration::from_secs(60) {
            break given;
        }
    };
    assert_eq!(given.to_string(), format!("held by process {} (sleep)", expected_holder.pid));
    assert_eq!(given, expected);
    for process in [&mut child, &mut bystander] {
        process.kill().unwrap();
        process.wait().unwrap();
    }
    taken(&locks, &["gpu"]);
}

#[test]
fn the_shared_directory_is_writable_for_all_and_others_are_private() {
    let dir = TempDir::new().unwrap();
    let (all, own) = (dir.path().join("all"), dir.path().join("a/b"));
    let locks = LockDir::for_all(&all).unwrap();
    assert_eq!(mode(&all), 0o1777);
    locks.take(&tokens(&["gpu"])).unwrap();
    assert_eq!(mode(&locks.path_of("gpu")), 0o644);
    LockDir::open(&own).unwrap();
    assert_eq!(mode(&own), 0o700);
    // An existing directory keeps its mode.
    fs::set_permissions(&all, fs::Permissions::from_mode(0o1770)).unwrap();
    assert_eq!(LockDir::open(&all).unwrap(), LockDir::for_all(&all).unwrap());
    assert_eq!(mode(&all), 0o1770);
}

#[test]
fn files_are_refused_and_so_is_a_shared_link() {
    let dir = TempDir::new().unwrap();
    let (file, link) = (dir.path().join("file"), dir.path().join("link"));
    fs::write(&file, "").unwrap();
    symlink(dir.path(), &link).unwrap();
    assert!(LockDir::open(&file).is_err());
    assert!(LockDir::open(&file.join("below")).is_err());
    assert!(LockDir::for_all(&file).is_err());
    assert!(LockDir::for_all(&link).is_err());
    assert!(LockDir::open(&link).is_ok());
}

#[test]
fn a_lock_file_that_is_a_link_or_a_pipe_is_unusable() {
    let dir = TempDir::new().unwrap();
    let locks = LockDir::open(dir.path()).unwrap();
    let target = dir.path().join("target");
    fs::write(&target, "").unwrap();
    symlink(&target, locks.path_of("link")).unwrap();
    symlink(dir.path().join("nowhere"), locks.path_of("dangling")).unwrap();
    fs::create_dir(locks.path_of("directory")).unwrap();
    let made = Command::new("mkfifo").arg(locks.path_of("pipe")).status().unwrap();
    assert!(made.success());
    for token in ["link", "dangling", "directory", "pipe"] {
        assert_eq!(locks.take(&tokens(&[token])).unwrap_err(), token);
        let state = locks.look(token, None);
        assert!(matches!(state, LockState::Unusable(_)), "{token}: {state}");
    }
    assert!(!dir.path().join("nowhere").exists());
}

#[test]
fn the_lock_of_an_id_is_free_when_its_last_holder_has_ended() {
    let place = TempDir::new().unwrap();
    let locks = LockDir::open(place.path()).unwrap();
    let held = locks.take_id("a-task").unwrap().unwrap();
    assert!(locks.take_id("a-task").unwrap().is_none());
    assert_eq!(locks.look_at_id("a-task"), LockState::Held(None));
    assert_eq!(locks.look_at_id("another"), LockState::Free, "each id has a lock of its own");
    let other = locks.take_id("another").unwrap();
    assert!(other.is_some());
    assert_eq!(mode(&place.path().join("ids")), 0o666, "every user can lock a byte");

    // A process that inherits the descriptor holds the lock too, as a guardian does.
    let mut child = Command::new("cat").stdin(held.try_clone().unwrap()).spawn().unwrap();
    child.wait().unwrap();
    let mut child = Command::new("sleep").arg("300").stdin(held).spawn().unwrap();
    assert_eq!(locks.look_at_id("a-task"), LockState::Held(None));
    child.kill().unwrap();
    child.wait().unwrap();
    let began = Instant::now();
    while locks.look_at_id("a-task") != LockState::Free {
        assert!(began.elapsed() < Duration::from_secs(60), "the lock is still held");
        std::thread::sleep(Duration::from_millis(1));
    }
}

#[test]
fn tokens_and_gpus_stay_locked_after_the_directory_is_deleted() {
    let place = tempfile::tempdir().unwrap();
    let dir = LockDir::open(&place.path().join("locks")).unwrap();
    let tokens = std::collections::BTreeSet::from(["token".to_owned()]);
    let (_token, gpu) = (dir.take_with_backup(&tokens).unwrap(), dir.byte_locks().unwrap());
    assert!(gpu.take("gpu 0").unwrap());
    std::fs::remove_dir_all(dir.path()).unwrap();
    assert_eq!(dir.take_with_backup(&tokens).unwrap_err(), "token");
    assert!(dir.share("token").unwrap().is_none());
    assert!(!dir.byte_locks().unwrap().take("gpu 0").unwrap());
    assert!(dir.byte_locks().unwrap().take("gpu 1").unwrap());
}
