DROP TRIGGER leasehold_kept_lease;
