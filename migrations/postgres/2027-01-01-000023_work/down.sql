ALTER TABLE leasehold_agent_runs DROP COLUMN subject;
ALTER TABLE leasehold_worktrees DROP COLUMN diff_base;
ALTER TABLE leasehold_batches DROP COLUMN repository;
ALTER TABLE leasehold_batches DROP COLUMN appended_at;
ALTER TABLE leasehold_batch_tasks DROP COLUMN discarded_id;
