#!/usr/bin/env python3
"""Counts the paid runs per finished item, for a list whose items all add a line to one file. Usage: runs.py PATH_OF_LEASEHOLD

A script stands in for the agent. Each of its runs takes the same time, and its repairs always resolve their conflict.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ITEMS = 10
ROUNDS = 3
# The marker of each item, and how many agents may run at once.
CASES = {"numbered": ("1.", 3), "bullets, 3 at once": ("-", 3), "bullets, all at once": ("-", ITEMS)}
STAND_IN = r"""#!/bin/sh
echo >>~/runs
sleep 3
if grep -q '^<<<<<<<' CHANGELOG.md; then
    sed -i '/^[<=>|]\{7\}/d' CHANGELOG.md
else
    echo "$LEASEHOLD_TASK_ID" >>CHANGELOG.md
fi
printf '%s\n' '{"type":"result","is_error":false,"result":"Done.\nOUTCOME: done","session_id":"s"}'
"""
PROGRAM = Path(sys.argv[1]).resolve()


def night(home: Path, marker: str, slots: int) -> tuple[int, int]:
    """Returns the runs of the agent, and the items that are ready in the morning."""
    (home / "claude").write_text(STAND_IN)
    (home / "claude").chmod(0o755)
    (home / "app").mkdir()
    (home / "app/TODO.md").write_text("".join(f"{marker} Item {n}\n" for n in range(ITEMS)))
    script = f"""exec 3>&1 >&2
        git init -b main; echo '# Changes' >CHANGELOG.md; git add .
        git -c user.name=a -c user.email=a@example.com commit -m start
        leasehold start -j {ITEMS}; trap 'leasehold stop --now' EXIT
        leasehold limit set claude {slots}
        leasehold todo --agent claude --check true
        leasehold wait --all || true
        leasehold show todo --json >&3"""
    path = f"{home}:{PROGRAM.parent}:{os.environ['PATH']}"
    env = {"HOME": str(home), "PATH": path, "LEASEHOLD_LOCK_DIR": f"{home}/locks"}
    done = subprocess.run(["sh", "-ec", script], cwd=home / "app", env=env, capture_output=True, text=True, check=True)
    return len((home / "runs").read_text().splitlines()), json.loads(done.stdout)["work"]["ready"]


def main() -> None:
    for name, (marker, slots) in CASES.items():
        rounds = []
        for _ in range(ROUNDS):
            with tempfile.TemporaryDirectory() as home:
                rounds.append(night(Path(home), marker, slots))
        ratio = statistics.median(runs / ready for runs, ready in rounds)
        counts = ", ".join(f"{runs} for {ready}" for runs, ready in rounds)
        print(f"{name}: {ratio:.1f} runs per finished item ({counts} of {ITEMS} items)", flush=True)


if __name__ == "__main__":
    main()
