DROP INDEX leasehold_behind;
DROP INDEX leasehold_watched;
DROP INDEX leasehold_withdrawn;
ALTER TABLE leasehold_results DROP COLUMN rebuilt_on;
ALTER TABLE leasehold_results DROP COLUMN examined_tips;
ALTER TABLE leasehold_batches DROP COLUMN notes;
ALTER TABLE leasehold_batch_tasks DROP COLUMN withdrawn_id;
ALTER TABLE leasehold_batch_tasks DROP COLUMN source;
ALTER TABLE leasehold_batch_tasks DROP COLUMN follows;
