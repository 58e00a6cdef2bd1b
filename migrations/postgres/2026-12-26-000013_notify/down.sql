DROP TRIGGER leasehold_named_formats ON dispatch_outbox;
DROP FUNCTION leasehold_set_message_kind();
DROP INDEX leasehold_outbox;
DROP INDEX leasehold_outbox_due;
