"""The checks of test_baseline.py find breaks, accept additions, and accept a break only with its upgrade step."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import manual
from changelog import Difference, missing_steps
from home import Home
from interface import lost_fields, refused, schema_differences
from observe import names_in, step_differences
from rust_api import UNSTABLE, api_differences, generate

PROGRAM = os.environ["LEASEHOLD"]
LIBRARY = """
pub struct Closed { pub a: u8, /*closed*/ }
#[non_exhaustive] pub struct Open { pub b: u8, #[doc(hidden)] pub secret: u8, /*open*/ }
pub enum Choice { One { c: u8 }, Two(u8), /*variant*/ }
pub enum Wide { Three { d: u8, /*field*/ } }
impl Closed { pub fn method(_: impl Into<u8>) {} #[doc(hidden)] pub fn unlisted() {} }
#[doc(hidden)] pub mod hidden { pub fn inner() {} pub fn exported() {} }
pub use hidden::exported;
#[deprecated] pub fn outdated() {}
"""
BUILD = ["--edition=2024", "--crate-type=lib", "--cap-lints=allow"]


def names(differences):
    return {" or ".join(found.names) for found in differences}


class GateTest(unittest.TestCase):
    def test_only_a_step_of_a_later_version_that_names_the_change_counts(self):
        gone = [Difference(["run_id"], "events has lost run_id")]
        steps = "## 0.12.0 (unreleased)\n### Upgrade steps\n"
        for changelog, passes in [
            (f"{steps}* Read `task_id` instead of `run_id`.\n## 0.11.0 (2027-01-08)\n", True),
            (f"## 0.13.0 (unreleased)\n{steps}* Read `task_id`,\n  not `data.run_id`.\n", True),
            (f"{steps}* Read `task_id` instead of run_id.\n", False),
            (f"{steps}* Do not read `dry_run_id` or `run_ids`.\n", False),
            (f"{steps}* Restart.\n### Fixed\n* `run_id`\n", False),
            ("## 0.12.0 (unreleased)\n* `run_id` is gone.\n### Upgrade steps\n* Restart.\n", False),
            (f"{steps}## 0.11.0 (2027-01-08)\n### Upgrade steps\n* `run_id`\n", False),
            ("## 0.9.0 (2027-01-03)\n### Upgrade steps\n* `run_id`\n", False),
        ]:
            self.assertEqual(missing_steps(gone, changelog, "0.11.0") == "", passes, changelog)
        advice = missing_steps(gone, "", "0.11.0")
        self.assertIn("events has lost run_id", advice)
        [step] = [line for line in advice.splitlines() if line.startswith("* ")]
        self.assertEqual(missing_steps(gone, steps + step, "0.11.0"), "")

    def test_verbs_and_flags(self):
        with Home(PROGRAM) as home:
            for line, expected in [
                ("leasehold add --name -n", set()),
                ("leasehold gone --json", {"gone"}),
                ("leasehold limit gone", {"limit gone"}),
                ("leasehold add --gone --name", {"--gone"}),
                ("leasehold log -Z", {"-Z"}),
            ]:
                self.assertEqual(names(refused(home, line)), expected, line)

    def test_fields(self):
        old = {"show": ["id", "work", "work.state", "batch", "batch.name"]}
        self.assertEqual(names(lost_fields(old, {"show": ["id", "batch", "new"]})), {"work", "name"})

    def test_schemas(self):
        def tools(schema):
            return {"tools": [{"name": "run", "description": str(schema), "inputSchema": schema}]}

        def routes(*parameters):
            return {"paths": {"/tasks": {"get": {"parameters": list(parameters)}}}}

        schema = {"properties": {"title": {"type": "string", "enum": ["a"]}}}
        limit = {"name": "limit", "required": False}
        for old, new, expected in [
            (tools(schema), {"tools": []}, {"run"}),
            (tools(schema), tools({}), {"title"}),
            (tools(schema), tools({"properties": {"title": {"type": "integer", "enum": ["a"]}}}), {"title"}),
            (tools(schema), tools({"properties": {"title": {"type": "string", "enum": ["b"]}}}), {"a"}),
            (tools(schema), tools(schema | {"required": ["title"]}), {"title"}),
            (tools(schema | {"required": ["title"]}), tools(schema), set()),
            (tools({"properties": {"title": {}}}), tools(schema), set()),
            (tools(schema), tools({"$ref": "#/$defs/moved", "$defs": {"moved": schema}}), set()),
            (routes(limit), {"paths": {}}, {"/tasks"}),
            (routes(limit), routes(), {"limit"}),
            (routes(limit), routes(limit | {"required": True}), {"limit"}),
            (routes(limit), routes({"name": "new"}, limit), set()),
            (routes(limit), routes({"name": "new", "required": True}, limit), {"new"}),
        ]:
            self.assertEqual(names(schema_differences("file", old, new)), expected, new)

    def test_what_scripts_get(self):
        self.assertEqual(names_in("leasehold show a --json | cut --fields 1"), ["show"])
        used = names_in("leasehold add --each n=1 -- probe --own")
        got = {"exit": 0, "json": {"a": [1], "b": True}, "tasks": [{"args": ["x"], "env": {"A": "1"}}]}
        old = {"step": {"names": used, "got": got}}
        for change, expected in [
            ({"json": {"a": [1], "b": True, "new": 1}}, set()),
            ({"tasks": [{"args": ["x"], "env": {"A": "1", "LEASEHOLD_NEW": "1"}}]}, set()),
            ({"json": {"a": [1, 2], "b": 1}}, {"a", "b"}),
            ({"json": {"a": [1]}}, {"b"}),
            ({"tasks": [{"args": ["y"], "env": {"B": "1"}}]}, {"--each", "A", "B"}),
            ({"exit": 1}, {"--each"}),
        ]:
            self.assertEqual(names(step_differences(old, {"step": {"got": got | change}})), expected, change)
        self.assertEqual(names(step_differences(old, {})), {"--each"})

    def test_the_rust_api(self):
        with tempfile.TemporaryDirectory() as directory:
            library = Path(directory, "leasehold.rs")
            library.write_text(LIBRARY)
            describe = ["rustdoc", *BUILD, *UNSTABLE, "--out-dir", directory, library]
            subprocess.check_call(describe, env=os.environ | {"RUSTC_BOOTSTRAP": "1"})
            check = generate(json.loads(library.with_suffix(".json").read_text()))

            def broken_by(replacements):
                code = LIBRARY
                for old, new in replacements.items():
                    self.assertIn(old, code)
                    code = code.replace(old, new)
                library.write_text(code)
                subprocess.check_call(["rustc", *BUILD, "--out-dir", directory, library])
                flags = ["--edition=2024", f"--extern=leasehold={directory}/libleasehold.rlib"]
                return names(api_differences(check, flags))

            undocumented = {name: f"new_{name}" for name in ("secret", "unlisted", "inner", "outdated")}
            self.assertEqual(broken_by(undocumented | {"/*open*/": "pub more: u8"}), set())
            # The compiler finds these in different passes.
            breaks = {"exported": "new", "method": "new", "pub b": "b", "/*variant*/": "More"}
            breaks |= {"/*closed*/": "private: u8", "/*field*/": "more: u8"}
            expected = {"exported", "Closed or method", "Open", "Choice", "Closed", "Wide"}
            self.assertEqual(broken_by(breaks), expected)

    def test_examples(self):
        for name, code, expected in [
            ("host.rs", "use leasehold::Gone;\nfn main() {}\n", "Gone"),
            ("guide_1.md", "```rust\nuse leasehold::Gone;\n```\n", "Gone"),
            ("guide_2.py", "import leasehold\nleasehold.gone()\n", "gone"),
            ("guide_3.py", "import leasehold\nprint('failed')\n", "guide_3.py"),
        ]:
            with tempfile.TemporaryDirectory() as directory:
                Path(directory, name).write_text(code)
                self.assertEqual(names(manual.failures(PROGRAM, Path(directory, name))), {expected})
