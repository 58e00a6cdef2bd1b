//! Shows a long text in the user's pager.

use rustix::process::Signal;

use super::failure::Failure;
use super::out;
use crate::cli::signals::listen;
use crate::cli::user::user;

pub(crate) struct Paging(());

impl Paging {
    /// `None` without a terminal, or if the user has turned paging off.
    pub(crate) fn if_wanted() -> Option<Paging> {
        (out::is_terminal() && user().has_pager()).then_some(Paging(()))
    }

    /// Shows the text until the user quits. Returns false if the pager cannot start.
    pub(crate) fn show(&self, text: &str) -> Result<bool, Failure> {
        // These keys are meant for the pager.
        let _caught = (listen(Signal::INT)?, listen(Signal::QUIT)?);
        user().page(text)
    }
}
