"""Ends the sessions that a killed `li` has left running, and reads what sessions have cost and answered.

lionagi's helpers are imported late, so that a version without them still has its runs in the queue.
"""

from __future__ import annotations

import socket
import time
from types import SimpleNamespace

from lionagi.state.db import StateDB

from . import PREFIX, Json, interruptions
from .rows import ACTOR

DEAD = "Its process was killed before it could finish."
USAGE = ("input_tokens", "output_tokens", "total_cost_usd")


async def end_dead(db: StateDB, invocation: str) -> None:
    """Ends the dead and the waiting sessions of an invocation after its task has ended."""
    for session in await db.list_sessions_for_invocation(invocation):
        await end_if_dead(db, session, is_resumed=False)
    await interruptions.settle(db)


async def sweep(db: StateDB) -> None:
    """Ends this host's dead sessions, including those of waiting tasks and of tasks that users queued."""
    query = f"""SELECT s.id, coalesce(t.status, i.status) AS status
                FROM sessions s JOIN invocations i ON i.id = s.invocation_id
                LEFT JOIN leasehold_keys k ON k.key = '{PREFIX}' || i.id
                LEFT JOIN schedule_runs t ON t.id = k.task_id
                WHERE s.status = 'running' AND coalesce(t.status, i.status) <> 'running'
                  AND (i.plugin = 'leasehold' OR k.key IS NOT NULL)"""
    host = socket.gethostname()
    for row in await db.fetch_all(query):
        session = await db.get_session(row["id"])
        if session and (session["node_metadata"] or {}).get("pid_host", host) == host:
            # The invocation of a task that a user has queued is aborted if another attempt follows.
            await end_if_dead(db, session, is_resumed=row["status"] in ("queued", "retry_wait", "aborted"))
    await interruptions.settle(db)


async def end_if_dead(db: StateDB, session: Json, *, is_resumed: bool) -> None:
    if session["status"] != "running" or is_working(session):
        return
    from lionagi.session.signal import _collect_branch_usage

    now, messages = time.time(), []
    for branch in await db.list_branches(session["id"]):
        stored = await db.get_branch_messages(branch["id"])
        messages += [SimpleNamespace(metadata=message["node_metadata"] or {}) for message in stored]
        await db.finalize_branch(branch["id"], status="failed")
    statement = """UPDATE engine_runs SET status = 'failed', ended_at = ?, error = ?
                   WHERE signal_session_id = ? AND status = 'running'"""
    await db.execute(statement, (now, DEAD, session["id"]))
    # lionagi adds up the cost only when `li` exits, so its budgets would miss the finished steps.
    usage = _collect_branch_usage(SimpleNamespace(msgs=SimpleNamespace(messages=messages)))
    await db.update_session(session["id"], **{name: usage[name] for name in USAGE})
    # The next attempt of an agent may have reopened it meanwhile.
    session = await db.get_session(session["id"]) or session
    if is_working(session):
        return
    failed = {"new_status": "failed", "reason_code": "run.failed.exception", "reason_summary": DEAD}
    await db.update_status(
        "session",
        session["id"],
        **(interruptions.continued("its process was killed") if is_resumed else failed),
        actor=ACTOR,
        expected_statuses={"running"},
        expected_updated_at=session["updated_at"],
        extra_fields={"ended_at": now, "current_phase": None},
    )


def is_working(session: Json) -> bool:
    """Whether the session's process is alive. The user may have resumed it in a terminal."""
    from lionagi.cli.kill import _check_pid_identity

    markers = session["status"] == "running" and session["node_metadata"] or {}
    pid, created = markers.get("pid"), markers.get("pid_create_time")
    return bool(
        pid and _check_pid_identity(pid, "lionagi", expected_create_time=created) in ("ours", "unverifiable")
    )


async def total(db: StateDB, invocation: str) -> Json | None:
    """The cost of the sessions that an invocation has begun. A resumed session has the cost of another run."""
    query = """SELECT sum(s.input_tokens) AS input_tokens, sum(s.output_tokens) AS output_tokens,
                      sum(s.total_cost_usd) AS usd
               FROM sessions s JOIN invocations i ON i.id = s.invocation_id
               WHERE i.id = ? AND s.created_at >= i.started_at"""
    [row] = await db.fetch_all(query, (invocation,))
    counts = {name: int(row[name] or 0) for name in ("input_tokens", "output_tokens")}
    return row | counts if any(row.values()) else None


async def copy_results(db: StateDB, invocation: str | None = None) -> None:
    """Copies the cost and the answer of ended tasks that have not reported their own.

    Those are commands that call `li`, runs of another installation of `li`, and runs of earlier releases.
    """
    query = f"""SELECT t.id, t.invocation_id, t.status, t.ended_at, max(a.attempt) AS attempt
                FROM schedule_runs t JOIN leasehold_attempts a ON a.task_id = t.id
                WHERE t.ended_at IS NOT NULL AND t.invocation_id {"= ?" if invocation else "IS NOT NULL"}
                  AND EXISTS (SELECT 1 FROM sessions WHERE invocation_id = t.invocation_id)
                  AND NOT EXISTS (SELECT 1 FROM leasehold_agent_runs WHERE task_id = t.id)
                GROUP BY t.id"""
    for task in await db.fetch_all(query, (invocation,) if invocation else None):
        attempt = (task["id"], task["attempt"])
        if cost := await total(db, task["invocation_id"]):
            statement = """UPDATE leasehold_attempts SET input_tokens = ?, output_tokens = ?, cost_usd = ?
                           WHERE task_id = ? AND attempt = ?"""
            await db.execute(statement, (*cost.values(), *attempt))
        *_, last = await db.list_sessions_for_invocation(task["invocation_id"])
        text = await answer(db, last) if task["status"] == "completed" else None
        statement = """INSERT INTO leasehold_agent_runs (task_id, attempt, ended_at, answer, denied, is_cut_short)
                       VALUES (?, ?, ?, ?, '[]', 0) ON CONFLICT DO NOTHING"""
        await db.execute(statement, (*attempt, task["ended_at"], text))


async def answer(db: StateDB, session: Json) -> str | None:
    message = await db.get_message(session["last_msg_id"] or "")
    text = message and message["content"].get("assistant_response")
    return str(text).replace("\0", "\ufffd") if text else None
