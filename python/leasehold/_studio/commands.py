"""Describes the process that Studio would have started, for the journal."""

from __future__ import annotations

import base64
import json
import os
import re
from dataclasses import dataclass
from pathlib import Path

from lionagi.state.db import StateDB
from lionagi.studio import config
from lionagi.studio.scheduler import subprocess as spawning

from . import PREFIX, Json, agent_of, log

MAX_NAME = 48
FIELDS = (
    "action_agent",
    "action_engine_options",
    "action_extra_args",
    "action_flow_yaml",
    "action_model",
    "action_playbook",
    "action_playbook_args",
    "action_project",
    "action_prompt",
)


@dataclass(frozen=True)
class Cap:
    """A cap of Studio, and the limit that replaces it."""

    limit: str
    setting: str

    @property
    def slots(self) -> int | None:
        slots: int = getattr(config, self.setting)
        return slots if slots > 0 else None

    @property
    def is_set(self) -> bool:
        return f"LIONAGI_STUDIO_{self.setting}" in os.environ


LAUNCHES = Cap(f"{PREFIX}launches", "MAX_LAUNCHES")
SCHEDULES = Cap(f"{PREFIX}schedules", "MAX_SCHEDULED_CONCURRENT")


def describe(
    argv: list[str],
    *,
    kind: str,
    fields: Json,
    title: str | None,
    cap: Cap,
    tmp_path: str | None,
    cwd: str | None = None,
    deadline: float | None = None,
    is_resume: bool = False,
) -> Json:
    """Returns the `command` of a record. `fields` are those from which Studio has built `argv`."""
    kind, cwd = "play" if kind == "playbook" else kind, os.path.abspath(cwd or ".")
    runs_li = kind != "command"
    if runs_li:
        args = {name: fields[name] for name in FIELDS if fields.get(name)}
        spec = _spec(kind, fields, cwd)
        title = title or str(spec.get("prompt") or kind)
    else:
        spawning._validate_action_command(argv[0])
        spawning._validate_command_allowlisted(argv[0])
        args, spec = {"action_command": argv[0], "action_command_args": argv[1:]}, {}
        # Arguments may be secrets, and names are never masked.
        title = title or argv[0]
    environment = b"\0".join(name + b"=" + value for name, value in os.environb.items())
    return {
        "name": name_of(title) or kind,
        "kind": kind,
        "args": json.dumps(args),
        "is_resume": is_resume,
        "agent": agent_of(str(spec.get("model"))),
        "limit": cap.limit,
        "slots": cap.slots,
        "cwd": cwd,
        "timeout": deadline or config.invocation_deadline_seconds(kind),
        "argv": argv,
        "file": tmp_path and [argv.index(tmp_path), Path(tmp_path).read_text()],
        "environment": base64.b64encode(environment).decode(),
        "state_url": StateDB().url if runs_li else None,
    }


def name_of(title: str) -> str:
    """The first words of a prompt, as a name that needs no quotes in a shell."""
    name = re.sub(r"[^\w.]+", "-", title).strip("-_.")
    if len(name) > MAX_NAME:
        whole_words = name[: MAX_NAME + 1].rpartition("-")[0]
        name = whole_words if len(whole_words) > MAX_NAME / 2 else name[:MAX_NAME]
    return name


def _spec(kind: str, fields: Json, cwd: str) -> Json:
    """The `model` and `prompt` of a run, also where its flow, playbook or profile has them."""
    spec: Json = {}
    try:
        if kind in ("flow_yaml", "play"):
            import yaml  # type: ignore[import-untyped]
            from lionagi.studio.services.playbooks import get_playbook

            playbook = kind == "play" and get_playbook(fields["action_playbook"])
            spec.update(playbook["data"] if playbook else yaml.safe_load(fields["action_flow_yaml"]))
        profile = fields.get("action_agent") if kind == "agent" else spec.get("agent")
        if profile and not spec.get("model"):
            from lionagi.cli._providers import load_agent_profile

            spec["model"] = load_agent_profile(profile, cwd=Path(cwd)).model
    except Exception:
        # These only choose a name and a limit. `li` reports what is wrong with them.
        log.debug("Cannot read the model of a run", exc_info=True)
    if fields.get("action_model") and kind != "play":
        spec["model"] = fields["action_model"]
    return spec
