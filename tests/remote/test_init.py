"""`init --remote`, and which queue a command uses."""

import json

from pair import BOX, CLIENT, LAPTOP, PROGRAM, team
from support import (
    APP,
    STATE,
    PairTest,
    Process,
    RemoteTest,
    Terminal,
    checkouts,
    create_release,
    git,
    in_checkout,
    install_idle_claude,
    leasehold,
    names,
    needs_local_queue,
    output,
    tip,
)

INSTALLED = ".local/bin/leasehold"
INIT = ("init", "--remote", "box", "--check", "true", "--no-try")
# What the last release without `--remote` answers.
OLD_PROGRAM = """#!/bin/sh
case $1 in -V | --version) exec echo leasehold 0.9.0 ;; esac
echo "leasehold: unrecognized subcommand '$1': see \\`leasehold --help\\`" >&2
exit 2
"""


class InitTest(PairTest):
    def test_init_prepares_the_box_and_writes_only_the_project_file_on_the_laptop(self):
        configuration = (APP / ".git/config").read_text()
        check = "test -f notes.txt && uname -n >>/home/bob/tried"
        leasehold("init", "--remote", "box", "--isolate=false", "--check", check)
        [checkout] = checkouts()
        self.assertRegex(checkout, r"/app-\w+$")
        self.assertEqual(in_checkout("git rev-parse HEAD"), tip("HEAD"))
        self.assertEqual(set((BOX.home / "tried").read_text().split()), {"box"})
        self.assertIn(check, (APP / ".leasehold.toml").read_text())
        self.assertEqual(git("status", "--porcelain", "--ignored"), "?? .leasehold.toml")
        self.assertEqual((APP / ".git/config").read_text(), configuration)
        LAPTOP.run("grep", "-rqw", "box", LAPTOP.variables()["HOME"] + f"/{STATE}")
        self.assert_no_local_queue()

    def test_init_looks_for_the_login_of_an_agent_on_the_box(self):
        install_idle_claude()
        warning = "no login of Claude Code on box"
        self.assertIn(warning, self.init(env={"ANTHROPIC_API_KEY": "dummy-laptop"}).stderr)
        BOX.append(".bashrc", "export ANTHROPIC_API_KEY=dummy-box\n")
        again = leasehold("init", "--remote", "box", "--no-try")
        self.assertNotIn(warning, again.stderr)
        self.assertIn("Claude Code", again.stdout)

    def test_the_worker_survives_the_logout(self):
        self.init()
        self.link.cut()
        team.until(lambda: BOX.run("pgrep -u bob sshd", code=None).returncode)
        self.assertEqual(BOX.output("leasehold add --follow -- uname -n"), "box")

    def test_a_second_init_keeps_the_checkout_and_the_worker(self):
        def workers():
            return [worker["worker_id"] for worker in json.loads(BOX.output("leasehold workers --json"))]

        self.init()
        before = checkouts(), workers()
        leasehold("init", "--remote", "box", "--no-try")
        self.assertEqual((checkouts(), workers()), before)
        self.assertEqual(list(map(len, before)), [1, 1])

    def test_init_remembers_no_host_that_does_not_exist(self):
        self.assertIn("nowhere", leasehold("init", "--remote", "nowhere", code=1).stderr)
        self.assertNotIn("queue on", leasehold("status", code=1 if CLIENT else 0).stderr)

    def test_a_host_is_never_read_as_an_option(self):
        LAPTOP.write(".local/bin/ssh", "#!/bin/sh\ntouch ~/started\n", 0o755)
        for command in "list", "init":
            refusal = leasehold(command, "--remote=-V", code=None)
            self.assertIn(refusal.returncode, (1, 2), refusal)
            self.assertIn("-V", refusal.stderr)
        self.assertFalse((LAPTOP.home / "started").exists())


class ProgramTest(PairTest):
    sshd_settings = "SetEnv PATH=/home/bob/from-sshd:/usr/local/bin:/usr/bin:/bin\n"

    def setUp(self):
        super().setUp()
        (BOX.home / INSTALLED).unlink()
        if CLIENT:
            LAPTOP.write(".local/share/leasehold/release", create_release("x86_64-unknown-linux-musl"))

    def assert_found_in(self, directory):
        BOX.run(f"mkdir -p {directory} && ln -s {PROGRAM} {directory}")
        self.init()
        self.assertEqual(output("--", "uname", "-n"), "box\n")
        self.assertFalse((BOX.home / INSTALLED).exists())

    def assert_copied(self):
        BOX.run(f"grep linux-musl {INSTALLED}" if CLIENT else f"cmp {PROGRAM} {INSTALLED}")
        self.assertEqual(output("--", "uname", "-n"), "box\n")

    def test_it_is_found_where_cargo_installs_it(self):
        self.assert_found_in(".cargo/bin")

    def test_it_is_found_on_the_path(self):
        self.assert_found_in("from-sshd")

    def test_it_is_found_on_the_path_of_the_login_shell(self):
        BOX.append(".profile", 'PATH="$HOME/tools:$PATH"\n')
        self.assert_found_in("tools")

    def test_a_missing_one_is_copied_only_with_consent(self):
        self.assertIn("--install", self.init(code=1).stderr)
        for answer, code in ("n", 1), ("y", 0):
            self.assertFalse((BOX.home / INSTALLED).exists())
            terminal = Terminal(*INIT)
            terminal.until(lambda terminal=terminal: "y/n" in terminal.text.lower())
            self.assertIn(INSTALLED, terminal.text)
            terminal.press(f"{answer}\n")
            terminal.ends(code)
        self.assert_copied()

    def test_an_old_one_is_replaced_with_install(self):
        BOX.write(INSTALLED, OLD_PROGRAM, 0o755)
        self.assertIn("--install", self.init(code=1).stderr)
        self.assertEqual((BOX.home / INSTALLED).read_text(), OLD_PROGRAM)
        self.init("--install")
        self.assert_copied()


class ReleaseTest(PairTest):
    """The box has another processor than the laptop."""

    sshd_settings = ProgramTest.sshd_settings

    def setUp(self):
        super().setUp()
        BOX.write(INSTALLED, OLD_PROGRAM, 0o755)
        self.pretend("Linux aarch64")
        self.release = create_release("x86_64-unknown-linux-musl", "aarch64-unknown-linux-musl")

    def pretend(self, system):
        script = f'#!/bin/sh\n[ "$1" = -sm ] && exec echo {system}\nexec /bin/uname "$@"\n'
        BOX.write("from-sshd/uname", script, 0o755)

    def assert_refused(self, words, *options):
        self.assertIn(words, self.init(*options, code=1).stderr)
        self.assertEqual((BOX.home / INSTALLED).read_text(), OLD_PROGRAM)

    def test_the_box_gets_the_program_that_fits_from_a_url(self):
        server = f"python3 -m http.server --bind 127.0.0.1 --directory {self.release} 8000"
        team.spawn(*LAPTOP.command(server), log=team.ROOT / "http.log")
        team.until(lambda: LAPTOP.output("ss -Hltn sport = 8000"))
        self.init("--install", "--release", "http://127.0.0.1:8000/")
        self.assertIn("aarch64-unknown-linux-musl", (BOX.home / INSTALLED).read_text())
        self.assertEqual(output("--", "uname", "-n"), "box\n")

    def test_the_old_program_stays_unless_a_sound_one_fits(self):
        self.assert_refused("--release", "--install")
        self.assert_refused("--install", "--release", self.release)
        given = ("--install", "--release", self.release)
        [archive] = (LAPTOP.home / "release").glob("*aarch64*")
        archive.write_bytes(archive.read_bytes() + b"\0")
        self.assert_refused("does not match its checksum", *given)
        self.pretend("Linux riscv64")
        self.assert_refused("no leasehold for Linux riscv64", *given)
        self.pretend("Darwin arm64")
        self.assert_refused("must run Linux", *given)


class ChoiceTest(RemoteTest):
    def local_names(self, *options, **more):
        listed = leasehold("list", "--json", *options, **more)
        return sorted(task["name"] for task in json.loads(listed.stdout))

    def test_a_box_without_support_for_remote_names_the_upgrade(self):
        BOX.write(INSTALLED, OLD_PROGRAM, 0o755)
        self.assertIn("--install", leasehold("add", "true", code=1).stderr)
        self.assert_no_local_queue()

    @needs_local_queue
    def test_local_applies_to_one_command(self):
        leasehold("--local", "add", "--name", "before", "true")
        leasehold("add", "--local", "--name", "after", "true")
        leasehold("add", "--name", "there", "true")
        self.assertEqual((self.local_names("--local"), names()), (["after", "before"], ["there"]))

    @needs_local_queue
    def test_a_local_worker_can_start_beside_the_box(self):
        leasehold("--local", "start")
        self.assertEqual(leasehold("add", "--local", "--follow", "uname -n").stdout, "laptop\n")

    @needs_local_queue
    def test_init_local_forgets_the_host_and_remote_applies_to_one_command(self):
        leasehold("init", "--local", "--no-try")
        leasehold("--remote", "box", "add", "--name", "before", "true")
        leasehold("add", "--remote", "box", "--name", "after", "true")
        leasehold("add", "--name", "here", "true")
        self.assertEqual((self.local_names(), sorted(names())), (["here"], ["after", "before"]))

    @needs_local_queue
    def test_the_host_is_remembered_only_for_this_repository(self):
        LAPTOP.run("mkdir deep && cd deep && leasehold add --name inside true")
        LAPTOP.run("cd ~ && leasehold add --name outside true")
        LAPTOP.run("git clone -q . ../other && cd ../other && leasehold add --name clone true")
        self.assertEqual((self.local_names("--local"), names()), (["clone", "outside"], ["inside"]))
        self.assertIn("inside", LAPTOP.output("cd ~ && leasehold --remote box list"))

    @needs_local_queue
    def test_an_explicit_store_and_a_task_ignore_the_host(self):
        store = "sqlite:/home/alice/own.db"
        leasehold("add", "--store", store, "--name", "flag", "true")
        leasehold("add", "--name", "variable", "true", env={"LEASEHOLD_STORE": store})
        self.assertEqual(self.local_names("--store", store), ["flag", "variable"])
        parent = leasehold("add", "--local", "--name", "parent", "true").stdout.strip()
        leasehold("add", "--name", "child", "true", env={"LEASEHOLD_TASK_ID": parent})
        self.assertEqual((self.local_names("--local"), names()), (["child", "parent"], []))

    @needs_local_queue
    def test_worker_serve_demo_and_completions_stay_on_the_laptop(self):
        self.link.cut()
        demo = Process("demo")
        self.assertIn("complete", leasehold("completions", "bash").stdout)
        leasehold("add", "--local", "--name", "here", "--", "uname", "-n")
        leasehold("worker", "--until-empty")
        self.assertEqual(leasehold("log", "--local", "here").stdout, "laptop\n")
        server = Process("serve", "--listen", "127.0.0.1:7420")
        server.until(lambda: LAPTOP.output("ss -Hltn sport = 7420"))
        demo.ends(0)
