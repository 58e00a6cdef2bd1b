DROP TABLE leasehold_task_results;
DROP TABLE leasehold_task_pauses;
DROP TABLE leasehold_batch_cancels;
DROP TABLE leasehold_submitters;
