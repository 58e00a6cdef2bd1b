//! The shell into which the user will type the commands that we show.

use crate::cli::args::agent_kinds;
use crate::cli::user::user;
use crate::view::takeover::Shell;

pub(crate) fn users_shell() -> Shell {
    Shell {
        box_host: user().box_host().map(Into::into),
        command_of_kind: |name| Some(agent_kinds::find(name)?.0.command.clone()),
    }
}
