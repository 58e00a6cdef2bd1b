"""The real lionagi Studio with a worker inside. `.ci/studio` and `.ci/lionagi` run this."""

import json
import os
import random
import signal
import sqlite3
import subprocess
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPException
from pathlib import Path
from urllib.error import URLError
from urllib.parse import urlsplit

from leasehold._studio import li
from studio_bench import SCRIPTS, StudioBench

TESTS = Path(__file__).resolve().parents[1]
# Usage: job NAME EXIT_CODE [SECONDS]. It waits for that long, or for the file `go` or `go.NAME`.
JOB = """#!/bin/sh
env >"$HOME/env.$1"
echo "$1" >>"$HOME/starts"
if [ -n "$3" ]; then sleep "$3"; else
    setsid -w sh -c 'until [ -e ~/go ] || [ -e ~/go.$0 ]; do sleep 0.1; done' "$1"
fi
echo "last words of $1" >&2
exit "$2"
"""
# Its answer is also a plan for a flow.
CLAUDE = rf"""#!/bin/sh
[ "$1" = --version ] || job claude 0 2>/dev/null
'{TESTS}/li/bin/claude' "$1" |
    sed 's/a word from the stub/{{\\"assignments\\":[{{\\"task\\":\\"x\\",\\"assignee\\":\\"researcher\\"}}]}}/'
"""
FLOW = ("flow", "o", "flow", "claude", "work")
LIMIT = "You've hit your 5-hour limit · resets in 2 hours"
NEWER_LIONAGI = """
from lionagi.state import db
from leasehold._studio import seam
seam.version, db.SCHEMA_VERSION = lambda _: "9.0", "999"
"""
PLAIN_PRUNE = """
import asyncio
from lionagi.studio.services.db_maintenance import prune_old_data
asyncio.run(prune_old_data(keep_days=0))
"""
# Each tick runs the reapers, and then adds a line to the file `ticks`.
FAST_TICKS = """
import os
os.environ["LIONAGI_STUDIO_REAPER_INTERVAL_SECONDS"] = "0"
from lionagi.studio.scheduler import engine
engine._TICK_INTERVAL, tick = 0.5, engine.scheduler._tick
async def counted():
    await tick()
    with open("ticks", "a") as file: file.write("tick\\n")
engine.scheduler._tick = counted
"""
# Kills Studio after its first write, to the journal or the store, that no earlier Studio has made.
KILL_AFTER_NEW_WRITE = """
import functools, os, pathlib
from lionagi.state.db import StateDB
from leasehold._studio import bridge, journal
def reached(*point):
    mark = pathlib.Path("point." + ".".join(map(str, point)))
    if not mark.exists():
        mark.touch()
        os.kill(os.getpid(), 9)
def after(name):
    original = getattr(StateDB, name)
    @functools.wraps(original)
    async def write(db, *args, **options):
        result = await original(db, *args, **options)
        reached(name, *(arg["id"] if isinstance(arg, dict) else arg for arg in args), options.get("new_status"))
        return result
    setattr(StateDB, name, write)
for name in ("create_invocation", "create_schedule_run_and_advance", "update_status"):
    after(name)
write, call = journal.Journal.write, bridge.call
journal.Journal.write = lambda self, run, record: (write(self, run, record), reached(run, *record))
bridge.call = lambda *args, **more: (call(*args, **more), args[0] == "submit" and reached(*args))[0]
"""
# Before it stores an outcome, Studio creates the file `ending` and waits for `locked`.
HOLD_OUTCOME = """
import asyncio, pathlib
from leasehold._studio.rows import Rows
end = Rows.end_invocation
async def held(*args):
    pathlib.Path("ending").touch()
    while not pathlib.Path("locked").exists(): await asyncio.sleep(0.05)
    return await end(*args)
Rows.end_invocation = held
"""
# The store is busy for a run until the file `free` exists, and then many times at each step of its preparation.
BUSY_STORE = """
import itertools, os, sqlite3
from lionagi.studio.scheduler import engine
from leasehold._studio import fires, runs
runs.INITIAL_BACKOFF = runs.MAX_BACKOFF = 0.05
def delay(owner, name):
    original, calls = getattr(owner, name), itertools.count()
    async def step(*args, **options):
        if fires.preparing.get() and (not os.path.exists("free") or next(calls) <= fires.MAX_FAILURES):
            raise sqlite3.OperationalError("database is locked")
        return await original(*args, **options)
    setattr(owner, name, step)
delay(engine, "_resolve_action_cwd")
for name in ("create_invocation", "create_schedule_run_and_advance", "update_status"):
    delay(engine.scheduler._svc, name)
"""


def job(name, code=0, seconds=None):
    arguments = [str(argument) for argument in (name, code, seconds) if argument is not None]
    return {"action_kind": "command", "action_command": "job", "action_command_args": arguments}


def follow_up(name):
    """lionagi hands the follow-ups of a run down to its follow-up."""
    return job(name, 0, 0) | {"on_success": None, "on_fail": None}


def agent(prompt, kind="agent"):
    return {"action_kind": kind, "action_model": "claude", "action_prompt": prompt}


class Bench(StudioBench):
    def setUp(self):
        super().setUp()
        for name, script in (("job", JOB), ("claude", CLAUDE)):
            (self.home / name).write_text(script)
            (self.home / name).chmod(0o755)
        self.env |= {
            "PATH": f"{self.home}:{os.defpath}",
            "LIONAGI_SCHEDULER_COMMAND_ALLOWLIST": "job,missing",
            # The stand-in is silent until a test lets it go, and lionagi would start it again after two minutes.
            "LIONAGI_WORKER_LIVENESS_TIMEOUT": "0",
        }
        self.touch("starts", "ticks")

    def use_steps(self, **faults):
        (self.home / "claude").write_text((TESTS / "li/bin/steps").read_text())
        self.env["PATH"] += f":{SCRIPTS}"
        for step, message in faults.items():
            (self.home / f"fault.{step}").write_text(message)

    def reached(self, step):
        self.until(lambda: not (self.home / f"fault.{step}").exists())

    def sql(self, statement):
        with closing(sqlite3.connect(self.home / ".lionagi/state.db", timeout=120)) as store, store:
            return [row[0] for row in store.execute(statement)]

    def touch(self, *names):
        for name in names:
            (self.home / name).touch()

    def lines(self, name="starts"):
        return sorted((self.home / name).read_text(errors="replace").splitlines())

    def started(self, *names):
        self.until(lambda: set(names) <= set(self.lines()))

    def ticks(self, count):
        before = len(self.lines("ticks"))
        self.until(lambda: len(self.lines("ticks")) >= before + count)

    def assert_first_attempts(self, count):
        self.assertEqual([task["lease_attempts"] for task in self.tasks()], [1] * count)
        self.assertEqual(len(self.invocations()), count)


class BothStores:
    def test_runs_outlive_sigterm_and_sigkill(self):
        self.start()
        nightly = self.schedule("nightly build", job("nightly"), on_success=follow_up("then"), max_runs=1)
        broken = self.schedule(
            "broken", job("broken", 4), on_success=follow_up("no"), on_fail=follow_up("fix")
        )
        good = [self.launch(agent("Write the report, please!")), self.trigger(nightly)]
        bad = [self.launch(job("bad", 3)), self.trigger(broken)]
        self.started("claude", "nightly", "bad", "broken")
        self.stop(signal.SIGTERM)
        self.assertFalse(self.is_alive("--child"))
        self.start()
        self.assertEqual(self.statuses(*good, *bad), ["running"] * 4)
        self.stop()
        self.touch("go.bad", "go.broken")
        self.until(lambda: not self.is_alive("bad") and not self.is_alive("broken"))
        self.start()
        self.touch("go")
        self.settled()

        self.assertEqual(self.statuses(*good, *bad), ["completed"] * 2 + ["failed"] * 2)
        self.assertEqual(self.invocation(bad[0])["status_reason_summary"], "last words of bad")
        self.assertEqual([one["status"] for one in self.invocation(good[0])["sessions"]], ["completed"])
        self.assertEqual(self.runs(nightly), [(0, "completed", 0), (1, "completed", 0)])
        self.assertEqual(self.runs(broken), [(0, "failed", 4), (1, "completed", 0)])
        self.assertFalse(self.ask(f"/schedules/{nightly}")["enabled"])
        self.assertEqual(self.lines(), ["bad", "broken", "claude", "fix", "nightly", "then"])
        self.assert_first_attempts(6)
        self.assertEqual(len(json.loads(self.cli("list", "--json"))), 6)
        self.assertIn("6 ended in 24 h, 2 failed", self.cli())
        named = [self.task(name)["invocation_id"] for name in ("Write-the-report-please", "nightly-build")]
        self.assertEqual(named, good)

    def test_cancel_ends_the_process_tree_also_after_a_restart(self):
        self.start(LIONAGI_STUDIO_MAX_LAUNCHES="2")
        schedule = self.schedule("nightly", job("scheduled"), on_fail=follow_up("no"))
        early = self.launch(job("early"))
        self.started("early")
        self.assertEqual(self.ask(f"/invocations/{early}/cancel", {})["status"], "cancelling")
        runs = [self.launch(job("late")), self.launch(agent("plan", "flow")), self.trigger(schedule)]
        own = self.cli("add", "job", "own", "0")
        self.started("late", "claude", "scheduled", "own")
        runs = [self.launch(job("waiting")), *runs, self.task(own)["invocation_id"]]
        self.stop()
        self.start()
        for run in runs:
            self.ask(f"/invocations/{run}/cancel", {})
        self.settled()
        self.assertEqual(self.statuses(early, *runs), ["cancelled"] * 6)
        self.assertEqual([run[:2] for run in self.runs(schedule)], [(0, "cancelled")])
        self.assertEqual(self.lines(), ["claude", "early", "late", "own", "scheduled"])
        self.assertEqual(list(filter(self.is_alive, self.lines())), [])
        self.assertEqual([self.refused(f"/invocations/{run}/cancel", {}) for run in (early, "x")], [404] * 2)

    def test_the_deadline_stops_runs_but_not_waiting_or_foreign_tasks(self):
        self.start(
            prelude=FAST_TICKS,
            LIONAGI_STUDIO_INVOCATION_DEADLINE_SECONDS="1",
            LIONAGI_STUDIO_ZERO_SESSION_GRACE_SECONDS="0",
            LIONAGI_STUDIO_SCHEDULE_RUN_STALE_HOURS="0",
        )
        own = self.cli("submit", "agent", "--arg=action_model=claude", "--arg=action_prompt=take your time")
        self.started("claude")
        own = self.task(own)["invocation_id"]
        self.cli("pause")
        schedule = self.schedule("slow", job("b"))
        runs = [self.launch(job("a")), self.trigger(schedule)]
        self.ticks(5)
        self.assertEqual(self.statuses(own, *runs), ["running"] * 3)
        self.assertEqual(self.runs(schedule), [(0, "running", None)])
        self.cli("resume")
        self.touch("go.claude")
        self.settled()
        self.assertEqual(self.statuses(own, *runs), ["completed", "timed_out", "timed_out"])
        self.assertEqual([one["status"] for one in self.invocation(own)["sessions"]], ["completed"])
        self.assertEqual(self.runs(schedule)[0][1], "timed_out")

    def test_a_fifth_launch_waits_and_keeps_its_environment_and_flow_file(self):
        self.start(FIRST_KEY="of-first-studio", PGAPPNAME="kept", BYTES=os.fsdecode(b"\xff=\n"))
        self.assertEqual(self.refused("/launches/", job("a") | {"action_command": "li"}), 422)
        self.assertEqual(self.refused("/launches/", agent("a\0b")), 422)
        runs = [self.launch(job(name)) for name in "abcde"]
        flow = {"action_kind": "flow_yaml", "action_flow_yaml": "model: claude\nprompt: plan über"}
        runs.append(self.launch(flow))
        (self.home / "else where").mkdir()
        runs.append(self.trigger(self.schedule("s", job("s"), action_cwd=f"{self.home}/else where")))
        self.started(*"abcds")
        self.waits(runs[4], "studio:launches")
        self.assertEqual(self.lines(), list("abcds"))
        self.assertIn("limit:claude", self.task("plan-über")["required_capabilities"])
        self.assertEqual({path.stat().st_mode & 0o777 for path in self.journal.glob("*/*")}, {0o600})
        self.assertNotIn(b"of-first-studio", self.dump())
        self.assertEqual(list(self.home.glob("*.yaml")), [])
        self.stop()
        self.start(SECOND="1")
        self.touch("go")
        self.settled()
        self.assertEqual(self.statuses(*runs), ["completed"] * 7)
        env = (self.home / "env.e").read_bytes()
        for variable in (
            b"FIRST_KEY=of-first-studio",
            b"PGAPPNAME=kept",
            b"BYTES=\xff=\n\n",
            runs[4].encode(),
        ):
            self.assertIn(variable, env)
        self.assertNotRegex(env, b"SECOND|STATE_DB_URL|LEASEHOLD_STORE")
        self.assertIn(f"PWD={self.home}/else where", self.lines("env.s"))

    def test_a_restart_gives_waiting_and_running_runs_the_new_key(self):
        self.use_steps()
        (self.home / "claude").rename(self.home / "steps")
        (self.home / "claude").write_text('#!/bin/sh\ncase "$*" in *slow*) job slow 0; esac; exec steps "$@"')
        (self.home / "claude").chmod(0o755)
        self.start(ANTHROPIC_API_KEY="revoked")
        running = self.launch(agent("STEP_slow"))
        self.started("slow")
        parked = self.launch(agent("STEP_one"))
        self.waits(parked, "restart Studio (with the new key")
        queued = self.launch(agent("STEP_two"))
        self.until(lambda: self.sessions(queued) == ["cancelled"])
        # The session ends before its attempt, and a run that is still running gets the new key later.
        self.until(lambda: self.task("STEP_two")["status"] == "queued")
        self.stop()
        self.start(ANTHROPIC_API_KEY="new")
        self.assertIn("Unfinished runs now use this Studio's ANTHROPIC_API_KEY", self.log())
        self.until(lambda: self.statuses(parked, queued) == ["completed"] * 2)
        self.touch("go")
        self.settled()
        self.assertEqual(self.statuses(running), ["completed"])
        attempts = [self.task(f"STEP_{name}")["lease_attempts"] for name in ("slow", "one", "two")]
        self.assertEqual(attempts, [2, 2, 2])

    def test_a_launch_probes_the_account_that_was_logged_out_also_after_leasehold_restart(self):
        self.use_steps()
        self.touch("logged-out")
        self.start()
        first = self.launch(agent("STEP_one"))
        self.waits(first, "Not logged in · Please run /login; log in with `claude auth login`")
        self.assertEqual(self.sessions(first), ["cancelled"])
        shown = "SELECT count(*) FROM sessions WHERE status_reason_summary LIKE '%claude auth login%'"
        self.until(lambda: int(*self.sql(shown)))

        [old] = self.workers()
        self.assertIn("runs inside Studio", self.cli("restart", "--concurrency=9", code=1))
        self.assertIn("Studio has restarted its worker", self.cli("restart"))
        [new] = self.workers()
        self.assertNotEqual(new, old)

        (self.home / "logged-out").unlink()
        second = self.launch(agent("STEP_two"))
        self.settled()
        self.assertEqual(self.statuses(first, second), ["completed"] * 2)
        self.assertEqual(self.sessions(first) + self.sessions(second), ["completed"] * 2)
        self.assertEqual(self.lines("paid"), ["one", "two"])

    def test_a_flow_pays_once_through_two_limits_and_a_reboot(self):
        self.use_steps(one=LIMIT, two=LIMIT, three="")
        self.start()
        schedule = self.schedule(
            "work", agent("work", "flow"), on_success=follow_up("then"), on_fail=follow_up("no")
        )
        flow = self.trigger(schedule)
        for step in ("one", "two"):
            self.reached(step)
            self.until(self.closed_limits)
            self.waits(flow, "parked")
            self.assertEqual(list(self.closed_limits()), ["claude"])
            self.assertEqual(self.ask(f"/schedules/{schedule}/runs")["runs"][0]["outcome"]["code"], "running")
            resume = f"/runs/{self.invocation(flow)['sessions'][0]['id']}/resume"
            self.assertEqual(self.refused(resume, {"retry_failed": True}), 409)
            self.assertIn("at least $", self.cli("show", "work"))
            self.cli("limit", "open", "claude")
        self.reached("three")
        self.cut_power()
        self.start()
        self.settled()
        self.assertEqual(self.runs(schedule), [(0, "completed", 0), (1, "completed", 0)])
        self.assertEqual(self.lines(), ["then"])
        self.assertLessEqual({"one", "two"}, set(self.lines("resumed")))
        self.assertEqual(self.sessions(flow), ["cancelled"] * 3 + ["completed"])
        runs = self.ask(f"/schedules/{schedule}/runs")["runs"]
        self.assertEqual([run["outcome"]["code"] for run in runs], ["run.completed.ok"] * 2)
        self.assertEqual(self.sql("SELECT id FROM branches WHERE status = 'running'"), [])

        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "two"])
        self.assertEqual(float(*self.sql("SELECT sum(total_cost_usd) FROM sessions")), 2)
        self.assertIn("three saw ['one', 'three', 'two']", self.cli("report"))
        for command in (["report"], ["show", "work"], ["list", "--cost"]):
            self.assertIn("$2.00", self.cli(*command))


class RandomKills:
    def test_random_kills_lose_and_double_nothing(self):
        seed = int(os.environ.get("STUDIO_SEED", "71"))
        accepted, schedules = [], {}

        def client(prefix):
            rng = random.Random(f"{seed}.{prefix}")
            with suppress(ConnectionError, HTTPException, URLError):
                for number in range(3):
                    code = rng.choice([0, 0, 1])
                    name = f"{prefix}.{number}.{code}"
                    action = job(name, code, rng.choice([0, 0.3, 1, 4]))
                    if rng.random() < 0.5:
                        self.launch(action)
                    else:
                        chain = {"on_success": follow_up(f"{name}.0"), "on_fail": follow_up(f"{name}.1")}
                        schedules[name] = self.schedule(name, action, **chain)
                        self.ask(f"/schedules/{schedules[name]}/trigger", {})
                    accepted.append(name)

        for kill in range(20 if "TEST_FULL" in os.environ else 5):
            rng = random.Random(f"{seed}.{kill}")
            if kill % 5 == 4:
                # During the recovery, which begins when the worker is ready.
                before = self.log().count("The queue is at")
                self.spawn()
                self.until(lambda before=before: self.log().count("The queue is at") > before)
                time.sleep(rng.uniform(0, 0.3))
                self.stop()
                continue
            self.start()
            with ThreadPoolExecutor() as pool:
                before = len(accepted)
                clients = pool.map(client, (f"a{kill}", f"b{kill}"))
                self.until(lambda before=before: len(accepted) > before)
                time.sleep(rng.uniform(0, 1.5))
                self.stop()
                list(clients)
        self.start()
        self.settled()

        starts, shown = self.lines(), {row["id"]: row["status"] for row in self.invocations()}
        print(f"seed {seed}: {len(accepted)} runs accepted, {len(starts)} started with follow-ups")
        self.assertLessEqual(set(accepted), set(starts))
        self.assertEqual(starts, sorted(set(starts)))
        self.assert_first_attempts(len(starts))
        for task in (self.task(row["id"]) for row in self.tasks()):
            code = task["action_args"]["action_command_args"][1]
            self.assertEqual(shown[task["invocation_id"]], "completed" if code == "0" else "failed")
        for name, schedule in schedules.items():
            code = int(name[-1])
            chain = [(0, "failed" if code else "completed", code), (1, "completed", 0)]
            self.assertEqual(self.runs(schedule), chain if name in starts else [])
            self.assertEqual(f"{name}.{code}" in starts, name in starts)


class SqliteTest(BothStores, Bench):
    def dump(self):
        return b"".join(path.read_bytes() for path in self.home.glob(".lionagi/state.db*"))


class PostgresTest(BothStores, RandomKills, Bench):
    def setUp(self):
        server, name = os.environ["TEST_DATABASE_URL"], f"studio_{uuid.uuid4().hex}"
        psql = ["psql", "-Xq", server, "-c"]
        subprocess.run([*psql, f"CREATE DATABASE {name}"], check=True)
        self.addCleanup(subprocess.run, [*psql, f"DROP DATABASE {name} WITH (FORCE)"], check=True)
        super().setUp()
        self.url = urlsplit(server)._replace(path=name, query="")
        self.store = self.url._replace(scheme="postgresql+asyncpg", query="ssl=prefer").geturl()
        self.env["LIONAGI_STATE_DB_URL"] = self.store

    def dump(self):
        return subprocess.run(["pg_dump", self.url.geturl()], capture_output=True, check=True).stdout

    def sql(self, statement):
        return subprocess.check_output(
            ["psql", "-XAt", self.url.geturl(), "-c", statement], text=True
        ).split()

    def test_studio_and_li_use_the_second_of_two_hosts(self):
        user, at, host = self.url.netloc.rpartition("@")
        missing = str(self.home).replace("/", "%2F")
        query = "sslmode=disable&target_session_attrs=read-write&connect_timeout=5"
        url = self.url._replace(netloc=f"{user}{at}{missing},{host}", query=query).geturl()
        self.start(LIONAGI_STATE_DB_URL=url)
        self.touch("go")
        self.launch(agent("hello"))
        self.cli("submit", "agent", "--arg=action_model=claude", "--arg=action_prompt=hello", "--wait")
        self.settled()
        shown = [(row["status"], row["session_count"]) for row in self.invocations()]
        self.assertEqual(shown, [("completed", 1)] * 2)


class SqliteKills(RandomKills, Bench):
    """These start Studio many times, so only `.ci/stress` runs them."""

    def test_a_kill_after_each_write_of_a_chain(self):
        self.start(prelude=KILL_AFTER_NEW_WRITE)
        schedule = self.schedule("chain", job("first", 0, 0), on_success=follow_up("second"))
        with self.assertRaises(OSError):
            self.trigger(schedule)
        while list(self.journal.glob("*/*.json")):
            self.assertEqual(self.studio.wait(), -signal.SIGKILL, self.log())
            self.spawn(prelude=KILL_AFTER_NEW_WRITE)
            self.until(lambda: self.studio.poll() or not list(self.journal.glob("*/*.json")))
        self.stop()
        self.start()
        self.settled()
        self.assertEqual(len(list(self.home.glob("point.*"))), 16)
        self.assertEqual(self.lines(), ["first", "second"])
        self.assertEqual(self.runs(schedule), [(0, "completed", 0), (1, "completed", 0)])
        self.assertEqual([row["status"] for row in self.invocations()], ["completed"] * 2)


class Recovery(Bench):
    def test_due_runs_neither_overlap_after_a_restart_nor_pile_up(self):
        self.start(prelude=FAST_TICKS, LIONAGI_STUDIO_MAX_SCHEDULED_CONCURRENT="1")
        self.schedule("skips", job("skips"), interval_sec=1, missed_fire_policy="run_once")
        self.started("skips")
        self.schedule("allows", job("allows"), interval_sec=1, overlap_policy="allow")
        self.until(lambda: len(self.tasks()) == 2)
        self.stop()
        self.start(prelude=FAST_TICKS)
        self.ticks(6)
        self.assertEqual(sorted(task["status"] for task in self.tasks()), ["queued", "running"])
        self.touch("go")
        self.until(lambda: self.lines().count("skips") > 1 and self.lines().count("allows") > 1)

    def test_a_follow_up_that_inherits_itself_repeats_as_in_lionagi_with_one_warning(self):
        self.start()
        self.trigger(self.schedule("chain", job("first", 0, 0), on_success=job("then", 0, 0)))
        self.until(lambda: self.lines().count("then") == 10)
        self.settled()
        self.assertEqual(self.log().count("its follow-up inherits on_success"), 1)

    def test_a_studio_takes_over_from_one_that_stops_after_its_start(self):
        self.start()
        old = self.studio
        self.trigger(self.schedule("chain", job("first"), on_success=follow_up("second")))
        self.started("first")
        self.start()
        old.terminate()
        old.wait()
        self.touch("go")
        self.settled()
        self.assertEqual(self.lines(), ["first", "second"])
        self.assert_first_attempts(2)

    def test_a_locked_store_only_delays_an_outcome(self):
        self.start(prelude=HOLD_OUTCOME)
        run = self.launch(job("a", 0, 0))
        self.until((self.home / "ending").exists)
        with closing(sqlite3.connect(self.home / ".lionagi/state.db", timeout=120)) as other:
            other.execute("BEGIN IMMEDIATE")
            self.touch("locked")
            self.until(lambda: f"Run {run}" in self.log())
        self.settled()
        self.assertIn(f"Run {run}: the store is busy", self.log())
        self.assertEqual((self.statuses(run), self.lines()), (["completed"], ["a"]))

    def test_a_locked_store_only_delays_a_due_run(self):
        self.start(prelude=FAST_TICKS + BUSY_STORE)
        schedule = self.schedule("nightly", job("nightly", 0, 0))
        self.ticks(2)
        self.sql(f"UPDATE schedules SET next_fire_at = {time.time()}")
        self.until(lambda: "the store is busy" in self.log())
        self.ticks(2)
        self.stop()
        self.start(prelude=FAST_TICKS + BUSY_STORE)
        self.ticks(2)
        self.touch("free")
        self.settled()
        self.assertEqual((self.runs(schedule), self.lines()), ([(0, "completed", 0)], ["nightly"]))

    def test_damaged_records_pruned_tasks_and_deleted_schedules_end_their_runs(self):
        self.start()
        schedule = self.schedule("gone", job("deleted"), on_success=follow_up("no"))
        runs = [self.launch(job("damaged")), self.launch(job("pruned")), self.trigger(schedule)]
        missing = self.launch(job("a") | {"action_command": "missing"})
        self.started("damaged", "pruned", "deleted")
        self.ask(f"/schedules/{schedule}", {}, "DELETE")
        self.cli("pause")
        waiting = self.launch(job("waiting"))
        self.stop()
        self.until(lambda: not self.is_alive("--child"))
        for run in (runs[0], waiting):
            next(self.journal.glob(f"*/{run}.json")).write_text('{"comm')
        self.touch("go")
        self.cli("resume")
        self.cli("worker", "--until-empty")
        self.cli("prune")
        self.start()
        self.settled()
        self.assertEqual(self.statuses(*runs, missing, waiting), ["completed"] * 3 + ["failed"] * 2)
        self.assertIn("is damaged", self.invocation(waiting)["status_reason_summary"])
        self.assertEqual(self.lines(), ["damaged", "deleted", "pruned"])


class AttemptTest(Bench):
    """Runs the attempts of one task as a worker does, without Studio."""

    task_id, number = "first", 0

    def begin(self, kind, *arguments):
        self.number += 1
        own = {"TASK_DIR": self.home, "TASK_ID": self.task_id, "ATTEMPT": self.number}
        env = self.env | {f"LEASEHOLD_{name}": str(value) for name, value in own.items()}
        command = [SCRIPTS / "python", *li.__path__, kind, SCRIPTS / "li", *arguments]
        with (self.home / "log").open("ab") as log:
            return subprocess.Popen(command, env=env, cwd=self.home, stdout=log, stderr=log)

    def attempts(self, codes, *command):
        self.assertEqual([self.begin(*command).wait(120) for _ in codes], codes, self.log())
        return json.loads((self.home / ".leasehold-li.json").read_text())

    def test_a_fan_out_repeats_only_its_refused_worker_even_without_its_session(self):
        self.use_steps(three=LIMIT)
        self.touch("forgets")
        report = self.attempts([1, 0], "fanout", "o", "fanout", "claude", "work")
        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "two"])
        self.assertEqual(report["answer"].count(" saw "), 3)
        self.assertIn("started over, since its session was lost", report["attention"])

    def test_a_killed_added_step_and_a_refused_synthesis_are_not_lost(self):
        self.use_steps(extra="", synthesis="API Error: 529 Overloaded")
        self.touch("spawns.three")
        with self.begin(*FLOW):
            self.reached("extra")
            self.kill_all()
        report = self.attempts([75, 0], *FLOW)
        self.assertEqual(self.lines("paid"), ["extra", "one", "plan", "synthesis", "three", "two"])
        self.assertRegex(report["answer"], "^synthesis saw")

    def test_a_resume_as_a_new_task_continues_the_interrupted_step(self):
        self.use_steps(two=LIMIT)
        run_id = self.attempts([1], *FLOW)["run_id"]
        self.task_id, self.number = "second", 0
        self.attempts([0], "flow", "orchestrate", "flow", "--resume", run_id)
        self.assertEqual(self.lines("resumed"), ["two"])

    def test_a_resume_repeats_an_empty_step_of_the_latest_run_and_those_after_it(self):
        self.use_steps(two="silence")
        self.attempts([0], *FLOW)
        self.task_id, self.number = "second", 0
        report = self.attempts([0], "flow", "orchestrate", "flow", "--resume", "an-earlier-session")
        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "three", "two"])
        self.assertEqual(report["answer"], "three saw ['one', 'three', 'two']")

    def test_workers_that_start_after_a_failed_one_are_not_paid_again(self):
        self.use_steps(one="Prompt is too long")
        fan_out = ("fanout", "o", "fanout", "--max-concurrent=1", "claude", "work")
        self.attempts([1], *fan_out)
        self.task_id, self.number = "second", 0
        self.attempts([0], *fan_out)
        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "two"])
        self.assertFalse((self.home / "resumed").exists(), "the session that was too long")

    def test_a_step_that_got_an_error_as_its_input_is_repeated(self):
        self.use_steps(two="a crash")
        report = self.attempts([1, 0], *FLOW)
        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "three", "two"])
        self.assertEqual(report["answer"], "three saw ['one', 'three', 'two']")


class OrdinaryTaskTest(Bench):
    """What the runs of Studio have in common with other tasks."""

    def test_resumes_from_both_sides_are_one_history(self):
        self.use_steps(one="Prompt is too long", two="Prompt is too long", three="Prompt is too long")
        self.start()
        run = self.launch(agent("work", "flow"))
        self.settled()
        resume = f"/runs/{self.invocation(run)['sessions'][0]['id']}/resume", {"retry_failed": True}
        first = self.task("work")["id"]
        (self.home / "fault.two").write_text("Prompt is too long")
        self.ask(*resume)
        self.settled()
        self.assertEqual(self.task("work")["chain_parent_id"], first)
        self.cli("pause")
        self.cli("retry", "--resume", "work")
        self.assertEqual(self.refused(*resume), 409)
        self.cli("resume")
        self.cli("wait", "work")
        report = json.loads(self.cli("report", "--json"))
        [task] = report["done"]
        self.assertEqual((task["name"], report["attention"]), ("work", []))
        self.assertEqual(self.lines("paid").count("plan"), 1)
        self.assertEqual(
            [report["cost"]["usd"], task["total_cost"]["usd"]], [len(self.lines("paid")) / 2] * 2
        )

    def test_a_retry_repeats_the_latest_instruction_even_if_that_never_started(self):
        self.use_steps(one="Prompt is too long")
        self.start()
        run = self.launch(agent("STEP_one"))
        self.settled()
        self.cli("pause")
        self.ask(f"/runs/{self.invocation(run)['sessions'][0]['id']}/resume", {"instruction": "STEP_two"})
        self.assertEqual(self.task("STEP_one")["action_args"], {"action_prompt": "STEP_two"})
        self.cli("cancel", "STEP_one")
        self.cli("resume")
        for options in (["--resume"], []):
            self.cli("wait", self.cli("retry", *options, "STEP_one"))
        self.assertEqual(self.lines("paid"), ["two"] * 2)
        self.assertEqual(self.sql("SELECT count(*) FROM branches"), [1])

    def test_refresh_keys_reaches_a_run_and_its_retry_takes_the_key_of_the_shell(self):
        self.use_steps(one="Prompt is too long")
        self.start(ANTHROPIC_API_KEY="revoked")
        self.waits(self.launch(agent("STEP_one")), "Invalid API key")
        self.env["ANTHROPIC_API_KEY"] = "new"
        self.assertIn("1 task got the keys", self.cli("limit", "open", "claude", "--refresh-keys"))
        self.settled()
        self.cli("wait", self.cli("retry", "--resume", "STEP_one"))
        self.assertEqual(self.lines("paid"), ["one"])

    def test_an_empty_answer_and_a_denied_edit_need_attention(self):
        self.use_steps(one="silence")
        # It reads its prompt first, or `li` may die of SIGPIPE while writing it.
        recording = f"{TESTS}/agents/recordings/codex/denied.stdout"
        (self.home / "codex").write_text(f"#!/bin/sh\ncat >/dev/null; cat '{recording}'")
        (self.home / "codex").chmod(0o755)
        self.start()
        runs = [self.launch(agent("STEP_one")), self.launch(agent("edit") | {"action_model": "codex"})]
        self.settled()
        for run, why in zip(runs, ("the agent gave an empty answer", "denied: Edit"), strict=True):
            self.assertRegex(self.invocation(run)["status_reason_summary"], f"Needs attention.*{why}")

    def test_pruning_in_studio_keeps_costs_and_leaves_nothing_dangling(self):
        self.use_steps()
        self.start(LIONAGI_STUDIO_PRUNE_KEEP_DAYS="0")
        schedule = self.schedule("nightly", agent("STEP_one"))
        self.trigger(schedule)
        self.settled()
        self.assertEqual(self.ask("/admin/prune-old-data", {})["runs_pruned"], 2)
        self.assertEqual((self.runs(schedule), self.tasks()), ([], []))
        self.assertIn("$0.50", self.cli("list", "--cost"))

        (self.home / "rows.csv").write_text("x\n1\n")
        self.cli("wait", self.cli("add", "--each=rows.csv", "echo", "{x}"))
        self.stop(signal.SIGTERM)
        subprocess.run([SCRIPTS / "python", "-c", PLAIN_PRUNE], env=self.env, capture_output=True, check=True)
        self.assertEqual(self.sql("SELECT count(*) FROM leasehold_batches"), [1])
        self.start()
        self.until(lambda: self.sql("SELECT count(*) FROM leasehold_batches") == [0])
        self.cli("verify")


class InterfaceTest(Bench):
    def test_an_agent_continues_its_session_after_an_overload_and_a_resume_has_its_own_cost(self):
        self.use_steps(one="API Error: 529 Overloaded")
        self.start()
        (self.home / ".lionagi/agents").mkdir()
        (self.home / ".lionagi/agents/writer.md").write_text("---\nmodel: claude_code/sonnet\n---\nWrite.\n")
        run = self.launch({"action_kind": "agent", "action_agent": "writer", "action_prompt": "STEP_one"})
        self.settled()
        [session] = self.invocation(run)["sessions"]
        self.assertEqual([*self.statuses(run), session["status"]], ["completed"] * 2)
        self.assertEqual(self.lines("resumed"), ["one"])
        self.assertIn("limit:claude", self.task("STEP_one")["required_capabilities"])
        self.ask(f"/runs/{session['id']}/resume", {"instruction": "more"})
        self.settled()
        for name in ("STEP_one", "more"):
            self.assertRegex(self.cli("show", name), r"(?s)(?=.*cost: \$0\.50).*one saw")

    def test_an_own_flow_closes_its_provider_and_is_not_repeated_after_a_resume_in_a_terminal(self):
        self.use_steps(two=LIMIT)
        self.start()
        task = self.cli("submit", "flow", "--arg=action_model=claude", "--arg=action_prompt=work")
        self.assertEqual(list(self.until(self.closed_limits)), ["claude"])
        resume = [SCRIPTS / "li", "o", "flow", "--resume", *self.sql("SELECT id FROM sessions")]
        subprocess.run(resume, env=self.env, cwd=self.home, capture_output=True, check=True)
        self.cli("limit", "open", "claude")
        self.cli("wait", task)
        self.assertEqual(self.lines("paid"), ["one", "plan", "three", "two"])
        self.assertRegex(self.cli("show", task), "(?s)(?=.*finished outside the queue).*three saw")
        self.assertNotIn("failed", [row["status"] for row in self.invocations()])

    def test_a_run_waits_for_an_account_that_it_did_not_name_until_resume_or_cancel(self):
        self.use_steps()
        self.touch("logged-out")
        self.start()
        own = self.cli("submit", "flow", "--arg=action_model=claude", "--arg=action_prompt=work")
        self.until(self.closed_limits)
        self.assertIn("limit:claude", self.task(own)["required_capabilities"])
        self.assertEqual(self.task(own)["lease_attempts"], 1)
        self.cli("cancel", own)
        ended = "SELECT status FROM sessions WHERE status_reason_summary LIKE 'Cancelled while%'"
        self.assertEqual(self.until(lambda: self.sql(ended)), ["cancelled"])

        run = self.launch(agent("STEP_one"))
        self.until(lambda: self.sessions(run) and self.task("STEP_one")["status"] == "queued")
        (self.home / "logged-out").unlink()
        resume = f"/runs/{self.invocation(run)['sessions'][0]['id']}/resume"
        self.assertEqual(self.refused(resume, {"instruction": "continue"}), 409)
        self.settled()
        self.assertEqual((self.statuses(run), self.lines("paid")), (["completed"], ["one"]))

    def test_the_last_overload_fails_the_session_and_a_waiting_run_shows_its_current_reason(self):
        self.use_steps(one="API Error: 529 Overloaded")
        self.start()
        self.cli("pause")
        run = self.launch(agent("STEP_one"))
        self.waits(run, "paused")
        self.cli("edit", "STEP_one", "--max-failures=1")
        self.cli("limit", "close", "claude")
        self.cli("resume")
        self.waits(run, "limit claude")
        self.cli("limit", "open", "claude")
        self.settled()
        self.assertEqual(self.statuses(run) + self.sessions(run), ["failed"] * 2)

    def test_detached_li_is_awaited_and_other_leftovers_are_reported(self):
        self.use_steps()
        script = "#!/bin/sh\nsetsid sleep 999 &\nli o flow claude work --background --save out\n"
        (self.home / "job").write_text(script)
        self.start()
        run = self.launch(job("a"))
        self.settled()
        self.assertEqual(self.statuses(run), ["completed"])
        self.assertRegex(self.invocation(run)["status_reason_summary"], "one of its processes .* was killed")
        self.assertRegex(self.cli("show", "job"), r"(?s)(?=.*\$2\.00).*three saw")

    def test_deleting_or_disabling_a_schedule_cancels_only_its_waiting_runs(self):
        self.start()
        deleted, disabled = (self.schedule(name, job(name)) for name in ("deleted", "disabled"))
        kept = [self.trigger(disabled)]
        self.started("disabled")
        self.cli("pause")
        waiting = [self.trigger(deleted), self.trigger(disabled)]
        self.ask(f"/schedules/{deleted}", {}, "DELETE")
        self.ask(f"/schedules/{disabled}/disable", {})
        kept.append(self.trigger(disabled))
        self.cli("resume")
        self.touch("go")
        self.settled()
        self.assertEqual(self.statuses(*waiting, *kept), ["cancelled"] * 2 + ["completed"] * 2)
        self.assertIn("schedule was deleted", self.invocation(waiting[0])["status_reason_summary"])
        self.assertEqual(self.lines(), ["disabled"] * 2)

    def test_a_resume_of_a_running_session_outlives_studio(self):
        self.start()
        first = self.launch(agent("first"))
        self.started("claude")
        [session] = self.invocation(first)["sessions"]
        self.cli("pause")
        second = self.ask(f"/runs/{session['id']}/resume", {"instruction": "one more"})["invocation_id"]
        self.stop()
        self.start()
        self.cli("resume")
        self.touch("go")
        self.settled()
        self.assertEqual(self.statuses(first, second), ["completed"] * 2)
        self.assertIn("limit:claude", self.task("one-more")["required_capabilities"])
        self.assertEqual(self.lines(), ["claude"] * 2)
        self.assert_first_attempts(2)

        self.cli("wait", self.cli("retry", "first"))
        self.assertEqual(len(self.invocation(self.task("first")["invocation_id"])["sessions"]), 1)
        self.assert_first_attempts(3)

    def test_a_waiting_run_can_be_edited_and_killed_with_li(self):
        self.start()
        self.cli("pause")
        run = self.launch(job("a"))
        self.assertIn("start it again in Studio", self.cli("edit", "job", "--", "job", "b", "0", code=1))
        self.cli("edit", "job", "--timeout=9h")
        self.assertIn("leasehold:studio:", json.dumps(self.task("job")["required_capabilities"]))
        subprocess.run([SCRIPTS / "li", "kill", run], env=self.env, capture_output=True, check=True)
        self.settled()
        self.assertEqual(self.task("job")["status"], "cancelled")

    def test_without_routing_only_earlier_runs_use_the_queue(self):
        self.start()
        schedule = self.schedule("s", job("s"))
        earlier = self.trigger(schedule)
        self.stop()
        self.start("--no-routing")
        self.assertRegex(self.log(), "schedule runs are NOT protected.*routing is off")
        self.touch("go")
        later = self.launch(job("later"))
        self.ask(f"/schedules/{schedule}/trigger", {})
        self.until(lambda: self.runs(schedule) == [(0, "completed", 0)] * 2)
        self.settled()
        self.assertEqual(self.statuses(earlier, later), ["completed"] * 2)
        self.assertEqual([task["invocation_id"] for task in self.tasks()], [earlier])
        self.assertIn("$ job s 0", self.cli("report"))

    def test_an_unknown_lionagi_names_the_runs_that_are_not_protected(self):
        self.start()
        self.assertNotRegex(self.log(), "untested|NOT protected|cannot cancel")
        earlier = self.trigger(schedule := self.schedule("s", job("s")))
        self.stop()
        self.start(
            prelude="""
from lionagi.studio.scheduler import subprocess as module
from leasehold._studio import seam
seam.version, spawn = lambda _: "9.0", module.spawn_and_wait
module.spawn_and_wait = lambda argv, run, *, sandbox=None, **options: spawn(argv, run, **options)
"""
        )
        self.assertIn("lionagi 9.0 is untested", self.log())
        self.assertRegex(self.log(), "Schedule runs are NOT protected.*spawn_and_wait has changed")
        self.touch("go")
        launched = self.launch(job("a"))
        self.ask(f"/schedules/{schedule}/trigger", {})
        self.until(lambda: self.runs(schedule) == [(0, "completed", 0)] * 2)
        self.settled()
        self.assertEqual({task["invocation_id"] for task in self.tasks()}, {earlier, launched})

    def test_a_newer_schema_names_each_stranded_run_and_loses_none(self):
        self.start()
        schedules = [self.schedule(name, job(name), on_success=follow_up(f"{name}.then")) for name in "abc"]
        runs = [self.trigger(schedule) for schedule in schedules[:2]]
        self.started("a", "b")
        self.cli("pause")
        runs.append(self.trigger(schedules[2]))
        self.stop(signal.SIGTERM)
        self.cli("resume")
        [version] = self.sql("SELECT value FROM schema_meta WHERE key = 'version'")
        self.sql("UPDATE schema_meta SET value = '999' WHERE key = 'version'")
        self.touch("go.a")
        self.until(lambda: f"a ({runs[0]}) finished with exit code 0" in self.cli("list", code=1))
        self.start(prelude=NEWER_LIONAGI)
        self.assertRegex(self.log(), "resumes and schedule runs are NOT protected.*no worker is running")
        self.assertIn(f"b ({runs[1]}) is still running", self.log())
        self.assertIn(f"c ({runs[2]}) has not started", self.log())
        self.assertIn("Start it again", self.invocation(runs[2])["status_reason_summary"])
        self.touch("go")
        plain = self.launch(job("plain"))
        self.until(lambda: self.statuses(plain, *runs) == ["completed"] * 3 + ["failed"])
        self.stop()

        self.sql(f"UPDATE schema_meta SET value = '{version}' WHERE key = 'version'")
        self.start()
        self.settled()
        self.assertEqual(self.statuses(*runs), ["completed"] * 3)
        self.assertEqual(self.runs(schedules[2]), [(0, "completed", 0), (1, "completed", 0)])
        self.assertEqual(self.lines(), ["a", "a.then", "b", "b.then", "c", "c.then", "plain"])

    def test_bad_settings_are_named_without_a_traceback(self):
        for name, value, message in (
            ("LEASEHOLD_STUDIO_ROUTING", "maybe", "use true or false"),
            ("LIONAGI_STATE_DB_URL", ":memory:", "must name an SQLite file"),
            ("LIONAGI_STATE_DB_URL", "postgres://u:hidden@%2Fnone/d?options=x", 'parameter "options"'),
        ):
            self.spawn(**{name: value})
            self.assertEqual(self.studio.wait(120), 1)
            self.assertIn(message, self.log())
        self.assertNotRegex(self.log(), "Traceback|hidden")


if __name__ == "__main__":
    unittest.main()
