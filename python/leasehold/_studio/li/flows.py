"""Prepares lionagi's checkpoint of a flow for a resume, and picks the flow's answer."""

from __future__ import annotations

import json
import os
from typing import Any

from lionagi._paths import RUNS_ROOT
from lionagi.cli._runs import _RUN_ID_ENV_VAR

from .. import Json
from ..journal import sync
from ..patches import Patches
from . import say
from .calls import Calls
from .needs import CHECKPOINTS, FANOUT, FLOW, SPAWN
from .progress import Progress


def has_checkpoint(run_id: str) -> bool:
    path = RUNS_ROOT / run_id / "checkpoint.json"
    try:
        return bool(json.loads(path.read_bytes())["plan"])
    except FileNotFoundError:
        return False
    except (OSError, ValueError, KeyError, TypeError):
        say(f"{path} is damaged, so the flow starts over with the answers that it has")
        return False


def patch(patches: Patches, progress: Progress, calls: Calls) -> None:
    @patches.wrap(FLOW + "resolve_checkpoint_target")
    async def resolve(original: Any, target: str) -> tuple[Any, Json]:
        directory, checkpoint = await original(target)
        if directory.run_id != progress.run_id:
            progress.forget_steps()
        # In a new directory, the files of finished steps would be missing, and the old checkpoint would go stale.
        os.environ[_RUN_ID_ENV_VAR] = progress.run_id = directory.run_id
        checkpoint["config"]["invocation_id"] = os.environ.get("LIONAGI_INVOCATION_ID") or None
        finished = _sound_steps(checkpoint)
        say(
            f"resuming from lionagi's checkpoint: {len(finished)} of {len(checkpoint['plan'])} steps are done"
        )
        if progress.spawned:
            # lionagi forgets added steps that had not ended, and refuses those with a parent. So the answers
            # that asked for them are replayed.
            finished = {step for step in finished if not calls.has_answer_of(step)}
            checkpoint["spawned"] = [
                one for one in checkpoint["spawned"] if one["node_id"] not in progress.spawned
            ]
        ops = checkpoint["ops"]
        checkpoint["ops"] = {
            step: op for step, op in ops.items() if step in finished or op["status"] != "completed"
        }
        return directory, checkpoint

    @patches.wrap(SPAWN)
    def accept(original: Any, executor: Any, child: Any, **options: Any) -> Any:
        progress.spawned.append(str(child.id))
        progress.save()
        return original(executor, child, **options)

    @patches.wrap(CHECKPOINTS + "CheckpointWriter._write_locked")
    async def write(original: Any, writer: Any) -> None:
        # They have not failed, and lionagi's own Resume refuses a checkpoint with failed steps.
        for step in calls.postponed:
            if writer.ops.get(step, {}).get("status") == "failed":
                del writer.ops[step]
        await original(writer)
        sync(writer.path)
        sync(writer.path.parent)

    def format_result(original: Any, steps: list[Json], synthesis: Json | None = None, **options: Any) -> Any:
        inputs = {number for step in steps for number in step.get("depends_on", ())}
        last = [step for number, step in enumerate(steps, 1) if str(number) not in inputs]
        calls.answer = "\n\n".join(step["response"] for step in ([synthesis] if synthesis else last))
        return original(steps, synthesis, **options)

    for module in (FLOW, FANOUT):
        patches.wrap(module + "_format_result_text")(format_result)


def _sound_steps(checkpoint: Json) -> set[str]:
    """The completed steps that have answered, without those whose input was an error or nothing."""
    plan = checkpoint["plan"]
    completed = {
        step: op["response"] for step, op in checkpoint["ops"].items() if op["status"] == "completed"
    }
    sound = {step for step, response in completed.items() if str(response or "").strip()}
    # A step comes after its dependencies.
    for step in plan:
        if any(plan[index]["agent_id"] not in sound for index in step["dep_indices"]):
            sound.discard(step["agent_id"])
    return sound
