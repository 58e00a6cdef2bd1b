-- Notifications that earlier releases cannot send have the kind leasehold.message, which their workers ignore. Those workers
-- may still be running, so their indexes stay. The statuses are negated so that no planner prefers lionagi's index.
CREATE INDEX leasehold_outbox_due ON dispatch_outbox (next_attempt_at, id)
  WHERE kind IN ('leasehold.task_ended', 'leasehold.message') AND status NOT IN ('delivered', 'acked', 'dead_letter', 'expired');
-- A range, since with IN PostgreSQL prefers to sort while it has no statistics.
CREATE INDEX leasehold_outbox ON dispatch_outbox (created_at, id)
  WHERE kind BETWEEN 'leasehold.message' AND 'leasehold.task_ended';

-- An earlier worker never claims a task whose receiver names a format, but may end it, as when it expires. It would then
-- dead-letter the notification.
CREATE TRIGGER leasehold_named_formats AFTER INSERT ON dispatch_outbox
WHEN NEW.kind = 'leasehold.task_ended' AND instr(substr(NEW.deliver_to, 1, instr(NEW.deliver_to, ':')), '+') > 0
BEGIN
  UPDATE dispatch_outbox SET kind = 'leasehold.message' WHERE id = NEW.id;
END;
