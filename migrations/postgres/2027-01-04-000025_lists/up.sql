-- The number of the row that a row follows, and the list that it has come from.
ALTER TABLE leasehold_batch_tasks ADD COLUMN follows INTEGER;
ALTER TABLE leasehold_batch_tasks ADD COLUMN source TEXT;

-- The task of a row, if its list has withdrawn it. A retry gives the row another task.
ALTER TABLE leasehold_batch_tasks ADD COLUMN withdrawn_id TEXT;
CREATE INDEX leasehold_withdrawn ON leasehold_batch_tasks (batch_id) WHERE withdrawn_id IS NOT NULL;

-- For each list of a batch, the bullets that it has passed over as notes.
ALTER TABLE leasehold_batches ADD COLUMN notes JSON;

-- For stacked work in a merged branch: the branch tips that a worker has last examined, and the base of the last rebuild.
ALTER TABLE leasehold_results ADD COLUMN examined_tips TEXT;
ALTER TABLE leasehold_results ADD COLUMN rebuilt_on TEXT;
CREATE INDEX leasehold_watched ON leasehold_results (task_id) WHERE examined_tips IS NOT NULL;

-- Stacked tasks that may have to wait for earlier work.
CREATE INDEX leasehold_behind ON schedule_runs (id)
WHERE required_capabilities::text LIKE '%"leasehold:behind"%' AND status IN ('queued', 'waiting_dependency');
