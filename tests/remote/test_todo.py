"""A to-do list on the laptop, and its stacked work on the box."""

from pair import BOX, LAPTOP
from support import CLAUDE, MERGED, RemoteTest, git, leasehold, tip


def plan(*scripts):
    LAPTOP.write("app/TODO.md", "".join(f"1. do: {script}\n" for script in scripts))


class TodoTest(RemoteTest):
    def setUp(self):
        super().setUp()
        BOX.write(".local/bin/claude", CLAUDE, 0o755)

    def test_the_box_follows_an_uncommitted_list(self):
        leasehold("pause", "--all")
        plan("echo one >log", "echo wrong >>log")
        said = leasehold("todo").stderr
        self.assertIn("They start on box from main.\n", said)
        plan("echo one >log", "echo two >>log")
        changes = LAPTOP.run("mkdir -p below && cd below && leasehold todo").stdout
        self.assertEqual([line[:8] for line in changes.splitlines()], ["+ todo.3", "- todo.2"])
        leasehold("resume", "--all")
        leasehold("todo", "TODO.md", "--wait")
        self.assertEqual(git("show", f"{MERGED}:log").split(), ["one", "two"])

    def test_show_prints_no_path_of_the_box_as_a_command(self):
        plan("touch one")
        leasehold("todo", "--wait")
        shown = leasehold("show", "todo.1").stdout
        self.assertIn("\nto try it: git switch leasehold/todo.1\n", shown)
        self.assertNotIn("--resume", shown)
        git("switch", "leasehold/todo.1")

    def test_a_discard_goes_by_the_references_of_the_laptop(self):
        plan("touch pushed", "touch secret", "touch last")
        leasehold("todo", "--wait")
        git("update-ref", "refs/remotes/origin/night", f"{MERGED}~2")
        leasehold("discard", "--wait", "todo.2")
        self.assertEqual(git("log", "--oneline", MERGED, "--", "secret"), "")
        leasehold("discard", "--wait", "todo.1")
        self.assertEqual(git("merge-base", "origin/night", MERGED), tip("refs/remotes/origin/night"))
        self.assertEqual(git("diff", "--name-only", "main", MERGED), "last")
