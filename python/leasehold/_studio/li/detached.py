"""Runs a command, and waits for the runs of `li` that it has detached.

The guardian kills and reports any other leftover process. It may be a daemon, which would never exit.
"""

from __future__ import annotations

import ctypes
import os
import signal
import sys
import time
from contextlib import suppress

from ..._program import initial_environment
from . import say

PR_SET_CHILD_SUBREAPER = 36
# In seconds. This is also the time that a new process has to execute `li`.
POLL = 0.5
NOT_FOUND = 127


def run(argv: list[str]) -> int:
    """Returns the exit code of the command, or else that of the first detached run that fails."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    # Undo what Python does at startup: it may set LC_CTYPE, and it ignores SIGPIPE and SIGXFSZ.
    environment = initial_environment()
    try:
        child = os.posix_spawnp(
            argv[0], argv, environment, setpgroup=0, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ)
        )
    except OSError as error:
        # The worker recognizes a failed start by this prefix.
        print(f"SpawnError: {argv[0]}: {error.strerror}", file=sys.stderr)
        return NOT_FOUND
    # The command gets these too, and decides when the attempt ends.
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    while (ended := os.wait())[0] != child:
        pass
    of_detached = _wait_for_li()
    code = os.waitstatus_to_exitcode(ended[1]) or of_detached
    if code < 0:
        with suppress(OSError):
            signal.signal(-code, signal.SIG_DFL)
        os.kill(os.getpid(), -code)
    return code


def _wait_for_li() -> int:
    code, is_first, awaited = 0, True, set[int]()
    with suppress(ChildProcessError):
        # This raises if nothing is left.
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        while True:
            running = _children_with_li()
            for pid in running - awaited:
                say(f"waiting for a run of `li` in the background (PID {pid})")
            awaited |= running
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if ended[0] in awaited and ended[1]:
                    code = code or os.waitstatus_to_exitcode(ended[1])
                    say(f"the run of `li` in the background failed (PID {ended[0]})")
                awaited.discard(ended[0])
            if not awaited and not is_first:
                break
            is_first = False
            time.sleep(POLL)
    return code


def _children_with_li() -> set[int]:
    import psutil  # type: ignore[import-untyped]

    found = set()
    for child in psutil.Process().children():
        with suppress(psutil.Error):
            for process in (child, *child.children(recursive=True)):
                words = {os.path.basename(word) for word in process.cmdline()[:3]}
                if words & {"li", "lionagi.cli", "lionagi.cli.main"}:
                    found.add(child.pid)
    return found
