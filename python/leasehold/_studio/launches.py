"""Queues launches and resumes."""

from __future__ import annotations

import json
import secrets
import time
from pathlib import Path

from lionagi.studio.scheduler.subprocess import resolve_li_executable
from lionagi.studio.services.run_resume import RunResumeInProgressError, _build_resume_argv

from .._queue import ENDED
from . import Json
from .commands import LAUNCHES, describe
from .runs import Runs


async def admit_resume(runs: Runs, metadata: Json, *, can_wait: bool) -> Json:
    """Refuses a resume that would run beside an unfinished task.

    Returns fields for its record: the running task that it comes `after`, or the ended one that it `continues`.
    """
    if not metadata.get("resume"):
        return {}
    # The sessions of a flow's attempts and resumes share one checkpoint.
    checkpoint = metadata.get("checkpoint_run_id")
    for invocation, run in list(runs.active.items()):
        if (
            checkpoint
            and run.record.get("invocation", {}).get("node_metadata", {}).get("checkpoint_run_id")
            == checkpoint
        ):
            raise RunResumeInProgressError(f"This run is already being resumed, as {invocation}.")
    query = """SELECT i.id FROM sessions s JOIN invocations i ON i.id = s.invocation_id
               WHERE s.id = ? OR s.run_id = ? ORDER BY s.created_at"""
    fields = {}
    for row in await runs.rows.db.fetch_all(query, (metadata["run_id"], checkpoint)):
        task = await runs.rows.latest_task(row["id"])
        if not task:
            continue
        if task["status"] in ENDED:
            fields["continues"] = task["id"]
            continue
        # A new instruction for a running agent is a follow-up, so queue it behind that run.
        if task["status"] == "running" and can_wait and not checkpoint:
            return {"after": task["id"]}
        # The user may just have logged in, and wants the run to continue.
        await runs.probe_accounts([row["id"]])
        raise RunResumeInProgressError(
            "This run is still running."
            if task["status"] == "running"
            else "This run is waiting in the queue, and resumes by itself. "
            f"Run `leasehold why {task['id'][:8]}` for the reason, or cancel it to resume it by hand."
        )
    return fields


async def launch(
    runs: Runs,
    argv: list[str],
    fields: Json | None,
    earlier: Json,
    *,
    skill: str,
    plugin: str,
    prompt: str | None,
    tmp_path: str | None = None,
    action_kind: str | None = None,
    node_metadata: Json | None = None,
) -> str:
    """Returns the id of the invocation once the run is durable. A resume has no `fields`."""
    metadata = {**(node_metadata or {}), "action_kind": action_kind}
    try:
        # Encoding also rejects lone surrogates, which no store accepts.
        if not argv or any(b"\0" in text.encode() for text in (*argv, prompt or "")):
            raise ValueError("a launch cannot contain the character U+0000")
        title, is_resume = prompt, fields is None
        if fields is None:
            session = await runs.rows.db.get_session(metadata.get("run_id", "")) or {}
            fields = {"action_prompt": prompt, "action_model": session.get("provider")}
            first = await runs.rows.db.get_invocation(session.get("invocation_id") or "") or {}
            title = prompt or f"resume {session.get('playbook_name') or first.get('prompt') or action_kind}"
        if "after" in earlier and (li := resolve_li_executable()[0]):
            # lionagi would wait only for the session, which also ends when its task is parked.
            argv = _build_resume_argv(
                li, branch_id=metadata["branch_id"], instruction=prompt or "", model=metadata["model"]
            )
        command = describe(
            argv,
            kind=action_kind or "agent",
            fields=fields,
            title=title,
            cap=LAUNCHES,
            tmp_path=tmp_path if tmp_path in argv else None,
            is_resume=is_resume,
        )
        if branch := metadata.get("branch_id"):
            # Pass a model only if the user chose one, so that the branch otherwise keeps its model.
            model = {"action_model": metadata["model"]} if metadata.get("model") else {}
            command |= {"branch": branch, "args": json.dumps({"action_prompt": prompt, **model})}
    finally:
        if tmp_path:
            Path(tmp_path).unlink(missing_ok=True)
    invocation = secrets.token_hex(6)
    row = {
        "id": invocation,
        "skill": skill,
        "plugin": plugin,
        "prompt": prompt,
        "started_at": time.time(),
        "node_metadata": metadata,
    }
    run = runs.record(invocation, {"invocation": row, "command": command | earlier})
    runs.start(run, runs.complete)
    await run.accepted.wait()
    return invocation
