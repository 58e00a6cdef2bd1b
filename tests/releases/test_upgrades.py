"""Upgrades from the real programs of earlier releases, while their tasks are running. `.ci/upgrades` builds them."""

import functools
import json
import os
import shlex
import sys
import tempfile
import unittest
from pathlib import Path

from home import ENGINES, ROOT, Home, until
from interface import openapi
from record import record_stores

sys.path.append(str(ROOT / "tests/scenarios"))
import samples

NEW = os.environ["LEASEHOLD"]
OLD = os.environ["EARLIER"]
TOO_OLD = os.environ["UNSUPPORTED"]
# It stands in for Claude Code, and runs what follows "do: " in its prompt. In a repair it keeps both sides.
CLAUDE = """#!/bin/sh
for prompt; do :; done
case $prompt in "Merge leasehold-merged/"*) prompt="do: git grep -l '^<<<<<<< ' | xargs -r sed -i '/^[<=>]\\{7\\}/d'" ;; esac
eval "$(printf '%s\\n' "$prompt" | sed -n 's/.*do: //p')" >&2
echo '{"type":"result","is_error":false,"session_id":"s-1","result":"Done."}'
"""
# Waits for the file `go`, and notes each start and end in the file that its argument names.
HOLD = """#!/bin/sh
echo start | tee -a ~/"$1"
while [ -e ~/bin ] && [ ! -e ~/go ]; do sleep 0.1; done
echo end | tee -a ~/"$1"
"""
MERGED = "leasehold-merged/main"


def on_engines(program):
    """Gives the test a home on each engine, in which `program` is installed."""

    def decorate(test):
        @functools.wraps(test)
        def run(self):
            for engine in ENGINES:
                with self.subTest(engine), Home(program, engine) as home:
                    home.callback(home.execute, NEW, "stop", "--now")
                    for name, text in (("claude", CLAUDE), ("hold", HOLD)):
                        file = home.path / "bin" / name
                        file.unlink(missing_ok=True)
                        file.write_text(text)
                        file.chmod(0o755)
                    test(self, home)
                    home.run("verify")

        return run

    return decorate


def git(home, *arguments):
    done = home.execute("git", "-C", "shop", *arguments)
    done.check_returncode()
    return done.stdout.split()


def agent(home, name, script):
    return home.run("agent", "claude", "--cwd", "shop", "--name", name, f"do: {script}")


def merge_of(home, name):
    return until(lambda: home.json("show", name)["result"]["merge_task"])


@functools.cache
def fields_of_old():
    with Home(OLD) as home:
        home.spawn("leasehold", "serve", "--listen", "127.0.0.1:0")
        return set(openapi(home)["components"]["schemas"]["NewTask"]["properties"])


class UpgradeTest(unittest.TestCase):
    maxDiff = None

    def assert_ends(self, home, task, status="completed"):
        ended = home.ended(task)
        self.assertEqual((ended["status"], ended["lease_attempts"]), (status, 1), ended)

    @on_engines(OLD)
    def test_running_tasks_and_open_results_survive_a_restart(self, home):
        home.run("start", "--concurrency", "8")
        home.branch("touch merged", "--name", "merged", "--merge")
        for name in ("wanted", "unwanted", "queued"):
            home.branch(f"touch {name}", "--name", name)
        home.branch("touch merging", "--name", "merging", "--check", "! rm ~/once || hold merge")
        agent(home, "asked", "echo one >answer")
        results = ("merged", "wanted", "unwanted", "queued", "merging", "asked")
        home.run("wait", *results)
        diffs = {name: home.run("diff", name) for name in results}
        (home.path / "once").touch()
        home.run("merge", "merging")
        home.read("merge")
        home.run("merge", "queued")

        command = home.submit("hold command", "--notify", "command:tell")
        workflow = home.workflow("echo first >>~/step", "hold workflow", "echo last >>~/step")
        checking = home.submit("echo task >>~/checked", "--check", "hold check; false")
        unchecked = home.submit("hold unchecked", "--check", "false")
        agent(home, "working", "echo before >work; hold agent; echo after >>work")
        rows = ("--each", "n=1,2", "--max-parallel", "1", "--metric", r"acc=acc (\S+)")
        home.run("add", "--name", "sweep", *rows, "hold row{n}; echo acc 0.{n}")
        holds = ["merge", "command", "workflow", "check", "unchecked", "agent", "row1"]
        for name in holds:
            home.read(name)
        tasks = {task["id"]: task["status"] for task in home.json("list", "--limit", "1000")}
        [old] = home.json("workers")

        home.install(NEW)
        home.run("restart")
        [worker] = [worker for worker in home.json("workers") if not worker["left_at"]]
        self.assertNotEqual(worker["worker_id"], old["worker_id"])
        self.assertEqual(f"leasehold {worker['version']}", home.run("--version"))
        self.assertEqual({task["id"]: task["status"] for task in home.json("list", "--limit", "1000")}, tasks)
        self.assertEqual({name: home.run("diff", name) for name in results}, diffs)
        (home.path / "go").touch()

        merges = [merge_of(home, name) for name in ("merging", "queued")]
        for task in (command, workflow, "working", "sweep.1", "sweep.2", *merges):
            self.assert_ends(home, task)
        for task in (checking, unchecked):
            self.assert_ends(home, task, "failed")
        notes = {name: "start\nend\n" for name in [*holds, "row2"]} | {"step": "first\nlast\n", "checked": "task\n"}
        self.assertEqual({name: home.read(name) for name in notes}, notes)
        self.assertEqual(home.run("log", command), "start\nend")
        self.assertIn(command, home.read("told"))
        self.assertEqual([row["results"]["acc"] for row in home.json("list", "sweep", "--results")], [0.1, 0.2])

        home.run("reply", "asked", "--name", "again", "do: echo two >>answer")
        self.assert_ends(home, "again")
        home.run("merge", "--wait", "wanted", "working", "again")
        home.run("discard", "--wait", "unwanted", "merged")
        files = ["README", "answer", "merging", "queued", "wanted", "work"]
        self.assertEqual(git(home, "ls-tree", "--name-only", MERGED), files)
        self.assertEqual(git(home, "show", f"{MERGED}:answer", f"{MERGED}:work"), ["one", "two", "before", "after"])
        self.assertEqual(git(home, "branch", "--list", "leasehold/unwanted"), [])

    @on_engines(OLD)
    def test_an_open_night_with_a_discard_and_a_repair_continues(self, home):
        home.run("start")
        home.branch("echo first >>README", "--name", "first", "--merge", "--squash")
        home.run("wait", "first")
        agent(home, "repaired", "echo repaired >>README")
        home.run("wait", "repaired")
        home.run("merge", "--wait", "repaired")
        for name in ("unwanted", "last"):
            home.run("wait", home.branch(f"touch {name}", "--name", name, "--stack"))
        git(home, "branch", "request", MERGED)
        home.run("discard", "--wait", "unwanted")

        home.install(NEW)
        home.run("restart")
        [branch] = home.json("report")["merged_branches"]
        self.assertEqual([it["name"] for it in branch["results"]], ["first", "repaired", "last"])
        self.assertTrue(branch["can_be_taken"])
        home.run("wait", home.branch("touch new", "--name", "new", "--stack"))
        home.run("discard", "--wait", "last")
        home.run("merge", "--wait", "unwanted")
        self.assertEqual(git(home, "diff", "--name-only", "main", MERGED), ["README", "new", "unwanted"])
        self.assertEqual(git(home, "show", f"{MERGED}:README"), ["teh", "repaired", "first"])

        git(home, "merge", "--squash", "request")
        git(home, "commit", "-m", "Night")
        home.run("wait", "--all")
        self.assertEqual(home.json("show", "last")["work"]["state"], "taken")
        home.run("wait", home.branch("touch later", "--name", "later", "--stack"))
        self.assertEqual(git(home, "diff", "--name-only", "main", MERGED), ["later", "new"])

    def submit_every_option(self, home, prefix, cancelled):
        """Submits tasks with keys that begin with `prefix`, and returns their ids."""
        first, second = (home.json("show", name)["id"] for name in ("first", "second"))
        path = str(home.path)
        found = samples.tasks(path, f"{path}/shop", "https://hooks.example.com", first, second).values()
        tasks = [{field: it.value for field, it in task.items() if field in fields_of_old()} for task in found]
        self.assertEqual(fields_of_old().difference(*tasks), {*samples.KEYS, "output_file"})
        lines = [json.dumps(task | {"key": f"{prefix}{number}"}) for number, task in enumerate(tasks)]
        (home.path / "tasks").write_text("\n".join(lines))
        ids = home.run("submit", "--from", "tasks").split()
        self.assertEqual(len(set(ids)), len(tasks))
        # Only the command line can set these options, or derives them.
        lines = [
            "add --each n=1,2 --stagger 5s --cpus {n} --max-parallel 1 --halt-after 2 -- true {n}",
            "add --cwd shop --merge --isolate=strict --check true --prove -- true",
            "agent claude --cwd shop --max-failures 5 --network=pypi.org hello",
            "submit agent --arg 'action_engine_options:={\"a\":1E3,\"b\":1.50}'",
            f"retry --timeout 1h {cancelled}",
        ]
        if home.engine == "sqlite":
            lines.append("add --output-file output -- true")
        for number, line in enumerate(lines):
            verb, *words = shlex.split(line)
            ids.append(home.run(verb, "--key", f"{prefix}-{number}", *words))
        return ids

    @on_engines(OLD)
    def test_keys_match_and_tasks_read_the_same_for_every_option(self, home):
        home.env["LEASEHOLD_ALLOW_COMMANDS"] += ",echo"
        home.run("limit", "set", "pool", "1")
        home.run("limit", "set", "work", "1")
        home.branch("true", "--name", "first")
        home.submit("true", "--name", "second")
        for prefix, writer, reader in (("old", OLD, NEW), ("new", NEW, OLD)):
            home.install(writer)
            cancelled = home.submit("true")
            home.run("cancel", cancelled)
            ids = self.submit_every_option(home, prefix, cancelled)
            settings = [home.json("show", task).get("settings") for task in ids]
            home.install(reader)
            self.assertEqual(self.submit_every_option(home, prefix, cancelled), ids)
            self.assertEqual([home.json("show", task).get("settings") for task in ids], settings)

    @on_engines(OLD)
    def test_each_worker_runs_the_tasks_of_the_other_program(self, home):
        for name, submitter, worker in (("old", OLD, NEW), ("new", NEW, OLD)):
            home.install(submitter)
            options = ["--cpus", "1", "--env", "N=7", "--metric", r"acc=acc (\S+)"]
            home.run("add", "--name", name, *options, "--each", "n=1", "echo acc $N$OMP_NUM_THREADS{n}")
            home.branch(f"touch {name}", "--name", f"{name}-branch", "--merge", "--squash", "--check", "true")
            home.install(worker)
            home.run("worker", "--until-empty")
            home.install(submitter)
            self.assertEqual(home.json("show", f"{name}.1")["results"], {"acc": 711})
            self.assertIn(name, git(home, "ls-tree", "--name-only", MERGED))

    @on_engines(TOO_OLD)
    def test_an_older_worker_is_refused_with_a_step_that_works(self, home):
        home.run("start", "--concurrency", "3")
        task = home.submit("hold command")
        home.read("command")
        second = home.spawn("leasehold", "worker")
        until(lambda: len(home.json("workers")) == 2)
        home.install(NEW)
        for verb in (["restart"], ["submit", "agent"]):
            refusal = home.execute("leasehold", *verb)
            self.assertEqual(refusal.returncode, 1, refusal)
            self.assertRegex(refusal.stderr, "older than 0.11.0.*`leasehold restart`")
        home.execute(TOO_OLD, "list").check_returncode()
        second.terminate()
        second.wait()
        self.assertIn("kept --concurrency=3", home.run("restart"))
        (home.path / "go").touch()
        self.assert_ends(home, task)
        self.assertEqual(home.read("command"), "start\nend\n")
        self.assertIn("newer than this program", home.execute(TOO_OLD, "list").stderr)

    def test_the_stores_of_this_release_can_be_recorded(self):
        with tempfile.TemporaryDirectory() as directory:
            record_stores(NEW, Path(directory))
            for store in json.loads(Path(directory, "expected.json").read_text()).values():
                self.assertEqual(len({task["status"] for task in store["tasks"].values()}), 9)
