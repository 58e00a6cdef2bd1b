"""Finds out from lionagi's store what has become of a run since its last attempt.

The user may have resumed it in a terminal or a plain Studio, and an earlier release has saved no progress.
"""

from __future__ import annotations

import asyncio
import os
import shutil
from contextlib import suppress

from lionagi._paths import RUNS_ROOT
from lionagi.cli._runs import find_branch
from lionagi.state.db import StateDB

from .. import Json, interruptions, sessions
from . import say
from .flows import has_checkpoint
from .needs import FLOW_KINDS
from .progress import Progress

# In seconds.
POLL = 1.0


def branch_of(run_id: str) -> str | None:
    """The branch with which an agent can continue. A loss of power can leave its snapshot empty."""
    snapshots = (RUNS_ROOT / run_id).glob("branches/*.json")
    return next((snapshot.stem for snapshot in snapshots if snapshot.stat().st_size), None)


async def take_over(kind: str, invocation: str, progress: Progress) -> bool:
    """Updates the progress, and returns whether somebody has finished the run outside the queue."""
    async with StateDB() as db:
        earlier = await _sessions(db, kind, invocation, progress.run_id)
        if any(map(sessions.is_working, earlier)):
            say("waiting, since this run is being resumed outside the queue")
        while any(map(sessions.is_working, earlier)):
            await asyncio.sleep(POLL)
            earlier = await _sessions(db, kind, invocation, progress.run_id)
        for session in earlier:
            await sessions.end_if_dead(db, session, is_resumed=True)
            await interruptions.take_over(db, session, invocation)
        usable = [
            one
            for one in earlier
            if one["run_id"] and (kind not in FLOW_KINDS or has_checkpoint(one["run_id"]))
        ]
        if not usable:
            return False
        latest, own = usable[-1], progress.run_id
        branch = kind == "agent" and own and branch_of(own)
        # The session of an agent names only the run that began it.
        run_id = find_branch(branch)[0] if branch else latest["run_id"]
        if not run_id or run_id == own or own and not (branch or kind in FLOW_KINDS):
            return False
        if own:
            _copy_artifacts(own, run_id)
        # Our records of calls are older than that run.
        progress.run_id, progress.calls, progress.spawned = run_id, {}, []
        if not own:
            # An earlier release has made the attempts so far, and has logged no events.
            progress.total = await sessions.total(db, invocation)
        if not own or latest["status"] != "completed":
            return False
        progress.answer = await sessions.answer(db, latest)
        progress.note("it was finished outside the queue")
        return True


async def _sessions(db: StateDB, kind: str, invocation: str, run_id: str | None) -> list[Json]:
    """Oldest first. A resume of a flow joins the invocation in its checkpoint, and that of an agent its branch."""
    query = """SELECT id FROM sessions WHERE invocation_id = ?
                  OR invocation_id IN (SELECT invocation_id FROM sessions WHERE run_id = ?)
                  OR id IN (SELECT session_id FROM branches WHERE id = ?) ORDER BY created_at"""
    rows = await db.fetch_all(
        query, (invocation, run_id, branch_of(run_id) if run_id and kind == "agent" else None)
    )
    return [session for row in rows if (session := await db.get_session(row["id"]))]


def _copy_artifacts(source: str, target: str) -> None:
    def copy(old: str, new: str) -> None:
        if not os.path.lexists(new):
            shutil.copy2(old, new)

    # A link that both directories have is reported as an error, after the rest has been copied.
    with suppress(FileNotFoundError, shutil.Error):
        old, new = (RUNS_ROOT / run_id / "artifacts" for run_id in (source, target))
        shutil.copytree(old, new, symlinks=True, copy_function=copy, dirs_exist_ok=True)
