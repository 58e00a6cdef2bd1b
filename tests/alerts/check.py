"""Checks what promtool does not: that each rule has tests, and that each query selects series that a server exports.

Usage: check.py METRICS, a file with the response of /metrics.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]
SELECTOR = re.compile(r"\b(leasehold_\w+)(?:\{([^}]*)\})?")
MATCHER = re.compile(r'(\w+)(=~|=)("(?:[^"\\]|\\.)*"),? *')
Series = list[tuple[str, dict[str, str]]]


def untested(alerts: list[str]) -> Iterator[str]:
    tests = yaml.safe_load((ROOT / "tests/alerts/rules.yml").read_text())["tests"]
    cases = [case for test in tests for case in test["alert_rule_test"]]
    tested = {(case["alertname"], bool(case.get("exp_alerts"))) for case in cases}
    for alert in alerts:
        for fires in (True, False):
            if (alert, fires) not in tested:
                yield f"{alert} has no test in which it {'fires' if fires else 'does not fire'}"
    # promtool passes a test that expects no alert from a rule that does not exist.
    yield from (f"{name} is tested, but is no rule" for name in {name for name, _ in tested} - set(alerts))


def stored(metrics: str, version: int) -> Series:
    """The series as this version of Prometheus stores them."""
    series = []
    for name, text in re.findall(r"(?m)^(\w+)(?:\{(.*)\})? ", metrics):
        labels = {label: json.loads(value) for label, _, value in MATCHER.findall(text)}
        if version == 3 and labels.get("le", "").isdigit():
            labels["le"] += ".0"
        series.append((name, labels))
    return series


def unmatched(query: str, series: Series) -> Iterator[str]:
    for name, matchers in SELECTOR.findall(query):
        found = [labels for other, labels in series if other == name]
        if not found or MATCHER.sub("", matchers):
            yield f"{name}{{{matchers}}} is not exported, or has a matcher other than = and =~"
        for label, operator, quoted in MATCHER.findall(matchers):
            value = json.loads(quoted)
            # A misspelt alternative would hide behind the others.
            for pattern in value.split("|") if operator == "=~" else [re.escape(value)]:
                if not any(re.fullmatch(pattern, labels.get(label, "")) for labels in found):
                    yield f"no series of {name} has a {label} that matches {pattern}"


def main() -> None:
    metrics = Path(sys.argv[1]).read_text()
    groups = yaml.safe_load((ROOT / "contrib/alerts.yml").read_text())["groups"]
    rules = [rule for group in groups for rule in group["rules"]]
    panels = json.loads((ROOT / "contrib/grafana.json").read_text())["panels"]
    queries = [it["expr"] for it in rules + [target for panel in panels for target in panel["targets"]]]
    problems = list(untested([rule["alert"] for rule in rules]))
    for version in (2, 3):
        series = stored(metrics, version)
        problems += [f"Prometheus {version}: {it}" for query in queries for it in unmatched(query, series)]
    if problems:
        sys.exit("\n".join(problems))
    print(f"{len(rules)} rules are tested, and {len(queries)} queries select exported series")


if __name__ == "__main__":
    main()
