"""A sample value for every task field, with what it must store. A new field needs a line here."""

from __future__ import annotations

from typing import Any, NamedTuple


class Sample(NamedTuple):
    value: Any
    # By the paths of `Server.stored`.
    stored: dict[str, Any]


def tasks(
    directory: str, project: str, webhook: str, first: str, second: str
) -> dict[str, dict[str, Sample]]:
    """Tasks whose fields fit together.

    `first` and `second` are the ids of waiting tasks, `pool` is a limit, and `first` has a worktree of the repository `project`.
    """
    command = {
        "command": Sample(
            ["echo", "a b"],
            {"kind": "command", "args.action_command": "echo", "args.action_command_args": ["a b"]},
        ),
        "cwd": Sample(directory, {"cwd": directory}),
    }
    agent = {
        "agent": Sample("claude", {"kind": "claude"}),
        "prompt": Sample("Fix the tests", {"args.prompt": "Fix the tests"}),
        "cwd": command["cwd"],
    }
    in_project = {"cwd": Sample(project, {"cwd": project})}
    return {
        "a command": {
            **command,
            "name": Sample("sample", {"name": "sample"}),
            "env": Sample({"COLOUR": "dark=red"}, {"env.COLOUR": "dark=red"}),
            "stdin": Sample("ä\n", {"stdin": "ä\n".encode()}),
            "timeout": Sample("2h", {"timeout": 7200}),
            "idle_timeout": Sample(90, {"idle_timeout": 90}),
            "grace": Sample("1500ms", {"grace": 1.5}),
            "nofile": Sample(256, {"limits.nofile": 256}),
            "as": Sample("4G", {"limits.as": 4 << 30}),
            "cpu": Sample(600, {"limits.cpu": 600}),
            "after": Sample("2099-01-01T09:00:00+09:00", {"wake_at": 4070908800}),
            "expires": Sample("2099-01-02T00:00:00Z", {"expires_at": 4070995200}),
            "priority": Sample(-7, {"priority": -7}),
            "gpus": Sample(2, {"gpus": 2}),
            "cpus": Sample(2, {"cpus": 2}),
            "mem": Sample("1G", {"mem": 1 << 30}),
            "on_host": Sample("gpu1", {"on_host": "gpu1"}),
            "uses": Sample(["pool"], {"needs": ["limit:pool"]}),
            "notify": Sample(f"{webhook}/sample", {"notify.to": f"{webhook}/sample"}),
            "notify_attempts": Sample(2, {"notify.attempts": 2}),
            "notify_within": Sample("10m", {"notify.within": 600}),
        },
        "retries and dependencies": {
            **command,
            "max_failures": Sample(4, {"retry.max_failures": 4}),
            "next": Sample(True, {"priority": "next"}),
            "metric": Sample(["acc=acc: (.+)"], {"metric": ["acc=acc: (.+)"]}),
            "trust_values": Sample(True, {"trust_values": True}),
            "backoff": Sample("3s", {"retry.base": 3}),
            "backoff_cap": Sample("1m", {"retry.cap": 60}),
            "retry_on": Sample([75, "SIGKILL"], {"retry.only": [75, -9]}),
            "final": Sample([2], {"retry.final": [2]}),
            "retry_command": Sample("echo {attempt}", {"retry_command": ["sh", "-c", "echo {attempt}"]}),
            "after_task": Sample([first], {"after_task": [first]}),
            "after_end": Sample(second, {"after_end": [second]}),
            "required_capabilities": Sample(["gpu", "ssd"], {"needs": ["gpu", "ssd"]}),
            "contract": Sample(
                {"files": [{"path": "out", "not_empty": True}], "no_leftovers": True},
                {"contract.files": [{"path": "out", "not_empty": True}], "contract.no_leftovers": True},
            ),
        },
        "a shell line with a check": {
            **command,
            "command": Sample(
                "echo $HOME", {"args.action_command": "sh", "args.action_command_args": ["-c", "echo $HOME"]}
            ),
            "needs": Sample("gpu", {"needs": ["gpu"]}),
            "check": Sample("test -s out", {"contract.check.argv": ["sh", "-c", "test -s out"]}),
            "check_timeout": Sample("5m", {"contract.check.timeout": 300}),
        },
        "a kind with arguments": {
            "action_kind": Sample("command", {"kind": "command"}),
            "args": Sample(
                {"action_command": "echo", "action_command_args": ["x"]},
                {"args.action_command": "echo", "args.action_command_args": ["x"]},
            ),
            "cwd": command["cwd"],
            "execution_target": Sample("local_worktree", {"execution_target": "local_worktree"}),
            "library_ref": Sample("library/review", {"library_ref": "library/review"}),
            "library_content_hash": Sample("abc123", {"library_content_hash": "abc123"}),
        },
        "a hold": {**command, "hold": Sample(True, {"hold": True})},
        "a target": {**command, "target": Sample("process", {"execution_target": "process"})},
        "a worktree": {
            **command,
            **in_project,
            "worktree": Sample(True, {"execution_target": "local_worktree"}),
            "merge": Sample(True, {"merge": True}),
            "squash": Sample(True, {"squash": True}),
            "stack": Sample(True, {"stack": True, "merge": True, "squash": True}),
            "stop_unchanged": Sample(True, {"stop_unchanged": True}),
            "isolate": Sample("files", {"isolate": "files"}),
            "check_paths": Sample(["/srv/data"], {"check_paths": ["/srv/data"]}),
            "check_env": Sample(["DATABASE_URL"], {"check_env": ["DATABASE_URL"]}),
            "prove": Sample(False, {"prove": False}),
            "parallel_checks": Sample(3, {"parallel_checks": 3}),
            "no_prepare": Sample(True, {"no_prepare": True}),
            "base": Sample("main", {"worktree.base": "main", "worktree.origin.name": "main"}),
            "setup": Sample("echo a && echo b", {"worktree.setup": ["sh", "-c", "echo a && echo b"]}),
        },
        "a worktree on the branch of a task": {
            **command,
            **in_project,
            "base_task": Sample(first, {"worktree.base_task": first, "after_task": [first]}),
        },
        "an agent in place": {**agent, **in_project, "in_place": Sample(True, {"execution_target": "host"})},
        "an agent": {
            **agent,
            "access": Sample("read", {"agent.access": "read"}),
            "model": Sample("opus", {"agent.model": "opus"}),
            "budget": Sample(2.5, {"agent.budget": 2.5}),
            "flags": Sample(["--max-turns", "20"], {"agent.flags": ["--max-turns", "20"]}),
            "account": Sample("work", {"account": "work"}),
        },
        "an agent with the network": {**agent, "network": Sample(True, {"network": True})},
        "the defaults of an agent": {
            **agent,
            "check": Sample("true && true", {"agent.access": "edit", "contract.check.timeout": 1800}),
        },
    }


# A key can be used only once, so these have a scenario of their own.
KEYS = ("key", "idempotency_key")
# Only the owner of the store may set it.
UNSAMPLED = {*KEYS, "output_file"}
