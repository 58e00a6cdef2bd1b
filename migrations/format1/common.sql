-- Converts format 1 to the schema of the migration 20261217000002. This part serves both engines, and the engine's file follows.
-- Tables are altered in place, so event cursors and privileges stay valid.

ALTER TABLE leasehold_runs RENAME TO leasehold_tasks;
ALTER TABLE leasehold_tasks RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_attempts RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_attempts RENAME COLUMN epoch TO attempt;
ALTER TABLE leasehold_steps RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_steps RENAME COLUMN epoch TO attempt;
ALTER TABLE leasehold_keys RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_events RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_events RENAME COLUMN fact_id TO transition_id;
ALTER TABLE leasehold_transition_keys RENAME COLUMN run_id TO task_id;
ALTER TABLE leasehold_transition_keys RENAME COLUMN fact_id TO transition_id;
ALTER TABLE leasehold_dispatch_keys RENAME COLUMN fact_id TO transition_id;

ALTER TABLE leasehold_tasks ADD COLUMN variables JSON;
ALTER TABLE leasehold_steps ADD COLUMN problem TEXT;
UPDATE leasehold_attempts SET ended_by = 'lost_lease' WHERE ended_by = 'fence';
