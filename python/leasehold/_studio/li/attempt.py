"""Runs `li` in this process, from where the previous attempt stopped."""

from __future__ import annotations

import asyncio
import os
import signal
import sys
import time
from typing import Any

from lionagi.cli._runs import _RUN_ID_ENV_VAR, _new_run_id
from lionagi.cli.main import main as li
from lionagi.ln.concurrency.utils import SigtermInterrupt

from .. import Json, interruptions
from ..patches import DB, Patches
from . import events, flows, say
from .calls import Calls
from .needs import FLOW_KINDS, OPERATE, STREAM
from .progress import Progress
from .takeover import branch_of, take_over

RESUME_FLOW = ["orchestrate", "flow", "--resume"]


class Attempt:
    def __init__(self, kind: str) -> None:
        self._kind, self._progress, self._began = kind, Progress.load(), time.time()
        self._calls = Calls(kind, self._progress)
        self._invocation = os.environ.get("LIONAGI_INVOCATION_ID")
        # Why lionagi has rejected the work, such as for a missing artifact. `li` does not print that.
        self._verdict: str | None = None

    def run(self, arguments: list[str]) -> int:
        progress = self._progress
        # Forget the saved answer, or it would be replayed for the new instruction.
        if progress.is_first and arguments[:2] == ["agent", "-r"]:
            progress.forget_steps()
            progress.attention, progress.denied = None, []
        is_resume = progress.is_first and arguments[:3] == RESUME_FLOW
        if is_resume and progress.run_id and flows.has_checkpoint(progress.run_id):
            # Studio names the session on which Resume was pressed, but a retry of it may have got further.
            arguments = [*RESUME_FLOW, progress.run_id, *arguments[4:]]
        has_begun = not is_resume and (not progress.is_first or progress.run_id is not None)
        if has_begun and self._invocation and not progress.is_rejected:
            try:
                if asyncio.run(take_over(self._kind, self._invocation, progress)):
                    progress.save()
                    return 0
            except Exception as error:  # noqa: BLE001
                say(f"cannot check the sessions of earlier attempts: {error}")
        progress.is_rejected = False
        arguments = _in_foreground(arguments)
        sys.argv = ["li", *(self._resuming(arguments) if has_begun else arguments)]
        os.environ[_RUN_ID_ENV_VAR] = progress.run_id = progress.run_id or _new_run_id()
        progress.save()
        with Patches() as patches:
            self._patch(patches)
            try:
                code = li()
            except SigtermInterrupt:
                say("stopped by SIGTERM")
                code = 128 + signal.SIGTERM
            except Exception:
                # `li` has printed the provider's error, and its traceback would only bury that.
                if not self._calls.stop_with:
                    raise
                code = 1
        return self._conclude(code)

    def _resuming(self, arguments: list[str]) -> list[str]:
        run_id = self._progress.run_id
        if run_id and self._kind in FLOW_KINDS and flows.has_checkpoint(run_id):
            kept = {"--allow-degraded-context"} & set(arguments)
            return [*RESUME_FLOW, run_id, "--retry-failed", *kept]
        if run_id and self._kind == "agent" and (branch := branch_of(run_id)):
            say("continuing the session of the previous attempt")
            return ["agent", "-r", branch, *arguments[1:]]
        if run_id and self._kind == "engine":
            self._calls.start_over("it", "lionagi cannot resume an engine")
        return arguments

    def _patch(self, patches: Patches) -> None:
        calls = self._calls
        patches.wrap(OPERATE)(calls.operate)
        events.patch(patches, self._progress)
        # An engine acts on its calls while they run, so they cannot be replayed.
        if self._kind != "engine":
            patches.wrap(STREAM)(calls.stream)
        if self._kind in (*FLOW_KINDS, "fanout"):
            flows.patch(patches, self._progress, calls)

        @patches.wrap(DB + "list_sessions_for_invocation")
        async def of_this_attempt(original: Any, *args: Any) -> list[Json]:
            return [session for session in await original(*args) if session["created_at"] >= self._began]

        @patches.wrap(DB + "update_status")
        async def update_status(original: Any, db: Any, entity_type: str, *args: Any, **change: Any) -> Any:
            has_failed = entity_type == "session" and change["new_status"] in ("failed", "completed_empty")
            if has_failed and change["reason_code"] != "run.failed.exception":
                self._verdict = change.get("reason_summary")
            if has_failed and calls.stop_with:
                change |= interruptions.waiting(self._progress.task, calls.refusal)
            # A flow ends its invocation and notifies the user, even if it is about to be resumed.
            is_wrong = calls.stop_with or calls.has_last_failed and change["new_status"] == "completed"
            return not (entity_type == "invocation" and is_wrong) and await original(
                db, entity_type, *args, **change
            )

    def _conclude(self, code: int) -> int:
        progress, calls = self._progress, self._calls
        if code == 0 and self._kind == "engine":
            if progress.error:
                progress.note(f"one of its agents failed: {progress.error[:200]}")
        elif code in (0, 1):
            # A flow exits with 0 after its synthesis has failed.
            code = calls.stop_with or code or int(calls.has_last_failed and self._kind in FLOW_KINDS)
        if code == 0:
            progress.answer, progress.error = calls.answer, None
        elif code == 1 and not progress.error and self._verdict:
            progress.is_rejected = True
            progress.forget_steps()
            print(self._verdict, file=sys.stderr)
        elif code == 1 and not progress.error and not flows.has_checkpoint(progress.run_id or ""):
            # The plan may be unusable, and would fail a retry too.
            progress.calls = {
                key: call for key, call in progress.calls.items() if not key.startswith("orchestrator ")
            }
        progress.save()
        return code


def _in_foreground(arguments: list[str]) -> list[str]:
    end = arguments.index("--") if "--" in arguments else len(arguments)
    return [argument for argument in arguments[:end] if argument != "--background"] + arguments[end:]
