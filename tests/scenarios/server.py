"""A real `leasehold serve` on loopback, with a home of its own."""

from __future__ import annotations

import json
import math
import os
import shutil
import sqlite3
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection, HTTPMessage
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

ROOT = Path(__file__).resolve().parents[2]
# In seconds. Only a broken run waits this long.
DEADLINE = 60
# Added to `queued_at` of the tasks that only leasehold can run.
LATER = 1e10
T = TypeVar("T")


def until(condition: Callable[[], T], what: str) -> T:
    began = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - began
        assert waited < DEADLINE, f"timed out waiting for {what}"
        time.sleep(min(0.25, 0.02 + waited / 4))
    return result


class Response(NamedTuple):
    status: int
    headers: HTTPMessage
    text: str


class Server:
    """`settings` are those of `[worker]` in the configuration file, which the server and the CLI share."""

    def __init__(self, *options: str, **settings: object) -> None:
        assert os.environ.get("LEASEHOLD"), "set LEASEHOLD to the program, or run .ci/scenarios"
        self.program = os.path.abspath(os.environ["LEASEHOLD"])
        self.home = Path(tempfile.mkdtemp(prefix="leasehold-scenarios.")).resolve()
        self.state = self.home / "state"
        (self.home / "bin").mkdir()
        Path(shutil.copy(ROOT / "tests/support/agents/claude", self.home / "bin")).chmod(0o700)
        lines = "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items())
        (self.home / "config.toml").write_text(f"[worker]\n{lines}")
        self.env = {
            "HOME": str(self.home),
            "PATH": f"{self.home}/bin:/usr/bin:/bin:{os.path.dirname(shutil.which('git') or '/bin/git')}",
            "LEASEHOLD_CONFIG": str(self.home / "config.toml"),
            "LEASEHOLD_STORE": f"sqlite:{self.home}/queue.db",
            "LEASEHOLD_STATE_DIR": str(self.state),
            "LEASEHOLD_LOCK_DIR": str(self.home / "locks"),
        }
        self.children: list[subprocess.Popen[bytes]] = []
        self.process = self.spawn("serve", "--listen=127.0.0.1:0", *options, stdin=subprocess.DEVNULL)
        self.address = until(self._address, "the server to listen")
        self.url = f"http://{self.address}"

    def _address(self) -> str:
        assert self.process.poll() is None, (self.home / "stderr").read_text()
        file = self.state / "server"
        return file.read_text() if file.exists() else ""

    def spawn(self, *arguments: str, **pipes: Any) -> subprocess.Popen[bytes]:
        """Starts a `leasehold` that `stop` ends."""
        with (self.home / "stderr").open("ab") as log:
            child = subprocess.Popen(
                [self.program, *arguments], env=self.env, cwd=self.home, stderr=log, **pipes
            )
        self.children.append(child)
        return child

    def run(self, *arguments: str, stdin: str = "", cwd: str = "") -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(
            [self.program, *arguments],
            input=stdin.encode(),
            env=self.env,
            cwd=cwd or self.home,
            capture_output=True,
            timeout=DEADLINE,
            check=False,
        )

    def git(self, directory: str, *arguments: str) -> str:
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
        return subprocess.check_output(
            ["git", "-C", directory, *identity, *arguments], env=self.env, text=True
        )

    def repository(self, name: str) -> str:
        """Creates a repository whose branch `main` has the file `file`."""
        directory = self.home / name
        directory.mkdir()
        (directory / "file").write_text("old\n")
        for arguments in (["init", "-qb", "main"], ["add", "."], ["commit", "-qm", "First"]):
            self.git(str(directory), *arguments)
        return str(directory)

    def request(self, method: str, path: str, body: object, headers: dict[str, str]) -> Response:
        text = None if body is None else json.dumps(body)
        with closing(HTTPConnection(self.address, timeout=DEADLINE)) as connection:
            connection.request(method, path, text, {"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read().decode())

    def token(self, scope: str) -> str:
        lines = (self.state / "tokens").read_text().splitlines()
        return next(line.split()[1] for line in lines if line.startswith(f"{scope} "))

    def rows(self, query: str, *parameters: object) -> list[dict[str, Any]]:
        """Reads the store itself, which is the reference that no interface can distort."""
        with closing(sqlite3.connect(f"file:{self.home}/queue.db?mode=ro", DEADLINE, uri=True)) as store:
            store.row_factory = sqlite3.Row
            return [dict(row) for row in store.execute(query, parameters)]

    def ids(self, *statuses: str) -> list[str]:
        """The tasks with one of these statuses, or all."""
        rows = self.rows("SELECT id, status FROM schedule_runs")
        return [row["id"] for row in rows if not statuses or row["status"] in statuses]

    def status(self, task: str) -> str:
        return self.rows("SELECT status FROM schedule_runs WHERE id = ?", task)[0]["status"]

    def stored(self, task: str) -> dict[str, Any]:
        """What a submitter has chosen for a task, by dotted path, such as `retry.max_failures`."""
        [run] = self.rows("SELECT * FROM schedule_runs WHERE id = ?", task)
        extra = next(iter(self.rows("SELECT * FROM leasehold_tasks WHERE task_id = ?", task)), {})
        after = self.rows("SELECT * FROM leasehold_dependencies WHERE task_id = ?", task)
        settings = json.loads(extra.get("settings") or "{}")
        # These describe the submitter, and only the CLI has a shell and the rights of the store's owner.
        for name in ("shell", "snapshot", "permitted"):
            settings.pop(name, None)
        needs = json.loads(run["required_capabilities"] or "[]")
        minutes = round(math.remainder(run["created_at"] - run["queued_at"], LATER) / 60)
        return _flat(
            {
                **settings,
                **{name: run[name] for name in ("execution_target", "library_ref", "library_content_hash")},
                **{name: extra.get(name) for name in ("name", "stdin", "wake_at", "expires_at")},
                "kind": run["action_kind"],
                "args": json.loads(run["action_args"]),
                "env": json.loads(extra.get("variables") or "{}"),
                "needs": sorted(need for need in needs if need.split(":")[0] != "leasehold"),
                "hold": "leasehold:paused" in needs,
                "priority": "next" if abs(minutes) > 100 else minutes,
                "after_task": [row["after_id"] for row in after if row["must_complete"]],
                "after_end": [row["after_id"] for row in after if not row["must_complete"]],
            }
        )

    def stop(self) -> None:
        try:
            # Tasks outlive their worker.
            if self.ids("running"):
                self.run("cancel", "--status=running")
                until(lambda: not self.ids("running"), "the running tasks to stop")
        finally:
            for child in self.children:
                child.terminate()
            for child in self.children:
                child.communicate(timeout=DEADLINE)
            shutil.rmtree(self.home, ignore_errors=True)


def _flat(tree: dict[str, Any], prefix: str = "") -> dict[str, Any]:
    flat = {}
    for name, value in tree.items():
        flat.update(_flat(value, f"{prefix}{name}.") if isinstance(value, dict) else {prefix + name: value})
    return flat


class Webhook(HTTPServer):
    """A receiver on loopback. It records each path and responds with an error, which leasehold then reports."""

    def __init__(self) -> None:
        paths = self.paths = []

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["Content-Length"]))
                paths.append(self.path)
                self.send_error(500)

            def log_message(self, *_: object) -> None:
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
