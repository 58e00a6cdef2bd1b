"""A new clone continues the work of an earlier one."""

from pair import BOX, LAPTOP
from support import (
    CLAUDE,
    MERGED,
    RemoteTest,
    Terminal,
    checkouts,
    commit,
    follow_advice,
    git,
    in_checkout,
    leasehold,
    tip,
)

INIT = "leasehold init --remote box --no-try --trust"
# The second laptop has its own clone, records and name.
SECOND = "cd ~/second && export XDG_STATE_HOME=~/other-state LEASEHOLD_SUBMITTER=alice@desktop && "


def second(line, **options):
    return LAPTOP.run(SECOND + line, **options)


def paid_runs():
    return BOX.output("cat runs").split()


def items(*names):
    return "".join(f"- do: echo {name} | tee {name} >>/home/bob/runs\n" for name in names)


class AdoptionTest(RemoteTest):
    def setUp(self):
        super().setUp()
        BOX.write(".local/bin/claude", CLAUDE, 0o755)
        commit("TODO.md", items("one"))
        LAPTOP.run("git clone -q . ~/second")

    def test_a_second_laptop_takes_the_results_and_the_first_keeps_working(self):
        unpushed = commit("unpushed")
        git("branch", "feature")
        leasehold("add", "--merge", "--base", "feature", "--wait", "touch side")
        leasehold("todo", "--wait")
        second(f"{INIT} --adopt")
        self.assertEqual(len(checkouts()), 1)

        report = second("leasehold report").stdout
        self.assertIn(f"git merge {MERGED}", report)
        self.assertNotIn("checkouts/", report)
        self.assertIn("+one", second("leasehold diff todo.1").stdout)
        second("leasehold reply --wait todo.1 'do: echo reply | tee -a one >>/home/bob/runs'")
        self.assertEqual(in_checkout("git rev-parse main feature").split(), [unpushed] * 2)
        second(f"git merge --ff-only {MERGED} && grep reply one && leasehold todo --wait")

        commit("TODO.md", items("one", "two"))
        self.assertIn("lacks commits that another clone", leasehold("todo", "--wait").stderr)
        git("merge", "--ff-only", MERGED)
        self.assertEqual(LAPTOP.output("cat one two").split(), ["one", "reply", "two"])
        self.assertEqual(paid_runs(), ["one", "reply", "two"])
        second("leasehold list")
        self.assertEqual(second(f"git rev-parse {MERGED}").stdout.strip(), tip(MERGED))

    def test_one_laptop_does_not_remove_the_files_of_the_other(self):
        LAPTOP.write("app/.env", "KEY=1\n")
        LAPTOP.write("app/.worktreeinclude", ".env\n")
        leasehold("add", "--wait", "true")
        second(f"{INIT} --adopt && leasehold add --wait true")
        self.assertEqual(in_checkout("cat .env"), "KEY=1")

    def test_without_adopting_the_other_clone_is_named_and_the_advice_works(self):
        leasehold("todo", "--wait")
        self.assertIn("--adopt=app-", second(INIT).stderr)
        self.assertEqual(len(checkouts()), 2)
        [pull] = [line for line in second("leasehold report").stdout.splitlines() if "git pull" in line]
        self.assertNotIn("git -C", pull)
        for preview in "todo --dry-run", "add --name todo --append --dry-run --each n=1..2 true {n}":
            self.assertIn("another clone", second(f"leasehold {preview}").stderr)
        warning = second("leasehold todo --wait").stderr
        self.assertEqual(paid_runs(), ["one", "one"])

        adoption = follow_advice(warning[warning.index("another clone") :], before=SECOND)
        follow_advice(adoption.stdout[adoption.stdout.index("earlier tasks") :], before=SECOND)
        self.assertEqual(len(checkouts()), 1)
        self.assertNotIn("git pull", second("leasehold report").stdout)
        self.assertNotIn("warning", second("leasehold report").stderr)
        self.assertEqual(second(f"git rev-parse {MERGED}").stdout.strip(), tip(MERGED))
        second("leasehold todo --wait")
        self.assertEqual(paid_runs(), ["one", "one"])

    def test_a_terminal_is_asked(self):
        leasehold("todo", "--wait")
        LAPTOP.run("mv ~/app ~/lost && mv ~/second ~/app")
        init = Terminal("init", "--remote", "box", "--no-try")
        init.until_printed("Share its tasks and results?")
        init.press("y\n")
        init.ends(0)
        leasehold("todo", "--wait")
        self.assertEqual((paid_runs(), len(checkouts())), (["one"], 1))

    def test_a_script_on_a_terminal_needs_no_answer(self):
        leasehold("add", "--wait", "true")
        LAPTOP.run("mv ~/app ~/lost && mv ~/second ~/app")
        init = Terminal("init", "--remote", "box", "--no-try")
        init.until_printed("--adopt=app-")
        init.ends(0)
        self.assertEqual(len(checkouts()), 2)

    def test_another_project_is_not_adopted(self):
        leasehold("add", "--wait", "true")
        LAPTOP.run("git init -b main ~/app2 && cd ~/app2 && git commit --allow-empty -m other")
        self.assertIn("no other clone", LAPTOP.output(f"cd ~/app2 && {INIT} --check true --adopt"))
        self.assertEqual(len(checkouts()), 2)
