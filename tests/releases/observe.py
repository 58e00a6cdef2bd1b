"""Runs scripts, keeps what they get, and compares that with the baseline."""

import getpass
import json
import re
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from changelog import Difference
from home import PATIENCE, ROOT, Home

# Fields with sentences for people, which may be reworded.
TEXT = {
    *("detail", "error", "error_detail", "headline", "note", "problem", "reason", "reason_summary"),
    *("status_reason_summary", "summary", "text", "title", "warnings", "what", "why"),
}
# Fields that differ from run to run.
MEASURED = re.compile(r"(.*_)?seconds(_left)?|.*_kib|pid|version|next|cursor|short_id|label")
# A shell sets these, and a worker of its own accord.
UNSTABLE_VARIABLES = {"_", "OLDPWD", "SHLVL", "LEASEHOLD_TASK_MARK"}
PROBE = """#!{python} -IS
import json, os, sys
seen = dict(args=sys.argv[1:], cwd=os.getcwd(), env=dict(os.environ), stdin=sys.stdin.read())
with open("{home}/seen", "a") as file:
    file.write(json.dumps(seen) + "\\n")
print(*sys.argv[1:])
sys.exit(int(os.environ.get("EXIT", 0)))
"""
# It plays a recording, and reports what does not depend on the agent's own flags.
AGENT = """#!/bin/sh
for prompt; do :; done
model=$(printf '%s\\n' "$@" | sed -n '/^--model$/{{n;p}}; s/^--model=//p')
probe "$prompt" "$model" "$(printf '%s\\n' "$@" | grep -c '^--resume')" >/dev/null </dev/null
case $prompt in Write*) echo new >new.txt ;; esac
cat {recording}
"""


def names_in(script: str) -> list[str]:
    """The options that a shell script gives to leasehold, or else its verbs."""
    calls = re.findall(r"leasehold (\w+)(.*?)(?= -- |[;|\n]|$)", script)
    options = {option for _, words in calls for option in re.findall(r"(?<= )--[a-z-]+", words)}
    return sorted(options - {"--json"} or {verb for verb, _ in calls})


class Session(Home):
    """A home in which each step of a script is kept under its name. Tasks run `probe`, which notes what it was given."""

    def __init__(self, program: str | Path) -> None:
        super().__init__(program)
        self.steps: dict[str, Any] = {}
        self.job = self.path / "job"
        (self.job / "sub dir").mkdir(parents=True)
        recording = ROOT / "tests/agents/recordings/claude/work.stdout"
        (self.path / "bin/claude").unlink()
        for name, text in (("probe", PROBE), ("claude", AGENT)):
            file = self.path / "bin" / name
            file.write_text(text.format(python=sys.executable, home=self.path, recording=recording))
            file.chmod(0o755)
        self.env |= {
            "LEASEHOLD_ALLOW_COMMANDS": "probe,sh,claude",
            "PYTHONPATH": str(ROOT / "python"),
            "PYTHONDONTWRITEBYTECODE": "1",
            "LANG": "C.UTF-8",
            "TZ": "UTC",
        }

    def keep(self, step: str, names: list[str], value: Any) -> None:
        """`names` are the parts of the interface that the step uses."""
        assert names and step not in self.steps, step
        self.steps[step] = {"names": names, "got": self.stable(value)}

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["bash", "-c", script],
            env=self.env,
            cwd=self.job,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE,
            check=False,
        )

    def prepare(self, script: str) -> None:
        done = self.shell(f"set -e\n{script}")
        assert done.returncode == 0, done

    def exits(self, step: str, script: str) -> None:
        """Keeps the exit code."""
        self.keep(step, names_in(script), {"exit": self.shell(script).returncode})

    def prints(self, step: str, script: str, names: list[str] | None = None) -> None:
        """Keeps the exit code and the standard output, which is JSON or other data."""
        done = self.shell(script)
        try:
            output = {"json": json.loads(done.stdout)}
        except ValueError:
            output = {"out": done.stdout.splitlines()}
        self.keep(step, names or names_in(script), {"exit": done.returncode, **output})

    def runs(self, step: str, script: str, names: list[str] | None = None) -> None:
        """Keeps the exit code and what the tasks receive."""
        code = self.shell(script).returncode
        self.work()
        self.keep(step, names or names_in(script), {"exit": code, "tasks": self.received()})

    def work(self) -> None:
        self.prepare("WORKER_ONLY=1 leasehold worker --until-empty --concurrency 1 --tick 1s --log error")

    def received(self) -> list[Any]:
        """What the probes have received since the last call. The environment is that of the script, plus and minus `env`."""
        file = self.path / "seen"
        seen = [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []
        file.unlink(missing_ok=True)
        for one in seen:
            names = (one["env"].keys() | self.env.keys()) - UNSTABLE_VARIABLES
            one["env"] = {it: one["env"].get(it) for it in names if one["env"].get(it) != self.env.get(it)}
        return seen

    def stable(self, value: Any, field: str = "") -> Any:
        """Replaces ids, times, measurements and sentences by stand-ins."""
        if value is None or isinstance(value, bool):
            return value
        if isinstance(value, dict):
            return {name: self.stable(item, name) for name, item in sorted(value.items())}
        if field in TEXT or MEASURED.fullmatch(field):
            return "<text>" if isinstance(value, (str, list)) else "<number>"
        if isinstance(value, list):
            return [self.stable(item) for item in value]
        if not isinstance(value, str):
            return "<time>" if value > 1e9 else value
        host = re.escape(socket.gethostname())
        for pattern, stand_in in (
            (re.escape(str(self.path)), "~"),
            # The Python module passes on the prefix of its interpreter.
            (rf"^{re.escape(sys.prefix)}$", "/usr"),
            (rf"\b({re.escape(getpass.getuser())}@)?{host}\b", "<host>"),
            (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "<id>"),
            (r"\d{4}-\d\d-\d\dT[\d:.]+(Z|\+00:00)|\b1\d{9}\.\d+", "<time>"),
            (r"(?<![0-9a-z])[0-9a-f]{8,}(?![0-9a-z])", "<hex>"),
        ):
            value = re.sub(pattern, stand_in, value)
        return value


def changes(old: Any, new: Any, path: str, names: list[str]) -> Iterator[Difference]:
    """JSON may gain fields, and a task variables of ours. A field or a variable is named itself, and all else by its step."""
    if isinstance(old, dict) and isinstance(new, dict):
        is_environment = bool(re.search(r"\.tasks\.\d+\.env$", path))
        has_own_names = is_environment or re.search(r"\.(json|ended|result)\b", path)
        added = {name for name in new if is_environment and not name.startswith("LEASEHOLD_")}
        unset = {name for name in old if is_environment and name.startswith("LEASEHOLD_") and old[name] is None}
        for name in sorted(old.keys() - unset | added):
            values = old.get(name, "<absent>"), new.get(name, "<absent>")
            yield from changes(*values, f"{path}.{name}", [name] if has_own_names else names)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from changes(*pair, f"{path}.{index}", names)
    elif (type(old) is bool, old) != (type(new) is bool, new):
        yield Difference(names, f"{path} was {json.dumps(old):.200}, and is {json.dumps(new):.200}")


def step_differences(old: dict[str, Any], new: dict[str, Any]) -> Iterator[Difference]:
    for step, kept in old.items():
        yield from changes(kept["got"], new.get(step, {}).get("got", "<absent>"), step, kept["names"])
