-- Workers look for closed limits at every tick, and must not read the open ones.
CREATE INDEX leasehold_closed_limits ON leasehold_limits (closed_until) WHERE closed_until IS NOT NULL;
