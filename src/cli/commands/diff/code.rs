//! `leasehold diff TASK --code`.

use leasehold::Queue;
use leasehold::internal::domain::describe::quoted;
use leasehold::internal::{RanCode, ran_code, saved_patch};

use super::coloured;
use crate::cli::args::store::StateOption;
use crate::cli::args::tasks;
use crate::cli::output::failure::{self, Failure};
use crate::cli::output::out;
use crate::cli::output::paging::Paging;
use crate::view::code::restore_command;
use crate::view::patch;

pub(super) async fn print(
    queue: &Queue,
    word: &str,
    state: &StateOption,
    pager: Option<&Paging>,
) -> Result<(), Failure> {
    let ran = match ran_code(queue, word).await {
        Err(error) if error.is_not_found() => return Err(tasks::missing(queue, word).await),
        ran => ran?,
    };
    let task = quoted(word);
    let Some((ran, commit)) =
        ran.as_ref().and_then(|ran| Some((ran, ran.provenance.commit.as_ref()?)))
    else {
        return Err(Failure::Refused(format!(
            "no code is recorded for {task}: only a command in a batch gets that, when it starts in a git repository"
        )));
    };
    if ran.provenance.changes.is_none() {
        failure::say(&format!("{task} ran commit {commit:.12}, and no tracked file was edited"));
    } else {
        show(&read(ran, state)?, pager)?;
        if let Some(files) = ran.unsaved() {
            return Err(Failure::Refused(format!(
                "this is not all of its code: the changes to {files} were not saved"
            )));
        }
    }
    // The restoring command itself names the task by its id, and needs no advice.
    if out::is_terminal() || !ran.task_id.starts_with(word) {
        restore_command(ran).inspect(|line| {
            failure::say(&format!("to check it out, without untracked and ignored files: {line}"));
        });
    }
    Ok(())
}

fn read(ran: &RanCode, state: &StateOption) -> Result<Vec<u8>, Failure> {
    let state_dir = state.directory()?;
    saved_patch(ran, &state_dir)?.ok_or_else(|| {
        let host = ran.checkout().map_or("its host", |(_, host)| host);
        Failure::Refused(match ran.unsaved() {
            Some(files) => format!("its changes to {files} were not saved"),
            None => format!(
                "its patch is not in {}: run this on {host}, with the --state-dir of its worker",
                state_dir.display()
            ),
        })
    })
}

fn show(bytes: &[u8], pager: Option<&Paging>) -> Result<(), Failure> {
    if !out::is_terminal() {
        return out::copy(bytes).map(drop);
    }
    let text: String = patch::lines(&String::from_utf8_lossy(bytes)).map(coloured).collect();
    if !pager.map_or(Ok(false), |pager| pager.show(&text))? {
        out::print(&text)?;
    }
    Ok(())
}
