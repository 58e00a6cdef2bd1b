ALTER TABLE leasehold_batches DROP COLUMN submitter;
ALTER TABLE leasehold_tasks DROP COLUMN submitter;
