"""The types of a batch in the HTTP API."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Literal, TypeAlias, TypedDict

Each: TypeAlias = Mapping[str, Iterable[object]] | Iterable[Mapping[str, object]]


class BatchCounts(TypedDict):
    """The tasks of a batch by status. The latest retry of a task stands for it. ``failed`` includes timeouts."""

    total: int
    waiting: int
    running: int
    completed: int
    failed: int
    cancelled: int
    skipped: int


class _Changes(TypedDict, total=False):
    """``affected`` is the number of tasks that ``cancel`` or ``retry`` has applied to."""

    affected: int
    warnings: list[str]


class Batch(_Changes):
    """Tasks that were submitted together. Once all have ended, ``status`` is the worst outcome."""

    id: str
    name: str
    status: str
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
    submitter: str | None
    submitted_at: str | None
    ended_at: str | None


class BatchPlace(TypedDict):
    """The batch of a task, with the task's number and parameters."""

    id: str
    name: str
    number: int
    parameters: dict[str, str]
