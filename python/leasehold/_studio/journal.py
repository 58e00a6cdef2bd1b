"""One private file for each unfinished run, named after its invocation.

A record has the `invocation` row of a launch, or the `fire` of a schedule. Its `command` is added before the
task is queued, and src/studio/record.rs reads it. Later releases must read these files: only add fields.
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import sys
from pathlib import Path

from . import Json, log

WRAPPER = "wrapper"


class Journal:
    def __init__(self, directory: Path) -> None:
        for path in (directory.parents[1], directory.parent, directory):
            path.mkdir(mode=0o700, parents=True, exist_ok=True)
            sync(path.parent)
        self._directory = directory
        self._locks = os.open(directory / "lock", os.O_RDWR | os.O_CREAT, 0o600)

    def close(self) -> None:
        os.close(self._locks)

    def lock(self, invocation: str) -> bool:
        """Returns False while another Studio process follows this run."""
        try:
            fcntl.lockf(self._locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, _offset(invocation))
        except (BlockingIOError, PermissionError):
            return False
        return True

    def unlock(self, invocation: str) -> None:
        fcntl.lockf(self._locks, fcntl.LOCK_UN, 1, _offset(invocation))

    def invocations(self) -> set[str]:
        """Includes those whose first write was interrupted, so that their files are removed too."""
        return {path.stem for path in self._directory.glob("*.*") if path.suffix in (".json", ".new")}

    def has(self, invocation: str) -> bool:
        return self._path(invocation).exists()

    def read(self, invocation: str) -> Json:
        """Returns an empty record in place of a missing or damaged one."""
        path = self._path(invocation)
        try:
            record = json.loads(path.read_text(encoding="utf-8"))
        except FileNotFoundError:
            return {}
        except ValueError:
            record = None
        if isinstance(record, dict):
            return record
        log.warning("%s is damaged: its run can finish, but cannot start again or start follow-ups", path)
        return {}

    def write(self, invocation: str, record: Json) -> None:
        self._directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        write_durably(self._path(invocation), json.dumps(record, default=str).encode())

    def publish_wrapper(self) -> None:
        """Records the interpreter and script with which workers start runs: see src/studio/wrapper.rs."""
        paths = [sys.executable, os.path.abspath(Path(__file__).with_name("li"))]
        # Two Studios may start at once.
        fcntl.lockf(self._locks, fcntl.LOCK_EX, 1, _offset(WRAPPER))
        write_durably(self._directory / WRAPPER, json.dumps(paths).encode())
        self.unlock(WRAPPER)

    def remove(self, invocation: str) -> None:
        for suffix in (".new", ".json"):
            self._path(invocation).with_suffix(suffix).unlink(missing_ok=True)

    def _path(self, invocation: str) -> Path:
        return self._directory / f"{invocation}.json"


def _offset(invocation: str) -> int:
    """Each run locks one byte of the same file, so a long queue needs only one descriptor."""
    return int.from_bytes(hashlib.sha256(os.fsencode(invocation)).digest()[:7], "big")


def write_durably(path: Path, data: bytes) -> None:
    """Replaces a private file atomically."""
    new = path.with_suffix(".new")
    with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    new.replace(path)
    sync(path.parent)


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
