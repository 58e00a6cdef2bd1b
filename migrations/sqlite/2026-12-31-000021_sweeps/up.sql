-- The named values that the latest ended attempt of a task has reported, as one JSON object.
CREATE TABLE leasehold_task_results (
  task_id TEXT NOT NULL PRIMARY KEY REFERENCES schedule_runs(id) ON DELETE CASCADE,
  fields  JSON NOT NULL
);

-- Who has paused a task or a batch, and why. The capability leasehold:paused is what keeps the tasks from starting.
CREATE TABLE leasehold_task_pauses (
  id     TEXT NOT NULL PRIMARY KEY,
  since  REAL NOT NULL,
  source TEXT NOT NULL,
  actor  TEXT NOT NULL,
  reason TEXT
);

-- The batches whose cancel takes several transactions and is unfinished. Their tasks do not start, and any worker finishes it.
CREATE TABLE leasehold_batch_cancels (
  batch_id TEXT NOT NULL PRIMARY KEY,
  source   TEXT NOT NULL,
  actor    TEXT NOT NULL
);

-- The submitter of all tasks with this created_at that have none in leasehold_tasks. It saves a bulk submit a row for each task.
CREATE TABLE leasehold_submitters (
  submitted_at REAL NOT NULL PRIMARY KEY,
  submitter    TEXT NOT NULL
);
