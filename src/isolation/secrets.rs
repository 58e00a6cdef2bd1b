//! The credentials that an isolated command cannot read. docs/guides/checks.md describes these lists.

use std::ffi::OsStr;
use std::fs;
use std::io;

use super::mounts::{Mount, Mounts, has_name, home_in, path_in};
use crate::environment::{Variables, is_agents_key, is_services_key};
use crate::process::disk::children;
use crate::process::temp_file::OwnedFile;

/// The beginnings of names in the home directory, so that `.claude-work` and `.zshrc.local` count too. Keys are usually exported
/// in the files of a shell.
const OF_AGENTS_AND_SHELLS: [&str; 7] =
    [".claude", ".codex", ".gemini", ".bash", ".zsh", ".zprofile", ".profile"];
#[rustfmt::skip]
const IN_HOME: &[&str] = &[
    ".env", ".ssh", ".gnupg", ".netrc", ".git-credentials", ".password-store", ".pgpass", ".my.cnf", ".Xauthority", ".mozilla",
    ".aws", ".azure", ".kube", ".docker", ".oci", ".terraform.d", ".vault-token", ".databrickscfg", ".kaggle", ".lionagi",
    ".pypirc", ".cargo/credentials", ".cargo/credentials.toml", ".gem/credentials", ".cache/huggingface/token",
    ".cache/huggingface/stored_tokens", ".local/share/keyrings", ".local/share/fish", ".local/share/atuin", ".local/state/leasehold",
];
#[rustfmt::skip]
const IN_CONFIG: &[&str] = &[
    "leasehold", "gh", "glab-cli", "git/credentials", "gcloud", "rclone", "op", "sops", "github-copilot", "pypoetry/auth.toml",
    "fish", "environment.d", "google-chrome", "chromium", "BraveSoftware", "microsoft-edge", "Code", "Cursor", "Slack",
];
/// Variables that name a file or a directory with credentials.
#[rustfmt::skip]
const PLACES: &[&str] = &[
    "CLAUDE_CONFIG_DIR", "CODEX_HOME", "GNUPGHOME", "GH_CONFIG_DIR", "KUBECONFIG", "DOCKER_CONFIG", "XAUTHORITY", "NETRC",
    "PGPASSFILE", "CLOUDSDK_CONFIG", "GOOGLE_APPLICATION_CREDENTIALS", "AWS_SHARED_CREDENTIALS_FILE", "SSH_AUTH_SOCK",
];
/// An install never needs these. It may need `NPM_TOKEN`.
const FOR_PUBLISHING: [&str; 4] =
    ["CARGO_REGISTRY_TOKEN", "GEM_HOST_API_KEY", "TWINE_PASSWORD", "UV_PUBLISH_TOKEN"];
/// Programs would wait for these sockets, or fail without them.
const OF_DESKTOP: [&str; 4] =
    ["DISPLAY", "WAYLAND_DISPLAY", "DBUS_SESSION_BUS_ADDRESS", "SSH_AUTH_SOCK"];

/// Hides the files, and removes the variables. A key of another service than the agents' stays if it is `explicit`.
pub(super) fn hide(
    mounts: &mut Mounts,
    variables: &mut Variables,
    explicit: &[String],
) -> io::Result<Vec<OwnedFile>> {
    let homes = ["HOME", "GEMINI_CLI_HOME"].into_iter().filter_map(|name| path_in(variables, name));
    let mut paths: Vec<_> =
        homes.flat_map(children).filter(|path| has_name(path, &OF_AGENTS_AND_SHELLS)).collect();
    paths.extend(
        path_in(variables, "HOME")
            .iter()
            .flat_map(|home| IN_HOME.iter().map(|name| home.join(name))),
    );
    let config = home_in(variables, "XDG_CONFIG_HOME", ".config");
    paths.extend(config.iter().flat_map(|home| IN_CONFIG.iter().map(|name| home.join(name))));
    paths.extend(PLACES.iter().filter_map(|name| Some(path_in(variables, name)?.into())));
    // Managers of dotfiles link single files.
    let linked = paths
        .iter()
        .flat_map(|path| children(path))
        .filter(|path| path.is_symlink() && path.is_file());
    linked.chain(paths.clone()).for_each(|path| mounts.hide(&path));

    // This file also names the registry.
    let mut copies = Vec::new();
    if let Some(npmrc) = home_in(variables, "NPM_CONFIG_USERCONFIG", ".npmrc") {
        let text = fs::read_to_string(&npmrc).unwrap_or_default();
        let is_secret = |line: &&str| {
            (line.contains("_auth") || line.contains("_password")) && !line.contains("${")
        };
        if text.lines().any(|line| is_secret(&line)) {
            let rest: String = text.split_inclusive('\n').filter(|line| !is_secret(line)).collect();
            let copy = OwnedFile::create(rest.as_bytes())?;
            mounts.replace(&npmrc, Mount::Readable(copy.path().into()));
            copies.push(copy);
        }
    }

    let is_among = |names: &[&str], name: &OsStr| names.iter().any(|known| name == *known);
    variables.retain(|name, _| {
        let is_explicit = explicit.iter().any(|given| name == &**given);
        !is_agents_key(name)
            && !is_among(&OF_DESKTOP, name)
            && (is_explicit || !is_services_key(name) && !is_among(&FOR_PUBLISHING, name))
    });
    Ok(copies)
}
