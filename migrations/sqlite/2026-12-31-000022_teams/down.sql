ALTER TABLE leasehold_workers DROP COLUMN obstacles;
ALTER TABLE leasehold_workers DROP COLUMN repositories;
ALTER TABLE leasehold_worktrees DROP COLUMN imported_to;
ALTER TABLE leasehold_worktrees DROP COLUMN imported_host;
ALTER TABLE leasehold_worktrees DROP COLUMN imported_branch;
ALTER TABLE leasehold_worktrees DROP COLUMN imported_head;
ALTER TABLE leasehold_worktrees DROP COLUMN remote;
DROP TABLE leasehold_bundles;
