//! How each command behaves when its queue is on a box.

use std::time::Duration;

use clap::ArgMatches;

use crate::cli::Verb;
use crate::cli::link::messages::{Conduct, Mirroring};

/// What a command does to the queue, and what it needs from git for that.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
enum Effect {
    #[default]
    Reads,
    /// It shows results, so their branches go to the laptop first.
    Reviews,
    /// It changes the queue without needing any code.
    Changes,
    /// It may delete branches.
    Removes,
    /// It needs the laptop's code, but changes nothing by itself.
    Prepares,
    /// It continues earlier work with the laptop's code.
    FollowsUp,
    /// It queues new work, which starts from the laptop's code.
    Starts,
}

/// What the box may use on the laptop, apart from the files and variables that the command line names.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) enum Loan {
    #[default]
    Nothing,
    /// It may read `TODO.md`.
    TodoList,
    Pager,
    Editor,
    /// It may write the file that the command line names.
    Backup,
    /// It may write a new project file.
    ProjectFile,
    /// It may add files to the clone.
    OutputFiles,
    /// It gets standard input for as long as it runs.
    Input,
    /// As `Input`, with a port and a browser.
    Dashboard,
}

/// The behaviour of a verb, whatever its flags.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Profile {
    effect: Effect,
    pub loan: Loan,
    /// Whether it ignores the remembered host. Services and programs start these verbs in whatever directory they have.
    pub needs_named_host: bool,
    /// Whether it is about a whole queue or machine, so that its answer could be mistaken for one about another.
    is_about_all: bool,
    /// Whether its environment becomes that of a worker.
    pub starts_worker: bool,
    /// Whether it needs all variables of the login shell even if it only reads.
    needs_login: bool,
    /// Whether it may run for hours, and must outlast a sleeping laptop.
    waits: bool,
    /// Whether it can simply start again if the box has lost it, as after a reboot.
    pub is_repeatable: bool,
    /// Whether its arguments are harmless for other users of the box to read.
    pub is_public: bool,
    /// Whether it fetches the branches of the laptop's other clones too.
    pub covers_all_clones: bool,
    /// Whether it always mentions a box of another version.
    pub compares_versions: bool,
}

impl Profile {
    fn of(verb: Option<&Verb>) -> Profile {
        use Effect::{Changes, FollowsUp, Prepares, Reads, Removes, Reviews, Starts};
        let plain = |effect| Profile { effect, ..Profile::default() };
        let lending = |effect, loan| Profile { effect, loan, ..Profile::default() };
        let public = Profile { is_public: true, ..plain(Reads) };
        let overview = Profile { is_about_all: true, is_repeatable: true, ..public };
        let Some(verb) = verb else { return overview };
        match verb {
            Verb::Overview(_) => overview,
            Verb::List(_) | Verb::Workers(_) => Profile { is_about_all: true, ..public },
            Verb::Log(_) => Profile { is_repeatable: true, ..public },
            Verb::History(_) => public,
            Verb::Events(_) | Verb::Steps(_) | Verb::Verify(_) => plain(Reads),
            Verb::Config(_) => Profile { is_about_all: true, needs_login: true, ..plain(Reads) },
            Verb::Backup(_) => lending(Reads, Loan::Backup),
            Verb::Fetch(_) => lending(Reads, Loan::OutputFiles),
            Verb::Limit(limit) if limit.only_reads() => plain(Reads),
            Verb::Token(token) if token.only_reads() => plain(Reads),
            Verb::Schedule(schedule) if schedule.only_reads() => plain(Reads),

            Verb::Show(_) | Verb::Why(_) => plain(Reviews),
            Verb::Diff(_) => lending(Reviews, Loan::Pager),
            Verb::Wait(_) => Profile { waits: true, is_repeatable: true, ..plain(Reviews) },
            Verb::Report(_) => {
                Profile { is_about_all: true, covers_all_clones: true, ..plain(Reviews) }
            }
            Verb::Doctor(_) => Profile {
                is_about_all: true,
                needs_login: true,
                compares_versions: true,
                ..plain(Reviews)
            },

            Verb::Init(_) => Profile { waits: true, ..lending(Prepares, Loan::ProjectFile) },
            Verb::Open(_) => lending(Prepares, Loan::Dashboard),
            Verb::Mcp(_) => lending(Prepares, Loan::Input),

            Verb::Add(_) | Verb::Agent(_) | Verb::Submit(_) => plain(Starts),
            Verb::Todo(_) => lending(Starts, Loan::TodoList),
            Verb::Schedule(schedule) if schedule.needs_code() => lending(Starts, Loan::Editor),
            Verb::Reply(_) | Verb::Merge(_) => plain(FollowsUp),
            Verb::Retry(_) | Verb::Edit(_) => lending(FollowsUp, Loan::Editor),
            Verb::Discard(_) | Verb::Prune(_) | Verb::Remove(_) => plain(Removes),

            Verb::Cancel(_)
            | Verb::Limit(_)
            | Verb::Notifications(_)
            | Verb::Parallel(_)
            | Verb::Pause(_)
            | Verb::Relocate(_)
            | Verb::Restart(_)
            | Verb::Restore(_)
            | Verb::Resume(_)
            | Verb::Runs(_)
            | Verb::Schedule(_)
            | Verb::Start(_)
            | Verb::Stop(_)
            | Verb::Token(_) => plain(Changes),
            Verb::Service(_) => Profile { starts_worker: true, ..plain(Changes) },
            Verb::Worker(_) | Verb::Serve(_) => Profile {
                needs_named_host: true,
                is_about_all: true,
                starts_worker: true,
                needs_login: true,
                waits: true,
                ..plain(Reads)
            },
            Verb::Completions(_)
            | Verb::Demo(_)
            | Verb::Man(_)
            | Verb::Park(_)
            | Verb::PythonBridge(_)
            | Verb::StudioBridge(_) => Profile { needs_named_host: true, ..plain(Changes) },
        }
    }
}

/// A parsed command line.
#[derive(Clone, Copy)]
pub(crate) struct Call<'a> {
    /// The arguments of the innermost verb.
    matches: &'a ArgMatches,
    pub(super) profile: Profile,
}

impl<'a> Call<'a> {
    pub(in crate::cli) fn new(verb: Option<&Verb>, mut matches: &'a ArgMatches) -> Call<'a> {
        while let Some((_, inner)) = matches.subcommand() {
            matches = inner;
        }
        Call { matches, profile: Profile::of(verb) }
    }

    pub(super) fn value<T: Clone + Send + Sync + 'static>(self, id: &str) -> Option<T> {
        self.matches.try_get_one::<T>(id).ok()?.cloned()
    }

    /// All values of these options, where the verb has them.
    pub(super) fn words(self, ids: &[&str]) -> Vec<String> {
        let values = ids.iter().filter_map(|id| self.matches.try_get_many::<String>(id).ok()?);
        values.flatten().cloned().collect()
    }

    pub(super) fn has(self, flag: &str) -> bool {
        self.value(flag).unwrap_or(false)
    }

    /// Whether a line on standard error names the machine.
    pub(super) fn shows_queue(self) -> bool {
        // Programs read the standard error of the worker that they start.
        let is_for_program = self.has("child") || self.has("background") || self.has("supervised");
        self.profile.is_about_all && !is_for_program && !self.has("json")
    }

    /// How long a command that waits may take at most. For other verbs, `--timeout` is that of a task.
    pub(super) fn timeout(self) -> Option<Duration> {
        self.value("timeout").filter(|_| self.profile.waits && self.profile.is_repeatable)
    }

    /// Whether the laptop reconnects for as long as it takes.
    pub(super) fn is_patient(self) -> bool {
        self.conduct().waits || self.conduct().serves || self.has("watch")
    }

    /// What the box needs to know of the profile.
    pub(super) fn conduct(self) -> Conduct {
        let Profile { effect, loan, needs_login, waits, .. } = self.profile;
        let (mirror, changes) = match effect {
            Effect::Reads => (Mirroring::Nothing, false),
            Effect::Reviews => (Mirroring::Branches, false),
            Effect::Changes => (Mirroring::Nothing, true),
            Effect::Removes => (Mirroring::Branches, true),
            Effect::Prepares => (Mirroring::Checkout, false),
            Effect::FollowsUp | Effect::Starts => (Mirroring::Checkout, !self.has("dry_run")),
        };
        Conduct {
            mirror,
            changes,
            waits: waits || self.has("wait") || self.has("follow"),
            serves: matches!(loan, Loan::Input | Loan::Dashboard),
            needs_login: needs_login || changes || mirror == Mirroring::Checkout,
            follows_up: effect == Effect::FollowsUp || loan == Loan::Dashboard,
        }
    }
}
