ALTER TABLE leasehold_batches DROP COLUMN last_settings;
ALTER TABLE leasehold_batches DROP COLUMN rules;
DROP TABLE leasehold_kept_runs;
DROP TABLE leasehold_code;
DROP TABLE leasehold_provenance;
