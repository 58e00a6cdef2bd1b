//! Full disks, read-only disks, and files of other users. A child process mounts each disk in its own mount namespace.

use std::fs;
use std::io::Write;
use std::path::Path;

use diesel::result::QueryResult;
use leasehold::Error;
use leasehold::internal::StateDbExt;
use leasehold::internal::store::ops::{Submit, list_tasks};
use leasehold::internal::store::{AnyConn, Mode, Operation, Store, StoreError, StoreUrl};
use testkit::places::{Engine, Place};
use testkit::skips::skip;

use crate::store::children::command;
use crate::store::kit::{files, open_url, path_of, submit, task, task_ids};

/// The exit code of a child that is not allowed to mount a disk.
const MOUNT_REFUSED: i32 = 77;

/// Starts a child with `role` on a disk of two megabytes that only the child sees.
fn on_a_small_disk(role: &str) {
    let place = Place::new(Engine::Sqlite);
    let mount = format!(
        "mount -t tmpfs -o size=2m tmpfs {dir} || exit {MOUNT_REFUSED}; exec \"$0\" \"$@\"",
        dir = place.dir.path().display()
    );
    run_child(&["unshare", "-m", "sh", "-c", &mount], role, &place);
}

/// Starts a child through the program `wrapper`. Skips the test if the machine does not allow that.
fn run_child(wrapper: &[&str], role: &str, place: &Place) {
    let reason = match command(wrapper, role, &place.url).output() {
        Ok(done) if done.status.success() => return,
        Ok(done) if done.status.code() == Some(MOUNT_REFUSED) || is_refusal(&done.stderr) => {
            String::from_utf8_lossy(&done.stderr).trim().to_owned()
        }
        Ok(done) => panic!(
            "{role}:\n{}{}",
            String::from_utf8_lossy(&done.stdout),
            String::from_utf8_lossy(&done.stderr)
        ),
        Err(error) => format!("{}: {error}", wrapper[0]),
    };
    skip(&format!("{role}: {reason}"));
}

/// Whether the wrapper was not allowed to start the child.
fn is_refusal(stderr: &[u8]) -> bool {
    let text = String::from_utf8_lossy(stderr);
    ["unshare:", "setpriv:"].iter().any(|name| text.starts_with(name))
}

#[test]
fn as_root_writes_to_a_full_disk_fail_until_there_is_room() {
    on_a_small_disk("full disk");
}

#[test]
fn as_root_a_store_on_a_read_only_disk_can_be_read_but_not_written() {
    on_a_small_disk("read-only disk");
}

#[test]
fn as_root_a_file_of_another_user_is_refused_for_writing() {
    let place = Place::new(Engine::Sqlite);
    place.queue().submit_task(&task()).unwrap();
    use std::os::unix::fs::PermissionsExt;
    let allow =
        |path: &Path, mode| fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
    allow(place.dir.path(), 0o755);
    allow(&path_of(&place.url), 0o444);
    let before = files(&place);
    run_child(
        &["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"],
        "not the owner",
        &place,
    );
    assert!(files(&place) == before);
}

fn store(url: &str) -> Store {
    let url = StoreUrl::parse(url).unwrap();
    Store::open(&url, Mode::Write).unwrap()
}

fn assert_one_line(error: &StoreError) {
    assert_eq!(error.to_string().lines().count(), 1, "{error}");
}

/// Submits a small task and then a large one, in one transaction.
struct SmallAndLarge;

impl Operation for SmallAndLarge {
    const NAME: &'static str = "submit two tasks";

    type Output = ();

    fn run(&self, conn: &mut AnyConn) -> QueryResult<()> {
        submit("small").run(conn)?;
        large("large").run(conn).map(drop)
    }
}

fn large(id: &str) -> Submit {
    let mut submit = submit(id);
    submit.spec.args.insert("text".into(), serde_json::json!("x".repeat(100_000)).into());
    submit
}

pub fn write_to_a_full_disk(url: &str) {
    let mut store = store(url);
    store.write(&submit("first")).unwrap();
    let path = path_of(url);
    let ballast = path.with_file_name("ballast");
    let mut file = fs::File::create(&ballast).unwrap();
    while file.write_all(&[0; 4096]).is_ok() {}

    for _ in 0..3 {
        let error = store.write(&SmallAndLarge).expect_err("the disk is full");
        assert!(matches!(error, StoreError::Full { .. }), "{error}");
        assert!(error.is_retryable());
        assert_one_line(&error);
        assert_eq!(task_ids(&mut store), ["first"]);
    }
    let other = format!("sqlite:{}", path.with_file_name("other.db").display());
    let error = open_url(&other, Mode::Write).expect_err("there is no room for another store");
    assert!(matches!(error, StoreError::Full { .. }), "{error}");
    assert_one_line(&error);

    fs::remove_file(ballast).unwrap();
    drop(file);
    store.write(&SmallAndLarge).unwrap();
    assert_eq!(store.read(&list_tasks(vec![], 100)).unwrap().len(), 3);
    open_url(&other, Mode::Write).unwrap().submit_task(&task()).unwrap();
}

pub fn write_to_a_read_only_disk(url: &str) {
    let path = path_of(url);
    store(url).write(&submit("first")).unwrap();
    let dir = path.parent().unwrap();
    let remount = std::process::Command::new("mount").args(["-o", "remount,ro"]).arg(dir).status();
    assert!(remount.unwrap().success());
    let before = fs::read(&path).unwrap();

    let mut reader = open_url(url, Mode::Read).unwrap();
    assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
    for url in [url, &format!("sqlite:{}", path.with_file_name("fresh.db").display())] {
        let error = open_url(url, Mode::Write).expect_err("nothing can be written");
        assert!(matches!(error, StoreError::ReadOnly { .. }), "{error}");
        assert_one_line(&error);
    }
    assert_eq!(reader.read(&list_tasks(vec![], 100)).unwrap().len(), 1);
    assert!(fs::read(&path).unwrap() == before);
    assert_eq!(fs::read_dir(dir).unwrap().count(), 1, "a failed open left files");
}

/// This user can write neither the file nor its directory. The owner may create a write-ahead log at any time, so
/// even a read is not safe and must fail.
pub fn open_as_another_user(url: &str) {
    let error = open_url(url, Mode::Write).expect_err("the file is not writable");
    assert!(matches!(error, StoreError::ReadOnly { .. }), "{error}");
    assert_one_line(&error);
    let read = open_url(url, Mode::Read)
        .map_err(Error::from)
        .and_then(|mut q| q.read(&list_tasks(vec![], 100)));
    let Err(Error::Store(error)) = read else { panic!("{read:?}") };
    assert!(matches!(error, StoreError::Place { .. }), "{error}");
    assert!(error.to_string().contains("check that the directory"), "{error}");
    assert_one_line(&error);
}
