"""Each rule fires when it is broken, and a skip fails with CI=true."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rules import FORMATS, PATTERNS, violations

OPS = "src/store/ops/leases.rs"
BROKEN = [
    ("Diesel", "src/cli/a.rs", "use diesel::prelude::*;"),
    ("prelude", OPS, "use diesel::prelude::*;"),
    ("Queue", "src/server/a.rs", "use leasehold::store::{Run, ops};"),
    ("Queue", "src/cli/commands/a.rs", "queue\n    .read(query)"),
    ("commands", "src/cli/args/a.rs", "use crate::cli::commands::add;"),
    ("actix", OPS, "actix::spawn(work);"),
    ("HTTP", OPS, "use ureq::Agent;"),
    ("unsafe", OPS, "unsafe { exit() }"),
    ("/proc", "src/process/peer.rs", 'read(format!("/proc/{pid}/stat"))'),
    ("C library", "src/cli/a.rs", "libc::SIGTERM"),
    ("system", OPS, '#[cfg(target_os = "macos")]'),
    ("status", OPS, "update(schedule_runs::table).set(schedule_runs::status.eq(to))"),
    ("status", OPS, "update(dsl::schedule_runs.filter(dsl::id.eq(id))).set(dsl::status.eq(to))"),
    ("status", OPS, "let new = (status\n.eq(to), at); diesel::update(row).set(new)"),
    ("status", OPS, "insert.on_conflict(id).do_update().set(dsl::status.eq(to))"),
    ("status", OPS, "UPDATE dispatch_outbox\nSET attempt = 1, status = 'pending'"),
    ("status", OPS, "#[derive(AsChangeset)]\n#[diesel(table_name = schedule_runs)]"),
    ("lint", OPS, "#[allow(dead_code)]"),
    ("lint", OPS, "#[cfg_attr(test, allow(dead_code))]"),
    ("panic", OPS, "#[expect(clippy::unwrap_used)]"),
    ("fsync", OPS, "file.sync_all()?"),
    ("debug", OPS, "debug_assert!(is_sorted)"),
    ("typed", OPS, 'if ending.reason.summary.starts_with("exit code") {'),
    ("typed", OPS, 'error.to_string().contains(&format!("limit {name} is full"))'),
    ("hidden", OPS, "#[doc(hidden)]\npub fn for_the_program() {}"),
    ("old name", OPS, "#[deprecated]"),
    ("done", OPS, "todo!()"),
    ("HTML", "src/server/pages/a.rs", "Html::from_already_escaped(name)"),
    ("HTML", "src/server/assets/script.js", "row.innerHTML = name"),
    ("skip", "tests/cli/a.rs", 'eprintln!("SKIPPED: hidden by the harness")'),
    ("machine", "docs/a.md", os.path.join("/home", "user")),
    ("closes no", "docs/a.md", "Text\nkey: value\n```\n```sh\nls\n```"),
    ("not closed", "contrib/README.md", "```sh\nls\n\nText\n```sh\nls\n```"),
    ("not closed", "README.md", "```sh\nls"),
    ("own line", "docs/a.md", "Run this: ```sh ls ``` and wait."),
    ("migrations", "migrations/sqlite/1_a/up.sql", ""),
    ("ARCHITECTURE", "ARCHITECTURE.md", "`gone.rs`"),
]


class RulesTest(unittest.TestCase):
    def test_each_rule_fires(self):
        fired = set()
        for word, name, text in BROKEN:
            with self.subTest(text[:200]):
                [(rule, _)] = violations({name: text})
                self.assertIn(word, rule)
                fired.add(rule)
        self.assertLessEqual({rule for rule, *_ in PATTERNS}, fired)

    def test_comparing_a_status_is_allowed(self):
        code = """update(row).filter(dsl::status.eq(Running.as_str())).set(dsl::leased_by.eq(to));
                  UPDATE schedule_runs SET leased_by = 'a' WHERE status = 'running'"""
        self.assertEqual(list(violations({OPS: code})), [])

    def test_import_cycles(self):
        files = {
            "src/lib.rs": "pub use a::One;",
            "src/a/mod.rs": "pub use one::One; struct Shared(two::Two);",
            "src/a/one.rs": "use super::{Shared, two::Two};",
            "src/a/two.rs": "",
            "src/a/three.rs": "use crate::b::B;",
            "src/b.rs": "",
        }
        for name, text, is_cycle in [
            ("a/two", "use super::one::One;", True),
            ("a/two", "use crate::{\n    a::{Shared, one::{self as first}},\n};", True),
            ("a/two", "fn f() { crate::One::new() }", True),
            ("b", "use crate::a::two::Two;", True),
            ("a/two", "use super::Shared;", False),
            ("a/two", 'f("super::One"); // super::One', False),
            ("a/two", "#[cfg(test)]\nmod tests {\n    use crate::One;\n}", False),
            ("b", "pub use crate::One;", False),
        ]:
            self.assertEqual(any(violations(files | {f"src/{name}.rs": text})), is_cycle, text)

    def test_a_new_format_needs_a_new_version(self):
        migrations = {f"migrations/{engine}/1-02_b/up.sql": "" for engine in ("sqlite", "postgres")}
        for row, version, is_broken in [
            ("| 4 | 0.10.0 | `02_b` |", "0.10.1", False),
            ("| 4 | 0.10.0 | `02_b` |", "0.9.0", True),
            ("| 4 | 0.9.0 | `02_b` |", "0.9.0", True),
            ("", "0.10.0", True),
        ]:
            files = {FORMATS: row, "Cargo.toml": f'version = "{version}"'}
            found = violations(migrations | files, history="+| 3 | 0.9.0 | `01_a` |")
            self.assertEqual(any(found), is_broken, (row, version))

    def test_the_page_with_the_formats_exists(self):
        """The rule about formats is silent without that page."""
        self.assertIn("## Store formats", (Path(__file__).parents[2] / FORMATS).read_text())

    def test_a_run_fails_unless_each_step_passes(self):
        with tempfile.TemporaryDirectory() as scratch:
            steps = shutil.copytree(Path(__file__).parents[1], Path(scratch, ".ci"))
            for step in steps.iterdir():
                if step.is_file() and step.name != "run":
                    step.write_text("#!/bin/sh\n")
            for script, code in (("true", 0), ("false", 1), ("kill -9 $PPID", 1)):
                (steps / "tests").write_text(f"#!/bin/sh\n{script}\n")
                done = subprocess.run(
                    [steps / "run"], env={"PATH": os.defpath}, capture_output=True, check=False
                )
                self.assertEqual(done.returncode, code, done)

    def test_a_skip_is_listed_and_fails_in_ci(self):
        with tempfile.TemporaryDirectory() as scratch:
            cargo, listed = Path(scratch, "cargo"), Path(scratch, "skips")
            cargo.write_text("#!/bin/sh\necho 'test a ... SKIPPED: no disk' >&2\n")
            cargo.chmod(0o755)
            env = {"PATH": f"{scratch}:{os.defpath}", "CARGO_TARGET_DIR": scratch, "CI_SKIPS": listed}
            for call in ("cargo_test", "skip_rest no disk"):
                for ci, code in (("", 0), ("true", 1)):
                    step = ["bash", "-c", f'source "$0"; {call}', Path(__file__).with_name("common.sh")]
                    done = subprocess.run(step, env=env | {"CI": ci}, capture_output=True, check=False)
                    self.assertEqual((done.returncode, listed.read_text()), (code, "!! SKIPPED: no disk\n"))
                    listed.unlink()
