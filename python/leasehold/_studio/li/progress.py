"""The file in the task's directory that one attempt leaves for the next, and for src/agents/li.rs.

Later releases must read it: only add fields.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass, field
from pathlib import Path

from lionagi._paths import RUNS_ROOT

from .. import Json
from ..journal import write_durably
from . import say

FILE = ".leasehold-li.json"
KEPT = ("run_id", "calls", "spawned", "total", "is_rejected", "attention")


@dataclass
class Progress:
    attempt: int
    # lionagi's directory of the run. All attempts share it, so each step finds the files of earlier ones.
    run_id: str | None = None
    # For each call of a model, the provider's `session`, whether it `has_worked` or `has_failed` for good, and in
    # the end its `texts`.
    calls: dict[str, Json] = field(default_factory=dict)
    # The ids of the steps that other steps have added to the flow.
    spawned: list[str] = field(default_factory=list)
    # `input_tokens`, `output_tokens` and `usd` of all attempts.
    total: Json | None = None
    # Whether lionagi has rejected the answers, so that a retry needs new ones.
    is_rejected: bool = False
    answer: str | None = None
    error: str | None = None
    # The coding agent that had the error.
    agent: str | None = None
    attention: str | None = None
    # Whether a call has cost more than it has reported.
    is_cut_short: bool = False
    # lionagi counts the cost of an interrupted call only when that call is resumed and finishes.
    has_unfinished_call: bool = False
    # The tools that an agent was not allowed to use.
    denied: list[str] = field(default_factory=list)
    # Claude Code's last event with the weekly usage, and the session in whose file Codex has written it.
    usage_event: str | None = None
    codex_session: str | None = None

    @staticmethod
    def load() -> Progress:
        attempt = int(os.environ["LEASEHOLD_ATTEMPT"])
        try:
            saved = json.loads(_path().read_bytes())
            return Progress(attempt, denied=saved.get("denied", []), **{name: saved[name] for name in KEPT})
        except FileNotFoundError:
            pass
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            say(f"{_path()} is damaged, so only lionagi's own checkpoint can be used")
        return Progress(attempt)

    def inherit(self, run_id: str) -> None:
        """Takes over the interrupted steps of another task's flow, such as a cancelled one."""
        path = RUNS_ROOT / run_id / FILE
        try:
            saved = json.loads(path.read_bytes())
            # A step that has failed gets a new session, since the old one may be the cause.
            self.calls = {
                key: {} if call.get("has_failed") else call
                for key, call in saved["calls"].items()
                if "texts" not in call
            }
            self.denied = saved["denied"]
        except FileNotFoundError:
            pass
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            self.note(f"interrupted steps started over, since {path} is damaged")

    def note(self, message: str) -> None:
        """Marks the result as needing attention."""
        say(message)
        if message not in (self.attention or ""):
            self.attention = "; ".join(filter(None, (self.attention, message)))

    def save(self) -> None:
        self.has_unfinished_call = any(
            "has_worked" in call and "texts" not in call for call in self.calls.values()
        )
        # A model can print half of a surrogate pair, which the worker's parser would reject.
        data = json.dumps(vars(self), ensure_ascii=False).encode(errors="replace")
        try:
            write_durably(_path(), data)
            # Studio's Resume is a new task, which knows only the flow's directory.
            if self.run_id and (RUNS_ROOT / self.run_id / "checkpoint.json").exists():
                write_durably(RUNS_ROOT / self.run_id / FILE, data)
        except OSError as error:
            # The work itself may still succeed.
            say(f"cannot save the progress of this run: {error}")


def _path() -> Path:
    return Path(os.environ["LEASEHOLD_TASK_DIR"], FILE)
