"""The types of the merge queue in the HTTP API."""

from __future__ import annotations

from typing import TypedDict


class TaskResult(TypedDict):
    """The merge status of a task. ``merge_task`` is the id of its latest merge, revert or repair.

    ``state`` is ``open``, ``conflicting``, ``merging``, ``merged``, ``taken``, ``deleted``, ``discarded`` or ``unknown``.
    """

    state: str
    base_branch: str
    merged_branch: str
    merge_task: str | None
    repairs: int
    problem: str | None


class Work(TypedDict):
    """Where a piece of work stands: a task with its replies, repairs and merges. ``next`` has the commands to choose from.

    ``state`` is ``waiting``, ``running``, ``needs_you``, ``ready``, ``taken``, ``done``, ``dropped`` or ``unknown``.
    """

    state: str
    reason: str
    message: str
    next: list[str]
    task: str
    is_in_merged_branch: bool


class _Entry(TypedDict):
    task: str
    message: str


class _Queued(_Entry):
    id: str
    branch: str


class _Discarded(_Entry):
    branch: str | None
    commit: str | None


class MergeReport(TypedDict):
    """What ``merge`` or ``discard`` has done. ``queued`` has the new merge or revert tasks."""

    queued: list[_Queued]
    discarded: list[_Discarded]
    skipped: list[_Entry]
    warnings: list[str]
