"""The link may drop at any time."""

import itertools
import re
import time

from link import DOWN, UP
from pair import BOX, start_sshd
from support import (
    APP,
    HOLD,
    PairTest,
    Process,
    RemoteTest,
    Terminal,
    browse,
    commit,
    finish,
    git,
    leasehold,
    names,
    noise,
    output,
    refs,
    release,
    show,
    tasks,
    tip,
)

SUBMIT = ("add", "--worktree", "--name", "once", "echo run >>~/runs")
# The promise is 15 s. The rest is for a busy machine.
GIVES_UP_WITHIN = 20
NOTHING_CHANGED = "nothing was queued or changed"
CARRIED_OUT, NOT_CARRIED_OUT = "had succeeded", "had changed nothing"


class LinkTest(RemoteTest):
    def assert_ran_once(self):
        self.assertEqual(names(), ["once"])
        finish("once")
        self.assertEqual((BOX.home / "runs").read_text(), "run\n")
        self.assert_no_local_queue()


class OutageTest(LinkTest):
    is_long = True

    def test_commands_that_wait_outlast_one_that_gives_up(self):
        leasehold("add", "--worktree", "--name", "held", f"echo before; {HOLD}; touch file; echo after")
        wait = Process("wait", "held")
        # Before the others start, since they may never leave the link idle.
        self.until_waiting(wait)
        log = Process("log", "-f", "held")
        add = Process("add", "-f", f"echo before; {HOLD}; echo after; exit 7")
        watch, dashboard = Terminal("--watch"), Process("open", "--no-browser", "held")
        for process, text in (log, "before"), (add, "before"), (watch, "held"), (dashboard, "/sign-in/"):
            process.until_printed(text)
        self.link.cut()
        outlasted = time.monotonic() + GIVES_UP_WITHIN
        release()
        # The box needs no laptop.
        finish("held")
        BOX.run("leasehold add --name meanwhile --after 1h true")
        leasehold("list", code=1)
        wait.until(lambda: time.monotonic() > outlasted)
        self.link.restore()

        for process, code in (log, 0), (add, 7):
            process.ends(code)
            self.assertEqual(process.stdout.read_text(), "before\nafter\n")
        wait.ends(0)
        self.assertEqual(tip("leasehold/held"), show("held")["worktree"]["head"])
        watch.until_printed("meanwhile")
        watch.press("q")
        watch.ends(0)
        url = re.search(r"http://\S+/sign-in/\S+", dashboard.text)[0]
        self.assertIn("held", browse(url))
        self.assertEqual(len(tasks()), 3)

    def test_a_wait_leaves_a_connection_that_has_gone_stale(self):
        leasehold("add", "--name", "held", f"{HOLD}; exit 7")
        wait = Process("wait", "held")
        self.until_waiting(wait)
        self.link.go_stale()
        release()
        wait.ends(7)

    def test_a_submit_leaves_a_master_connection_that_has_gone_stale(self):
        self.link.go_stale()
        leasehold(*SUBMIT)
        self.assert_ran_once()

    def test_a_wait_outlasts_a_reboot_of_the_box(self):
        leasehold("add", "--worktree", "--name", "later", "--after", "1h", "touch file")
        wait = Process("wait", "later")
        self.until_waiting(wait)
        self.link.cut()
        BOX.kill()
        BOX.boot()
        start_sshd()
        self.link.restore()
        leasehold("start")
        leasehold("edit", "later", "--after", "0s")
        wait.ends(0)
        self.assertEqual(git("diff", "--name-only", "main", "leasehold/later"), "file")

    def test_ctrl_c_ends_a_wait_while_the_link_is_down(self):
        leasehold("add", "--name", "held", HOLD)
        wait = Terminal("wait", "held")
        self.until_waiting(wait)
        self.link.black_hole()
        wait.press("\x03")
        wait.ends(5)


class GivingUpTest(LinkTest):
    is_long = True

    def assert_unreachable(self):
        began = time.monotonic()
        refusal = leasehold(*SUBMIT, code=1)
        self.assertLess(time.monotonic() - began, GIVES_UP_WITHIN)
        self.assertRegex(refusal.stderr.splitlines()[-1], "box")
        self.link.restore()
        leasehold("list")
        self.assertEqual((refusal.stdout, tasks()), ("", []))
        self.assert_no_local_queue()

    def test_a_box_that_refuses_connections_is_an_error(self):
        self.link.cut()
        self.assert_unreachable()

    def test_a_box_that_never_answers_is_an_error(self):
        self.link.reset()
        self.link.black_hole()
        self.assert_unreachable()

    def test_a_box_that_never_answers_is_an_error_with_a_master_connection(self):
        self.link.black_hole()
        self.assert_unreachable()

    def test_a_submit_that_is_cut_during_its_push_changes_nothing(self):
        commit("large.bin", noise(1_000_000))
        self.link.cut_after(500_000, UP)
        self.assertRegex(leasehold(*SUBMIT, code=1).stderr, NOTHING_CHANGED)
        self.assertEqual(self.link.faults, 1)
        self.link.restore()
        leasehold(*SUBMIT)
        self.assert_ran_once()

    def test_a_submit_that_is_cut_during_its_input_queues_no_part_of_it(self):
        lines = "".join(f"echo {noise(size).hex()}\n" for size in range(20_000, 20_030))
        self.link.cut_after(300_000, UP)
        submit = leasehold("add", "--from", "-", input=lines, code=None)
        self.assertEqual(self.link.faults, 1)
        self.link.restore()
        notice = leasehold("list").stderr
        if submit.returncode == 5:
            self.assertIn(NOT_CARRIED_OUT, notice)
        else:
            self.assertEqual(submit.returncode, 1)
            self.assertRegex(submit.stderr, NOTHING_CHANGED)
        self.assertEqual(tasks(), [])

    def lose_the_answer(self):
        self.link.cut_when(tasks)
        leasehold(*SUBMIT, code=5)
        self.link.restore()

    def test_the_next_command_reports_a_submit_whose_answer_was_lost(self):
        self.lose_the_answer()
        self.assertIn(CARRIED_OUT, leasehold("list").stderr)
        self.assertNotIn("interrupted", leasehold("list").stderr)
        # The user may have missed that report.
        self.assertIn(CARRIED_OUT, leasehold(*SUBMIT).stderr)
        self.assert_ran_once()

    def test_repeating_a_submit_whose_answer_was_lost_queues_nothing(self):
        self.lose_the_answer()
        repeated = leasehold(*SUBMIT)
        self.assertIn(CARRIED_OUT, repeated.stderr)
        self.assertEqual(repeated.stdout.strip(), show("once")["id"])
        self.assert_ran_once()
        # Once the user knows the outcome, the same command means a new task.
        leasehold(*SUBMIT)
        self.assertEqual(names(), ["once", "once"])


class ResumeTest(LinkTest):
    def test_a_submit_happens_once_wherever_it_is_cut(self):
        def submit(name):
            commit("notes.txt", name)
            added = leasehold("add", "--worktree", "--after", "1h", "--name", name, "true")
            queued[name] = added.stdout.strip()

        queued = {}
        for way in UP, DOWN:
            submit(f"whole-{way}")
            before = self.link.bytes[way]
            submit(f"measured-{way}")
            step = (self.link.bytes[way] - before) // 6
            # The cut moves on until it lies behind the end of a submit.
            for offset in itertools.count(step // 3, step):
                # A cut at the very end of a submit leaves no connection, and a first one is not retried.
                leasehold("list")
                faults = self.link.faults
                self.link.cut_after(offset, way, returns=True)
                submit(f"{way}-{offset}")
                if self.link.faults == faults:
                    break
            self.link.restore()
        self.assertGreaterEqual(self.link.faults, 8)
        self.assertCountEqual([(task["name"], task["id"]) for task in tasks()], queued.items())

    def test_a_lost_answer_is_delivered_after_the_reconnect(self):
        self.link.cut_when(tasks, returns=True)
        self.assertEqual(leasehold(*SUBMIT).stdout.strip(), show("once")["id"])
        self.assertEqual(self.link.faults, 1)
        self.assert_ran_once()

    def test_no_byte_of_input_or_output_is_lost_or_repeated(self):
        data = noise(900_000)
        self.link.cut_after(250_000, UP, returns=True, repeats=True)
        leasehold("add", "--name", "echo", "--stdin", "-", "cat", input=data, text=False)
        self.assertGreaterEqual(self.link.faults, 3)
        self.link.cut_after(250_000, DOWN, returns=True, repeats=True)
        self.assertTrue(leasehold("log", "-f", "echo", text=False).stdout == data)
        self.assertGreaterEqual(self.link.faults, 6)

    def test_a_push_and_a_fetch_resume(self):
        commit("input.bin", noise(1_000_000))
        self.link.cut_after(600_000, UP, returns=True)
        leasehold(
            "add", "--worktree", "--name", "one", f"{HOLD}; head -c 1M /dev/urandom | tee ~/copy >result"
        )
        self.link.cut_after(600_000, DOWN, returns=True)
        release()
        leasehold("wait", "one")
        self.assertEqual(self.link.faults, 2)
        git("merge", "leasehold/one")
        self.assertTrue((APP / "result").read_bytes() == (BOX.home / "copy").read_bytes())

    def test_a_fetch_that_is_given_up_leaves_the_repository_whole(self):
        leasehold("add", "--worktree", "--name", "one", f"{HOLD}; head -c 1M /dev/urandom >result")
        release()
        finish("one")
        self.link.cut_after(600_000, DOWN)
        report = leasehold("report", code=None)
        self.assertIn(report.returncode, (1, 5), report)
        self.assertNotIn(show("one")["worktree"]["head"], refs().values())
        git("fsck", "--strict")
        self.link.restore()
        leasehold("report")
        self.assertEqual(tip("leasehold/one"), show("one")["worktree"]["head"])


class InitOutageTest(PairTest):
    is_long = True

    def test_init_outlasts_an_outage_during_the_check(self):
        check = f"touch /home/bob/begun && {HOLD}"
        init = Process("init", "--remote", "box", "--isolate=false", "--check", check)
        init.until((BOX.home / "begun").exists)
        self.link.cut()
        outlasted = time.monotonic() + GIVES_UP_WITHIN
        release()
        init.until(lambda: time.monotonic() > outlasted)
        self.link.restore()
        init.ends(0)
        self.assertIn(check, (APP / ".leasehold.toml").read_text())
        self.assertEqual(output("--", "uname", "-n"), "box\n")
