"""A client for the HTTP API of the queue."""

from __future__ import annotations

import builtins
import json
import logging
import math
import re
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from itertools import islice
from pathlib import Path
from types import EllipsisType
from typing import Any, TypedDict, cast, overload
from urllib.parse import quote, urlencode, urlsplit

from ._batch import Batch, BatchPlace, Each, flat_configuration, flat_row
from ._durations import seconds
from ._fields import encode, is_past, moment, parameters, task_id, task_ids
from ._limits import Limit, LimitFields
from ._merges import MergeReport, TaskResult, Work
from ._options import (
    AgentFields,
    Argument,
    Command,
    Duration,
    EditFields,
    Filters,
    ReplyFields,
    RetryFields,
    Several,
    Status,
    TaskFields,
    Time,
    Unpack,
)
from ._program import state_dir
from ._waits import lending_slot

ENDED = ("completed", "failed", "timed_out", "skipped", "cancelled")
ID = r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
# In seconds: the length of one long poll, and the read timeout of a connection.
WAIT = 30
SILENCE = 60
# These requests may write 100,000 tasks before they respond.
BULK_REQUESTS = ("/batches", "/cancel", "/retry", "/merge", "/discard", "/pause", "/resume")
BULK_SILENCE = 600
PAGE_SIZE = 100
MAX_PAGE_SIZE = 1000
MAX_ROWS = 100_000
# In seconds: the delay between the polls of an async wait doubles up to the maximum.
INITIAL_POLL = 0.05
MAX_POLL = 1.0


class _Stat(TypedDict):
    files: int
    insertions: int
    deletions: int


class _File(TypedDict):
    """The numbers are None for a binary file."""

    path: str
    old_path: str | None
    insertions: int | None
    deletions: int | None


class Worktree(TypedDict):
    """The git worktree of a task. ``state`` is ``not_created``, ``active``, ``kept`` or ``removed``."""

    state: str
    host: str | None
    repository: str | None
    path: str | None
    base: str | None
    base_name: str | None
    base_task: str | None
    base_lacks_changes: bool
    setup: list[str] | None
    branch: str | None
    head: str | None
    is_committed: bool
    stat: _Stat
    kept_reason: str | None
    kept_bytes: int | None


class Diff(TypedDict):
    """The changes of a task since its base. For a reply they include the earlier tasks of the session."""

    branch: str | None
    base: str
    base_name: str
    head: str
    stat: _Stat
    files: list[_File]
    patch: str
    is_truncated: bool
    includes_uncommitted: bool
    is_stored_copy: bool
    notes: list[str]


class _Details(TypedDict, total=False):
    """``get`` and ``wait`` add the settings and the result of a coding agent. A new task may have warnings."""

    needs_attention: bool
    stuck_behind: str
    agent_outcome: str | None
    title: str | None
    total_cost: dict[str, Any] | None
    total_seconds: float | None
    cpu_seconds: float | None
    peak_memory_kib: int | None
    out_of_memory: str | None
    interrupted: bool
    args: dict[str, Any]
    settings: dict[str, Any]
    needs: list[str]
    after: list[str]
    retries: list[str]
    branch: str | None
    batch: BatchPlace | None
    results: dict[str, float | str | bool]
    paused: bool
    worktree: Worktree | None
    result: TaskResult | None
    work: Work
    answer: str | None
    session_id: str | None
    denied_tools: list[str]
    input_tokens: int | None
    output_tokens: int | None
    cost_usd: float | None
    is_cost_partial: bool
    payers: list[str]
    warnings: list[str]


class Task(_Details):
    """A task. Times are strings such as ``2026-12-17T14:05:07.123Z``."""

    id: str
    short_id: str
    name: str | None
    submitter: str | None
    status: Status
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


class Finding(TypedDict):
    """One reason for the status of a task. ``blocks`` is true if it keeps the task from starting."""

    check: str
    blocks: bool
    what: str


class Report(TypedDict):
    """What needs attention, and the results of a period. The lists are bounded, and ``counts`` is exact."""

    headline: str
    since: str
    until: str
    counts: dict[str, int]
    cost: dict[str, Any]
    cost_by_payer: list[dict[str, Any]]
    attention: list[dict[str, Any]]
    blocked: list[dict[str, Any]]
    closed_limits: list[dict[str, Any]]
    set_aside_gpus: list[dict[str, Any]]
    quotas: list[dict[str, Any]]
    missed_runs: list[dict[str, Any]]
    kept_worktrees: list[dict[str, Any]]
    done: list[dict[str, Any]]
    still_open: list[dict[str, Any]]
    merged_branches: list[dict[str, Any]]
    set_aside_branches: list[dict[str, Any]]
    cancelled: list[dict[str, Any]]
    running: list[dict[str, Any]]
    waiting: list[dict[str, Any]]
    batches: list[dict[str, Any]]


# `from` is a keyword, so these two cannot use the class syntax.
Event = TypedDict(
    "Event",
    {
        "id": str,
        "at": "str | None",
        "task": str,
        "from": "Status | None",
        "to": "Status | None",
        "code": "str | None",
        "by": "str | None",
    },
)
"""A transition of any task. ``from`` is None for a new task."""

Change = TypedDict(
    "Change",
    {"at": "str | None", "from": "Status | None", "to": Status, "code": str, "reason": "str | None", "by": str},
)
"""A transition in the history of one task."""


class Error(Exception):
    """A rejected or failed request. ``code`` is a stable error code.

    ``cause`` is more specific where ``code`` is ``invalid``, such as ``timeout`` or ``unknown_field``. Otherwise it equals ``code``.
    """

    def __init__(self, code: str, detail: str, cause: str | None = None) -> None:
        super().__init__(detail)
        self.code = code
        self.cause = cause or code

    def __reduce__(self) -> tuple[object, ...]:
        # A process pool hangs on an exception that it cannot unpickle.
        return type(self), (self.code, str(self), self.cause), self.__dict__


class Queue:
    """A queue behind a server such as ``leasehold serve``.

    Without ``url`` and ``token``, it connects to this user's server on this machine. The server may restart at any time:
    each call retries for as long as ``patience``, and never submits a task twice.

    Wherever a task is expected, pass a task that a call has returned, its id, a prefix of its id, or its name.
    :meth:`get`, :meth:`wait`, :meth:`edit`, :meth:`pause`, :meth:`resume`, :meth:`cancel` and :meth:`retry` also take a batch
    or its name, and then return a :class:`Batch`.
    """

    def __init__(self, url: str | None = None, token: str | None = None, *, patience: Duration = 30) -> None:
        if (url is None) != (token is None):
            raise ValueError("pass both url and token, or neither: each server has its own tokens")
        if not (url and token):
            directory = state_dir()
            url = url or f"http://{_state(directory / 'server').strip()}"
            token = token or _token(_state(directory / "tokens"))
        self.url: str = url
        self.patience = seconds("patience", patience)
        self._token: str = token
        self.link: str | None = None
        """A one-time sign-in link for the web pages. Only :func:`leasehold.worker` sets it."""

    def submit(self, command: Command | None = None, **task: Unpack[TaskFields]) -> Task:
        """Queues a command: a program with its arguments, or one line for ``sh``.

        ``task`` takes every other field of the HTTP API, such as ``name``, ``timeout``, ``key`` and ``needs``. Other kinds of
        tasks take ``action_kind`` and ``args`` instead of a command.

        Arguments and values of ``env`` may be paths and numbers, durations may be a ``timedelta``, and times a ``datetime``.
        """
        if task.get("each") is not None:
            raise TypeError("each queues a batch; call submit_batch with the same arguments")
        body = _body({**task, "command": command})
        return cast(Task, self._ask("POST", "/tasks", body, None if _has_key(body) else _new_key()))

    def submit_batch(
        self,
        command: Command | None = None,
        *,
        each: Each,
        max_parallel: int | None = None,
        halt_after: int | None = None,
        stagger: Duration | None = None,
        append: bool = False,
        append_by: str | Iterable[str] | None = None,
        by_value: bool | None = None,
        in_order: bool | None = None,
        **task: Unpack[TaskFields],
    ) -> Batch:
        """Queues one task for each set of parameters, all or none.

        ``each`` is a dict of iterables for a grid, such as ``{"lr": [0.1, 0.01], "seed": range(3)}``, or an iterable of dicts for
        rows. The other arguments are those of :meth:`submit`, or ``agent`` and ``prompt``. In them, ``{lr}`` is replaced by its
        value and ``{index}`` by the number of the task. A bool becomes ``true`` or ``false``, and None is empty.

        ``append`` adds only the rows that the batch with this ``name`` lacks, and ``affected`` counts them. With ``append_by``,
        a row is known by those columns alone. With ``by_value``, which the batch remembers, ``1e-3`` is the same as ``0.001``.
        ``in_order`` starts each task when the one before is merged.
        """
        of_batch = {"max_parallel": max_parallel, "halt_after": halt_after, "stagger": stagger}
        body = _body({**task, "command": command, "in_order": in_order, "by_value": by_value, **of_batch})
        body["each"] = parameters(each)
        if append or append_by is not None:
            columns = append_by if append_by is None or isinstance(append_by, str) else ",".join(append_by)
            return cast(Batch, self._ask("POST", "/batches", {**body, "append": True, "append_by": columns}))
        return cast(Batch, self._ask("POST", "/batches", body, None if _has_key(body) else _new_key()))

    def batch(self, batch: str | Batch) -> Batch:
        """Returns the current state of a batch. ``list(batch=…)`` yields its tasks."""
        return cast(Batch, self._ask("GET", f"/batches/{quote(task_id(batch), '')}"))

    def batches(self, limit: int = 100) -> builtins.list[Batch]:
        """Returns the unfinished batches, and then the ended ones, newest first."""
        return cast("list[Batch]", self._ask("GET", f"/batches?{urlencode({'limit': limit})}"))

    def results(
        self,
        batch: str | Batch | Iterable[str | Batch],
        *,
        over: str | Iterable[str] | None = None,
        by_code: bool = False,
        sort: str | None = None,
        limit: int | None = None,
    ) -> builtins.list[dict[str, Any]]:
        """Returns a flat row for each task of some batches or a pattern: ``task``, ``status``, its parameters and its results.

        ``sort="-acc"`` puts the largest ``acc`` first. The rows suit ``pandas.DataFrame``: NaN is a float, and parameters are
        text. A name that is taken gets the prefix ``param_`` or ``result_``. A row has ``changed``, ``results_from`` or
        ``results_inferred`` if its command was changed, its rerun has not completed, or its last line was not JSON.
        ``code`` is the version of the code that it ran, and ``removed`` marks a row whose task was pruned.

        With ``over="seed"``, each row is a configuration, with fields such as ``acc_mean``, ``acc_std``, ``n`` and ``runs``.
        Its ``code`` lists the versions that it mixes, unless ``by_code`` gives each a row of its own.
        """
        several = task_ids(batch)
        batch = task_id(batch) if several is None else ",".join(several)
        if over is not None:
            names = over if isinstance(over, str) else ",".join(over)
            fields = _body({"over": names, "sort": sort, "limit": max(1, min(MAX_ROWS, limit or MAX_ROWS))})
            if by_code:
                fields["by_code"] = "true"
            found = self._ask("GET", f"/batches/{quote(batch, '')}/results?{urlencode(fields)}")
            if found.get("mixing"):
                advice = "different versions of the code are averaged together; pass by_code=True"
                logging.getLogger("leasehold").warning("leasehold: %s", advice)
            return [flat_configuration(it) for it in found["configurations"][:limit]]
        size = MAX_PAGE_SIZE if limit is None else max(1, min(MAX_PAGE_SIZE, limit))
        # With a sort, even an empty one, the server includes the pruned rows.
        query = _body({"batch": batch, "sort": sort or "", "limit": size})
        return [flat_row(task) for task in islice(self._tasks(self._page(query), query), limit)]

    def submit_many(self, tasks: Iterable[Mapping[str, Any]]) -> builtins.list[str]:
        """Queues all tasks or none, and returns their ids in order.

        Each task is a dict with the fields of :meth:`submit`. ``after_task`` and ``after_end`` may name other tasks of the call.
        """
        bodies = []
        for index, task in enumerate(tasks):
            if not isinstance(task, Mapping):
                given = type(task).__name__
                raise TypeError(f'tasks[{index}] must be a dict such as {{"command": ["make"]}}, not {given}')
            try:
                body = _body(task)
            except (TypeError, ValueError) as error:
                error.args = (f"tasks[{index}]: {error}",)
                raise
            # A key in the header would conflict with the tasks that have their own.
            bodies.append(body if _has_key(body) else {**body, "idempotency_key": _new_key()})
        if not bodies:
            return []
        return cast("list[str]", self._ask("POST", "/tasks/batch", {"tasks": bodies})["ids"])

    def agent(self, agent: str, prompt: str, **task: Unpack[AgentFields]) -> Task:
        """Queues a prompt for a coding agent, such as ``claude`` or ``codex``.

        ``task`` takes ``access``, ``model``, ``budget``, ``flags`` and the fields of :meth:`submit`, such as ``cwd``. The
        operator must allow the agent, the access level and the flags.
        """
        return self.submit(agent=agent, prompt=prompt, **task)

    def reply(
        self,
        task: str | Task,
        text: str,
        *,
        env: Mapping[str, Argument] | None = None,
        key: str | None = None,
        **options: Unpack[ReplyFields],
    ) -> Task:
        """Queues a follow-up in the session of an agent's task, and returns the new task.

        ``options`` can replace its ``check``, ``setup``, ``network`` and ``merge``. ``update_base`` first merges the new
        commits of the base branch. ``new_session`` continues in a new session, which is told the conversation so far.
        """
        body = encode({"text": text, "env": dict(env or {}), **options})
        return cast(Task, self._ask("POST", f"{_path(task)}/reply", body, _new_key(key)))

    def merge(
        self, task: str | Task | Batch, *, env: Mapping[str, Argument] | None = None, into: str | None = None
    ) -> MergeReport:
        """Queues the merge of a task's or a batch's results into ``leasehold-merged/BASE``. :meth:`wait` includes it.

        ``into`` names a local branch that replaces their base, such as one that was deleted or renamed.
        """
        return cast(MergeReport, self._ask("POST", f"{_path(task)}/merge", _body({"env": env, "into": into})))

    def discard(self, task: str | Task | Batch, *, env: Mapping[str, Argument] | None = None) -> MergeReport:
        """Discards the results of a task or a batch, and deletes their branches. The commits stay for 30 days.

        Work in the merged branch is discarded only when its revert in ``queued`` completes.
        """
        return cast(MergeReport, self._ask("POST", f"{_path(task)}/discard", _body({"env": env})))

    @overload
    def retry(self, task: str | Task, *, key: str | None = None, **options: Unpack[RetryFields]) -> Task: ...
    @overload
    def retry(self, task: Batch, **options: Unpack[RetryFields]) -> Batch: ...
    def retry(
        self, task: str | Task | Batch, *, key: str | None = None, **options: Unpack[RetryFields]
    ) -> Task | Batch:
        """Queues an ended task again, with the dependents that its failure cancelled, and returns the new task.

        ``options`` takes the fields of the HTTP API, such as ``env`` for the variables that were erased when the task ended,
        or ``resume=True`` to continue from its checkpoint. For a batch, this retries its failures, or its tasks with the given ``statuses``.
        """
        path, body = f"{_path(task)}/retry", _body(options)
        try:
            return cast(Task, self._ask("POST", path, body, _new_key(key)))
        except Error as error:
            if error.code != "is_batch" or key is not None:
                raise
        # Only the server knows that a name belongs to a batch, whose retry takes no key.
        return cast(Batch, self._ask("POST", path, body))

    @overload
    def edit(self, task: str | Task, **changes: Unpack[EditFields]) -> Task: ...
    @overload
    def edit(self, task: Batch, **changes: Unpack[EditFields]) -> Batch: ...
    def edit(self, task: str | Task | Batch, **changes: Unpack[EditFields]) -> Task | Batch:
        """Changes the given fields of a task that has not started, such as ``command``, ``timeout`` or ``next``.

        For a batch, this changes each waiting task, and fills placeholders from its parameters.
        """
        return cast(Task, self._ask("PATCH", _path(task), encode(changes)))

    @overload
    def pause(self, task: str | Task, reason: str | None = None) -> Task: ...
    @overload
    def pause(self, task: Batch, reason: str | None = None) -> Batch: ...
    def pause(self, task: str | Task | Batch, reason: str | None = None) -> Task | Batch:
        """Keeps a waiting task or the tasks of a batch from starting, until :meth:`resume`."""
        return cast(Task, self._ask("POST", f"{_path(task)}/pause", _body({"reason": reason})))

    @overload
    def resume(self, task: str | Task) -> Task: ...
    @overload
    def resume(self, task: Batch) -> Batch: ...
    def resume(self, task: str | Task | Batch) -> Task | Batch:
        """Lets a paused task or batch start again."""
        return cast(Task, self._ask("POST", f"{_path(task)}/resume"))

    @overload
    def cancel(self, task: str | Task) -> Task: ...
    @overload
    def cancel(self, task: Batch) -> Batch: ...
    def cancel(self, task: str | Task | Batch) -> Task | Batch:
        """Cancels a task or a batch. A running task is stopped asynchronously; :meth:`wait` returns when it has exited."""
        return cast(Task, self._ask("POST", f"{_path(task)}/cancel"))

    @overload
    def get(self, task: str | Task) -> Task: ...
    @overload
    def get(self, task: Batch) -> Batch: ...
    def get(self, task: str | Task | Batch) -> Task | Batch:
        """Returns the current state of a task or a batch."""
        return cast(Task, self._ask("GET", _path(task)))

    @overload
    def wait(self, task: str | Task, timeout: Duration | None = None) -> Task: ...  # type: ignore[overload-overlap]
    @overload
    def wait(self, task: Batch, timeout: Duration | None = None) -> Batch: ...
    @overload
    def wait(self, task: Several[Batch], timeout: Duration | None = None) -> builtins.list[Batch]: ...  # type: ignore[overload-overlap]
    @overload
    def wait(
        self, task: Several[str | Task | Batch], timeout: Duration | None = None
    ) -> builtins.list[Task]: ...
    def wait(self, task: object, timeout: Duration | None = None) -> object:
        """Returns a task or a batch when it has ended. Given a list of them, it waits for all and returns them in that order.

        Raises TimeoutError if the whole wait takes longer than ``timeout``, such as ``90`` or ``"1h30m"``.
        The wait includes a task's merge. If that does not complete, ``status`` is that of the merge.
        Stacked work that follows a task which needs you is returned unfinished, with that task's id in ``stuck_behind``.
        """
        deadline, several = _Deadline(timeout), task_ids(task)
        if several is None:
            return self._wait(_path(task), deadline)
        return [self._wait(path, deadline) for path in self._resolve(several)]

    @overload
    async def wait_async(self, task: str | Task, timeout: Duration | None = None) -> Task: ...  # type: ignore[overload-overlap]
    @overload
    async def wait_async(self, task: Batch, timeout: Duration | None = None) -> Batch: ...
    @overload
    async def wait_async(self, task: Several[Batch], timeout: Duration | None = None) -> builtins.list[Batch]: ...  # type: ignore[overload-overlap]
    @overload
    async def wait_async(
        self, task: Several[str | Task | Batch], timeout: Duration | None = None
    ) -> builtins.list[Task]: ...
    async def wait_async(self, task: object, timeout: Duration | None = None) -> object:
        """As :meth:`wait`, for asyncio. Cancelling it ends the wait at once, and leaves the task running."""
        from ._threads import in_thread

        deadline, several = _Deadline(timeout), task_ids(task)
        if several is None:
            return await self._wait_async(_path(task), deadline)
        paths = await in_thread(lambda: self._resolve(several))
        return [await self._wait_async(path, deadline) for path in paths]

    def list(
        self, status: Status | None = None, *, limit: int | None = None, **filters: Unpack[Filters]
    ) -> Iterator[Task]:
        """Yields all tasks, or the first ``limit``, newest first. Pages are fetched as needed.

        Queued tasks come in queue order if ``status`` is ``"queued"``. ``filters`` takes other query parameters of the HTTP API.
        With ``batch``, the tasks of that batch come by their numbers, or by a result with ``sort="-acc"``.
        ``submitter="ada"`` and ``mine=True`` filter by submitter, and ``host="gpu1"`` by host.
        """
        if limit is not None and limit < 0:
            raise ValueError("limit must not be negative")
        size = max(1, min(PAGE_SIZE, PAGE_SIZE if limit is None else limit))
        query = _body({**filters, "status": status, "limit": size})
        # The first page is fetched here, so that an invalid filter raises at the call.
        page = self._page(query)
        for warning in page.get("warnings", []):
            logging.getLogger("leasehold").warning("leasehold: %s", warning)
        return islice(self._tasks(page, query), limit)

    def why(self, task: str | Task | Batch) -> builtins.list[Finding]:
        """Explains the status of a task or a batch, such as what keeps it from starting."""
        return cast("list[Finding]", self._ask("GET", f"{_path(task)}/why"))

    def history(self, task: str | Task) -> builtins.list[Change]:
        """Returns the transitions of a task, oldest first."""
        return cast("list[Change]", self._ask("GET", f"{_path(task)}/history"))

    def log(self, task: str | Task) -> str:
        """Returns the output of the latest attempt, as the task wrote it.

        A line in brackets stands for each part that is missing, such as the middle of a very long output. Of a task on another
        host it returns the recent output.
        """
        return self._read("GET", f"{_path(task)}/log/raw").decode(errors="replace")

    def follow(self, task: str | Task, *, transcript: bool = False) -> Iterator[str]:
        """Yields the output as it is written, through retries, until the task has ended. Colours are removed.

        A line in brackets stands for each gap. Notes about the whole output, such as that only its end is here, are logged.
        """
        # A name could refer to a newer task after a reconnect.
        return self._output(_path(self.get(task)), transcript)

    def diff(self, task: str | Task, *, max_bytes: int | None = None) -> Diff:
        """Returns the files that a task has changed in its worktree, and the first 256 KiB or ``max_bytes`` of the patch."""
        query = urlencode(_body({"bytes": max_bytes}))
        return cast(Diff, self._ask("GET", f"{_path(task)}/diff?{query}"))

    def patch(self, task: str | Task) -> bytes:
        """Returns the whole patch of a task, with binary files, as ``git apply`` takes it."""
        return self._read("GET", f"{_path(task)}/diff/raw")

    def report(
        self,
        since: Time | None = None,
        *,
        submitter: str | None = None,
        mine: bool = False,
    ) -> Report:
        """Reports on the period since a time or a duration ago. The default is noon of the previous weekday.

        ``submitter="ada"`` and ``mine=True`` leave out the tasks of others.
        """
        query = _body({"since": moment(since), "submitter": submitter, "mine": "true" if mine else None})
        return cast(Report, self._ask("GET", f"/report?{urlencode(query)}"))

    def events(self, after: str = "newest") -> Iterator[Event]:
        """Yields each transition from now on, or after the event with this id. It never ends."""
        found = self._ask("GET", f"/events?limit=1&after={quote(after)}")
        return self._events(found["events"], found["next"])

    def limits(self) -> builtins.list[Limit]:
        """Returns all limits by name."""
        return cast("list[Limit]", self._ask("GET", "/limits"))

    def set_limit(
        self, name: str, slots: int | EllipsisType | None = ..., **bounds: Unpack[LimitFields]
    ) -> Limit:
        """Creates or changes a limit, which tasks name in ``uses``. At most ``slots`` of them run at once.

        ``bounds`` takes ``reserve_percent`` and ``spend_usd``. A setting that you omit stays as it is, and None removes it.
        """
        body = {**bounds} if slots is ... else {**bounds, "slots": slots}
        if not body:
            # The server reads an empty body as a request for unlimited slots.
            raise TypeError("set_limit needs slots, reserve_percent or spend_usd")
        return cast(Limit, self._ask("PUT", _limit_path(name), encode(body)))

    def close_limit(self, name: str, *, until: Time | None = None, reason: str | None = None) -> Limit:
        """Keeps the tasks of a limit from starting, until a time, for a duration, or until :meth:`open_limit`."""
        if is_past(until):
            # The server would open the limit.
            raise ValueError(f"until is in the past: {until}")
        body = _body({"until": moment(until), "reason": reason})
        return cast(Limit, self._ask("POST", f"{_limit_path(name)}/close", body))

    def open_limit(self, name: str) -> Limit:
        """Opens a closed limit. It stays closed while one of its bounds is reached."""
        return cast(Limit, self._ask("POST", f"{_limit_path(name)}/open"))

    def remove_limit(self, name: str) -> None:
        """Removes a limit. Tasks that use it no longer wait for it."""
        self._ask("DELETE", _limit_path(name))

    def _resolve(self, tasks: Iterable[str]) -> builtins.list[str]:
        """Looks up all names before a wait, so that a wrong one raises at once, and none moves to a newer task."""
        return [_path(task if re.fullmatch(ID, task) else self.get(task)) for task in tasks]

    def _wait(self, path: str, deadline: _Deadline) -> Task:
        with lending_slot(lambda: cast(Task, self._ask("GET", path))["id"]):
            while True:
                self._explain_wait(path)
                found = cast(Task, self._ask("GET", f"{path}?wait={round(min(WAIT, deadline.left()))}"))
                if deadline.has_ended(found):
                    return found
                # A busy server ends a long poll at once.
                time.sleep(0.2)

    async def _wait_async(self, path: str, deadline: _Deadline) -> Task:
        # Importing asyncio takes as long as the rest of this package.
        import asyncio

        from ._threads import in_thread

        found: Task = await in_thread(lambda: self._ask("GET", f"{path}?wait=0"))
        path, delay, explained = _path(found), INITIAL_POLL, -math.inf
        with lending_slot(lambda: found["id"]):
            # A long poll would occupy a thread here and a slot of the server, also after a cancel.
            while not deadline.has_ended(found):
                if time.monotonic() >= explained + WAIT:
                    await in_thread(lambda: self._explain_wait(path))
                    explained = time.monotonic()
                await asyncio.sleep(min(delay, deadline.left()))
                delay = min(delay * 2, MAX_POLL)
                found = await in_thread(lambda: self._ask("GET", f"{path}?wait=0"))
        return found

    def _explain_wait(self, path: str) -> None:
        """Called now and then while waiting for a task. A local queue logs what blocks it."""

    def _page(self, query: Mapping[str, object]) -> Any:
        values = {
            name: json.dumps(value) if isinstance(value, bool) else value for name, value in query.items()
        }
        return self._ask("GET", f"/tasks?{urlencode(values, doseq=True)}")

    def _tasks(self, page: Any, query: Mapping[str, object]) -> Iterator[Task]:
        yield from page["tasks"]
        while page["next"]:
            page = self._page({**query, "cursor": page["next"]})
            yield from page["tasks"]

    def _events(self, first: Iterable[Event], after: str | None) -> Iterator[Event]:
        yield from first
        while True:
            # There is no cursor until the first event.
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

    def _output(self, path: str, transcript: bool) -> Iterator[str]:
        self._explain_wait(path)
        after = ""
        while True:
            query = urlencode({"after": after, "transcript": json.dumps(transcript)})
            with self._open("GET", f"{path}/log/live?{query}") as response, suppress(OSError, HTTPException):
                event = b""
                for line in response:
                    if line.startswith(b"event: "):
                        event = line[7:].strip()
                    elif line.startswith(b":"):
                        self._explain_wait(path)
                    # A lost connection may cut the last line.
                    elif line.startswith(b"data: ") and line.endswith(b"\n"):
                        data = json.loads(line[6:])
                        if event == b"end":
                            return
                        if event == b"problem":
                            raise Error(data["code"], data["detail"], data.get("cause"))
                        after = data["next"] or after
                        if data.get("note"):
                            logging.getLogger("leasehold").warning("leasehold: %s", data["note"])
                        yield from (piece["text"] for piece in data["pieces"])
            time.sleep(0.2)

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
                        raise Error("unreachable", f"incomplete response from {self.url}: {error}") from error
            time.sleep(0.2)

    def _connection(self, method: str) -> tuple[HTTPConnection, str]:
        """Returns a connection for one request, and its token."""
        place = urlsplit(self.url)
        connect = HTTPSConnection if place.scheme == "https" else HTTPConnection
        return connect(place.netloc, timeout=SILENCE), self._token

    def _unreachable(self, error: Exception) -> Error:
        advice = "start a server with `leasehold serve`"
        return Error("unreachable", f"cannot connect to {self.url}: {error}; {advice}")

    def _open(self, method: str, path: str, body: object = None, key: str | None = None) -> HTTPResponse:
        """Sends a request, and retries while the server is unavailable. All requests are safe to repeat."""
        prefix = urlsplit(self.url).path.rstrip("/")
        headers = {"Connection": "close"}
        if key is not None:
            headers["Idempotency-Key"] = key
        if body is not None:
            headers["Content-Type"] = "application/json"
        text = None if body is None else json.dumps(body)
        end = time.monotonic() + self.patience
        while True:
            is_late = time.monotonic() >= end
            try:
                connection, token = self._connection(method)
                headers["Authorization"] = f"Bearer {token}"
                response = _exchange(connection, method, f"{prefix}/api/v1{path}", text, headers)
            except (OSError, HTTPException) as error:
                if is_late:
                    raise self._unreachable(error) from error
            else:
                if response.status < 400:
                    return response
                # A proxy responds with 502 or 504 while the server is down.
                if response.status not in (502, 503, 504) or is_late:
                    raise _refusal(response)
                response.close()
            time.sleep(0.2)


def _exchange(
    connection: HTTPConnection, method: str, path: str, body: str | None, headers: Mapping[str, str]
) -> HTTPResponse:
    try:
        connection.connect()
        if method == "PATCH" or (method == "POST" and path.endswith(BULK_REQUESTS)):
            connection.sock.settimeout(BULK_SILENCE)
        # The server rejects an oversized body without reading it, and its response says why.
        with suppress(BrokenPipeError, ConnectionResetError):
            connection.request(method, path, body, {name: text.encode() for name, text in headers.items()})
        return connection.getresponse()
    except BaseException:
        connection.close()
        raise


class _Deadline:
    """The end of a wait."""

    def __init__(self, timeout: Duration | None) -> None:
        self._timeout = math.inf if timeout is None else seconds("timeout", timeout)
        self._end = time.monotonic() + self._timeout

    def left(self) -> float:
        return max(0, self._end - time.monotonic())

    def has_ended(self, task: Task) -> bool:
        """Raises TimeoutError for an unfinished task after the deadline."""
        if task.get("stuck_behind"):
            return True
        if task["status"] not in ENDED and time.monotonic() >= self._end:
            name = task["name"] or task["short_id"]
            raise TimeoutError(f"{name} is still {task['status']} after {self._timeout:g} s")
        return task["status"] in ENDED


def _limit_path(name: str) -> str:
    return f"/limits/{quote(name, '')}"


def _path(task: object) -> str:
    return f"/tasks/{quote(task_id(task), '')}"


def _body(fields: Mapping[str, object]) -> dict[str, Any]:
    """Encodes the fields that are not None."""
    return encode({name: value for name, value in fields.items() if value is not None})


def _has_key(task: Mapping[str, object]) -> bool:
    return "key" in task or "idempotency_key" in task


def _new_key(given: str | None = None) -> str:
    """Returns the caller's idempotency key, or a random one that makes the request safe to repeat."""
    if given is not None and not isinstance(given, str):
        raise TypeError(f"key must be a str, not {type(given).__name__}")
    return str(uuid.uuid4()) if given is None else given


def _refusal(response: HTTPResponse) -> Error:
    with response:
        text = response.read()
    try:
        problem = json.loads(text)
        return Error(problem["code"], problem["detail"], problem.get("cause"))
    except (ValueError, KeyError, TypeError):
        return Error("http", f"the server responded with {response.status} {response.reason}")


def _state(file: Path) -> str:
    """Reads a file in the state directory of `leasehold serve`."""
    try:
        return file.read_text()
    except FileNotFoundError:
        advice = "use leasehold.local(), start one with `leasehold serve`, or pass url and token"
        raise Error("unreachable", f"no local server found: {file} is missing; {advice}") from None


def _token(text: str) -> str:
    """The unnamed token with the widest scope. A named one belongs to somebody else."""
    unnamed = r"(?im)^[ \t]*(\w+)[ \t]+(\S+)[ \t]*(?:$|[ \t]#(?!#*[ \t]*name=))"
    tokens: dict[str, str] = {scope.lower(): it for scope, it in re.findall(unnamed, text)}
    for scope in ("operate", "submit", "read"):
        if scope in tokens:
            return tokens[scope]
    advice = "create one with `leasehold token rotate operate`, or pass url and token"
    raise Error("unauthorized", f"the server has no default token; {advice}")
