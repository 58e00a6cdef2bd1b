#!/usr/bin/env python3
"""A laptop queues real agents, two servers do the work, and the branches come back. `.ci/hosts` runs this.

Usage: test_team.py BINARY [ARGUMENT...]. Arguments go to unittest, such as `-k killed`. team.py has the hosts.
"""

import base64
import json
import os
import random
import re
import sys
import unittest

import team
from team import AGENTS, HOSTS, LAPTOP, SERVERS, UNPREPARED, WORKERS

STATE = ".local/state/leasehold"


def leasehold(*arguments, **options):
    return LAPTOP.run("leasehold", *arguments, **options)


def git(*arguments):
    return LAPTOP.output("git", *arguments)


def show(task):
    return json.loads(leasehold("show", task, "--json").stdout)


def tasks():
    return json.loads(leasehold("list", "--json").stdout)


def state():
    """What explains a failure: the tasks, and the end of each worker's log."""
    parts = [leasehold("list", code=None).stdout]
    for task in tasks():
        if task["status"] not in ("completed", "cancelled"):
            parts += [leasehold(command, task["id"], code=None).stdout for command in ("show", "why")]
    for host in WORKERS:
        parts += [f"== {host.name}", *(host.home / STATE / "worker.log").read_text().splitlines()[-20:]]
    return "\n".join(parts)


def until(condition):
    """Fails as soon as an attempt has failed, which none may."""

    def checked():
        for task in tasks():
            assert task["status"] != "failed", state()
            assert task["status_reason_code"] != "run.retry_wait.backoff", state()
        return condition()

    return team.until(checked, state)


def until_completed(*names):
    """Unlike `wait`, this imports nothing."""
    until(lambda: all(show(name)["status"] == "completed" for name in names))


def until_unprepared_reports(name, reason):
    until(lambda: re.search(f"{UNPREPARED.name}.*({reason})", leasehold("why", name).stdout))


def agent(name, line, *options, program="claude"):
    return leasehold("agent", program, "--name", name, *options, f"script: shell {line}")


def committed(name, file):
    return git("show", f"leasehold/{name}:{file}")


def remote_refs():
    return team.run("git", f"--git-dir={team.REMOTE_DIRECTORY}", "for-each-ref").stdout


def start_worker(host):
    if not host.is_up:
        host.boot()
    host.run("leasehold start")


class HostsTest(unittest.TestCase):
    """The other tests prove nothing if the hosts share more than real ones do."""

    def test_each_host_has_its_own_identity(self):
        for line in (
            "id -u",
            "id -un",
            "echo ~",
            "uname -n",
            "cat /etc/machine-id",
            "cat /proc/sys/kernel/random/boot_id",
            "readlink /proc/self/ns/mnt",
            "stat -c %d:%i /tmp",
        ):
            values = {host.output(line) for host in HOSTS.values()}
            self.assertEqual(len(values - {"", "0"}), len(HOSTS), (line, values))

    def test_no_host_sees_the_home_of_another(self):
        for host in HOSTS.values():
            self.assertEqual(host.output("ls -A /home"), host.user)
            host.run("test", "-e", team.ROOT, code=1)
            self.assertEqual(set(host.output("ps -eo uid=").split()), {"0", str(host.uid)})

    def test_only_the_servers_have_agents(self):
        for host in HOSTS.values():
            for line in "test -e /opt/agents", *(f"{name} --version" for name in AGENTS):
                self.assertEqual(host.run(line, code=None).returncode == 0, host in SERVERS, (host, line))

    def test_the_remote_requires_a_password(self):
        for host in HOSTS.values():
            host.run("git", "ls-remote", team.REMOTE, code=0 if host in SERVERS else 128)
        self.assertIn(LAPTOP.password, git("remote", "get-url", "origin"))

    def test_the_laptop_has_no_worker(self):
        workers = leasehold("workers").stdout
        self.assertEqual([host for host in HOSTS.values() if host.name in workers], list(WORKERS), workers)


class TeamTest(unittest.TestCase):
    """Each test starts from a new unpushed commit, with a binary file."""

    def setUp(self):
        self.refs = remote_refs()
        team.REMOTE_LOG.write_text("")
        # Together with its copy, it is larger than the diff that the store keeps.
        self.data = bytes(range(256)) + b"\r\n" + random.Random(self.id()).randbytes(300_000)
        LAPTOP.write("app/input.bin", "")
        (LAPTOP.home / "app/input.bin").write_bytes(self.data)
        git("add", "input.bin")
        git("commit", "-m", "unpushed")
        self.unpushed = git("rev-parse", "HEAD")
        self.addCleanup(self.clear_queue)

    def tearDown(self):
        self.assertEqual(remote_refs(), self.refs)
        self.assertNotIn("git-receive-pack", team.REMOTE_LOG.read_text())
        self.assert_password_stayed_on_the_laptop()
        self.assertEqual([task["name"] for task in tasks() if task["status"] == "failed"], [])
        leasehold("verify")

    def clear_queue(self):
        """What a failed test leaves must not fail the next one."""
        for task in tasks():
            if task["status"] != "completed":
                leasehold("cancel", task["id"], code=None)
                leasehold("remove", task["id"], code=None)

    def assert_password_stayed_on_the_laptop(self):
        dump, password = team.dump(), LAPTOP.password.encode()
        # A dump has binary columns in hexadecimal, and HTTP has credentials in Base64.
        for form in password.decode(), password.hex(), base64.b64encode(b"laptop:" + password).decode():
            self.assertFalse(form in dump, f"the store has the laptop's password, as {form}")
        found = team.run("grep", "-rlF", LAPTOP.password, *(host.home for host in WORKERS), code=None)
        self.assertEqual(found.stdout, "")

    def assert_on_the_laptop(self, name):
        """The task has completed, and its branch continues the unpushed commit."""
        task = show(name)
        self.assertEqual((task["status"], task["needs_attention"]), ("completed", False), task)
        git("merge-base", "--is-ancestor", self.unpushed, f"leasehold/{name}")
        self.assert_never_failed(name)

    def assert_never_failed(self, name):
        self.assertNotRegex(leasehold("show", name).stdout, r"(?m)^failures: [1-9]")

    def assert_checked(self, name, host):
        """The check passes only where the setup has run."""
        self.assertIn(show(name)["id"], (host.home / "checked").read_text())

    def stop_servers(self):
        for host in SERVERS:
            self.addCleanup(start_worker, host)
            host.run("leasehold stop")

    def test_branches_come_back_although_a_server_is_killed(self):
        def work(name):
            hold = f"touch {name}.begun; until test -e ~/released; do sleep 0.1; done; rm {name}.begun"
            return f"{hold}; cat input.bin input.bin >{name}.bin; uname -n >{name}.host"

        def host_of(name):
            begun = f"{STATE}/worktrees/*/{name}.begun"
            return next((host for host in SERVERS if any(host.home.glob(begun))), None)

        names = (*AGENTS, "command")
        for name in AGENTS:
            agent(name, work(name), program=name)
        leasehold("add", "--worktree", "--name", "command", work("command"))
        until(lambda: all(map(host_of, names)))
        # Some values are erased when a task ends.
        self.assert_password_stayed_on_the_laptop()
        self.assertTrue(team.REMOTE in team.dump(), "the store does not have the remote's URL")

        killed = host_of("claude")
        [survivor] = set(SERVERS) - {killed}
        self.addCleanup(start_worker, killed)
        killed.kill()
        survivor.write("released", "")
        until_completed(*names)

        self.assertEqual(git("rev-parse", "HEAD"), self.unpushed)
        for name in names:
            leasehold("wait", name)
            self.assert_on_the_laptop(name)
            self.assertEqual(committed(name, f"{name}.host"), survivor.name)
            changed = git("diff", "--name-only", self.unpushed, f"leasehold/{name}").split()
            self.assertEqual(changed, [f"{name}.bin", f"{name}.host"])
            git("merge", "--no-edit", f"leasehold/{name}")
            self.assertTrue((LAPTOP.home / f"app/{name}.bin").read_bytes() == self.data * 2, name)
        for name in AGENTS:
            self.assert_checked(name, survivor)
        self.assertGreater(show("claude")["lease_attempts"], 1)
        self.assertEqual(git("status", "--porcelain"), "")
        git("fsck", "--strict")

    def test_a_reply_continues_on_the_host_of_the_session(self):
        agent("talk", "uname -n >first.host")
        until_completed("talk")
        self.assertRegex(leasehold("report").stdout, r"leasehold (wait|diff) talk")
        self.assertIn("first.host", leasehold("diff", "talk").stdout)
        self.assert_on_the_laptop("talk")
        first, session = git("rev-parse", "leasehold/talk"), show("talk")["session_id"]

        leasehold("reply", "talk", "script: shell uname -n >second.host")
        until_completed("talk")
        leasehold("wait", "talk")
        self.assert_on_the_laptop("talk")
        git("merge-base", "--is-ancestor", first, "leasehold/talk")
        self.assertEqual(committed("talk", "second.host"), committed("talk", "first.host"))
        self.assertEqual(show("talk")["session_id"], session)
        self.assert_checked("talk", HOSTS[committed("talk", "second.host")])
        git("merge", "--no-edit", "leasehold/talk")

    def test_ignored_files_do_not_travel(self):
        LAPTOP.write("app/.env", "TOKEN=only-on-the-laptop\n")
        LAPTOP.write("app/.worktreeinclude", ".env\n")
        self.addCleanup(LAPTOP.run, "rm .env && git rm .worktreeinclude && git commit -m 'no includes'")
        LAPTOP.run("git add .worktreeinclude && git commit -m includes")
        submit = leasehold("add", "--worktree", "--name", "ignored", "ls -A >files.txt")
        self.assertRegex(submit.stderr, r"ignored files.*\.env")
        until_completed("ignored")
        leasehold("wait", "ignored")
        self.assert_on_the_laptop("ignored")
        self.assertNotIn(".env", committed("ignored", "files.txt").split())

    def test_merge_is_refused_without_a_worker_at_the_repository(self):
        before = len(tasks())
        submit = leasehold("agent", "claude", "--merge", "script: write merged.txt", code=None)
        self.assertNotEqual(submit.returncode, 0, submit)
        self.assertRegex(submit.stderr, r"merge.*no worker is running on laptop")
        self.assertEqual(len(tasks()), before)

    def test_a_task_waits_while_only_the_unprepared_host_has_a_worker(self):
        self.stop_servers()
        agent("patient", "uname -n >patient.host")
        until_unprepared_reports("patient", "cannot fetch")

        # With the code, the host gets as far as the missing agent.
        self.addCleanup(UNPREPARED.run, f"rm -rf .git-credentials {STATE}/repositories")
        UNPREPARED.log_in()
        UNPREPARED.run("leasehold restart")
        until_unprepared_reports("patient", "claude|Claude Code")

        start_worker(SERVERS[0])
        until_completed("patient")
        leasehold("wait", "patient")
        self.assert_on_the_laptop("patient")
        self.assertEqual(committed("patient", "patient.host"), SERVERS[0].name)

    def test_pinned_task_waits_for_the_unprepared_host(self):
        agent("stuck", "touch stuck.txt", "--host", UNPREPARED.name)
        until_unprepared_reports("stuck", "cannot fetch|claude|Claude Code")
        self.assertNotIn(show("stuck")["status"], ("completed", "failed"))
        self.assert_never_failed("stuck")

    def test_pinned_task_starts_from_a_branch_of_the_other_server(self):
        agent("one", "uname -n >one.host; cat input.bin input.bin >one.bin", "--host", "server1")
        agent("two", "uname -n >two.host; cp one.bin two.bin", "--host", "server2", "--base-task", "one")
        until_completed("one", "two")
        # The second branch must arrive complete, although the laptop lacks the first.
        for name, host in ("two", "server2"), ("one", "server1"):
            leasehold("wait", name)
            self.assert_on_the_laptop(name)
            self.assertEqual(committed("two", f"{name}.host"), host)
            self.assert_checked(name, HOSTS[host])
        git("merge-base", "--is-ancestor", "leasehold/one", "leasehold/two")
        git("merge", "--no-edit", "leasehold/two")
        self.assertTrue((LAPTOP.home / "app/two.bin").read_bytes() == self.data * 2)


if __name__ == "__main__":
    if len(sys.argv) < 2 or not os.path.isfile(sys.argv[1]):
        sys.exit(__doc__)
    if not os.environ.get("TEAM_INSIDE"):
        team.execute(team.isolated(__file__, *sys.argv[1:]))
    team.start(sys.argv.pop(1))
    unittest.main(verbosity=2)
