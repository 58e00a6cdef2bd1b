"""Logs the events of coding agents for src/agents/li/calls.rs. lionagi drops denials, quotas and the cost of failures."""

from __future__ import annotations

import itertools
import json
import os
import re
from collections.abc import AsyncGenerator
from contextlib import aclosing
from functools import partial
from pathlib import Path
from typing import Any

from .. import Json
from ..patches import Patches
from .needs import EVENTS
from .progress import Progress

FILE = ".leasehold-li-events"
# These events are always logged, and so are denials. Of the others, the first of each shape is enough, which keeps
# the log small.
ALWAYS = ("result", "rate_limit_event", "error", "turn.completed", "turn.failed")
MAY_BE_DENIED = re.compile(r'"(permission_denied|failed|declined)"|"is_error": true')


def patch(patches: Patches, progress: Progress) -> None:
    numbers = itertools.count(1)

    async def watch(agent: str, original: Any, *args: Any, **options: Any) -> AsyncGenerator[Json]:
        call, shapes = f"{progress.task} {progress.attempt} {next(numbers)} {agent}", set[str]()
        async with aclosing(original(*args, **options)) as events:
            async for event in events:
                line, shape = json.dumps(event), _shape(event)
                if shape not in shapes or shape.startswith(ALWAYS) or MAY_BE_DENIED.search(line):
                    shapes.add(shape)
                    _append(f"{call} {line}", progress)
                yield event

    for agent, name in EVENTS.items():
        patches.wrap(name)(partial(watch, agent))


def _shape(event: Any) -> str:
    """Such as `assistant tool_use Edit`."""
    match event:
        case {"type": kind, "message": {"content": [*blocks]}}:
            fields = [
                block.get(name) for block in blocks if isinstance(block, dict) for name in ("type", "name")
            ]
            return " ".join(map(str, [kind, *fields]))
        case {"type": kind, "item": {"type": detail}} | {"type": kind, "subtype": detail}:
            return f"{kind} {detail}"
        case {"type": kind}:
            return str(kind)
    return ""


def _append(line: str, progress: Progress) -> None:
    try:
        with Path(os.environ["LEASEHOLD_TASK_DIR"], FILE).open("a") as file:
            # Write the newline first, since a crash may have cut the last line short.
            file.write(f"\n{line}")
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        progress.note(f"its cost and denied tools may be incomplete: {error.strerror}")
