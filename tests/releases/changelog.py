"""Decides whether CHANGELOG.md has an upgrade step for a difference from the baseline."""

import re
from collections.abc import Iterable
from typing import NamedTuple


class Difference(NamedTuple):
    # What users call the thing that has changed. A step must have one of these.
    names: list[str]
    detail: str


def numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def named_in_steps(changelog: str, baseline: str) -> set[str]:
    """Returns the texts in backticks under "Upgrade steps", in the versions after `baseline`."""
    named = set()
    for version, section in re.findall(r"(?ms)^## (\d+\.\d+\.\d+)\b(.*?)(?=^## |\Z)", changelog):
        if numbers(version) > numbers(baseline):
            for steps in re.findall(r"(?ms)^### Upgrade steps\n(.*?)(?=^### |\Z)", section):
                prose = re.sub(r"(?ms)^ *```.*?^ *```", "", steps)
                named |= {" ".join(text.split()) for text in re.findall(r"`([^`]+)`", prose)}
    return named


def is_named(name: str, named: set[str]) -> bool:
    """A name may be qualified, as in `data.task_id`, `Queue::submit()` or `prune --history`."""
    return any(re.search(rf"(^|[ .:$]){re.escape(name)}(\(\))?$", text) for text in named)


def missing_steps(differences: Iterable[Difference], changelog: str, baseline: str) -> str:
    """Says what to write for the differences that have no step. Empty if all have one."""
    named = named_in_steps(changelog, baseline)
    details: dict[str, list[str]] = {}
    for names, detail in differences:
        if not any(is_named(name, named) for name in names):
            details.setdefault(" or ".join(f"`{name}`" for name in names), []).append(detail)
    if not details:
        return ""
    lines = [
        f"The interface differs from that of {baseline}. Undo each change that users do not gain from. For the others,",
        f'add a step to CHANGELOG.md, under "### Upgrade steps" in a version after {baseline}, with the name in backticks:',
    ]
    for names, found in details.items():
        lines += ["", f"* If a program uses {names}, … instead."]
        lines += [f"    {detail}" for detail in found[:5]]
        if len(found) > 5:
            lines.append(f"    and {len(found) - 5} more")
    return "\n".join(lines)
