"""Every released Rust path still exists, no documented struct or enum has grown, and new internals are not public."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from home import RECORDED, ROOT
from rust_api import UNSTABLE, description_of, generate, new_internals
from test_examples import compiler_flags

LIBRARY = """
pub struct Frozen { pub a: u8, /*frozen*/ }
#[non_exhaustive] pub struct Open { pub b: u8, /*open*/ }
pub enum Choice { One { c: u8, /*field*/ }, Two(u8), /*variant*/ }
impl Frozen { pub fn method(_: impl Into<u8>) {} }
#[doc(hidden)] pub mod hidden { pub use crate::private::*; }
#[doc(hidden)] pub mod internal { pub fn free() {} /*internal*/ }
mod private { pub fn function() {} pub struct Inner { pub d: u8, /*inner*/ } /*private*/ }
/*root*/
"""
BUILD = ["--edition=2024", "--crate-type=lib", "--cap-lints=allow"]
# A generic method was found, but the check does not choose its types.
AMBIGUOUS = {"E0034", "E0282", "E0283", "E0284", "E0790"}


def described(code):
    with tempfile.TemporaryDirectory() as directory:
        library = Path(directory, "leasehold.rs")
        library.write_text(code)
        command = ["rustdoc", *BUILD, *UNSTABLE, "--out-dir", directory, library]
        subprocess.check_call(command, env=os.environ | {"RUSTC_BOOTSTRAP": "1"})
        return json.loads(library.with_suffix(".json").read_text())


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

    def test_new_internals_are_in_their_module(self):
        released = "".join(file.read_text() for file in RECORDED.glob("*/api.rs"))
        found = list(new_internals(json.loads(description_of(ROOT).read_text()), released))
        self.assertFalse(found, "document these, or make them private, or export them only from src/internal.rs")

    def test_the_check_finds_new_internals(self):
        released = generate(described(LIBRARY))
        for old, new, found in [
            ("/*internal*/", "pub struct New;", []),
            ("/*root*/", "pub struct New; impl Open { pub fn new() {} }", []),
            ("/*private*/", "pub(crate) fn new() {}", []),
            ("/*private*/", "pub fn new() {}", ["hidden::new"]),
            ("/*private*/", "impl Inner { pub fn new() {} }", ["hidden::Inner::new"]),
            ("/*inner*/", "pub new: u8", ["hidden::Inner::new"]),
            ("/*root*/", "impl Open { #[doc(hidden)] pub fn new() {} }", ["Open::new"]),
        ]:
            paths = list(new_internals(described(LIBRARY.replace(old, new)), released))
            self.assertEqual(paths, [f"leasehold::{path}" for path in found], new)

    def test_the_check_finds_breaks_and_accepts_additions(self):
        with tempfile.TemporaryDirectory() as directory:
            library, check = Path(directory, "leasehold.rs"), Path(directory, "api.rs")
            check.write_text(generate(described(LIBRARY)))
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
                ("free", "renamed", False),
            ]:
                library.write_text(LIBRARY.replace(old, new))
                subprocess.check_call(["rustc", *BUILD, "--out-dir", directory, library])
                found = errors(check, ["--edition=2024", f"--extern=leasehold={directory}/libleasehold.rlib"])
                self.assertEqual(bool(found), is_break, (old, new, found))
