"""Ten prompts on a real project, processes that are killed all night, and one tested branch in the morning."""

import contextlib
import http.server
import json
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from real import RepositoryTest, git, run, show

SEED = 71
WORKER = ["leasehold", "worker", "-j", "4", "--until-empty", "--log", "warn"]
MERGED = "leasehold-merged/main"
PACKAGE = "src/itsdangerous"
# `gate STEP KEY PID` waits once per step and key, until a worker has been killed, and perhaps that process.
GATE = """#!/bin/sh
mkdir "$0-$1-$2" 2>/dev/null || exit 0
touch "$0.$1.$3.$$"
while test -e "$0.$1.$3.$$"; do sleep 0.05; done
"""
GIT = f"""#!/bin/sh
for last; do :; done
case " $* " in
*" merge-tree "*) test -z "$(git branch --points-at "$last" "leasehold/*" --list)" || gate merge "$last" 0 ;;
*" update-ref "*" refs/heads/{MERGED} "*)
    gate before-update "$LEASEHOLD_TASK_ID" $PPID
    kill -0 $PPID && {shutil.which("git")} "$@" && exec gate after-update "$LEASEHOLD_TASK_ID" $PPID
    exit 1 ;;
esac
exec {shutil.which("git")} "$@"
"""
# Only a merge has a detached HEAD and no changes. pytest imports all tests, and runs those of the renamed function.
CHECK = """#!/bin/sh -e
git symbolic-ref -q HEAD || test -n "$(git status --porcelain)" || gate check "$LEASEHOLD_TASK_ID" $$
pytest -q --assert=plain -k encoding
git rev-parse HEAD >>"$0-passed"
"""
KEEP_BOTH = "sed -i -e '/^<<<<<<< /d' -e '/^=======$/d' -e '/^>>>>>>> /d' CHANGES.rst"
RENAME = "sed -i s/int_to_bytes/pack_int/ src/itsdangerous/*.py tests/test_itsdangerous/*.py"
USE = "echo 'from itsdangerous.encoding import int_to_bytes' >tests/test_itsdangerous/test_new.py"
# Either task of a pair may come second, so both have the same repair, or none.
PROMPTS = {
    "stubborn.1": "shell echo stubborn.1 >>README.md",
    "stubborn.2": "shell echo stubborn.2 >>README.md",
    "clean.1": "write clean.1",
    "clean.2": f"shell echo '# A remark.' >>{PACKAGE}/signer.py",
    "clean.3": "shell test -f .env && echo hello >clean.3",
    "text.1": f"shell echo one >>CHANGES.rst\nrepair: shell {KEEP_BOTH}",
    "text.2": f"shell echo two >>CHANGES.rst\nrepair: shell {KEEP_BOTH}",
    "renames": f"shell {RENAME}\nrepair: shell {RENAME}",
    "uses": f"shell {USE}\nrepair: shell {RENAME}",
    "asks": r"write asks ;; say Which format?\nOUTCOME: question",
}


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
    files = [*git("ls-files").splitlines(), ".env", ".git/HEAD", ".git/config", ".git/index"]
    return git("rev-parse", "main"), git("ls-files", "--others"), {file: Path(file).read_bytes() for file in files}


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
        chance, steps, end = random.Random(SEED), [], time.monotonic() + 600
        while time.monotonic() < end:
            with subprocess.Popen(WORKER, env=env) as worker:
                while not (waiting := list(self.root.glob("bin/gate.*"))) and time.monotonic() < end:
                    try:
                        self.assertEqual(worker.wait(chance.uniform(0.05, 0.3)), 0)
                    except subprocess.TimeoutExpired:
                        continue
                    return steps
                worker.kill()
            for gate in waiting:
                _, step, victim, _ = gate.name.split(".")
                if int(victim) and (step not in steps or chance.random() < 0.25):
                    # The git of a runner that was killed before the update may still reach the next gate.
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(victim), signal.SIGKILL)
                steps.append(step)
                gate.unlink()
        self.fail(run("list"))

    def test_ten_agents_leave_one_tested_branch_while_processes_are_killed(self):
        project, programs = Path(os.environ["PROJECTS"], "python"), self.root / "bin"
        programs.mkdir()
        for name, text in {"gate": GATE, "git": GIT, "check": CHECK}.items():
            (programs / name).write_text(text)
            (programs / name).chmod(0o755)
        os.chdir(project)
        Path(".env").write_text("KEY=secret\n")
        Path(".worktreeinclude").write_text(".env\n")
        Path(".git/info/exclude").write_text(".env\n")
        Path("README.md").write_text("the user's unfinished edit\n")
        before, receiver = checkout(), self.receiver()
        config = self.root / "config.toml"
        url = f"slack+http://127.0.0.1:{receiver.server_port}/services/T/B/x"
        config.write_text(f'[worker]\nnotify = "{url}"\nnotify_timeout = "2s"\n')
        path = f"{project}/.venv/bin:{programs}:{os.environ['PATH']}"
        shell = {**os.environ, "VIRTUAL_ENV": f"{project}/.venv", "PATH": path, "PYTHONDONTWRITEBYTECODE": "1"}

        for (name, prompt), agent in zip(PROMPTS.items(), ["claude", "codex"] * 5, strict=True):
            run("agent", agent, "--name", name, "--merge", "--check", "check", f"script: {prompt}", env=shell)
        steps = self.night({**os.environ, "LEASEHOLD_CONFIG": str(config)})

        trailers = git("log", "--format=%(trailers:key=Leasehold-Merge)", f"main..{MERGED}").splitlines()
        names = [line.split()[-1] for line in trailers if line]
        first, never = sorted(["stubborn.1", "stubborn.2"], key=lambda name: name not in names)
        self.assertCountEqual(names, [name for name in PROMPTS if name not in (never, "asks")], run("report"))
        self.assertEqual(set(steps), {"merge", "check", "before-update", "after-update"})
        tips = git("rev-list", "--walk-reflogs", MERGED).split()
        self.assertEqual(len(tips), 8)
        self.assertLessEqual(set(tips), set((programs / "check-passed").read_text().split()))
        added = [line[1:] for line in git("diff", "main", MERGED).splitlines() if line.startswith("+")]
        lines = [first, "one", "two", "# A remark.", "hello", never]
        self.assertEqual([added.count(line) for line in lines], [1, 1, 1, 1, 2, 0])
        self.assertIn("pack_int", git("show", f"{MERGED}:tests/test_itsdangerous/test_new.py"))
        self.assertEqual(sorted(show(name)["result"]["repairs"] for name in PROMPTS), [0] * 7 + [1, 1, 2])
        self.assertEqual(checkout(), before)
        self.assertEqual(list(self.root.glob("**/worktrees/*")), [])
        [message] = receiver.received.values()
        for part in ["8 ready, 2 need you", f"git merge {MERGED}", "Which format?", "still conflicts"]:
            self.assertIn(part, message)
        self.assertEqual(len(json.loads(run("notifications", "--json"))), 1)
        run("verify")

    def test_the_second_night_pays_only_for_the_new_item(self):
        todo = self.root / "TODO.md"
        identity = ["-c", "user.name=user", "-c", "user.email=user@example.com"]

        def night(agent, *items):
            todo.write_text("".join(f"{item}\n" for item in items))
            options = ["--name", agent, "--merge", "--squash", "--check", "true", "--append", "--each", str(todo)]
            run("agent", agent, *options, "{line}")
            subprocess.run(WORKER, check=True)
            return git("log", "--format=%s", f"main..{MERGED}").splitlines()

        for agent in ["claude", "codex"]:
            first = rf"script: shell seq 5 >{agent}.1 ;; say COMMIT SUBJECT: Count to five\n\nIt counts.\nOUTCOME: done"
            second = f"script: write {agent}.2"
            self.assertEqual(night(agent, f"- [ ] {first}"), ["Count to five"])
            monday = show(f"{agent}.1")
            git(*identity, "merge", "--squash", MERGED)
            Path(f"{agent}.1").write_text("1\n2\nthree\n4\n5\n")
            git(*identity, "commit", "-am", "Count, with a correction")

            self.assertEqual(night(agent, f"* {second}", f"* {first}"), [second])
            self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), [f"{agent}.2"])
            tuesday = show(f"{agent}.1")
            self.assertEqual((tuesday["id"], tuesday["result"]["state"]), (monday["id"], "taken"))
            self.assertEqual(show(agent)["counts"]["total"], 2)
            git("merge", MERGED)
