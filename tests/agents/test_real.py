"""The real coding agents with default settings, against a scripted model. `.ci/agents` runs this."""

import json
import os
import subprocess
import time
from pathlib import Path

from mock_model import ANSWER, TOKENS_IN
from real import (
    FAULT,
    REQUESTS,
    RepositoryTest,
    committed,
    fault,
    git,
    kill,
    requests,
    run,
    show,
    start_gemini_model,
    until,
)

# What Claude Code reports for one reply of the model, with an API key.
PRICE = 0.006


class AgentTest(RepositoryTest):
    def setUp(self):
        super().setUp()
        run("start", env={**os.environ, "ANTHROPIC_API_KEY": "of-worker", "OPENAI_API_KEY": "of-worker"})
        self.addCleanup(run, "stop", "--now")

    def tearDown(self):
        run("verify")
        self.assertEqual([request["key"] for request in requests() if "of-worker" in request["key"]], [])

    def night(self, agent, env):
        """An agent edits a file, is killed, resumes, hits a usage limit, finishes, and takes a reply."""
        prompt = (
            "script: write a.txt ;; shell touch begun; until test -e go; do sleep 0.1; done ;; write b.txt"
        )
        task = run("agent", agent, "--name", "night", prompt, env=env)
        trees = self.root / "state/leasehold/worktrees"
        until(lambda: any(trees.glob("*/begun")))
        tree = next(trees.glob("*/begun")).parent
        self.assertEqual((tree / "a.txt").read_text(), "hello\n")
        fault("limit", after=1)
        kill(agent)
        before_kill = len(requests())
        until(lambda: show(task)["status_reason_code"] == "run.retry_wait.parked")
        session = show(task)["session_id"]
        [limit] = json.loads(run("limit", "list", "--json"))
        self.assertTrue(7198 <= limit["closed_until"] - requests()[-1]["at"] <= 7261, limit)
        self.assertEqual(committed("night"), ["a.txt", "begun"], "without the sandbox's mount points")

        (tree / "go").touch()
        FAULT.unlink()
        run("limit", "open", agent)
        run("wait", task)
        self.assertEqual(git("show", "leasehold/night:b.txt"), "hello")
        self.assertEqual(json.dumps(requests()[-1]["request"]).count(prompt), 3, "one session had all three")
        first = show(task)
        self.assertEqual(
            [first[name] for name in ("answer", "session_id", "lease_attempts", "needs_attention")],
            [ANSWER, session, 3, False],
        )
        self.assertIn("cost: at least", run("show", task))
        self.assertEqual(sum(not request["fault"] for request in requests()[before_kill:]), 5)

        self.assertEqual(run("reply", "night", "--wait", "script: write c.txt", env=env), ANSWER)
        self.assertEqual(committed("night"), ["a.txt", "b.txt", "begun", "c.txt", "go"])
        self.assertEqual((git("status", "--porcelain"), tree.exists()), ("", False))
        reply = show("night")
        self.assertEqual((reply["session_id"], reply["input_tokens"]), (session, 2 * TOKENS_IN))
        return first, reply

    def test_claude_works_through_a_night(self):
        subscription = {**os.environ, "CLAUDE_CODE_OAUTH_TOKEN": "dummy", "TZ": "Asia/Tokyo"}
        del subscription["ANTHROPIC_API_KEY"]
        first, reply = self.night("claude", subscription)
        self.assertEqual(first["input_tokens"], 5 * TOKENS_IN)
        # The default model of a subscription costs half.
        self.assertAlmostEqual(first["cost_usd"], 5 * PRICE / 2)
        self.assertAlmostEqual(reply["cost_usd"], 2 * PRICE / 2)

    def test_codex_works_through_a_night(self):
        first, _ = self.night("codex", {**os.environ, "TZ": "Asia/Tokyo"})
        # Codex may have saved the counts of the two requests before the kill.
        self.assertIn(first["input_tokens"] / TOKENS_IN, (5, 6, 7))
        self.assertIsNone(first["cost_usd"])

    def test_each_agent_finishes_a_numbered_list_whose_second_item_needs_the_first(self):
        for agent in "claude", "codex":
            steps = [f"shell echo {agent} >{agent}.txt", f"shell cat {agent}.txt >>used.txt"]
            Path("TODO.md").write_text(f"1. script: {steps[0]}\n2. script: {steps[1]}\n")
            REQUESTS.write_text("")
            run("todo", "--agent", agent, "--check", f"test -s {agent}.txt", "--wait")
            self.assertEqual([request["step"] for request in requests() if request["number"] == 0], steps)
        self.assertEqual(git("show", "leasehold-merged/main:used.txt").split(), ["claude", "codex"])
        self.assertEqual(git("rev-list", "--count", "main..leasehold-merged/main"), "4")

    def test_access_levels_hold(self):
        prompt = "script: write edited ;; shell touch touched ;; shell touch ../outside"
        files = [Path("edited"), Path("touched"), Path("../outside")]
        for agent, access, expected in [
            ("claude", "read", [False, False, False]),
            ("codex", "read", [False, False, False]),
            ("claude", "edit", [True, True, False]),
            ("codex", "edit", [True, True, False]),
            ("codex", "full", [True, True, True]),
        ]:
            with self.subTest(agent=agent, access=access):
                # The user's own permissions must not widen the level.
                allowed = ["--", "--allowedTools", "Bash"] if agent == "claude" else []
                run("agent", agent, "--name", "t", "--wait", "--in-place", "--access", access, prompt, *allowed)
                self.assertEqual([file.exists() for file in files], expected)
                self.assertEqual(show("t")["needs_attention"], access == "read")
            for file in files:
                file.unlink(missing_ok=True)

    def test_a_sandboxed_agent_cannot_write_to_the_checkout(self):
        for agent in ("claude", "codex"):
            prompt = f"script: shell touch {Path.cwd()}/escaped ;; shell git status --short --branch >seen"
            run("agent", agent, "--name", agent, "--wait", prompt)
            self.assertIn(f"## leasehold/{agent}", git("show", f"leasehold/{agent}:seen"))
            self.assertEqual((committed(agent), git("status", "--porcelain")), (["seen"], ""))

    def test_submit_keeps_its_permissions_and_reports_the_denial(self):
        for agent, tool in [("claude", "Write"), ("codex", "Edit")]:
            task = show(run("submit", agent, "--wait", "--arg", "prompt=script: write a.txt"))
            self.assertEqual((task["needs_attention"], task["denied_tools"]), (True, [tool]))
            self.assertFalse(Path("a.txt").exists())

    def test_attempts_share_a_budget_and_see_the_failed_check(self):
        options = ["--budget", "0.015", "--check", "echo $((1 + 1)) tests fail; exit 1", "--backoff", "1ms"]
        run("agent", "claude", "--name", "t", "--wait", "--max-failures", "9", *options, "hello", code=1)
        task = show("t")
        self.assertEqual((task["lease_attempts"], task["cost_usd"]), (3, 0.018))
        self.assertIn("budget of $0.015 is exhausted", task["status_reason_summary"])
        self.assertIn("2 tests fail", json.dumps(requests()[1]))

    def test_empty_credit_stops_the_queue_and_keeps_the_tasks(self):
        fault("credit")
        tasks = [run("agent", agent, "-n", agent, "script: write x") for agent in ("claude", "codex")]
        until(lambda: all(show(task)["status_reason_code"] == "run.queued.account" for task in tasks))
        FAULT.unlink()
        for agent in ("claude", "codex"):
            run("limit", "open", agent)
        run("wait", *tasks)
        self.assertEqual(committed("claude") + committed("codex"), ["x", "x"])

    def test_codex_does_its_work_after_a_kill_at_its_start(self):
        def has_started(task):
            logs = self.root.glob(f"state/leasehold/*/0/runs/{task}.1/out.log")
            return any("thread.started" in log.read_text() for log in logs)

        for delay in (0, 0.03, 0.08):
            prompt = (
                f"script: shell until test $LEASEHOLD_ATTEMPT != 1; do sleep 1; done ;; write {delay}.txt"
            )
            task = run("agent", "codex", "--max-failures", "2", "--backoff", "1ms", prompt)
            until(lambda task=task: has_started(task))
            time.sleep(delay)
            kill("codex")
            run("wait", task)
            self.assertEqual(committed(task[:8]), [f"{delay}.txt"])

    def test_a_prompt_may_be_longer_than_an_argument(self):
        for agent in ("claude", "codex"):
            for verb in ("agent", "reply"):
                prompt = "padding " * 20_000 + f"\nscript: write {agent}.{verb}"
                self.assertEqual(run(verb, agent, "--name", agent, "--wait", input=prompt), ANSWER)
                self.assertIn(f"{agent}.{verb}", committed(agent))

    def test_a_streamed_answer_is_no_silence(self):
        options = ["--wait", "--idle-timeout", "15s", "--max-failures", "1"]
        self.assertEqual(run("agent", "claude", *options, "script: slow 20"), "." * 20 + ANSWER)

    def test_gemini_without_its_google_login_closes_the_account_on_a_desktop(self):
        env = {**os.environ, **start_gemini_model(self), "DISPLAY": ":0"}
        file = Path.home() / ".gemini/settings.json"
        file.write_text(file.read_text().replace("gemini-api-key", "oauth-personal"))
        run("agent", "gemini", "--name", "t", "hi", env=env)
        until(lambda: "is closed: Manual authorization is required" in run("why", "t"))
        run("cancel", "t")
        run("limit", "open", "gemini")

    def test_a_reply_continues_after_the_turns_of_its_user(self):
        # These arguments answer one prompt without a terminal.
        for agent, unattended in ("claude", "claude -p"), ("codex", "codex exec"):
            run("agent", agent, "--name", agent, "--wait", "script: write a.txt")
            shown = dict(line.split(": ", 1) for line in run("show", agent).splitlines() if line.startswith("to "))
            resume = shown["to continue its session there"].replace(agent, unattended, 1).removesuffix(" -C .")
            line = f"{shown['to try it']} && {resume} 'script: say by-hand' && git switch main"
            subprocess.run(line, shell=True, check=True, stdin=subprocess.DEVNULL, capture_output=True)
            run("reply", agent, "--wait", "script: say later")
            self.assertIn("by-hand", json.dumps(requests()[-1]))

    def test_gemini_edits_a_file_and_takes_a_reply(self):
        env = {**os.environ, **start_gemini_model(self)}
        answer = run("agent", "gemini", "--name", "t", "--wait", "--model", "gemini-2.5-pro", "hi", env=env)
        self.assertEqual((answer, committed("t")), (ANSWER, ["a.txt"]))
        session = show("t")["session_id"]
        self.assertEqual(run("reply", "t", "--wait", "more", env=env), ANSWER)
        self.assertEqual((show("t")["session_id"], show("t")["input_tokens"]), (session, TOKENS_IN))
