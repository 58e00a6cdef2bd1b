"""The laptop's disk ignores case, as on macOS, and the box's does not."""

import re

from pair import LAPTOP, run
from support import PairTest, git, in_checkout, leasehold, show, tip, work

# `umount --lazy` would need /proc, which a client's laptop lacks.
UNMOUNT = "import ctypes; assert ctypes.CDLL(None).umount2(b'/home/alice/app/.git', 2) == 0"


class CaseTest(PairTest):
    def setUp(self):
        super().setUp()
        image = LAPTOP.home / "disk"
        run("truncate", "--size", "16M", image)
        run("mkfs.exfat", image)
        LAPTOP.run("mv .git ~/git && mkdir .git")
        mount = f"mount -t exfat-fuse -o loop,uid={LAPTOP.uid} /home/alice/disk /home/alice/app/.git"
        run(*LAPTOP.enter(), "sh", "-c", mount)
        # If the driver were the last process to end, it would wait forever for its own answer to the unmount.
        self.addCleanup(run, *LAPTOP.enter(), "/usr/bin/python3", "-c", UNMOUNT)
        LAPTOP.run("cp -r ~/git/. .git && test -f .git/head")
        self.init()

    def files(self, revision):
        return set(git("ls-tree", "--name-only", revision).split()) - {".gitignore", "notes.txt"}

    def test_tasks_whose_names_differ_only_in_case_get_their_own_branches(self):
        names = ["fix", "Fix", "FIX"]
        leasehold("parallel", "3")
        for name in names:
            leasehold("add", "--worktree", "--hold", "--name", name, f"touch by-{names.index(name)}")
        leasehold("resume", *names)
        leasehold("wait", *names)
        branches = [show(name)["worktree"]["branch"] for name in names]
        self.assertEqual(len({branch.lower() for branch in branches}), 3, branches)
        self.assertEqual([self.files(branch) for branch in branches], [{"by-0"}, {"by-1"}, {"by-2"}])

    def test_another_branch_of_the_box_overwrites_nothing(self):
        work("fix", "touch first")
        work("other", "touch second")
        first, second = tip("leasehold/fix"), tip("leasehold/other")
        in_checkout("git branch -m leasehold/other leasehold/Fix")
        # A packed reference has no file that would stop git.
        for prepare in "true", "git pack-refs --all", "true":
            LAPTOP.run(prepare)
            [incoming] = re.findall(r"ignores case.*`git merge (\S+)`", leasehold("report").stderr)
            self.assertEqual((tip("leasehold/fix"), tip(incoming)), (first, second))
            self.assertEqual(in_checkout("git rev-parse leasehold/fix leasehold/Fix").split(), [first, second])
        git("branch", "-D", "leasehold/fix")
        for _ in range(2):
            leasehold("report")
        ours = git("for-each-ref", "--format=%(refname)", "refs/heads/leasehold", "refs/leasehold/incoming")
        self.assertEqual((ours, tip("leasehold/Fix")), ("refs/heads/leasehold/Fix", second))
        self.assertEqual(in_checkout("git rev-parse leasehold/Fix"), second)
