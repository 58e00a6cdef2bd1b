//! The result of a coding agent on the page of its task, and the form for a reply.

use maud::{Markup, html};

use crate::server::answers::WholeTask;
use crate::server::{ROOT, Web};
use crate::view::harmless::{Terminal, harmless};

/// The part exists while it is empty, so that a refresh can fill it.
pub(super) fn result(whole: &WholeTask) -> Markup {
    let reported = &whole.reported;
    let has_result = reported.answer.is_some() || reported.session_id.is_some();
    html! {
        section.card.result data-part="result" hidden[!has_result] {
            @if has_result {
                h2 { "Result" }
                @if let Some(answer) = &reported.answer { p.answer { (Terminal::default().plain(answer.as_bytes())) } }
                dl {
                    @if !reported.denied_tools.is_empty() { dt { "Denied" } dd { (harmless(&reported.denied_tools.join(", "))) } }
                    @if let Some(cost) = reported.cost() { dt { "Cost" } dd { (cost) } }
                    @if let Some(session) = &reported.session_id { dt { "Session" } dd { code { (harmless(session)) } } }
                }
            }
        }
    }
}

/// The script does not refresh this part of the page, so a draft stays.
pub(super) fn reply(web: &Web, whole: &WholeTask) -> Markup {
    let task = &whole.task;
    let has_session = !task.is_over() || whole.reported.session_id.is_some();
    html! {
        @if has_session && web.agents.kinds.contains(&task.kind) {
            form.card.reply data-reply={ (ROOT) "/tasks/" (task.id) "/reply" } {
                label { "Reply in the same session" textarea name="text" rows="1" required {} }
                button.main { "Reply" }
                @if !web.variables.is_empty() {
                    details {
                        summary { "Variables" }
                        @for name in &web.variables {
                            label { (harmless(name)) input type="password" data-variable=(name) autocomplete="off"; }
                        }
                    }
                }
                p.problem role="alert" {}
            }
        }
    }
}
