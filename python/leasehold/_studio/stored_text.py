"""The only reader of our own English in Studio's rows. See src/domain/tasks/stored_text.rs."""

from __future__ import annotations


def needs_attention(summary: str) -> bool:
    """Whether the summary of a completed task has the mark of a warning. It counts for rows without typed grounds."""
    return summary.startswith("exit code 0, but ")


def mark_of(summary: str) -> str | None:
    """The mark of a row that an earlier release has written without one."""
    if summary.startswith("Waiting in the queue"):
        return "leasehold_waiting"
    return "leasehold_stranded" if summary.startswith("The queue cannot follow this run") else None
