"""A real lionagi Studio in a fresh home, driven through its own HTTP routes."""

import json
import os
import signal
import socket
import subprocess
import sysconfig
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

import psutil

SCRIPTS = Path(sysconfig.get_path("scripts"))


class StudioBench(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.addCleanup(place.cleanup)
        self.home = Path(place.name)
        subprocess.run(["git", "init", "--quiet", self.home], check=True)
        self.env = {"HOME": place.name, "TMPDIR": place.name, "LEASEHOLD_LOCK_DIR": place.name}
        self.store = f"sqlite:{self.home}/.lionagi/state.db"
        self.journal = self.home / ".local/state/leasehold/studio"
        self.addCleanup(self.kill_all)

    def processes(self):
        found, home = [], f"HOME={self.home}".encode()
        for pid in psutil.pids():
            with suppress(OSError, psutil.Error), open(f"/proc/{pid}/environ", "rb") as environment:
                if home in environment.read().split(b"\0"):
                    process = psutil.Process(pid)
                    process.info = process.as_dict(["cmdline"])
                    found.append(process)
        return found

    def kill_all(self):
        while processes := self.processes():
            for process in processes:
                with suppress(psutil.NoSuchProcess):
                    process.kill()

    def cut_power(self):
        """Guardians have no environment, and must die before they can record the end of their tasks."""
        self.stop()
        self.until(lambda: not self.is_alive("--child"))
        for process in self.processes():
            if any(word.endswith("_studio/li") for word in process.info["cmdline"]):
                process.parent().kill()
        self.kill_all()

    def is_alive(self, name):
        return any(name in (process.info["cmdline"] or ()) for process in self.processes())

    def reserve_port(self):
        """Keeps the port bound, or another test could get it while Studio starts. Studio can still listen."""
        holder = socket.socket()
        self.addCleanup(holder.close)
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return holder.getsockname()[1]

    def spawn(self, *options, prelude=None, **env):
        """`prelude` is Python code that runs in Studio's process first."""
        self.port = self.reserve_port()
        program = [SCRIPTS / "leasehold-studio"]
        if prelude:
            program = [SCRIPTS / "python", "-c", f"{prelude}\nfrom leasehold.studio import main; main()"]
        with (self.home / "log").open("ab") as log:
            self.studio = subprocess.Popen(
                [*program, "--no-frontend", f"--port={self.port}", *options],
                cwd=self.home,
                env=self.env | env,
                stdout=subprocess.DEVNULL,
                stderr=log,
            )
        self.addCleanup(self.studio.wait)
        self.addCleanup(self.studio.kill)

    def start(self, *options, **more):
        def answers():
            self.assertIsNone(self.studio.poll(), self.log())
            with suppress(OSError):
                return self.ask("/schedules/limits")

        self.spawn(*options, **more)
        self.until(answers)

    def stop(self, how=signal.SIGKILL):
        self.studio.send_signal(how)
        self.studio.wait(60)

    def log(self):
        return (self.home / "log").read_text()

    def until(self, condition):
        began = looked = time.monotonic()
        while not (found := condition()):
            if time.monotonic() > began + 120:
                self.fail(f"{self.log()[-5000:]}\n{self.cli('list')}")
            # A costly look, such as one that starts the program, is repeated less often.
            time.sleep(min(0.5, 0.1 + 4 * (time.monotonic() - looked)))
            looked = time.monotonic()
        return found

    def ask(self, path, body=None, method=None):
        data = None if body is None else json.dumps(body).encode()
        url, headers = f"http://127.0.0.1:{self.port}/api{path}", {"Content-Type": "application/json"}
        request = urllib.request.Request(url, data, headers, method=method)
        with urllib.request.urlopen(request, timeout=120) as answer:
            return json.load(answer)

    def refused(self, path, body):
        with self.assertRaises(urllib.error.HTTPError) as caught:
            self.ask(path, body)
        with caught.exception as answer:
            return answer.code

    def cli(self, *arguments, code=0):
        command = [SCRIPTS / "leasehold", "--store", self.store, *arguments]
        done = subprocess.run(
            command, env=self.env, cwd=self.home, capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(done.returncode, code, done)
        return (done.stderr if code else done.stdout).strip()

    def task(self, name):
        return json.loads(self.cli("show", name, "--json"))

    def tasks(self):
        rows = json.loads(self.cli("list", "--json", "--limit=1000"))
        return [row for row in rows if not row["schedule_id"]]

    def closed_limits(self):
        limits = json.loads(self.cli("limit", "list", "--json"))
        return {limit["name"]: limit["closed_until"] for limit in limits if limit["closed_until"]}

    def launch(self, action):
        return self.ask("/launches/", action)["invocation_id"]

    def schedule(self, name, action, **more):
        when = {"trigger_type": "interval", "interval_sec": 86400, "action_cwd": os.fspath(self.home)}
        return self.ask("/schedules/", {"name": name, **when, **action, **more})["id"]

    def trigger(self, schedule):
        """Returns the invocation of the new run."""
        run = self.ask(f"/schedules/{schedule}/trigger", {})["run_id"]
        return self.ask(f"/schedules/runs/{run}")["invocation_id"]

    def runs(self, schedule):
        runs = self.ask(f"/schedules/{schedule}/runs?limit=200")["runs"]
        return sorted((run["chain_depth"], run["status"], run["exit_code"]) for run in runs)

    def invocation(self, invocation):
        return self.ask(f"/invocations/{invocation}")

    def invocations(self):
        return self.ask("/invocations/?limit=200")["invocations"]

    def statuses(self, *invocations):
        return [self.invocation(invocation)["status"] for invocation in invocations]

    def sessions(self, invocation):
        return [session["status"] for session in self.invocation(invocation)["sessions"]]

    def workers(self):
        commands = {process.pid: process.info["cmdline"] or () for process in self.processes()}
        return [pid for pid, command in commands.items() if "worker" in command[1:2]]

    def waits(self, invocation, why):
        def is_shown():
            summary = self.invocation(invocation)["status_reason_summary"] or ""
            return summary.startswith("Waiting in the queue") and why in summary

        self.until(is_shown)
        self.assertEqual(self.statuses(invocation), ["running"])

    def settled(self):
        """Waits until all runs and their follow-ups have ended, and their environments are erased."""
        self.until(
            lambda: (
                not list(self.journal.glob("*/*.*"))
                and all(row["status"] != "running" for row in self.invocations())
            )
        )
        self.assertNotRegex(self.log(), "cannot be followed|Cannot update the sessions")
        self.cli("verify")
