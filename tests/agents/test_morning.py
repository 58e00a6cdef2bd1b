"""Ten prompts in the evening, workers that are killed all night, and ten branches in the morning."""

import http.server
import json
import os
import random
import subprocess
import threading
import time
from pathlib import Path

from real import RepositoryTest, committed, git, run, show

SEED = 71
WORKER = ["leasehold", "worker", "-j", "4", "--until-empty", "--log", "warn"]
NAMES = [f"todo.{number}" for number in range(1, 11)]
# Once per step and worktree, this waits until a worker has been killed.
GATE = """#!/bin/sh
mkdir "$0-$1-${PWD##*/}" 2>/dev/null || exit 0
touch "$0.$1.$$"
while test -e "$0.$1.$$"; do sleep 0.05; done
"""


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        # A worker that is killed after sending repeats the notification under the same id.
        body = self.rfile.read(int(self.headers["content-length"]))
        self.server.received[self.headers["webhook-id"]] = json.loads(body)["text"]
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def checkout():
    files = [*Path().glob("[!.]*"), *map(Path, [".env", ".git/HEAD", ".git/config", ".git/index"])]
    return git("rev-parse", "main"), {file: file.read_bytes() for file in files}


class MorningTest(RepositoryTest):
    def receiver(self):
        server = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
        server.received = {}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def night(self, env):
        """Kills workers until one finds the queue empty. Returns the steps during which one was killed."""
        chance, steps, end = random.Random(SEED), [], time.monotonic() + 400
        while time.monotonic() < end:
            with subprocess.Popen(WORKER, env=env) as worker:
                try:
                    self.assertEqual(worker.wait(chance.uniform(0.05, 3)), 0)
                except subprocess.TimeoutExpired:
                    waiting = list(self.root.glob("gate.*"))
                    worker.kill()
                else:
                    return steps
            for gate in waiting:
                steps.append(gate.name.split(".")[1])
                gate.unlink()
        self.fail(run("list"))

    def test_ten_agents_leave_ten_branches_while_workers_are_killed(self):
        gate = self.root / "gate"
        gate.write_text(GATE)
        gate.chmod(0o755)
        Path(".env").write_text("KEY=secret\n")
        Path(".worktreeinclude").write_text(".env\n")
        Path("shared.txt").write_text("start\n")
        git("add", ".")
        git("-c", "user.name=user", "-c", "user.email=user@example.com", "commit", "-qm", "more")
        Path(".git/info/attributes").write_text("todo.* filter=gate\n")
        # The agents' own git calls do not wait.
        git("config", "filter.gate.clean", f'test -n "$LEASEHOLD_TASK_ID" || {gate} commit; cat')
        Path("shared.txt").write_text("the user's unfinished edit\n")
        before, receiver = checkout(), self.receiver()
        config = self.root / "config.toml"
        url = f"slack+http://127.0.0.1:{receiver.server_port}/services/T/B/x"
        config.write_text(f'[worker]\nnotify = "{url}"\nnotify_timeout = "2s"\n')

        for name, agent in zip(NAMES, ["claude", "codex"] * 5, strict=True):
            prompt = f"script: write {name} ;; shell test -f .env && echo {name} >>shared.txt"
            options = ["--setup", f"{gate} setup", "--check", f"grep {name} shared.txt"]
            run("agent", agent, "--name", name, *options, prompt)
        steps = self.night({**os.environ, "LEASEHOLD_CONFIG": str(config)})

        self.assertEqual(sorted(steps), ["commit"] * 10 + ["setup"] * 10)
        branches = git("branch", "--format=%(refname:short)").split()
        self.assertCountEqual(branches, ["main", *(f"leasehold/{name}" for name in NAMES)])
        for name in NAMES:
            self.assertEqual((show(name)["status"], committed(name)), ("completed", ["shared.txt", name]))
            self.assertEqual(git("show", f"leasehold/{name}:shared.txt"), f"start\n{name}")
        self.assertEqual(checkout(), before)
        self.assertEqual(list(self.root.glob("**/worktrees/*")), [])
        [message] = receiver.received.values()
        self.assertIn("10 done", message)
        self.assertEqual([name for name in NAMES if f"leasehold/{name} " not in message], [])
        self.assertEqual(len(json.loads(run("notifications", "--json"))), 1)
        run("verify")
