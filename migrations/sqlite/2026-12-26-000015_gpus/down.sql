ALTER TABLE leasehold_workers DROP COLUMN gpus;
