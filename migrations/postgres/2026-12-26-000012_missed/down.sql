DROP TABLE leasehold_missed_runs;
