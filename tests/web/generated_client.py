"""Runs tasks through the client that `.ci/api` generates from the OpenAPI document of a live server."""

import os
import unittest
from datetime import datetime

from leasehold_client import AuthenticatedClient
from leasehold_client.api.default import (
    get_batches_batch,
    get_events,
    get_report,
    get_tasks,
    get_tasks_task,
    get_tasks_task_attempts,
    get_tasks_task_history,
    get_tasks_task_log,
    get_tasks_task_log_live,
    get_tasks_task_log_raw,
    get_workers,
    post_batches,
    post_batches_batch_cancel,
    post_batches_batch_retry,
    post_tasks,
    post_tasks_task_cancel,
)
from leasehold_client.models import NewBatch, NewBatchEachType0, NewTask, Problem, RetryForm


class GeneratedClientTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = AuthenticatedClient(
            os.environ["API_URL"],
            os.environ["API_TOKEN"],
            raise_on_unexpected_status=True,
            httpx_args={"trust_env": False},
        )
        self.addCleanup(self.client.get_httpx_client().close)

    def test_a_task_runs_and_its_log_is_read(self) -> None:
        client, name = self.client, "build/é%20"
        body = NewTask(command=["printf", r"hello\n\377"], name=name, timeout="1m30s", as_="4G")
        task = post_tasks.sync(client=client, body=body, idempotency_key="once")
        self.assertEqual(post_tasks.sync(client=client, body=body, idempotency_key="once").id, task.id)

        ended = get_tasks_task.sync(name, client=client, wait=60)
        self.assertEqual((ended.id, ended.status, ended.settings["timeout"]), (task.id, "completed", 90))
        self.assertIsInstance(ended.started_at, datetime)
        self.assertIn("hello\n", get_tasks_task_log.sync(name, client=client).pieces[0].text)
        self.assertEqual(get_tasks_task_log_raw.sync(name, client=client).payload.read(), b"hello\n\xff")
        self.assertIn("event: end", get_tasks_task_log_live.sync(name, client=client))

        self.assertIn(task.id, [one.id for one in get_tasks.sync(client=client, status="completed").tasks])
        self.assertEqual(len(get_tasks_task_attempts.sync(name, client=client)), 1)
        self.assertEqual(len(get_tasks_task_history.sync(name, client=client)), 2)
        self.assertEqual(len(get_workers.sync(client=client)), 1)
        self.assertNotIsInstance(get_events.sync(client=client), Problem)
        self.assertNotIsInstance(get_report.sync(client=client, since="1h 30m"), Problem)

    def test_a_task_is_cancelled(self) -> None:
        task = post_tasks.sync(client=self.client, body=NewTask(command=["true"], after="1.5h"))
        self.assertEqual(post_tasks_task_cancel.sync(task.id, client=self.client).status, "cancelled")
        self.assertEqual(post_tasks_task_cancel.sync(task.id, client=self.client).code, "has_ended")

    def test_a_batch_is_cancelled_and_retried(self) -> None:
        client, each = self.client, NewBatchEachType0.from_dict({"n": [1, 2]})
        body = NewBatch(command=["true", "{n}"], each=each, needs="nobody")
        batch = post_batches.sync(client=client, body=body)
        self.assertEqual(post_batches_batch_cancel.sync(batch.id, client=client).affected, 2)
        self.assertEqual(get_batches_batch.sync(batch.name, client=client).status, "cancelled")
        form = RetryForm(statuses=["cancelled"])
        retried = post_batches_batch_retry.sync(batch.id, client=client, body=form)
        self.assertEqual((retried.affected, retried.status), (2, "queued"))

    def test_an_error_is_a_problem(self) -> None:
        invalid = post_tasks.sync(client=self.client, body=NewTask(command=["true"], timeout="soon"))
        self.assertEqual((invalid.status, invalid.code, invalid.cause), (400, "invalid", "timeout"))
        missing = get_tasks_task_log_raw.sync("missing", client=self.client)
        self.assertEqual((missing.status, missing.code), (404, "not_found"))


if __name__ == "__main__":
    unittest.main()
