"""`leasehold.local()` beside the command line."""

from __future__ import annotations

import asyncio
import csv
import json
import os
import re
import signal
import subprocess
import sys
import time
import unittest
from datetime import datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import get_args
from unittest import mock

import leasehold
from leasehold import _limits, _options
from leasehold._durations import seconds
from leasehold._server import Connection
from leasehold._worker import _program
from test_queue import FreshHome, workers

ROOT = Path(__file__).resolve().parents[2]


def output(*command: str) -> str:
    return subprocess.check_output(command, stdin=subprocess.DEVNULL, text=True, timeout=120)


def cli(*arguments: str) -> str:
    return output(_program(), *arguments)


class LocalTest(FreshHome):
    def setUp(self) -> None:
        super().setUp()
        environment = mock.patch.dict(os.environ)
        environment.start()
        self.addCleanup(environment.stop)
        os.environ.pop("LEASEHOLD_TASK_ID", None)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.place)
        self.addCleanup(cli, "stop", "--now")

    def test_the_guide_opens_with_an_example_that_runs_and_leaves_a_worker(self) -> None:
        example = (ROOT / "docs/guides/python.md").read_text().split("```")[1].removeprefix("python\n")
        self.assertEqual(len(example.splitlines()), 5)
        printed = output("env", "DRY_RUN=1", sys.executable, "-c", example)
        self.assertEqual(printed.split(), ["completed", "hello"])
        self.assertEqual(cli("log", "greeting"), "hello\n")
        cli("add", "--wait", 'test -z "$DRY_RUN"')

    def test_a_worktree_takes_merge_from_the_project_file(self) -> None:
        output("git", "init", "-qb", "main", "project")
        os.chdir("project")
        output("git", "-c", "user.name=a", "-c", "user.email=a@b", "commit", "--allow-empty", "-m", "First")
        Path(".leasehold.toml").write_text("merge = true\n")
        cli("init", "--trust")
        queue = leasehold.local()
        task = queue.submit("touch new", worktree=True, check="true")
        self.assertEqual(queue.wait(task, 60)["result"]["state"], "merged")
        queue.discard(task)
        self.assertEqual(queue.wait(task, 60)["result"]["state"], "discarded")

    def test_a_name_is_read_in_the_current_repository(self) -> None:
        queue, ids = leasehold.local(start_worker=False), {}
        for name in ("shop", "blog"):
            output("git", "init", "-qb", "main", str(self.place / name))
            os.chdir(self.place / name)
            output("git", "-c", "user.name=a", "-c", "user.email=a@b", "commit", "--allow-empty", "-m", "First")
            ids[name] = queue.submit("true", worktree=True, name="login")["id"]
        for name, expected in ids.items():
            os.chdir(self.place / name)
            self.assertEqual(queue.get("login")["id"], expected)

    def test_a_relative_path_is_not_looked_up_in_path(self) -> None:
        Path("true").write_text("#!/bin/sh\nexit 3\n")
        Path("true").chmod(0o755)
        queue = leasehold.local()
        for task in queue.submit(Path("./true")), queue.submit("true", check=[Path("./true"), 1]):
            self.assertEqual(queue.wait(task, 60)["status"], "failed")

    def test_each_route_takes_the_current_directory_and_environment(self) -> None:
        queue, line = leasehold.local(), 'echo "$PWD $MY_TOKEN"'
        os.environ["MY_TOKEN"] = "first"
        first = queue.submit(line)
        inner = self.place / "{braces}"
        (inner / "a").mkdir(parents=True)
        os.chdir(inner)
        os.environ["MY_TOKEN"] = "second"
        queue.submit_batch(line, each={"dir": ["a"]}, cwd="{dir}", name="batch")
        many = queue.submit_many([{"command": line}, {"command": line, "env": {"MY_TOKEN": "own"}}])
        edited = queue.edit(queue.submit("true", after="1h"), command=line, cwd="a", after="0s")
        retried = queue.retry(queue.wait(first, 60))
        del os.environ["MY_TOKEN"]
        for task, expected in [
            (first, f"{self.place} first"),
            ("batch.1", f"{inner}/a second"),
            (many[0], f"{inner} second"),
            (many[1], f"{inner} own"),
            (edited, f"{inner}/a second"),
            (retried, f"{self.place} second"),
            (queue.submit(line), f"{inner} "),
        ]:
            self.assertEqual(queue.log(asyncio.run(queue.wait_async(task, 60))), f"{expected}\n")

    def test_the_store_stays_the_same_in_another_directory(self) -> None:
        os.environ["LEASEHOLD_STORE"] = "sqlite:relative.db"
        queue = leasehold.local(start_worker=False)
        (self.place / "inner").mkdir()
        os.chdir("inner")
        queue.submit("true", name="moved")
        os.chdir(self.place)
        self.assertIn("moved", cli("list"))

    def test_an_agent_gets_the_approved_defaults_of_its_project(self) -> None:
        (self.place / "claude").symlink_to(ROOT / "tests/agents/replay")
        os.environ["PATH"] += f":{self.place}"
        output("git", "init", "--quiet", "project")
        os.chdir("project")
        output("git", "-c", "user.name=a", "-c", "user.email=a@b", "commit", "--allow-empty", "-m", "Begin")
        Path(".leasehold.toml").write_text('check = "test -d ."')
        queue = leasehold.local(start_worker=False)
        with self.assertRaisesRegex(leasehold.Error, "approve it with `leasehold init`"):
            queue.agent("claude", "Fix it")
        cli("init", "--trust", "--no-try")
        Path("draft").touch()
        output("git", "add", ".")
        with self.assertLogs("leasehold") as logs:
            queue.submit_many([{"command": "true", "worktree": True}])
        self.assertIn("uncommitted", str(logs.output))
        task = queue.agent("claude", "Fix it", access="full", account="work")
        self.assertIn("test -d .", cli("show", task["id"]))
        self.assertIn("test -e .", cli("show", queue.reply(task, "More", check="test -e .")["id"]))

    def test_a_shared_store_keeps_its_rules_and_gets_no_worker(self) -> None:
        os.environ.update(LEASEHOLD_STORE=self.shared_store(), HF_TOKEN="secret")
        queue = leasehold.local()
        with self.assertLogs("leasehold") as logs:
            with self.assertRaises(leasehold.Error) as refused:
                queue.submit(["true"])
            self.configure('[worker]\nallow = ["true"]')
            queue.submit(["true"])
        self.assertEqual(refused.exception.code, "command_not_allowlisted")
        self.assertRegex(str(logs.output), "no worker is running.*does not get your .*HF_TOKEN")

    def test_what_keeps_a_task_from_running_is_reported(self) -> None:
        queue = leasehold.local(start_worker=False)
        with self.assertRaisesRegex(leasehold.Error, "no-such-program"):
            queue.submit(["no-such-program"])
        task = queue.submit("true", needs="tpu")
        with self.assertLogs("leasehold") as logs:
            self.assertRaises(TimeoutError, queue.wait, task, 0)
            cli("start")
            self.assertRaises(TimeoutError, queue.wait, task, 0)
        self.assertRegex(str(logs.output), "no worker is running.*is waiting: .*tpu")
        with mock.patch.dict(os.environ, LEASEHOLD_CONFIG="missing.toml"):
            self.assertRaisesRegex(leasehold.Error, "missing.toml does not exist", leasehold.local)

    def test_a_dead_server_is_replaced_and_none_outlives_its_queue(self) -> None:
        others = set(workers(b"python-bridge"))
        queue = leasehold.local(start_worker=False)
        events = queue.events()
        task = queue.submit("true")
        self.assertEqual(next(events)["to"], "queued")
        [server] = set(workers(b"python-bridge")) - others
        os.kill(server, signal.SIGKILL)
        queue.cancel(task)
        self.assertEqual(next(events)["to"], "cancelled")
        del queue, events
        self.assertLessEqual(set(workers(b"python-bridge")), others)

    def test_threads_and_processes_share_a_queue(self) -> None:
        program = (
            "import leasehold, multiprocessing.pool, os, sys\n"
            "queue = leasehold.local(start_worker=False)\n"
            "if os.fork() == 0:\n"
            "    sys.exit(not queue.submit('true'))\n"
            "os.wait()\n"
            "for create in multiprocessing.get_context('spawn').Pool, multiprocessing.pool.ThreadPool:\n"
            "    with create(2) as pool:\n"
            "        pool.map(queue.submit, ['true'] * 2)\n"
            "        pool.apply_async(queue.get, ['absent'], error_callback=lambda e: print(e.code)).wait()\n"
            "print(len(list(queue.list())))\n"
        )
        self.assertEqual(output(sys.executable, "-c", program).split(), ["not_found", "not_found", "5"])

    def test_the_tokens_of_clients_are_refused(self) -> None:
        token = cli("token", "create", "bob").strip()
        queue = leasehold.local()
        with mock.patch.object(queue, "_connection", return_value=(Connection(queue._server), token)):
            self.assertRaisesRegex(leasehold.Error, "unknown or revoked token", queue.batches)

    def test_the_keyword_types_have_the_fields_of_the_api(self) -> None:
        api = leasehold.local()._ask("GET", "/openapi.json")
        for schema, fields, explicit in [
            ("NewTask", _options.TaskFields, {"command"}),
            ("EditForm", _options.EditFields, set()),
            ("ReplyForm", _options.ReplyFields, {"text", "env"}),
            ("RetryForm", _options.RetryFields, set()),
            ("LimitForm", _limits.LimitFields, {"slots"}),
            ("Limit", leasehold.Limit, set()),
        ]:
            expected = set(api["components"]["schemas"][schema]["properties"])
            self.assertEqual({*fields.__annotations__, *explicit}, expected)
        filters = {parameter["name"] for parameter in api["paths"]["/tasks"]["get"]["parameters"]}
        self.assertEqual({*_options.Filters.__annotations__, "status", "limit"}, filters)

    def test_the_literal_types_have_the_words_of_the_server(self) -> None:
        queue = leasehold.local(start_worker=False)
        for words, call in [
            (leasehold.Status, lambda: queue.list("?")),
            (leasehold.Access, lambda: queue.agent("claude", "Look", access="?")),
        ]:
            with self.assertRaises(leasehold.Error) as refused:
                call()
            known = re.split("one of |give ", str(refused.exception))[-1]
            self.assertEqual(tuple(re.split(", | or ", known)), get_args(words))

    def test_a_limit_is_set_closed_and_removed(self) -> None:
        queue = leasehold.local(start_worker=False)
        self.assertEqual(queue.set_limit("repo:shop", 2)["slots"], 2)
        limit = queue.set_limit("repo:shop", spend_usd=5)
        self.assertEqual((limit["slots"], limit["quota"]["spend_usd"]), (2, 5))
        self.assertIsNone(queue.set_limit("repo:shop", None, spend_usd=None)["slots"])
        hour = timedelta(hours=1)
        for until in ("1h", 3600, hour, datetime.now() + hour, time.time() + 3600):
            opens_at = queue.close_limit("repo:shop", until=until)["opens_at"]
            opens_at = datetime.fromisoformat(opens_at.replace("Z", "+00:00")).timestamp()
            self.assertAlmostEqual(opens_at, time.time() + 3600, delta=300)
        self.assertEqual(queue.close_limit("repo:shop", reason="a release")["reason"], "a release")
        for past in (datetime.now() - hour, time.time() - 60, "2020-01-01T00:00:00Z"):
            self.assertRaisesRegex(ValueError, "in the past", queue.close_limit, "repo:shop", until=past)
        self.assertIn("a release", cli("limit", "list"))
        self.assertFalse(queue.open_limit("repo:shop")["is_closed"])
        self.assertEqual([limit["name"] for limit in queue.limits()], ["repo:shop"])
        queue.remove_limit("repo:shop")
        self.assertEqual(queue.limits(), [])

    def test_a_wait_reads_durations_as_a_submit_does(self) -> None:
        queue = leasehold.local(start_worker=False, patience="1m")
        self.assertEqual(queue.patience, 60)
        valid = "90|1.5|250ms|5m|1h30m|1H 30 Min|1.5 days|1,5h|+2w|an hour and 2 secs|1h, 2m|PT1H30M|P1D|01:30:00"
        for duration in [*valid.split("|"), 7, Decimal("0.5"), timedelta(minutes=2)]:
            with self.subTest(duration):
                stored = queue.get(queue.submit("true", timeout=duration))["settings"]["timeout"]
                self.assertEqual(seconds("timeout", duration), stored)
        for duration in ("", "soon", "5M", "1:30", "1h30", "1,500s", "2 months", "P1M", "-5s", "-5", "inf"):
            with self.subTest(duration):
                self.assertRaises(leasehold.Error, queue.submit, "true", timeout=duration)
                self.assertRaisesRegex(ValueError, "timeout must be", queue.wait, "any", duration)

    def test_each_takes_booleans_and_none_as_the_command_line_does(self) -> None:
        queue = leasehold.local(start_worker=False)
        rows = [{"on": True, "note": None}, {"on": False, "note": "x"}]
        Path("rows.json").write_text(json.dumps(rows))
        cli("add", "--name", "file", "--each", "rows.json", "--", "echo", "{on}", "{note}")
        queue.submit_batch(["echo", "{on}", "{note}"], each=rows, name="rows")
        queue.submit_batch(["echo", "{on}"], each={"on": [True, None]}, name="grid")
        file, same, grid = (
            [task["batch"]["parameters"] for task in queue.list(batch=name)] for name in ("file", "rows", "grid")
        )
        self.assertEqual((same, grid), (file, [{"on": "true"}, {"on": ""}]))
        for line, problem in (("1,Fix it, but quickly", "more cells"), ("1,a,,b", "more cells"), ("1", "fewer cells")):
            ragged = csv.DictReader(["id,prompt", line])
            self.assertRaisesRegex(ValueError, problem, queue.submit_batch, ["echo", "{prompt}"], each=ragged)
        unnamed = csv.DictReader([",prompt", "0,Fix it"])
        self.assertRaisesRegex(leasehold.Error, "cannot name a column", queue.submit_batch, "true", each=unnamed)

    def test_each_ignores_empty_surplus_cells_as_the_command_line_does(self) -> None:
        queue = leasehold.local(start_worker=False)
        for header in ("lr,seed", "lr,seed,", "lr,seed,,", "\ufefflr,seed"):
            lines = [header, "0.1,1,", "0.2,, ,", "0.3,3"]
            saved = [*lines[:2], ",", *lines[2:], ",,"]
            Path("rows.csv").write_text("\n".join(saved), encoding="utf-8")
            cli("add", "--name", "file", "--each", "rows.csv", "--", "echo", "{lr}", "{seed}")
            queue.submit_batch(["echo", "{lr}", "{seed}"], each=csv.DictReader(saved), name="reader")
            queue.submit_batch(["echo", "{lr}", "{seed}"], each=list(csv.DictReader(lines)), name="list")
            for name in ("file", "reader", "list"):
                rows = sorted(tuple(task["batch"]["parameters"].values()) for task in queue.list(batch=name))
                self.assertEqual(rows, [("0.1", "1"), ("0.2", ""), ("0.3", "3")], (header, name))

    def test_an_ended_batch_has_the_end_of_its_last_task_also_without_a_worker(self) -> None:
        queue = leasehold.local(start_worker=False)
        batch = queue.submit_batch("true {n}", each={"n": range(2)}, name="both")
        queue.cancel("both.1")
        self.assertIsNone(queue.get(batch)["ended_at"])
        ended_at = queue.cancel("both.2")["changed_at"]
        self.assertEqual(queue.wait(batch)["ended_at"], ended_at)
        self.assertIsNotNone(json.loads(cli("show", "both", "--json"))["ended_at"])
        cli("worker", "--until-empty", "--log=error")
        self.assertEqual(queue.get(batch)["ended_at"], ended_at)


if __name__ == "__main__":
    unittest.main()
