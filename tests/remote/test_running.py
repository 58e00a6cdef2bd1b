"""Unfinished tasks keep the files of the checkout in which they run."""

import json
import re
import subprocess

from pair import BOX, LAPTOP
from support import (
    CLAUDE,
    HOLD,
    Process,
    RemoteTest,
    browse,
    commit,
    finish,
    git,
    in_checkout,
    leasehold,
    names,
    output,
    release,
    show,
    tip,
)


def start_sweep():
    """Returns its commit."""
    first = commit("train.sh", f"{HOLD}; echo old >>~/ran\n")
    leasehold("add", "--name", "sweep", "--max-parallel", "1", "--each", "seed=1..3", "sh train.sh {seed}")
    return first


def codes():
    """What each row has run."""
    release()
    finish("sweep")
    return BOX.output("cat ran").split()


class RunningTest(RemoteTest):
    def setUp(self):
        super().setUp()
        BOX.write(".local/bin/claude", CLAUDE, 0o755)
        leasehold("parallel", "4")

    def test_a_sweep_runs_on_one_commit_whatever_the_laptop_does(self):
        first = start_sweep()
        commit("train.sh", "echo main >>~/ran\n")
        leasehold("report")
        leasehold("agent", "claude", "--name", "on-main", "--merge", "--wait", "do: cp train.sh copy")
        self.assertEqual(git("show", "leasehold-merged/main:copy"), "echo main >>~/ran")

        git("switch", "-c", "idea")
        commit("train.sh", "echo idea >>~/ran\n")
        dashboard = Process("open", "--no-browser", "sweep")
        dashboard.until_printed("/sign-in/")
        self.assertIn("sweep", browse(re.search(r"http://\S+/sign-in/\S+", dashboard.text)[0]))
        LAPTOP.write("app/TODO.md", "- do: cp train.sh listed\n")
        self.assertIn("It starts on box from idea", leasehold("todo", "--wait").stderr)
        self.assertEqual(git("show", "leasehold-merged/idea:listed"), "echo idea >>~/ran")
        for command in [
            "reply on-main --wait 'do: touch more'",
            "edit sweep --max-parallel 1",
            "add --dry-run true",
            "schedule add nightly @daily true",
            "init --remote box --no-try",
            "show sweep",
            "doctor",
        ]:
            LAPTOP.run(f"leasehold {command}", code=None if command == "doctor" else 0)
            self.assertEqual(in_checkout("git rev-parse HEAD && git status --porcelain"), first, command)
        leasehold("add", "./missing.sh", code=1)

        self.assertEqual(codes(), ["old"] * 3)
        rows = json.loads(leasehold("list", "sweep", "--json").stdout)
        self.assertEqual(set(re.findall(r'"commit": "(\w+)"', json.dumps(rows))), {first})
        leasehold("report")
        self.assertEqual(in_checkout("git rev-parse HEAD && git branch --show-current").split(), [tip("idea"), "idea"])

    def test_a_sweep_outlives_its_branch(self):
        git("switch", "-c", "idea")
        first = start_sweep()
        for change in "git branch -m renamed", "git switch main && git branch -D renamed":
            for look in "show sweep", "add --worktree true":
                LAPTOP.run(f"{change} && leasehold {look}")
                self.assertEqual(in_checkout("git rev-parse HEAD && git status --porcelain"), first)
                change = "true"
        self.assertEqual(codes(), ["old"] * 3)
        self.assertEqual(output("git rev-parse HEAD").strip(), tip("main"))

    def test_a_worktree_gets_the_new_program_project_file_and_base(self):
        start_sweep()
        LAPTOP.write("app/new/run.sh", "#!/bin/sh\ngit rev-parse HEAD\n", 0o755)
        LAPTOP.run("git add new && git commit -m new")
        for base in "HEAD", "HEAD~1":
            self.assertEqual(output("--worktree", "--base", base, "git rev-parse HEAD").strip(), tip(base))
        submit = LAPTOP.run("cd new && leasehold add --worktree --follow ./run.sh")
        self.assertEqual(submit.stdout.strip(), tip("HEAD"))
        self.assertNotIn("box has no", submit.stderr)

        LAPTOP.write("app/.leasehold.toml", 'check = "echo new >/home/bob/checked"\n')
        self.assertIn("approve", leasehold("agent", "claude", "do: touch a", code=1).stderr)
        leasehold("init", "--trust")
        leasehold("agent", "claude", "--wait", "do: touch a")
        self.assertEqual(BOX.output("cat checked"), "new")
        self.assertEqual(in_checkout("git status --porcelain"), "")

    def test_an_ignored_file_stays_and_a_worktree_task_is_told(self):
        LAPTOP.write("app/.env", "old\n")
        commit(".worktreeinclude", ".env\n")
        start_sweep()
        LAPTOP.write("app/.env", "new\n")
        self.assertIn("your changes to .env", leasehold("add", "--worktree", "true").stderr)
        self.assertEqual(in_checkout("cat .env"), "old")
        self.assertEqual(output("cat .env"), "new\n")

    def test_each_way_to_queue_a_task_for_the_checkout_moves_it_and_says_so(self):
        leasehold("add", "--name", "failed", "--wait", "false", code=1)
        leasehold("schedule", "add", "nightly", "@yearly", "true")
        leasehold("add", "--name", "held", "--after", "1h", "true")
        for number, command in enumerate(
            [
                "add true",
                "add --each n=1..2 true {n}",
                "add --name rows --append --each n=1..2 true {n}",
                "add --from - <<<true",
                "agent claude --access read 'do: true'",
                "retry failed",
                "schedule run nightly",
            ]
        ):
            new = commit("notes.txt", f"{number}\n")
            self.assertIn(f"to {new[:7]}, also for", LAPTOP.run("bash", "-c", f"leasehold {command}").stderr, command)
            self.assertEqual(in_checkout("git rev-parse HEAD"), new, command)
        before = tip("HEAD")
        commit("notes.txt", "later\n")
        LAPTOP.run("leasehold add --name rows --append --each n=1..2 true {n}")
        self.assertEqual(in_checkout("git rev-parse HEAD"), before)

    def test_an_obstacle_to_that_move_queues_nothing(self):
        leasehold("add", "--name", "held", "--after", "1h", "true")
        in_checkout("echo box >notes.txt")
        commit("notes.txt", "laptop\n")
        self.assertIn("would overwrite", leasehold("add", "--name", "refused", "true", code=1).stderr)
        self.assertEqual(names(), ["held"])

    def test_mcp_moves_the_checkout_only_for_a_task_in_it(self):
        leasehold("restart", "--allow-command", "true")
        first = start_sweep()
        mcp = Process("mcp", "--allow-command", "true", stdin=subprocess.PIPE)

        def call(number, method, **params):
            line = json.dumps({"jsonrpc": "2.0", "id": number, "method": method, "params": params})
            mcp.process.stdin.write(f"{line}\n".encode())
            mcp.process.stdin.flush()
            mcp.until_printed(f'"id":{number}')

        client = {"name": "test", "version": "1"}
        call(1, "initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo=client)
        new = commit("notes.txt", "second\n")
        call(2, "tools/call", name="submit", arguments={"name": "apart", "command": ["true"], "worktree": True})
        finish("apart")
        self.assertEqual((show("apart")["worktree"]["base"], in_checkout("git rev-parse HEAD")), (new, first))
        call(3, "tools/call", name="submit", arguments={"command": ["true"]})
        self.assertEqual(in_checkout("git rev-parse HEAD"), new)
