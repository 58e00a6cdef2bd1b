"""A night in which everything fails for a while, with the real agents and a worker whose clock runs ahead."""

import json
import os
import shutil
import subprocess
import time

from real import FAULT, RepositoryTest, committed, fault, run, show

AGENTS = "claude", "codex"
# The agents keep the real clock, and leave the retries to the queue.
OPTIONS = ["--env", "LD_PRELOAD=", "--env", "CLAUDE_CODE_MAX_RETRIES=0"]
FLAGS = {
    "claude": [],
    "codex": [f"--config=model_providers.mock.{kind}_max_retries=0" for kind in ("request", "stream")],
}


def work_after(minutes):
    """Runs the tasks that are due so many minutes from now."""
    command = ["faketime", "-f", f"+{minutes}m", "leasehold", "worker", "--once", "-j", "4", "--log", "error"]
    env = {**os.environ, "DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}
    subprocess.run(command, env=env, timeout=180, check=True)


def states():
    """The reason code and the attempts of each agent's task."""
    return [(task["status_reason_code"], task["lease_attempts"]) for task in map(show, AGENTS)]


class NightTest(RepositoryTest):
    def test_every_task_outlasts_an_overload_a_401_a_missing_program_and_a_quota(self):
        programs = self.root / "bin"
        programs.mkdir()
        for name in (*AGENTS, "node", "leasehold"):
            (programs / name).symlink_to(shutil.which(name))
        env = {**os.environ, "PATH": f"{programs}:/usr/bin", "CLAUDE_CODE_OAUTH_TOKEN": "dummy"}
        del env["ANTHROPIC_API_KEY"]
        for agent in AGENTS:
            run("agent", agent, "-n", agent, *OPTIONS, "script: write a.txt", "--", *FLAGS[agent], env=env)
        parked, closed = "run.retry_wait.parked", "run.queued.account"

        fault("overload")
        for minutes in 0, 1:
            work_after(minutes)
        self.assertEqual(states(), [(parked, 2)] * 2)

        FAULT.unlink()
        for agent in AGENTS:
            (programs / agent).rename(programs / f"{agent}.old")
        for minutes in 3, 6, 11, 20:
            work_after(minutes)
        self.assertEqual(states(), [(parked, 6)] * 2)
        for agent in AGENTS:
            (programs / f"{agent}.old").rename(programs / agent)

        fault("401")
        for minutes, attempts in (40, 7), (44, 7), (48, 8), (100, 8):
            work_after(minutes)
            self.assertEqual(states(), [(closed, attempts)] * 2)

        fault("limit", resets_at=time.time() + 240 * 60)
        # The quota is probed an hour after it has closed.
        for minutes, attempts in (115, 9), (170, 9), (230, 10):
            work_after(minutes)
            self.assertEqual(states(), [(parked, attempts)] * 2)

        FAULT.unlink()
        work_after(245)
        for agent in AGENTS:
            self.assertEqual((show(agent)["status"], committed(agent)), ("completed", ["a.txt"]))
            history = json.loads(run("history", agent, "--json"))
            self.assertNotIn("run.retry_wait.backoff", [entry["reason_code"] for entry in history])
        run("verify")
