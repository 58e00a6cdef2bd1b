"""The child process that serves the HTTP API to a local queue. Its tasks get its own directory and environment."""

from __future__ import annotations

import json
import os
import socket
import struct
import subprocess
import tempfile
import weakref
from collections.abc import Mapping
from contextlib import ExitStack, suppress
from http.client import HTTPConnection

from ._program import current_environment, for_child
from ._queue import SILENCE, Error

# In seconds.
STOP = 5.0
# libpq uses these for anything that the URL omits.
OF_DATABASE = (
    "PGHOST",
    "PGHOSTADDR",
    "PGPORT",
    "PGDATABASE",
    "PGUSER",
    "PGOPTIONS",
    "PGSERVICE",
    "PGSERVICEFILE",
)
# The process, user and group of SO_PEERCRED.
CREDENTIALS = struct.Struct("iII")


class Server:
    """Runs until nothing refers to it any more, or this program ends. Each open connection refers to it."""

    def __init__(self, program: str, place: Mapping[str, str]) -> None:
        self._directory, self._environment = _directory(), current_environment()
        environment = self._environment
        if _is_postgres(place):
            environment = {name: value for name, value in environment.items() if name not in OF_DATABASE}
        environment = {**environment, **place}
        with ExitStack() as stack:
            # A pipe would need a thread that reads it.
            self._messages, self._offset = stack.enter_context(tempfile.TemporaryFile(buffering=0)), 0
            self._process = subprocess.Popen(
                [program, "python-bridge", "serve"],
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._messages,
                env=for_child(environment),
                # Ctrl-C is for this program, which may keep using the queue.
                start_new_session=True,
            )
            stack.callback(_stop, self._process, os.getpid())
            assert self._process.stdout is not None
            line = self._process.stdout.readline()
            if not line:
                code = self._process.wait()
                raise Error("unreachable", "\n".join(self.messages()) or f"leasehold exited with code {code}")
            self.close = weakref.finalize(self, stack.pop_all().close)
        ready = json.loads(line)
        self.address = "\0" + ready["socket"]
        self.token: str = ready["token"]
        self.is_private: bool = ready["is_private"]
        self.place = {name: os.fsdecode(bytes(value)) for name, value in ready["place"].items()}
        """The variables with which a process in any directory finds this queue."""
        if _is_postgres(self.place):
            self.place |= {name: environment[name] for name in OF_DATABASE if name in environment}
        self._config = bytes(ready["config"])
        self._config_version = _version(self._config)

    def is_running(self) -> bool:
        return self._process.poll() is None

    def is_here(self) -> bool:
        return _directory() == self._directory

    def is_current(self) -> bool:
        """Whether a new process would have the same directory, environment and configuration."""
        now = (_directory(), current_environment(), _version(self._config))
        return now == (self._directory, self._environment, self._config_version)

    def messages(self) -> list[str]:
        """Returns the new lines of its standard error."""
        file = self._messages.fileno()
        text = os.pread(file, os.fstat(file).st_size - self._offset, self._offset)
        text = text[: text.rfind(b"\n") + 1]
        self._offset += len(text)
        return [line.removeprefix("leasehold: ") for line in text.decode(errors="replace").splitlines()]


class _Socket(socket.socket):
    """Keeps its server running. A response holds the socket, but not the connection."""

    server: Server


class Connection(HTTPConnection):
    def __init__(self, server: Server) -> None:
        super().__init__("localhost")
        self._server = server

    def connect(self) -> None:
        self.sock = stream = _Socket(socket.AF_UNIX)
        stream.server = self._server
        stream.settimeout(SILENCE)
        stream.connect(self._server.address)
        # Anyone can take the name of a socket whose process has died.
        peer = stream.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, CREDENTIALS.size)
        if CREDENTIALS.unpack(peer)[1] != os.geteuid():
            raise PermissionError("the socket belongs to another user")


def _is_postgres(place: Mapping[str, str]) -> bool:
    return place.get("LEASEHOLD_STORE", "").startswith("postgres")


def _stop(process: subprocess.Popen[bytes], parent: int) -> None:
    if os.getpid() != parent:
        # A forked process only closes its copies of the pipes.
        process.returncode = 0
    with process:
        process.terminate()
        with suppress(subprocess.TimeoutExpired):
            process.wait(STOP)
        process.kill()


def _directory() -> tuple[int, int] | None:
    """Unlike its path, this follows a renamed directory and differs for a recreated one."""
    with suppress(OSError):
        found = os.stat(".")
        return found.st_dev, found.st_ino
    return None


def _version(file: bytes) -> tuple[int, int] | None:
    with suppress(OSError):
        found = os.stat(file)
        return found.st_ctime_ns, found.st_size
    return None
