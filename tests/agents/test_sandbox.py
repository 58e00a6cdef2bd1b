"""What the real agents can and cannot do with the access level edit."""

import json
import os
from pathlib import Path

from real import RepositoryTest, committed, git, requests, run, show


def work(agent, steps, *options):
    run("agent", agent, "--name", agent, "script: " + " ;; ".join(steps), *options)
    run("worker", "--until-empty", "--log", "error")
    return show(agent)


class SandboxTest(RepositoryTest):
    def test_agents_get_their_instructions_and_do_ordinary_work(self):
        (self.root / "CLAUDE.md").write_text("of-the-parent")
        for name in ("CLAUDE.local.md", "AGENTS.override.md"):
            Path(name).write_text("not-committed")
        loop = 'shell for n in 1 2; do X=1 touch "$XDG_CACHE_HOME/$n" && command -v leasehold >$n; done'
        for agent, texts in [("claude", ["of-the-parent"]), ("codex", [])]:
            task = work(agent, [loop, r"say Which one?\nOUTCOME: question"], "--check", "test -s 2")
            self.assertEqual((task["agent_outcome"], task["answer"]), ("question", "Which one?"))
            self.assertEqual((committed(agent), task["denied_tools"]), (["1", "2"], []))
            self.assertIn("leasehold", git("show", f"leasehold/{agent}:2"))
            for text in ["not-committed", "Nobody is watching", "`test -s 2`", *texts]:
                self.assertIn(text, json.dumps(requests()[-1]), agent)

    def test_claude_keeps_its_sandbox_under_the_users_settings_and_gets_no_secrets(self):
        state = self.root / "state/leasehold"
        run("token", "create", "someone")
        (self.root / "own.json").write_text('{"env": {"OWN": "merged"}}')
        steps = [
            f"shell echo $OWN >seen; cd {state}; cat tok*ns queue.d* env*/*/* >>$OLDPWD/seen; touch escaped",
            "shell git stash pop",
        ]
        task = work("claude", steps, "--", "--settings", "../own.json")
        self.assertEqual(git("show", "leasehold/claude:seen"), "merged")
        self.assertEqual([(state / name).exists() for name in ("tokens", "escaped")], [True, False])
        self.assertIn("denied: Bash `git stash pop`", task["status_reason_summary"])

    def test_the_network_is_closed_until_it_is_allowed(self):
        fetch = f"import urllib.request as r; r.urlopen('{os.environ['ANTHROPIC_BASE_URL']}/reached')"
        # The model's server answers a GET with 501. Unless it is listed, 127.0.0.1 is the sandbox's own.
        for agent, options, expected in [
            ("claude", ["--network=127.0.0.10"], "refused"),
            ("claude", ["--network=127.0.0.1:1"], "403"),
            ("claude", ["--network=127.0.0.1"], "501"),
            ("codex", [], "not permitted"),
            ("codex", ["--network"], "501"),
        ]:
            task = work(agent, [f'shell python3 -c "{fetch}" 2>said'], *options)
            said = git("show", f"{task['branch']}:said")
            self.assertIn(expected, said)

    def test_claude_has_the_uncommitted_rules_of_the_checkout(self):
        Path(".claude").mkdir()
        for is_tracked in (False, True):
            if is_tracked:
                Path(".claude/settings.json").write_text("{}")
                git("add", "--force", ".claude")
                git("-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "-m", "settings")
            hook = {"matcher": "Write", "hooks": [{"type": "command", "command": f"echo >>{self.root}/hooked"}]}
            rules = {"permissions": {"deny": ["Bash(touch deployed:*)"]}, "hooks": {"PreToolUse": [hook]}}
            Path(".claude/settings.json").write_text(json.dumps(rules))
            task = work("claude", ["shell touch deployed", "write other"])
            self.assertEqual((self.root / "hooked").read_text().count("\n"), 1 + is_tracked)
            self.assertEqual(task["denied_tools"], ["Bash"])
            self.assertEqual(git("diff", "--name-only", f"main...{task['branch']}"), "other")

    def test_claude_is_offered_web_tools_as_far_as_the_network_reaches(self):
        url = os.environ["ANTHROPIC_BASE_URL"]
        fetch = "tool WebFetch " + json.dumps({"url": f"{url}/page", "prompt": "read it"})
        # Otherwise it asks its maker whether the host is safe.
        flags = ["--", "--settings", '{"skipWebFetchPreflight": true}']
        for network, expected in [("none", set()), ("127.0.0.1", {"WebFetch"}), ("true", {"WebFetch", "WebSearch"})]:
            task = work("claude", [fetch] * len(expected) + ["write a"], f"--network={network}", *flags)
            # A message lists the tools that are loaded on demand, one on each line.
            offered = set(json.dumps(requests()[-1]["request"]["messages"]).split(r"\n"))
            self.assertEqual((offered & {"WebFetch", "WebSearch"}, task["denied_tools"]), (expected, []))
