//! Warns about a command that chooses its own GPUs although the worker assigns them.

use leasehold::NewTask;
use leasehold::internal::domain::describe::describe;
use leasehold::internal::domain::gpus::VISIBLE_DEVICES;
use leasehold::internal::domain::task::COMMAND;

use crate::cli::output::failure;

pub(crate) const OVERRIDDEN: &str =
    "the command sets CUDA_VISIBLE_DEVICES, and so ignores the GPUs that it is given: remove that";

pub(crate) fn warn_if_overridden(task: &NewTask) {
    if are_overridden(task) {
        failure::warn(OVERRIDDEN);
    }
}

pub(crate) fn are_overridden(task: &NewTask) -> bool {
    task.settings.gpus.is_some()
        && task.app.action_kind == COMMAND
        && sets_devices(&describe(COMMAND, &task.app.args))
}

fn sets_devices(line: &str) -> bool {
    line.match_indices(VISIBLE_DEVICES).any(|(at, name)| {
        let is_whole = !line[..at].ends_with(|c: char| c.is_alphanumeric() || "_{".contains(c));
        let value = line[at + name.len()..].strip_prefix('=').and_then(|it| it.split(' ').next());
        // A variable may hold some of the assigned devices. Arithmetic, as in `$((i % 4))`, does not.
        is_whole && value.is_some_and(|value| !value.contains('$') || value.contains("$(("))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_value_that_ignores_the_assigned_devices_counts() {
        for (line, is_set) in [
            ("CUDA_VISIBLE_DEVICES=0 train", true),
            ("cd a;CUDA_VISIBLE_DEVICES=\"0,1\" train", true),
            ("bash -c 'export CUDA_VISIBLE_DEVICES=$((n % 4)); train'", true),
            ("CUDA_VISIBLE_DEVICES=${CUDA_VISIBLE_DEVICES%%,*} train", false),
            ("echo $CUDA_VISIBLE_DEVICES OLD_CUDA_VISIBLE_DEVICES=1", false),
        ] {
            assert_eq!(sets_devices(line), is_set, "{line}");
        }
    }
}
