"""Queues launches and resumes."""

from __future__ import annotations

import secrets
import time
from pathlib import Path

from . import Json
from .commands import LAUNCHES, describe
from .runs import Runs


async def launch(
    runs: Runs,
    argv: list[str],
    fields: Json | None,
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
            title = prompt or f"resume {session.get('name') or action_kind}"
        command = describe(
            argv,
            kind=action_kind or "agent",
            fields=fields,
            title=title,
            cap=LAUNCHES,
            tmp_path=tmp_path,
            is_resume=is_resume,
        )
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
    run = runs.record(invocation, {"invocation": row, "command": command})
    runs.start(run, runs.complete)
    await run.accepted.wait()
    return invocation
