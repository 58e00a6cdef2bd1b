-- The GPUs of a worker and their states, as JSON. NULL if it has none.
ALTER TABLE leasehold_workers ADD COLUMN gpus TEXT;
