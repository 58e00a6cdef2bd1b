"""lionagi Studio with a worker inside, and its runs in the queue.

``leasehold-studio`` starts Studio as ``li studio`` does. A program that serves Studio's app by itself gives the app this
:func:`lifespan`.
"""

from __future__ import annotations

import asyncio
import os
import ssl
import sys
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, closing, suppress
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import quote

from ._queue import Error
from ._studio import Json, bridge, keys, log, seam
from ._studio.journal import Journal
from ._studio.stranded import Stranded
from ._studio.worker import worker

if TYPE_CHECKING:
    from ._studio.runs import Runs

ADDRESS = ("127.0.0.1", 7420)
ROUTING = "LEASEHOLD_STUDIO_ROUTING"
HELP = """leasehold-studio is `li studio` with its runs in a durable queue. It has one more option:
  --no-routing          Start new runs outside the queue. They end with Studio.
"""


@asynccontextmanager
async def lifespan(app: Any) -> AsyncIterator[None]:
    """Studio's own lifespan, with a worker of leasehold instead of Studio's. ``app.state.leasehold`` is its queue."""
    from lionagi.studio import app as studio

    async with AsyncExitStack() as stack:
        runs = await _start_queue(app, stack)
        await stack.enter_async_context(studio.lifespan(app))
        if runs:
            runs.watch()
            # Also before the scheduler closes its connection, which a run would open again.
            stack.push_async_callback(runs.stop)
        yield


async def _start_queue(app: Any, stack: AsyncExitStack) -> Runs | None:
    """Starts as much as this version of lionagi allows."""
    from lionagi.state.db import StateDB

    store = await asyncio.to_thread(_store)
    patches = stack.enter_context(seam.Seam())
    # lionagi creates its tables first.
    db = await stack.enter_async_context(StateDB())
    try:
        setup = await asyncio.to_thread(bridge.call, "setup", store=store)
    except Error as error:
        if patches.is_tested and "its schema version" not in str(error):
            raise
        log.warning("%s, and no worker is running (%s)", seam.CORE.without, error)
        await _show_stranded(Stranded(db, store), stack)
        return None
    journal = stack.enter_context(closing(Journal(Path(setup["journal"]))))
    journal.publish_wrapper()
    if seam.CORE in patches.parts:
        from ._studio import withdrawals
        from ._studio.rows import Rows

        # Before the worker can start them. The user may have changed schedules in a plain Studio.
        with suppress(OSError):
            records = {invocation: journal.read(invocation) for invocation in journal.invocations()}
            await withdrawals.cancel_waiting(Rows(db), records, store)
    for bill in setup["bills"]:
        log.warning("With Studio's environment, %s", bill)
    try:
        await asyncio.to_thread(keys.replace, journal, setup["account"], store)
    except (Error, OSError) as error:
        log.warning("Unfinished runs may keep their old provider keys: %s", error)
    configured = setup["worker"] or {}
    routing = seam.CORE in patches.parts and _is_routing(configured)
    options = await asyncio.to_thread(_routing_options, store, configured) if routing else []
    patches.stop_own_worker()
    queue = await stack.enter_async_context(worker(options, store, setup["store_id"], ADDRESS, db))
    app.state.leasehold = queue
    log.info("The queue is at %s (this link signs you in once)", queue.link)
    if seam.CORE not in patches.parts:
        await _show_stranded(Stranded(db, store, has_worker=True), stack)
        return None

    from ._studio.runs import Runs

    runs = Runs(journal, Rows(db), queue, store)
    stack.push_async_callback(runs.stop)
    patches.install(app, runs, routing=routing)
    await runs.recover()
    return runs


async def _show_stranded(stranded: Stranded, stack: AsyncExitStack) -> None:
    await stranded.show()
    stack.callback(asyncio.create_task(stranded.watch()).cancel)


def _wants_routing() -> bool:
    value = os.environ.get(ROUTING, "").strip().lower() or "true"
    if value not in ("true", "1", "false", "0"):
        raise Error("studio", f"{ROUTING} cannot be {value!r}: use true or false")
    return value in ("true", "1")


def _is_routing(configured: Json) -> bool:
    if not _wants_routing():
        why = "routing is off"
    elif configured.get("supervision") == "direct":
        why = 'the configuration file has supervision = "direct"'
    else:
        return True
    log.warning("%s (%s)", seam.CORE.without, why)
    return False


def _routing_options(store: str, configured: Json) -> list[str]:
    """Applies Studio's caps to their limits, and returns the worker's defaults for Studio's runs."""
    from ._studio.commands import LAUNCHES, SCHEDULES

    caps, cpus = (LAUNCHES, SCHEDULES), len(os.sched_getaffinity(0))
    for cap in caps:
        if cap.is_set:
            bridge.run("limit", "set", cap.limit, str(cap.slots or "any"), store=store)
    defaults = {"on_stop": "detach", "concurrency": max(cpus, sum(cap.slots or max(cpus, 4) for cap in caps))}
    if store.startswith("sqlite:"):
        # No other host waits to take tasks over, so a lease can outlast Studio's default deadline.
        defaults["lease_ttl"] = "4h"
    return [
        f"--{name.replace('_', '-')}={value}" for name, value in defaults.items() if name not in configured
    ]


def _store() -> str:
    """Returns Studio's store, and gives lionagi its URL in a form that it can parse."""
    from lionagi.config import settings
    from lionagi.state import db

    url = settings.LIONAGI_STATE_DB_URL or ""
    if not (url.startswith("postgres") and "://" in url):
        if file := db.state_db_file():
            return f"sqlite:{file.absolute()}"
        raise Error("studio", "LIONAGI_STATE_DB_URL must name an SQLite file or a PostgreSQL database")
    if not find_spec("asyncpg"):
        raise Error("studio", "lionagi's driver for PostgreSQL is missing: pip install 'lionagi[postgres]'")
    urls = bridge.call("url", stdin=url)
    seam.set_state_url(urls["lionagi"])
    store: str = urls["leasehold"]
    # With `sslmode`, lionagi trusts the system's certificates. libpq trusts only those that it is given.
    has_own = "PGSSLROOTCERT" in os.environ or Path("~/.postgresql/root.crt").expanduser().exists()
    if "sslmode=verify-" in url and not has_own and (trusted := ssl.get_default_verify_paths().cafile):
        store += f"&sslrootcert={quote(trusted)}"
    return store


def main() -> int:
    """Runs `li studio` with a worker inside."""
    try:
        from lionagi.cli.main import main as li

        seam.serve_with(lifespan)
    except ImportError as error:
        print(
            f"leasehold-studio: {error}; install Studio with: pip install 'lionagi[studio]'", file=sys.stderr
        )
        return 1
    if "--docker" in sys.argv:
        print("leasehold-studio: no worker can be inside a container: leave out --docker", file=sys.stderr)
        return 2
    if "--no-routing" in sys.argv:
        os.environ[ROUTING] = "false"
    try:
        if {"-h", "--help"} & set(sys.argv):
            print(HELP)
        else:
            # In the lifespan, these errors would come with a traceback.
            _wants_routing()
            bridge.run("config", store=_store())
    except Error as error:
        print(f"leasehold-studio: {error}", file=sys.stderr)
        return 1
    return li(["studio", *(argument for argument in sys.argv[1:] if argument != "--no-routing")])
