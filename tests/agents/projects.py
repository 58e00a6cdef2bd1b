"""Real agents on the real projects that `.ci/projects` has installed in $PROJECTS."""

import os
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from real import committed, requests, run, show

PROJECTS = Path(os.environ["PROJECTS"])
MARK = "BROKEN_ON_PURPOSE"


def users_files():
    find = "find . -name .git -prune -o -name __pycache__ -prune -o ! -type d -printf '%p %s %T@ %n\\n'"
    return subprocess.check_output(find, shell=True)


class ProjectTest(unittest.TestCase):
    def edit(self, project, agent, source, harmless, breaking):
        """The agent's own test run and the check both pass a harmless edit, and fail a breaking one."""
        os.chdir(PROJECTS / project)
        test = run("init").split("`")[1]
        before = users_files()
        for name, line, status in [("good", harmless, "completed"), ("broken", breaking, "failed")]:
            prompt = f"script: shell echo '{line}' >>{source} ;; shell {test} >/dev/null 2>&1; echo exit-$?"
            run("agent", agent, "--name", name, "--max-failures", "1", prompt)
            run("worker", "--until-empty", "--log", "error")
            task = show(name)
            self.assertEqual((task["status"], task["needs_attention"]), (status, False), task)
            self.assertRegex(str(requests()[-1]), "exit-0" if name == "good" else "exit-[1-9]")
            self.assertEqual(MARK in str(task["error_detail"]), name == "broken")
            self.assertEqual((committed(name), task["worktree"]["state"]), ([source], "removed"))
        self.assertEqual(users_files(), before)

    def test_python(self):
        venv = PROJECTS / "python/.venv"
        with mock.patch.dict(os.environ, VIRTUAL_ENV=str(venv), PATH=f"{venv}/bin:{os.environ['PATH']}"):
            self.edit("python", "codex", "src/itsdangerous/signer.py", "# A remark.", MARK)

    def test_node(self):
        self.edit("node", "claude", "index.js", "// A remark.", MARK)

    def test_cargo(self):
        with mock.patch.dict(os.environ, CARGO_HOME=str(PROJECTS / "cargo-home")):
            self.edit("cargo", "claude", "src/lib.rs", "// A remark.", MARK)


unittest.main(verbosity=2)
