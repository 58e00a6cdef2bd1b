"""Submitting and editing, on a server without a worker, so that every task stays as it was stored."""

from __future__ import annotations

import gaps
import samples
from drivers import DRIVERS, Fields, Rejected
from samples import Sample
from scenario import Scenario, through

from server import Webhook

# Shorter than the kernel's limit for an argument, so that it can be the value of a flag.
HUGE = "x" * 100_000
# Room for a message that lists all fields, and for one quoted line.
MAX_ERROR = 1000

# The code, and what is wrong with a task that otherwise runs `true`.
BAD_INPUT: list[tuple[str, Fields]] = [
    ("unknown_field", {"tiemout": "1h"}),
    ("timeout", {"timeout": "soon"}),
    ("timeout", {"timeout": 0}),
    ("priority", {"priority": 101}),
    ("name", {"name": "two words"}),
    ("cwd", {"cwd": "no/such/directory"}),
    ("after", {"after": "someday"}),
    ("expires", {"after": "2h", "expires": "1h"}),
    ("max_failures", {"max_failures": 0}),
    ("backoff", {"backoff": "1s"}),
    ("retry_on", {"max_failures": 2, "retry_on": ["SIGNOPE"]}),
    ("as", {"as": "lots"}),
    ("notify", {"notify": "nobody"}),
    ("no_limit", {"uses": ["no-such-limit"]}),
    ("not_found", {"after_task": ["no-such-task"]}),
    ("idempotency_key", {"idempotency_key": ""}),
    ("required_capabilities", {"required_capabilities": [""]}),
    ("execution_target", {"execution_target": "moon"}),
    ("action_kind", {"action_kind": "nonsense", "args": {}}),
    ("argument", {"worktree": True, "cwd": "/"}),
    ("base", {"base": "-x", "cwd": "/"}),
    ("access", {"agent": "claude", "prompt": "Hello", "access": "root"}),
    ("budget", {"agent": "claude", "prompt": "Hello", "budget": -1}),
]
OVERSIZED: list[Fields] = [
    *({name: HUGE} for name in ("name", "timeout", "after", "cwd", "notify", "idempotency_key")),
    *({name: [HUGE]} for name in ("command", "uses", "after_task")),
    {HUGE: 1},
    {"action_kind": HUGE, "args": {}},
]


def task_with(fields: Fields) -> Fields:
    return fields if fields.keys() & {"agent", "action_kind"} else {"command": ["true"], **fields}


def values(sample: dict[str, Sample]) -> Fields:
    return {name: field.value for name, field in sample.items()}


def label(fields: Fields) -> str:
    return str({name[:20]: str(value)[:20] for name, value in fields.items()})


class Submit(Scenario):
    OPTIONS = ("--no-worker",)

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        webhook = Webhook()
        cls.addClassCleanup(webhook.stop)
        cls.http.call("PUT", "/limits/pool", {"slots": 1})
        project = cls.server.repository("project")
        first = cls.http.submit(command=["true"], cwd=project, worktree=True)
        second = cls.http.submit(command=["true"])
        cls.samples = samples.tasks(str(cls.server.home / "bin"), project, webhook.url, first, second)
        cls.fields = cls.http.fields("post", "/tasks")

    def assert_stores(self, task: str, sample: dict[str, Sample]) -> Fields:
        stored = self.server.stored(task)
        expected = {path: value for field in sample.values() for path, value in field.stored.items()}
        for path, value in expected.items():
            self.assertEqual(stored.get(path), value, path)
        return stored

    def test_the_table_of_gaps_is_exact(self) -> None:
        self.assertCountEqual(gaps.NOT_OFFERED, [driver.name for driver in DRIVERS])
        for via in self.drivers.values():
            missing = {operation for operation in gaps.OPERATIONS if not hasattr(via, operation)}
            self.assertEqual(gaps.NOT_OFFERED[via.name].keys() - gaps.TRAITS, missing, via.name)
        self.assertFalse(self.drivers["mcp"].tools().keys() & gaps.NOT_OFFERED["mcp"].keys())

    def test_every_field_has_a_sample(self) -> None:
        self.assertEqual(
            self.fields, {name for sample in self.samples.values() for name in sample} | samples.UNSAMPLED
        )

    def test_every_field_is_an_argument_of_the_mcp_tools(self) -> None:
        tools = self.drivers["mcp"].tools()
        self.assertEqual(tools["submit"], self.fields)
        self.assertEqual(tools["run"], self.fields)

    def test_every_field_has_a_flag(self) -> None:
        # The next scenario passes each of them, and fails on an unknown flag.
        verbs = [self.drivers[name] for name in gaps.NO_FLAG]
        passed = {
            name for sample in self.samples.values() if any(v.takes(sample) for v in verbs) for name in sample
        }
        self.assertEqual(self.fields - passed, samples.UNSAMPLED)

    def test_every_field_stores_the_same(self) -> None:
        for title, sample in self.samples.items():
            stored = []
            for via in self.offering("submit"):
                if via.takes(sample):
                    with self.subTest(title, via=via.name):
                        task = via.submit(**values(sample))
                        stored.append(self.assert_stores(task, sample))
                        self.assertEqual(stored[-1], stored[0])
                        self.read(task, name=stored[0]["name"], kind=stored[0]["kind"], exit_code=None)

    @through("submit")
    def test_a_key_queues_a_task_once(self, via) -> None:
        key = via.name.replace(" ", "_")
        task = via.submit(command=["echo", "a"], key=key)
        for spelling in samples.KEYS:
            self.assertEqual(via.submit(command=["echo", "a"], **{spelling: key}), task)
        error = self.rejected(via.submit, command=["echo", "b"], key=key)
        if via.offers("error codes"):
            self.assertEqual(error.code, "idempotency_conflict")
        self.read(task, status="queued")

    def test_bad_input_is_rejected_with_the_same_code(self) -> None:
        for code, fields in BAD_INPUT:
            self.assert_rejected_alike(task_with(fields), code)

    def test_a_task_that_could_never_start_is_rejected(self) -> None:
        for fields in [
            {"command": ["echo", HUGE * 2]},
            {"command": ["echo", "a\0b"]},
            {"command": ["true"], "env": {"COLOUR": HUGE * 2}},
            {"agent": "claude", "prompt": " "},
            {"command": []},
        ]:
            self.assert_rejected_alike(fields, None, "long arguments")

    def test_oversized_input_gives_a_short_error(self) -> None:
        for fields in OVERSIZED:
            self.assert_rejected_alike(task_with(fields), None)

    @through("read")
    def test_an_oversized_name_gives_a_short_error(self, via) -> None:
        self.assertLess(len(self.rejected(via.read, HUGE[:10_000]).message), MAX_ERROR)

    def assert_rejected_alike(self, fields: Fields, code: str | None, *needed: str) -> None:
        """Without `code`, that of HTTP counts."""
        reference = Rejected("", code)
        with self.subTest(label(fields), via="http"):
            reference = self.rejected(self.http.submit, **fields)
            self.assertEqual(reference.code, code or reference.code)
            self.assertLess(len(reference.message), MAX_ERROR, reference)
        for via in self.offering("submit", *needed):
            if via is not self.http and via.takes(fields):
                with self.subTest(label(fields), via=via.name):
                    error = self.rejected(via.submit, **fields)
                    self.assertLess(len(error.message), MAX_ERROR, error)
                    if via.offers("error codes"):
                        self.assertEqual(error.code, code or reference.code, error)
                    elif via.name.startswith("mcp"):
                        self.assertEqual(reference.message[-len(error.message) :], error.message)

    def test_every_other_field_is_editable(self) -> None:
        self.assertEqual(self.http.fields("patch", "/tasks/{task}"), self.fields - gaps.NOT_EDITABLE)

    def test_an_edit_stores_what_a_submit_would(self) -> None:
        for title, sample in self.samples.items():
            agent = {"agent": "claude", "prompt": "Wait", "cwd": "/"}
            plain = agent if "agent" in sample else {"command": ["false"]}
            if "setup" in sample:
                plain = {**plain, "worktree": True, "cwd": sample["cwd"].value}
            for via in self.offering("edit"):
                changes = {name: field for name, field in sample.items() if via.edits(name)}
                if changes:
                    with self.subTest(title, via=via.name):
                        task = self.http.submit(**plain, after="2098-01-01T00:00:00Z")
                        before = self.server.stored(task)
                        via.edit(task, **values(changes))
                        after = self.assert_stores(task, changes)
                        named = {path.split(".")[0] for field in changes.values() for path in field.stored}
                        for path in before:
                            if path.split(".")[0] not in named:
                                self.assertEqual(after.get(path), before[path], f"{path} was not edited")
                        self.read(task, name=after["name"], status="waiting_dependency")

    @through("edit")
    def test_a_bad_edit_changes_nothing(self, via) -> None:
        task = self.http.submit(command=["true"], name="kept", after="1h")
        before = self.server.stored(task)
        for code, fields in [("timeout", {"timeout": "soon"}), ("priority", {"priority": 101})]:
            error = self.rejected(via.edit, task, name="changed", **fields)
            if via.offers("error codes"):
                self.assertEqual(error.code, code, error)
        self.assertEqual(self.server.stored(task), before)
