"""Follows the calls of models: it resumes interrupted ones, and replays finished ones."""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import AsyncGenerator
from contextlib import aclosing
from functools import cache
from typing import Any

from lionagi.protocols.messages import ActionRequest, AssistantResponse
from lionagi.session.signal import _collect_branch_usage

from ..._queue import Error
from .. import Json, agent_of, bridge
from . import say
from .needs import EVENTS
from .progress import Progress

RESUMABLE = ("claude", "gemini")
# The request is repeated: an agent that was killed early has a session, but has not saved the request in it.
RETRY = """

---
This is a retry of the request above. The previous attempt was interrupted.
Check what is already done, and continue from there."""


class Calls:
    def __init__(self, kind: str, progress: Progress) -> None:
        self._kind, self._progress = kind, progress
        # The usage of each branch that is already in the total, or that belongs to another task.
        self._counted: dict[Any, Json] = {}
        self._keys = Counter[str]()
        self._in_flight, self._has_lost_work, self._has_empty_answer = 0, False, False
        # The exit code, once a provider has refused a call that may work later.
        self.stop_with: int | None = None
        # The provider's message.
        self.refusal = ""
        # The steps that were refused, or not started after that.
        self.postponed: set[str] = set()
        self.has_last_failed = False
        self.answer: str | None = None

    async def operate(self, original: Any, branch: Any, *args: Any, **options: Any) -> Any:
        """Wraps `Branch.operate`."""
        # lionagi would run the next step with the error as its input, and checkpoint that as completed.
        if self.stop_with and self._kind != "engine":
            self.postponed.add(branch.name)
            raise RuntimeError("not started, since the provider refused an earlier step")
        self._in_flight += 1
        self._save(branch)
        try:
            result = await original(branch, *args, **options)
        except Exception as error:
            self._in_flight -= 1
            self.has_last_failed = True
            self._has_lost_work |= _agent(branch) not in EVENTS
            cause = _cause(_described(error))
            code = cause.get("stop_with")
            # A usage limit has the lower code, and outranks an overload.
            if not self.stop_with or code and code < self.stop_with:
                self.stop_with, self._progress.error = code, _described(error)
                self._progress.agent = _agent(branch)
                self.refusal = cause.get("message", str(error))
            if code:
                self.postponed.add(branch.name)
            raise
        else:
            self._in_flight -= 1
            last = branch.msgs.last_response
            self.has_last_failed, self.answer = False, last and last.response
            return result
        finally:
            self._save(branch)

    async def stream(self, original: Any, branch: Any, instruction: Any, param: Any) -> AsyncGenerator[Any]:
        """Wraps the function that runs a coding agent once."""
        key = self._key(branch, instruction)
        earlier = self._progress.calls.get(key)
        if earlier and "texts" in earlier:
            say(f"{branch.name or 'the agent'} had finished, so its answer is reused")
            # The prompt is built as usual, since the answer is parsed by the format in it.
            async with aclosing(original(branch, instruction, param)) as unstarted:
                yield await anext(unstarted)
            for text in earlier["texts"]:
                yield await branch.msgs.a_add_message(assistant_response=text)
            return
        if earlier is not None and isinstance(instruction, str):
            instruction += RETRY
        call = self._progress.calls.setdefault(key, {})
        call.pop("has_failed", None)
        endpoint, texts = branch.chat_model.endpoint, []
        endpoint.session_id = call.get("session") or endpoint.session_id
        if _agent(branch) not in RESUMABLE and call.get("has_worked"):
            self.start_over(branch.name, f"lionagi cannot resume a session of {endpoint.config.provider}")
        # Do not replay a call that started after a failure or an empty answer, since that may have been its input.
        # The workers of a fan-out do not depend on each other.
        is_worker = self._kind == "fanout" and not (branch.name or "").startswith("synthesis")
        is_reusable = is_worker or (self._progress.error is None and not self._has_empty_answer)
        for may_restart in (bool(call.get("session")), False):
            try:
                async with aclosing(original(branch, instruction, param)) as messages:
                    async for message in messages:
                        if isinstance(message, AssistantResponse):
                            texts.append(message.response)
                        if isinstance(message, ActionRequest) and not call.get("has_worked"):
                            call.update(session=endpoint.session_id, has_worked=True)
                            self._save(branch)
                        yield message
                break
            except Exception as error:
                cause = _cause(_described(error))
                if not (may_restart and cause.get("is_session_lost")):
                    call["has_failed"] = "stop_with" not in cause
                    raise
                if call.pop("has_worked", False):
                    self.start_over(branch.name, "its session was lost")
                endpoint.session_id = None
            finally:
                call["session"] = endpoint.session_id
        has_answered = bool("".join(texts).strip())
        self._has_empty_answer |= not has_answered
        if is_reusable and has_answered:
            call["texts"] = texts
        else:
            del self._progress.calls[key]
        self._save(branch)

    def start_over(self, step: str | None, why: str) -> None:
        self._progress.note(f"{step or 'the agent'} started over, since {why}")

    def has_answer_of(self, step: str) -> bool:
        return any(
            key.startswith(f"{step} ") and "texts" in call for key, call in self._progress.calls.items()
        )

    def _key(self, branch: Any, instruction: Any) -> str:
        """Identifies a call across attempts. The prompt of an agent may begin with its current deadline."""
        text = "" if self._kind == "agent" and not self._keys else ascii(instruction)
        key = f"{branch.name} {hashlib.sha256(text.encode()).hexdigest()[:16]}"
        self._keys[key] += 1
        return f"{key} {self._keys[key]}"

    def _count(self, branch: Any) -> None:
        """Adds lionagi's own count, for a provider whose events are not logged."""
        if _agent(branch) in EVENTS:
            return
        usage = _collect_branch_usage(branch)
        now = {
            "input_tokens": usage["input_tokens"] + usage["cached_tokens"] + usage["cache_write_tokens"],
            "output_tokens": usage["output_tokens"],
            "usd": usage["total_cost_usd"],
        }
        before, self._counted[branch.id] = self._counted.get(branch.id, now), now
        for name, value in now.items():
            if value is not None and value != before[name]:
                total = self._progress.total = self._progress.total or {"input_tokens": 0, "output_tokens": 0}
                total[name] = (total.get(name) or 0) + max(0, value - (before[name] or 0))

    def _save(self, branch: Any) -> None:
        self._count(branch)
        self._progress.is_cut_short = self._has_lost_work or self._in_flight > 0
        self._progress.save()


def _agent(branch: Any) -> str | None:
    return agent_of(branch.chat_model.endpoint.config.provider)


def _described(error: Exception) -> str:
    return f"{type(error).__name__}: {error}"


@cache
def _cause(error: str) -> Json:
    try:
        return bridge.call("cause", stdin=error)
    except (Error, OSError) as problem:
        say(f"cannot classify an error of the provider: {problem}")
        return {}
