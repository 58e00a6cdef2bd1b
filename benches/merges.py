#!/usr/bin/env python3
"""Counts the checks of ten merges, and times the report over 20 and 200 branches. Usage: merges.py PATH_OF_LEASEHOLD"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROUNDS = 7
STAND_IN = """#!/bin/sh
touch $LEASEHOLD_TASK_ID; echo '{"type":"result","is_error":false,"result":"Done.","session_id":"s"}'
"""
PROGRAM = Path(sys.argv[1]).resolve()


def sh(home: Path, script: str) -> str:
    env = {"HOME": str(home), "PATH": f"{PROGRAM.parent}:{os.environ['PATH']}", "LEASEHOLD_LOCK_DIR": f"{home}/locks"}
    done = subprocess.run(["sh", "-ec", script], cwd=home / "app", env=env, capture_output=True, text=True, check=True)
    return done.stdout


def with_branches(home: Path, count: int) -> Path:
    (home / "app").mkdir(parents=True)
    sh(
        home,
        f"""git init -b main; git config user.name a; git config user.email a@example.com
        git commit --allow-empty -m start
        leasehold add --worktree --name t --check 'echo >>~/checks' --each n=1..{count} 'echo {{n}} >{{n}}'
        leasehold worker --until-empty -j 2; rm ~/checks""",
    )
    return home


def with_history(home: Path, count: int) -> Path:
    """A quarter each of the branches is squashed, merged, conflicting and open."""
    for n in range(1, count, 4):
        sh(home, f"git merge --squash leasehold/t.{n}; echo >{n + 1}; git add .; git commit -m {n}")
        sh(home, f"git merge --no-edit leasehold/t.{n + 2}")
    return home


def isolated_merges(home: Path) -> int:
    """An isolated check cannot count in a file, so it does in its output."""
    (home / "app").mkdir(parents=True)
    (home / "claude").write_text(STAND_IN)
    (home / "claude").chmod(0o755)
    sh(
        home,
        """git init -b main; git -c user.name=a -c user.email=a@example.com commit --allow-empty -m start
        PATH=~:$PATH leasehold agent claude --name t --merge --isolate --check 'echo checked' --each n=1..10 '{n}'
        leasehold worker --until-empty -j 2; leasehold wait t""",
    )
    logs = sh(home, "for n in $(seq 10); do leasehold log merge:t.$n; done")
    return logs.splitlines().count("checked")


def report(home: Path, count: int) -> float:
    began = time.monotonic()
    counts = json.loads(sh(home, "leasehold report --json"))["counts"]
    if counts["attention"] != count // 4:
        sys.exit(f"the report is wrong: {counts}")
    return time.monotonic() - began


def main(root: Path) -> None:
    ten = with_branches(root / "ten", 10)
    sh(ten, "leasehold merge t; leasehold worker --until-empty -j 2; leasehold wait t")
    print(f"10 merges: {sh(ten, 'wc -l <~/checks').strip()} runs of the check")
    print(f"10 merges of isolated agents: {isolated_merges(root / 'agents')} runs of the check")
    homes = {count: with_history(with_branches(root / str(count), count), count) for count in (20, 200)}
    rounds = [{count: report(home, count) for count, home in homes.items()} for _ in range(ROUNDS)]
    for count in homes:
        print(f"report over {count} branches: {statistics.median(times[count] for times in rounds):.2f} s")
    ratios = [times[200] / times[20] for times in rounds]
    print(f"200 / 20: {statistics.median(ratios):.1f} ({min(ratios):.1f} to {max(ratios):.1f})")


with tempfile.TemporaryDirectory() as scratch:
    main(Path(scratch))
