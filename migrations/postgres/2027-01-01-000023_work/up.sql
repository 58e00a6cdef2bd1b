-- The commit subject that an agent has proposed.
ALTER TABLE leasehold_agent_runs ADD COLUMN subject TEXT;

-- Where the diff of a branch starts, if the branch has taken in later commits of its base.
ALTER TABLE leasehold_worktrees ADD COLUMN diff_base TEXT;

-- The checkout in which a batch was queued, and its latest append. After an append, a batch outlasts its tasks.
ALTER TABLE leasehold_batches ADD COLUMN repository TEXT;
ALTER TABLE leasehold_batches ADD COLUMN appended_at DOUBLE PRECISION;

-- Equals task_id if the row's result is discarded.
ALTER TABLE leasehold_batch_tasks ADD COLUMN discarded_id TEXT;
