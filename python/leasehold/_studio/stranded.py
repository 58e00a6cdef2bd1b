"""Shows the runs that the queue cannot finish with this version of lionagi."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import TYPE_CHECKING

from . import Json, bridge, log

if TYPE_CHECKING:
    from lionagi.state.db import StateDB

# In seconds.
POLL = 5.0


class Stranded:
    """The records stay, so that a newer leasehold can continue the runs and start their follow-ups."""

    def __init__(self, db: StateDB, store: str, *, has_worker: bool = False) -> None:
        self._db, self._store, self._has_worker = db, store, has_worker
        self._shown: list[Json] = []

    async def show(self) -> None:
        runs = (await asyncio.to_thread(bridge.call, "stranded", store=self._store))["runs"]
        for run in runs:
            if self._has_worker and run["exit_code"] is None:
                run |= {
                    "is_running": True,
                    "advice": "is left to the worker: follow it with `leasehold list`",
                }
        if runs and not self._shown:
            log.warning("These runs continue after an upgrade of leasehold, or you can finish them by hand:")
        for run in [run for run in runs if run not in self._shown]:
            log.warning("  %s (%s) %s", run["name"], run["invocation"], run["advice"])
            try:
                await self._store_outcome(run)
            except Exception as error:  # noqa: BLE001
                log.warning("  Studio may still show it as running: %s", error)
        self._shown = runs

    async def watch(self) -> None:
        while any(run["is_running"] for run in self._shown):
            await asyncio.sleep(POLL)
            await self.show()

    async def _store_outcome(self, run: Json) -> None:
        from .rows import STRANDED, Rows, Task
        from .sessions import end_dead

        if not run["is_running"]:
            code, rows = run["exit_code"], Rows(self._db)
            detail = f"The queue cannot follow this run with this version of lionagi. It {run['advice']}"
            task = Task("completed" if code == 0 else "failed", detail, exit_code=code)
            outcome = replace(task.outcome(), evidence=[{"kind": STRANDED}])
            await rows.end_schedule_run(run["invocation"], task, outcome)
            await rows.end_invocation(run["invocation"], task, outcome)
            await end_dead(self._db, run["invocation"])
