"""The README's story for two nights and two clones, with the real agents on the Python project in $PROJECTS."""

import json
import os
import shutil
from collections import Counter
from pathlib import Path

from link import DOWN
from pair import BOX, LAPTOP, PROGRAM, team
from support import (
    APP,
    HOLD,
    MERGED,
    PairTest,
    Process,
    finish,
    git,
    in_checkout,
    leasehold,
    names,
    refs,
    release,
    show,
    tasks,
    tip,
)

# The laptop's shell has a key, which would win over the box's subscription if it travelled.
WITH_KEY = f'#!/bin/sh\nANTHROPIC_API_KEY=dummy-laptop exec {PROGRAM} "$@"\n'
SIGNER = "src/itsdangerous/signer.py"
EVENING = ("agent", "claude", "--name", "todo", "--merge", "--append", "--each", "TODO.md", "{line}")
KEEP_BOTH = "sed -i -e '/^<<<<<<< /d' -e '/^=======$/d' -e '/^>>>>>>> /d' CHANGES.rst"

REMARK = f"shell echo '# A remark.' >>{SIGNER}"
QUESTION = r"say Keep the old name?\nOUTCOME: question"
# Large enough for a cut to fall into its fetch.
SAMPLE = f"shell {HOLD}; head -c 600000 /dev/urandom >sample.bin"
ANSWER = "shell echo 'The old name stays.' >>README.md"
CLAUDE_NOTE = "shell cat sample.bin mine.txt >copy.bin && echo 'From Claude Code.' >>CHANGES.rst"
CODEX_NOTE = f"shell {HOLD}; echo 'From Codex.' >>CHANGES.rst"
REPAIR = f"shell {KEEP_BOTH}"


def paid_runs():
    """How often the model was asked for each first step, which is once for each start of an agent."""
    return Counter(request["step"] for request in requests() if request["number"] == 0)


def requests():
    return [json.loads(line) for line in (team.MODEL / "requests.jsonl").read_text().split("\n")[:-1]]


def plan(*steps):
    LAPTOP.append("app/TODO.md", "".join(f"- script: {step}\n" for step in steps))
    LAPTOP.run("git add . && git commit -m 'Plan the night'")


class StoryTest(PairTest):
    has_agents = is_long = True

    def setUp(self):
        super().setUp()
        projects = Path(os.environ["PROJECTS"])
        shutil.rmtree(APP)
        shutil.copytree(projects / "python", APP, symlinks=True)
        team.run("chown", "-R", f"{LAPTOP.uid}:{LAPTOP.uid}", APP)
        # A virtual environment has its own path in several files.
        origin = Path(next(APP.glob(".venv/lib/*/*/itsdangerous.pth")).read_text()).parent
        LAPTOP.run(f"grep -rIlFZ {origin} .venv | xargs -0 sed -i 's|{origin}|/home/alice/app|g'")
        # The box has none of the project's packages. This directory stands in for its package index.
        shutil.copytree(projects / "wheels", BOX.home / "index")
        BOX.write(".config/pip/pip.conf", "[global]\nno-index = true\nfind-links = /home/bob/index\n")
        (team.MODEL / "usage.json").write_text('{"five_hour": {"percent": 23}, "seven_day": {"percent": 41}}')
        LAPTOP.write(".local/bin/leasehold", WITH_KEY, 0o755)

    def test_two_nights_end_with_the_merged_branch_on_the_laptop(self):
        self.first_night()
        self.first_morning()
        self.clone_again()
        self.second_night()
        self.second_morning()

        steps = [REMARK, QUESTION, SAMPLE, ANSWER, CLAUDE_NOTE, CODEX_NOTE, REPAIR]
        self.assertEqual(paid_runs(), Counter(steps))
        keys = {request["key"] for request in requests()}
        self.assertEqual(keys, {"Bearer dummy-subscription", "Bearer dummy-openai"})
        self.assertEqual({task["lease_attempts"] for task in tasks()}, {1})
        self.assertEqual(git("status", "--porcelain", "--ignored"), "!! .venv/")
        git("fsck", "--strict")
        leasehold("verify")
        self.assert_no_local_queue()

    def first_night(self):
        init = leasehold("init", "--remote", "box", "--install")
        self.assertRegex((APP / ".leasehold.toml").read_text(), r'(?m)^check = ".*pytest', init)
        leasehold("limit", "set", "claude", "3", "--reserve", "20%")
        plan(REMARK, QUESTION, SAMPLE)
        self.link.cut_when(tasks, returns=True)
        leasehold(*EVENING)
        self.assertEqual(self.link.faults, 1)
        leasehold("start")
        self.assertCountEqual([name for name in names() if ":" not in name], ["todo.1", "todo.2", "todo.3"])

        # The lid closes, and the box works alone.
        self.link.cut()
        release()
        finish("todo.1", "todo.3")
        BOX.run("leasehold wait todo.2", code=1)
        (BOX.home / "released").unlink()
        self.link.restore()

    def first_morning(self):
        self.assertNotIn(show("todo.3")["worktree"]["head"], refs().values())
        faults = self.link.faults
        self.link.cut_after(300_000, DOWN, returns=True)
        report = leasehold("report").stdout
        self.assertEqual(self.link.faults, faults + 1)
        for part in "2 ready, 1 needs you", "Keep the old name?", f"git merge {MERGED}", "41%":
            self.assertIn(part, report)
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), ["sample.bin", SIGNER])
        self.assertIn("+# A remark.", leasehold("diff", "todo.1").stdout)

        # The reply must bring the box the user's rewritten base.
        git("commit", "--amend", "-m", "Plan the first night")
        session = show("todo.2")["session_id"]
        leasehold("reply", "todo.2", f"script: {ANSWER}")
        self.assertEqual(in_checkout("git rev-parse main"), tip("main"))
        leasehold("wait", "todo.2")
        self.assertEqual(show("todo.2")["session_id"], session)
        git("merge", "--ff-only", MERGED)
        self.assertEqual((APP / SIGNER).read_text().count("# A remark."), 1)
        self.assertEqual((APP / "README.md").read_text().count("The old name stays."), 1)
        leasehold("discard", "--merged")
        self.assertEqual([name for name in refs() if name.startswith("refs/heads/leasehold/")], [])

    def clone_again(self):
        LAPTOP.run("cd ~ && mv app lost && git clone -q lost app && mv lost/.venv app && rm -rf lost")
        leasehold("init", "--remote", "box", "--adopt", "--trust", "--no-try")

    def second_night(self):
        LAPTOP.write("app/mine.txt", "from the day\n")
        plan(CLAUDE_NOTE)
        leasehold(*EVENING)
        self.assertEqual(show("todo")["counts"]["total"], 4)
        # It ends after todo.4 has been merged, so it conflicts.
        leasehold("agent", "codex", "--name", "notes", "--merge", f"script: {CODEX_NOTE}\nrepair: {REPAIR}")

    def second_morning(self):
        wait = Process("wait", "todo.4", "notes")
        self.until_waiting(wait)
        self.link.cut()
        finish("todo.4")
        release()
        finish("notes")
        self.link.restore()
        wait.ends(0)

        git("merge", "--ff-only", MERGED)
        self.assertEqual(tip("main"), in_checkout(f"git rev-parse {MERGED}"))
        self.assertEqual(show("notes")["result"]["repairs"], 1)
        notes = (APP / "CHANGES.rst").read_text().splitlines()[-2:]
        self.assertCountEqual(notes, ["From Claude Code.", "From Codex."])
        self.assertTrue(
            (APP / "copy.bin").read_bytes() == (APP / "sample.bin").read_bytes() + b"from the day\n"
        )
        self.assertEqual(set(git("log", "--format=%an", "main", "^:/^start").split()), {"Alice"})
        self.assertRegex(leasehold("show", "merge:notes").stdout, "check passed|checks? pass")
