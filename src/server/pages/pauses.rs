//! Pausing and resuming the queue.

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use leasehold::internal::domain::pause::{Pause, Scope as Paused};
use maud::{Html, html};

use super::costly::Backlog;
use super::post::{Reply, receive};
use super::{Reader, moment};
use crate::server::access::Scope;
use crate::server::answers::Time;
use crate::server::problem::Problem;
use crate::server::{Web, actor};
use crate::view::harmless::harmless;

pub(super) async fn pause(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let reason = fields.get("reason").map(str::to_owned);
        web.queue.pause(Paused::Queue, actor(&web.queue), reason).await?;
        Ok(Reply::Redirect("/".into()))
    })
    .await
}

pub(super) async fn resume(web: Data<Web>, request: HttpRequest, body: Payload) -> HttpResponse {
    receive(&web, &request, body, Scope::Operate, async |fields| {
        let scope = Paused::parse(fields.text("scope"), fields.text("value"));
        let scope = scope.filter(|scope| !scope.value().contains('\0'));
        let unknown = || Problem::invalid("unknown pause: reload the page and try again");
        web.queue.resume(&scope.ok_or_else(unknown)?).await?;
        Ok(Reply::Redirect("/".into()))
    })
    .await
}

/// The form that pauses the whole queue, unless it is paused.
pub(super) fn form(pauses: &[Pause], reader: &Reader) -> Html {
    html! {
        div data-part="pause" {
            @if reader.may_operate() && pauses.iter().all(|pause| pause.scope != Paused::Queue) {
                form.pause method="post" action="/pause" {
                    input name="reason" aria-label="Reason for the pause" placeholder="Reason (optional)" autocomplete="off";
                    button { "Pause the queue" }
                }
            }
        }
    }
}

pub(super) fn list(pauses: &[Pause], backlog: &Backlog, reader: &Reader) -> Html {
    html! {
        section.card.paused data-part="pauses" hidden[pauses.is_empty()] {
            @for pause in pauses {
                @let scope = harmless(&pause.scope.to_string());
                form.line method="post" action="/resume" {
                    i.mark.wait role="img" aria-label="paused" {}
                    div {
                        b { "Paused: " (scope) }
                        small {
                            "Since " (moment(Time::of(pause.since), pause.since)) ", by " (harmless(&pause.by.id))
                            @if let Some(reason) = &pause.reason { ": " (harmless(reason)) }
                        }
                        small {
                            @if let Paused::Host(_) = pause.scope { "Running tasks continue, and no others start there." }
                            @else if let Paused::Todo(_) = pause.scope { "Other tasks run as usual." }
                            @else { "Running tasks continue, and waiting tasks do not start." }
                        }
                    }
                    @if reader.may_operate() {
                        input type="hidden" name="scope" value=(pause.scope.word());
                        input type="hidden" name="value" value=(pause.scope.value());
                        @let price = backlog.price_of_resuming(&pause.scope);
                        button.main aria-label={ "Resume " (scope) } data-pays=[price.label()] title=[price.explanation()] { "Resume" }
                    }
                }
            }
        }
    }
}
