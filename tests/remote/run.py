#!/usr/bin/env python3
"""Runs the tests of `--remote`, each with its own laptop and box. Needs root. `.ci/remote` calls this.

With CLIENT, which pair.py describes, the tests of a queue on the laptop give way to those of test_client.py.
With EARLIER, only those of test_versions.py run.
"""

import argparse
import os
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pair
import support

TIMEOUT = 600


def flatten(suite):
    for test in suite:
        yield from flatten(test) if isinstance(test, unittest.TestSuite) else [test]


def fits_laptop(test):
    method = getattr(test, test.id().rpartition(".")[2])
    return getattr(method, "needs_client", getattr(test, "needs_client", None)) in (None, bool(pair.CLIENT))


def run_inside(binary, name):
    support.PairTest.binary = binary
    result = unittest.TestResult()
    unittest.defaultTestLoader.loadTestsFromName(name).run(result)
    for _, trace in result.errors + result.failures:
        print(trace, support.state(), sep="\n")
    return result.wasSuccessful() and result.testsRun == 1 and not result.skipped


def run_isolated(binary, test):
    began = time.monotonic()
    command = pair.isolated(__file__, binary, test.id(), has_agents=test.has_agents)
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    try:
        done = subprocess.run(command, **streams, errors="replace", timeout=TIMEOUT, check=False)
        failure = done.returncode and f"FAILED\n{done.stdout}"
    except subprocess.TimeoutExpired:
        failure = "FAILED: it has not ended"
    print(f"{test.id()} ({time.monotonic() - began:.0f} s) ... {failure or 'ok'}\n", end="", flush=True)
    return not failure


def main():
    if os.environ.get("TEAM_INSIDE"):
        sys.exit(not run_inside(*sys.argv[1:]))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=lambda path: Path(path).resolve(strict=True))
    parser.add_argument("--agents", action="store_true", help="also the real agents, on $PROJECTS")
    parser.add_argument("-k", action="append", metavar="TEXT", help="only tests with this in their name")
    parser.add_argument("-j", type=int, default=6, metavar="N", help="how many tests run at once")
    options = parser.parse_args()
    loader = unittest.TestLoader()
    loader.testNamePatterns = options.k and [f"*{text}*" for text in options.k]
    found = flatten(loader.discover(str(Path(__file__).parent)))
    tests = [test for test in found if options.agents or not getattr(test, "has_agents", False)]
    tests = [test for test in tests if fits_laptop(test)]
    tests = [test for test in tests if bool(getattr(test, "earlier_on", None)) == bool(pair.EARLIER)]
    if loader.errors or not tests:
        sys.exit("\n".join(loader.errors) or "no test matches")
    tests.sort(key=lambda test: not test.is_long)
    began = time.monotonic()
    with ThreadPoolExecutor(options.j) as lanes:
        passes = list(lanes.map(lambda test: run_isolated(options.binary, test), tests))
    print(f"\n{sum(passes)} of {len(tests)} tests passed in {time.monotonic() - began:.0f} s")
    failed = [f"failed: {test.id()}" for test, has_passed in zip(tests, passes) if not has_passed]
    sys.exit("\n".join(failed) or None)


if __name__ == "__main__":
    main()
