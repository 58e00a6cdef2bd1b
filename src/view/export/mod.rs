//! Tasks and configurations as spreadsheets. Scripts rely on the headings and their positions, so new columns go last, and give
//! way to a parameter or a result with their name.

pub(crate) mod configurations;
pub(crate) mod tasks;

use std::collections::HashSet;

/// Adds the prefix until the heading is not among those `taken`, which are in lower case.
fn unique(taken: &mut HashSet<String>, prefix: &str, heading: &str) -> String {
    let mut heading = heading.to_owned();
    while !taken.insert(heading.to_lowercase()) {
        heading.insert_str(0, prefix);
    }
    heading
}
