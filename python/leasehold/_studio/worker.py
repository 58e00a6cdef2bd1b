"""The worker inside Studio."""

from __future__ import annotations

import asyncio
import os
import socket
import sysconfig
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

from .._queue import Error, Queue
from .._worker import _Child
from . import bridge, log

# In seconds.
ORPHAN_CHECK = 5.0


@asynccontextmanager
async def worker(
    options: list[str], store: str, store_id: str, address: tuple[str, int], db: Any
) -> AsyncIterator[Queue]:
    # src/cli/studio_worker.rs recognizes this worker by its first option.
    child = await asyncio.to_thread(_start, ("--allow-command=li", *options), store, address)
    child.start()
    adopting = asyncio.create_task(_adopt_orphans(child, store_id, db))
    try:
        yield child.queue()
    finally:
        adopting.cancel()
        await asyncio.gather(adopting, return_exceptions=True)
        await asyncio.to_thread(child.stop)


def _start(options: tuple[str, ...], store: str, address: tuple[str, int]) -> _Child:
    """Listens on any other port if this one is taken."""
    # The worker must find the `li` that Studio finds, also if another virtual environment is active.
    installed = [sysconfig.get_path("scripts"), sysconfig.get_path("scripts", "posix_user")]
    env = {"PATH": os.pathsep.join([*os.get_exec_path(), *installed])}
    host, port = address
    if _is_free(address):
        try:
            return _Child(options, store, f"{host}:{port}", env)
        except Error:
            log.warning("Starting the worker again, in case another program took port %d", port)
    return _Child(options, store, f"{host}:0", env)


def _is_free(address: tuple[str, int]) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(address)
        except OSError:
            return False
    return True


async def _adopt_orphans(child: _Child, store_id: str, db: Any) -> None:
    """A worker adopts only at its start, and the previous Studio may still have been stopping then."""
    running = "SELECT 1 FROM schedule_runs WHERE status = 'running' AND leased_by IS NOT NULL LIMIT 1"

    def has_orphans() -> bool:
        return bool(bridge.call("orphans", store_id)["orphans"])

    while True:
        await asyncio.sleep(ORPHAN_CHECK)
        try:
            if await db.fetch_all(running) and await asyncio.to_thread(child.restart_if, has_orphans):
                log.info("Restarting the worker to adopt the tasks of one that has stopped")
        except Exception:
            log.debug("Cannot check for tasks without a worker", exc_info=True)
