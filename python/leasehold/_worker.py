"""A worker that lives as long as this program."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from ._program import find, for_child, log
from ._queue import Error, Queue

# A dead worker starts again after a pause, in seconds. The pause doubles while workers die at once.
PAUSE = 0.5
LONGEST_PAUSE = 30.0
# How long a worker may take to stop. It leaves its tasks running.
STOP = 15.0
# How long to wait for a worker that lingers until its tasks have ended. An idle one exits sooner.
LINGER = 2.0


@contextmanager
def worker(*options: str, store: str | None = None, listen: str = "127.0.0.1:0") -> Iterator[Queue]:
    """Runs a worker beside this program, and gives its queue.

    The worker starts again when it dies, and ends with this program. Its running tasks finish: the next worker adopts them.
    On a shared store they need a worker that renews their leases, so this one stays until they have ended.

    ``options`` are those of ``leasehold worker``. ``store`` is an address such as ``sqlite:queue.db``, and ``listen`` the
    address of its HTTP API.
    """
    child = _Child(("--finish-tasks", *options), store, listen, {})
    child.start()
    try:
        yield child.queue()
    finally:
        child.stop()


class _Child(threading.Thread):
    """Starts the worker, and again whenever it dies."""

    def __init__(self, options: tuple[str, ...], store: str | None, listen: str, env: dict[str, str]) -> None:
        super().__init__(name="leasehold-worker", daemon=True)
        self._command = [_program(), "worker", "--child", *options]
        # The worker looks for `li` in PATH, and then beside this interpreter.
        self._environment = for_child({"VIRTUAL_ENV": sys.prefix, **os.environ, **env})
        if store:
            self._environment["LEASEHOLD_STORE"] = store
        self._listen = listen
        self._stopping = threading.Event()
        # Held while a process is started or told to stop, so that none is missed.
        self._lock = threading.Lock()
        self._owner = os.getpid()
        self._begin()
        os.register_at_fork(after_in_child=self._forget)

    def _begin(self) -> None:
        with self._lock:
            if self._stopping.is_set():
                return
            self._process = subprocess.Popen(
                [*self._command, f"--listen={self._listen}"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                env=self._environment,
                # Ctrl-C is for this program, which then stops the worker.
                start_new_session=True,
            )
        assert self._process.stdout is not None
        with self._process.stdout:
            ready = self._process.stdout.readline()
        if ready:
            said = json.loads(ready)
            self.url, self.token, self.link = said["url"], said["token"], said["link"]
            self._lingers = said.get("lingers", False)
            # The next worker has the same address.
            self._listen = self.url.removeprefix("http://")
            self._ready = self._process
        elif not self._stopping.is_set():
            with self._process as process:
                code = process.wait()
            raise Error("worker", f"the worker cannot start (exit code {code}): see its last message")

    def queue(self) -> Queue:
        queue = Queue(self.url, self.token)
        queue.link = self.link
        return queue

    def restart_if(self, is_needed: Callable[[], bool]) -> bool:
        """Replaces the worker, unless a new one has started since before the question."""
        process = self._ready
        if not is_needed() or process.poll() is not None:
            return False
        assert process.stdin is not None
        process.stdin.close()
        return True

    def _forget(self) -> None:
        """Leaves the worker to the parent of a forked process."""
        assert self._process.stdin is not None
        self._process.stdin.close()

    def run(self) -> None:
        pause = PAUSE
        while True:
            began = time.monotonic()
            with self._process as process:
                code = process.wait()
            if self._stopping.is_set():
                return
            if time.monotonic() - began > LONGEST_PAUSE:
                pause = PAUSE
            log.warning("the worker has ended with code %s and starts again in %s s", code, pause)
            self._stopping.wait(pause)
            pause = min(pause * 2, LONGEST_PAUSE)
            try:
                self._begin()
            except (Error, OSError) as error:
                log.error("%s", error)

    def stop(self) -> None:
        if os.getpid() != self._owner:
            return
        self._stopping.set()
        with self._lock:
            assert self._process.stdin is not None
            # The worker reads this as an order to stop.
            self._process.stdin.close()
        try:
            self._process.wait(LINGER if self._lingers else STOP)
        except subprocess.TimeoutExpired:
            if self._lingers:
                return
            self._process.kill()
        self.join()


def _program() -> str:
    found = find()
    if found is None:
        raise Error("worker", "the program `leasehold` is missing: pip install --force-reinstall leasehold")
    return found
