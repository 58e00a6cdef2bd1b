"""The whole chain: Studio, `li`, the real Claude Code and a scripted model. `.ci/lionagi` runs this."""

import json
import os
import shutil
import time
import unittest
from pathlib import Path

from studio_bench import StudioBench

MOCK = Path(os.environ["MOCK"])
# Gives each call of a fan-out its script, and keeps the events of the real Claude Code.
FAN_OUT = """#!/usr/bin/env python3
import json, os, re, sys
if "-p" in sys.argv:
    at = sys.argv.index("-p") + 1
    plan = {"assignments": [{"task": f"STEP_{name}", "assignee": "researcher"} for name in ("one", "two")]}
    scripts = {"one": "shell true ;; say first", "two": "shell true ;; shell true ;; say second"}
    step = re.search("STEP_(one|two)", sys.argv[at])
    sys.argv[at] = "script: " + (scripts[step[1]] if step else "say " + json.dumps(plan))
tee = '"$@" | tee ~/events.$$; exit "${PIPESTATUS[0]}"'
os.execvp("bash", ["bash", "-c", tee, "claude", os.environ["REAL_CLAUDE"], *sys.argv[1:]])
"""


class RealAgentTest(StudioBench):
    def setUp(self):
        super().setUp()
        # tests/agents/run.sh has made a clean environment.
        left_out = ("XDG_", "ANTHROPIC_API_KEY")
        self.env = {
            name: value for name, value in os.environ.items() if not name.startswith(left_out)
        } | self.env
        (self.home / ".claude").mkdir()
        (self.home / ".claude/settings.json").write_text('{"permissions": {"allow": ["Bash", "Write"]}}')

    def test_a_fan_out_pays_each_step_once_through_a_revoked_key_and_a_failed_worker(self):
        (self.home / "claude").write_text(FAN_OUT)
        (self.home / "claude").chmod(0o755)
        self.env |= {"REAL_CLAUDE": shutil.which("claude"), "CLAUDE_CODE_MAX_RETRIES": "0"}
        # Otherwise Claude Code recovers from the full context by summarizing its session.
        self.env["DISABLE_COMPACT"] = "1"
        self.env["PATH"] = f"{self.home}:{self.env['PATH']}"
        (MOCK / "requests.jsonl").unlink(missing_ok=True)
        (MOCK / "fault.json").write_text('{"name": "401", "after": 1}')
        self.start(ANTHROPIC_API_KEY="old")
        run = self.launch({"action_kind": "fanout", "action_model": "claude", "action_prompt": "work"})
        self.waits(run, "restart Studio (with the new key")
        self.stop()
        (MOCK / "fault.json").write_text('{"name": "context", "after": 2}')
        self.env["ANTHROPIC_API_KEY"] = "new"
        self.start()
        self.settled()
        self.assertEqual(self.statuses(run), ["failed"])
        (MOCK / "fault.json").unlink()
        self.cli("wait", self.cli("retry", "--resume", "work"))

        requests = [json.loads(line) for line in (MOCK / "requests.jsonl").read_text().splitlines()]
        paid = [(one["step"][:10], one["key"]) for one in requests if not one["fault"]]
        answers = [('say {"assi', "old"), ("say first", "new"), ("say second", "new")]
        self.assertEqual([one for one in paid if one[0] != "shell true"], answers)
        lines = [line for path in self.home.glob("events.*") for line in path.read_text().splitlines()]
        results = [json.loads(line) for line in lines if '"total_cost_usd"' in line]
        totals = {one["session_id"]: one for one in sorted(results, key=lambda one: one["total_cost_usd"])}
        report = json.loads(self.cli("report", "--json"))
        [task] = report["done"]
        self.assertEqual((task["answer"], report["attention"]), ("first\n\nsecond", []))
        for cost in (report["cost"], task["total_cost"]):
            self.assertAlmostEqual(cost["usd"], sum(one["total_cost_usd"] for one in totals.values()))
            self.assertEqual((cost["input_tokens"], cost["is_partial"]), (1000 * len(paid), False))

    def test_a_run_outlives_studio_and_its_resume_waits_for_the_quota(self):
        # Only a subscription has a usage limit.
        self.env["CLAUDE_CODE_OAUTH_TOKEN"] = "dummy"
        (self.home / "work").write_text("echo once >>begun; until test -e go; do sleep 0.1; done")
        (MOCK / "usage.json").write_text('{"seven_day": {"percent": 41}}')
        self.start()
        prompt = "script: shell sh work ;; write a.txt ;; answer"
        run = self.launch({"action_kind": "agent", "action_model": "claude", "action_prompt": prompt})
        self.until((self.home / "begun").exists)
        self.stop()
        self.start()
        (self.home / "go").touch()
        self.settled()
        [session], [task] = self.invocation(run)["sessions"], self.tasks()
        self.assertEqual([*self.statuses(run), session["status"]], ["completed"] * 2)
        self.assertEqual(task["lease_attempts"], 1)
        self.cli("limit", "set", "claude", "--spend", "9")
        self.assertRegex(self.cli("limit", "list"), r"41% of the week used, \$0.0[1-9] of")
        self.assertEqual(
            [(self.home / name).read_text() for name in ("begun", "a.txt")], ["once\n", "hello\n"]
        )

        resets = time.time() // 60 * 60 + 7200
        (MOCK / "fault.json").write_text(json.dumps({"name": "limit", "resets_at": resets}))
        resumed = self.ask(f"/runs/{session['id']}/resume", {"instruction": "script: write b.txt ;; answer"})
        self.waits(resumed["invocation_id"], "parked")
        self.assertEqual(self.closed_limits(), {"claude": resets})
        (MOCK / "fault.json").unlink()
        self.cli("limit", "open", "claude")
        self.settled()
        self.assertEqual([row["status"] for row in self.invocations()], ["completed"] * 2)
        self.assertEqual((self.home / "b.txt").read_text(), "hello\n")
        self.assertNotIn("denied", self.cli("report"))

        (self.home / ".claude/settings.json").unlink()
        run = self.launch({"action_kind": "agent", "action_model": "claude", "action_prompt": prompt})
        self.settled()
        self.assertRegex(
            self.invocation(run)["status_reason_summary"], "Needs attention.*denied: Bash, Write"
        )
        self.assertRegex(self.cli("report"), "(?s)NEEDS YOU.*denied: Bash, Write")


if __name__ == "__main__":
    unittest.main()
