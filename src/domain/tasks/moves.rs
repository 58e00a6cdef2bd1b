//! Replaces the paths of directories that have moved.

use crate::domain::erased::Sort;
use crate::domain::text::json::Value;

/// The fields of a stored task whose text no shell reads.
const PLAIN_FIELDS: [&str; 6] =
    ["action_command", "cwd", "origin", "parameter_env", "path", "shell"];

/// Old and new absolute paths. The longest old one comes first, so that it wins.
#[derive(Debug, Clone, Default)]
pub(crate) struct Moves(Vec<(String, String)>);

impl Moves {
    /// Does nothing if `old` already has a new place.
    pub fn add(&mut self, old: &str, new: &str) {
        let [old, new] = [old, new].map(|path| path.trim_end_matches('/').to_owned());
        if !old.is_empty() && self.0.iter().all(|(known, _)| *known != old) {
            self.0.push((old, new));
            self.0.sort_on(|(old, _)| std::cmp::Reverse(old.len()));
        }
    }

    pub fn pairs(&self) -> &[(String, String)] {
        &self.0
    }

    /// Replaces each path that begins with an old directory. The text may be a path, a list of paths or a command line.
    pub fn apply(&self, text: &str) -> String {
        let (mut result, mut done) = (String::new(), 0);
        for (at, _) in text.match_indices('/') {
            let is_here = |directory: &str| {
                text[at..].strip_prefix(directory).is_some_and(|rest| !rest.starts_with(is_of_name))
            };
            if let Some((old, new)) = self.0.iter().find(|(old, _)| at >= done && is_here(old))
                // After a move into a subdirectory, a second run must not move it again.
                && !(new.len() > old.len() && is_here(new))
                && may_precede_path(&text[..at])
            {
                result.extend([&text[done..at], new]);
                done = at + old.len();
            }
        }
        result + &text[done..]
    }

    /// Applies the moves to a part of a stored task. Returns false if a command was left alone, since a new path in it might
    /// need quotes.
    pub fn apply_to_json(&self, value: &mut Value, is_plain: bool) -> bool {
        let mut is_whole = true;
        match value {
            Value::String(text) => {
                let moved = self.apply(text);
                let special = |text: &str| text.replace(|c| c == '/' || is_of_name(c), "");
                is_whole = is_plain || special(&moved) == special(text);
                if is_whole {
                    *text = moved;
                }
            }
            Value::Array(items) => {
                items.iter_mut().for_each(|item| is_whole &= self.apply_to_json(item, is_plain));
            }
            Value::Object(fields) => {
                // The path of a snapshot changes only together with its file.
                for (name, field) in fields.iter_mut().filter(|(name, _)| *name != "snapshot") {
                    is_whole &= self
                        .apply_to_json(field, is_plain || PLAIN_FIELDS.contains(&name.as_str()));
                }
            }
            _ => {}
        }
        is_whole
    }
}

fn is_of_name(c: char) -> bool {
    c.is_alphanumeric() || "._-+@%".contains(c)
}

/// Whether a slash after this text begins a path of this machine.
fn may_precede_path(before: &str) -> bool {
    fn last_word(text: &str) -> &str {
        text.rsplit(|c| !is_of_name(c) && !"/$~})*".contains(c)).next().unwrap_or_default()
    }
    match before.strip_suffix(':').map(last_word) {
        // An element of a search path, or a prefix of ours. Any other word is a host, as in `scp`.
        Some(word) => {
            word.contains('/')
                || word.contains("PATH")
                || ["", ".", "command", "path", "sqlite"].contains(&word)
        }
        None => match last_word(before).strip_prefix('-') {
            Some(flags) => flags.chars().all(|flag| flag.is_ascii_alphabetic()),
            None => ["", "//", "///"].contains(&last_word(before)),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::text::json;

    #[test]
    fn only_whole_paths_of_this_machine_move_and_only_once() {
        let mut moves = Moves::default();
        moves.add("/a/", "/a/n");
        moves.add("/a/b", "/m");
        let others = "/ab /a.b /x/a ./a ~/a ${D}/a host:/a me@host:/a https://host/a";
        for (old, new) in [
            ("/a:/a/b/bin:/a/bin", "/a/n:/m/bin:/a/n/bin"),
            ("cc -I/a --in=/a/é '/a/b' >/a/x", "cc -I/a/n --in=/a/n/é '/m' >/a/n/x"),
            ("file:///a/b command:/a/b #!/a/b", "file:///m command:/m #!/m"),
            ("tar -xC/a/b", "tar -xC/m"),
            (others, others),
        ] {
            assert_eq!([moves.apply(old), moves.apply(new)], [new; 2]);
        }
    }

    #[test]
    fn a_path_that_needs_quotes_stays_out_of_commands() {
        let mut moves = Moves::default();
        moves.add("/a", "/my files");
        let mut task = json::parse(r#"{"cwd": "/a", "argv": ["rm -r /a/x"]}"#).unwrap();
        assert!(!moves.apply_to_json(&mut task, false));
        assert_eq!(json::dumps(&task), r#"{"cwd": "/my files", "argv": ["rm -r /a/x"]}"#);
    }
}
