"""What the tests of the real agents share."""

import json
import os
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

MOCK = Path(os.environ["MOCK"])
FAULT = MOCK / "fault.json"
REQUESTS = MOCK / "requests.jsonl"


def run(*arguments, code=0, **options):
    done = subprocess.run(
        ["leasehold", *arguments], capture_output=True, text=True, timeout=180, check=False, **options
    )
    assert done.returncode == code, done
    return done.stdout.strip()


def git(*arguments):
    return subprocess.run(["git", *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def committed(name):
    """The files that the branch of a task changes."""
    return git("diff", "--name-only", f"main...leasehold/{name}").split()


def show(task):
    return json.loads(run("show", task, "--json"))


def until(condition):
    end = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < end, run("list")
        time.sleep(0.01)


def requests():
    return [json.loads(line) for line in REQUESTS.read_text().split("\n")[:-1]]


def fault(name, **more):
    FAULT.write_text(json.dumps({"name": name, **more}))


def kill(program):
    """The namespace has only the processes of these tests."""
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "exe").readlink().name == program:
                os.kill(int(process.name), signal.SIGKILL)
        except OSError:
            continue


class RepositoryTest(unittest.TestCase):
    """Runs in a new repository with one commit, and with a new store."""

    def setUp(self):
        self.root = Path(tempfile.mkdtemp(dir=MOCK))
        os.environ["XDG_STATE_HOME"] = str(self.root / "state")
        git("init", "-q", "-b", "main", self.root / "project")
        os.chdir(self.root / "project")
        Path(".gitignore").write_text(".env\n")
        git("add", ".")
        git("-c", "user.name=user", "-c", "user.email=user@example.com", "commit", "-qm", "start")
        REQUESTS.write_text("")
        FAULT.unlink(missing_ok=True)
