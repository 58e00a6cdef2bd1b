"""Runs one attempt of a task, under its guardian. src/studio/wrapper.rs starts this directory as a script.

Its name matters: `li kill` signals only a process whose script is called `li`.
"""

from __future__ import annotations

import sys
import sysconfig
from pathlib import Path


def say(message: str) -> None:
    print(f"leasehold: {message}", file=sys.stderr, flush=True)


def own_arguments(argv: list[str]) -> list[str] | None:
    """The arguments of `li`, if the command starts the one that is installed beside us."""
    if argv[:3] == [sys.executable, "-m", "lionagi.cli.main"]:
        return argv[3:]
    scripts = (sysconfig.get_path("scripts"), sysconfig.get_path("scripts", "posix_user"))
    is_own = any(Path(argv[0]).resolve() == Path(directory, "li").resolve() for directory in scripts)
    return argv[1:] if is_own else None
