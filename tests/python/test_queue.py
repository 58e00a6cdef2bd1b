"""The Python module with a real worker. Run with: python -m unittest discover tests/python"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

import leasehold


def workers() -> list[int]:
    """The workers that this program has started."""
    found = []
    for place in Path("/proc").glob("[0-9]*"):
        try:
            parent = (place / "stat").read_text().rpartition(")")[2].split()[1]
            if int(parent) == os.getpid() and b"--child" in (place / "cmdline").read_bytes():
                found.append(int(place.name))
        except OSError:
            # The process has just ended.
            pass
    return found


class QueueTest(unittest.TestCase):
    def setUp(self) -> None:
        place = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.addCleanup(place.cleanup)
        self.place = Path(place.name)
        os.environ["HOME"] = place.name
        os.environ["LEASEHOLD_LOCK_DIR"] = place.name
        for name in ("LEASEHOLD_STORE", "LEASEHOLD_STATE_DIR", "XDG_STATE_HOME", "XDG_CONFIG_HOME"):
            os.environ.pop(name, None)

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

    def test_a_task_runs_and_its_output_is_read(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            task = queue.submit("echo hello; exit 3", name="greeting/c++", timeout="1m")
            ended = queue.wait("greeting/c++", timeout=60)
            self.assertEqual((ended["id"], ended["status"], ended["exit_code"]), (task["id"], "failed", 3))
            self.assertEqual(queue.log("greeting/c++"), "hello\n")
            # Another program finds the server by itself.
            self.assertEqual(leasehold.Queue().get("greeting/c++")["id"], task["id"])
        self.assertEqual(workers(), [])

    def test_a_killed_worker_starts_again_and_its_task_goes_on(self) -> None:
        with leasehold.worker("--allow-command=sh") as queue:
            events = queue.events()
            task = queue.submit(self.until("go"))["id"]
            self.assertEqual([next(events)["to"] for _ in range(2)], ["queued", "running"])
            self.until_begun()
            [first] = workers()
            os.kill(first, signal.SIGKILL)
            # The server is away for a moment: the request waits for it.
            self.assertEqual(queue.get(task)["status"], "running")
            self.assertNotEqual(workers(), [first])
            (self.place / "go").touch()
            ended = queue.wait(task, timeout=60)
            self.assertEqual((ended["status"], ended["attempts"]), ("completed", 1))
            self.assertEqual(queue.log(task), "began\nended\n")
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
        with leasehold.worker("--allow-command=sh") as queue:
            (self.place / "go").touch()
            ended = queue.wait(task, timeout=60)
            self.assertEqual((ended["status"], ended["attempts"]), ("completed", 1))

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
            task = queue.submit(self.until("never"))["id"]
            with self.assertRaises(TimeoutError):
                queue.wait(task, timeout=0.5)
            queue.cancel(task)
            self.assertEqual(queue.wait(task, timeout=60)["status"], "cancelled")


if __name__ == "__main__":
    unittest.main()
