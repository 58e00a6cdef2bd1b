"""The queue of this user's command line."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Mapping
from contextlib import suppress
from http.client import HTTPConnection, HTTPResponse
from typing import Any
from weakref import WeakSet

from ._options import Duration
from ._program import current_environment, initial_environment, log, run
from ._queue import ENDED, Error, Queue
from ._server import Connection, Server
from ._worker import _program

NO_WORKER = "no worker is running: start one with `leasehold start`"
STARTED = (
    "started a worker in the background, with the priority, umask and resource limits of this program; "
    "`leasehold stop` stops it"
)
OF_WORKER = re.compile(
    r"HOME|PATH|USER|LOGNAME|SHELL|LANG|TZ|DBUS_SESSION_BUS_ADDRESS|(LC|XDG|LEASEHOLD|SSL_CERT)_.*|(?i:.*_proxy)"
)
# Findings of `why` that need no action.
EXPECTED = ("slots", "owner", "task", "status")
# The command line's advice, in the terms of this module.
ADVICE = [
    (r"add --shell bash", 'pass ["bash", "-c", LINE]'),
    (r"--env (\w+)(=\S+)?", r'env={"\1": ...}'),
    (r"this shell", "this program"),
    (r"`leasehold add --from FILE`", "submit_many"),
    (r"; (to read a file as plain lines|a file needs a header).*", ""),
    (r"--needs, --uses and --account", "needs, uses and account"),
    (r"(^|: |with |when |give )--(cwd|check)\b", r"\1\2"),
]


def local(*, start_worker: bool = True, patience: Duration = 30) -> Queue:
    """Returns the queue that the ``leasehold`` command uses here. It needs no server.

    Tasks are queued as by ``leasehold add``: with this program's directory and environment at the time of each call, and
    on a private store without an allow-list. They outlive this program.

    If a private store has no worker, a call that queues a task runs ``leasehold start``, unless ``start_worker`` is false.
    Threads can share the queue, and other processes can inherit or unpickle it.
    """
    program = _program()
    server = Server(program, {})
    return _LocalQueue(program, server.place, start_worker, patience, server)


class _LocalQueue(Queue):
    def __init__(
        self,
        program: str,
        place: Mapping[str, str],
        start_worker: bool,
        patience: Duration,
        server: Server | None = None,
    ) -> None:
        super().__init__("local:", "unused", patience=patience)
        self._program, self._place, self._starts_worker = program, place, start_worker
        self._server = server
        self._lock = threading.RLock()
        self._warned: set[str] = set()
        self._has_seen_worker = False
        _queues.add(self)

    def __reduce__(self) -> tuple[object, ...]:
        return _LocalQueue, (self._program, self._place, self._starts_worker, self.patience)

    def _running(self, *, is_current: bool) -> Server:
        with self._lock:
            server = self._server
            # Reads can use an outdated environment, but names are resolved in the current directory.
            is_usable = Server.is_current if is_current else Server.is_here
            if server is None or not server.is_running() or not is_usable(server):
                self._log_messages()
                server = self._server = Server(self._program, self._place)
            return server

    def _connection(self, method: str) -> tuple[HTTPConnection, str]:
        server = self._running(is_current=method != "GET")
        return Connection(server), server.token

    def _unreachable(self, error: Exception) -> Error:
        return Error("unreachable", f"cannot use the local queue: {error}; run `leasehold doctor`")

    def _open(self, method: str, path: str, body: object = None, key: str | None = None) -> HTTPResponse:
        # First, so that nothing is queued if the worker cannot start.
        if method == "POST" and not path.endswith(("/cancel", "/close")) and self._starts_worker:
            self._ensure_worker()
        try:
            return super()._open(method, path, body, key)
        except Error as error:
            error.args = (_reworded(str(error)),)
            raise
        finally:
            self._log_messages()

    def _ask(self, method: str, path: str, body: object = None, key: str | None = None) -> Any:
        answer = super()._ask(method, path, body, key)
        if method != "GET" or "?wait=" in path:
            for warning in answer.get("warnings") or ():
                self._warn(_reworded(warning))
        return answer

    def _has_worker(self) -> bool:
        has_worker = bool(self._ask("GET", "/health")["workers"])
        if has_worker:
            self._has_seen_worker = True
            self._warned.discard(NO_WORKER)
        return has_worker

    def _ensure_worker(self) -> None:
        with self._lock:
            if self._has_worker():
                return
            # A worker here would run the tasks of a whole team, or be killed with the task that has started it.
            if not self._running(is_current=False).is_private or os.environ.get("LEASEHOLD_TASK_ID"):
                self._warn(NO_WORKER)
                return
            command, environment = [self._program, "start"], _worker_environment(self._place)
            done = run(command, environment)
            if done.returncode:
                # Retry once, in case another process was starting a worker at the same time.
                done = run(command, environment)
            if done.returncode:
                raise Error(
                    "worker", f"{done.stderr.strip().removeprefix('leasehold: ')}; nothing was queued"
                )
            self._has_seen_worker = True
            if "already running" not in done.stdout:
                log.warning("leasehold: %s", STARTED)

    def _explain_wait(self, path: str) -> None:
        status = self._ask("GET", f"{path}?wait=0")["status"]
        # Do not restart a worker that we have seen running: the user probably stopped it.
        if status == "running" and self._starts_worker and not self._has_seen_worker:
            self._ensure_worker()
        if status not in ENDED and not self._has_worker():
            self._warn(NO_WORKER)
        elif status == "queued":
            findings = self._ask("GET", f"{path}/why")
            causes = [
                found["what"] for found in findings if found["blocks"] and found["check"] not in EXPECTED
            ]
            # If the task has started meanwhile, it may itself be the user of a full limit.
            if causes and self._ask("GET", path)["status"] == "queued":
                self._warn(f"the task is waiting: {causes[0]}")

    def _log_messages(self) -> None:
        with self._lock:
            for message in self._server.messages() if self._server and self._server.close.alive else ():
                self._warn(_reworded(message))

    def _warn(self, message: str) -> None:
        """Logs a message once, since a loop of submits would repeat it."""
        if message not in self._warned:
            self._warned.add(message)
            log.warning("leasehold: %s", message)


def _reworded(message: str) -> str:
    for pattern, replacement in ADVICE:
        message = re.sub(pattern, replacement, message)
    return message


def _worker_environment(place: Mapping[str, str]) -> dict[str, str]:
    """All later tasks inherit the worker's variables, so it gets only those that it needs itself."""
    environment = {name: value for name, value in current_environment().items() if OF_WORKER.fullmatch(name)}
    # Keep the GPU selection from the user's shell, but not an empty one or one that this program has set.
    with suppress(OSError):
        for name, value in initial_environment().items():
            if value and name in ("CUDA_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER"):
                environment[name] = value
    return {**environment, **place}


def _after_fork() -> None:
    """Leaves the servers to the parent, which may exit first. Another thread may have held a lock."""
    for queue in _queues:
        queue._lock = threading.RLock()
        if queue._server:
            queue._server.close()


_queues: WeakSet[_LocalQueue] = WeakSet()
# Clients also run on Windows.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
