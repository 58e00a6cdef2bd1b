"""Tells the worker of the current task what the task is waiting for, so that it can run that in the task's slot."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path


@contextmanager
def lending_slot(awaited_id: Callable[[], str]) -> Iterator[None]:
    """Holds a wait file, as ``leasehold wait`` does. Outside a task, this does nothing."""
    with ExitStack() as stack:
        if task_dir := os.environ.get("LEASEHOLD_TASK_DIR"):
            # Clients also run on Windows, which has no such module.
            import fcntl

            directory, line = Path(task_dir, ".leasehold-waits"), awaited_id().encode()
            with suppress(OSError):
                directory.mkdir(exist_ok=True)
                file = stack.enter_context(tempfile.NamedTemporaryFile(dir=directory, buffering=0, delete=False))
                stack.callback(Path(file.name).unlink, missing_ok=True)
                fcntl.flock(file, fcntl.LOCK_EX)
                file.write(line)
        yield
