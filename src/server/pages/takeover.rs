//! The commands to run a result by hand, and to continue its agent's session.

use leasehold::client::WorkSummary;
use maud::{Html, html};

use super::{Reader, copyable, with_code};
use crate::server::Web;
use crate::server::problem::Problem;
use crate::view::takeover::{Takeover, takeover};

/// Empty for a reader who may only look, since the commands name the directory of an account.
pub(super) async fn fold(web: &Web, work: &WorkSummary, reader: &Reader) -> Result<Html, Problem> {
    if !reader.may_operate() {
        return Ok(html! {});
    }
    let Takeover { commands, note } = takeover(&web.queue, work, &web.shell).await?;
    Ok(html! {
        @if !commands.is_empty() || note.is_some() {
            details #takeover {
                summary { "Try it, or take over" }
                dl {
                    @for (purpose, line) in &commands { dt { (purpose.label()) } dd { (copyable(line)) } }
                    @if let Some(note) = &note { dt { "note" } dd { (with_code(note)) } }
                }
            }
        }
    })
}
