"""The keyword arguments of a queue's methods, for type checkers. At run time the server validates them."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence, ValuesView
from collections.abc import Set as AbstractSet
from datetime import datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any, Literal, TypeAlias, TypedDict, TypeVar

if sys.version_info >= (3, 11):
    from typing import Unpack
elif TYPE_CHECKING:
    from typing_extensions import Unpack
else:

    class Unpack:
        """Keeps ``typing.get_type_hints`` working."""

        def __class_getitem__(cls, fields: object) -> object:
            return Any


__all__ = ["Unpack"]

Status: TypeAlias = Literal[
    "queued",
    "waiting_dependency",
    "running",
    "retry_wait",
    "completed",
    "failed",
    "timed_out",
    "skipped",
    "cancelled",
]
Access: TypeAlias = Literal["read", "edit", "full"]
Argument: TypeAlias = str | os.PathLike[str] | int | float | Decimal
Command: TypeAlias = str | os.PathLike[str] | Iterable[Argument]
Duration: TypeAlias = str | float | Decimal | timedelta
Time: TypeAlias = Duration | datetime
_Item = TypeVar("_Item")
# A task is a dict and so an `Iterable`, which would make the overloads of `wait` ambiguous.
Several: TypeAlias = Sequence[_Item] | Iterator[_Item] | AbstractSet[_Item] | ValuesView[_Item]
# An id, a name, or a task or batch that the queue has returned.
Reference: TypeAlias = str | Mapping[str, object]


class _Replaceable(TypedDict, total=False):
    check: Command | None
    setup: Command | None
    network: bool | Iterable[str] | None
    merge: bool | None


class ReplyFields(_Replaceable, total=False):
    update_base: bool | None
    new_session: bool | None


# `as` is a keyword.
_AddressSpace = TypedDict("_AddressSpace", {"as": int | str | None}, total=False)


class _Changeable(_Replaceable, _AddressSpace, total=False):
    name: str | None
    cwd: str | os.PathLike[str] | None
    env: Mapping[str, Argument] | None
    stdin: str | None
    args: Mapping[str, object] | None
    access: Access | None
    model: str | None
    budget: float | Decimal | None
    flags: Command | None
    gpus: int | str | None
    cpus: int | str | None
    mem: int | str | None
    on_host: str | None
    no_prepare: bool | None
    squash: bool | None
    stack: bool | None
    isolate: bool | str | None
    check_paths: str | Iterable[str] | None
    check_env: str | Iterable[str] | None
    prove: bool | None
    parallel_checks: int | None
    timeout: Duration | None
    idle_timeout: Duration | None
    grace: Duration | None
    after: Time | None
    priority: int | None
    next: bool | None
    metric: str | Iterable[str] | None
    output_file: str | os.PathLike[str] | None
    trust_values: bool | None
    max_failures: int | None
    stop_unchanged: bool | None
    backoff: Duration | None
    backoff_cap: Duration | None
    retry_on: Iterable[int | str] | None
    final: Iterable[int | str] | None
    retry_command: Command | None
    nofile: int | None
    cpu: Duration | None
    check_timeout: Duration | None
    contract: Mapping[str, object] | None
    notify: str | None
    notify_attempts: int | None
    notify_within: Duration | None


class EditFields(_Changeable, total=False):
    command: Command | None
    prompt: str | None


class AgentFields(_Changeable, total=False):
    """The keyword arguments of ``agent``."""

    account: str | None
    target: str | None
    execution_target: str | None
    needs: Iterable[str] | None
    required_capabilities: Iterable[str] | None
    uses: Iterable[str] | None
    key: str | None
    idempotency_key: str | None
    library_ref: str | None
    library_content_hash: str | None
    worktree: bool | None
    in_place: bool | None
    base: str | None
    base_task: Reference | None
    expires: Time | None
    hold: bool | None
    after_task: Reference | Iterable[Reference] | None
    after_end: Reference | Iterable[Reference] | None


class TaskFields(AgentFields, total=False):
    """The keyword arguments of ``submit`` and ``submit_batch``."""

    action_kind: str | None
    agent: str | None
    prompt: str | None


class RetryFields(TypedDict, total=False):
    env: Mapping[str, Argument] | None
    statuses: Iterable[Status] | None
    resume: bool | None
    update_base: bool | None
    timeout: Duration | None
    cpus: int | None
    mem: int | str | None
    next: bool | None


class Filters(TypedDict, total=False):
    batch: Reference | None
    sort: str | None
    submitter: str | None
    mine: bool | None
    host: str | None
    cursor: str | None
