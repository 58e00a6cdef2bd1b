"""The types of a batch in the HTTP API."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, Literal, TypeAlias, TypedDict

from ._options import Status

# The values of a grid are iterables, but mypy infers `object` for lists of different types.
Each: TypeAlias = Mapping[str, object] | Iterable[Mapping[str, object]]

# The fields of a configuration that give way to a parameter with their name.
_LAST = ("diverged", "code", "programs")


class BatchCounts(TypedDict):
    """The tasks of a batch by status. The latest retry of a task stands for it. ``failed`` includes timeouts."""

    total: int
    waiting: int
    running: int
    completed: int
    attention: int
    failed: int
    cancelled: int
    skipped: int


class _Changes(TypedDict, total=False):
    """``affected`` is the number of tasks that a call such as ``cancel`` or ``edit`` has applied to.

    ``work`` counts the pieces of work of a batch of agents or worktrees by their states.
    ``stuck_behind`` is the id of the task that needs you before the rest can start.
    """

    affected: int
    stuck_behind: str
    work: dict[str, int]
    warnings: list[str]


class Batch(_Changes):
    """Tasks that were submitted together. Once all have ended, ``status`` is the worst outcome, and ``ended_at`` is set."""

    id: str
    name: str
    status: Status
    is_batch: Literal[True]
    command: str
    columns: list[str]
    counts: BatchCounts
    progress: str
    seconds_left: float | None
    max_parallel: int | None
    limit: str | None
    halt_after: int | None
    is_halted: bool
    is_paused: bool
    submitter: str | None
    submitted_at: str | None
    ended_at: str | None


class _Provenance(TypedDict):
    commit: str | None
    changes: str | None
    program: str | None
    gpus: list[str]


class _EarlierRun(TypedDict):
    id: str
    results: dict[str, float | str | bool]
    changed: str | None
    results_inferred: bool
    code: str | None
    provenance: _Provenance | None


class BatchPlace(TypedDict):
    """The batch of a task, with the task's number and parameters.

    ``changed`` is what a retry or an edit has changed. ``earlier`` is the last completed run, while a rerun has not completed.
    ``code`` is the version of the code that it ran, and ``removed`` says that its task was pruned.
    """

    id: str
    name: str
    number: int
    parameters: dict[str, str]
    changed: str | None
    results_inferred: bool
    earlier: _EarlierRun | None
    code: str | None
    provenance: _Provenance | None
    removed: bool


def flat_row(task: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the name, the status, the parameters and the results of a task in one dict."""
    row = {"task": task["name"], "status": task["status"]}
    place = task["batch"] or {}
    earlier = place.get("earlier")
    run = earlier or {**place, "results": task["results"]}
    results = {
        name: float(value) if value in ("NaN", "Infinity", "-Infinity") else value
        for name, value in run["results"].items()
    }
    caveats = {
        "changed": run.get("changed"),
        "results_from": earlier and earlier["id"],
        "results_inferred": run.get("results_inferred"),
        "code": run.get("code"),
        "removed": place.get("removed"),
    }
    _add(row, "param_", place.get("parameters", {}))
    _add(row, "result_", results)
    _add(row, "task_", {name: value for name, value in caveats.items() if value})
    return row


def flat_configuration(configuration: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the counts, the parameters and the statistics of a configuration in one dict."""
    row = {"n": configuration["count"]}
    apart = ("count", "parameters", "results", *_LAST)
    row |= {name: it for name, it in configuration.items() if name not in apart}
    _add(row, "param_", configuration["parameters"])
    for name, of in configuration["results"].items():
        statistics = {"mean": of["mean"], "std": of["std"], "n": of["count"]}
        _add(row, "result_", {f"{name}_{part}": value for part, value in statistics.items()})
    _add(row, "task_", {name: configuration[name] for name in _LAST if name in configuration})
    return row


def _add(row: dict[str, Any], prefix: str, fields: Mapping[str, Any]) -> None:
    for name, value in fields.items():
        heading = name
        while heading in row:
            heading = prefix + heading
        row[heading] = value
