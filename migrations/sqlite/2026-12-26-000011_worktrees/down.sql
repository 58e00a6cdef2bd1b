DROP TABLE leasehold_worktrees;
