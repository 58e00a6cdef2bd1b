//! The commands with which a person runs a result by hand, and continues its agent's session.

use std::path::Path;

use leasehold::client::WorkSummary;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::domain::secret::masked;
use leasehold::internal::{Account, Handover, Resumption, Site, handover};
use leasehold::{Error, Queue};

const WITHOUT_BRANCH: &str = "it has no branch, so the session edits yours; a later reply sees those commits if you add --update-base";

/// Where the commands will be typed.
pub(crate) struct Shell {
    /// The name of this machine, if the reader sits at a laptop that uses it as a box. Its paths mean nothing there.
    pub box_host: Option<String>,
    /// Gives the command of a custom kind.
    pub command_of_kind: fn(&str) -> Option<Vec<String>>,
}

/// What a command is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Goes to the files. The other commands run where this one ends.
    Enter,
    Setup,
    Check,
    Resume,
}

impl Purpose {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Purpose::Enter => "to try it",
            Purpose::Setup => "if it has new dependencies",
            Purpose::Check => "then check it",
            Purpose::Resume => "to continue its session there",
        }
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Takeover {
    /// Lines for a shell, in the order in which to run them. Values that look secret are masked.
    pub commands: Vec<(Purpose, String)>,
    /// Why a command is missing, or what it still needs.
    pub note: Option<String>,
}

/// Empty while the work is waiting or running, and if it has left nothing to try or to continue.
pub(crate) async fn takeover(
    queue: &Queue,
    work: &WorkSummary,
    shell: &Shell,
) -> Result<Takeover, Error> {
    let found = handover(queue, work, shell.command_of_kind).await?;
    Ok(found.map(|found| Takeover::of(&found, shell.box_host.as_deref())).unwrap_or_default())
}

impl Takeover {
    fn of(found: &Handover, box_host: Option<&str>) -> Takeover {
        let resume = match (&found.session, box_host) {
            (None, _) => None,
            (Some(_), Some(host)) => Some(Resumption::OnHost(host.into())),
            (Some(session), None) => Some(session.clone()),
        };
        let mut note = resume.as_ref().and_then(note_of);
        let Some(enter) = enter(found, box_host.is_some()) else {
            let elsewhere = match &found.site {
                Site::Host(host) if found.branch.is_some() => {
                    Some(format!("to try it, run `leasehold show` for this task on {host}"))
                }
                _ => None,
            };
            return Takeover { commands: Vec::new(), note: elsewhere.or(note) };
        };

        let mut commands = Vec::new();
        let is_in_checkout = matches!(found.site, Site::Checkout { .. }) || box_host.is_some();
        // Without its branch, a checkout has other code than the result.
        if found.branch.is_some() || !is_in_checkout {
            let setup = found.setup.as_ref().filter(|_| is_in_checkout);
            commands.extend(setup.map(|words| (Purpose::Setup, line_of(words))));
            commands.extend(found.check.as_ref().map(|words| (Purpose::Check, line_of(words))));
        }
        if let Some(Resumption::Command(words, account)) = &resume {
            let variable = match account {
                Account::Directory(name, value) => format!("{name}={} ", word_of(value)),
                Account::Default | Account::Erased(_) | Account::Unknown(_) => String::new(),
            };
            commands.push((Purpose::Resume, variable + &line_of(words)));
            if is_in_checkout && found.branch.is_none() {
                note = note.or(Some(WITHOUT_BRANCH.into()));
            }
        }
        if found.branch.is_some() || !commands.is_empty() {
            commands.insert(0, (Purpose::Enter, enter));
        }
        Takeover { commands, note }
    }
}

/// The command that goes to the files, if the reader can reach them.
fn enter(found: &Handover, is_on_box: bool) -> Option<String> {
    let switch = found.branch.as_ref().map(|branch| format!("git switch {}", word_of(branch)));
    let subdirectory = Some(found.subdirectory.trim_end_matches('/')).filter(|it| !it.is_empty());
    let steps = match &found.site {
        Site::Host(_) => return None,
        // The laptop has a copy of each branch, in the clone that the reader is in.
        Site::Worktree(_) | Site::Checkout { is_current: true, .. } if is_on_box => {
            let below = |path| format!("cd \"$(git rev-parse --show-toplevel)\"/{}", word_of(path));
            [Some(switch?), subdirectory.map(below), None]
        }
        _ if is_on_box => return None,
        // The subdirectory may exist only on the branch.
        Site::Worktree(root) | Site::Checkout { root, .. } | Site::Directory(root) => {
            let below =
                |path| format!("cd {}", word_of(&Path::new(".").join(path).to_string_lossy()));
            [Some(format!("cd {}", word_of(root))), switch, subdirectory.map(below)]
        }
    };
    Some(Vec::from_iter(steps.into_iter().flatten()).join(" && "))
}

fn note_of(session: &Resumption) -> Option<String> {
    Some(match session {
        Resumption::Command(_, Account::Default | Account::Directory(..)) => return None,
        Resumption::Command(_, Account::Erased(variable)) => {
            format!("to find its session, set {variable} as you did with --env")
        }
        Resumption::Command(_, Account::Unknown(variable)) => {
            format!("if you queued it with {variable}, set that again to find its session")
        }
        Resumption::OnHost(host) => {
            format!("its session is on {host}, so from here only a reply can continue it")
        }
        Resumption::NeedsWorktree(agent) => {
            format!("{agent} finds a session only in its worktree, so only a reply can continue it")
        }
        Resumption::UnknownCommand => {
            "leasehold does not know how this kind starts its agent in a terminal".into()
        }
    })
}

fn line_of(words: &[String]) -> String {
    Vec::from_iter(words.iter().map(|word| word_of(&masked(word)))).join(" ")
}

/// Quotes a word so that it stays on one line. bash and zsh read `$'…'`.
fn word_of(word: &str) -> String {
    if !word.contains(|c: char| c.is_ascii_control()) {
        return quoted(word);
    }
    let escaped = |c: char| match c {
        '\n' => r"\n".into(),
        '\\' | '\'' => format!("\\{c}"),
        c if c.is_ascii_control() => format!("\\x{:02x}", u32::from(c)),
        c => c.to_string(),
    };
    format!("$'{}'", word.chars().map(escaped).collect::<String>())
}
