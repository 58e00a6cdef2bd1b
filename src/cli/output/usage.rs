//! Wrong usage, in one line that says what to type.

use clap::Command;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};

/// The words of clap, without the usage and the colours that it adds.
pub(crate) fn sentence(error: &Error) -> String {
    let text = error.render().to_string();
    let lines = text.lines().map(str::trim);
    let of_problem = lines.take_while(|line| {
        !line.starts_with("Usage:") && !line.starts_with("tip:") && !line.starts_with("For more")
    });
    let words = of_problem.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    words.strip_prefix("error: ").unwrap_or(&words).to_owned()
}

const SEE: &str = "`leasehold` alone shows running and waiting tasks";

const GROUP: &str = "use a limit: `leasehold limit set NAME 2`, and `leasehold add --uses NAME`";

/// What people type who know pueue, or who take a verb for another one, and what to type instead.
const MEANT: [(&str, &str); 37] = [
    ("top", SEE),
    ("ps", SEE),
    ("jobs", SEE),
    ("queue", SEE),
    ("--after-task", "a schedule cannot depend on a task"),
    ("--after-end", "a schedule cannot depend on a task"),
    ("--timezone", "use --zone"),
    ("--tz", "use --zone"),
    ("--prompt", "use --arg prompt='TEXT'"),
    ("cron", "use `leasehold schedule`"),
    ("run", "use `leasehold add`"),
    ("exec", "use `leasehold add`"),
    ("cat", "use `leasehold log TASK`"),
    ("tail", "use `leasehold log -f TASK`"),
    ("output", "use `leasehold log TASK`"),
    ("delete", "use `leasehold remove TASK`"),
    ("format-status", "use `leasehold list --json`"),
    ("follow", "use `leasehold log -f TASK`"),
    ("stash", "use `leasehold pause TASK`"),
    ("enqueue", "use `leasehold add`"),
    ("switch", "use `leasehold edit TASK --next`"),
    ("shutdown", "use `leasehold stop`"),
    ("env", "use `leasehold add --env NAME=VALUE`"),
    ("send", "a task gets its input at the start: `leasehold add --stdin FILE`"),
    ("link", "use `leasehold serve --link`, with `--token NAME` for a named token"),
    ("group", GROUP),
    ("-g", GROUP),
    ("--group", GROUP),
    ("-i", "use --next"),
    ("--immediate", "use --next"),
    ("--array", "use --each n=1..10, and {n} in the command"),
    ("--gres", "use --gpus N"),
    ("-j", "use --max-parallel N for a batch, or `leasehold parallel N`"),
    ("-p", "leave it out: add prints only the id"),
    ("start", "it starts a worker, and workers start the tasks"),
    ("stop", "it stops the worker; to stop a task: `leasehold cancel TASK`"),
    ("restart", "it restarts the worker; to run a task again: `leasehold retry TASK`"),
];

/// What to type instead of a word that many know from elsewhere.
pub(crate) fn meant(word: &str) -> Option<&'static str> {
    MEANT.iter().find(|(typed, _)| *typed == word).map(|(_, advice)| *advice)
}

/// Explains what is wrong with a command line, and what to type.
pub(crate) fn explain(error: &Error, words: &[String], command: &Command) -> String {
    let is_verb_unknown = error.kind() == ErrorKind::InvalidSubcommand;
    let (mut verb, mut name) = (None, String::new());
    for word in words.iter().filter(|_| !is_verb_unknown) {
        if let Some(next) = verb.unwrap_or(command).find_subcommand(word) {
            verb = Some(next);
            name = format!("{name} {}", next.get_name());
        }
    }
    let wrong =
        match error.get(ContextKind::InvalidSubcommand).or(error.get(ContextKind::InvalidArg)) {
            Some(ContextValue::String(word)) => word.as_str(),
            _ => "",
        };
    let advice = match verb {
        // Such as the id of a task.
        Some(verb) if error.kind() == ErrorKind::UnknownArgument && !wrong.starts_with('-') => {
            meant(verb.get_name())
        }
        Some(_) => None,
        None => meant(wrong),
    };
    if let Some(advice) = advice {
        return format!("{}: {advice}", sentence(error));
    }
    if let (ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand, Some(verb)) = (error.kind(), verb)
    {
        let next: Vec<&str> = verb.get_subcommands().map(Command::get_name).collect();
        return format!("a subcommand is missing: `leasehold{name} {}`", next.join("|"));
    }
    let suggested =
        [ContextKind::SuggestedSubcommand, ContextKind::SuggestedArg, ContextKind::SuggestedValue]
            .into_iter()
            .find_map(|kind| error.get(kind));
    let hint = match suggested {
        Some(ContextValue::String(one)) => format!("did you mean {one}?"),
        // The best comes last.
        Some(ContextValue::Strings(some)) if !some.is_empty() => {
            format!("did you mean {}?", some.last().map_or("", String::as_str))
        }
        _ => format!("see `leasehold{name} --help`"),
    };
    format!("{}: {hint}", sentence(error))
}
