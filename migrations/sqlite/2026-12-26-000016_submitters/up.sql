-- USER@HOST or the name of a token. NULL if an earlier release, lionagi or a library without an identity has submitted it.
ALTER TABLE leasehold_tasks ADD COLUMN submitter TEXT;
ALTER TABLE leasehold_batches ADD COLUMN submitter TEXT;
