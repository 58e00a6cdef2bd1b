"""Builds the Rust code of the README and of the embedding guide as a user would: as a crate outside this workspace."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GUIDE = (ROOT / "docs/guides/embedding.md").read_text()
README = (ROOT / "README.md").read_text()
PACKAGE = '[package]\nname = "host"\nversion = "0.0.0"\nedition = "2024"\n\n'


def blocks(page, language):
    """The attributes and the code of each block."""
    return re.findall(rf"(?ms)^```{language}(\S*)\n(.*?)^```$", page)


class OwnCrateTest(unittest.TestCase):
    def test_the_examples_use_only_documented_names(self):
        for _, code in blocks(README + GUIDE, "rust"):
            self.assertNotIn("internal", code)

    def test_the_examples_compile(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        crate = Path(directory.name, "host")
        for folder in ("src/bin", "tests"):
            (crate / folder).mkdir(parents=True)
        [(_, dependencies)] = blocks(GUIDE, "toml")
        (crate / "Cargo.toml").write_text(PACKAGE + dependencies.replace("../leasehold", str(ROOT)))
        # A new version of a dependency must not decide whether a change passes.
        shutil.copy(ROOT / "Cargo.lock", crate)

        [(_, readme)] = blocks(README, "rust")
        (crate / "src/bin/readme.rs").write_text(readme)
        programs = ["readme"]
        for number, (attributes, code) in enumerate(blocks(GUIDE, "rust"), start=1):
            folder = "tests" if "test_harness" in attributes else "src/bin"
            (crate / folder / f"guide_{number}.rs").write_text(code)
            if folder == "src/bin" and "no_run" not in attributes:
                programs.append(f"guide_{number}")

        def cargo(*arguments):
            command = ["cargo", "--config=profile.dev.debug=false", *arguments]
            done = subprocess.run(command, cwd=crate, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertNotIn("warning", done.stderr)
            return done.stdout + done.stderr

        if not os.environ.get("TEST_FULL"):
            cargo("check", "--all-targets")
            return
        self.assertIn("test result: ok. 1 passed", cargo("test"))
        output = {name: cargo("run", "--quiet", "--bin", name) for name in programs}
        self.assertEqual(output["readme"], "completed\n")
        for actor in ("HeartbeatActor", "DbActor", "ExecutorActor"):
            self.assertIn(f"{actor} was told to crash", output["guide_2"])


if __name__ == "__main__":
    unittest.main()
