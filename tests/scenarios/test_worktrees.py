"""Tasks in git worktrees: their branches, their diffs, and replies."""

from __future__ import annotations

from drivers import Fields
from scenario import ENDED, Scenario, through


class Worktrees(Scenario):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.project = cls.server.repository("project")

    def name(self, via, stem: str) -> str:
        return "_".join([stem, *via.name.replace("-", "").split()])

    def worktree(self, task: str) -> Fields:
        found = self.http.call("GET", f"/tasks/{task}")["worktree"]
        for via in self.offering("read"):
            if hasattr(via, "whole"):
                self.assertEqual(via.whole(task)["worktree"], found, via.name)
        return found

    @through("submit")
    def test_a_task_leaves_a_branch_and_every_interface_reads_its_diff(self, via) -> None:
        name, text = self.name(via, "edit"), "<b>&amp;</b>\té"
        task = via.submit(
            command=["sh", "-c", 'test "$(cat "$HOME/$1")" = "$PWD" && echo "$0" >file', text, name],
            setup=f'pwd >"$HOME/{name}"',
            base="main",
            cwd=self.project,
            name=name,
        )
        self.ended(task, status="completed", branch=f"leasehold/{name}")
        self.assertEqual(self.agreed("diff", task), ["-old", f"+{text}"])
        self.assertEqual(self.worktree(task)["stat"], {"files": 1, "insertions": 1, "deletions": 1})
        self.assertEqual(self.server.git(self.project, "show", f"leasehold/{name}:file"), f"{text}\n")
        self.assertEqual(self.server.git(self.project, "status", "--porcelain"), "")

        second = via.submit(command="echo more >>file", base_task=name, cwd=self.project)
        self.reach(second, *ENDED)
        self.assertEqual(self.agreed("diff", second), ["+more"])
        self.assertEqual(self.worktree(second)["base_name"], f"leasehold/{name}")

    @through("reply")
    def test_an_agent_gets_a_worktree_and_a_reply_continues_its_branch(self, via) -> None:
        name = self.name(via, "agent")
        submitter = via if via.offers("submit") else self.http
        task = submitter.submit(agent="claude", prompt="First", cwd=self.project, name=name)
        self.ended(task, status="completed", branch=f"leasehold/{name}")
        reply = via.reply(task, "Second")
        self.ended(reply, status="completed", branch=f"leasehold/{name}")
        # The stand-in appends its arguments to a file. The pages shorten such long lines.
        self.assertEqual([line.split()[-1] for line in self.http.diff(reply)], ["First", "Second"])
        self.assertEqual(len(self.http.diff(task)), 1)

    def test_an_agent_can_stay_in_place(self) -> None:
        project = self.server.repository("in-place")
        task = self.http.submit(agent="claude", prompt="Hello", cwd=project, in_place=True)
        self.ended(task, status="completed", branch=None)
        self.assertIsNone(self.worktree(task))
        self.assertEqual(self.server.git(project, "status", "--porcelain"), "?? calls\n")
        queued = self.http.call("POST", "/tasks", {"command": ["true"], "worktree": True, "cwd": project})
        self.assertIn("uncommitted changes", queued["warnings"][0])
        self.ended(queued["id"], status="completed", branch=None)
        self.assertEqual(self.agreed("diff", queued["id"]), [])

    def test_a_task_without_a_diff_says_why(self) -> None:
        plain = self.http.submit(command=["true"])
        waiting = self.http.submit(command=["true"], worktree=True, cwd=self.project, after="1h")
        for task, code, words in [(plain, "no_worktree", "no worktree"), (waiting, "no_diff", "not started")]:
            for via in self.offering("diff"):
                if via is not self.pages:
                    error = self.rejected(via.diff, task)
                    self.assertIn(words, error.message)
                    if via.offers("error codes"):
                        self.assertEqual(error.code, code)
        self.assertIn("No branch yet", self.pages.page(f"/tasks/{waiting}").text)

    def test_a_huge_diff_is_cut_with_a_note_and_can_be_downloaded(self) -> None:
        command = r"printf '\0\377' >binary; seq 100000 >numbers"
        task = self.http.submit(command=command, worktree=True, cwd=self.project, name="huge")
        self.reach(task, *ENDED)
        queue = type(self.drivers["python"])(self.server, "read").queue
        diff = queue.diff(task)
        self.assertEqual((diff["is_truncated"], diff["stat"]["insertions"]), (True, 100_000))
        self.assertEqual(queue.diff(task, max_bytes=0)["patch"], "")
        self.assertEqual(queue.patch(task), self.server.run("diff", task).stdout)
        told = self.drivers["mcp"].tool("diff", task=task)
        self.assertIn("numbers +100000 −0\n[the patch is cut", told)
        self.assertLess(len(told), 25_000)
        self.assertEqual(self.pages.page(f"/tasks/{task}").one(".diff").one(".load").text, "Show the changes")
        self.assertLess(len(self.pages.html(f"/tasks/{task}")), 100_000)

    def test_no_file_hides_another_on_the_page_with_or_without_git(self) -> None:
        project = self.server.repository("locked")
        (self.server.home / "locked/.gitattributes").write_text("gen.py linguist-generated\nb.lock -linguist-generated\n")
        command = "seq 100000 | tee a.lock >big; echo 1 | tee b.lock gen.py >':(z)*'"
        task = self.http.submit(command=command, worktree=True, cwd=project)
        self.reach(task, *ENDED)

        def files():
            cards = [node for node in self.pages.page(f"/tasks/{task}").descendants() if "data-path" in node.attributes]
            return {card.attributes["data-path"]: card for card in cards}

        def added(card):
            page = self.pages.page(card.one(".load").attributes["href"])
            return [line.text for line in page.descendants() if line.tag == "ins"]

        cards = files()
        self.assertEqual({path for path, card in cards.items() if "open" not in card.attributes}, {"a.lock", "gen.py"})
        self.assertEqual((added(cards[":(z)*"]), len(added(cards["big"]))), (["+1"], 1000))
        outdated = cards["big"].one(".load").attributes["href"].replace("version=", "version=0")
        self.assertIn("has changed", self.pages.page(outdated).text)
        (self.server.home / "locked").rename(self.server.home / "unlocked")
        self.assertEqual(added(files()["gen.py"]), ["+1"])

    def test_a_partial_patch_is_no_download(self) -> None:
        project = self.server.repository("gone")
        task = self.http.submit(command="seq 100000 >numbers", worktree=True, cwd=project)
        self.reach(task, *ENDED)
        (self.server.home / "gone").rename(self.server.home / "moved")
        self.assertTrue(self.http.call("GET", f"/tasks/{task}/diff")["is_stored_copy"])
        self.assertEqual(self.rejected(self.http.text, "GET", f"/tasks/{task}/diff/raw").code, "no_diff")

    @through("submit", "allow-list")
    def test_a_setup_command_needs_the_allow_list(self, via) -> None:
        error = self.rejected(via.submit, command=["true"], setup=["touch"], cwd=self.project)
        self.assertIn("touch", error.message)
        if via.offers("error codes"):
            self.assertEqual(error.code, "command_not_allowlisted")

    @through("edit", "allow-list")
    def test_an_edit_of_the_setup_command_needs_the_allow_list(self, via) -> None:
        if via.edits("setup"):
            task = self.cli.submit(command=["true"], worktree=True, cwd=self.project, after="1h")
            self.assertEqual(self.rejected(via.edit, task, setup=["touch"]).code, "command_not_allowlisted")
            via.edit(task, setup=["echo", "ready"])
            self.assertEqual(self.worktree(task)["setup"], ["echo", "ready"])
