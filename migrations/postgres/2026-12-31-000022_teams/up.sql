-- A git bundle that provides a commit which the repository's remote lacks. The bundle of a result builds on the commit `base`.
CREATE TABLE leasehold_bundles (
  commit_id TEXT COLLATE "C" NOT NULL PRIMARY KEY,
  base      TEXT,
  stored_at DOUBLE PRECISION NOT NULL,
  data      BYTEA NOT NULL
);

-- The remote of a worktree in a worker's own clone, and where its submitter has imported the branch.
ALTER TABLE leasehold_worktrees ADD COLUMN remote TEXT;
ALTER TABLE leasehold_worktrees ADD COLUMN imported_head TEXT;
ALTER TABLE leasehold_worktrees ADD COLUMN imported_branch TEXT;
ALTER TABLE leasehold_worktrees ADD COLUMN imported_host TEXT;
ALTER TABLE leasehold_worktrees ADD COLUMN imported_to TEXT;

-- JSON arrays: the repositories that a worker may clone, and why it leaves some tasks to other hosts.
ALTER TABLE leasehold_workers ADD COLUMN repositories TEXT;
ALTER TABLE leasehold_workers ADD COLUMN obstacles TEXT;
