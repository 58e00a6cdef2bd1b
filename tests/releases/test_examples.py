"""The Rust and Python examples of recorded releases work unchanged."""

import json
import os
import subprocess
import textwrap
import unittest
from pathlib import Path
from urllib.request import Request

from home import RECORDED, ROOT, Home, until
from interface import http_json

CRATES = {"leasehold", "actix_web", "serde_json", "tempfile", "tokio", "tokio_util"}


def compiler_flags():
    """Links against the build of the tests. A package of its own would compile the library again."""
    flags = ["--edition", "2024"]
    for message in map(json.loads, Path(os.environ["ARTIFACTS"]).read_text().splitlines()):
        flags += [f"-L{path}" for path in message.get("linked_paths", [])]
        for file in message.get("filenames", []):
            if file.endswith((".rlib", ".so")):
                flags.append(f"-Ldependency={Path(file).parent}")
            if file.endswith((".rlib", ".rmeta")) and message["target"]["name"] in CRATES:
                flags.append(f"--extern={message['target']['name']}={file}")
    return flags


class ExamplesTest(unittest.TestCase):
    def each(self, suffix, check):
        files = sorted(RECORDED.glob(f"*/examples/*.{suffix}"))
        self.assertTrue(files)
        for file in files:
            with self.subTest(file), Home(os.environ["LEASEHOLD"]) as home:
                check(file, home)

    def succeeds(self, home, *command):
        done = home.execute(*command)
        self.assertEqual(done.returncode, 0, done)
        self.assertNotRegex(done.stdout, "failed(?!': 0)")

    def test_rust_programs(self):
        def check(file, home):
            program = home.path / "example"
            subprocess.check_call(["rustc", *compiler_flags(), file, "-o", program])
            if file.stem != "http_server":
                self.succeeds(home, program)
                return
            url = home.spawn(program, "0", home.store, "true").stdout.readline().split()[-1]
            body = b'{"action_kind": "command", "args": {"action_command": "true"}}'
            task = http_json(Request(f"{url}/tasks", body, {"Content-Type": "application/json"}))
            until(lambda: http_json(f"{url}/tasks/{task['id']}")["status"] == "completed")

        self.each("rs", check)

    def test_rust_snippets(self):
        def check(file, home):
            output = subprocess.check_output(["rustdoc", "--test", *compiler_flags(), file], cwd=home.path)
            self.assertIn(b"1 passed", output)

        self.each("md", check)

    def test_python_programs(self):
        def check(file, home):
            # Outside its environment, where the module would find the program of an installed wheel.
            [packages] = Path(os.environ["LEASEHOLD_LIONAGI_VENV"]).glob("lib/*/site-packages")
            home.env["PYTHONPATH"] = f"{ROOT}/python:{packages}"
            home.callback(home.execute, "leasehold", "stop", "--now")
            code = file.read_text()
            if "import " not in code:
                # A snippet that continues its page, where a queue is open.
                (home.path / "bin/python").symlink_to("/bin/true")
                opening = 'import leasehold\nwith leasehold.worker("--allow-command=python") as queue:\n'
                code = opening + textwrap.indent(code, "    ")
            self.succeeds(home, Path(os.environ["LEASEHOLD_LIONAGI_PYTHON"]).resolve(), "-Bc", code)

        self.each("py", check)
