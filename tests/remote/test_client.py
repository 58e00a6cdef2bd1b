"""What is different if the laptop has only the client, as a Mac does."""

import json

from pair import BOX, CLIENT_TMPDIR, LAPTOP, team
from support import BANNER, BROWSER, PairTest, Process, RemoteTest, git, leasehold, names, output

# It takes the address from its input, and records what other users could read.
OSASCRIPT = """#!/bin/sh
echo "$@" >~/arguments
exec ~/browser "$(sed -n 's/^open location "\\(.*\\)"$/\\1/p')"
"""
LOCAL_COMMANDS = ["add true", "list", "", "worker", "start", "serve", "demo", "open", "service install", "mcp"]


def states(findings):
    return {finding["check"]: finding["state"] for finding in json.loads(findings)}


class WithoutBoxTest(PairTest):
    needs_client = True

    def test_the_laptop_lacks_what_macos_lacks(self):
        self.assertEqual(LAPTOP.output("find /proc -mindepth 1").split(), ["/proc/self", "/proc/self/fd"])
        pidfd = LAPTOP.run("python3", "-c", "import os; os.pidfd_open(1)", code=1)
        self.assertIn("not implemented", pidfd.stderr)

    def test_a_command_that_needs_a_queue_names_the_way_out(self):
        for command in [*LOCAL_COMMANDS, "init", "init --local", "list --store sqlite:own.db"]:
            refusal = leasehold(*command.split(), code=1).stderr
            self.assertIn("virtual machine", refusal, command)
            self.assertIn("leasehold init --remote HOST", refusal, command)
        self.assertFalse((LAPTOP.home / ".local").exists())
        self.assertEqual(git("status", "--porcelain", "--ignored"), "")

    def test_it_cannot_be_a_box(self):
        self.assertIn("Linux", leasehold("--relay", code=1).stderr)

    def test_completions_work(self):
        self.assertTrue(leasehold("completions", "zsh").stdout.startswith("#compdef"))
        self.assertIn("report", leasehold("--complete-line", "leasehold rep").stdout)
        self.assertEqual(leasehold("--complete-line", "leasehold show ").stderr, "")

    def test_doctor_tries_each_assumption(self):
        found = states(leasehold("doctor", "--json", env={"BROWSER": "true", "TZ": "Asia/Tokyo"}).stdout)
        self.assertEqual({check for check, state in found.items() if state != "ok"}, {"box"})
        LAPTOP.write(".local/bin/git", "#!/bin/sh\necho 'git version 2.24.3 (Apple Git-128)'\n", 0o755)
        LAPTOP.write(".local/bin/ssh", "#!/bin/sh\necho 'Bad configuration option' >&2; exit 255\n", 0o755)
        found = states(leasehold("doctor", "--json", env={"XDG_STATE_HOME": "/usr/state"}, code=1).stdout)
        problems = {check for check, state in found.items() if state == "problem"}
        self.assertEqual(problems, {"git", "ssh", "client-files"})
        self.assertEqual(found["browser"], "warning")


class WithBoxTest(RemoteTest):
    needs_client = True

    def test_a_command_that_would_stay_here_names_the_box(self):
        for command, advice in {
            "worker": "add --remote box",
            "demo": "add --remote box",
            "add --local true": "leave out --local",
            "add --store sqlite:own.db true": "name no store",
        }.items():
            self.assertIn(advice, leasehold(*command.split(), code=1).stderr)
        self.assertEqual(names(), [])
        self.assert_no_local_queue()

    def test_init_local_forgets_the_host(self):
        leasehold("init", "--local")
        self.assertIn("init --remote HOST", leasehold("add", "true", code=1).stderr)
        self.assertIn(BANNER, leasehold("--remote", "box", "list").stderr)

    def test_doctor_checks_both_machines(self):
        checks = [line.split()[1] for line in leasehold("doctor").stdout.splitlines()]
        self.assertLess(checks.index("ssh-socket"), checks.index("kernel"))
        self.assertIn("kernel", states(leasehold("doctor", "--json").stdout))

    def test_the_default_browser_gets_its_ticket_through_a_pipe(self):
        leasehold("add", "--wait", "--name", "shown-in-the-browser", "true")
        LAPTOP.write("browser", BROWSER, 0o755)
        LAPTOP.write(".local/bin/osascript", OSASCRIPT, 0o755)
        Process("open", "shown-in-the-browser").until((LAPTOP.home / "page").exists)
        self.assertIn("shown-in-the-browser", (LAPTOP.home / "page").read_text())
        self.assertEqual((LAPTOP.home / "arguments").read_text(), "\n")

    def test_another_browser_gets_it_in_a_private_file(self):
        LAPTOP.write("browser", BROWSER, 0o755)
        LAPTOP.write("spy", '#!/bin/sh\nstat -c %a "$1" >~/mode && exec ~/browser "$1"\n', 0o755)
        Process("open", env={"BROWSER": "/home/alice/spy"}).until((LAPTOP.home / "page").exists)
        self.assertEqual((LAPTOP.home / "mode").read_text(), "600\n")
        team.until(lambda: not LAPTOP.output("ls", CLIENT_TMPDIR))

    def test_a_clone_in_the_linked_temporary_directory_is_one_repository(self):
        LAPTOP.run('git clone -q . "$TMPDIR/clone" && cd "$TMPDIR/clone" && echo row >rows.txt')
        linked = 'cd "$TMPDIR/clone" &&'
        LAPTOP.run(f"{linked} leasehold init --remote box --trust --no-try")
        each = LAPTOP.run(f'{linked} leasehold add --wait --each "$PWD/rows.txt" -- echo {{line}}')
        self.assertNotIn("uncommitted", each.stderr)
        real = CLIENT_TMPDIR.replace("folders", "private")
        LAPTOP.run(f"cd {real}/clone && leasehold add --worktree --wait --name one 'touch one'")
        LAPTOP.run(f"{linked} git merge -q leasehold/one && test -f one")
        self.assertEqual(len(list((BOX.home / ".local/share/leasehold/checkouts").glob("clone-*"))), 1)

    def test_the_socket_of_ssh_fits_into_104_bytes(self):
        host = "a-long-name." * 15 + "example"
        LAPTOP.append(".ssh/config", (LAPTOP.home / ".ssh/config").read_text().replace("box", host))
        self.assertEqual(output("--remote", host, "--", "uname", "-n"), "box\n")
        sockets = LAPTOP.output("find /tmp /var/tmp /home -type s").splitlines()
        self.assertEqual(len(sockets), 2)
        # ssh first binds a name with 17 more bytes, and a user id may have 5 more digits than this one.
        self.assertLess(max(map(len, sockets)) + 17 + 5, 104)
