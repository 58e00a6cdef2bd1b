//! Recognizes the files that tools create again when they are missing. A name that a person might give to results is not enough.

use std::fs::File;
use std::io::Read;
use std::path::Path;

/// Package managers regenerate these, but need network access to do so.
pub(super) const LOCK_FILES: [&str; 9] = [
    "Cargo.lock",
    "Pipfile.lock",
    "bun.lock",
    "package-lock.json",
    "pdm.lock",
    "pnpm-lock.yaml",
    "poetry.lock",
    "uv.lock",
    "yarn.lock",
];

const CACHES: &[&str] = &[
    ".DS_Store",
    ".coverage",
    ".dart_tool",
    ".eslintcache",
    ".gradle",
    ".hypothesis",
    ".mypy_cache",
    ".next",
    ".nox",
    ".nuxt",
    ".nyc_output",
    ".parcel-cache",
    ".pnp.cjs",
    ".pnp.loader.mjs",
    ".pytest_cache",
    ".ruff_cache",
    ".stack-work",
    ".svelte-kit",
    ".tap",
    ".tox",
    ".turbo",
    ".venv",
    ".yarn/cache",
    ".yarn/install-state.gz",
    ".yarn/unplugged",
    ".zig-cache",
    "__pycache__",
    "dist-newstyle",
    "dist/.gitignore",
    "node_modules",
];
/// Test runners write these.
pub(super) const REPORTS: [&str; 4] = ["junit.xml", "coverage.xml", "coverage.json", "lcov.info"];
/// A directory with one of these files is a cache too.
const MARKERS: [&str; 3] = ["CACHEDIR.TAG", "CMakeCache.txt", "pyvenv.cfg"];
/// Directories that are caches if one of these paths exists, relative to them.
const BUILT: [(&str, &[&str]); 4] = [
    ("target", &["../Cargo.toml", "../pom.xml", "../build.sbt", "../project.clj", "../deps.edn"]),
    (
        "_build",
        &["../mix.exs", "../dune-project", "../rebar.config", "../conf.py", "../meson.build"],
    ),
    (
        "coverage",
        &["lcov.info", "lcov-report", "coverage-final.json", "clover.xml", "../node_modules/c8"],
    ),
    ("htmlcov", &["status.json"]),
];
/// Extensions, with how such a file begins. PBS writes the output of a job to a `.o` file.
const COMPILED: [(&str, &[u8]); 5] = [
    ("class", b"\xca\xfe\xba\xbe"),
    ("o", b"\x7fELF"),
    ("egg-info", b""),
    ("pyc", b""),
    ("tsbuildinfo", b""),
];

pub(super) fn is_cache(path: &Path) -> bool {
    let has = |names: &[&str]| path.is_dir() && names.iter().any(|name| path.join(name).exists());
    let is_compiled = |(extension, start): &(&str, &[u8])| {
        path.extension().is_some_and(|end| end == *extension)
            && head(path, start.len() as u64) == *start
    };
    CACHES.iter().any(|cache| path.ends_with(cache))
        || COMPILED.iter().any(is_compiled)
        || has(&MARKERS)
        || BUILT.iter().any(|(name, signs)| path.ends_with(name) && has(signs))
}

/// Whether an ignored file is worth less than the disk space of its tree.
pub fn is_disposable(path: &Path) -> bool {
    is_cache(path) || LOCK_FILES.iter().any(|name| path.ends_with(name))
}

/// Whether the path looks like compiler or packager output.
pub(super) fn is_build_output(path: &Path) -> bool {
    let text = format!("/{}", path.display());
    let ends = |ends: &[&str]| ends.iter().any(|end| text.ends_with(end));
    ends(&[".js", ".mjs", ".cjs", ".d.ts", ".map", ".css", ".so"])
        || ends(&[".whl", ".tar.gz"]) && path.with_file_name("").ends_with("dist")
        || ends(&[".py", ".pyi", "/py.typed"]) && text.contains("/build/lib/")
}

fn has_part(path: &Path, beginnings: &[&str]) -> bool {
    let text = format!("/{}", path.display());
    beginnings.iter().any(|start| text.contains(&format!("/{start}")))
}

/// Whether a file that a check has created is a test report.
pub(super) fn is_report(path: &Path) -> bool {
    let is_named =
        |path: &Path| has_part(path, &["cover", "junit", "report", "test-re", "playwright-re"]);
    let has_format = [".xml", ".html", ".json", ".out", ".log"]
        .iter()
        .any(|end| path.to_string_lossy().ends_with(end));
    REPORTS.iter().any(|name| path.ends_with(name))
        || has_format && path.iter().next().is_some_and(|top| is_named(top.as_ref()))
}

/// Whether a path has the name of a build or a test report. A task's own results may have such a name too.
pub(super) fn is_generated(path: &Path) -> bool {
    is_build_output(path)
        || [".log", ".xml", ".html", ".info", ".tap"]
            .iter()
            .any(|end| path.to_string_lossy().ends_with(end))
        || has_part(path, &["cover", "test-re", "build/"])
}

/// The beginning of a regular file.
pub(super) fn head(path: &Path, bytes: u64) -> Vec<u8> {
    let mut head = Vec::new();
    if path.is_file() {
        let _ = File::open(path).and_then(|file| file.take(bytes).read_to_end(&mut head));
    }
    head
}
