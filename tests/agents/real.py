"""What the tests of the real agents share."""

import json
import os
import signal
import socket
import subprocess
import sys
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
    began = looked = time.monotonic()
    while not condition():
        assert time.monotonic() < began + 120, run("list")
        # A costly look, such as one that starts the program, is repeated less often.
        time.sleep(min(0.5, 0.01 + 4 * (time.monotonic() - looked)))
        looked = time.monotonic()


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


def start_gemini_model(test: unittest.TestCase) -> dict[str, str]:
    """Runs the model of Gemini CLI until the test ends. Returns the variables that select it."""
    command = [sys.executable, "-B", Path(__file__).with_name("mock_gemini.py"), "8098", MOCK]
    mock = subprocess.Popen(command, stderr=subprocess.DEVNULL)
    test.addCleanup(mock.wait)
    test.addCleanup(mock.kill)

    def is_listening() -> bool:
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", 8098)) == 0

    until(is_listening)
    settings = {
        "security": {"auth": {"selectedType": "gemini-api-key"}},
        "privacy": {"usageStatisticsEnabled": False},
        "general": {"enableAutoUpdate": False, "enableAutoUpdateNotification": False},
    }
    file = Path.home() / ".gemini/settings.json"
    file.parent.mkdir(exist_ok=True)
    file.write_text(json.dumps(settings))
    test.addCleanup(file.unlink)
    return {"GOOGLE_GEMINI_BASE_URL": "http://127.0.0.1:8098", "GEMINI_API_KEY": "dummy"}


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
