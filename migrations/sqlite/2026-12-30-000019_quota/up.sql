-- The bounds of a limit, and the latest reading of its account's weekly quota.
CREATE TABLE leasehold_quotas (
  name            TEXT NOT NULL PRIMARY KEY,
  reserve_percent REAL,
  spend_usd       REAL,
  used_percent    REAL,
  resets_at       REAL,
  read_at         REAL
);

-- Workers look for bounds at every tick.
CREATE INDEX leasehold_bounded_quotas ON leasehold_quotas (name) WHERE coalesce(reserve_percent, spend_usd) IS NOT NULL;

-- The capabilities of a removed task. Its cost still counts for the limits among them.
ALTER TABLE leasehold_removed_costs ADD COLUMN needs TEXT;
CREATE INDEX leasehold_removed_spending ON leasehold_removed_costs (ended_at) WHERE needs IS NOT NULL;
