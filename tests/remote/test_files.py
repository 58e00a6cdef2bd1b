"""Output files come back, and the box can be cleaned."""

import re

from pair import BOX, LAPTOP, team
from support import (
    APP,
    CHECKOUTS,
    MERGED,
    RemoteTest,
    checkouts,
    commit,
    finish,
    follow_advice,
    git,
    leasehold,
    noise,
    output,
    show,
    tip,
)

PRUNE = ("prune", "--checkouts", "--older-than", "0s")


def clone(name, line="true"):
    """Sets up another clone, and runs a line in it."""
    init = "leasehold init --remote box --no-try --trust"
    LAPTOP.run(f"git clone -q . ~/{name} && cd ~/{name} && {init} && {line}")


def remaining():
    return [re.sub(r".*/|-\w{8}", "", path) for path in checkouts()]


class FetchTest(RemoteTest):
    def test_the_command_of_show_brings_a_sweeps_files(self):
        commit(".gitignore", "out/\n")
        line = "mkdir -p out __pycache__ && echo {n} >out/{n}.txt && touch __pycache__/a.pyc"
        leasehold("add", "--name", "sweep", "--wait", "--each", "n=1..2", line)
        for shown in "sweep", "sweep.1":
            advice = leasehold("show", shown).stdout
            follow_advice(advice[advice.index("`leasehold fetch") :])
            self.assertEqual(LAPTOP.output("cat out/* && rm -r out").split(), ["1", "2"])
        self.assertEqual(git("status", "--porcelain", "--ignored"), "")

    def test_only_an_unchanged_copy_is_overwritten(self):
        output("mkdir out && echo 1 | tee out/a out/b other")
        self.assertEqual(leasehold("fetch", "--dry-run").stdout.split(), ["other", "out/a", "out/b"])
        self.assertEqual(LAPTOP.output("mkdir out && cd out && leasehold fetch --path .").split(), ["out/a", "out/b"])
        LAPTOP.write("app/out/b", "mine\n")
        output("echo 2 | tee out/a out/b")
        self.assertIn("out/b", leasehold("fetch", "--path", "out", code=1).stderr)
        self.assertEqual(LAPTOP.output("cat out/a out/b").split(), ["2", "mine"])
        leasehold("fetch", "--path", "out", "--force")
        self.assertEqual(((APP / "out/b").read_text(), (APP / "other").exists()), ("2\n", False))

    def test_a_committed_file_is_overwritten_unless_both_sides_have_changed_it(self):
        commit("summary.csv", "loss\n")
        output("echo 1 | tee -a summary.csv notes.txt")
        commit("notes.txt", "mine\n")
        self.assertEqual(leasehold("fetch", code=1).stdout.split(), ["summary.csv"])
        self.assertEqual(LAPTOP.output("cat summary.csv notes.txt").split(), ["loss", "1", "mine"])

    def test_a_task_does_not_get_the_files_of_a_later_one(self):
        for name in "first", "second":
            leasehold("add", "--name", name, "--wait", f"echo {name} | tee {name} model")
        fetch = leasehold("fetch", "first")
        self.assertEqual(fetch.stdout.split(), ["first"])
        self.assertIn("model, second", fetch.stderr)
        leasehold("fetch", "first", "--path", "model", code=1)

    def test_each_row_with_a_worktree_gets_a_directory(self):
        commit(".gitignore", "*.pt\n")
        line = "head -c {n}M /dev/urandom | tee ~/copy-{n} >model.pt"
        leasehold("add", "--name", "sweep", "--worktree", "--wait", "--each", "n=2..3", line)
        team.until(lambda: all(show(f"sweep.{n}")["worktree"]["kept_reason"] for n in (1, 2)))
        self.assertEqual(leasehold("fetch", "sweep").stdout.split(), ["sweep.1/model.pt", "sweep.2/model.pt"])
        self.assertTrue((APP / "sweep.2/model.pt").read_bytes() == (BOX.home / "copy-3").read_bytes())


class PruneTest(RemoteTest):
    def test_only_checkouts_that_hold_nothing_go_unless_they_are_named(self):
        clone("cached", "leasehold add --wait 'mkdir __pycache__ && touch __pycache__/a.pyc'")
        clone("taken", f"leasehold add --merge --wait 'touch a' && git merge --squash {MERGED} && git commit -m a && leasehold report")
        forgotten = "leasehold add --worktree --wait --name r 'touch r' && leasehold remove r"
        clone("squashed", f"{forgotten} && git merge --squash leasehold/r && git commit -m r && leasehold report")
        clone("untaken", "leasehold add --worktree --wait --name gone 'touch b' && leasehold remove gone")
        clone("files", "leasehold add --wait 'touch model.pt'")
        clone("busy", "leasehold add --after 1h true")
        LAPTOP.run("git worktree add ../side -b side && cd ../side && leasehold add --wait true")
        everything = remaining()
        leasehold("prune", "--checkouts")
        self.assertIn("model.pt", leasehold(*PRUNE, "--dry-run").stdout)
        self.assertEqual(remaining(), everything)

        leasehold(*PRUNE)
        self.assertEqual(remaining(), ["app", "busy", "files", "untaken"])
        self.assertNotIn("NEEDS YOU", leasehold("report").stdout)
        _, busy, files, untaken = (path.rpartition("/")[2] for path in checkouts())
        leasehold("prune", "--checkouts", files, untaken, busy, code=1)
        self.assertEqual(remaining(), ["app", "busy"])
        # A clone whose checkout is gone gets a new one.
        for name in "side", "untaken":
            self.assertEqual(LAPTOP.output(f"cd ~/{name} && leasehold add -f cat notes.txt"), "first")

    def test_a_commit_on_the_box_concerns_only_its_own_clone_and_until_that_has_it(self):
        clone("other")
        BOX.run(f"git -C {CHECKOUTS}/other-* -c user.name=Bob -c user.email=bob@box commit --allow-empty -m box")
        LAPTOP.run("git -C ~/other commit --allow-empty -m laptop")
        self.assertNotIn("warning", leasehold("report").stderr)
        self.assertIn("commits of its own", leasehold(*PRUNE).stdout)
        LAPTOP.run("cd ~/other && git reset --hard leasehold/incoming/main && leasehold report")
        leasehold(*PRUNE)
        self.assertEqual(remaining(), ["app"])

    def test_a_plain_prune_only_mentions_them(self):
        clone("old")
        self.assertNotIn("checkout", leasehold("prune").stderr)
        BOX.run(f"touch -d '15 days ago' {CHECKOUTS}/old-*")
        self.assertIn("1 checkout", leasehold("prune").stderr)
        self.assertEqual(remaining(), ["app", "old"])
        leasehold("prune", "--checkouts")
        self.assertEqual(remaining(), ["app"])


class FullDiskTest(RemoteTest):
    def init(self, *options, **more):
        team.run(*BOX.enter(), "sh", "-c", "mount -t tmpfs -o size=24m,uid=61002,mode=700 none $0", self.disk())
        return super().init(*options, **more)

    def disk(self):
        BOX.run("mkdir -p .local/small && ln -s small .local/share && ln -s small .local/state")
        return "/home/bob/.local/small"

    def test_results_come_back_and_space_can_be_freed(self):
        clone("old", "leasehold add --wait 'mkdir node_modules && head -c 3M /dev/zero >node_modules/a'")
        leasehold("add", "--merge", "--name", "night", "--after", "2s", "touch result")
        finish("night")
        BOX.run("cat /dev/zero >.local/small/filler", code=1)
        self.assertIn("disk of box is full", leasehold("add", "true", code=1).stderr)
        commit("morning", noise(100_000))
        self.assertIn("night", leasehold("report").stdout)
        self.assertEqual(tip(MERGED), BOX.output(f"git -C {CHECKOUTS}/app-* rev-parse {MERGED}"))
        self.assertIn("disk", leasehold("doctor", code=1).stdout)
        self.assertIn("disk of box is full", leasehold("add", "true", code=1).stderr)
        leasehold(*PRUNE)
        leasehold("prune")
        leasehold("add", "true")
