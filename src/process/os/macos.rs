//! All code that only macOS runs. No test reaches it, so keep it small, and let `leasehold doctor` try it.

use std::fs::File;
use std::io;

/// Returns once the file is on the disk. A plain `fsync` leaves it in the drive's cache.
///
/// # Errors
/// It may not be there.
pub fn sync_file(file: &File) -> io::Result<()> {
    use rustix::io::Errno;
    match rustix::fs::fcntl_fullfsync(file) {
        // Network file systems lack the call, and their `fsync` reaches the server.
        Err(Errno::NOTSUP | Errno::NOTTY | Errno::INVAL) => Ok(rustix::fs::fsync(file)?),
        synced => Ok(synced?),
    }
}
