"""Cancels the waiting runs of schedules that the user has deleted or disabled."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

from .._queue import ENDED, Error
from . import Json, bridge, log
from .rows import Rows


async def find(rows: Rows, record: Json) -> Json | None:
    """The `status` and `created_at` of the first such change since a run was recorded.

    A disabled schedule can still be triggered by hand. One that disables itself lets its last run finish.
    """
    if not (fire := record.get("fire")):
        return None
    query = """SELECT status, created_at FROM status_transitions
               WHERE entity_type = 'schedule' AND entity_id = ? AND created_at > ?
                 AND status IN ('disabled', 'deleted') AND reason_code NOT IN (
                     'schedule_definition.disabled.max_runs', 'schedule_definition.disabled.budget_exhausted')
               ORDER BY created_at LIMIT 1"""
    since = (
        fire.get("recorded_at")
        or fire["options"]["trigger_context"].get("fired_at")
        or fire["schedule"]["updated_at"]
    )
    return next(iter(await rows.db.fetch_all(query, (fire["schedule"]["id"], since))), None)


async def cancel_waiting(rows: Rows, records: Mapping[str, Json], store: str) -> None:
    """An attempt that was already running may finish, as in lionagi. This needs no worker."""
    for invocation, record in records.items():
        change = await find(rows, record)
        if not change or not (task := await rows.task(invocation)) or task.status in ENDED:
            continue
        if task.status != "running" or await rows.claimed_at(task) > change["created_at"]:
            try:
                await asyncio.to_thread(bridge.run, "cancel", task.id, store=store)
            except Error as error:
                log.warning(
                    "Run %s: its schedule is %s, but it cannot be cancelled: %s",
                    invocation,
                    change["status"],
                    error,
                )
