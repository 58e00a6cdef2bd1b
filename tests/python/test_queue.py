"""The Python module with a real worker. Run with: python -m unittest discover tests/python"""

from __future__ import annotations

import asyncio
import itertools
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from contextlib import closing
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock

import leasehold

TASK = {"id": "0123-4567", "short_id": "0123", "status": "queued"}


def workers(option: bytes = b"--child") -> list[int]:
    """The children of this program that have this argument."""
    found = []
    for place in Path("/proc").glob("[0-9]*"):
        try:
            parent = (place / "stat").read_text().rpartition(")")[2].split()[1]
            if int(parent) == os.getpid() and option in (place / "cmdline").read_bytes():
                found.append(int(place.name))
        except OSError:
            # The process has just ended.
            pass
    return found


class FreshHome(unittest.TestCase):
    def setUp(self) -> None:
        place = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.addCleanup(place.cleanup)
        self.place = Path(place.name)
        os.environ["HOME"] = place.name
        os.environ["LEASEHOLD_LOCK_DIR"] = place.name
        for name in ("LEASEHOLD_STORE", "LEASEHOLD_STATE_DIR", "XDG_STATE_HOME", "XDG_CONFIG_HOME"):
            os.environ.pop(name, None)

    def configure(self, text: str) -> None:
        file = self.place / ".config/leasehold/config.toml"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def shared_store(self) -> str:
        file = self.place / "shared.db"
        file.touch()
        file.chmod(0o666)
        self.place.chmod(0o755)
        return f"sqlite:{file}"

    def until(self, file: str) -> list[str]:
        """A command that runs until the test makes this file."""
        script = f"echo began; touch begun; until [ -e {file} ]; do sleep 0.1; done; echo ended"
        return ["sh", "-c", f"cd {self.place}; {script}"]

    def until_begun(self) -> None:
        """A task can be running and not begun. If its worker dies then, it starts in a second attempt."""
        end = time.monotonic() + 60
        while not (self.place / "begun").exists():
            self.assertLess(time.monotonic(), end, "the task does not begin")
            time.sleep(0.05)


class QueueTest(FreshHome):
    def test_an_agent_answers_and_takes_a_reply(self) -> None:
        (self.place / "claude").symlink_to(Path(__file__).resolve().parents[1] / "agents/replay")
        (self.place / "plan").write_text("work\nresumed\n")
        with (
            mock.patch.dict(os.environ, PATH=f"{self.place}:{os.environ['PATH']}"),
            leasehold.worker("--client-agents=claude", "--client-access=edit") as queue,
        ):
            task = queue.wait(queue.agent("claude", "Fix it", cwd=str(self.place), budget=1)["id"])
            self.assertEqual(task["answer"], "The work is done.\n\n- first finding\n- second finding")
            reply = queue.wait(queue.reply(task["id"], "More")["id"])
            self.assertEqual((reply["session_id"], reply["cost_usd"]), (task["session_id"], 0.006))
            with self.assertRaises(leasehold.Error) as refused:
                queue.agent("claude", "Fix it", access="full")
            self.assertEqual(refused.exception.code, "access_not_allowed")

    def test_a_task_that_waits_lends_its_slot(self) -> None:
        with leasehold.worker("--allow-command=sh", "--concurrency=1") as queue:
            note = f"printf %s $LEASEHOLD_TASK_DIR > {self.place}/directory"
            parent = queue.submit(["sh", "-c", f"{note}; {self.until('go')[2]}"])
            self.until_begun()
            with mock.patch.dict(os.environ, LEASEHOLD_TASK_DIR=(self.place / "directory").read_text()):
                child = queue.wait(queue.submit(["sh", "-c", f"touch {self.place}/go"]), timeout=60)
            self.assertEqual((child["status"], queue.wait(parent)["status"]), ("completed", "completed"))

    def test_a_batch_works_wherever_a_task_does(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            each = {"word": ["it's $(x)", Decimal("0.10")], "n": range(60)}
            batch = queue.submit_batch("echo {word} {n}", each=each, name="later", after="1h")
            optional = {"affected", "stuck_behind", "warnings", "work"}
            self.assertEqual({*batch, *optional}, set(leasehold.Batch.__annotations__))
            tasks = list(queue.list(batch=batch))
            self.assertEqual([task["name"] for task in tasks], [f"later.{n}" for n in range(1, 121)])
            self.assertEqual(tasks[-1]["batch"]["parameters"], {"word": "0.10", "n": "59"})
            with self.assertRaisesRegex(TimeoutError, "later is still queued"):
                queue.wait(batch, timeout=0)
            self.assertEqual(queue.cancel("later")["affected"], 120)

            rows = ({"file": file} for file in (self.place, self.place / "a b"))
            batch = queue.submit_batch("test -e {file}", each=rows, name="rows", max_parallel=1)
            last = queue.submit("true", after_task=batch)
            self.assertEqual(queue.wait(batch)["counts"]["failed"], 1)
            self.assertEqual(queue.wait(last)["status"], "cancelled")
            (self.place / "a b").touch()
            self.assertEqual(queue.retry("rows")["affected"], 1)
            self.assertEqual(queue.wait("rows")["status"], "completed")
            self.assertEqual(queue.batch("rows")["counts"]["completed"], 2)
            self.assertCountEqual([batch["name"] for batch in queue.batches()], ["rows", "later"])
            with self.assertRaises(leasehold.Error) as refused:
                queue.log(batch)
            self.assertEqual(refused.exception.code, "is_batch")

    def test_a_report_has_the_results_of_its_period(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            for name, code in (("good", 0), ("bad", 3)):
                queue.wait(queue.submit(["sh", "-c", f"exit {code}"], name=name))
            hour = timedelta(hours=1)
            for since in (None, "1h", 3600, 1800.25, hour, datetime.now() - hour, time.time() - 3600):
                report = queue.report(since)
                names = [task["name"] for task in report["attention"] + report["done"]]
                self.assertEqual(names, ["bad", "good"], since)
            self.assertEqual(set(report), set(leasehold.Report.__annotations__))
            self.assertEqual(queue.report(0)["counts"]["done"], 0)
            with self.assertRaisesRegex(leasehold.Error, "in the future"):
                queue.report(datetime.now() + hour)

    def test_a_task_runs_and_its_output_is_read(self) -> None:
        self.configure('state_dir = "~/elsewhere"')
        with leasehold.worker("--allow-command=sh") as queue:
            task = queue.submit("echo hello; exit 3", name="greeting/c++", timeout="1m")
            ended = queue.wait("greeting/c++", timeout=60)
            self.assertEqual((ended["id"], ended["status"], ended["exit_code"]), (task["id"], "failed", 3))
            self.assertEqual(queue.log("greeting/c++"), "hello\n")
            # Another program finds the server by itself.
            self.assertEqual(leasehold.Queue().get("greeting/c++")["id"], task["id"])
        self.assertEqual(workers(), [])

    def test_the_gap_in_a_long_output_is_marked(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            task = queue.wait(queue.submit("yes | head -c 20000000"))
            for text in (queue.log(task), "".join(queue.follow(task))):
                head, cut, tail = re.split(r"\n\[(\d+) bytes are not kept\]\n", text)
                self.assertEqual(len(head) + int(cut) + len(tail), 20_000_000)

    def test_an_output_of_which_only_the_end_is_left_says_so(self) -> None:
        with leasehold.worker("--allow-command=sh", store=self.shared_store()) as queue:
            task = queue.wait(queue.submit("seq 100000"))
            # The worker moves the directory of the attempt once, after it has stored the outcome.
            while not (kept := list(self.place.glob(f"**/kept/{task['id']}.1"))):
                time.sleep(0.05)
            shutil.rmtree(kept[0])
            self.assertRegex(queue.log(task), r"^\[only the end is shown")
            with self.assertLogs("leasehold") as logged:
                self.assertTrue("".join(queue.follow(task)).endswith("100000\n"))
            self.assertIn("only the end is shown", logged.output[0])

    def test_a_wait_takes_several_tasks_and_has_one_timeout(self) -> None:
        with leasehold.worker("--allow-command=sh", "--concurrency=2") as queue:
            slow, _ = queue.submit(self.until("go"), name="slow"), queue.submit("false", name="quick")
            batch = queue.submit_batch("true {n}", each={"n": range(2)})
            for wait in (queue.wait, lambda *given: asyncio.run(queue.wait_async(*given))):
                self.assertRaisesRegex(TimeoutError, "is still .* after 0.1 s", wait, ["quick", slow], "100ms")
                self.assertRaisesRegex(leasehold.Error, "quack", wait, [slow, "quack"])
                self.assertEqual(wait([]), [])
            (self.place / "go").touch()
            ended = queue.wait((task for task in (slow, "quick", batch)), "2m")
            self.assertEqual([task["status"] for task in ended], ["completed", "failed", "completed"])
            self.assertIsNotNone(ended[2]["ended_at"])
            ids = [task["id"] for task in asyncio.run(queue.wait_async([batch, "slow"]))]
            self.assertEqual(ids, [batch["id"], slow["id"]])

    def test_a_killed_worker_starts_again_and_its_task_goes_on(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            events = queue.events()
            task = queue.submit(self.until("go"))["id"]
            self.assertEqual([next(events)["to"] for _ in range(2)], ["queued", "running"])
            self.until_begun()
            output = queue.follow(task)
            self.assertEqual(next(output), "began\n")
            [first] = workers()
            os.kill(first, signal.SIGKILL)
            # The server is away for a moment: the request waits for it.
            self.assertEqual(queue.get(task)["status"], "running")
            self.assertNotEqual(workers(), [first])
            (self.place / "go").touch()
            ended = queue.wait(task, timeout=60)
            self.assertEqual((ended["status"], ended["attempts"]), ("completed", 1))
            self.assertEqual(queue.log(task), "began\nended\n")
            self.assertEqual("".join(output), "ended\n")
            event = next(events)
            self.assertEqual((event["from"], event["to"]), ("running", "completed"))

    def test_a_task_outlives_a_killed_program_and_its_worker(self) -> None:
        program = (
            "import leasehold, sys, time\n"
            "with leasehold.worker('--allow-command=sh') as queue:\n"
            "    print(queue.submit(sys.argv[1:])['id'], flush=True)\n"
            "    time.sleep(600)\n"
        )
        command = [sys.executable, "-c", program, *self.until("go")]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as host:
            assert host.stdout is not None
            task = host.stdout.readline().strip()
            self.until_begun()
            host.kill()
        with closing(sqlite3.connect(self.place / ".local/state/leasehold/queue.db")) as store:
            self.assertEqual(
                store.execute("SELECT lease_expires_at FROM schedule_runs").fetchall(), [(None,)]
            )
        with leasehold.worker("--allow-command=sh") as queue:
            (self.place / "go").touch()
            ended = queue.wait(task, timeout=60)
            self.assertEqual((ended["status"], ended["attempts"]), ("completed", 1))

    def test_on_a_shared_store_the_worker_stays_until_its_task_has_ended(self) -> None:
        store = self.shared_store()
        with (
            mock.patch("leasehold._worker.LINGER", 0),
            leasehold.worker("--allow-command=sh", store=store) as queue,
        ):
            task = queue.submit(self.until("go"))
            self.until_begun()
        queue.patience = 0
        with self.assertRaisesRegex(leasehold.Error, "cannot connect"):
            queue.wait(task, 60)
        [supervisor] = (thread for thread in threading.enumerate() if thread.name == "leasehold-worker")
        (self.place / "go").touch()
        supervisor.join(60)
        self.assertEqual(workers(), [])
        with mock.patch.dict(os.environ, LEASEHOLD_STORE=store):
            self.assertEqual(leasehold.local().get(task)["status"], "completed")

    def test_a_forked_process_leaves_the_worker_to_its_parent(self) -> None:
        program = (
            "import leasehold, os, sys\n"
            "from test_queue import workers\n"
            "with leasehold.worker():\n"
            "    before = workers()\n"
            "    child = os.fork()\n"
            "    if child == 0:\n"
            "        sys.exit()\n"
            "    os.waitpid(child, 0)\n"
            "    assert before and workers() == before\n"
        )
        # Python 3.12 and later warn of a fork beside threads.
        command = [sys.executable, "-W", "ignore", "-c", program]
        subprocess.run(command, cwd=Path(__file__).parent, check=True, timeout=120)

    def test_refusals_say_why(self) -> None:
        with self.assertRaisesRegex(leasehold.Error, "leasehold serve"):
            leasehold.Queue()
        with self.assertRaisesRegex(leasehold.Error, "cannot start"), leasehold.worker("--concurrency=none"):
            pass
        with leasehold.worker("--allow-command=sh") as queue:
            with self.assertRaisesRegex(leasehold.Error, "not allowed") as refused:
                queue.submit(["make"])
            self.assertEqual(refused.exception.code, "command_not_allowlisted")
            with self.assertRaises(leasehold.Error) as refused:
                queue.submit("true", timeout="soon")
            self.assertEqual((refused.exception.code, refused.exception.cause), ("invalid", "timeout"))
            task = queue.submit(self.until("never"))["id"]
            with self.assertRaises(TimeoutError):
                queue.wait(task, timeout=0.5)
            queue.cancel(task)
            self.assertEqual(queue.wait(task, timeout=60)["status"], "cancelled")

    def test_paths_numbers_and_times_are_accepted(self) -> None:
        directory = self.place / "two words"
        directory.mkdir()
        with leasehold.worker("--allow-command=sh", "--client-env=SEED", "--client-env=DATA") as queue:
            first = queue.submit(
                ("sh", "-c", 'echo "$PWD|$SEED|$DATA|$*"', "sh", Path("a b/c"), 3, 1e-05),
                cwd=directory,
                env={"SEED": 7, "DATA": Path("/data")},
                timeout=timedelta(minutes=1, milliseconds=500),
                expires=datetime.now(timezone(timedelta(hours=-11))) + timedelta(hours=1),
            )
            second = queue.submit("true", after_task=first, after=timedelta(0))
            self.assertEqual(queue.wait(second, timedelta(minutes=1))["status"], "completed")
            self.assertEqual(queue.log(first), f"{directory}|7|/data|a b/c 3 1e-05\n")
            self.assertEqual(queue.get(first)["settings"]["timeout"], 60.5)
            later = [queue.submit("true", after=timedelta(hours=hours)) for hours in (1, 2)]
            last = queue.submit("true", after_end=(task for task in later))
            self.assertCountEqual(queue.get(last)["after"], [task["id"] for task in later])

    def test_a_key_returns_the_same_task(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            task = queue.submit("true", key="once", needs=["gpu"])
            self.assertEqual(queue.submit("true", key="once", needs={"gpu"})["id"], task["id"])
            self.assertIn("gpu", queue.get(task)["needs"])
            same = {"command": "true", "idempotency_key": "once", "required_capabilities": ["gpu"]}
            self.assertEqual(queue.submit(**same)["id"], task["id"])
            ids = queue.submit_many(
                [{"command": "true", "key": "once", "needs": ["gpu"]}, {"command": "true"}]
            )
            self.assertEqual((ids[0], len(list(queue.list()))), (task["id"], 2))

    def test_a_task_is_edited_explained_and_retried(self) -> None:
        with leasehold.worker("--allow-command=sh", "--client-env=CODE") as queue:
            task = queue.submit("true", after=timedelta(hours=1), env={"CODE": 3})
            self.assertIn("not before", [found["check"] for found in queue.why(task) if found["blocks"]])
            edited = queue.edit(task, command=["sh", "-c", 'exit "$CODE"', 0], name="new", after=timedelta(0))
            self.assertEqual((edited["name"], queue.wait(task, 60)["exit_code"]), ("new", 3))
            self.assertEqual([change["to"] for change in queue.history(task)][-2:], ["running", "failed"])
            again = queue.retry(task, env={"CODE": 0}, key="again")
            self.assertEqual((again["retry_of"], queue.wait(again, 60)["status"]), (task["id"], "completed"))
            self.assertEqual(queue.retry(task, env={"CODE": 0}, key="again")["id"], again["id"])
            with self.assertRaises(leasehold.Error) as refused:
                queue.edit(task, name="late")
            self.assertEqual(refused.exception.code, "has_started")

    def test_many_tasks_are_queued_together_and_listed_in_pages(self) -> None:
        with leasehold.worker("--allow-command=echo") as queue:
            ids = queue.submit_many(
                {"command": ["echo", n], "name": f"n{n}", "after": "1h"} for n in range(205)
            )
            self.assertEqual(queue.get(ids[204])["command"], "echo 204")
            listed = [task["id"] for task in queue.list()]
            self.assertCountEqual(listed, ids)
            for limit in (0, 3, 150):
                self.assertEqual([task["id"] for task in queue.list(limit=limit)], listed[:limit])
            queue.cancel("n7")
            self.assertEqual([task["name"] for task in queue.list("cancelled")], ["n7"])
            self.assertEqual(len(list(queue.list("waiting_dependency"))), 204)
            self.assertEqual(queue.submit_many([]), [])
            with self.assertRaises(leasehold.Error):
                queue.list("asleep")
            with self.assertRaises(leasehold.Error):
                queue.submit_many([{"command": ["echo"]}, {"command": ["make"]}])
            self.assertEqual(len(list(queue.list())), 205)

    def test_an_oversized_request_reports_the_limit(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            queue.patience = 0
            with self.assertRaises(leasehold.Error) as refused:
                queue.submit("cat", stdin="x" * (70 << 20))
            self.assertEqual(refused.exception.code, "too_long")


class RequestTest(unittest.TestCase):
    """The requests that calls send. No server is involved."""

    def setUp(self) -> None:
        self.queue: Any = leasehold.Queue("http://127.0.0.1:0", "token")
        self.sent = self.queue._read = mock.Mock(return_value=b'{"ids": []}')

    def test_the_local_token_is_never_a_named_one(self) -> None:
        text = "# operate old\nsubmit mine  # laptop\n  operate hers  # name=alice\noperate his name=bob\n"
        with mock.patch("leasehold._queue._state", return_value=text):
            self.assertEqual(leasehold.Queue()._token, "mine")

    def test_values_are_converted_by_type(self) -> None:
        tokyo = timezone(timedelta(hours=9))
        for field, given, sent in [
            ("command", "echo $HOME", "echo $HOME"),
            ("command", Path("/opt/my tool"), ["/opt/my tool"]),
            (
                "command",
                iter(["a", 1, -0.5, Decimal("0.10"), signal.SIGKILL]),
                ["a", "1", "-0.5", "0.10", "9"],
            ),
            ("retry_command", ("a", Path("b"), 2), ["a", "b", "2"]),
            ("flags", ("--max-turns", 20), ["--max-turns", "20"]),
            ("retry_on", (75, signal.SIGKILL, "SIGTERM"), [75, "SIGKILL", "SIGTERM"]),
            ("uses", {"b", "a"}, ["a", "b"]),
            ("timeout", 90, 90),
            ("timeout", timedelta(days=2), "172800s"),
            ("grace", timedelta(microseconds=1), "1ms"),
            ("budget", Decimal("2.50"), 2.5),
            ("after", datetime(2030, 1, 2, 9, 30, tzinfo=tokyo), "2030-01-02T00:30:00Z"),
            ("after_task", TASK, "0123-4567"),
            ("after_end", [TASK, "build"], ["0123-4567", "build"]),
            ("args", {"id": 1, "on": True, "no": None}, {"id": 1, "on": True, "no": None}),
            ("contract", {"files": ({"path": Path("out")},)}, {"files": [{"path": "out"}]}),
            ("contract", {"check": {"timeout": timedelta(minutes=2)}}, {"check": {"timeout": 120}}),
            ("future_switch", False, False),
            ("future_paths", (Path("a"), Path("b")), ["a", "b"]),
        ]:
            with self.subTest(field=field, sent=sent):
                self.queue.submit(**{field: given})
                self.assertEqual(self.sent.call_args.args[2], {field: sent})

    def test_a_naive_datetime_is_local_time(self) -> None:
        self.addCleanup(time.tzset)
        with mock.patch.dict(os.environ, TZ="JST-9"):
            time.tzset()
            self.queue.submit("true", after=datetime.fromisoformat("2030-01-02T09:30"))
        self.assertEqual(self.sent.call_args.args[2]["after"], "2030-01-02T00:30:00Z")

    def test_a_key_is_generated_only_for_a_task_without_one(self) -> None:
        for fields, is_generated in [
            ({}, True),
            ({"key": None, "idempotency_key": None}, True),
            ({"key": "k"}, False),
            ({"idempotency_key": "k"}, False),
        ]:
            with self.subTest(fields):
                self.queue.submit("true", **fields)
                self.assertEqual(self.sent.call_args.args[3] is not None, is_generated)
                self.queue.submit_many([{"command": "true", **fields}])
                _, _, body, header = self.sent.call_args.args
                [key] = [value for name, value in body["tasks"][0].items() if name != "command"]
                self.assertEqual((key != "k", header), (is_generated, None))

    def test_a_call_outlasts_a_restart_behind_a_proxy(self) -> None:
        responses = [mock.MagicMock(status=status) for status in (502, 504, 200)]
        responses[-1].__enter__.return_value.read.return_value = b"[]"
        with mock.patch("leasehold._queue._exchange", side_effect=responses) as exchange:
            self.assertEqual(leasehold.Queue("http://127.0.0.1:0/queue/", "token").batches(), [])
        self.assertEqual(exchange.call_args.args[2], "/queue/api/v1/batches?limit=100")

    def test_a_cancelled_async_wait_ends_although_its_request_hangs(self) -> None:
        sent, released, returned = threading.Event(), threading.Event(), threading.Event()
        self.addCleanup(released.set)
        self.sent.side_effect = lambda *_: (sent.set(), released.wait(60), returned.set())

        async def cancel() -> None:
            waiting = asyncio.create_task(self.queue.wait_async("task"))
            await asyncio.to_thread(sent.wait, 60)
            waiting.cancel()
            with self.assertRaises(asyncio.CancelledError):
                await waiting

        asyncio.run(cancel())
        self.assertFalse(returned.is_set())

    def test_a_wrong_value_is_named_and_nothing_is_sent(self) -> None:
        queue = self.queue
        for error, message, call in [
            (TypeError, r"command\[1\] must be .*, not None", lambda: queue.submit(["a", None])),
            (TypeError, r"command\[2\] must be .*, not bool", lambda: queue.submit(["a", "b", True])),
            (TypeError, r"command\[1\] must be .*, not list", lambda: queue.submit(["a", ["b"]])),
            (TypeError, "command must be .*, not bytes; decode", lambda: queue.submit(b"make")),
            (TypeError, "command must be .*, not set", lambda: queue.submit({"a", "b"})),
            (TypeError, "command must be .*, not dict", lambda: queue.submit({"command": "a"})),
            (TypeError, r"env\['A'\] must be .*, not None", lambda: queue.submit("a", env={"A": None})),
            (TypeError, r"env\['A'\] must be .*, not bool", lambda: queue.retry("t", env={"A": True})),
            (TypeError, "stdin must be .*, not bytes", lambda: queue.submit("a", stdin=b"x")),
            (TypeError, "stdin .*read_text", lambda: queue.submit("a", stdin=Path("input"))),
            (TypeError, "prompt .*read_text", lambda: queue.agent("claude", Path("prompt.md"))),
            (TypeError, "text .*read_text", lambda: queue.reply("t", Path("reply.md"))),
            (TypeError, r"args\['a'\]\[0\] .*, not object", lambda: queue.submit(args={"a": [object()]})),
            (TypeError, "task must be .*, not None", lambda: queue.wait(None)),
            (TypeError, "task must be .*, not int", lambda: queue.cancel(3)),
            (TypeError, "task must be .*, not dict", lambda: queue.get({"id": "1", "task": "t"})),
            (TypeError, "key must be a str", lambda: queue.retry("t", key=1)),
            (TypeError, r"tasks\[0\] must be a dict", lambda: queue.submit_many(["make"])),
            (TypeError, r"tasks\[1\]: command\[0\]", lambda: queue.submit_many([{}, {"command": [None]}])),
            (ValueError, "timeout .* negative", lambda: queue.edit("t", timeout=timedelta(seconds=-1))),
            (ValueError, "budget .* finite", lambda: queue.submit("a", budget=float("nan"))),
            (TypeError, "call submit_batch", lambda: queue.submit("a", each={"n": [1]})),
            (TypeError, r"each\['n'\] must be a list", lambda: queue.submit_batch("a", each={"n": "abc"})),
            (TypeError, r"each\[0\] must be a dict", lambda: queue.submit_batch("a", each=[1])),
            (TypeError, r"each\[0\]\['n'\] .*bytes", lambda: queue.submit_batch("a", each=[{"n": b""}])),
            (TypeError, "task must be .*, not None", lambda: queue.wait(["t", None])),
            (TypeError, "timeout must be .*, not list", lambda: queue.wait("t", [1])),
            (TypeError, "set_limit needs slots", lambda: queue.set_limit("db")),
            (ValueError, "at most 100000", lambda: queue.submit_batch("a", each={"n": itertools.count()})),
            (ValueError, "limit .* negative", lambda: queue.list(limit=-1)),
        ]:
            with self.subTest(message), self.assertRaisesRegex(error, message):
                call()
        self.sent.assert_not_called()


if __name__ == "__main__":
    unittest.main()
