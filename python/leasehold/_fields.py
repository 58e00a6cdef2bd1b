"""Converts Python values to the JSON of the HTTP API.

The server knows the fields of a task and validates them. Values are converted by their type, so a new field needs no
change here, only its type in _options.py.
"""

from __future__ import annotations

import csv
import json
import math
import os
from collections.abc import Iterable, Mapping
from collections.abc import Set as AbstractSet
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from itertools import islice
from numbers import Integral, Real
from signal import Signals
from typing import Any

# A process receives these as strings, so numbers are formatted. Everywhere else a number stays a number.
COMMAND_LINES = ("command", "retry_command", "setup", "check", "flags")
# A path here would be sent as its name, where the caller expects its contents.
CONTENTS = ("stdin", "prompt", "text")

BYTES = (bytes, bytearray, memoryview)
MAX_BATCH_TASKS = 100_000
MILLISECOND = timedelta(milliseconds=1)


def encode(fields: Mapping[str, object]) -> dict[str, Any]:
    """Returns a request body. Raises TypeError or ValueError, with the name of the field, for a value that has no JSON."""
    directory = str(_json("cwd", fields.get("cwd")) or ".")
    return {name: _field(name, value, directory) for name, value in fields.items()}


def parameters(each: Any) -> object:
    """Returns the ``each`` of a batch: a grid or rows, with values as text."""
    if isinstance(each, Mapping):
        return {name: _column(f"each[{name!r}]", values) for name, values in each.items()}
    if not _is_list(each):
        raise _wrong_type("each", each, "a dict of iterables or an iterable of dicts")
    is_csv = isinstance(each, csv.DictReader)
    rows = [_cells(f"each[{index}]", row) for index, row in enumerate(_bounded("each", each))]
    # A header that ends in a comma has a column without a name.
    if all(_is_blank(row.get("")) for row in rows):
        for row in rows:
            row.pop("", None)
    encoded = []
    for index, row in enumerate(rows):
        # Spreadsheets save an empty row as a line of commas.
        if is_csv and all(map(_is_blank, row.values())):
            continue
        # `csv.DictReader` gives missing cells the value None.
        if is_csv and None in row.values():
            raise ValueError(f"each[{index}] has fewer cells than the header")
        encoded.append({name: _value(f"each[{index}][{name!r}]", value) for name, value in row.items()})
    return encoded


def task_id(task: object) -> str:
    """Returns the id of a task or a batch that the queue has returned, or the given id or name."""
    if isinstance(task, str):
        return task
    if isinstance(task, Mapping) and _is_task(task):
        return str(task["id"])
    raise _wrong_type("task", task, "a task, its id or its name")


def task_ids(tasks: Any) -> list[str] | None:
    """Returns the ids or names in an iterable of tasks, or None for anything else."""
    return [task_id(task) for task in tasks] if _is_list(tasks) else None


def moment(time: object) -> object:
    """Returns a time or a duration for a field that takes only text. A number is in seconds, or a Unix timestamp from 1e9 on."""
    if isinstance(time, (int, float, Decimal)) and 0 <= time < 1e9:
        # As text, 10.25 could also be a time of day.
        time = timedelta(seconds=float(time))
    if isinstance(time, timedelta):
        return f"{time.total_seconds():f}s"
    return str(time) if isinstance(time, (int, float, Decimal)) else time


def is_past(time: object) -> bool:
    """Whether a datetime, its ISO 8601 text or a Unix timestamp is before now."""
    if isinstance(time, str):
        with suppress(ValueError):
            time = datetime.fromisoformat(time.replace("Z", "+00:00")) if "-" in time else time
    if isinstance(time, datetime):
        return time.timestamp() < datetime.now().timestamp()
    return isinstance(time, (int, float)) and 1e9 <= time < datetime.now().timestamp()


def _field(name: str, value: object, directory: str) -> object:
    if value is None:
        return None
    if name in COMMAND_LINES:
        return _command_line(name, value, directory)
    if name in CONTENTS and isinstance(value, os.PathLike):
        raise TypeError(f"{name} must be a str, not a path; pass the contents, as in path.read_text()")
    if name == "env" and isinstance(value, Mapping):
        return {key: _argument(f"env[{key!r}]", item) for key, item in value.items()}
    if _is_list(value):
        return [_option(f"{name}[{index}]", item) for index, item in enumerate(_ordered(value))]
    return _option(name, value)


def _command_line(name: str, value: Any, directory: str) -> str | list[str]:
    if isinstance(value, str):
        return value
    if isinstance(value, os.PathLike):
        # As a string, a shell would split it at spaces.
        value = [value]
    if not _is_list(value) or isinstance(value, AbstractSet):
        raise _wrong_type(name, value, "a str, a path or a sequence of arguments")
    items = list(value)
    if name != "flags" and items and isinstance(items[0], os.PathLike):
        # pathlib drops a leading `./`, and then a program of the same name in PATH would run.
        program = os.fsdecode(items[0])
        if "/" not in program and os.path.isfile(os.path.join(directory, program)):
            items[0] = f"./{program}"
    return [_argument(f"{name}[{index}]", item) for index, item in enumerate(items)]


def _argument(name: str, value: object) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, bool) or not isinstance(value, (Real, Decimal)):
        raise _wrong_type(name, value, "a str, a path or a number")
    return str(int(value) if isinstance(value, Integral) else value)


def _value(name: str, value: object) -> str:
    """Reads a value as the command line reads a JSON row: None is empty, and a bool is ``true`` or ``false``.

    A dict or a list becomes JSON, from which a placeholder such as ``{author.login}`` takes a field.
    """
    if value is None:
        return ""
    if not isinstance(value, (bool, dict, list, tuple)):
        return _argument(name, value)
    return json.dumps(
        value, ensure_ascii=False, separators=(",", ":"), default=lambda item: _argument(name, item)
    )


def _column(name: str, values: object) -> list[str]:
    if not _is_list(values):
        raise _wrong_type(name, values, "a list, a range or another iterable of values")
    return [_value(f"{name}[{index}]", value) for index, value in enumerate(_bounded(name, values))]


def _cells(name: str, row: object) -> dict[Any, object]:
    """Returns a row without a byte order mark, and without the empty cells after a comma at the end of its line."""
    if not isinstance(row, Mapping):
        raise _wrong_type(name, row, "a dict")
    cells = {
        column.removeprefix("\ufeff") if isinstance(column, str) else column: value
        for column, value in row.items()
    }
    # `csv.DictReader` puts surplus cells under the key None.
    if not _is_blank(cells.pop(None, None)):
        raise ValueError(f"{name} has more cells than the header")
    return cells


def _is_blank(cells: object) -> bool:
    if isinstance(cells, list):
        return all(map(_is_blank, cells))
    return cells is None or isinstance(cells, str) and not cells.strip()


def _bounded(name: str, items: Any) -> list[object]:
    """Stops reading an iterable that is too long, since it may never end."""
    first = list(islice(_ordered(items) if isinstance(items, AbstractSet) else items, MAX_BATCH_TASKS + 1))
    if len(first) > MAX_BATCH_TASKS:
        raise ValueError(f"{name} must have at most {MAX_BATCH_TASKS} items; split the batch into several")
    return first


def _option(name: str, value: object) -> object:
    """Converts the value of a field, or an item of its list."""
    if isinstance(value, Mapping) and _is_task(value):
        return task_id(value)
    if isinstance(value, Signals):
        # Its number would be read as an exit code.
        return value.name
    if isinstance(value, timedelta):
        # With a unit, since a field that takes a time or a duration rejects a bare number.
        if value < timedelta(0):
            raise ValueError(f"{name} must not be a negative duration")
        millis = -(-value // MILLISECOND)
        return f"{millis}ms" if millis % 1000 else f"{millis // 1000}s"
    return _json(name, value)


def _json(name: str, value: object) -> object:
    if value is None or isinstance(value, (str, bool)):
        return value
    if isinstance(value, os.PathLike):
        return os.fsdecode(value)
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, datetime):
        # A naive datetime is in the time zone of this program, which the server may not share.
        return value.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
    if isinstance(value, Integral):
        return int(value)
    if isinstance(value, (Real, Decimal)):
        if not math.isfinite(value):
            raise ValueError(f"{name} must be a finite number, not {value}")
        return float(value)
    if isinstance(value, Mapping):
        return {key: _json(f"{name}[{key!r}]", item) for key, item in value.items()}
    if _is_list(value):
        return [_json(f"{name}[{index}]", item) for index, item in enumerate(_ordered(value))]
    raise _wrong_type(name, value, "a JSON value, a path, a timedelta or a datetime")


def _is_task(value: Mapping[Any, object]) -> bool:
    return {"id", "status"} <= value.keys() and ("short_id" in value or "is_batch" in value)


def _is_list(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, (str, Mapping, os.PathLike, *BYTES))


def _ordered(items: Any) -> Iterable[object]:
    """Sorts a set, so that a repeated submit with the same key sends the same task."""
    return sorted(items, key=str) if isinstance(items, AbstractSet) else list(items)


def _wrong_type(name: str, value: object, expected: str) -> TypeError:
    # The value is left out, since it may be a secret.
    given = "None" if value is None else type(value).__name__
    advice = "; decode it first" if isinstance(value, BYTES) else ""
    return TypeError(f"{name} must be {expected}, not {given}{advice}")
