"""Routes the runs of lionagi Studio through the queue.

Each step is idempotent, and a restarted Studio repeats them for every record:

1. A record is synced to the journal in the state directory. For a schedule, the invocation id derives from
   the run id.
2. Studio's rows are stored. The record has the command, its environment and its temporary file.
3. `cli/commands/studio.rs` submits a task with the key `studio:INVOCATION`. It has no `schedule_id`, and
   requires a capability of this host.
4. The worker runs the recorded command through `li/`, which resumes earlier attempts. Studio polls the task,
   and writes its outcome to the invocation and the schedule's row.
5. A follow-up gets its own record, with an id that derives from its parent's. Then the parent's record is
   removed.
"""

import logging
import re
from typing import Any

Json = dict[str, Any]
# The prefix of idempotency keys and limits, as in src/studio/mod.rs.
PREFIX = "studio:"

# Studio configures no other logger that prints INFO.
log = logging.getLogger("uvicorn.error")


def agent_of(model: str) -> str | None:
    """Our name for the coding agent behind a model or provider of lionagi.

    Its `gemini` is an API. Its `gemini-code` runs Antigravity, which shares the limit of Gemini CLI.
    """
    found = re.fullmatch(r"(claude)(?:[-_]code)?|(codex)|(gemini)[-_](?:code|cli)", model.partition("/")[0])
    return next(filter(None, found.groups())) if found else None
