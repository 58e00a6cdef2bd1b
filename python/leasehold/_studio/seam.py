"""All patches of lionagi, and the check of what they rely on.

The modules that use lionagi's internals are imported only after their part has passed the check.
"""

from __future__ import annotations

import inspect
import os
import pkgutil
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from importlib.metadata import version
from typing import TYPE_CHECKING, Any

from . import Json, log

if TYPE_CHECKING:
    from .runs import Runs

TESTED = "0.36.0"

CONFIG = "lionagi.studio.config:"
DB = "lionagi.state.db:StateDB."
ENGINE = "lionagi.studio.scheduler.engine:"
LAUNCHING = "lionagi.studio.services.launches:"
SCHEDULER = ENGINE + "scheduler."
SPAWNING = "lionagi.studio.scheduler.subprocess:"
STATE = "lionagi.studio.services.scheduler_state:"


@dataclass(frozen=True, eq=False)
class Part:
    """What one feature needs of lionagi. Parameters after `*` are passed by keyword."""

    # The warning if it is missing.
    without: str
    # These must have exactly the listed parameters, since we would ignore a new one.
    replaces: dict[str, str]
    # These must accept the listed parameters. With None, the name only has to exist.
    uses: dict[str, str | None]

    def problem(self) -> str | None:
        for name, parameters in {**self.replaces, **self.uses}.items():
            try:
                found = pkgutil.resolve_name(name)
            except (ImportError, AttributeError):
                return f"{name} is missing"
            if parameters is not None and not _fits(found, parameters, is_exact=name in self.replaces):
                return f"the signature of {name} has changed"
        return None


def _fits(function: Any, parameters: str, *, is_exact: bool) -> bool:
    positional, _, keywords = (names.split() for names in parameters.partition("*"))
    try:
        signature = inspect.signature(function)
        signature.bind(*positional, **dict.fromkeys(keywords))
    except (TypeError, ValueError):
        return False
    names = list(signature.parameters)
    return names[: len(positional)] == positional and not (
        is_exact and set(names) != {*positional, *keywords}
    )


OWN_WORKER = Part(
    "Studio's own worker may claim queued tasks, and those are NOT protected",
    {},
    {"lionagi.studio.scheduler.worker:TASK_WORKER_ENABLED": None},
)
CORE = Part(
    "Launches, resumes and schedule runs are NOT protected: they end with Studio",
    {},
    {
        CONFIG + "invocation_deadline_seconds": "action_kind",
        CONFIG + "MAX_LAUNCHES": None,
        CONFIG + "MAX_SCHEDULED_CONCURRENT": None,
        DB + "create_invocation": "self invocation",
        DB + "fetch_all": "self sql params",
        DB + "get_invocation": "self invocation_id",
        DB + "get_schedule_run": "self run_id",
        DB + "update_status": "self entity_type entity_id * new_status reason_code reason_summary actor "
        "evidence_refs metadata expected_statuses extra_fields override override_actor override_justification",
        SPAWNING + "_validate_action_command": "command",
        SPAWNING + "_validate_command_allowlisted": "command",
    },
)
CANCEL = Part("Studio cannot cancel runs in the queue", {LAUNCHING + "cancel_launch": "invocation_id"}, {})
LAUNCHES = Part(
    "Launches and resumes are NOT protected: they end with Studio",
    {LAUNCHING + "launch_detached_argv": "argv * skill plugin prompt tmp_path action_kind node_metadata"},
    {LAUNCHING + "build_argv": "schedule trigger_context", DB + "get_session": "self session_id"},
)
SCHEDULES = Part(
    "Schedule runs are NOT protected: they end with Studio",
    {
        SPAWNING
        + "spawn_and_wait": "argv invocation_id * tmp_path cwd action_kind on_launched deadline_seconds",
        SCHEDULER + "_fire": "schedule run_id * trigger_context chain_parent_id chain_depth rate_limit_claim "
        "max_runs_claim global_slot_claim threshold_cooldown_claim extra_schedule_fields supersedes_run_id "
        "expect_next_fire_at expect_github_cursor",
        SCHEDULER + "_reserve_global_slot": "schedule_id * path",
        SCHEDULER + "_svc.list_dispatched_running_schedule_runs": "",
        SCHEDULER + "_svc.list_undispatched_schedule_runs": "",
        SCHEDULER + "fire_now": "schedule_id",
    },
    {
        "lionagi.state.db:NO_CURSOR_CLAIM": None,
        "lionagi.studio.scheduler.signals:build_schedule_run_signal": "* entity_id new_status reason_code "
        "schedule_id action_kind chain_depth trigger_context error_detail",
        DB + "execute": "self sql params",
        DB + "get_schedule": "self schedule_id",
        DB + "list_sessions_for_invocation": "self invocation_id",
        ENGINE + "_GlobalSlotClaim": "engine schedule_id * path acquired_at",
        ENGINE + "_MAX_CHAIN_DEPTH": None,
        ENGINE + "_SCHEDULE_RUN_STATUS_FROM_INVOCATION": None,
        ENGINE + "_register_schedule_notify": "inv_id notify_on notify_command",
        ENGINE + "_resolve_action_cwd": None,
        ENGINE + "_subprocess.spawn_and_wait": None,
        ENGINE + "_unregister_schedule_notify": "name",
        ENGINE + "short_id": None,
        SCHEDULER + "_check_max_runs": "schedule chain_depth",
        SCHEDULER + "_current_github_pass": "",
        SCHEDULER + "_dispatch_signal": "signal",
        SCHEDULER + "_github_pass_clock": "pass_sid * running",
        SCHEDULER + "_global_inflight": None,
        SCHEDULER + "_global_slot_claims": None,
        SCHEDULER + "_running": None,
        SCHEDULER + "_signal_bus": None,
        SCHEDULER + "_svc.list_schedules": None,
        SCHEDULER + "_svc.update_status": None,
        SCHEDULER + "_write_occurrence": None,
        SPAWNING + "render_action_prompt": "schedule trigger_context",
        STATE + "flush_run_telemetry": "svc bus * run_id invocation_id",
        STATE + "resolve_invocation_terminal": "svc invocation_id * fallback_status exit_code",
    },
)


class Argv(list[str]):
    """A command line that carries the fields it was built from."""

    fields: Json


class Seam(ExitStack):
    """Checks the installed lionagi. As a context manager, it undoes its patches."""

    def __init__(self) -> None:
        super().__init__()
        self.parts: set[Part] = set()
        installed = version("lionagi")
        self.is_tested = installed == TESTED
        if not self.is_tested:
            log.warning("lionagi %s is untested; leasehold supports lionagi==%s", installed, TESTED)
        for part in (OWN_WORKER, CORE, CANCEL, LAUNCHES, SCHEDULES):
            if not (problem := part.problem()):
                self.parts.add(part)
                continue
            log.warning("%s (%s). Install lionagi==%s or a newer leasehold", part.without, problem, TESTED)
            if part is CORE:
                break

    def _set(self, name: str, value: Any) -> None:
        path, _, attribute = name.replace(":", ":.").rpartition(".")
        owner = pkgutil.resolve_name(path.replace(":.", ":"))
        self.callback(setattr, owner, attribute, getattr(owner, attribute))
        setattr(owner, attribute, value)

    def _wrap(self, name: str) -> Callable[[Callable[..., Any]], None]:
        """The decorated function gets the original as its first argument."""
        original = pkgutil.resolve_name(name)
        return lambda wrapper: self._set(name, lambda *args, **options: wrapper(original, *args, **options))

    def stop_own_worker(self) -> None:
        if OWN_WORKER in self.parts:
            self._set("lionagi.studio.scheduler.worker:TASK_WORKER_ENABLED", False)

    def install(self, app: Any, runs: Runs, *, routing: bool) -> None:
        """Without `routing`, only the runs that are already in the queue are followed."""
        routed = []
        self._hold_back_reapers(runs)
        if CANCEL in self.parts:
            self._extend_cancel(app, runs)
        if LAUNCHES in self.parts and routing:
            self._route_launches(runs)
            routed += ["launches", "resumes"]
        if SCHEDULES in self.parts:
            self._route_fires(runs, routing=routing)
            routed += ["schedule runs"] if routing else []
        if routed:
            log.info("Protected by the queue: %s (not Operator turns or canvas workflows)", ", ".join(routed))

    def _hold_back_reapers(self, runs: Runs) -> None:
        """They judge by age, but a healthy task may wait or run for any time."""

        @self._wrap(DB + "update_status")
        async def update_status(
            original: Any, db: Any, entity_type: str, entity_id: str, **change: Any
        ) -> Any:
            if change.get("actor") == "studio_lifecycle_reaper":
                invocation = entity_id if entity_type == "invocation" else None
                if entity_type == "schedule_run":
                    invocation = (await db.get_schedule_run(entity_id) or {}).get("invocation_id")
                if await runs.owns(invocation):
                    return False
            return await original(db, entity_type, entity_id, **change)

    def _extend_cancel(self, app: Any, runs: Runs) -> None:
        from fastapi.routing import APIRoute

        original = pkgutil.resolve_name(LAUNCHING + "cancel_launch")

        async def cancel_launch(invocation_id: str) -> dict[str, Any]:
            """Cancel a launch, or any run in the queue."""
            if invocation_id.isalnum() and await runs.cancel(invocation_id):
                return {"invocation_id": invocation_id, "status": "cancelling"}
            return dict(await original(invocation_id))

        # A route keeps its function, so ours goes in front of it. Studio's app may be mounted in the given one.
        for served in {app, pkgutil.resolve_name("lionagi.studio.app:app")}:
            routes = served.router.routes
            for old in [route for route in routes if getattr(route, "endpoint", None) is original]:
                new = APIRoute(
                    old.path,
                    cancel_launch,
                    methods=old.methods,
                    status_code=old.status_code,
                    dependencies=old.dependencies,
                    include_in_schema=False,
                )
                routes.insert(routes.index(old), new)
                self.callback(routes.remove, new)

    def _route_launches(self, runs: Runs) -> None:
        from . import commands, launches

        @self._wrap(LAUNCHING + "build_argv")
        def build_argv(original: Any, schedule: Json, *args: Any, **options: Any) -> tuple[Argv, str | None]:
            arguments, tmp_path = original(schedule, *args, **options)
            argv = Argv(arguments)
            argv.fields = schedule
            return argv, tmp_path

        @self._wrap(LAUNCHING + "launch_detached_argv")
        async def launch_detached_argv(original: Any, argv: list[str], **options: Any) -> Any:
            # With a cap of 0, Studio refuses all launches.
            if not commands.LAUNCHES.slots:
                return await original(argv, **options)
            return await launches.launch(runs, argv, getattr(argv, "fields", None), **options)

    def _route_fires(self, runs: Runs, *, routing: bool) -> None:
        from .fires import Fires, preparing, raising_busy

        fires = Fires(runs, pkgutil.resolve_name(SCHEDULER + "_fire"))
        runs.adopt_fire = fires.adopt

        @self._wrap(ENGINE + "short_id")
        def short_id(original: Any, *args: Any, **options: Any) -> Any:
            # The first id that a fire asks for is that of its invocation.
            if (fire := preparing.get()) and fire.needs_id:
                fire.needs_id = False
                return fire.run.invocation
            return original(*args, **options)

        @self._wrap(SCHEDULER + "_write_occurrence")
        async def write_occurrence(original: Any, *args: Any, **options: Any) -> Any:
            fire = preparing.get()
            return fire is not None and fire.is_stored or await raising_busy(original, *args, **options)

        self._wrap(ENGINE + "_resolve_action_cwd")(raising_busy)
        self._wrap(SCHEDULER + "_svc.update_status")(raising_busy)

        @self._wrap(SPAWNING + "spawn_and_wait")
        async def spawn_and_wait(original: Any, argv: list[str], invocation_id: str, **options: Any) -> Any:
            if (fire := preparing.get()) and fire.run.invocation == invocation_id:
                fires.record_command(fire, argv, **options)
            if routing:
                log.warning("Run %s is NOT protected: Studio starts it outside the queue", invocation_id)
            return await original(argv, invocation_id, **options)

        @self._wrap(SCHEDULER + "_svc.list_schedules")
        async def list_schedules(original: Any, *args: Any, **options: Any) -> list[Json]:
            # The scheduler would skip these as overlapping or missed, and then refuse the delayed fire.
            return [row for row in await original(*args, **options) if not fires.is_claimed(row)]

        async def without_ours(original: Any) -> list[Json]:
            """At its start, the scheduler would repeat these runs, or end them without follow-ups."""
            return [row for row in await original() if not await runs.owns(row["invocation_id"])]

        self._wrap(SCHEDULER + "_svc.list_undispatched_schedule_runs")(without_ours)
        self._wrap(SCHEDULER + "_svc.list_dispatched_running_schedule_runs")(without_ours)
        if not routing:
            return

        @self._wrap(SCHEDULER + "fire_now")
        async def fire_now(original: Any, schedule_id: str) -> Any:
            if run_id := await original(schedule_id):
                await fires.accepted(run_id)
            return run_id

        async def reserve_slot(schedule_id: str, *, path: str) -> tuple[bool, None]:
            # A limit replaces the cap.
            return path == "manual" or not fires.must_defer(schedule_id), None

        self._set(SCHEDULER + "_reserve_global_slot", reserve_slot)
        self._set(SCHEDULER + "_fire", fires.fire)


def set_state_url(url: str) -> None:
    """Replaces the database URL for Studio and its children. lionagi has read and frozen its settings."""
    from lionagi.config import settings

    object.__setattr__(settings, "LIONAGI_STATE_DB_URL", url)
    for name in [name for name in os.environ if name.upper() == "LIONAGI_STATE_DB_URL"]:
        os.environ[name] = url


def serve_with(lifespan: Any) -> None:
    """Makes `li studio` serve its app with this lifespan."""
    import uvicorn

    serve = uvicorn.run

    def run(_: str, **options: Any) -> None:
        # Studio reads its settings when this is imported, so not before `li` has made them.
        from lionagi.studio.app import app

        app.router.lifespan_context = lifespan
        serve(app, **options)

    uvicorn.run = run  # type: ignore[assignment]
