"""Records the tools that an agent was not allowed to use. lionagi drops those events, and reports success."""

from __future__ import annotations

import json
import re
from collections.abc import AsyncGenerator
from contextlib import aclosing
from typing import Any

from ..._queue import Error
from .. import Json, bridge
from ..patches import Patches
from . import usage
from .needs import EVENTS
from .progress import Progress

# Only these events are worth starting a process for. The parsers in src/agents/ decide.
SUSPECT = re.compile(r'"(permission_denied|deferred_tool_use|tool_name|failed|declined)"|"is_error": true')


def patch(patches: Patches, progress: Progress) -> None:
    async def watch(original: Any, *args: Any, **options: Any) -> AsyncGenerator[Json]:
        async with aclosing(original(*args, **options)) as events:
            async for event in events:
                if SUSPECT.search(line := json.dumps(event)):
                    _record(line, progress)
                usage.record(event, progress)
                yield event

    for name in EVENTS:
        patches.wrap(name)(watch)


def _record(line: str, progress: Progress) -> None:
    try:
        tools = bridge.call("denied", stdin=line)["tools"]
    except (Error, OSError) as error:
        progress.note(f"cannot check whether a tool was denied: {error}")
        return
    if new := [tool for tool in tools if tool not in progress.denied]:
        progress.denied += new
        progress.save()
