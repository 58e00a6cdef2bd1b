//! The only HTML of a page that maud does not escape. The Markdown renderer has escaped it.

use leasehold::internal::domain::markdown;
use maud::{Html, html};

pub(super) fn rendered(text: &str) -> Html {
    html! { div.markdown { (Html::from_already_escaped(markdown::html(text))) } }
}
