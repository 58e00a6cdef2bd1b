//! The GPUs of a worker, on the Workers page.

use std::collections::BTreeMap;

use leasehold::internal::domain::gpus::in_words;
use leasehold::types::{GpuState, WorkerGpus};
use maud::{Html, html};

use crate::view::harmless::harmless;
use crate::view::times::now;

/// One line for each device, with its holder, and what to do about those that tasks cannot have.
pub(super) fn devices(gpus: &WorkerGpus) -> Html {
    html! {
        @if !gpus.devices.is_empty() {
            ul.gpus aria-label="GPUs" {
                @for gpu in &gpus.devices {
                    li.busy[gpu.state != GpuState::Free].aside[gpu.set_aside.is_some()] {
                        b title=[gpu.uuid.as_deref().map(harmless)] { "GPU " (harmless(&gpu.id)) } " "
                        @match &gpu.task_id {
                            Some(id) => a href={ "/tasks/" (id) } { (harmless(&gpu.holder())) },
                            None => span.soft { (harmless(&gpu.holder())) },
                        }
                    }
                }
            }
        }
        @for advice in gpus.advice(now()) { small { (super::with_code(&advice)) } }
        @if gpus.is_detecting { small { "Detecting GPUs" } }
        @if let Some(trouble) = &gpus.trouble { small { "GPUs: " (harmless(trouble)) } }
    }
}

/// The waiting tasks that need more GPUs than any worker has: how many GPUs, and how many tasks.
pub(super) fn unfit(counts: &BTreeMap<usize, usize>) -> Html {
    html! {
        @for (needed, tasks) in counts {
            p.note {
                "No worker has " (in_words(*needed)) ", so "
                a href="/tasks?status=queued" { (super::counted(*tasks, "queued task")) } " cannot start."
            }
        }
    }
}
