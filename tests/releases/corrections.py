"""The differences from recorded releases that test_behaviour.py accepts."""

from typing import Any, NamedTuple


class Correction(NamedTuple):
    """A wrong result that has been corrected. Any other new behaviour needs a new flag, setting or verb."""

    # The newest release that gives the wrong result.
    release: str
    # How its item begins in the upgrade guide, under "From RELEASE" and "Corrected results".
    item: str
    # The right value at each path that the test reports.
    right: dict[str, Any]


CORRECTIONS = [
    Correction(
        "0.9.0",
        "A run that has not printed its `--metric`",
        {"metrics/best.out.1": "1,0.51", "metrics/diverged.exit": 1, "metrics/diverged.json": 0},
    ),
    Correction(
        "0.9.0",
        "An agent whose own `--check` also fails on the base",
        {"goal_check/progress.attempts": 3, "goal_check/progress.status": "completed"},
    ),
    Correction(
        "0.9.0",
        "Python's `each` ignores empty cells",
        {"python_rows/trailing-comma.raises": "<absent>"},
    ),
    Correction("0.9.0", "Python's `each` skips the empty rows", {"python_rows/empty-row.json": 1}),
    Correction("0.9.0", "A `workflow` row without a plan", {"rows_of_lionagi/workflow": "queued"}),
]

# Changes from before that rule, as patterns of paths, by the newest release that differs. They cannot excuse a new
# difference, since that is also one from the recording of this version.
RULE_SINCE = "0.9.0"
EARLIER_CHANGES = {
    "0.8.0": [
        "agents/edit.tasks.1.env.CI",
        "agents/*.env.npm_config_update_notifier",
        "agents/*.env.LEASEHOLD_REDIRECTS",
    ],
    "0.7.0": [
        "batches/make.*",
        "batches/sentence.*",
        "batches/split.*",
        "retries/rotated.*",
        "retries/harmless.*",
    ],
    "0.4.0": [
        "batches/own-template.tasks.0.args.1",
        "batches/log.out",
    ],
    "0.3.0": [
        "batches/markdown.tasks",
    ],
    "0.2.0": [
        "batches/executed.*",
        "retries/other.*",
        "http/agent-without-directory.*",
        "agents/edit.tasks.?.env.*_CACHE_*",
        "exit_codes/prune.out",
    ],
}
