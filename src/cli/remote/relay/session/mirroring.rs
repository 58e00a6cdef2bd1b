//! Keeps a session's checkout in step with the laptop.
//!
//! References always follow. Files and packages follow only while no unfinished task runs in the checkout, or when the command is
//! about to queue another such task.

use std::cell::OnceCell;
use std::io;
use std::time::Instant;

use leasehold::internal::domain::words::plural;
use leasehold::internal::environment::Variables;

use super::{Session, locked};
use crate::cli::link::forwarded::CheckoutState;
use crate::cli::link::messages::{Ask, Mirroring, Progress, Refresh, Request};
use crate::cli::link::{Channel, Talk};
use crate::cli::remote::checkouts::{self, main_name, outside_venv};
use crate::cli::remote::clones::save;
use crate::cli::remote::mirror::checkout::{Checkout, Mirrored, Purpose};
use crate::cli::remote::mirror::is_out_of_space;
use crate::cli::remote::survey::{self, Extent};
use crate::cli::remote::venv::{self, Installer};

/// Why the checkout cannot get the laptop's code. Each names its machines itself.
#[derive(Debug, thiserror::Error)]
#[error("{}", .0.join("; "))]
pub(super) struct Obstacles(Vec<String>);

impl Session {
    /// Mirrors git before the command.
    pub(super) fn prepare(&self) -> io::Result<CheckoutState> {
        let Request { conduct, checkout, other_checkouts, .. } = &self.request;
        for name in other_checkouts {
            let other = self.checkout_named(name)?;
            // Its obstacles are left out, since their advice works only in its own clone.
            if other.exists()
                && let Err(error) = self.look_at(&other, name)
            {
                self.warn([format!("{name}: {}", self.in_words(&error))]);
            }
        }
        let Some(name) = checkout else { return Ok(CheckoutState::default()) };
        *locked(&self.checkout) = Some((self.checkout_named(name)?, Instant::now()));
        // A checkout that does not exist yet gets its time when it is created.
        let _ = checkouts::note_use(name);
        match conduct.mirror {
            Mirroring::Nothing => Ok(CheckoutState::default()),
            Mirroring::Branches => self.look().map(|()| CheckoutState::default()),
            Mirroring::Checkout if conduct.serves => self.refresh_or_look(),
            Mirroring::Checkout => {
                let starts_work = conduct.changes && !conduct.follows_up;
                self.follow_head(starts_work, Refresh::UnlessInUse)
            }
        }
    }

    /// The dashboard must open on a full disk too.
    fn refresh_or_look(&self) -> io::Result<CheckoutState> {
        match self.follow_head(false, Refresh::UnlessInUse) {
            Err(error) if is_out_of_space(&error) => self.look().map(|()| CheckoutState::default()),
            state => state,
        }
    }

    /// Gets the laptop's latest code, for a command that is about to change the queue.
    pub(super) fn refresh(&self, refresh: Refresh) -> io::Result<CheckoutState> {
        self.follow_head(!self.request.conduct.follows_up, refresh)
    }

    fn checkout_named(&self, name: &str) -> io::Result<Checkout> {
        let adopter = self.request.adopters.as_ref().and_then(|all| all.get(main_name(name)));
        Checkout::new(name, &self.request.laptop.host, adopter.map(String::as_str))
    }

    fn open_round(&self, name: &str) -> io::Result<Channel> {
        self.open(&Ask::Mirror(name.into()))
    }

    /// How many unfinished tasks run in a checkout. Nothing if the store cannot tell.
    fn tasks_in(&self, name: &str) -> Option<usize> {
        let survey =
            survey::run(Extent::Unfinished, &self.request.arguments, self.variables.get()?);
        Some(survey.ok()?.get(name).map_or(0, |usage| usage.in_place))
    }

    /// Exchanges the branches of the session's checkout.
    pub(super) fn look(&self) -> io::Result<()> {
        let mut own = locked(&self.checkout);
        if let Some(((checkout, at), name)) = own.as_mut().zip(self.request.checkout.as_ref()) {
            self.warn(self.look_at(checkout, name)?);
            *at = Instant::now();
        }
        Ok(())
    }

    /// Returns the checkout's obstacles.
    fn look_at(&self, checkout: &Checkout, name: &str) -> io::Result<Vec<String>> {
        let tasks = OnceCell::new();
        let is_unused = || *tasks.get_or_init(|| self.tasks_in(name)) == Some(0);
        match checkout.mirror(self.open_round(name)?, Purpose::Look, &is_unused) {
            Ok(Mirrored { obstacles, warnings, .. }) => {
                self.warn(warnings);
                Ok(obstacles)
            }
            Err(error) if is_out_of_space(&error) => {
                let host = &self.request.laptop.host;
                self.warn([format!("the disk of {host} is full, so it lacks your latest commits")]);
                self.warn(checkout.send_branches(self.open_round(name)?)?);
                Ok(Vec::new())
            }
            Err(error) => Err(error),
        }
    }

    fn follow_head(&self, starts_work: bool, refresh: Refresh) -> io::Result<CheckoutState> {
        let mut own = locked(&self.checkout);
        let Some(((checkout, at), name)) = own.as_mut().zip(self.request.checkout.as_ref()) else {
            return Ok(CheckoutState::default());
        };
        let tasks = if checkout.exists() { self.tasks_in(name) } else { Some(0) };
        let may_change = tasks == Some(0) || refresh == Refresh::EvenIfInUse;
        let before = if tasks != Some(0) && may_change { checkout.head()? } else { None };
        let purpose = if starts_work { Purpose::Start } else { Purpose::FollowUp };
        let Mirrored { obstacles, warnings, mut state } =
            checkout.mirror(self.open_round(name)?, purpose, &|| may_change)?;
        *at = Instant::now();
        self.warn(warnings);
        if self.request.conduct.serves && refresh == Refresh::UnlessInUse {
            self.warn(obstacles);
        } else if !obstacles.is_empty() {
            return Err(io::Error::other(Obstacles(obstacles)));
        }
        if let Some(before) = before {
            let after = checkout.head()?.unwrap_or_default();
            self.warn([self.moving_warning(tasks, &before, &after)]);
        }
        drop(own);
        self.follow_venv(name, may_change, &mut state)?;
        Ok(state)
    }

    fn moving_warning(&self, tasks: Option<usize>, before: &str, after: &str) -> String {
        let host = &self.request.laptop.host;
        let tasks = tasks.map_or("any unfinished task".into(), |it| plural(it, "unfinished task"));
        let change = if before == after {
            "gets your ignored files and packages".into()
        } else {
            format!("moves from {before:.7} to {after:.7}")
        };
        format!(
            "the checkout on {host} {change}, also for {tasks} in it; tasks with --worktree leave it alone"
        )
    }

    pub(super) fn has_news(&self) -> io::Result<bool> {
        locked(&self.checkout).as_ref().map_or(Ok(false), |(checkout, _)| checkout.has_news())
    }

    /// Sends the laptop the branches that have changed since the last round, so that the user can merge what the command has shown.
    pub(super) fn send_news(&self) -> io::Result<()> {
        if self.has_news()? { self.look() } else { Ok(()) }
    }

    fn follow_venv(
        &self,
        name: &str,
        may_change: bool,
        state: &mut CheckoutState,
    ) -> io::Result<()> {
        let Request { venv, may_install, terminals, laptop, .. } = &self.request;
        let Some((venv, variables)) = venv.as_ref().zip(self.variables.get()) else {
            return Ok(());
        };
        let host = &laptop.host;
        let consent = outside_venv(&format!("{}-allowed", main_name(name)))?;
        let agrees = |what: &str| {
            if consent.exists() {
                return true;
            }
            let question =
                Ask::Confirm(format!("Install {what}, and later ones, from its package index?"));
            let confirms = || self.open(&question).and_then(|mut it| it.result()).unwrap_or(false);
            let agrees = may_install.is_some_and(|may| may || terminals[0] && confirms());
            if agrees {
                // Without the record, the user is only asked again.
                let _ = save(&consent, &true);
            } else {
                self.warn([format!(
                    "`leasehold init --remote {host} --install` installs {what}, where tasks may need them"
                )]);
            }
            agrees
        };
        let say = |note| self.report(&Progress::Note(note));
        let installer = Installer::new(venv, name, host, variables)?;
        if *may_install == Some(true) && may_change {
            installer.forget();
        }
        if may_change {
            installer.follow(&agrees, &say);
        } else if consent.exists() && installer.is_due() {
            state.withheld.push(installer.name().into());
            state.is_behind = true;
        }
        Ok(())
    }

    /// Gives the command the box's virtual environment, if the laptop's is active.
    pub(super) fn activate_venv(&self, variables: &mut Variables) -> io::Result<()> {
        match self.request.venv.as_ref().zip(self.request.checkout.as_ref()) {
            Some((venv, checkout)) => venv::activate(venv, checkout, variables),
            None => Ok(()),
        }
    }
}
