"""Follows each recorded run until Studio's rows have its outcome.

Every step is idempotent. So a new run, one after an error and one after a restart take the same path.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable
from copy import copy
from dataclasses import dataclass, field

from .._queue import ENDED, Error, Queue
from . import Json, bridge, interruptions, keys, log, sessions, withdrawals
from .journal import Journal
from .rows import CANCELLED, KILLED, Rows, Task, is_busy, is_stranded

# All in seconds.
POLL = 0.25
SCAN = 5.0
INITIAL_BACKOFF = 0.5
MAX_BACKOFF = 30.0
# A shorter wait is not worth an entry in the history.
SHORT_WAIT = 1.0
# How long the Studio of another host has to store an outcome, before this one does it.
OWNER_GRACE = 30.0


@dataclass
class Run:
    invocation: str
    record: Json
    job: asyncio.Task[None] = field(init=False)
    # Set after the first try to queue it.
    accepted: asyncio.Event = field(default_factory=asyncio.Event)
    # Set when the store differs from `task`.
    changed: asyncio.Event = field(default_factory=asyncio.Event)
    task: Task | None = None
    failures: int = 0
    # Whether the worker could not be asked why the task waits.
    is_unexplained: bool = False


Steps = Callable[[Run], Awaitable[None]]


class Runs:
    def __init__(self, journal: Journal, rows: Rows, queue: Queue, store: str) -> None:
        self.journal, self.rows, self._queue, self._store = journal, rows, queue, store
        self.active: dict[str, Run] = {}
        # Takes over the record of a schedule's run. Absent if this lionagi's scheduler is unknown.
        self.adopt_fire: Callable[[Run], object] | None = None
        self._ready = asyncio.Event()
        self._in_order = asyncio.Lock()
        self._watcher: asyncio.Task[None] | None = None
        self._last_problem, self._lacks_results = "", True
        self._obstacles: list[Json] = []

    async def recover(self) -> None:
        """Takes over the runs of the previous Studio, before its scheduler can take them for lost."""
        await self._scan()
        if self.active:
            log.info("Unfinished runs found in the queue: %d", len(self.active))
        for run in list(self.active.values()):
            await run.accepted.wait()
        # The user may have logged in before starting Studio again.
        await self.probe_accounts(list(self.active))

    async def probe_accounts(self, invocations: list[str]) -> None:
        """Lets these runs try at once whether their closed accounts work again."""
        if not (invocations and await self.rows.obstacles()):
            return
        try:
            await asyncio.to_thread(bridge.call, "probe", store=self._store, stdin="\n".join(invocations))
        except Error as error:
            log.warning("Waiting runs continue only after the next regular probe of their account: %s", error)

    def watch(self) -> None:
        """Starts to store outcomes. Studio must have registered its notifications by now."""
        self._ready.set()
        self._watcher = asyncio.create_task(self._watch())

    async def stop(self) -> None:
        """Leaves the tasks and their records to the next Studio."""
        jobs = [run.job for run in self.active.values()] + ([self._watcher] if self._watcher else [])
        for job in jobs:
            job.cancel()
        await asyncio.gather(*jobs, return_exceptions=True)

    def record(self, invocation: str, record: Json) -> Run:
        """Makes a new run durable. The caller starts it before its next `await`."""
        if invocation in self.active or not self.journal.lock(invocation):
            raise Error("studio", f"the run {invocation} is already being followed")
        try:
            self.journal.write(invocation, record)
        except BaseException:
            self.journal.remove(invocation)
            self.journal.unlock(invocation)
            raise
        return Run(invocation, record)

    def start(self, run: Run, steps: Steps) -> None:
        def release(_: object) -> None:
            del self.active[run.invocation]
            self.journal.unlock(run.invocation)
            run.accepted.set()

        self.active[run.invocation] = run
        run.job = asyncio.create_task(self._until_done(run, steps), name=f"leasehold-{run.invocation}")
        run.job.add_done_callback(release)

    async def _until_done(self, run: Run, steps: Steps) -> None:
        backoff = INITIAL_BACKOFF
        while True:
            try:
                await steps(run)
                self.journal.remove(run.invocation)
                return
            except Error as error:
                log.warning("Run %s: %s; retrying in %g s", run.invocation, error, backoff)
                run.failures += 1
            except Exception as error:
                if is_busy(error):
                    log.warning("Run %s: the store is busy; retrying in %g s", run.invocation, backoff)
                else:
                    log.exception("Run %s cannot be followed; retrying in %g s", run.invocation, backoff)
                    run.failures += 1
            run.accepted.set()
            await asyncio.sleep(backoff)
            backoff = min(backoff * 2, MAX_BACKOFF)

    async def complete(self, run: Run) -> None:
        """The steps of a launch, and of any run whose record is lost."""
        if "invocation" in run.record:
            await self.rows.db.create_invocation(run.record["invocation"])
        task = await self.execute(run)
        await self.rows.end_schedule_run(run.invocation, task, task.outcome())
        await self.rows.end_invocation(run.invocation, task, task.outcome())

    async def execute(self, run: Run) -> Task:
        """Queues the recorded command once, and returns its task when that has ended."""
        task = run.task = await self._submit(run)
        run.accepted.set()
        await self._ready.wait()
        while task.status not in ENDED:
            if task.status != "running" and keys.PENDING in run.record:
                await asyncio.to_thread(
                    keys.refresh_tasks, self.journal, {run.invocation: run.record}, self._store
                )
            if task.status != "running" and task.invocation_status == "running":
                await asyncio.sleep(SHORT_WAIT)
            if not run.changed.is_set():
                await self._show(run, task)
            await run.changed.wait()
            # Without its key, the store was restored from a backup.
            task = run.task = await self.rows.task(run.invocation) or await self._submit(run)
            run.changed.clear()
        await self._tidy(sessions.end_dead(self.rows.db, run.invocation))
        await self._tidy(sessions.copy_results(self.rows.db, run.invocation))
        return task

    async def _tidy(self, step: Awaitable[None]) -> None:
        """Runs a cleanup step whose failure must not block the outcome. `_watch` retries it."""
        try:
            await step
        except Exception as error:
            if str(error) != self._last_problem and not is_busy(error):
                log.exception("Cannot update the sessions or the costs of ended runs")
            self._last_problem, self._lacks_results = str(error), True

    async def cancel_withdrawn(self) -> None:
        records = {invocation: run.record for invocation, run in self.active.items()}
        await withdrawals.cancel_waiting(self.rows, records, self._store)

    async def prune(self, days: float) -> int:
        """Removes the tasks that ended this long ago, and returns their number."""
        answer = await asyncio.to_thread(bridge.call, "prune", str(max(0, days) * 86400), store=self._store)
        return int(answer["tasks"])

    async def _submit(self, run: Run) -> Task:
        async with self._in_order:
            if task := await self.rows.task(run.invocation):
                return task
            invocation = await self.rows.db.get_invocation(run.invocation)
            if invocation is None or invocation["status"] != "running":
                return Task("cancelled")
            if await withdrawals.find(self.rows, run.record):
                return Task("cancelled")
            try:
                answer = await asyncio.to_thread(bridge.call, "submit", run.invocation, store=self._store)
            except Error as error:
                await self.rows.show_running(invocation, str(error))
                raise
        if "refused" in answer:
            return Task("failed", f"The run cannot be queued: {answer['refused']}")
        return await self.rows.task(run.invocation) or Task("queued", id=answer["task"])

    async def _show(self, run: Run, task: Task) -> None:
        """Keeps the invocation in step with its unfinished task."""
        invocation = await self.rows.db.get_invocation(run.invocation)
        if invocation is None:
            return
        if invocation["status_reason_code"] in KILLED:
            await self._cancel(task.id)
        elif task.status != "running":
            reason = await self.rows.closed_account(task) or await asyncio.to_thread(self._why, run, task)
            if reason:
                await self.rows.show_running(invocation, reason)
                await self._tidy(interruptions.show_reason(self.rows.db, task.id, reason))
        # A flow ends its invocation just before it exits. That stands, unless it was an earlier attempt.
        elif is_stranded(invocation) or (invocation["ended_at"] or 0) <= await self.rows.restarted_at(task):
            await self.rows.show_running(invocation, None)

    def _why(self, run: Run, task: Task) -> str | None:
        """Returns why a task waits, or None if its status has changed."""
        # Waiting for the worker would hold up the threads that Studio shares with us.
        queue = copy(self._queue)
        queue.patience = 0
        try:
            shown = queue.get(task.id)
        except Error:
            run.is_unexplained = True
            return "no worker is running"
        if shown["status"] != task.status:
            return None
        # The reason of a parked task has only the time, and the user may have to repair the cause.
        cause = (
            f" ({task.detail.removeprefix('parked: ')})"
            if task.status == "retry_wait" and task.detail
            else ""
        )
        return f"{shown['reason'] or 'no free slot'}{cause}"

    async def cancel(self, invocation: str) -> bool:
        """Returns whether the invocation has an unfinished run in the queue."""
        async with self._in_order:
            if invocation in self.active and not await self.rows.task(invocation):
                return await self.rows.end_invocation(invocation, Task("cancelled"), CANCELLED)
        task_id = await self.rows.task_id(invocation)
        return task_id is not None and await self._cancel(task_id)

    async def _cancel(self, task_id: str) -> bool:
        try:
            await asyncio.to_thread(self._queue.cancel, task_id)
        except Error as error:
            if error.code in ("has_ended", "not_found"):
                return False
            raise
        return True

    async def owns(self, invocation: str | None) -> bool:
        """Whether the queue decides the outcome of this invocation."""
        if invocation is None:
            return False
        is_recorded = self.journal.has(invocation)
        return is_recorded or bool(await self.rows.task(invocation) or await self.rows.task_id(invocation))

    async def _watch(self) -> None:
        scanned = time.monotonic()
        while True:
            await asyncio.sleep(POLL)
            try:
                tasks = await self.rows.tasks(self.active)
                for run in self.active.values():
                    if tasks.get(run.invocation) != run.task:
                        run.changed.set()
                await self._explain_again()
                if time.monotonic() - scanned > SCAN:
                    scanned = time.monotonic()
                    await self._scan()
                    await self.cancel_withdrawn()
                    await self._tidy(sessions.sweep(self.rows.db))
                    if self._lacks_results:
                        self._lacks_results = False
                        await self._tidy(sessions.copy_results(self.rows.db))
            except Exception:
                log.exception("Cannot read the queue; retrying in %g s", SCAN)
                await asyncio.sleep(SCAN)

    async def _explain_again(self) -> None:
        """Wakes the waiting runs whose reason may be out of date."""
        waiting = [run for run in self.active.values() if run.task and run.task.status != "running"]
        if not waiting:
            return
        earlier = self._obstacles
        self._obstacles = await self.rows.obstacles()
        for run in waiting:
            if run.is_unexplained or self._obstacles != earlier:
                run.is_unexplained = False
                run.changed.set()

    async def _scan(self) -> None:
        """Takes over the runs that no Studio process follows."""
        found = await self.rows.unsettled(time.time() - OWNER_GRACE) | self.journal.invocations()
        for invocation in filter(self.journal.lock, found - self.active.keys()):
            try:
                run = Run(invocation, self.journal.read(invocation))
            except OSError as error:
                log.warning("Run %s: %s", invocation, error)
                continue
            if "fire" in run.record and self.adopt_fire:
                self.adopt_fire(run)
                continue
            if "fire" in run.record:
                log.warning("Run %s: its follow-ups cannot start with this version of lionagi", invocation)
            self.start(run, self.complete)
