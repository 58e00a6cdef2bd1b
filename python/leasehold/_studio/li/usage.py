"""Keeps what the worker needs to read an account's weekly usage. lionagi drops those events."""

from __future__ import annotations

import json

from .. import Json
from .progress import Progress


def record(event: Json, progress: Progress) -> None:
    if event.get("type") == "rate_limit_event" and '"unifiedWindows"' in (line := json.dumps(event)):
        progress.usage_event = line
    elif event.get("type") == "thread.started":
        progress.codex_session = str(event.get("thread_id"))
    else:
        return
    progress.save()
