"""The queue over its HTTP API."""

from __future__ import annotations

import json
import os
import time
import uuid
from collections.abc import Iterator, Mapping, Sequence
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any, TypedDict, cast
from urllib.parse import quote, urlsplit

ENDED = ("completed", "failed", "timed_out", "skipped", "cancelled")
# How many seconds a request waits for a task, and after how much silence a connection is given up.
WAIT = 30
SILENCE = 60


class _Details(TypedDict, total=False):
    """``get`` and ``wait`` add the result of a coding agent. A new task may have warnings."""

    needs_attention: bool
    answer: str | None
    session_id: str | None
    denied_tools: list[str]
    input_tokens: int | None
    output_tokens: int | None
    cost_usd: float | None
    is_cost_partial: bool
    warnings: list[str]


class Task(_Details):
    """A task. Times are texts such as ``2026-12-17T14:05:07.123Z``."""

    id: str
    short_id: str
    name: str | None
    status: str
    kind: str
    command: str
    reason: str | None
    worker: str | None
    host: str | None
    attempts: int
    exit_code: int | None
    submitted_at: str | None
    started_at: str | None
    changed_at: str | None
    seconds: float | None
    retry_of: str | None


# A keyword of Python cannot be the name of a member in a class.
Event = TypedDict(
    "Event",
    {
        "id": str,
        "at": "str | None",
        "task": str,
        "from": "str | None",
        "to": "str | None",
        "code": "str | None",
        "by": "str | None",
    },
)
"""A change of a task's status. ``from`` is None for a new task."""


class Error(Exception):
    """A refused or failed request. ``code`` is a stable name of the reason."""

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(detail)
        self.code = code


class Queue:
    """A queue behind a server such as ``leasehold serve``.

    Without ``url`` and ``token`` it is the server of this user on this machine. A server may restart at any time: each
    call tries again for ``patience`` seconds, and never submits a task twice.
    """

    def __init__(self, url: str | None = None, token: str | None = None, *, patience: float = 30) -> None:
        if (url is None) != (token is None):
            raise ValueError("a server has its own tokens: give both url and token")
        self.url = url or f"http://{_state('server').strip()}"
        self.patience = patience
        self._token = token or _token()
        self.link: str | None = None
        """Signs a browser in to the pages of the queue, once. Only :func:`leasehold.worker` knows it."""

    def submit(self, command: str | Sequence[str] | None = None, **task: Any) -> Task:
        """Queues a command: a program with its arguments, or one line for ``sh``.

        ``task`` has the other members of the HTTP API, such as ``name``, ``timeout`` and ``max_failures``. Other tasks than
        commands have ``action_kind`` and ``args``.
        """
        if command is not None:
            task["command"] = command
        key = None if "idempotency_key" in task else str(uuid.uuid4())
        return cast(Task, self._ask("POST", "/tasks", task, key))

    def agent(self, agent: str, prompt: str, **task: Any) -> Task:
        """Queues a prompt for a coding agent, such as ``claude`` or ``codex``.

        ``task`` has ``access``, ``model``, ``budget``, ``flags`` and the fields of :meth:`submit`, such as ``cwd``. The operator
        must allow the agent, the access level and the flags.
        """
        return self.submit(agent=agent, prompt=prompt, **task)

    def reply(self, task: str, text: str, *, env: Mapping[str, str] | None = None) -> Task:
        """Queues a follow-up in the session of an agent's task, and returns the new task."""
        body = {"text": text, "env": dict(env or {})}
        return cast(Task, self._ask("POST", f"/tasks/{quote(task, '')}/reply", body, str(uuid.uuid4())))

    def get(self, task: str) -> Task:
        """Returns a task by its id or name."""
        return cast(Task, self._ask("GET", f"/tasks/{quote(task, '')}"))

    def wait(self, task: str, timeout: float | None = None) -> Task:
        """Returns a task when it has ended. Raises TimeoutError if that takes more than ``timeout`` seconds."""
        end = None if timeout is None else time.monotonic() + timeout
        while True:
            left = WAIT if end is None else min(WAIT, max(0, round(end - time.monotonic())))
            found = cast(Task, self._ask("GET", f"/tasks/{quote(task, '')}?wait={left}"))
            if found["status"] in ENDED:
                return found
            if end is not None and time.monotonic() >= end:
                raise TimeoutError(f"{task} is still {found['status']} after {timeout} s")
            # A busy server answers at once.
            time.sleep(0.2)

    def log(self, task: str) -> str:
        """Returns what a task has written."""
        return self._read("GET", f"/tasks/{quote(task, '')}/log/raw").decode(errors="replace")

    def cancel(self, task: str) -> Task:
        """Cancels a task. One that runs is stopped a moment later."""
        return cast(Task, self._ask("POST", f"/tasks/{quote(task, '')}/cancel"))

    def events(self, after: str = "newest") -> Iterator[Event]:
        """Yields each change of a task from now on, or after the event with this id. It never ends."""
        found = self._ask("GET", f"/events?limit=1&after={quote(after)}")
        return self._events(found["events"], found["next"])

    def _events(self, first: list[Event], after: str | None) -> Iterator[Event]:
        yield from first
        while True:
            # Before the first event of all, there is nothing to begin after.
            response = self._open("GET", f"/events/live?after={quote(after)}" if after else "/events/live")
            try:
                for line in response:
                    if line.startswith(b"data: "):
                        event = cast(Event, json.loads(line[6:]))
                        after = event["id"]
                        yield event
            except (OSError, HTTPException):
                pass
            finally:
                response.close()

    def _ask(self, method: str, path: str, body: object = None, key: str | None = None) -> Any:
        return json.loads(self._read(method, path, body, key))

    def _read(self, method: str, path: str, body: object = None, key: str | None = None) -> bytes:
        end = time.monotonic() + self.patience
        while True:
            with self._open(method, path, body, key) as response:
                try:
                    return response.read()
                except (OSError, HTTPException) as error:
                    if time.monotonic() >= end:
                        raise Error("unreachable", f"an answer of {self.url} breaks off: {error}") from error
            time.sleep(0.2)

    def _open(self, method: str, path: str, body: object = None, key: str | None = None) -> HTTPResponse:
        """Sends a request, again if the server is away. All requests are harmless to repeat."""
        place = urlsplit(self.url)
        connect = HTTPSConnection if place.scheme == "https" else HTTPConnection
        headers = {"Authorization": f"Bearer {self._token}", "Connection": "close"}
        if key:
            headers["Idempotency-Key"] = key
        if body is not None:
            headers["Content-Type"] = "application/json"
        text = None if body is None else json.dumps(body)
        end = time.monotonic() + self.patience
        while True:
            is_late = time.monotonic() >= end
            try:
                connection = connect(place.netloc, timeout=SILENCE)
                connection.request(method, f"{place.path}/api/v1{path}", text, headers)
                response = connection.getresponse()
            except (OSError, HTTPException) as error:
                if is_late:
                    advice = "start one with `leasehold serve`"
                    raise Error("unreachable", f"no server at {self.url}: {error}; {advice}") from error
            else:
                if response.status < 400:
                    return response
                if response.status != 503 or is_late:
                    raise _refusal(response)
                response.close()
            time.sleep(0.2)


def _refusal(response: HTTPResponse) -> Error:
    with response:
        text = response.read()
    try:
        problem = json.loads(text)
        return Error(problem["code"], problem["detail"])
    except (ValueError, KeyError, TypeError):
        return Error("http", f"the server answered {response.status} {response.reason}")


def _state(name: str) -> str:
    """Reads a file that `leasehold serve` keeps for its user."""
    home = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state"
    file = Path(os.environ.get("LEASEHOLD_STATE_DIR") or Path(home, "leasehold"), name)
    try:
        return file.read_text()
    except FileNotFoundError:
        advice = "start one with `leasehold serve`, or give its url and token"
        raise Error("unreachable", f"no server has run here: {file} is missing; {advice}") from None


def _token() -> str:
    lines = (line.split() for line in _state("tokens").splitlines() if not line.startswith("#"))
    tokens = {line[0]: line[1] for line in lines if len(line) == 2}
    for scope in ("operate", "submit", "read"):
        if scope in tokens:
            return tokens[scope]
    raise Error("unauthorized", "the file `tokens` of the server is empty: remove it and restart the server")
