"""A laptop and a box work together if one of them has an earlier release. `.ci/upgrades` runs this."""

import re
from pathlib import Path

from pair import BOX, LAPTOP
from support import (
    HOLD,
    MERGED,
    Process,
    RemoteTest,
    browse,
    commit,
    git,
    in_checkout,
    leasehold,
    output,
    release,
    tip,
    work,
)


class Story:
    is_long = True

    def test_a_night_works(self):
        LAPTOP.write("app/rows", "a\nb\n")
        leasehold("add", "--name", "rows", "--wait", "--each", "rows", "echo {line}")
        commit("new")
        self.assertEqual(output("cat new"), "text\n")
        leasehold("add", "--merge", "--name", "held", f"{HOLD}; cp new copy")
        wait = Process("wait", "held")
        self.until_waiting(wait)
        self.link.go_stale()
        release()
        wait.ends(0)
        self.assertIn(f"git merge {MERGED}", leasehold("report").stdout)
        dashboard = Process("open", "--no-browser", "held")
        dashboard.until_printed("/sign-in/")
        self.assertIn("held", browse(re.search(r"http://\S+/sign-in/\S+", dashboard.text)[0]))
        git("merge", MERGED)
        self.assertEqual(git("show", "HEAD:copy"), "text")


class EarlierLaptopTest(Story, RemoteTest):
    earlier_on = LAPTOP

    def test_its_commands_leave_running_work_alone(self):
        leasehold("add", "--name", "held", HOLD)
        before = in_checkout("git rev-parse HEAD")
        commit("new")
        leasehold("report")
        work("one", "cp new copy")
        self.assertEqual(in_checkout("git rev-parse HEAD"), before)


class EarlierBoxTest(Story, RemoteTest):
    earlier_on = BOX

    def test_new_commands_name_the_upgrade_and_work_after_it(self):
        work("one", "touch one", "--merge")
        LAPTOP.run("git clone -q . ~/second")
        adopt = "cd ~/second && leasehold init --remote box --trust --no-try --adopt"
        self.assertIn("--install", leasehold("fetch", code=2).stderr)
        self.assertIn("--install", LAPTOP.run(adopt, code=1).stderr)

        BOX.run("leasehold stop")
        BOX.write(".local/bin/leasehold", Path(self.binary).read_bytes(), 0o755)
        LAPTOP.run(f"{adopt} && leasehold report")
        self.assertEqual(LAPTOP.output(f"git -C ~/second rev-parse {MERGED}"), tip(MERGED))
        work("two", "touch two", "--merge")
