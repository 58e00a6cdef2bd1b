//! Programs that a task names by path, and the capability tokens that route such a task.
//!
//! Everything here compares text. [`launch::paths`](crate::launch::paths) resolves links, and has the last word.

use std::path::{Component, Path, PathBuf};

/// The prefix of the token that a task needs for each path. No worker advertises such a token: see
/// [`PATHS`](super::capability::PATHS).
const PREFIX: &str = "leasehold:path:";

/// Whether a program is named by path, and not looked up on `PATH`.
pub fn is_path(program: &str) -> bool {
    program.contains('/')
}

/// The absolute path of a program. `None` if it is relative and there is no directory.
///
/// `..` stays, since its meaning depends on links.
///
/// ```
/// use leasehold::internal::domain::paths::absolute;
/// assert_eq!(absolute("./train.sh", Some("/srv/jobs")).unwrap(), "/srv/jobs/train.sh");
/// assert_eq!(absolute("/opt//x", Some("/srv/jobs")).unwrap(), "/opt/x");
/// assert_eq!(absolute("./train.sh", None), None);
/// ```
pub fn absolute(program: &str, directory: Option<&str>) -> Option<String> {
    let path = Path::new(directory.unwrap_or_default()).join(program);
    let path: PathBuf = path.components().collect();
    path.is_absolute().then(|| path.to_string_lossy().into_owned())
}

/// Resolves `.` and `..` without following symlinks.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for component in path.components() {
        match component {
            Component::ParentDir => _ = normal.pop(),
            Component::CurDir => {}
            other => normal.push(other),
        }
    }
    normal
}

/// The token of tasks that run the program at this absolute path.
pub(crate) fn token(path: &str) -> String {
    // Stored tokens are searched as text, for `limit:` and the like.
    format!("{PREFIX}{}", path.replace('%', "%25").replace(':', "%3A"))
}

/// The path in a token.
pub(crate) fn of_token(token: &str) -> Option<String> {
    Some(token.strip_prefix(PREFIX)?.replace("%3A", ":").replace("%25", "%"))
}

/// The paths in the stored tokens of a task.
pub(crate) fn needed(needs: Option<&str>) -> Vec<String> {
    let needs = needs.filter(|needs| needs.contains(PREFIX));
    let tokens = needs.and_then(|needs| serde_json::from_str::<Vec<String>>(needs).ok());
    tokens.iter().flatten().filter_map(|token| of_token(token)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::scheduling::limit;
    use crate::domain::tasks::capability::are_permitted;
    use crate::domain::text::json;

    #[test]
    fn a_path_survives_its_token_and_is_mistaken_for_no_other() {
        for path in ["/srv/größe 1/a.sh", "/a%3A:%25", "/\"limit:gpu\"/leasehold:permitted"] {
            let needs = json::dumps(&[token(path)]);
            assert_eq!(needed(Some(&needs)), [path]);
            assert_eq!(limit::used(&needs).count(), 0);
            assert!(!are_permitted(Some(&needs)));
        }
    }
}
