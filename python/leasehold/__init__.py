"""A durable queue for agent tasks.

>>> import leasehold
>>> with leasehold.worker("--allow-command=make") as queue:
...     task = queue.submit(["make", "--version"], timeout="1m")
...     queue.wait(task)["status"]
'completed'
"""

from ._batch import Batch, BatchCounts, BatchPlace
from ._queue import Change, Diff, Error, Event, Finding, Queue, Report, Task, Worktree
from ._worker import worker

__all__ = [
    "Batch",
    "BatchCounts",
    "BatchPlace",
    "Change",
    "Diff",
    "Error",
    "Event",
    "Finding",
    "Queue",
    "Report",
    "Task",
    "Worktree",
    "worker",
]
