DROP TRIGGER leasehold_batch_status;
DROP TABLE leasehold_batch_tasks;
DROP TABLE leasehold_batches;
