"""Checked by mypy, never run. In strict mode an ignored error that does not occur is itself an error."""

from datetime import timedelta
from pathlib import Path

import leasehold


async def calls(queue: leasehold.Queue) -> None:
    shared: leasehold.TaskFields = {"timeout": timedelta(hours=1), "as": "4G"}
    task = queue.submit(["train", 0.1, Path("data")], **shared)
    batch = queue.submit_batch("echo {n}", each={"n": range(3)}, after_task=[task, "other"], env={"SEED": 1})
    print((await queue.wait_async(batch))["counts"], queue.list(batch=batch))
    print(queue.merge(batch)["queued"][0]["id"], queue.discard(queue.reply(task, "More", merge=False)))
    print(queue.wait([task, "other"], "1h")[0]["exit_code"], (await queue.wait_async([batch]))[0]["counts"])
    print(queue.wait(queue.list("running"))[0]["short_id"], queue.wait([task, batch])[0]["status"])
    print(queue.set_limit("claude", 3, reserve_percent=20)["used"], queue.close_limit("claude", until="2h"))
    queue.submit_batch("train", each={"lr": [0.1, 0.01], "optimizer": ["adam"], "amp": [True, None]})
    status: leasehold.Status = queue.wait(task, timeout="90s")["status"]
    print(status == "timed_out", queue.agent("claude", "Look", access="read"))

    print(task["status"] == "done")  # type: ignore[comparison-overlap]
    print(queue.wait(task)["status"] == "done")  # type: ignore[comparison-overlap]
    print(queue.wait([task])[0]["status"] == "done")  # type: ignore[comparison-overlap]
    print((await queue.wait_async(task))["status"] == "done")  # type: ignore[comparison-overlap]
    print(batch["status"] == "canceled")  # type: ignore[comparison-overlap]
    print(queue.wait(["a", "b"])[0]["status"] == "done")  # type: ignore[comparison-overlap]
    queue.list("faild")  # type: ignore[arg-type]
    queue.retry(task, statuses=["faild"])  # type: ignore[list-item]
    queue.agent("claude", "Fix it", access="write")  # type: ignore[arg-type]
    queue.set_limit("claude", reserve=20)  # type: ignore[call-arg]
    queue.submit("make", timout="1h")  # type: ignore[call-arg]
    queue.submit("make", gpus=1.5)  # type: ignore[arg-type]
    queue.submit_batch("make", each=[], timout="1h")  # type: ignore[call-arg]
    queue.agent("claude", "Fix it", timout="1h")  # type: ignore[call-arg]
    queue.reply(task, "More", chek="make")  # type: ignore[call-arg]
    queue.retry(task, evn={})  # type: ignore[call-overload]
    queue.edit(task, key="fixed")  # type: ignore[call-overload]
    queue.list(mien=True)  # type: ignore[call-arg]
