"""Reads the tasks of Studio's runs, and writes Studio's rows through lionagi's own status rules."""

from __future__ import annotations

import json
import sqlite3
import time
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from typing import Any

from lionagi.state.db import StateDB

from .._queue import ENDED
from . import PREFIX, Json, stored_text

ACTOR = "leasehold"
# The kinds of evidence that mark Studio's rows.
WAITING = "leasehold_waiting"
STRANDED = "leasehold_stranded"
# The reasons that `li kill` writes.
KILLED = ("run.cancelled.manual_kill", "run.cancelled.force_kill")
# As in src/domain/scheduling/limit.rs.
UNTIL_OPENED = 253_402_300_799.0
MAX_SUMMARY = 4000
KEYS_PER_QUERY = 500


@dataclass(frozen=True)
class Outcome:
    """A status with its reason, in lionagi's terms."""

    status: str
    code: str
    summary: str
    evidence: list[Json] = field(default_factory=list)
    metadata: Json = field(default_factory=dict)


CANCELLED = Outcome("cancelled", KILLED[0], "Cancelled by user.")


def has_warning(evidence: str | None, summary: str) -> bool:
    """Whether a completed task has a warning. Its typed grounds decide, and only without them its summary."""
    pieces = json.loads(evidence or "null")
    for piece in pieces if isinstance(pieces, list) else []:
        if isinstance(piece, dict) and (grounds := piece.get("leasehold_grounds")) is not None:
            return bool(grounds.get("attention") or grounds.get("changed_nothing"))
    return stored_text.needs_attention(summary)


@dataclass(frozen=True)
class Task:
    """The task of a run. It has no id if it was never queued."""

    status: str
    detail: str | None = None
    id: str = ""
    attempts: int = 0
    exit_code: int | None = None
    ended_at: float | None = None
    invocation_status: str | None = None
    evidence: str | None = None

    @property
    def attention(self) -> str | None:
        """What the user should know of a completed task, such as processes that were killed."""
        is_marked = self.status == "completed" and has_warning(self.evidence, self.detail or "")
        return f"Needs attention: {self.detail}." if is_marked else None

    def outcome(self) -> Outcome:
        summary = (self.detail or "").strip()[-MAX_SUMMARY:]
        match self.status:
            case "completed":
                return Outcome("completed", "run.completed.ok", self.attention or "The run completed.")
            case "timed_out":
                return Outcome("timed_out", "run.timed_out.deadline", summary)
            case "failed":
                cause = "exit_nonzero" if self.exit_code else "exception"
                return Outcome("failed", f"run.failed.{cause}", summary)
        return CANCELLED


class Rows:
    def __init__(self, db: StateDB) -> None:
        self.db = db

    async def tasks(self, invocations: Collection[str]) -> dict[str, Task]:
        """Returns the tasks of those invocations that have one."""
        keys, found = [PREFIX + invocation for invocation in invocations], {}
        for start in range(0, len(keys), KEYS_PER_QUERY):
            some = tuple(keys[start : start + KEYS_PER_QUERY])
            query = f"""
                SELECT k.key, k.task_id AS id, t.status, coalesce(t.lease_attempts, 0) AS attempts,
                       t.exit_code, t.ended_at, i.status AS invocation_status,
                       CAST(t.status_evidence_refs AS TEXT) AS evidence,
                       CASE WHEN t.status = 'failed' AND t.error_detail IS NOT NULL THEN t.error_detail
                            ELSE t.status_reason_summary END AS detail
                FROM leasehold_keys k
                LEFT JOIN schedule_runs t ON t.id = k.task_id
                LEFT JOIN invocations i ON i.id = substr(k.key, {len(PREFIX) + 1})
                WHERE k.key IN ({", ".join("?" * len(some))})"""
            for row in await self.db.fetch_all(query, some):
                invocation = row.pop("key").removeprefix(PREFIX)
                found[invocation] = Task(**row) if row["status"] else await self._pruned(Task(**row))
        return found

    async def task(self, invocation: str) -> Task | None:
        return (await self.tasks([invocation])).get(invocation)

    async def _history(self, task: Task) -> list[Json]:
        query = """SELECT previous_status, status, reason_summary, created_at FROM status_transitions
                   WHERE entity_type = 'schedule_run' AND entity_id = ? ORDER BY created_at DESC"""
        return await self.db.fetch_all(query, (task.id,))

    async def _pruned(self, task: Task) -> Task:
        history = await self._history(task)
        end = next((entry for entry in history if entry["status"] in ENDED), None)
        if end is None:
            return replace(task, status="failed", detail="The outcome is unknown, since the task was pruned.")
        attempts = sum(map(_is_claim, history))
        return replace(
            task,
            status=end["status"],
            detail=end["reason_summary"],
            ended_at=end["created_at"],
            attempts=attempts,
        )

    async def restarted_at(self, task: Task) -> float:
        """When the latest attempt began, or 0 if there were no earlier ones."""
        return await self.claimed_at(task) if task.attempts > 1 else 0.0

    async def claimed_at(self, task: Task) -> float:
        return next((entry["created_at"] for entry in await self._history(task) if _is_claim(entry)), 0.0)

    async def obstacles(self) -> list[Json]:
        """The closed limits and the pauses. They change why a task waits without changing the task."""
        query = """SELECT name, closed_until, reason FROM leasehold_limits WHERE closed_until > ?
                   UNION ALL SELECT scope, NULL, NULL FROM leasehold_pauses ORDER BY 1"""
        return await self.db.fetch_all(query, (time.time(),))

    async def closed_account(self, task: Task) -> str | None:
        """The problem of the account for which a task is waiting, with its remedy."""
        query = """SELECT l.name, l.reason, CAST(t.required_capabilities AS TEXT) AS needs
                   FROM leasehold_limits l JOIN schedule_runs t ON t.id = ? AND t.status = 'queued'
                   WHERE l.probe_at IS NOT NULL AND l.closed_until >= ? ORDER BY l.name"""
        for row in await self.db.fetch_all(query, (task.id, UNTIL_OPENED)):
            if f"limit:{row['name']}" in json.loads(row["needs"] or "[]"):
                return f"limit {row['name']} is closed: {row['reason']}"
        return None

    async def unsettled(self, ended_before: float) -> set[str]:
        """The invocations that are still running although their tasks have ended."""
        query = """SELECT i.id FROM invocations i JOIN leasehold_keys k ON k.key = CAST(? AS TEXT) || i.id
                   LEFT JOIN schedule_runs t ON t.id = k.task_id
                   WHERE i.status = 'running' AND (t.id IS NULL OR t.ended_at < ?)"""
        return {row["id"] for row in await self.db.fetch_all(query, (PREFIX, ended_before))}

    async def task_id(self, invocation: str) -> str | None:
        """The unfinished task of an invocation, whether Studio has queued it or somebody else."""
        if task := await self.task(invocation):
            return None if task.status in ENDED else task.id
        query = """SELECT t.id, t.status FROM schedule_runs t JOIN invocations i ON i.id = t.invocation_id
                   WHERE i.id = ? AND i.plugin = 'leasehold'"""
        rows = await self.db.fetch_all(query, (invocation,))
        return next((row["id"] for row in rows if row["status"] not in ENDED), None)

    async def latest_task(self, invocation: str) -> Json | None:
        """The id and status of the task that stands for an invocation: its own, or the latest retry of that."""
        # A task that the user has queued gets one invocation for each attempt.
        of_attempt = (await self.db.get_invocation(invocation) or {}).get("node_metadata") or {}
        task_id = of_attempt.get("task_id") or (await self.task(invocation) or Task("")).id
        query = "SELECT id, status FROM schedule_runs WHERE {} = ? ORDER BY created_at DESC LIMIT 1"
        latest, found = None, await self.db.fetch_all(query.format("id"), (task_id,))
        while found:
            latest = found[0]
            found = await self.db.fetch_all(query.format("chain_parent_id"), (latest["id"],))
        return latest

    async def mark_routed(self, run_id: str) -> None:
        """Keeps a plain Studio from repeating a schedule's run, and our lists from showing it twice."""
        statement = """UPDATE schedule_runs SET dispatched_at = ?, execution_target = 'leasehold'
                       WHERE id = ? AND dispatched_at IS NULL"""
        await self.db.execute(statement, (time.time(), run_id))

    async def show_running(self, invocation: Json, waits_for: str | None) -> None:
        """Studio has no status for a waiting run, so the reason says it."""
        summary = f"Waiting in the queue: {waits_for}" if waits_for else ""
        status, before = invocation["status"], invocation["status_reason_summary"] or ""
        if status != "running" or before != summary and (summary or _has_mark(invocation, WAITING)):
            outcome = Outcome("running", "run.started.ok", summary, [{"kind": WAITING}] if summary else [])
            await self._write("invocation", invocation["id"], outcome, status, ended_at=None)

    async def end_invocation(self, invocation: str, task: Task, outcome: Outcome) -> bool:
        row = await self.db.get_invocation(invocation)
        if row is None or row["status_reason_code"] in KILLED:
            return False
        lacks_news = is_stranded(row) or task.attention and row["status_reason_summary"] != outcome.summary
        if row["status"] == outcome.status and not lacks_news:
            return False
        # A flow ends its invocation itself. But it does not know why it was stopped, or what the command that
        # called it did afterwards. A Studio without our patches may have reaped the row.
        is_wrong = (
            lacks_news
            or task.attempts > 1
            or task.status in ("cancelled", "timed_out")
            or (row["status"], task.status) in (("timed_out", "completed"), ("completed", "failed"))
        )
        if row["status"] != "running" and not (task.id and is_wrong):
            return False
        ended_at = task.ended_at or time.time()
        return await self._write("invocation", invocation, outcome, row["status"], ended_at=ended_at)

    async def end_schedule_run(self, invocation: str, task: Task, outcome: Outcome) -> bool:
        """Returns False if the invocation has no such row that is running."""
        query = """SELECT id, status, status_reason_summary, status_evidence_refs FROM schedule_runs
                   WHERE invocation_id = ? AND schedule_id IS NOT NULL"""
        rows = await self.db.fetch_all(query, (invocation,))
        return bool(rows) and await self._write(
            "schedule_run",
            rows[0]["id"],
            replace(outcome, evidence=[{"kind": "invocation", "id": invocation}, *outcome.evidence]),
            rows[0]["status"] if task.id and is_stranded(rows[0]) else "running",
            ended_at=task.ended_at or time.time(),
            exit_code=task.exit_code,
            error_detail=None if task.status == "completed" else task.detail,
        )

    async def _write(self, entity: str, row: str, outcome: Outcome, expected: str, **fields: Any) -> bool:
        written: bool = await self.db.update_status(
            entity,
            row,
            new_status=outcome.status,
            reason_code=outcome.code,
            reason_summary=outcome.summary,
            evidence_refs=outcome.evidence,
            metadata=outcome.metadata,
            actor=ACTOR,
            expected_statuses={expected},
            extra_fields=fields,
            override=expected != "running",
            override_actor=ACTOR,
            override_justification="The status of the task in the queue differs.",
        )
        return written


def is_busy(error: Exception) -> bool:
    """Whether the wait for SQLite's write lock timed out.

    That is normal under load: lionagi takes the lock whenever it opens the store, and the lock is not fair.
    """
    cause = getattr(error, "orig", error)
    return isinstance(cause, sqlite3.OperationalError) and "database is locked" in str(cause)


def is_stranded(row: Json) -> bool:
    return _has_mark(row, STRANDED)


def _has_mark(row: Json, mark: str) -> bool:
    stored = row["status_evidence_refs"] or []
    evidence = json.loads(stored) if isinstance(stored, str) else stored
    is_marked = any(piece.get("kind") == mark for piece in evidence)
    return is_marked or stored_text.mark_of(row["status_reason_summary"] or "") == mark


def _is_claim(entry: Json) -> bool:
    return (entry["previous_status"], entry["status"]) == ("queued", "running")
