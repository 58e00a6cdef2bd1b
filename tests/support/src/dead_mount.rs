//! A network mount whose server is dead: every call on the mount hangs.

use std::fs::{File, OpenOptions};
use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::{self, JoinHandle};

use rustix::event::{PollFd, PollFlags, poll};
use rustix::time::Timespec;
use tempfile::TempDir;

use crate::skips::skip;

/// The length of a request header. Bytes 8 to 16 are the id of the request.
const HEADER: usize = 40;
/// Large enough for every request.
const BUFFER: usize = 1 << 20;

/// A FUSE file system that reads each request and never answers. A thread that waits for an answer cannot be killed.
pub struct DeadMount {
    dir: TempDir,
    requests: Arc<AtomicUsize>,
    ends: Arc<AtomicBool>,
    server: Option<JoinHandle<()>>,
}

impl DeadMount {
    /// `None`, with a message, if this machine cannot mount a FUSE file system.
    pub fn new() -> Option<DeadMount> {
        let dir = TempDir::new().unwrap();
        let device = OpenOptions::new().read(true).write(true).open("/dev/fuse");
        let mounted = device.ok().filter(|device| {
            let mut mount = Command::new("mount");
            mount.args(["-i", "-t", "fuse", "dead"]).arg(dir.path());
            mount.args(["-o", "fd=0,rootmode=40000,user_id=0,group_id=0"]);
            let mount = mount.stdin(device.try_clone().unwrap()).stderr(Stdio::null()).status();
            mount.is_ok_and(|status| status.success())
        });
        let Some(device) = mounted else {
            skip("no FUSE file system can be mounted here");
            return None;
        };
        let (requests, ends) = (Arc::<AtomicUsize>::default(), Arc::<AtomicBool>::default());
        let (counted, told) = (Arc::clone(&requests), Arc::clone(&ends));
        let server = thread::spawn(move || serve(device, &counted, &told));
        Some(DeadMount { dir, requests, ends, server: Some(server) })
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// How many requests wait for an answer.
    pub fn requests(&self) -> usize {
        self.requests.load(Ordering::SeqCst)
    }
}

impl Drop for DeadMount {
    /// Calls that hang return an error, and an empty directory is left.
    fn drop(&mut self) {
        self.ends.store(true, Ordering::SeqCst);
        let _ = self.server.take().map(JoinHandle::join);
        let _ = Command::new("umount").arg("-l").arg(self.dir.path()).status();
    }
}

fn serve(mut device: File, requests: &AtomicUsize, ends: &AtomicBool) {
    let mut buffer = vec![0; BUFFER];
    let pause = Timespec { tv_sec: 0, tv_nsec: 20_000_000 };
    let mut is_first = true;
    while !ends.load(Ordering::SeqCst) {
        let ready = poll(&mut [PollFd::new(&device, PollFlags::IN)], Some(&pause));
        if !ready.is_ok_and(|ready| ready > 0) {
            continue;
        }
        let Ok(length) = device.read(&mut buffer) else { return };
        if std::mem::take(&mut is_first) {
            let answer = accept(&buffer[..length]);
            device.write_all(&answer).unwrap();
        } else {
            requests.fetch_add(1, Ordering::SeqCst);
        }
    }
}

/// The answer to FUSE_INIT: the requested version, without options.
fn accept(request: &[u8]) -> Vec<u8> {
    const LENGTH: u32 = 16 + 64;
    let mut answer = LENGTH.to_le_bytes().to_vec();
    answer.extend(0_i32.to_le_bytes());
    answer.extend(&request[8..16]);
    // Major and minor version, and how far to read ahead.
    answer.extend(&request[HEADER..HEADER + 12]);
    answer.extend([0; 8]);
    answer.extend(65_536_u32.to_le_bytes());
    answer.resize(LENGTH as usize, 0);
    answer
}
