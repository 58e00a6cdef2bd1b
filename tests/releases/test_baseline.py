"""Each difference from the documented interface of the baseline has an upgrade step, and no migration has changed."""

import json
import os
import unittest

import interface
import manual
import observe
import rust_api
import scripts
from changelog import missing_steps
from home import BASELINE, ROOT, Home
from record import MIGRATIONS, checksums

PROGRAM = os.environ["LEASEHOLD"]


def baseline(name):
    text = (BASELINE / name).read_text()
    return json.loads(text) if name.endswith(".json") else text.strip()


class BaselineTest(unittest.TestCase):
    def assert_have_steps(self, differences):
        if advice := missing_steps(differences, (ROOT / "CHANGELOG.md").read_text(), baseline("version")):
            self.fail(advice)

    def test_verbs_and_flags(self):
        with Home(PROGRAM) as home:
            lines = baseline("interface.txt").splitlines()
            self.assert_have_steps(found for line in lines for found in interface.refused(home, line))

    def test_fields_variables_routes_and_tools(self):
        with Home(PROGRAM) as home:
            current = interface.documents(home)
        found = list(interface.lost_fields(baseline("fields.json"), current.pop("fields.json")))
        for name, document in current.items():
            found += interface.schema_differences(name, baseline(name), document)
        self.assert_have_steps(found)

    def test_what_scripts_get(self):
        self.assert_have_steps(observe.step_differences(baseline("behaviour.json"), scripts.observe(PROGRAM)))

    def test_the_rust_api(self):
        self.assert_have_steps(rust_api.api_differences(baseline("api.rs"), manual.compiler_flags()))

    def test_examples(self):
        # The Rust tests and `.ci/embedding` build and run the Rust examples that the checkout still has.
        tested = {text for name, text in manual.examples().items() if not name.endswith(".py")}
        files = [file for file in sorted((BASELINE / "examples").iterdir()) if file.read_text() not in tested]
        self.assertTrue(files)
        self.assert_have_steps(found for file in files for found in manual.failures(PROGRAM, file))

    def test_migrations(self):
        current = checksums()
        changed = [name for name, landed in json.loads(MIGRATIONS.read_text()).items() if current.get(name) != landed]
        self.assertFalse(changed, "stores have applied these migrations; restore them, and add a new one")
