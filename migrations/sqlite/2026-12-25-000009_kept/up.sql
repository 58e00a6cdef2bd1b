-- A kept lease has no expiry, whoever claims, renews or adopts it. Its task has no kill deadline, so a reaper that goes by the
-- time would start a second copy.
CREATE TRIGGER leasehold_kept_lease
AFTER UPDATE OF lease_expires_at ON schedule_runs
WHEN NEW.status = 'running' AND NEW.lease_expires_at IS NOT NULL AND instr(NEW.status_evidence_refs, '"leasehold_slot"') > 0
BEGIN
  UPDATE schedule_runs SET lease_expires_at = NULL WHERE id = NEW.id;
END;
