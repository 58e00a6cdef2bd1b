"""Gives unfinished runs the provider keys of the Studio that has just started."""

from __future__ import annotations

import base64
import os
from collections.abc import Iterable
from fnmatch import fnmatchcase

from . import Json, bridge, log
from .journal import Journal

# Marks a record whose new keys have not reached its task yet.
PENDING = "has_new_keys"


def replace(journal: Journal, names: list[str], store: str) -> None:
    """`names` are the patterns of the variables that select an account."""

    def of_account(entries: Iterable[bytes]) -> set[bytes]:
        return {entry for entry in entries for name in names if fnmatchcase(os.fsdecode(entry), f"{name}=*")}

    own = of_account(map(b"=".join, os.environb.items()))
    records = {invocation: journal.read(invocation) for invocation in journal.invocations()}
    changed = set[str]()
    for invocation, record in records.items():
        if "command" not in record:
            continue
        entries = base64.b64decode(record["command"]["environment"]).split(b"\0")
        if (old := of_account(entries)) != own:
            entries = [*(entry for entry in entries if entry not in old), *own]
            record["command"]["environment"] = base64.b64encode(b"\0".join(entries)).decode()
            record[PENDING] = True
            journal.write(invocation, record)
            changed |= {os.fsdecode(entry).partition("=")[0] for entry in old ^ own}
    if changed:
        log.warning("Unfinished runs now use this Studio's %s", ", ".join(sorted(changed)))
    refresh_tasks(journal, records, store)


def refresh_tasks(journal: Journal, records: dict[str, Json], store: str) -> None:
    """Does what `limit open --refresh-keys` does, for the marked runs. A running one stays marked."""
    if pending := {invocation for invocation, record in records.items() if PENDING in record}:
        running = bridge.call("keys", store=store, stdin="\n".join(pending))["running"]
        for invocation in pending - set(running):
            del records[invocation][PENDING]
            journal.write(invocation, records[invocation])
