"""What users' scripts do through each interface.

Add steps at the end of a script, or add a script. The next recording adds them to the baseline, which holds what
each existing step got.
"""

import contextlib
import json
import re
import sqlite3
import sys
import urllib.error
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from home import until
from interface import http_json
from observe import Session

Script = Callable[[Session], None]
SCRIPTS: list[Script] = []
CLIENT_ENV = "--client-env A --client-env EXIT"
REPOSITORY = """git init -qb main; git config user.name t; git config user.email t@example.com
    echo teh >README; git add .; git commit -qm First"""


def script(function: Script) -> Script:
    SCRIPTS.append(function)
    return function


def observe(program: str | Path) -> dict[str, Any]:
    """Runs all scripts, and returns their steps by name."""

    def run(function: Script) -> dict[str, Any]:
        with Session(program) as session:
            function(session)
            return {f"{function.__name__}/{step}": value for step, value in session.steps.items()}

    with ThreadPoolExecutor(3) as pool:
        return {step: value for steps in pool.map(run, SCRIPTS) for step, value in steps.items()}


@script
def tasks(it: Session) -> None:
    it.runs("arguments", """leasehold add -n plain -- probe 'a b' '' '$HOME' '{x}' -n '*' é""")
    it.runs("line", """OWN=1 leasehold add 'probe "$OWN" $(echo a b) "c d" | cat'""")
    it.runs("directory", "leasehold add --cwd 'sub dir' -- probe")
    it.runs("variables", "A=shell B=shell leasehold add --env A=typed --env B --env 'C=x=y z' -- probe")
    it.runs("input", "echo hello | leasehold add --stdin - -- probe")
    it.runs("submit", "OWN=1 leasehold submit command --env A=1 -- probe submitted")
    it.runs("check", "leasehold add -n checked --check 'probe check' -- probe task")
    it.runs("attempts", "leasehold add -n failing --env EXIT=3 --max-failures 2 --backoff 1ms -- probe")
    resumed = "--max-failures 2 --backoff 1ms --retry-command 'probe again {attempt}'"
    it.runs("retry-command", f"leasehold add {resumed} -- sh -c 'exit 1'")
    it.runs("order", "leasehold add -- probe last; leasehold add --priority 5 -- probe first")
    it.runs("after", "leasehold add -n a -- probe a; leasehold add --priority 9 --after-task a -- probe b")
    lines = '{"name": "one", "command": ["probe", "1"]}\n{"command": ["probe", "2"], "after_task": ["one"]}'
    it.runs("file", f"echo '{lines}' | leasehold submit --atomic --from -")
    steps = [
        {"kind": "command", "args": {"action_command": "probe", "action_command_args": [n]}} for n in "12"
    ]
    it.runs("workflow", f"leasehold submit workflow -n flow --args '{json.dumps({'steps': steps})}'")
    it.runs("edit", "leasehold add -n edited -- probe old; leasehold edit edited --env A=1 -- probe new")
    schedule = "leasehold schedule add nightly @daily --zone UTC --env A=1 -- probe scheduled"
    it.runs("schedule", f"{schedule}; leasehold schedule run nightly")
    for name in ("plain", "checked", "failing"):
        it.prints(f"show-{name}", f"leasehold show {name} --json")
    it.prints("history", "leasehold history failing --json")
    it.prints("steps", "leasehold steps flow --json")
    it.prints("log", "leasehold log plain")
    it.prints("list", "leasehold list --status failed --json")
    it.prints("schedules", "leasehold schedule list --json")


@script
def exit_codes(it: Session) -> None:
    ends = {
        "ok": "-- true",
        "code": "-- sh -c 'exit 7'",
        "signal": "-- sh -c 'kill -9 $$'",
        "timeout": "--timeout 100ms -- sleep 60",
        "check": "--check false -- true",
        "file": "--expect-file missing -- true",
        "dependency": "--after-task code -- true",
        "leftover": "'sleep 60 & true'",
    }
    it.prepare("\n".join(f"leasehold add -n {name} {words}" for name, words in ends.items()))
    it.prepare("leasehold add -n cancelled -- true; leasehold cancel cancelled")
    it.work()
    for name in (*ends, "cancelled"):
        it.exits(f"wait-{name}", f"leasehold wait {name}")
    for name in ("signal", "timeout", "check", "dependency", "leftover"):
        it.prints(f"show-{name}", f"leasehold show {name} --json")
    it.prints("report", "leasehold report --since 1h --json")
    it.prepare("leasehold limit set db 1; leasehold add -n later --after 1h --uses db -- true")
    for step, words in {
        "wait-several": "wait ok code",
        "wait-too-long": "wait later --timeout 100ms",
        "unknown-task": "show nothing",
        "unknown-flag": "add --no-such-flag -- true",
        "missing-program": "add -- no-such-program",
        "not-allowed": "submit command -- rm x",
        "bash-syntax": "add 'true &>/dev/null'",
        "cancel-ended": "cancel ok",
        "retry-waiting": "retry later",
        "verify": "verify",
    }.items():
        it.exits(step, f"leasehold {words}")
    it.exits("same-key", 'test "$(leasehold add --key k -- true)" = "$(leasehold add --key k -- true)"')
    it.exits("taken-key", "leasehold add --key k -- false")
    it.prints("why", "leasehold why later --json")
    it.prints("limits", "leasehold limit close db >&2; leasehold limit list --json")
    it.prints("prune", "leasehold prune --keep-failed >&2; leasehold list --json | grep -o '\"name\":[^,]*'")


@script
def retries(it: Session) -> None:
    def retried(step: str, add: str, retry: str) -> None:
        it.prepare(f"{add} -n {step} -- probe; leasehold cancel {step}")
        it.runs(step, f"{retry} {step}")

    retried("rotated", "export TOKEN=old; leasehold add --env TOKEN=$TOKEN", "TOKEN=new leasehold retry")
    retried("named", "TOKEN=old leasehold add --env TOKEN", "TOKEN=new leasehold retry")
    retried("missing", "leasehold add --env TOKEN=old", "leasehold retry")
    retried("given", "leasehold add --env TOKEN=old", "leasehold retry --env TOKEN=new")
    retried("same", "leasehold add --env STAGE=test", "STAGE=test leasehold retry")
    retried("other", "leasehold add --env STAGE=test", "STAGE=live leasehold retry")
    retried("harmless", "leasehold add --env OMP_NUM_THREADS=1", "leasehold retry")
    retried("snapshot", "COLOUR=old MY_KEY=old leasehold add", "COLOUR=new MY_KEY=new leasehold retry")
    it.prepare("leasehold add -n sweep --each n=1,2 --env 'N={n}' 'test {n} = 1 || test -e fixed && probe'")
    it.runs("batch", "true", ["--each"])
    it.runs("batch-again", "touch fixed; leasehold retry sweep")


@script
def batches(it: Session) -> None:
    it.prepare(r"""
        printf 'all:\n\t@probe $(CFLAGS)\n' >Makefile
        printf 'lr,name\n0.10,"a, b"\n1e-3,007\n' >runs.csv
        printf '{"n": 1, "tags": ["a"]}\n{"n": 2.50, "tags": []}\n' >runs.jsonl
        printf '%s\n' "it's" '$(probe no)' 'a  b' >lines.txt
        printf '%s\n' '# Todo' '- [x] done' '- [ ] first' '- second' >TODO.md
        printf '%s\n' 'probe 1' '# no' 'probe "2 3"' >commands.txt""")
    for step, words in {
        "grid": "-n grid --each a=x,y --each n=1..2 -- probe {a} {n} {index}",
        "csv": "--each runs.csv -- probe --lr={lr} {name}",
        "json": "--each runs.jsonl -- probe {n} {tags}",
        "quoting": """--each lines.txt 'probe {line} "{line}" pre-{line}'""",
        "markdown": "--each TODO.md -- probe {line}",
        "commands": "--from commands.txt",
        "settings": "--each 'd=sub dir' --cwd {d} --env D={d} --check 'probe {d}' -- probe",
        "braces": "--each x=1 -- probe {x} {{x}} {} '{a,b}' '${x}' '{print $1}'",
        "own-template": "--each lr=0.1 -- probe {lr} '{epoch:02d}-{lr:.2e}'",
        "make": "--each 'flags=-O2 -g,-O3' -- make 'CFLAGS={flags}'",
        "sentence": """--each "x=Bob's cat (black) & a dog" -- probe 'a photo of {x}'""",
        "split": "--each 'x=-l -a' 'eval probe {x}'",
        "executed": "--each 'x=a;probe b' 'eval probe {x}'",
        "unknown": "--each x=1 -- probe {y}",
        "failure": "-n failure --each n=0,3 --env EXIT={n} -- probe {n}",
    }.items():
        it.runs(step, f"leasehold add {words}")
    it.prints("dry-run", "leasehold add --dry-run --each runs.csv -- probe {lr} {name}")
    it.prints("show", "leasehold show failure --json")
    it.prints("show-task", "leasehold show failure.2 --json")
    it.prints("log", "leasehold log grid")
    it.prints("log-task", "leasehold log grid.2")
    it.prints("list-csv", "leasehold list failure --csv | cut -d, -f1-2")
    it.exits("wait", "leasehold wait grid")
    it.exits("wait-failure", "leasehold wait failure")


@script
def agents(it: Session) -> None:
    it.prepare(REPOSITORY)
    it.runs("read", "leasehold agent claude -n ask --access read --model opus 'What is {this}?'")
    it.runs("reply", "leasehold reply ask 'And then?'")
    it.runs("edit", "leasehold agent claude -n write --check 'probe check' 'Write a file'")
    it.runs("in-place", "leasehold agent claude --in-place --cwd 'sub dir' 'Write here'")
    it.runs("worktree", "leasehold add -n typo --worktree --setup 'probe setup' 'echo the >README'")
    it.prints("show", "leasehold show write --json")
    it.prints("diff", "leasehold diff typo")
    it.prints("diff-json", "leasehold diff write --json")
    it.prints("branches", "git branch --format '%(refname:short)'; git show leasehold/typo:README", ["--worktree"])
    it.prints("checkout", "git status --porcelain", ["--worktree"])


@script
def merges_and_results(it: Session) -> None:
    it.prepare(REPOSITORY)
    it.runs("merge", "leasehold add -n typo --merge --check 'probe check' 'echo the >README'")
    it.runs("conflict", "leasehold add -n other --merge 'echo other >README'")
    for name in ("typo", "other"):
        it.exits(f"wait-{name}", f"leasehold wait {name}")
        it.prints(f"show-{name}", f"leasehold show {name} --json")
    it.prints("merged", "git show leasehold-merged/main:README", ["--merge"])
    it.runs("discard", "leasehold discard other")
    it.runs("formats", "leasehold add --each f=data/a.csv --each n=7 -- probe {f.stem} {n:03d}")
    it.runs("sweep", """leasehold add -n sweep --each n=1..3 'echo "{\\"acc\\": 0.{n}}"'""")
    it.prints("results", "leasehold list sweep --results --sort=-acc --csv | cut -d, -f1-2")


@script
def metrics(it: Session) -> None:
    it.prepare("""echo 'echo "{\\"loss\\": 0.2}"; [ $1 = 3 ] && echo diverged || echo final: 0.5$1' >train.sh""")
    it.runs("sweep", r"leasehold add -n sweep --each lr=1..3 --metric 'loss=final: (\S+)' -- sh train.sh {lr}")
    it.prints("best", "leasehold list sweep --results --sort=loss -n 1 --csv | cut -d, -f1-2")
    it.prints("diverged", """leasehold show sweep.3 --json | grep -c '"loss"'""")


def count_attempts(it: Session, step: str, options: str) -> None:
    """Runs an agent that adds a line to the file `cases` in each attempt. Keeps how it ends, and after how many."""
    it.prepare(f"leasehold agent claude -n {step} --backoff 1ms {options} 'Make the tests pass'")
    it.prepare("leasehold worker --until-empty --tick 1s --log error")
    task = json.loads(it.shell(f"leasehold show {step} --json").stdout)
    it.keep(step, ["--check"], {"status": task["status"], "attempts": len(it.received())})


def prepare_goal(it: Session) -> None:
    it.prepare(f"""sed -i '2i echo case >>cases' ~/bin/claude; touch cases
        echo 'n=$(wc -l <cases); echo "$n of 3 tests pass"; [ $n -ge 3 ]' >goal.sh
        {REPOSITORY}""")


@script
def goal_check(it: Session) -> None:
    prepare_goal(it)
    count_attempts(it, "progress", "--check 'sh goal.sh'")


@script
def red_base(it: Session) -> None:
    prepare_goal(it)
    count_attempts(it, "no-progress", """--check 'echo "failed in $PWD at $(date)"; false'""")
    it.prepare("leasehold init --no-try --check 'sh goal.sh'")
    count_attempts(it, "project", "")


@script
def lists(it: Session) -> None:
    it.prepare(f"sed -i '2i echo item >>done' ~/bin/claude; {REPOSITORY}")
    it.prepare(r"printf '1. [ ] First\n2. [ ] Second\n3. [ ] Third\n' >TODO.md")
    it.exits("queue", "leasehold todo --agent claude --check true --prove --hold")
    it.exits("withdraw", "sed -i '$d' TODO.md; leasehold todo")
    it.exits("wait", "leasehold resume todo; leasehold wait todo.2")
    it.prints("merged", "git show leasehold-merged/main:done", ["todo"])
    for name in ("todo.2", "todo.3"):
        work = json.loads(it.shell(f"leasehold show {name} --json").stdout)["work"]
        fields = {"state": [work["state"], work["reason"]], "evidence": work["evidence"]}
        it.keep(name, ["work"], {"json": fields})
    it.prepare("leasehold stop")


@script
def grown_sweeps(it: Session) -> None:
    it.prepare(REPOSITORY)
    add = """leasehold add -n sweep --append --by-value --each lr=%s 'echo "{\\"acc\\": {lr}}"'"""
    it.runs("first", add % "0.1,0.2")
    it.prepare("leasehold prune")
    it.runs("again", add % "1e-1,0.3")
    it.prints("results", "leasehold list sweep --results --sort=-acc --csv | cut -d, -f1-2")
    it.prints("where", "leasehold list sweep --results --where 'acc>0.25' --csv | cut -d, -f1-2")


@script
def rows_of_lionagi(it: Session) -> None:
    it.prepare("leasehold limit set db 1")
    with contextlib.closing(sqlite3.connect(it.path / "queue.db")) as store, store:
        store.execute("""
            INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, chain_depth,
                fired_at, created_at, queued_at, required_capabilities, execution_target)
            VALUES ('canvas', '{}', 'workflow', '{"nodes": []}', 'queued', 0, 1, 1, 1, '[]', 'host')""")
    it.work()
    it.keep("workflow", ["workflow"], it.json("show", "canvas")["status"])


@script
def http(it: Session) -> None:
    it.prepare(REPOSITORY)
    options = f"--concurrency 1 --drain 0 --client-agents claude --client-access edit {CLIENT_ENV}"
    it.spawn("leasehold", "serve", "--listen", "127.0.0.1:0", *options.split())
    token = until(lambda: re.search(r"(?m)^operate (\S+)", it.read("state/tokens")))[1]
    root = f"http://{it.read('state/server').strip()}/api/v1"

    def call(line: str, body: Any = None, token: str = token) -> dict[str, Any]:
        method, path = line.split()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        try:
            return {"json": http_json(urllib.request.Request(root + path, data, headers, method=method))}
        except urllib.error.HTTPError as error:
            return {"status": error.code, "json": json.load(error)}

    def runs(step: str, task: dict[str, Any]) -> None:
        status = call("POST /tasks", {"name": step, **task}).get("status")
        ended = None if status else call(f"GET /tasks/{step}?wait=50")
        it.keep(step, ["POST /tasks"], {"status": status, "ended": ended, "tasks": it.received()})

    runs("list", {"command": ["probe", "a b"], "cwd": str(it.job), "env": {"A": "1"}, "stdin": "in"})
    runs("line", {"command": "probe $A b", "env": {"A": "1 2", "EXIT": "3"}, "timeout": "1m"})
    runs("agent", {"agent": "claude", "prompt": "Look", "access": "read", "cwd": str(it.job)})
    runs("agent-without-directory", {"agent": "claude", "prompt": "Look"})
    call("POST /batches", {"name": "b", "command": ["probe", "{n}"], "each": {"n": [1, "x y"]}})
    until(lambda: call("GET /batches/b?wait=50")["json"]["ended_at"])
    it.keep("batch", ["POST /batches"], {**call("GET /batches/b"), "tasks": it.received()})
    for step, line, body in (
        ("delayed", "POST /tasks", {"name": "later", "command": ["probe"], "after": "1h", "key": "k"}),
        ("taken-key", "POST /tasks", {"command": ["probe", "other"], "key": "k"}),
        ("edit", "PATCH /tasks/later", {"timeout": 90}),
        ("why", "GET /tasks/later/why", None),
        ("cancel", "POST /tasks/later/cancel", {}),
        ("retry-without-variables", "POST /tasks/line/retry", {}),
        ("history", "GET /tasks/line/history", None),
        ("attempts", "GET /tasks/line/attempts", None),
        ("log", "GET /tasks/list/log", None),
        ("failed", "GET /tasks?status=failed", None),
        ("limit", "PUT /limits/db", {"slots": 2}),
        ("unknown-task", "GET /tasks/nothing", None),
        ("unknown-field", "POST /tasks", {"comand": ["probe"]}),
        ("not-allowed", "POST /tasks", {"command": ["rm"]}),
        ("variable-not-allowed", "POST /tasks", {"command": ["probe"], "env": {"LD_PRELOAD": "x"}}),
    ):
        route = re.sub(r"(?<=/tasks/)\w+", "{task}", line.partition("?")[0]).replace("/db", "/{limit}")
        it.keep(step, [route], call(line, body))
    it.keep("wrong-token", ["Authorization"], call("GET /tasks", token="wrong"))


@script
def mcp(it: Session) -> None:
    it.spawn("leasehold", "worker", "--concurrency", "1", "--drain", "0")
    server = it.spawn("sh", "-c", f"cd job; exec leasehold mcp {CLIENT_ENV}")

    def ask(method: str, params: Any) -> Any:
        print(
            json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}),
            file=server.stdin,
            flush=True,
        )
        return next(answer for answer in map(json.loads, server.stdout) if answer.get("id") == 1)

    client = {"name": "t", "version": "1"}
    ask("initialize", {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": client})
    print('{"jsonrpc": "2.0", "method": "notifications/initialized"}', file=server.stdin, flush=True)
    batch = {"name": "b", "command": ["probe", "{n}"], "each": {"n": [1, 2]}}
    for step, tool, arguments in (
        ("run", "run", {"name": "a", "command": ["probe", "a b"], "env": {"A": "1"}}),
        ("run-elsewhere", "run", {"command": "probe x", "cwd": str(it.job / "sub dir")}),
        ("failure", "run", {"name": "f", "command": ["probe"], "env": {"EXIT": "3"}}),
        ("not-allowed", "run", {"command": ["rm"]}),
        ("submit", "submit", {"name": "later", "command": ["probe"], "after": "1h"}),
        ("cancel", "cancel", {"task": "later"}),
        ("status", "status", {"task": "f"}),
        ("unknown-task", "status", {"task": "nothing"}),
        ("list", "list", {"status": "failed"}),
        ("unknown-tool", "nothing", {}),
        (None, "submit_batch", batch),
        ("batch", "wait", {"task": "b"}),
    ):
        answer = ask("tools/call", {"name": tool, "arguments": arguments})
        answer.get("error", {}).pop("message", None)
        if step:
            it.keep(step, [tool], {**answer, "tasks": it.received()})
    it.prints("stored", "leasehold show a --json")


def python_program(it: Session, opening: str, steps: dict[str, str]) -> None:
    """Evaluates each expression in one program, which has a `queue`."""
    program = f"""
import contextlib, csv, json, os, pathlib, leasehold
with {opening} as queue:
    for step, code in {steps!r}.items():
        try:
            result = {{"json": eval(code)}}
        except leasehold.Error as error:
            result = {{"code": error.code}}
        except ValueError:
            result = {{"raises": "ValueError"}}
        print(json.dumps([step, result]), flush=True)
        input()
"""
    child = it.spawn("sh", "-c", 'cd job; exec "$0" -c "$1"', sys.executable, program)
    for code in steps.values():
        line = child.stdout.readline()
        assert line, it.read("log")
        step, result = json.loads(line)
        it.keep(step, re.findall(r"queue\.(\w+)", code), {**result, "tasks": it.received()})
        print(file=child.stdin, flush=True)
    assert child.wait() == 0, it.read("log")


@script
def python(it: Session) -> None:
    steps = {
        "submit": "queue.wait(queue.submit(['probe', 'a b'], name='a', env={'A': '1'}, cwd=os.getcwd()))",
        "line": "queue.wait(queue.submit('probe x; exit 3', name='f', timeout=60))",
        "log": "queue.log('a')",
        "retry": "queue.wait(queue.retry('f'))['exit_code']",
        "list": "[task['status'] for task in queue.list()]",
        "history": "queue.history('a')",
        "batch": "queue.wait(queue.submit_batch(['probe', '{n}'], each={'n': [0.5, 'x y']}))['counts']",
        "cancel": "queue.cancel(queue.submit(['probe'], after='1h'))['status']",
        "unknown-task": "queue.get('nothing')",
        "not-allowed": "queue.submit(['rm'])",
    }
    python_program(it, "leasehold.worker('--concurrency=1', '--client-env=A')", steps)


@script
def python_local(it: Session) -> None:
    it.callback(it.execute, "leasehold", "stop", "--now")
    steps = {
        "submit": "queue.wait(queue.submit(['probe', 1, pathlib.Path('a b')], name='a', cwd='sub dir'))",
        "environment": "os.environ.update(OWN='1') or queue.wait(queue.submit('probe $OWN'))['status']",
        "retry": "queue.wait(queue.retry('a'))['status']",
    }
    python_program(it, "contextlib.nullcontext(leasehold.local())", steps)


@script
def python_rows(it: Session) -> None:
    submit = "queue.submit_batch(['probe', '{{lr}}'], each=csv.DictReader({}))['counts']['total']"
    steps = {
        "trailing-comma": submit.format(["lr,seed", "0.1,1,", "0.2,2,"]),
        "empty-row": submit.format(["lr,seed", "0.1,1", ","]),
    }
    python_program(it, "contextlib.nullcontext(leasehold.local(start_worker=False))", steps)
