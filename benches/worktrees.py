#!/usr/bin/env python3
"""Measures what preparing a worktree costs. Usage: worktrees.py PATH_OF_LEASEHOLD

The time of a tree runs from the claim of its task to the start of the command. The cases take turns.
"""

import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import venv
from collections.abc import Callable
from pathlib import Path

ROUNDS = 9
PROGRAM = Path(sys.argv[1]).resolve()


def run(directory: Path, *command: str | Path) -> str:
    return subprocess.run(command, cwd=directory, check=True, capture_output=True, text=True).stdout.strip()


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def project(root: Path, source: str, packages: Path, count: int) -> Path:
    """Commits one source file, beside `count` ignored packages of 40 files each."""
    write(root / source, "{}")
    write(root / ".gitignore", ".venv\nnode_modules\n")
    for number in range(count * 40):
        write(packages / f"p{number // 40}/d{number % 5}/m{number}", "#" * 6000)
    run(root, "sh", "-c", "git init; git add .; git -c user.name=a -c user.email=a@example.com commit -m a")
    return root


def python_project(root: Path, count: int) -> Path:
    venv.create(root / ".venv", symlinks=True)
    site = next(root.glob(".venv/lib/*/site-packages"))
    write(site / "app.pth", f"{root}/src\n")
    for number in range(count):
        write(site / f"p{number}-1.dist-info/RECORD", "")
        write(root / f".venv/bin/p{number // 2}", f"#!{root}/.venv/bin/python\nimport app\n")
    return project(root, "src/app.py", site, count)


def tree(root: Path, *options: str) -> tuple[float, int]:
    """Returns the seconds and the bytes."""
    line = 'date +%s.%N; du -scB1 "$PWD"* | tail -n 1'
    task = run(root, PROGRAM, "add", "--worktree", *options, line)
    run(root, PROGRAM, "worker", "--until-empty")
    started, size, _ = run(root, PROGRAM, "log", task).split()
    return float(started) - claimed_at(root, task), int(size)


def checked(root: Path, *options: str) -> tuple[float, int]:
    """Returns the seconds until the check starts, and no size."""
    task = run(root, PROGRAM, "add", "--worktree", "--check", "date +%s.%N", *options, "--", "true")
    run(root, PROGRAM, "worker", "--until-empty")
    return float(run(root, PROGRAM, "log", task)) - claimed_at(root, task), 0


def claimed_at(root: Path, task: str) -> float:
    history = json.loads(run(root, PROGRAM, "history", task, "--json"))
    return float(next(entry["created_at"] for entry in history if entry["status"] == "running"))


def copy(root: Path) -> tuple[float, int]:
    began = time.monotonic()
    run(root, "cp", "-a", "--reflink=auto", "node_modules", "../copy")
    seconds = time.monotonic() - began
    size = int(run(root, "du", "-sB1", "../copy").split()[0])
    shutil.rmtree(root.parent / "copy")
    return seconds, size


def main(home: Path) -> None:
    path = os.environ["PATH"]
    os.environ.clear()
    os.environ.update(HOME=str(home), PATH=path, LEASEHOLD_LOCK_DIR=str(home / "locks"))
    small, large = python_project(home / "small", 30), python_project(home / "large", 300)
    node = project(home / "node", "package.json", home / "node/node_modules", 500)
    cases: dict[str, Callable[[], tuple[float, int]]] = {
        "--no-prepare": lambda: tree(small, "--no-prepare"),
        "Python, 30 packages": lambda: tree(small),
        "Python, 300 packages": lambda: tree(large),
        "Node": lambda: tree(node),
        "Node, to its check": lambda: checked(node),
        "Node, isolated": lambda: checked(node, "--isolate"),
        "cp": lambda: copy(node),
    }
    results: dict[str, list[tuple[float, int]]] = {name: [] for name in cases}
    for number in range(ROUNDS):
        for name in list(cases)[:: 1 if number % 2 else -1]:
            os.sync()
            results[name].append(cases[name]())
    for name, found in results.items():
        print(f"{name:22}{statistics.median(s for s, _ in found):6.2f} s {found[0][1] / 1e6:7.1f} MB")
    pairs = [("Python, 300 packages", "Python, 30 packages"), ("Node", "cp"), ("Node, isolated", "Node, to its check")]
    for one, other in pairs:
        ratios = [a[0] / b[0] for a, b in zip(results[one], results[other], strict=True)]
        print(f"{one} / {other}: {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


with tempfile.TemporaryDirectory() as scratch:
    main(Path(scratch))
