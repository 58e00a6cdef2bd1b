#!/usr/bin/env python3
"""Records the checked-out release: its stores, which every later one must open, and its interface as the new baseline."""

import argparse
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import interface
import manual
import rust_api
import scripts
from home import BASELINE, ENGINES, RECORDED, ROOT, Home, until

MIGRATIONS = RECORDED.with_name("migrations.json")
# The fields of `show --json` that later releases must still read, by task or batch.
SHOWN = {
    "typo": ["branch"],
    "sweep": ["status", "counts"],
    "sweep.2": ["batch", "results"],
    "pending": ["counts", "max_parallel"],
    "title": ["branch", "result"],
    "todo.2": ["batch"],
}


def fill_store(home: Home) -> dict[str, Any]:
    """Leaves tasks of every status, and returns the contents of expected.json."""
    options = ("--lease-ttl", "10s", "--concurrency", "4", "--allow-repository", f"{home.path}/site.git")
    worker = home.spawn("leasehold", "worker", *options)
    pruned = home.ended(home.run("submit", "command", "--key", "gone:1", "--", "true"))["id"]
    create_repository(home)
    # The batch keeps the result and the code of this row after the prune.
    grow_sweep(home, 1)
    home.run("prune")
    home.run("pause", "--kind", "agent")
    home.run("limit", "set", "account", "1", "--reserve", "20%", "--spend", "5")
    home.run("schedule", "add", "nightly", "0 2 * * *", "--zone", "UTC", "--", "true")
    home.run("schedule", "pause", "nightly")
    tasks = {
        "completed": home.submit("echo hello", "--key", "nightly:1"),
        "named": home.submit("true", "--name", "build", "--uses", "account"),
        "env": home.submit("true", "--env", "COLOUR=blue"),
        "failed": home.submit("exit 7", "--notify", "command:tell"),
        "dead_letter": home.submit("true", "--notify", "command:false", "--notify-attempts", "1"),
        "signal": home.submit("kill -9 $$"),
        "failed_thrice": home.submit("false", "--max-failures", "3", "--backoff", "10ms"),
        "timed_out": home.submit("sleep 60", "--timeout", "100ms"),
        "contract": home.submit("true", "--check", "false"),
        "expired": home.submit("true", "--needs", "nobody", "--expires", "1s"),
        "cancelled": home.submit("true", "--needs", "nobody"),
        "workflow": home.workflow("true", "false"),
        "answered": home.run("agent", "claude", "hello"),
        "branch": home.branch("echo the >README", "--name", "typo", "--check", "true"),
        "discarded": home.branch("touch broken; false"),
        **home.sweep("sweep"),
    }
    tasks |= fill_repository(home) | {"grown.2": grow_sweep(home, 2)}
    home.run("cancel", tasks["cancelled"])
    for task in tasks.values():
        home.ended(task)
    tasks["retried"] = home.ended(home.run("retry", tasks["signal"]))["id"]
    backoff = ("--max-failures", "2", "--backoff", "300d", "--backoff-cap", "300d")
    tasks["retry_wait"] = home.submit("false", *backoff)
    until(lambda: home.json("show", tasks["retry_wait"])["status"] == "retry_wait")
    notifications = ["dead_letter", "delivered"]
    until(lambda: sorted(row["status"] for row in home.json("notifications")) == notifications)
    tasks |= queue_list(home)
    tasks["running"] = home.submit('[ "$FIXTURE_ENDS" ] || { echo >started; sleep 60; }')
    home.read("started")
    worker.kill()
    worker.wait()
    tasks["later"] = home.submit("true", "--after", "9999d")
    tasks["needs"] = home.submit("true", "--needs", "gpu-exclusive")
    tasks["agent"] = home.run("submit", "agent", "--arg", "action_prompt=tidy up")
    tasks["queued"] = home.submit('[ "$COLOUR" = blue ]', "--env", "COLOUR=blue", "--timeout", "1h")
    tasks["waits"] = home.submit("true", "--after-task", tasks["queued"])
    tasks |= review(home, tasks) | home.sweep("pending", "--max-parallel", "1")
    if home.engine == "sqlite":
        home.env["SHAPE"] = "round"
        tasks["snapshot"] = home.run("add", "--", "sh", "-c", '[ "$SHAPE" = round ]')
    until(lambda: home.json("events", "--limit", "1000")[-1]["task_id"] == list(tasks.values())[-1])
    return {
        "tasks": {role: summary(home, task) for role, task in tasks.items()},
        "pruned_id": pruned,
        "events": len(home.json("events", "--limit", "1000")),
        "notifications": notifications,
        "paused": ["agent", tasks["later"]],
        "step_exit_codes": [0, 1],
        "names": {"build": "named"},
        "limits": {row["name"]: row["slots"] for row in home.json("limit", "list")},
        "schedules": {"nightly": "0 2 * * *"},
        "shown": {
            task: {field: home.json("show", task)[field] for field in fields}
            for task, fields in SHOWN.items()
        },
        "diffs": {"typo": home.run("diff", "typo")},
        "merged_diff": home.execute("sh", "-c", "cd site; leasehold diff --merged").stdout.strip(),
        "evidence": {"title": home.json("show", "title")["work"]["evidence"]},
        "tables": {
            "grown": [
                {field: row[field] for field in ("batch", "results")} for row in home.json("list", "grown", "--results")
            ]
        },
        # Only the state directory of the SQLite store is saved.
        "code": {"grown.1": home.run("diff", "grown.1", "--code")} if home.engine == "sqlite" else {},
    }


def create_repository(home: Home) -> None:
    create = """git init -qb main site; cd site; git config user.name t; git config user.email t@example.com
        echo home >index; git add .; git commit -qm First
        git clone -q --bare . ../site.git; git remote add origin ~/site.git; git fetch -q
        echo unpushed >draft; git add .; git commit -qm Second"""
    home.execute("sh", "-ec", create).check_returncode()


def fill_repository(home: Home) -> dict[str, str]:
    """Leaves a finished merge in the repository `site`. On PostgreSQL, also a result that only a bundle has."""
    add = ("add", "--worktree", "--cwd", "site", "--name")
    proven = ("--check", "true", "--prove")
    tasks = {"merged": home.run(*add, "title", "--merge", *proven, "--", "sh", "-c", "echo Home >index")}
    tasks["finished_merge"] = until(lambda: (home.json("show", "title")["result"] or {}).get("merge_task"))
    assert home.ended(tasks["finished_merge"])["status"] == "completed"
    if home.engine == "postgres":
        tasks["bundled"] = home.run(*add, "page", "--hold", "--", "sh", "-c", "cp draft page")
        # The worker then uses its own clone.
        away = (home.path / "site").rename(home.path / "away")
        home.run("resume", "page")
        assert home.ended("page")["status"] == "completed"
        away.rename(home.path / "site")
    return tasks


def grow_sweep(home: Home, value: int) -> str:
    """Appends a row that runs uncommitted code in `site`, and returns its ended task."""
    (home.path / "site/draft").write_text(f"edit {value}\n")
    row = ("--each", f"n={value}", "--metric", r"acc=acc (\S+)")
    home.run("add", "--name", "grown", "--append", "--cwd", "site", *row, "--", "sh", "-c", "echo acc 0.{n}")
    task = home.ended(f"grown.{value}")["id"]
    home.execute("git", "-C", "site", "checkout", "draft").check_returncode()
    return task


def queue_list(home: Home) -> dict[str, str]:
    """Leaves a numbered list in `site` that no worker can start. It has a note, and its last item is withdrawn."""
    for last in "[ ]", "[x]":
        (home.path / "site/TODO.md").write_text(f"- A note\n\n1. [ ] Add a menu\n2. [ ] Style it\n3. {last} Drop it\n")
        home.run("todo", "--cwd", "site", "--agent", "claude", "--needs", "nobody")
    return {name: home.json("show", name)["id"] for name in ("todo.1", "todo.2", "todo.3")}


def save_repository(home: Home, name: str, directory: Path) -> None:
    """Saves the commits and references of a repository, and its reflogs, which have the results of checks."""
    export = home.execute("git", "-C", name, "fast-export", "--all")
    export.check_returncode()
    logs = shutil.copytree(home.path / name / ".git/logs", directory / f"{home.engine}-{name}/logs")
    Path(logs).with_name("commits").write_text(export.stdout)
    for file in filter(Path.is_file, Path(logs).rglob("*")):
        file.write_text(anonymous(home, file.read_text()))


def review(home: Home, tasks: dict[str, str]) -> dict[str, str]:
    """Leaves decisions that no worker has carried out yet, and returns their tasks by role."""
    home.run("pause", tasks["later"])
    home.run("discard", tasks["discarded"])
    home.run("merge", "typo")
    merge = home.json("show", "typo")["result"]["merge_task"]
    return {"merge": merge, "reply": home.run("reply", tasks["answered"], "--name", "again", "once more")}


def summary(home: Home, task: str) -> dict[str, Any]:
    shown = home.json("show", task)
    kept = {name: shown[name] for name in ("id", "status", "exit_code")}
    kept |= {name: shown[name] for name in ("answer", "cost_usd", "chain_parent_id") if shown.get(name)}
    return kept | {"history": len(home.json("history", task))}


def anonymous(home: Home, text: str) -> str:
    """Replaces the paths and names of this machine."""
    text = text.replace(str(home.path), "/fixture")
    text = text.replace(Path("/proc/sys/kernel/random/boot_id").read_text().strip(), "boot-a")
    host = re.escape(socket.gethostname())
    text = re.sub(rf"[\w.-]+@{host}\b", "user-a@host-a", text)
    return re.sub(rf"(?<=['\t\":]){host}(?=['\t\":])", "host-a", text)


def save_store(home: Home, directory: Path) -> None:
    command = ["pg_dump", "--no-owner", "--no-privileges", home.store]
    if home.engine == "sqlite":
        command = ["sqlite3", f"{home.path}/queue.db", ".dump"]
        patterns = ("state/*/*/kept/*/*", "state/environments/**/*", "state/code/**/*")
        for file in [file for pattern in patterns for file in home.path.glob(pattern)]:
            is_silent = (file.parent / "out.log").exists() and not (file.parent / "out.log").stat().st_size
            if file.is_file() and file.name != "token" and not is_silent:
                copy = directory / file.relative_to(home.path)
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(file.read_bytes().replace(bytes(home.path), b"/fixture"))
    # Older versions of psql do not know \restrict.
    dump = re.sub(r"(?m)^\\(un)?restrict .*\n", "", subprocess.check_output(command, text=True))
    (directory / f"{home.engine}.sql").write_text(anonymous(home, dump))


def checksums() -> dict[str, str]:
    files = sorted(ROOT.glob("migrations/**/*.sql"))
    return {str(file.relative_to(ROOT)): hashlib.sha256(file.read_bytes()).hexdigest() for file in files}


def write_json(file: Path, value: Any) -> None:
    file.write_text(json.dumps(value, indent=1) + "\n")


def record_stores(program: str | Path, directory: Path) -> None:
    expected = {}
    for engine in ENGINES:
        with Home(program, engine) as home:
            expected[engine] = fill_store(home)
            save_store(home, directory)
            save_repository(home, "site", directory)
            # On PostgreSQL, its pending merge waits for the host that has recorded it.
            if engine == "sqlite":
                save_repository(home, "shop", directory)
    write_json(directory / "expected.json", expected)


def record_interface(program: str | Path, directory: Path) -> None:
    with Home(program) as home:
        (directory / "version").write_text(home.run("--version").split()[1] + "\n")
        (directory / "interface.txt").write_text("\n".join(interface.verbs(home)) + "\n")
        for name, document in interface.documents(home).items():
            write_json(directory / name, document)
    steps = scripts.observe(program).items()
    lines = [f"{json.dumps(step)}: {json.dumps(value, ensure_ascii=False)}" for step, value in steps]
    (directory / "behaviour.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    (directory / "examples").mkdir()
    for name, text in manual.examples().items():
        (directory / "examples" / name).write_text(text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="its version, or its commit")
    parser.add_argument("--stores-only", action="store_true", help="for a new store format between two releases")
    arguments = parser.parse_args()
    directory = RECORDED / arguments.name
    if directory.exists():
        parser.error(f"{directory} exists, and a recorded store never changes; choose another name")
    if "TEST_DATABASE_URL" not in os.environ:
        parser.error("set TEST_DATABASE_URL to a PostgreSQL server on which you may create databases")
    # A new baseline would hide a difference that has no upgrade step.
    if not arguments.stores_only and subprocess.call([ROOT / ".ci/releases"]):
        parser.exit(1, "nothing was recorded, since .ci/releases fails\n")
    subprocess.check_call(["cargo", "build", "--locked"], cwd=ROOT)
    program = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "debug/leasehold"
    with tempfile.TemporaryDirectory() as draft:
        stores, baseline = Path(draft, "stores"), Path(draft, "baseline")
        stores.mkdir()
        record_stores(program, stores)
        if not arguments.stores_only:
            baseline.mkdir()
            record_interface(program, baseline)
            (baseline / "api.rs").write_text(rust_api.generate(rust_api.describe(ROOT)))
            shutil.rmtree(BASELINE)
            shutil.move(baseline, BASELINE)
        shutil.move(stores, directory)
    write_json(MIGRATIONS, checksums() | json.loads(MIGRATIONS.read_text()))
    print(f"Recorded {arguments.name}; commit tests/releases.")


if __name__ == "__main__":
    main()
