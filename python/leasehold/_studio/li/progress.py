"""The file in the task's directory that one attempt leaves for the next, and for src/agents/li.rs.

Later releases must read it: only add fields.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass, field
from pathlib import Path

from .. import Json
from ..journal import write_durably
from . import say

KEPT = ("run_id", "calls", "spawned", "total", "is_rejected", "attention")


@dataclass
class Progress:
    attempt: int
    # lionagi's directory of the run. All attempts share it, so each step finds the files of earlier ones.
    run_id: str | None = None
    # For each call of a model, the provider's `session`, whether it `has_worked`, and in the end its `texts`.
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

    @staticmethod
    def load() -> Progress:
        attempt = int(os.environ["LEASEHOLD_ATTEMPT"])
        try:
            saved = json.loads(_path().read_bytes())
            return Progress(attempt, **{name: saved[name] for name in KEPT})
        except FileNotFoundError:
            pass
        except (OSError, ValueError, KeyError, TypeError):
            say(f"{_path()} is damaged, so only lionagi's own checkpoint can be used")
        return Progress(attempt)

    def note(self, message: str) -> None:
        """Marks the result as needing attention."""
        say(message)
        if message not in (self.attention or ""):
            self.attention = "; ".join(filter(None, (self.attention, message)))

    def save(self) -> None:
        try:
            # A model can print half of a surrogate pair, which the worker's parser would reject.
            write_durably(_path(), json.dumps(vars(self), ensure_ascii=False).encode(errors="replace"))
        except OSError as error:
            # The work itself may still succeed.
            say(f"cannot save the progress of this run: {error}")


def _path() -> Path:
    return Path(os.environ["LEASEHOLD_TASK_DIR"], ".leasehold-li.json")
