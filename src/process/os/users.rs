//! The name of this process's user.

use std::ffi::CStr;
use std::mem::MaybeUninit;
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use rustix::process::getuid;

/// A static program reads only `/etc/passwd`. `getent` also asks LDAP and the other sources that the machine has.
static FROM_GETENT: LazyLock<Option<String>> = LazyLock::new(|| {
    let mut getent = Command::new("getent");
    getent.args(["passwd", &getuid().as_raw().to_string()]).stdin(Stdio::null());
    let entry = String::from_utf8(getent.output().ok()?.stdout).ok()?;
    entry.split_once(':').map(|(name, _)| name.to_owned())
});

/// The name of the user, if the machine knows one.
pub fn user_name() -> Option<String> {
    from_c_library().or_else(|| FROM_GETENT.clone())
}

/// The name of the user, if libpq cannot find it by itself.
#[cfg(feature = "postgres")]
pub(crate) fn name_unknown_to_libpq() -> Option<String> {
    from_c_library().is_none().then(|| FROM_GETENT.clone())?
}

fn from_c_library() -> Option<String> {
    let (mut entry, mut texts) = (MaybeUninit::<libc::passwd>::uninit(), vec![0; 16 << 10]);
    let (user, mut found) = (getuid().as_raw(), std::ptr::null_mut());
    #[expect(unsafe_code, reason = "there is no safe getpwuid")]
    // SAFETY: the call writes only into these buffers. It sets `found` only once the entry is complete, with a name inside `texts`.
    let name = unsafe {
        libc::getpwuid_r(user, entry.as_mut_ptr(), texts.as_mut_ptr(), texts.len(), &raw mut found);
        CStr::from_ptr(found.as_ref()?.pw_name)
    };
    Some(name.to_string_lossy().into_owned())
}
