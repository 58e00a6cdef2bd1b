"""What the real agents can and cannot do with the access level edit."""

import json
import os
import subprocess
from pathlib import Path

from real import RepositoryTest, committed, git, requests, run, show, until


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


def without_nesting() -> list[str]:
    """Returns a wrapper in which bubblewrap starts, but nothing inside it can create a namespace, as on Ubuntu 25.10.

    It uses up the kernel's limit on the depth of user namespaces.
    """
    level = ["unshare", "--user", "--map-current-user"]
    sandbox = ["bwrap", "--unshare-user", "--ro-bind", "/", "/", "--dev", "/dev", "true"]
    wrapper: list[str] = []
    while subprocess.run(wrapper + level + sandbox, capture_output=True, check=False).returncode == 0:
        wrapper += level
    return wrapper


# In a user namespace, root's directories seem to be a stranger's, so the store counts as shared.
ALLOW = "--allow-command=claude"


class BrokenSandboxTest(RepositoryTest):
    def setUp(self) -> None:
        super().setUp()
        self.wrapper = without_nesting()
        self.addCleanup(subprocess.run, ["leasehold", "stop"], capture_output=True, check=False)

    def broken(self, *arguments: str) -> str:
        """Runs leasehold with the fault, and returns all that it has printed."""
        command = [*self.wrapper, "leasehold", *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)
        return done.stdout + done.stderr

    def test_the_list_waits_after_one_fault_until_the_probe_passes(self) -> None:
        warning = "the sandbox of Claude Code is unavailable"
        self.assertNotIn(warning, run("doctor"))
        self.assertIn(warning, self.broken("doctor"))
        self.assertIn(warning, self.broken("start", ALLOW))

        Path("TODO.md").write_text("".join(f"- script: shell touch {name}\n" for name in "abc"))
        self.assertEqual(self.broken("todo", "--agent=claude", "--max-parallel=1").count(warning), 1)
        until(lambda: show("todo.1")["status_reason_code"] == "run.queued.sandbox")
        self.assertIn("apply-seccomp", run("why", "todo.2"))
        run("stop")

        paid = len(requests())
        self.assertIn("leasehold resume --host", self.broken("worker", "--until-empty", ALLOW))
        self.assertEqual(len(requests()), paid)
        self.assertEqual([show(f"todo.{number}")["lease_attempts"] for number in (1, 2, 3)], [1, 0, 0])

        run("worker", "--until-empty", ALLOW)
        self.assertEqual(run("pause", "--list", "--json"), "[]")
        self.assertIn("the sandbox could not start, so run them again", json.dumps(requests()[paid]))
        self.assertEqual([show(f"todo.{number}")["status"] for number in (1, 2, 3)], ["completed"] * 3)
        self.assertLessEqual({"b", "c"}, set(git("diff", "--name-only", "main", "leasehold-merged/main").split()))

    def test_the_setting_that_the_remedy_names_repairs_it_under_a_running_worker(self) -> None:
        Path("TODO.md").write_text("- script: shell touch a\n- script: shell touch b\n")
        self.broken("start", ALLOW)
        self.broken("todo", "--agent=claude", "--max-parallel=1")
        until(lambda: show("todo.1")["status_reason_code"] == "run.queued.sandbox")

        settings = Path.home() / ".claude/settings.json"
        settings.write_text('{"sandbox": {"network": {"allowAllUnixSockets": true}}}')
        self.addCleanup(settings.unlink)
        until(lambda: show("todo.2")["status"] == "completed")
        self.assertIn("b", committed("todo.2"))
