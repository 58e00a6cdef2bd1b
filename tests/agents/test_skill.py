"""The real agents load the skill in contrib/, and a night finishes the list that its commands queue.

The scripted model cannot read the skill. So these tests do not show that a live model follows it.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from real import RepositoryTest, git, requests, run

ROOT = Path(__file__).parents[2]
SKILL = (ROOT / "contrib/skills/leasehold/SKILL.md").read_text()
GUIDE = (ROOT / "docs/guides/todo.md").read_text()
LIST = r"1. [ ] Add a\n   script: write a.txt\n2. [ ] Add b\n   script: shell cp a.txt b.txt\n"


def script(agent, *first):
    """Writes the list, and runs the commands of the skill."""
    commands = re.findall(r"```sh\n *(.*)\n", SKILL)
    lines = [f"printf '{LIST}' >TODO.md", *(command.replace("AGENT", agent) for command in commands)]
    return "script: " + " ;; ".join([*first, *(f"shell {line}" for line in lines)])


def sent_to_model():
    return json.dumps([entry["request"] for entry in requests()])


class SkillTest(RepositoryTest):
    def setUp(self):
        super().setUp()
        [install] = [block for block in re.findall(r"(?s)```sh\n(.*?)```", GUIDE) if "contrib/skills" in block]
        subprocess.run(["sh", "-ec", install], cwd=ROOT, check=True)
        for directory in ".claude", ".agents":
            self.addCleanup(shutil.rmtree, Path.home() / directory / "skills")
        # Codex runs its commands in a login shell.
        profile = Path.home() / ".profile"
        profile.write_text(f"PATH={shlex.quote(os.environ['PATH'])}\n")
        self.addCleanup(profile.unlink)
        self.addCleanup(run, "stop", "--now")

    def session(self, command, prompt):
        env = {**os.environ, "CODEX_API_KEY": "dummy"}
        arguments = [*shlex.split(command), prompt]
        subprocess.run(arguments, env=env, stdin=subprocess.DEVNULL, capture_output=True, timeout=180, check=True)
        self.assertIn("# Hand a plan to leasehold", sent_to_model())

    def assert_night_finishes_after_the_session(self):
        run("wait", "todo")
        self.assertEqual(git("diff", "--name-only", "main", "leasehold-merged/main").split(), ["a.txt", "b.txt"])

    def test_claude(self):
        load = 'tool Skill {"skill": "leasehold"}'
        self.session("claude -p --allowedTools Skill,Bash --", script("claude", load))
        self.assertIn("Hands a plan to leasehold", json.dumps(requests()[0]["request"]))
        self.assert_night_finishes_after_the_session()

    def test_claude_loads_it_by_name(self):
        self.session("claude -p", "/leasehold")

    def test_codex(self):
        self.session("codex exec --sandbox danger-full-access", "$leasehold\n" + script("codex"))
        self.assert_night_finishes_after_the_session()

    def test_a_sandbox_refuses_to_queue_instead_of_losing_the_list(self):
        self.session("codex exec --sandbox workspace-write", "$leasehold\n" + script("codex"))
        self.assertIn("+ todo.1  Add a", sent_to_model())
        self.assertIn("Read-only file system", sent_to_model())
        self.assertFalse((self.root / "state").exists())

    def test_the_example_is_a_list_with_one_dependency(self):
        [example] = re.findall(r"(?s)```markdown\n(.*?) *```", SKILL)
        Path("TODO.md").write_text(re.sub(r"(?m)^   ", "", example))
        lines = run("todo", "--agent", "claude", "--dry-run").splitlines()
        self.assertEqual([line.endswith("after todo.2") for line in lines], [False, False, True])
