"""The base of all scenarios."""

from __future__ import annotations

import functools
import unittest
from collections.abc import Callable
from typing import Any, ClassVar

from drivers import DRIVERS, Driver, Fields, Rejected

from server import Server, until

ENDED = ("completed", "failed", "timed_out", "skipped", "cancelled")
# An operator who allows everything that the scenarios ask for.
PERMISSIVE = {
    "allow": ["sh", "echo", "printf", "true", "false", "sleep", "test"],
    "client_env": ["COLOUR"],
    "client_agents": ["claude"],
    "client_access": ["edit"],
    "client_network": True,
    "client_flags": ["--max-turns"],
    "notify_allow": ["127.0.0.1"],
    "concurrency": 8,
}


def through(*needed: str) -> Callable[[Callable[[Any, Any], None]], Callable[[Any], None]]:
    """Runs a scenario once for each interface that offers these operations and traits."""

    def decorate(scenario: Callable[[Any, Any], None]) -> Callable[[Any], None]:
        @functools.wraps(scenario)
        def test(self: Scenario) -> None:
            for via in self.offering(*needed):
                with self.subTest(via=via.name):
                    scenario(self, via)

        return test

    return decorate


class Scenario(unittest.TestCase):
    """The scenarios of a class share one server."""

    OPTIONS: tuple[str, ...] = ()
    SETTINGS: ClassVar[Fields] = PERMISSIVE
    maxDiff = None

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = Server(*cls.OPTIONS, **cls.SETTINGS)
        cls.addClassCleanup(cls.server.stop)
        cls.drivers = {driver.name: driver(cls.server) for driver in DRIVERS}
        cls.cli, cls.http, cls.pages = (cls.drivers[name] for name in ("cli", "http", "pages"))

    def offering(self, *needed: str) -> list[Driver]:
        found = [driver for driver in self.drivers.values() if driver.offers(*needed)]
        self.assertTrue(found, f"no interface offers {needed}")
        return found

    def agreed(self, operation: str, task: str) -> Any:
        """The result of an operation, which must be the same through every interface."""
        results = {via.name: getattr(via, operation)(task) for via in self.offering(operation)}
        self.assertEqual(
            results, dict.fromkeys(results, results["http"]), f"the interfaces disagree on {operation}"
        )
        return results["http"]

    def read(self, task: str, **expected: Any) -> Fields:
        """Reads a task that is at rest through every interface. They must agree, with each other and with `expected`."""
        reference = self.http.read(task)
        self.assertEqual({name: reference[name] for name in expected}, expected)
        for via in self.offering("read"):
            shown = via.read(task)
            self.assertEqual(
                shown, {name: reference[name] for name in shown}, f"{via.name} disagrees with http"
            )
        return reference

    def reach(self, task: str, *statuses: str) -> None:
        until(lambda: self.server.status(task) in statuses, f"{task} to be {' or '.join(statuses)}")

    def ended(self, task: str, **expected: Any) -> Fields:
        self.reach(task, *ENDED)
        return self.read(task, **expected)

    def rejected(self, operation: Callable[..., object], /, *arguments: str, **fields: Any) -> Rejected:
        """Expects a rejection that queues nothing."""
        before = self.server.ids()
        with self.assertRaises(Rejected) as caught:
            operation(*arguments, **fields)
        self.assertCountEqual(self.server.ids(), before, "a rejected request has queued a task")
        return caught.exception
