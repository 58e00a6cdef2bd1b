//! Reads the state of a subscription from Claude Code's `rate_limit_event`.

use serde_json::Value;

use crate::agents::event::{Event, text};
use crate::domain::payer::Payer;
use crate::domain::quota::WeeklyUsage;

/// The weekly quotas that only some models count toward, each with a part of those models' names.
const MODEL_WINDOWS: [(&str, &str); 3] = [
    ("seven_day_opus", "opus"),
    ("seven_day_sonnet", "sonnet"),
    ("seven_day_overage_included", "fable"),
];

pub(super) fn events(quota: &Value) -> Vec<Event> {
    let resets_at = quota["resetsAt"].as_f64();
    let is_extra_usage = quota["isUsingOverage"] == true;
    // The quota that has refused the latest request, or is the closest to doing so.
    let deciding = text(&quota["rateLimitType"]);
    let mut events = Vec::new();

    if quota["status"] == "rejected" && !is_extra_usage {
        events.push(Event::QuotaExhausted(resets_at));
        if MODEL_WINDOWS.iter().any(|(window, _)| *window == deciding) {
            events.push(Event::ModelQuotaExhausted);
        }
    } else {
        events.push(Event::QuotaAvailable);
    }

    // Only a subscription has these events.
    events.push(if is_extra_usage {
        Event::ExtraUsage(resets_at)
    } else {
        Event::Payer(Payer::Subscription)
    });

    let windows = &quota["unifiedWindows"];
    events.extend(usage(&windows["seven_day"]).map(Event::WeeklyUsage));
    for (window, family) in MODEL_WINDOWS {
        let event = if window == deciding {
            let usage = usage(&windows[window]).or_else(|| usage(quota));
            usage.map(|usage| Event::ModelUsage { family: None, usage })
        } else {
            let family = Some(family.to_owned());
            usage(&windows[window]).map(|usage| Event::ModelUsage { family, usage })
        };
        events.extend(event);
    }
    events
}

fn usage(window: &Value) -> Option<WeeklyUsage> {
    WeeklyUsage::new(window["utilization"].as_f64()? * 100.0, window["resetsAt"].as_f64()?)
}
