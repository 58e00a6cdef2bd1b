"""A reserve holds by the usage that the real agents report."""

import json
import os

from real import MOCK, RepositoryTest, requests, run, show


class QuotaTest(RepositoryTest):
    def test_a_reserve_leaves_quota_of_each_agent(self):
        usage = MOCK / "usage.json"
        usage.write_text(json.dumps({"five_hour": {"percent": 23}, "seven_day": {"percent": 85}}))
        self.addCleanup(usage.unlink)
        # Only a subscription has a quota.
        env = {**os.environ, "CLAUDE_CODE_OAUTH_TOKEN": "dummy"}
        del env["ANTHROPIC_API_KEY"]
        agents = "claude", "codex"
        for agent in agents:
            run("limit", "set", agent, "3", "--reserve", "20%")
            for name in "first", "second":
                run("agent", agent, "--name", f"{agent}-{name}", "script: write a.txt", env=env)
        run("start", "-j", "4", env=env)
        self.addCleanup(run, "stop")
        for agent in agents:
            run("wait", f"{agent}-first")
            self.assertIn("85% of the week used, and 20% is reserved", run("why", f"{agent}-second"))
        headline = json.loads(run("report", "--json"))["headline"]
        self.assertRegex(headline, "2 waiting .* notional · claude: 85% of the week used · codex: 85% of the week used$")

    def test_a_key_is_billed_at_most_once_under_a_reserve(self):
        for agent in "claude", "codex":
            run("limit", "set", agent, "3", "--reserve", "20%")
            run("agent", agent, "--name", agent, "--each", "n=1..3", "script: say {n}")
        run("worker", "--until-empty", "-j", "4")
        # Only its first attempt shows that a provider in the configuration of Codex takes a key.
        self.assertEqual([request["key"] for request in requests()], ["Bearer dummy-openai"])
        self.assertEqual(show("codex.1")["payers"], ["key"])
        for task in "claude.1", "codex.2":
            self.assertIn("billed to an API key", run("why", task))
