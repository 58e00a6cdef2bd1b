"""Scripts get what they got from each recorded release, unless that was a wrong result."""

import fnmatch
import json
import os
import re
import unittest

from corrections import CORRECTIONS, EARLIER_CHANGES, RULE_SINCE, Correction
from home import ROOT
from observe import differences
from record import BEHAVIOUR, version_of
from scripts import numbers, observe


def changes(recordings, current):
    """Yields each release with a path at which its scripts got something else, and both values."""
    steps = {}
    for version in sorted(recordings, key=numbers):
        steps |= recordings[version]
        for step, old in steps.items():
            for path, before, now in differences(old, current.get(step), step):
                yield version, path, before, now


def complaints(recordings, current, corrections, earlier_changes):
    patterns = {(release, pattern) for release, listed in earlier_changes.items() for pattern in listed}
    unused = patterns | {(it.release, path) for it in corrections for path in it.right}
    for version, path, before, now in changes(recordings, current):
        excuses = {(it.release, path) for it in corrections if path in it.right and it.right[path] == now}
        if numbers(version) < numbers(RULE_SINCE):
            excuses |= {(release, it) for release, it in patterns if fnmatch.fnmatchcase(path, it)}
        excuses = {(release, it) for release, it in excuses if numbers(version) <= numbers(release)}
        unused -= excuses
        if not excuses:
            yield f"{path}: {version} gave {json.dumps(before):.200}, not {json.dumps(now):.200}"
    yield from (f"{path} of {release} is listed, but no difference fits it" for release, path in unused)


def faults_of_guide(guide, corrections):
    """Each section is a version with only steps and corrected results, and the guide has each correction."""
    corrected = {}
    for heading, text in re.findall(r"(?ms)^## ([^\n]*)\n(.*?)(?=^## |\Z)", guide):
        if not re.fullmatch(r"From \d+\.\d+\.\d+", heading):
            yield f'"{heading}" must be "From X.Y.Z"'
        loose, *rest = re.split(r"(?m)^###+ (.*)\n", text)
        parts = dict(zip(rest[::2], rest[1::2], strict=True))
        if loose.strip() or parts.keys() - {"What to do", "Corrected results"}:
            yield f'"{heading}" may have only "What to do" and "Corrected results"'
        results = corrected[heading.removeprefix("From ")] = parts.get("Corrected results", "")
        for item in re.findall(r"(?m)^\* (.*(?:\n  .*)*)", results):
            if "Before," not in item:
                yield f'"{heading}" does not say what was wrong "Before," in "{item:.60}"'
    for it in corrections:
        if f"* {it.item}" not in corrected.get(it.release, ""):
            yield f'"From {it.release}" lacks the corrected result "{it.item}"'


class BehaviourTest(unittest.TestCase):
    def test_scripts_get_the_same(self):
        recordings = {file.stem: json.loads(file.read_text()) for file in sorted(BEHAVIOUR.glob("*.json"))}
        current = observe(os.environ["LEASEHOLD"], ROOT / "python", version_of(ROOT))
        found = list(complaints(recordings, current, CORRECTIONS, EARLIER_CHANGES))
        found += faults_of_guide((ROOT / "docs/guides/upgrading.md").read_text(), CORRECTIONS)
        found += [
            f"{step} is in no recording"
            for step in current
            if all(step not in it for it in recordings.values())
        ]
        self.assertFalse(found, "see tests/releases/README.md\n" + "\n".join(found))

    def test_every_difference_fails_unless_it_is_a_correction_of_that_release(self):
        old = {"exit": 0, "json": {"a": [1], "b": True}, "tasks": [{"args": ["x"], "env": {"A": "1"}}]}
        listed = [Correction("0.9.0", "It fails", {"s.exit": 1})]
        for version, change, corrections, count in [
            ("0.9.0", {}, [], 0),
            ("0.9.0", {"json": {"a": [1], "b": True, "new": 1}}, [], 0),
            ("0.9.0", {"tasks": [{"args": ["x"], "env": {"A": "1", "LEASEHOLD_NEW": "1"}}]}, [], 0),
            ("0.9.0", {"json": {"a": [1, 2], "b": 1}}, [], 2),
            ("0.9.0", {"json": {"a": [1]}}, [], 1),
            ("0.9.0", {"tasks": [{"args": ["y"], "env": {"B": "1"}}]}, [], 3),
            ("0.9.0", {"exit": 1}, [], 1),
            ("0.2.0", {"exit": 1}, listed, 0),
            ("0.9.0", {"exit": 1}, listed, 0),
            ("0.9.0", {"exit": 2}, listed, 2),
            ("0.10.0", {"exit": 1}, listed, 2),
            ("0.9.0", {}, listed, 1),
        ]:
            found = list(complaints({version: {"s": old}}, {"s": old | change}, corrections, {}))
            self.assertEqual(len(found), count, (version, change, found))
        self.assertTrue(list(complaints({"0.4.0": {"s": old}}, {}, [], {})))

    def test_a_pattern_excuses_only_releases_before_the_rule(self):
        old, new = {"s": {"exit": 0}}, {"s": {"exit": 1}}
        self.assertFalse(list(complaints({"0.8.0": old, "0.9.0": new}, new, [], {"0.8.0": ["s.*"]})))
        for release in ("0.8.0", "0.9.0"):
            self.assertTrue(list(complaints({"0.8.0": old, "0.9.0": {}}, new, [], {release: ["s.*"]})))

    def test_the_guide_lists_each_correction_and_no_other_change(self):
        listed = [Correction("0.9.0", "It fails", {})]
        good = (
            "## From 0.9.0\n### Corrected results\n* It fails.\n  Before, it passed.\n"
            "## From 0.8.0\n### What to do\n* Restart.\n"
        )
        for guide, count in [
            (good, 0),
            (good.replace("Corrected results", "What to do"), 1),
            (good.replace("Corrected results", "New behaviour"), 2),
            (good.replace("Before, it passed.", "That is new."), 1),
            (good.replace("### What to do\n", ""), 1),
            (good.replace("What to do", "Commands and output"), 1),
            (good.replace("0.8.0", "c796925"), 1),
            ("## From 0.10.0\n* It is different.\n" + good, 1),
        ]:
            self.assertEqual(len(list(faults_of_guide(guide, listed))), count, guide)
