-- The bounds of a limit, and the latest reading of its account's weekly quota.
CREATE TABLE leasehold_quotas (
  name            TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  reserve_percent DOUBLE PRECISION,
  spend_usd       DOUBLE PRECISION,
  used_percent    DOUBLE PRECISION,
  resets_at       DOUBLE PRECISION,
  read_at         DOUBLE PRECISION
);

-- Workers look for bounds at every tick.
CREATE INDEX leasehold_bounded_quotas ON leasehold_quotas (name) WHERE coalesce(reserve_percent, spend_usd) IS NOT NULL;

-- The capabilities of a removed task. Its cost still counts for the limits among them.
ALTER TABLE leasehold_removed_costs ADD COLUMN needs TEXT;
CREATE INDEX leasehold_removed_spending ON leasehold_removed_costs (ended_at) WHERE needs IS NOT NULL;
