"""Quotas and reserves hold by what the real agents report."""

import json
import os

from real import MOCK, RepositoryTest, fault, requests, run, show, until


def subscription(token="dummy"):
    """The environment of a shell with a subscription. Only that has a quota."""
    env = {**os.environ, "CLAUDE_CODE_OAUTH_TOKEN": token}
    del env["ANTHROPIC_API_KEY"]
    return env


def models():
    return [request["request"]["model"].split("-")[1] for request in requests()]


class QuotaTest(RepositoryTest):
    def test_a_reserve_leaves_quota_of_each_agent(self):
        usage = MOCK / "usage.json"
        usage.write_text(json.dumps({"five_hour": {"percent": 23}, "seven_day": {"percent": 85}}))
        self.addCleanup(usage.unlink)
        env = subscription()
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

    def queue(self, **tasks):
        """Queues a task for each name, with its model, and starts a worker that runs one at a time."""
        for name, model in tasks.items():
            run("agent", "claude", "--name", name, "--model", model, "script: say Hi", env=subscription())
        run("start", "-j", "1", env=subscription())
        self.addCleanup(run, "stop")

    def test_the_limit_of_one_model_holds_only_its_tasks_until_they_are_moved(self):
        fault("limit", window="seven_day_opus", model="opus")
        self.queue(refused="opus", held="opus", easy="sonnet")
        run("wait", "easy")
        self.assertEqual(models(), ["opus", "sonnet"])
        for words in ["report"], ["why", "refused"], ["why", "held"]:
            self.assertIn("You've hit your Opus limit", " ".join(run(*words).split()))

        run("edit", "refused", "--model", "sonnet")
        run("wait", "refused")
        run("edit", "held", "--account", "work", env=subscription("of-work"))
        until(lambda: requests()[-1]["key"] == "Bearer of-work")
        closed = [limit["name"] for limit in json.loads(run("report", "--json"))["closed_limits"]]
        self.assertNotIn("model:opus@claude", closed, "no task waits for it any more")

    def test_a_reserve_sees_the_week_of_the_top_model(self):
        usage = MOCK / "usage.json"
        usage.write_text(json.dumps({"seven_day": {"percent": 40}, "top_model": {"percent": 85}}))
        self.addCleanup(usage.unlink)
        run("limit", "set", "claude", "1", "--reserve", "20%")
        self.queue(first="fable", held="fable", easy="sonnet", last="sonnet")
        run("wait", "last")
        self.assertEqual(models(), ["fable", "sonnet", "sonnet"])
        self.assertIn("85% of the week used, and 20% is reserved", run("why", "held"))
        run("limit", "set", "claude", "--reserve", "10%")
        run("wait", "held")
