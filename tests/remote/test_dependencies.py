"""A task on the box gets what it would have on the laptop, or its submit says what is missing."""

import json
import zipfile

from pair import BOX, LAPTOP, team
from support import RemoteTest, Terminal, commit, in_checkout, leasehold, output

ACTIVE = {"VIRTUAL_ENV": "/home/alice/app/.venv"}


def offer_index():
    BOX.write(".config/pip/pip.conf", "[global]\nno-index = true\nfind-links = /home/bob/index\n")
    BOX.run("mkdir ~/index")


def install(name):
    """Makes a package look installed on the laptop, and offers it in the box's index."""
    LAPTOP.write(f"app/.venv/lib/python3/site-packages/{name}-1.dist-info/METADATA", "")
    with zipfile.ZipFile(BOX.home / f"index/{name}-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"{name}.py", f"print('{name}')")
        wheel.writestr(f"{name}-1.dist-info/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n")
        wheel.writestr(f"{name}-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr(f"{name}-1.dist-info/RECORD", "")


class DependencyTest(RemoteTest):
    is_long = True

    def test_the_virtual_environment_follows_the_laptop_once_the_user_has_agreed(self):
        offer_index()
        commit(".gitignore", ".venv/\n")
        LAPTOP.write("app/.venv/pyvenv.cfg", "")
        install("first")
        self.assertIn("--install", leasehold("add", "true").stderr)
        in_checkout("test ! -e .venv")
        leasehold("init", "--remote", "box", "--no-try", "--install")
        install("second")
        self.assertEqual(output("python -c 'import first, second'", env=ACTIVE), "first\nsecond\n")

    def test_an_active_environment_outside_the_clone_follows_too(self):
        offer_index()
        LAPTOP.write("app/.venv/pyvenv.cfg", "")
        install("first")
        LAPTOP.run("mv .venv ../outside")
        active = {"VIRTUAL_ENV": "/home/alice/outside"}
        leasehold("init", "--remote", "box", "--no-try", "--install", env=active)
        self.assertEqual(output("python -c 'import first'", env=active), "first\n")
        self.assertEqual(in_checkout("git status --porcelain --ignored"), "")

    def test_a_package_from_a_url_is_installed_and_a_local_one_is_named(self):
        offer_index()
        commit(".gitignore", ".venv/\n")
        LAPTOP.write("app/.venv/pyvenv.cfg", "")
        install("linked")
        BOX.run("mkdir served && mv index/* served")
        team.spawn(*BOX.command("python3 -m http.server -b 127.0.0.1 -d served 8000"), log=team.ROOT / "http.log")
        team.until(lambda: BOX.output("ss -Hltn sport = 8000"))
        origins = {name: f"http://127.0.0.1:8000/{name}-1-py3-none-any.whl" for name in ("linked", "gone")}
        origins["own"] = "file:///home/alice/own"
        for name, url in origins.items():
            record = f"app/.venv/lib/python3/site-packages/{name}-1.dist-info/direct_url.json"
            LAPTOP.write(record, json.dumps({"url": url}))
        warnings = leasehold("init", "--no-try", "--install").stderr
        self.assertIn("box lacks own,", warnings)
        self.assertRegex(warnings, "cannot install gone @ .*404")
        self.assertEqual(output("python -c 'import linked'", env=ACTIVE), "linked\n")

    def test_an_unanswered_question_blocks_no_other_command(self):
        offer_index()
        commit(".gitignore", ".venv/\n")
        LAPTOP.write("app/.venv/pyvenv.cfg", "")
        install("first")
        Terminal("init", "--remote", "box", "--no-try").until_printed("y/N")
        self.assertEqual(output("echo free"), "free\n")

    def test_packages_stay_while_a_task_uses_them(self):
        offer_index()
        commit(".gitignore", ".venv/\n")
        LAPTOP.write("app/.venv/pyvenv.cfg", "")
        install("first")
        leasehold("init", "--no-try", "--install")
        leasehold("add", "--after", "1h", "true")
        install("second")
        self.assertIn("your changes to .venv", leasehold("add", "--worktree", "true").stderr)
        in_checkout("! .venv/bin/python -c 'import second'")
        self.assertEqual(output("python -c 'import second'", env=ACTIVE), "second\n")

    def test_a_submit_gives_the_checkout_a_new_dependency(self):
        install_all = "for p in $(cat wanted); do mkdir -p node_modules/$p; echo {} >node_modules/$p/package.json; done"
        commit(".gitignore", "node_modules/\n")
        commit(".leasehold.toml", f"setup = 'test $LEASEHOLD_INSTALLED || {install_all}'")
        leasehold("init", "--trust")
        for packages in ["one"], ["one", "two"]:
            commit("wanted", " ".join(packages))
            commit("package.json", json.dumps({"dependencies": dict.fromkeys(packages, "1")}))
            self.assertEqual(output("ls node_modules").split(), packages)

    def test_the_setup_installs_packages_unless_the_checkout_has_them(self):
        commit("package.json", '{"dependencies": {"ms": "2"}}')
        commit(".gitignore", "node_modules/\n")
        task = ("--worktree", "--setup", "test $LEASEHOLD_INSTALLED || echo installed >setup", "ls")
        self.assertIn("setup", output(*task))
        in_checkout("mkdir -p node_modules/ms && echo {} >node_modules/ms/package.json")
        self.assertNotIn("setup", output(*task))


class WarningTest(RemoteTest):
    def test_a_submit_names_the_file_or_variable_that_stays_behind(self):
        commit(".gitignore", "*.csv\n")
        LAPTOP.write("app/data.csv", "1\n")
        for arguments, warning in [
            (["wc data.csv"], "box has no data.csv"),
            (["cat", "/home/alice/app/notes.txt"], "box has no /home/alice/app/notes.txt"),
            (["--output-file", "/home/alice/x.log", "true"], "box has no /home/alice;"),
            (["echo $SEED"], "does not get your SEED"),
        ]:
            self.assertIn(warning, leasehold("add", *arguments, env={"SEED": "7"}).stderr)

    def test_what_travels_gets_no_warning(self):
        LAPTOP.write("app/runs.csv", "n\n1\n")
        options = ("--each", "runs.csv", "--env", "SEED", "--output-file", "/home/alice/app/x.log")
        submit = leasehold("add", *options, "echo $SEED $HOME {n}; cat notes.txt", env={"SEED": "7"})
        self.assertNotIn("warning", submit.stderr)
