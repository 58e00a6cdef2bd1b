#!/usr/bin/env python3
"""A laptop and a box on one machine, with only ssh between them. Needs root.

    pair.py up BINARY [--agents]   start them. With --agents, the box has real agents and a scripted model
    pair.py on HOST [COMMAND]      run a shell line, a program with arguments, or an interactive shell
    pair.py link FAULT             cut, reset, black-hole, go-stale or restore
    pair.py link cut-after N WAY   cut after N more bytes `up` to the box or `down` from it
    pair.py link delay SECONDS     delay each direction
    pair.py down                   end all processes, and discard all files

    pair.py up target/debug/leasehold
    pair.py on laptop leasehold init --remote box --check true
    pair.py on laptop leasehold add -f uname -n

HOST    user   leasehold                 commands start in
laptop  alice  /opt/leasehold/leasehold  ~/app, a repository with one commit
box     bob    ~/.local/bin/leasehold    ~

The hosts are those of tests/hosts/team.py, but each also has a loopback of its own. `Host box` in the laptop's
~/.ssh/config leads through the link to the box's sshd. As on Debian, the box's ~/.bashrc is read only by
interactive shells. `on outside` runs as root in /run/team, where `hosts/` has both homes and `sshd.log`.

CLIENT may name a program that was built with LEASEHOLD_CLIENT_ONLY=1. The laptop then has that one, and resembles a
Mac: it lacks /proc and the calls in like_macos.py, and its TMPDIR is long and leads through a link.

All files are in memory. TEAM names the pair, so that several can be up at once.
"""

import ctypes
import os
import shlex
import socket
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from link import Link

sys.path.append(str(Path(__file__).resolve().parents[1] / "hosts"))
import team
from team import ROOT, run

PROGRAM = "/opt/leasehold/leasehold"
LAPTOP_NETWORK = "/run/netns/laptop"
SSHD, LINK = ("127.0.0.1", 22), ("127.0.0.1", 2222)
SSHD_LOG = ROOT / "sshd.log"
CONTROL = ROOT / "link"
CLIENT = os.environ.get("CLIENT")
# The program of an earlier release, for test_versions.py.
EARLIER = os.environ.get("EARLIER")
CLIENT_TMPDIR = f"/var/tmp/folders/zz/{'x' * 30}/T/"
LIKE_MACOS = ("/usr/bin/python3", "-IS", "-c", Path(__file__).with_name("like_macos.py").read_text())

SSHD_CONFIGURATION = """\
ListenAddress 127.0.0.1
HostKey /opt/ssh/key
PidFile /opt/ssh/pid
UsePAM no
PasswordAuthentication no
AcceptEnv LANG LC_*
# The default takes a tenth of a second of CPU time for each connection.
KexAlgorithms curve25519-sha256
"""
SSH_CONFIGURATION = f"""\
Host box
    HostName {LINK[0]}
    Port {LINK[1]}
    User bob
    IdentityFile ~/.ssh/key
"""
PROFILE = '. ~/.bashrc\nPATH="$HOME/.local/bin:$PATH"\n'
BASHRC = "case $- in *i*) ;; *) return ;; esac\n"


class Host(team.Host):
    def install(self, binary):
        self.home.mkdir(parents=True, mode=0o700)
        os.chown(self.home, self.uid, self.uid)
        (self.files / "machine-id").write_text(f"{uuid.uuid4().hex}\n")
        program = self.files / PROGRAM.lstrip("/")
        program.parent.mkdir(parents=True)
        program.touch()
        # Each test has its own pair, and a copy would take longer than the rest of the start.
        team.bind(binary, program)

    def write(self, name, content, mode=0o600):
        """Creates a file of the user below the home directory. Returns its path outside the host."""
        file = self.home / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        file.chmod(mode)
        for path in Path(name), *Path(name).parents:
            os.chown(self.home / path, self.uid, self.uid)
        return file

    def append(self, name, text):
        file = self.home / name
        self.write(name, (file.read_text() if file.exists() else "") + text)


class Laptop(Host):
    @property
    def directory(self):
        return "/home/alice/app" if (self.home / "app").is_dir() else "/home/alice"

    def enter(self):
        return [*super().enter(), f"--net={LAPTOP_NETWORK}"]

    def variables(self):
        return super().variables() | ({"TMPDIR": CLIENT_TMPDIR} if CLIENT else {})

    def command(self, *words):
        command = super().command(*words)
        if CLIENT:
            start = command.index("env")
            command[start:start] = LIKE_MACOS
        return command

    def resemble_macos(self):
        # macOS has /dev/fd, which on Linux leads through /proc.
        hide = "mount -t tmpfs tmpfs /proc && mkdir /proc/self && ln -s /run/proc/self/fd /proc/self"
        run(*self.enter(), "sh", "-c", hide)
        self.run(f"cd /var/tmp && mkdir private && ln -s private folders && mkdir -p {CLIENT_TMPDIR}")


LAPTOP, BOX = Laptop("laptop", "alice", 61001), Host("box", "bob", 61002)
HOSTS = {host.name: host for host in (LAPTOP, BOX)}


def laptop_socket():
    """A socket on the laptop's loopback. A namespace belongs to a thread, so only that thread moves."""

    def create():
        with open(LAPTOP_NETWORK) as network:
            assert ctypes.CDLL(None).setns(network.fileno(), 0) == 0
        return socket.socket()

    with ThreadPoolExecutor(1) as thread:
        return thread.submit(create).result()


def create_key(file):
    """Returns the public key."""
    file.parent.mkdir(parents=True, exist_ok=True)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file)
    return file.with_suffix(".pub").read_text()


def configure_ssh(settings):
    directory = BOX.files / "opt/ssh"
    LAPTOP.write(".ssh/known_hosts", f"[{LINK[0]}]:{LINK[1]} {create_key(directory / 'key')}")
    BOX.write(".ssh/authorized_keys", create_key(ROOT / "key"))
    LAPTOP.write(".ssh/key", (ROOT / "key").read_text())
    LAPTOP.write(".ssh/config", SSH_CONFIGURATION)
    (directory / "config").write_text(SSHD_CONFIGURATION + settings)


def start_sshd():
    ready = BOX.files / "opt/ssh/pid"
    ready.unlink(missing_ok=True)
    line = "mkdir /run/sshd && exec env -i /usr/sbin/sshd -D -e -f /opt/ssh/config"
    sshd = team.spawn(*BOX.enter(), "sh", "-c", line, log=SSHD_LOG)
    team.until_written(ready, sshd, SSHD_LOG)


def set_login_shell(shell):
    """Applies to the box's next connection."""
    file = ROOT / "etc-passwd"
    file.write_text(file.read_text().replace("/home/bob:/bin/bash", f"/home/bob:{shell}"))


def start_agents():
    """Claude Code has a subscription and Codex a key, which only an interactive shell of the box gets."""
    team.install_agents(BOX.files / "opt/agents")
    team.start_model()
    variables = team.model_variables() | {"CLAUDE_CODE_OAUTH_TOKEN": "dummy-subscription"}
    del variables["ANTHROPIC_API_KEY"]
    exports = "".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items())
    BOX.append(".bashrc", f"{exports}PATH=/opt/agents/bin:$PATH\n")
    BOX.write(".codex/config.toml", (team.MODEL / "home/.codex/config.toml").read_text())


class Pair:
    """Starts both hosts. They end with the calling process, which `isolated` must have started."""

    def __init__(self, binary, *, has_agents=False, sshd_settings="", earlier_on=None):
        team.create_root()
        team.replace_system_files(HOSTS, {"sshd": 61000})
        # The namespace outside the hosts is the box's network, with sshd and the model.
        run("sh", "-c", "ip netns add laptop && ip -n laptop link set lo up")
        for host in HOSTS.values():
            current = CLIENT if CLIENT and host is LAPTOP else binary
            host.install(EARLIER if host is earlier_on else current)
        BOX.write(".profile", PROFILE)
        BOX.write(".bashrc", BASHRC)
        if has_agents:
            start_agents()
        for host in HOSTS.values():
            host.boot()
        if CLIENT:
            LAPTOP.resemble_macos()
        BOX.run(f"mkdir -p .local/bin && ln -s {PROGRAM} .local/bin")
        configure_ssh(sshd_settings)
        start_sshd()
        listener = laptop_socket()
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(LINK)
        self.link = Link(listener, SSHD)
        LAPTOP.write(".gitconfig", "[user]\nname = Alice\nemail = alice@example.com\n")
        LAPTOP.write("app/.gitignore", ".env\n*.secret\n")
        LAPTOP.write("app/notes.txt", "first\n")
        LAPTOP.run("git init -b main && git add . && git commit -m start")


def isolated(script, *arguments, has_agents=False):
    return team.isolated(script, *arguments, needs=["AGENT_PATH"] if has_agents else [])


def obey(link):
    """Applies each line that `pair.py link` sends."""
    with socket.create_server(str(CONTROL), family=socket.AF_UNIX) as server:
        print("up", flush=True)
        while True:
            with server.accept()[0] as client:
                match client.recv(100).decode().split():
                    case ["cut" | "reset" | "black-hole" | "go-stale" | "restore" as fault]:
                        getattr(link, fault.replace("-", "_"))()
                    case ["cut-after", count, "up" | "down" as way] if count.isdigit():
                        link.cut_after(int(count), way)
                    case ["delay", seconds] if seconds.replace(".", "", 1).isdigit():
                        link.delay = float(seconds)
                    case _:
                        client.sendall(b"no such fault")


def main():
    os.environ.setdefault("TEAM", "pair")
    is_inside = bool(os.environ.get("TEAM_INSIDE"))
    match sys.argv[1:]:
        case ["up", binary, *flags] if flags in ([], ["--agents"]):
            if is_inside:
                return obey(Pair(binary, has_agents=bool(flags)).link)
            binary = os.path.realpath(binary, strict=True)
            team.up(isolated(__file__, "up", binary, *flags, has_agents=bool(flags)), HOSTS)
        case ["down"]:
            team.down()
        case ["on" | "link", _, *_] if not is_inside:
            team.repeat_inside()
        case ["on", "outside", *words]:
            os.chdir(ROOT)
            team.execute(words if len(words) > 1 else ["bash", "-c", *(words or ["bash"])])
        case ["on", name, *words] if name in HOSTS:
            team.execute(HOSTS[name].command(*(words or ["bash"])))
        case ["link", *words]:
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(CONTROL))
                client.sendall(" ".join(words).encode())
                sys.exit(client.recv(100).decode() or None)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main()
    except AssertionError as error:
        sys.exit(str(error))
