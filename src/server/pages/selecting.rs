//! The checkboxes and buttons that apply an action to many tasks.

use leasehold::client::MOST_COUNTED;
use leasehold::internal::domain::status::Status;
use maud::{Html, html};

use super::Reader;
use crate::server::answers::Task;
use crate::view::harmless::harmless;

pub(super) const PATH: &str = "/bulk";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Retry,
    Cancel,
    Remove,
}

impl Action {
    pub(super) const ALL: [Action; 3] = [Action::Retry, Action::Cancel, Action::Remove];

    pub(super) fn verb(self) -> &'static str {
        match self {
            Action::Retry => "Retry",
            Action::Cancel => "Cancel",
            Action::Remove => "Remove",
        }
    }

    pub(super) fn key(self) -> String {
        self.verb().to_lowercase()
    }

    pub(super) fn button(self, text: &str) -> Html {
        html! { button name="verb" value=(self.key()) { (text) } }
    }

    fn applies_to(self, status: Status) -> bool {
        (self == Action::Cancel) != status.is_terminal()
    }
}

/// Wraps a list in its form. `list` has the fields that identify it, `total` counts all of its pages, and `statuses` are those
/// that it can hold, or none for any.
pub(super) fn form(
    list: &[(&str, &str)],
    shown: &[Task],
    total: usize,
    statuses: &[Status],
    rows: &Html,
    reader: &Reader,
) -> Html {
    if !reader.may_operate() {
        return rows.clone();
    }
    let is_useful = |action: &Action| {
        statuses.is_empty() || statuses.iter().any(|status| action.applies_to(*status))
    };
    let is_cut = total >= MOST_COUNTED as usize && list.iter().all(|(name, _)| *name != "batch");
    html! {
        form method="post" action=(PATH) data-select autocomplete="off" {
            input type="hidden" name="ask" value="1";
            @for (name, value) in list { input type="hidden" name=(name) value=(value); }
            @for task in shown { input type="hidden" name="shown" value=(task.id); }
            // Enter in a checkbox would press the first button.
            button disabled hidden {}
            div.select {
                label { input type="checkbox" name="page" value="1"; "All on this page" }
                @if total > shown.len() {
                    label {
                        input type="checkbox" name="all" value="1" data-total=(total);
                        (if is_cut { "The first " } else { "All " }) (total) " that match"
                    }
                }
                span.soft data-selected aria-live="polite" {}
                div.buttons {
                    @for action in Action::ALL.into_iter().filter(is_useful) {
                        button name="verb" value=(action.key()) aria-label={ (action.verb()) " selected" } { (action.verb()) }
                    }
                }
            }
            (rows)
        }
    }
}

pub(super) fn checkbox(task: &Task) -> Html {
    let name = harmless(task.name.as_ref().unwrap_or(&task.short_id));
    html! { input type="checkbox" name="id" value=(task.id) aria-label={ "Select " (name) }; }
}
