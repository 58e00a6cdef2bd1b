"""The file in the task's directory that one attempt leaves for the next, and for src/agents/li.rs.

A task that resumes another one has the same directory. Later releases must read it: only add fields.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass, field
from pathlib import Path

from .. import Json
from ..journal import write_durably
from . import say

FILE = ".leasehold-li.json"
KEPT = ("run_id", "calls", "spawned", "total", "is_rejected", "attention")
# The files of earlier releases lack these.
ADDED = ("denied", "reused")


@dataclass
class Progress:
    task: str
    attempt: int
    # Whether this task has not run `li` before.
    is_first: bool = False
    # The earlier tasks whose finished steps this one uses.
    reused: list[str] = field(default_factory=list)
    # lionagi's directory of the run. All attempts share it, so each step finds the files of earlier ones.
    run_id: str | None = None
    # For each call of a model, the provider's `session`, whether it `has_worked` or `has_failed` for good, and in
    # the end its `texts`.
    calls: dict[str, Json] = field(default_factory=dict)
    # The ids of the steps that other steps have added to the flow.
    spawned: list[str] = field(default_factory=list)
    # `input_tokens`, `output_tokens` and `usd` of this task's calls that events.py does not see.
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
    # Only earlier releases have recorded denied tools here.
    denied: list[str] = field(default_factory=list)

    @staticmethod
    def load() -> Progress:
        task, attempt = os.environ["LEASEHOLD_TASK_ID"], int(os.environ["LEASEHOLD_ATTEMPT"])
        try:
            saved = json.loads(_path().read_bytes())
            kept = {name: saved[name] for name in KEPT} | {name: saved.get(name, []) for name in ADDED}
            progress = Progress(task, attempt, **kept)
            if saved.get("task", task) != task:
                progress._take_over_from(saved["task"])
            return progress
        except FileNotFoundError:
            pass
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            say(f"{_path()} is damaged, so only lionagi's own checkpoint can be used")
        return Progress(task, attempt, is_first=attempt == 1)

    def _take_over_from(self, task: str) -> None:
        self.is_first, self.reused, self.total = True, [*self.reused, task], None
        # A step that has failed gets a new session, since the old one may be the cause.
        self.calls = {key: {} if call.get("has_failed") else call for key, call in self.calls.items()}

    def forget_steps(self) -> None:
        self.run_id, self.calls, self.spawned, self.reused = None, {}, [], []

    def note(self, message: str) -> None:
        """Marks the result as needing attention."""
        say(message)
        if message not in (self.attention or ""):
            self.attention = "; ".join(filter(None, (self.attention, message)))

    def save(self) -> None:
        # A model can print half of a surrogate pair, which the worker's parser would reject.
        data = json.dumps(vars(self), ensure_ascii=False).encode(errors="replace")
        try:
            write_durably(_path(), data)
        except OSError as error:
            # The work itself may still succeed.
            say(f"cannot save the progress of this run: {error}")


def _path() -> Path:
    return Path(os.environ["LEASEHOLD_TASK_DIR"], FILE)
