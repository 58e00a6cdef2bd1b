DROP TRIGGER leasehold_named_formats;
DROP INDEX leasehold_outbox;
DROP INDEX leasehold_outbox_due;
