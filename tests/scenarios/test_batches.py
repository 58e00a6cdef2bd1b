"""Batches, through the interfaces of remote clients."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

from drivers import Driver, Http, Mcp, Python
from scenario import ENDED, Scenario

from server import until


def submit_batch(via: Driver, **fields: Any) -> Any:
    if isinstance(via, Mcp):
        return via.tool("submit_batch", **fields)
    if isinstance(via, Python):
        return via.call(via.queue.submit_batch, **fields)
    assert isinstance(via, Http)
    return via.call("POST", "/batches", fields)


class Batches(Scenario):
    def remote(self) -> Iterator[Any]:
        return (self.drivers[name] for name in ("http", "mcp", "mcp stdio", "python"))

    def counts(self, batch: str) -> dict[str, int]:
        until(lambda: self.http.call("GET", f"/tasks/{batch}")["status"] in ENDED, f"{batch} to end")
        return self.http.call("GET", f"/tasks/{batch}")["counts"]

    def test_values_stay_text_in_a_shell_line(self) -> None:
        values = ["a b", "$(x)", "it's", "007"]
        for number, via in enumerate(self.remote()):
            with self.subTest(via=via.name):
                name = f"text{number}"
                submit_batch(via, name=name, command='printf "%s" "<{v}>"', each={"v": values})
                self.assertEqual(self.counts(name)["completed"], 4)
                logs = [self.http.log(f"{name}.{index}") for index in (1, 2, 3, 4)]
                self.assertEqual(logs, [f"<{value}>" for value in values])

    def test_values_are_derived_and_a_near_placeholder_gets_a_warning(self) -> None:
        command = ["echo", "{n:02d}", "{issue.files[0].stem}", "{ n }"]
        for number, via in enumerate(self.remote()):
            with self.subTest(via=via.name):
                name, rows = f"derived{number}", [{"n": 7, "issue": {"files": ["a/é.py"]}}]
                self.assertIn("write {n}", str(submit_batch(via, name=name, command=command, each=rows)))
                self.assertEqual(self.counts(name)["completed"], 1)
                self.assertEqual(self.http.log(f"{name}.1"), "07 é { n }\n")
                rows.append({"n": 8, "issue": {}})
                refused = self.rejected(submit_batch, via, command=command, each=rows)
                self.assertRegex(str(refused), "task 2: .*has no field files")

    def test_an_append_adds_only_the_missing_rows(self) -> None:
        for number, via in enumerate(self.remote()):
            with self.subTest(via=via.name):
                fields = {"name": f"grows{number}", "command": ["echo", "{n}", "{v}"]}
                submit_batch(via, each={"n": [1], "v": ["a"]}, append=True, **fields)
                submit_batch(via, each={"n": [2, 1], "v": ["b"]}, append_by="n", **fields)
                submit_batch(via, each={"n": [], "v": ["c"]}, append=True, **fields)
                self.assertEqual(self.counts(f"grows{number}")["total"], 2)
                self.assertEqual(self.http.log(f"grows{number}.2"), "2 b\n")
                refused = self.rejected(submit_batch, via, command=["true"], each={"n": [1]}, append=True)
                self.assertIn("needs the name", str(refused))

    def test_a_held_batch_runs_after_its_resume(self) -> None:
        for number, via in enumerate(self.remote()):
            with self.subTest(via=via.name):
                name = f"held{number}"
                submit_batch(via, name=name, command=["echo", "{n}"], each={"n": [1, 2]}, hold=True)
                batch = self.http.call("GET", f"/batches/{name}")
                self.assertEqual((batch["is_paused"], batch["counts"]["waiting"]), (True, 2))
                self.drivers["python"].queue.resume(name)
                self.assertEqual(self.counts(name)["completed"], 2)

    def test_its_name_cancels_it(self) -> None:
        for number, via in enumerate(self.remote()):
            with self.subTest(via=via.name):
                name = f"later{number}"
                submit_batch(via, name=name, command=["echo", "{n}"], each=[{"n": 1}, {"n": 2}], after="1h")
                via.cancel(name)
                self.assertEqual(self.counts(name)["cancelled"], 2)

    def test_a_placeholder_gets_no_program_or_flag_past_the_operator(self) -> None:
        agent = {"agent": "claude", "prompt": "hi", "cwd": "/", "flags": ["--max-turns", "{x}"]}
        for via in self.remote():
            for fields, values in [({"command": ["{x}"]}, ["true", "id"]), (agent, ["3", "--settings=x"])]:
                with self.subTest(via=via.name, values=values):
                    refused = self.rejected(submit_batch, via, each={"x": values}, **fields)
                    self.assertRegex(str(refused), "task 2: .*operator")

    def test_the_tool_has_the_fields_of_the_route(self) -> None:
        own = {"each", "max_parallel", "stagger", "halt_after", "append", "append_by", "in_order", "by_value"}
        fields = self.http.fields("post", "/tasks") | own
        self.assertEqual(self.http.fields("post", "/batches"), fields)
        self.assertEqual(self.drivers["mcp"].tools()["submit_batch"], fields)

    def test_results_are_ranked(self) -> None:
        queue = self.drivers["python"].queue
        command = ["sh", "-c", """echo "{\\"acc\\": $0, \\"status\\": true}" """, "{v}"]
        queue.submit_batch(command, name="ranked", each={"v": [1, "NaN", 2]}, after="1h")
        self.assertTrue(queue.pause("ranked")["is_paused"])
        self.assertEqual(queue.edit("ranked", after="0s", next=True)["affected"], 3)
        queue.resume("ranked")
        self.assertEqual(self.counts("ranked")["completed"], 3)
        best, _, last = queue.results("ranked", sort="-acc")
        self.assertEqual(
            best, {"task": "ranked.3", "status": "completed", "v": "2", "acc": 2, "result_status": True}
        )
        self.assertTrue(math.isnan(last["acc"]))
        listed = self.drivers["mcp"].tool("list", batch="ranked", sort="-acc", limit=1)
        self.assertRegex(listed, r"ranked\.3 .* v=2 \| acc=2 status=true")

    def test_batches_are_compared_and_averaged(self) -> None:
        queue = self.drivers["python"].queue
        command = ["sh", "-c", """echo "{'acc': $0}" """, "{seed}"]
        for name, seeds in (("mean-a", [1, 2]), ("mean-b", [3, 4])):
            queue.submit_batch(command, name=name, each={"seed": seeds, "lr": ["<i>"]}, after="1h")
        queue.edit("mean-b.2", command=[*command[:-1], "9"])
        for name in ("mean-a", "mean-b"):
            queue.edit(name, after="0s")
            self.assertEqual(self.counts(name)["completed"], 2)
        [best] = queue.results("mean-*", sort="-acc", limit=1)
        self.assertEqual((best["acc"], best["results_inferred"]), (9, True))
        self.assertRegex(best["changed"], " 9$")
        means = queue.results(["mean-a", "mean-b"], over="seed", sort="acc")
        self.assertEqual(
            [(row["acc_mean"], row["acc_std"], row["n"], row["changed"]) for row in means],
            [(2, 1, 3, None), (9, None, 1, best["changed"])],
        )
        mcp = self.drivers["mcp"]
        self.assertRegex(mcp.tool("list", batch="mean-*", sort="-acc", limit=1), r"acc=9 \| inferred .* \| changed: ")
        self.assertIn("lr=<i> | n=3 of 4 | acc=2.00 ± 1.00", mcp.tool("list", batch="mean-*", over="seed"))
