"""A reserve holds by the usage that the real agents report."""

import json
import os

from real import MOCK, RepositoryTest, run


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
        self.assertRegex(headline, "2 waiting .* claude: 85% of the week used · codex: 85% of the week used$")
