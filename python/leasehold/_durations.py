"""Reads the durations that this package measures itself, such as the timeout of a wait.

The server reads those of a task, in domain/text/notation/duration.rs. A test checks that both agree.
"""

from __future__ import annotations

import math
import re
from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from numbers import Real

UNITS = {
    spelling: length
    for length, spellings in [
        (0.001, "ms msec msecs millisecond milliseconds"),
        (1, "s sec secs second seconds"),
        (60, "m min mins minute minutes"),
        (3600, "h hr hrs hour hours"),
        (86400, "d day days"),
        (604800, "w wk wks week weeks"),
    ]
    for spelling in spellings.split()
}
# A comma before three digits could also separate thousands.
TERM = r"(\d+(?:\.\d*|,(?!\d{3}(?!\d))\d+)?|\.\d+) *([a-z]+)"


def seconds(name: str, duration: object) -> float:
    """Returns a duration in seconds. An error names the argument."""
    if isinstance(duration, timedelta):
        return duration.total_seconds()
    if isinstance(duration, (Real, Decimal)):
        if math.isnan(duration):
            raise ValueError(f"{name} must be a duration, not NaN")
        return float(duration)
    if not isinstance(duration, str):
        raise TypeError(f"{name} must be a number, a str or a timedelta, not {type(duration).__name__}")
    length = _parse(duration.strip().removeprefix("+"))
    if length is None:
        raise ValueError(f"{name} must be a duration such as 30s, 5m or 1h30m, not {duration!r}")
    return length


def _parse(text: str) -> float | None:
    with suppress(ValueError):
        return float(text) if 0 <= float(text) < math.inf else None
    # M alone could mean minutes or months.
    if re.fullmatch(r"[\d.]+ *M", text):
        return None
    text = text.lower()
    text = re.sub(r"^p([\d.,wd]*)(?:t([\d.,hms]+))?$", r"\1\2", text)  # ISO 8601
    text = re.sub(r"(\d+):(\d\d):(\d\d(?:\.\d+)?)$", r"\1h\2m\3s", text)
    words = ("1" if word in ("a", "an") else word.rstrip(",") for word in text.split() if word != "and")
    text = " ".join(words)
    terms = re.findall(TERM, text)
    if not terms or re.sub(TERM, "", text).strip() or any(unit not in UNITS for _, unit in terms):
        return None
    return sum(float(number.replace(",", ".")) * UNITS[unit] for number, unit in terms)
