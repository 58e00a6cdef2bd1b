"""Code goes out and branches come back, and no commit is lost on either side."""

from pair import BOX, LAPTOP
from support import (
    APP,
    HOLD,
    MERGED,
    Process,
    RemoteTest,
    checkouts,
    commit,
    finish,
    follow_advice,
    git,
    in_checkout,
    leasehold,
    names,
    noise,
    output,
    refs,
    release,
    show,
    tip,
    work,
)

BRANCH = "leasehold/one"
INCOMING = f"leasehold/incoming/{BRANCH}"
AS_BOB = "git -c user.name=Bob -c user.email=bob@example.com"


def commit_on_branch():
    """The user's own commit on the task's branch."""
    git("switch", "-q", BRANCH)
    own = commit("correction")
    git("switch", "-q", "main")
    return own


def advance_on_box(branch):
    """Adds a commit to a branch of the box, as a reply would, and returns it."""
    new = in_checkout(f"{AS_BOB} commit-tree -p {branch} -m later {branch}^{{tree}}")
    in_checkout(f"git update-ref refs/heads/{branch} {new}")
    return new


def tip_on_box(name):
    return in_checkout(f"git rev-parse --verify {name}")


class BaseTest(RemoteTest):
    def test_the_base_follows_a_commit_an_amend_and_a_rebase(self):
        for line in (
            "git commit --allow-empty -m new",
            "git commit --allow-empty --amend -m amended",
            "echo second >notes.txt && git commit -am second && git rebase --onto HEAD~2 HEAD~1",
            "git reset --hard HEAD~1",
            "git switch -c feature/x && git commit --allow-empty -m feature",
            "git switch --detach main~1",
        ):
            LAPTOP.run(line)
            self.assertEqual(output("--worktree", "git rev-parse HEAD").strip(), tip("HEAD"), line)

    def test_a_command_without_a_worktree_sees_the_last_commit(self):
        commit("notes.txt", "second\n")
        self.assertEqual(output("cat notes.txt"), "second\n")

    def test_base_names_a_revision_of_the_laptop(self):
        LAPTOP.run("git switch -c side && git commit --allow-empty -m tagged && git tag -a v1 -m v1")
        side = commit("side")
        LAPTOP.run("git switch main && git update-ref refs/remotes/origin/main side~1")
        for base in "side", "v1", "HEAD~1", "origin/main", side[:10]:
            started = output("--worktree", "--base", base, "git rev-parse HEAD")
            self.assertEqual(started.strip(), tip(f"{base}^{{commit}}"), base)
        work("one", "touch one", "--merge", "--base", "side")
        self.assertEqual(git("diff", "--name-only", "side", "leasehold-merged/side"), "one")
        self.assertIn("missing", leasehold("add", "--worktree", "--base", "missing", "true", code=1).stderr)

    def test_a_commit_on_the_box_is_never_overwritten(self):
        work("one", "true")
        own = in_checkout(f"{AS_BOB} commit -q --allow-empty -m 'On the box' && git rev-parse HEAD")
        commit("new")
        refusal = leasehold("add", "--worktree", "--name", "refused", "true", code=1).stderr
        self.assertEqual((tip_on_box("main"), names()), (own, ["one"]))
        # Reading must stay possible.
        self.assertIn("one", leasehold("show", "one").stdout)
        follow_advice(refusal)
        work("two", "test -f new")
        self.assertNotEqual(in_checkout(f"git for-each-ref --contains {own}"), "")

    def test_an_uncommitted_change_on_the_box_is_never_overwritten(self):
        for file in "notes.txt", "untracked":
            in_checkout(f"echo 'on the box' >{file}")
            commit(file, "on the laptop\n")
            refusal = leasehold("add", "--worktree", "--name", "refused", "true", code=1).stderr
            self.assertEqual(in_checkout(f"cat {file}"), "on the box")
            self.assertNotIn("refused", names())
            follow_advice(refusal, 2)
            self.assertIn(file, in_checkout("git stash show --include-untracked"))
            self.assertEqual(output("--worktree", f"cat {file}"), "on the laptop\n")

    def test_the_advice_brings_the_rest_of_committed_results_to_the_laptop(self):
        output("echo 1 >results")
        LAPTOP.run("leasehold fetch && git add results && git commit -m part")
        in_checkout("echo 2 >>results")
        follow_advice(leasehold("add", "true", code=1).stderr)
        git("commit", "-a", "-m", "all")
        self.assertEqual(output("cat results"), "1\n2\n")

    def test_results_that_were_copied_and_committed_are_no_obstacle(self):
        commit(".gitignore", "*.log\n")
        output("mkdir out && echo 1 >out/a && echo 2 >out/b.log && echo second >notes.txt")
        leasehold("fetch", "--force")
        LAPTOP.run("git add -f out notes.txt && git commit -m results")
        self.assertEqual(output("cat out/*; git status --porcelain; git rev-parse HEAD").split(), ["1", "2", tip("HEAD")])

    def test_work_that_a_rebase_has_dropped_is_offered_again(self):
        for name in "one", "two":
            work(name, f"touch {name}", "--merge")
        LAPTOP.run(f"git reset --hard {MERGED} && git rebase --onto HEAD~2 HEAD~1")
        self.assertFalse((APP / "one").exists())
        work("three", "touch three", "--merge")
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), ["one", "three"])
        self.assertEqual(git("show", "refs/leasehold/series/main:series.json")[0], "{")

    def test_a_worktree_of_the_laptop_keeps_its_own_code(self):
        side = "cd ~/side &&"
        LAPTOP.run(f"git worktree add ../side -b side && {side} echo side >notes.txt && git commit -am side")
        LAPTOP.run(f"{side} leasehold add --name held '{HOLD}; cat notes.txt'")
        self.assertEqual(output("cat notes.txt"), "first\n")
        release()
        finish("held")
        self.assertEqual(leasehold("log", "held").stdout, "side\n")
        # Its branch also follows when the command comes from another worktree.
        LAPTOP.run(f"{side} git commit --amend -m amended")
        self.assertEqual(output("git rev-parse side").strip(), tip("side"))
        LAPTOP.run(f"{side} leasehold add --merge --wait 'touch one' && git merge leasehold-merged/side")

    def test_a_commit_of_40_mb_goes_out_and_comes_back(self):
        # Git would spend most of the test on compressing noise.
        for host in LAPTOP, BOX:
            host.run("git config --global core.compression 0")
        data = noise(40_000_000)
        commit("large.bin", data)
        work("one", r"LC_ALL=C tr '\000-\377' '\001-\377\000' <large.bin >result.bin")
        git("merge", BRANCH)
        shifted = data.translate(bytes(range(1, 256)) + b"\0")
        self.assertTrue((APP / "result.bin").read_bytes() == shifted)

    def test_submodules_arrive_with_commits_that_only_the_laptop_has(self):
        LAPTOP.run("git init -b main ../lib && cd ../lib && echo one >file && git add . && git commit -m one")
        LAPTOP.run("git -c protocol.file.allow=always submodule add ~/lib lib && git commit -m lib")
        self.assertEqual(output("--worktree", "cat lib/file"), "one\n")
        LAPTOP.run("echo two >lib/file && git -C lib commit -am two && git commit -am 'Update lib'")
        work("one", "cp lib/file copy", "--merge")
        git("merge", MERGED)
        self.assertEqual((APP / "copy").read_text(), "two\n")

    def test_lfs_files_go_out_and_come_back(self):
        BOX.run("git lfs install --skip-repo")
        LAPTOP.run("git lfs install && git lfs track '*.bin' && git add .gitattributes")
        data = noise(200_000)
        commit("input.bin", data)
        work("one", "cat input.bin input.bin >result.bin", "--merge")
        self.assertIn("git-lfs", git("cat-file", "blob", f"{MERGED}:result.bin"))
        git("merge", MERGED)
        self.assertTrue((APP / "result.bin").read_bytes() == data * 2)


class BranchTest(RemoteTest):
    def test_each_reading_command_synchronizes_both_ways(self):
        for command in "report", "show", "wait", "diff", "open":
            leasehold("add", "--worktree", "--name", command, f"touch {command}")
            finish(command)
            base = commit(f"before-{command}")
            if command == "open":
                Process("open", "--no-browser").until_printed("/sign-in/")
            else:
                leasehold(command, *[command][: command != "report"])
            self.assertEqual(tip(f"leasehold/{command}"), show(command)["worktree"]["head"])
            self.assertEqual(tip_on_box("main"), base, command)

    def test_a_command_that_shows_a_result_fetches_it(self):
        for command in "list", "status":
            leasehold("add", "--merge", "--name", command, f"{HOLD}; rm ~/released; touch {command}")
            release()
            finish(command)
            leasehold(command)
            self.assertEqual(tip(MERGED), tip_on_box(MERGED))

    def test_merge_retry_and_discard_synchronize_both_ways(self):
        work("one", "ls >listing")
        base = commit("before-merge")
        leasehold("merge", "--wait", "one")
        git("merge-base", "--is-ancestor", base, MERGED)
        commit("before-retry")
        leasehold("wait", leasehold("retry", "--update-base", "one").stdout.strip())
        self.assertIn("before-retry", git("show", f"{BRANCH}-2:listing"))
        base = commit("before-discard")
        leasehold("discard", "one")
        self.assertNotIn(f"refs/heads/{BRANCH}-2", refs())
        self.assertEqual(tip_on_box("main"), base)

    def test_only_our_own_references_are_written(self):
        LAPTOP.run("git branch side && git tag v1 && echo unfinished >notes.txt")
        before = refs()
        files = {name: (APP / name).read_bytes() for name in (".git/config", ".git/HEAD", "notes.txt")}
        work(
            "one",
            "touch one && git add one && git commit -m one && git tag v2 && git branch stray",
            "--merge",
        )
        leasehold("report")
        after = {name: value for name, value in refs().items() if not name.startswith("refs/leasehold/")}
        ours = {f"refs/heads/{name}": tip_on_box(name) for name in (BRANCH, MERGED)}
        self.assertEqual(after, before | ours)
        self.assertEqual({name: (APP / name).read_bytes() for name in files}, files)
        self.assertFalse((APP / ".git/FETCH_HEAD").exists())
        self.assertEqual(git("status", "--porcelain", "--ignored"), "M notes.txt")
        git("fsck", "--strict")

    def test_a_commit_of_the_user_on_our_branch_goes_to_the_box(self):
        work("one", "touch one")
        own = commit_on_branch()
        leasehold("merge", "--wait", "one")
        self.assertEqual((tip(BRANCH), tip_on_box(BRANCH)), (own, own))
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), ["correction", "one"])

    def test_a_branch_that_moved_on_both_sides_keeps_both_commits(self):
        work("one", "touch one")
        own, theirs = commit_on_branch(), advance_on_box(BRANCH)
        for _ in range(2):
            self.assertIn(INCOMING, leasehold("report").stderr)
            self.assertEqual(
                (tip(BRANCH), tip(f"refs/{INCOMING}"), tip_on_box(BRANCH)), (own, theirs, theirs)
            )
        LAPTOP.run(f"git switch {BRANCH} && git merge --no-edit {INCOMING} && git switch main")
        self.assertNotIn(INCOMING, leasehold("report").stderr)
        self.assertEqual(tip_on_box(BRANCH), tip(BRANCH))

    def test_a_branch_that_is_checked_out_stays(self):
        work("one", "touch one")
        for enter, leave in [
            (f"git switch {BRANCH}", "git switch main"),
            (f"git worktree add ../review {BRANCH}", "git worktree remove ../review"),
        ]:
            LAPTOP.run(enter)
            before, theirs = tip(BRANCH), advance_on_box(BRANCH)
            self.assertIn(INCOMING, leasehold("report").stderr)
            self.assertEqual(
                (tip(BRANCH), tip(f"refs/{INCOMING}"), tip_on_box(BRANCH)), (before, theirs, theirs)
            )
            LAPTOP.run(leave)
            leasehold("report")
            self.assertEqual(tip(BRANCH), theirs)

    def test_a_discard_on_the_box_loses_no_commit_of_the_user(self):
        work("one", "touch one")
        own = commit_on_branch()
        in_checkout("leasehold discard one")
        leasehold("report")
        self.assertEqual(tip(BRANCH), own)

    def test_a_task_does_not_take_over_an_older_branch_of_the_laptop(self):
        git("branch", BRANCH)
        own = commit_on_branch()
        work("one", "touch one")
        self.assertEqual(tip(BRANCH), own)
        self.assertIn(show("one")["worktree"]["head"], refs().values())

    def test_deleting_the_checkout_of_the_box_deletes_no_branch(self):
        work("one", "touch one", "--merge")
        before = tip(BRANCH), tip(MERGED)
        BOX.run("rm", "-rf", *checkouts())
        leasehold("report", code=None)
        leasehold("init", "--remote", "box", "--no-try")
        work("two", "touch two")
        self.assertEqual((tip(BRANCH), tip(MERGED)), before)


class CloneTest(RemoteTest):
    def test_two_clones_get_two_checkouts(self):
        other = "cd ~/other/app &&"
        LAPTOP.run(f"git clone . ~/other/app && {other} leasehold init --remote box --no-try --trust")
        self.assertEqual(len(checkouts()), 2)
        LAPTOP.run(f"{other} echo other >notes.txt && git commit -am other")
        LAPTOP.run(f"{other} leasehold add --worktree --wait --name one 'cp notes.txt copy'")
        work("one", "cp notes.txt copy")
        self.assertEqual(git("show", f"{BRANCH}:copy"), "first")
        self.assertEqual(LAPTOP.output(f"{other} leasehold report >&2 && git show {BRANCH}:copy"), "other")

    def test_a_moved_clone_keeps_its_host_and_checkout(self):
        leasehold("add", "--worktree", "--name", "one", "touch one")
        before = checkouts()
        LAPTOP.run("mv ~/app ~/renamed")
        LAPTOP.run(f"cd renamed && leasehold wait one && git merge {BRANCH} && test -f one")
        self.assertEqual([LAPTOP.output("cd renamed && leasehold add -f pwd")], before)
        self.assertEqual(checkouts(), before)

    def test_commands_of_one_clone_can_run_at_once(self):
        commit("new")
        parts = [f"part{number}" for number in range(4)]
        for submit in [Process("add", "--merge", "--wait", "-n", part, f"cp new {part}") for part in parts]:
            submit.ends(0)
        self.assertEqual(git("diff", "--name-only", "main", MERGED).split(), parts)
