//! The `leasehold` program: one file for each verb. Only this folder reads the environment.

mod archive;
mod args;
mod browser;
mod carry_over;
mod commands;
mod completion;
mod config;
mod control;
#[cfg(test)]
mod docs_tests;
mod full_disk;
mod input;
mod link;
mod logind;
mod output;
mod place;
mod private_file;
mod remote;
mod signals;
mod studio_worker;
mod supervisor;
mod unattended;
mod uncommitted;
mod user;
mod watch;
mod web;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::{ArgMatches, Args, Command, CommandFactory, FromArgMatches, Parser, Subcommand};
use futures_util::future::LocalBoxFuture;
use leasehold::internal::os::IS_CLIENT;

use args::store::StoreOption;
use commands::{
    add, agent, background, backup, cancel, demo, doctor, edit, events, history, limit, list, log,
    manual, notifications, overview, parallel, park, pause, prune, report, restore, retry, runs,
    schedule, serve, service, show, steps, studio, submit, token, verify, wait, why, worker,
    workers,
};
use output::failure::{self, Failure};
use output::{help, out, usage};

const EXIT_CODES: &str = "\
Exit codes: 0 done; 1 refused or failed, with the reason on standard error; 2 wrong usage;
5 unknown outcome; 70 internal error. wait, --wait, add -f and agent -f exit as the task did.";

/// A durable queue for coding agents and other long jobs
///
/// A worker runs each task as a process. If the worker dies, the task goes on, and the next worker adopts it.
#[derive(Debug, Parser)]
#[command(version = leasehold::internal::domain::build::VERSION, after_help = EXIT_CODES, max_term_width = 100)]
struct Cli {
    #[command(flatten)]
    store: StoreOption,
    #[command(flatten)]
    overview: overview::Form,
    #[command(subcommand)]
    verb: Option<Verb>,
    #[arg(skip)]
    matches: ArgMatches,
}

/// Defines [`Verb`], and a way to build the arguments of one verb alone.
macro_rules! verbs {
    ($($(#[$attribute:meta])* $verb:ident($args:ty),)*) => {
        #[derive(Debug, Subcommand)]
        enum Verb {
            $($(#[$attribute])* $verb($args),)*
        }

        /// Builds the verb with this name. Returns `None` for aliases.
        fn verb_named(name: &str) -> Option<Command> {
            $(if name.eq_ignore_ascii_case(stringify!($verb)) && Verb::has_subcommand(name) {
                return Some(<$args>::augment_args(Command::new(name.to_owned())));
            })*
            None
        }
    };
}

verbs! {
    Add(Box<add::Add>),
    Init(commands::init::Init),
    Todo(Box<commands::todo::Todo>),
    Agent(Box<agent::Agent>),
    Reply(Box<agent::Reply>),
    Report(report::Report),
    Open(commands::open::Open),
    Merge(commands::merge::Merge),
    Discard(commands::merge::Discard),
    #[command(visible_alias = "ls")]
    List(list::List),
    Show(show::Show),
    #[command(visible_alias = "logs")]
    Log(log::Log),
    Diff(commands::diff::Diff),
    Fetch(commands::fetch::Fetch),
    Wait(wait::Wait),
    Why(Box<why::Why>),
    #[command(visible_alias = "kill")]
    Cancel(cancel::Cancel),
    Retry(retry::Retry),
    Edit(Box<edit::Edit>),
    History(history::History),
    Steps(steps::Steps),
    Submit(Box<submit::Submit>),
    #[command(visible_alias = "clean")]
    Prune(prune::Prune),
    #[command(visible_alias = "rm")]
    Remove(prune::Remove),
    #[command(name = "status", hide = true)]
    Overview(overview::Overview),
    Start(Box<background::Start>),
    Stop(background::Stop),
    Restart(Box<background::Restart>),
    Parallel(parallel::Parallel),
    Worker(Box<worker::Worker>),
    Workers(workers::Workers),
    Runs(runs::Runs),
    Service(service::Service),
    Serve(Box<serve::Serve>),
    Mcp(serve::Mcp),
    #[command(alias = "tokens")]
    Token(token::Token),
    Limit(limit::Limit),
    Schedule(Box<schedule::Schedule>),
    Park(park::Park),
    Pause(pause::Pause),
    Resume(pause::Resume),
    Events(events::Events),
    Notifications(notifications::Notifications),
    Backup(backup::Backup),
    Restore(restore::Restore),
    Relocate(commands::relocate::Relocate),
    Demo(demo::Demo),
    Doctor(doctor::Doctor),
    Verify(verify::Verify),
    Config(commands::config::Config),
    Completions(manual::Completions),
    #[command(hide = true)]
    Man(manual::Man),
    #[command(hide = true)]
    StudioBridge(studio::StudioBridge),
    #[command(hide = true)]
    PythonBridge(commands::python::PythonBridge),
}

impl Verb {
    /// Whether the verb opens no store, or reports a network file system in its own way.
    fn needs_no_warning(&self) -> bool {
        use Verb::{Completions, Config, Demo, Doctor, Init, Man, Park, Serve, Token, Worker};
        matches!(
            self,
            Completions(_)
                | Config(_)
                | Demo(_)
                | Init(_)
                | Man(_)
                | Park(_)
                | Doctor(_)
                | Serve(_)
                | Token(_)
                | Worker(_)
        )
    }
}

/// Runs the program to its end.
pub(crate) fn main() -> ExitCode {
    failure::report_panics();
    let run = || {
        if std::env::args_os().nth(1).is_some_and(|word| word == link::messages::RELAY) {
            if IS_CLIENT {
                return Err(Failure::Refused("a box needs leasehold for Linux".into()));
            }
            return Ok(remote::relay::run().map(|()| ExitCode::SUCCESS)?);
        }
        remote::queueing::set_up();
        let Some(cli) = parse()? else { return Ok(ExitCode::SUCCESS) };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let code = runtime.block_on(run(&cli));
        // A store that does not answer must not hold up the end.
        runtime.shutdown_background();
        let code = code.unwrap_or_else(|failure| {
            let code = failure.report();
            if !IS_CLIENT && !matches!(cli.verb, Some(Verb::StudioBridge(_))) {
                studio::name_stranded_runs(&cli.store);
            }
            code
        });
        if code != ExitCode::SUCCESS {
            full_disk::mention_on_box();
        }
        Ok(code)
    };
    run().unwrap_or_else(Failure::report)
}

/// The command line, without the defaults of the configuration file.
fn command() -> Command {
    prepared(Cli::command())
}

fn prepared(command: Command) -> Command {
    help::arranged(input::arguments::tolerant(command))
}

/// The command line with all verbs, and with the defaults of the configuration file.
fn configured() -> Result<Command, Failure> {
    config::apply(command())
}

/// Reads the command line. Returns nothing if it only asked for help.
fn parse() -> Result<Option<Cli>, Failure> {
    let given: Vec<OsString> = std::env::args_os().collect();
    // Found here, since clap does not say which word it was.
    let text = |word: &OsString| {
        word.to_str().map(str::to_owned).ok_or_else(|| {
            let word = word.to_string_lossy();
            Failure::WrongWord(format!("the argument {word:?} is not valid UTF-8"))
        })
    };
    let mut words = given.iter().skip(1).map(text).collect::<Result<Vec<_>, _>>()?;
    if let [request, line, rest @ ..] = &words[..]
        && request == completion::REQUEST
    {
        out::print(&completion::answer(&command(), line, rest.first().map(String::as_str)))?;
        return Ok(None);
    }
    if words.len() > 1 && words[0] == "help" {
        words.remove(0);
        words.push("--help".into());
    }
    if let Some(screen) = help::first_screen(&words) {
        out::print(screen)?;
        return Ok(None);
    }
    if matches!(&words[..], [word] if word == "--version" || word == "-V") {
        out::print(&format!("leasehold {}\n", leasehold::internal::domain::build::VERSION))?;
        return Ok(None);
    }
    // Building all verbs takes longer than running most of them. Only help and errors need the others.
    let called = words.iter().find_map(|word| verb_named(word));
    let alone = called.map(|verb| {
        let program = StoreOption::augment_args(Command::new("leasehold"));
        prepared(overview::Form::augment_args(program).subcommand(verb))
    });
    let (cli, command) = match alone.and_then(|alone| Some((read(&alone, &words).ok()?, alone))) {
        Some(read) => read,
        None => {
            let whole = command();
            (read(&whole, &words)?, whole)
        }
    };
    config::load(cli.store.config())?;
    if config::is_empty() {
        return Ok(Some(cli));
    }
    // The settings of the file are defaults, so the words are read again. The options of `worker` define the settings.
    let worker = command.find_subcommand("worker").is_none().then(|| verb_named("worker"));
    let command = config::apply(command.subcommands(worker.flatten().map(prepared)))?;
    read(&command, &words).or_else(|_| read(&configured()?, &words)).map(Some)
}

fn read(command: &Command, words: &[String]) -> Result<Cli, Failure> {
    let for_agent = schedule::with_agent(command, words);
    let command = for_agent.as_ref().unwrap_or(command);
    let words = &args::isolation::with_level_joined(command, words);
    let parsed = input::arguments::parse(command, words);
    let with_matches = |matches| Cli::from_arg_matches(&matches).map(|cli| Cli { matches, ..cli });
    parsed.and_then(with_matches).map_err(|error| match error.use_stderr() {
        true => Failure::WrongWord(usage::explain(&error, words, command)),
        false => Failure::Help(error),
    })
}

/// Keeps the future of a verb off the stack of [`run`], which would otherwise have room for all of them.
fn boxed<'a, F: Future + 'a>(verb: impl FnOnce() -> F) -> LocalBoxFuture<'a, F::Output> {
    Box::pin(verb())
}

/// Runs the few verbs that a client has without a box.
fn run_without_queue(cli: &Cli) -> Result<ExitCode, Failure> {
    match &cli.verb {
        Some(Verb::Completions(verb)) => verb.run(configured()?)?,
        Some(Verb::Man(verb)) => verb.run(configured()?)?,
        Some(Verb::Doctor(verb)) if !verb.check_client(None)? => return Ok(ExitCode::FAILURE),
        Some(Verb::Doctor(_)) => {}
        Some(Verb::Init(_)) if cli.store.local && commands::init::forget_host()? => {
            failure::say("this client has no queue of its own, so commands now need --remote HOST");
        }
        _ => return Err(remote::needs_box(&cli.store)?),
    }
    Ok(ExitCode::SUCCESS)
}

async fn run(cli: &Cli) -> Result<ExitCode, Failure> {
    let store = &cli.store;
    if let Some(extent) = remote::survey::requested() {
        return boxed(|| remote::survey::answer(store, extent)).await.map(|()| ExitCode::SUCCESS);
    }
    let call = remote::Call::new(cli.verb.as_ref(), &cli.matches);
    if let Some(target) = remote::target(store, call)? {
        if let Some(Verb::Init(init)) = &cli.verb
            && !init.prepare_laptop(&target, store)?
        {
            return Ok(ExitCode::SUCCESS);
        }
        let is_sound = match &cli.verb {
            Some(Verb::Doctor(doctor)) if IS_CLIENT => doctor.check_client(Some(&target.host))?,
            _ => true,
        };
        let code = boxed(|| remote::laptop::run(&target, call)).await?;
        return Ok(if is_sound { code } else { ExitCode::FAILURE });
    }
    if IS_CLIENT {
        return run_without_queue(cli);
    }
    remote::queueing::prepare();
    if !cli.verb.as_ref().is_some_and(Verb::needs_no_warning) {
        store.warn_of_network();
    }
    let Some(verb) = &cli.verb else {
        let overview = overview::Overview::in_form(cli.overview);
        boxed(|| overview.run(store)).await?;
        return Ok(ExitCode::SUCCESS);
    };
    cli.overview.refuse_before_verb()?;
    match verb {
        Verb::Add(verb) => return boxed(|| verb.run(store)).await,
        Verb::Todo(verb) => return boxed(|| verb.run(store, configured)).await,
        Verb::Agent(verb) => return boxed(|| verb.run(store)).await,
        Verb::Reply(verb) => return boxed(|| verb.run(store)).await,
        Verb::Merge(verb) => return boxed(|| verb.run(store)).await,
        Verb::Discard(verb) => return boxed(|| verb.run(store)).await,
        Verb::Submit(verb) => return boxed(|| verb.run(store)).await,
        Verb::Wait(verb) => return boxed(|| verb.run(store)).await,
        Verb::Worker(verb) => return boxed(|| verb.run(store)).await,
        Verb::Start(verb) => return verb.run(store, &configured()?),
        Verb::Serve(verb) => return boxed(|| verb.run(store)).await,
        Verb::Stop(verb) => return boxed(|| async { verb.run(store, &configured()?).await }).await,
        Verb::Restart(verb) => {
            return boxed(|| async { verb.run(store, &configured()?).await }).await;
        }
        Verb::Doctor(verb) => {
            return boxed(|| async { verb.run(store, &configured()?).await }).await;
        }
        Verb::Verify(verb) => return boxed(|| verb.run(store)).await,
        Verb::Retry(verb) => return boxed(|| verb.run(store)).await,
        Verb::Overview(verb) => boxed(|| verb.run(store)).await,
        Verb::Init(verb) => boxed(|| verb.run(store)).await,
        Verb::Open(verb) => boxed(|| async { verb.run(store, &configured()?).await }).await,
        Verb::Report(verb) => boxed(|| verb.run(store)).await,
        Verb::Edit(verb) => return boxed(|| verb.run(store)).await,
        Verb::Parallel(verb) => boxed(|| verb.run(store)).await,
        Verb::Limit(verb) => boxed(|| verb.run(store)).await,
        Verb::Schedule(verb) => boxed(|| verb.run(store)).await,
        Verb::Park(verb) => verb.run(),
        Verb::Pause(verb) => return boxed(|| verb.run(store)).await,
        Verb::Resume(verb) => return boxed(|| verb.run(store)).await,
        Verb::Prune(verb) => boxed(|| verb.run(store)).await,
        Verb::Remove(verb) => boxed(|| verb.run(store)).await,
        Verb::Why(verb) => boxed(|| verb.run(store)).await,
        Verb::List(verb) => boxed(|| verb.run(store)).await,
        Verb::Show(verb) => boxed(|| verb.run(store)).await,
        Verb::Diff(verb) => boxed(|| verb.run(store, configured)).await,
        Verb::Fetch(verb) => boxed(|| verb.run(store)).await,
        Verb::History(verb) => boxed(|| verb.run(store)).await,
        Verb::Steps(verb) => boxed(|| verb.run(store)).await,
        Verb::Events(verb) => boxed(|| verb.run(store)).await,
        Verb::Log(verb) => boxed(|| verb.run(store)).await,
        Verb::Cancel(verb) => return boxed(|| verb.run(store)).await,
        Verb::Runs(verb) => boxed(|| verb.run(store)).await,
        Verb::Notifications(verb) => boxed(|| verb.run(store)).await,
        Verb::Workers(verb) => boxed(|| verb.run(store)).await,
        Verb::Backup(verb) => verb.run(store),
        Verb::Restore(verb) => boxed(|| verb.run(store)).await,
        Verb::Relocate(verb) => return verb.run(store),
        Verb::Demo(verb) => boxed(|| verb.run()).await,
        Verb::Mcp(verb) => boxed(|| verb.run(store)).await,
        Verb::Token(verb) => verb.run(),
        Verb::Service(verb) => verb.run(store, &configured()?),
        Verb::Config(verb) => verb.run(store, &configured()?),
        Verb::Completions(verb) => verb.run(configured()?),
        Verb::Man(verb) => verb.run(configured()?),
        Verb::PythonBridge(verb) => boxed(|| verb.run(store)).await,
        Verb::StudioBridge(verb) => boxed(|| verb.run(store)).await,
    }?;
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    #[test]
    fn the_first_screen_names_each_verb() {
        let first = super::help::first_screen(&["--help".into()]).unwrap();
        let known = super::command();
        for verb in known.get_subcommands().filter(|verb| !verb.is_hide_set()) {
            let name = verb.get_name();
            assert!(first.split_whitespace().any(|word| word == name), "{name} is missing");
        }
        assert!(first.lines().count() <= 24 && first.lines().all(|line| line.len() <= 79));
    }

    /// Advice may leave out arguments, and has placeholders for values.
    #[test]
    fn advice_names_only_verbs_and_flags_that_exist() {
        use clap::error::ErrorKind::{InvalidSubcommand, UnknownArgument};
        let mut command = super::command();
        let quoted =
            super::output::guesses::all_advice().flat_map(|it| it.split('`').skip(1).step_by(2));
        let wrong: Vec<&str> = quoted
            .filter(|line| {
                let parsed = command.try_get_matches_from_mut(line.split(' '));
                parsed
                    .is_err_and(|error| matches!(error.kind(), InvalidSubcommand | UnknownArgument))
            })
            .collect();
        assert_eq!(wrong, [""; 0]);
    }

    #[test]
    fn all_examples_parse_and_none_is_wrapped() {
        let program = super::command();
        let verbs = program.get_subcommands().flat_map(|verb| verb.get_subcommands().chain([verb]));
        let text: String =
            verbs.filter_map(|verb| Some(format!("{}\n", verb.get_after_help()?))).collect();
        let example =
            regex_lite::Regex::new(r"leasehold ((?:'[^']*'|[^'])*?)(  | &&| [|>] |;|\)  |$)")
                .unwrap();
        for line in text.lines().filter(|line| line.starts_with("  ")) {
            assert!(line.len() <= 80, "{line}");
            for found in example.captures_iter(&line.replace("$(date +%F)", "today")) {
                let read = super::read(&program, &shlex::split(&found[1]).unwrap());
                assert!(read.is_ok(), "{line}: {read:?}");
            }
        }
    }

    #[test]
    fn the_essential_options_exist() {
        let command = super::command();
        for verb in command.get_subcommands() {
            for id in super::help::essential(verb.get_name()).unwrap_or_default() {
                let mut args = verb.get_arguments();
                assert!(args.any(|arg| arg.get_id() == id), "{} {id}", verb.get_name());
            }
        }
    }

    #[test]
    fn a_verb_built_alone_has_the_same_arguments() {
        let arguments = |verb: &clap::Command| {
            let subcommands = verb.get_subcommands().flat_map(clap::Command::get_arguments);
            format!("{:?}", verb.get_arguments().chain(subcommands).collect::<Vec<_>>())
        };
        let whole = super::Cli::command();
        for verb in whole.get_subcommands().filter(|verb| !verb.is_hide_set()) {
            let alone = super::verb_named(verb.get_name()).unwrap();
            assert_eq!(arguments(&alone), arguments(verb), "{}", verb.get_name());
        }
        assert!(
            ["overview", "Add", "ls"].into_iter().all(|word| super::verb_named(word).is_none())
        );
    }

    #[test]
    fn the_options_do_not_contradict_each_other() {
        super::command().debug_assert();
    }

    #[test]
    fn what_says_something_of_one_task_is_refused_beside_a_file_of_many() {
        let beside = ["from", "atomic", "json", "allow_command", "accept_kind", "url", "help"];
        let cli = super::Cli::command();
        let submit = cli.find_subcommand("submit").unwrap();
        let options: Vec<_> =
            submit.get_arguments().filter(|arg| !beside.contains(&arg.get_id().as_str())).collect();
        assert!(options.len() > 20, "{options:?}");
        for option in options {
            let alone = clap::Arg::new("value").value_parser(option.get_value_parser().clone());
            let alone = clap::Command::new("test").arg(alone);
            let is_valid = |value: &&str| alone.clone().try_get_matches_from(["", value]).is_ok();
            let value = ["1s", "75", "a=b", "1G"].into_iter().find(is_valid).unwrap_or("word");
            let mut words = vec!["leasehold", "submit", "--from", "-"];
            let long = option.get_long().map(|long| format!("--{long}"));
            match &long {
                Some(long) => words.push(long),
                None if option.is_last_set() => words.push("--"),
                None => {}
            }
            if option.get_action().takes_values() {
                words.push(value);
            }
            // What needs another option has it.
            if matches!(
                option.get_id().as_str(),
                "backoff" | "backoff_cap" | "retry_on" | "never" | "retry_command"
            ) {
                words.extend(["--max-failures", "2"]);
            }
            if matches!(option.get_id().as_str(), "notify_attempts" | "notify_within") {
                words.extend(["--notify", "https://example.com"]);
            }
            let error = super::Cli::command().try_get_matches_from(&words).unwrap_err();
            assert_eq!(
                error.kind(),
                clap::error::ErrorKind::ArgumentConflict,
                "{words:?}: {error}"
            );
        }
    }
}
