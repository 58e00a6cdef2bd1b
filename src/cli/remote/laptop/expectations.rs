//! Finds the laptop's files and variables that a new task seems to use, so that the box can warn if it lacks them.

use std::path::Path;

use leasehold::internal::environment::is_well_known;
use leasehold::internal::is_agents_variable;

use crate::cli::link::messages::Mirroring;
use crate::cli::remote::Call;

const MAX_PATHS: usize = 100;

/// The existing paths in the command and in `--env`, and the directory of `--output-file`.
pub(super) fn paths(call: Call<'_>) -> Vec<String> {
    let words = call.words(&["words", "variables"]);
    let parts = words.iter().flat_map(|word| word.split([' ', '=', ':', '\'', '"', '<']));
    // Without these characters, `make build` would name a directory.
    let paths =
        parts.filter(|part| part.contains(['/', '.']) && !part.contains('{')).take(MAX_PATHS);
    let output = call.value::<String>("output_file").filter(|file| file.starts_with('/'));
    let directory =
        output.as_deref().and_then(|file| Path::new(file).ancestors().find(|it| it.is_dir()));
    let clone = std::env::current_dir().unwrap_or_default();
    let directory = directory.filter(|it| {
        !it.ancestors().any(|outer| outer.join(".git").exists() && clone.starts_with(outer))
    });
    let paths = paths.chain(directory.and_then(Path::to_str));
    paths.filter(|path| Path::new(path).exists()).map(Into::into).collect()
}

/// The names of the variables that the command mentions, or that programs commonly read. Agents' keys are left out,
/// since the box has its own login.
pub(super) fn variables(call: Call<'_>) -> Vec<String> {
    if call.conduct().mirror != Mirroring::Checkout {
        return Vec::new();
    }
    let (line, given) = (call.words(&["words"]).join(" "), call.words(&["variables"]));
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let mentioned = line
        .split('$')
        .skip(1)
        .filter_map(|rest| rest.trim_start_matches('{').split(|c| !is_name(c)).next());
    let mentioned = Vec::from_iter(mentioned);
    let is_expected = |name: &String| {
        let is_common = is_well_known(name.as_ref()) && !is_agents_variable(name.as_ref());
        (is_common || mentioned.contains(&&**name))
            && !given.iter().any(|it| it.split('=').next() == Some(name))
    };
    std::env::vars_os()
        .filter_map(|(name, _)| name.into_string().ok())
        .filter(is_expected)
        .collect()
}
