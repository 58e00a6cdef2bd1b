"""Merge and discard in every interface. `tests/worktrees` has the semantics of the merge queue."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

from scenario import Scenario, through


class Merges(Scenario):
    def setUp(self) -> None:
        self.project = self.server.repository(self._testMethodName)
        self.mcp, self.queue = self.drivers["mcp"], self.drivers["python"].queue

    def done(self, **fields) -> str:
        task = self.cli.submit(cwd=self.project, worktree=True, **fields)
        self.cli.run("wait", task)
        return task

    def state(self, task: str) -> str:
        return self.queue.wait(task, 60)["result"]["state"]

    @through("decide")
    def test_a_discarded_result_can_be_merged(self, via) -> None:
        task = self.done(command=["sh", "-c", 'touch "$0"', via.name])
        self.assertIn("`git branch leasehold/", via.decide("discard", task))
        self.assertEqual(self.state(task), "discarded")
        self.assertNotIn("git merge", self.pages.page(f"/tasks/{task}").text)
        self.assertIn("merge into leasehold-merged/main queued", via.decide("merge", task))
        self.assertEqual(self.state(task), "merged")
        self.server.git(self.project, "show", f"leasehold-merged/main:{via.name}")

    def test_the_command_line_follows_a_result_until_it_is_taken(self) -> None:
        added = self.server.run("add", "--merge", "--wait", "--name=new", "--cwd", self.project, "touch new")
        self.assertRegex(added.stderr.decode(), "merged into leasehold-merged/main.*not checked")
        merge = self.cli.whole("new")["result"]["merge_task"]
        self.assertIn(f"merge: see task {merge[:8]}", self.cli.run("show", "new"))
        self.assertIn("ready: in leasehold-merged/main", self.cli.run("why", "new"))
        self.assertNotRegex(self.cli.run("show", merge), "base:|branch:|merge_repository")
        self.assertIn("git merge leasehold-merged/main", self.pages.page("/tasks/new").text)
        self.assertIn("only if that task completes", self.cli.run("discard", "--wait", "new"))
        self.assertEqual(len(json.loads(self.cli.run("merge", "--wait", "--json", "new"))["queued"]), 1)
        self.server.git(self.project, "merge", "leasehold-merged/main")
        self.assertNotIn("git merge", self.pages.page("/tasks/new").text)
        self.cli.run("discard", "--merged")
        self.assertEqual(self.server.git(self.project, "branch", "--list", "leasehold/*"), "")

    def test_a_failed_merge_fails_the_wait(self) -> None:
        batch = self.queue.submit_batch(
            "echo {n} >file", each={"n": [1, 2]}, cwd=self.project, worktree=True, name="clash"
        )
        self.assertEqual(self.queue.wait(batch, 60)["status"], "completed")
        self.cli.run("merge", "--wait", "clash.1")
        button = self.pages.page("/batches/clash").one("[data-post]")
        self.pages.send("POST", button.attributes["data-post"], {})
        for name in "clash", "clash.2":
            self.assertEqual(asyncio.run(self.queue.wait_async(name, 60))["status"], "failed")
            self.assertEqual(self.queue.get(name)["status"], "completed")
            self.assertIn("merge failed", self.rejected(self.mcp.tool, "wait", task=name).message)
        self.assertNotEqual(self.server.run("merge", "--wait", "clash.2").returncode, 0)

    def test_a_wait_follows_a_merge_through_its_repair(self) -> None:
        self.done(command="touch new", merge=True)
        # The stand-in appends its arguments to `calls`, and they quote the check.
        check = "! ls new calls || grep -e '--resum[e]' calls"
        task = self.done(agent="claude", prompt="Hello", check=check)
        [merge] = self.queue.merge(task)["queued"]
        self.assertEqual(self.queue.wait(merge["id"], 60)["status"], "completed")
        self.assertEqual(self.server.status(merge["id"]), "failed")
        self.assertIn(": in leasehold-merged/main", self.mcp.tool("wait", task=task))

    def test_an_unfinished_merge_holds_the_wait_and_can_be_cancelled(self) -> None:
        self.done(command="touch {n}", each="n=a", name="held")
        self.cli.run("pause")
        self.addCleanup(self.cli.run, "resume")
        for via in self.cli, self.http:
            for name in "held", "held.1":
                [merge] = self.queue.merge(name)["queued"]
                self.assertRaises(TimeoutError, self.queue.wait, name, 0)
                self.assertIn("has not ended", self.mcp.tool("wait", task=name, seconds=0))
                via.cancel(name)
                self.assertEqual(self.server.status(merge["id"]), "cancelled")
                self.rejected(via.cancel, name)

    def test_a_merge_needs_the_permissions_of_a_reply(self) -> None:
        task = self.done(command="touch new", check='["ls"]')
        for via in self.offering("decide", "client rules"):
            self.assertRegex(self.rejected(via.decide, "merge", task).message, "leasehold merge. needs no")
        for via in self.offering("decide", "scopes"):
            self.rejected(type(via)(self.server, "submit").decide, "discard", task)
        error = self.rejected(self.http.call, "POST", f"/tasks/{task}/merge", {"env": {"PATH": "/"}})
        self.assertEqual(error.code, "variable_not_allowed")

    def test_a_reply_of_a_client_does_not_inherit_the_right_to_run_other_checks(self) -> None:
        task = self.done(agent="claude", prompt="First", merge=True)
        self.assertTrue(self.cli.whole(task)["settings"]["permitted"])
        reply = self.queue.wait(self.http.reply(task, "Second"), 60)
        self.assertEqual((reply["status"], reply["settings"].get("permitted")), ("completed", None))
        unmerged = self.cli.run("reply", "--no-merge", task, "Third").strip()
        self.assertEqual(self.state(unmerged), "open")

    def test_the_project_file_sets_the_default(self) -> None:
        file, lines = Path(self.project, ".leasehold.toml"), self.drivers["cli submit --from"]
        later = {"cwd": self.project, "after": "1h"}
        agent, command = {"agent": "claude", "prompt": "Hello", **later}, {"command": "true", **later}
        for text, error in ('merge = "main"', "line 1: merge takes"), ("merge = true", "approve"):
            file.write_text(text)
            self.assertIn(error, self.rejected(self.cli.submit, **command, worktree=True).message)
        self.assertEqual(self.server.run("init", "--trust", cwd=self.project).returncode, 0)
        for via, fields, merges in [
            (self.cli, agent, True),
            (self.cli, {**agent, "no_merge": True}, False),
            (self.cli, {**agent, "in_place": True}, False),
            (self.cli, command, False),
            (self.cli, {**command, "worktree": True}, True),
            (lines, agent, True),
            (lines, {**agent, "merge": False}, False),
            (lines, {**agent, "in_place": True}, False),
        ]:
            self.assertEqual(self.server.stored(via.submit(**fields)).get("merge", False), merges, fields)
        self.assertIn("worktree", self.rejected(self.cli.edit, self.cli.submit(**command), merge=True).message)
