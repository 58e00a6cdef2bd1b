"""Queues the runs of schedules, which lionagi calls fires, and starts their follow-ups.

lionagi's scheduler prepares a fire as usual, up to the start of the process. The rest happens here, since it
must also work in a later Studio. All ids derive from the id of the first run, so a replay finds its rows.
"""

from __future__ import annotations

import asyncio
import hashlib
import time
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from types import SimpleNamespace
from typing import Any, NoReturn

from lionagi.state.db import NO_CURSOR_CLAIM
from lionagi.studio.scheduler import engine, signals
from lionagi.studio.scheduler import subprocess as spawning
from lionagi.studio.services import scheduler_state

from .._queue import Error
from . import Json, log, withdrawals
from .commands import SCHEDULES, describe
from .rows import Outcome, Task, is_busy
from .runs import Run, Runs

# A fire that lionagi cannot store is given up after this many tries. A busy store does not count.
MAX_FAILURES = 10
# A follow-up may write these without `action_`.
SHORT_FIELDS = ("kind", "model", "prompt", "agent", "playbook")


class Recorded(BaseException):
    """Leaves lionagi's scheduler without passing its handlers, which would store an outcome."""


class Busy(BaseException):
    """Carries the error of a busy store past those handlers, so that the fire is retried."""


@dataclass
class Fire:
    run: Run
    # The arguments of `SchedulerEngine._fire`.
    schedule: Json
    run_id: str
    options: Json
    # Reservations in the scheduler's memory. Only the Studio that began the fire has them.
    claims: Json = field(default_factory=dict)
    needs_id: bool = False
    is_stored: bool = False
    # What `_fire` returns: whether the event that triggered it is used up.
    is_consumed: bool = False
    follow_up: Fire | None = None

    @property
    def depth(self) -> int:
        return int(self.options.get("chain_depth", 0))


preparing: ContextVar[Fire | None] = ContextVar("preparing", default=None)


async def raising_busy(original: Callable[..., Awaitable[Any]], *args: Any, **options: Any) -> Any:
    try:
        return await original(*args, **options)
    except Exception as error:
        if preparing.get() and is_busy(error):
            raise Busy(error) from error
        raise


def _derived(purpose: str, run_id: str) -> str:
    return hashlib.sha256(f"{purpose}:{run_id}".encode()).hexdigest()[:12]


class Fires:
    def __init__(self, runs: Runs, prepare: Callable[..., Awaitable[bool]]) -> None:
        self._runs, self._rows, self._lionagi_fire = runs, runs.rows, prepare
        self._scheduler = engine.scheduler
        self._active: dict[str, Fire] = {}

    async def fire(self, schedule: Json, run_id: str, **options: Any) -> bool:
        """Replaces `SchedulerEngine._fire`. Like that, it returns when the last follow-up has ended."""
        claims = {name: options.pop(name) for name in list(options) if name.endswith("_claim")}
        options = {name: value for name, value in options.items() if value is not NO_CURSOR_CLAIM}
        # Otherwise Studio's health check takes a poll of GitHub for stalled while its run lasts.
        poll = self._scheduler._current_github_pass()
        self._scheduler._github_pass_clock(poll, running=False)
        try:
            first = self._begin(schedule, run_id, options)
            first.claims = claims
            fire: Fire | None = first
            while fire:
                await fire.run.job
                fire = fire.follow_up
            return first.is_consumed
        finally:
            self._scheduler._github_pass_clock(poll, running=True)
            for claim in filter(None, claims.values()):
                claim.release()

    async def accepted(self, run_id: str) -> None:
        """Returns when a fire that the scheduler has just begun in the background is durable."""
        await asyncio.sleep(0)
        if run_id not in self._active:
            raise Error("studio", "the run cannot be recorded: see the log of Studio")
        await self._active[run_id].run.accepted.wait()

    def must_defer(self, schedule_id: str) -> bool:
        """Due runs must not pile up behind a closed limit, or overlap one that has outlived Studio."""
        return any(
            fire.schedule.get("overlap_policy") == "skip"
            or fire.run.task is None
            or fire.run.task.status in ("queued", "retry_wait")
            for fire in self._active.values()
            if fire.schedule["id"] == schedule_id
        )

    def is_claimed(self, schedule: Json) -> bool:
        """Whether the schedule is still due only because its fire has not been stored yet."""
        due = schedule.get("next_fire_at")
        return (
            due is not None
            and schedule["trigger_type"] != "github_poll"
            and any(
                (fire.schedule["id"], fire.options.get("expect_next_fire_at")) == (schedule["id"], due)
                for fire in self._active.values()
                # The late run of a cron schedule claims the next time, and storing it does not change that.
                if "command" not in fire.run.record
            )
        )

    def _begin(self, schedule: Json, run_id: str, options: Json) -> Fire:
        record = {
            "fire": {"schedule": schedule, "run_id": run_id, "options": options, "recorded_at": time.time()}
        }
        return self.adopt(self._runs.record(_derived("invocation", run_id), record))

    def adopt(self, run: Run) -> Fire:
        saved, scheduler = run.record["fire"], self._scheduler
        fire = Fire(run, saved["schedule"], saved["run_id"], saved["options"])
        # Studio lists these as its runs in flight.
        slot = engine._GlobalSlotClaim(scheduler, fire.schedule["id"], path="queue", acquired_at=time.time())
        scheduler._global_slot_claims.add(slot)
        scheduler._global_inflight += 1

        def release(_: object) -> None:
            slot.release()
            del self._active[fire.run_id]
            if scheduler._running.get(fire.schedule["id"]) == fire.run_id:
                del scheduler._running[fire.schedule["id"]]
            self._mark_running()

        self._active[fire.run_id] = fire
        self._mark_running()
        self._runs.start(run, lambda _: self._complete(fire))
        run.job.add_done_callback(release)
        return fire

    def _mark_running(self) -> None:
        """The overlap policy reads this."""
        for fire in self._active.values():
            self._scheduler._running.setdefault(fire.schedule["id"], fire.run_id)

    async def _complete(self, fire: Fire) -> None:
        if "command" not in fire.run.record and (why := await self._prepare(fire)):
            task = Task("cancelled" if await withdrawals.find(self._rows, fire.run.record) else "failed", why)
            outcome = await self._outcome(fire.run, task)
            await self._rows.end_schedule_run(fire.run.invocation, task, outcome)
            await self._rows.end_invocation(fire.run.invocation, task, outcome)
            return
        fire.is_consumed = True
        await self._rows.mark_routed(fire.run_id)
        task = await self._runs.execute(fire.run)
        status = await self._settle(fire, task)
        # As in lionagi, a run that was stopped has no follow-up.
        if task.status in ("completed", "failed") and fire.depth < engine._MAX_CHAIN_DEPTH:
            await self._follow_up(fire, task, status)

    async def _prepare(self, fire: Fire) -> str | None:
        """Lets lionagi store its rows and build the command. Returns why there is nothing to run, if so."""
        db = self._rows.db
        row = await db.get_schedule_run(fire.run_id)
        if row and row["status"] != "running":
            return row["error_detail"] or "The run ended before it was queued."
        if not await db.get_schedule(fire.schedule["id"]):
            return "The schedule was deleted."
        if fire.run.failures >= MAX_FAILURES:
            return "The run cannot be prepared: see the log of Studio."
        fire.needs_id, fire.is_stored = True, row is not None
        options = {"expect_next_fire_at": NO_CURSOR_CLAIM, **fire.options, **fire.claims}
        token = preparing.set(fire)
        try:
            fire.is_consumed = await self._lionagi_fire(fire.schedule, fire.run_id, **options)
        except Recorded:
            return None
        except Busy as busy:
            raise busy.args[0] from None
        except ValueError as error:
            log.error("Schedule %s: %s", fire.schedule["name"], error)
            return str(error)
        finally:
            preparing.reset(token)
            self._mark_running()
        row = await db.get_schedule_run(fire.run_id)
        if row and row["status"] == "running":
            raise Error("studio", "the scheduler did not reach the start of the process")
        return "The scheduler refused the run."

    def record_command(
        self,
        fire: Fire,
        argv: list[str],
        *,
        tmp_path: str | None = None,
        cwd: str | None = None,
        deadline_seconds: float | None = None,
        **_: Any,
    ) -> NoReturn:
        """Replaces `spawn_and_wait`."""
        prompt = spawning.render_action_prompt(fire.schedule, fire.options["trigger_context"])
        command = describe(
            argv,
            kind=fire.schedule["action_kind"],
            fields={**fire.schedule, "action_prompt": prompt},
            title=fire.schedule["name"],
            cap=SCHEDULES,
            tmp_path=tmp_path,
            cwd=cwd,
            deadline=deadline_seconds,
        )
        if fire.depth:
            command["name"] += f"-follow-up-{fire.depth}"
        self._runs.journal.write(fire.run.invocation, {**fire.run.record, "command": command})
        fire.run.record["command"] = command
        raise Recorded

    async def _outcome(self, run: Run, task: Task) -> Outcome:
        """lionagi judges a run that has exited by its sessions. Those of earlier attempts do not count."""
        invocation = run.invocation
        if task.status == "cancelled" and (change := await withdrawals.find(self._rows, run.record)):
            return replace(task.outcome(), summary=f"Cancelled. Its schedule was {change['status']}.")
        if task.status not in ("completed", "failed") or task.exit_code is None:
            return task.outcome()
        since = await self._rows.restarted_at(task)

        async def latest(_: str) -> list[Json]:
            sessions = await self._rows.db.list_sessions_for_invocation(invocation)
            return [session for session in sessions if session["created_at"] >= since]

        judged = await scheduler_state.resolve_invocation_terminal(
            SimpleNamespace(list_sessions_for_invocation=latest),
            invocation,
            fallback_status=task.status,
            exit_code=task.exit_code,
        )
        outcome = Outcome(*judged)
        if outcome.status == "completed" and task.status == "failed":
            return task.outcome()
        return replace(outcome, summary=task.attention or outcome.summary)

    async def _settle(self, fire: Fire, task: Task) -> str:
        """Stores the outcome with its side effects, and returns the status of the schedule's row."""
        scheduler, schedule, invocation = self._scheduler, fire.schedule, fire.run.invocation
        outcome = await self._outcome(fire.run, task)
        status = engine._SCHEDULE_RUN_STATUS_FROM_INVOCATION.get(outcome.status, "failed")
        if await self._rows.end_schedule_run(invocation, task, replace(outcome, status=status)):
            signal = signals.build_schedule_run_signal(
                entity_id=fire.run_id,
                new_status=status,
                reason_code=outcome.code,
                schedule_id=schedule["id"],
                action_kind=schedule["action_kind"],
                chain_depth=fire.depth,
                trigger_context=fire.options["trigger_context"],
                error_detail=outcome.summary if task.status == "completed" else task.detail or "",
            )
            await scheduler._dispatch_signal(signal)
        notify = engine._register_schedule_notify(
            invocation, schedule.get("notify_on"), schedule.get("notify_command")
        )
        try:
            await self._rows.end_invocation(invocation, task, outcome)
        finally:
            engine._unregister_schedule_notify(notify)
        await scheduler_state.flush_run_telemetry(
            scheduler._svc, scheduler._signal_bus, run_id=fire.run_id, invocation_id=invocation
        )
        await scheduler._check_max_runs(schedule, fire.depth)
        return status

    async def _follow_up(self, fire: Fire, task: Task, status: str) -> None:
        action = fire.schedule.get("on_success" if status == "completed" else "on_fail")
        run_id = _derived("follow-up", fire.run_id)
        # In this order, since a follow-up gets its row before it loses its record.
        if not action or self._runs.journal.has(_derived("invocation", run_id)):
            return
        if await self._rows.db.get_schedule_run(run_id):
            return
        if status == "completed" and not fire.depth and "on_success" not in action:
            log.warning(
                "Schedule %s: its follow-up inherits on_success, and so repeats for as long as it succeeds, "
                'up to %d times. Add "on_success": null to the follow-up to run it once.',
                fire.schedule["name"],
                engine._MAX_CHAIN_DEPTH,
            )
        renamed = {f"action_{name}": action[name] for name in SHORT_FIELDS if name in action}
        parent = {"chain_from": fire.run_id, "parent_exit_code": task.exit_code, "parent_status": status}
        options = {
            "trigger_context": fire.options["trigger_context"] | parent,
            "chain_parent_id": fire.run_id,
            "chain_depth": fire.depth + 1,
        }
        fire.follow_up = self._begin(fire.schedule | action | renamed, run_id, options)
