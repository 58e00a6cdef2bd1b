"""All patches of Studio's process, and the check of what they rely on.

The modules that use lionagi's internals are imported only after their part has passed the check.
"""

from __future__ import annotations

import os
import pkgutil
import sysconfig
from importlib.metadata import version
from typing import TYPE_CHECKING, Any

from . import Json, log
from .li import needs, own_arguments
from .patches import DB, Part, Patches

if TYPE_CHECKING:
    from .runs import Runs

TESTED = "0.36.0"

CONFIG = "lionagi.studio.config:"
ENGINE = "lionagi.studio.scheduler.engine:"
GRADING = "lionagi.studio.services.run_view:_grading_session"
LAUNCHING = "lionagi.studio.services.launches:"
MAINTENANCE = "lionagi.studio.services.db_maintenance:"
RESUMING = "lionagi.studio.services.run_resume:"
SCHEDULE_CHANGES = [
    f"lionagi.studio.services.schedules:{verb}_schedule" for verb in ("delete", "disable", "update")
]
SCHEDULER = ENGINE + "scheduler."
SPAWNING = "lionagi.studio.scheduler.subprocess:"
STATE = "lionagi.studio.services.scheduler_state:"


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
        SPAWNING + "resolve_li_executable": "",
    },
)
CANCEL = Part("Studio cannot cancel runs in the queue", {LAUNCHING + "cancel_launch": "invocation_id"}, {})
PRUNING = Part(
    "Studio's pruning removes old tasks together with their costs",
    {MAINTENANCE + "_run_retention_predicate": "cutoff"},
    {
        CONFIG + "PRUNE_ARCHIVE_DIR": None,
        CONFIG + "PRUNE_KEEP_DAYS": None,
        MAINTENANCE + "prune_old_data": "* keep_days",
    },
)
OUTCOMES = Part(
    "A schedule shows a run that was interrupted and resumed as cancelled", {GRADING: "sessions"}, {}
)
LAUNCHES = Part(
    "Launches and resumes are NOT protected: they end with Studio",
    {LAUNCHING + "launch_detached_argv": "argv * skill plugin prompt tmp_path action_kind node_metadata"},
    {
        LAUNCHING + "build_argv": "schedule trigger_context",
        DB + "get_session": "self session_id",
        RESUMING + "RunResumeInProgressError": None,
        RESUMING + "_build_resume_argv": "executable_prefix * branch_id instruction model",
    },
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
        **dict.fromkeys(SCHEDULE_CHANGES),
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


class Seam(Patches):
    """Checks the installed lionagi."""

    def __init__(self) -> None:
        super().__init__()
        self.parts: set[Part] = set()
        installed = version("lionagi")
        self.is_tested = installed == TESTED
        if not self.is_tested:
            log.warning("lionagi %s is untested; leasehold supports lionagi==%s", installed, TESTED)
        # Each attempt checks these itself, and their modules take long to import.
        of_attempts = () if self.is_tested else (needs.CALLS, needs.FLOWS)
        for part in (OWN_WORKER, CORE, CANCEL, PRUNING, OUTCOMES, LAUNCHES, SCHEDULES, *of_attempts):
            if not (problem := part.problem()):
                self.parts.add(part)
                continue
            log.warning("%s (%s). Install lionagi==%s or a newer leasehold", part.without, problem, TESTED)
            if part is CORE:
                break

    def stop_own_worker(self) -> None:
        if OWN_WORKER in self.parts:
            self.set("lionagi.studio.scheduler.worker:TASK_WORKER_ENABLED", False)

    def install(self, app: Any, runs: Runs, *, routing: bool) -> None:
        """Without `routing`, only the runs that are already in the queue are followed."""
        routed = []
        self._hold_back_reapers(runs)
        if CANCEL in self.parts:
            self._extend_cancel(app, runs)
        if PRUNING in self.parts:
            self._take_over_pruning(runs)
        if OUTCOMES in self.parts:
            self._ignore_interruptions()
        if LAUNCHES in self.parts:
            self._route_launches(runs, routing=routing)
            routed += ["launches", "resumes"] if routing else []
        if SCHEDULES in self.parts:
            self._route_fires(runs, routing=routing)
            routed += ["schedule runs"] if routing else []
        if routed:
            log.info("Protected by the queue: %s (not Operator turns or canvas workflows)", ", ".join(routed))
        li, _ = pkgutil.resolve_name(SPAWNING + "resolve_li_executable")()
        if li and own_arguments(li) is None:
            scripts = sysconfig.get_path("scripts")
            log.warning(
                "%s (%s is another installation). Put %s first in PATH", needs.CALLS.without, li[0], scripts
            )

    def _hold_back_reapers(self, runs: Runs) -> None:
        """They judge by age, but a healthy task may wait or run for any time."""

        @self.wrap(DB + "update_status")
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

    def _ignore_interruptions(self) -> None:
        """Studio takes the outcome of a schedule's run from the worst of its sessions."""
        from .interruptions import CODE

        @self.wrap(GRADING)
        def grading_session(original: Any, sessions: list[Json]) -> Any:
            return original([session for session in sessions if session.get("status_reason_code") != CODE])

    def _take_over_pruning(self, runs: Runs) -> None:
        """Studio would delete the rows of tasks, and with them costs, links and tasks that are still needed."""
        from lionagi.studio import config

        @self.wrap(MAINTENANCE + "_run_retention_predicate")
        def only_of_schedules(original: Any, cutoff: float) -> tuple[str, Any]:
            condition, parameters = original(cutoff)
            return f"{condition} AND schedule_id IS NOT NULL", parameters

        @self.wrap(MAINTENANCE + "prune_old_data")
        async def prune_old_data(original: Any, *, keep_days: int | None = None, **options: Any) -> Any:
            counts = await original(keep_days=keep_days, **options)
            # Studio's archive promises that no row is lost, and `leasehold prune` does not write to it.
            if config.PRUNE_ARCHIVE_DIR is None:
                counts["runs_pruned"] += await runs.prune(
                    config.PRUNE_KEEP_DAYS if keep_days is None else keep_days
                )
            return counts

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

    def _route_launches(self, runs: Runs, *, routing: bool) -> None:
        from . import commands, launches

        @self.wrap(LAUNCHING + "build_argv")
        def build_argv(original: Any, schedule: Json, *args: Any, **options: Any) -> tuple[Argv, str | None]:
            arguments, tmp_path = original(schedule, *args, **options)
            argv = Argv(arguments)
            argv.fields = schedule
            return argv, tmp_path

        @self.wrap(LAUNCHING + "launch_detached_argv")
        async def launch_detached_argv(original: Any, argv: list[str], **options: Any) -> Any:
            earlier = await launches.admit_resume(runs, options.get("node_metadata") or {}, can_wait=routing)
            # With a cap of 0, Studio refuses all launches.
            if not (routing and commands.LAUNCHES.slots):
                return await original(argv, **options)
            return await launches.launch(runs, argv, getattr(argv, "fields", None), earlier, **options)

    def _route_fires(self, runs: Runs, *, routing: bool) -> None:
        from .fires import Fires, preparing, raising_busy

        fires = Fires(runs, pkgutil.resolve_name(SCHEDULER + "_fire"))
        runs.adopt_fire = fires.adopt

        @self.wrap(ENGINE + "short_id")
        def short_id(original: Any, *args: Any, **options: Any) -> Any:
            # The first id that a fire asks for is that of its invocation.
            if (fire := preparing.get()) and fire.needs_id:
                fire.needs_id = False
                return fire.run.invocation
            return original(*args, **options)

        @self.wrap(SCHEDULER + "_write_occurrence")
        async def write_occurrence(original: Any, *args: Any, **options: Any) -> Any:
            fire = preparing.get()
            return fire is not None and fire.is_stored or await raising_busy(original, *args, **options)

        self.wrap(ENGINE + "_resolve_action_cwd")(raising_busy)
        self.wrap(SCHEDULER + "_svc.update_status")(raising_busy)

        @self.wrap(SPAWNING + "spawn_and_wait")
        async def spawn_and_wait(original: Any, argv: list[str], invocation_id: str, **options: Any) -> Any:
            if (fire := preparing.get()) and fire.run.invocation == invocation_id:
                fires.record_command(fire, argv, **options)
            if routing:
                log.warning("Run %s is NOT protected: Studio starts it outside the queue", invocation_id)
            return await original(argv, invocation_id, **options)

        @self.wrap(SCHEDULER + "_svc.list_schedules")
        async def list_schedules(original: Any, *args: Any, **options: Any) -> list[Json]:
            # The scheduler would skip these as overlapping or missed, and then refuse the delayed fire.
            return [row for row in await original(*args, **options) if not fires.is_claimed(row)]

        async def change_schedule(original: Any, *args: Any, **options: Any) -> Any:
            result = await original(*args, **options)
            await runs.cancel_withdrawn()
            return result

        for name in SCHEDULE_CHANGES:
            self.wrap(name)(change_schedule)

        async def without_ours(original: Any) -> list[Json]:
            """At its start, the scheduler would repeat these runs, or end them without follow-ups."""
            return [row for row in await original() if not await runs.owns(row["invocation_id"])]

        self.wrap(SCHEDULER + "_svc.list_undispatched_schedule_runs")(without_ours)
        self.wrap(SCHEDULER + "_svc.list_dispatched_running_schedule_runs")(without_ours)
        if not routing:
            return

        @self.wrap(SCHEDULER + "fire_now")
        async def fire_now(original: Any, schedule_id: str) -> Any:
            if run_id := await original(schedule_id):
                await fires.accepted(run_id)
            return run_id

        async def reserve_slot(schedule_id: str, *, path: str) -> tuple[bool, None]:
            # A limit replaces the cap.
            return path == "manual" or not fires.must_defer(schedule_id), None

        self.set(SCHEDULER + "_reserve_global_slot", reserve_slot)
        self.set(SCHEDULER + "_fire", fires.fire)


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
