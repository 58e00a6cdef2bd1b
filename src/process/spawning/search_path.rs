//! Keeps the working directory from choosing a program.
//!
//! An empty or relative element of `PATH` starts at the working directory, which a client may choose. The variable itself is
//! changed, since `#!/usr/bin/env python` and the lines of a script search it too.

use std::collections::HashSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};

use crate::process::TaskCommand;

/// Replaces a `PATH` that is unset or has no absolute element. The default of bash ends with `.`.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const LIBRARY_PATH: &str = "LD_LIBRARY_PATH";

/// The absolute elements of a `PATH`.
pub(crate) fn absolute_only(path: Option<&OsStr>) -> OsString {
    let kept = retain(path.unwrap_or_default(), |element| element.starts_with(b"/"));
    if kept.is_empty() { DEFAULT_PATH.into() } else { kept }
}

/// The absolute elements of this process's `PATH`.
pub(crate) fn own() -> OsString {
    absolute_only(std::env::var_os("PATH").as_deref())
}

/// The `PATH` of a task from another host. The submitter's own directories come first, since the hosts may share them. The system's
/// must not hide the worker's programs.
pub(crate) fn across_hosts(submitters: &str, workers: &str) -> String {
    let is_systems = |element: &&str| {
        let element = element.trim_end_matches('/');
        DEFAULT_PATH.split(':').any(|directory| directory == element)
    };
    let (system, own): (Vec<&str>, Vec<&str>) = submitters.split(':').partition(is_systems);
    let (all, mut seen) = (own.into_iter().chain(workers.split(':')).chain(system), HashSet::new());
    all.filter(|element| seen.insert(*element)).collect::<Vec<_>>().join(":")
}

fn retain(list: &OsStr, keep: impl Fn(&[u8]) -> bool) -> OsString {
    let elements = list.as_bytes().split(|byte| *byte == b':');
    let kept: Vec<&[u8]> = elements.filter(|element| keep(element)).collect();
    OsString::from_vec(kept.join(&b':'))
}

impl TaskCommand {
    /// The value that the process gets for a variable.
    pub(crate) fn variable(&self, name: &str) -> Option<OsString> {
        let set = self.env.iter().rfind(|(set, _)| set == name).map(|(_, value)| value.clone());
        set.or_else(|| std::env::var_os(name).filter(|_| self.inherit.admits(name.as_ref())))
    }

    /// Removes what starts at the working directory from `PATH`. `LD_LIBRARY_PATH=/opt/lib:$UNSET` would let that directory replace
    /// the C library, so its empty elements go too.
    pub(crate) fn confine_search(&mut self) {
        let path = absolute_only(self.variable("PATH").as_deref());
        self.env.push(("PATH".into(), path));
        if let Some(libraries) = self.variable(LIBRARY_PATH) {
            let libraries = retain(&libraries, |element| !element.is_empty());
            self.env.push((LIBRARY_PATH.into(), libraries));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_absolute_elements_stay() {
        for (path, kept) in [
            (Some("/a b:/c"), "/a b:/c"),
            (Some(":/a::.:bin:./x:../y:~/bin:/c:"), "/a:/c"),
            (Some("."), DEFAULT_PATH),
            (Some(""), DEFAULT_PATH),
            (None, DEFAULT_PATH),
        ] {
            assert_eq!(absolute_only(path.map(OsStr::new)), kept, "{path:?}");
        }
    }
}
