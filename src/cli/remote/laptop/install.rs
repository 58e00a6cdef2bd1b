//! Checks that a box has leasehold, and installs it if needed. The box gets a copy of this program, or the right one from a release.

use std::fs::File;
use std::io::{self, IsTerminal, stderr, stdin};
use std::process::Stdio;

use leasehold::internal::domain::build::{Build, VERSION};
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::os::IS_CLIENT;

use super::connection::{Problem, probe};
use super::release;
use super::ssh::Ssh;
use crate::cli::link::messages::Greeting;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::user::user;

const DESTINATION: &str = "~/.local/bin/leasehold";
const OTHER_WAYS: &str =
    "name the directory or URL of a release with --release, or install leasehold there yourself";
/// The new program takes its place only if it is complete and runs there.
const COPY: &str = r#"mkdir -p "$HOME/.local/bin" && cd "$HOME/.local/bin" && cat >leasehold.new && test $(wc -c <leasehold.new) = $size && chmod 755 leasehold.new && ./leasehold.new --version && mv leasehold.new leasehold || { rm -f leasehold.new; exit 1; }"#;

/// Makes sure that the box has a program that works with this one. `may_copy` saves the question.
pub(super) fn provide(host: &str, may_copy: bool, release: Option<&str>) -> Result<(), Failure> {
    let found = probe(host)?;
    let own = Build::current();
    let state = match &found {
        Ok(Greeting { version, committed_at, .. }) => {
            let mut theirs = own.clone();
            (theirs.version, theirs.committed_at) = (version.clone(), *committed_at);
            if !is_replaced(&theirs, &own, may_copy, release.is_some()) {
                return out::print(&format!("{host} has leasehold {version}\n"));
            }
            let which = if theirs.is_older_than(&own) { "the older" } else { "another build of" };
            format!("{host} has {which} leasehold {version}")
        }
        Err(Problem::Missing) => format!("leasehold is not installed on {host}"),
        Err(Problem::Older) => format!("the leasehold on {host} is too old for this one"),
        Err(problem @ (Problem::Unreachable(_) | Problem::Refused(_))) => {
            let problem = problem.in_words(host);
            return Err(Failure::Refused(format!(
                "{problem}; `ssh {}` must work first",
                quoted(host)
            )));
        }
        Err(problem) => return Err(Failure::Refused(problem.in_words(host))),
    };
    let system = run(host, "uname -sm", None)?;
    let advice = match Source::choose(&system, release) {
        Err(advice) => advice,
        Ok(source) => {
            let what = match &source {
                Source::Own => "this program".into(),
                Source::Release(place) => {
                    format!("the program for {system} from {}", masked(place))
                }
            };
            let question = format!("{state}. Copy {what} to {DESTINATION} there?");
            let can_ask = stdin().is_terminal() && stderr().is_terminal();
            if may_copy || can_ask && user().confirm(&question)? {
                return copy(host, &system, &source);
            }
            format!("add --install to copy {what} to {DESTINATION} there")
        }
    };
    match found {
        Ok(_) => {
            failure::warn(&format!("{state}; {advice}"));
            Ok(())
        }
        Err(_) => Err(Failure::Refused(format!("{state}; {advice}"))),
    }
}

/// Whether the box should get this build. A newer one always stays.
fn is_replaced(theirs: &Build, own: &Build, may_copy: bool, has_release: bool) -> bool {
    // Builds without a commit cannot be told apart.
    let may_differ = may_copy && theirs == own && own.committed_at.is_none();
    let is_other_build = has_release && theirs.version != own.version && !own.is_older_than(theirs);
    theirs.is_older_than(own) || may_differ || is_other_build
}

/// Where the program for a box comes from.
enum Source {
    Own,
    /// A directory or a URL.
    Release(String),
}

impl Source {
    /// `system` is the box's, as `uname -sm` prints it. The error is advice.
    fn choose(system: &str, release: Option<&str>) -> Result<Source, String> {
        if !system.starts_with("Linux ") {
            Err(format!("a box must run Linux, and that machine is {system}"))
        } else if let Some(place) = release {
            Ok(Source::Release(place.into()))
        } else if !IS_CLIENT && system == own_system() {
            Ok(Source::Own)
        } else {
            release::remembered().map(Source::Release).ok_or_else(|| {
                format!("this program cannot serve a box with {system}, so {OTHER_WAYS}")
            })
        }
    }
}

fn copy(host: &str, system: &str, source: &Source) -> Result<(), Failure> {
    let program = match source {
        Source::Own => File::open(std::env::current_exe()?)?,
        Source::Release(place) => release::program(place, system)?,
    };
    let script = format!("size={}; {COPY}", program.metadata()?.len());
    out::print(&format!("copying leasehold {VERSION} to {DESTINATION} on {host}\n"))?;
    run(host, &script, Some(program)).map_err(|why| {
        Failure::Refused(format!("the copy failed: {why}; try again, or {OTHER_WAYS}"))
    })?;
    probe(host)?.map(drop).map_err(|problem| Failure::Refused(problem.in_words(host)))
}

/// As `uname -sm` prints it.
fn own_system() -> String {
    let name = rustix::system::uname();
    format!("{} {}", name.sysname().to_string_lossy(), name.machine().to_string_lossy())
}

/// Runs a script on the box, and returns its last line.
fn run(host: &str, script: &str, input: Option<File>) -> io::Result<String> {
    let mut ssh = Ssh::to(host).start(script, Stdio::piped())?;
    if let Some((mut input, mut pipe)) = input.zip(ssh.stdin.take()) {
        std::thread::spawn(move || io::copy(&mut input, &mut pipe));
    }
    let output = ssh.wait_with_output()?;
    let last = |bytes| String::from_utf8_lossy(bytes).lines().last().map(|it| it.trim().to_owned());
    match output.status.success() {
        true => Ok(last(&output.stdout).unwrap_or_default()),
        false => Err(io::Error::other(
            last(&output.stderr).unwrap_or("the connection was closed".into()),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build(version: &str, committed_at: Option<i64>) -> Build {
        let mut build = Build::current();
        (build.version, build.committed_at) = (version.into(), committed_at);
        build
    }

    #[test]
    fn a_named_release_replaces_another_build_unless_that_is_newer() {
        let own = build("0.2.0 (bbbbbbb)", Some(5));
        for (theirs, without_release, with_release) in [
            (build("0.2.0 (aaaaaaa)", Some(4)), true, true),
            (build("0.2.0", None), false, true),
            (own.clone(), false, false),
            (build("0.2.0 (ccccccc)", Some(6)), false, false),
            (build("0.3.0", None), false, false),
        ] {
            let replaced = [false, true].map(|release| is_replaced(&theirs, &own, true, release));
            assert_eq!(replaced, [without_release, with_release], "{theirs:?}");
        }
    }
}
