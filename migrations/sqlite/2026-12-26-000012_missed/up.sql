-- The times at which a schedule submitted nothing. A row stands for all of its times from first_at to last_at.
CREATE TABLE leasehold_missed_runs (
  schedule TEXT NOT NULL REFERENCES leasehold_schedules(name) ON DELETE CASCADE,
  last_at  REAL NOT NULL,
  first_at REAL NOT NULL,
  -- The times of the schedule then. It may have been edited since.
  cron     TEXT NOT NULL,
  zone     TEXT NOT NULL,
  reason   TEXT NOT NULL,
  PRIMARY KEY (schedule, last_at)
);
