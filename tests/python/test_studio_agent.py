"""The whole chain: Studio, `li`, the real Claude Code and a scripted model. `.ci/studio` runs this."""

import json
import os
import time
import unittest
from pathlib import Path

from studio_bench import StudioBench

MOCK = Path(os.environ["MOCK"])


class RealAgentTest(StudioBench):
    def test_a_run_outlives_studio_and_its_resume_waits_for_the_quota(self):
        # tests/agents/run.sh has made a clean environment. Only a subscription has a usage limit.
        left_out = ("XDG_", "ANTHROPIC_API_KEY")
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(left_out)}
        self.env = inherited | self.env | {"CLAUDE_CODE_OAUTH_TOKEN": "dummy"}
        (self.home / ".claude").mkdir()
        (self.home / ".claude/settings.json").write_text('{"permissions": {"allow": ["Bash", "Write"]}}')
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
        self.assertRegex(self.cli("report"), "(?s)NEEDS ATTENTION.*denied: Bash, Write")


if __name__ == "__main__":
    unittest.main()
