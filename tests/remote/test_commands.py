"""A remote command behaves like a local one, with the laptop's input, terminal and identity."""

import json
import re
import sqlite3
import subprocess
from contextlib import closing

from pair import BOX, CLIENT, LAPTOP, set_login_shell
from support import (
    APP,
    BANNER,
    BROWSER,
    HOLD,
    MERGED,
    PairTest,
    Process,
    RemoteTest,
    Terminal,
    browse,
    checkouts,
    commit,
    finish,
    git,
    in_checkout,
    install_idle_claude,
    leasehold,
    names,
    noise,
    output,
    release,
    show,
    tasks,
    work,
)

ARGUMENTS = [
    *("", " ", "two  words", "it's", '"quoted"', "back\\slash\\", "\\'", "line\nbreak\n", "\r\t\x01\x1b\x7f"),
    *("$HOME", "$(uname)", "`uname`", "!!", "!$", "*", "~", "{a,b}", "a;b&c|d>e", "#", "%self", "(", "=ls"),
    *("-n", "--", "--local", "--remote", "@notes.txt", "é 日本語 🙂", "x" * 100_000),
]


def listeners(host):
    return [line.split()[4] for line in host.output("ss -Hltun").splitlines()]


def logs(batch):
    finish(batch)
    return BOX.run("leasehold", "log", batch).stdout


class OutputTest(RemoteTest):
    def test_a_list_names_its_queue_on_standard_error_and_the_output_is_that_of_the_box(self):
        added = leasehold("add", "--name", "one", "echo out; echo err >&2")
        self.assertEqual((added.stdout, added.stderr), (show("one")["id"] + "\n", ""))
        finish("one")
        # The text of `list` differs, since it names a submitter other than the reader.
        for command in "show one", "history one", "list --json", "show one --json", "history one --json":
            remote = leasehold(*command.split())
            self.assertEqual(re.sub("files: .*\n", "", remote.stdout).strip(), in_checkout(f"leasehold {command}"))
            self.assertEqual(remote.stderr, "")
        self.assertEqual(leasehold("list").stderr, BANNER + "\n")
        log = leasehold("log", "one")
        self.assertEqual(log.stdout, BOX.run("leasehold log one").stdout)
        self.assert_no_local_queue()

    def test_exit_codes_are_those_of_a_local_command(self):
        # ssh itself exits with 255 when it fails.
        for line, code in ("exit 7", 7), ("exit 255", 255), ("kill -9 $$", 137):
            leasehold("add", "--wait", line, code=code)
        self.assertEqual(len(tasks()), 3)
        self.assertIn("missing", leasehold("show", "missing", code=1).stderr)
        leasehold("list", "--no-such-flag", code=2)
        leasehold("add", "--name", "held", HOLD)
        leasehold("wait", "held", "--timeout", "100ms", code=5)
        leasehold("cancel", "held")
        leasehold("wait", "held", code=3)

    def test_standard_input_is_left_to_the_next_command(self):
        line = "seq 3 | { leasehold add -w true >/dev/null && leasehold list >/dev/null && cat; }"
        self.assertEqual(LAPTOP.output(line), "1\n2\n3")

    def test_a_closed_pipe_ends_a_command_that_follows(self):
        leasehold("add", "--name", "endless", "while echo line; do sleep 0.05; done")
        self.assertEqual(LAPTOP.output("leasehold log -f endless | head -n 1"), "line")

    def test_commands_reuse_one_connection(self):
        work("one", "touch one")
        leasehold("list")
        self.assertEqual(self.link.accepted, 1)

    def test_a_command_runs_in_the_same_directory_of_the_checkout(self):
        commit("deep/file")
        self.assertEqual(LAPTOP.output("cd deep && leasehold add -f pwd"), f"{checkouts()[0]}/deep")

    def test_times_have_the_zone_of_the_laptop(self):
        tokyo = {"TZ": "Asia/Tokyo"}
        leasehold("add", "--name", "later", "--after", "2099-01-01 12:00", "true", env=tokyo)
        self.assertIn("1 Jan 2099 12:00", leasehold("show", "later", env=tokyo).stdout)
        self.assertIn("1 Jan 2099 03:00", BOX.output("TZ=UTC leasehold show later"))


class ShellTest(PairTest):
    def assert_works(self, shell, files):
        """The files print text in every shell, and set FROM_RC only in an interactive one."""
        set_login_shell(shell)
        for name, text in files.items():
            BOX.write(name, text)
        self.init()
        printed = output("--", "printf", r"%s\0", *ARGUMENTS, text=False)
        self.assertEqual(printed.decode().split("\0"), [*ARGUMENTS, ""])
        commit("new")
        work("copy", 'cp new copy && echo "$FROM_RC" >variable')
        self.assertEqual(git("show", "leasehold/copy:copy", "leasehold/copy:variable"), "text\ntwo words")
        self.assertEqual(len(json.loads(leasehold("list", "--json").stdout)), 2)

    def test_bash(self):
        rc = "printf Welcome; echo Note >&2\ncase $- in *i*) export FROM_RC='two words' ;; esac\n"
        self.assert_works("/bin/bash", {".bashrc": rc})

    def test_bash_that_replaces_itself(self):
        rc = "case $- in *i*) export FROM_RC='two words'; exec zsh ;; esac\n"
        self.assert_works("/bin/bash", {".bashrc": rc})

    def test_bash_that_starts_tmux(self):
        BOX.write("tmux", "#!/bin/sh\ntest -t 0\n", 0o755)
        rc = "case $- in *i*) export FROM_RC='two words'; test \"$TMUX\" || exec ~/tmux ;; esac\n"
        self.assert_works("/bin/bash", {".bashrc": rc})
        self.assertEqual(output("echo ${TMUX-none}"), "none\n")

    def test_zsh(self):
        files = {".zshenv": "printf Welcome; echo Note >&2\n", ".zshrc": "export FROM_RC='two words'\n"}
        self.assert_works("/usr/bin/zsh", files)

    def test_fish(self):
        rc = "printf Welcome; echo Note >&2\nstatus is-interactive; and set -gx FROM_RC 'two words'\n"
        # Without the directory, an interactive fish starts by reading all manual pages.
        files = {".config/fish/config.fish": rc, ".local/share/fish/generated_completions/none": ""}
        self.assert_works("/usr/bin/fish", files)

    def test_tcsh(self):
        rc = "printf Welcome\nif ($?prompt) setenv FROM_RC 'two words'\n"
        self.assert_works("/usr/bin/tcsh", {".cshrc": rc})


class InputTest(RemoteTest):
    def test_each_reads_the_files_and_pipes_of_the_laptop(self):
        commit("items.txt", "committed\n")
        LAPTOP.write("app/items.txt", "edited\n")
        LAPTOP.write("table.csv", "a,b\n1,2\n")
        for name, source, template, expected in [
            ("file", "items.txt", "{line}", "edited\n"),
            ("outside", "~/table.csv", "{b}", "2\n"),
            ("prefix", "lines:../table.csv", "{line}", "a,b\n1,2\n"),
            ("pipe", "<(seq 2)", "{line}", "1\n2\n"),
            ("input", "-", "{line}", "typed\n"),
        ]:
            LAPTOP.run(f"echo typed | leasehold add --name {name} --each {source} -- echo {template}")
            self.assertEqual(logs(name), expected)

    def test_a_file_that_only_the_box_has_is_missing(self):
        BOX.write("items.txt", "box\n")
        refusal = leasehold("add", "--each", "/home/bob/items.txt", "--", "echo", "{line}", code=1)
        self.assertIn("/home/bob/items.txt", refusal.stderr)
        self.assertEqual(tasks(), [])

    def test_from_and_at_read_the_files_of_the_laptop(self):
        LAPTOP.write("app/lines", "echo one\necho two\n")
        leasehold("add", "--name", "lines", "--from", "lines")
        self.assertEqual(logs("lines"), "one\ntwo\n")
        allow = ("--allow-command", "echo")
        LAPTOP.write("app/args.json", '{"action_command": "echo", "action_command_args": ["at"]}')
        leasehold("submit", "command", *allow, "--name", "at", "--args", "@args.json")
        leasehold("submit", *allow, "--from", "-", input='{"name": "piped", "command": ["echo", "piped"]}\n')
        for name in "at", "piped":
            self.assertEqual(show(name)["action_args"]["action_command_args"], [name])

    def test_a_prompt_comes_from_a_file_or_standard_input(self):
        install_idle_claude()
        LAPTOP.write("app/prompt.md", "Written on the laptop")
        for name, prompt, text in ("file", "@prompt.md", "Written on the laptop"), ("pipe", "-", "Piped"):
            leasehold("agent", "claude", "--name", name, "--after", "1h", prompt, input="Piped")
            self.assertEqual(show(name)["title"], text)

    def test_stdin_arrives_byte_for_byte(self):
        data = noise(300_000)
        LAPTOP.write("app/data.bin", data)
        self.assertTrue(output("--stdin", "data.bin", "cat", text=False) == data)
        self.assertTrue(output("--stdin", "-", "cat", input=data[::-1], text=False) == data[::-1])

    def test_backup_and_restore_use_a_file_of_the_laptop(self):
        leasehold("add", "--wait", "--name", "kept", "true")
        self.assertIn("saved.db", leasehold("backup", "saved.db").stdout)
        with closing(sqlite3.connect(f"file:{APP}/saved.db?immutable=1", uri=True)) as backup:
            self.assertEqual(
                backup.execute("SELECT id FROM schedule_runs").fetchall(), [(show("kept")["id"],)]
            )
        self.assertEqual((APP / "saved.db").stat().st_mode & 0o777, 0o600)
        self.assertEqual(list(BOX.home.rglob("saved.db")), [])
        leasehold("add", "--wait", "--name", "lost", "true")
        self.assertIn("--force", leasehold("backup", "saved.db", code=1).stderr)
        leasehold("stop")
        leasehold("restore", "saved.db")
        self.assertEqual(names(), ["kept"])
        self.assert_no_local_queue()

    def test_mcp_answers_each_request_while_its_input_is_open(self):
        leasehold("add", "--name", "there", "true")
        server = Process("mcp", stdin=subprocess.PIPE)

        def call(number, method, **parameters):
            request = {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}
            server.process.stdin.write(json.dumps(request).encode() + b"\n")
            server.process.stdin.flush()
            server.until(lambda: server.stdout.read_text().count("\n") == number)
            return json.loads(server.stdout.read_text().splitlines()[-1])["result"]

        client = {"name": "test", "version": "1"}
        hello = call(1, "initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo=client)
        self.assertEqual(hello["serverInfo"]["name"], "leasehold")
        self.assertIn("there", str(call(2, "tools/call", name="list", arguments={})))
        server.process.stdin.close()
        server.ends(0)


class PrivacyTest(RemoteTest):
    def assert_not_on_the_box(self, secret):
        found = BOX.run("grep", "-rlsF", secret, "/home/bob", "/tmp", "/var/tmp", "/dev/shm", code=None)
        self.assertEqual(found.stdout, "")

    def test_only_named_variables_travel(self):
        variables = {"NAMED": "named on\nthe laptop", "ANTHROPIC_API_KEY": "unnamed-1", "OTHER": "unnamed-2"}
        leasehold("add", "--name", "env", "--env", "NAMED", f"{HOLD}; env -0", env=variables)
        # Some values are erased when a task ends.
        self.assert_not_on_the_box("unnamed-")
        release()
        seen = dict(entry.split("=", 1) for entry in logs("env").split("\0")[:-1])
        self.assertEqual(
            (seen["NAMED"], seen["HOME"], seen["USER"]), (variables["NAMED"], "/home/bob", "bob")
        )
        self.assertNotRegex(str(seen), "unnamed-|/home/alice")

    def test_env_does_not_take_a_value_that_only_the_box_has(self):
        BOX.append(".bashrc", "export ONLY_THERE=box\n")
        self.assertIn("not set", leasehold("add", "--env", "ONLY_THERE", "true", code=1).stderr)

    def test_tasks_get_a_variable_that_was_added_to_the_login_shell_later(self):
        output("true")
        BOX.append(".bashrc", "export LATER=added\n")
        self.assertEqual(output("echo $LATER"), "added\n")

    def test_no_ssh_agent_is_forwarded(self):
        LAPTOP.append(".ssh/config", "    ForwardAgent yes\n")
        self.link.reset()
        self.assertIn("/agent.", LAPTOP.output("ssh-agent ssh box printenv SSH_AUTH_SOCK"))
        line = "printenv SSH_AUTH_SOCK; find /tmp -type s -name 'agent.*'; echo end"
        self.assertEqual(LAPTOP.output("ssh-agent", "leasehold", "add", "--follow", line), "end")

    def test_ignored_files_travel_only_if_worktreeinclude_names_them(self):
        LAPTOP.write("app/.env", "included\n")
        LAPTOP.write("app/key.secret", "stays-on-the-laptop\n")
        line = "cat .env key.secret 2>/dev/null; echo end"
        self.assertEqual(output("--worktree", line), "end\n")
        commit(".worktreeinclude", ".env\n")
        self.assertEqual(output("--worktree", line), "included\nend\n")
        LAPTOP.write("app/.env", "changed\n")
        self.assertEqual(output("--worktree", line), "changed\nend\n")
        (APP / ".env").unlink()
        self.assertEqual(output("--worktree", line), "end\n")
        self.assert_not_on_the_box("stays-on-the-laptop")

    def test_commits_have_the_identity_of_the_laptop(self):
        BOX.write(".gitconfig", "[user]\nname = Bob\nemail = bob@example.com\n")
        git("config", "user.email", "alice@work.example")
        work("one", "touch own && git add own && git commit -qm own && touch left", "--merge")
        people = git("log", "--format=%an %ae%n%cn %ce", "leasehold/one", MERGED, "^main").splitlines()
        self.assertEqual(people, ["Alice alice@work.example"] * 6)

    def test_the_project_file_needs_the_approval_of_the_laptop(self):
        def queue(name, code):
            return leasehold("agent", "claude", "--name", name, "--after", "1h", "Wait", code=code).stderr

        install_idle_claude()
        queue("approved", 0)
        LAPTOP.write("app/.leasehold.toml", 'check = "echo changed"\n')
        self.assertIn("/home/alice/app/.leasehold.toml is new or has changed", queue("changed", 1))
        self.assertIn("--trust", leasehold("init", code=1).stderr)
        queue("changed", 1)
        leasehold("init", "--trust")
        queue("uncommitted", 0)
        self.assertIn("echo changed", json.dumps(show("uncommitted")["settings"]))
        self.assertCountEqual(names(), ["approved", "uncommitted"])

    def test_a_submit_warns_of_uncommitted_changes(self):
        self.assertNotIn("uncommitted", work("clean", "true").stderr)
        LAPTOP.write("app/notes.txt", "unfinished\n")
        submit = leasehold("add", "--worktree", "--follow", "cat notes.txt")
        self.assertEqual((submit.stdout, submit.stderr.count("uncommitted")), ("first\n", 1), submit)
        self.assertIn("changes to notes.txt", submit.stderr)


class TerminalTest(RemoteTest):
    def test_the_editor_runs_on_the_laptop(self):
        script = '#!/bin/sh\nprintf "Word? "; read -r word; sed -i "s/original/$word-$(uname -n)/" "$1"\n'
        LAPTOP.write("editor", script, 0o755)
        leasehold("add", "--name", "waiting", "--after", "1h", "--", "echo", "original")
        leasehold("add", "--name", "ended", "--wait", "--", "echo", "original")
        for *command, name in ("edit", "waiting"), ("retry", "--edit", "ended"):
            terminal = Terminal(*command, name, env={"EDITOR": "/home/alice/editor"})
            terminal.until_printed("Word? ")
            terminal.press("typed\n")
            terminal.ends(0)
            self.assertEqual(show(name)["command"], "echo typed-laptop")

    def test_the_pager_runs_on_the_laptop(self):
        work("one", "echo changed >notes.txt")
        LAPTOP.write("pager", "#!/bin/sh\ncat >~/paged; echo Paging; read -r key </dev/tty\n", 0o755)
        git("config", "--global", "core.pager", "/home/alice/pager")
        terminal = Terminal("diff", "one")
        terminal.until_printed("Paging")
        terminal.press("q\n")
        terminal.ends(0)
        self.assertRegex((LAPTOP.home / "paged").read_text(), r"\+.*changed")
        self.assertNotIn("changed", terminal.text)

    def test_watch_is_live_until_q_or_ctrl_c(self):
        for name, key in ("quit-key", "q"), ("ctrl-key", "\x03"):
            terminal = Terminal("--watch")
            terminal.until_printed("\x1b[")
            leasehold("add", "--name", name, "true")
            terminal.until_printed(name)
            terminal.press(key)
            code = terminal.ends(0, 130)
            if not CLIENT:
                local = Terminal("--local", "--watch")
                local.until_printed("\x1b[")
                local.press(key)
                local.ends(code)

    def test_ctrl_c_ends_a_wait_with_5_and_leaves_the_task_running(self):
        leasehold("add", "--name", "held", HOLD)
        terminal = Terminal("wait", "held")
        self.until_waiting(terminal)
        terminal.press("\x03")
        terminal.ends(5)
        self.assertEqual(show("held")["status"], "running")
        release()
        leasehold("wait", "held")


class OpenTest(RemoteTest):
    sshd_settings = "AllowTcpForwarding no\n"

    def test_the_link_works_on_the_laptop_and_nothing_listens_on_the_network(self):
        leasehold("add", "--wait", "--name", "shown-in-the-browser", "true")
        before = listeners(LAPTOP)
        terminal = Terminal("open", "--no-browser", "shown-in-the-browser")
        link = terminal.until(lambda: re.search(r"http://127\.0\.0\.1:\d+/sign-in/\S+(?=\s)", terminal.text))
        self.assertIn("shown-in-the-browser", browse(link[0]))
        self.assertNotIn("ssh -N", terminal.text)
        for host in LAPTOP, BOX:
            self.assertEqual([name for name in listeners(host) if not name.startswith("127.0.0.1:")], [])
        terminal.press("\n")
        terminal.until(lambda: terminal.text.count("/sign-in/") == 2)
        terminal.press("\x03")
        terminal.ends(0)
        self.assertEqual(listeners(LAPTOP), before)

    def test_the_browser_starts_on_the_laptop(self):
        leasehold("add", "--wait", "--name", "shown-in-the-browser", "true")
        LAPTOP.write("browser", BROWSER, 0o755)
        dashboard = Process("open", "shown-in-the-browser", env={"BROWSER": "/home/alice/browser"})
        dashboard.until((LAPTOP.home / "page").exists)
        self.assertIn("shown-in-the-browser", (LAPTOP.home / "page").read_text())
