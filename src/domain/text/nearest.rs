//! Suggests what a misspelt word may mean.

/// Returns the candidate that is most like `word`, if one is.
///
/// ```
/// use leasehold::internal::domain::nearest::nearest;
/// assert_eq!(nearest("concurency", ["grace", "concurrency"]), Some("concurrency"));
/// assert_eq!(nearest("gpu", ["cpu", "GPU"]), Some("GPU"));
/// assert_eq!(nearest("x", ["grace", "concurrency"]), None);
/// ```
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_lowercase();
    let likeness = |candidate: &str| strsim::jaro_winkler(&word, &candidate.to_lowercase());
    let alike = candidates.into_iter().map(|candidate| (likeness(candidate), candidate));
    let best = alike.filter(|(likeness, _)| *likeness > 0.75).max_by(|a, b| a.0.total_cmp(&b.0));
    best.map(|(_, candidate)| candidate)
}

/// Ends an error message: with the candidate that `word` may mean, or with all of them.
pub fn hint<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str> + Clone) -> String {
    match nearest(word, candidates.clone()) {
        Some(candidate) => format!("did you mean {candidate}?"),
        None => format!("use {}", candidates.into_iter().collect::<Vec<_>>().join(", ")),
    }
}
