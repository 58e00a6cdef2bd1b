//! Help that fits on one screen: examples first, then what most people need. `--help-all` has everything.

use clap::builder::Resettable;
use clap::{Arg, ArgAction, Command};

/// The first screen. A test compares it with the verbs that there are.
const FIRST: &str = "\
leasehold runs coding agents and other long jobs, and loses none of them.

  leasehold todo                             let an agent work through TODO.md
  leasehold agent claude 'Fix the tests'     queue a prompt for a coding agent
  leasehold add --name train -- ./train.sh   queue a command in this directory
  leasehold start                            run the tasks in the background
  leasehold                                  overview; --watch keeps it live

Queue and run                          Review
  init      set up a project             open     the dashboard, signed in
  todo      queue a to-do list           report   what needs you, and results
  agent     queue a prompt               list     tasks, or a batch's results
  add       queue a command or batch     log      a task's output; -f follows
  schedule  queue on a cron schedule     diff     what a task has changed
  limit     cap tasks, quota or cost     reply    answer an agent
  start     start a worker               merge    accept a result
  wait      wait until tasks end         discard  reject a result

Tasks    show why cancel retry edit pause resume history steps remove prune
Workers  stop restart parallel worker workers runs service serve token mcp
More     doctor config completions demo submit park events notifications
         fetch backup restore relocate verify
`leasehold demo night` plays a night of agents, with no account or cost.
`leasehold COMMAND --help` explains a command; `--help-all` describes them all.
";

/// About, examples, usage, options.
const TEMPLATE: &str = "{about}{after-help}\n\n{usage-heading} {usage}\n\n{all-args}";

/// The options that `--help` shows of verbs with many. Other verbs show all.
pub(crate) fn essential(verb: &str) -> Option<&'static [&'static str]> {
    Some(match verb {
        "add" => &[
            "each",
            "name",
            "cwd",
            "variables",
            "after",
            "after_task",
            "gpus",
            "cpus",
            "mem",
            "timeout",
            "max_failures",
            "next",
            "hold",
            "wait",
            "follow",
        ],
        "agent" => &[
            "each", "access", "model", "budget", "name", "check", "isolate", "network", "merge",
            "stack", "in_place", "timeout", "wait", "follow",
        ],
        "todo" => &["model", "budget", "check", "in_order", "max_parallel", "dry_run", "wait"],
        "reply" => &[
            "access",
            "model",
            "budget",
            "network",
            "check",
            "setup",
            "update_base",
            "new_session",
            "name",
            "wait",
            "follow",
        ],
        "submit" => &[
            "pairs",
            "from",
            "name",
            "cwd",
            "variables",
            "after",
            "timeout",
            "max_failures",
            "wait",
        ],
        "restart" => {
            &["reset", "concurrency", "gpus", "allow_command", "advertise", "drain", "on_stop"]
        }
        "worker" | "start" => &[
            "concurrency",
            "gpus",
            "allow_command",
            "advertise",
            "until_empty",
            "drain",
            "on_stop",
        ],
        "serve" => &[
            "no_worker",
            "link",
            "listen",
            "host_name",
            "public_url",
            "concurrency",
            "allow_command",
        ],
        "list" => &[
            "statuses",
            "group",
            "results",
            "sort",
            "over",
            "conditions",
            "metrics",
            "mine",
            "limit",
            "json",
            "csv",
            "batches",
            "cost",
        ],
        "merge" => &["wait", "variables", "json"],
        "discard" => &["merged", "wait", "variables", "json"],
        "why" => &["what_if", "json"],
        "retry" => &[
            "conditions",
            "edit",
            "resume",
            "update_base",
            "timeout",
            "model",
            "mem",
            "statuses",
            "since",
            "after",
        ],
        "edit" => &[
            "conditions",
            "after",
            "name",
            "prompt",
            "cwd",
            "variables",
            "timeout",
            "max_failures",
            "max_parallel",
            "model",
            "account",
            "next",
        ],
        _ => return None,
    })
}

/// The options of `schedule add` and `schedule edit` besides those of `add` and `edit`.
const OF_SCHEDULES: [&str; 5] = ["agent", "cron", "zone", "catch_up", "overlap"];

/// Gives a command and all its verbs `--help` and `--help-all`.
pub(crate) fn arranged(command: Command) -> Command {
    let name = command.get_name().to_owned();
    let flag = |id: &'static str, action, help: &'static str| {
        let arg = Arg::new(id).long(id).action(action).help(help);
        arg.display_order(998).help_heading(Resettable::Reset)
    };
    let brief = essential(&name);
    let is_shown = move |arg: &Arg| match brief {
        // What stands behind -- is in the examples.
        Some(_) if arg.is_positional() => arg.get_id() != "words",
        Some(brief) => brief.iter().chain(&OF_SCHEDULES).any(|id| *id == arg.get_id().as_str()),
        None => !matches!(arg.get_id().as_str(), "state_dir" | "lock_dir"),
    };
    let verbs: Vec<String> =
        command.get_subcommands().map(|verb| verb.get_name().to_owned()).collect();
    let mut order = 0;
    let mut command = command
        .mut_args(move |arg| {
            let is_hidden = !is_shown(&arg)
                || ["url", "config", "remote", "local"].contains(&arg.get_id().as_str());
            // Options stay in their order when a configuration file changes their defaults.
            order += 1;
            let is_last = arg.get_display_order() >= 900 && arg.get_display_order() != 999;
            let arg = if is_last { arg } else { arg.display_order(order) };
            let arg = arg.hide_short_help(is_hidden);
            // A heading of other options goes on to those that follow, and one for a single option takes room.
            let is_headless = arg.is_positional() || brief.is_some() && !is_hidden;
            if is_headless { arg.help_heading(Resettable::Reset) } else { arg }
        })
        .disable_help_flag(true)
        .arg(flag("help", ArgAction::HelpShort, "Show this help").short('h'))
        .arg(
            flag("help-all", ArgAction::HelpLong, "Show all options and details")
                .display_order(999),
        );
    for verb in verbs {
        command = command.mut_subcommand(verb, arranged);
    }
    match name.as_str() {
        "leasehold" => command.disable_help_subcommand(true),
        _ => command.help_template(TEMPLATE),
    }
}

/// The command with all its options described, for the manual pages, which take the short help.
pub(crate) fn whole(command: Command) -> Command {
    command.mut_args(|arg| arg.hide_short_help(false)).mut_subcommands(whole)
}

/// Whether this is a request for the first screen, which clap would fill with a list of all verbs.
pub(crate) fn first_screen(words: &[String]) -> Option<&'static str> {
    let is_asked = |word: &String| word == "--help" || word == "-h" || word == "help";
    (words.len() == 1 && words.iter().any(is_asked)).then_some(FIRST)
}
