"""What each interface does not offer. A scenario skips an interface only for a reason in this file."""

from __future__ import annotations

# Methods of a driver.
OPERATIONS = {
    *("submit", "read", "dump", "log", "tail", "cancel", "retry", "edit", "list", "why", "history"),
    *("diff", "reply", "decide"),
}
# Properties of an interface.
TRAITS = {"error codes", "allow-list", "client rules", "scopes", "long arguments"}

_ONLY_SUBMITS = dict.fromkeys(OPERATIONS - {"submit"}, "the other verbs belong to the driver `cli`")
_LOCAL = {
    "client rules": "`worker.client_*` restricts remote clients only",
    "scopes": "there is no token",
}
_FLAGS = {
    "error codes": "a rejection is a message and an exit code",
    "long arguments": "the kernel limits an argument of leasehold itself to 128 KiB",
}
_MCP = {
    "edit": "there is no such tool",
    "history": "there is no such tool",
    "error codes": "a tool error is text for a model; the scenarios compare it with the message of HTTP",
}

NOT_OFFERED: dict[str, dict[str, str]] = {
    "cli": {**_LOCAL, **_FLAGS, "allow-list": "the owner of a private store may run any command"},
    "cli submit": {**_ONLY_SUBMITS, **_LOCAL, **_FLAGS},
    "cli submit --from": {**_ONLY_SUBMITS, **_LOCAL},
    "http": {},
    "mcp": _MCP,
    "mcp stdio": {**_MCP, "scopes": "there is no token"},
    "pages": {"submit": "there is no form for a new task"},
    "python": {"tail": "`log` returns all the output that is kept, with a line for each gap"},
}

# Task fields that a verb has no flag for. Each field must have a flag in at least one verb.
NO_FLAG = {
    # `add` queues commands, and `agent` prompts.
    "cli": {"action_kind", "args", "target", "execution_target", "library_ref", "library_content_hash"},
    "cli submit": {"agent", "prompt", "access", "model", "budget", "flags"},
}

# Outputs that have the whole webhook URL: scripts read the column as it is stored.
UNMASKED_WEBHOOK = {"notifications --json"}

# Task fields that no interface can edit.
NOT_EDITABLE = {
    *(
        "action_kind",
        "agent",
        "target",
        "execution_target",
        "needs",
        "required_capabilities",
        "uses",
        "account",
    ),
    *("library_ref", "library_content_hash", "key", "idempotency_key", "after_task", "after_end", "expires"),
    *("worktree", "in_place", "base", "base_task", "hold"),
}
# Editable fields that `leasehold edit` has no flag for.
NO_EDIT_FLAG = {"args", "flags"}
# The dialog on the page of a task has only these.
EDIT_DIALOG = {"name", "priority", "next", "timeout", "after"}
