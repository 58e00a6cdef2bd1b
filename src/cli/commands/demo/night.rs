//! `leasehold demo night`: the story, as its viewer reads it.

mod stage;

use std::io::{self, IsTerminal};
use std::path::Path;
use std::thread;
use std::time::Duration;

use leasehold::client::WorkState;
use tokio::sync::oneshot;

use super::say;
use crate::cli::output::failure::Failure;
use crate::cli::output::out;
use crate::cli::output::text::{Colour, paint};
use crate::cli::signals::interrupted;
use stage::Stage;

/// The state in which the stand-in leaves each item of the list.
const MORNING: [(&str, WorkState); 5] = [
    ("todo.1", WorkState::Ready),
    ("todo.2", WorkState::Ready),
    ("todo.3", WorkState::NeedsYou),
    ("todo.4", WorkState::Ready),
    ("todo.5", WorkState::Ready),
];
/// The last item waits for the one before it.
const SIDE_BY_SIDE: usize = MORNING.len() - 1;
/// How long a person gets to read a scene.
const READING_TIME: Duration = Duration::from_secs(3);

const INTRODUCTION: &str = "\
This demo plays a night of work in a temporary project, a small shop.
A scripted stand-in plays the coding agent, so it needs no account and costs
nothing. Everything else is real.
";
const FINDINGS: &str = "\
todo.1  is a proven fix: its new test fails on the old code.
todo.2  passed only because the stand-in weakened a test. Read its diff.
todo.3  has a question. Your reply becomes the note.
todo.5  waited until todo.4 was merged, and builds on it.

The commands in the report are for the demo's project, so do not type them.
";
const NEXT_STEPS: &str = "
For a real night, write a TODO.md in your own project, and run:

  leasehold init    finds the tests that each result must pass
  leasehold todo    queues the items
";

/// Play a night of coding agents, with no account or cost
///
/// A scripted stand-in for an agent works through a to-do list in a temporary project. The worker, its kill and recovery, the
/// checks, the merges and the report are real. That takes less than a minute. In a terminal, the demo then offers the review page,
/// where you can reply. It needs only git and sh, and leaves nothing behind.
#[derive(Debug, clap::Args)]
pub(super) struct Night {
    /// Open the review page without asking, also outside a terminal
    #[arg(long)]
    open: bool,
}

impl Night {
    pub(super) async fn run(&self, place: &Path) -> Result<(), Failure> {
        let mut interrupt = Box::pin(interrupted()?);
        let mut stage = Stage::create(place)?;
        let mut ended = tokio::select! {
            // Ctrl-C also ends the command of the moment, whose failure is then no news.
            biased;
            () = &mut interrupt => Err(super::interrupted()),
            played = play(&mut stage) => played,
        };
        if ended.is_ok() {
            ended = tokio::select! {
                biased;
                () = &mut interrupt => Ok(()),
                reviewed = self.offer_review(&mut stage) => reviewed,
            };
        }
        let cleared = stage.clear().await;
        ended.and(cleared)?;
        out::print(NEXT_STEPS)
    }

    async fn offer_review(&self, stage: &mut Stage) -> Result<(), Failure> {
        if !self.open {
            if !(io::stdin().is_terminal() && out::is_terminal()) {
                return out::print("To review and reply, run `leasehold demo night --open`.\n");
            }
            if !confirm("Open the review page, where you can reply?").await? {
                return Ok(());
            }
        }
        say(Colour::Bold, "Reply to todo.3 or todo.2 on its page. Ctrl-C ends the demo.")?;
        out::print("The button says \"paid\", as for a real agent, but the stand-in is free.\n")?;
        stage.start_worker().await?;
        echo("leasehold open")?;
        stage.open_dashboard().await
    }
}

async fn play(stage: &mut Stage) -> Result<(), Failure> {
    stage.create_shop().await?;
    out::print(INTRODUCTION)?;
    stage.start_worker().await?;

    scene("In the evening, you queue a list.").await?;
    echo("cat TODO.md")?;
    out::print(&format!("{}\n", stage.list()?))?;
    echo("leasehold todo")?;
    stage.show(&["todo"]).await?;
    stage.wait_for_starts(SIDE_BY_SIDE).await?;

    scene("In the night, each item runs in its own git worktree.").await?;
    echo("leasehold")?;
    stage.show(&[]).await?;

    scene("The worker is killed, but its tasks keep running.").await?;
    echo(&format!("kill -9 {}", stage.kill_worker().await?))?;

    scene("The next worker adopts them. It checks and merges each result.").await?;
    stage.finish_work().await?;
    out::print(&format!(
        "The stand-in was started {} times for {} items.\n",
        stage.starts()?,
        MORNING.len()
    ))?;

    scene("In the morning, you read the report.").await?;
    echo("leasehold report")?;
    stage.show(&["report"]).await?;
    for (item, expected) in MORNING {
        if stage.state_of(item).await? != Some(expected) {
            return Err(Failure::Refused(format!(
                "{item} did not end as the demo's script intends; the report above says why"
            )));
        }
    }
    out::print(&format!("\n{FINDINGS}"))
}

/// Gives a person time to read the last scene, and prints the title of the next.
async fn scene(title: &str) -> Result<(), Failure> {
    if out::is_terminal() {
        tokio::time::sleep(READING_TIME).await;
    }
    say(Colour::Bold, title)
}

/// Prints a command as if it had been typed.
fn echo(command: &str) -> Result<(), Failure> {
    out::print(&format!("{}\n", paint(&format!("$ {command}"), Colour::Cyan)))
}

/// Asks a question whose default is yes. The answer is read in a thread, so that a signal can end the wait.
async fn confirm(question: &str) -> Result<bool, Failure> {
    out::print(&format!("{question} [Y/n] "))?;
    let (sender, answer) = oneshot::channel();
    thread::Builder::new().spawn(|| sender.send(io::stdin().lines().next()))?;
    let line = answer.await?.transpose()?;
    Ok(line.is_some_and(|line| ["", "y", "yes"].contains(&line.trim().to_lowercase().as_str())))
}
