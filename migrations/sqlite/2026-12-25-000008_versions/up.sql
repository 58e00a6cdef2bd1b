-- The version of a worker, and the time of its commit. Workers of 0.1.0 leave both NULL.
ALTER TABLE leasehold_workers ADD COLUMN version TEXT;
ALTER TABLE leasehold_workers ADD COLUMN committed_at BIGINT;
