//! Rebuilds the crate when its embedded migrations change, identifies the commit that is built, and chooses the system layer and
//! linker options.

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
    println!("cargo:rustc-check-cfg=cfg(client_only)");
    if is_client() {
        println!("cargo:rustc-cfg=client_only");
    }
    if Path::new("PKG-INFO").exists() {
        // maturin's sdist has no executable files, and pip would install the script as it is.
        let _ = output_of("chmod", &["+x", "python/leasehold.data/scripts/leasehold-studio"]);
    }
    if packs_relocations() {
        // The program becomes smaller and starts faster. A linker that lacks the option ignores it.
        println!("cargo:rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if !is_release() && env::var("CARGO_CFG_TARGET_ENV").is_ok_and(|library| library == "gnu") {
        // Tests start the program thousands of times, and relocating an unoptimized one is most of each start.
        println!("cargo:rustc-link-arg-bins=-no-pie");
        // tests/support/as-user can then map it in huge pages.
        println!("cargo:rustc-link-arg-bins=-Wl,-z,max-page-size=0x200000");
    }
}

/// Whether the program gets no store and no worker. src/process/os/mod.rs explains that.
fn is_client() -> bool {
    println!("cargo:rerun-if-env-changed=LEASEHOLD_CLIENT_ONLY");
    env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system != "linux")
        || env::var("LEASEHOLD_CLIENT_ONLY").is_ok_and(|switch| switch == "1")
}

fn is_release() -> bool {
    env::var("PROFILE").is_ok_and(|profile| profile == "release")
}

/// Only an optimized build for this machine does, since the program then needs glibc 2.36.
fn packs_relocations() -> bool {
    let variable = |name| env::var(name).unwrap_or_default();
    if !is_release() {
        return false;
    }
    println!("cargo:rerun-if-env-changed=LEASEHOLD_PORTABLE");
    let is_native =
        variable("TARGET") == variable("HOST") && variable("CARGO_CFG_TARGET_ENV") == "gnu";
    let glibc = glibc_version().filter(|_| is_native);
    let is_portable = !variable("LEASEHOLD_PORTABLE").is_empty();
    // The linker then binds `__isoc23_strtol`, and from 2.39 on `pidfd_spawnp`, to their new versions.
    if is_portable && glibc >= Some((2, 38)) {
        println!(
            "cargo:warning=despite LEASEHOLD_PORTABLE, this build needs glibc 2.38 or later; for older systems, build on one such as Debian 12"
        );
    }
    !is_portable && glibc >= Some((2, 36))
}

fn glibc_version() -> Option<(u32, u32)> {
    let version = output_of("getconf", &["GNU_LIBC_VERSION"])?;
    let mut numbers = version.strip_prefix("glibc ")?.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}

/// The commit that `cargo package` has recorded.
fn packaged_commit() -> Option<String> {
    let info = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    info.split_once("\"sha1\"")?.1.split('"').nth(1).map(str::to_owned)
}

/// The hash and the Unix time of HEAD. A development build has none, since each commit would recompile it.
fn checked_out_commit() -> Option<String> {
    // In a vendored copy, git would report the commit of the enclosing project.
    if !is_release() || !Path::new(".git").exists() {
        return None;
    }
    let paths = output_of("git", &["rev-parse", "--git-path", "HEAD", "--git-path", "logs/HEAD"])?;
    for path in paths.lines().filter(|path| Path::new(path).exists()) {
        println!("cargo:rerun-if-changed={path}");
    }
    output_of("git", &["log", "-1", "--no-show-signature", "--format=%H %ct"])
}

fn output_of(program: &str, arguments: &[&str]) -> Option<String> {
    let output = Command::new(program).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
