"""The types of a limit in the HTTP API."""

from __future__ import annotations

from decimal import Decimal
from typing import Any, TypedDict


class _Bounds(TypedDict, total=False):
    """``quota`` has the bounds and the usage. ``caveats`` says where a bound does not hold."""

    quota: dict[str, Any]
    caveats: list[str]


class Limit(_Bounds):
    """A number of slots that tasks share. ``slots`` is None if any number of tasks may use it."""

    name: str
    slots: int | None
    used: int
    is_closed: bool
    opens_at: str | None
    reason: str | None


class LimitFields(TypedDict, total=False):
    reserve_percent: float | Decimal | None
    spend_usd: float | Decimal | None
