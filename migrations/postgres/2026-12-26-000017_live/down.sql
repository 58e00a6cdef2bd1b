ALTER TABLE leasehold_outputs DROP COLUMN stderr_end;
ALTER TABLE leasehold_outputs DROP COLUMN stdout_end;
DROP TABLE leasehold_output_chunks;
