"""leasehold reaches the box as the user's own ssh does."""

import time

from pair import BOX, LAPTOP
from support import HOLD, PairTest, Process, RemoteTest, leasehold, names, output

OWN_MASTER = "Host box\n    ControlMaster auto\n    ControlPath ~/.ssh/master\n    ControlPersist yes\n"


def refuse_logins():
    BOX.write(".ssh/authorized_keys", "")


class SecondFactorTest(PairTest):
    is_long = True
    sshd_settings = "AuthorizedKeysFile none\nAuthorizedKeysCommandUser bob\nAuthorizedKeysCommand /bin/sh %h/approve\n"

    def test_a_login_may_take_long(self):
        BOX.write("approve", "mkdir ~/asked 2>/dev/null && sleep 16; cat ~/.ssh/authorized_keys\n")
        leasehold("add", "--remote", "box", "--name", "first", "true")
        self.assertEqual(names(), ["first"])
        self.assertEqual(self.link.accepted, 1)


class MasterTest(RemoteTest):
    is_long = True

    def sign_in(self):
        self.link.reset()
        LAPTOP.append(".ssh/config", OWN_MASTER)
        LAPTOP.run("ssh box true >/dev/null 2>&1")

    def test_the_users_master_saves_a_login(self):
        self.sign_in()
        refuse_logins()
        self.assertEqual(output("echo shared"), "shared\n")

    def test_a_dead_master_of_the_user_is_bypassed_and_left_to_them(self):
        self.sign_in()
        self.link.go_stale()
        self.assertEqual(output("echo direct"), "direct\n")
        LAPTOP.run("ssh -O check box")

    def test_a_slow_shell_costs_no_new_login(self):
        BOX.write(".bashrc", "sleep 9\n")
        before = self.link.accepted
        leasehold("list")
        self.assertEqual(self.link.accepted, before)


class RefusalTest(RemoteTest):
    is_long = True

    def assert_tried_once(self, reason, change):
        leasehold("add", "--name", "held", HOLD)
        wait = Process("wait", "held")
        self.until_waiting(wait)
        before = self.link.accepted
        change()
        self.link.reset()
        wait.until_printed("trying again in 10 minutes")
        self.assertIn(reason, wait.text)
        # After an outage it would have tried five times by then.
        later = time.monotonic() + 4
        wait.until(lambda: time.monotonic() > later)
        self.assertEqual(self.link.accepted, before + 1)
        self.assertIn(reason, leasehold("list", code=1).stderr)

    def test_a_refused_key(self):
        self.assert_tried_once("Permission denied", refuse_logins)

    def test_a_changed_host_key(self):
        known = (LAPTOP.home / ".ssh/known_hosts").read_text().split()[0]
        other = (BOX.home / ".ssh/authorized_keys").read_text()
        self.assert_tried_once("has changed", lambda: LAPTOP.write(".ssh/known_hosts", f"{known} {other}"))
