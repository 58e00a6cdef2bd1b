//! Rebuilds the crate when its embedded migrations change, and identifies the commit that is built.

use std::path::Path;
use std::process::Command;
use std::{env, fs};

fn main() {
    println!("cargo:rerun-if-changed=migrations");
    println!("cargo:rerun-if-env-changed=LEASEHOLD_COMMIT");
    let found =
        env::var("LEASEHOLD_COMMIT").ok().or_else(packaged_commit).or_else(checked_out_commit);
    let found = found.unwrap_or_default();
    let (commit, time) = found.split_once(' ').unwrap_or((&found, ""));
    let suffix = if commit.is_empty() { String::new() } else { format!(" ({commit:.7})") };
    println!("cargo:rustc-env=BUILD_VERSION={}{suffix}", env!("CARGO_PKG_VERSION"));
    println!("cargo:rustc-env=BUILD_COMMIT_TIME={time}");
}

/// The commit that `cargo package` has recorded.
fn packaged_commit() -> Option<String> {
    let info = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    info.split_once("\"sha1\"")?.1.split('"').nth(1).map(str::to_owned)
}

/// The hash and the Unix time of HEAD.
fn checked_out_commit() -> Option<String> {
    // In a vendored copy, git would report the commit of the enclosing project.
    if !Path::new(".git").exists() {
        return None;
    }
    let paths = git(&["rev-parse", "--git-path", "HEAD", "--git-path", "logs/HEAD"])?;
    for path in paths.lines().filter(|path| Path::new(path).exists()) {
        println!("cargo:rerun-if-changed={path}");
    }
    git(&["log", "-1", "--no-show-signature", "--format=%H %ct"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
