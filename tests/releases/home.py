"""A fresh home with a store of its own, in which any release can be run."""

import contextlib
import json
import os
import subprocess
import tempfile
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

ROOT = Path(__file__).resolve().parents[2]
RECORDED = Path(__file__).resolve().with_name("recorded")
BASELINE = RECORDED.with_name("baseline")
ENGINES = ("sqlite", "postgres")
PATIENCE = 120


def until(condition: Callable[[], Any]) -> Any:
    began = time.monotonic()
    while not (value := condition()):
        waited = time.monotonic() - began
        assert waited < PATIENCE, "the condition never became true"
        time.sleep(min(0.25, 0.05 + waited / 4))
    return value


class Home(contextlib.ExitStack):
    def __init__(self, program: str | Path, engine: str = "sqlite") -> None:
        super().__init__()
        self.path = Path(self.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.engine = engine
        self.store = f"sqlite:{self.path}/queue.db" if engine == "sqlite" else self._database()
        self.env = {
            "HOME": str(self.path),
            "PATH": f"{self.path}/bin:/usr/bin:/bin",
            "LEASEHOLD_STORE": self.store,
            "LEASEHOLD_STATE_DIR": f"{self.path}/state",
            "LEASEHOLD_LOCK_DIR": f"{self.path}/locks",
            "LEASEHOLD_ALLOW_COMMANDS": "sh,true,false,sleep,tell,claude",
        }
        (self.path / "bin").mkdir()
        (self.path / "bin/claude").symlink_to(ROOT / "tests/agents/replay")
        (self.path / "bin/tell").write_text("#!/bin/sh\ncd; cat >told.$$; mv told.$$ told\n")
        (self.path / "bin/tell").chmod(0o755)
        self.install(program)

    def _database(self) -> str:
        server, name = os.environ["TEST_DATABASE_URL"], f"release_{uuid.uuid4().hex}"
        psql = ["psql", "-qX", server, "-c"]
        subprocess.check_call([*psql, f"CREATE DATABASE {name}"])
        self.callback(subprocess.check_call, [*psql, f"DROP DATABASE {name} WITH (FORCE)"])
        return urlsplit(server)._replace(path=f"/{name}").geturl()

    def install(self, program: str | Path) -> None:
        """Replaces the file of the program, as an installer does."""
        subprocess.check_call(["install", program, self.path / "bin/leasehold"])

    def execute(self, *command: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command,
            env=self.env,
            cwd=self.path,
            capture_output=True,
            text=True,
            timeout=PATIENCE,
            check=False,
        )

    def run(self, *arguments: str) -> str:
        done = self.execute("leasehold", *arguments)
        assert done.returncode == 0, done
        return done.stdout.strip()

    def json(self, *arguments: str) -> Any:
        return json.loads(self.execute("leasehold", *arguments, "--json").stdout)

    def submit(self, script: str, *options: str) -> str:
        return self.run("submit", "command", *options, "--", "sh", "-c", script)

    def workflow(self, *scripts: str) -> str:
        arguments = [{"action_command": "sh", "action_command_args": ["-c", script]} for script in scripts]
        steps = [{"kind": "command", "args": args} for args in arguments]
        return self.run("submit", "workflow", "--args", json.dumps({"steps": steps}))

    def branch(self, script: str, *options: str) -> str:
        """Queues a script in a worktree of a sample repository."""
        if not (self.path / "shop").exists():
            create = """git init -qb main shop; cd shop; echo teh >README; git add .
                git config user.name t; git config user.email t@example.com; git commit -qm First"""
            self.execute("sh", "-ec", create).check_returncode()
        return self.run("add", "--worktree", "--cwd", "shop", *options, "--", "sh", "-c", script)

    def sweep(self, name: str, *options: str) -> dict[str, str]:
        """Queues a batch whose tasks report a result, and returns their ids by name."""
        batch = ["--name", name, "--each", "n=1,2", "--metric", r"acc=acc (\S+)", *options]
        self.run("add", *batch, "--", "sh", "-c", "echo acc 0.{n}")
        return {task: self.json("show", task)["id"] for task in (f"{name}.1", f"{name}.2")}

    def spawn(self, *command: str | Path) -> subprocess.Popen[str]:
        """Starts a process that ends with this home. Its standard error goes to the file `log`."""
        with (self.path / "log").open("a") as log:
            pipe = subprocess.PIPE
            process = subprocess.Popen(
                command, env=self.env, cwd=self.path, stdin=pipe, stdout=pipe, stderr=log, text=True
            )
        self.enter_context(process)
        self.callback(process.terminate)
        return process

    def read(self, name: str) -> str:
        """Waits until a file has contents."""
        return until(lambda: (self.path / name).exists() and (self.path / name).read_text())

    def ended(self, task: str) -> Any:
        until(lambda: self.json("show", task)["ended_at"])
        return self.json("show", task)
