//! The disk is full at the commit.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use leasehold::internal::store::StoreError;
use testkit::places::{Engine, Place};
use testkit::small_disk::SmallDisk;

use crate::group_commit::operation::Op;
use crate::group_commit::support::{TestStore, all_done, open};

/// Writes to a file until the disk is full.
fn fill(path: &Path) {
    let mut file = File::create(path).unwrap();
    for size in [65536, 4096, 1] {
        while file.write_all(&vec![0; size]).is_ok() {}
    }
}

#[test]
fn no_operation_is_reported_as_done_when_the_commit_finds_a_full_disk() {
    let Some(disk) = SmallDisk::new(4) else { return };
    let filler = disk.path().join("filler");
    let mut place = Place::new(Engine::Sqlite);
    place.url = format!("sqlite:{}", disk.path().join("queue.db").display());
    let mut bench = TestStore::at(place);
    for count in [5, 1] {
        fill(&filler);
        let ops: Vec<Op> = (0..count).map(|i| Op::write(format!("full-{count}-{i}"))).collect();
        // The log of SQLite may still have some room, so the first rounds may succeed. `run` checks their answers.
        let mut rounds: Vec<_> = (0..20)
            .map(|round| {
                let renamed = |op: &Op| Op::write(format!("{}-{round}", op.key));
                bench.run(&ops.iter().map(renamed).collect::<Vec<_>>())
            })
            .collect();
        let last = rounds.pop().unwrap();
        assert!(
            last.iter().all(|answer| matches!(answer, Err(StoreError::Full { .. }))),
            "{last:?}"
        );
        std::fs::remove_file(&filler).unwrap();
        let again: Vec<Op> = ops.iter().map(|op| Op::write(format!("{}-again", op.key))).collect();
        assert!(all_done(&bench.run(&again)));
        bench.assert_works(&format!("after-{count}"));
    }
    drop(open(&bench.place.url));
}
