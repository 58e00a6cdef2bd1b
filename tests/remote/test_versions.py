"""A laptop and a box work together if one of them has release 0.11.0. `.ci/upgrades` runs this."""

import json
import re

from pair import BOX, LAPTOP, team
from support import (
    CLAUDE,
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
    show,
    tasks,
    work,
)


def noted(name):
    """A line that waits for `release`, and notes each start and end in a file on the box."""
    return f"echo start >>~/{name}; {HOLD}; echo end >>~/{name}"


def running_worker():
    [worker] = [it for it in json.loads(leasehold("workers", "--json").stdout) if not it["left_at"]]
    return worker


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

    def test_an_open_night_with_a_discard_and_a_repair_continues(self):
        BOX.write(".local/bin/claude", CLAUDE, 0o755)
        commit("log")
        work("first", "echo first >>log", "--merge", "--squash")
        leasehold("agent", "claude", "--wait", "--merge", "--name", "repaired", "do: echo repaired >>log")
        for name in ("unwanted", "last"):
            work(name, f"touch {name}", "--stack")
        git("branch", "request", MERGED)
        leasehold("discard", "--wait", "unwanted")

        leasehold("init", "--remote", "box", "--install", "--no-try")
        work("new", "touch new", "--stack")
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), ["last", "log", "new"])
        self.assertEqual(git("show", f"{MERGED}:log").split(), ["text", "repaired", "first"])
        git("merge", "--squash", "request")
        git("commit", "-m", "Night")
        leasehold("diff", "--merged", "--verify")
        self.assertEqual(git("diff", "--name-only", "main", MERGED), "new")

    def test_running_tasks_and_open_results_survive_its_upgrade(self):
        BOX.write(".local/bin/claude", CLAUDE, 0o755)
        # The program is a link, whose target outlives the upgrade.
        BOX.run("leasehold restart --concurrency 8")
        work("merged", "touch merged", "--merge")
        work("wanted", "touch wanted")
        work("unwanted", "touch unwanted")
        work("merging", "touch merging", "--check", f"! rm ~/once || {{ {noted('merge')}; }}")
        leasehold("agent", "claude", "--wait", "--name", "asked", "do: echo one >answer")
        results = ("merged", "wanted", "unwanted", "merging", "asked")
        diffs = {name: leasehold("diff", name).stdout for name in results}
        BOX.write("once", "")
        leasehold("merge", "merging")
        leasehold("add", "--name", "command", noted("command"))
        leasehold("add", "--name", "rows", "--each", "n=1,2", "--max-parallel", "1", noted("row{n}"))
        leasehold("agent", "claude", "--name", "working", f"do: echo before >work; {noted('agent')}; echo after >>work")
        holds = ["merge", "command", "row1", "agent"]
        team.until(lambda: all((BOX.home / name).exists() for name in holds))
        before = {task["id"]: task["status"] for task in tasks()}
        old = running_worker()

        leasehold("init", "--remote", "box", "--install", "--no-try")
        new = running_worker()
        self.assertNotEqual(new["worker_id"], old["worker_id"])
        self.assertEqual(f"leasehold {new['version']}", LAPTOP.output("leasehold --version"))
        self.assertEqual({task["id"]: task["status"] for task in tasks()}, before)
        self.assertEqual({name: leasehold("diff", name).stdout for name in results}, diffs)
        release()
        leasehold("wait", "command", "rows", "working", "merging")
        self.assertEqual({show(task)["lease_attempts"] for task in before}, {1})
        for name in (*holds, "row2"):
            self.assertEqual((BOX.home / name).read_text(), "start\nend\n", name)

        leasehold("reply", "--wait", "asked", "--name", "again", "do: echo two >>answer")
        leasehold("merge", "--wait", "wanted", "working", "again")
        leasehold("discard", "--wait", "unwanted", "merged")
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), ["answer", "merging", "wanted", "work"])
        self.assertEqual(git("show", f"{MERGED}:answer", f"{MERGED}:work").split(), ["one", "two", "before", "after"])
        self.assertEqual(git("branch", "--list", "leasehold/unwanted"), "")
