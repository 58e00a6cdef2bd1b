//! Recognizes network file systems, where locks and shared memory are unreliable.

use std::path::Path;

use rustix::fs::{major, minor, stat, statfs};

use super::procfs::mounts;

/// The type numbers of `statfs`.
const NETWORK: [(u32, &str); 15] = [
    (0x6969, "NFS"),
    (0x517b, "SMB"),
    (0xff53_4d42, "CIFS"),
    (0xfe53_4d42, "SMB2"),
    (0x0102_1997, "9P"),
    (0x00c3_6400, "Ceph"),
    (0x5346_414f, "AFS"),
    (0x6b41_4653, "AFS"),
    (0x7375_7245, "Coda"),
    (0x0bd0_0bd0, "Lustre"),
    (0x4750_4653, "GPFS"),
    (0x1983_0326, "BeeGFS"),
    (0x0116_1970, "GFS2"),
    (0x7461_636f, "OCFS2"),
    (0x786f_4256, "vboxsf"),
];
const FUSE: u32 = 0x6573_5546;
/// Other FUSE file systems may be local, such as those of rootless containers.
const NETWORK_FUSE: [&str; 8] =
    ["sshfs", "rclone", "s3fs", "gcsfuse", "glusterfs", "ceph-fuse", "juicefs", "vmhgfs-fuse"];

/// The name of the network file system that holds `path`, or would hold it once it is created.
pub fn network_name(path: &Path) -> Option<&'static str> {
    let path = std::path::absolute(path).ok()?;
    let (place, kind) = path.ancestors().find_map(|place| Some((place, kind_of(place)?)))?;
    if kind != FUSE {
        return name_of(kind);
    }
    let device = stat(place).ok()?.st_dev;
    let mounts = mounts().ok()?;
    name_of_fuse(&mounts, &format!("{}:{}", major(device), minor(device)))
}

/// Whether `path` is on any FUSE file system.
pub fn is_fuse(path: &Path) -> bool {
    kind_of(path) == Some(FUSE)
}

fn kind_of(path: &Path) -> Option<u32> {
    // The field is signed on some architectures.
    u32::try_from(i128::from(statfs(path).ok()?.f_type) & 0xffff_ffff).ok()
}

fn name_of(kind: u32) -> Option<&'static str> {
    NETWORK.iter().find(|(number, _)| *number == kind).map(|(_, name)| *name)
}

/// A line of `mounts` is `ID PARENT MAJOR:MINOR ... - TYPE SOURCE OPTIONS`.
fn name_of_fuse(mounts: &str, device: &str) -> Option<&'static str> {
    let line = mounts.lines().find(|line| line.split(' ').nth(2) == Some(device))?;
    let kind = line.split_once(" - fuse.")?.1.split(' ').next()?;
    NETWORK_FUSE.into_iter().find(|name| *name == kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_file_systems_are_named_and_local_ones_are_not() {
        assert_eq!(name_of(0x6969), Some("NFS"));
        assert_eq!(name_of(0xef53), None, "ext4");
        assert_eq!(network_name(Path::new("/proc/missing/queue.db")), None);
        let mounts = "1 0 0:50 / / rw - fuse.fuse-overlayfs x rw\n\
                      2 1 0:51 / /far rw shared:1 - fuse.sshfs me@far: rw\n";
        assert_eq!(name_of_fuse(mounts, "0:50"), None);
        assert_eq!(name_of_fuse(mounts, "0:51"), Some("sshfs"));
    }
}
