"""The real agents run a task through `leasehold mcp`, with the commands of docs/guides/mcp.md."""

import json
import os
import re
import subprocess
from pathlib import Path

from real import RepositoryTest, run, show, start_gemini_model

GUIDE = Path(__file__).parents[2] / "docs/guides/mcp.md"
TASK = json.dumps({"command": ["echo", "hi"], "name": "job", "timeout": "1m30s"})


class HeadlessTest(RepositoryTest):
    def follow_guide(self, heading: str, tool: str, **variables: str) -> None:
        [commands] = re.findall(rf"(?s)### {heading}\n.*?```sh\n(.*?)```", GUIDE.read_text())
        config = Path(os.environ["XDG_CONFIG_HOME"], "leasehold/config.toml")
        config.write_text("[worker]\nallow = ['echo']\n")
        self.addCleanup(config.unlink)
        run("start")
        self.addCleanup(run, "stop", "--now")
        env = {**os.environ, **variables, "PROMPT": f"script: tool {tool} {TASK}"}
        done = subprocess.run(
            ["sh", "-ec", commands], env=env, capture_output=True, text=True, timeout=180, check=False
        )
        self.assertEqual(done.returncode, 0, done)
        self.assertNotIn("unknown format", done.stderr)
        self.assertEqual((show("job")["status"], run("log", "job")), ("completed", "hi"))

    def test_claude(self) -> None:
        self.follow_guide("Claude Code", "mcp__leasehold__run")

    def test_codex(self) -> None:
        config = Path.home() / ".codex/config.toml"
        self.addCleanup(config.write_text, config.read_text())
        self.follow_guide("Codex", "mcp__leasehold/run")

    def test_gemini(self) -> None:
        variables = start_gemini_model(self)
        self.follow_guide("Gemini CLI", "mcp_leasehold_run", GEMINI_MODEL="gemini-2.5-pro", **variables)
