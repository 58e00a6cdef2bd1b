//! Tasks in their own cgroups. These tests are skipped, with a message, where no cgroup can be created.

use std::path::{Path, PathBuf};
use std::time::Duration;

use leasehold::internal::domain::ending::EndedBy;
use leasehold::internal::guardian::{GuardianEnd, GuardianSpec, StartError, kill_leftovers};
use leasehold::internal::process::End;
use leasehold::internal::process::cgroup::delegated;
use rustix::process::Signal;
use testkit::skips::skip;

use super::support::*;

/// The cgroup in which this user may create others.
fn parent() -> Option<PathBuf> {
    let parent = delegated();
    if parent.is_none() {
        skip("this user cannot create a cgroup (version 2)");
    }
    parent
}

fn in_cgroup(parent: &Path, mut spec: GuardianSpec) -> GuardianSpec {
    spec.cgroup = Some(parent.to_owned());
    spec
}

/// The cgroup of the task, even if it is removed by now.
fn cgroup_of(place: &Place) -> PathBuf {
    std::fs::read_link(place.dir.path().join("cgroup")).unwrap()
}

fn members(cgroup: &Path) -> Vec<i32> {
    let list = std::fs::read_to_string(cgroup.join("cgroup.procs")).unwrap_or_default();
    list.lines().map(|pid| pid.parse().unwrap()).collect()
}

#[test]
fn as_root_a_task_has_its_own_cgroup_which_is_removed_with_it() {
    let Some(parent) = parent() else { return };
    local(async {
        let place = place();
        let script = "sleep 300 & echo $! > $D/child; setsid sleep 300 & exec sleep 300";
        let mut guardian = start(&place, &in_cgroup(&parent, sh(&place, script))).await;
        let child = number_in(&place.file("child")).await;
        let cgroup = cgroup_of(&place);
        assert_eq!(cgroup.parent(), Some(parent.as_path()));
        until_async(|| {
            let members = members(&cgroup);
            check(members.len() == 3, format!("{members:?}"))
        })
        .await;
        let members = members(&cgroup);
        assert!(members.contains(&task_pid(&guardian)) && members.contains(&child), "{members:?}");
        assert!(
            !members.contains(&guardian_pid(&guardian)),
            "the guardian must not be killed with its task"
        );
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        assert_eq!(record(left(&mut guardian).await).ended_by, EndedBy::Cancel);
        assert!(!cgroup.exists(), "{cgroup:?}");
    });
}

#[test]
fn as_root_a_fork_bomb_in_a_cgroup_is_ended() {
    let Some(parent) = parent() else { return };
    local(async {
        let place = place();
        // Each process starts others in new sessions and exits, so a list of processes is outdated at once. The bomb stops doubling
        // at 64 processes and rests after 60 generations: root ignores ulimit, and would use up the pids of the whole machine.
        let link = "trap '' TERM
            [ ! -e $D/stop ] || exit
            [ $1 -lt 60 ] || exec sleep 300
            if [ $1 -lt 6 ]; then setsid sh $0 $(($1+1)) & fi
            setsid sh $0 $(($1+1)) & exit";
        std::fs::write(place.file("link"), link).unwrap();
        let script = "sh $D/link 0; exec sleep 300";
        let mut guardian = start(&place, &in_cgroup(&parent, sh(&place, script))).await;
        let cgroup = cgroup_of(&place);
        until_async(|| {
            let members = members(&cgroup).len();
            check(members > 20, format!("{members} members"))
        })
        .await;
        guardian.stop(Duration::ZERO, EndedBy::Cancel).unwrap();
        let end = record(left(&mut guardian).await);
        std::fs::write(place.file("stop"), "").unwrap();
        assert_eq!((end.ended_by, end.unkillable.as_slice()), (EndedBy::Cancel, &[][..]));
        assert!(!cgroup.exists(), "{:?}", members(&cgroup));
    });
}

#[test]
fn as_root_the_cleanup_finds_a_process_that_only_its_cgroup_reveals() {
    let Some(parent) = parent() else { return };
    local(async {
        let place = place();
        // The hidden process has a dead parent, another session and an empty environment.
        let script =
            "setsid sh -c 'env -i /bin/sh -c \"echo \\$\\$ > $0/hidden; exec sleep 300\" & exit' $D
            exec sleep 300";
        let mut guardian = start(&place, &in_cgroup(&parent, sh(&place, script))).await;
        let hidden = number_in(&place.file("hidden")).await;
        let cgroup = cgroup_of(&place);
        signal(guardian_pid(&guardian), Signal::KILL);
        assert_eq!(left(&mut guardian).await, GuardianEnd::Lost);
        gone(&[task_pid(&guardian)]).await;
        assert!(is_alive(hidden));
        let leftovers = kill_leftovers(&place.dir).await.unwrap();
        assert_gone(&[hidden]);
        assert!(leftovers.begun && leftovers.killed >= 1 && leftovers.unkillable.is_empty());
        assert!(!cgroup.exists());
    });
}

#[test]
fn as_root_a_failed_start_leaves_no_cgroup() {
    let Some(parent) = parent() else { return };
    local(async {
        let place = place();
        let path = place.file("broken");
        write_program(&path, "#!/no/such/interpreter\n", 0o755);
        let spec = in_cgroup(&parent, spec(command([path.to_str().unwrap()])));
        let failed = try_start(&place, &spec).await;
        assert!(matches!(failed, Err(StartError::Task(_))), "{failed:?}");
        assert!(!cgroup_of(&place).exists());
    });
}

#[test]
fn a_task_still_runs_when_its_cgroup_cannot_be_created() {
    local(async {
        let (place, stranger) = (place(), tempfile::tempdir().unwrap());
        let mut guardian = start(&place, &in_cgroup(stranger.path(), sh(&place, "exit 7"))).await;
        assert_eq!(record(guardian.exited().await).end, End::Exited(7));
        assert_eq!(std::fs::read_dir(stranger.path()).unwrap().count(), 0);
    });
}
