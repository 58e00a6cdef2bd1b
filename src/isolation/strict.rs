//! The strict level starts from nothing, and adds what tests are known to need. docs/reference/sandbox-rules.md describes these lists.

use std::env::split_paths;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use super::mounts::{Mount, Mounts, has_name, home_in, path_in, resolved};
use crate::environment::Variables;
use crate::environment::names::{looks_secret, matches};
use crate::process::disk::children;
use crate::process::os::procfs::HARDWARE;

#[rustfmt::skip]
const SYSTEM: &[&str] = &[
    "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", "/usr", "/etc", "/opt", "/nix", "/gnu", "/snap", "/var/run",
    "/var/cache/fontconfig", "/var/lib/alternatives", "/var/lib/dpkg", "/var/lib/ghc", HARDWARE,
];
/// Only root could read these.
const SYSTEM_SECRETS: [&str; 6] = [
    "/etc/shadow",
    "/etc/shadow-",
    "/etc/gshadow",
    "/etc/gshadow-",
    "/etc/ssh",
    "/etc/ssl/private",
];
/// Version managers and package stores, which `PATH` reaches only through shims, or not at all.
#[rustfmt::skip]
const IN_HOME: &[&str] = &[
    ".asdf", ".tool-versions", ".config/mise", ".local/share/mise", ".nvm", ".volta", ".bun", ".deno", ".yarn", ".local/share/pnpm",
    ".pyenv", ".local/lib", ".local/share/uv/python", ".local/share/uv/tools", ".local/share/virtualenv", ".rbenv", ".gem", ".sdkman",
    ".m2/repository", ".m2/wrapper", ".m2/settings.xml", ".m2/toolchains.xml", ".gradle/caches", ".gradle/wrapper", ".gradle/jdks",
    ".ivy2/cache", ".nuget/packages", ".pub-cache", ".ghcup", ".stack",
];
/// The same for those that a variable can move: its name, its default in the home directory, and the parts that are needed.
const MOVABLE: [(&str, &str, &[&str]); 3] = [
    ("CARGO_HOME", ".cargo", &["bin", "registry", "git", "config.toml", "config"]),
    ("RUSTUP_HOME", ".rustup", &[""]),
    ("GOPATH", "go", &["pkg"]),
];
/// The entries of `~/.cache` in which tools keep programs, packages and models.
#[rustfmt::skip]
pub(crate) const TOOL_CACHES: &[&str] = &[
    "Cypress", "coursier", "deno", "go-build", "huggingface", "ms-playwright", "node", "pre-commit", "puppeteer", "pypoetry",
    "selenium", "torch", "yarn",
];
/// These variables name toolchains, or lists of them.
#[rustfmt::skip]
const TOOL_PATHS: &[&str] = &[
    "ANDROID_HOME", "ASDF_DATA_DIR", "ASDF_DIR", "CLASSPATH", "CMAKE_PREFIX_PATH", "CONDA_PREFIX", "COREPACK_HOME", "CPATH",
    "CUDA_HOME", "CUDA_PATH", "DOTNET_ROOT", "GEM_HOME", "GEM_PATH", "GOMODCACHE", "GOROOT", "JAVA_HOME", "LD_LIBRARY_PATH",
    "LIBRARY_PATH", "M2_HOME", "MAVEN_HOME", "MISE_DATA_DIR", "NODE_PATH", "NVM_DIR", "PERL5LIB", "PKG_CONFIG_PATH",
    "PLAYWRIGHT_BROWSERS_PATH", "PYENV_ROOT", "PYTHONHOME", "PYTHONPATH", "RBENV_ROOT", "RUBYLIB", "VIRTUAL_ENV", "VOLTA_HOME",
];
/// The other variables that a check gets, unless they look secret. `*` ends a prefix.
#[rustfmt::skip]
const SETTINGS: &[&str] = &[
    "CI", "HOME", "LANG", "LANGUAGE", "LC_*", "LOGNAME", "NO_COLOR", "PATH", "SHELL", "TEMP", "TERM", "TMP", "TMPDIR", "TZ", "USER",
    "XDG_CACHE_HOME",
    "LEASEHOLD_ATTEMPT", "LEASEHOLD_BASE", "LEASEHOLD_TASK_CPUS", "LEASEHOLD_TASK_DIR", "LEASEHOLD_TASK_GPUS", "LEASEHOLD_TASK_ID",
    "CUDA_DEVICE_ORDER", "CUDA_VISIBLE_DEVICES", "GOMAXPROCS", "JULIA_NUM_THREADS", "LOKY_MAX_CPU_COUNT", "MKL_NUM_THREADS",
    "NUMBA_NUM_THREADS", "NUMEXPR_NUM_THREADS", "OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "POLARS_MAX_THREADS", "RAYON_NUM_THREADS",
    "PYTEST_XDIST_AUTO_NUM_WORKERS", "TF_NUM_*",
    "AR", "CC", "CCACHE_DIR", "CFLAGS", "CMAKE_BUILD_PARALLEL_LEVEL", "CMAKE_GENERATOR", "CPPFLAGS", "CXX", "CXXFLAGS", "LDFLAGS",
    "MAKEFLAGS", "NIX_CC", "NIX_CFLAGS_COMPILE", "NIX_LDFLAGS",
    "CONDA_DEFAULT_ENV", "HATCH_DATA_DIR", "JUPYTER_PATH", "MYPYPATH", "MYPY_CACHE_DIR", "PIP_CACHE_DIR", "PYENV_VERSION",
    "PYTHONDONTWRITEBYTECODE", "PYTHONHASHSEED", "PYTHONNOUSERSITE", "PYTHONUNBUFFERED", "PYTHONUTF8", "RUFF_CACHE_DIR",
    "UV_CACHE_DIR", "UV_LINK_MODE", "UV_NO_SYNC", "UV_OFFLINE", "UV_PROJECT_ENVIRONMENT", "UV_PYTHON", "UV_VENV_CLEAR",
    "NODE_OPTIONS", "NX_CACHE_DIRECTORY", "NX_DAEMON", "NX_ISOLATE_PLUGINS", "NX_WORKSPACE_DATA_DIRECTORY", "TURBO_CACHE_DIR",
    "YARN_CACHE_FOLDER", "npm_config_package_import_method", "npm_config_store_dir", "npm_config_update_notifier",
    "pnpm_config_package_import_method", "pnpm_config_store_dir", "pnpm_config_verify_deps_before_run",
    "CARGO_BUILD_*", "CARGO_HOME", "CARGO_INCREMENTAL", "CARGO_NET_OFFLINE", "CARGO_TARGET_DIR", "RUSTC_WRAPPER", "RUSTDOCFLAGS",
    "RUSTFLAGS", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN", "RUST_BACKTRACE",
    "CGO_ENABLED", "GOCACHE", "GOFLAGS", "GOPATH", "GOTOOLCHAIN", "RBENV_VERSION",
];

/// The system, and an empty home directory.
pub(super) fn mounts(has_proc: bool, variables: &Variables) -> Mounts {
    let mut mounts = Mounts::of_nothing(has_proc);
    SYSTEM.iter().for_each(|path| mounts.show(path.as_ref()));
    SYSTEM_SECRETS.iter().for_each(|path| mounts.hide(path.as_ref()));
    let home = path_in(variables, "HOME").and_then(|home| mounts.follow(home));
    if let Some(home) = home.filter(|home| home.parent().is_some()) {
        mounts.put(&home, Mount::Private);
    }
    mounts
}

/// The directories and the files of the user's tools.
pub(super) fn toolchains(users_cache: Option<&Path>, variables: &Variables) -> Vec<PathBuf> {
    let list = |name: &str| variables.get(OsStr::new(name)).into_iter().flat_map(split_paths);
    let home = path_in(variables, "HOME").and_then(resolved);
    let mut paths = Vec::from_iter(TOOL_PATHS.iter().flat_map(|name| list(name)));
    if let Some(home) = path_in(variables, "HOME") {
        paths.extend(IN_HOME.iter().map(|name| home.join(name)));
    }
    for (name, default, parts) in MOVABLE {
        // The variable may name the tree's own directory, with links to the default one.
        let usual = home.as_ref().map(|home| home.join(default));
        for root in home_in(variables, name, default).into_iter().chain(usual) {
            paths.extend(parts.iter().map(|part| root.join(part)));
        }
    }
    if let Some(cache) = users_cache {
        paths.extend(TOOL_CACHES.iter().map(|name| cache.join(name)));
    }
    let is_system = |path: &Path| SYSTEM.iter().any(|outer| path.starts_with(outer));
    for bin in list("PATH").filter(|bin| !["/bin", "/usr/bin"].map(Path::new).contains(&&**bin)) {
        // pipx, uv and npm put links there.
        let links = children(&bin).into_iter().filter(|program| program.is_symlink());
        let targets =
            links.filter_map(|link| resolved(&link).filter(|it| it.is_file()).zip(Some(link)));
        for (target, link) in targets.filter(|(target, _)| !is_system(target)) {
            paths.extend(installation_of(&target));
            paths.push(link);
        }
        paths.extend(prefix_of(&bin));
        paths.push(bin);
    }
    // `PATH` often has `~/bin` or `~/.local/bin`, whose parents hold much more than a toolchain.
    let holds_more = |real: PathBuf| {
        home.as_ref().is_some_and(|home| home.join(".local/share").starts_with(&real))
    };
    paths.retain(|path| !resolved(path).is_none_or(holds_more));
    paths
}

/// The installation that a directory of programs belongs to, such as a virtual environment or a JDK.
fn prefix_of(bin: &Path) -> Option<PathBuf> {
    let prefix = bin.parent().filter(|_| bin.ends_with("bin"))?;
    ["lib", "libexec"].iter().any(|name| prefix.join(name).is_dir()).then(|| prefix.into())
}

/// What a program needs besides its own file.
fn installation_of(program: &Path) -> Vec<PathBuf> {
    if let Some(packages) = program.ancestors().filter(|it| it.ends_with("node_modules")).last() {
        return vec![packages.into()];
    }
    let Some(prefix) = program.parent().and_then(prefix_of) else { return Vec::new() };
    // A virtual environment links to an interpreter elsewhere.
    let pythons = children(&prefix.join("bin")).into_iter().filter(|it| has_name(it, &["python"]));
    let runtimes = pythons.flat_map(|link| {
        let runtime = resolved(&link).and_then(|real| prefix_of(real.parent()?));
        runtime.into_iter().chain([link])
    });
    runtimes.chain([prefix]).collect()
}

/// Keeps only the known variables, and those that the user has named.
pub(super) fn remove_variables(variables: &mut Variables, explicit: &[String]) {
    variables.retain(|name, value| {
        let is_known = matches(SETTINGS, name) || matches(TOOL_PATHS, name);
        name == "PWD"
            || is_known && !looks_secret(name, value)
            || explicit.iter().any(|given| name == &**given)
    });
}
