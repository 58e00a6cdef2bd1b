"""Runs `li` in this process, from where the previous attempt stopped."""

from __future__ import annotations

import asyncio
import os
import sys
import time
from typing import Any

from lionagi._paths import RUNS_ROOT
from lionagi.cli._runs import _RUN_ID_ENV_VAR, _new_run_id
from lionagi.cli.main import main as li
from lionagi.state.db import StateDB

from .. import Json, sessions
from ..patches import DB, Patches
from . import flows, say
from .calls import Calls
from .needs import FLOW_KINDS, OPERATE, STREAM
from .progress import Progress


class Attempt:
    def __init__(self, kind: str) -> None:
        self._kind, self._progress, self._began = kind, Progress.load(), time.time()
        self._calls = Calls(kind, self._progress)
        self._invocation = os.environ.get("LIONAGI_INVOCATION_ID")

    def run(self, arguments: list[str]) -> int:
        progress = self._progress
        if progress.attempt > 1 and self._invocation:
            try:
                asyncio.run(self._take_over(self._invocation))
            except Exception as error:  # noqa: BLE001
                say(f"cannot check the sessions of earlier attempts: {error}")
        sys.argv = ["li", *self._resuming(_in_foreground(arguments))]
        os.environ[_RUN_ID_ENV_VAR] = progress.run_id = progress.run_id or _new_run_id()
        progress.save()
        with Patches() as patches:
            self._patch(patches)
            try:
                code = li()
            except Exception:
                # `li` has printed the provider's error, and its traceback would only bury that.
                if not self._calls.stop_with:
                    raise
                code = 1
        return self._conclude(code)

    async def _take_over(self, invocation: str) -> None:
        async with StateDB() as db:
            earlier = await db.list_sessions_for_invocation(invocation)
            # An earlier release has saved no progress.
            if self._progress.total is None:
                run_ids = [session["run_id"] for session in earlier if session["run_id"]]
                run_ids.sort(key=flows.has_checkpoint)
                self._progress.run_id = self._progress.run_id or next(reversed(run_ids), None)
            await sessions.end_dead(db, invocation)
            self._progress.total = self._progress.total or await sessions.total(db, invocation)

    def _resuming(self, arguments: list[str]) -> list[str]:
        run_id = self._progress.run_id
        if run_id and self._kind in FLOW_KINDS and flows.has_checkpoint(run_id):
            kept = {"--allow-degraded-context"} & set(arguments)
            return ["orchestrate", "flow", "--resume", run_id, "--retry-failed", *kept]
        if run_id and self._kind == "agent":
            for snapshot in (RUNS_ROOT / run_id).glob("branches/*.json"):
                # A loss of power can leave it empty.
                if snapshot.stat().st_size:
                    say("continuing the session of the previous attempt")
                    return ["agent", "-r", snapshot.stem, *arguments[1:]]
        if run_id and self._kind == "engine":
            self._progress.attention = "it started over, since lionagi cannot resume an engine"
            say(self._progress.attention)
        return arguments

    def _patch(self, patches: Patches) -> None:
        calls = self._calls
        patches.wrap(OPERATE)(calls.operate)
        # An engine acts on its calls while they run, so they cannot be replayed.
        if self._kind != "engine":
            patches.wrap(STREAM)(calls.stream)
        if self._kind not in (*FLOW_KINDS, "fanout"):
            return
        flows.patch(patches, self._progress, calls)

        @patches.wrap(DB + "list_sessions_for_invocation")
        async def of_this_attempt(original: Any, *args: Any) -> list[Json]:
            return [session for session in await original(*args) if session["created_at"] >= self._began]

        @patches.wrap(DB + "update_status")
        async def update_status(original: Any, db: Any, entity_type: str, *args: Any, **change: Any) -> Any:
            # A flow ends its invocation and notifies the user, even if it is about to be resumed.
            is_wrong = calls.stop_with or calls.has_last_failed and change["new_status"] == "completed"
            return not (entity_type == "invocation" and is_wrong) and await original(
                db, entity_type, *args, **change
            )

    def _conclude(self, code: int) -> int:
        progress, calls = self._progress, self._calls
        if code == 0 and self._kind == "engine":
            failure = progress.error and f"one of its agents failed: {progress.error[:200]}"
            progress.attention = "; ".join(filter(None, (progress.attention, failure))) or None
        elif code in (0, 1):
            # A flow exits with 0 after its synthesis has failed.
            code = calls.stop_with or code or int(calls.has_last_failed and self._kind in FLOW_KINDS)
        if code == 0:
            progress.answer, progress.error = calls.answer, None
        elif code == 1 and not progress.error:
            # lionagi rejected the answers, so a retry needs new ones.
            progress.run_id, progress.calls, progress.spawned = None, {}, []
        progress.save()
        return code


def _in_foreground(arguments: list[str]) -> list[str]:
    end = arguments.index("--") if "--" in arguments else len(arguments)
    return [argument for argument in arguments[:end] if argument != "--background"] + arguments[end:]
