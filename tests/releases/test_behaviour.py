"""Scripts get what they got from each recorded release, except for the corrections in the upgrade guide."""

import fnmatch
import json
import os
import re
import unittest

from home import ROOT
from observe import differences
from record import BEHAVIOUR, version_of
from scripts import numbers, observe


def corrections(guide):
    """The patterns in the guide's comments, each with the newest release that it corrects."""
    found = set()
    for heading, text in re.findall(r"(?ms)^## From ([^\n]*)\n(.*?)(?=^## |\Z)", guide):
        for patterns in re.findall(r"(?s)<!-- corrects (.*?) -->", text):
            newest = max(re.findall(r"\d+\.\d+\.\d+", heading), key=numbers)
            found |= {(pattern, newest) for pattern in patterns.split()}
    return found


def complaints(recordings, current, guide):
    listed, used, steps = corrections(guide), set(), {}
    for version in sorted(recordings, key=numbers):
        steps |= recordings[version]
        for step, old in steps.items():
            for path, before, now in differences(old, current.get(step), step):
                excuses = {
                    (pattern, newest)
                    for pattern, newest in listed
                    if numbers(version) <= numbers(newest) and fnmatch.fnmatchcase(path, pattern)
                }
                used |= excuses
                if not excuses:
                    yield f"{path}: {version} gave {json.dumps(before):.200}, not {json.dumps(now):.200}"
    yield from (
        f"the guide corrects {pattern} of {newest}, which is unchanged" for pattern, newest in listed - used
    )


class BehaviourTest(unittest.TestCase):
    def test_scripts_get_the_same(self):
        recordings = {file.stem: json.loads(file.read_text()) for file in sorted(BEHAVIOUR.glob("*.json"))}
        current = observe(os.environ["LEASEHOLD"], ROOT / "python", version_of(ROOT))
        found = list(complaints(recordings, current, (ROOT / "docs/guides/upgrading.md").read_text()))
        found += [
            f"{step} is in no recording"
            for step in current
            if all(step not in it for it in recordings.values())
        ]
        self.assertFalse(found, "see tests/releases/README.md\n" + "\n".join(found))

    def test_every_difference_fails_unless_the_guide_lists_it_for_that_release(self):
        old = {"exit": 0, "json": {"a": [1], "b": True}, "tasks": [{"args": ["x"], "env": {"A": "1"}}]}
        guide = "## From 0.3.0 or 0.4.0\n* A step. <!-- corrects s.exit -->\n## From 0.2.0\n"
        for version, change, listed, count in [
            ("0.4.0", {}, "", 0),
            ("0.4.0", {"json": {"a": [1], "b": True, "new": 1}}, "", 0),
            ("0.4.0", {"tasks": [{"args": ["x"], "env": {"A": "1", "LEASEHOLD_NEW": "1"}}]}, "", 0),
            ("0.4.0", {"json": {"a": [1, 2], "b": 1}}, "", 2),
            ("0.4.0", {"json": {"a": [1]}}, "", 1),
            ("0.4.0", {"tasks": [{"args": ["y"], "env": {"B": "1"}}]}, "", 3),
            ("0.4.0", {"exit": 1}, "", 1),
            ("0.2.0", {"exit": 1}, guide, 0),
            ("0.4.0", {"exit": 1}, guide, 0),
            ("0.5.0", {"exit": 1}, guide, 2),
            ("0.4.0", {}, guide, 1),
        ]:
            found = list(complaints({version: {"s": old}}, {"s": old | change}, listed))
            self.assertEqual(len(found), count, (version, change, found))
        self.assertTrue(list(complaints({"0.4.0": {"s": old}}, {}, "")))
        inherited = {"0.4.0": {"s": old}, "0.5.0": {}}
        self.assertTrue(list(complaints(inherited, {"s": old | {"exit": 1}}, guide)))
