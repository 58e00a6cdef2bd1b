"""One driver for each interface. They take tasks as the JSON fields of the API, and raise `Rejected` for a refusal."""

from __future__ import annotations

import builtins
import json
import re
import subprocess
import sys
from collections.abc import Callable
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode

import dom
import gaps

from server import ROOT, Response, Server

sys.path.insert(0, str(ROOT / "python"))
import leasehold

Fields = dict[str, Any]
FACTS = ("id", "name", "kind", "status", "exit_code", "cost_usd", "retry_of", "branch")


class Rejected(Exception):
    def __init__(self, message: str, code: str | None = None) -> None:
        super().__init__(f"{code}: {message[:1000]}")
        self.message = message
        self.code = code


class Listing(NamedTuple):
    """Ids, or their prefixes. `is_cut` says that the interface announces more tasks, and cannot page to them."""

    ids: list[str]
    is_cut: bool = False


class Driver:
    name: str

    def __init__(self, server: Server, scope: str = "operate") -> None:
        self.server = server
        self.token = server.token(scope)

    def offers(self, *needed: str) -> bool:
        assert set(needed) <= gaps.OPERATIONS | gaps.TRAITS, needed
        return gaps.NOT_OFFERED[self.name].keys().isdisjoint(needed)

    def takes(self, fields: Fields) -> bool:
        return gaps.NO_FLAG.get(self.name, set()).isdisjoint(fields)

    def edits(self, field: str) -> bool:
        return field not in gaps.NOT_EDITABLE


def facts(task: Any) -> Fields:
    return {name: task.get(name, "<missing>") for name in FACTS}


def blockers(findings: Any) -> list[str]:
    return [finding["what"] for finding in findings if finding["blocks"]]


def changed_lines(patch: str) -> list[str]:
    return [line for line in patch.splitlines() if re.match(r"[-+](?!-- |\+\+ )", line)]


class CommandLine(Driver):
    def run(self, *arguments: str, stdin: str = "") -> str:
        done = self.server.run(*arguments, stdin=stdin)
        assert done.returncode in (0, 1, 2), done
        if done.returncode:
            raise Rejected(done.stderr.decode())
        return done.stdout.decode()

    def run_with(self, verb: list[str], fields: Fields, trailing: list[str]) -> str:
        """Runs a verb with a flag for each field."""
        arguments = [*verb, *(flag for name, value in fields.items() for flag in flags(name, value))]
        return self.run(
            *arguments, *(["--", *trailing] if trailing else []), stdin=fields.get("stdin", "")
        ).strip()


# Every other flag is the name of its field, with hyphens.
FLAG_NAMES = {
    "idempotency_key": "key",
    "required_capabilities": "needs",
    "execution_target": "target",
    "library_content_hash": "library-hash",
    "check_paths": "check-path",
}


def flags(name: str, value: Any) -> list[str]:
    if name == "stdin":
        return ["--stdin=-"]
    if name == "args":
        return [f"--args={json.dumps(value)}"]
    if name == "env":
        return [f"--env={variable}={text}" for variable, text in value.items()]
    if name == "contract":
        files = [
            f"--expect-{'filled' if file.get('not_empty') else 'file'}={file['path']}"
            for file in value["files"]
        ]
        return files + ["--expect-no-leftovers"] * value.get("no_leftovers", False)
    if value is False:
        return [f"--no-{name}"]
    flag = f"--{FLAG_NAMES.get(name, name.replace('_', '-'))}"
    return [flag] if value is True else [f"{flag}={item}" for item in as_list(value)]


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


class Cli(CommandLine):
    """`add` and `agent`, and the verbs that read and change tasks."""

    name = "cli"

    def submit(self, **fields: Any) -> str:
        if "agent" in fields:
            verb = ["agent", fields.pop("agent"), fields.pop("prompt")]
            return self.run_with(verb, fields, fields.pop("flags", []))
        return self.run_with(["add"], fields, as_list(fields.pop("command")))

    def whole(self, task: str) -> Fields:
        return json.loads(self.run("show", task, "--json"))

    def diff(self, task: str) -> builtins.list[str]:
        return changed_lines(self.run("diff", task))

    def reply(self, task: str, text: str) -> str:
        return self.run("reply", task, text).strip()

    def decide(self, verb: str, task: str) -> str:
        return self.run(verb, task)

    def read(self, task: str) -> Fields:
        shown = self.whole(task)
        return facts({**shown, "kind": shown["action_kind"], "retry_of": shown["chain_parent_id"]})

    def dump(self, task: str) -> dict[str, str]:
        verbs = [[verb, task] for verb in ("show", "why", "history")]
        verbs += [["list"], ["report"], ["notifications"]]
        commands = [[], *verbs, *([*verb, "--json"] for verb in verbs)]
        return {" ".join(command): self.run(*command) for command in commands}

    def log(self, task: str) -> str:
        return self.run("log", task)

    def tail(self, task: str) -> str:
        return self.run("log", "-n", "1", task)

    def cancel(self, task: str) -> None:
        self.run("cancel", task)

    def retry(self, task: str) -> str:
        return self.run("retry", task).split()[0]

    def edits(self, field: str) -> bool:
        return super().edits(field) and field not in gaps.NO_EDIT_FLAG

    def edit(self, task: str, **fields: Any) -> None:
        self.run_with(["edit", task], fields, as_list(fields.pop("command", [])))

    def list(self, status: str) -> Listing:
        lines = self.run("list", "--status", status).splitlines()[1:]
        ids = [line.split()[0] for line in lines if not line.startswith("…")]
        return Listing(ids, is_cut=len(ids) < len(lines))

    def why(self, task: str) -> builtins.list[str]:
        return blockers(json.loads(self.run("why", task, "--json")))

    def history(self, task: str) -> builtins.list[str]:
        return [change["status"] for change in json.loads(self.run("history", task, "--json"))]


class CliSubmit(CommandLine):
    name = "cli submit"

    def submit(self, **fields: Any) -> str:
        command = fields.pop("command", [])
        # This verb takes a program, and never a line for the shell.
        trailing = ["sh", "-c", command] if isinstance(command, str) else command
        return self.run_with(["submit", fields.pop("action_kind", "command")], fields, trailing)


class CliFrom(CommandLine):
    name = "cli submit --from"

    def submit(self, **fields: Any) -> str:
        done = self.server.run("submit", "--from=-", "--json", stdin=json.dumps(fields) + "\n")
        assert done.stdout, done.stderr[:1000]
        line = json.loads(done.stdout)
        assert done.returncode == ("error" in line), done
        if "error" in line:
            raise Rejected(line["error"], line["code"])
        return line["id"]


def accepted(response: Response) -> str:
    assert response.status < 500, response
    if response.status >= 400:
        problem = json.loads(response.text)
        raise Rejected(problem["detail"], problem.get("cause") or problem["code"])
    return response.text


class Http(Driver):
    name = "http"

    def text(self, method: str, path: str, body: object = None) -> str:
        return accepted(
            self.server.request(method, f"/api/v1{path}", body, {"Authorization": f"Bearer {self.token}"})
        )

    def call(self, method: str, path: str, body: object = None) -> Any:
        return json.loads(self.text(method, path, body))

    def fields(self, method: str, path: str) -> set[str]:
        """The fields of a request body, according to the OpenAPI document."""
        document = self.call("GET", "/openapi.json")
        schema = document["paths"][path][method]["requestBody"]["content"]["application/json"]["schema"]
        while "$ref" in schema:
            schema = document["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
        return set(schema["properties"])

    def submit(self, **fields: Any) -> str:
        return self.call("POST", "/tasks", fields)["id"]

    def diff(self, task: str) -> builtins.list[str]:
        return changed_lines(self.call("GET", f"/tasks/{task}/diff")["patch"])

    def reply(self, task: str, text: str) -> str:
        return self.call("POST", f"/tasks/{task}/reply", {"text": text})["id"]

    def decide(self, verb: str, task: str) -> str:
        return self.text("POST", f"/tasks/{task}/{verb}")

    def read(self, task: str) -> Fields:
        return facts(self.call("GET", f"/tasks/{quote(task, '')}"))

    def dump(self, task: str) -> dict[str, str]:
        paths = [
            "/tasks",
            "/events",
            "/report",
            *(f"/tasks/{task}{part}" for part in ("", "/why", "/history", "/attempts")),
        ]
        return {path: self.text("GET", path) for path in paths}

    def log(self, task: str) -> str:
        return self.text("GET", f"/tasks/{task}/log/raw")

    def tail(self, task: str) -> str:
        return "".join(piece["text"] for piece in self.call("GET", f"/tasks/{task}/log?bytes=1000")["pieces"])

    def cancel(self, task: str) -> None:
        self.call("POST", f"/tasks/{task}/cancel")

    def retry(self, task: str) -> str:
        return self.call("POST", f"/tasks/{task}/retry")["id"]

    def edit(self, task: str, **fields: Any) -> None:
        self.call("PATCH", f"/tasks/{task}", fields)

    def list(self, status: str) -> Listing:
        ids, query = [], {"status": status}
        while True:
            page = self.call("GET", f"/tasks?{urlencode(query)}")
            ids += [task["id"] for task in page["tasks"]]
            if not page["next"]:
                return Listing(ids)
            query["cursor"] = page["next"]

    def why(self, task: str) -> builtins.list[str]:
        return blockers(self.call("GET", f"/tasks/{task}/why"))

    def history(self, task: str) -> builtins.list[str]:
        return [change["to"] for change in self.call("GET", f"/tasks/{task}/history")]


class Mcp(Driver):
    name = "mcp"
    VERSION = "2025-06-18"

    def exchange(self, message: Fields) -> Any:
        headers = {
            "Authorization": f"Bearer {self.token}",
            "Accept": "application/json, text/event-stream",
            "MCP-Protocol-Version": self.VERSION,
        }
        return json.loads(accepted(self.server.request("POST", "/mcp", message, headers)))

    def call(self, method: str, **params: Any) -> Any:
        response = self.exchange({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        if "error" in response:
            raise Rejected(response["error"]["message"])
        return response["result"]

    def tool(self, tool: str, /, **arguments: Any) -> str:
        result = self.call("tools/call", name=tool, arguments=arguments)
        text = "\n".join(block["text"] for block in result["content"])
        if result.get("isError"):
            raise Rejected(text)
        return text

    def tools(self) -> dict[str, set[str]]:
        return {
            tool["name"]: set(tool["inputSchema"]["properties"]) for tool in self.call("tools/list")["tools"]
        }

    def resource(self, task: str) -> str:
        return self.call("resources/read", uri=f"leasehold://tasks/{task}")["contents"][0]["text"]

    def id_in(self, line: str) -> str:
        return json.loads(self.resource(line.split()[0]))["id"]

    def submit(self, **fields: Any) -> str:
        return self.id_in(self.tool("submit", **fields))

    def whole(self, task: str) -> Fields:
        return json.loads(self.resource(task))

    def diff(self, task: str) -> builtins.list[str]:
        return changed_lines(self.tool("diff", task=task))

    def reply(self, task: str, text: str) -> str:
        return self.id_in(self.tool("reply", task=task, text=text))

    def decide(self, verb: str, task: str) -> str:
        return self.tool(verb, task=task)

    def read(self, task: str) -> Fields:
        line, whole = self.tool("status", task=task), self.whole(task)
        assert not whole["branch"] or f"branch: {whole['branch']};" in line, line
        name = " ".join(filter(None, (whole["short_id"], whole["name"])))
        heads = tuple(f"{name} {it}" for it in (whole["status"], whole["work"]["state"].replace("_", " ")))
        assert line.startswith(heads), f"the tool `status` and the resource disagree: {line}"
        return facts(whole)

    def dump(self, task: str) -> dict[str, str]:
        return {
            "status": self.tool("status", task=task),
            "wait": json.dumps(self.call("tools/call", name="wait", arguments={"task": task, "seconds": 0})),
            "list": self.tool("list"),
            "report": self.tool("report"),
            "resource": self.resource(task),
            "resources": json.dumps(self.call("resources/list")),
        }

    def log(self, task: str) -> str:
        return self.tool("log", task=task, bytes=200_000)

    def tail(self, task: str) -> str:
        return self.tool("log", task=task)

    def cancel(self, task: str) -> None:
        self.tool("cancel", task=task)

    def retry(self, task: str) -> str:
        return self.id_in(self.tool("retry", task=task))

    def list(self, status: str) -> Listing:
        lines = self.tool("list", status=status).splitlines()
        ids = [line.split()[0] for line in lines if re.match(r"[0-9a-f-]{4,} .*\| ", line)]
        return Listing(ids, is_cut=0 < len(ids) < len(lines))

    def why(self, task: str) -> builtins.list[str]:
        return [line[2:] for line in self.tool("status", task=task).splitlines() if line.startswith("! ")]


class McpStdio(Mcp):
    name = "mcp stdio"

    def __init__(self, server: Server, scope: str = "operate") -> None:
        super().__init__(server, scope)
        self.process = server.spawn("mcp", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        client = {"name": "scenarios", "version": "1"}
        self.call("initialize", protocolVersion=self.VERSION, capabilities={}, clientInfo=client)
        self.send({"jsonrpc": "2.0", "method": "notifications/initialized"})

    def send(self, message: Fields) -> None:
        self.process.stdin.write(json.dumps(message).encode() + b"\n")
        self.process.stdin.flush()

    def exchange(self, message: Fields) -> Any:
        self.send(message)
        return json.loads(self.process.stdout.readline())


class Pages(Driver):
    """A browser: it signs in, reads the HTML, and sends what script.js sends for a button or a form."""

    name = "pages"
    STATUS_LABELS = (
        ("waiting to retry", "retry_wait"),
        ("waiting", "waiting_dependency"),
        ("timed out", "timed_out"),
    )

    def __init__(self, server: Server, scope: str = "operate") -> None:
        super().__init__(server, scope)
        self.headers = {"Origin": server.url}
        assert self.page("/").all("[data-sign-in]"), "the pages are open without a sign-in"
        response = server.request("POST", "/sign-in", {"token": self.token}, self.headers)
        self.headers["Cookie"] = response.headers["Set-Cookie"].partition(";")[0]

    def html(self, path: str) -> str:
        response = self.server.request("GET", path, None, {"Accept": "text/html", **self.headers})
        if response.status == 303:
            return self.html(response.headers["Location"])
        if response.status != 200:
            raise Rejected(dom.parse(response.text).one("main").text)
        return response.text

    def page(self, path: str) -> dom.Element:
        return dom.parse(self.html(path)).one("main")

    def send(self, method: str, path: str, body: Fields) -> Any:
        return json.loads(accepted(self.server.request(method, path, body, self.headers)))

    def click(self, task: str, label: str) -> Any:
        for button in self.page(f"/tasks/{task}").all("[data-post]"):
            if button.text == label and "disabled" in button.attributes:
                raise Rejected(button.attributes["title"])
            if button.text == label:
                return self.send("POST", button.attributes["data-post"], {})
        raise Rejected(f"the page has no button {label}")

    def diff(self, task: str) -> builtins.list[str]:
        diff = self.page(f"/tasks/{task}").one("[data-part=diff]")
        return [line.text for line in diff.descendants() if line.tag in ("ins", "del")]

    def reply(self, task: str, text: str) -> str:
        form = self.page(f"/tasks/{task}").one("[data-reply]")
        return self.send("POST", form.attributes["data-reply"], {"text": text, "env": {}})["id"]

    def decide(self, verb: str, task: str) -> str:
        return str(self.click(task, verb.title()))

    def read(self, task: str) -> Fields:
        page = self.page(f"/tasks/{quote(task, '')}")
        head = page.one("[data-part=head]")
        terms = {
            term.text: value
            for definitions in page.all("dl")
            for term, value in zip(definitions.all("dt"), definitions.all("dd"), strict=True)
        }
        status = next(name[3:] for name in head.one(".pill").classes if name.startswith("is-"))
        exit_code = re.search(r"exit code (\d+)", " ".join(line.text for line in head.all(".problem")))
        cost = re.search(r"\$([\d.]+)", terms["Cost"].text) if "Cost" in terms else None
        branches = [name.text for card in page.all(".branch") for name in card.one("summary").all("code")]
        shown = {
            "branch": next(iter(branches), None),
            "id": page.one("[data-log]").attributes["data-log"].split("/")[-2],
            "name": next((name.text for name in head.all(".name")), None),
            "kind": terms["Kind"].text,
            "status": status,
            "cost_usd": cost and float(cost[1]),
            "retry_of": terms["Retry of"].one("a").attributes["href"].split("/")[-1]
            if "Retry of" in terms
            else None,
        }
        # Only a failure shows its exit code.
        return {**shown, "exit_code": exit_code and int(exit_code[1])} if status == "failed" else shown

    def dump(self, task: str) -> dict[str, str]:
        return {path: self.html(path) for path in ("/", "/report", "/tasks", "/events", f"/tasks/{task}")}

    def log(self, task: str) -> str:
        lines = self.page(f"/tasks/{task}").one("[data-log]").one("pre").all("span")
        return "".join(f"{line.text}\n" for line in lines)

    tail = log

    def cancel(self, task: str) -> None:
        self.click(task, "Cancel")

    def retry(self, task: str) -> str:
        return self.click(task, "Retry")["id"]

    def edits(self, field: str) -> bool:
        return field in gaps.EDIT_DIALOG

    def edit(self, task: str, **fields: Any) -> None:
        page = self.page(f"/tasks/{task}")
        if not page.all("[data-open=edit]"):
            raise Rejected("the page has no button Edit")
        form = page.one("[data-patch]")
        inputs = {field.attributes["name"]: field.attributes for field in form.all("[name]")}
        assert fields.keys() <= inputs.keys() <= gaps.EDIT_DIALOG, f"the dialog has {list(inputs)}"
        types = {"number": int, "checkbox": bool}
        typed = {name: types.get(inputs[name].get("type", ""), str)(fields[name]) for name in fields}
        self.send("PATCH", form.attributes["data-patch"], typed)

    def follow(self, path: str) -> Listing:
        """The tasks of a list, on all its pages."""
        page = self.page(path)
        ids = [row.one("a").attributes["href"].split("/")[-1] for row in page.all(".row")]
        more = [link.attributes["href"] for link in page.all("a") if "cursor=" in link.attributes["href"]]
        return Listing(ids + self.follow(more[0]).ids if more else ids)

    def list(self, status: str) -> Listing:
        return self.follow(f"/tasks?status={status}")

    def why(self, task: str) -> builtins.list[str]:
        return [item.text for item in self.page(f"/tasks/{task}").all(".blocks")]

    def history(self, task: str) -> builtins.list[str]:
        changes = self.page(f"/tasks/{task}").one("[data-part=history]").all("dd")
        return [
            dict(self.STATUS_LABELS).get(change.children[0], change.children[0])
            for change in reversed(changes)
        ]


class Python(Driver):
    name = "python"

    def __init__(self, server: Server, scope: str = "operate") -> None:
        super().__init__(server, scope)
        self.queue = leasehold.Queue(server.url, self.token, patience=0)

    def call(self, method: Callable[..., Any], /, *arguments: Any, **fields: Any) -> Any:
        try:
            return method(*arguments, **fields)
        except leasehold.Error as error:
            assert error.code not in ("unreachable", "http"), error
            raise Rejected(str(error), error.cause) from None

    def submit(self, **fields: Any) -> str:
        return self.call(self.queue.submit, **fields)["id"]

    def whole(self, task: str) -> Fields:
        return self.call(self.queue.get, task)

    def diff(self, task: str) -> builtins.list[str]:
        return changed_lines(self.call(self.queue.diff, task)["patch"])

    def reply(self, task: str, text: str) -> str:
        return self.call(self.queue.reply, task, text)["id"]

    def decide(self, verb: str, task: str) -> str:
        return str(self.call(getattr(self.queue, verb), task))

    def read(self, task: str) -> Fields:
        return facts(self.whole(task))

    def dump(self, task: str) -> dict[str, str]:
        methods = (self.queue.get, self.queue.why, self.queue.history)
        return {
            "list": repr([*self.queue.list(limit=20)]),
            "report": repr(self.queue.report()),
            **{method.__name__: repr(method(task)) for method in methods},
        }

    def log(self, task: str) -> str:
        return self.call(self.queue.log, task)

    def cancel(self, task: str) -> None:
        self.call(self.queue.cancel, task)

    def retry(self, task: str) -> str:
        return self.call(self.queue.retry, task)["id"]

    def edit(self, task: str, **fields: Any) -> None:
        self.call(self.queue.edit, task, **fields)

    def list(self, status: str) -> Listing:
        return Listing([task["id"] for task in self.queue.list(status)])

    def why(self, task: str) -> builtins.list[str]:
        return blockers(self.queue.why(task))

    def history(self, task: str) -> builtins.list[str]:
        return [change["to"] for change in self.queue.history(task)]


DRIVERS = (Cli, CliSubmit, CliFrom, Http, Mcp, McpStdio, Pages, Python)
