"""Every released Rust path still exists, and no documented struct or enum has grown."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from home import RECORDED
from rust_api import generate
from test_examples import compiler_flags

LIBRARY = """
pub struct Frozen { pub a: u8, /*frozen*/ }
#[non_exhaustive] pub struct Open { pub b: u8, /*open*/ }
pub enum Choice { One { c: u8, /*field*/ }, Two(u8), /*variant*/ }
impl Frozen { pub fn method(_: impl Into<u8>) {} }
#[doc(hidden)] pub mod hidden { pub use crate::private::*; }
mod private { pub fn function() {} pub struct Inner { pub d: u8, /*inner*/ } }
"""
# A generic method was found, but the check does not choose its types.
AMBIGUOUS = {"E0034", "E0282", "E0283", "E0284", "E0790"}


def errors(file, flags):
    # Separately, since the compiler omits its later checks after any error.
    return compile_errors(file, flags) or compile_errors(file, [*flags, "--cfg=members"], AMBIGUOUS)


def compile_errors(file, flags, ignored=()):
    with tempfile.TemporaryDirectory() as out:
        command = ["rustc", "--emit=metadata", "--error-format=json", "--crate-type=lib", "--out-dir", out]
        done = subprocess.run([*command, *flags, file], capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done
    return "".join(
        message["rendered"]
        for message in map(json.loads, done.stderr.splitlines())
        if message["level"] == "error"
        and (message["code"] or {}).get("code") not in ignored
        and not message["message"].startswith("aborting due to")
    )


class RustApiTest(unittest.TestCase):
    def test_released_paths_and_patterns_compile(self):
        files = sorted(RECORDED.glob("*/api.rs"))
        self.assertTrue(files)
        for file in files:
            if found := errors(file, compiler_flags()):
                self.fail(
                    f"this breaks programs of {file.parent.name}; see Rules in CONTRIBUTING.md\n{found}"
                )

    def test_the_check_finds_breaks_and_accepts_additions(self):
        with tempfile.TemporaryDirectory() as directory:
            library, check = Path(directory, "leasehold.rs"), Path(directory, "api.rs")
            build = [
                "--edition=2024",
                "--crate-type=lib",
                "--cap-lints=allow",
                "--out-dir",
                directory,
                library,
            ]
            library.write_text(LIBRARY)
            unstable = ["-Zunstable-options", "--output-format=json", "--document-hidden-items"]
            subprocess.check_call(["rustdoc", *build, *unstable], env=os.environ | {"RUSTC_BOOTSTRAP": "1"})
            check.write_text(generate(json.loads(library.with_suffix(".json").read_text())))
            for old, new, is_break in [
                ("/*open*/", "pub more: u8", False),
                ("/*inner*/", "pub more: u8", False),
                ("/*frozen*/", "#[doc(hidden)] pub more: u8", True),
                ("/*frozen*/", "private: u8", True),
                ("/*field*/", "more: u8", True),
                ("/*variant*/", "Three", True),
                ("pub b", "b", True),
                ("pub d", "pub renamed", True),
                ("method", "renamed", True),
                ("pub fn method", "pub(crate) fn method", True),
                ("function", "renamed", True),
            ]:
                library.write_text(LIBRARY.replace(old, new))
                subprocess.check_call(["rustc", *build])
                found = errors(check, ["--edition=2024", f"--extern=leasehold={directory}/libleasehold.rlib"])
                self.assertEqual(bool(found), is_break, (old, new, found))
