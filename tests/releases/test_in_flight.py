"""Upgrades from the real programs of earlier releases, while their tasks are running."""

import functools
import os
import signal
import subprocess
import unittest
from pathlib import Path

from home import ENGINES, Home, until

NEW = os.environ["LEASEHOLD"]
OLD = Path(os.environ["OLD_PROGRAMS"])


def waits(name):
    return f"echo before; echo $$ >>{name}; while [ -e bin ] && [ ! -e go ]; do sleep 0.05; done; echo after"


def upgrading_from(release):
    def decorate(test):
        @functools.wraps(test)
        def on_engines(self):
            for engine in ENGINES:
                with self.subTest(engine), Home(OLD / release, engine) as home:
                    home.callback(home.execute, NEW, "stop", "--now")
                    test(self, home)
                    home.run("verify")
                    for verb in (["list"], ["submit", "agent"]):
                        self.assertIn("newer than this program", home.execute(OLD / release, *verb).stderr)

        return on_engines

    return decorate


class InFlightTest(unittest.TestCase):
    def assert_ends(self, home, task, status="completed", attempts=1):
        ended = home.ended(task)
        self.assertEqual((ended["status"], ended["lease_attempts"]), (status, attempts), ended)

    def test_an_old_reaper_leaves_a_kept_task_alone(self):
        with Home(OLD / "e6104a1") as home:
            short = ("--lease-ttl", "5s", "--tick", "200ms")
            elsewhere = ("--lock-dir", "old-locks", "--state-dir", "old-state")
            home.spawn(OLD / "e6104a1", "worker", *short, *elsewhere)
            home.ended(home.submit("true"))
            home.install(NEW)
            tasks = {}
            for mode in ("keep", "kill"):
                tasks[mode] = home.submit(waits(mode), "--needs", mode)
                options = ("--on-lease-loss", mode, "--advertise", mode, "--state-dir", f"state-{mode}")
                worker = home.spawn(NEW, "worker", *short, *options)
                home.read(mode)
                worker.kill()
            # The old reaper has taken the later lease, so it has passed over the earlier one.
            until(lambda: home.json("show", tasks["kill"])["status"] == "queued")
            (home.path / "go").touch()
            home.run("worker", "--state-dir", "state-keep", "--until-empty")
            self.assert_ends(home, tasks["keep"])

    def test_format_3_continues_its_batch_and_its_checks(self):
        for engine in ENGINES:
            with self.subTest(engine), Home(OLD / "27022d4", engine) as home:
                home.callback(home.execute, NEW, "stop", "--now")
                home.run("start", "--concurrency", "4")
                sweep = ("--name", "sweep", "--each", "n=1,2", "--max-parallel", "1", "--env", "N={n}")
                home.run("add", *sweep, "--", "sh", "-c", waits("row$N"))
                checked = home.submit(waits("c"), "--check", '["false"]')
                for name in ("row1", "c"):
                    home.read(name)
                home.install(NEW)
                self.assertIn("A worker is older", home.run())
                self.assert_ends(home, home.workflow("true"))
                home.run("restart")
                (home.path / "go").touch()
                for task in ("sweep.1", "sweep.2"):
                    self.assert_ends(home, task)
                self.assert_ends(home, checked, "failed")
                home.run("verify")

    @upgrading_from("e6104a1")
    def test_restart_adopts_commands_workflows_and_checks(self, home):
        home.run("start", "--concurrency", "4")
        command, workflow = home.submit(waits("a")), home.workflow(waits("b"), "true")
        checked = home.submit(waits("c"), "--check", '["false"]')
        for name in "abc":
            home.read(name)
        home.install(NEW)
        self.assertIn("A worker is older", home.run())
        # The old worker continues on the migrated store, and passes over the task with new options.
        new = home.run("agent", "claude", "--budget", "1", "hello")
        self.assert_ends(home, home.workflow("true"))
        self.assertEqual(home.json("show", new)["lease_attempts"], 0)
        home.run("restart")
        self.assertNotIn("older", home.run())
        (home.path / "go").touch()
        for task in (command, workflow, new):
            self.assert_ends(home, task)
        self.assert_ends(home, checked, "failed")
        self.assertEqual(home.run("log", command), "before\nafter")

    @upgrading_from("c796925")
    def test_format_1_waits_for_its_worker_and_adopts_its_tasks(self, home):
        worker = home.spawn("leasehold", "worker", "--on-stop", "detach", "--concurrency", "4")
        command = home.submit(waits("a"), "--notify", "command:tell")
        graceful = home.submit("trap 'sleep 0.3; echo saved; exit' TERM; " + waits("b"), "--grace", "1m")
        for name in "ab":
            home.read(name)
        home.install(NEW)
        self.assertIn("A worker is older", home.run())
        for verb in (["start"], ["submit", "agent"]):
            self.assertIn("stop all old workers", home.execute("leasehold", *verb).stderr)
        worker.terminate()
        worker.wait()
        if home.engine == "postgres":
            # The server ends a session a moment after its client.
            others = "SELECT count(*) - 1 FROM pg_stat_activity WHERE datname = current_database()"
            until(lambda: subprocess.check_output(["psql", "-XAtc", others, home.store]) == b"0\n")
        home.run("start")
        home.run("cancel", graceful)
        self.assert_ends(home, graceful, "cancelled")
        self.assertIn("saved", home.run("log", graceful))
        (home.path / "go").touch()
        self.assert_ends(home, command)
        self.assertEqual(home.run("log", command), "before\nafter")
        self.assertIn(command, home.read("told"))

    @upgrading_from("c796925")
    def test_format_1_after_a_crash(self, home):
        worker = home.spawn("leasehold", "worker", "--lease-ttl", "8s", "--concurrency", "4")
        first = '[ "$LEASEHOLD_EPOCH" = 1 ] || exit 0; '
        unchecked = home.submit(waits("a"), "--check", '["false"]')
        fenced = home.submit(first + "echo >b; sleep 600")
        orphaned = home.submit(first + "setsid sleep 600 & echo $PPID $! >c; wait")
        for name in "ab":
            home.read(name)
        guardian, leftover = map(int, home.read("c").split())
        worker.kill()
        worker.wait()
        os.kill(guardian, signal.SIGKILL)
        (home.path / "go").touch()
        home.install(NEW)
        # The conversion waits for the lease of the task with a check.
        until(lambda: home.execute("leasehold", "start").returncode == 0)
        self.assert_ends(home, unchecked, "failed", attempts=2)
        for task in (fenced, orphaned):
            self.assert_ends(home, task, attempts=2)
        until(lambda: not Path(f"/proc/{leftover}/cwd").exists())

    @upgrading_from("c796925")
    def test_keys_match_for_every_option(self, home):
        (home.path / "input").write_text("text")
        options = [
            "--env NAME=größe --timeout 90m --grace 0.00001 --cwd /",
            "--max-failures 3 --backoff 10ms --retry-on 7 --final SIGKILL --after 60 --priority 3",
            "--nofile 64 --as 1G --cpu 5 --stdin input --needs b --needs a",
            '--notify command:tell --notify-within 1h --arg action_engine_options:={"a":1E3,"b":1.50}',
            '--cwd / --expect-file a --expect-filled b --check ["true"]',
            '--cwd / --expect-json c --schema {"type":"number","maximum":1.5}',
        ]

        def submit_all():
            return [home.submit("true", "--key", str(n), *line.split()) for n, line in enumerate(options)]

        ids = submit_all()
        home.run("cancel", ids[2])
        retry = home.run("retry", ids[2], "--key", "again")
        home.install(NEW)
        self.assertEqual(submit_all(), ids)
        self.assertEqual(home.run("retry", ids[2], "--key", "again"), retry)
