//! The shared libraries of this process.
#![expect(unsafe_code, reason = "only the dynamic linker knows the libraries of a process")]

use std::ffi::{CStr, CString, c_char};
use std::{fs, ptr};

type Version = unsafe extern "C" fn() -> *const c_char;

/// Returns a library of this process that has another SQLite than the one used here. One that hides its functions is not found.
pub(crate) fn second_sqlite() -> Option<String> {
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
