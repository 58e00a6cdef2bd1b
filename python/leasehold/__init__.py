"""A durable queue for agent tasks.

>>> import leasehold
>>> queue = leasehold.local()
>>> task = queue.submit(["make", "--version"], timeout="1m")
>>> queue.wait(task)["status"]
'completed'
"""

from ._batch import Batch, BatchCounts, BatchPlace
from ._limits import Limit
from ._local import local
from ._merges import MergeReport, TaskResult, Work
from ._options import Access, AgentFields, Status, TaskFields
from ._queue import Change, Diff, Error, Event, Finding, Queue, Report, Task, Worktree
from ._worker import worker

__all__ = [
    "Access",
    "AgentFields",
    "Batch",
    "BatchCounts",
    "BatchPlace",
    "Change",
    "Diff",
    "Error",
    "Event",
    "Finding",
    "Limit",
    "MergeReport",
    "Queue",
    "Report",
    "Status",
    "Task",
    "TaskFields",
    "TaskResult",
    "Work",
    "Worktree",
    "local",
    "worker",
]
