//! The only HTML of a page that maud does not escape. The Markdown renderer has escaped it.

use leasehold::domain::markdown;
use maud::{Markup, PreEscaped, html};

pub(super) fn rendered(text: &str) -> Markup {
    html! { div.markdown { (PreEscaped(markdown::html(text))) } }
}
