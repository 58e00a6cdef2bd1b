ALTER TABLE leasehold_workers DROP COLUMN committed_at;
ALTER TABLE leasehold_workers DROP COLUMN version;
