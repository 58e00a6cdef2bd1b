"""Asks a program for its interface, and compares that with a recorded one."""

import json
import re
import urllib.request
from collections.abc import Iterator
from typing import Any

from home import Home, until

HIDDEN_VERBS = ["status", "man"]
# Keywords that describe a schema and do not restrict it. Patterns cannot be compared.
PROSE = {"description", "summary", "title", "examples", "info", "annotations", "pattern"}


def verbs(home: Home, *verb: str) -> Iterator[str]:
    """Yields one line for each verb and visible alias, with its flags."""
    text = home.run(*verb, "--help-all")
    flags = {flag for pair in re.findall(r"(?m)^ {2,6}(?:(-\w), )?(--[\w-]+)", text) for flag in pair}
    yield " ".join(["leasehold", *verb, *sorted(flags - {"", "-h", "--help", "--help-all"})])
    commands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    names = re.findall(r"(?m)^  ([\w-]+)", commands) + re.findall(r"\[alias(?:es)?:\s+(\w+)", commands)
    for name in names + ([] if verb else HIDDEN_VERBS):
        if name != "help":
            yield from verbs(home, *verb, name)


def refused(home: Home, line: str) -> Iterator[str]:
    """Yields the parts of such a line that the parser does not accept. A hidden alias counts."""
    words = line.split()
    verb = [word for word in words if not word.startswith("-")]
    if home.execute(*verb, "--help").returncode:
        yield " ".join(verb)
        return
    for flag in words[len(verb) :]:
        error = home.execute(*verb, flag, "--help", "--help").stderr
        if re.search(rf"(unexpected argument '|no option ){flag}\b", error):
            yield " ".join([*verb, flag])


def field_names(value: Any, prefix: str = "") -> set[str]:
    if isinstance(value, list):
        return {name for item in value for name in field_names(item, prefix)}
    fields = value.items() if isinstance(value, dict) else ()
    return {name for key, item in fields for name in {prefix + key} | field_names(item, f"{prefix}{key}.")}


def documents(home: Home) -> dict[str, Any]:
    """Runs sample tasks, and returns the JSON fields, the OpenAPI document and the MCP tools, by file name."""
    failed = home.submit("env >variables; exit 7", "--notify", "command:tell")
    workflow, waiting = home.workflow("true"), home.submit("true", "--needs", "gpu-exclusive")
    agent = home.run("submit", "claude", "--arg", "prompt=hello")
    branch, sweep = home.branch("touch new"), home.sweep("sweep")
    home.submit("echo >started; sleep 600")
    home.run("pause", "--kind", "agent")
    home.run("schedule", "add", "nightly", "0 2 * * *", "--", "true")
    home.spawn("leasehold", "serve", "--drain", "0", "--concurrency", "4", "--listen", "127.0.0.1:0")
    home.read("started")
    for task in (workflow, *sweep):
        home.ended(task)
    outputs = {"payload": json.loads(home.read("told")), "agent": home.ended(agent)}
    outputs |= {"branch": home.ended(branch), "batch": home.json("show", "sweep"), "overview": home.json()}
    calls = [("show", failed), ("history", failed), ("steps", workflow), ("why", waiting)]
    calls += [("pause", "--list"), ("limit", "list"), ("schedule", "list")]
    calls += [("diff", branch), ("report", "--since", "@0"), ("config",)]
    calls += [(verb,) for verb in ("list", "events", "notifications", "verify", "workers", "runs", "doctor")]
    outputs |= {call[0]: home.json(*call) for call in calls}
    fields = {name: sorted(field_names(output)) for name, output in outputs.items()}
    variables = set(re.findall(r"(?m)^(?:LEASEHOLD|LIONAGI|PYTHON)\w+", home.read("variables")))
    fields["task_environment"] = sorted(variables - {*home.env, "LEASEHOLD_TASK_MARK"})
    return {"fields.json": fields, "openapi.json": openapi(home), "mcp-tools.json": mcp_tools(home)}


def openapi(home: Home) -> Any:
    token = until(lambda: re.search(r"(?m)^read (\S+)", home.read("state/tokens")))[1]
    url = f"http://{home.read('state/server').strip()}/api/v1/openapi.json"
    return http_json(urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"}))


def http_json(request: urllib.request.Request | str) -> Any:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
        return json.load(response)


def mcp_tools(home: Home) -> Any:
    server = home.spawn("leasehold", "mcp")
    hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "t", "version": "1"}}
    for message in (
        {"id": 1, "method": "initialize", "params": hello},
        {"method": "notifications/initialized"},
        {"id": 2, "method": "tools/list"},
    ):
        print(json.dumps({"jsonrpc": "2.0"} | message), file=server.stdin, flush=True)
    return next(answer["result"] for answer in map(json.loads, server.stdout) if answer.get("id") == 2)


def resolved(value: Any, root: Any = None, open_references: tuple[str, ...] = ()) -> Any:
    """Inlines references, so that a schema may be moved or renamed."""
    if isinstance(value, list):
        return [resolved(item, root, open_references) for item in value]
    if not isinstance(value, dict):
        return value
    root = value if root is None or "$defs" in value else root
    result = {}
    if (reference := value.get("$ref")) and reference not in open_references:
        target = root
        for key in reference.split("/")[1:]:
            target = target[key]
        result = {} if target is True else resolved(target, root, (*open_references, reference))
    for key, item in value.items():
        if key not in ("$ref", "$defs", "components"):
            result[key] = {} if (key, item) == ("schema", True) else resolved(item, root, open_references)
    return result


def breaks(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Yields everything that `new` has lost or changed, and each input that has become required."""
    if isinstance(old, dict) and isinstance(new, dict):
        ignored = set() if path.endswith(".properties") else set(PROSE)
        if ignored and re.search("inputSchema|requestBody|parameters", path):
            ignored.add("required")
            if new.get("required") and any(breaks(new["required"], old.get("required"))):
                yield f"{path} requires more"
        for key in sorted(old.keys() - ignored):
            yield from (
                breaks(old[key], new[key], f"{path}.{key}") if key in new else [f"{path}.{key} is gone"]
            )
    elif isinstance(old, list) and isinstance(new, list):
        for item in old:
            if all(any(breaks(item, candidate, path)) for candidate in new):
                yield f"{path} has lost {str(item)[:80]}"
    elif old != new:
        yield f"{path} has changed"
