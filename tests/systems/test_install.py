"""contrib/install.sh, with releases in a directory and on a server on loopback."""

import os
import shutil
import subprocess
import tempfile
import threading
import unittest
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path

import mock_release

SCRIPT = Path(__file__).resolve().parents[2] / "contrib/install.sh"
TARGETS = {
    "Linux x86_64": "x86_64-unknown-linux-musl",
    "Linux aarch64": "aarch64-unknown-linux-musl",
    "Darwin arm64": "aarch64-apple-darwin",
    "Darwin x86_64": "x86_64-apple-darwin",
}
BASIC_TOOLS = "cat chmod cp cut grep gzip mkdir mktemp mv rm tar tr wc"


class QuietHandler(SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class InstallTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp(prefix="it's a "))
        self.addCleanup(shutil.rmtree, self.root)
        self.home, self.release, self.tools = (self.root / name for name in ("home", "release", "tools"))
        for directory in self.home, self.tools, self.root / "tmp":
            directory.mkdir()
        self.program = self.home / ".local/bin/leasehold"
        self.publish("1.2.3")
        self.provide(*BASIC_TOOLS.split(), "curl", "sha256sum")
        self.pretend("Linux x86_64")

    def publish(self, version, line=None):
        mock_release.create(self.release, version, TARGETS.values(), line or f"echo leasehold {version}")

    def provide(self, *names, program=None):
        for name in names:
            (self.tools / name).symlink_to(shutil.which(program or name))

    def pretend(self, system):
        (self.tools / "uname").write_text(f'#!/bin/sh\nset -- "$1" {system}\n[ $1 = -s ] && echo $2 || echo $2 $3\n')
        (self.tools / "uname").chmod(0o755)

    def serve(self):
        server = HTTPServer(("127.0.0.1", 0), partial(QuietHandler, directory=self.release))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def install(self, *arguments, code=0, shell="dash", path=""):
        """Pipes the script to a shell, and returns all that it prints."""
        variables = {"HOME": str(self.home), "PATH": f"{self.tools}{path}", "TMPDIR": str(self.root / "tmp")}
        first, *rest = shell.split()
        command = [shutil.which(first), *rest, "-s", "--", *map(str, arguments)]
        streams = {"input": SCRIPT.read_text(), "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(command, env=variables, cwd=self.root, text=True, check=False, **streams)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertEqual(os.listdir(self.root / "tmp"), [])
        return done.stdout

    def assert_refused(self, words, *arguments):
        before = {file: file.read_bytes() for file in self.home.rglob("*") if file.is_file()}
        self.assertIn(words, self.install(*arguments, code=1))
        self.assertEqual({file: file.read_bytes() for file in self.home.rglob("*") if file.is_file()}, before)

    def test_each_system_gets_its_archive(self):
        for system, target in TARGETS.items():
            self.pretend(system)
            self.assertIn("installed leasehold 1.2.3", self.install("release"))
            self.assertIn(target, self.program.read_text())
        share = self.home / ".local/share"
        self.assertTrue((share / "zsh/site-functions/_leasehold").exists())
        self.assertTrue((share / "man/man1/leasehold.1").exists())
        self.assertEqual((share / "leasehold/release").read_text(), f"{self.release}\n")

    def test_a_url_works_in_each_shell(self):
        url = self.serve()
        for shell in "dash", "bash --posix", "busybox sh", "zsh --emulate sh":
            self.install(f"{url}/", shell=shell)
            self.program.unlink()

    def test_wget_and_shasum_are_enough(self):
        for name in "curl", "sha256sum":
            (self.tools / name).unlink()
        url = self.serve()
        self.assert_refused("sha256sum or shasum", url)
        self.provide("shasum")
        self.assert_refused("curl or wget", url)
        self.provide("wget")
        self.install(url)

    def test_the_old_program_stays_if_anything_is_wrong(self):
        url = self.serve()
        self.install(url)
        self.assert_refused("cannot get SHA256SUMS", f"{url}/nowhere")
        self.assert_refused("no directory and no URL", self.release / "SHA256SUMS")
        self.assert_refused("no leasehold 2.0 for Linux x86_64", url, "--version", "2.0")
        self.publish("1.2.3", "exit 1")
        self.assert_refused("does not run", url)
        [archive] = self.release.glob("*x86_64*musl*")
        self.assert_refused("name its directory", archive)
        archive.write_bytes(archive.read_bytes()[:-1])
        self.assert_refused("does not match its checksum", url)
        archive.unlink()
        self.assert_refused(f"cannot get {archive.name}", url)
        self.pretend("FreeBSD amd64")
        self.assert_refused("no leasehold for FreeBSD amd64", url)

    def test_several_versions_need_a_choice(self):
        self.publish("1.2.30")
        self.assert_refused("--version", "release")
        self.assertIn("leasehold 1.2.3 as", self.install("--version=v1.2.3", "release"))
        self.assertIn("leasehold restart", self.install("release", "--version", "1.2.30"))

    def test_it_says_when_the_shell_would_not_find_the_program(self):
        self.assertIn("export PATH=", self.install("--prefix", "own", "release"))
        own = f":{self.root}/own/bin"
        self.assertNotIn("PATH", self.install("--prefix", "own/", "release", path=own))
        self.provide("leasehold", program="true")
        self.assertIn("comes first in your PATH", self.install("--prefix", "own", "release", path=own))

    def test_a_place_that_cannot_be_written_is_named(self):
        self.assert_refused("cannot write to /dev/null/bin", "--prefix", "/dev/null", "release")
