//! The credentials that an isolated command cannot read. docs/reference/sandbox-rules.md describes these lists.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::Path;

use super::mounts::{Mount, Mounts, has_name, home_in, path_in};
use crate::agents::{AGENTS, regex};
use crate::environment::names::matches;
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
    ".histfile", ".history", ".sh_history", ".ksh_history", ".zhistory", ".zlogin", ".python_history", ".node_repl_history",
    ".psql_history", ".mysql_history", ".sqlite_history", ".rediscli_history", ".local/share/zsh", ".local/state/zsh",
    ".local/state/bash", ".local/share/mcfly", ".local/share/opencode", ".local/share/kwalletd", ".pki", ".librewolf", ".zen",
    ".thunderbird", ".var/app", "snap/firefox", "snap/chromium", "snap/brave", "snap/opera", "snap/vivaldi", "snap/thunderbird",
    ".cache/mozilla", ".cache/google-chrome", ".cache/chromium", ".cache/BraveSoftware", ".cache/microsoft-edge",
    ".colima", ".lima", ".rd/docker.sock", ".orbstack", ".wrangler", ".fly", ".pulumi/credentials.json", ".terraformrc", ".s3cfg",
    ".boto", ".aliyun", ".hex/hex.config", ".local/share/gem/credentials", ".local/share/uv/credentials",
];
#[rustfmt::skip]
const IN_CONFIG: &[&str] = &[
    "leasehold", "gh", "glab-cli", "git/credentials", "gcloud", "rclone", "op", "sops", "github-copilot", "pypoetry/auth.toml",
    "fish", "environment.d", "google-chrome", "chromium", "BraveSoftware", "microsoft-edge", "Code", "Cursor", "Slack",
    "anthropic", "claude", "Claude", "mozilla", "google-chrome-beta", "google-chrome-unstable", "vivaldi", "opera", "zsh", "nushell",
    "hub", "tea", "doctl", "hcloud", "scw", "linode-cli", ".wrangler", "netlify", "configstore", "containers/auth.json",
    "composer/auth.json",
];
/// Variables that name a file or a directory with credentials.
#[rustfmt::skip]
const PLACES: &[&str] = &[
    "CLAUDE_CONFIG_DIR", "CODEX_HOME", "GNUPGHOME", "GH_CONFIG_DIR", "KUBECONFIG", "DOCKER_CONFIG", "XAUTHORITY", "NETRC",
    "PGPASSFILE", "CLOUDSDK_CONFIG", "GOOGLE_APPLICATION_CREDENTIALS", "AWS_SHARED_CREDENTIALS_FILE", "SSH_AUTH_SOCK",
    "ANTHROPIC_CONFIG_DIR", "HISTFILE", "AZURE_CONFIG_DIR", "HF_TOKEN_PATH",
];
/// The tokens of further clouds and code hosts, and those for publishing. An install never needs these. It may need `NPM_TOKEN`.
#[rustfmt::skip]
const TOKENS: &[&str] = &[
    "ARM_ACCESS_KEY", "ARM_CLIENT_CERTIFICATE_PASSWORD", "ARM_CLIENT_SECRET", "ARM_OIDC_TOKEN", "ARM_SAS_TOKEN", "AZURE_DEVOPS_EXT_PAT",
    "ALIBABA_CLOUD_ACCESS_KEY_SECRET", "CF_API_KEY", "CF_API_TOKEN", "CLOUDFLARE_API_KEY", "CLOUDFLARE_API_TOKEN", "DIGITALOCEAN_ACCESS_TOKEN",
    "DIGITALOCEAN_TOKEN", "FIREBASE_TOKEN", "FLY_ACCESS_TOKEN", "FLY_API_TOKEN", "HCLOUD_TOKEN", "HEROKU_API_KEY", "IBMCLOUD_API_KEY",
    "LINODE_CLI_TOKEN", "LINODE_TOKEN", "NETLIFY_AUTH_TOKEN", "OS_PASSWORD", "PULUMI_ACCESS_TOKEN", "RAILWAY_TOKEN", "SCW_SECRET_KEY",
    "SUPABASE_ACCESS_TOKEN", "TFE_TOKEN", "TF_TOKEN_*", "VERCEL_TOKEN", "VULTR_API_KEY",
    "BITBUCKET_APP_PASSWORD", "BITBUCKET_TOKEN", "FORGEJO_TOKEN", "GITEA_TOKEN", "GITHUB_PAT", "GITHUB_PERSONAL_ACCESS_TOKEN",
    "GITLAB_ACCESS_TOKEN", "GITLAB_PRIVATE_TOKEN", "GL_TOKEN",
    "CARGO_REGISTRY_TOKEN", "DOCKERHUB_TOKEN", "DOCKER_PASSWORD", "FLIT_PASSWORD", "GEM_HOST_API_KEY", "HATCH_INDEX_AUTH", "HEX_API_KEY",
    "MATURIN_PASSWORD", "MATURIN_PYPI_TOKEN", "NUGET_API_KEY", "PDM_PUBLISH_PASSWORD", "POETRY_PYPI_TOKEN_*", "PYPI_API_TOKEN",
    "PYPI_TOKEN", "TWINE_PASSWORD", "UV_PUBLISH_PASSWORD", "UV_PUBLISH_TOKEN", "VSCE_PAT",
];
/// Programs would wait for these sockets, or fail without them.
const OF_DESKTOP: [&str; 4] =
    ["DISPLAY", "WAYLAND_DISPLAY", "DBUS_SESSION_BUS_ADDRESS", "SSH_AUTH_SOCK"];

/// Returns the copies that stand in for settings files.
pub(super) fn hide_files(
    mounts: &mut Mounts,
    variables: &Variables,
    is_strict: bool,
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

    // These files also name the registry.
    let mut copies = Vec::new();
    if let Some(npmrc) = home_in(variables, "NPM_CONFIG_USERCONFIG", ".npmrc") {
        copies.extend(censor(mounts, &npmrc, |text| {
            let is_secret = |line: &&str| {
                (line.contains("_auth") || line.contains("_password")) && !line.contains("${")
            };
            text.split_inclusive('\n').filter(|line| !is_secret(line)).collect()
        })?);
    }
    if let Some(home) = path_in(variables, "HOME").filter(|_| is_strict) {
        let secret = regex(
            r"(?s)<servers>.*?</servers>|<proxies>.*?</proxies>|<properties>.*?</properties>",
        );
        let without = |text: &str| secret.replace_all(text, "").into_owned();
        copies.extend(censor(mounts, &home.join(".m2/settings.xml"), without)?);
    }
    Ok(copies)
}

/// Shows a copy in place of a file, if `without_secrets` changes its text.
fn censor(
    mounts: &mut Mounts,
    file: &Path,
    without_secrets: impl Fn(&str) -> String,
) -> io::Result<Option<OwnedFile>> {
    // If we cannot read the file, neither can the command.
    let Ok(bytes) = fs::read(file) else { return Ok(None) };
    let text = String::from_utf8_lossy(&bytes);
    let rest = without_secrets(&text);
    if rest == text {
        return Ok(None);
    }
    let copy = OwnedFile::create(rest.as_bytes())?;
    mounts.replace(file, Mount::Readable(copy.path().into()));
    Ok(Some(copy))
}

/// A key of another service than the agents' stays if it is `explicit`.
pub(super) fn remove_variables(variables: &mut Variables, explicit: &[String]) {
    variables.retain(|name, _| {
        let is_explicit = explicit.iter().any(|given| name == &**given);
        let is_listed = is_services_key(name) || matches(TOKENS, name) || is_providers_key(name);
        !is_agents_key(name) && !matches(&OF_DESKTOP, name) && (is_explicit || !is_listed)
    });
}

/// Providers keep adding ways to log in, each with a variable such as `ANTHROPIC_AWS_API_KEY`.
fn is_providers_key(name: &OsStr) -> bool {
    let text = name.to_string_lossy();
    AGENTS.iter().any(|agent| matches(agent.provider.others, name))
        && ["_API_KEY", "_ADMIN_KEY", "_TOKEN"].iter().any(|end| text.ends_with(end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_reaches_the_command_only_if_it_is_unlisted_or_explicit() {
        let hidden = "ANTHROPIC_API_KEY ANTHROPIC_AWS_API_KEY CLAUDE_CODE_OAUTH_REFRESH_TOKEN OPENAI_ADMIN_KEY \
                      POETRY_PYPI_TOKEN_PYPI UV_PUBLISH_PASSWORD ARM_CLIENT_SECRET CLOUDFLARE_API_TOKEN";
        let passed =
            ["ANTHROPIC_MODEL", "NPM_TOKEN", "OPENAI_TEST_API_KEY", "OPENAI_WEBHOOK_SECRET"];
        let names = hidden.split(' ').chain(passed);
        let mut variables = Variables::from_iter(names.map(|name| (name.into(), "x".into())));
        remove_variables(&mut variables, &["OPENAI_TEST_API_KEY".into()]);
        assert_eq!(Vec::from_iter(variables.into_keys()), passed);
    }
}
