//! Refuses processes in which a store cannot be used.
//!
//! The kernel drops all locks of a process on a file when the process closes that file once. SQLite therefore remembers which
//! files are open. A second library does not know what the first one has open, and a forked process believes that it holds the
//! locks of its parent.
#![expect(unsafe_code, reason = "only the dynamic linker knows the libraries of a process")]

use std::ffi::{CStr, CString, c_char};
use std::fs;
use std::ptr;
use std::sync::atomic::{AtomicU32, Ordering};

use super::StoreError;

/// The process that has opened a store in SQLite, or 0.
static OPENED_BY: AtomicU32 = AtomicU32::new(0);

/// Call this before SQLite opens a store.
pub(super) fn check() -> Result<(), StoreError> {
    if let Some(library) = second_library() {
        return Err(StoreError::TwoLibraries { library });
    }
    let this = std::process::id();
    match OPENED_BY.compare_exchange(0, this, Ordering::Relaxed, Ordering::Relaxed) {
        Err(other) if other != this => Err(StoreError::Forked),
        _ => Ok(()),
    }
}

/// The process whose threads answer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Process(u32);

impl Process {
    pub fn this() -> Process {
        Process(std::process::id())
    }

    /// A fork copies only the thread that calls it, so nobody would answer in the new process.
    pub fn check(self) -> Result<(), StoreError> {
        if self.0 == std::process::id() { Ok(()) } else { Err(StoreError::Forked) }
    }
}

type Version = unsafe extern "C" fn() -> *const c_char;

/// Returns a library of this process that has another SQLite than the one used here. One that hides its functions is not found.
fn second_library() -> Option<String> {
    // SAFETY: the function has no conditions.
    let ours = unsafe { libsqlite3_sys::sqlite3_libversion() };
    let maps = fs::read("/proc/self/maps").unwrap_or_default();
    let mut files: Vec<&[u8]> = maps
        .split(|byte| *byte == b'\n')
        .filter_map(|line| Some(&line[line.iter().position(|byte| *byte == b'/')?..]))
        .filter(|file| file.windows(3).any(|part| part == b".so"))
        .collect();
    files.dedup();
    let names = files.into_iter().filter_map(|file| CString::new(file).ok());
    // No name means the program itself and the libraries that it was linked with.
    [None].into_iter().chain(names.map(Some)).find_map(|name| other_than(ours, name.as_deref()))
}

fn other_than(ours: *const c_char, library: Option<&CStr>) -> Option<String> {
    let name = library.map_or(ptr::null(), CStr::as_ptr);
    // SAFETY: nothing is loaded, since the library is there already. Each SQLite has this function, which returns the address
    // of a text inside its library. The library stays loaded while the function runs.
    unsafe {
        let handle = libc::dlopen(name, libc::RTLD_LAZY | libc::RTLD_NOLOAD);
        if handle.is_null() {
            return None;
        }
        let function = libc::dlsym(handle, c"sqlite3_libversion".as_ptr());
        let version = (!function.is_null())
            .then(|| std::mem::transmute::<*mut libc::c_void, Version>(function)());
        let other = version.filter(|version| !ptr::eq(*version, ours)).map(|_| {
            let mut place = std::mem::zeroed::<libc::Dl_info>();
            match libc::dladdr(function, &raw mut place) {
                0 => "a library".into(),
                _ => CStr::from_ptr(place.dli_fname).to_string_lossy().into_owned(),
            }
        });
        libc::dlclose(handle);
        other
    }
}

/// Stops SQLite from counting its memory, for which each allocation takes a lock. A host may want those counts, so only the
/// program does this. Call it before any thread is started.
pub fn skip_memory_statistics() {
    // SAFETY: this option takes one number. Once SQLite is in use, the call fails and changes nothing.
    unsafe { libsqlite3_sys::sqlite3_config(libsqlite3_sys::SQLITE_CONFIG_MEMSTATUS, 0_i32) };
}

/// Stops SQLite from locking a connection for each call. Other code of a host may share its connections between threads, so only
/// the program does this. Call it before any thread is started.
pub fn skip_connection_locks() {
    // SAFETY: this option takes no argument, and no type of this crate lets two threads use a connection at once. Once SQLite is
    // in use, the call fails and changes nothing.
    unsafe { libsqlite3_sys::sqlite3_config(libsqlite3_sys::SQLITE_CONFIG_MULTITHREAD) };
}
