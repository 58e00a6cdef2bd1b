//! Serves everything below the path of the public URL.
//!
//! Routes and pages are written for the root. This middleware removes the prefix from requests, and adds it to the links and
//! redirects of responses. A request without it is served too: a proxy has stripped it, or the client connects directly.

use actix_web::body::{BoxBody, MessageBody, to_bytes};
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::error::ErrorInternalServerError;
use actix_web::http::Uri;
use actix_web::http::header::{CONTENT_TYPE, HeaderValue, LOCATION};
use actix_web::middleware::Next;
use actix_web::web::Data;

use super::{ROOT, Web};

const URL_ATTRIBUTES: [&str; 4] = ["href", "src", "action", "formaction"];

pub(super) async fn apply(
    web: Data<Web>,
    mut request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<BoxBody>, actix_web::Error> {
    let prefix = web.site.prefix();
    if prefix.is_empty() {
        return Ok(next.call(request).await?.map_into_boxed_body());
    }
    if let Some(uri) = stripped(&request, prefix) {
        request.match_info_mut().get_mut().update(&uri);
        request.head_mut().uri = uri;
    }
    let mut response = next.call(request).await?.map_into_boxed_body();
    let headers = response.headers_mut();
    if let Some(path) = headers.get(LOCATION).filter(|url| url.as_bytes().starts_with(b"/")) {
        let path = HeaderValue::from_bytes(&[prefix.as_bytes(), path.as_bytes()].concat());
        headers.insert(LOCATION, path.map_err(ErrorInternalServerError)?);
    }
    if !headers.get(CONTENT_TYPE).is_some_and(|media| media.as_bytes().starts_with(b"text/html")) {
        return Ok(response);
    }
    let (request, response) = response.into_parts();
    let (response, page) = response.into_parts();
    let page = to_bytes(page).await.map_err(ErrorInternalServerError)?;
    let page = with_prefix(&String::from_utf8_lossy(&page), prefix);
    Ok(ServiceResponse::new(request, response.set_body(page).map_into_boxed_body()))
}

fn stripped(request: &ServiceRequest, prefix: &str) -> Option<Uri> {
    let path = request.path();
    let rest = path.strip_prefix(prefix).filter(|rest| rest.is_empty() || rest.starts_with('/'))?;
    // The prefix may be the start of a route, such as /tasks.
    let routes = request.resource_map();
    if routes.has_resource(path) && !routes.has_resource(rest) {
        return None;
    }
    let rest = if rest.is_empty() { "/" } else { rest };
    let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
    format!("{rest}{query}").parse().ok()
}

/// Adds the prefix to links, and to the API paths in `data-` attributes. Maud escapes every quote in text, so `="/` is always the
/// start of an attribute's value.
fn with_prefix(page: &str, prefix: &str) -> String {
    let (mut result, mut copied) = (String::with_capacity(page.len()), 0);
    for (at, _) in page.match_indices("=\"/") {
        let name = page[..at].rsplit(' ').next().unwrap_or_default();
        let value = at + 2;
        if URL_ATTRIBUTES.contains(&name)
            || name.starts_with("data-") && page[value..].starts_with(ROOT)
        {
            result.extend([&page[copied..value], prefix]);
            copied = value;
        }
    }
    result + &page[copied..]
}

#[cfg(test)]
mod tests {
    use maud::html;

    use super::*;

    #[test]
    fn links_get_the_prefix_and_text_does_not() {
        let page = |root: &str| {
            let text = " href=\"/tasks\" href=";
            let markup = html! {
                a href={ (root) "/" } title=(text) { (text) }
                a href="#main" {}
                input value="/api/v1" placeholder="/absolute/path";
                button data-post={ (root) (ROOT) "/tasks" } data-ask="/?" {}
            };
            markup.into_string()
        };
        assert_eq!(with_prefix(&page(""), "/queue"), page("/queue"));
    }
}
