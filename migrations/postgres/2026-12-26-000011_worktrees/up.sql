-- The git worktree of a task, and the changes on its branch after the latest attempt.
CREATE TABLE leasehold_worktrees (
  task_id      TEXT COLLATE "C" NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  attempt      INTEGER NOT NULL,
  -- The id of the first task that used the tree. Its replies share it.
  tree_id      TEXT COLLATE "C" NOT NULL,
  host_id      TEXT NOT NULL,
  host         TEXT NOT NULL,
  repository   TEXT NOT NULL,
  path         TEXT NOT NULL,
  base         TEXT NOT NULL,
  base_name    TEXT NOT NULL,
  branch       TEXT,
  head         TEXT NOT NULL,
  is_committed INTEGER NOT NULL,
  files        BIGINT NOT NULL,
  insertions   BIGINT NOT NULL,
  deletions    BIGINT NOT NULL,
  state        TEXT NOT NULL,
  kept_reason  TEXT,
  kept_bytes   BIGINT,
  updated_at   DOUBLE PRECISION NOT NULL,
  -- The beginning of the diff, for hosts that lack the repository.
  diff         JSON
);
CREATE INDEX leasehold_worktrees_of ON leasehold_worktrees (tree_id);
