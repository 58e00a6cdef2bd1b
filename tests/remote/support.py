"""What the tests of `--remote` share."""

import fcntl
import json
import os
import random
import struct
import subprocess
import sys
import tempfile
import termios
import threading
import time
import unittest
from contextlib import suppress
from pathlib import Path

from pair import BOX, LAPTOP, PROGRAM, SSHD_LOG, Pair, team

sys.path.append(str(Path(__file__).resolve().parents[1] / "systems"))
import mock_release

STATE = ".local/state/leasehold"
CHECKOUTS = ".local/share/leasehold/checkouts"
APP = LAPTOP.home / "app"
MERGED = "leasehold-merged/main"
BANNER = "leasehold: queue on box"
# A task waits here until `release` is called.
HOLD = "until test -e ~/released; do sleep 0.25; done"
# It signs in with the link in its argument, and prints the page that the answer leads to.
BROWSER = r"""#!/bin/sh -e
get() { curl -fsSL --anyauth --cookie ~/cookies --cookie-jar ~/cookies "$1"; }
refresh() { sed -n 's/.*url=\([^"]*\)".*/\1/p'; }
case $1 in /*) set -- "$(refresh <"$1")" ;; esac
page=$(get "$1" | refresh)
get "$(echo "$1" | cut -d / -f 1-3)$page" >~/page.new
mv ~/page.new ~/page
"""


# It stands in for Claude Code, and runs what follows "do: " in its prompt.
CLAUDE = """#!/bin/sh
for prompt; do :; done
case $prompt in "Merge leasehold-merged/"*) prompt="do: git grep -l '^<<<<<<< ' | xargs -r sed -i '/^[<=>]\\{7\\}/d'" ;; esac
eval "$(printf '%s\\n' "$prompt" | sed -n 's/.*do: //p')" >&2
echo '{"type":"result","is_error":false,"session_id":"s-1","result":"Done."}'
"""


def needs_local_queue(test):
    """Marks a test that a client cannot run."""
    test.needs_client = False
    return test


def with_variables(variables):
    return ["env", *map("=".join, (variables or {}).items())]


def leasehold(*arguments, env=None, **options):
    if "input" in options:
        options["stdin"] = None
    return LAPTOP.run(*with_variables(env), "leasehold", *arguments, **options)


def git(*arguments):
    return LAPTOP.output("git", *arguments)


def tip(name):
    return git("rev-parse", "--verify", name)


def refs():
    """The laptop's references, with their commits."""
    return dict(map(str.split, git("for-each-ref", "--format=%(refname) %(objectname)").splitlines()))


def commit(name, content="text\n"):
    """Commits one file on the laptop, and returns the commit."""
    LAPTOP.write(f"app/{name}", content)
    return LAPTOP.output(f"git add {name} && git commit -qm 'Write {name}' && git rev-parse HEAD")


def noise(size):
    """Bytes that no compression shortens."""
    return random.Random(size).randbytes(size)


def checkouts():
    """The box's checkouts, by their paths there."""
    found = (BOX.home / CHECKOUTS).glob("*/.git")
    return sorted(f"/home/bob/{CHECKOUTS}/{path.parent.name}" for path in found)


def in_checkout(line, **options):
    [checkout] = checkouts()
    return BOX.output(f"cd {checkout} && {line}", **options)


def follow_advice(message, number=1, before=""):
    """Runs one of the commands that the message names."""
    return LAPTOP.run(before + message.split("`")[2 * number - 1])


def tasks():
    """Asks the box directly, so it neither needs the link nor fetches anything."""
    return json.loads(BOX.output("leasehold", "list", "--json"))


def names():
    return [task["name"] for task in tasks()]


def show(task):
    return json.loads(BOX.output("leasehold", "show", task, "--json"))


def finish(*selected):
    """Waits on the box, so nothing reaches the laptop."""
    BOX.run("leasehold", "wait", *selected)


def release():
    BOX.write("released", "")


def output(*arguments, **options):
    """Queues a command from the laptop, and returns what it prints."""
    return leasehold("add", "--follow", *arguments, **options).stdout


def work(name, line, *options):
    """Runs a line in a worktree, and waits for its branch."""
    return leasehold("add", "--worktree", "--wait", "--name", name, *options, line)


def browse(link):
    LAPTOP.write("browser", BROWSER, 0o755)
    return LAPTOP.output(f"~/browser {link} && cat ~/page")


def create_release(*targets):
    """Puts a release on the laptop, whose programs only pass on to the tested one. Returns its directory there."""
    version = LAPTOP.output("leasehold --version").split()[1]
    mock_release.create(LAPTOP.home / "release", version, targets, f'exec {PROGRAM} "$@"')
    return "/home/alice/release"


def install_idle_claude():
    """A prompt is refused if its agent is not installed. These tests never let one start."""
    BOX.write(".local/bin/claude", "#!/bin/sh\n", 0o755)


def state():
    """What explains a failure."""
    parts = ["== the box's tasks", BOX.run("leasehold", "list", code=None).stdout]
    for log in BOX.home / STATE / "worker.log", SSHD_LOG:
        with suppress(FileNotFoundError):
            parts += [f"== {log.name}", *log.read_text().splitlines()[-5:]]
    return "\n".join(parts)


class Process:
    """leasehold in the background of the laptop."""

    def __init__(self, *arguments, env=None, stdin=subprocess.DEVNULL):
        self.arguments = arguments
        directory = Path(tempfile.mkdtemp(dir=team.ROOT))
        self.stdout, self.stderr = directory / "stdout", directory / "stderr"
        command = LAPTOP.command(*with_variables(env), "leasehold", *arguments)
        with self.stdout.open("w") as stdout, self.stderr.open("w") as stderr:
            self.process = subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=stderr)

    @property
    def text(self):
        return (self.stdout.read_bytes() + self.stderr.read_bytes()).decode(errors="replace")

    def describe(self):
        return f"leasehold {self.arguments} has the exit code {self.process.poll()}:\n{self.text[-3000:]}"

    def until(self, condition):
        """Fails as soon as the process has ended without meeting the condition."""

        def checked():
            has_ended = self.process.poll() is not None
            value = condition()
            assert value or not has_ended, self.describe()
            return value

        return team.until(checked, self.describe)

    def until_printed(self, text):
        self.until(lambda: text in self.text)

    def ends(self, *codes):
        team.until(lambda: self.process.poll() is not None, self.describe)
        assert self.process.returncode in codes, self.describe()
        return self.process.returncode


class Terminal(Process):
    """leasehold in the foreground of a terminal on the laptop."""

    def __init__(self, *arguments, env=None):
        self.arguments, self.screen = arguments, b""
        self.keyboard, self.device = os.openpty()
        os.fchown(self.device, LAPTOP.uid, LAPTOP.uid)
        fcntl.ioctl(self.device, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 120, 0, 0))
        self.modes = termios.tcgetattr(self.device)
        variables = with_variables({"TERM": "xterm", **(env or {})})
        command = LAPTOP.command("setsid", "--ctty", *variables, "leasehold", *arguments)
        self.process = subprocess.Popen(command, stdin=self.device, stdout=self.device, stderr=self.device)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        while True:
            self.screen += os.read(self.keyboard, 1 << 16)

    @property
    def text(self):
        return self.screen.decode(errors="replace")

    def press(self, keys):
        os.write(self.keyboard, keys.encode())

    def ends(self, *codes):
        code = super().ends(*codes)
        assert termios.tcgetattr(self.device) == self.modes, "the terminal's modes were not restored"
        # Output that is still on its way arrives before this.
        os.write(self.device, b"<ended>")
        team.until(lambda: "<ended>" in self.text, self.describe)
        return code


class PairTest(unittest.TestCase):
    """Starts with a new laptop and box. run.py gives each test its own process for that."""

    binary = None
    has_agents = False
    # Long tests start first, so that the others run while they wait.
    is_long = False
    sshd_settings = ""
    # The host that has the earlier release.
    earlier_on = None

    def setUp(self):
        options = {name: getattr(self, name) for name in ("has_agents", "sshd_settings", "earlier_on")}
        self.link = Pair(self.binary, **options).link

    def init(self, *options, **more):
        return leasehold("init", "--remote", "box", "--check", "true", "--no-try", *options, **more)

    def until_waiting(self, process):
        """Waits until the process runs on the box, and the link has been idle for a second."""
        command = f"^[^ ]*leasehold[^ ]* {' '.join(process.arguments)}$"
        process.until(lambda: BOX.run(f"pgrep -u bob -f '{command}'", code=None).returncode == 0)
        seen, since = None, None

        def is_idle():
            nonlocal seen, since
            if seen != self.link.bytes:
                seen, since = dict(self.link.bytes), time.monotonic()
            return time.monotonic() > since + 1

        process.until(is_idle)

    def assert_no_local_queue(self):
        self.assertEqual(list(LAPTOP.home.rglob("queue.db*")), [])


class RemoteTest(PairTest):
    """Starts after `init --remote box`, with the project file committed."""

    def setUp(self):
        super().setUp()
        self.init()
        LAPTOP.run("git add .leasehold.toml && git commit -m 'Set up leasehold'")
