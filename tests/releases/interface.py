"""Asks a program for its interface, and compares that with the baseline."""

import json
import re
import urllib.request
from collections.abc import Iterator
from typing import Any

from changelog import Difference
from home import Home, until

# The manual has it, but the help does not list it.
UNLISTED_VERBS = ["man"]
# Keywords that describe a schema and do not restrict it. Patterns cannot be compared.
PROSE = {"description", "summary", "title", "examples", "info", "annotations", "pattern"}
# Keywords whose entries are names that programs use.
NAMING = {"paths", "tools", "parameters", "properties", "required", "enum", "const"}
INPUTS = {"inputSchema", "requestBody", "parameters"}

Tree = dict[str, "Tree"]


def flags_in(text: str) -> set[str]:
    flags = {flag for pair in re.findall(r"(?m)^ {2,6}(?:(-\w), )?(--[\w-]+)", text) for flag in pair}
    return flags - {"", "-h", "--help", "--help-all"}


def verbs(home: Home, *verb: str) -> Iterator[str]:
    """Yields one line for each verb and visible alias, with its flags."""
    text = home.run(*verb, "--help-all")
    yield " ".join(["leasehold", *verb, *sorted(flags_in(text))])
    commands = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    names = re.findall(r"(?m)^  ([\w-]+)", commands) + re.findall(r"\[alias(?:es)?:\s+(\w+)", commands)
    for name in names + ([] if verb else UNLISTED_VERBS):
        if name != "help":
            yield from verbs(home, *verb, name)


def refused(home: Home, line: str) -> Iterator[Difference]:
    """Yields the parts of such a line that the parser does not accept. A hidden alias counts."""
    words = line.split()
    verb = [word for word in words if not word.startswith("-")]
    shown = home.execute(*verb, "--help-all")
    if shown.returncode:
        yield Difference([" ".join(verb[1:])], f"{' '.join(verb)} is gone")
        return
    for flag in sorted(set(words[len(verb) :]) - flags_in(shown.stdout)):
        error = home.execute(*verb, flag, "--help", "--help").stderr
        if re.search(rf"(unexpected argument '|no option ){flag}\b", error):
            yield Difference([flag], f"{' '.join(verb)} {flag} is gone")


def field_names(value: Any, prefix: str = "") -> set[str]:
    if isinstance(value, list):
        return {name for item in value for name in field_names(item, prefix)}
    fields = value.items() if isinstance(value, dict) else ()
    return {name for key, item in fields for name in {prefix + key} | field_names(item, f"{prefix}{key}.")}


def lost_fields(old: dict[str, list[str]], new: dict[str, list[str]]) -> Iterator[Difference]:
    for output, fields in old.items():
        lost = set(fields) - set(new.get(output, []))
        for field in sorted(lost):
            parent, _, name = field.rpartition(".")
            if parent not in lost:
                yield Difference([name], f"{output} has lost {field}")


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


def tree_of(value: Any, tree: Tree, keyword: str = "") -> Tree:
    """Adds a schema to a tree of strings. The items of a list share one node, so their order does not matter."""
    if isinstance(value, list):
        for item in value:
            is_named = keyword in ("tools", "parameters")
            tree_of(item, tree.setdefault(item["name"], {}) if is_named else tree)
    elif isinstance(value, dict):
        for key, item in value.items():
            if keyword == "properties":
                tree_of(item, tree.setdefault(key, {}))
            elif key not in PROSE and (key, item) != ("required", False):
                tree_of(item, tree.setdefault(key, {}), key)
    else:
        tree.setdefault(str(value), {})
    return tree


def lost_nodes(old: Tree, new: Tree, path: tuple[str, ...], name: str) -> Iterator[Difference]:
    where, is_input = ".".join(path), bool(INPUTS & set(path))
    if path[-1] == "parameters":
        added = [key for key in new.keys() - old.keys() if "required" in new[key]]
        yield from (Difference([key], f"{where} now requires {key}") for key in added)
    if is_input:
        for key in new.get("required", {}).keys() - old.get("required", {}).keys():
            # A parameter has `required: true`, and an object lists its required fields.
            required = name if key == "True" else key
            yield Difference([required], f"{where} now requires {required}")
    for key, below in old.items():
        own = key if path[-1] in NAMING else name
        if key == "required" and is_input:
            continue
        if key in new or key in NAMING:
            yield from lost_nodes(below, new.get(key, {}), (*path, key), own)
        else:
            yield Difference([own], f"{where} has lost {key}")


def schema_differences(file: str, old: Any, new: Any) -> Iterator[Difference]:
    """Yields everything that `new` has lost or changed, and each input that has become required."""
    return lost_nodes(tree_of(resolved(old), {}), tree_of(resolved(new), {}), (file,), file)
