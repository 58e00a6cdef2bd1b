#!/usr/bin/env python3
"""Measures what recording the code costs short tasks. Usage: sweeps.py NEW_LEASEHOLD OLD_LEASEHOLD

Each program runs 2,000 tasks in a repository of 10,000 files with one edit, and they take turns. With TEST_DATABASE_URL, the cases also
run on PostgreSQL, in a database of their own.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TASKS = 2000
FILES = 10_000
ROUNDS = 7
DATABASE = "leasehold_sweeps"
ROWS = ["add", "--each", f"n=1..{TASKS}", "--"]
CASES = {
    "rows with a result": [*ROWS, "echo", '{"acc": {n}}'],
    "silent rows": [*ROWS, "true", "{n}"],
    "tasks outside a batch": ["submit", "--from", "tasks.jsonl"],
}


def run(root: Path, *command: str | Path, env: dict[str, str] | None = None) -> str:
    return subprocess.run(command, cwd=root, env=env, check=True, capture_output=True, text=True).stdout


def create_repository(root: Path) -> None:
    for number in range(FILES):
        path = root / f"src/p{number // 50}/m{number}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"value = {number}\n")
    # git reads a file again that is as new as its index.
    time.sleep(1)
    git = ["git", "-c", "user.name=a", "-c", "user.email=a@example.com", "-c", "gc.auto=0"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "a"], ["gc"]):
        run(root, *git, *arguments)
    (root / "src/p0/m0.py").write_text("value = 'edited'\n")
    (root / "tasks.jsonl").write_text((json.dumps({"command": ["true"], "cwd": str(root)}) + "\n") * TASKS)


def rate(program: Path, root: Path, submit: list[str], server: str | None) -> float:
    """Returns the tasks per second of one worker."""
    with tempfile.TemporaryDirectory() as home:
        env = {"HOME": home, "PATH": "/usr/bin:/bin", "LEASEHOLD_ALLOW_COMMANDS": "echo,true"}
        if server:
            run(root, "psql", server, "-c", f"DROP DATABASE IF EXISTS {DATABASE}", "-c", f"CREATE DATABASE {DATABASE}")
            env["LEASEHOLD_STORE"] = f"{server.rsplit('/', 1)[0]}/{DATABASE}"
        run(root, program, *submit, env=env)
        start = time.perf_counter()
        run(root, program, "worker", "--until-empty", "-j", "4", env=env)
        seconds = time.perf_counter() - start
        completed = run(root, program, "list", "--status", "completed", "--csv", env=env).count("\n") - 1
    if completed != TASKS:
        sys.exit(f"{program} has completed only {completed} tasks")
    return TASKS / seconds


def compare(programs: list[Path], root: Path, submit: list[str], server: str | None) -> str:
    rounds = []
    for number in range(ROUNDS):
        order = programs[::-1] if number % 2 else programs
        rates = {program: rate(program, root, submit, server) for program in order}
        rounds.append([rates[program] for program in programs])
    new, old = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    ratios = sorted(new / old for new, old in rounds)
    return f"{new:.0f}/s against {old:.0f}/s, ratio {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})"


def main() -> None:
    new, old = (Path(path).resolve() for path in sys.argv[1:])
    stores: dict[str, str | None] = {"SQLite": None}
    if server := os.environ.get("TEST_DATABASE_URL"):
        stores["PostgreSQL"] = server
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        create_repository(root)
        for engine, store in stores.items():
            for case, submit in CASES.items():
                print(f"{engine}, {case}: {compare([new, old], root, submit, store)}", flush=True)
        if server:
            run(root, "psql", server, "-c", f"DROP DATABASE {DATABASE}")


if __name__ == "__main__":
    main()
