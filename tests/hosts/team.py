#!/usr/bin/env python3
"""A team on one machine: four hosts, a git remote, PostgreSQL and a scripted model. Needs root.

    team.py up BINARY [--bare]   start it. With --bare, no host has a configuration file or a worker
    team.py on HOST [COMMAND]    run a shell line, a program with arguments, or an interactive shell
    team.py kill HOST            SIGKILL all its processes, as in a power failure
    team.py boot HOST            start a killed host with its home, but not its worker
    team.py down                 end all processes, and discard all files

    team.py up target/debug/leasehold
    team.py on laptop leasehold agent claude --name a 'script: write a.txt'
    team.py on laptop 'leasehold wait a && git merge leasehold/a'
    team.py on server1 'cat ~/.local/state/leasehold/worker.log'

HOST        user      worker  claude, codex  password for the remote
laptop      alice     no      no             in the URL of its clone ~/app, where commands start
server1     worker1   yes     yes            in ~/.git-credentials
server2     worker2   yes     yes            in ~/.git-credentials
unprepared  worker3   yes     no             none

Each host has its own processes, host name, machine id, boot id, /home, /opt, /run and temporary directories.
The rest of the machine's files is visible to all. The hosts share a private loopback, and have no other
network. The store is postgres://queue@db.example/leasehold, with its password in ~/.pgpass. The remote is
http://git.example/team/app.git, and each password is `secret-of-HOST` for the user HOST.
tests/agents/README.md describes the prompts that the model understands.

`on outside` runs as root beside the hosts, in /run/team. There `psql` reaches the store, `hosts/` has the
home of each host, `git/` the remote's repositories, `git.log` its requests, and `model/` is the model's $MOCK.

All files are in memory. TEAM names the team, so that several can be up at once. AGENT_PATH has the agents;
without it they are installed as by `.ci/agents`. TEST_POSTGRES_BIN has initdb, if it is not found.
"""

import base64
import os
import shlex
import shutil
import signal
import subprocess
import sys
import threading
import time
import uuid
from contextlib import suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
ROOT = Path("/run/team")
REMOTE = "http://git.example/team/app.git"
REMOTE_DIRECTORY = ROOT / "git/team/app.git"
REMOTE_LOG = ROOT / "git.log"
MODEL = ROOT / "model"
SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin"
AGENTS = ("claude", "codex")
POSTGRES_UID = 61000
TIMEOUT = 120

CONFIGURATION = """\
store = "postgres://queue@db.example/leasehold"

[worker]
allow = ["claude", "codex", "make", "sh"]
"""
WORKER_CONFIGURATION = """\
repositories = ["http://git.example/team/"]
concurrency = 4
lease_ttl = "10s"
tick = "1s"
log = "info"
"""
PROJECT = {
    ".gitignore": ".env\nbuild/\n",
    ".leasehold.toml": 'setup = "sh setup.sh"\ncheck = "sh check.sh"\n',
    "setup.sh": "mkdir -p build && uname -n >build/prepared\n",
    # The record is outside the tree, since the tree is removed.
    "check.sh": 'test "$(cat build/prepared)" = "$(uname -n)" && echo "$LEASEHOLD_TASK_ID" >>~/checked\n',
}

# The first process of a host, in the directory of its files. When it dies, the kernel kills all others.
INIT = """
read -r pid _ </proc/self/stat
hostname "$1"
mount -t proc proc /proc
mount --bind boot-id /proc/sys/kernel/random/boot_id
mount --bind machine-id /etc/machine-id
mount --bind home /home
mount --rbind opt /opt
for directory in /tmp /var/tmp /dev/shm; do mount -t tmpfs tmpfs $directory; done
umount --lazy /run
mount -t tmpfs -o mode=755 tmpfs /run
# A sandbox may mount /proc only if one mount of it has nothing covered.
mount -t proc -o X-mount.mkdir proc /run/proc
echo "$pid" >pid
cd /
sleep infinity &
wait
"""


def run(*command, code=0, label=None, **options):
    """Runs a command to its end. With `code=None` it may fail."""
    options = {"stdin": subprocess.DEVNULL, "text": True, "timeout": TIMEOUT, **options}
    done = subprocess.run(command, capture_output=True, check=False, **options)
    if code not in (None, done.returncode):
        line = label or shlex.join(map(str, command))
        raise AssertionError(f"{line}\nexited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done


def until(condition, state=lambda: ""):
    """Returns the first true value of `condition`, or fails with the last `state`."""
    end = time.monotonic() + TIMEOUT
    while not (value := condition()):
        assert time.monotonic() < end, f"still waiting after {TIMEOUT} s\n{state()}"
        time.sleep(0.2)
    return value


def spawn(*command, log, **options):
    """Starts a process that outlives its caller."""
    with log.open("a") as file:
        streams = {"stdin": subprocess.DEVNULL, "stdout": file, "stderr": file}
        return subprocess.Popen(command, start_new_session=True, **streams, **options)


def until_written(file, process, log):
    """Waits for the file with which a process reports that it is ready."""
    until(lambda: process.poll() is not None or (file.exists() and file.stat().st_size), log.read_text)
    assert process.poll() is None, log.read_text()


def bind(source, target):
    run("mount", "--bind", "-o", "ro", source, target)


def as_user(uid):
    return ["setpriv", f"--reuid={uid}", f"--regid={uid}", "--clear-groups"]


@dataclass(frozen=True)
class Host:
    name: str
    user: str
    uid: int

    @property
    def files(self):
        return ROOT / "hosts" / self.name

    @property
    def home(self):
        """The home directory, as seen from outside the host."""
        return self.files / "home" / self.user

    @property
    def password(self):
        return f"secret-of-{self.name}"

    @property
    def is_up(self):
        return (self.files / "pid").exists()

    @property
    def directory(self):
        """Where commands start."""
        home = f"/home/{self.user}"
        return f"{home}/app" if self == LAPTOP and (self.home / "app").is_dir() else home

    def variables(self):
        home = f"/home/{self.user}"
        variables = {"HOME": home, "USER": self.user, "LOGNAME": self.user, "SHELL": "/bin/bash"}
        variables |= {"LANG": "C.UTF-8", "TERM": os.environ.get("TERM", "dumb")}
        variables["PATH"] = f"{home}/.local/bin:/opt/leasehold:{SYSTEM_PATH}"
        if self in SERVERS:
            variables["PATH"] = f"/opt/agents/bin:{variables['PATH']}"
        if self in WORKERS:
            variables |= model_variables()
        return variables

    def enter(self):
        """The start of a command that runs here as root."""
        assert self.is_up, f"{self.name} was killed; start it with `team.py boot {self.name}`"
        pid = (self.files / "pid").read_text().strip()
        return ["nsenter", "--target", pid, "--mount", "--uts", "--ipc", "--pid"]

    def command(self, *words):
        """The command that runs `words` here. A single word is a shell line."""
        return [
            *self.enter(),
            *as_user(self.uid),
            *("env", "-i", "-C", self.directory, *map("=".join, self.variables().items())),
            *(("bash", "-c", *words) if len(words) == 1 else words),
        ]

    def run(self, *words, **options):
        return run(*self.command(*words), label=f"{self.name}$ {shlex.join(map(str, words))}", **options)

    def output(self, *words, **options):
        return self.run(*words, **options).stdout.strip()

    def write(self, name, text):
        """Creates a file below the home directory that only the user can read."""
        self.run("install", "-D", "-m", "600", "/dev/null", f"/home/{self.user}/{name}")
        (self.home / name).write_text(text)

    def install(self):
        (self.files / "opt/leasehold").mkdir(parents=True)
        self.home.mkdir(parents=True, mode=0o700)
        os.chown(self.home, self.uid, self.uid)
        (self.files / "machine-id").write_text(f"{uuid.uuid4().hex}\n")
        os.link(ROOT / "leasehold", self.files / "opt/leasehold/leasehold")
        if self in SERVERS:
            install_agents(self.files / "opt/agents")
        self.boot()
        self.write(".pgpass", "db.example:*:leasehold:queue:secret-of-queue\n")
        if self in SERVERS:
            self.log_in()
            self.write(".codex/config.toml", (MODEL / "home/.codex/config.toml").read_text())

    def log_in(self):
        self.write(".git-credentials", f"http://{self.name}:{self.password}@git.example\n")
        self.write(".gitconfig", "[credential]\nhelper = store\n")

    def boot(self):
        assert not self.is_up, f"{self.name} is already up"
        (self.files / "boot-id").write_text(f"{uuid.uuid4()}\n")
        (self.files / "init").write_text(INIT)
        log = self.files / "init.log"
        unshare = ("unshare", "--mount", "--uts", "--ipc", "--pid", "--fork")
        init = spawn(*unshare, "sh", "-e", "init", self.name, cwd=self.files, log=log)
        until_written(self.files / "pid", init, log)
        threading.Thread(target=init.wait, daemon=True).start()

    def kill(self):
        assert self.is_up, f"{self.name} was already killed"
        pid = int((self.files / "pid").read_text())
        os.kill(pid, signal.SIGKILL)
        # The first process of a namespace is the last to go.
        until(lambda: not Path(f"/proc/{pid}").exists())
        (self.files / "pid").unlink()


LAPTOP = Host("laptop", "alice", 61001)
SERVERS = (Host("server1", "worker1", 61002), Host("server2", "worker2", 61003))
UNPREPARED = Host("unprepared", "worker3", 61004)
WORKERS = (*SERVERS, UNPREPARED)
HOSTS = {host.name: host for host in (LAPTOP, *WORKERS)}


def install_agents(directory):
    found = {name: Path(shutil.which(name, path=os.environ["AGENT_PATH"])) for name in (*AGENTS, "node")}
    modules = found["codex"].parents[1].resolve()
    for name in "bin", "node_modules":
        (directory / name).mkdir(parents=True)
    bind(modules, directory / "node_modules")
    for name in AGENTS:
        (directory / "bin" / name).symlink_to("../node_modules" / found[name].resolve().relative_to(modules))
    (directory / "bin/node").touch()
    bind(found["node"], directory / "bin/node")


def start_model():
    """The script of the agents' own tests starts the model, and provides the settings that select it."""
    (MODEL / "home").mkdir(parents=True)
    variables = {"PATH": os.environ["PATH"], "MOCK": MODEL, "HOME": MODEL / "home", "TMPDIR": MODEL / "tmp"}
    report = 'env >"$MOCK/new" && mv "$MOCK/new" "$MOCK/variables" && exec sleep infinity'
    script, log = CHECKOUT / "tests/agents/run.sh", ROOT / "model.log"
    model = spawn("sh", script, "--inside", "sh", "-c", report, env=variables, log=log)
    until_written(MODEL / "variables", model, log)


def model_variables():
    lines = (MODEL / "variables").read_text().splitlines()
    prefixes = ("ANTHROPIC_", "OPENAI_", "CLAUDE_", "DISABLE_")
    return dict(line.split("=", 1) for line in lines if line.startswith(prefixes))


def start_postgres():
    programs, directory = Path(os.environ["TEST_POSTGRES_BIN"]), ROOT / "postgres"
    directory.mkdir(mode=0o700)
    os.chown(directory, POSTGRES_UID, POSTGRES_UID)
    owner = (*as_user(POSTGRES_UID), "env", "-C", directory, "PGDATA=data")
    cluster = ("--username=postgres", "--encoding=UTF8", "--locale=C", "--no-sync")
    run(*owner, programs / "initdb", *cluster, "--auth-local=trust", "--auth-host=scram-sha-256")
    # The server is killed in the end, and would leave its default shared memory in /dev/shm.
    settings = f"-h 127.0.0.1 -k {directory} -c dynamic_shared_memory_type=mmap"
    run(*owner, programs / "pg_ctl", "start", "--wait", "--log=log", "-o", settings)
    role = "CREATE ROLE queue LOGIN PASSWORD 'secret-of-queue'"
    run(programs / "psql", "-X", "-c", role, "-c", "CREATE DATABASE leasehold OWNER queue", "postgres")


def dump():
    return run(Path(os.environ["TEST_POSTGRES_BIN"], "pg_dump")).stdout


class Remote(BaseHTTPRequestHandler):
    """Git over HTTP. Each host has its own password, and may push."""

    def do_GET(self):
        body = self.body()
        credentials = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic "))
        user, _, password = credentials.decode().partition(":")
        if user not in HOSTS or password != HOSTS[user].password:
            return self.reply(401, [("WWW-Authenticate", 'Basic realm="team"')], b"")
        with REMOTE_LOG.open("a") as log:
            print(user, self.command, self.path, file=log)
        path, _, query = self.path.partition("?")
        variables = {
            "PATH": SYSTEM_PATH,
            "GIT_PROJECT_ROOT": ROOT / "git",
            "GIT_HTTP_EXPORT_ALL": "1",
            "REMOTE_USER": user,
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
        }
        done = run("git", "http-backend", env=variables, stdin=None, input=body, text=False, code=None)
        head, _, content = done.stdout.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.reply(int(headers.pop("Status", "200")[:3]), headers.items(), content)

    do_POST = do_GET

    def body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(chunks)

    def reply(self, status, headers, content):
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(content))):
            self.send_header(name, value)
        with suppress(ConnectionError):
            self.end_headers()
            self.wfile.write(content)

    def log_message(self, *_):
        pass


def start_remote():
    run("git", "init", "--bare", "-b", "main", REMOTE_DIRECTORY, env={"PATH": SYSTEM_PATH})
    server = ThreadingHTTPServer(("127.0.0.1", 80), Remote)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def create_project():
    LAPTOP.write(".gitconfig", "[user]\nname = Alice\nemail = alice@example.com\n")
    for name, text in PROJECT.items():
        LAPTOP.write(f"app/{name}", text)
    url = REMOTE.replace("//", f"//laptop:{LAPTOP.password}@")
    LAPTOP.run(f"git init -b main && git remote add origin {url}")
    LAPTOP.run("git add . && git commit -m start && git push -u origin main")


def replace_system_files(hosts, services):
    """Adds the users and host names in this namespace only, and hides any agents that the machine has."""
    # A package that is installed meanwhile may replace /etc/passwd, which would remove a mount on that file.
    run("cp", "-a", "/etc", ROOT / "etc")
    run("mount", "--bind", ROOT / "etc", "/etc")
    users = services | {host.user: host.uid for host in hosts.values()}
    users |= {"root": 0, "nobody": 65534}
    for name, lines in {
        "passwd": [f"{user}:x:{uid}:{uid}::/home/{user}:/bin/bash" for user, uid in users.items()],
        "group": [f"{user}:x:{uid}:" for user, uid in users.items()],
        "hosts": [f"127.0.0.1 {name}" for name in ("localhost", "db.example", "git.example", *hosts)],
    }.items():
        (ROOT / f"etc-{name}").write_text("\n".join(lines) + "\n")
        bind(ROOT / f"etc-{name}", f"/etc/{name}")
    for name in AGENTS:
        while program := shutil.which(name, path=SYSTEM_PATH):
            run("mount", "--bind", "/dev/null", program)


def use_postgres():
    for name in [name for name in os.environ if name.startswith("PG")]:
        del os.environ[name]
    os.environ.update(PGHOST=str(ROOT / "postgres"), PGUSER="postgres", PGDATABASE="leasehold")


def create_root():
    assert os.getppid() == 1 and os.environ.get("TEAM_INSIDE"), "this would mount over the machine's files"
    os.umask(0o022)
    run("ip", "link", "set", "lo", "up")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    ROOT.mkdir()


def start(binary, is_bare=False):
    """Starts the team. It ends with the calling process, which `isolated` must have started."""
    create_root()
    shutil.copyfile(binary, ROOT / "leasehold")
    (ROOT / "leasehold").chmod(0o755)
    replace_system_files(HOSTS, {"database": POSTGRES_UID})
    use_postgres()
    start_postgres()
    start_model()
    start_remote()
    for host in HOSTS.values():
        host.install()
    create_project()
    if is_bare:
        return
    LAPTOP.write(".config/leasehold/config.toml", CONFIGURATION)
    LAPTOP.run("leasehold init --trust")
    for host in WORKERS:
        host.write(".config/leasehold/config.toml", CONFIGURATION + WORKER_CONFIGURATION)
        host.run("leasehold start")


def isolated(script, *arguments, needs=("AGENT_PATH", "TEST_POSTGRES_BIN")):
    """The command that runs a script in new namespaces. All its processes and mounts end with it."""
    if os.geteuid() != 0:
        sys.exit("the team needs root, for its users and namespaces")
    for variable, line in {
        "AGENT_PATH": 'install_agents >&2; echo "$agent_path"',
        "TEST_POSTGRES_BIN": "source .ci/lib/postgres.sh; server_programs",
    }.items():
        if variable in needs and not os.environ.get(variable):
            lookup = ("bash", "-c", f"source .ci/lib/common.sh; {line}")
            os.environ[variable] = run(*lookup, cwd=CHECKOUT, timeout=600).stdout.strip()
    return [
        *("unshare", "--net", "--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"),
        # The shell is the first process, and reaps the orphans.
        *("env", "TEAM_INSIDE=1", "sh", "-c", '"$@"; exit', "init", sys.executable, "-B", script, *arguments),
    ]


def record():
    return Path(f"/run/leasehold-{os.environ.get('TEAM', 'team')}.pid")


def identity(pid):
    """The id and start time of a live process. The id alone could be another process by now."""
    with suppress(OSError):
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        return None if fields[0] == "Z" else f"{pid} {fields[19]}"


def first_process():
    """The first process of the team that is up, if any."""
    with suppress(FileNotFoundError):
        recorded = record().read_text()
        pid = int(recorded.split()[0])
        return pid if identity(pid) == recorded else None


def up(command, hosts):
    if first_process():
        sys.exit(f"the team is already up; end it with `{sys.argv[0]} down`, or set TEAM to another name")
    streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    team = subprocess.Popen(command, start_new_session=True, text=True, **streams)
    try:
        if (line := team.stdout.readline()) != "up\n":
            sys.exit(line + team.stdout.read())
        record().write_text(identity(int(Path(f"/proc/{team.pid}/task/{team.pid}/children").read_text())))
    except BaseException:
        team.kill()
        raise
    print("up:", *hosts)


def down():
    if pid := first_process():
        os.kill(pid, signal.SIGKILL)
        until(lambda: not identity(pid))
    record().unlink(missing_ok=True)


def execute(command):
    # Python ignores this signal, and a pipeline in the command would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvp(command[0], command)


def repeat_inside():
    """Runs this script again, in the namespaces of the team that is up."""
    pid = first_process() or sys.exit(f"no team is up; start one with `{sys.argv[0]} up BINARY`")
    enter = ("nsenter", "--target", str(pid), "--net", "--mount", "--ipc", "--pid")
    script = os.path.realpath(sys.argv[0])
    execute([*enter, "env", "TEAM_INSIDE=1", sys.executable, "-B", script, *sys.argv[1:]])


def main():
    is_inside = bool(os.environ.get("TEAM_INSIDE"))
    match sys.argv[1:]:
        case ["up", binary, *flags] if flags in ([], ["--bare"]):
            if not is_inside:
                return up(isolated(__file__, "up", os.path.realpath(binary, strict=True), *flags), HOSTS)
            start(binary, is_bare=bool(flags))
            print("up", flush=True)
            signal.pause()
        case ["down"]:
            down()
        case ["on" | "kill" | "boot", _, *_] if not is_inside:
            repeat_inside()
        case ["on", "outside", *words]:
            use_postgres()
            os.chdir(ROOT)
            execute(words if len(words) > 1 else ["bash", "-c", *(words or ["bash"])])
        case ["on", name, *words] if name in HOSTS:
            execute(HOSTS[name].command(*(words or ["bash"])))
        case ["kill", name] if name in HOSTS:
            HOSTS[name].kill()
        case ["boot", name] if name in HOSTS:
            HOSTS[name].boot()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main()
    except AssertionError as error:
        sys.exit(str(error))
