-- Who pays for an attempt.
ALTER TABLE leasehold_agent_runs ADD COLUMN payer TEXT;
ALTER TABLE leasehold_removed_costs ADD COLUMN payer TEXT;

-- Who would be billed for the next attempt of a limit, and until when if that is known.
ALTER TABLE leasehold_quotas ADD COLUMN billed_to TEXT;
ALTER TABLE leasehold_quotas ADD COLUMN billed_until DOUBLE PRECISION;

-- When one task may try an account that has closed its limit, and the latest task that did.
ALTER TABLE leasehold_limits ADD COLUMN probe_at DOUBLE PRECISION;
ALTER TABLE leasehold_limits ADD COLUMN probe_id TEXT;

-- How often somebody has opened a limit.
ALTER TABLE leasehold_limits ADD COLUMN openings INTEGER;
