#!/usr/bin/env python3
"""Measures what `--remote` adds to `list`. Needs root. Usage: remote.py PATH_OF_LEASEHOLD [DELAY_IN_MS]

The goal is at most 1.5 × `ssh box true` over a reused connection, plus the box's own `list`. The delay applies
to each direction of the link. The cases take turns.
"""

import os
import shlex
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests/remote"))
from pair import BOX, LAPTOP, Pair, isolated, team
from support import checkouts, finish, leasehold

ROUNDS = 101
WARM_UP = 3
TASKS = 20
SSH = ["ssh", "-o", "ControlMaster=auto", "-o", "ControlPath=~/.ssh/bench", "-o", "ControlPersist=yes"]
# It runs on the host, so that entering the host's namespaces is not measured.
TIMER = """
import subprocess, sys, time
for _ in sys.stdin:
    began = time.perf_counter()
    subprocess.run(sys.argv[1:], stdin=subprocess.DEVNULL, capture_output=True, check=True)
    print((time.perf_counter() - began) * 1000, flush=True)
"""


def timer(host, directory, *command):
    """Returns a function that runs the command once, and returns its milliseconds."""
    words = host.command("env", "-C", directory, "python3", "-c", TIMER, *command)
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def measure():
        print(file=process.stdin, flush=True)
        return float(process.stdout.readline())

    return measure


def main(binary, delay="0"):
    link = Pair(binary).link
    leasehold("init", "--remote", "box", "--check", "true", "--no-try")
    leasehold("add", "--name", "done", "--each", f"n=1..{TASKS}", "echo {n}")
    finish("done")
    LAPTOP.run(f"{shlex.join(SSH)} box true >/dev/null 2>&1")
    link.delay = float(delay) / 1000
    cases = {
        "ssh box true": timer(LAPTOP, ".", *SSH, "box", "true"),
        "list on the box": timer(BOX, checkouts()[0], "leasehold", "list"),
        "remote list": timer(LAPTOP, ".", "leasehold", "list"),
    }
    rounds = [[measure() for measure in cases.values()] for _ in range(WARM_UP + ROUNDS)][WARM_UP:]
    print(f"{ROUNDS} rounds, {TASKS} tasks, a delay of {delay} ms each way")
    for name, times in zip(cases, zip(*rounds)):
        low, median, high = statistics.quantiles(times)
        print(f"{name:16} median {median:6.1f} ms   quartiles {low:.1f} to {high:.1f}")
    ssh, local, remote = map(statistics.median, zip(*rounds))
    print(f"remote / (1.5 × ssh + local) = {remote / (1.5 * ssh + local):.2f}")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not os.path.isfile(sys.argv[1]):
        sys.exit(__doc__)
    if not os.environ.get("TEAM_INSIDE"):
        team.execute(isolated(__file__, os.path.realpath(sys.argv[1]), *sys.argv[2:]))
    main(*sys.argv[1:])
