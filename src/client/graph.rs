//! Tasks of one batch that wait for each other.

use std::collections::HashMap;

use crate::error::{Error, InvalidArgument};
use crate::store::ops::Submit;

/// Replaces the names of other tasks of the batch by their ids. Returns the indexes of the tasks, sorted so that each task
/// comes after the tasks that it waits for.
///
/// # Errors
/// The place of a task that names several tasks, or waits for itself, and why.
pub(super) fn linked(
    submits: &mut [Submit],
    names: &[Option<String>],
) -> Result<Vec<usize>, (usize, Error)> {
    let mut places: HashMap<&str, Vec<usize>> = HashMap::new();
    for (place, name) in names.iter().enumerate() {
        places.entry(name.as_deref().unwrap_or_default()).or_default().push(place);
    }
    let ids: Vec<String> = submits.iter().map(|submit| submit.id.clone()).collect();
    // How many others each task waits for, and who waits for it.
    let (mut open, mut waiting) = (vec![0usize; ids.len()], vec![Vec::new(); ids.len()]);
    for (place, submit) in submits.iter_mut().enumerate() {
        for after in &mut submit.after {
            match places.get(after.task_id.as_str()).map(Vec::as_slice) {
                None => {}
                Some([other]) => {
                    let base =
                        submit.settings.worktree.as_mut().and_then(|tree| tree.base_task.as_mut());
                    if let Some(base) = base.filter(|base| **base == after.task_id) {
                        base.clone_from(&ids[*other]);
                    }
                    after.task_id.clone_from(&ids[*other]);
                    open[place] += 1;
                    waiting[*other].push(place);
                }
                Some(_) => {
                    let given = format!("named {:?} by several tasks of the batch", after.task_id);
                    return Err((place, refused(given, "give each of them its own name")));
                }
            }
        }
    }
    let mut order: Vec<usize> = (0..ids.len()).filter(|place| open[*place] == 0).collect();
    let mut next = 0;
    while let Some(done) = order.get(next).copied() {
        next += 1;
        for place in &waiting[done] {
            open[*place] -= 1;
            if open[*place] == 0 {
                order.push(*place);
            }
        }
    }
    match open.iter().position(|count| *count > 0) {
        Some(place) => {
            let given = "in a circle of tasks that wait for each other".into();
            Err((place, refused(given, "remove one of their after_task or after_end")))
        }
        None => Ok(order),
    }
}

fn refused(given: String, rule: &'static str) -> Error {
    InvalidArgument { what: "a task", given, rule }.into()
}
