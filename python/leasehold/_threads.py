"""Runs blocking requests for coroutines."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar
from weakref import WeakValueDictionary

T = TypeVar("T")

# For each event loop. A thousand concurrent waits must not need a thousand sockets.
MAX_THREADS = 8
_permits: WeakValueDictionary[asyncio.AbstractEventLoop, asyncio.Semaphore] = WeakValueDictionary()


async def in_thread(call: Callable[[], T]) -> T:
    """As ``asyncio.to_thread``, but a cancelled call delays neither ``asyncio.run`` nor the exit of the program."""
    result: Future[T] = Future()

    def run() -> None:
        if result.set_running_or_notify_cancel():
            try:
                result.set_result(call())
            except Exception as error:  # noqa: BLE001 (the coroutine raises it)
                result.set_exception(error)

    async with _permits.setdefault(asyncio.get_running_loop(), asyncio.Semaphore(MAX_THREADS)):
        threading.Thread(target=run, name="leasehold-request", daemon=True).start()
        return await asyncio.wrap_future(result)
