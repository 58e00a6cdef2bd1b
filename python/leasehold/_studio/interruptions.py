"""Shows the session of an interrupted attempt as cancelled, since a failed one invites a second launch.

Such a session waits, until a later attempt continues its work or its task ends without one.
"""

from __future__ import annotations

import json

from lionagi.state.db import StateDB

from .._queue import ENDED
from . import Json
from .rows import ACTOR, WAITING

# lionagi accepts only its own reason codes, and gives this one to no session.
CODE = "run.cancelled.orchestrator"


def waiting(task_id: str, error: str) -> Json:
    """The change of status for a session that a provider has refused."""
    return {
        "new_status": "cancelled",
        "reason_code": CODE,
        "reason_summary": f"Interrupted, and resumes by itself: {error}",
        "evidence_refs": [{"kind": WAITING, "id": task_id, "label": error}],
    }


def continued(cause: str) -> Json:
    """The change of status for a session whose work is left to a later attempt."""
    return {
        "new_status": "cancelled",
        "reason_code": CODE,
        "reason_summary": f"Interrupted, and left to a later attempt: {cause}",
        "evidence_refs": [],
    }


async def show_reason(db: StateDB, task_id: str, reason: str) -> None:
    """Studio's list of runs has the sessions, so they too must say why their task waits."""
    summary = f"Resumes by itself. Waiting in the queue: {reason}"
    for session, mark in await _all_waiting(db):
        if mark["id"] == task_id and session["status_reason_summary"] != summary:
            await _write(db, session, waiting(task_id, mark["label"]) | {"reason_summary": summary})


async def take_over(db: StateDB, session: Json, invocation: str) -> None:
    """Records that a new attempt follows this session, also if lionagi has cancelled it at a shutdown."""
    is_own = session["invocation_id"] == invocation
    if mark := _mark(session):
        await _write(db, session, continued(mark["label"]))
    elif is_own and session["status"] == "cancelled" and session["status_reason_code"] != CODE:
        await _write(db, session, continued(session["status_reason_summary"] or "it was stopped"))


async def settle(db: StateDB) -> None:
    """Gives their real outcome to the waiting sessions whose task has ended."""
    for session, mark in await _all_waiting(db):
        tasks = await db.fetch_all("SELECT status FROM schedule_runs WHERE id = ?", (mark["id"],))
        status = tasks[0]["status"] if tasks else "failed"
        if status not in ENDED:
            continue
        if status == "cancelled":
            code, summary = "run.cancelled.system", f"Cancelled while it was waiting: {mark['label']}"
        else:
            status, code, summary = "failed", "run.failed.exception", mark["label"]
        change: Json = {"new_status": status, "reason_code": code, "reason_summary": summary}
        await _write(db, session, change | {"evidence_refs": []})


async def _all_waiting(db: StateDB) -> list[tuple[Json, Json]]:
    query = """SELECT id, status, status_reason_summary, status_evidence_refs, updated_at FROM sessions
               WHERE status = 'cancelled' AND status_reason_code = ?"""
    return [(session, mark) for session in await db.fetch_all(query, (CODE,)) if (mark := _mark(session))]


def _mark(session: Json) -> Json | None:
    stored = session["status"] == "cancelled" and session["status_evidence_refs"] or []
    evidence = json.loads(stored) if isinstance(stored, str) else stored
    return next((piece for piece in evidence or [] if piece.get("kind") == WAITING), None)


async def _write(db: StateDB, session: Json, change: Json) -> None:
    """Does nothing if the session has changed. The next attempt of an agent reopens it."""
    await db.update_status(
        "session",
        session["id"],
        **change,
        actor=ACTOR,
        expected_statuses={"cancelled"},
        expected_updated_at=session["updated_at"],
        override=True,
        override_actor=ACTOR,
        override_justification="The queue decides what becomes of an interrupted attempt.",
    )
