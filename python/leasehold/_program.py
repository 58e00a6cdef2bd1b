"""Finds the program `leasehold` and its state directory."""

from __future__ import annotations

import json
import logging
import os
import shutil
import subprocess
import sysconfig
from collections.abc import Mapping
from pathlib import Path

log = logging.getLogger("leasehold")

# These are for this program, if systemd has started it.
OF_SYSTEMD = ("NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC")


def find() -> str | None:
    """Prefers the program that came with this package."""
    found = shutil.which("leasehold", path=sysconfig.get_path("scripts")) or shutil.which("leasehold")
    return found and os.path.abspath(found)


def current_environment() -> dict[str, str]:
    """``dict(os.environ)`` raises KeyError if another thread removes a variable meanwhile."""
    return {name: value for name in os.environ if (value := os.environ.get(name)) is not None}


def initial_environment() -> dict[str, str]:
    """The environment that this process was started with."""
    entries = os.fsdecode(Path("/proc/self/environ").read_bytes()).split("\0")
    return {name: value for name, _, value in (entry.partition("=") for entry in entries) if name}


def for_child(environment: Mapping[str, str]) -> dict[str, str]:
    return {name: value for name, value in environment.items() if name not in OF_SYSTEMD}


def run(command: list[str], environment: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        env=for_child(environment),
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        start_new_session=True,
        check=False,
    )


def state_dir() -> Path:
    """Asks the program, since only that knows all rules of the configuration."""
    if program := find():
        done = run([program, "python-bridge", "state-dir"], current_environment())
        if done.returncode == 0:
            return Path(os.fsdecode(bytes(json.loads(done.stdout))))
        # A server keeps running after a mistake in its configuration file.
        log.warning("ignoring the configuration file: %s", done.stderr.strip())
    home = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state"
    return Path(os.environ.get("LEASEHOLD_STATE_DIR") or Path(home, "leasehold"))
