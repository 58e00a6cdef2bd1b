"""No verb, flag, field, route, tool or migration of a recorded release is gone or changed."""

import json
import os
import tempfile
import unittest
from pathlib import Path

from home import RECORDED, ROOT, Home
from interface import breaks, documents, refused, resolved
from record import checksums, record


class InterfaceTest(unittest.TestCase):
    def recorded(self, name):
        files = sorted(RECORDED.glob(f"*/{name}"))
        self.assertTrue(files, name)
        return files

    def test_verbs_and_flags(self):
        lines = {line for file in self.recorded("interface.txt") for line in file.read_text().splitlines()}
        flags = {}
        for line in lines:
            verb, *listed = line.split(" -")
            flags.setdefault(verb, set()).update(listed)
        lines = [" -".join([verb, *listed]) for verb, listed in flags.items()]
        with Home(os.environ["LEASEHOLD"]) as home:
            self.assertEqual([part for line in lines for part in refused(home, line)], [])
            for line in (
                "leasehold gone",
                "leasehold limit gone",
                "leasehold add --gone",
                "leasehold log -Z",
            ):
                self.assertEqual(list(refused(home, line)), [line])

    def test_fields_routes_tools_and_migrations(self):
        with Home(os.environ["LEASEHOLD"]) as home:
            current = documents(home) | {"migrations.json": checksums(ROOT)}
        for name, document in current.items():
            for file in self.recorded(name):
                with self.subTest(file):
                    old = resolved(json.loads(file.read_text()))
                    self.assertEqual(list(breaks(old, resolved(document))), [])

    def test_the_comparison_finds_breaks_and_accepts_additions(self):
        old = {"properties": {"title": {"type": "string", "enum": ["a"]}}}
        for new, is_break in [
            ({"properties": {}}, True),
            ({"properties": {"title": {"type": "integer", "enum": ["a"]}}}, True),
            ({"properties": {"title": {"type": "string", "enum": ["b"]}}}, True),
            (old | {"required": ["title"]}, True),
            ({"properties": {"title": {"type": "string", "enum": ["b", "a"]}, "more": {}}}, False),
            ({"$ref": "#/$defs/moved", "$defs": {"moved": old}}, False),
        ]:
            self.assertEqual(any(breaks(old, resolved(new), "inputSchema")), is_break, new)

    def test_this_release_can_be_recorded(self):
        with tempfile.TemporaryDirectory() as directory:
            record(os.environ["LEASEHOLD"], Path(directory))
            self.assertIn("leasehold limit set ", Path(directory, "interface.txt").read_text())
            for store in json.loads(Path(directory, "expected.json").read_text()).values():
                self.assertEqual(len({task["status"] for task in store["tasks"].values()}), 9)
