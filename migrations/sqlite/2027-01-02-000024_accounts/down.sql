ALTER TABLE leasehold_agent_runs DROP COLUMN payer;
ALTER TABLE leasehold_removed_costs DROP COLUMN payer;
ALTER TABLE leasehold_quotas DROP COLUMN billed_to;
ALTER TABLE leasehold_quotas DROP COLUMN billed_until;
ALTER TABLE leasehold_limits DROP COLUMN probe_at;
ALTER TABLE leasehold_limits DROP COLUMN probe_id;
ALTER TABLE leasehold_limits DROP COLUMN openings;
