"""Counts, lists and searches, on a queue that has tasks in every status and more than fit on a page."""

from __future__ import annotations

import json
import re

from scenario import ENDED, Scenario, through

from server import until

WAITING = ("queued", "waiting_dependency", "retry_wait")
SWEEP = 105


def omitted(text: str) -> int:
    return sum(map(int, re.findall(r"and (\d+) more", text)))


class Lists(Scenario):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        server, http = cls.server, cls.http

        def submit(count: int, **fields) -> list[str]:
            return http.call("POST", "/tasks/batch", {"tasks": [{"command": ["true"], **fields}] * count})[
                "ids"
            ]

        def reach(tasks: list[str], *statuses: str) -> None:
            until(lambda: set(tasks) <= set(server.ids(*statuses)), f"tasks to be {' or '.join(statuses)}")

        sweep = [{"command": ["true"], "name": f"sweep.{n}", "after": f"{n + 1}h"} for n in range(SWEEP)]
        cls.sweep = http.call("POST", "/tasks/batch", {"tasks": sweep})["ids"]
        [retried, *failed] = submit(3, command=["test", "-e", "fixed"], cwd=str(server.home))
        timed_out = submit(1, command=["sleep", "600"], timeout="1ms")
        # A failed task needs nobody once it has been retried.
        cls.failed = failed + timed_out
        completed, running = submit(2), submit(2, command=["sleep", "600"])
        backing_off = submit(1, command=["false"], max_failures=2, backoff="3000d", backoff_cap="3000d")
        submit(27, required_capabilities=["quantum"])
        submit(4, after_task=running[0])
        http.cancel(*submit(1, after="1h"))
        reach([retried, *cls.failed, *completed], *ENDED)
        (server.home / "fixed").touch()
        reach([http.retry(retried)], "completed")
        reach(running, "running")
        reach(backing_off, "retry_wait")
        cls.groups = {
            "running": running,
            "waiting": server.ids(*WAITING),
            "ended": server.ids(*ENDED),
            "failed": cls.failed,
        }

    def assert_lists(self, shown: list[str], tasks: list[str]) -> None:
        """`shown` may have prefixes of ids."""
        matches = [task for prefix in shown for task in tasks if task.startswith(prefix)]
        self.assertEqual(len(matches), len(shown), "the list has other tasks")
        self.assertEqual(len(set(matches)), len(shown), "the list repeats a task")

    @through("list")
    def test_a_list_is_complete_or_says_that_it_is_cut(self, via) -> None:
        for status in (*WAITING, "running", "completed", "failed", "timed_out", "cancelled"):
            tasks, listing = self.server.ids(status), via.list(status)
            self.assertTrue(listing.ids, status)
            self.assert_lists(listing.ids, tasks)
            self.assertEqual(
                listing.is_cut, len(listing.ids) < len(tasks), f"{len(listing.ids)} of {len(tasks)} {status}"
            )

    def test_the_counts_of_the_overview_equal_its_lists(self) -> None:
        headline = self.cli.run().splitlines()[0]
        for group, tasks in self.groups.items():
            with self.subTest(group):
                self.assertRegex(headline, rf"\b{len(tasks)} {group}")
                listed = json.loads(self.cli.run("list", "--group", group, "--limit=1000", "--json"))
                self.assertCountEqual([task["id"] for task in listed], tasks)

    def test_each_section_of_the_overview_accounts_for_all_its_tasks(self) -> None:
        lines = self.cli.run().split("\n\n", 1)[1].splitlines()
        for group, marks, states in (
            ("running", "●", "running"),
            ("waiting", "○", "waiting"),
            ("ended", "✓✗↻–", "ended|with a problem"),
        ):
            with self.subTest(group):
                rows = [line for line in lines if line.startswith(tuple(marks))]
                rest = [line for line in lines if re.match(rf"… and \d+ more ({states}):", line)]
                ids = re.findall(r"(?m)^\S ([0-9a-f-]{4,}) ", "\n".join(rows))
                self.assert_lists(ids, self.groups[group])
                self.assertEqual(len(rows) + omitted("\n".join(rows + rest)), len(self.groups[group]))

    def test_the_counts_of_the_dashboard_equal_the_lists_they_link_to(self) -> None:
        page = self.pages.page("/")
        links = page.one("[data-part=head]").all("a") + page.one("[data-part=problems]").one("h2").all("a")
        for group, tasks in self.groups.items():
            with self.subTest(group):
                [link] = [link for link in links if group in link.text]
                self.assertEqual(re.findall(r"\d+", link.text)[0], str(len(tasks)))
                self.assertCountEqual(self.pages.follow(link.attributes["href"]).ids, tasks)

    def test_each_section_of_the_dashboard_accounts_for_all_its_tasks(self) -> None:
        page = self.pages.page("/")
        for group, parts in (
            ("running", ["running"]),
            ("waiting", ["waiting"]),
            ("ended", ["problems", "ended"]),
        ):
            with self.subTest(group):
                count = 0
                for section in (page.one(f"[data-part={part}]") for part in parts):
                    # Waiting tasks are counted by reason.
                    count += len(section.all(".row")) + sum(int(number.text) for number in section.all(".n"))
                    count += sum(omitted(link.text) for link in section.all(".more"))
                self.assertEqual(count, len(self.groups[group]))

    def test_a_search_finds_more_than_a_page(self) -> None:
        with self.subTest(via="pages"):
            self.assertCountEqual(self.pages.follow("/tasks?find=sweep").ids, self.sweep)
        with self.subTest(via="cli"):
            lines = self.cli.run("list", "--limit=50", "sweep.*").splitlines()
            self.assert_lists([line.split()[0] for line in lines[1:-1]], self.sweep)
            self.assertEqual(len(lines[1:-1]), 50)
            self.assertIn(f"and {SWEEP - 50} ", lines[-1])
