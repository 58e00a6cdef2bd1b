//! Adds a task's options, and the session to resume, to the command of its kind.

use std::collections::BTreeSet;

use super::{Agent, Surroundings, Unchecked, owned};
use crate::domain::agent_options::AgentOptions;
use crate::domain::harmless::cut;
use crate::domain::isolation::Isolation;
use crate::domain::network::Network;
use crate::domain::secret::masked;
use crate::domain::settings::TaskSettings;
use crate::domain::worktree::News;

/// A longer prompt goes to standard input. Linux limits an argument to 128 KiB.
pub const MAX_PROMPT_ARGUMENT: usize = 130_000;
/// How much of a check's command the agent is told.
const MAX_CHECK: usize = 1000;
const PROMPT: &str = "{prompt}";

/// The options and retry context of one attempt.
#[derive(Debug, Clone, Default)]
pub struct Briefing {
    /// The options of the task, with what is left of its budget.
    pub(crate) options: AgentOptions,
    pub(crate) directory: String,
    /// Whether silence stops the task, so that a long answer must be streamed.
    pub(crate) has_idle_timeout: bool,
    /// The session that a reply continues.
    pub(crate) session: Option<String>,
    /// The conversation so far, for a reply that starts a new session.
    pub(crate) earlier_turns: Option<String>,
    /// Why the previous attempt did not complete.
    pub(crate) retry_reason: Option<String>,
    /// The end of the output of a failed check.
    pub(crate) check_output: Option<String>,
    /// The command line of the check.
    pub(crate) check: Option<String>,
    /// Whether the check runs without the network.
    pub(crate) isolation: Isolation,
    pub(crate) network: Network,
    pub(crate) has_worktree: bool,
    /// Whether that tree gets the dependencies of the checkout.
    pub(crate) is_prepared: bool,
    /// Whether this is a reply to a failed check, which another check or setup alone may repair.
    pub(crate) follows_failed_check: bool,
    /// What its worktree has taken in since the agent last saw it.
    pub(crate) news: Option<News>,
    /// Present if only the check has to run.
    pub(crate) unchecked: Option<Unchecked>,
    pub(crate) surroundings: Surroundings,
}

impl Briefing {
    /// What the settings alone say.
    pub(crate) fn of(settings: &TaskSettings) -> Briefing {
        Briefing {
            options: settings.agent.clone().unwrap_or_default(),
            has_idle_timeout: settings.idle_timeout.is_some(),
            check: settings.check_line().map(|line| cut(&masked(&line), MAX_CHECK)),
            isolation: settings.isolation(),
            network: settings.network(),
            has_worktree: settings.worktree.is_some(),
            is_prepared: settings.worktree.is_some() && !settings.options.no_prepare,
            ..Briefing::default()
        }
    }

    /// The same with the environment of this process.
    pub(crate) fn here(settings: &TaskSettings) -> Briefing {
        let variable =
            |name: &str| settings.env.get(name).map(Into::into).or_else(|| std::env::var_os(name));
        Briefing {
            surroundings: Surroundings::new(settings.cwd.as_deref(), &variable),
            ..Briefing::of(settings)
        }
    }

    /// The prompt is always repeated: an agent that was killed early has a session, but has not saved the prompt in it.
    pub(crate) fn prompt(&self, prompt: &str, resumes: bool) -> String {
        let earlier_turns = self.earlier_turns.as_ref().filter(|_| !resumes);
        let mut prompt = match earlier_turns {
            Some(turns) => format!("{turns}\n\n---\nThe user's new message:\n\n{prompt}"),
            None => prompt.to_owned(),
        };
        if let Some(news) = self.news.as_ref().filter(|_| resumes || earlier_turns.is_some()) {
            prompt += &format!("\n\n---\n{}", news_in_words(news));
        }
        let is_useful = resumes || self.check_output.is_some();
        let Some(reason) = self.retry_reason.as_ref().filter(|_| is_useful) else {
            return prompt;
        };
        let output = self.check_output.as_ref().filter(|output| !output.is_empty());
        let output =
            output.map(|output| format!("\nThe output of the check ended with:\n{output}"));
        format!(
            "{prompt}\n\n---\nThis is a retry of the request above. The previous attempt did not complete: {reason}{}\n\
             Check what is already done, and continue from there.",
            output.unwrap_or_default()
        )
    }
}

fn news_in_words(News { since, changed, conflicts }: &News) -> String {
    const MAX_FILES: usize = 50;
    let list = |files: &BTreeSet<String>| {
        let mut lines = Vec::from_iter(files.iter().take(MAX_FILES).map(|it| format!("- {it:?}")));
        lines.extend(
            (files.len() > MAX_FILES).then(|| format!("- {} more", files.len() - MAX_FILES)),
        );
        lines.join("\n")
    };
    let changes = format!(
        "Since you last worked here, your worktree has taken in newer code. `git diff {since:.12}` shows it. These files have changed:\n{}",
        list(changed)
    );
    if conflicts.is_empty() {
        return changes;
    }
    format!(
        "{changes}\n\nIt conflicts with your work in these files, in which the first side is yours:\n{}\n\
         Resolve that too, so that both sides work, and remove all conflict markers. Do not abort the merge, rebase or commit: \
         the result is committed for you.",
        list(conflicts)
    )
}

impl Agent {
    /// The command of the agent's built-in kind.
    pub fn command(&self) -> Vec<String> {
        owned(self.command)
    }

    /// The same command for an attempt that resumes `{session}`.
    pub fn resuming(&self, command: &[String]) -> Vec<String> {
        let (head, tail) = command.split_at(self.end_of_flags(command));
        [head, &owned(&[self.resume, "{session}"]), tail].concat()
    }

    /// The command that continues a session in a terminal, in the current directory. It keeps what precedes the agent's
    /// program in the `command` of its kind, such as `env NAME=VALUE`. Nothing if a script hides that program.
    pub(crate) fn interactive(&self, command: &[String], session: &str) -> Option<Vec<String>> {
        let program = command.iter().position(|word| word.rsplit('/').next() == Some(self.name))?;
        let start = &command[..=program];
        // Only a worker can fill a placeholder.
        if start.iter().any(|word| word.contains('{')) {
            return None;
        }
        let mut words = [start, &owned(&[self.resume, session])].concat();
        if let Some(flag) = self.directory_flags.first() {
            words.extend(owned(&[flag, "."]));
        }
        Some(words)
    }

    /// Why a kind with this command cannot follow these options.
    pub fn refusal(&self, command: &[String], options: &AgentOptions) -> Option<String> {
        let is_shell = command.first().is_some_and(|program| program.ends_with("sh"));
        if options.budget.is_some() && self.budget_flag.is_none() {
            Some(format!(
                "{} reports no price, so a budget cannot be enforced; use a timeout instead",
                self.title
            ))
        } else if is_shell
            && matches!(command, [_, option, line, ..] if option.starts_with('-') && !line.contains("$@"))
        {
            Some("the shell line of this kind would drop the agent's flags; pass them on with \"$@\"".into())
        } else {
            None
        }
    }

    /// Why the agent cannot get the access of these settings. Files are read only for a task that runs on this machine.
    pub fn access_refusal(&self, command: &[String], settings: &TaskSettings) -> Option<String> {
        let briefing = Briefing::here(settings);
        if !settings.permitted && self.has_settings_file(command, &briefing) {
            return None;
        }
        self.with_flags(command, &briefing).err()
    }

    /// What the submitter should know about that access.
    pub fn access_warning(&self, settings: &TaskSettings) -> Option<String> {
        (self.access_warning)(&Briefing::here(settings))
    }

    /// Whether the merged settings hold the contents of a file.
    pub(crate) fn has_settings_file(&self, command: &[String], briefing: &Briefing) -> bool {
        let values = self.given_settings(command, &briefing.options.flags);
        briefing.options.access.is_some()
            && values.iter().any(|value| !value.trim_start().starts_with('{'))
    }

    pub(super) fn given_settings(&self, command: &[String], passed: &[String]) -> Vec<String> {
        let (mut values, mut arguments) = (Vec::new(), command.iter().chain(passed));
        while let Some(argument) = arguments.next() {
            match self.settings_flag.and_then(|flag| argument.strip_prefix(flag)) {
                Some("") => values.push(arguments.next().cloned().unwrap_or_default()),
                rest => values.extend(rest.and_then(|rest| rest.strip_prefix('=')).map(Into::into)),
            }
        }
        values
    }

    /// The flag for the instruction, unless the user has taken it.
    fn free_instruction_flag(
        &self,
        command: &[String],
        briefing: &Briefing,
    ) -> Option<&'static str> {
        let mut given = command.iter().chain(&briefing.options.flags);
        self.instruction_flag.filter(|flag| !given.any(|argument| argument.starts_with(flag)))
    }

    /// Appends what the agent learns from no flag. A resumed session keeps its first system prompt.
    pub(crate) fn instructed(
        &self,
        prompt: String,
        command: &[String],
        briefing: &Briefing,
    ) -> String {
        let added = match (briefing.instruction(), self.free_instruction_flag(command, briefing)) {
            (Some(instruction), None) => instruction,
            (Some(_), Some(_)) if briefing.options.reply_to.is_some() => {
                briefing.conditions().join(" ")
            }
            _ => String::new(),
        };
        if added.is_empty() { prompt } else { format!("{prompt}\n\n---\n{added}") }
    }

    /// Splits a command where flags can be added, and returns the flags of this attempt in between. The flags contain
    /// users' text, so they must not be searched for placeholders.
    pub(crate) fn with_flags(
        &self,
        command: &[String],
        briefing: &Briefing,
    ) -> Result<[Vec<String>; 3], String> {
        if matches!(briefing.network, Network::Hosts(_)) && !self.filters_hosts {
            return Err(format!(
                "the sandbox of {} cannot enforce a list of hosts; use --network for all hosts, or --network=none",
                self.title
            ));
        }
        let AgentOptions { access, model, budget, flags: passed, .. } = &briefing.options;
        let mut command = command.to_vec();
        let mut flags = passed.clone();
        if let Some(access) = access {
            command = without(&command, self.permission_flags);
            let mut own =
                (self.access_flags)(*access, briefing, &self.given_settings(&command, passed))?;
            let merged = self.settings_flag.map(|flag| (flag, true));
            (command, flags) =
                (without(&command, merged.as_slice()), without(passed, merged.as_slice()));
            if let Some((flag, text)) =
                self.free_instruction_flag(&command, briefing).zip(briefing.instruction())
            {
                own.extend([flag.into(), text]);
            }
            // Codex refuses a repeated switch.
            own.retain(|flag| {
                !(passed.contains(flag) && self.permission_flags.contains(&(flag, false)))
            });
            flags.splice(..0, own);
        } else if briefing.has_worktree && self.is_program_of(&command) {
            flags.extend(self.worktree_flag.map(str::to_owned));
        }
        if let Some(model) = model {
            command = without(&command, &[("--model", true), ("-m", true)]);
            flags.extend(owned(&["--model", model]));
        }
        if let Some((flag, usd)) = self.budget_flag.zip(*budget) {
            flags.extend(owned(&[flag, &usd.to_string()]));
        }
        // The worktree or the project may have moved since the session began.
        let sets_directory =
            |word: &String| self.directory_flags.iter().any(|flag| word.starts_with(flag));
        if let Some(flag) = self.directory_flags.first()
            && command.iter().any(|word| word == self.resume)
            && !command.iter().chain(passed).any(sets_directory)
        {
            flags.extend(owned(&[flag, "."]));
        }
        let prints_events =
            self.event_flags.iter().all(|flag| command.iter().any(|given| given.contains(flag)));
        if briefing.has_idle_timeout && (prints_events || access.is_some()) {
            flags.extend(self.partial_flag.map(str::to_owned));
        }
        if access.is_some() && !prints_events {
            flags.extend(owned(self.event_flags));
        }
        // Before another flag if possible: a last flag that takes a list would swallow the prompt or a subcommand.
        let end = self.end_of_flags(&command);
        let before_flag = command[..end]
            .iter()
            .position(|given| self.event_flags.first() == Some(&given.as_str()));
        let tail = command.split_off(before_flag.unwrap_or(end));
        Ok([command, flags, tail])
    }

    /// The same command for a prompt that comes on standard input.
    pub(crate) fn reading_stdin(&self, command: &[String]) -> Vec<String> {
        let replaced = |argument: &String| match argument.contains(PROMPT) {
            true => self.stdin_prompt.map(str::to_owned),
            false => Some(argument.clone()),
        };
        command.iter().filter_map(replaced).collect()
    }

    /// Whether a command runs the agent without a wrapper, which might refuse further flags.
    fn is_program_of(&self, command: &[String]) -> bool {
        command.first().is_some_and(|program| program.rsplit('/').next() == Some(self.name))
    }

    fn end_of_flags(&self, command: &[String]) -> usize {
        let is_end = |argument: &String| {
            argument == "--" || argument == self.resume || argument.contains(PROMPT)
        };
        let end = command.iter().position(is_end).unwrap_or(command.len());
        // The prompt may be the value of a flag.
        end - usize::from(
            command[..end].last().is_some_and(|flag| flag == "-p" || flag == "--prompt"),
        )
    }
}

/// Removes flags with their values.
fn without(command: &[String], flags: &[(&str, bool)]) -> Vec<String> {
    let (mut kept, mut arguments) = (Vec::new(), command.iter());
    while let Some(argument) = arguments.next() {
        match flags.iter().find(|(flag, _)| argument.split('=').next() == Some(flag)) {
            Some((flag, true)) if flag == argument => drop(arguments.next()),
            Some(_) => {}
            None => kept.push(argument.clone()),
        }
    }
    kept
}
