"""The real Claude Code with hooks, worktrees of its own, and a lost session."""

import json
import shutil
from pathlib import Path

from real import RepositoryTest, committed, git, requests, run, show


def hook(event, command):
    """Gives the project a hook, as a plugin would."""
    Path(".claude").mkdir(exist_ok=True)
    hooks = {event: [{"hooks": [{"type": "command", "command": command}]}]}
    Path(".claude/settings.local.json").write_text(json.dumps({"hooks": hooks}))


def work(name, prompt, *options):
    run("agent", "claude", "--name", name, *options, prompt)
    run("worker", "--until-empty")
    return show(name)


def is_merged(file):
    return git("log", "--oneline", "--branches=leasehold-merged", "--", file) != ""


class HookTest(RepositoryTest):
    def test_a_stop_hook_hides_neither_a_question_nor_the_commit_message(self):
        script = self.root / "hook.sh"
        script.write_text("grep -q 'stop_hook_active.:true' || { echo 'script: say Noted.' >&2; exit 2; }")
        hook("Stop", f"sh {script}")
        options = "--merge", "--check", "true"
        asked = work("asked", r"script: write half.txt ;; say Which format?\nOUTCOME: question", *options)
        self.assertEqual(requests()[-1]["step"], "say Noted.")
        self.assertEqual((asked["agent_outcome"], asked["answer"]), ("question", "Which format?"))
        self.assertFalse(is_merged("half.txt"))

        work("done", r"script: write a.txt ;; say COMMIT SUBJECT: Add a\nIt greets.\nOUTCOME: done", *options)
        self.assertRegex(git("log", "-1", "--format=%B", "leasehold/done"), r"^Add a\n\nIt greets\.")
        self.assertTrue(is_merged("a.txt"))

    def test_a_question_is_shown_if_the_agent_calls_itself_done_after_a_hook(self):
        script = self.root / "hook.sh"
        again = r"printf %s 'script: shell true ;; say Noted.\nOUTCOME: done' >&2; exit 2"
        script.write_text(f"grep -q 'stop_hook_active.:true' || {{ {again}; }}")
        hook("Stop", f"sh {script}")
        task = work("asked", r"script: write half.txt ;; say Which format?\nOUTCOME: question")
        self.assertEqual((task["agent_outcome"], task["needs_attention"]), ("done", True))
        self.assertIn("Which format?", task["status_reason_summary"])

    def test_a_blocked_prompt_fails_once_with_the_reason_of_its_hook(self):
        hook("UserPromptSubmit", "printf 'no %s' secrets >&2; exit 2")
        task = work("blocked", "script: write a.txt", "--access", "read")
        self.assertEqual((task["status"], task["lease_attempts"], requests()), ("failed", 1, []))
        self.assertRegex(task["status_reason_summary"], "(?s)a hook blocked the prompt: .*no secrets")
        run("reply", "blocked", "This would lack the task", code=1)

    def test_a_stop_hook_that_never_passes_needs_attention(self):
        hook("Stop", "echo 'The tests fail' >&2; exit 2")
        task = work("red", "script: write a.txt")
        self.assertIn("a Stop hook refused the work", task["status_reason_summary"])

    def test_no_access_level_is_advised_for_what_a_hook_denies(self):
        hook("PreToolUse", "echo protected >&2; exit 2")
        task = work("denied", "script: write a.txt")
        self.assertIn("Write `a.txt`; a permission rule or hook forbids it", task["status_reason_summary"])

    def test_work_that_a_hook_has_cut_short_is_not_merged(self):
        hook("PostToolUse", """echo '{"continue": false}'""")
        task = work("cut", "script: write a.txt ;; write b.txt", "--merge", "--check", "true")
        self.assertEqual((committed("cut"), task["needs_attention"]), (["a.txt"], True))
        self.assertFalse(is_merged("a.txt"))


class TreeTest(RepositoryTest):
    def test_the_agent_and_its_subagents_stay_in_the_worktree_of_the_task(self):
        agent = Path.home() / ".claude/agents/apart.md"
        agent.parent.mkdir(exist_ok=True)
        agent.write_text("---\nname: apart\ndescription: Works apart\nisolation: worktree\n---\nWork.\n")
        self.addCleanup(agent.unlink)
        # The escape keeps the mock from taking the subagent's script for that of its parent.
        delegate = r'tool Agent {"description": "d", "prompt": "script\u003a write sub.txt", '
        steps = [
            'tool EnterWorktree {"name": "feature"}',
            delegate + '"isolation": "worktree"}',
            delegate + '"subagent_type": "apart"}',
            "write a.txt",
        ]
        task = work("stays", "script: " + " ;; ".join(steps))
        self.assertEqual((committed("stays"), task["needs_attention"]), (["a.txt"], False))
        self.assertEqual(git("status", "--porcelain", "--ignored"), "")
        self.assertEqual(len(git("worktree", "list").splitlines()), 1)

    def test_a_denied_edit_names_its_file_and_a_remedy_that_works(self):
        prompt = "script: write a.txt ;; write .pre-commit-config.yaml"
        work("denied", prompt)
        why = " ".join(run("why", "denied").split())
        self.assertRegex(why, "Write `.pre-commit-config.yaml`; .* reply with `--access full`")
        run("reply", "denied", "--access", "full", prompt)
        run("worker", "--until-empty")
        self.assertEqual(committed("denied"), [".pre-commit-config.yaml", "a.txt"])

    def test_a_reply_whose_session_is_lost_continues_in_a_new_one(self):
        first = work("chat", "Greet.\nscript: write a.txt ;; say I chose English.")
        shutil.rmtree(Path.home() / ".claude/projects")
        run("reply", "chat", "Also in French")
        run("worker", "--until-empty")
        self.assertIn("leasehold reply chat --new-session TEXT", run("why", "chat"))

        run("reply", "chat", "--new-session", "script: write b.txt")
        run("worker", "--until-empty")
        for said in "Greet.", "## You\\nI chose English.", "Also in French":
            self.assertIn(said, json.dumps(requests()[-1]["request"]))
        second = show("chat")
        self.assertNotEqual(second["session_id"], first["session_id"])

        run("reply", "chat", "script: write c.txt")
        run("worker", "--until-empty")
        self.assertEqual(show("chat")["session_id"], second["session_id"])
        self.assertEqual(committed("chat"), ["a.txt", "b.txt", "c.txt"])
