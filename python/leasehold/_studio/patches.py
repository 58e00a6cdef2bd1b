"""Checks and replaces the internals of lionagi by name."""

from __future__ import annotations

import inspect
import pkgutil
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any

DB = "lionagi.state.db:StateDB."


@dataclass(frozen=True, eq=False)
class Part:
    """What one feature needs of lionagi. Parameters after `*` are passed by keyword."""

    # The warning if it is missing.
    without: str
    # These must have exactly the listed parameters, since we would ignore a new one.
    replaces: dict[str, str]
    # These must accept the listed parameters. With None, the name only has to exist.
    uses: dict[str, str | None]

    def problem(self) -> str | None:
        for name, parameters in {**self.replaces, **self.uses}.items():
            try:
                found = pkgutil.resolve_name(name)
            except (ImportError, AttributeError):
                return f"{name} is missing"
            if parameters is not None and not _fits(found, parameters, is_exact=name in self.replaces):
                return f"the signature of {name} has changed"
        return None


def _fits(function: Any, parameters: str, *, is_exact: bool) -> bool:
    positional, _, keywords = (names.split() for names in parameters.partition("*"))
    try:
        signature = inspect.signature(function)
        signature.bind(*positional, **dict.fromkeys(keywords))
    except (TypeError, ValueError):
        return False
    names = list(signature.parameters)
    return names[: len(positional)] == positional and not (
        is_exact and set(names) != {*positional, *keywords}
    )


class Patches(ExitStack):
    """As a context manager, it undoes its patches."""

    def set(self, name: str, value: Any) -> None:
        path, _, attribute = name.replace(":", ":.").rpartition(".")
        owner = pkgutil.resolve_name(path.replace(":.", ":"))
        self.callback(setattr, owner, attribute, getattr(owner, attribute))
        setattr(owner, attribute, value)

    def wrap(self, name: str) -> Callable[[Callable[..., Any]], None]:
        """The decorated function gets the original as its first argument."""
        original = pkgutil.resolve_name(name)
        return lambda wrapper: self.set(name, lambda *args, **options: wrapper(original, *args, **options))
